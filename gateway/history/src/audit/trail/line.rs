//! One audit record in the text of a block: log index, time, hash, actor, action, subject and data, separated by tabs. The last four are
//! canonical JSON, which has neither tabs nor line breaks.

use crate::queries::rows::{AuditRow, erased_by};
use sha2::{Digest, Sha256};
use spalla_shared::id::{Actor, GroupId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::borrow::Cow;
use std::cell::OnceCell;

/// Hex digits that are kept of a hash that can be computed. They show which record was changed; the hash of the block proves the rest.
const CHECK_LEN: usize = 8;
const HASH_LEN: usize = 64;

/// The texts are JSON, with their quotation marks.
#[derive(Clone, Copy)]
pub struct Line<'a> {
    pub seq: u64,
    pub index: u64,
    pub at: Timestamp,
    /// The first digits of the hash, or all of it as JSON if it does not follow from the content, as after an erasure.
    check: &'a str,
    pub actor: &'a str,
    pub action: &'a str,
    pub subject: &'a str,
    pub data: &'a str,
}

/// A record without its hashes. Its data is parsed only when somebody asks for it.
pub struct Decoded<'a> {
    pub seq: u64,
    pub index: u64,
    pub at: Timestamp,
    pub actor: Cow<'a, str>,
    pub action: Cow<'a, str>,
    pub subject: Cow<'a, str>,
    pub json: &'a str,
    data: OnceCell<Value>,
}

/// Adds the line of a record to `text`.
pub fn write(text: &mut String, row: &AuditRow) {
    let [actor, action, subject] = [row.actor.as_str(), &row.action, &row.subject].map(quoted);
    let data = row.data.to_json();
    let line =
        Line { seq: row.seq, index: row.index, at: row.at, check: "", actor: &actor, action: &action, subject: &subject, data: &data };
    let check = if line.computed_hash(&row.previous) == row.hash { row.hash[..CHECK_LEN].to_owned() } else { quoted(&row.hash) };
    text.push_str(&format!("{}\t{}\t{check}\t{actor}\t{action}\t{subject}\t{data}\n", row.index, row.at.millis()));
}

/// A text as it appears in JSON.
pub fn quoted(text: &str) -> String {
    serde_json::to_string(text).unwrap_or_default()
}

fn unquoted(json: &str) -> Cow<'_, str> {
    match json.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')) {
        Some(text) if !text.contains('\\') => Cow::Borrowed(text),
        _ => serde_json::from_str::<String>(json).map_or(Cow::Borrowed(json), Cow::Owned),
    }
}

impl<'a> Line<'a> {
    /// A line that somebody has changed is read as well as possible. Its hash then shows the change.
    pub(super) fn parse(seq: u64, text: &'a str) -> Self {
        let mut parts = text.splitn(7, '\t');
        let [index, at, check, actor, action, subject, data] = std::array::from_fn(|_| parts.next().unwrap_or_default());
        let at = Timestamp(at.parse().unwrap_or_default());
        Self { seq, index: index.parse().unwrap_or_default(), at, check, actor, action, subject, data }
    }

    /// The hash that the record had when it was written. Of one that was changed since, only the first digits are known.
    pub(super) fn hash(&self, previous: &str) -> String {
        if self.check.starts_with('"') {
            return unquoted(self.check).into_owned();
        }
        let computed = self.computed_hash(previous);
        if computed[..CHECK_LEN] == *self.check { computed } else { format!("{:0<HASH_LEN$}", self.check) }
    }

    /// As [`spalla_engine::state::audit::record_hash`], without parsing the data. If the two differed, lines would only keep whole hashes.
    fn computed_hash(&self, previous: &str) -> String {
        let Self { seq, at, actor, action, subject, data, .. } = self;
        let at = at.millis();
        let text = format!(r#"{previous}{{"action":{action},"actor":{actor},"at":{at},"data":{data},"seq":{seq},"subject":{subject}}}"#);
        hex::encode(Sha256::digest(text.as_bytes()))
    }

    pub fn decode(self) -> Decoded<'a> {
        Decoded {
            seq: self.seq,
            index: self.index,
            at: self.at,
            actor: unquoted(self.actor),
            action: unquoted(self.action),
            subject: unquoted(self.subject),
            json: self.data,
            data: OnceCell::new(),
        }
    }
}

/// Data that is no JSON becomes a text, which does not match the hash of its record.
pub fn parse_data(json: &str) -> Value {
    Value::from_json(json).unwrap_or_else(|_| Value::from(json))
}

impl Decoded<'_> {
    pub fn data(&self) -> &Value {
        self.data.get_or_init(|| parse_data(self.json))
    }

    /// A field of the data, also below the wrapping of an erasure. `None` if it is null.
    pub fn field(&self, name: &str) -> Option<&Value> {
        if !self.json.contains(name) {
            return None;
        }
        let data = self.data();
        erased_by(data).and(data.get("data")).unwrap_or(data).get(name).filter(|value| !value.is_null())
    }

    pub fn text(&self, name: &str) -> Option<&str> {
        self.field(name)?.as_str()
    }

    pub fn time(&self, name: &str) -> Option<Timestamp> {
        Timestamp::parse_rfc3339(self.text(name)?)
    }

    /// Its hashes are empty.
    pub fn to_row(&self, group: &GroupId) -> AuditRow {
        AuditRow {
            group: group.clone(),
            seq: self.seq,
            index: self.index,
            at: self.at,
            actor: Actor::new(&self.actor),
            action: self.action.to_string(),
            subject: self.subject.to_string(),
            data: self.data().clone(),
            previous: String::new(),
            hash: String::new(),
        }
    }
}
