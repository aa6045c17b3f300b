//! Writes generated days as the release fb86b66e does, in format 5: one row for each record.

use super::files::Period;
use super::sample::groups;
use rusqlite::{Connection, params};
use spalla_engine::Record;
use spalla_engine::record::RecordBody;
use spalla_history::FILE_NAME;
use std::path::Path;

/// The history of that release's baseline, which has the schema.
const BASELINE_FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/baseline/3/gateway/data/history.db");

/// Its estimates, from which it subtracts what it deletes.
const SIZES: &str = "
INSERT INTO sizes SELECT 'traces', ifnull(sum((octet_length(data) + 2 * octet_length(instance) + 2 * octet_length(grp) + 45) * 9 / 8), 0) FROM tasks;
INSERT INTO sizes SELECT 'instances', ifnull(sum((octet_length(input) + ifnull(octet_length(output), 0) + 3 * octet_length(id)
    + 2 * octet_length(grp) + octet_length(name) + octet_length(namespace) + 2 * ifnull(octet_length(business_key), 0) + 90) * 9 / 8), 0)
    FROM instances;
INSERT INTO sizes SELECT 'audit', ifnull(sum((octet_length(data) + octet_length(actor) + octet_length(action) + 2 * octet_length(subject)
    + 3 * octet_length(grp) + 188) * 9 / 8), 0) FROM audit;
";

pub fn write(period: &Period, folder: &Path) -> rusqlite::Result<()> {
    let schema = read_schema()?;
    let (tables, indexes): (Vec<&str>, Vec<&str>) = schema.iter().map(String::as_str).partition(|sql| sql.starts_with("CREATE TABLE"));
    let file = Connection::open(folder.join(FILE_NAME))?;
    file.execute_batch(
        "PRAGMA auto_vacuum = INCREMENTAL; PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA cache_size = -65536",
    )?;
    file.execute_batch(&format!("BEGIN; {};", tables.join(";")))?;
    let groups = groups();
    let mut applied = [0; 2];
    period.generate(&mut |group, records| {
        applied[group] = records[0].index.cast_signed();
        insert(&file, groups[group].as_str(), &records).expect("the rows are written");
    });
    for (group, index) in groups.iter().zip(applied) {
        file.execute("INSERT INTO meta VALUES (?1, ?2)", params![group.as_str(), index])?;
    }
    // Indexes are built much sooner at the end. They are then also smaller than those of a gateway.
    file.execute_batch(&format!("{SIZES} {}; PRAGMA user_version = 5; COMMIT; PRAGMA journal_mode = WAL", indexes.join(";")))
}

fn read_schema() -> rusqlite::Result<Vec<String>> {
    let baseline = Connection::open(format!("file:{BASELINE_FILE}?immutable=1"))?;
    let mut schema = baseline.prepare("SELECT sql FROM sqlite_schema WHERE sql IS NOT NULL")?;
    schema.query_map([], |row| row.get(0))?.collect()
}

fn insert(file: &Connection, group: &str, records: &[Record]) -> rusqlite::Result<()> {
    let index = records[0].index.cast_signed();
    let at = records[0].at.millis();
    let mut lines = Vec::new();
    for record in records {
        match &record.body {
            RecordBody::Audit(audit) => {
                let [action, subject, previous, hash] = [&audit.action, &audit.subject, &audit.previous, &audit.hash].map(|text| &**text);
                let data = audit.data.to_json();
                let values =
                    params![group, audit.seq.cast_signed(), index, at, audit.actor.as_str(), action, subject, data, previous, hash];
                file.prepare_cached("INSERT INTO audit VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10)")?.execute(values)?;
            }
            RecordBody::InstanceStarted { instance, flow, business_key, input, by } => {
                let [namespace, name, version] = [&*flow.namespace, &*flow.name, &*flow.version];
                let values =
                    params![instance.as_str(), group, namespace, name, version, business_key.as_deref(), at, by.as_str(), input.to_json()];
                let sql = "INSERT INTO instances VALUES (?1, ?2, ?3, ?4, ?5, ?6, 'running', ?7, ?8, ?9, NULL, NULL, NULL, NULL, NULL)";
                file.prepare_cached(sql)?.execute(values)?;
            }
            RecordBody::InstanceEnded { instance, status, output, site, .. } => {
                let status = serde_json::json!(status);
                let values =
                    params![instance.as_str(), status.as_str(), at, output.to_json(), index, site.as_ref().map(|site| site.as_str())];
                let sql = "UPDATE instances SET status = ?2, ended_at = ?3, output = ?4, ended_index = ?5, site = ?6 WHERE id = ?1";
                file.prepare_cached(sql)?.execute(values)?;
            }
            RecordBody::Task(task) => lines.push((record.ordinal, task)),
            RecordBody::VisitsEnded { .. } | RecordBody::EntryClosed { .. } => {}
        }
    }
    for lines in lines.chunk_by(|(_, one), (_, other)| one.instance == other.instance) {
        let packed: Vec<_> =
            lines.iter().map(|(ordinal, task)| (ordinal, &*task.reference, &*task.name, &*task.event, &task.data)).collect();
        let (ordinal, first) = lines[0];
        let values = params![group, index, ordinal, first.instance.as_str(), at, serde_json::to_string(&packed).expect("JSON")];
        file.prepare_cached("INSERT INTO tasks VALUES (?1, ?2, ?3, ?4, ?5, '', '', '', ?6)")?.execute(values)?;
    }
    Ok(())
}
