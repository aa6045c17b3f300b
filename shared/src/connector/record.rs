//! One record of a feed: whose it is, what Spalla keeps of it, or why it cannot be read.

use super::CompiledFeed;
use super::request::evaluate;
use crate::expression::{Expression, Variables};
use crate::unicode::Case;
use crate::value::Value;
use sha2::{Digest, Sha256};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Longest id or key of a record, bytes.
const ID_LEN_MAX: usize = 256;
/// Characters.
const PROBLEM_LEN_MAX: usize = 200;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct FeedRecord {
    /// Empty if a record of a person has only its key.
    pub id: Arc<str>,
    /// The id of a person's record in the other system.
    pub key: Option<Arc<str>>,
    /// `None`: the record was deleted.
    pub data: Option<Value>,
    pub is_closed: bool,
    pub cursor: Value,
}

#[derive(Clone, Debug, PartialEq)]
pub struct SkippedRecord {
    /// Its key or its id; without both, `#` and a digest.
    pub name: Arc<str>,
    pub problem: Arc<str>,
}

impl FeedRecord {
    /// Equal records have equal digests.
    pub fn digest(data: &Value) -> u64 {
        let hash = Sha256::digest(data.to_json());
        hash.iter().take(8).fold(0, |digest, byte| digest << 8 | u64::from(*byte))
    }

    pub fn name(&self) -> &Arc<str> {
        self.key.as_ref().unwrap_or(&self.id)
    }
}

/// A field of `map` that only serves to recognise a leaver whose `name` is a nickname.
const FORMAL_NAME: &str = "formal_name";

impl CompiledFeed {
    /// The id, which can be empty, and the full name, if the record is that of a person who has left. A formal name follows without an id.
    pub(super) fn leaver(&self, record: &Value, variables: &Variables<'static>) -> Option<Vec<(Arc<str>, Arc<str>)>> {
        let deleted = self.deleted.as_ref().filter(|_| self.feed.into.is_some())?;
        evaluate("deleted", deleted, record, variables).ok().filter(Value::is_truthy)?;
        let data = evaluate("map", self.map.as_ref()?, record, variables).ok()?;
        let name = identifier(data.get("name")?)?;
        let formal = data.get(FORMAL_NAME).and_then(identifier).filter(|formal| *formal != name).map(|formal| (Arc::default(), formal));
        Some([(data.get("id").and_then(identifier).unwrap_or_default(), name)].into_iter().chain(formal).collect())
    }

    pub(super) fn record(&self, record: &Value, variables: &Variables<'static>) -> Result<FeedRecord, SkippedRecord> {
        let is_person = self.feed.into.is_some();
        let value = |what, expression: &Option<Expression>| {
            expression.as_ref().map_or(Ok(Value::Null), |one| evaluate(what, one, record, variables))
        };
        let (key, data) = (value("key", &self.key), value("map", &self.map));
        let ids = [key.as_ref().ok(), data.as_ref().ok().and_then(|data| data.get("id"))];
        let has_long_id = ids.into_iter().flatten().filter_map(Value::as_str).any(|id| id.len() > ID_LEN_MAX);
        let key = key.map(|key| identifier(&key));
        let id = data.as_ref().ok().and_then(|data| identifier(data.get("id")?));
        // User ids are written in different ways; logins use lower case.
        let id = id.map(|id| if is_person { id.trim().lower_case().into() } else { id });
        let name = key.clone().ok().flatten().or_else(|| id.clone());
        let read = || -> Result<FeedRecord, String> {
            // Whoever has left loses their access, whatever else is wrong with the record.
            let is_deleted = value("deleted", &self.deleted)?.is_truthy();
            let mut data = if is_deleted && name.is_some() { None } else { Some(data?) };
            if let Some(Value::Object(fields)) = data.as_mut().filter(|_| is_person) {
                Arc::make_mut(fields).remove(FORMAL_NAME);
            }
            let name = name
                .clone()
                .ok_or_else(|| if has_long_id { format!("its id has more than {ID_LEN_MAX} bytes") } else { "it has no id".into() })?;
            let (id, key) = if is_person {
                (id.unwrap_or_default(), self.key.is_some().then_some(key?.unwrap_or(name)))
            } else {
                (id.unwrap_or(name), None)
            };
            let cursor = value("cursor", &self.cursor).or_else(|problem| if is_deleted { Ok(Value::Null) } else { Err(problem) })?;
            Ok(FeedRecord { id, key, data, is_closed: !is_deleted && value("closed", &self.closed)?.is_truthy(), cursor })
        };
        read().map_err(|problem| {
            // An error of jq quotes the value, which can be the number of a card.
            let problem: String =
                problem.chars().take_while(|letter| !is_person || !"(\"'".contains(*letter)).take(PROBLEM_LEN_MAX).collect();
            let name = name.clone().unwrap_or_else(|| format!("#{:016x}", FeedRecord::digest(record)).into());
            SkippedRecord { name, problem: problem.trim_end().into() }
        })
    }
}

/// Keeps the last of the records with one name. Otherwise, each run would report them as changes of each other.
pub(super) fn without_repetitions(mut records: Vec<FeedRecord>) -> Vec<FeedRecord> {
    let mut seen = BTreeSet::new();
    records.reverse();
    records.retain(|record| seen.insert(record.name().clone()));
    records.reverse();
    records
}

fn identifier(value: &Value) -> Option<Arc<str>> {
    match value {
        Value::String(text) if !text.trim().is_empty() && text.len() <= ID_LEN_MAX => Some(text.clone()),
        Value::Int(number) => Some(number.to_string().into()),
        _ => None,
    }
}
