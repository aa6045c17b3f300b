//! Alarms of devices: open work items of the flows with the tag `form: alarm`, and those that somebody has acknowledged.

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::{Deserialize, Serialize};
use serde_json::json;
use spalla_api::access::rules::Titled;
use spalla_api::devices::alarms::{AlarmStep, HandleAlarm, ListOpenAlarms, OpenAlarm, OpenAlarmQuery, ShowAlarm, danger_to_life};
use spalla_api::devices::list::{DeviceQuery, DeviceRow, ListDevices};
use spalla_api::flows::instances::{InstanceItem, InstanceQuery, ListInstances};
use spalla_api::flows::versions::{FlowQuery, ListFlows};
use spalla_api::flows::work_items::{CompleteWorkItem, ShowWorkItem, WorkItemCompletion};
use spalla_api::people::list::{ListPeople, PersonQuery};
use spalla_shared::id::{DeviceId, WorkItemId};
use std::collections::{BTreeMap, BTreeSet};

/// The value of the tag `form`.
const FORM: &str = "alarm";
/// Open alarms on one page: dangers to life first, then the newest.
const OPEN_MAX: usize = 50;
/// Acknowledged alarms on one page.
const PAGE_LEN: usize = 100;
const SNOOZE_MINUTES: u32 = 10;

pub fn routes() -> Router<Ui> {
    Router::new().route("/alarms", get(list)).route("/alarms/{id}", get(show).post(acknowledge)).route("/alarms/{id}/handle", post(handle))
}

/// The open alarms of buildings or a door, for the macro `cards` of `parts/alarms.html`.
#[derive(Default, Serialize)]
pub struct OpenAlarms {
    shown: Vec<OpenAlarm>,
    has_more: bool,
    /// The one that is open. The others are rows.
    chosen: Option<WorkItemId>,
    /// To whom that one can be forwarded.
    colleagues: Vec<Titled>,
    /// Devices that are known to have an alarm.
    #[serde(skip)]
    devices: BTreeSet<DeviceId>,
}

impl OpenAlarms {
    pub async fn read(client: &Client, site: &str, door: Option<&DeviceRow>) -> Result<Self, ApiRefusal> {
        let query = OpenAlarmQuery { device: door.map(|door| door.id.to_string()), limit: Some(OPEN_MAX), after: None };
        let page = client.call(ListOpenAlarms { site: site.into(), query }).await?;
        let doors = page.data.iter().filter_map(|alarm| Some(DeviceId::new(&alarm.door.as_ref()?.id)));
        let devices = page.data.iter().filter_map(|alarm| alarm.device.clone()).chain(doors).collect();
        let chosen = page.data.first().map(|alarm| alarm.id.clone());
        Ok(Self { chosen, shown: page.data, has_more: page.next.is_some(), devices, ..Self::default() })
    }

    /// Of all buildings that the person sees and whose alarms this gateway has. Unless `wanted` is among them, the first one is chosen.
    pub async fn of_all_buildings(client: &Client, wanted: Option<&WorkItemId>) -> Result<Self, ApiRefusal> {
        let mut all = Self::default();
        for building in client.me().await?.open_alarms {
            let alarms = Self::read(client, building.site.as_str(), None).await?;
            all.shown.extend(alarms.shown);
            all.devices.extend(alarms.devices);
            all.has_more |= alarms.has_more;
        }
        all.shown.sort_by_key(|alarm| std::cmp::Reverse((danger_to_life(alarm.alarm.as_deref()), alarm.at)));
        all.has_more |= all.shown.len() > OPEN_MAX;
        // The bar leads to the most urgent alarm, which need not be among the first.
        if let Some(position) = all.shown.iter().position(|alarm| Some(&alarm.id) == wanted).filter(|position| *position >= OPEN_MAX) {
            all.shown.swap(position, OPEN_MAX - 1);
        }
        all.shown.truncate(OPEN_MAX);
        let Some(alarm) = all.shown.iter().find(|alarm| Some(&alarm.id) == wanted).or(all.shown.first()) else { return Ok(all) };
        all.chosen = Some(alarm.id.clone());
        // It may have ended meanwhile.
        if alarm.may_answer
            && let Ok(details) = client.call_optional(ShowAlarm { site: alarm.site.to_string(), id: alarm.id.clone() }).await
        {
            all.colleagues = details.data.colleagues;
        }
        Ok(all)
    }

    /// The door or device of one of the shown alarms.
    pub fn place_of(&self, id: &WorkItemId) -> Option<DeviceId> {
        let alarm = self.shown.iter().find(|alarm| alarm.id == *id)?;
        alarm.door.as_ref().map(|door| DeviceId::new(&door.id)).or_else(|| alarm.device.clone())
    }

    /// Whether one of the shown alarms is about this device or door.
    pub fn names(&self, device: &DeviceId) -> bool {
        self.devices.contains(device)
    }

    /// Whether a door has an alarm, also one that is not shown. `door` was read with its states.
    pub fn is_at(&self, door: &DeviceRow) -> bool {
        door.open_alarms.map_or_else(|| with_contact(door).any(|id| self.devices.contains(id)), |count| count > 0)
    }
}

/// The contact of a door may report that it was forced.
fn with_contact(door: &DeviceRow) -> impl Iterator<Item = &DeviceId> {
    door.contact.iter().chain([&door.id])
}

#[derive(Deserialize)]
struct ListQuery {
    site: Option<String>,
    after: Option<String>,
}

/// All alarms of a site: the open ones, and who acknowledged the others.
async fn list(client: Client, Query(query): Query<ListQuery>) -> Result<Response, PageError> {
    let me = client.me().await?;
    let site = query.site.unwrap_or_else(|| me.site.to_string());
    let alarms = OpenAlarms::read(&client, &site, None).await?;
    let flows = client.call(ListFlows { query: FlowQuery { form: Some(FORM.into()), ..FlowQuery::default() } }).await?.data;
    let has_flow = flows.iter().any(|flow| flow.current);
    let is_elsewhere = me.sites.iter().any(|known| known.name == site && !known.is_local);
    let past = if has_flow && !is_elsewhere {
        let query = InstanceQuery {
            status: Some("finished".into()),
            site: Some(site.clone()),
            form: Some(FORM.into()),
            limit: Some(PAGE_LEN),
            after: query.after,
            ..InstanceQuery::default()
        };
        Some(client.call(ListInstances { query }).await?)
    } else {
        None
    };
    let ended = past.as_ref().map_or(&[][..], |past| &past.data);
    let (people, devices) = (people_in(&client, ended).await, devices_in(&client, &site, ended).await?);
    let values = json!({ "site": site, "alarms": alarms, "past": past, "people": people, "devices": devices, "has_flow": has_flow });
    client.page("pages/alarms.html", values).await
}

/// The names of those who have started or answered these instances, by actor.
pub async fn people_in(client: &Client, instances: &[InstanceItem]) -> BTreeMap<String, String> {
    let answerers = instances.iter().filter_map(|instance| instance.output.as_ref()?["by"].as_str());
    let actors = instances.iter().map(|instance| instance.started_by.as_str()).chain(answerers);
    let ids: BTreeSet<&str> = actors.filter_map(|actor| actor.strip_prefix("user:")).collect();
    if ids.is_empty() {
        return BTreeMap::new();
    }
    let query = PersonQuery { limit: Some(ids.len()), ids: Some(Vec::from_iter(ids).join(",")), ..PersonQuery::default() };
    let people = client.call_optional(ListPeople { query }).await.map(|page| page.data).unwrap_or_default();
    people.into_iter().filter(|person| !person.name.is_empty()).map(|person| (format!("user:{}", person.id), person.name)).collect()
}

/// The devices of ended alarms that are still declared.
async fn devices_in(client: &Client, site: &str, ended: &[InstanceItem]) -> Result<BTreeMap<DeviceId, DeviceRow>, ApiRefusal> {
    let named = ended.iter().filter_map(|instance| instance.output.as_ref()?["device"].as_str());
    let ids: BTreeSet<&str> = ended.iter().filter_map(|instance| instance.business_key.as_deref()).chain(named).collect();
    if ids.is_empty() {
        return Ok(BTreeMap::new());
    }
    let (limit, ids) = (Some(ids.len()), Some(Vec::from_iter(ids).join(",")));
    let query = DeviceQuery { site: Some(site.into()), ids, limit, ..DeviceQuery::default() };
    Ok(client.call(ListDevices { query }).await?.data.into_iter().map(|device| (device.id.clone(), device)).collect())
}

#[derive(Deserialize)]
struct Building {
    site: Option<String>,
}

/// One alarm with all that a guard can do, or the notice that it has ended.
async fn show(client: Client, Path(id): Path<WorkItemId>, Query(Building { site }): Query<Building>) -> Result<Response, PageError> {
    let site = site.unwrap_or(client.me().await?.site.to_string());
    let details = client.call_if_found(ShowAlarm { site: site.clone(), id }).await?.map(|details| details.data);
    client.page("pages/alarm.html", json!({ "site": site, "details": details })).await
}

#[derive(Deserialize)]
struct Handling {
    site: String,
    /// `take`, `take-over`, `snooze`, or `forward:PERSON`.
    step: String,
}

async fn handle(client: Client, Path(id): Path<WorkItemId>, Form(form): Form<Handling>) -> Result<Response, PageError> {
    let body = match (form.step.as_str(), form.step.strip_prefix("forward:")) {
        (_, Some(person)) => AlarmStep::Forward { person: person.into() },
        ("take", _) => AlarmStep::Take,
        ("take-over", _) => AlarmStep::TakeOver,
        ("snooze", _) => AlarmStep::Snooze { minutes: SNOOZE_MINUTES },
        _ => return Err(ApiRefusal::new(spalla_api::ErrorCode::Invalid, "choose one of the buttons of the alarm").into()),
    };
    // Whoever takes an alarm needs the floor plan, the passages and the lockdown of its building next.
    let is_taken = matches!(body, AlarmStep::Take | AlarmStep::TakeOver);
    let stays = !is_taken && !client.address.ends_with("/handle");
    let console = format!("/doors?site={}&alarm={}", segment(&form.site), segment(id.as_str()));
    match client.call(HandleAlarm { site: form.site.clone(), id, body }).await {
        Ok(_) if stays => Ok(Redirect::to(&client.address).into_response()),
        Ok(_) => Ok(Redirect::to(&console).into_response()),
        Err(refusal) => ended_or(refusal, &form.site),
    }
}

/// Another guard was faster, which is no error.
fn ended_or(refusal: ApiRefusal, site: &str) -> Result<Response, PageError> {
    if refusal.status != 404 {
        return Err(refusal.into());
    }
    Ok(Redirect::to(&format!("/doors?site={}&done=alarm-ended", segment(site))).into_response())
}

#[derive(Deserialize)]
struct Acknowledgement {
    site: String,
    /// The text of a ready-made outcome.
    #[serde(default)]
    outcome: String,
    #[serde(default)]
    note: String,
}

async fn acknowledge(client: Client, Path(id): Path<WorkItemId>, Form(form): Form<Acknowledgement>) -> Result<Response, PageError> {
    let item = match client.call(ShowWorkItem { id: id.clone() }).await {
        Ok(item) => item.data,
        Err(refusal) => return ended_or(refusal, &form.site),
    };
    let choice = item.choices.and_then(|choices| choices.into_iter().next());
    let texts: Vec<&str> = [form.outcome.trim(), form.note.trim()].into_iter().filter(|text| !text.is_empty()).collect();
    let comment = Some(texts.join(": ")).filter(|note| !note.is_empty());
    let body = WorkItemCompletion { answers: choice.is_none().then(|| json!({})), choice, comment, ..WorkItemCompletion::default() };
    client.call(CompleteWorkItem { id, body }).await?;
    Ok(Redirect::to(&format!("/doors?site={}&done=alarm-acknowledged", segment(&form.site))).into_response())
}
