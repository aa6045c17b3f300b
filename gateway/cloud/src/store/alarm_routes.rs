//! Where alarms are sent that no operator has acknowledged.

use super::silences::MESH_SILENT;
use super::sql::Access;
use super::value::{Result, Row, values};
use super::{Store, VISIBLE, has_label};
use serde::Serialize;
use spalla_shared::event::OwnEvent;
use spalla_shared::time::Timestamp;

/// Notices that are taken at a time.
const NOTICES_MAX: i64 = 100;
/// An alarm that could not be sent for this long is not sent any more.
const TRY_TIME_MAX_MS: i64 = 3_600_000;
/// An alarm that arrives later than that waits for the rest of the backlog, which may end it.
const BACKLOG_WAIT_MS: i64 = 60_000;

/// Alarms that are open for `after_minutes` are sent to `url`. Several routes with growing times are an escalation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct AlarmRoute {
    pub id: i64,
    pub organisation: String,
    /// Only buildings with this label. Empty: all.
    pub label: String,
    pub after_minutes: i64,
    pub url: String,
}

/// An alarm that is due for a route.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    pub event: i64,
    pub route: i64,
    pub url: String,
    pub organisation: String,
    pub mesh: String,
    pub site: Option<String>,
    pub kind: String,
    pub subject: String,
    pub at: Timestamp,
    /// What is wrong, if the alarm is about a problem. Its subject is only a key.
    pub problem: Option<String>,
}

fn read_problem(kind: &str, event: Option<serde_json::Value>) -> Option<String> {
    if kind != OwnEvent::ProblemRaised.as_str() {
        return None;
    }
    event?["data"]["text"].as_str().map(str::to_owned)
}

impl Store {
    pub async fn alarm_routes(&self, operator: &str) -> Result<Vec<AlarmRoute>> {
        let values = values![operator];
        let sql = format!(
            "SELECT id, organisation, label, after_minutes, url FROM alarm_routes \
             WHERE organisation IN (SELECT organisation FROM meshes WHERE {VISIBLE}) ORDER BY organisation, after_minutes, id"
        );
        let route = |row: &Row| AlarmRoute {
            id: row.number(0),
            organisation: row.text(1),
            label: row.text(2),
            after_minutes: row.number(3),
            url: row.text(4),
        };
        self.read(move |connection| Ok(connection.query(&sql, &values)?.iter().map(route).collect())).await
    }

    /// `route.id` is ignored. Older alarms are not sent.
    pub async fn add_alarm_route(&self, route: AlarmRoute, now: Timestamp) -> Result<()> {
        let values = values![route.organisation, route.label, route.after_minutes, route.url, now];
        let sql = "INSERT INTO alarm_routes (organisation, label, after_minutes, url, created_at) VALUES ($1, $2, $3, $4, $5)";
        self.change(move |connection| connection.execute(sql, &values).map(drop)).await
    }

    pub async fn remove_alarm_route(&self, id: i64) -> Result<()> {
        self.change(move |connection| {
            connection.transaction(Access::Write, |connection| {
                connection.execute("DELETE FROM alarm_notices WHERE route = $1", &values![id])?;
                connection.execute("DELETE FROM alarm_routes WHERE id = $1", &values![id]).map(drop)
            })
        })
        .await
    }

    /// Alarms to send now. Each is returned once, also to several processes; [`Self::return_notice`] repeats it.
    pub async fn take_notices(&self, now: Timestamp) -> Result<Vec<Notice>> {
        let values = values![now, NOTICES_MAX, now.0.saturating_sub(TRY_TIME_MAX_MS), now.0.saturating_sub(BACKLOG_WAIT_MS)];
        let has_label = has_label("label");
        // `earlier`: a restored mesh sends old alarms again, in a new stream.
        let sql = format!(
            "SELECT events.id, alarm_routes.id, url, meshes.organisation, name, site, kind, subject, at, body FROM events INDEX \
            JOIN meshes ON meshes.id = events.mesh JOIN alarm_routes ON alarm_routes.organisation = meshes.organisation \
            LEFT JOIN buildings ON buildings.id = events.building \
            WHERE open = 1 AND at >= created_at AND at <= $1 - after_minutes * 60000 \
            AND (at > $3 - after_minutes * 60000 OR (received_at > $3 AND received_at <= $4 AND NOT EXISTS \
                (SELECT 1 FROM events AS earlier WHERE earlier.at = events.at AND earlier.id < events.id \
                AND earlier.mesh = events.mesh AND earlier.kind = events.kind AND earlier.subject = events.subject))) \
            AND (label = '' OR {has_label} OR (kind = '{MESH_SILENT}' AND EXISTS \
                (SELECT 1 FROM buildings WHERE buildings.mesh = events.mesh AND {has_label}))) \
            AND NOT EXISTS (SELECT 1 FROM alarm_notices WHERE event = events.id AND route = alarm_routes.id) ORDER BY events.id LIMIT $2"
        );
        let notice = |row: Row| Notice {
            event: row.number(0),
            route: row.number(1),
            url: row.text(2),
            organisation: row.text(3),
            mesh: row.text(4),
            site: row.optional_text(5).map(str::to_owned),
            kind: row.text(6),
            subject: row.text(7),
            at: Timestamp(row.number(8)),
            problem: read_problem(&row.text(6), row.json(9)),
        };
        self.change(move |connection| {
            let mut taken = Vec::new();
            let sql = sql.replace("INDEX", &connection.with_index("open_alarms"));
            for notice in connection.query(&sql, &values)?.into_iter().map(notice) {
                let take = "INSERT INTO alarm_notices (event, route) VALUES ($1, $2) ON CONFLICT DO NOTHING";
                if connection.execute(take, &values![notice.event, notice.route])? > 0 {
                    taken.push(notice);
                }
            }
            Ok(taken)
        })
        .await
    }

    /// The alarm could not be sent.
    pub async fn return_notice(&self, notice: &Notice) -> Result<()> {
        let values = values![notice.event, notice.route];
        self.change(move |connection| connection.execute("DELETE FROM alarm_notices WHERE event = $1 AND route = $2", &values).map(drop))
            .await
    }
}
