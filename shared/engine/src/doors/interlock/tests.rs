//! Two doors of an interlock are never open or unlocked at once, even if contacts fail or a site is cut off.

use super::*;
use crate::core::effect_lifecycle::{handle_attempt, handle_outcome};
use crate::doors::control::PRESENTED_EVENT;
use crate::events::doors::handle_device_event;
use crate::fixture::{add_credentials_for_door_1, audit_actions, call, call_from, event, outcome_text, test_state};
use crate::state::effect::Outcome;
use crate::state::index::Index;
use spalla_shared::id::NodeId;

const NOW: Timestamp = Timestamp(1_000_000);
const WAITS: &str = "waits for effect";

/// A mantrap with `hq/door-1` and `hq/door-2`, each with its own contact.
fn mantrap() -> State {
    let mut state = test_state();
    let area = Area { name: "trap".into(), doors: vec!["hq/door-1".into(), "hq/door-2".into()], interlock: true, ..Area::default() };
    state.areas.insert(area.name.clone(), area);
    state
}

fn report(context: &mut ApplyContext, door: &str, is_open: bool) {
    let data = format!(r#"{{"property":"open","value":{is_open}}}"#);
    let event = event(CONTACT_READING, &format!("/sites/hq/devices/{door}"), context.now, &data);
    handle_device_event(context, &event, false, None);
}

fn unlock(context: &mut ApplyContext, flow: &str, instance: &str, door: &str, command: &str) -> String {
    outcome_text(call_from(context, flow, instance, "device.command", &format!(r#"{{"target":"hq/{door}","command":"{command}"}}"#)))
}

#[test]
fn door_of_an_interlock_opens_only_while_all_others_are_surely_closed() {
    let mut state = mantrap();
    let mut context = ApplyContext::new(&mut state, 1, NOW);
    assert_eq!(unlock(&mut context, "visit", "a", "door-1", "unlock"), "refused", "the other contact has never reported");
    report(&mut context, "door-2", true);
    assert_eq!(unlock(&mut context, "visit", "a", "door-1", "unlock"), "refused");
    report(&mut context, "door-2", false);
    report(&mut context, "door-1", false);
    assert_eq!(unlock(&mut context, "visit", "a", "door-1", "unlock"), WAITS);
    assert_eq!(unlock(&mut context, "visit", "b", "door-2", "unlock"), "refused", "door-1 is unlocked");
    assert_eq!(unlock(&mut context, "visit", "c", "door-1", "unlock"), WAITS, "the open door can be opened again");
    // The time of the opening is over, but the person keeps the door open.
    context.now = NOW.plus(6_001);
    report(&mut context, "door-1", true);
    assert_eq!(unlock(&mut context, "visit", "d", "door-2", "unlock"), "refused");
    report(&mut context, "door-1", false);
    assert_eq!(unlock(&mut context, "visit", "d", "door-2", "unlock"), WAITS);
    context.now = NOW.plus(STALE_AFTER_DEFAULT_MS + 10_000);
    assert_eq!(unlock(&mut context, "visit", "e", "door-1", "unlock"), "refused", "the last report is too old");
    report(&mut context, "door-2", false);
    context.state.devices.get_mut(&DeviceId::new("hq/door-2")).unwrap().attached = None;
    assert_eq!(unlock(&mut context, "visit", "e", "door-1", "unlock"), "refused", "the contact is offline");
}

#[test]
fn fire_release_opens_all_doors_of_an_interlock_until_they_are_locked_again() {
    let mut state = mantrap();
    let mut context = ApplyContext::new(&mut state, 1, NOW);
    for door in ["door-1", "door-2"] {
        assert_eq!(unlock(&mut context, "fire", "fire", door, "stayOpen"), WAITS);
        report(&mut context, door, false);
    }
    let released: Vec<_> = context.effects.iter().map(|effect| effect.id).collect();
    let finish = |context: &mut ApplyContext, effect| {
        handle_attempt(context, effect, NodeId(1)).unwrap();
        handle_outcome(context, effect, &Outcome::Done { output: Value::Null }, NodeId(1)).unwrap();
    };
    released.into_iter().for_each(|effect| finish(&mut context, effect));
    context.now = NOW.plus(60_000);
    assert_eq!(unlock(&mut context, "visit", "a", "door-1", "unlock"), "refused", "door-2 is still released");
    assert_eq!(unlock(&mut context, "fire", "fire", "door-2", "resume"), WAITS);
    assert_eq!(unlock(&mut context, "visit", "a", "door-1", "unlock"), "refused", "door-2 has not confirmed that it is locked");
    let resumed = context.effects.last().unwrap().id;
    finish(&mut context, resumed);
    assert_eq!(unlock(&mut context, "visit", "a", "door-1", "unlock"), WAITS);
}

#[test]
fn interlock_refuses_neither_an_evacuation_nor_emergency_credentials() {
    let mut state = mantrap();
    add_credentials_for_door_1(&mut state, NOW.plus(60_000));
    state.index = Index::build(&state);
    let mut context = ApplyContext::new(&mut state, 1, NOW);
    report(&mut context, "door-2", true);
    let mut present = |credential: &str| {
        let data = format!(r#"{{"credentialId":"{credential}","verified":true}}"#);
        handle_device_event(&mut context, &event(PRESENTED_EVENT, "/sites/hq/devices/reader", NOW, &data), false, None);
        audit_actions(&context).split_off(context.records.len() - 2)
    };
    assert_eq!(present("visitor"), ["device.refused hq/door-1", "access.denied hq/door-1"]);
    assert_eq!(present("fire-brigade"), ["device.interlock-overridden hq/door-1", "access.granted hq/door-1"]);
    assert_eq!(unlock(&mut context, "visit", "a", "door-1", "stayOpen"), "refused");
    assert_eq!(unlock(&mut context, "visit", "a", "door-1", "release"), WAITS, "also from a flow without life-safety priority");
}

#[test]
fn opening_that_was_never_sent_does_not_block_the_other_door() {
    let mut state = mantrap();
    let mut context = ApplyContext::new(&mut state, 1, NOW);
    ["door-1", "door-2"].iter().for_each(|door| report(&mut context, door, false));
    assert_eq!(unlock(&mut context, "visit", "a", "door-1", "unlock"), WAITS);
    let effect = context.effects.last().unwrap().id;
    crate::core::effect_lifecycle::fail_offline(&mut context, effect);
    assert_eq!(unlock(&mut context, "visit", "b", "door-2", "unlock"), WAITS);
}

#[test]
fn interlock_holds_while_a_site_decides_on_its_own() {
    let mut mesh = mantrap();
    let mut context = ApplyContext::new(&mut mesh, 1, NOW);
    ["door-1", "door-2"].iter().for_each(|door| report(&mut context, door, false));
    let doors = |mesh: &State| other_doors(mesh, &"hq/door-1".into());
    let mut site = State { group: spalla_shared::id::GroupId::of_site(&"hq".into()), ..mantrap() };
    let door = DeviceId::new("hq/door-1");
    assert!(conflict(&site, NOW, &door, None).is_some(), "a flow of the site does not know the other doors");
    assert_eq!(conflict(&site, NOW, &door, Some(&doors(context.state))), None);
    // The mesh has just unlocked the other door, or its own contact reported later that it is open.
    assert_eq!(unlock(&mut context, "visit", "a", "door-2", "unlock"), WAITS);
    assert!(conflict(&site, NOW, &door, Some(&doors(context.state))).is_some());
    let later = NOW.plus(10_000);
    assert_eq!(conflict(&site, later, &door, Some(&doors(context.state))), None);
    report(&mut ApplyContext::new(&mut site, 1, later), "door-2", true);
    assert!(conflict(&site, later, &door, Some(&doors(context.state))).is_some());
    // The mesh opens nothing while it cannot reach the site, nor right after the site opened doors on its own.
    context.now = later;
    context.state.anti_passback.unreachable_sites.insert("hq".into());
    assert!(conflict(context.state, later, &door, None).is_some());
    context.state.anti_passback.unreachable_sites.clear();
    site_caught_up(&mut context, &"hq".into());
    assert!(conflict(context.state, later, &door, None).is_some());
    assert_eq!(conflict(context.state, later.plus(6_001), &door, None), None);
}

#[test]
fn only_reports_that_change_or_confirm_a_contact_are_committed() {
    let mut state = mantrap();
    let reading = |at: u64, door: &str, value: bool| {
        event(CONTACT_READING, &format!("/sites/hq/devices/{door}"), NOW.plus(at), &format!(r#"{{"value":{value}}}"#))
    };
    assert!(needs_event(&state, &reading(0, "door-1", false)));
    assert!(!needs_event(&state, &reading(0, "door-3", false)), "no interlock depends on it");
    record_contact(&mut ApplyContext::new(&mut state, 1, NOW), &reading(0, "door-1", false));
    assert!(!needs_event(&state, &reading(1_000, "door-1", false)));
    assert!(needs_event(&state, &reading(1_000, "door-1", true)));
    assert!(needs_event(&state, &reading(STALE_AFTER_DEFAULT_MS / 2, "door-1", false)));
    assert_eq!(
        outcome_text(call(&mut ApplyContext::new(&mut state, 2, NOW), "i", "device.command", r#"{"target":"hq/door-3","command":"lock"}"#)),
        WAITS
    );
}
