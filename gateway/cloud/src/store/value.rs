//! What goes into a database and comes back.

use super::StoreError;
use rusqlite::types::{Assign, ValueRef};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::json;
use spalla_shared::time::Timestamp;

pub type Result<T> = std::result::Result<T, StoreError>;

#[derive(Clone, Debug, PartialEq)]
pub enum Value {
    /// Only in results.
    Null,
    Number(i64),
    Text(String),
    Bytes(Vec<u8>),
}

/// The values of a query: `values![building, at, name]`.
macro_rules! values {
    ($($value:expr),* $(,)?) => { [$($crate::store::value::Value::from($value)),*] };
}
pub(super) use values;

/// The name of an enum's value, as in JSON.
pub fn word(value: &impl Serialize) -> String {
    json!(value).as_str().unwrap_or_default().to_owned()
}

#[derive(Clone, Debug)]
pub struct Row(pub Vec<Value>);

impl Row {
    /// 0 if it is null.
    pub fn number(&self, column: usize) -> i64 {
        self.optional_number(column).unwrap_or_default()
    }

    pub fn optional_number(&self, column: usize) -> Option<i64> {
        if let Some(Value::Number(number)) = self.0.get(column) { Some(*number) } else { None }
    }

    /// Empty if it is null.
    pub fn text(&self, column: usize) -> String {
        self.optional_text(column).unwrap_or_default().to_owned()
    }

    pub fn optional_text(&self, column: usize) -> Option<&str> {
        if let Some(Value::Text(text)) = self.0.get(column) { Some(text) } else { None }
    }

    /// The value of an enum, as [`word`] stores it.
    pub fn word<T: DeserializeOwned>(&self, column: usize) -> Option<T> {
        serde_json::from_value(json!(self.optional_text(column)?)).ok()
    }

    pub fn time(&self, column: usize) -> Option<Timestamp> {
        self.optional_number(column).map(Timestamp)
    }

    pub fn bytes<const LEN: usize>(&self, column: usize) -> Option<[u8; LEN]> {
        if let Some(Value::Bytes(bytes)) = self.0.get(column) { bytes.as_slice().try_into().ok() } else { None }
    }

    /// JSON in a text. What an older build cannot read counts as missing.
    pub fn json<T: DeserializeOwned>(&self, column: usize) -> Option<T> {
        serde_json::from_str(self.optional_text(column)?).ok()
    }
}

impl From<i64> for Value {
    fn from(number: i64) -> Self {
        Self::Number(number)
    }
}

/// Databases have signed numbers. Larger ones do not occur.
impl From<u64> for Value {
    fn from(number: u64) -> Self {
        Self::Number(number.try_into().unwrap_or(i64::MAX))
    }
}

impl From<usize> for Value {
    fn from(number: usize) -> Self {
        Self::Number(number.try_into().unwrap_or(i64::MAX))
    }
}

impl From<bool> for Value {
    fn from(value: bool) -> Self {
        Self::Number(value.into())
    }
}

impl From<Timestamp> for Value {
    fn from(time: Timestamp) -> Self {
        Self::Number(time.0)
    }
}

impl From<String> for Value {
    fn from(text: String) -> Self {
        Self::Text(text)
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Self::Text(text.to_owned())
    }
}

impl From<[u8; 32]> for Value {
    fn from(digest: [u8; 32]) -> Self {
        Self::Bytes(digest.into())
    }
}

impl From<Vec<u8>> for Value {
    fn from(bytes: Vec<u8>) -> Self {
        Self::Bytes(bytes)
    }
}

impl rusqlite::ToSql for Value {
    fn to_sql(&self, target: Assign) -> rusqlite::Result<()> {
        let value = match self {
            Self::Null => ValueRef::Null,
            Self::Number(number) => ValueRef::Integer(*number),
            Self::Text(text) => ValueRef::Text(text.as_bytes()),
            Self::Bytes(bytes) => ValueRef::Blob(bytes),
        };
        rusqlite::ToSql::to_sql(&value, target)
    }
}

impl From<ValueRef<'_>> for Value {
    fn from(value: ValueRef<'_>) -> Self {
        match value {
            ValueRef::Integer(number) => Self::Number(number),
            ValueRef::Text(text) => Self::Text(String::from_utf8_lossy(text).into_owned()),
            ValueRef::Blob(bytes) => Self::Bytes(bytes.to_vec()),
            // No column has fractions.
            ValueRef::Null | ValueRef::Real(_) => Self::Null,
        }
    }
}
