//! Credentials and grants, passages and alarms.

use super::*;
use crate::core::effect_lifecycle::handle_outcome;
use crate::events::doors::handle_device_event;
use crate::fixture::{audit_actions, call, event, json, outcome_text, take_wakeups, test_state};
use crate::functions::release_instance;
use crate::people::credentials::handle_grant_end;
use crate::record::RecordBody;
use crate::state::effect::{Outcome, Owner, Request};
use spalla_shared::id::{DeviceId, NodeId};
use spalla_shared::time::Timestamp;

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
fn a_grant_follows_its_area_but_gains_no_door_past_a_policy() {
    for (scope, expected) in [("doors: [ hq/door-1 ]", "no-grant"), ("areas: [ vault ]", "no-grant"), ("areas: [ other ]", "granted")] {
        let mut state = test_state();
        let vault = spalla_shared::resource::Area { name: "vault".into(), ..state.areas["main"].clone() };
        state.areas.get_mut("main").unwrap().doors = vec!["hq/door-2".into()];
        state.semantics = spalla_shared::semantics::GOVERNANCE;
        let mut context = ApplyContext::new(&mut state, 1, NOW);
        let shown = format!(r#"{{"credentialId":"{}","verified":true}}"#, issue_credential(&mut context));
        let policy = format!(
            "{{ kind: policy, name: p, mode: enforce, applies_to: {{ actions: [ grant ], {scope} }}, require: {{ maximum_validity: PT1H }} }}"
        );
        let Some(spalla_shared::resource::Resource::Policy(policy)) = spalla_shared::resource::read(&policy).unwrap().pop() else {
            panic!()
        };
        context.state.policies.insert("p".into(), policy.into());
        context.state.areas.insert("vault".into(), vault);
        context.state.areas.get_mut("main").unwrap().doors.push("hq/door-1".into());
        assert_eq!(present(&mut context, NOW, &shown, false), expected, "{scope}");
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
    assert_eq!(outcome_text(call(&mut context, "i", "access.grant", &format!(r#"{{"credential":"{id}","area":"main"}}"#))), "not-found");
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
