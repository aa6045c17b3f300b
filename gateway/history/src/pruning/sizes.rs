//! The table `sizes`: an estimate of the disk space of each kind of history. Counting the pages of a file of some gigabytes takes minutes on
//! an SD card.
//!
//! Triggers keep it up to date, so that no code that changes rows can forget it.

/// The kind of each table, and the size of one of its rows. `{row}` is `old`, `new` or the table. An index repeats some columns, and pages are
/// not completely full. Files of earlier formats have triggers with the formula for instances, so a change of it needs a new count.
pub const ROW_SIZES: [(&str, &str, &str); 5] = [
    ("traces", "traces", "(length({row}.lines) + 2 * length({row}.instances) + 80) * 9 / 8"),
    (
        "instances",
        "instances",
        "(octet_length({row}.input) + ifnull(octet_length({row}.output), 0) + ifnull(octet_length({row}.problem), 0)
          + 3 * octet_length({row}.id) + 2 * octet_length({row}.grp) + octet_length({row}.name) + octet_length({row}.namespace)
          + 2 * ifnull(octet_length({row}.business_key), 0) + 90) * 9 / 8",
    ),
    ("audit", "blocks", "(length({row}.lines) + 280) * 9 / 8"),
    ("audit", "new_mentions", "(length({row}.keys) + 14)"),
    ("audit", "mentions", "(length({row}.blocks) + 14)"),
];

/// Creates the triggers that are missing, and counts the rows of a kind that has no size yet.
pub fn create_triggers() -> String {
    let of_table = |(kind, table, size): &(&str, &str, &str)| {
        let [old, new, counted] = ["old", "new", table].map(|row| size.replace("{row}", row));
        let trigger = |name: &str, statement: &str, change: &str| {
            format!(
                "CREATE TRIGGER IF NOT EXISTS {table}_{name} AFTER {statement} ON {table} BEGIN
                     UPDATE sizes SET size = size {change} WHERE kind = '{kind}'; END;"
            )
        };
        [
            format!(
                "INSERT INTO sizes SELECT '{kind}', (SELECT ifnull(sum({counted}), 0) FROM {table})
                 WHERE NOT EXISTS (SELECT 1 FROM sizes WHERE kind = '{kind}');"
            ),
            trigger("added", "INSERT", &format!("+ {new}")),
            trigger("removed", "DELETE", &format!("- {old}")),
            trigger("changed", "UPDATE", &format!("+ {new} - {old}")),
        ]
        .concat()
    };
    ROW_SIZES.iter().map(of_table).collect()
}

/// The estimated sizes of old rows, as the releases counted them. `{row}` is `old` or the table.
const OLD_ROW_SIZES: [(&str, &str); 2] = [
    (
        "tasks",
        "(octet_length({row}.data) + octet_length({row}.reference) + octet_length({row}.name) + octet_length({row}.what)
          + 2 * octet_length({row}.instance) + 2 * octet_length({row}.grp) + 45) * 9 / 8",
    ),
    (
        "audit",
        "(octet_length({row}.data) + octet_length({row}.actor) + octet_length({row}.action) + 2 * octet_length({row}.subject)
          + 3 * octet_length({row}.grp) + 128 + 60) * 9 / 8",
    ),
];

/// For the upgrade of a file: its rows count as `unconverted`, and not against the limits of retention, which are meant for blocks.
/// `is_uncounted`: the file has no sizes yet.
pub fn count_old_rows(is_uncounted: bool) -> String {
    let mut sql =
        String::from("INSERT INTO sizes SELECT 'unconverted', ifnull(sum(size), 0) FROM sizes WHERE kind IN ('traces', 'audit');");
    sql += "DELETE FROM sizes WHERE kind IN ('traces', 'audit');";
    for (table, size) in OLD_ROW_SIZES {
        if is_uncounted {
            let size = size.replace("{row}", table);
            sql += &format!("UPDATE sizes SET size = size + (SELECT ifnull(sum({size}), 0) FROM {table}) WHERE kind = 'unconverted';");
        }
        for trigger in ["added", "removed", "changed"] {
            sql += &format!("DROP TRIGGER IF EXISTS {table}_{trigger};");
        }
        let size = size.replace("{row}", "old");
        sql += &format!(
            "CREATE TRIGGER {table}_converted AFTER DELETE ON {table} BEGIN
             UPDATE sizes SET size = size - {size} WHERE kind = 'unconverted'; END;"
        );
    }
    sql
}

/// Panics unless the stored sizes are those of all rows.
#[cfg(test)]
pub fn assert_exact(path: &std::path::Path) {
    let connection = rusqlite::Connection::open(path).expect("opens");
    let read = |query: String| connection.query_row(&query, [], |row| row.get::<_, i64>(0)).expect("reads");
    for kind in crate::Kind::ALL.map(crate::Kind::as_str) {
        let tables = ROW_SIZES.iter().filter(|(own, ..)| *own == kind);
        let counted = tables.map(|(_, table, size)| read(format!("SELECT ifnull(sum({}), 0) FROM {table}", size.replace("{row}", table))));
        assert_eq!(read(format!("SELECT size FROM sizes WHERE kind = '{kind}'")), counted.sum::<i64>(), "{kind}");
    }
}
