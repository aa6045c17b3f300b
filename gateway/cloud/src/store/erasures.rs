//! Erases the people whom a mesh has erased: from its events, and from the rollouts that were meant for it.
//!
//! Each group sends its erasure after all its events that name the person, so what is stored by then is all there is to search.

use super::Store;
use super::sql::{Access, Connection};
use super::value::{Result, Row, values};
use spalla_shared::erasure::{Erasure, NameFilter};
use spalla_shared::event::Event;
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;

/// Erasures that share one search, and one cleaning of the file.
const ERASURES_MAX: i64 = 1_000;
/// Events that are read at once.
const PAGE_LEN: i64 = 500;
/// Events and lockdowns wait while SQLite writes its file anew, so a larger one only has its rows overwritten.
const REWRITTEN_SIZE_MAX: i64 = 256_000_000;

/// Columns with free text, and which of their rows concern the mesh `$1`.
const TEXTS: [(&str, &str, &str); 5] = [
    ("rollouts", "reason", OF_TARGET),
    ("rollouts", "detail", OF_TARGET),
    ("rollout_targets", "detail", "mesh = $1"),
    ("rollout_targets", "differs", "mesh = $1"),
    ("lockdowns", "reason", "id IN (SELECT lockdown FROM lockdown_buildings JOIN buildings ON buildings.id = building WHERE mesh = $1)"),
];
const OF_TARGET: &str = "id IN (SELECT rollout FROM rollout_targets WHERE mesh = $1)";

/// Stores an erasure until it is carried out. `building` is 0 for the mesh group.
pub(super) fn add(connection: &mut Connection, mesh: i64, building: i64, erasure: &Erasure) -> Result<()> {
    let insert = "INSERT INTO erasures (mesh, building, pseudonym, body) VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING";
    connection.execute(insert, &values![mesh, building, &*erasure.pseudonym, serde_json::to_string(erasure).unwrap_or_default()]).map(drop)
}

impl Store {
    /// Carries out the erasures that have arrived, and returns their number. Repeating it is harmless, also in another process.
    pub async fn erase_people(&self) -> Result<usize> {
        let sql = "SELECT mesh, building, pseudonym, body FROM erasures LIMIT $1";
        let mut by_mesh: BTreeMap<i64, Vec<Row>> = BTreeMap::new();
        for row in self.read(move |connection| connection.query(sql, &values![ERASURES_MAX])).await? {
            by_mesh.entry(row.number(0)).or_default().push(row);
        }
        let mut done = Vec::new();
        for (mesh, rows) in by_mesh {
            if self.erase(mesh, rows.iter().filter_map(|row| Some((row.number(1), row.json(3)?))).collect()).await? {
                done.extend(rows);
            }
        }
        if done.is_empty() {
            return Ok(0);
        }
        self.change(move |connection| {
            if !clean_file(connection)? {
                return Ok(0);
            }
            for row in &done {
                connection.execute("DELETE FROM erasures WHERE mesh = $1 AND building = $2 AND pseudonym = $3", &row.0[..3])?;
            }
            Ok(done.len())
        })
        .await
    }

    /// Deletes the documents of the rollouts from before `before` that are over, and with which no mesh is compared any more.
    pub async fn delete_old_documents(&self, before: Timestamp) -> Result<()> {
        let sql = "SELECT id FROM rollouts WHERE created_at < $1 AND state IN ('done', 'cancelled') \
            AND (documents <> '' OR id IN (SELECT rollout FROM packed_documents)) AND NOT EXISTS \
            (SELECT 1 FROM rollout_targets AS target WHERE target.rollout = rollouts.id AND target.state IN ('applied', 'waiting') \
            AND NOT EXISTS (SELECT 1 FROM rollout_targets AS newer \
            WHERE newer.mesh = target.mesh AND newer.rollout > target.rollout AND newer.state = 'applied'))";
        for row in self.read(move |connection| connection.query(sql, &values![before])).await? {
            self.overwrite(move |connection| delete_documents(connection, row.number(0))).await?;
        }
        Ok(())
    }

    /// `erasures`: each with the building that has sent it. Returns false if another process has changed an event meanwhile.
    async fn erase(&self, mesh: i64, erasures: Vec<(i64, Erasure)>) -> Result<bool> {
        let all = self.read(move |connection| connection.query("SELECT id FROM buildings WHERE mesh = $1", &values![mesh])).await?;
        let mut by_building: BTreeMap<i64, Vec<&Erasure>> = BTreeMap::new();
        for (sender, erasure) in &erasures {
            let mut buildings = vec![*sender];
            if *sender == 0 {
                self.erase_from_rollouts(mesh, erasure).await?;
                buildings.extend(all.iter().map(|row| row.number(0)));
            }
            for building in buildings {
                by_building.entry(building).or_default().push(erasure);
            }
        }
        let mut is_done = true;
        for (building, erasures) in by_building {
            is_done &= self.erase_from_events(mesh, building, NameFilter::new(erasures)).await?;
        }
        Ok(is_done)
    }

    async fn erase_from_events(&self, mesh: i64, building: i64, mut filter: NameFilter) -> Result<bool> {
        let (mut after, mut is_done) = (0, true);
        loop {
            let page = self.read(move |connection| read_events(connection, mesh, building, after)).await?;
            let Some(last) = page.last() else { return Ok(is_done) };
            after = last.number(0);
            let is_last_page = i64::try_from(page.len()).is_ok_and(|len| len < PAGE_LEN);
            // Pages and the API can use the connection meanwhile.
            let search = move || Ok((page.into_iter().filter_map(|row| erased_event(row, &mut filter)).collect(), filter));
            let erased: Vec<ErasedEvent>;
            (erased, filter) = super::run(search).await?;
            if !erased.is_empty() {
                is_done &= self.overwrite(move |connection| write_events(connection, &erased)).await?;
            }
            if is_last_page {
                return Ok(is_done);
            }
        }
    }

    /// Documents cannot be changed: they are signed, and sending them again would declare the pseudonym.
    async fn erase_from_rollouts(&self, mesh: i64, erasure: &Erasure) -> Result<()> {
        let (sql, until) = (format!("SELECT id FROM rollouts WHERE {OF_TARGET} AND created_at <= $2"), erasure.at);
        for row in self.read(move |connection| connection.query(&sql, &values![mesh, until])).await? {
            let (id, searched) = (row.number(0), erasure.clone());
            let Some((documents, _)) = self.rollout_documents(id).await? else { continue };
            if super::run(move || Ok(documents.lines().any(|line| searched.erase_text(line).is_some()))).await? {
                self.overwrite(move |connection| {
                    let end = "UPDATE rollouts SET state = CASE WHEN state = 'done' THEN state ELSE 'cancelled' END, \
                        detail = 'its documents named a person who was erased, and were deleted' WHERE id = $1";
                    connection.execute(end, &values![id])?;
                    delete_documents(connection, id)
                })
                .await?;
            }
        }
        let erasure = erasure.clone();
        self.overwrite(move |connection| {
            for (table, column, rows) in TEXTS {
                for row in connection.query(&format!("SELECT DISTINCT {column} FROM {table} WHERE {rows}"), &values![mesh])? {
                    let Some(erased) = erasure.erase_text(&row.text(0)) else { continue };
                    let update = format!("UPDATE {table} SET {column} = $3 WHERE {rows} AND {column} = $2");
                    connection.execute(&update, &values![mesh, row.text(0), erased])?;
                }
            }
            Ok(())
        })
        .await
    }

    /// A transaction in which SQLite overwrites all that it frees.
    async fn overwrite<T: Send + 'static>(&self, work: impl FnOnce(&mut Connection) -> Result<T> + Send + 'static) -> Result<T> {
        self.change(move |connection| {
            let set = |connection: &mut Connection, mode: &str| match connection {
                Connection::Sqlite(_) => connection.batch(&format!("PRAGMA secure_delete = {mode}")),
                Connection::Postgres(_) => Ok(()),
            };
            set(connection, "ON")?;
            let result = connection.transaction(Access::Write, work);
            set(connection, "FAST").and(result)
        })
        .await
    }
}

/// An event as it was read, and its new subject, body, and who has acknowledged it.
type ErasedEvent = (Row, [String; 3]);

/// One page of the events of a building. The events without a building are those of all meshes; those of the others come without a body.
fn read_events(connection: &mut Connection, mesh: i64, building: i64, after: i64) -> Result<Vec<Row>> {
    let index = connection.with_index("events_by_building");
    let sql = format!(
        "SELECT id, subject, CASE WHEN mesh = $1 THEN body END, acknowledged_by, at, received_at \
         FROM events {index} WHERE building = $2 AND id > $3 ORDER BY id LIMIT $4"
    );
    connection.query(&sql, &values![mesh, building, after, PAGE_LEN])
}

fn erased_event(row: Row, filter: &mut NameFilter) -> Option<ErasedEvent> {
    let body = row.optional_text(2)?;
    let is_in_body = !body.starts_with('{') || filter.matches_in_json(body).next().is_some();
    if !is_in_body && !filter.matches_text(&row.text(1)) && !filter.matches_text(&row.text(3)) {
        return None;
    }
    let (stored, at) = ([1, 2, 3].map(|column| row.text(column)), Timestamp(row.number(4).min(row.number(5))));
    let erased = filter.erasures().iter().filter(|erasure| at <= erasure.at).fold(stored.clone(), |[subject, body, by], erasure| {
        let erased_body = match serde_json::from_str::<Event>(&body) {
            Ok(event) => erasure.erase_event(&event).and_then(|event| serde_json::to_string(&event).ok()),
            Err(_) => erasure.erase_text(&body),
        };
        [erasure.erase_text(&subject).unwrap_or(subject), erased_body.unwrap_or(body), erasure.erase_text(&by).unwrap_or(by)]
    });
    (erased != stored).then_some((row, erased))
}

/// Returns whether all of them were as they had been read.
fn write_events(connection: &mut Connection, erased: &[ErasedEvent]) -> Result<bool> {
    let update = "UPDATE events SET subject = $3, body = $4, \
        acknowledged_by = CASE WHEN acknowledged_by = $5 THEN $6 ELSE acknowledged_by END WHERE id = $1 AND body = $2";
    let mut is_complete = true;
    for (row, [subject, body, by]) in erased {
        is_complete &= connection.execute(update, &values![row.number(0), row.text(2), &**subject, &**body, row.text(3), &**by])? > 0;
    }
    Ok(is_complete)
}

fn delete_documents(connection: &mut Connection, rollout: i64) -> Result<()> {
    connection.execute("UPDATE rollouts SET documents = '', signature = '' WHERE id = $1", &values![rollout])?;
    connection.execute("UPDATE rollout_targets SET differs = '' WHERE rollout = $1", &values![rollout])?;
    connection.execute("DELETE FROM packed_documents WHERE rollout = $1", &values![rollout]).map(drop)
}

/// Removes earlier versions of rows from the files of SQLite. Returns false if a reader has prevented it.
fn clean_file(connection: &mut Connection) -> Result<bool> {
    if !matches!(connection, Connection::Sqlite(_)) {
        return Ok(true);
    }
    let size = connection.query_one("SELECT page_count * page_size FROM pragma_page_count, pragma_page_size", &[])?;
    if size.is_some_and(|size| size.number(0) <= REWRITTEN_SIZE_MAX) {
        connection.batch("VACUUM")?;
    }
    Ok(connection.query_one("PRAGMA wal_checkpoint(TRUNCATE)", &[])?.is_none_or(|result| result.number(0) == 0))
}
