//! An erasure removes one human and takes nothing from anybody else. Afterwards no state names them, also not that of a site that was cut off,
//! or of a restored backup. Without an erasure, a visitor is gone after the retention period.

use super::leavers::run_feed;
use super::{assert_broken_in_release, assert_holds, company, deploy, group, pick, try_delete, try_deploy};
use crate::command::{Command, FeedChange, FlowSelector, IdentityCommand, OperatorAction, SiteCommand, VisitCommand};
use crate::declare::placement::deleted_resources;
use crate::erasure::erase_before_restore;
use crate::erasure::plan::{Plan, plan};
use crate::erasure::subject::{Groups, Subject};
use crate::fixture::SECOND_VERSION;
use crate::fixture::event;
use crate::mesh::relay_tests::relay;
use crate::state::State;
use crate::state::effect::Request;
use crate::state::identity::ApiToken;
use crate::state::journey::{Proof, Terms, VisitAction, VisitKind};
use crate::state::person_change::{Field, PeopleChange, PersonEdit};
use crate::state::provenance::Source;
use crate::state::visit::{Booking, Visit, Visitor};
use crate::tests::harness::{Harness, json, named};
use rand::RngExt;
use rand::rngs::StdRng;
use spalla_shared::erasure::Erasure;
use spalla_shared::id::{Actor, GroupId, InstanceId, NodeId};
use spalla_shared::resource::{Resource, ResourceKind};
use spalla_shared::semantics::{GOVERNANCE, VERSION};
use spalla_shared::time::{DAY_MS, HOUR_MS};
use spalla_shared::unicode::Case;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;

const STEPS: usize = 60;

#[derive(Clone, Copy, Debug, PartialEq)]
struct Human {
    /// Of a visitor: the address in their visits.
    id: &'static str,
    name: &'static str,
    phone: &'static str,
    /// What no one else has, in lower case.
    private: &'static [&'static str],
}

const STAFF: [Human; 3] = [
    Human { id: "vera@example.com", name: "Vera Vogel", phone: "+49 170 1110001", private: &["vera@", "vogel", "1110001"] },
    Human { id: "quirin", name: "Quirin Berger", phone: "+49 170 1110002", private: &["quirin", "1110002"] },
    Human { id: "peter@example.com", name: "Peter Meier", phone: "+49 170 1110003", private: &["peter@", "1110003"] },
];
/// The second one has the name of a member of staff, and the host of the third one has entered her own address.
const VISITORS: [Human; 3] = [
    Human { id: "yorick@guest.example", name: "Yorick Xander", phone: "+49 171 2220001", private: &["yorick", "xander", "2220001"] },
    Human { id: "meier@guest.example", name: "Peter Meier", phone: "+49 171 2220002", private: &["meier@", "2220002"] },
    Human { id: "vera@example.com", name: "Wanda Weiss", phone: "+49 171 2220003", private: &["wanda", "2220003"] },
];
const FEED: &str = "
{ kind: connector, name: hr, version: 1, base: 'https://hr.example.com', feeds: { people: { every: PT5M, request: { path: /u }, records: '.[]', map: ., deleted: .gone, into: person, full_sync_every: PT1H, max_deletions_percent: 100 } } }
{ kind: connection, name: hrms, connector: hr, feeds: [ people ] }";
const FLOWS: [(&str, &str); 4] = [
    (
        "visit",
        "do:
  - issue: { call: credential.issue, with: { holder: '${ .holder }', validUntil: '${ .until }', claims: { name: '${ .name }', host: '${ .host }' } } }
  - book: { call: visit.update, with: { site: hq, state: gone, credential: '${ .credentialId }', host: '${ $workflow.input.host }', visitor: '${ $workflow.input | { name, email, phone } }' } }",
    ),
    (
        "pass",
        "do:
  - issue: { call: credential.issue, with: { holder: '${ .holder }', validUntil: '${ .until }' } }
  - stay: { wait: PT20H }",
    ),
    ("note", "do: [ { note: { call: audit.note, with: { subject: '${ .holder }', text: '${ .name + \" got the key of room 4\" }' } } } ]"),
    ("ask", "do: [ { ask: { call: human.approval, with: { to: 'role:guard', question: '${ \"Admit \" + .name + \"?\" }', choices: [ admit ] } } } ]"),
];
const RECEIVE: &str = "
document: { dsl: '1.0.3', namespace: test, name: receive, version: '1.0.0', metadata: { spalla/scope: site } }
do:
  - open: { call: visit.open }
  - arrival: { call: visit.wait, with: { for: [ arrival ] } }
  - admit: { call: visit.record, with: { step: admitted } }
  - pass: { call: visit.pass }
  - stay: { call: visit.wait, with: { for: [ end ] } }";

#[test]
fn an_erasure_removes_one_human_from_every_state_and_visitors_expire() {
    assert_holds(sequence);
}

#[test]
fn the_release_left_names_behind() {
    let violations = assert_broken_in_release(sequence);
    assert!(violations.iter().any(|violation| violation.contains("after the erasure")), "{violations:?}");
}

/// The plan of the release took every text of a visit, and its `apply` deleted whoever matched one.
#[test]
fn the_address_of_the_host_in_a_visit_deleted_the_host_in_the_release() {
    for semantics in [SECOND_VERSION, GOVERNANCE] {
        let mut mesh = company(semantics, &[]);
        let mut erasure = Erasure::new("erased-1", "salt", mesh.at, "hana", ["Wanda Weiss"]);
        erasure.add_id("visitor-1");
        mesh.apply(Command::Erase { erasure, by: Actor::user("olga") }).reply.unwrap();
        assert_eq!(mesh.state.people.contains_key("hana"), semantics == GOVERNANCE);
    }
}

#[test]
fn what_is_not_an_id_or_belongs_to_others_is_refused() {
    let mut world = World::new(VERSION);
    deploy(&mut world.mesh, "{ kind: person, id: vera@example.com, name: Vera Vogel }");
    world.visit(VISITORS[2], "vera@example.com", "pass-1");
    for (text, also, obstacle) in [
        ("Olga", vec![], Some("not-an-id")),
        ("Wanda Weiss", vec![], Some("not-an-id")),
        ("olga", vec![], Some("yourself")),
        ("user:olga", vec![], Some("yourself")),
        ("cloud:olga", vec!["x"], Some("of-others")),
        ("gus", vec!["user:olga"], Some("of-others")),
        ("gus", vec!["role:guard"], Some("of-others")),
        ("gus", vec!["otto@example.com"], Some("of-others")),
        ("gus", vec!["HQ/front"], Some("of-others")),
        ("left@example.com", vec![], Some("needs-name")),
        ("left@example.com", vec!["Gus Guard"], None),
        ("vera@example.com", vec![], None),
    ] {
        assert_eq!(world.plan(text, &also, true).obstacles.first().map(|found| found.kind), obstacle, "{text} {also:?}");
    }
    let visitor = world.plan("Wanda Weiss", &[], true).matches.remove(0).id;
    let plan = world.plan(&visitor, &[], true);
    assert_eq!(plan.shared.get("vera@example.com"), Some(&vec!["Vera Vogel (vera@example.com)".to_owned()]));
}

#[test]
fn only_a_flow_about_the_person_prevents_the_erasure() {
    let mut world = World::new(VERSION);
    deploy(&mut world.mesh, "{ kind: person, id: vera@example.com, name: Vera Vogel }\n{ kind: person, id: quirin, name: Quirin Berger }");
    world.start("ask", STAFF[0], "pass-1", "hana", Actor::user("quirin"));
    assert_eq!(world.plan("vera@example.com", &[], true).obstacles[0].kind, "running");
    let erasure = world.plan("quirin", &[], true).into_erasure(&world.mesh.state).unwrap();
    world.mesh.apply(Command::Erase { erasure, by: Actor::user("olga") }).reply.unwrap();
    assert_eq!((world.mesh.state.instances.len(), check_absent(&world.mesh.state, STAFF[1], "afterwards")), (1, Ok(())));
}

#[test]
fn a_visitor_takes_nothing_from_the_records_of_staff_whatever_they_have_typed() {
    let mut world = World::new(VERSION);
    deploy(&mut world.mesh, "{ kind: person, id: vera@example.com, name: Vera Vogel }");
    world.visit(Human { name: "user:olga", phone: "role:guard", ..VISITORS[2] }, "vera@example.com", "pass-1");
    world.delete(STAFF[0]);
    let (id, visit) = world.mesh.state.visits.iter().next().unwrap();
    let erasure = world.plan(&visit.visitor_id(id), &[], true).into_erasure(&world.mesh.state).unwrap();
    world.advance(92 * DAY_MS);
    assert_eq!(world.mesh.state.retention.closed_expiries().count(), 1);
    for text in ["user:olga", "role:guard", "user:vera@example.com"] {
        assert!(erasure.erase_text(text).is_none() && !world.is_expired(text), "{text}");
    }
}

#[test]
fn the_records_from_before_an_upgrade_keep_their_names_until_an_operator_sets_the_period() {
    for is_chosen in [false, true] {
        let mut world = World::new(SECOND_VERSION);
        world.visit(VISITORS[0], "hana", "pass-1");
        for node in [NodeId(1), NodeId(2)] {
            world.mesh.apply(Command::ReportSemantics { node, semantics: GOVERNANCE }).reply.unwrap();
        }
        world.mesh.apply(Command::EnableSemantics { version: GOVERNANCE }).reply.unwrap();
        if is_chosen {
            deploy(&mut world.mesh, "{ kind: organisation, visits_kept_days: 90 }");
        }
        world.advance(89 * DAY_MS);
        assert_eq!((world.mesh.state.visits.len(), world.is_expired("Yorick Xander")), (1, false));
        world.advance(2 * DAY_MS);
        assert_eq!((world.mesh.state.visits.len(), world.is_expired("Yorick Xander")), (0, is_chosen));
    }
}

struct World {
    mesh: Harness,
    site: Harness,
    backup: Option<[State; 2]>,
    erased_since_backup: Vec<(Human, Erasure)>,
}

fn sequence(random: &mut StdRng, semantics: u32) -> Result<(), String> {
    let mut world = World::new(semantics);
    for _ in 0..STEPS {
        world.step(random)?;
    }
    world.check_restore()?;
    world.check_expiry()
}

impl World {
    fn new(semantics: u32) -> Self {
        let flows = FLOWS.map(|(name, fields)| named(name, fields));
        let site_flows = if semantics >= GOVERNANCE { vec![RECEIVE] } else { Vec::new() };
        let mut mesh = company(semantics, &Vec::from_iter(flows.iter().map(String::as_str).chain(site_flows.iter().copied())));
        deploy(&mut mesh, FEED);
        Self { mesh, site: group(GroupId::of_site(&"hq".into()), semantics, &site_flows), backup: None, erased_since_backup: Vec::new() }
    }

    fn step(&mut self, random: &mut StdRng) -> Result<(), String> {
        let (staff, visitor, is_new) = (pick(random, &STAFF), pick(random, &VISITORS), self.mesh.state.semantics >= GOVERNANCE);
        let anybody = pick(random, &[staff, visitor]);
        let is_declared = |id: &str| self.mesh.state.people.contains_key(id);
        // Wanda comes only while her host is declared.
        let (is_staff, may_visit) = (is_declared(staff.id), visitor != VISITORS[2] || is_declared(visitor.id));
        let host = if is_staff { staff.id } else { "hana" };
        let by = if random.random_bool(0.2) { Actor::new(format!("cloud:{host}")) } else { Actor::user(host) };
        let id = InstanceId::new(format!("{:016x}", random.random::<u64>()));
        match random.random_range(0..16) {
            0..=2 => self.declare(random, staff),
            3 if is_staff => self.delete(staff),
            4 | 5 if may_visit => self.visit(visitor, host, pick(random, &[visitor.phone, id.as_str()])),
            6 | 7 if is_new && may_visit => self.journey(random, id, visitor, host),
            8 if is_staff => self.start("pass", staff, staff.id, host, by),
            9 if is_staff => self.start(pick(random, &["note", "ask"]), anybody, anybody.phone, host, by),
            10 if is_staff => {
                let (created_at, expires_at) = (self.mesh.at, self.mesh.at.plus(DAY_MS));
                let token = ApiToken {
                    name: id.as_str().into(),
                    allows: vec![Verb::View],
                    sites: Vec::new(),
                    created_at,
                    expires_at,
                    by,
                    kind: None,
                };
                self.mesh.apply(Command::Identity(IdentityCommand::AddApiToken { hash: id.as_str().repeat(4).into(), token }));
            }
            11 => {
                self.advance(random.random_range(1..12) * HOUR_MS);
                if random.random() {
                    self.connect(true);
                }
            }
            12 if self.backup.is_none() => self.backup = Some([self.mesh.state.clone(), self.site.state.clone()]),
            13..=15 => return self.erase(random, anybody),
            _ => {}
        }
        Ok(())
    }

    fn declare(&mut self, random: &mut StdRng, Human { id, name, phone, .. }: Human) {
        match random.random_range(0..3) {
            0 => {
                let data = json(&format!(r#"{{"id": "{id}", "name": "{name}", "contact": {{"phone": "{phone}"}}}}"#));
                run_feed(&mut self.mesh, "hrms", false, vec![FeedChange::Changed { id: id.into(), digest: random.random(), data }]);
            }
            1 if self.mesh.state.semantics >= GOVERNANCE => {
                let values = vec![(Field::Name, Some(name.into())), (Field::Contact("phone".into()), Some(phone.into()))];
                let edit = PersonEdit { is_new: !self.mesh.state.people.contains_key(id), values, ..PersonEdit::of(id) };
                let change = Box::new(PeopleChange { source: Source::Scim, edits: vec![edit] });
                self.mesh.apply(Command::People { change, reason: "".into(), by: "token:scim".into() });
            }
            _ => {
                let person = format!("{{ kind: person, id: {id}, name: {name}, roles: [ host ], contact: {{ phone: '{phone}' }} }}");
                try_deploy(&mut self.mesh, &person, &Actor::user("otto")).unwrap();
            }
        }
    }

    fn delete(&mut self, staff: Human) {
        run_feed(&mut self.mesh, "hrms", false, vec![FeedChange::Deleted { id: staff.id.into() }]);
        drop(try_delete(&mut self.mesh, ResourceKind::Person, staff.id, &Actor::user("otto")));
    }

    /// A visit as the flows of release 0.1.0 keep it. The visitor passes a door, and is never seen to leave.
    fn visit(&mut self, visitor: Human, host: &str, holder: &str) {
        self.start("visit", visitor, holder, host, Actor::user(host));
    }

    fn start(&mut self, flow: &str, human: Human, holder: &str, host: &str, by: Actor) {
        let until = self.mesh.at.plus(DAY_MS).to_rfc3339();
        let texts = [("name", human.name), ("phone", human.phone), ("holder", holder), ("host", host), ("until", until.as_str())];
        let email = (flow == "visit").then_some(("email", human.id));
        let input = Value::object(texts.into_iter().chain(email).map(|(key, text)| (key, Value::from(text))));
        let (flow, key) = (FlowSelector { namespace: "test".into(), name: flow.into(), version: None }, format!("for {holder}").into());
        self.mesh.apply(Command::StartInstance { flow, input, key, by, on_behalf_of: None, reach: Default::default() });
        let signed = self.mesh.state.effects.values().find_map(|effect| match &effect.request {
            Request::SignCredential { credential, .. } => Some((effect.id, credential.clone())),
            _ => None,
        });
        let Some((effect, pass)) = signed else { return };
        self.mesh.answer_ok(effect, &format!(r#"{{"credentialId": "{pass}", "token": "t"}}"#));
        let data = format!(r#"{{"credentialId": "{pass}", "direction": "in"}}"#);
        let mut passed = event("spalla.device.passed", "/sites/hq/devices/front", self.mesh.at, &data);
        passed.id = pass.as_str().into();
        self.mesh.apply(Command::Event { event: passed, historical: false }).reply.unwrap();
    }

    /// An invitation, or a visit of which the mesh group does not learn until the site is connected.
    fn journey(&mut self, random: &mut StdRng, id: InstanceId, visitor: Human, host: &str) {
        let (name, email, phone) = (visitor.name.into(), Some(visitor.id.into()), Some(visitor.phone.into()));
        let (from, by) = (self.mesh.at, Actor::user(host));
        let booking = Booking {
            site: Some("hq".into()),
            flow: "test/receive".into(),
            visitor: Visitor { name, email, phone, ..Visitor::default() },
            host: Some(host.into()),
            terms: Terms { from, until: from.plus(2 * HOUR_MS), ..Terms::default() },
            ..Booking::default()
        };
        if visitor == VISITORS[2] || random.random() {
            self.mesh.apply(Command::Visit(Box::new(VisitCommand::Invite { id, booking, repeats: Vec::new(), by })));
            return;
        }
        let booking = Booking { kind: VisitKind::WalkIn, ..booking };
        let walk_in = VisitCommand::WalkIn { id: id.clone(), booking, proof: Proof::Staff, is_id_checked: true, by: by.clone() };
        self.site.apply(Command::Visit(Box::new(walk_in)));
        if random.random() {
            self.site.apply(Command::Visit(Box::new(VisitCommand::Act {
                visits: vec![id],
                action: VisitAction::CheckOut { returns: false },
                by,
            })));
        }
    }

    fn advance(&mut self, millis: u64) {
        for group in [&mut self.mesh, &mut self.site] {
            group.advance(millis);
            group.apply(Command::Sweep);
        }
    }

    /// `is_relay_first`: the items of the site overtake the erasures on their way to it.
    fn connect(&mut self, is_relay_first: bool) {
        let (mesh, site) = (&mut self.mesh, &mut self.site);
        if is_relay_first {
            relay(site, mesh);
        }
        let (resources, deleted) =
            (mesh.state.people.values().cloned().map(Resource::Person).collect(), deleted_resources(&mesh.state, &site.state));
        let (semantics, erasures) = (mesh.state.semantics, mesh.state.erasures.values().cloned().collect());
        site.apply(Command::Site(SiteCommand::Mirror { resources, semantics, flows: None, upto: None, deleted, erasures })).reply.unwrap();
        relay(mesh, site);
        relay(site, mesh);
    }

    fn plan(&self, text: &str, also: &[&str], sees_site: bool) -> Plan {
        let sites = if sees_site { std::slice::from_ref(&self.site.state) } else { &[] };
        let erasure = Erasure::empty(format!("erased-{}", self.mesh.state.applied), "salt", self.mesh.at);
        plan(Groups { mesh: &self.mesh.state, sites }, text, also, &Actor::user("olga"), erasure)
    }

    /// As an operator does it: types something, picks one of the matches, and adds the names that the mesh asks for.
    fn erase(&mut self, random: &mut StdRng, wanted: Human) -> Result<(), String> {
        if random.random_bool(0.7) {
            for instance in Vec::from_iter(self.mesh.state.instances.keys().cloned()) {
                self.mesh.operate(&instance, OperatorAction::Cancel { reason: "".into() });
            }
        }
        let sees_site = random.random();
        let typed = pick(random, &[wanted.id.to_owned(), wanted.id.upper_case(), wanted.name.to_owned()]);
        let first = self.plan(&typed, &[], sees_site);
        let subject = first.subject.unwrap_or_else(|| pick(random, &first.matches));
        let human = human_of(&subject).unwrap_or(wanted);
        let also = if subject.is_known() { Vec::new() } else { vec![human.name, human.phone, human.id] };
        let Ok(erasure) = self.plan(&subject.id, &also, sees_site).into_erasure(&self.mesh.state) else { return Ok(()) };
        let before = self.belongings(human);
        if self.mesh.apply(Command::Erase { erasure: erasure.clone(), by: Actor::user("olga") }).reply.is_err() {
            return Ok(());
        }
        let after = self.belongings(human);
        if before != after {
            return Err(format!("the erasure of {} took from others: {before:?}\n{after:?}", human.name));
        }
        if sees_site && random.random() {
            self.go_on_at_site();
        }
        self.connect(random.random());
        self.advance(1);
        self.erased_since_backup.extend(self.backup.is_some().then_some((human, erasure)));
        [&self.mesh, &self.site].into_iter().try_for_each(|group| check_absent(&group.state, human, "after the erasure"))
    }

    /// The site is cut off, and changes its visits without knowing of the erasure.
    fn go_on_at_site(&mut self) {
        self.advance(HOUR_MS);
        for id in Vec::from_iter(self.site.state.visits.keys().cloned()) {
            let action = VisitAction::Cancel { reason: None };
            self.site.apply(Command::Visit(Box::new(VisitCommand::Act { visits: vec![id], action, by: Actor::user("gus") })));
        }
        self.advance(HOUR_MS);
    }

    /// The declarations, visits and working passes of all others in the mesh group.
    fn belongings(&self, erased: Human) -> Vec<String> {
        let state = &self.mesh.state;
        let is_kept = |id: &str| !STAFF.contains(&erased) || id != erased.id;
        let people = state.people.values().filter(|person| is_kept(&person.id)).map(|person| format!("{person:?}"));
        let visits = state.visits.iter().filter(|(_, visit)| visitor_of(visit).is_some_and(|visitor| visitor != erased));
        let visits = visits.map(|(id, visit)| format!("{id} {} {:?} {:?}", visit.visitor.name, visit.visitor.phone, visit.state));
        let passes = state.credentials.values().filter(|pass| state.people.contains_key(&pass.holder) && is_kept(&pass.holder));
        people.chain(visits).chain(passes.map(|pass| format!("{pass:?}"))).collect()
    }

    fn check_restore(&mut self) -> Result<(), String> {
        let erased = &self.erased_since_backup;
        for mut state in self.backup.take().into_iter().flatten() {
            erase_before_restore(&mut state, &Vec::from_iter(erased.iter().map(|(_, erasure)| erasure.clone())));
            erased.iter().try_for_each(|(human, _)| check_absent(&state, *human, "after a restore"))?;
        }
        Ok(())
    }

    fn check_expiry(&mut self) -> Result<(), String> {
        for instance in Vec::from_iter(self.mesh.state.instances.keys().cloned()) {
            self.mesh.operate(&instance, OperatorAction::Cancel { reason: "".into() });
        }
        for days in [0, 2, 2] {
            self.advance(days * DAY_MS);
            self.connect(true);
        }
        let visitors: Vec<Human> = self.mesh.state.visits.values().filter_map(visitor_of).collect();
        [80, 12, 1].into_iter().for_each(|days| self.advance(days * DAY_MS));
        for visitor in VISITORS {
            [&self.mesh, &self.site].into_iter().try_for_each(|group| check_absent(&group.state, visitor, "after the retention period"))?;
            if visitors.contains(&visitor) && !self.is_expired(visitor.phone) {
                return Err(format!("the history keeps {}", visitor.name));
            }
        }
        let mut texts = self.mesh.state.people.values().flat_map(|person| [person.id.as_text(), &person.name]);
        texts.find(|text| self.is_expired(text)).map_or(Ok(()), |text| Err(format!("the history loses {text}, who is no visitor")))
    }

    fn is_expired(&self, text: &str) -> bool {
        self.mesh.state.retention.closed_expiries().any(|expiry| expiry.erase_text(text).is_some())
    }
}

fn visitor_of(visit: &Visit) -> Option<Human> {
    VISITORS.into_iter().find(|visitor| visit.visitor.phone.as_deref() == Some(visitor.phone))
}

fn human_of(subject: &Subject) -> Option<Human> {
    let by_phone = STAFF.into_iter().chain(VISITORS).find(|human| subject.details.contains(human.phone));
    by_phone.or_else(|| STAFF.into_iter().find(|staff| subject.id.eq_ignore_ascii_case(staff.id)))
}

/// Searches the bytes of a snapshot.
fn check_absent(state: &State, human: Human, when: &str) -> Result<(), String> {
    let bytes = state.to_bytes().to_ascii_lowercase();
    for text in human.private {
        if let Some(at) = bytes.windows(text.len()).position(|window| window == text.as_bytes()) {
            let near = String::from_utf8_lossy(&bytes[at.saturating_sub(200)..bytes.len().min(at + 60)]).into_owned();
            return Err(format!("{when}, group {} still has `{text}` of {}: {near:?}", state.group, human.name));
        }
    }
    Ok(())
}
