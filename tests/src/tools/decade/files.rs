//! Writes generated days into a history file, and measures the bytes that are stored and written.

use super::days::{Days, Load, Sink};
use super::sample::{Samples, groups};
use crate::stats::rounded;
use rusqlite::{Connection, OpenFlags};
use spalla_consensus::RecordSink;
use spalla_history::{COMMIT_INTERVAL, FILE_NAME, History, Kind, Retention};
use spalla_shared::time::{DAY_MS, Timestamp};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// Days that end with yesterday.
#[derive(Clone, Copy)]
pub struct Period<'a> {
    pub samples: &'a Samples,
    pub load: Load,
    pub days: u64,
}

impl Period<'_> {
    /// Earlier traces would only be deleted again. The two more days give retention its daily work.
    fn days_with_traces(&self) -> u64 {
        self.days.min(u64::from(Retention::default().traces_days) + 2)
    }

    pub fn last_midnight() -> Timestamp {
        let today = spalla_broker::clock::wall_now().millis().cast_unsigned() / DAY_MS;
        Timestamp::default().plus((today - 1) * DAY_MS)
    }

    pub fn generate(&self, sink: &mut Sink) {
        let last_midnight = Self::last_midnight().millis();
        let mut generator = Days::new(self.samples, self.load);
        for days_ago in (0..self.days).rev() {
            generator.write_day(Timestamp(last_midnight - (days_ago * DAY_MS).cast_signed()), days_ago < self.days_with_traces(), sink);
        }
    }

    /// Writes with the history of this build. Returns it, and the bytes that it has written for the last day, in which it commits and
    /// deletes at the pace of a gateway, by the times of the records.
    pub fn write(&self, folder: &Path) -> (History, u64) {
        // As if somebody exported the audit trail every day.
        let retention = Retention { delete_unexported_audit: true, ..Retention::default() };
        let history = History::open_with_retention(folder, retention, Arc::new(|_| Some(vec![0; 100])), Box::new(|why| panic!("{why}")));
        let history = history.expect("the history opens");
        let commit = || {
            assert!(history.prune(None, Duration::from_secs(3_600)).expect("history can be deleted").1);
            written_bytes(Path::new("/proc/self"))
        };
        let groups = groups();
        let mut commit_at = Self::last_midnight().millis();
        let mut written_before = None;
        self.generate(&mut |group, records| {
            let at = records[0].at.millis();
            if at >= commit_at {
                let written = commit();
                written_before.get_or_insert(written);
                commit_at = at + COMMIT_INTERVAL.as_millis() as i64;
            }
            history.append(&groups[group], records[0].index, records);
        });
        let written = commit() - written_before.expect("the last day has records");
        (history, written)
    }

    /// The MB that one day takes of the file in `folder`, in the order of [`Kind::ALL`].
    pub fn stored_mb_a_day(&self, folder: &Path) -> [f64; 3] {
        let stored = stored_bytes(folder);
        // Retention keeps the day that has begun to expire.
        let days = Kind::ALL.map(|kind| self.days.min(u64::from(Retention::default().days(kind)) + 1));
        [0, 1, 2].map(|kind: usize| rounded(stored[kind] as f64 / days[kind] as f64 / 1e6))
    }
}

/// The pages of the tables and indexes of each kind, in the order of [`Kind::ALL`]. The small tables count for the audit trail.
pub fn stored_bytes(folder: &Path) -> [u64; 3] {
    let file = Connection::open_with_flags(folder.join(FILE_NAME), OpenFlags::SQLITE_OPEN_READ_ONLY).expect("the history opens");
    let query = "SELECT tbl_name, pgsize FROM dbstat('main', 1) JOIN sqlite_schema USING (name)";
    let mut tables = file.prepare(query).expect("SQLite has `dbstat`");
    let mut stored = [0; 3];
    for table in tables.query_map([], |row| Ok((row.get::<_, String>(0)?, row.get::<_, i64>(1)?))).expect("tables") {
        let (name, size) = table.expect("a table");
        let kind = match name.as_str() {
            "tasks" | "traces" => Kind::Traces,
            "instances" => Kind::Instances,
            _ => Kind::Audit,
        };
        stored[kind as usize] += size.unsigned_abs();
    }
    stored
}

/// The bytes that the thread `history` of a process has passed to write calls. `process` is its folder in `/proc`.
pub fn written_bytes(process: &Path) -> u64 {
    let threads = std::fs::read_dir(process.join("task")).expect("the process runs").flatten().map(|thread| thread.path());
    let writers = threads.filter(|thread| std::fs::read_to_string(thread.join("comm")).is_ok_and(|name| name == "history\n"));
    let written = |thread: std::path::PathBuf| {
        let counters = std::fs::read_to_string(thread.join("io")).expect("the kernel counts written bytes");
        counters.lines().find_map(|line| line.strip_prefix("wchar: ")?.parse::<u64>().ok()).expect("a number of bytes")
    };
    writers.map(written).reduce(u64::saturating_add).expect("the process has a history")
}
