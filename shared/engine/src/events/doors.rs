//! Passes the event of a device on to access control, the other access control systems and the register of visits.
//!
//! ```text
//! device event -> alarm:                         queued for the cloud
//!              -> presentation:                  `doors::control` decides
//!              -> passage:                       `doors::passage` records it
//!              -> decision of a door controller: the same, and an audit record
//! ```

use crate::core::context::ApplyContext;
use crate::doors::control::{
    ADMITTED_EVENT, PASSED_EVENT, PRESENTATION_AGE_MAX_MS, PRESENTED_EVENT, REFUSED_EVENT, handle_presentation, is_alarm, number_id,
};
use crate::doors::{door_control, interlock, modes, passage, presence};
use crate::provisioning::{ended_access, system};
use crate::state::access_snapshot::AccessSnapshot;
use crate::state::credential::Credential;
use crate::visits::doors as visit_doors;
use spalla_shared::audit::{AccessData, AuditAction, Who};
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::event::Event;
use spalla_shared::id::{Actor, CredentialId, GroupId};
use spalla_shared::value::Value;

/// Handles a device event: queues alarms for the cloud, records passages, and decides access when a credential is presented.
pub fn handle_device_event(context: &mut ApplyContext, event: &Event, historical: bool, snapshot: Option<&AccessSnapshot>) {
    if is_alarm(context.state, event) {
        context.send_to_cloud(OutboxClass::Alarm, event.clone());
    }
    door_control::handle_device_event(context, event, historical);
    match &*event.kind {
        PRESENTED_EVENT => handle_presentation(context, event, historical, snapshot),
        _ => {
            let named = passage::name_person(context, event);
            record_report(context, named.as_ref().unwrap_or(event), snapshot.and_then(|snapshot| snapshot.credential.as_ref()), None);
        }
    }
}

/// Records what a door reports: who went through it, whom its controller admitted or refused. `credential`: the credential that the event
/// names, if another group sent it along. `site_offset_ms`: the offset of the site group's log, if that has recorded it already.
pub(crate) fn record_report(context: &mut ApplyContext, event: &Event, credential: Option<&Credential>, site_offset_ms: Option<i64>) {
    interlock::record_contact(context, event);
    let objection = if &*event.kind == ADMITTED_EVENT { ended_access::check(context, event) } else { None };
    record_decision_of_system(context, event);
    if matches!(&*event.kind, PASSED_EVENT | ADMITTED_EVENT) {
        let time = presence::PassageTime::new(event.time, site_offset_ms.unwrap_or(0), context.now);
        passage::record_report(context, event, credential, time, site_offset_ms.is_some());
    }
    let action = match &*event.kind {
        ADMITTED_EVENT => AuditAction::AccessAdmitted,
        REFUSED_EVENT => AuditAction::AccessRefused,
        _ => return,
    };
    let Some(reader) = event.source_device() else { return };
    let door = context.state.devices.get(&reader).and_then(|known| known.device.opens.clone()).unwrap_or_else(|| reader.clone());
    let person = Who::of(presence::person(context, &event.data, credential));
    let reported = |key: &str| event.data.get(key).and_then(Value::as_str);
    let is_repeated = site_offset_ms.is_some() && context.state.rules().mesh_repeats_decisions_of_sites();
    let data = AccessData {
        person,
        reader: Some(reader.as_str().into()),
        at: Some(event.time),
        method: reported("method").map(Into::into),
        reason: objection.or(reported("reason")).map(Into::into),
        direction: reported("direction").map(Into::into),
        number_id: number_id(context.state, &reader, event),
        decided_by: is_repeated.then(|| GroupId::of_site(&reader.site()).as_str().into()),
        ..AccessData::default()
    };
    context.audit(Actor::device(&reader), action, door.as_str(), data.to_value());
    if action == AuditAction::AccessAdmitted && reported("direction") == Some("out") {
        modes::plans::record_exit(context, &door, None);
    }
}

/// Adds to a visit what another access control system has decided about its pass.
fn record_decision_of_system(context: &mut ApplyContext, event: &Event) {
    let text = |key: &str| event.data.get(key).and_then(Value::as_str);
    let denial = match &*event.kind {
        ADMITTED_EVENT => None,
        REFUSED_EVENT => Some(text("reason").unwrap_or("no-grant").into()),
        _ => return,
    };
    if context.state.rules().has_doors_of_other_systems()
        && let Some((credential, door)) = text("credentialId").zip(event.source_device())
        && system::has_door(context.state, &door)
    {
        // A clock that is seconds behind must not put the step before the check-in.
        let at = if context.now.since(event.time) > PRESENTATION_AGE_MAX_MS { event.time } else { context.now };
        visit_doors::record_decision(context, &CredentialId::new(credential), &door, denial, at);
    }
}
