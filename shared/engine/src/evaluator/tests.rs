//! Both answers are compared with what a door decides when a card is shown to it, for a change of each kind that bears on access.

use super::past::{ACTIONS, Past};
use super::periods::Periods;
use super::preview::{self, EffectKind, Preview};
use super::readers::DoorFormats;
use crate::command::{BlockCommand, Command};
use crate::declare::{references, validation};
use crate::doors::control::PRESENTED_EVENT;
use crate::doors::restrictions;
use crate::fixture::event;
use crate::record::RecordBody;
use crate::state::block::{Block, BlockTarget};
use crate::state::pending_change::Change;
use crate::tests::harness::{Harness, START, named as named_flow};
use crate::{Entry, State};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, DeviceId, NodeId};
use spalla_shared::resource::{self, BadgeKind, Resource, ResourceKey, ResourceKind};
use spalla_shared::time::{DAY_MS, HOUR_MS, Timestamp};
use std::collections::BTreeSet;

const DOORS: [&str; 2] = ["ward", "pharmacy"];
const CARDS: [(&str, &str); 5] = [("nina", "20001"), ("nina", "20009"), ("paul", "20002"), ("tom", "20003"), ("cem", "20004")];

/// It begins on Monday, 23 November 2026, at 09:00.
const HOSPITAL: &str = "
{ kind: profile, name: door, version: 1, capabilities: [ { id: lock, type: lock, fail_mode: secure, commands: { unlock: { class: opening, ack: done, bound: { device: { pulse_ms: 3000 } } } } } ] }
{ kind: profile, name: reader, version: 1, capabilities: [ { id: reader, type: reader, events: { presented: { title: Presented } } } ] }
{ kind: holiday-calendar, name: days, holidays: [ { date: '12-25' } ] }
{ kind: site, name: hq, time_zone: UTC, holiday_calendar: days }
{ kind: device, id: hq/ward, profile: door }
{ kind: device, id: hq/pharmacy, profile: door }
{ kind: device, id: hq/ward-reader, profile: reader, opens: hq/ward }
{ kind: device, id: hq/pharmacy-reader, profile: reader, opens: hq/pharmacy }
{ kind: area, name: care, doors: [ hq/ward ] }
{ kind: schedule, name: days, hours: [ { days: [ mon, tue, wed, thu, fri ], from: '07:00', until: '19:00' } ] }
{ kind: access-group, name: pharmacists }
{ kind: person, id: nina, name: Nina Night, department: Ward, cards: [ '20001' ], certificates: { flu: '2026-11-23' } }
{ kind: person, id: paul, department: Ward, access_groups: [ pharmacists ], roles: [ guard ], cards: [ '20002' ] }
{ kind: person, id: tom }
{ kind: badge, holder: tom, card: '20003' }
{ kind: access-rule, name: nurses, departments: [ Ward ], areas: [ care ] }
{ kind: access-rule, name: drugs, groups: [ pharmacists ], doors: [ hq/pharmacy ], schedule: days }
{ kind: access-rule, name: repairs, people: [ tom ], doors: [ hq/pharmacy ] }
";

/// Each is a declaration, or `delete` with a kind and a name. The effects of all show within two days.
const CHANGES: [&str; 29] = [
    "{ kind: person, id: nina, department: Office, cards: [ '20001' ] }",
    "{ kind: person, id: nina, cards: [ '20001' ], active: false }",
    "{ kind: person, id: nina, cards: [] }",
    "{ kind: person, id: nina, cards: [ '20009' ], access_groups: [ pharmacists ] }",
    "{ kind: person, id: nina, cards: [ '20001' ], valid_until: '2026-11-23' }",
    "{ kind: person, id: cem, department: Ward, cards: [ '20004' ] }",
    "delete person tom",
    "{ kind: badge, holder: tom, card: '20003', state: lost }",
    "{ kind: badge, holder: tom, card: '20003', valid_until: '2026-11-24T00:00:00Z' }",
    "{ kind: badge, holder: nina, card: '20009', spare: true, sites: [ plant ], valid_until: '2026-11-24T00:00:00Z' }",
    "{ kind: person, id: cem, department: Ward }\n{ kind: badge, holder: cem, card: '20004', spare: true, sites: [ hq ], valid_until: '2026-11-24T00:00:00Z' }",
    "{ kind: area, name: care, doors: [ hq/pharmacy ] }",
    "{ kind: device, id: hq/ward-reader, profile: reader, opens: hq/ward, requires_pin: true }",
    "{ kind: device, id: hq/ward-reader, profile: reader, opens: hq/ward, card_format: { encoding: wiegand-26, facility: 123 } }",
    "{ kind: site, name: hq, time_zone: UTC, card_format: { encoding: wiegand-26, listed: decimal, facility: 123 } }",
    "{ kind: person, id: nina, cards: [ '20001' ], active: false }\n{ kind: person, id: paul, cards: [ '20002' ], active: false }",
    "{ kind: device, id: hq/pharmacy, profile: door, demands: { card_and_pin: { schedule: days } } }",
    "{ kind: person, id: tom, attributes: { shift: night } }\n{ kind: access-rule, name: nights, everybody: true, attributes: { shift: [ night ] }, areas: [ care ] }",
    "{ kind: person, id: paul, cards: [ '20002' ], access_groups: [] }",
    "{ kind: schedule, name: days, hours: [ { days: [ mon, tue ], from: '19:00', until: '07:00' } ] }",
    "{ kind: holiday-calendar, name: days, holidays: [ { date: '11-24' } ] }",
    "{ kind: site, name: hq, time_zone: America/Phoenix }",
    "{ kind: access-rule, name: ban, deny: true, people: [ nina ], areas: [ care ], schedule: days }",
    "{ kind: access-rule, name: nurses, departments: [ Ward ], areas: [ care ], valid_until: '2026-11-23' }",
    "delete access-rule drugs",
    "{ kind: policy, name: quiet, mode: enforce, applies_to: { actions: [ grant ], areas: [ care ] }, require: { quiet_hours: { from: '20:00', until: '06:00' } } }",
    "{ kind: policy, name: flu, mode: enforce, applies_to: { actions: [ grant ], areas: [ care ] }, require: { certificates: [ flu ] } }",
    "{ kind: policy, name: guards, mode: enforce, applies_to: { actions: [ grant ], holders: [ 'role:guard' ] }, require: { certificates: [ flu ] } }",
    "{ kind: policy, name: named, mode: enforce, applies_to: { actions: [ grant ] }, require: { condition: '${ .holder.id != \"tom\" }' } }",
];

fn read(lines: &str) -> Vec<Resource> {
    resource::read(&lines.trim().replace('\n', "\n---\n")).unwrap_or_else(|errors| panic!("{errors:?}\n{lines}"))
}

fn hospital() -> Harness {
    let mut mesh = Harness::new(&[]);
    mesh.check_replica = false;
    make(&mut mesh, HOSPITAL);
    mesh
}

fn command(state: &State, text: &str) -> (Command, Change) {
    if let Some((kind, name)) = text.strip_prefix("delete ").and_then(|rest| rest.split_once(' ')) {
        let key = ResourceKey::new(ResourceKind::parse(kind).unwrap(), name);
        return (references::deletion(state, &key, Actor::system()).unwrap(), Change::Deletion(key));
    }
    let command = validation::deploy(state, read(text), Actor::system()).unwrap_or_else(|error| panic!("{error}\n{text}"));
    let Command::Deploy { resources, .. } = command.clone() else { unreachable!() };
    (command, Change::Resources(resources))
}

fn make(mesh: &mut Harness, text: &str) {
    let (command, _) = command(&mesh.state, text);
    mesh.apply(command).reply.unwrap();
}

fn preview_of(state: &State, text: &str) -> Preview {
    preview::of_change(state, &command(state, text).1, &Actor::system(), Timestamp(START))
}

/// Who gets in with one of their cards, if nothing but time passes until then.
fn admitted(state: &State, door: &str, at: Timestamp) -> BTreeSet<&'static str> {
    let apply = |state: &mut State, command| {
        let entry = Entry { index: state.applied + 1, at, command };
        crate::apply::apply(state, &entry)
    };
    let (mut state, node) = (state.clone(), NodeId(1));
    apply(&mut state, Command::TimersDue);
    apply(&mut state, Command::NodeUp { node, site: "hq".into(), boot: 1, version: "1".into(), api: None }).reply.unwrap();
    let device = DeviceId::new(format!("hq/{door}"));
    apply(&mut state, Command::DeviceConnection { device, node, session: 1, online: true }).reply.unwrap();
    let mut people = BTreeSet::new();
    for (person, card) in CARDS {
        let shown = event(PRESENTED_EVENT, &format!("/sites/hq/devices/{door}-reader"), at, &format!(r#"{{"card":"{card}"}}"#));
        let records = apply(&mut state.clone(), Command::Event { event: shown, historical: false }).records;
        if records.iter().any(|record| matches!(&record.body, RecordBody::Audit(audit) if &*audit.action == "access.granted")) {
            people.insert(person);
        }
    }
    people
}

/// Every sixth hour of two days.
fn instants(from: Timestamp) -> impl Iterator<Item = Timestamp> {
    (0..8).map(move |step| from.plus(step * 6 * HOUR_MS + HOUR_MS / 2))
}

#[test]
fn a_preview_has_exactly_the_people_and_doors_at_which_a_card_is_decided_otherwise() {
    let before = hospital().state;
    for text in CHANGES {
        let (preview, mut mesh) = (preview_of(&before, text), hospital());
        make(&mut mesh, text);
        let mut expected = BTreeSet::new();
        for (door, at) in DOORS.into_iter().flat_map(|door| instants(Timestamp(START)).map(move |at| (door, at))) {
            let (old, new) = (admitted(&before, door, at), admitted(&mesh.state, door, at));
            let id = DeviceId::new(format!("hq/{door}"));
            let is_shown =
                |kind| preview.effects.iter().any(|one| one.kind == kind && one.when.contains(at) && one.doors.named.contains(&id));
            assert!(old.is_subset(&new) || is_shown(EffectKind::Lost), "a loss at {door}, {at}: {text}");
            assert_eq!(!new.is_subset(&old), is_shown(EffectKind::Gained), "a gain at {door}, {at}: {text}");
            assert!(old.is_empty() || new.is_empty() == is_shown(EffectKind::Closed), "closed at {door}, {at}: {text}");
            expected.extend(old.symmetric_difference(&new).map(|person| format!("{person} {id}")));
        }
        let mut named = BTreeSet::new();
        for (person, found) in &preview.people {
            let doors = [&found.gains, &found.loses, &found.retimed].into_iter().flat_map(|doors| &doors.named);
            named.extend(doors.map(|door| format!("{person} {door}")));
        }
        assert!(!expected.is_empty(), "nothing changes: {text}");
        assert_eq!(named, expected, "{text}");
        for effect in &preview.effects {
            for (person, door) in effect.people.iter().flat_map(|person| effect.doors.named.iter().map(move |door| (person, door))) {
                assert!(expected.contains(&format!("{person} {door}")), "an effect names {person} at {door}: {text}");
            }
        }
    }
}

#[test]
fn a_change_without_an_effect_has_an_empty_preview() {
    let state = hospital().state;
    for text in [
        "{ kind: access-rule, name: again, people: [ paul ], doors: [ hq/ward ], schedule: days }",
        "{ kind: person, id: nina, name: Nina Day, cards: [ '20009' ] }",
        "{ kind: policy, name: flu, mode: monitor, applies_to: { actions: [ grant ] }, require: { certificates: [ flu ] } }",
    ] {
        let preview = preview_of(&state, text);
        assert!(preview.people.is_empty() && preview.effects.is_empty(), "{text}: {preview:?}");
    }
}

#[test]
fn a_card_format_shuts_out_only_those_whose_cards_it_cannot_read() {
    let mut mesh = hospital();
    make(&mut mesh, "{ kind: person, id: nina, cards: [ '260-700116' ] }");
    make(&mut mesh, "{ kind: person, id: paul, cards: [ '260-700117', '123.4567' ] }");
    make(&mut mesh, "{ kind: person, id: cem, department: Ward, cards: [ 'staff7' ] }");
    make(&mut mesh, "{ kind: device, id: hq/ward-codes, profile: reader, opens: hq/ward }");
    let text =
        "{ kind: device, id: hq/ward-reader, profile: reader, opens: hq/ward, card_format: { encoding: wiegand-26, facility: 123 } }";
    let preview = preview_of(&mesh.state, text);
    assert_eq!(Vec::from_iter(preview.people.keys().map(|id| id.as_str())), ["nina"]);
    make(&mut mesh, text);
    let formats = DoorFormats::of(&mesh.state);
    let shut_out = |door: &str| ["nina", "paul", "cem"].map(|person| formats.shut_out(person, &DeviceId::new(door), Timestamp(START)));
    assert_eq!([shut_out("hq/ward"), shut_out("hq/pharmacy")], [[true, false, false], [false; 3]]);
}

#[test]
fn a_preview_has_the_times_at_which_a_door_is_unlocked() {
    let mut mesh = hospital();
    let ward = mesh.state.devices.get_mut(&DeviceId::new("hq/ward")).unwrap();
    ward.device.unlock = Some(resource::UnlockSchedule { schedule: "days".into(), first_person_in: None });
    let holiday = Timestamp::parse_rfc3339("2026-12-25T12:00:00Z").unwrap();
    let preview = preview_of(&mesh.state, "{ kind: site, name: hq, time_zone: UTC, holiday_calendar: '' }");
    let unlocked = preview.effects.iter().find(|effect| effect.kind == EffectKind::Unlocked).unwrap();
    assert!(preview.unlocked.total == 1 && unlocked.when.contains(holiday) && unlocked.when.iter().len() == 1, "{preview:?}");
}

/// Undoes the records since the hospital was set up. `times`: for each record, when it was written. Returns those that concern the door.
fn undo_all(past: &mut Past, records: &[RecordBody], times: &[Timestamp]) -> usize {
    let mut count = 0;
    for (record, at) in records.iter().zip(times).rev() {
        if let RecordBody::Audit(audit) = record
            && let Some(action) = AuditAction::parse(&audit.action).filter(|action| ACTIONS.contains(action))
        {
            count += usize::from(past.undo(*at, action, &audit.subject, &audit.data));
        }
    }
    count
}

/// A change in the middle of the period, a block during it, and afterwards everybody has left.
#[test]
fn who_could_enter_is_who_would_have_been_admitted() {
    let (changed_at, blocked_at) = (Timestamp(START).plus(6 * HOUR_MS), Timestamp(START).plus(DAY_MS + 12 * HOUR_MS));
    let end = Timestamp(START).plus(2 * DAY_MS);
    for text in CHANGES {
        let mut mesh = hospital();
        let first = mesh.records.len();
        let mut times = Vec::new();
        let mut states = vec![(Timestamp(START), mesh.state.clone())];
        // Each hour, so that a last day ends on time.
        for at in (1..=60).map(|hour| Timestamp(START).plus(hour * HOUR_MS)) {
            mesh.at = at;
            mesh.apply(Command::TimersDue);
            if at == changed_at {
                make(&mut mesh, text);
            } else if at == blocked_at {
                block(&mut mesh, BlockTarget::Medium(BadgeKind::Card.id("20002")));
            } else if at == end.plus(HOUR_MS) && !text.contains("card_format") {
                // A card that no one has any more counts as readable, so they stay in the cases with a format.
                make(&mut mesh, "delete person paul");
                make(&mut mesh, "{ kind: person, id: nina, active: false }");
            }
            times.resize(mesh.records.len() - first, at);
            states.push((at, mesh.state.clone()));
        }
        for door in DOORS {
            let mut past = Past::new(mesh.state.clone(), DeviceId::new(format!("hq/{door}")), Timestamp(START)..end);
            undo_all(&mut past, &mesh.records[first..], &times);
            let answer = past.finish();
            for at in instants(Timestamp(START)) {
                let (_, state) = states.iter().rfind(|(since, _)| *since <= at).unwrap();
                let could = answer.people.iter().filter(|(_, found)| found.could_enter.contains(at)).map(|(id, _)| id.as_str());
                assert_eq!(could.collect::<BTreeSet<_>>(), admitted(state, door, at), "{door}, {at}: {text}");
            }
        }
    }
}

#[test]
fn the_history_of_a_door_has_each_change_with_an_effect_on_it_and_none_of_another_door() {
    let before = hospital().state;
    let others = ["{ kind: person, id: nina, name: Nina Day, cards: [ '20001' ] }", "{ kind: area, name: store, doors: [ hq/ward ] }"];
    for text in CHANGES.into_iter().chain(others) {
        let (preview, mut mesh) = (preview_of(&before, text), hospital());
        let first = mesh.records.len();
        make(&mut mesh, text);
        for door in DOORS.map(|door| DeviceId::new(format!("hq/{door}"))) {
            let mut past = Past::new(mesh.state.clone(), door.clone(), Timestamp(START)..Timestamp(START + 1));
            let listed = undo_all(&mut past, &mesh.records[first..], &vec![Timestamp(START); mesh.records.len()]);
            let has_effect = preview.effects.iter().any(|effect| effect.doors.named.contains(&door));
            assert!(listed > 0 || !has_effect, "{door}: {text}");
            assert!(listed == 0 || !others.contains(&text), "{door}: {text}");
        }
    }
}

/// A flow can name the holder of a pass in several ways. Case by case, the pass opens the ward only without the restriction.
#[test]
fn a_restriction_of_a_person_holds_for_a_pass_under_any_of_their_names() {
    let flow = named_flow(
        "pass",
        "do: [ { issue: { call: credential.issue, with: { holder: '${ .holder }', kind: card, number: '20004', validUntil: '2026-11-30T00:00:00Z' } } }, \
               { grant: { call: access.grant, with: { credential: '${ .credentialId }', area: care } } }, { stay: { wait: P7D } } ]",
    );
    let ban = "{ kind: access-rule, name: ban, deny: true, people: [ e17 ], areas: [ care ] }";
    let policy = "{ kind: policy, name: flu, mode: enforce, applies_to: { actions: [ grant ], holders: [ 'role:guard' ] }, require: { certificates: [ flu ] } }";
    for holder in ["e17", "user:e17", "Sam@Example.com"] {
        for restriction in ["none", "block", ban, policy] {
            let mut mesh = Harness::new(&[&flow]);
            make(&mut mesh, HOSPITAL);
            make(&mut mesh, "{ kind: person, id: e17, roles: [ guard ], contact: { email: sam@example.com } }");
            match restriction {
                "none" => {}
                "block" => block(&mut mesh, BlockTarget::person("e17")),
                text => make(&mut mesh, text),
            }
            mesh.start_named("pass", &format!(r#"{{"holder":"{holder}"}}"#));
            let credential = mesh.state.credentials.keys().next().unwrap().clone();
            mesh.answer_ok(mesh.effect(), &format!(r#"{{"credentialId":"{credential}","token":"t"}}"#));
            let is_admitted = admitted(&mesh.state, "ward", mesh.at.plus(HOUR_MS)).contains("cem");
            assert_eq!(is_admitted, restriction == "none", "{holder}: {restriction}");
            let past = Past::new(mesh.state.clone(), DeviceId::new("hq/ward"), mesh.at..mesh.at.plus(HOUR_MS)).finish();
            let is_kept_out = restrictions::binding(&mesh.state, holder).iter().any(|person| past.kept_out.contains_key(&person.id));
            assert_eq!(is_kept_out, ["block", ban].contains(&restriction), "{holder}: {restriction}");
        }
    }
}

#[test]
fn a_pass_does_not_count_while_it_or_its_visitor_is_blocked() {
    let hour = |hours: u64| Timestamp(START).plus(hours * HOUR_MS);
    for target in [BlockTarget::person("visitor-7"), BlockTarget::Medium("credential-7".into())] {
        let mut mesh = hospital();
        let first = mesh.records.len();
        mesh.at = hour(2);
        block(&mut mesh, target);
        let mut times = vec![mesh.at; mesh.records.len() - first];
        let unlifted = Past::new(mesh.state.clone(), DeviceId::new("hq/ward"), hour(3)..hour(6)).finish();
        assert!(unlifted.without_blocks(Periods::of(hour(3)..hour(6)), "visitor-7", "credential-7").is_empty());

        mesh.at = hour(4);
        mesh.apply(Command::Block(BlockCommand::Lift { id: "b".into(), by: Actor::system() })).reply.unwrap();
        times.resize(mesh.records.len() - first, mesh.at);
        let mut past = Past::new(mesh.state.clone(), DeviceId::new("hq/ward"), hour(1)..hour(6));
        undo_all(&mut past, &mesh.records[first..], &times);
        let answer = past.finish();
        let valid = Periods::of(hour(1)..hour(6));
        let usable = answer.without_blocks(valid.clone(), "visitor-7", "credential-7");
        assert_eq!(Vec::from_iter(usable.iter()), [hour(1)..hour(2), hour(4)..hour(6)]);
        assert_eq!(answer.without_blocks(valid.clone(), "visitor-8", "credential-8"), valid);
    }
}

fn block(mesh: &mut Harness, target: BlockTarget) {
    let block = Block { id: "b".into(), target, reason: "stolen".into(), by: Actor::system(), at: mesh.at, site: "hq".into() };
    mesh.apply(Command::Block(BlockCommand::Add { block })).reply.unwrap();
}

#[test]
fn records_have_no_numbers_of_cards_and_no_names() {
    let mut mesh = hospital();
    make(&mut mesh, "{ kind: person, id: nina, name: Nina Day, cards: [ '7770009' ], contact: { email: nina@example.com } }");
    make(&mut mesh, "{ kind: badge, holder: nina, plate: 'B-NN 4711' }");
    make(&mut mesh, "delete person nina");
    let data =
        mesh.records.iter().filter_map(|record| if let RecordBody::Audit(audit) = record { Some(audit.data.to_json()) } else { None });
    let text: String = data.collect();
    assert!(text.contains(&*BadgeKind::Card.id("7770009")), "{text}");
    for secret in ["7770009", "\"20003\"", "Nina", "example.com", "NN"] {
        assert!(!text.contains(secret), "{secret} in {text}");
    }
}
