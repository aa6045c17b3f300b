//! Which work items are alarms, for the API and for the report to the cloud.

use spalla_api::devices::alarms::danger_to_life;
use spalla_consensus::GroupRef;
use spalla_engine::State;
use spalla_engine::state::work_item::{WorkItem, WorkItemKind};
use spalla_shared::cloud_messages::{AlarmHolder, AlarmReport, ReportedAlarm};
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{Actor, DeviceId, SiteId};
use spalla_shared::outside_text::as_entered;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;

/// Alarms in one report, at about 300 bytes each.
const REPORTED_MAX: usize = 100;
/// Characters of a text that a flow has written.
const TEXT_LEN_MAX: usize = 200;

/// An alarm that took longer to arrive is shown with both times.
const REPORT_DELAY_MAX_MS: u64 = 10_000;
/// The longest snooze, and a minute for clocks that differ.
const SNOOZE_MAX_MS: u64 = 61 * 60_000;

/// The open work items of `flows`, which have the tag `form: alarm`, and the calls for help, each with its building.
pub fn in_state<'a>(state: &'a State, flows: &'a BTreeSet<FlowKey>) -> impl Iterator<Item = (SiteId, &'a WorkItem)> {
    let is_of_flow = move |item: &WorkItem| state.flow_of_work_item(item).is_some_and(|flow| flows.contains(flow));
    let alarms = state.open_work_items().filter(move |item| is_of_flow(item) || item.caller_for_help().is_some());
    alarms.filter_map(move |item| Some((state.building_of_work_item(item)?, item)))
}

/// A text that sorts dangers to life first, then the newest.
pub fn position(item: &WorkItem) -> String {
    format!("{:03},{:020},{}", u8::MAX - danger_to_life(kind_of(item)), i64::MAX.abs_diff(item.created_at.millis()), item.id)
}

/// When it happened, if it was reported late.
pub fn happened_at(item: &WorkItem) -> Option<Timestamp> {
    let at = Timestamp::parse_rfc3339(item.data.get("at")?.as_str()?)?;
    (kind_of(item).is_some() && item.created_at.since(at) > REPORT_DELAY_MAX_MS).then_some(at)
}

/// `now`: the time of day. An end that is further away than any snooze is from a clock that was ahead, and must not hide the alarm.
pub fn snoozed_until(item: &WorkItem, now: Timestamp) -> Option<Timestamp> {
    item.handling.snoozed_until.filter(|until| (1..=SNOOZE_MAX_MS).contains(&until.since(now)))
}

pub fn kind_of(item: &WorkItem) -> Option<&str> {
    item.data.get("alarm")?.as_str()
}

/// `data`: that of a work item, or the context of its instance.
pub fn is_duress(data: &Value) -> bool {
    data.get("alarm").and_then(Value::as_str) == Some("duress")
}

pub fn device_of(item: &WorkItem) -> Option<DeviceId> {
    item.data.get("device")?.as_str().map(DeviceId::new)
}

/// The name of whoever has taken an alarm, or is asked to.
pub fn name_of(mesh: &State, actor: &Actor) -> String {
    let name = actor.as_str().split_once(':').map_or(actor.as_str(), |(_, name)| name);
    if actor.as_str().starts_with("user:") { mesh.person_name(name) } else { name.to_owned() }
}

/// `groups`: the mesh group and the group of the site. `None` while an alarm may be missing, which the cloud would take for its end.
pub fn report(groups: &[GroupRef; 2], site: &SiteId, now: Timestamp) -> Option<AlarmReport> {
    let [mesh, own] = groups;
    if !mesh.is_loaded() || !own.is_loaded() || own.state_freshness().stale {
        return None;
    }
    let flows = mesh.state().read().flows_with_form("alarm");
    let mut items: Vec<WorkItem> = Vec::new();
    for group in groups {
        let state = group.state().read();
        items.extend(in_state(&state, &flows).filter(|(building, _)| building == site).map(|(_, item)| item.clone()));
    }
    items.sort_by_cached_key(position);
    let state = mesh.state().read();
    let open = items.iter().take(REPORTED_MAX).map(|item| describe(&state, item, now)).collect();
    Some(AlarmReport { open, has_more: items.len() > REPORTED_MAX })
}

/// Whose card it was, or who needs help, stays in the building.
fn describe(mesh: &State, item: &WorkItem, now: Timestamp) -> ReportedAlarm {
    let (WorkItemKind::Approval { question: text, .. } | WorkItemKind::Task { title: text, .. }) = &item.kind;
    let device = device_of(item);
    let door = device.as_ref().and_then(|id| mesh.door_with_contact(id)).map(|door| &door.id);
    let camera = device.as_ref().and_then(|id| mesh.camera_of(id));
    let holder = |actor: &Actor| AlarmHolder { id: actor.to_string(), title: as_entered(&name_of(mesh, actor)) };
    ReportedAlarm {
        id: item.id.to_string(),
        alarm: kind_of(item).map(shorten),
        text: if item.caller_for_help().is_some() { "Somebody needs help".into() } else { shorten(text) },
        title: door.or(device.as_ref()).map(|id| shorten(mesh.device_title(id).unwrap_or(id.as_str()))),
        device: device.as_ref().map(|id| shorten(id.as_str())),
        zone: item.data.get("zone").and_then(|zone| zone.as_i64()),
        at: item.created_at,
        repeats: item.handling.repeats,
        repeated_at: item.handling.repeated_at,
        taken_by: item.claimed_by.as_ref().map(holder),
        forwarded_to: item.handling.forwarded_to.as_ref().map(holder),
        snoozed_until: snoozed_until(item, now),
        has_picture: camera.is_some_and(|camera| is_open_to_cloud(mesh, &camera, now)),
    }
}

fn shorten(text: &str) -> String {
    as_entered(text).chars().take(TEXT_LEN_MAX).collect()
}

/// Spares the control plane requests that would be refused. Each request is still checked.
fn is_open_to_cloud(mesh: &State, camera: &DeviceId, now: Timestamp) -> bool {
    let Some((_, token)) = mesh.token_named("cloud") else { return false };
    let covers_site = token.sites.is_empty() || token.sites.iter().any(|site| **site == *camera.site().as_str());
    covers_site && now < token.expires_at && token.allows.contains(&Verb::Open)
}
