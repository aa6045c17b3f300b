//! Ways round approvals that change no rule, or that take several steps.

use super::equipment;
use super::tests::{APPROVAL, building, checked, declaring, delete, deploy, read};
use crate::Command;
use crate::command::{ChangeCommand, WorkItemAction};
use crate::declare::change_control::required_approvals;
use crate::declare::proposal::check_current;
use crate::declare::validation;
use crate::state::pending_change::Change;
use crate::tests::harness::Harness;
use spalla_shared::id::Actor;
use spalla_shared::resource::policy::PolicyMode;
use spalla_shared::resource::{ResourceKey, ResourceKind};

const FOUR_EYES: &str = "{ kind: policy, name: four-eyes, mode: enforce, applies_to: { actions: [ change ], changes: [ permissions ] }, \
                         require: { approval: { by: [ 'role:operator' ] } } }";
const KEYPAD: &str = "{ kind: device, id: leeds/keypad, profile: reader, opens: leeds/server, requires_pin: true }";

fn protected_building() -> Harness {
    let mut mesh = building(&[]);
    deploy(&mut mesh, &[APPROVAL, FOUR_EYES, KEYPAD].join("\n"));
    mesh
}

fn approvers(mesh: &Harness, change: &Change) -> String {
    let approvals = required_approvals(&mesh.state, change, PolicyMode::Enforce);
    approvals.iter().map(|needed| needed.to.trim_start_matches("role:")).collect::<Vec<_>>().join(" ")
}

fn propose(mesh: &mut Harness, change: Change) {
    let approvals = required_approvals(&mesh.state, &change, PolicyMode::Enforce);
    let proposal = ChangeCommand::Propose { change, checked: checked(mesh), by: "user:olga".into(), reason: "".into(), approvals };
    mesh.apply(Command::Change(proposal)).reply.unwrap();
}

#[test]
fn readers_and_areas_that_admit_more_need_the_approvals_of_their_doors() {
    let mut mesh = protected_building();
    // No rule names this area.
    deploy(&mut mesh, &APPROVAL.replace("areas: [ server-room ]", "areas: [ server-room* ]"));
    deploy(&mut mesh, "{ kind: device, id: leeds/rack, profile: door }\n{ kind: area, name: server-room-2, doors: [ leeds/rack ] }");
    let reader = |name: &str, keys: &str| declaring(&format!("{{ kind: device, id: leeds/{name}, profile: reader, {keys} }}"));
    let deleting = |kind, name: &str| Change::Deletion(ResourceKey::new(kind, name));
    let (both, format) = ("operator security", "card_format: { encoding: wiegand-26 }");
    for (change, expected) in [
        (reader("keypad", "opens: leeds/server, requires_pin: true, title: Keypad"), ""),
        (reader("keypad", "opens: leeds/server"), both),
        (reader("keypad", "requires_pin: true"), both),
        (deleting(ResourceKind::Device, "leeds/keypad"), both),
        (reader("second", "opens: leeds/server"), both),
        (reader("second", "opens: leeds/server, requires_pin: true"), both),
        (reader("reader", "opens: leeds/server"), both),
        (reader("keypad", &format!("opens: leeds/server, requires_pin: true, {format}")), both),
        (reader("keypad", "opens: leeds/server, requires_pin: true, direction: out"), both),
        (declaring("{ kind: device, id: leeds/server, profile: door, direction: out }"), both),
        (declaring(&format!("{{ kind: site, name: leeds, time_zone: Europe/London, {format} }}")), both),
        (reader("reader", "opens: leeds/front, requires_pin: true"), ""),
        (reader("reader", &format!("opens: leeds/front, {format}")), "operator"),
        (reader("second", "opens: leeds/front"), "operator"),
        (reader("second", "opens: leeds/front, direction: out"), "operator"),
        (deleting(ResourceKind::Device, "leeds/reader"), ""),
        // The next change could name the door itself.
        (declaring("{ kind: area, name: server-room-2, doors: [ leeds/front ] }"), both),
        (deleting(ResourceKind::Area, "server-room-2"), both),
    ] {
        assert_eq!(approvers(&mesh, &change), expected, "{change:?}");
    }
    assert_eq!(equipment::removed_keys(&mesh.state, &read(KEYPAD)), [""; 0]);
    let findings = equipment::removed_keys(&mesh.state, &read(&KEYPAD.replace(", requires_pin: true", "")));
    assert!(matches!(&findings[..], [one] if one.contains("leeds/keypad: this declaration removes `requires_pin`")), "{findings:?}");
}

#[test]
fn readers_areas_and_unlock_times_are_held_without_any_rule() {
    let mut mesh = protected_building();
    for rule in ["staff", "servers", "ban"] {
        delete(&mut mesh, ResourceKind::AccessRule, rule).unwrap();
    }
    let lock = spalla_shared::resource::read(include_str!("../../../../../config/profiles/room-lock.yaml")).unwrap();
    let door = read("{ kind: device, id: leeds/front, profile: room-lock, unlock: { schedule: office } }");
    mesh.apply(validation::deploy(&mesh.state, [lock, door].concat(), Actor::system()).unwrap()).reply.unwrap();
    for (change, expected) in [
        ("{ kind: device, id: leeds/exit, profile: reader, opens: leeds/front, direction: out }", "operator"),
        ("{ kind: area, name: server-room, doors: [ leeds/front ] }", "operator security"),
        ("{ kind: device, id: leeds/keypad, profile: reader, opens: leeds/server }", "operator security"),
        ("{ kind: site, name: leeds, time_zone: Europe/London, title: Leeds }", ""),
        ("{ kind: site, name: leeds, time_zone: Asia/Kolkata }", "operator"),
        ("{ kind: site, name: leeds, time_zone: Europe/London, holiday_calendar: '' }", "operator"),
        ("{ kind: holiday-calendar, name: england, holidays: [ { date: '07-01' } ] }", "operator"),
    ] {
        assert_eq!(approvers(&mesh, &declaring(change)), expected, "{change}");
    }
}

#[test]
fn a_change_that_has_come_to_open_a_protected_door_while_it_waited_cannot_be_approved() {
    let mut mesh = protected_building();
    deploy(&mut mesh, "{ kind: area, name: lobby, doors: [ leeds/front ] }");
    propose(&mut mesh, declaring("{ kind: access-rule, name: late, people: [ ben ], areas: [ lobby ] }"));
    let check = |mesh: &Harness| check_current(&mesh.state, mesh.state.pending_changes.values().next().unwrap());
    assert_eq!(check(&mesh), Ok(()));
    let wider = "{ kind: area, name: lobby, doors: [ leeds/front, leeds/server ] }";
    assert_eq!(approvers(&mesh, &declaring(wider)), "operator security");
    deploy(&mut mesh, wider);
    assert_eq!(&*check(&mesh).unwrap_err().code, "conflict");
}

#[test]
fn a_rule_whose_group_or_department_has_grown_while_it_waited_cannot_be_approved() {
    for (whom, joining) in [("groups: [ guests ]", "access_groups: [ guests ]"), ("departments: [ Guests ]", "department: guests")] {
        let mut mesh = protected_building();
        deploy(&mut mesh, &format!("{{ kind: access-group, name: guests }}\n{{ kind: person, id: cem, {joining} }}"));
        propose(&mut mesh, declaring(&format!("{{ kind: access-rule, name: late, {whom}, doors: [ leeds/server ] }}")));
        let check = |mesh: &Harness| check_current(&mesh.state, mesh.state.pending_changes.values().next().unwrap());
        deploy(&mut mesh, "{ kind: person, id: cem, active: false }");
        assert_eq!(check(&mesh), Ok(()), "{whom}");
        deploy(&mut mesh, &format!("{{ kind: person, id: dora, {joining} }}"));
        assert_eq!(&*check(&mesh).unwrap_err().code, "conflict", "{whom}");
    }
}

#[test]
fn those_who_have_the_role_only_in_the_building_of_the_door_are_asked() {
    let mut mesh = building(&[]);
    deploy(&mut mesh, &format!("{APPROVAL}\n{{ kind: person, id: selma, roles: [ security@leeds ] }}"));
    propose(&mut mesh, declaring(KEYPAD));
    let id = mesh.state.work_items.keys().next().unwrap().clone();
    let action = WorkItemAction::DecideChange { choice: "approve".into(), comment: None, checked: checked(&mesh) };
    mesh.apply(Command::WorkItem { id, action, by: Actor::user("selma"), key: "1".into() }).reply.unwrap();
    assert!(mesh.state.pending_changes.is_empty());
}

#[test]
fn no_one_approves_their_own_card_and_a_deleted_person_leaves_none_waiting() {
    for card in ["{ kind: badge, holder: selma, card: '4711' }", "{ kind: person, id: selma, roles: [ security ], cards: [ '4711' ] }"] {
        let mut mesh = building(&[]);
        deploy(&mut mesh, &format!("{APPROVAL}\n{{ kind: person, id: selma, roles: [ security ], access_groups: [ admins ] }}"));
        propose(&mut mesh, declaring(card));
        let id = mesh.state.work_items.keys().next().unwrap().clone();
        let action = WorkItemAction::DecideChange { choice: "approve".into(), comment: None, checked: checked(&mesh) };
        let refused = mesh.apply(Command::WorkItem { id, action, by: Actor::user("selma"), key: "1".into() }).reply.unwrap_err();
        assert!(refused.message.contains("whoever gets access"), "{card}: {refused}");
    }
    let mut mesh = protected_building();
    propose(&mut mesh, declaring("{ kind: badge, holder: ben, card: '4711' }"));
    delete(&mut mesh, ResourceKind::Person, "ben").unwrap();
    assert!(mesh.state.pending_changes.is_empty() && mesh.state.work_items.is_empty());
}
