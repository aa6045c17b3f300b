//! PINs by schedule, two people, duress codes, longer openings and spare cards, in buildings that decide alone.

use super::*;
use crate::declare::{gains, validation};
use crate::state::effect::Request;
use crate::state::gain::GainKind;
use crate::state::pending_change::Change;

/// The tests begin on a Monday at 09:00.
const NIGHT: &str =
    "{ kind: schedule, name: night, hours: [ { days: [ mon, tue, wed, thu, fri, sat, sun ], from: '19:00', until: '07:00' } ] }";
const BEN: &str = r#"{"card":"1003"}"#;
const SPARE: &str = r#"{"card":"7001"}"#;
const ALONE: &str = "second-person-needed";

/// Anna has the PIN `a` and the duress code `d`. Ben may enter too, and has no PIN.
fn campus(door: &str) -> Campus {
    let (pin, duress) = ("a".repeat(64), "d".repeat(64));
    Campus::new(&format!(
        "---\n{NIGHT}\n---\n{{ kind: person, id: ben, cards: [ '1003' ] }}
---\n{{ kind: access-rule, name: ben, people: [ ben ], doors: [ hq/door-1 ] }}
---\n{{ kind: badge, holder: anna@example.com, pin_hash: '{pin}', duress_hash: '{duress}' }}
---\n{{ kind: device, id: hq/door-1, profile: door, {door} }}"
    ))
}

fn pin(digit: &str) -> String {
    format!(r#"{{"pinHash":"{}"}}"#, digit.repeat(64))
}

/// For Anna, until 13:00.
fn spare(keys: &str) -> String {
    format!("{{ kind: badge, holder: anna@example.com, card: '7001', spare: true, valid_until: '2026-11-23T13:00:00Z', {keys} }}")
}

fn duress_records(campus: &Campus) -> usize {
    campus.sites[HQ].records.iter().filter(|record| matches!(record, RecordBody::Audit(record) if &*record.action == "door.duress")).count()
}

#[test]
fn a_pin_is_demanded_during_its_schedule_on_every_way_in_and_at_no_exit() {
    let mut campus = campus("demands: { card_and_pin: { schedule: night } }");
    assert_eq!([ANNA, BEN, VISITOR_PASS].map(|data| campus.present(HQ, data)), ["granted"; 3]);
    campus.advance(10 * HOUR);
    let steps = [ANNA, &pin("b"), ANNA, &pin("a"), BEN, VISITOR_PASS, ANNA_LEAVES];
    assert_eq!(
        steps.map(|data| campus.present(HQ, data)),
        ["waits", "wrong-pin", "waits", "granted", "no-pin", "pass-without-pin", "granted"]
    );
    campus.advance(12 * HOUR);
    assert_eq!(campus.present(HQ, BEN), "granted");
}

#[test]
fn a_duress_code_opens_as_the_pin_does_and_is_reported_also_at_a_paused_keypad() {
    let mut campus = campus("demands: { card_and_pin: {} }");
    assert_eq!([ANNA, &pin("a")].map(|data| campus.present(HQ, data)), ["waits", "granted"]);
    assert_eq!(duress_records(&campus), 0);
    assert_eq!([ANNA, &pin("d")].map(|data| campus.present(HQ, data)), ["waits", "granted"]);
    assert_eq!(duress_records(&campus), 1);
    let grants: Vec<&Value> = decision_data(&campus.sites[HQ]).collect();
    assert_eq!(grants[0], grants[1], "the records of both decisions are the same");
    let with_card = |digit: &str| pin(digit).replacen('{', r#"{"card":"1001","#, 1);
    (0..5).for_each(|_| _ = campus.present(HQ, &with_card("b")));
    assert_eq!(campus.present(HQ, &with_card("d")), "keypad-paused");
    assert_eq!(duress_records(&campus), 2);
}

#[test]
fn two_people_are_two_holders_with_a_right_at_the_same_time() {
    type Between = fn(&mut Campus);
    let cases: [(&str, Between, &str, &str); 8] = [
        ("two people", |_| {}, BEN, "granted"),
        ("just in time", |campus| campus.advance(SECOND_PERSON_WAIT_MS), BEN, "granted"),
        ("too late", |campus| campus.advance(SECOND_PERSON_WAIT_MS + 1), BEN, ALONE),
        ("the same card", |_| {}, ANNA, ALONE),
        ("her spare card", |campus| campus.declare(&spare("")), SPARE, ALONE),
        ("no right", |_| {}, r#"{"card":"9"}"#, "unknown-badge"),
        ("the first is blocked", |campus| campus.block(HQ, BlockTarget::person("anna@example.com")), BEN, ALONE),
        (
            "the first has lost her rule",
            |campus| campus.declare("{ kind: access-rule, name: staff, people: [ ben ], doors: [ hq/door-1 ] }"),
            BEN,
            ALONE,
        ),
    ];
    for (case, between, second, expected) in cases {
        let mut campus = campus("demands: { two_people: {} }");
        assert_eq!(campus.present(HQ, ANNA), ALONE);
        between(&mut campus);
        assert_eq!(campus.present(HQ, second), expected, "{case}");
        let has_opened = expected == "granted";
        assert_eq!(["anna@example.com", "ben"].map(|person| is_inside(&campus.sites[HQ], person)), [has_opened; 2], "{case}");
        assert_eq!(campus.present(HQ, &ANNA_LEAVES.replace("1001", "1003")), "granted", "{case}: an exit needs no one else");
        if has_opened {
            assert_eq!(campus.present(HQ, BEN), ALONE, "{case}: the next opening needs two again");
        }
    }
}

#[test]
fn the_pass_of_somebody_who_is_not_declared_is_no_second_person() {
    let mut campus = campus("demands: { two_people: {} }");
    campus.mesh.state.credentials.get_mut(&CredentialId::new("visitor")).unwrap().holder = "guest@example.com".into();
    assert_eq!([VISITOR_PASS, ANNA, VISITOR_PASS, BEN].map(|data| campus.present(HQ, data)), [ALONE, ALONE, ALONE, "granted"]);
}

#[test]
fn a_spare_card_stands_for_its_holder_and_ends_in_a_building_that_is_cut_off() {
    let mut campus = campus("demands: { card_and_pin: {} }");
    campus.declare("{ kind: badge, card: '7001', spare: true, state: expired }");
    assert_eq!(campus.present(HQ, SPARE), "unknown-badge");
    campus.declare(&spare("state: active, sites: [ hq ]"));
    campus.is_connected = false;
    assert_eq!([ANNA, SPARE, &pin("a")].map(|data| campus.present(HQ, data)), ["badge-replaced", "waits", "granted"]);
    assert!(is_inside(&campus.sites[HQ], "anna@example.com"));
    assert_eq!(campus.present(PLANT, SPARE), "spare-of-other-building");
    campus.advance(4 * HOUR);
    assert_eq!([SPARE, ANNA, &pin("a")].map(|data| campus.present(HQ, data)), ["badge-expired", "waits", "granted"]);
}

#[test]
fn anti_passback_and_the_roll_call_count_a_spare_card_and_the_own_one_as_one_person() {
    let mut campus = Campus::new("---\n{ kind: area, name: floor, doors: [ hq/door-1 ], anti_passback: { rule: hard } }");
    let pass = |campus: &mut Campus, data: &str| {
        assert_eq!(campus.present(HQ, data), "granted", "{data}");
        campus.send(HQ, "door-1", PASSED_EVENT, "{}");
        campus.advance(1_000);
        campus.relay();
        let inside = |group: &Harness| group.state.presence.iter().filter(|(_, seen)| seen.inside).map(|(id, _)| id.to_string()).collect();
        let [at_site, in_mesh]: [Vec<String>; 2] = [&campus.sites[HQ], &campus.mesh].map(inside);
        assert_eq!(at_site, in_mesh);
        at_site
    };
    assert_eq!(pass(&mut campus, ANNA), ["anna@example.com"]);
    campus.declare(&spare(""));
    assert_eq!(campus.present(HQ, SPARE), "anti-passback");
    assert!(pass(&mut campus, &ANNA_LEAVES.replace("1001", "7001")).is_empty());
    assert_eq!(pass(&mut campus, SPARE), ["anna@example.com"]);
    campus.advance(4 * HOUR);
    assert_eq!(campus.present(HQ, ANNA), "anti-passback");
    assert!(pass(&mut campus, ANNA_LEAVES).is_empty());
}

/// Ben gets an opening of ten seconds, and Anna one of three. The door may stand open for 30 seconds.
fn campus_with_long_opening() -> Campus {
    let mut campus = campus("");
    let pulse = |millis: u32| format!("{{ class: opening, bound: {{ device: {{ pulse_ms: {millis} }} }}, ack: done }}");
    let (short, long) = (pulse(3_000), pulse(10_000));
    campus.declare(&format!(
        "{{ kind: profile, name: slow, version: 1, capabilities: [ {{ id: lock, type: lock, fail_mode: secure, commands: {{ unlock: {short}, unlock-long: {long} }} }} ] }}
---\n{{ kind: access-group, name: porters }}\n---\n{{ kind: person, id: ben, cards: [ '1003' ], access_groups: [ porters ] }}
---\n{{ kind: device, id: hq/door-1, profile: slow, longer_opening_for: porters, alarms: {{ held_after_seconds: 30 }} }}"
    ));
    campus
}

#[test]
fn after_a_long_opening_the_time_until_the_alarm_held_runs_from_its_end() {
    // It includes the time that the command may take to reach the door.
    let long_ms = campus_with_long_opening().mesh.state.profile("slow").unwrap().command("unlock-long").unwrap().opening_ms().unwrap();
    for (card, due_ms) in [(ANNA, 31_000), (BEN, long_ms + 30_000)] {
        let mut campus = campus_with_long_opening();
        let has_alarm = |campus: &Campus| {
            campus.sites[HQ].records.iter().any(|record| matches!(record, RecordBody::Audit(record) if &*record.action == "door.held"))
        };
        campus.send(HQ, "door-1", "spalla.device.closed", "{}");
        campus.advance(60_000);
        assert_eq!(campus.present(HQ, card), "granted");
        campus.advance(1_000);
        campus.send(HQ, "door-1", "spalla.device.opened", "{}");
        campus.advance(due_ms - 1_001);
        assert!(!has_alarm(&campus), "{card}");
        campus.advance(1);
        assert!(has_alarm(&campus), "{card}");
    }
}

#[test]
fn members_of_a_group_get_the_long_opening() {
    let mut campus = campus_with_long_opening();
    assert_eq!([ANNA, BEN].map(|data| campus.present(HQ, data)), ["granted"; 2]);
    let requests = campus.sites[HQ].state.effects.values().map(|effect| &effect.request);
    let commands: Vec<&str> =
        requests.filter_map(|request| if let Request::DeviceCommand { command, .. } = request { Some(&**command) } else { None }).collect();
    assert_eq!(commands, ["unlock", "unlock-long"]);
}

#[test]
fn whatever_demands_less_or_adds_a_way_in_is_a_gain() {
    let campus = campus("demands: { card_and_pin: { schedule: night }, two_people: {} }");
    let door = |demands: &str| format!("{{ kind: device, id: hq/door-1, profile: door, demands: {{ {demands} }} }}");
    let other_duress =
        format!("{{ kind: badge, holder: anna@example.com, pin_hash: '{}', duress_hash: '{}' }}", "a".repeat(64), "e".repeat(64));
    for (change, expected) in [
        (door("card_and_pin: {}, two_people: {}"), None),
        (NIGHT.replace("19:00", "18:00"), None),
        (door("two_people: {}"), Some(GainKind::Demand)),
        (door("card_and_pin: { schedule: night }, two_people: { schedule: night }"), Some(GainKind::Demand)),
        (NIGHT.replace("19:00", "20:00"), Some(GainKind::Demand)),
        (spare(""), Some(GainKind::Badge)),
        (other_duress, Some(GainKind::Badge)),
    ] {
        let found = gains::of(&campus.mesh.state, &Change::Resources(resource::read(&change).unwrap()));
        assert_eq!(found.iter().map(|gain| gain.kind).collect::<Vec<_>>(), Vec::from_iter(expected), "{change}");
    }
}

#[test]
fn what_cannot_hold_is_refused() {
    let mut campus = campus("");
    campus.declare(&spare(""));
    for (resource, reason) in [
        ("{ kind: device, id: hq/reader, profile: reader, opens: hq/door-1, demands: { two_people: {} } }", "only for doors"),
        ("{ kind: device, id: hq/door-1, profile: door, demands: { two_people: { schedule: nigth } } }", "nigth"),
        ("{ kind: device, id: hq/door-1, profile: door, longer_opening_for: porters }", "no command `unlock-long`"),
        ("{ kind: badge, holder: ben, card: '7002', spare: true }", "limited time"),
        ("{ kind: badge, card: '1003', spare: true, state: expired }", "`ben` has the card"),
        (&spare("").replace("anna@example.com", "ben"), "has the card"),
        (&spare("").replace("7001", "7002"), "has a spare card already"),
    ] {
        let refused = validation::deploy(&campus.mesh.state, resource::read(resource).unwrap(), Actor::system()).unwrap_err();
        assert!(refused.message.contains(reason), "{resource}: {}", refused.message);
    }
}
