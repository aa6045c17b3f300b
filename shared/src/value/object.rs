//! The fields of an object value, ordered by the bytes of their keys.
//!
//! Applying one log entry builds about twenty small objects. Each needs a single allocation here, and a tree would need one of 450 bytes and
//! one for each key. Large objects are trees, so that adding a field never takes more than logarithmic time.

use super::Value;
use either::Either;
use std::collections::BTreeMap;
use std::fmt;

/// A key. Up to 23 bytes need no allocation, and cloning is cheap.
pub type Key = smol_str::SmolStr;

/// With more fields, an object becomes a tree.
const FEW_MAX: usize = 16;

#[derive(Clone)]
pub struct Object(Fields);

#[derive(Clone)]
enum Fields {
    /// Sorted by key.
    Few(Vec<(Key, Value)>),
    Many(BTreeMap<Key, Value>),
}

impl Object {
    pub const fn new() -> Self {
        Self(Fields::Few(Vec::new()))
    }

    /// Has room for `count` fields, if these are few.
    pub fn with_capacity(count: usize) -> Self {
        Self(Fields::Few(Vec::with_capacity(count.min(FEW_MAX))))
    }

    pub fn len(&self) -> usize {
        match &self.0 {
            Fields::Few(fields) => fields.len(),
            Fields::Many(fields) => fields.len(),
        }
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub fn get(&self, key: &str) -> Option<&Value> {
        match &self.0 {
            Fields::Few(fields) => fields.iter().find(|(known, _)| known == key).map(|(_, value)| value),
            Fields::Many(fields) => fields.get(key),
        }
    }

    pub fn get_mut(&mut self, key: &str) -> Option<&mut Value> {
        match &mut self.0 {
            Fields::Few(fields) => fields.iter_mut().find(|(known, _)| known == key).map(|(_, value)| value),
            Fields::Many(fields) => fields.get_mut(key),
        }
    }

    pub fn contains_key(&self, key: &str) -> bool {
        self.get(key).is_some()
    }

    /// Returns the previous value of the key.
    pub fn insert(&mut self, key: Key, value: Value) -> Option<Value> {
        let fields = match &mut self.0 {
            Fields::Few(fields) => fields,
            Fields::Many(fields) => return fields.insert(key, value),
        };
        match fields.binary_search_by(|(known, _)| known.cmp(&key)) {
            Ok(index) => return fields.get_mut(index).map(|(_, previous)| std::mem::replace(previous, value)),
            Err(index) if fields.len() < FEW_MAX => fields.insert(index, (key, value)),
            Err(_) => self.0 = Fields::Many(fields.drain(..).chain([(key, value)]).collect()),
        }
        None
    }

    /// The value of the key, which is added if it is missing.
    pub fn get_or_insert_null(&mut self, key: Key) -> &mut Value {
        if !self.contains_key(&key) {
            self.insert(key.clone(), Value::Null);
        }
        self.get_mut(&key).unwrap_or_else(|| unreachable!("the key was just added"))
    }

    pub fn remove(&mut self, key: &str) -> Option<Value> {
        match &mut self.0 {
            Fields::Few(fields) => fields.iter().position(|(known, _)| known == key).map(|index| fields.remove(index).1),
            Fields::Many(fields) => fields.remove(key),
        }
    }

    pub fn retain(&mut self, mut keep: impl FnMut(&Key, &mut Value) -> bool) {
        match &mut self.0 {
            Fields::Few(fields) => fields.retain_mut(|(key, value)| keep(key, value)),
            Fields::Many(fields) => fields.retain(keep),
        }
    }

    /// In the order of the keys, like `keys` and `values`.
    pub fn iter(&self) -> Iter<'_> {
        Iter(match &self.0 {
            Fields::Few(fields) => Either::Left(fields.iter()),
            Fields::Many(fields) => Either::Right(fields.iter()),
        })
    }

    pub fn keys(&self) -> impl ExactSizeIterator<Item = &Key> + Clone {
        self.iter().map(|(key, _)| key)
    }

    pub fn values(&self) -> impl ExactSizeIterator<Item = &Value> + Clone {
        self.iter().map(|(_, value)| value)
    }

    pub fn values_mut(&mut self) -> impl Iterator<Item = &mut Value> {
        match &mut self.0 {
            Fields::Few(fields) => Either::Left(fields.iter_mut().map(|(_, value)| value)),
            Fields::Many(fields) => Either::Right(fields.values_mut()),
        }
    }
}

#[derive(Clone)]
pub struct Iter<'a>(Either<std::slice::Iter<'a, (Key, Value)>, std::collections::btree_map::Iter<'a, Key, Value>>);

impl<'a> Iterator for Iter<'a> {
    type Item = (&'a Key, &'a Value);

    fn next(&mut self) -> Option<Self::Item> {
        match &mut self.0 {
            Either::Left(few) => few.next().map(|(key, value)| (key, value)),
            Either::Right(many) => many.next(),
        }
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        self.0.as_ref().either(Iterator::size_hint, Iterator::size_hint)
    }
}

impl ExactSizeIterator for Iter<'_> {}

impl<'a> IntoIterator for &'a Object {
    type Item = (&'a Key, &'a Value);
    type IntoIter = Iter<'a>;

    fn into_iter(self) -> Iter<'a> {
        self.iter()
    }
}

impl IntoIterator for Object {
    type Item = (Key, Value);
    type IntoIter = Either<std::vec::IntoIter<(Key, Value)>, std::collections::btree_map::IntoIter<Key, Value>>;

    fn into_iter(self) -> Self::IntoIter {
        match self.0 {
            Fields::Few(fields) => Either::Left(fields.into_iter()),
            Fields::Many(fields) => Either::Right(fields.into_iter()),
        }
    }
}

/// Of fields with the same key, the last one counts.
impl<K: Into<Key>> Extend<(K, Value)> for Object {
    fn extend<I: IntoIterator<Item = (K, Value)>>(&mut self, fields: I) {
        for (key, value) in fields {
            self.insert(key.into(), value);
        }
    }
}

impl<K: Into<Key>> FromIterator<(K, Value)> for Object {
    fn from_iter<I: IntoIterator<Item = (K, Value)>>(fields: I) -> Self {
        let fields = fields.into_iter();
        let mut object = Self::with_capacity(fields.size_hint().0);
        object.extend(fields);
        object
    }
}

impl Default for Object {
    fn default() -> Self {
        Self::new()
    }
}

/// A tree that has shrunk equals a vector with the same fields.
impl PartialEq for Object {
    fn eq(&self, other: &Self) -> bool {
        self.len() == other.len() && self.iter().eq(other)
    }
}

impl fmt::Debug for Object {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        /// With up to 40 keys, an object becomes a tree and shrinks again.
        #[test]
        fn behaves_like_a_btree_map(steps in proptest::collection::vec((0..8, 0usize..40, any::<i64>()), 0..200)) {
            let (mut object, mut tree) = (Object::new(), BTreeMap::<Key, Value>::new());
            for (action, number, value) in steps {
                // Some keys are too long to be stored inline.
                let (key, value) = (Key::from(format!("{}{}", number % 7, "é".repeat(number))), Value::Int(value));
                match action {
                    0 | 1 => prop_assert_eq!(object.remove(&key), tree.remove(&key)),
                    2 => prop_assert_eq!(object.get_or_insert_null(key.clone()), tree.entry(key.clone()).or_default()),
                    3 if number < 4 => {
                        object.retain(|known, _| *known > key);
                        tree.retain(|known, _| *known > key);
                    }
                    _ => prop_assert_eq!(object.insert(key.clone(), value.clone()), tree.insert(key.clone(), value)),
                }
                prop_assert_eq!(object.get(&key), tree.get(&key));
                prop_assert_eq!(object.iter().len(), tree.len());
                prop_assert!(object.iter().eq(&tree));
            }
            prop_assert_eq!(format!("{object:?}"), format!("{tree:?}"));
            prop_assert_eq!(&object, &tree.clone().into_iter().rev().collect::<Object>());
            prop_assert!(object.into_iter().eq(tree));
        }
    }
}
