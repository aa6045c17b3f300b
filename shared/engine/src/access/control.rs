//! Access control: decides whether a door opens when a credential is presented, and records the decision in the audit trail.
//!
//! ```text
//! device event -> alarm:                queued for the cloud
//!              -> passage:              presence of people, anti-passback
//!              -> credential presented: decision -> device command to the door, audit record, event for flows
//!              -> decision of a door controller: presence of people, audit record
//! ```
//! Decisions use replicated credentials and grants only. A presentation that arrives late never opens a door.

use super::interlock;
use super::presence::{self, EntryCheck};
use super::visit::doors::{self as visit_doors, PassRule};
use crate::command::AccessSnapshot;
use crate::context::ApplyContext;
use crate::flows::function::CallOutcome;
use crate::flows::function::device::{self, DeviceCommand};
use crate::mesh::relay;
use crate::state::State;
use crate::state::credential::Credential;
use crate::state::effect::Owner;
use crate::state::precedence::{self, CommandRequest, Mode, Priority};
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::device::{Bound, CommandClass, Profile};
use spalla_shared::event::{DENIED_EVENT, DEVICE_EVENTS, Event, GRANTED_EVENT};
use spalla_shared::id::{Actor, CredentialId, DeviceId, GrantId, GroupId};
use spalla_shared::semantics::EMERGENCIES;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

pub const PRESENTED_EVENT: &str = "spalla.device.presented";
pub const PASSED_EVENT: &str = "spalla.device.passed";
/// A controller or lock that decides by itself let a person in (or out).
pub const ADMITTED_EVENT: &str = "spalla.device.admitted";
/// A controller or lock refused a card or a code.
pub const REFUSED_EVENT: &str = "spalla.device.refused";

/// A presentation whose time differs more than this from the log's time opens no door: the person has probably left, or a clock is wrong.
pub const PRESENTATION_AGE_MAX_MS: u64 = 10_000;
/// Preferred opening commands of a door, in this order.
const PREFERRED_OPENING_COMMANDS: [&str; 2] = ["open", "unlock"];

/// How this group handles a device event in access control. Exactly one group decides access: the site group for the credentials that it
/// has issued and while the mesh group is unreachable, else the mesh group.
#[derive(Clone, Copy, Debug)]
pub enum DoorHandling<'a> {
    /// Decide access. A site group gets the mesh group's data on the credential with the event.
    Decide(Option<&'a AccessSnapshot>),
    /// Only record what the door reports: the site group has decided access already.
    RecordReport,
    /// Do nothing: another group handles the event.
    Ignore,
}

/// Handles a device event: queues alarms for the cloud, records passages, and decides access when a credential is presented.
pub fn handle_device_event(context: &mut ApplyContext, event: &Event, historical: bool, snapshot: Option<&AccessSnapshot>) {
    if is_alarm(context.state, event) {
        context.send_to_cloud(OutboxClass::Alarm, event.clone());
    }
    match &*event.kind {
        PRESENTED_EVENT => handle_presentation(context, event, historical, snapshot),
        _ => record_report(context, event, snapshot.and_then(|snapshot| snapshot.credential.as_ref())),
    }
}

/// Records what a door reports: who went through it, whom its controller admitted or refused. `credential`: the credential that the event
/// names, if another group sent it along.
pub(crate) fn record_report(context: &mut ApplyContext, event: &Event, credential: Option<&Credential>) {
    interlock::record_contact(context, event);
    if matches!(&*event.kind, PASSED_EVENT | ADMITTED_EVENT) {
        presence::record_passage(context, event, credential);
        record_visitor_passage(context, event, event.time.min(context.now));
    }
    let action = match &*event.kind {
        ADMITTED_EVENT => "access.admitted",
        REFUSED_EVENT => "access.refused",
        _ => return,
    };
    let Some(reader) = event.source_device() else { return };
    let door = context.state.devices.get(&reader).and_then(|known| known.device.opens.clone()).unwrap_or_else(|| reader.clone());
    let person = presence::person(context, &event.data, credential).map_or(Value::Null, Value::String);
    let reported = ["method", "reason", "direction"].map(|key| (key, event.data.get(key).cloned().unwrap_or_default()));
    let fields = [("person", person), ("reader", Value::from(reader.as_str())), ("at", Value::from(event.time.to_rfc3339()))];
    let data = Value::object(fields.into_iter().chain(reported.into_iter().filter(|(_, value)| value.as_str().is_some())));
    context.audit(Actor::device(&reader), action, door.as_str(), data);
}

/// Tells the register of visits that the holder of the credential in the event has passed its door.
fn record_visitor_passage(context: &mut ApplyContext, event: &Event, at: Timestamp) {
    let Some(credential) = event.data.get("credentialId").and_then(Value::as_str) else { return };
    let Some((device, enters)) = event.source_device().zip(presence::is_entry(context.state, event)) else { return };
    let door = context.state.devices.get(&device).and_then(|known| known.device.opens.clone()).unwrap_or(device);
    visit_doors::record_passage(context, &CredentialId::new(credential), &door, enters, at);
}

/// Repeats a decision of a site group in the audit trail of the mesh group. Flows can emit events of the same type, but no `reader` sends them.
pub(crate) fn record_decision_of_site(context: &mut ApplyContext, site: &GroupId, event: &Event) {
    let reader = event.source_device().filter(|reader| Some(reader.site()) == site.site());
    let (Some(reader), Some(door), Some(fields)) = (reader, &event.subject, event.data.as_object()) else { return };
    let mut fields = fields.clone();
    fields.insert("decidedBy".into(), Value::from(site.as_str()));
    let action = if &*event.kind == GRANTED_EVENT { "access.granted" } else { "access.denied" };
    context.audit(Actor::device(&reader), action, door, Value::Object(Arc::new(fields)));
}

/// Whether access control needs the event. It must then be in the log even if no flow listens to it.
pub fn needs_event(state: &State, event: &Event) -> bool {
    matches!(&*event.kind, PRESENTED_EVENT | PASSED_EVENT | ADMITTED_EVENT | REFUSED_EVENT)
        || is_alarm(state, event)
        || interlock::needs_event(state, event)
}

fn is_alarm(state: &State, event: &Event) -> bool {
    let Some(name) = event.kind.strip_prefix(DEVICE_EVENTS) else { return false };
    let device = event.source_device().and_then(|device| state.devices.get(&device));
    let profile = device.and_then(|device| state.profiles.get(&device.device.profile));
    profile.is_some_and(|profile| profile.is_alarm(name))
}

fn handle_presentation(context: &mut ApplyContext, event: &Event, historical: bool, snapshot: Option<&AccessSnapshot>) {
    let Some(reader) = event.source_device() else { return };
    let Some(door) = context.state.devices.get(&reader).and_then(|reader| reader.device.opens.clone()) else { return };
    let credential = CredentialId::new(event.data.get("credentialId").and_then(Value::as_str).unwrap_or_default());
    let decision = decide_access(context, event, historical, &credential, &door, snapshot).and_then(|granted| {
        let leaves = presence::is_entry(context.state, event) == Some(false);
        let until = open_door(context, &door, &credential, leaves, snapshot).map_err(|reason| AccessDenied { reason, area: None })?;
        if let Some(credential) = find_credential(context, &credential, snapshot).cloned() {
            presence::record_opening(context, event, &credential, &door, until);
        }
        Ok(granted)
    });
    // An old presentation is no news about the visitor.
    if !historical {
        visit_doors::record_decision(context, &credential, &door, decision.as_ref().err().map(|denied| denied.reason.clone()));
    }
    // The roll call must rather list one too many: an opened entrance counts at once, an exit only if nothing will report the passage.
    let is_exit = presence::is_entry(context.state, event) == Some(false);
    if decision.is_ok() && !(is_exit && presence::reports_passages(context.state, &door, &reader)) {
        record_visitor_passage(context, event, context.now);
    }
    let holder = find_credential(context, &credential, snapshot).map_or(Value::Null, |credential| Value::String(credential.holder.clone()));
    let (action, kind, detail, warning, area) = match decision {
        Ok(AccessGranted { grant, warning }) => {
            let (warning, area) = warning.unzip();
            ("access.granted", GRANTED_EVENT, ("grantId", Value::from(grant.as_str())), warning, area)
        }
        Err(AccessDenied { reason, area }) => ("access.denied", DENIED_EVENT, ("reason", Value::from(&*reason)), None, area),
    };
    let fields = [
        ("credentialId", Value::from(credential.as_str())),
        ("holder", holder),
        ("reader", Value::from(reader.as_str())),
        ("door", Value::from(door.as_str())),
        ("presentedAt", Value::from(event.time.to_rfc3339())),
        detail,
    ];
    let rule_fields = [warning.map(|warning| ("warning", Value::from(warning))), area.map(|area| ("area", Value::String(area)))];
    let data = Value::object(fields.into_iter().chain(rule_fields.into_iter().flatten()));
    context.audit(Actor::device(&reader), action, door.as_str(), data.clone());
    let decision_event = Event {
        id: context.new_id("event").into(),
        source: event.source.clone(),
        kind: kind.into(),
        subject: Some(door.as_str().into()),
        time: context.now,
        data,
        extensions: Default::default(),
    };
    relay::enqueue_event(context, &decision_event, None);
    context.events.push_back(decision_event);
}

/// A credential of this group, or of the mesh group's data that came with the event.
fn find_credential<'a>(context: &'a ApplyContext, id: &CredentialId, snapshot: Option<&'a AccessSnapshot>) -> Option<&'a Credential> {
    let from_mesh = snapshot.and_then(|snapshot| snapshot.credential.as_ref()).filter(|credential| credential.id == *id);
    context.state.credentials.get(id).or(from_mesh)
}

/// The grant that opens the door. `warning`: an anti-passback warning and its area.
struct AccessGranted {
    grant: GrantId,
    warning: Option<(&'static str, Arc<str>)>,
}

/// The reason why the door stays closed. `area`: the area whose anti-passback rule denied access.
struct AccessDenied {
    reason: Arc<str>,
    area: Option<Arc<str>>,
}

impl From<&str> for AccessDenied {
    fn from(reason: &str) -> Self {
        Self { reason: reason.into(), area: None }
    }
}

/// Checks the presentation, the credential, its grants and the anti-passback rules, in this order.
fn decide_access(
    context: &ApplyContext,
    event: &Event,
    historical: bool,
    credential: &CredentialId,
    door: &DeviceId,
    snapshot: Option<&AccessSnapshot>,
) -> Result<AccessGranted, AccessDenied> {
    let now = context.now;
    if historical {
        return Err("historical".into());
    }
    if now.since(event.time) > PRESENTATION_AGE_MAX_MS {
        return Err("too-old".into());
    }
    if event.time.since(now) > PRESENTATION_AGE_MAX_MS {
        return Err("time-in-future".into());
    }
    let leaves = presence::is_entry(context.state, event) == Some(false);
    let pass_rule = visit_doors::pass_rule(context.state, now, credential, door, leaves);
    // A gateway names a credential only if its token is genuine, and also if the times in the token are over. For a pass the times of its visit
    // count, which may have been moved since.
    if event.data.get("verified").and_then(Value::as_bool) != Some(true) && pass_rule.is_none() {
        return Err("unverified".into());
    }
    let Some(credential) = find_credential(context, credential, snapshot) else { return Err("unknown-credential".into()) };
    if credential.revoked_at.is_some() {
        return Err("revoked".into());
    }
    if pass_rule == Some(PassRule::LetOut) {
        return Ok(AccessGranted { grant: GrantId::new("exit"), warning: None });
    }
    if now < credential.valid_from {
        return Err("not-yet-valid".into());
    }
    if credential.valid_until <= now {
        return Err("expired".into());
    }
    // The building itself ends the pass of a visitor, so that needs no news from the mesh.
    let is_offline = snapshot.is_some_and(|snapshot| !snapshot.is_connected) && pass_rule.is_none();
    if is_offline && offline_lease_expired(context) && !credential.is_emergency() {
        return Err("offline-lease-expired".into());
    }
    let covers = |doors: &[DeviceId]| doors.contains(door);
    let mesh_grants = snapshot.into_iter().flat_map(|snapshot| &snapshot.grants).filter(|grant| grant.credential == credential.id);
    let grants = context.state.grants_for(&credential.id).chain(mesh_grants);
    // A grant for an area covers the area's current doors, not those at the time of the grant.
    let mut covering = grants
        .filter(|grant| match grant.area.as_ref().and_then(|area| context.state.areas.get(area)) {
            Some(area) => covers(&area.doors),
            None => covers(&grant.doors),
        })
        .peekable();
    if covering.peek().is_none() {
        return Err("no-grant".into());
    }
    let active = covering.find(|grant| grant.from <= now && now < grant.until);
    let active = active.filter(|_| pass_rule != Some(PassRule::OutsideHours));
    let Some(grant) = active.map(|grant| grant.id.clone()) else { return Err("outside-grant-time".into()) };
    match presence::check_entry(context, event, credential, door, snapshot.map(|snapshot| &*snapshot.areas)) {
        EntryCheck::Allowed => Ok(AccessGranted { grant, warning: None }),
        EntryCheck::Warned(warning, area) => Ok(AccessGranted { grant, warning: Some((warning, area)) }),
        EntryCheck::Denied(reason, area) => Err(AccessDenied { reason: reason.into(), area: Some(area) }),
    }
}

/// Whether the mesh group has been unreachable for longer than the offline lease.
fn offline_lease_expired(context: &ApplyContext) -> bool {
    let mirror = context.state.mesh_mirror.as_ref();
    mirror.is_none_or(|mirror| mirror.last_contact_at.is_none_or(|at| context.now.since(at) > mirror.lease_ms))
}

/// Opens the door for one passage. Returns when it is closed again at the latest. `leaves`: the person goes out, which no lockdown prevents.
fn open_door(
    context: &mut ApplyContext,
    door: &DeviceId,
    credential: &CredentialId,
    leaves: bool,
    snapshot: Option<&AccessSnapshot>,
) -> Result<Timestamp, Arc<str>> {
    let (semantics, known) = (context.state.semantics, find_credential(context, credential, snapshot));
    let is_emergency = known.is_some_and(Credential::is_emergency);
    let is_interlocked = |holds: &precedence::Holds| holds.get(&Priority::Interlock).is_some_and(|hold| hold.mode == Mode::Shut);
    let own_holds = context.state.device_commands.holds.get(door);
    let interlocked = own_holds.is_some_and(is_interlocked) || snapshot.is_some_and(|snapshot| is_interlocked(&snapshot.holds));
    let of_direction = if leaves && !interlocked && semantics >= EMERGENCIES { Priority::Lockdown } else { Priority::Grant };
    let priority = known.map_or(Priority::Grant, |known| known.priority(semantics)).max(of_direction);
    let Some(door_state) = context.state.devices.get(door) else { return Err("unknown-door".into()) };
    let command = context.state.profiles.get(&door_state.device.profile).and_then(|profile| opening_command(profile));
    let Some((command, opening_ms)) = command else { return Err("no-opening-command".into()) };
    let request = CommandRequest { command: &command, mode: Some(Mode::Open), priority, flow: None };
    if snapshot.is_some_and(|snapshot| precedence::refusal(&snapshot.holds, &request).is_some()) {
        return Err("refused".into());
    }
    if let Some(reason) = interlock::conflict(context.state, context.now, door, snapshot.map(|snapshot| &*snapshot.interlocked)) {
        let action = if is_emergency { "device.interlock-overridden" } else { "device.refused" };
        context.audit(Actor::device(door), action, door.as_str(), Value::object([("interlock", Value::from(reason))]));
        if !is_emergency {
            return Err("interlock".into());
        }
    }
    let command = DeviceCommand {
        name: command,
        args: Value::object([("credentialId", Value::from(credential.as_str()))]),
        priority,
        by: Actor::device(door),
        flow: None,
        dedupe: None,
        request_id: None,
        within_ms: None,
        expires_at: None,
    };
    if snapshot.is_some_and(|snapshot| device::overrides_lockdown(&snapshot.holds, priority)) {
        device::audit_override(context, door, &command);
    }
    match device::issue(context, Owner::Door { device: door.clone() }, door, &command) {
        CallOutcome::Waiting(_) | CallOutcome::Done(Ok(_)) => Ok(context.now.plus(opening_ms)),
        CallOutcome::Done(Err(problem)) => Err(problem.title),
    }
}

/// The command that opens the door for one passage, and the time within which it is executed and over. A credential never holds a door open,
/// so the device must end the opening itself.
pub fn opening_command(profile: &Profile) -> Option<(Arc<str>, u64)> {
    let momentary = || {
        profile
            .capabilities
            .iter()
            .flat_map(|capability| &capability.commands)
            .filter(|(_, command)| command.class == CommandClass::Opening && matches!(command.bound, Some(Bound::Device { .. })))
    };
    let named = PREFERRED_OPENING_COMMANDS.iter().find_map(|name| momentary().find(|(command, _)| ***command == **name));
    named.or_else(|| momentary().next()).map(|(name, command)| (name.clone(), command.opening_ms().unwrap_or_default()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{audit_actions, call, event, json, outcome_text, take_wakeups, test_state};
    use crate::flows::effect_lifecycle::handle_outcome;
    use crate::flows::function::access::handle_grant_end;
    use crate::flows::function::release_instance;
    use crate::record::RecordBody;
    use crate::state::effect::{Outcome, Request};
    use spalla_shared::id::NodeId;

    const HOUR: i64 = 3_600_000;
    const NOW: Timestamp = Timestamp(100 * HOUR);

    /// Issues a credential that is valid from 99 h to 110 h, with a grant for area `main` from 100 h to 105 h. Returns its id.
    fn issue_credential(context: &mut ApplyContext) -> String {
        let with = format!(r#"{{"holder":"vera","kind":"qr","validFrom":{},"validUntil":{}}}"#, 99 * HOUR, 110 * HOUR);
        assert_eq!(outcome_text(call(context, "i", "credential.issue", &with)), "waits for effect");
        let effect = context.effects.last().unwrap().clone();
        let Request::SignCredential { credential, .. } = effect.request else { panic!("{effect:?}") };
        let output = json(&format!(r#"{{"credentialId":"{credential}","token":"secret"}}"#));
        handle_outcome(context, effect.id, &Outcome::Done { output }, NodeId(1)).unwrap();
        assert_eq!(take_wakeups(context).len(), 1);
        let with = format!(r#"{{"credential":"{credential}","area":"main","from":{},"until":{}}}"#, NOW.millis(), 105 * HOUR);
        assert!(outcome_text(call(context, "i", "access.grant", &with)).contains("grantId"));
        credential.to_string()
    }

    /// Presents a credential. Returns the decision in the audit trail: `granted`, or the reason for the denial.
    fn present(context: &mut ApplyContext, time: Timestamp, data: &str, historical: bool) -> String {
        let presented = event(PRESENTED_EVENT, "/sites/hq/devices/reader", time, data);
        handle_device_event(context, &presented, historical, None);
        let Some(RecordBody::Audit(record)) = context.records.last().map(|record| &record.body) else { panic!("no audit record") };
        assert_eq!(&*record.subject, "hq/door-1");
        match &*record.action {
            "access.granted" => "granted".into(),
            "access.denied" => record.data.get("reason").and_then(Value::as_str).unwrap().to_owned(),
            other => panic!("{other}"),
        }
    }

    #[test]
    fn door_opens_only_for_a_valid_credential_with_a_grant() {
        let mut state = test_state();
        let mut context = ApplyContext::new(&mut state, 1, NOW);
        let id = issue_credential(&mut context);
        let good = format!(r#"{{"credentialId":"{id}","verified":true}}"#);
        let opened = context.effects.len();
        let stale = Timestamp(NOW.millis() - PRESENTATION_AGE_MAX_MS as i64 - 1);
        let ahead = NOW.plus(PRESENTATION_AGE_MAX_MS + 1);
        for (now, time, data, historical, expected) in [
            (NOW, NOW, good.as_str(), true, "historical"),
            (NOW, stale, &good, false, "too-old"),
            (NOW, ahead, &good, false, "time-in-future"),
            (NOW, NOW, &format!(r#"{{"credentialId":"{id}","verified":false}}"#), false, "unverified"),
            (NOW, NOW, r#"{"verified":true}"#, false, "unknown-credential"),
            (Timestamp(98 * HOUR), Timestamp(98 * HOUR), &good, false, "not-yet-valid"),
            (Timestamp(99 * HOUR), Timestamp(99 * HOUR), &good, false, "outside-grant-time"),
            (Timestamp(105 * HOUR), Timestamp(105 * HOUR), &good, false, "outside-grant-time"),
            (Timestamp(110 * HOUR), Timestamp(110 * HOUR), &good, false, "expired"),
        ] {
            context.now = now;
            assert_eq!(present(&mut context, time, data, historical), expected);
        }
        assert_eq!(context.effects.len(), opened, "no door was opened");
        context.now = NOW;
        assert_eq!(present(&mut context, NOW, &good, false), "granted");
        let effect = context.effects.last().unwrap();
        assert_eq!(effect.owner, Owner::Door { device: "hq/door-1".into() });
        let Request::DeviceCommand { command, args, .. } = &effect.request else { panic!("{effect:?}") };
        assert_eq!((&**command, args.to_json()), ("unlock", format!(r#"{{"credentialId":"{id}"}}"#)));
        assert_eq!(context.events.len(), 10, "each decision is an event for flows");

        context.state.areas.get_mut("main").unwrap().doors.clear();
        assert_eq!(present(&mut context, NOW, &good, false), "no-grant", "the door was removed from the area");
        context.state.areas.get_mut("main").unwrap().doors.push("hq/door-1".into());
        outcome_text(call(&mut context, "i", "device.command", r#"{"target":"hq/door-1","command":"lockdown"}"#));
        assert_eq!(present(&mut context, NOW, &good, false), "refused", "lockdown outranks a grant");
        context.state.device_commands.holds.clear();
        context.state.devices.get_mut(&DeviceId::new("hq/door-1")).unwrap().attached = None;
        context.state.device_commands.recent.clear();
        assert_eq!(present(&mut context, NOW, &good, false), "device-offline");
        outcome_text(call(&mut context, "i", "credential.revoke", &format!(r#"{{"credential":"{id}"}}"#)));
        assert_eq!(present(&mut context, NOW, &good, false), "revoked");
    }

    #[test]
    fn grant_ends_at_its_end_time_and_with_its_instance() {
        let mut state = test_state();
        let mut context = ApplyContext::new(&mut state, 1, NOW);
        let id = issue_credential(&mut context);
        let good = format!(r#"{{"credentialId":"{id}","verified":true}}"#);
        let grant = context.state.grants.keys().next().unwrap().clone();
        handle_grant_end(&mut context, &grant);
        assert_eq!(context.state.grants.len(), 1, "the end time is not reached");
        release_instance(&mut context, &"i".into());
        assert!(context.state.grants.is_empty() && context.state.timers.is_empty());
        assert_eq!(present(&mut context, NOW, &good, false), "revoked");
        let audit = audit_actions(&context).join("\n");
        assert!(!audit.contains("secret") && audit.contains(&format!("credential.revoked {id}")), "{audit}");
        let (holder, kind) = (r#"{"holder":"x","kind":"qr","validUntil":1}"#, r#"{"holder":"x","kind":"ring","validUntil":1}"#);
        for with in [holder, kind] {
            assert_eq!(outcome_text(call(&mut context, "i", "credential.issue", with)), "validation");
        }
        assert_eq!(
            outcome_text(call(&mut context, "i", "access.grant", &format!(r#"{{"credential":"{id}","area":"main"}}"#))),
            "not-found"
        );
    }

    #[test]
    fn presence_follows_the_time_of_passages_not_their_arrival() {
        let mut state = test_state();
        let mut context = ApplyContext::new(&mut state, 1, NOW);
        let pass = |context: &mut ApplyContext, at: i64, person: &str, direction: &str| {
            let data = format!(r#"{{"holder":"{person}","direction":"{direction}"}}"#);
            handle_device_event(context, &event(PASSED_EVENT, "/sites/hq/devices/reader", Timestamp(at), &data), true, None);
        };
        pass(&mut context, 10, "vera", "in");
        pass(&mut context, 11, "uwe", "in");
        pass(&mut context, 20, "vera", "out");
        pass(&mut context, 15, "vera", "in");
        let snapshot = |context: &mut ApplyContext, with: &str| outcome_text(call(context, "i", "presence.snapshot", with));
        assert_eq!(snapshot(&mut context, r#"{"site":"hq"}"#), r#"{"people":["uwe"]}"#);
        assert_eq!(snapshot(&mut context, r#"{"zone":"lobby"}"#), r#"{"people":["uwe"]}"#);
        assert_eq!(snapshot(&mut context, r#"{"site":"plant"}"#), r#"{"people":[]}"#);
        assert_eq!(snapshot(&mut context, "{}"), "validation");
    }

    #[test]
    fn alarm_is_queued_for_the_cloud() {
        let mut state = test_state();
        let mut context = ApplyContext::new(&mut state, 1, NOW);
        for kind in ["spalla.device.tamper", "spalla.device.other"] {
            handle_device_event(&mut context, &event(kind, "/sites/hq/devices/reader", NOW, "null"), false, None);
        }
        let alarms: Vec<&str> = context.state.outbox.items.iter().map(|item| &*item.event.kind).collect();
        assert_eq!(alarms, ["spalla.device.tamper"]);
    }
}
