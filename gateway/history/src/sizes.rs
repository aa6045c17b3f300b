//! The table `sizes`: an estimate of the disk space of each kind of history. Counting the pages of a file of some gigabytes takes minutes on
//! an SD card.
//!
//! Triggers keep it up to date, so that no code that changes rows can forget it. The exception are new trace rows and audit records, because
//! SQLite journals each statement that runs a trigger. Their callers count them with [`AddedSizes`], once for each transaction.

use crate::retention::Kind;
use rusqlite::{Transaction, params};

/// The size of a row of each table. `{row}` is `old`, `new` or the table. An index repeats some columns, and pages are not completely full.
pub const ROW_SIZES: [(&str, &str, &str); 3] = [
    (
        "traces",
        "tasks",
        "(octet_length({row}.data) + octet_length({row}.reference) + octet_length({row}.name) + octet_length({row}.what)
          + 2 * octet_length({row}.instance) + 2 * octet_length({row}.grp) + 45) * 9 / 8",
    ),
    (
        "instances",
        "instances",
        "(octet_length({row}.input) + ifnull(octet_length({row}.output), 0) + ifnull(octet_length({row}.problem), 0)
          + 3 * octet_length({row}.id) + 2 * octet_length({row}.grp) + octet_length({row}.name) + octet_length({row}.namespace)
          + 2 * ifnull(octet_length({row}.business_key), 0) + 90) * 9 / 8",
    ),
    (
        "audit",
        "audit",
        "(octet_length({row}.data) + octet_length({row}.actor) + octet_length({row}.action) + 2 * octet_length({row}.subject)
          + 3 * octet_length({row}.grp) + 128 + 60) * 9 / 8",
    ),
];

/// Counts the rows that exist already, and creates the triggers.
pub fn create_triggers() -> String {
    let of_kind = |(kind, table, size): &(&str, &str, &str)| {
        let size_of = |row: &str| size.replace("{row}", row);
        let (old, new, counted) = (size_of("old"), size_of("new"), size_of(table));
        let trigger = |name: &str, statement: &str, change: &str| {
            format!(
                "CREATE TRIGGER {table}_{name} AFTER {statement} ON {table} BEGIN
                     UPDATE sizes SET size = size {change} WHERE kind = '{kind}'; END;"
            )
        };
        [
            format!("INSERT INTO sizes SELECT '{kind}', ifnull(sum({counted}), 0) FROM {table};"),
            if *table == "instances" { trigger("added", "INSERT", &format!("+ {new}")) } else { String::new() },
            trigger("removed", "DELETE", &format!("- {old}")),
            trigger("changed", "UPDATE", &format!("+ {new} - {old}")),
        ]
        .concat()
    };
    ROW_SIZES.iter().map(of_kind).collect()
}

/// The rows that a transaction has added, in bytes. The formulas are those of [`ROW_SIZES`].
#[derive(Default)]
#[must_use = "call `store` before the commit"]
pub struct AddedSizes {
    traces: usize,
    audit: usize,
}

impl AddedSizes {
    /// `texts`: reference, name, event and data.
    pub fn add_trace_row(&mut self, group: &str, instance: &str, texts: [&str; 4]) {
        self.traces += (texts.map(str::len).iter().sum::<usize>() + 2 * instance.len() + 2 * group.len() + 45) * 9 / 8;
    }

    /// `texts`: actor, action and data.
    pub fn add_audit_record(&mut self, group: &str, subject: &str, texts: [&str; 3]) {
        self.audit += (texts.map(str::len).iter().sum::<usize>() + 2 * subject.len() + 3 * group.len() + 128 + 60) * 9 / 8;
    }

    pub fn store(self, transaction: &Transaction<'_>) -> rusqlite::Result<()> {
        for (kind, size) in [(Kind::Traces, self.traces), (Kind::Audit, self.audit)].into_iter().filter(|(_, size)| *size > 0) {
            let size = i64::try_from(size).unwrap_or(i64::MAX);
            transaction.prepare_cached("UPDATE sizes SET size = size + ?2 WHERE kind = ?1")?.execute(params![kind.as_str(), size])?;
        }
        Ok(())
    }
}

/// Panics unless the stored sizes are those of all rows.
#[cfg(test)]
pub fn assert_exact(path: &std::path::Path) {
    let connection = rusqlite::Connection::open(path).expect("opens");
    for (kind, table, size) in ROW_SIZES {
        let counted = size.replace("{row}", table);
        let query = format!("SELECT size, (SELECT ifnull(sum({counted}), 0) FROM {table}) FROM sizes WHERE kind = '{kind}'");
        let (stored, counted): (i64, i64) = connection.query_row(&query, [], |row| Ok((row.get(0)?, row.get(1)?))).expect("reads");
        assert_eq!(stored, counted, "{kind}");
    }
}
