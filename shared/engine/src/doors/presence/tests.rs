//! One card admits one person, also while two sites cannot reach each other, and exits are never denied.

use super::*;
use crate::command::{Command, Entry, SiteCommand};
use crate::doors::control::{ADMITTED_EVENT, PASSED_EVENT, PRESENTED_EVENT, REFUSED_EVENT};
use crate::fixture::{event, test_state};
use crate::mesh::site_group;
use crate::record::RecordBody;
use crate::state::effect::Owner;
use crate::state::relay::{RelayItem, RelayPayload};
use crate::{ApplyOutput, RelayCommand, apply};
use spalla_shared::event::OwnEvent;
use spalla_shared::id::{GroupId, NodeId, PersonId};
use spalla_shared::resource::{Device, Resource};
use spalla_shared::semantics::DOORS;
use spalla_shared::time::Timestamp;

const HOUR: i64 = 3_600_000;
const NOW: Timestamp = Timestamp(100 * HOUR);

/// A group with an area `floor` that has the doors `hq/door-1` and `plant/door-1`. Vera has a grant for it.
struct Log {
    state: State,
    at: Timestamp,
    serial: u64,
}

impl Log {
    fn of(group: GroupId, rule: PassbackRule, when_unreachable: WhenUnreachable) -> Self {
        let mut state = test_state();
        state.group = group;
        let node = crate::state::Node { site: "plant".into(), ..state.nodes[&NodeId(1)].clone() };
        state.nodes.insert(NodeId(2), node);
        let door = state.devices[&DeviceId::new("hq/door-1")].clone();
        let device = Device { id: "plant/door-1".into(), ..door.device.clone() };
        state.devices.insert(device.id.clone(), crate::state::DeviceState { device, ..door });
        let reader = state.devices[&DeviceId::new("hq/reader")].clone();
        let device = Device { id: "plant/reader".into(), opens: Some("plant/door-1".into()), ..reader.device.clone() };
        state.devices.insert(device.id.clone(), crate::state::DeviceState { device, ..reader });
        state.plans.clear();
        let mut log = Self { state, at: NOW, serial: 0 };
        let rule = Some(AntiPassback { rule, when_unreachable });
        let area =
            Area { name: "floor".into(), doors: vec!["hq/door-1".into(), "plant/door-1".into()], anti_passback: rule, ..Area::default() };
        log.apply(crate::declare::validation::deploy(&log.state, vec![Resource::Area(area)], Actor::system()).unwrap())
            .reply
            .expect("deployed");
        if log.state.group == GroupId::mesh() {
            let (credential, grant) = credential_and_grant(Value::Null);
            log.state.credentials.insert(credential.id.clone(), credential);
            log.state.grants.insert(grant.id.clone(), grant);
            log.state.rebuild_plans(spalla_shared::semantics::VERSION).expect("plans");
        } else {
            log.apply(Command::Site(SiteCommand::RenewOfflineLease { lease_ms: HOUR as u64 }));
        }
        log
    }

    fn mesh(rule: PassbackRule, when_unreachable: WhenUnreachable) -> Self {
        Self::of(GroupId::mesh(), rule, when_unreachable)
    }

    fn apply(&mut self, command: Command) -> ApplyOutput {
        let entry = Entry { index: self.state.applied + 1, at: self.at, command };
        apply(&mut self.state, &entry)
    }

    fn event(&mut self, kind: &str, site: &str, direction: &str) -> Event {
        self.serial += 1;
        let data = format!(r#"{{"credentialId":"c1","verified":true,"direction":"{direction}"}}"#);
        let mut event = event(kind, &format!("/sites/{site}/devices/reader"), self.at, &data);
        event.id = format!("{site}-{}", self.serial).into();
        event
    }

    fn pass(&mut self, site: &str, direction: &str) {
        let event = self.event(PASSED_EVENT, site, direction);
        self.apply(Command::Event { event, historical: false }).reply.expect("accepted");
    }

    /// Presents the credential at a reader. Returns `granted`, `granted, WARNING`, or the reason of the denial.
    fn present(&mut self, site: &str, direction: &str) -> String {
        let event = self.event(PRESENTED_EVENT, site, direction);
        let applied = self.apply(Command::Event { event, historical: false });
        self.decision(&applied)
    }

    fn decision(&mut self, applied: &ApplyOutput) -> String {
        // As if the door's pulse had ended, so that the next command is not a repetition.
        self.state.device_commands.recent.clear();
        let text = |name: &str, data: &Value| data.get(name).and_then(Value::as_str).map(str::to_owned);
        let decision = applied.records.iter().find_map(|record| match &record.body {
            RecordBody::Audit(link) if &*link.action == "access.granted" => {
                Some(text("warning", &link.data).map_or("granted".into(), |warning| format!("granted, {warning}")))
            }
            RecordBody::Audit(link) if &*link.action == "access.denied" => text("reason", &link.data),
            _ => None,
        });
        let decision = decision.expect("a decision");
        assert_eq!(applied.effects.len(), usize::from(decision.starts_with("granted")), "{decision}");
        decision
    }

    fn apply_anti_passback(&mut self, command: AntiPassbackCommand) -> Reply {
        self.apply(Command::AntiPassback(command)).reply
    }
}

/// Vera's credential and her grant for the area.
fn credential_and_grant(claims: Value) -> (Credential, crate::state::credential::Grant) {
    let credential = Credential {
        id: "c1".into(),
        owner: Owner::Detached,
        holder: "vera".into(),
        kind: "card".into(),
        valid_from: Timestamp(0),
        valid_until: Timestamp(200 * HOUR),
        claims,
        revoked_at: None,
    };
    let grant = crate::state::credential::Grant {
        id: "g1".into(),
        owner: Owner::Detached,
        credential: "c1".into(),
        area: None,
        doors: vec!["hq/door-1".into(), "plant/door-1".into()],
        from: Timestamp(0),
        until: Timestamp(200 * HOUR),
    };
    (credential, grant)
}

#[test]
fn one_card_admits_one_person() {
    for (rule, second_entry) in [(PassbackRule::Hard, "anti-passback"), (PassbackRule::Soft, "granted, anti-passback")] {
        let mut log = Log::mesh(rule, WhenUnreachable::Deny);
        assert_eq!(log.present("hq", "in"), "granted", "{rule:?}");
        assert_eq!(log.present("hq", "in"), "granted", "opening a door without passing it is not an entry");
        log.pass("hq", "in");
        assert_eq!(log.present("plant", "in"), second_entry, "the rule applies to every door of the area");
        assert_eq!(log.present("plant", "out"), "granted");
        log.pass("plant", "out");
        assert_eq!(log.present("hq", "out"), "granted, anti-passback", "exits are never denied");
        assert_eq!(log.present("hq", "in"), "granted");
    }
}

#[test]
fn split_area_denies_or_warns_as_configured() {
    for (rule, when_unreachable, decision) in [
        (PassbackRule::Hard, WhenUnreachable::Deny, "anti-passback-unreachable"),
        (PassbackRule::Hard, WhenUnreachable::Warn, "granted, anti-passback-unreachable"),
        (PassbackRule::Soft, WhenUnreachable::Deny, "granted, anti-passback-unreachable"),
    ] {
        let mut log = Log::mesh(rule, when_unreachable);
        log.apply_anti_passback(AntiPassbackCommand::SiteUnreachable { site: "plant".into() }).expect("accepted");
        assert_eq!(log.present("hq", "in"), decision, "{rule:?} {when_unreachable:?}");
        assert_eq!(log.present("hq", "out"), "granted", "exits from a split area cause no warning");
        assert_eq!(log.apply_anti_passback(AntiPassbackCommand::SiteUnreachable { site: "plant".into() }), Ok(Accepted::Duplicate));
        log.apply_anti_passback(AntiPassbackCommand::SiteCaughtUp { site: "plant".into() }).expect("accepted");
        assert_eq!(log.present("hq", "in"), "granted");
    }
    let mut log = Log::mesh(PassbackRule::Hard, WhenUnreachable::Deny);
    log.apply_anti_passback(AntiPassbackCommand::SiteUnreachable { site: "plant".into() }).expect("accepted");
    let fire_brigade = credential_and_grant(Value::object([("emergency", Value::Bool(true))])).0;
    log.state.credentials.insert(fire_brigade.id.clone(), fire_brigade);
    assert_eq!(log.present("hq", "in"), "granted", "the rule does not apply to emergency credentials");
}

#[test]
fn isolated_site_uses_the_mesh_snapshot_and_its_own_passages() {
    let mut mesh = Log::mesh(PassbackRule::Hard, WhenUnreachable::Warn);
    mesh.pass("hq", "in");
    for (spans_sites, when_unreachable, inside, outside) in [
        (false, WhenUnreachable::Deny, "anti-passback", "granted"),
        (true, WhenUnreachable::Deny, "anti-passback-unreachable", "anti-passback-unreachable"),
        (true, WhenUnreachable::Warn, "granted, anti-passback-unreachable", "granted, anti-passback-unreachable"),
    ] {
        let mut site_log = Log::of(GroupId::of_site(&"hq".into()), PassbackRule::Hard, when_unreachable);
        let present = |site_log: &mut Log, mesh: &Log| {
            let event = site_log.event(PRESENTED_EVENT, "hq", "in");
            let mut known = site_group::access_snapshot(&mesh.state, &event, None, false);
            assert!(known.areas[0].spans_sites && known.areas[0].passage.is_some_and(|passage| passage.inside == Some(true)), "{known:?}");
            known.areas[0].spans_sites = spans_sites;
            known.areas[0].rule.when_unreachable = when_unreachable;
            let applied =
                site_log.apply(Command::Site(SiteCommand::OfflineEvent { event, historical: false, access: Some(Box::new(known)) }));
            site_log.decision(&applied)
        };
        assert_eq!(present(&mut site_log, &mesh), inside);
        // Vera leaves. The site records it, so the snapshot of the mesh is older.
        site_log.at = NOW.plus(1);
        let event = site_log.event(PASSED_EVENT, "hq", "out");
        let known = site_group::access_snapshot(&mesh.state, &event, None, false);
        site_log
            .apply(Command::Site(SiteCommand::OfflineEvent { event, historical: false, access: Some(Box::new(known)) }))
            .reply
            .expect("accepted");
        assert_eq!(present(&mut site_log, &mesh), outside);
    }
}

#[test]
fn passages_of_a_reconnected_site_count_before_the_hard_rule_applies_again() {
    let mut mesh = Log::mesh(PassbackRule::Hard, WhenUnreachable::Warn);
    mesh.apply_anti_passback(AntiPassbackCommand::SiteUnreachable { site: "plant".into() }).expect("accepted");
    // At 100 h Vera enters at the plant, which is unreachable. At 101 h she leaves at hq, which the mesh records at once.
    let first_entry = mesh.event(PASSED_EVENT, "plant", "in");
    mesh.at = Timestamp(101 * HOUR);
    mesh.pass("hq", "out");
    let second_entry = {
        let mut event = mesh.event(PASSED_EVENT, "plant", "in");
        event.time = Timestamp(102 * HOUR);
        event
    };
    mesh.at = Timestamp(103 * HOUR);
    assert_eq!(
        mesh.present("hq", "in"),
        "granted, anti-passback-unreachable",
        "the site is connected, but its passages have not all arrived"
    );
    let item = |seq, event: &Event| RelayItem {
        seq,
        at: event.time,
        offset_ms: 0,
        payload: RelayPayload::DeviceEvent { event: event.clone(), historical: false },
    };
    let items = vec![item(1, &first_entry), item(2, &second_entry)];
    let from = GroupId::of_site(&"plant".into());
    mesh.apply(Command::Relay(RelayCommand::Deliver { from, items, upto_seq: 2 })).reply.expect("delivered");
    assert_eq!(mesh.state.anti_passback.passages["floor"]["vera"], Passage::new(Some(true), Timestamp(102 * HOUR)));
    mesh.apply_anti_passback(AntiPassbackCommand::SiteCaughtUp { site: "plant".into() }).expect("accepted");
    assert_eq!(mesh.present("hq", "in"), "anti-passback");

    // An older passage that arrives late changes nothing.
    mesh.pass("hq", "out");
    let mut old = mesh.event(PASSED_EVENT, "plant", "in");
    old.time = NOW;
    mesh.apply(Command::Event { event: old, historical: true }).reply.expect("accepted");
    assert_eq!(mesh.present("plant", "in"), "granted");
}

#[test]
fn forgiven_person_can_enter_and_the_audit_trail_names_the_operator() {
    let mut log = Log::mesh(PassbackRule::Hard, WhenUnreachable::Deny);
    log.pass("hq", "in");
    assert_eq!(log.present("hq", "in"), "anti-passback");
    let forgive = |area: &str, person: Option<&str>| AntiPassbackCommand::Forgive {
        area: area.into(),
        person: person.map(Into::into),
        by: Actor::new("user:anna"),
    };
    assert_eq!(log.apply_anti_passback(forgive("main", None)).unwrap_err().code, "not-found".into(), "an area without a rule");
    for person in [Some("vera"), None] {
        log.pass("hq", "in");
        log.apply_anti_passback(forgive("floor", Some("uwe"))).expect("accepted, although uwe is not inside");
        assert_eq!(log.present("hq", "in"), "anti-passback");
        let applied = log.apply(Command::AntiPassback(forgive("floor", person)));
        let RecordBody::Audit(link) = &applied.records[0].body else { panic!("{applied:?}") };
        assert_eq!(
            (&*link.action, link.actor.as_str(), link.data.get("forgiven")),
            ("area.forgiven", "user:anna", Some(&Value::from(1i64)))
        );
        assert_eq!(log.present("hq", "in"), "granted");
        // A passage from before the forgiveness arrives late from the other site.
        let mut before = log.event(PASSED_EVENT, "plant", "in");
        before.time = Timestamp(NOW.millis() - 1);
        log.apply(Command::Event { event: before, historical: true }).reply.expect("accepted");
        assert_eq!(log.present("hq", "in"), "granted", "older passages do not count after the forgiveness");
        log.at = log.at.plus(1_000);
    }
    log.pass("hq", "in");
    let area = Area { anti_passback: None, ..log.state.areas["floor"].clone() };
    log.apply(crate::declare::validation::deploy(&log.state, vec![Resource::Area(area)], Actor::system()).unwrap())
        .reply
        .expect("deployed");
    assert!(log.state.anti_passback.is_empty(), "the state of an area without a rule is removed");
}

#[test]
fn direction_is_case_insensitive_and_unknown_directions_are_ignored() {
    let mut log = Log::mesh(PassbackRule::Hard, WhenUnreachable::Deny);
    log.pass("hq", "sideways");
    assert!(log.state.anti_passback.is_empty());
    log.pass("hq", "IN");
    assert_eq!(log.present("hq", "in"), "anti-passback");
    assert_eq!(log.present("hq", "sideways"), "anti-passback");
    log.pass("hq", "OUT");
    assert_eq!(log.present("hq", "in"), "granted");
}

#[test]
fn removed_site_does_not_count_as_unreachable() {
    let mut log = Log::mesh(PassbackRule::Hard, WhenUnreachable::Deny);
    let member = |site: &str| crate::state::roster::Member {
        site: site.into(),
        address: "h:1".into(),
        voting: crate::state::roster::VotingPolicy::Auto,
        joined_at: NOW,
    };
    log.state.roster.newest_id = NodeId(2);
    log.state.roster.members = [(NodeId(1), member("hq")), (NodeId(2), member("plant"))].into();
    log.apply_anti_passback(AntiPassbackCommand::SiteUnreachable { site: "plant".into() }).expect("accepted");
    assert_eq!(log.present("hq", "in"), "anti-passback-unreachable");
    let remove = crate::command::MemberCommand::Remove { node: NodeId(2), keep_credentials: false, by: Actor::system() };
    log.apply(Command::Member(remove)).reply.expect("removed");
    assert_eq!(log.present("hq", "in"), "granted");
}

#[test]
fn site_group_rejects_anti_passback_commands() {
    let mut site_log = Log::of(GroupId::of_site(&"hq".into()), PassbackRule::Hard, WhenUnreachable::Deny);
    let rejection = site_log.apply_anti_passback(AntiPassbackCommand::SiteUnreachable { site: "hq".into() }).expect_err("rejected");
    assert_eq!(&*rejection.code, "invalid");
}

#[test]
fn people_of_an_area_are_bounded_and_the_oldest_passage_is_removed_first() {
    let mut log = Log::mesh(PassbackRule::Hard, WhenUnreachable::Deny);
    let full = (0..PEOPLE_MAX).map(|n| (PersonId::from(format!("p{n}")), Passage::new(Some(true), Timestamp(n as i64)))).collect();
    log.state.anti_passback.passages.insert("floor".into(), full);
    log.pass("hq", "in");
    let people = &log.state.anti_passback.passages["floor"];
    assert_eq!((people.len(), people.contains_key("p0"), people.contains_key("vera")), (PEOPLE_MAX, false, true));
}

#[test]
fn only_sites_that_share_an_area_with_a_rule_are_tracked() {
    let mut log = Log::mesh(PassbackRule::Hard, WhenUnreachable::Deny);
    assert_eq!(sites_sharing_areas(&log.state), BTreeSet::from(["hq".into(), "plant".into()]));
    let area = log.state.areas.get_mut("floor").expect("the area");
    area.doors.pop();
    assert!(sites_sharing_areas(&log.state).is_empty());
}

#[test]
fn card_shown_at_two_doors_at_once_opens_one() {
    for (rule, second) in [(PassbackRule::Hard, "anti-passback"), (PassbackRule::Soft, "granted, anti-passback")] {
        let mut log = Log::mesh(rule, WhenUnreachable::Deny);
        assert_eq!(log.present("hq", "in"), "granted");
        assert_eq!(log.present("plant", "in"), second, "{rule:?}: the first door is still open");
        assert_eq!(log.present("plant", "out"), "granted", "exits are never denied");
        log.at = NOW.plus(6_001);
        assert_eq!(log.present("plant", "in"), "granted", "nobody went through the first door, and it is closed again");
    }
    // The first door did not open.
    let mut log = Log::mesh(PassbackRule::Hard, WhenUnreachable::Deny);
    let event = log.event(PRESENTED_EVENT, "hq", "in");
    let opening = log.apply(Command::Event { event, historical: false }).effects[0].id;
    let outcome = crate::Outcome::Failed { problem: spalla_shared::problem::Problem::spalla("refused", 409, "jammed") };
    log.apply(Command::EffectDone { effect: opening, outcome, node: NodeId(1) }).reply.expect("accepted");
    assert_eq!(log.present("plant", "in"), "granted");
}

#[test]
fn isolated_site_knows_which_door_the_mesh_has_just_opened() {
    let mut mesh = Log::mesh(PassbackRule::Hard, WhenUnreachable::Warn);
    assert_eq!(mesh.present("plant", "in"), "granted");
    let event = mesh.event(PRESENTED_EVENT, "hq", "in");
    let mut known = site_group::access_snapshot(&mesh.state, &event, None, false);
    known.areas[0].spans_sites = false;
    let mut site = Log::of(GroupId::of_site(&"hq".into()), PassbackRule::Hard, WhenUnreachable::Warn);
    let applied = site.apply(Command::Site(SiteCommand::OfflineEvent { event, historical: false, access: Some(Box::new(known)) }));
    assert_eq!(site.decision(&applied), "anti-passback");
}

/// Each of the logs of the mesh, `hq` and `plant` is right or an hour ahead.
fn all_leads() -> impl Iterator<Item = [i64; 3]> {
    (0..8).map(|bits| [1, 2, 4].map(|bit| if bits & bit == 0 { 0 } else { HOUR }))
}

/// The site delivers a passage of the minute `passed` in the minute `delivered`, both in real time.
fn deliver_passage(mesh: &mut Log, leads: [i64; 3], (site, direction): (&str, &str), passed: i64, delivered: i64) {
    let (mesh_lead, site_lead) = (leads[0], leads[if site == "hq" { 1 } else { 2 }]);
    let time = |minute: i64, lead: i64| Timestamp(NOW.millis() + minute * 60_000 + lead);
    (mesh.at, mesh.state.semantics) = (time(delivered, mesh_lead), DOORS);
    let event = Event { time: time(passed, site_lead), ..mesh.event(PASSED_EVENT, site, direction) };
    let (seq, payload) = (mesh.serial, RelayPayload::DeviceEvent { event, historical: false });
    let items = vec![RelayItem { seq, at: time(passed, mesh_lead), offset_ms: mesh_lead - site_lead, payload }];
    mesh.apply(Command::Relay(RelayCommand::Deliver { from: GroupId::of_site(&site.into()), items, upto_seq: seq }))
        .reply
        .expect("accepted");
}

#[test]
fn the_mesh_follows_a_person_between_buildings_whichever_logs_are_ahead() {
    for leads in all_leads() {
        let mut mesh = Log::mesh(PassbackRule::Hard, WhenUnreachable::Deny);
        // As before the upgrade, when the mesh group got the passages itself.
        mesh.at = Timestamp(NOW.millis() + leads[0]);
        mesh.pass("hq", "out");
        let walk = [("hq", "in"), ("hq", "out"), ("plant", "in"), ("hq", "in"), ("plant", "out"), ("hq", "in")];
        for (minute, passage) in (1..).zip(walk) {
            deliver_passage(&mut mesh, leads, passage, minute, minute);
            assert_eq!(inside(&mut mesh).len(), usize::from(passage == ("hq", "in")), "{leads:?}, minute {minute}");
            assert_eq!(
                mesh.state.anti_passback.inside(&"floor".into()).count(),
                usize::from(passage.1 == "in"),
                "{leads:?}, minute {minute}"
            );
        }
    }
}

#[test]
fn late_passages_of_one_building_take_no_one_off_the_roll_call_of_another() {
    let mesh_jumps_meanwhile = ([0, 0, 0], [HOUR, 0, 0]);
    for (leads, later_leads) in all_leads().map(|leads| (leads, leads)).chain([mesh_jumps_meanwhile]) {
        let mut mesh = Log::mesh(PassbackRule::Hard, WhenUnreachable::Deny);
        deliver_passage(&mut mesh, leads, ("hq", "in"), 10, 10);
        deliver_passage(&mut mesh, later_leads, ("plant", "in"), 1, 20);
        deliver_passage(&mut mesh, later_leads, ("plant", "out"), 2, 20);
        assert_eq!(inside(&mut mesh), ["vera"], "{leads:?}, then {later_leads:?}");
    }
}

#[test]
fn a_new_incarnation_records_an_entry_after_an_exit_from_a_log_that_is_ahead() {
    let mut mesh = Log::mesh(PassbackRule::Soft, WhenUnreachable::Warn);
    let mut site = Log::of(GroupId::of_site(&"hq".into()), PassbackRule::Soft, WhenUnreachable::Warn);
    let enter = |site: &mut Log| {
        site.at = site.at.plus(60_000);
        let event = event(PASSED_EVENT, "/sites/hq/devices/reader", site.at, r#"{"holder":"vera","direction":"in"}"#);
        let event = Event { id: site.at.to_rfc3339().into(), ..event };
        site.apply(Command::Site(SiteCommand::OfflineEvent { event, historical: false, access: None })).reply.expect("accepted");
    };
    enter(&mut site);
    mesh.at = NOW.plus(HOUR as u64);
    mesh.pass("hq", "out");
    mesh.state.semantics = DOORS;
    site.state.start_incarnation(1, &mesh.state);
    assert!(inside(&mut site).is_empty());
    enter(&mut site);
    assert_eq!(inside(&mut site), ["vera"]);
}

/// The people inside, as an evacuation sees them.
fn inside(log: &mut Log) -> Vec<String> {
    let at = log.at;
    let context = ApplyContext::new(&mut log.state, 1, at);
    people_inside(&context, Some("hq"), None).iter().filter_map(Value::as_str).map(str::to_owned).collect()
}

fn report(log: &mut Log, kind: &str, device: &str, data: &str) -> ApplyOutput {
    log.serial += 1;
    log.at = log.at.plus(1);
    let mut event = event(kind, &format!("/sites/hq/devices/{device}"), log.at, data);
    event.id = log.serial.to_string().into();
    log.apply(Command::Event { event, historical: false })
}

#[test]
fn people_whom_a_controller_admits_are_inside_until_they_leave() {
    let mut log = Log::mesh(PassbackRule::Soft, WhenUnreachable::Deny);
    for (data, expected) in [
        (r#"{"card":8100001,"direction":"in"}"#, &["8100001"][..]),
        (r#"{"card":"77","name":"Vera","method":"code"}"#, &["8100001", "Vera"]),
        (r#"{"method":"hand"}"#, &["8100001", "Vera"]),
        (r#"{"card":8100001,"direction":"OUT"}"#, &["Vera"]),
        (r#"{"name":"Vera","direction":"sideways"}"#, &["Vera"]),
        (r#"{"name":"Uwe","direction":"sideways"}"#, &["Vera"]),
    ] {
        let applied = report(&mut log, ADMITTED_EVENT, "door-1", data);
        assert_eq!(inside(&mut log), expected, "{data}");
        let audit =
            applied.records.iter().any(|record| matches!(&record.body, RecordBody::Audit(link) if &*link.action == "access.admitted"));
        assert!(audit, "{data}");
    }
    let applied = report(&mut log, REFUSED_EVENT, "door-1", r#"{"card":"99","method":"code"}"#);
    let refused = applied.records.iter().find_map(|record| match &record.body {
        RecordBody::Audit(link) if &*link.action == "access.refused" => Some((link.subject.to_string(), link.data.get("person").cloned())),
        _ => None,
    });
    assert_eq!(refused, Some(("hq/door-1".into(), Some(Value::from("99")))));
    assert_eq!(inside(&mut log), ["Vera"]);
}

#[test]
fn opened_door_counts_as_an_entry_if_nothing_there_reports_passages() {
    let mut log = Log::mesh(PassbackRule::Soft, WhenUnreachable::Deny);
    log.present("hq", "in");
    assert_eq!(inside(&mut log), ["vera"]);
    log.at = log.at.plus(1);
    log.present("hq", "out");
    assert!(inside(&mut log).is_empty());
}

#[test]
fn direction_of_the_door_applies_to_readers_that_report_none() {
    let mut log = Log::mesh(PassbackRule::Hard, WhenUnreachable::Deny);
    report(&mut log, PASSED_EVENT, "door-1", r#"{"holder":"vera"}"#);
    assert_eq!(inside(&mut log), ["vera"]);
    log.state.devices.get_mut(&DeviceId::new("hq/door-1")).expect("declared").device.direction = Some(Direction::Out);
    report(&mut log, PASSED_EVENT, "reader", r#"{"holder":"vera"}"#);
    assert!(inside(&mut log).is_empty());
}

#[test]
fn alarm_is_raised_when_the_list_of_people_is_full() {
    let mut log = Log::mesh(PassbackRule::Soft, WhenUnreachable::Deny);
    report(&mut log, PASSED_EVENT, "door-1", r#"{"holder":"first"}"#);
    let first = log.state.presence["first"].clone();
    log.state.presence = (0..PEOPLE_MAX).map(|n| (PersonId::from(format!("p{n}")), first.clone())).collect();
    let alarms = |log: &Log| log.state.outbox.items.iter().filter(|item| item.event.is(OwnEvent::PresenceListFull)).count();
    report(&mut log, PASSED_EVENT, "door-1", r#"{"holder":"missing"}"#);
    assert_eq!(alarms(&log), 1);
    report(&mut log, PASSED_EVENT, "door-1", r#"{"holder":"another"}"#);
    assert_eq!(alarms(&log), 1, "one alarm, not one per person");
    log.at = log.at.plus(LIST_FULL_INTERVAL_MS);
    report(&mut log, PASSED_EVENT, "door-1", r#"{"holder":"another"}"#);
    assert_eq!(alarms(&log), 2);
}
