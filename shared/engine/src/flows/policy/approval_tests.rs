//! What an approval covers, in the cases that `tests::governance::approvals` does not generate.

use crate::command::{Command, VisitCommand, WorkItemAction};
use crate::declare::validation;
use crate::fixture::SECOND_VERSION;
use crate::fixture::test_state;
use crate::mesh::relay_tests::GroupPair;
use crate::record::RecordBody;
use crate::state::effect::Request;
use crate::state::journey::{Proof, Terms, VisitAction, VisitKind};
use crate::state::visit::{Booking, Visitor};
use crate::tests::harness::{Harness, named};
use spalla_shared::id::{Actor, NodeId};
use spalla_shared::resource;
use spalla_shared::semantics::GOVERNANCE;

const HOUR: u64 = 60 * 60 * 1000;
const PEOPLE: &str = "
{ kind: person, id: sid, roles: [ security, host ] }
{ kind: person, id: sue, roles: [ security ] }
{ kind: person, id: sam, roles: [ security ] }
{ kind: area, name: lab, doors: [ hq/door-2 ] }
";
const ASK: &str = "  - ask: { call: human.approval, with: { to: 'role:security', question: Admit?, quorum: '${ .quorum // 1 }', data: '${ .shown }' }, \
                   output: { as: $input } }\n";
const WAIT: &str = "  - later: { listen: { to: { one: { with: { type: go } } } }, output: { as: $input } }\n";
const GRANT: &str = "  - issue: { call: credential.issue, with: { holder: vera, validUntil: '2026-12-24T00:00:00Z' } }
  - grant: { call: access.grant, with: { credential: '${ .credentialId }', area: lab } }\n";

/// One resource in each line.
fn declare(group: &mut Harness, lines: &str) {
    let resources = resource::read(&lines.trim().replace('\n', "\n---\n")).unwrap();
    group.apply(validation::deploy(&group.state, resources, Actor::system()).unwrap()).reply.unwrap();
}

fn policy(action: &str, require: &str) -> String {
    format!("{{ kind: policy, name: {action}, mode: enforce, applies_to: {{ actions: [ {action} ] }}, require: {{ {require} }} }}")
}

fn with_policy(tasks: &str, policy: &str) -> Harness {
    let mut state = test_state();
    state.plans.clear();
    let mut group = Harness::of(state, &[&named("flow", &format!("do:\n{tasks}"))]);
    declare(&mut group, &format!("{PEOPLE}{policy}"));
    group
}

fn answer(group: &mut Harness, person: &str, action: WorkItemAction) -> Result<(), String> {
    let mut items = group.state.work_items.values();
    let id = items.find(|item| crate::core::work_items::is_assigned(&group.state, item, person)).expect("a question").id.clone();
    let key = group.state.applied.to_string().into();
    group.apply(Command::WorkItem { id, action, by: Actor::user(person), key }).reply.map_err(|rejection| rejection.message.to_string())?;
    respond(group);
    Ok(())
}

fn vote(group: &mut Harness, person: &str, choice: &str) {
    answer(group, person, WorkItemAction::Choose { choice: choice.into(), comment: None }).unwrap();
}

/// Every effect succeeds.
fn respond(group: &mut Harness) {
    group.continue_all();
    while let Some(effect) = group.state.effects.values().next().cloned() {
        let output = match &effect.request {
            Request::SignCredential { credential, .. } => format!(r#"{{"credentialId": "{credential}", "token": "t"}}"#),
            _ => r#"{"entries": [], "delivered": true}"#.into(),
        };
        group.answer_ok(effect.id, &output);
        group.continue_all();
    }
}

/// The data of the audit records with this action.
fn audit(group: &Harness, action: &str) -> Vec<String> {
    let data = |record: &RecordBody| match record {
        RecordBody::Audit(audit) if *audit.action == *action => Some(audit.data.to_json()),
        _ => None,
    };
    group.records.iter().filter_map(data).collect()
}

/// `reason`: a part of that of the only denial.
fn assert_granted(group: &Harness, reason: Option<&str>, case: &str) {
    let denials = audit(group, "policy.denied");
    assert_eq!(audit(group, "access.grant").len(), usize::from(reason.is_none()), "{case}: {denials:?}");
    assert!(reason.is_none_or(|reason| denials.len() == 1 && denials[0].contains(reason)), "{case}: {denials:?}");
}

#[test]
fn an_approval_covers_what_its_data_shows() {
    for (explicit, shown, reason) in [
        (false, "null", None),
        (false, r#"{"holder": ["victor", "user:vera"], "area": "lab", "until": "2026-12-24T00:00:00Z"}"#, None),
        (false, r#"{"holder": "victor"}"#, Some("is for another holder")),
        (false, r#"{"area": "lobby"}"#, Some("is for other doors")),
        (false, r#"{"doors": ["hq/door-1"]}"#, Some("is for other doors")),
        (false, r#"{"until": "2026-12-23T23:59:59Z"}"#, Some("is for a shorter time")),
        (true, r#"{"holder": "vera", "doors": ["hq/door-1", "hq/door-2"]}"#, None),
        (true, r#"{"holder": "vera"}"#, Some("does not name")),
        (true, r#"{"area": "lab"}"#, Some("does not name")),
    ] {
        let mut group = with_policy(&format!("{ASK}{GRANT}"), &policy("grant", &format!("approval: {{ explicit: {explicit} }}")));
        group.start(&format!(r#"{{"shown": {shown}}}"#));
        vote(&mut group, "sid", "approve");
        assert_granted(&group, reason, shown);
    }
}

#[test]
fn a_policy_sets_how_long_an_approval_counts() {
    for (within, hours, reason) in [("PT2H", 1, None), ("PT2H", 2, Some("has expired")), ("P20D", 19 * 24, None)] {
        let mut group = with_policy(&format!("{ASK}{WAIT}{GRANT}"), &policy("grant", &format!("approval: {{ within: {within} }}")));
        group.start("{}");
        vote(&mut group, "sid", "approve");
        group.advance(hours * HOUR);
        group.event("1", "go", "{}").reply.unwrap();
        respond(&mut group);
        assert_granted(&group, reason, within);
    }
}

#[test]
fn a_repeated_block_gets_the_same_access_but_no_further_period() {
    let issue = "  - issue: { call: credential.issue, with: { holder: vera, validUntil: '${ $task.startedAt.epoch.seconds + 43200 | todate }' } }\n";
    let tasks = format!("{ASK}{issue}  - later: {{ listen: {{ to: {{ one: {{ with: {{ type: go }} }} }} }}, then: issue }}\n");
    let mut group = with_policy(&tasks, &policy("credential", "approval: {}"));
    group.start("{}");
    vote(&mut group, "sid", "approve");
    for (minutes, credentials) in [(5, 2), (120, 2)] {
        group.advance(minutes * 60_000);
        group.event(&minutes.to_string(), "go", "{}").reply.unwrap();
        respond(&mut group);
        assert_eq!(group.state.credentials.len(), credentials, "after {minutes} minutes");
    }
    assert!(audit(&group, "policy.denied")[0].contains("is used up"));
}

#[test]
fn a_policy_can_refuse_votes_by_link_and_the_record_names_the_link() {
    let by_link = || WorkItemAction::ChooseByLink { choice: "approve".into(), comment: None };
    let mut group = with_policy(ASK, &policy("approval", "login: true"));
    group.start("{}");
    assert!(answer(&mut group, "sid", by_link()).unwrap_err().contains("log in"));
    vote(&mut group, "sid", "approve");
    group.state.policies.clear();
    group.start("{}");
    answer(&mut group, "sid", by_link()).unwrap();
    assert_eq!(audit(&group, "work-item.completed"), [r#"{"choice":"approve"}"#, r#"{"choice":"approve","via":"link"}"#]);
}

#[test]
fn votes_from_before_the_upgrade_count_only_if_their_question_was_granted() {
    let (approve, reject) = ("approve", "reject");
    for (before, after, reason) in [
        (&[("sid", approve), ("sue", approve)][..], &[][..], None),
        (&[("sid", approve)], &[("sue", approve)], None),
        (&[("sid", approve), ("sue", reject), ("sam", reject)], &[], Some("needs an approval")),
        (&[("sid", approve)], &[("sue", reject), ("sam", reject)], Some("needs an approval")),
    ] {
        let mut group = with_policy(&format!("{ASK}{WAIT}{GRANT}"), &policy("grant", "approval: {}"));
        group.state.semantics = SECOND_VERSION;
        group.start(r#"{"quorum": 2}"#);
        before.iter().for_each(|(person, choice)| vote(&mut group, person, choice));
        let nodes: Vec<NodeId> = group.state.nodes.keys().copied().chain([NodeId(1)]).collect();
        for node in nodes {
            group.apply(Command::NodeUp { node, site: "hq".into(), boot: 2, version: "1".into(), api: None }).reply.unwrap();
            group.apply(Command::ReportSemantics { node, semantics: GOVERNANCE }).reply.unwrap();
        }
        group.apply(Command::EnableSemantics { version: GOVERNANCE }).reply.unwrap();
        after.iter().for_each(|(person, choice)| vote(&mut group, person, choice));
        group.event("1", "go", "{}").reply.unwrap();
        respond(&mut group);
        assert_granted(&group, reason, &format!("{before:?} {after:?}"));
    }
}

#[test]
fn what_a_building_has_used_up_is_used_up_in_the_mesh() {
    let issue = |holder: &str| {
        format!("  - issue: {{ call: credential.issue, with: {{ holder: {holder}, validUntil: '2026-12-24T00:00:00Z' }} }}\n")
    };
    let run = "  - run: { run: { workflow: { namespace: test, name: at-site, version: '1.0.0', input: { site: hq } } } }\n";
    let at_site = named("at-site", &format!("do:\n{}", issue("vera"))).replace("'1.0.0'", "'1.0.0', metadata: { spalla/scope: site }");
    for (holder, credentials) in [("vera", 1), ("victor", 0)] {
        let mut pair = GroupPair::new(&[at_site.clone(), named("flow", &format!("do:\n{ASK}{run}{}", issue(holder)))]);
        for group in [&mut pair.mesh, &mut pair.site] {
            declare(group, &format!("{{ kind: person, id: sid, roles: [ security ] }}\n{}", policy("credential", "approval: {}")));
        }
        pair.mesh.start("{}");
        vote(&mut pair.mesh, "sid", "approve");
        pair.relay();
        respond(&mut pair.site);
        pair.relay();
        assert_eq!(
            (audit(&pair.site, "credential.issued").len(), audit(&pair.mesh, "credential.issued").len()),
            (1, credentials),
            "{holder}"
        );
    }
}

#[test]
fn the_host_approves_again_when_a_visit_is_extended_but_not_when_it_is_shortened() {
    let flow = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../config/flows/visitor.yaml")).unwrap();
    let mut site = GroupPair::new(&[flow]).site;
    declare(
        &mut site,
        &format!("{{ kind: person, id: sid, roles: [ host ] }}\n{}", policy("credential", "approval: { by: [ 'role:host' ] }")),
    );
    let from = site.at;
    let terms = |hours: u64| Terms { from, until: from.plus(hours * HOUR), ..Terms::default() };
    let booking = Booking {
        site: Some("hq".into()),
        flow: "spalla/visitor".into(),
        kind: VisitKind::WalkIn,
        visitor: Visitor { name: "Vera".into(), ..Visitor::default() },
        host: Some("sid".into()),
        terms: terms(3),
        ..Booking::default()
    };
    let apply = |site: &mut Harness, command| {
        site.apply(Command::Visit(Box::new(command))).reply.unwrap();
        respond(site);
    };
    let change = |hours| VisitCommand::Act { visits: vec!["v".into()], action: VisitAction::Change(terms(hours)), by: Actor::user("rita") };
    let hours = |site: &Harness| site.state.credentials.values().map(|pass| pass.valid_until.since(from) / HOUR).collect::<Vec<_>>();
    apply(&mut site, VisitCommand::WalkIn { id: "v".into(), booking, proof: Proof::Staff, is_id_checked: false, by: Actor::user("rita") });
    vote(&mut site, "sid", "approve");
    assert_eq!(hours(&site), [3]);
    apply(&mut site, change(2));
    assert_eq!((hours(&site), site.state.work_items.len()), (vec![2], 0));
    for (wanted, choice, given) in [(5, "reject", 2), (6, "approve", 6)] {
        apply(&mut site, change(wanted));
        assert_eq!(hours(&site), [2]);
        vote(&mut site, "sid", choice);
        assert_eq!((hours(&site), site.state.work_items.len()), (vec![given], 0), "{choice}");
    }
}
