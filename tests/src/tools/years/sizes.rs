//! What a gateway stores, in bytes: each field of the states in its newest snapshots, and each table of its history.

use bytes::Bytes;
use ciborium::Value;
use rusqlite::{Connection, OpenFlags};
use spalla_consensus::parts::SnapshotStore;
use spalla_shared::envelope;
use spalla_shared::id::GroupId;
use std::collections::BTreeMap;
use std::path::Path;

/// Less is noise: numbers get longer, and a year has a varying number of working days.
const GROWTH_PERCENT_MIN: u64 = 25;
const GROWTH_MIN: u64 = 512;
/// Tables grow by pages.
const TABLE_GROWTH_MIN: u64 = 3 * 4_096;
const HISTORY: &str = "history";

pub fn groups() -> [GroupId; 2] {
    [GroupId::mesh(), GroupId::new("site:hq")]
}

/// That of the newest snapshot. `None` also if the gateway deletes the file meanwhile.
pub fn stored_state(data: &Path, group: &GroupId) -> Option<Bytes> {
    Some(SnapshotStore::open(data, group).ok()?.newest().ok()??.state())
}

/// By place and name, such as `mesh blocks.lifted` or `history audit`.
pub struct Sizes(BTreeMap<String, u64>);

impl Sizes {
    pub fn of(data: &Path) -> Self {
        let mut sizes = Self(BTreeMap::new());
        for group in groups() {
            let state: Value = envelope::decode(&stored_state(data, &group).expect("a snapshot")).expect("a state");
            sizes.add_fields(&format!("{group} "), &state);
        }
        let history = Connection::open_with_flags(data.join(spalla_history::FILE_NAME), OpenFlags::SQLITE_OPEN_READ_ONLY);
        let history = history.expect("a history");
        let tables = "SELECT ?1 || ' ' || tbl_name, sum(payload) FROM dbstat JOIN sqlite_schema USING (name) GROUP BY tbl_name";
        let mut tables = history.prepare(tables).expect("SQLite has `dbstat`");
        let tables = tables.query_map([HISTORY], |row| Ok((row.get(0)?, row.get::<_, i64>(1)?.unsigned_abs()))).expect("tables");
        sizes.0.extend(tables.map(|table| table.expect("a table")));
        sizes
    }

    /// Goes into structs, but not into maps by id.
    fn add_fields(&mut self, prefix: &str, value: &Value) {
        for (name, field) in value.as_map().into_iter().flatten() {
            let name = format!("{prefix}{}", name.as_text().unwrap_or_default());
            let is_name = |key: &Value| key.as_text().is_some_and(|key| key.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_'));
            if field.as_map().is_some_and(|fields| !fields.is_empty() && fields.iter().all(|(key, _)| is_name(key))) {
                self.add_fields(&format!("{name}."), field);
            } else {
                self.0.insert(name, envelope::encode(field).len() as u64);
            }
        }
    }

    pub fn totals_kb(&self) -> BTreeMap<&str, u64> {
        let mut totals = BTreeMap::new();
        for (name, size) in &self.0 {
            *totals.entry(name.split(' ').next().unwrap_or_default()).or_default() += size;
        }
        totals.into_iter().map(|(place, size): (&str, u64)| (place, size / 1_000)).collect()
    }

    /// The name, and both sizes.
    pub fn grown_since(&self, earlier: &Self) -> Vec<(&str, u64, u64)> {
        let all = self.0.iter().map(|(name, size)| (name.as_str(), earlier.0.get(name).copied().unwrap_or(0), *size));
        let noise = |name: &str| if name.starts_with(HISTORY) { TABLE_GROWTH_MIN } else { GROWTH_MIN };
        all.filter(|(name, before, after)| *after > before + noise(name).max(before * GROWTH_PERCENT_MIN / 100)).collect()
    }
}
