//! The state of all buildings, their labels, and the stream that tells pages when to read again.

use super::{Answer, App, Routes, Session, data, page_len, rows};
use crate::endpoints::Done;
use crate::endpoints::buildings::{
    BuildingConnection, BuildingList, BuildingStatus, BuildingTotals, Labels, ListBuildings, MeshStatus, SetLabels, WaitingFlows,
    WatchChanges,
};
use crate::fleet::{Building, Connection, Flows, Mesh};
use axum::response::sse::{Event, Sse};
use futures::StreamExt;
use serde_json::json;
use spalla_api::ApiError;
use spalla_api::content::Raw;
use spalla_broker::clock::wall_now;
use spalla_shared::names::Search;
use spalla_shared::topic::{NAME_RULE, is_name};
use std::convert::Infallible;
use std::time::Duration;

const LABELS_MAX: usize = 20;
const BEAT_INTERVAL: Duration = Duration::from_secs(1);
/// Changes are reported with every third beat: the page of a large fleet takes some work.
const BEATS_PER_CHANGE: usize = 3;
/// Then the browser connects again, which checks the session.
const BEATS_MAX: usize = 3_600;

/// What may have changed when gateways have reported something: parts of the pages of the control plane, and of those of the meshes.
const CHANGED: [&str; 10] =
    ["fleet", "areas", "devices", "device-states", "instances", "muster", "outages", "resources", "visits", "work-items"];

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(set_labels).serve(changes)
}

async fn list(app: App, Session { operator, .. }: Session, ListBuildings { query }: ListBuildings) -> Result<BuildingList, ApiError> {
    let fleet = app.control_plane.store.fleet(&operator.name).await?;
    let count = |filter: fn(&Building) -> bool| fleet.buildings.iter().filter(|building| filter(building)).count();
    let totals = BuildingTotals {
        buildings: fleet.buildings.len(),
        unreachable: count(|building| building.connection == Connection::Unreachable),
        people_inside: fleet.buildings.iter().map(|building| building.people_inside).sum(),
    };
    let search = Search::new(&query.search);
    let is_found = |building: &&Building| {
        let (labels, titles) = (building.labels.join(" "), format!("{} {}", building.title, building.organisation_title));
        let names = format!("{}/{}/{} {titles} {labels}", building.organisation, building.mesh, building.site);
        search.finds(&names) && query.id.is_none_or(|id| building.id == id)
    };
    let (start, limit) = (query.after.unwrap_or(0), page_len(query.limit));
    let mut found = fleet.buildings.iter().filter(is_found).skip(start);
    let page = rows(found.by_ref().take(limit).cloned());
    let next = found.next().map(|_| start + limit);
    Ok(BuildingList { data: page, meshes: rows(fleet.meshes), totals, next })
}

async fn set_labels(app: App, session: Session, SetLabels { id, body: Labels { labels } }: SetLabels) -> Answer<Done> {
    if labels.len() > LABELS_MAX || !labels.iter().all(|label| is_name(label)) {
        return Err(ApiError::invalid(format!("a building can have {LABELS_MAX} labels; {NAME_RULE}")));
    }
    if !app.control_plane.store.set_labels(id, &session.operator.name, &labels).await? {
        return Err(ApiError::not_found(format!("there is no building {id} that you administer")));
    }
    data(Done {})
}

async fn changes(app: App, _: Session, _: WatchChanges) -> Result<Raw, ApiError> {
    let mut stored = app.control_plane.stored.clone();
    stored.mark_unchanged();
    let ticks = futures::stream::unfold(tokio::time::interval(BEAT_INTERVAL), |mut interval| async {
        interval.tick().await;
        Some(((), interval))
    });
    let events = ticks.take(BEATS_MAX).enumerate().flat_map(move |(tick, ())| {
        let has_changed = tick % BEATS_PER_CHANGE == 0 && stored.has_changed().unwrap_or(false);
        let mut events = vec![Event::default().event("beat").data(json!({ "now": wall_now().to_rfc3339() }).to_string())];
        if has_changed {
            stored.mark_unchanged();
            events.push(Event::default().event("changed").data(json!({ "topics": CHANGED }).to_string()));
        }
        futures::stream::iter(events.into_iter().map(Ok::<_, Infallible>))
    });
    Ok(Raw::new(Sse::new(events)))
}

impl From<Building> for BuildingStatus {
    fn from(stored: Building) -> Self {
        let Building {
            id,
            organisation,
            mesh,
            site,
            title,
            organisation_title,
            connection,
            disconnected_at,
            alarms,
            people_inside,
            doors_forced,
            doors_held,
            devices_offline,
            flows,
            locked_since,
            report,
            certificate_expires_at,
            versions,
            problems,
            is_too_old,
            labels,
        } = stored;
        Self {
            id,
            organisation,
            mesh,
            site,
            title,
            organisation_title,
            connection: connection.into(),
            disconnected_at: disconnected_at.map(|at| at.0),
            alarms,
            people_inside,
            doors_forced,
            doors_held,
            devices_offline,
            flows: flows.into(),
            locked_since: locked_since.map(|at| at.0),
            report,
            certificate_expires_at: certificate_expires_at.map(|at| at.0),
            versions,
            problems,
            is_too_old,
            labels,
        }
    }
}

impl From<Connection> for BuildingConnection {
    fn from(connection: Connection) -> Self {
        match connection {
            Connection::Connected => Self::Connected,
            Connection::ThroughMesh => Self::ThroughMesh,
            Connection::Unreachable => Self::Unreachable,
        }
    }
}

impl From<Flows> for WaitingFlows {
    fn from(stored: Flows) -> Self {
        let Flows { stuck, work_items_open, late_since } = stored;
        Self { stuck, work_items_open, late_since: late_since.map(|at| at.0) }
    }
}

impl From<Mesh> for MeshStatus {
    fn from(stored: Mesh) -> Self {
        let Mesh { organisation, mesh, flows, differs, rollout, problems } = stored;
        Self { organisation, mesh, flows: flows.into(), differs, rollout, problems }
    }
}
