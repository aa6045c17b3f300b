//! The ordered map for collections that grow with a company. Its copies share their entries, which makes a copy of the state cheap.
//!
//! The entries are in sorted chunks. A copy takes one pointer. The first change after it copies the list of the chunks, and then each
//! change copies at most one chunk. Methods, order, `Debug` and encoding are those of a `BTreeMap`.

mod iterators;
mod set;
#[cfg(test)]
mod tests;

pub use set::SharedSet;

use iterators::{Chunk, Entries, Iter, IterMut, Keys, Position, Range, Span, Values, ValuesMut, pair};
use serde::ser::SerializeMap;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::borrow::Borrow;
use std::collections::BTreeMap;
use std::fmt;
use std::ops::{Bound, Index, RangeBounds};
use std::sync::Arc;

/// With 200,000 entries, copying one chunk and copying the list of the chunks both take microseconds.
const CHUNK_LEN_MAX: usize = 64;

pub struct SharedMap<K, V> {
    /// No chunk is empty.
    chunks: Arc<Vec<Chunk<(K, V)>>>,
    len: usize,
}

impl<K, V> SharedMap<K, V> {
    pub fn new() -> Self {
        Self { chunks: Arc::default(), len: 0 }
    }

    pub fn len(&self) -> usize {
        self.len
    }

    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    pub fn clear(&mut self) {
        *self = Self::new();
    }

    pub fn iter(&self) -> Iter<'_, K, V> {
        self.entries().map(pair)
    }

    pub fn keys(&self) -> Keys<'_, K, V> {
        self.entries().map(iterators::key)
    }

    pub fn values(&self) -> Values<'_, K, V> {
        self.entries().map(iterators::value)
    }

    fn entries(&self) -> Entries<'_, (K, V)> {
        Entries { span: Span { chunks: &self.chunks, from: (0, 0), to: self.end() }, len: self.len }
    }

    fn end(&self) -> Position {
        (self.chunks.len(), 0)
    }

    /// The position of the first entry whose key `is_before` rejects.
    fn partition_point(&self, is_before: impl Fn(&K) -> bool) -> Position {
        let number = self.chunks.partition_point(|chunk| is_before(&chunk[chunk.len() - 1].0));
        (number, self.chunks.get(number).map_or(0, |chunk| chunk.partition_point(|(key, _)| is_before(key))))
    }

    /// The position of the key, or else the one at which it belongs.
    fn search<Q: Ord + ?Sized>(&self, key: &Q) -> Result<Position, Position>
    where
        K: Borrow<Q>,
    {
        let (number, offset) = self.partition_point(|own| own.borrow() < key);
        let is_found = self.chunks.get(number).is_some_and(|chunk| chunk[offset].0.borrow() == key);
        if is_found { Ok((number, offset)) } else { Err((number, offset)) }
    }

    pub fn get_key_value<Q: Ord + ?Sized>(&self, key: &Q) -> Option<(&K, &V)>
    where
        K: Borrow<Q>,
    {
        self.search(key).ok().map(|(number, offset)| pair(&self.chunks[number][offset]))
    }

    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        self.get_key_value(key).map(|(_, value)| value)
    }

    pub fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.search(key).is_ok()
    }

    pub fn range<Q: Ord + ?Sized, R: RangeBounds<Q>>(&self, keys: R) -> Range<'_, K, V>
    where
        K: Borrow<Q>,
    {
        self.span(keys).map(pair)
    }

    fn span<Q: Ord + ?Sized, R: RangeBounds<Q>>(&self, keys: R) -> Span<'_, (K, V)>
    where
        K: Borrow<Q>,
    {
        let from = match keys.start_bound() {
            Bound::Included(first) => self.partition_point(|own| own.borrow() < first),
            Bound::Excluded(before) => self.partition_point(|own| own.borrow() <= before),
            Bound::Unbounded => (0, 0),
        };
        let to = match keys.end_bound() {
            Bound::Included(last) => self.partition_point(|own| own.borrow() <= last),
            Bound::Excluded(after) => self.partition_point(|own| own.borrow() < after),
            Bound::Unbounded => self.end(),
        };
        Span { chunks: &self.chunks, from, to }
    }
}

impl<K: Clone + Ord, V: Clone> SharedMap<K, V> {
    /// The values for which `other` has none that `is_same` accepts. It must accept only values with the same key: keys are not compared then.
    pub(crate) fn unmatched<'a>(&'a self, other: &Self, is_same: impl Fn(&V, &V) -> bool) -> Vec<&'a V> {
        let mut others = other.entries().peekable();
        let mut unmatched = Vec::new();
        for (key, value) in self.entries() {
            while others.next_if(|entry| !is_same(&entry.1, value) && entry.0 < *key).is_some() {}
            if others.next_if(|entry| is_same(&entry.1, value)).is_none() {
                unmatched.push(value);
            }
        }
        unmatched
    }

    pub fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        let (number, offset) = self.search(key).ok()?;
        Some(&mut self.chunk_mut(number)[offset].1)
    }

    pub fn get_or_insert_with(&mut self, key: K, make: impl FnOnce() -> V) -> &mut V {
        if !self.contains_key::<K>(&key) {
            self.insert(key.clone(), make());
        }
        self.get_mut::<K>(&key).expect("the key was inserted")
    }

    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        let (number, offset) = match self.search::<K>(&key) {
            Ok((number, offset)) => return Some(std::mem::replace(&mut self.chunk_mut(number)[offset].1, value)),
            Err(position) => position,
        };
        self.len += 1;
        let chunks = Arc::make_mut(&mut self.chunks);
        if number == chunks.len() {
            // Keys that arrive in order, as those of a snapshot do, fill their chunks.
            match chunks.last_mut() {
                Some(last) if last.len() < CHUNK_LEN_MAX => Arc::make_mut(last).push((key, value)),
                _ => chunks.push(Arc::new(vec![(key, value)])),
            }
            return None;
        }
        let chunk = Arc::make_mut(&mut chunks[number]);
        chunk.insert(offset, (key, value));
        if chunk.len() > CHUNK_LEN_MAX {
            let upper = chunk.split_off(CHUNK_LEN_MAX / 2);
            chunk.shrink_to_fit();
            chunks.insert(number + 1, Arc::new(upper));
        }
        None
    }

    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        let position = self.search(key).ok()?;
        Some(self.remove_at(position).1)
    }

    pub fn pop_first(&mut self) -> Option<(K, V)> {
        if self.is_empty() { None } else { Some(self.remove_at((0, 0))) }
    }

    /// Copies only the chunks that lose an entry.
    pub fn retain(&mut self, mut is_kept: impl FnMut(&K, &V) -> bool) {
        let mut removed = Vec::new();
        for (number, chunk) in self.chunks.iter().enumerate() {
            let offsets = (0..chunk.len()).filter(|offset| !is_kept(&chunk[*offset].0, &chunk[*offset].1));
            removed.extend(offsets.map(|offset| (number, offset)));
        }
        // From the end, because a removal moves only the entries after it.
        for position in removed.into_iter().rev() {
            self.remove_at(position);
        }
    }

    /// Copies every chunk that it reaches.
    pub fn iter_mut(&mut self) -> IterMut<'_, K, V> {
        iterators::entries_mut(Arc::make_mut(&mut self.chunks).as_mut_slice()).map(iterators::pair_mut)
    }

    /// Copies every chunk that it reaches.
    pub fn values_mut(&mut self) -> ValuesMut<'_, K, V> {
        iterators::entries_mut(Arc::make_mut(&mut self.chunks).as_mut_slice()).map(iterators::value_mut)
    }

    fn chunk_mut(&mut self, number: usize) -> &mut Vec<(K, V)> {
        Arc::make_mut(&mut Arc::make_mut(&mut self.chunks)[number])
    }

    fn remove_at(&mut self, (number, offset): Position) -> (K, V) {
        self.len -= 1;
        let chunk = self.chunk_mut(number);
        let entry = chunk.remove(offset);
        if chunk.is_empty() {
            Arc::make_mut(&mut self.chunks).remove(number);
        } else if chunk.len() < chunk.capacity() / 4 {
            chunk.shrink_to_fit();
        }
        entry
    }
}

impl<K, V> Clone for SharedMap<K, V> {
    fn clone(&self) -> Self {
        Self { chunks: self.chunks.clone(), len: self.len }
    }
}

impl<K, V> Default for SharedMap<K, V> {
    fn default() -> Self {
        Self::new()
    }
}

impl<K: PartialEq, V: PartialEq> PartialEq for SharedMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.len == other.len && self.entries().eq(other.entries())
    }
}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for SharedMap<K, V> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_map().entries(self.iter()).finish()
    }
}

impl<K: Borrow<Q>, Q: Ord + ?Sized, V> Index<&Q> for SharedMap<K, V> {
    type Output = V;

    fn index(&self, key: &Q) -> &V {
        self.get(key).expect("no entry found for key")
    }
}

impl<K: Clone + Ord, V: Clone> Extend<(K, V)> for SharedMap<K, V> {
    fn extend<I: IntoIterator<Item = (K, V)>>(&mut self, entries: I) {
        for (key, value) in entries {
            self.insert(key, value);
        }
    }
}

impl<K: Clone + Ord, V: Clone> FromIterator<(K, V)> for SharedMap<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        let mut map = Self::new();
        map.extend(entries);
        map
    }
}

impl<K: Clone, V: Clone> IntoIterator for SharedMap<K, V> {
    type Item = (K, V);
    type IntoIter = std::vec::IntoIter<(K, V)>;

    fn into_iter(self) -> Self::IntoIter {
        let entries: Vec<(K, V)> = Arc::unwrap_or_clone(self.chunks).into_iter().flat_map(Arc::unwrap_or_clone).collect();
        entries.into_iter()
    }
}

impl<'a, K, V> IntoIterator for &'a SharedMap<K, V> {
    type Item = (&'a K, &'a V);
    type IntoIter = Iter<'a, K, V>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl<'a, K: Clone + Ord, V: Clone> IntoIterator for &'a mut SharedMap<K, V> {
    type Item = (&'a K, &'a mut V);
    type IntoIter = IterMut<'a, K, V>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter_mut()
    }
}

impl<K: Serialize, V: Serialize> Serialize for SharedMap<K, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(Some(self.len))?;
        for (key, value) in self {
            map.serialize_entry(key, value)?;
        }
        map.end()
    }
}

impl<'de, K: Deserialize<'de> + Clone + Ord, V: Deserialize<'de> + Clone> Deserialize<'de> for SharedMap<K, V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(BTreeMap::<K, V>::deserialize(deserializer)?.into_iter().collect())
    }
}
