//! The groups of two buildings decide about their doors, and the mesh group learns of it afterwards.

mod demands;
mod endings;
mod exits;
mod other_sites;
mod precedence;

use super::*;
use crate::command::{BlockCommand, Checked, Command, RelayCommand, SiteCommand};
use crate::core::relay;
use crate::declare::placement::missing_resources;
use crate::doors::modes::DoorMode;
use crate::emergencies::orders::{self, OrderRequest, Target};
use crate::fixture::{add_credentials_for_door_1, event, test_state};
use crate::mesh::site_group;
use crate::record::RecordBody;
use crate::state::block::{Block, BlockTarget};
use crate::state::relay::PACKS_SIZE_MAX;
use crate::tests::harness::{Harness, START};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use spalla_shared::erasure::Erasure;
use spalla_shared::id::Actor;
use spalla_shared::id::{DeviceId, GroupId, NodeId};
use spalla_shared::resource::{self, BadgeKind};
use spalla_shared::semantics::DOORS;
use spalla_shared::time::Timestamp;

const HOUR: u64 = 3_600_000;
const HQ: usize = 0;
const PLANT: usize = 1;
const SITES: [&str; 2] = ["hq", "plant"];

const RESOURCES: &str = "
{ kind: device, id: plant/door-1, profile: door }
---
{ kind: device, id: plant/reader, profile: reader, opens: plant/door-1 }
---
{ kind: person, id: anna@example.com, cards: [ '1001' ] }
---
{ kind: person, id: visitor, cards: [ '1002' ] }
---
{ kind: access-rule, name: staff, people: [ anna@example.com ], doors: [ hq/door-1, plant/door-1 ] }
";
const ANNA: &str = r#"{"card":"1001"}"#;
const ANNA_LEAVES: &str = r#"{"card":"1001","direction":"out"}"#;
/// No rule admits this person. The mesh group has issued them a credential of the kind `card`, with a grant for `hq/door-1`.
const VISITOR_CARD: &str = r#"{"card":"1002"}"#;
const VISITOR_PASS: &str = r#"{"credentialId":"visitor","verified":true}"#;

struct Campus {
    mesh: Harness,
    sites: [Harness; 2],
    is_connected: bool,
    serial: u64,
}

impl Campus {
    fn new(more: &str) -> Self {
        let mut state = test_state();
        add_credentials_for_door_1(&mut state, Timestamp(START).plus(1_000 * HOUR));
        let sites = SITES.map(|site| Harness::of(State::new(GroupId::of_site(&site.into())), &[]));
        let mut campus = Self { mesh: Harness::of(state, &[]), sites, is_connected: true, serial: 0 };
        campus.declare(&format!("{RESOURCES}{more}"));
        for (index, name) in SITES.into_iter().enumerate() {
            let (site, node) = (&mut campus.sites[index], NodeId(index as u64 + 1));
            site.apply(Command::Site(SiteCommand::RenewOfflineLease { lease_ms: 72 * HOUR })).reply.unwrap();
            for group in [site, &mut campus.mesh] {
                group.apply(Command::NodeUp { node, site: name.into(), boot: 1, version: "1".into(), api: None }).reply.unwrap();
                let device = DeviceId::new(format!("{name}/door-1"));
                group.apply(Command::DeviceConnection { device, node, session: 1, online: true }).reply.unwrap();
            }
        }
        campus
    }

    fn declare(&mut self, text: &str) {
        let checked = Checked { semantics: DOORS, declared_index: self.mesh.state.declared_index };
        self.mesh.apply(Command::Deploy { resources: resource::read(text).unwrap(), checked, by: Actor::system() }).reply.unwrap();
        for site in &mut self.sites {
            let resources = missing_resources(&self.mesh.state, &site.state);
            let mirror =
                SiteCommand::Mirror { resources, semantics: DOORS, flows: None, upto: None, deleted: Vec::new(), erasures: Vec::new() };
            site.apply(Command::Site(mirror)).reply.unwrap();
        }
    }

    fn advance(&mut self, millis: u64) {
        self.sites.iter_mut().chain([&mut self.mesh]).for_each(|group| _ = group.advance(millis));
    }

    /// Commits an event of a device as its gateway does. Returns the number of commands to doors.
    fn send(&mut self, site: usize, device: &str, kind: &str, data: &str) -> usize {
        self.serial += 1;
        let group = &mut self.sites[site];
        let mut event = event(kind, &format!("/sites/{}/devices/{device}", SITES[site]), group.at, data);
        event.id = format!("{:016x}", self.serial.wrapping_mul(0x9e37_79b9_7f4a_7c15)).into();
        let holder = site_group::presenter(&group.state, &event);
        let access = Some(Box::new(site_group::access_snapshot(&self.mesh.state, &event, holder.as_ref(), self.is_connected)));
        group.state.device_commands.recent.clear();
        group.apply(Command::Site(SiteCommand::OfflineEvent { event, historical: false, access })).effects.len()
    }

    /// Returns the decision, or `waits`.
    fn present(&mut self, site: usize, data: &str) -> String {
        let before = decisions(&self.sites[site]).len();
        let commands = self.send(site, "reader", PRESENTED_EVENT, data);
        let decision = decisions(&self.sites[site]).get(before).cloned().unwrap_or_else(|| "waits".into());
        assert_eq!(commands, usize::from(decision.starts_with("granted")), "{decision}");
        decision
    }

    fn block(&mut self, site: usize, target: BlockTarget) {
        self.serial += 1;
        let id = self.serial.to_string().into();
        let block = Block { id, target, reason: "test".into(), by: Actor::system(), at: self.mesh.at, site: SITES[site].into() };
        self.sites[site].apply(Command::Block(BlockCommand::Add { block })).reply.unwrap();
    }

    /// Locks `hq` down, or releases it.
    fn order(&mut self, mode: DoorMode) {
        let (site, target) = (&mut self.sites[HQ], Target { mode, site: "hq".into(), area: None });
        site.state.applied += 1;
        let index = site.state.applied;
        let request = OrderRequest { target, instance: "order".into(), reason: None, until: None };
        orders::start(&mut ApplyContext::new(&mut site.state, index, site.at), request);
    }

    fn relay(&mut self) {
        for _ in 0..2 {
            self.sites.iter_mut().for_each(|site| deliver(site, &mut self.mesh));
            self.sites.iter_mut().for_each(|site| deliver(&mut self.mesh, site));
        }
    }
}

fn deliver(from: &mut Harness, to: &mut Harness) {
    let (sender, receiver) = (from.state.group.clone(), to.state.group.clone());
    while let Some(outbox) = from.state.relay.outboxes.get(&receiver) {
        let items = outbox.items_after(outbox.acknowledged_seq, relay::delivery_len_max(&to.state));
        let Some(upto_seq) = items.last().map(|item| item.seq) else { return };
        to.apply(Command::Relay(RelayCommand::Deliver { from: sender.clone(), items, upto_seq })).reply.unwrap();
        from.apply(Command::Relay(RelayCommand::Acknowledge { by: receiver.clone(), upto_seq })).reply.unwrap();
    }
}

/// The data of the decisions in an audit trail.
fn decision_data(group: &Harness) -> impl Iterator<Item = &Value> {
    group.records.iter().filter_map(|record| match record {
        RecordBody::Audit(record) if matches!(&*record.action, "access.granted" | "access.denied") => Some(&record.data),
        _ => None,
    })
}

/// `granted`, `granted, WARNING`, or the reason of the denial.
fn decisions(group: &Harness) -> Vec<String> {
    let describe = |data: &Value| match ["reason", "warning"].map(|key| data.get(key).and_then(Value::as_str)) {
        [Some(reason), _] => reason.to_owned(),
        [None, Some(warning)] => format!("granted, {warning}"),
        [None, None] => "granted".to_owned(),
    };
    decision_data(group).map(describe).collect()
}

fn is_inside(group: &Harness, person: &str) -> bool {
    group.state.presence.get(person).is_some_and(|seen| seen.inside)
}

#[test]
fn a_rule_or_a_grant_admits_the_holder_of_a_card_and_a_denying_rule_wins() {
    let mut campus = Campus::new("");
    assert_eq!(
        [ANNA, VISITOR_CARD, VISITOR_PASS, r#"{"card":"9"}"#].map(|data| campus.present(HQ, data)),
        ["granted", "granted", "granted", "unknown-badge"]
    );
    assert_eq!(campus.present(PLANT, VISITOR_CARD), "no-rule");
    let first = decision_data(&campus.sites[HQ]).next().unwrap();
    let fields = ["holder", "rule", "badge"].map(|key| first.get(key).and_then(Value::as_str).unwrap().to_owned());
    assert_eq!(fields, ["anna@example.com", "staff", &*BadgeKind::Card.id("1001")]);
    campus.declare("{ kind: access-rule, name: closed, deny: true, everybody: true, doors: [ hq/door-1 ] }");
    assert_eq!([ANNA, VISITOR_CARD, VISITOR_PASS].map(|data| campus.present(HQ, data)), ["denied-by-rule"; 3]);

    assert!(is_inside(&campus.sites[HQ], "anna@example.com") && !is_inside(&campus.mesh, "anna@example.com"));
    campus.relay();
    assert_eq!(decisions(&campus.mesh).len(), 8);
    assert!(is_inside(&campus.mesh, "anna@example.com"));
    assert_eq!(campus.present(HQ, ANNA_LEAVES), "granted", "no rule keeps anybody in");
    campus.relay();
    assert!(!is_inside(&campus.sites[HQ], "anna@example.com") && !is_inside(&campus.mesh, "anna@example.com"));
}

#[test]
fn a_denying_rule_and_a_block_are_named_before_a_missing_pin() {
    let mut campus = Campus::new("---\n{ kind: device, id: hq/reader, profile: reader, opens: hq/door-1, requires_pin: true }");
    assert_eq!(campus.present(HQ, ANNA), "no-pin");
    campus.declare("{ kind: access-rule, name: closed, deny: true, everybody: true, doors: [ hq/door-1 ] }");
    assert_eq!(campus.present(HQ, ANNA), "denied-by-rule");
    campus.block(HQ, BlockTarget::person("anna@example.com"));
    assert_eq!(campus.present(HQ, ANNA), "blocked");
}

#[test]
fn a_block_stops_cards_and_passes_and_no_exit() {
    let mut campus = Campus::new("");
    campus.is_connected = false;
    assert_eq!(campus.present(HQ, ANNA), "granted");
    campus.block(HQ, BlockTarget::Medium(BadgeKind::Card.id("1001")));
    campus.block(HQ, BlockTarget::Medium("visitor".into()));
    assert_eq!([ANNA, VISITOR_PASS, VISITOR_CARD].map(|data| campus.present(HQ, data)), ["blocked", "blocked", "no-rule"]);
    assert_eq!(campus.present(HQ, ANNA_LEAVES), "granted");
    campus.relay();
    assert!(
        is_inside(&campus.sites[HQ], "anna@example.com") && is_inside(&campus.mesh, "anna@example.com"),
        "the card may be in other hands"
    );
    campus.block(HQ, BlockTarget::person("fire-brigade"));
    assert_eq!(campus.present(HQ, r#"{"credentialId":"fire-brigade","verified":true}"#), "blocked");
    assert_eq!(campus.present(HQ, r#"{"credentialId":"visitor","verified":true,"direction":"out"}"#), "granted");
}

#[test]
fn a_blocked_card_stays_blocked_when_a_flow_issues_it_to_somebody_else() {
    let mut campus = Campus::new("");
    let issued = r#"{"card":"77","credentialId":"visitor","holder":"visitor","verified":true,"byNumber":true}"#;
    assert_eq!(campus.present(HQ, issued), "granted");
    campus.block(HQ, BlockTarget::Medium(BadgeKind::Card.id("77")));
    assert_eq!(campus.present(HQ, issued), "blocked");
}

#[test]
fn the_record_of_a_card_that_was_reported_too_late_names_it_and_its_holder() {
    for (historical, reason) in [(true, "historical"), (false, "too-old")] {
        let mut campus = Campus::new("");
        let event = event(PRESENTED_EVENT, "/sites/hq/devices/reader", campus.sites[HQ].at, ANNA);
        campus.advance(PRESENTATION_AGE_MAX_MS + 1);
        assert!(campus.sites[HQ].apply(Command::Site(SiteCommand::OfflineEvent { event, historical, access: None })).effects.is_empty());
        let record = decision_data(&campus.sites[HQ]).next().unwrap();
        let fields = ["reason", "holder", "badge"].map(|key| record.get(key).and_then(Value::as_str).unwrap().to_owned());
        assert_eq!(fields, [reason, "anna@example.com", &*BadgeKind::Card.id("1001")]);
    }
}

#[test]
fn rules_outlast_the_offline_lease_and_credentials_of_the_mesh_do_not() {
    let mut campus = Campus::new("");
    campus.is_connected = false;
    campus.advance(72 * HOUR + 1);
    assert_eq!([ANNA, VISITOR_PASS].map(|data| campus.present(HQ, data)), ["granted, offline-lease-expired", "offline-lease-expired"]);
    campus.sites[HQ].apply(Command::Site(SiteCommand::RenewOfflineLease { lease_ms: 0 })).reply.unwrap();
    campus.advance(1);
    assert_eq!([ANNA, ANNA_LEAVES].map(|data| campus.present(HQ, data)), ["offline-lease-expired", "granted"]);
}

#[test]
fn anti_passback_within_a_building_needs_no_other_one_and_counts_passages_that_name_no_one() {
    let mut campus = Campus::new("---\n{ kind: area, name: floor, doors: [ hq/door-1 ], anti_passback: { rule: hard } }");
    for exit in [r#"{"direction":"out"}"#, "{}", &format!(r#"{{"credentialId":"{}"}}"#, BadgeKind::Card.id("1001"))] {
        assert_eq!(campus.present(HQ, ANNA), "granted", "{exit}");
        campus.send(HQ, "door-1", PASSED_EVENT, "{}");
        assert_eq!(campus.present(HQ, ANNA), "anti-passback");
        campus.advance(1_000);
        assert_eq!(campus.present(HQ, ANNA_LEAVES), "granted");
        campus.send(HQ, "door-1", PASSED_EVENT, exit);
    }
    campus.present(HQ, ANNA);
    campus.send(HQ, "door-1", PASSED_EVENT, "{}");
    campus.relay();
    campus.advance(1_000);
    let forgive =
        crate::AntiPassbackCommand::Forgive { area: "floor".into(), person: Some("anna@example.com".into()), by: Actor::system() };
    assert_eq!(campus.mesh.apply(Command::AntiPassback(forgive)).reply, Ok(crate::Accepted::Forgiven { people: 1 }));
    assert_eq!(campus.present(HQ, ANNA), "granted");
}

const SHARED_AREA: &str = "---\n{ kind: area, name: floor, doors: [ hq/door-1, plant/door-1 ], anti_passback: { rule: hard } }";

#[test]
fn one_card_at_two_buildings_at_once_opens_one_door() {
    let mut campus = Campus::new(SHARED_AREA);
    assert_eq!([HQ, PLANT].map(|site| campus.present(site, ANNA)), ["waits"; 2]);
    campus.relay();
    assert_eq!(campus.sites.each_ref().map(decisions), [["granted"], ["anti-passback"]]);
    assert_eq!(campus.sites.each_ref().map(|site| site.state.effects.len()), [1, 0]);
    assert!(campus.present(PLANT, ANNA_LEAVES).starts_with("granted"), "an exit does not wait");
}

#[test]
fn a_question_without_an_answer_follows_the_rule_for_unreachable_sites_and_a_late_answer_opens_nothing() {
    let mut campus = Campus::new(SHARED_AREA);
    assert_eq!(campus.present(HQ, ANNA), "waits");
    campus.advance(ANSWER_TIMEOUT_MS);
    campus.relay();
    assert_eq!(decisions(&campus.sites[HQ]), ["anti-passback-unreachable"]);
    assert!(campus.sites[HQ].state.effects.is_empty() && campus.sites[HQ].state.admissions.is_empty());
    assert!(campus.mesh.state.anti_passback.openings.is_empty(), "the mesh group no longer keeps the door for her");

    assert_eq!(campus.present(PLANT, ANNA), "waits");
    campus.block(PLANT, BlockTarget::person("anna@example.com"));
    campus.relay();
    assert_eq!(decisions(&campus.sites[PLANT]), ["blocked"]);
    campus.is_connected = false;
    assert_eq!(campus.present(HQ, ANNA), "anti-passback-unreachable");
}

#[test]
fn an_interlock_of_two_buildings_opens_one_door() {
    let mut campus = Campus::new("---\n{ kind: area, name: lock, doors: [ hq/door-1, plant/door-1 ], interlock: true }");
    for site in [HQ, PLANT] {
        campus.send(site, "door-1", "spalla.device.closed", "{}");
    }
    campus.relay();
    assert_eq!([HQ, PLANT].map(|site| campus.present(site, ANNA)), ["waits"; 2]);
    campus.relay();
    assert_eq!(campus.sites.each_ref().map(decisions), [["granted"], ["interlock"]]);
}

#[test]
fn passages_of_somebody_who_was_erased_meanwhile_arrive_without_their_name() {
    let mut campus = Campus::new("");
    campus.present(HQ, ANNA);
    campus.advance(HOUR);
    let erasure = Erasure::new("erased-1", "salt", campus.mesh.at, "anna@example.com", []);
    campus.mesh.apply(Command::Erase { erasure, by: Actor::system() }).reply.unwrap();
    campus.relay();
    assert_eq!(decision_data(&campus.mesh).map(|data| data.get("holder").unwrap().to_json()).collect::<Vec<_>>(), [r#""erased-1""#]);
}

/// More items than a queue holds without packs. The size of a pack does not depend on how many there are.
#[test]
fn a_week_of_passages_fits_into_the_queue_and_arrives_once_and_in_order() {
    const PASSAGES: usize = 3_500;
    const WEEK: usize = 7 * 20_000;
    let mut campus = Campus::new("");
    campus.sites.iter_mut().chain([&mut campus.mesh]).for_each(|group| group.check_replica = false);
    let people = (0..1_000)
        .map(|number| format!("{{ kind: person, id: p{:x}@example.com, cards: [ '{}' ] }}\n---\n", number * 7_919, 50_000 + number));
    campus.declare(&(people.collect::<String>() + "{ kind: access-rule, name: all, everybody: true, doors: [ hq/door-1 ] }"));
    campus.is_connected = false;
    let mut random = StdRng::seed_from_u64(1);
    for _ in 0..PASSAGES {
        campus.advance(random.random_range(0..8_640));
        campus.send(HQ, "reader", PRESENTED_EVENT, &format!(r#"{{"card":"{}"}}"#, random.random_range(50_000..51_000)));
        // A door that does not answer would put the passage in doubt, which is one more item.
        let site = &mut campus.sites[HQ];
        let effect = site.effect();
        site.apply(Command::EffectAttempt { effect, node: NodeId(1) }).reply.unwrap();
        site.answer_ok(effect, r#"{"status":"done"}"#).reply.unwrap();
        campus.advance(random.random_range(0..2_000));
        campus.send(HQ, "door-1", PASSED_EVENT, "{}");
    }
    let site = &mut campus.sites[HQ];
    site.state = State::from_bytes(&site.state.to_bytes()).unwrap();
    site.state.rebuild_plans(spalla_shared::semantics::VERSION).unwrap();
    let outbox = &site.state.relay.outboxes[&GroupId::mesh()];
    assert_eq!((outbox.pending_len(), &outbox.loss), (3 * PASSAGES, &None));
    let per_passage = 3 * outbox.packs_size() / (outbox.pending_len() - outbox.items.len());
    println!("{per_passage} bytes for each passage");
    assert!(per_passage * WEEK < PACKS_SIZE_MAX * 2 / 3, "{per_passage} bytes for each passage");
    campus.relay();
    let holders = |group: &Harness| decision_data(group).map(|data| data.get("holder").cloned()).collect::<Vec<_>>();
    assert_eq!(holders(&campus.mesh).len(), PASSAGES);
    assert_eq!(holders(&campus.mesh), holders(&campus.sites[HQ]));
    assert_eq!(campus.mesh.state.presence.len(), campus.sites[HQ].state.presence.len());
}
