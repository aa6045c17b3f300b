//! One door with the ready profiles, in an area with a hard rule. Its events take the route that a gateway gives them.

mod figures;
mod ready_profiles;
mod samples;
mod wrong_clock;

use super::contact::SETTLE_MS;
use super::*;
use crate::command::{AntiPassbackCommand, Command, SiteCommand, VisitCommand};
use crate::declare::placement::missing_resources;
use crate::declare::validation;
use crate::doors::rules::unserved;
use crate::emergencies::people_inside::Known;
use crate::fixture::event;
use crate::mesh::relay_tests::GroupPair;
use crate::mesh::routing::{self, Facts, MeshView, Route, SiteView};
use crate::mesh::site_group;
use crate::record::RecordBody;
use crate::state::effect::{Outcome, Request};
use crate::state::journey::{Proof, Terms, VisitKind};
use crate::state::visit::{Booking, Visitor};
use crate::tests::harness::Harness;
use spalla_shared::id::{Actor, InstanceId, NodeId, SiteId};
use spalla_shared::problem::Problem;
use spalla_shared::resource::{self, Resource};
use spalla_shared::semantics::{DOORS, VERSION};

const SECOND: u64 = 1_000;
const HOUR: u64 = 3_600 * SECOND;
const PROFILES: [&str; 6] = [
    include_str!("../../../../../config/profiles/card-reader.yaml"),
    include_str!("../../../../../config/profiles/door-contact.yaml"),
    include_str!("../../../../../config/profiles/esp-rfid.yaml"),
    include_str!("../../../../../config/profiles/shelly-strike.yaml"),
    include_str!("../../../../../config/profiles/tasmota-strike.yaml"),
    include_str!("../../../../../config/profiles/turnstile.yaml"),
];
const READERS: &str = "
{ kind: device, id: hq/in, profile: card-reader, opens: hq/door, direction: in }
---
{ kind: device, id: hq/out, profile: card-reader, opens: hq/door, direction: out }";
const RULES: &str = "
{ kind: area, name: lab, doors: [ hq/door ], anti_passback: { rule: hard } }
---
{ kind: person, id: anna, cards: [ '1001' ] }
---
{ kind: access-rule, name: staff, everybody: true, areas: [ lab ] }";
const VISIT_FLOW: &str = "
document: { dsl: '1.0.3', namespace: test, name: receive, version: '1.0.0', metadata: { spalla/scope: site } }
do:
  - open: { call: visit.open }
  - arrival: { call: visit.wait, with: { for: [ arrival ] } }
  - admit: { call: visit.record, with: { step: admitted } }
  - pass: { call: visit.pass, with: { entrance: [ hq/door ] } }
  - stay: { call: visit.wait, with: { for: [ end ] } }
";

#[derive(Clone, Copy, Debug, PartialEq)]
enum Door {
    ContactAtInput,
    SeparateContact,
    WithoutContact,
    /// The profile has an input for a contact, which always reports a closed door.
    UnwiredInput,
    Turnstile,
    /// It decides by itself, and has a contact.
    Controller,
}

const WITH_CONTACT: [Door; 2] = [Door::ContactAtInput, Door::SeparateContact];
const ALL_DOORS: [Door; 6] =
    [Door::ContactAtInput, Door::SeparateContact, Door::WithoutContact, Door::UnwiredInput, Door::Turnstile, Door::Controller];

impl Door {
    fn declaration(self) -> String {
        let alarms = "alarms: { forced: true, held_after_seconds: 30 }";
        let keys = match self {
            Self::ContactAtInput => format!("profile: shelly-strike, {alarms}"),
            Self::SeparateContact => format!("profile: tasmota-strike, contact: hq/contact, {alarms}"),
            Self::WithoutContact => "profile: tasmota-strike".into(),
            Self::UnwiredInput => "profile: shelly-strike".into(),
            Self::Turnstile => "profile: turnstile".into(),
            Self::Controller => format!("profile: esp-rfid, parameters: {{ ip: 192.0.2.7 }}, {alarms}"),
        };
        format!("{{ kind: device, id: hq/door, {keys} }}\n---\n{{ kind: device, id: hq/contact, profile: door-contact }}")
    }

    fn contact(self) -> &'static str {
        if self == Self::SeparateContact { "contact" } else { "door" }
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Contact {
    Clean,
    Bouncing,
    Repeating,
}

const ALL_CONTACTS: [Contact; 3] = [Contact::Clean, Contact::Bouncing, Contact::Repeating];

#[derive(Clone, Copy, Debug, PartialEq)]
enum Position {
    Outside,
    Inside,
    /// Listed as inside, but admitted.
    InDoubt,
}

struct Building {
    groups: GroupPair,
    door: Door,
    contact: Contact,
    person: PersonId,
    /// The fields with which a device names the card or the pass.
    medium: String,
    is_visitor: bool,
    /// How the door answers a command.
    answer: Outcome,
    serial: u64,
}

fn declare(group: &mut Harness, resources: Vec<Resource>) {
    group.apply(validation::deploy(&group.state, resources, Actor::system()).unwrap()).reply.unwrap();
}

impl Building {
    fn new(door: Door, contact: Contact, semantics: u32) -> Self {
        let mut building =
            Self::declared(&resource::read(&PROFILES.join("\n---\n")).unwrap(), &door.declaration(), door, contact, semantics);
        if !matches!(door, Door::WithoutContact | Door::Turnstile) {
            building.report_contact(false);
        }
        building
    }

    /// `devices` declares `hq/door` and `hq/contact`. They are connected, and have reported nothing.
    fn declared(profiles: &[Resource], devices: &str, door: Door, contact: Contact, semantics: u32) -> Self {
        let mut groups = GroupPair::new(&[VISIT_FLOW.into()]);
        for group in [&mut groups.mesh, &mut groups.site] {
            group.check_replica = false;
            // Today's profiles may have keys that an older version refuses.
            declare(group, profiles.to_vec());
            group.state.semantics = semantics;
        }
        declare(&mut groups.mesh, resource::read(&[devices, READERS, RULES].join("\n---\n")).unwrap());
        let resources = missing_resources(&groups.mesh.state, &groups.site.state);
        let commands = [
            Command::NodeUp { node: NodeId(1), site: "hq".into(), boot: 1, version: "1".into(), api: None },
            Command::Site(SiteCommand::RenewOfflineLease { lease_ms: 72 * HOUR }),
            Command::Site(SiteCommand::Mirror { resources, semantics, flows: None, upto: None, deleted: Vec::new(), erasures: Vec::new() }),
        ];
        for command in commands {
            groups.site.apply(command).reply.unwrap();
        }
        let answer = Outcome::Done { output: Value::object([("status", Value::from("done"))]) };
        let medium = r#""card":"1001","holder":"anna""#.into();
        let mut building = Self { groups, door, contact, person: "anna".into(), medium, is_visitor: false, answer, serial: 0 };
        building.connect("door", true);
        building.connect("contact", true);
        building
    }

    /// The person has been in and out twice, so the building knows whether its contact moves.
    fn in_use(door: Door, contact: Contact, is_visitor: bool) -> Self {
        let mut building = Self::new(door, contact, VERSION);
        if is_visitor {
            building.receive_visitor_for(2 * HOUR);
        }
        for direction in ["in", "out", "in", "out"] {
            building.walk(direction);
        }
        building
    }

    /// Cheaper than setting a building up again.
    fn copy(&self) -> Self {
        let copy_group = |group: &Harness| Harness { state: group.state.clone(), records: Vec::new(), log: Vec::new(), ..*group };
        let groups = GroupPair { mesh: copy_group(&self.groups.mesh), site: copy_group(&self.groups.site) };
        Self { groups, person: self.person.clone(), medium: self.medium.clone(), answer: self.answer.clone(), ..*self }
    }

    fn receive_visitor_for(&mut self, millis: u64) {
        let site = &mut self.groups.site;
        let from = site.state.time_of_day_at(site.at);
        let booking = Booking {
            site: Some("hq".into()),
            flow: "test/receive".into(),
            kind: VisitKind::WalkIn,
            visitor: Visitor { name: "Vera".into(), ..Visitor::default() },
            host: Some("anna".into()),
            terms: Terms { from, until: from.plus(millis), ..Terms::default() },
            ..Booking::default()
        };
        let command = VisitCommand::WalkIn { id: "v".into(), booking, proof: Proof::Staff, is_id_checked: false, by: Actor::user("rita") };
        site.apply(Command::Visit(Box::new(command))).reply.unwrap();
        let pass = site.state.credentials.values().next().expect("a pass");
        self.person = pass.holder.clone();
        self.medium = format!(r#""credentialId":"{}","verified":true"#, pass.id);
        self.is_visitor = true;
    }

    fn connect(&mut self, name: &str, online: bool) {
        let device = DeviceId::new(format!("hq/{name}"));
        self.groups.site.apply(Command::DeviceConnection { device, node: NodeId(1), session: 1, online }).reply.unwrap();
    }

    fn wait(&mut self, millis: u64) {
        self.groups.advance(millis);
        self.groups.relay();
    }

    fn send(&mut self, name: &str, kind: &str, data: &str) {
        self.serial += 1;
        let GroupPair { mesh, site } = &mut self.groups;
        let event = Event { id: self.serial.to_string().into(), ..event(kind, &format!("/sites/hq/devices/{name}"), site.at, data) };
        let device = event.source_device().unwrap();
        let facts = Facts {
            is_access: routing::is_access_event(&event),
            mesh: MeshView::new(&mesh.state, &device, &event),
            site: Some(SiteView::new(&site.state, &device, &event)),
            ..Facts::default()
        };
        let command = match routing::route(&facts) {
            Route::Nowhere => return,
            Route::Site => Command::Event { event, historical: false },
            Route::SiteDecides => {
                let holder = site_group::presenter(&site.state, &event);
                let access = Some(Box::new(site_group::access_snapshot(&mesh.state, &event, holder.as_ref(), true)));
                Command::Site(SiteCommand::OfflineEvent { event, historical: false, access })
            }
            other => panic!("{kind} depends on the mesh group: {other:?}"),
        };
        for effect in site.apply(command).effects.into_iter().filter(|effect| matches!(effect.request, Request::DeviceCommand { .. })) {
            site.apply(Command::EffectAttempt { effect: effect.id, node: NodeId(1) }).reply.unwrap();
            site.answer(effect.id, self.answer.clone()).reply.unwrap();
        }
    }

    fn report_contact(&mut self, is_open: bool) {
        self.send(self.door.contact(), "spalla.telemetry.open", &format!(r#"{{"value":{is_open}}}"#));
    }

    /// The door opens or closes, and its contact reports that in its own way.
    fn move_door(&mut self, is_open: bool) {
        let reports = match self.contact {
            Contact::Clean => vec![is_open],
            Contact::Bouncing => vec![is_open, !is_open, is_open, !is_open, is_open],
            Contact::Repeating => vec![!is_open, is_open, is_open],
        };
        for is_open in reports {
            self.report_contact(is_open);
            self.wait(100);
        }
    }

    /// Returns the reason of a denial, or the warning of a grant, or `granted`.
    fn present(&mut self, direction: &str) -> String {
        self.send(direction, "spalla.device.presented", &format!("{{{}}}", self.medium));
        let decision = self.groups.site.records.iter().rev().find_map(|record| match record {
            RecordBody::Audit(record) if matches!(&*record.action, "access.granted" | "access.denied") => Some(&record.data),
            _ => None,
        });
        let text = |key: &str| decision.expect("a decision").get(key).and_then(Value::as_str);
        let warning = || text("warning").map(|warning| format!("warned of {warning}"));
        text("reason").map(str::to_owned).or_else(warning).unwrap_or_else(|| "granted".into())
    }

    /// The door stays open for longer than it is unlocked.
    fn walk(&mut self, direction: &str) {
        if self.door == Door::Controller {
            self.send("door", "spalla.device.admitted", &format!(r#"{{{},"direction":"{direction}"}}"#, self.medium));
        } else {
            assert_eq!(self.present(direction), "granted", "{:?}, {:?}, {direction}", self.door, self.contact);
        }
        self.wait(SECOND);
        match self.door {
            Door::ContactAtInput | Door::SeparateContact | Door::Controller => {
                self.move_door(true);
                self.wait(13 * SECOND);
                self.move_door(false);
            }
            Door::UnwiredInput => self.report_contact(false),
            Door::Turnstile => self.send("door", "spalla.device.passed", "{}"),
            Door::WithoutContact => {}
        }
        self.wait(60 * SECOND);
    }

    /// A grant that no device answers.
    fn present_only(&mut self, direction: &str) {
        assert_eq!(self.present(direction), "granted", "{:?}, {direction}", self.door);
        self.wait(20 * SECOND);
    }

    /// Fails unless the area, the roll call, the list of flows and the visit agree in both groups.
    fn is_listed(&mut self) -> bool {
        let site = SiteId::new("hq");
        let person = &self.person;
        let mut answers = Vec::new();
        for group in [&mut self.groups.site, &mut self.groups.mesh] {
            let state = &mut group.state;
            answers.push(("area", state.people_in_area(&"lab".into()).any(|(other, _)| other == person)));
            answers.push(("presence", state.last_passage_of(person).is_some_and(|seen| seen.inside)));
            answers.push(("roll call", Known::of(state, &site).people_at(&site).any(|other| other == person)));
            if self.is_visitor {
                answers.push(("visit", state.visits[&InstanceId::new("v")].state.is_present()));
            }
            let for_flows = presence::people_inside(&ApplyContext::new(state, 0, group.at), Some("hq"), None);
            answers.push(("flows", !for_flows.is_empty()));
        }
        let is_listed = answers[0].1;
        assert!(answers.iter().all(|(_, answer)| *answer == is_listed), "{:?}, {:?}: {answers:?}", self.door, self.contact);
        is_listed
    }

    /// What the next entry would get.
    fn try_entry(&mut self) -> String {
        let before = self.groups.site.state.clone();
        let decision = self.present("in");
        self.groups.site.state = before;
        decision
    }

    fn position(&mut self) -> Position {
        match (self.is_listed(), self.try_entry().as_str()) {
            (false, "granted") => Position::Outside,
            (true, "granted") => Position::InDoubt,
            (true, "anti-passback") => Position::Inside,
            other => panic!("{:?}, {:?}: {other:?}", self.door, self.contact),
        }
    }

    fn alarms(&self) -> Vec<&str> {
        self.groups.site.state.outbox.items.iter().filter_map(|item| item.event.kind.strip_prefix("spalla.device.")).collect()
    }

    fn upgrade(&mut self) {
        for group in [&mut self.groups.site, &mut self.groups.mesh] {
            for node in group.state.nodes.keys().copied().collect::<Vec<_>>() {
                group.apply(Command::ReportSemantics { node, semantics: VERSION }).reply.unwrap();
            }
            group.apply(Command::EnableSemantics { version: VERSION }).reply.unwrap();
        }
    }
}

#[test]
fn areas_roll_call_visits_and_alarms_agree_at_every_kind_of_door_with_rough_devices() {
    use Position::{InDoubt, Inside, Outside};
    const ALONE: [Door; 2] = [Door::WithoutContact, Door::UnwiredInput];
    type Story = fn(&mut Building);
    // The name, the doors, what happens, and the position and the alarms afterwards.
    type Row<'a> = (&'a str, &'a [Door], Story, Position, &'a [&'a str]);
    let unused_entry: Story = |building| building.present_only("in");
    let unused_exit: Story = |building| {
        building.walk("in");
        building.present_only("out");
    };
    let stories: [Row; 15] = [
        ("enters", &ALL_DOORS, |building| building.walk("in"), Inside, &[]),
        ("enters and leaves", &ALL_DOORS, |building| ["in", "out"].into_iter().for_each(|way| building.walk(way)), Outside, &[]),
        ("does not go in", &[Door::ContactAtInput, Door::SeparateContact, Door::Turnstile], unused_entry, InDoubt, &[]),
        ("does not go in", &ALONE, unused_entry, Inside, &[]),
        ("does not go out", &WITH_CONTACT, unused_exit, InDoubt, &[]),
        ("does not go out", &[Door::Turnstile], unused_exit, Inside, &[]),
        ("does not go out", &ALONE, unused_exit, Outside, &[]),
        (
            "does not go out, and somebody forces the door later",
            &WITH_CONTACT,
            |building| {
                building.walk("in");
                building.present_only("out");
                building.move_door(true);
                building.move_door(false);
            },
            InDoubt,
            &["forced"],
        ),
        (
            "follows somebody through the open door",
            &WITH_CONTACT,
            |building| {
                building.send("out", "spalla.device.exit-requested", "{}");
                building.move_door(true);
                building.present_only("in");
                building.move_door(false);
            },
            Inside,
            &[],
        ),
        (
            "leaves after the contact went offline while open",
            &[Door::SeparateContact],
            |building| {
                building.present("in");
                building.move_door(true);
                building.connect("contact", false);
                building.wait(10 * SECOND);
                building.present_only("out");
            },
            InDoubt,
            &["held"],
        ),
        (
            "leaves while the contact is stuck open",
            &WITH_CONTACT,
            |building| {
                building.present("in");
                building.move_door(true);
                building.wait(OPEN_DOOR_TRUSTED_MS + SECOND);
                building.present_only("out");
            },
            InDoubt,
            &["held"],
        ),
        (
            "the lock refuses an entry",
            &[Door::ContactAtInput, Door::WithoutContact, Door::UnwiredInput, Door::Turnstile],
            |building| {
                building.answer = Outcome::Failed { problem: Problem::spalla("refused", 409, "jammed") };
                building.present_only("in");
            },
            InDoubt,
            &[],
        ),
        (
            "the lock does not answer an exit",
            &[Door::ContactAtInput, Door::WithoutContact, Door::UnwiredInput],
            |building| {
                building.walk("in");
                building.answer = Outcome::Unknown { detail: "no answer".into() };
                building.present_only("out");
            },
            InDoubt,
            &[],
        ),
        (
            "somebody forces the door as soon as it has settled",
            &WITH_CONTACT,
            |building| {
                building.present("in");
                building.move_door(true);
                building.wait(13 * SECOND);
                building.move_door(false);
                building.wait(SETTLE_MS);
                building.move_door(true);
                building.move_door(false);
            },
            Inside,
            &["forced"],
        ),
        (
            "somebody keeps the door from settling",
            &WITH_CONTACT,
            |building| {
                building.present("in");
                for _ in 0..4 {
                    building.move_door(true);
                    building.wait(13 * SECOND);
                    building.move_door(false);
                }
            },
            Inside,
            &["held"],
        ),
    ];
    for door in ALL_DOORS {
        let has_contact = WITH_CONTACT.contains(&door) || door == Door::Controller;
        let contacts = if has_contact { &ALL_CONTACTS[..] } else { &ALL_CONTACTS[..1] };
        for (contact, is_visitor) in contacts.iter().flat_map(|contact| [(*contact, false), (*contact, true)]) {
            let mut in_use = Building::in_use(door, contact, is_visitor);
            assert_eq!(in_use.position(), Outside, "{door:?}, {contact:?}, visitor: {is_visitor}");
            for (name, _, story, position, alarms) in stories.into_iter().filter(|(_, doors, ..)| doors.contains(&door)) {
                let label = format!("{name}: {door:?}, {contact:?}, visitor: {is_visitor}");
                let mut building = in_use.copy();
                story(&mut building);
                building.wait(60 * SECOND);
                assert_eq!(building.alarms(), alarms, "{label}");
                assert_eq!(building.position(), position, "{label}");
                let exit = building.present("out");
                assert!(exit == "granted" || exit.starts_with("warned"), "{label}: the exit is denied with {exit}");
            }
        }
    }
}

#[test]
fn the_first_grant_at_a_new_door_waits_for_its_contact() {
    for door in WITH_CONTACT {
        let mut building = Building::new(door, Contact::Clean, VERSION);
        building.groups.site.check_replica = true;
        building.present_only("in");
        assert_eq!(building.position(), Position::InDoubt, "{door:?}");
        building.walk("in");
        assert_eq!(building.position(), Position::Inside, "{door:?}");
    }
}

#[test]
fn a_rule_from_before_the_upgrade_only_warns_where_it_did_nothing_until_it_is_confirmed() {
    let awaits_confirmation = |building: &Building| {
        let mesh = &building.groups.mesh.state;
        mesh.awaits_confirmation(mesh.area("lab").unwrap())
    };
    for door in [Door::ContactAtInput, Door::WithoutContact, Door::Turnstile] {
        let did_nothing = door != Door::Turnstile;
        let mut building = Building::new(door, Contact::Clean, DOORS);
        building.walk("in");
        assert_eq!(building.try_entry(), if did_nothing { "granted" } else { "anti-passback" }, "{door:?}");
        building.walk("out");
        building.upgrade();
        declare(&mut building.groups.mesh, resource::read(RULES).unwrap());
        assert_eq!(awaits_confirmation(&building), did_nothing, "{door:?}");
        building.walk("in");
        assert!(building.is_listed());
        assert_eq!(building.try_entry(), if did_nothing { "warned of anti-passback" } else { "anti-passback" }, "{door:?}");
        let confirm = AntiPassbackCommand::Confirm { area: "lab".into(), by: Actor::user("olga") };
        building.groups.mesh.apply(Command::AntiPassback(confirm)).reply.unwrap();
        assert!(!awaits_confirmation(&building));
        assert_eq!(building.position(), Position::Inside, "{door:?}");
    }
}

#[test]
fn each_rule_that_no_device_of_its_door_can_serve_is_named() {
    let entry_reader = READERS.split("---").next().unwrap();
    let first_person_in = "{ kind: device, id: hq/side, profile: turnstile, unlock: { schedule: day, first_person_in: staff } }";
    let cases: [(Door, &str, &[&str]); 7] = [
        (Door::ContactAtInput, READERS, &[]),
        (Door::WithoutContact, READERS, &[]),
        (Door::Turnstile, entry_reader, &[]),
        (Door::ContactAtInput, entry_reader, &["area lab: anti-passback sees no one leave"]),
        (Door::WithoutContact, "", &["area lab: anti-passback cannot tell who passes `hq/door`", "access-rule staff: it has no effect"]),
        (Door::Controller, "", &["area lab: hard anti-passback cannot deny anybody at `hq/door`", "access-rule staff: it has no effect"]),
        (Door::Turnstile, &format!("{READERS}\n---\n{first_person_in}"), &["device hq/side: with `first_person_in` it never unlocks"]),
    ];
    for (door, devices, expected) in cases {
        let parts: [&str; 4] = [&PROFILES.join("\n---\n"), &door.declaration(), devices, RULES];
        let text = parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<&str>>().join("\n---\n");
        let findings = unserved::find_rules(&State::new(GroupId::mesh()), &resource::read(&text).unwrap());
        assert_eq!(findings.len(), expected.len(), "{door:?}: {findings:?}");
        assert!(findings.iter().zip(expected).all(|(finding, start)| finding.starts_with(start)), "{door:?}: {findings:?}");
    }
}
