//! Requests to meshes, and their responses, on the way from one control plane to another one with the same database.

use super::Store;
use super::value::{Result, Row, values};
use crate::ingest::report::GroupName;
use spalla_shared::time::Timestamp;

/// How long a message is kept for the other processes.
const TIME_MAX_MS: i64 = 60_000;

pub struct RoutedMessage {
    pub number: i64,
    pub mesh: GroupName,
    pub body: String,
}

impl Store {
    pub(crate) async fn add_request(&self, mesh: &GroupName, body: &str, now: Timestamp) -> Result<()> {
        let values = values![self.process(), &*mesh.organisation, mesh.namespace().mesh, body, now];
        self.change(move |connection| {
            let sql = "INSERT INTO requests (process, organisation, mesh, body, sent_at) VALUES ($1, $2, $3, $4, $5)";
            connection.execute(sql, &values).map(drop)
        })
        .await
    }

    /// Those after the number `after`, the oldest first.
    pub(crate) async fn requests_of_others(&self, after: i64, now: Timestamp) -> Result<Vec<RoutedMessage>> {
        let values = values![self.process(), after, now.0.saturating_sub(TIME_MAX_MS)];
        let sql = "SELECT id, organisation, mesh, body FROM requests WHERE process <> $1 AND id > $2 AND sent_at > $3 ORDER BY id";
        let message = |row: &Row| {
            let mesh = GroupName::parse(&row.text(1), &row.text(2))?;
            Some(RoutedMessage { number: row.number(0), mesh, body: row.text(3) })
        };
        self.read(move |connection| Ok(connection.query(sql, &values)?.iter().filter_map(message).collect())).await
    }

    /// `id` names the process that waits.
    pub(crate) async fn add_response(&self, id: &str, mesh: &GroupName, body: &str, now: Timestamp) -> Result<()> {
        let process = id.split_once('-').and_then(|(process, _)| i64::from_str_radix(process, 16).ok()).unwrap_or_default();
        let values = values![process, id, &*mesh.organisation, mesh.namespace().mesh, body, now];
        self.change(move |connection| {
            let sql = "INSERT INTO responses (process, request, organisation, mesh, body, sent_at) VALUES ($1, $2, $3, $4, $5, $6)";
            connection.execute(sql, &values).map(drop)
        })
        .await
    }

    /// Request, mesh and body of the responses for this process.
    pub(crate) async fn take_responses(&self) -> Result<Vec<(String, GroupName, String)>> {
        let values = values![self.process()];
        self.change(move |connection| {
            if connection.query_one("SELECT 1 FROM responses WHERE process = $1 LIMIT 1", &values)?.is_none() {
                return Ok(Vec::new());
            }
            let taken =
                connection.query("DELETE FROM responses WHERE process = $1 RETURNING request, organisation, mesh, body", &values)?;
            let response = |row: &Row| Some((row.text(0), GroupName::parse(&row.text(1), &row.text(2))?, row.text(3)));
            Ok(taken.iter().filter_map(response).collect())
        })
        .await
    }

    /// The building if one of its gateways is connected, or else its mesh. `None`: no gateway of the mesh is connected.
    pub(crate) async fn connected_group(&self, target: &GroupName) -> Result<Option<GroupName>> {
        let values = values![&*target.organisation, &*target.mesh];
        let sql = "SELECT DISTINCT site FROM gateways JOIN buildings ON buildings.id = building JOIN meshes ON meshes.id = buildings.mesh \
            WHERE organisation = $1 AND name = $2 AND online = 1";
        let sites = self.read(move |connection| connection.query(sql, &values)).await?;
        let is_connected = target.site.as_ref().is_some_and(|wanted| sites.iter().any(|site| site.optional_text(0) == Some(wanted)));
        let site = target.site.clone().filter(|_| is_connected);
        Ok((!sites.is_empty()).then(|| GroupName { site, ..target.clone() }))
    }

    pub(crate) async fn delete_old_messages(&self, now: Timestamp) -> Result<()> {
        let values = values![now.0.saturating_sub(TIME_MAX_MS)];
        self.change(move |connection| {
            connection.execute("DELETE FROM requests WHERE sent_at < $1", &values)?;
            connection.execute("DELETE FROM responses WHERE sent_at < $1", &values).map(drop)
        })
        .await
    }
}
