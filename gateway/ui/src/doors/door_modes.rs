//! Lockdowns and fire releases on the pages: the modes and covers of doors, and the list of the doors that need a person.

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::Query;
use axum::response::Response;
use axum::routing::get;
use serde::{Deserialize, Serialize};
use serde_json::json;
use spalla_api::access::door_modes::{DoorModeList, DoorModeQuery, DoorModeRow, FireFlowGap, ShowDoorModes};
use spalla_shared::id::DeviceId;
use std::collections::BTreeMap;

/// Doors on one page of the list.
const PAGE_LEN: usize = 500;

pub fn routes() -> Router<Ui> {
    Router::new().route("/doors/modes", get(list))
}

/// What a page about some doors shows of their modes.
#[derive(Default, Serialize)]
pub struct DoorModes {
    doors: BTreeMap<DeviceId, DoorModeRow>,
    /// Of all doors of the building.
    uncovered_in_lockdown: usize,
    uncovered_in_fire: usize,
    lacks_fire_flow: bool,
    fire_flow_gap: Option<FireFlowGap>,
    is_stale: bool,
}

impl DoorModes {
    /// Empty at a gateway that has no replica of the building.
    pub async fn read(client: &Client, site: &str, doors: &[&str]) -> Result<Self, ApiRefusal> {
        let ids = Some(doors.join(",")).filter(|ids| !ids.is_empty());
        let query = DoorModeQuery { doors: ids, limit: Some(doors.len().max(1)), ..DoorModeQuery::default() };
        let list = match client.call(ShowDoorModes { site: site.into(), query }).await {
            Ok(list) => list.data,
            // Whoever may not view this building sees none of its doors either.
            Err(refusal) if matches!(refusal.status, 403 | 404) => return Ok(Self::default()),
            Err(refusal) if refusal.status == 503 => return Ok(Self { is_stale: true, ..Self::default() }),
            Err(refusal) => return Err(refusal),
        };
        let DoorModeList { modes, uncovered_in_lockdown, uncovered_in_fire, lacks_fire_flow, fire_flow_gap, doors, .. } = list;
        let doors = doors.into_iter().map(|door| (door.id.clone(), door)).collect();
        Ok(Self { doors, uncovered_in_lockdown, uncovered_in_fire, lacks_fire_flow, fire_flow_gap, is_stale: modes.is_stale })
    }
}

#[derive(Deserialize)]
struct ListQuery {
    site: String,
    /// `unconfirmed`, `uncovered` or `all`.
    only: Option<String>,
    after: Option<String>,
}

async fn list(client: Client, Query(ListQuery { site, only, after }): Query<ListQuery>) -> Result<Response, PageError> {
    let only = only.unwrap_or_else(|| "unconfirmed".into());
    let query = DoorModeQuery { only: Some(only.clone()).filter(|only| only != "all"), doors: None, limit: Some(PAGE_LEN), after };
    let list = client.call(ShowDoorModes { site: site.clone(), query }).await?;
    client.page("pages/door_modes.html", json!({ "site": site, "only": only, "list": list.data, "stale": list.freshness.stale })).await
}
