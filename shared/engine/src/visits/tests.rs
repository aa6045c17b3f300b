//! The register in a mesh group and a site group that are connected or cut off. `config/scenarios/visitor.yaml` has the journeys in one group.

mod ended;
mod kinds;
mod lost_data;
mod names;
mod namesakes;
mod paused_flow;
mod remote_check_out;
mod undo;

use super::hours::Hours;
use super::recognition::known_visitor;
use crate::command::{Command, Reply, VisitCommand};
use crate::core::context::ApplyContext;
use crate::declare::kinds::Kind;
use crate::mesh::relay_tests::GroupPair;
use crate::record::RecordBody;
use crate::state::State;
use crate::state::journey::{Journey, Proof, StepKind, Terms, VisitAction, VisitKind};
use crate::state::presence::LastSeen;
use crate::state::visit::{Booking, Visit, VisitState, Visitor};
use crate::tests::harness::Harness;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use spalla_shared::id::{Actor, CredentialId, DeviceId, GroupId, InstanceId};
use spalla_shared::resource::{Resource, ResourceKey, ResourceKind, read};
use spalla_shared::time::Timestamp;

const HOUR: u64 = 60 * 60 * 1000;
const DAY: u64 = 24 * HOUR;
const CHECK_IN: VisitAction = VisitAction::CheckIn { proof: Proof::Staff, is_id_checked: false };
const CHECK_OUT: VisitAction = VisitAction::CheckOut { returns: false };
const CANCEL: VisitAction = VisitAction::Cancel { reason: None };
/// Admits everybody.
const FLOW: &str = "
document: { dsl: '1.0.3', namespace: test, name: receive, version: '1.0.0', metadata: { spalla/scope: site } }
do:
  - open: { call: visit.open }
  - arrival: { call: visit.wait, with: { for: [ arrival ] } }
  - admit: { call: visit.record, with: { step: admitted } }
  - pass: { call: visit.pass }
  - stay: { call: visit.wait, with: { for: [ end ] } }
";

fn groups() -> GroupPair {
    GroupPair::new(&[FLOW.into()])
}

fn booking(name: &str, kind: VisitKind, from: Timestamp, length: u64) -> Booking {
    Booking {
        site: Some("hq".into()),
        flow: "test/receive".into(),
        kind,
        visitor: Visitor { name: name.into(), ..Visitor::default() },
        host: Some("anna".into()),
        terms: Terms { from, until: from.plus(length), ..Terms::default() },
        ..Booking::default()
    }
}

fn apply(group: &mut Harness, command: VisitCommand) -> Reply {
    group.apply(Command::Visit(Box::new(command))).reply
}

fn invite(group: &mut Harness, id: &str, name: &str) -> Reply {
    let booking = booking(name, VisitKind::Invited, group.at, 2 * HOUR);
    apply(group, VisitCommand::Invite { id: id.into(), booking, repeats: Vec::new(), by: Actor::user("anna") })
}

fn walk_in(group: &mut Harness, id: &str, name: &str) -> Reply {
    let booking = booking(name, VisitKind::WalkIn, group.at, 2 * HOUR);
    let command = VisitCommand::WalkIn { id: id.into(), booking, proof: Proof::Staff, is_id_checked: false, by: Actor::user("rita") };
    apply(group, command)
}

fn act(group: &mut Harness, id: &str, action: VisitAction) -> Reply {
    apply(group, VisitCommand::Act { visits: vec![id.into()], action, by: Actor::user("rita") })
}

fn visit<'a>(group: &'a Harness, id: &str) -> (&'a Visit, &'a Journey) {
    let visit = &group.state.visits[&InstanceId::new(id)];
    (visit, visit.journey.as_deref().unwrap())
}

fn trail(group: &Harness, id: &str) -> Vec<String> {
    let actions = group.records.iter().filter_map(|record| match record {
        RecordBody::Audit(record) if *record.subject == *id => record.action.strip_prefix("visit.").map(str::to_owned),
        _ => None,
    });
    actions.collect()
}

fn at(text: &str) -> Timestamp {
    Timestamp::parse_rfc3339(text).unwrap()
}

#[test]
fn a_cut_off_building_receives_visitors_and_the_mesh_learns_every_step() {
    let mut groups = groups();
    invite(&mut groups.mesh, "early", "Vera").unwrap();
    groups.relay();
    invite(&mut groups.mesh, "meanwhile", "Mia").unwrap();
    assert!(visit(&groups.mesh, "meanwhile").1.is_unconfirmed());
    assert_eq!(&*act(&mut groups.mesh, "early", CHECK_IN).unwrap_err().code, "conflict", "only the building sees a visitor");
    act(&mut groups.site, "early", CHECK_IN).unwrap();
    walk_in(&mut groups.site, "walk-in", "Will").unwrap();
    groups.advance(HOUR);
    act(&mut groups.site, "early", CHECK_OUT).unwrap();
    groups.relay();
    for (id, state) in [("early", VisitState::Gone), ("walk-in", VisitState::Inside), ("meanwhile", VisitState::Expected)] {
        assert_eq!((visit(&groups.mesh, id).0.state, visit(&groups.site, id).0.state), (state, state), "{id}");
        assert!(!visit(&groups.mesh, id).1.is_unconfirmed(), "{id}");
    }
    assert_eq!(trail(&groups.mesh, "early"), ["invited", "arrived", "admitted", "pass-issued", "checked-out"]);
}

#[test]
fn a_cancellation_that_arrives_after_the_visitor_is_refused_and_the_mesh_shows_the_truth() {
    let mut groups = groups();
    invite(&mut groups.mesh, "v", "Vera").unwrap();
    groups.relay();
    act(&mut groups.mesh, "v", CANCEL).unwrap();
    act(&mut groups.site, "v", CHECK_IN).unwrap();
    groups.relay();
    let (copy, journey) = visit(&groups.mesh, "v");
    assert_eq!((copy.state, journey.has_step(StepKind::RequestRefused)), (VisitState::Inside, true));
}

#[test]
fn a_leaver_with_visits_is_one_task_for_the_operators() {
    let mut groups = groups();
    let declare = |mesh: &mut Harness, id: &str, is_active: bool| {
        let resources = read(&format!("kind: person\nid: {id}\nactive: {is_active}\n")).unwrap();
        mesh.apply(crate::declare::validation::deploy(&mesh.state, resources, Actor::system()).unwrap()).reply.unwrap();
        mesh.state.work_items.len()
    };
    assert_eq!(["ben", "anna"].map(|id| declare(&mut groups.mesh, id, true)), [0, 0]);
    invite(&mut groups.mesh, "v", "Vera").unwrap();
    invite(&mut groups.mesh, "m", "Mia").unwrap();
    assert_eq!(["ben", "anna", "anna"].map(|id| declare(&mut groups.mesh, id, false)), [0, 1, 1]);
}

#[test]
fn a_visitor_is_registered_once() {
    let mut groups = groups();
    invite(&mut groups.mesh, "invited", "Müller, Anna-Lena").unwrap();
    assert_eq!(&*invite(&mut groups.mesh, "again", "anna lena müller").unwrap_err().code, "conflict");
    groups.relay();
    walk_in(&mut groups.site, "second", "ANNA LENA MÜLLER").unwrap();
    assert_eq!((groups.site.state.visits.len(), visit(&groups.site, "invited").0.state), (1, VisitState::Inside));

    // The invitation is still on its way.
    invite(&mut groups.mesh, "late", "Ben Okafor").unwrap();
    walk_in(&mut groups.site, "at-the-desk", "Ben Okafor").unwrap();
    groups.relay();
    assert!(visit(&groups.mesh, "late").1.has_step(StepKind::Superseded));
    assert_eq!(groups.mesh.state.open_journeys().count(), 2);
}

#[test]
fn a_namesake_with_other_details_has_a_visit_of_their_own() {
    let visitor = |[email, phone, company]: [Option<&str>; 3]| Visitor {
        name: "Wei Chen".into(),
        email: email.map(Into::into),
        phone: phone.map(Into::into),
        company: company.map(Into::into),
        plate: None,
    };
    let first = [Some("wei@alpha.example"), Some("+44 7700 900123"), Some("Alpha")];
    for (second, is_same) in [
        ([None, None, None], true),
        ([None, None, Some("ALPHA")], true),
        ([Some("wei@home.example"), Some("07700 900123"), None], true),
        ([Some("wei2@alpha.example"), None, Some("Alpha")], false),
        ([Some("chen@beta.example"), None, None], false),
        ([None, Some("07700 900999"), None], false),
        ([None, None, Some("Beta")], false),
    ] {
        for kinds in
            [VisitKind::Invited, VisitKind::WalkIn].into_iter().flat_map(|one| [[one, VisitKind::Invited], [one, VisitKind::WalkIn]])
        {
            let mut groups = groups();
            for (id, kind, details) in [("first", kinds[0], first), ("second", kinds[1], second)] {
                let booking = Booking { visitor: visitor(details), ..booking("", kind, groups.mesh.at, HOUR) };
                let (id, by) = (id.into(), Actor::user("rita"));
                let _ = match kind {
                    VisitKind::Invited => apply(&mut groups.mesh, VisitCommand::Invite { id, booking, repeats: Vec::new(), by }),
                    _ => apply(&mut groups.site, VisitCommand::WalkIn { id, booking, proof: Proof::Name, is_id_checked: false, by }),
                };
                groups.relay();
            }
            assert_eq!(groups.site.state.open_journeys().count(), if is_same { 1 } else { 2 }, "{kinds:?}: {second:?}");
        }
    }
}

#[test]
fn of_two_namesakes_in_one_company_the_one_with_that_host_checks_in() {
    for (host, id) in [("anna", "a"), ("ben", "b")] {
        let mut groups = groups();
        let now = groups.mesh.at;
        let with = |kind, host: &str, email: Option<String>| {
            let visitor =
                Visitor { name: "Wei Chen".into(), company: Some("Alpha".into()), email: email.map(Into::into), ..Visitor::default() };
            Booking { visitor, host: Some(host.into()), ..booking("", kind, now, HOUR) }
        };
        for (host, id) in [("anna", "a"), ("ben", "b")] {
            let booking = with(VisitKind::Invited, host, Some(format!("{id}@alpha.example")));
            assert!(known_visitor(&groups.mesh.state, &booking.visitor, Some(host)).is_none(), "each needs a row on the roll call");
            apply(&mut groups.mesh, VisitCommand::Invite { id: id.into(), booking, repeats: Vec::new(), by: Actor::system() }).unwrap();
        }
        groups.relay();
        let booking = with(VisitKind::WalkIn, host, None);
        let arrival = VisitCommand::WalkIn { id: "new".into(), booking, proof: Proof::Name, is_id_checked: false, by: Actor::system() };
        apply(&mut groups.site, arrival).unwrap();
        assert_eq!(visit(&groups.site, id).0.state, VisitState::Inside);
    }
}

#[test]
fn a_desk_that_registers_the_name_of_somebody_who_is_there_adds_a_visit_unless_a_detail_is_the_same() {
    let address = Some("tom@example.org");
    for (first, second, count) in [(None, None, 2), (None, address, 2), (address, None, 2), (address, address, 1)] {
        let mut groups = groups();
        for (id, email) in [("first", first), ("second", second)] {
            let visitor = Visitor { name: "Tom Lee".into(), email: email.map(Into::into), ..Visitor::default() };
            let booking = Booking { visitor, ..booking("", VisitKind::WalkIn, groups.site.at, HOUR) };
            let by = Actor::user("rita");
            apply(&mut groups.site, VisitCommand::WalkIn { id: id.into(), booking, proof: Proof::Staff, is_id_checked: false, by })
                .unwrap();
        }
        assert_eq!(groups.site.state.open_journeys().count(), count, "{first:?}, {second:?}");
    }
}

#[test]
fn somebody_who_fits_the_invitations_of_two_people_is_taken_for_neither() {
    let kim = |email: Option<&str>, company: Option<&str>| Visitor {
        name: "Kim Lee".into(),
        email: email.map(Into::into),
        company: company.map(Into::into),
        ..Visitor::default()
    };
    // The company of the second invitation, what is typed, and the visit that is checked in.
    for (company, typed, expected) in [
        ("Medix", kim(None, None), "typed"),
        ("Acme", kim(None, Some("Acme")), "typed"),
        ("Medix", kim(None, Some("Medix")), "second"),
        ("Acme", kim(Some("kim2@example.org"), None), "second"),
    ] {
        let mut groups = groups();
        let (at, by) = (groups.mesh.at, Actor::user("rita"));
        for (id, email, company) in [("first", "kim1@example.org", "Acme"), ("second", "kim2@example.org", company)] {
            let booking = Booking { visitor: kim(Some(email), Some(company)), ..booking("", VisitKind::Invited, at, HOUR) };
            apply(&mut groups.mesh, VisitCommand::Invite { id: id.into(), booking, repeats: Vec::new(), by: by.clone() }).unwrap();
        }
        groups.relay();
        let known = known_visitor(&groups.mesh.state, &typed, Some("anna")).map(|known| known.id.to_string());
        assert_eq!(known.as_deref(), (expected == "second").then_some("visitor-second"), "the roll call has a row for each id: {typed:?}");
        let booking = Booking { visitor: typed.clone(), ..booking("", VisitKind::WalkIn, at, HOUR) };
        apply(&mut groups.site, VisitCommand::WalkIn { id: "typed".into(), booking, proof: Proof::Name, is_id_checked: false, by })
            .unwrap();
        groups.relay();
        let visits = groups.mesh.state.visits.iter().filter(|(_, visit)| visit.state != VisitState::Expected);
        assert_eq!(visits.map(|(id, _)| id.as_str()).collect::<Vec<_>>(), [expected], "{typed:?}");
    }
}

#[test]
fn an_invitation_after_a_walk_in_is_for_a_further_visit() {
    let mut groups = groups();
    walk_in(&mut groups.site, "morning", "Tom Vine").unwrap();
    act(&mut groups.site, "morning", CHECK_OUT).unwrap();
    groups.relay();
    groups.mesh.advance(HOUR);
    groups.site.advance(HOUR);
    invite(&mut groups.mesh, "noon", "Tom Vine").unwrap();
    groups.relay();
    assert_eq!(visit(&groups.mesh, "noon").0.state, VisitState::Expected);
}

#[test]
fn a_building_with_booked_visits_is_not_deleted() {
    let mut groups = groups();
    let site = read("{ kind: site, name: hq }").unwrap();
    groups.mesh.apply(crate::declare::validation::deploy(&groups.mesh.state, site, Actor::system()).unwrap()).reply.unwrap();
    let Some(Resource::Site(site)) = groups.mesh.state.declared(&ResourceKey::new(ResourceKind::Site, "hq")) else { panic!("no site") };
    let is_named = |mesh: &Harness| site.other_users(&mesh.state).iter().any(|user| user.contains("visits are booked there (1)"));
    invite(&mut groups.mesh, "v", "Vera").unwrap();
    assert!(is_named(&groups.mesh));
    act(&mut groups.mesh, "v", CANCEL).unwrap();
    assert!(!is_named(&groups.mesh), "also if the building does not answer");
}

#[test]
fn a_visitor_is_recognised_by_the_name_and_one_more_detail() {
    let mut groups = groups();
    let mut first = booking("José Núñez", VisitKind::Invited, groups.mesh.at, HOUR);
    first.visitor.phone = Some("+44 7700 900123".into());
    apply(&mut groups.mesh, VisitCommand::Invite { id: "v".into(), booking: first, repeats: Vec::new(), by: Actor::system() }).unwrap();
    let is_known = |name: &str, phone: &str| {
        known_visitor(&groups.mesh.state, &Visitor { name: name.into(), phone: Some(phone.into()), ..Visitor::default() }, None).is_some()
    };
    assert_eq!(
        [is_known("NÚÑEZ, josé", "07700900123"), is_known("José Núñez", "07700900999"), is_known("Ana Núñez", "07700900123")],
        [true, false, false]
    );
}

#[test]
fn visits_are_kept_as_long_as_the_organisation_says() {
    let mut groups = groups();
    walk_in(&mut groups.site, "v", "Vera").unwrap();
    act(&mut groups.site, "v", CHECK_OUT).unwrap();
    groups.relay();
    groups.advance(20 * DAY);
    assert_eq!((groups.mesh.state.visits.len(), groups.site.state.visits.len()), (1, 0));
    let resources = read("kind: organisation\nvisits_kept_days: 21\n").unwrap();
    groups.mesh.apply(crate::declare::validation::deploy(&groups.mesh.state, resources, Actor::system()).unwrap()).reply.unwrap();
    groups.advance(DAY - 1);
    assert_eq!(groups.mesh.state.visits.len(), 1);
    groups.advance(1);
    assert_eq!(groups.mesh.state.visits.len(), 0);
}

#[test]
fn daily_hours_follow_the_clocks_of_the_building() {
    let mut mesh = Harness::of(State::new(GroupId::mesh()), &[]);
    let resources: Vec<Resource> = read("kind: site\nname: hq\ntime_zone: Europe/London\n").unwrap();
    mesh.apply(crate::declare::validation::deploy(&mesh.state, resources, Actor::system()).unwrap()).reply.unwrap();
    let hours = |from: &str, until: &str| {
        let journey = Some(Box::new(Journey { is_daily: true, ..Journey::default() }));
        Hours::of(
            &mesh.state,
            &Visit { site: Some("hq".into()), from: Some(at(from)), until: Some(at(until)), journey, ..Visit::new(mesh.at) },
        )
    };
    // Clocks go forward on 28 March.
    let days = hours("2027-03-26T09:00:00Z", "2027-03-29T16:00:00Z");
    assert_eq!(days.period(at("2027-03-27T17:00:00Z")), Some((at("2027-03-28T08:00:00Z"), at("2027-03-28T16:00:00Z"))));
    assert_eq!([0, 59, 60].map(|minutes| days.includes(at("2027-03-28T07:00:00Z"), minutes * 60_000)), [false, false, true]);
    let nights = hours("2027-03-26T22:00:00Z", "2027-03-29T05:00:00Z");
    assert_eq!(nights.period(at("2027-03-28T03:00:00Z")), Some((at("2027-03-27T22:00:00Z"), at("2027-03-28T05:00:00Z"))));
    assert_eq!(nights.closing_after(at("2027-03-27T23:00:00Z"), 0), at("2027-03-28T05:00:00Z"), "nobody is gone at midnight");
}

/// Whatever happens on both sides, they agree after the relay, no pass outlives its visit, and every visit ends.
#[test]
fn random_actions_on_both_sides_converge() {
    for seed in 0..40 {
        let (mut random, mut groups) = (StdRng::seed_from_u64(seed), groups());
        (groups.mesh.check_replica, groups.site.check_replica) = (seed == 0, seed == 0);
        for number in 0..60 {
            groups.advance(random.random_range(1..HOUR));
            let group = if random.random() { &mut groups.mesh } else { &mut groups.site };
            let known: Vec<String> = group.state.visits.keys().map(ToString::to_string).collect();
            let id = known.get(random.random_range(0..known.len().max(1))).cloned().unwrap_or_default();
            let (name, terms) = (
                format!("Guest {}", random.random_range(0..4)),
                Terms { from: group.at, until: group.at.plus(DAY + HOUR), ..Terms::default() },
            );
            // Many of these are impossible, and are rejected.
            let _ = match random.random_range(0..9) {
                0 | 1 => invite(group, &format!("v{number}"), &name),
                2 => walk_in(group, &format!("v{number}"), &name),
                3 | 4 => act(group, &id, CHECK_IN),
                5 => act(group, &id, VisitAction::CheckOut { returns: random.random() }),
                6 => act(group, &id, CANCEL),
                _ => act(group, &id, VisitAction::Change(Terms { is_daily: random.random(), ..terms })),
            };
            if random.random_ratio(1, 6) {
                groups.relay();
                assert_agreement(&groups, seed);
            }
        }
        for _ in 0..4 {
            groups.relay();
            groups.advance(DAY);
        }
        groups.relay();
        assert_agreement(&groups, seed);
        assert!(groups.site.state.visits.values().all(|visit| visit.state.has_ended()), "seed {seed}");
        assert!(groups.site.state.instances.is_empty() && groups.site.state.visit_waits.is_empty(), "seed {seed}");
    }
}

fn assert_agreement(groups: &GroupPair, seed: u64) {
    let summary = |group: &Harness| -> Vec<_> {
        let of = |(id, visit): (&InstanceId, &Visit)| {
            let journey = visit.journey.as_deref().unwrap();
            (id.clone(), visit.state, visit.terms_with(journey), journey.steps.clone(), journey.is_unconfirmed())
        };
        group.state.visits.iter().map(of).collect()
    };
    assert_eq!(summary(&groups.mesh), summary(&groups.site), "seed {seed}");
    let site = &groups.site.state;
    for credential in site.credentials.values().filter(|credential| credential.revoked_at.is_none()) {
        assert!(site.visit_of_pass(&credential.id).is_some_and(|(_, visit)| !visit.state.has_ended()), "seed {seed}");
    }
}

#[test]
fn a_pass_keeps_its_short_code_and_outlasts_a_failure_to_draw_one() {
    let pass = "{ call: visit.pass, with: { shortCode: true }, export: { as: '{ visit }' } }";
    let flow = FLOW.replace("  - pass: { call: visit.pass }", &format!("  - first: {pass}\n  - second: {pass}\n  - third: {pass}"));
    let mut groups = GroupPair::new(&[flow]);
    walk_in(&mut groups.site, "v", "Vera").unwrap();
    groups.site.answer_failed(groups.site.effect());
    groups.site.answer_ok(groups.site.effect(), r#"{"token":"t","codeHash":"hash","codeSeed":"seed"}"#);
    groups.relay();
    let state = &groups.site.state;
    assert!(state.effects.is_empty(), "the third call draws no other code");
    assert_eq!(state.instances.values().next().unwrap().context.to_json(), r#"{"visit":"v"}"#);
    let found = crate::people::badges::lookup::credential(state, "hash", state.clock).map(|credential| credential.id.as_str());
    assert_eq!((found.is_some(), found), (true, visit(&groups.site, "v").0.credential.as_deref()));
    assert_eq!(visit(&groups.mesh, "v").1.pass.as_ref().unwrap().code_seed.as_deref(), Some("seed"));
    assert_eq!(trail(&groups.site, "v"), ["registered", "arrived", "admitted", "pass-issued", "no-short-code"]);
}

#[test]
fn a_pass_gets_a_short_code_for_a_door_that_has_only_osdp_readers() {
    const PROFILES: [&str; 3] = [
        include_str!("../../../../config/profiles/room-lock.yaml"),
        include_str!("../../../../config/profiles/qr-reader.yaml"),
        include_str!("../../../../config/profiles/osdp-reader.yaml"),
    ];
    const OSDP: &str = "{ kind: device, id: hq/cards, profile: osdp-reader, opens: hq/side, parameters: { port: /dev/ttyS1 } }";
    const QR: &str = "{ kind: device, id: hq/codes, profile: qr-reader, opens: hq/side }";
    for (readers, draws_code) in [(&[OSDP][..], true), (&[OSDP, QR], false), (&[QR], false)] {
        let mut site = GroupPair::new(&[FLOW.replace("call: visit.pass", "call: visit.pass, with: { entrance: [ hq/side ] }")]).site;
        let resources = read(&[&PROFILES[..], &["{ kind: device, id: hq/side, profile: room-lock }"], readers].concat().join("\n---\n"));
        site.apply(crate::declare::validation::deploy(&site.state, resources.unwrap(), Actor::system()).unwrap()).reply.unwrap();
        walk_in(&mut site, "v", "Vera").unwrap();
        assert_eq!(visit(&site, "v").1.pass.as_ref().unwrap().entrances, [DeviceId::new("hq/side")]);
        assert_eq!(!site.state.effects.is_empty(), draws_code, "{readers:?}");
    }
}

#[test]
fn a_pass_ends_when_an_address_is_replaced_or_removed() {
    let correct = |email: Option<&str>, phone: Option<&str>| VisitAction::Correct {
        visitor: Visitor { name: "Vera".into(), email: email.map(Into::into), phone: phone.map(Into::into), ..Visitor::default() },
        host: Some("anna".into()),
    };
    let cases = [(Some("b@x"), Some("1"), "email"), (Some("a@x"), Some("2"), "phone"), (None, None, "email phone")];
    for (email, phone, fields) in cases {
        for is_at_building in [true, false] {
            let mut groups = groups();
            walk_in(&mut groups.site, "v", "Vera").unwrap();
            let is_valid = |site: &Harness| site.state.credentials.values().any(|pass| pass.revoked_at.is_none());
            act(&mut groups.site, "v", correct(Some("a@x"), Some("1"))).unwrap();
            assert!(is_valid(&groups.site), "nothing was sent before the first address");
            groups.relay();
            groups.advance(1);
            act(if is_at_building { &mut groups.site } else { &mut groups.mesh }, "v", correct(email, phone)).unwrap();
            groups.relay();
            let (copy, journey) = visit(&groups.mesh, "v");
            assert!(!is_valid(&groups.site) && copy.credential.is_none(), "{fields}");
            assert!(copy.passes().map(|pass| &**pass).eq(groups.site.state.credentials.values().map(|pass| pass.id.as_str())));
            let last: Vec<_> = journey.steps.iter().rev().take(2).map(|step| (step.kind, step.subject.as_deref())).collect();
            assert_eq!(last, [(StepKind::PassWithdrawn, None), (StepKind::Corrected, Some(fields))]);
        }
    }
}

#[test]
fn a_late_exit_does_not_undo_a_later_entry() {
    for (exit_ms, expected) in [(1_000, VisitState::Inside), (3_000, VisitState::Away)] {
        let mut groups = groups();
        walk_in(&mut groups.site, "v", "Vera").unwrap();
        let (start, state, door) = (groups.site.at, &mut groups.site.state, DeviceId::new("hq/lobby"));
        let vera = state.visits.get_mut(&InstanceId::new("v")).unwrap();
        let pass = CredentialId::new(vera.credential.as_ref().unwrap());
        let journey = vera.journey.as_deref_mut().unwrap();
        journey.pass.as_mut().unwrap().entrances.push(door.clone());
        let person = journey.visitor_id.clone();
        state.presence.insert(
            person,
            LastSeen { inside: true, site: door.site(), zone: None, device: door.clone(), at: start.plus(2_000), offset_ms: 0 },
        );
        let index = state.applied + 1;
        super::doors::record_passage(&mut ApplyContext::new(state, index, start.plus(60_000)), &pass, &door, false, start.plus(exit_ms));
        assert_eq!(visit(&groups.site, "v").0.state, expected);
    }
}
