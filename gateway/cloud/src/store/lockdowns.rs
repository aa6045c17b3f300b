//! Lockdowns that operators have ordered, and which buildings have carried them out.

use super::sql::{Access, Connection};
use super::value::{Result, Row, values, word};
use super::{Store, VISIBLE, has_label};
use crate::lockdown::{BuildingState, Order};
use serde::{Deserialize, Serialize};
use spalla_engine::State;
use spalla_shared::cloud_messages::SiteSummary;
use spalla_shared::time::Timestamp;

/// How long a building that has not confirmed an order is left alone.
const RETRY_MS: i64 = 5_000;
/// Longer than any attempt takes. Meanwhile, the building is not asked again.
const ATTEMPT_MAX_MS: u64 = 40_000;
/// Lockdowns are kept for this long after their end.
const KEPT_MS: i64 = 365 * 86_400_000;
const SHOWN_MAX: i64 = 50;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Lockdown {
    pub id: i64,
    pub organisation: String,
    pub reason: String,
    pub created_at: Timestamp,
    pub created_by: String,
    /// When it ends by itself.
    pub until: Timestamp,
    /// Set if somebody has ended it early.
    pub ended_at: Option<Timestamp>,
    /// Who has started it, changed its end, or ended it.
    pub changed_by: String,
    pub buildings: Vec<LockedBuilding>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct LockedBuilding {
    pub id: i64,
    pub mesh: String,
    pub site: String,
    /// What it has answered, which does not show that its doors are locked.
    pub state: BuildingState,
    pub answered_at: Timestamp,
    /// Why the building has not done it yet.
    pub detail: String,
}

#[derive(Clone, Debug, Deserialize)]
pub struct NewLockdown {
    pub organisation: String,
    /// Only buildings with this label. Empty: all.
    pub label: String,
    /// Only this building.
    pub building: Option<i64>,
    pub reason: String,
    pub until: Timestamp,
}

impl Store {
    /// Orders a lockdown. It takes over the buildings of earlier ones, and does not end before these, so that their doors stay locked. `None`: there are
    /// no such buildings.
    pub async fn add_lockdown(&self, new: NewLockdown, by: &str, now: Timestamp) -> Result<Option<i64>> {
        let by = by.to_owned();
        self.change(move |connection| connection.transaction(Access::Write, |connection| add(connection, &new, &by, now))).await
    }

    /// The newest first. `active_at`: all that are in force then, instead of the newest `SHOWN_MAX`.
    pub async fn lockdowns(&self, operator: &str, active_at: Option<Timestamp>) -> Result<Vec<Lockdown>> {
        let values = values![operator, active_at.map_or(SHOWN_MAX, |_| i64::MAX), active_at.unwrap_or_default()];
        let sql = format!(
            "SELECT id, organisation, reason, created_at, created_by, until, ended_at, changed_by FROM lockdowns \
             WHERE organisation IN (SELECT organisation FROM meshes WHERE {VISIBLE}) \
             AND ($3 = 0 OR (until > $3 AND ended_at IS NULL)) ORDER BY id DESC LIMIT $2"
        );
        let buildings = "SELECT name, site, state, detail, building, tried_at FROM lockdown_buildings JOIN buildings ON buildings.id = building \
            JOIN meshes ON meshes.id = buildings.mesh WHERE lockdown = $1 ORDER BY state DESC, name, site";
        let building = |row: &Row| LockedBuilding {
            mesh: row.text(0),
            site: row.text(1),
            state: row.word(2).unwrap_or(BuildingState::Unknown),
            detail: row.text(3),
            id: row.number(4),
            answered_at: Timestamp(row.number(5)),
        };
        self.read(move |connection| {
            connection.transaction(Access::Read, |connection| {
                let mut lockdowns = Vec::new();
                for row in connection.query(&sql, &values)? {
                    let id = row.number(0);
                    lockdowns.push(Lockdown {
                        id,
                        organisation: row.text(1),
                        reason: row.text(2),
                        created_at: Timestamp(row.number(3)),
                        created_by: row.text(4),
                        until: Timestamp(row.number(5)),
                        ended_at: row.time(6),
                        changed_by: row.text(7),
                        buildings: connection.query(buildings, &values![id])?.iter().map(building).collect(),
                    });
                }
                Ok(lockdowns)
            })
        })
        .await
    }

    /// Ends a lockdown now (`until` is `None`), or changes its end. False if it has ended already.
    pub async fn end_lockdown(&self, id: i64, until: Option<Timestamp>, by: &str, now: Timestamp) -> Result<bool> {
        let change = if until.is_some() { "until" } else { "ended_at" };
        let values = values![id, now, until.unwrap_or(now), by];
        // The buildings learn it at once, unless they are being asked at this moment.
        let retry = "UPDATE lockdown_buildings SET tried_at = 0 WHERE lockdown = $1 AND tried_at <= $2";
        let sql = format!("UPDATE lockdowns SET {change} = $3, changed_by = $4 WHERE id = $1 AND until > $2 AND ended_at IS NULL");
        self.change(move |connection| {
            connection.transaction(Access::Write, |connection| {
                connection.execute(retry, &values[..2])?;
                Ok(connection.execute(&sql, &values)? > 0)
            })
        })
        .await
    }

    /// What buildings have to do now, at most `limit` orders. Each is returned again some seconds after [`Self::update_lockdown`], until the building
    /// has confirmed it or the time is over.
    pub(crate) async fn take_lockdown_orders(&self, limit: usize, now: Timestamp) -> Result<Vec<Order>> {
        let values = values![now, now.0.saturating_sub(RETRY_MS), limit];
        // The end of an earlier lockdown that is on its way must not overtake the start of the next one.
        let due = "FROM lockdown_buildings JOIN lockdowns ON lockdowns.id = lockdown JOIN buildings ON buildings.id = building \
            JOIN meshes ON meshes.id = buildings.mesh WHERE until > $1 AND tried_at < $2 \
            AND ((ended_at IS NULL AND (state IN ('waiting', 'unknown') OR (state = 'locked' AND known_until <> until))) \
                OR (ended_at IS NOT NULL AND state IN ('locked', 'unknown'))) \
            AND NOT EXISTS (SELECT 1 FROM lockdown_buildings AS earlier JOIN lockdowns AS finished ON finished.id = earlier.lockdown \
                WHERE earlier.building = lockdown_buildings.building AND earlier.lockdown < lockdown_buildings.lockdown \
                AND earlier.tried_at > $1 AND finished.ended_at IS NOT NULL)";
        let is_due = format!("SELECT 1 {due} LIMIT 1");
        let checked = values[..2].to_vec();
        if self.read(move |connection| Ok(connection.query(&is_due, &checked)?.is_empty())).await? {
            return Ok(Vec::new());
        }
        let order = |row: &Row| Order {
            lockdown: row.number(0),
            building: row.number(1),
            organisation: row.text(2),
            mesh: row.text(3),
            site: row.text(4),
            reason: row.text(5),
            created_at: Timestamp(row.number(6)),
            until: Timestamp(row.number(7)),
            is_ended: row.time(8).is_some(),
            state: row.word(9).unwrap_or(BuildingState::Unknown),
            known_until: Timestamp(row.number(10)),
            by: row.text(11),
            asked_until: Timestamp(row.number(12).max(row.number(7))),
        };
        self.change(move |connection| {
            connection.transaction(Access::Write, |connection| {
                let select = format!(
                    "SELECT lockdown, building, meshes.organisation, name, site, reason, created_at, until, ended_at, state, known_until, changed_by, \
                     asked_until {due} ORDER BY lockdown, building LIMIT $3 {}",
                    connection.lock_rows("lockdown_buildings")
                );
                let orders: Vec<Order> = connection.query(&select, &values)?.iter().map(order).collect();
                for order in &orders {
                    // If this process fails before the building has answered, the doors may be locked.
                    let take = "UPDATE lockdown_buildings SET tried_at = $3, asked_until = $4, \
                        state = CASE state WHEN 'waiting' THEN 'unknown' ELSE state END WHERE lockdown = $1 AND building = $2";
                    connection.execute(take, &values![order.lockdown, order.building, now.plus(ATTEMPT_MAX_MS), order.asked_until])?;
                }
                Ok(orders)
            })
        })
        .await
    }

    /// `known_until`: the end that the building has now, if that is certain.
    pub(crate) async fn update_lockdown(
        &self,
        lockdown: i64,
        building: i64,
        state: BuildingState,
        known_until: Option<Timestamp>,
        detail: &str,
        now: Timestamp,
    ) -> Result<()> {
        let answer = values![lockdown, building, word(&state), detail, now];
        let record = "UPDATE lockdown_buildings SET state = CASE state WHEN 'replaced' THEN state ELSE $3 END, detail = $4, tried_at = $5 \
            WHERE lockdown = $1 AND building = $2";
        let confirm = "UPDATE lockdown_buildings SET known_until = $3, asked_until = $3 WHERE lockdown = $1 AND building = $2";
        self.change(move |connection| {
            connection.transaction(Access::Write, |connection| {
                if let Some(until) = known_until {
                    connection.execute(confirm, &values![lockdown, building, until])?;
                }
                connection.execute(record, &answer).map(drop)
            })
        })
        .await
    }

    pub(crate) async fn delete_old_lockdowns(&self, now: Timestamp) -> Result<()> {
        let values = values![now.0.saturating_sub(KEPT_MS)];
        self.change(move |connection| {
            connection.execute("DELETE FROM lockdown_buildings WHERE lockdown IN (SELECT id FROM lockdowns WHERE until < $1)", &values)?;
            connection.execute("DELETE FROM lockdowns WHERE until < $1", &values).map(drop)
        })
        .await
    }
}

fn add(connection: &mut Connection, new: &NewLockdown, by: &str, now: Timestamp) -> Result<Option<i64>> {
    let has_label = has_label("$2");
    let buildings = format!(
        "SELECT buildings.id, buildings.summary FROM buildings JOIN meshes ON meshes.id = buildings.mesh \
        WHERE organisation = $1 AND password IS NOT NULL AND ($2 = '' OR {has_label}) AND ($3 = 0 OR buildings.id = $3)"
    );
    let mut buildings = connection.query(&buildings, &values![&*new.organisation, &*new.label, new.building.unwrap_or_default()])?;
    // It has no door that could confirm.
    let is_witness = |summary: SiteSummary| summary.site == State::WITNESS && summary.devices_live == 0 && summary.devices_stale == 0;
    buildings.retain(|building| !building.json(1).is_some_and(is_witness));
    if buildings.is_empty() {
        return Ok(None);
    }
    // Earlier lockdowns that are in force, or whose end the building has not received.
    let open = "building = $1 AND state NOT IN ('replaced', 'ended') AND lockdown IN \
        (SELECT id FROM lockdowns WHERE until > $2 AND (ended_at IS NULL OR lockdown_buildings.state <> 'waiting'))";
    let earlier = format!(
        "SELECT state, asked_until, until, ended_at FROM lockdown_buildings JOIN lockdowns ON lockdowns.id = lockdown WHERE {open}"
    );
    let mut targets = Vec::with_capacity(buildings.len());
    let mut until = new.until;
    for building in buildings {
        let (building, mut state, mut asked_until) = (building.number(0), BuildingState::Waiting, 0);
        for earlier in connection.query(&earlier, &values![building, now])? {
            if earlier.time(3).is_none() {
                until = until.max(Timestamp(earlier.number(2)));
            }
            // Its guards may have ended that one, so it is asked to lock in any case.
            if earlier.word(0) != Some(BuildingState::Waiting) {
                (state, asked_until) = (BuildingState::Unknown, earlier.number(1).max(asked_until));
            }
        }
        targets.push((building, state, asked_until));
    }
    let insert = "INSERT INTO lockdowns (organisation, reason, created_at, created_by, changed_by, until) VALUES ($1, $2, $3, $4, $4, $5) RETURNING id";
    let id = connection.query_one(insert, &values![&*new.organisation, &*new.reason, now, by, until])?.map_or(0, |row| row.number(0));
    let replace = format!("UPDATE lockdown_buildings SET state = 'replaced' WHERE {open}");
    for (building, state, asked_until) in targets {
        connection.execute(&replace, &values![building, now])?;
        let insert = "INSERT INTO lockdown_buildings (lockdown, building, state, known_until, asked_until, detail, tried_at) \
            VALUES ($1, $2, $3, 0, $4, '', 0)";
        connection.execute(insert, &values![id, building, word(&state), asked_until])?;
    }
    Ok(Some(id))
}
