//! The audit chain of one group: each record contains the hash of the previous one, so that changes and gaps can be detected.

use crate::record::AuditRecord;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use spalla_shared::event::Event;
use spalla_shared::id::{Actor, GroupId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AuditChain {
    /// Number of the newest record; 0 if there is none.
    pub seq: u64,
    /// Hash of the newest record, lower-case hex. 64 zeros if there is none.
    pub head: Arc<str>,
}

impl Default for AuditChain {
    fn default() -> Self {
        Self { seq: 0, head: "0".repeat(64).into() }
    }
}

impl AuditChain {
    /// Creates the next record and advances the chain to it.
    pub fn append(&mut self, at: Timestamp, actor: Actor, action: &str, subject: &str, data: Value) -> AuditRecord {
        let mut record = AuditRecord {
            seq: self.seq + 1,
            actor,
            action: action.into(),
            subject: subject.into(),
            data,
            previous: self.head.clone(),
            hash: "".into(),
        };
        record.hash = record_hash(&record, at).into();
        self.seq = record.seq;
        self.head = record.hash.clone();
        record
    }
}

/// SHA-256 over `previous` and the canonical JSON of the other fields, lower-case hex.
pub fn record_hash(record: &AuditRecord, at: Timestamp) -> String {
    /// The fields are in the order of their names, as in every canonical object.
    #[derive(Serialize)]
    struct Body<'a> {
        action: &'a str,
        actor: &'a str,
        at: i64,
        data: &'a Value,
        seq: i64,
        subject: &'a str,
    }
    let AuditRecord { seq, actor, action, subject, data, previous, hash: _ } = record;
    let body = Body { action, actor: actor.as_str(), at: at.millis(), data, seq: i64::try_from(*seq).unwrap_or(i64::MAX), subject };
    let mut hash = Sha256::new();
    hash.update(previous.as_bytes());
    // Numbers, texts and values always have a JSON form.
    hash.update(serde_json::to_vec(&body).unwrap_or_default());
    hex::encode(hash.finalize())
}

/// The first record that does not follow from the previous one.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BrokenChain {
    #[error("audit records are missing: found record {found}, expected record {expected}")]
    Gap { expected: u64, found: u64 },
    #[error("audit record {seq} does not match the previous record: one of them was replaced")]
    Previous { seq: u64 },
    #[error("audit record {seq} was changed: its content does not match its hash")]
    Altered { seq: u64 },
}

/// Verifies `records` (in order, with their times), which follow `start`. Returns the end of the chain, to be compared with the replicated
/// state.
pub fn verify<'a>(start: AuditChain, records: impl IntoIterator<Item = (&'a AuditRecord, Timestamp)>) -> Result<AuditChain, BrokenChain> {
    let mut chain = start;
    for (record, at) in records {
        let seq = record.seq;
        if seq != chain.seq + 1 {
            return Err(BrokenChain::Gap { expected: chain.seq + 1, found: seq });
        }
        if record.previous != chain.head {
            return Err(BrokenChain::Previous { seq });
        }
        if *record_hash(record, at) != *record.hash {
            return Err(BrokenChain::Altered { seq });
        }
        chain = AuditChain { seq, head: record.hash.clone() };
    }
    Ok(chain)
}

/// Converts a record to the event that the cloud receives: type `spalla.audit.<action>`. It includes the hashes, so that the cloud can
/// verify the chain too.
pub fn to_event(record: &AuditRecord, at: Timestamp, group: &GroupId) -> Event {
    Event {
        id: format!("audit-{}", record.seq).into(),
        source: format!("/groups/{group}/audit").into(),
        kind: format!("spalla.audit.{}", record.action).into(),
        subject: Some(record.subject.clone()),
        time: at,
        data: Value::object([
            ("seq", Value::Int(i64::try_from(record.seq).unwrap_or(i64::MAX))),
            ("actor", Value::from(record.actor.as_str())),
            ("action", Value::String(record.action.clone())),
            ("data", record.data.clone()),
            ("previous", Value::String(record.previous.clone())),
            ("hash", Value::String(record.hash.clone())),
        ]),
        extensions: Default::default(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn records() -> Vec<(AuditRecord, Timestamp)> {
        let mut chain = AuditChain::default();
        (1..=3)
            .map(|number| {
                let at = Timestamp(number);
                (chain.append(at, Actor::system(), "note", "visit-1", Value::Int(number)), at)
            })
            .collect()
    }
    fn check(records: &[(AuditRecord, Timestamp)]) -> Result<u64, BrokenChain> {
        verify(AuditChain::default(), records.iter().map(|(record, at)| (record, *at))).map(|chain| chain.seq)
    }

    #[test]
    fn unchanged_chain_is_valid() {
        assert_eq!(check(&records()), Ok(3));
    }

    /// Auditors compute it with their own tools.
    #[test]
    fn the_hash_covers_the_canonical_json_of_the_record() {
        let (record, _) = &records()[0];
        let text = "0".repeat(64) + r#"{"action":"note","actor":"system","at":1,"data":1,"seq":1,"subject":"visit-1"}"#;
        assert_eq!(*record.hash, hex::encode(Sha256::digest(text)));
    }

    #[test]
    fn any_change_breaks_the_chain() {
        let altered = |change: fn(&mut Vec<(AuditRecord, Timestamp)>)| {
            let mut records = records();
            change(&mut records);
            check(&records)
        };
        assert_eq!(altered(|records| records[1].0.data = Value::Int(9)), Err(BrokenChain::Altered { seq: 2 }));
        assert_eq!(altered(|records| records[1].1 = Timestamp(9)), Err(BrokenChain::Altered { seq: 2 }));
        assert_eq!(altered(|records| records[0].0.actor = "user:eve".into()), Err(BrokenChain::Altered { seq: 1 }));
        assert_eq!(altered(|records| drop(records.remove(1))), Err(BrokenChain::Gap { expected: 2, found: 3 }));
        // A record that was rewritten with a matching hash is detected at the next record.
        let rewritten = altered(|records| {
            records[1].0.subject = "visit-2".into();
            records[1].0.hash = record_hash(&records[1].0, records[1].1).into();
        });
        assert_eq!(rewritten, Err(BrokenChain::Previous { seq: 3 }));
    }
}
