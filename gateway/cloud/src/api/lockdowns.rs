//! Lockdowns of many buildings, each with an end time.

use super::{Answer, App, Routes, Session, data};
use crate::door_report::DoorReport;
use crate::endpoints::lockdowns::{
    ChangedLockdown, EndLockdown, EndRequest, ListLockdowns, LockdownBuilding, LockdownRequest, LockdownRow, StartLockdown,
};
use crate::lockdown::as_reported;
use crate::store::{Lockdown, LockedBuilding, NewLockdown, Role};
use spalla_api::{ApiError, ErrorCode};
use spalla_broker::clock::wall_now;
use spalla_shared::time::Timestamp;
use std::collections::HashMap;

/// A week: a longer one is a decision of the building.
const MINUTES_MAX: u64 = 7 * 24 * 60;
const REASON_LEN_MAX: usize = 500;

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(start).serve(end)
}

async fn list(app: App, session: Session, ListLockdowns { query }: ListLockdowns) -> Answer<Vec<LockdownRow>> {
    let (store, now) = (&app.control_plane.store, wall_now());
    let lockdowns = match query.active {
        true => store.lockdowns(&session.operator.name, Some(now)).await?,
        false => newest_and_active(&app, &session).await?,
    };
    if lockdowns.is_empty() {
        return data(Vec::new());
    }
    let buildings = store.fleet(&session.operator.name).await?.buildings;
    let reports = buildings.into_iter().filter_map(|building| Some((building.id, building.report?))).collect();
    data(lockdowns.into_iter().map(|lockdown| row(lockdown, &reports, now)).collect())
}

/// However many came after it, a lockdown must be visible for as long as somebody may have to end it.
async fn newest_and_active(app: &App, session: &Session) -> Result<Vec<Lockdown>, ApiError> {
    let (store, operator) = (&app.control_plane.store, &session.operator.name);
    let mut lockdowns = store.lockdowns(operator, None).await?;
    let oldest = lockdowns.last().map_or(0, |lockdown| lockdown.id);
    lockdowns.extend(store.lockdowns(operator, Some(wall_now())).await?.into_iter().filter(|lockdown| lockdown.id < oldest));
    Ok(lockdowns)
}

async fn start(app: App, session: Session, StartLockdown { body }: StartLockdown) -> Answer<ChangedLockdown> {
    let LockdownRequest { organisation, label, building, reason, minutes } = body;
    session.require(Role::Responder, &organisation)?;
    let reason = reason.trim().to_owned();
    if reason.is_empty() || reason.chars().count() > REASON_LEN_MAX {
        return Err(ApiError::invalid(format!("`reason` must have 1 to {REASON_LEN_MAX} characters; everybody in the buildings reads it")));
    }
    let now = wall_now();
    let until = end_after(minutes, now)?;
    let new = NewLockdown { organisation: organisation.clone(), label, building, reason, until };
    let id = app.control_plane.store.add_lockdown(new, &session.operator.name, now).await?;
    let id = id.ok_or_else(|| {
        let advice = "check the label, and that the building is not a witness";
        ApiError::not_found(format!("no building of the organisation `{organisation}` matches, so nothing was locked; {advice}"))
    })?;
    tracing::info!(lockdown = id, organisation, by = session.operator.name, "lockdown started");
    data(ChangedLockdown { id })
}

async fn end(app: App, session: Session, EndLockdown { id, body: EndRequest { minutes } }: EndLockdown) -> Answer<ChangedLockdown> {
    let (store, now) = (&app.control_plane.store, wall_now());
    let lockdowns = newest_and_active(&app, &session).await?;
    let lockdown =
        lockdowns.iter().find(|lockdown| lockdown.id == id).ok_or_else(|| ApiError::not_found(format!("there is no lockdown {id}")))?;
    session.require(Role::Responder, &lockdown.organisation)?;
    let until = if minutes == 0 { None } else { Some(end_after(minutes, now)?) };
    if !store.end_lockdown(id, until, &session.operator.name, now).await? {
        return Err(ApiError::new(ErrorCode::Conflict, format!("lockdown {id} has ended already")));
    }
    tracing::info!(lockdown = id, minutes, by = session.operator.name, "end of a lockdown changed");
    data(ChangedLockdown { id })
}

fn end_after(minutes: u64, now: Timestamp) -> Result<Timestamp, ApiError> {
    if !(1..=MINUTES_MAX).contains(&minutes) {
        return Err(ApiError::invalid(format!("`minutes` must be 1 to {MINUTES_MAX}")));
    }
    Ok(now.plus(minutes * 60_000))
}

/// `reports`: by building.
fn row(stored: Lockdown, reports: &HashMap<i64, DoorReport>, now: Timestamp) -> LockdownRow {
    let Lockdown { id, organisation, reason, created_at, created_by, until, ended_at, changed_by, buildings } = stored;
    let building = |LockedBuilding { id, mesh, site, state, answered_at, detail }| {
        let (state, report) = as_reported(state, answered_at, ended_at.unwrap_or(until), reports.get(&id), now);
        LockdownBuilding { mesh, site, state, detail, report: report.cloned() }
    };
    LockdownRow {
        id,
        organisation,
        reason,
        created_at: created_at.0,
        created_by,
        until: until.0,
        ended_at: ended_at.map(|at| at.0),
        changed_by,
        buildings: buildings.into_iter().map(building).collect(),
    }
}
