//! The guard's console: the alarms of all buildings, and the doors and passages of one. Also the page of a door, and opening one by hand.

pub mod alarms;
pub mod blocks;
pub mod door_modes;
pub mod floors;
pub mod watch_list;

use crate::client::{Client, ROWS_PER_REQUEST};
use crate::emergencies::lockdown;
use crate::error::ApiRefusal;
use crate::form_responses::At;
use crate::{PageError, Ui, emergencies, segment};
use alarms::OpenAlarms;
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use door_modes::DoorModes;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_api::access::answers::{ListPassages, PassageQuery, PassageRow};
use spalla_api::devices::floors::{FloorRow, ListFloors};
use spalla_api::devices::list::{DeviceQuery, DeviceRow, ListDevices};
use spalla_api::flows::instances::{InstanceQuery, ListInstances, ShowInstance};
use spalla_api::{ErrorCode, PageQuery};
use spalla_shared::id::{DeviceId, InstanceId, WorkItemId};
use spalla_shared::verb::Verb;

/// Doors on one page of the grid.
const PAGE_LEN: usize = 60;
/// The newest passages on the console.
const PASSAGES_LEN: usize = 30;

pub fn routes() -> Router<Ui> {
    Router::new().route("/doors", get(console)).route("/doors/open", post(open)).route("/doors/{site}/{name}", get(show))
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ListQuery {
    site: Option<String>,
    search: String,
    after: Option<String>,
    /// Number of the floor plan, from 0. Default: that of `alarm`.
    floor: Option<usize>,
    /// The alarm that is open.
    alarm: Option<WorkItemId>,
    /// Not empty: only refusals among the passages.
    refusals: String,
    /// The instance of a door that was opened from this page.
    opening: Option<InstanceId>,
}

async fn console(client: Client, Query(query): Query<ListQuery>) -> Result<Response, PageError> {
    console_page(&client, query, None).await
}

async fn console_page(client: &Client, query: ListQuery, refused: Option<Value>) -> Result<Response, PageError> {
    let site = query.site.unwrap_or(client.me().await?.site.to_string());
    let alarms = OpenAlarms::of_all_buildings(client, query.alarm.as_ref()).await?;
    let doors = DeviceQuery {
        site: Some(site.clone()),
        kind: Some("door".into()),
        search: Some(query.search.clone()),
        states: true,
        limit: Some(PAGE_LEN),
        after: query.after,
        ..DeviceQuery::default()
    };
    let doors = client.call(ListDevices { query: doors }).await?;
    let floors = client.call(ListFloors { site: site.clone(), query: PageQuery::default() }).await?.data;
    let place = query.alarm.as_ref().and_then(|id| alarms.place_of(id));
    let of_alarm = place.and_then(|place| floors.iter().position(|floor| floor.places.contains_key(&place)));
    let shown_floor = query.floor.or(of_alarm).unwrap_or(0);
    let marks = match floors.get(shown_floor) {
        Some(floor) => marks(client, &site, floor, &alarms).await?,
        None => Vec::new(),
    };
    let passages = passages(client, &site, !query.refusals.is_empty()).await;
    let floor = |floor: &FloorRow| json!({ "title": floor.title, "picture": floor.picture, "alarm": floor.places.keys().any(|id| alarms.names(id)) });
    let floors: Vec<Value> = floors.iter().map(floor).collect();
    let opening = opening(client, &site, query.opening).await;
    let ids: Vec<&str> = doors.data.iter().map(|door| door.id.as_str()).collect();
    let modes = DoorModes::read(client, &site, &ids).await?;
    let rows: Vec<Door> = doors.data.into_iter().map(|door| Door::new(door, &alarms)).collect();
    let values = json!({
        "site": site, "search": query.search,
        "doors": { "data": rows, "next": doors.next, "unreachable": doors.unreachable, "total": doors.total, "totals": doors.totals },
        "opening": opening, "refused": refused, "alarms": alarms, "floors": floors, "floor": shown_floor, "marks": marks,
        "modes": modes, "passages": passages, "only_refusals": !query.refusals.is_empty(), "alarm": query.alarm,
        "situation": emergencies::situation(client).await?,
    });
    client.page("pages/doors.html", values).await
}

/// `None`: the person may not see them, or the gateway cannot provide them. That must not hide the doors.
async fn passages(client: &Client, site: &str, only_refusals: bool) -> Option<Vec<PassageRow>> {
    // Each refused request would be an audit record.
    client.me().await.ok()?.permissions.iter().find(|verb| matches!(verb, Verb::Open | Verb::Audit))?;
    let (site, granted) = (Some(site.into()), only_refusals.then_some(false));
    let query = PassageQuery { site, granted, count: Some(false), limit: Some(PASSAGES_LEN), ..PassageQuery::default() };
    Some(client.call_optional(ListPassages { query }).await.ok()?.data)
}

#[derive(Serialize)]
struct Door {
    #[serde(flatten)]
    device: DeviceRow,
    state: DoorState,
    alarm: bool,
}

impl Door {
    fn new(device: DeviceRow, alarms: &OpenAlarms) -> Self {
        Self { state: DoorState::of(&device), alarm: alarms.is_at(&device), device }
    }
}

/// How the opening of a door went. `None` if the person cannot see it, which must not hide the doors.
async fn opening(client: &Client, site: &str, id: Option<InstanceId>) -> Option<Value> {
    let instance = client.call_optional(ShowInstance { id: id? }).await.ok()?.data.instance;
    let has_opened = instance.has_opened_door();
    let door = instance.business_key.unwrap_or_default();
    let query = DeviceQuery { site: Some(site.into()), ids: Some(door.clone()), ..DeviceQuery::default() };
    let found = client.call_optional(ListDevices { query }).await.ok().and_then(|mut found| found.data.pop());
    let name = found.map(|device| device.title).filter(|title| !title.is_empty()).unwrap_or(door);
    Some(json!({ "door": name, "status": instance.status, "problem": instance.problem, "has_opened": has_opened }))
}

/// A door on a floor plan.
#[derive(Serialize)]
struct Mark {
    id: DeviceId,
    title: String,
    state: DoorState,
    has_offline_reader: bool,
    alarm: bool,
    x: f64,
    y: f64,
}

/// All doors of a floor, whatever part of the list the page shows.
async fn marks(client: &Client, site: &str, floor: &FloorRow, alarms: &OpenAlarms) -> Result<Vec<Mark>, ApiRefusal> {
    let mut marks = Vec::new();
    let ids: Vec<&str> = floor.places.keys().map(DeviceId::as_str).collect();
    for ids in ids.chunks(ROWS_PER_REQUEST) {
        for door in with_states(client, site, ids).await? {
            let Some(&[x, y]) = floor.places.get(&door.id) else { continue };
            let (state, alarm) = (DoorState::of(&door), alarms.is_at(&door));
            marks.push(Mark { id: door.id, title: door.title, state, has_offline_reader: door.has_offline_reader, alarm, x, y });
        }
    }
    Ok(marks)
}

/// With `site`, a control plane asks a gateway of that building.
async fn with_states(client: &Client, site: &str, ids: &[&str]) -> Result<Vec<DeviceRow>, ApiRefusal> {
    let query =
        DeviceQuery { site: Some(site.into()), ids: Some(ids.join(",")), states: true, limit: Some(ids.len()), ..DeviceQuery::default() };
    Ok(client.call(ListDevices { query }).await?.data)
}

/// Past openings and alarms on the page of a door.
const HISTORY_LEN: usize = 20;

#[derive(Deserialize)]
struct DoorQuery {
    /// The instance that opens it.
    opening: Option<InstanceId>,
}

/// One door: its state, its camera, and what happened there.
async fn show(client: Client, Path((site, name)): Path<(String, String)>, Query(asked): Query<DoorQuery>) -> Result<Response, PageError> {
    let id = format!("{site}/{name}");
    let door = with_states(&client, &site, &[&id]).await?.pop().ok_or_else(|| ApiRefusal::new(ErrorCode::NotFound, ""))?;
    let query = InstanceQuery {
        status: Some("finished".into()),
        site: Some(site.clone()),
        key: Some(id),
        limit: Some(HISTORY_LEN),
        ..InstanceQuery::default()
    };
    let history = client.call(ListInstances { query }).await?.data;
    let alarms = OpenAlarms::read(&client, &site, Some(&door)).await?;
    let modes = DoorModes::read(&client, &site, &[door.id.as_str()]).await?;
    let access = crate::access::answers::of_door(&client, &site, &name).await?;
    let (people, opening) = (alarms::people_in(&client, &history).await, opening(&client, &site, asked.opening).await);
    let values = json!({
        "site": site, "access": access, "door": Door::new(door, &alarms), "history": history, "people": people, "modes": modes,
        "alarms": alarms, "opening": opening,
    });
    client.page("pages/door.html", values).await
}

/// What a door shows people. An old state is never shown as the current one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum DoorState {
    Offline,
    /// Its contact reports that it is open.
    Open,
    /// Closed, but anybody can open it.
    Unlocked,
    Moving,
    Jammed,
    Locked,
    Closed,
    /// Its gateway answers and has a connection to it, but no current state.
    Connected,
    Unknown,
}

impl DoorState {
    /// `door` was read with its states.
    pub fn of(door: &DeviceRow) -> Self {
        if !door.online {
            return if door.is_gateway_silent { Self::Unknown } else { Self::Offline };
        }
        let live = |name: &str| {
            let states = door.contact_states.iter().chain(door.states.iter().flatten());
            states.filter_map(|states| states.get(name)).find(|state| state.live).map(|state| state.value.clone())
        };
        // A device that has announced itself has the command `unlock-NAME` or `open-NAME`, and the state `NAME`.
        let announced = door.open_command.as_deref().and_then(|command| live(command.split_once('-')?.1));
        let (position, lock) = (live("position").or_else(|| announced.clone()), live("lock").or(announced));
        let is_jammed = [&position, &lock].into_iter().flatten().any(|state| state.as_str() == Some("jammed"));
        match position.as_ref().and_then(Value::as_str) {
            Some("moving" | "opening" | "closing" | "stopped") => return Self::Moving,
            Some("open" | "released") => return Self::Open,
            _ => {}
        }
        // Most ready profiles report a word in `lock`.
        let lock = match lock.as_ref().and_then(Value::as_str) {
            Some("locked") => Some(Value::Bool(true)),
            Some("unlocked" | "unlatched") => Some(Value::Bool(false)),
            // Doors of other access control systems report only a hold.
            _ => match live("mode").as_ref().and_then(Value::as_str) {
                Some("held-shut") => Some(Value::Bool(true)),
                Some("held-open" | "unlocked") => Some(Value::Bool(false)),
                _ => None,
            },
        };
        match (live("open"), live("locked").or(lock)) {
            (Some(Value::Bool(true)), _) => Self::Open,
            _ if is_jammed => Self::Jammed,
            (_, Some(Value::Bool(true))) => Self::Locked,
            (_, Some(Value::Bool(false))) => Self::Unlocked,
            (Some(Value::Bool(false)), _) => Self::Closed,
            _ if position.is_some_and(|position| position == "closed") => Self::Closed,
            _ if matches!(door.states, Some(Some(_))) => Self::Connected,
            _ => Self::Unknown,
        }
    }
}

#[derive(Deserialize)]
struct OpenForm {
    door: String,
    command: String,
    reason: String,
    /// Not empty: in spite of a lockdown.
    #[serde(default)]
    responders: String,
    /// Not empty: the page of the door has sent it, and shows the result.
    #[serde(default)]
    at_door: String,
    /// Makes a double click open the door once.
    key: String,
}

async fn open(client: Client, Form(form): Form<OpenForm>) -> Result<Response, PageError> {
    let (site, name) = form.door.split_once('/').unwrap_or((&form.door, ""));
    let input = json!({ "door": form.door, "command": form.command, "reason": form.reason.trim() });
    let flow = if form.responders.is_empty() { "open-door" } else { "open-for-responders" };
    let console = format!("/doors?site={}", segment(site));
    let back = if form.at_door.is_empty() { format!("{console}&") } else { format!("/doors/{}/{}?", segment(site), segment(name)) };
    match lockdown::start(&client, flow, site, input, form.key.clone()).await {
        Ok(started) => {
            let not_started = lockdown::not_started_query(&started.not_started);
            let instance = started.instance.map(|id| id.to_string()).unwrap_or_default();
            Ok(Redirect::to(&format!("{back}opening={}{not_started}", segment(&instance))).into_response())
        }
        Err(refusal) if refusal.status != 401 && form.at_door.is_empty() => {
            let refused = json!({ "reason": form.reason, "problem": refusal.problem() });
            let mut page = console_page(&client, ListQuery { site: Some(site.into()), ..ListQuery::default() }, Some(refused)).await?;
            page.extensions_mut().insert(At(console));
            Ok(page)
        }
        Err(refusal) => Err(refusal.into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn state(value: Value, live: bool) -> Value {
        json!({ "value": value, "live": live, "at": "2026-11-23T09:00:00Z", "age_s": 1 })
    }

    fn shown(online: bool, states: Value, contact_states: Value) -> DoorState {
        let door = json!({
            "id": "hq/door-1", "site": "hq", "title": "", "profile": "room-lock", "groups": [], "is_door": true, "has_still": false,
            "online": online, "since": "2026-11-23T09:00:00Z", "has_password": true, "states": states, "contact_states": contact_states,
            "open_command": "unlock-front",
        });
        DoorState::of(&serde_json::from_value(door).unwrap())
    }

    #[test]
    fn an_old_state_is_not_shown_as_the_current_one() {
        let door = |states: Value| shown(true, states, Value::Null);
        assert_eq!(door(json!({ "locked": state(json!(true), true) })), DoorState::Locked);
        assert_eq!(door(json!({ "locked": state(json!(true), false) })), DoorState::Connected);
        assert_eq!(door(json!({ "front": state(json!("locked"), true) })), DoorState::Locked);
        assert_eq!(door(json!({ "child-lock": state(json!("locked"), true) })), DoorState::Connected);
        assert_eq!(door(json!({ "position": state(json!("stopped"), true) })), DoorState::Moving);
        assert_eq!(door(Value::Null), DoorState::Unknown);
        assert_eq!(shown(false, json!({ "locked": state(json!(true), true) }), Value::Null), DoorState::Offline);
    }

    #[test]
    fn a_closed_door_shows_the_state_of_its_lock() {
        for (lock, is_live, expected) in [
            ("unlocked", true, DoorState::Unlocked),
            ("locked", true, DoorState::Locked),
            ("locked", false, DoorState::Closed),
            ("jammed", true, DoorState::Jammed),
            ("unknown", true, DoorState::Closed),
        ] {
            let states = json!({ "lock": state(json!(lock), is_live), "open": state(json!(false), true) });
            assert_eq!(shown(true, states, Value::Null), expected, "{lock}");
        }
        for (mode, expected) in [("held-open", DoorState::Unlocked), ("held-shut", DoorState::Locked), ("normal", DoorState::Closed)] {
            let states = json!({ "mode": state(json!(mode), true), "open": state(json!(false), true) });
            assert_eq!(shown(true, states, Value::Null), expected, "{mode}");
        }
    }

    #[test]
    fn the_contact_decides_whether_a_locked_door_is_open() {
        let (lock, contact) = (json!({ "locked": state(json!(true), true) }), json!({ "open": state(json!(true), true) }));
        assert_eq!(shown(true, lock, contact), DoorState::Open);
    }
}
