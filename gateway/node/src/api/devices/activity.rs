//! What a device has measured and done recently: curves from the memory of its gateway, and events from the audit trails here.

use super::declared::require_device;
use crate::api::sight::end_of_audit_trail;
use crate::api::{App, Routes};
use crate::auth::Principal;
use spalla_api::devices::activity::{DeviceCurves, DeviceEvent, ListDeviceEvents, ShowDeviceCurves};
use spalla_api::{ApiError, Read};
use spalla_history::{AuditFilter, AuditRow};
use spalla_shared::audit::{AuditAction, AuditCategory};
use spalla_shared::id::GroupId;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Records that are read for each subject and trail. A busy door has mostly decisions, which are left out.
const RECORDS_MAX: u32 = 200;
const EVENTS_MAX: usize = 50;

pub fn routes() -> Routes {
    Routes::default().serve(curves).serve(events)
}

async fn curves(app: App, ShowDeviceCurves { site, name }: ShowDeviceCurves) -> Result<Read<DeviceCurves>, ApiError> {
    let device = require_device(&app, &site, &name)?;
    let (node, profile) = {
        let state = app.group.state().read();
        let attached = state.device_state(&device.id).and_then(|known| known.attached.as_ref());
        (attached.map(|at| at.node), state.profile(&device.profile).cloned())
    };
    let (mut curves, reported_by) = match node.filter(|node| app.remote_devices.nodes().contains(node)) {
        Some(node) => app.remote_devices.curves(node, &device.id).await.map_or((Vec::new(), None), |curves| (curves, Some(node))),
        None => (app.devices.telemetry.curves(&device.id), Some(app.config.node)),
    };
    for curve in &mut curves {
        let mut capabilities = profile.iter().flat_map(|profile| &profile.capabilities);
        curve.unit = capabilities.find_map(|capability| capability.state.get(&*curve.property)?.unit.as_deref().map(str::to_owned));
    }
    Ok(app.read(DeviceCurves { curves, reported_by }))
}

async fn events(
    app: App,
    principal: Principal,
    ListDeviceEvents { site, name }: ListDeviceEvents,
) -> Result<Read<Vec<DeviceEvent>>, ApiError> {
    let id = require_device(&app, &site, &name)?.id;
    let until = end_of_audit_trail(&app, &principal);
    let mut records = Vec::new();
    for group in [GroupId::of_site(&id.site()), GroupId::mesh()] {
        for subject in [id.to_string(), format!("/sites/{site}/devices/{name}")] {
            let filter =
                AuditFilter { group: Some(group.clone()), subject: Some(subject), until, limit: RECORDS_MAX, ..AuditFilter::default() };
            records.extend(app.history.audit(filter).await.map_err(ApiError::internal)?.rows);
        }
    }
    // Stable, so the records of one millisecond keep their order.
    records.sort_by_key(|record| std::cmp::Reverse(record.at));
    Ok(app.read(summarise(&records)))
}

fn text<'a>(record: &'a AuditRow, name: &str) -> Option<&'a str> {
    record.fields().get(name).and_then(Value::as_str)
}

/// A test and its result become one event, and so does an event that both groups have received.
fn summarise(records: &[AuditRow]) -> Vec<DeviceEvent> {
    let with_key = |is_wanted: fn(&str) -> bool| -> BTreeMap<&str, &AuditRow> {
        records.iter().filter(|record| is_wanted(&record.action)).filter_map(|record| Some((text(record, "key")?, record))).collect()
    };
    let (tests, ends) =
        (with_key(|action| action == AuditAction::DeviceTested.as_str()), with_key(|action| AuditCategory::Effect.contains(action)));
    let mut seen = BTreeSet::new();
    let mut events = Vec::new();
    for record in records {
        let (command, key) = (text(record, "command"), text(record, "key").unwrap_or_default());
        let (kind, name, end) = match record.known_action() {
            Some(AuditAction::EventReceived | AuditAction::EventLate) if seen.insert(text(record, "id")) => {
                ("event", text(record, "type").map(|kind| kind.trim_start_matches("spalla.").trim_start_matches("device.")), None)
            }
            Some(AuditAction::DeviceLost) => ("lost", None, None),
            Some(AuditAction::DeviceRestored) => ("restored", None, None),
            Some(AuditAction::DeviceRefused) => ("command", command, Some(record)),
            Some(AuditAction::DeviceTested) => ("test", command, ends.get(key).copied()),
            _ if AuditCategory::Effect.contains(&record.action) && command.is_some() && !tests.contains_key(key) => {
                ("command", command, Some(record))
            }
            _ => continue,
        };
        events.push(DeviceEvent {
            at: record.at.into(),
            kind: kind.into(),
            name: name.map(str::to_owned),
            result: end.map(result).or((kind == "test").then_some("waiting")).map(str::to_owned),
            problem: end.and_then(|end| text(end, "problem")).map(str::to_owned),
            index: (kind == "test").then_some(record.index),
        });
    }
    events.truncate(EVENTS_MAX);
    events
}

fn result(end: &AuditRow) -> &str {
    match end.known_action() {
        Some(AuditAction::EffectDone) if end.data.get("confirmed").and_then(Value::as_bool) == Some(false) => "unconfirmed",
        Some(AuditAction::EffectDone) => text(end, "status").unwrap_or("ended"),
        _ => end.action.rsplit('.').next().unwrap_or_default(),
    }
}
