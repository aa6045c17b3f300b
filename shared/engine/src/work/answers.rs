//! What people do with approvals, and with manual tasks that have a checklist and a form: they claim them, vote on them and complete them.

use super::form::{self, Filled};
use super::{alarm_handling, rounds};
use crate::Rejection;
use crate::command::{Accepted, AlarmAction, Answer, Reply, WorkItemAction};
use crate::core::context::ApplyContext;
use crate::core::dedupe;
use crate::core::trace;
use crate::core::work_items::{check_comment, close, drop_lapsed_votes, is_assigned, may_act};
use crate::emergencies::all_clear;
use crate::flows::policy;
use crate::registers::remarks;
use crate::state::approval::Via;
use crate::state::work_item::{Vote, WorkItem, WorkItemKind};
use spalla_shared::audit::{AuditAction, WorkItemData};
use spalla_shared::id::{Actor, PersonId, WorkItemId};
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Applies an action to an open work item. A repeated `key` has no effect. Rejected with `not-found`, `forbidden`, `invalid` or `conflict`.
pub fn handle(context: &mut ApplyContext, id: &WorkItemId, action: &WorkItemAction, by: &Actor, key: &Arc<str>) -> Reply {
    let key = dedupe::work_item_key(key);
    if dedupe::find(context, &key).is_some() {
        return Ok(Accepted::Duplicate);
    }
    // People may have left, or lost their role, since the question was asked.
    let asked = context.state.work_items.get(id).filter(|_| is_vote(action)).cloned();
    if asked.is_some() {
        all_clear::fit_open(context.state, id);
    }
    let reply = act(context, id, action, by, key);
    if let Some(item) = asked.filter(|_| reply.is_err() && context.state.work_items.contains_key(id)) {
        context.state.work_items.insert(id.clone(), item);
    }
    reply
}

fn act(context: &mut ApplyContext, id: &WorkItemId, action: &WorkItemAction, by: &Actor, key: Arc<str>) -> Reply {
    let Some(item) = context.state.work_items.get(id) else {
        return Err(Rejection::new(
            "not-found",
            format!("there is no open work item {id}: it was completed or withdrawn, or the id is wrong"),
        ));
    };
    if context.state.change_of(id).is_some() && !matches!(action, WorkItemAction::Claim) {
        return Err(Rejection::new("invalid", "this work item is a change of rules, which the gateway must validate again with each vote"));
    }
    if by.as_str().strip_prefix("user:").is_some_and(|person| item.excludes(person)) {
        return Err(Rejection::new(
            "forbidden",
            format!("this work item needs a second person, so {by} cannot answer it; ask a colleague"),
        ));
    }
    if !matches!(action, WorkItemAction::RecordLinks { .. }) && !may_act(context.state, item, by) {
        return Err(Rejection::new("forbidden", format!("the work item is assigned to {}; {by} cannot act on it", item.to)));
    }
    let accepted = match action {
        WorkItemAction::Claim => claim(context, id, by),
        WorkItemAction::Alarm(AlarmAction::Forward { person }) if !is_assigned(context.state, item, person) => {
            Err(Rejection::new("invalid", "this person cannot acknowledge the alarm; forward it to somebody who has its role"))
        }
        WorkItemAction::Alarm(action) => alarm_handling::handle(context, id, action, by),
        WorkItemAction::RecordLinks { people, is_handed } => record_links(context, id, people, *is_handed, by),
        _ => match (action.answer(), item.clone()) {
            (Some(given), item) => answer(context, &item, &given, by),
            (None, _) => Err(Rejection::new("invalid", "this work item is not a change of rules")),
        },
    }?;
    dedupe::insert(context, key, None);
    Ok(accepted)
}

fn is_vote(action: &WorkItemAction) -> bool {
    action.answer().is_some_and(|answer| answer.choice.is_some())
}

fn answer(context: &mut ApplyContext, item: &WorkItem, answer: &Answer, by: &Actor) -> Reply {
    let via = match by.as_str().strip_prefix("user:").and_then(|person| item.holder_of_link(person)) {
        _ if !answer.is_by_link => Via::Login,
        None => Via::Link,
        Some(_) => Via::HandedLink,
    };
    match (&answer.choice, &item.kind) {
        (Some(choice), WorkItemKind::Approval { choices, quorum, .. }) => {
            check_comment(answer.comment.as_ref())?;
            if !choices.contains(choice) {
                return Err(Rejection::new(
                    "invalid",
                    format!("`{choice}` is not a choice of this approval; choose one of: {}", choices.join(", ")),
                ));
            }
            if !via.is_login() && policy::needs_login(context.state, item, choice) {
                return Err(Rejection::new("forbidden", "a link is not enough for this approval; log in and answer under “My work”"));
            }
            let filled = form::fill(context.state.rules(), item, answer)?;
            if let Some(instance) = item.owner.instance() {
                policy::check_vote(context, instance, by, choice, via)?;
            }
            let vote = Vote { by: by.clone(), choice: choice.clone(), comment: answer.comment.clone(), at: context.time_of_day(), via };
            choose(context, &item.id, vote, *quorum as usize, &filled)
        }
        (None, WorkItemKind::Task { .. }) => {
            check_comment(answer.comment.as_ref())?;
            if item.claimed_by.as_ref().is_some_and(|claimed| claimed != by) {
                return Err(Rejection::new("conflict", "another person has claimed this work item"));
            }
            complete(context, &item.id, (by, via), &form::fill(context.state.rules(), item, answer)?, answer.comment.as_ref())
        }
        (Some(_), WorkItemKind::Task { .. }) => {
            Err(Rejection::new("invalid", "this work item is a manual task: complete it instead of choosing"))
        }
        (None, WorkItemKind::Approval { .. }) => Err(Rejection::new("invalid", "this work item is an approval: choose one of its choices")),
    }
}

fn record_links(context: &mut ApplyContext, id: &WorkItemId, people: &[PersonId], is_handed: bool, by: &Actor) -> Reply {
    let state = &*context.state;
    if let Some(item) = state.work_items.get(id)
        && let Some(person) = people.iter().find(|person| !is_assigned(state, item, person))
    {
        return Err(Rejection::new("forbidden", format!("the work item is assigned to {}; `{person}` gets no link to it", item.to)));
    }
    for person in people {
        if let Some(item) = context.state.work_items.get_mut(id).filter(|item| is_handed && item.holder_of_link(person).is_none()) {
            item.handed_links.push((person.clone(), by.clone()));
        }
        let data =
            WorkItemData { person: Some(Actor::user(person).as_str().into()), is_handed: Some(is_handed), ..WorkItemData::default() };
        context.audit(by.clone(), AuditAction::WorkItemLinkCreated, id.as_str(), data.to_value());
    }
    Ok(Accepted::Applied)
}

fn claim(context: &mut ApplyContext, id: &WorkItemId, by: &Actor) -> Reply {
    let Some(item) = context.state.work_items.get_mut(id) else { return Ok(Accepted::Applied) };
    match &item.claimed_by {
        Some(claimed) if claimed == by => return Ok(Accepted::Duplicate),
        Some(claimed) => return Err(Rejection::new("conflict", format!("{claimed} has already claimed this work item"))),
        None => item.claimed_by = Some(by.clone()),
    }
    context.audit(by.clone(), AuditAction::WorkItemClaimed, id.as_str(), Value::empty_object());
    Ok(Accepted::Applied)
}

/// Each actor votes once. The first choice with `quorum` votes decides.
fn choose(context: &mut ApplyContext, id: &WorkItemId, vote: Vote, quorum: usize, filled: &Filled) -> Reply {
    let Some(item) = context.state.work_items.get_mut(id) else { return Ok(Accepted::Applied) };
    // Only an all-clear that needs fewer votes than at first is still open with enough of them. A repeated vote decides it.
    if &*vote.choice == all_clear::CHOICE && item.votes.iter().filter(|other| other.choice == vote.choice).count() >= quorum {
        item.votes.retain(|previous| previous.by != vote.by);
    }
    if let Some(previous) = item.votes.iter().find(|previous| previous.by == vote.by) {
        return match previous.choice == vote.choice {
            true => Ok(Accepted::Duplicate),
            false => Err(Rejection::new("conflict", format!("{} has already voted `{}`", vote.by, previous.choice))),
        };
    }
    item.votes.push(vote.clone());
    if context.state.rules().leavers_hold_nothing() {
        drop_lapsed_votes(context.state, id);
    }
    let Some(item) = context.state.work_items.get(id).cloned() else { return Ok(Accepted::Applied) };
    policy::record_vote(context, &item, &vote);
    let decided = item.votes.iter().filter(|other| other.choice == vote.choice).count() >= quorum;
    let votes: Vec<Value> = item.votes.iter().map(Vote::to_value).collect();
    let owner = item.owner.clone();
    context.audit(vote.by.clone(), AuditAction::WorkItemVoted, id.as_str(), vote.to_value());
    trace::record_answer(context, &owner, &vote.by, &vote.choice, vote.via.field());
    if !decided {
        return Ok(Accepted::Applied);
    }
    policy::record_decision(context, &item, &vote.choice);
    close(context, id);
    let answers = (!item.form.ask.is_empty()).then(|| filled.answers.clone());
    let decision = WorkItemData { choice: Some(vote.choice.clone()), answers: answers.clone(), ..WorkItemData::default() };
    record_completion(context, &item, (&vote.by, vote.via), filled, decision);
    remarks::add(context, &item.owner, &vote.by, vote.comment.as_ref(), remarks::Checks::default(), &filled.answers);
    let mut output = vote.to_value();
    if let Value::Object(fields) = &mut output {
        let votes = (quorum > 1).then(|| ("votes", Value::array(votes)));
        for (key, value) in votes.into_iter().chain(answers.map(|answers| ("answers", answers))) {
            Arc::make_mut(fields).insert(key.into(), value);
        }
    }
    context.wake(owner, Ok(output));
    Ok(Accepted::Applied)
}

fn complete(context: &mut ApplyContext, id: &WorkItemId, (by, via): (&Actor, Via), filled: &Filled, comment: Option<&Arc<str>>) -> Reply {
    let Some(item) = close(context, id) else { return Ok(Accepted::Applied) };
    let remark = comment.cloned();
    let comment = remark.clone().map_or(Value::Null, Value::String);
    let mut output = vec![
        ("done", Value::Bool(true)),
        ("answers", filled.answers.clone()),
        ("by", Value::from(by.as_str())),
        ("at", Value::from(context.time_of_day().to_rfc3339())),
        ("comment", comment.clone()),
    ];
    let record = WorkItemData { answers: Some(filled.answers.clone()), comment: Some(comment), ..WorkItemData::default() };
    record_completion(context, &item, (by, via), filled, record);
    let checks = remarks::Checks { not_ok: filled.findings(), not_applicable: filled.skipped() };
    remarks::add(context, &item.owner, by, remark.as_ref(), checks, &filled.answers);
    trace::record_answer(context, &item.owner, by, "done", via.field());
    let not_ok = filled.not_ok();
    if !not_ok.is_empty() && !item.form.continues_if_not_ok {
        // The flow takes a completed task to mean that all is well.
        let detail = format!("not ok: {}; put that right and retry the task, or cancel the instance", not_ok.join(", "));
        context.wake(item.owner, Err(Problem::spalla("not-ok", 409, detail)));
        return Ok(Accepted::Applied);
    }
    if !item.form.checks.is_empty() {
        output.extend(filled.verdict());
    }
    rounds::continue_after(context, item, output, not_ok.is_empty());
    Ok(Accepted::Applied)
}

/// Every form that counts ends here, after its work item was closed and before its flow goes on.
fn record_completion(context: &mut ApplyContext, item: &WorkItem, (by, via): (&Actor, Via), filled: &Filled, record: WorkItemData) {
    let WorkItemData { checks, labels, due, .. } =
        if context.state.rules().has_work_forms() { filled.evidence(item) } else { WorkItemData::default() };
    let record = WorkItemData { checks, labels, due, via: via.field().map(|(_, via)| via), ..record };
    let record = record.to_value();
    if let Some(instance) = item.owner.instance() {
        // With `by`, so that the erasure of that person removes their signature.
        let entered = Value::array(vec![Value::from(by.as_str()), record.clone()]);
        crate::core::attachments::keep_for_instance(context, &entered, instance);
    }
    context.audit(by.clone(), AuditAction::WorkItemCompleted, item.id.as_str(), record);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{call, json, outcome_text, take_wakeups, test_state};
    use crate::functions::release_instance;
    use spalla_shared::time::Timestamp;

    const APPROVAL: &str = r#"{"to":"role:guard","question":"Clear?","choices":["yes","no"],"quorum":2}"#;
    const TASK: &str = r#"{"to":"user:anna","title":"Check","form":{"verified":"boolean","last4":"string"}}"#;

    fn call_function(context: &mut ApplyContext, function: &str, with: &str) -> WorkItemId {
        assert_eq!(outcome_text(call(context, "i", function, with)), "waits for work-item");
        context.state.work_items.keys().next_back().unwrap().clone()
    }
    fn choose(context: &mut ApplyContext, id: &WorkItemId, by: &str, choice: &str, key: &str) -> Result<Accepted, String> {
        let action = WorkItemAction::Choose { choice: choice.into(), comment: None };
        handle(context, id, &action, &by.into(), &key.into()).map_err(|error| error.code.to_string())
    }
    fn complete(context: &mut ApplyContext, id: &WorkItemId, by: &str, answers: &str) -> Result<Accepted, String> {
        let action = WorkItemAction::Complete { answers: json(answers), comment: None };
        handle(context, id, &action, &by.into(), &format!("{by}{answers}").into()).map_err(|error| error.code.to_string())
    }

    #[test]
    fn approval_needs_a_quorum_and_ignores_repeated_votes() {
        let mut state = test_state();
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
        let id = call_function(&mut context, "human.approval", APPROVAL);
        assert_eq!(choose(&mut context, &id, "user:cem", "yes", "k0"), Err("forbidden".into()));
        assert_eq!(choose(&mut context, &id, "user:nobody", "yes", "k0"), Err("forbidden".into()));
        assert_eq!(choose(&mut context, &id, "user:anna", "maybe", "k0"), Err("invalid".into()));
        assert_eq!(choose(&mut context, &id, "user:anna", "yes", "k1"), Ok(Accepted::Applied));
        assert_eq!(choose(&mut context, &id, "user:anna", "yes", "k1"), Ok(Accepted::Duplicate), "the same request again");
        assert_eq!(choose(&mut context, &id, "user:anna", "yes", "k2"), Ok(Accepted::Duplicate), "one vote per person");
        assert_eq!(choose(&mut context, &id, "user:anna", "no", "k3"), Err("conflict".into()));
        assert!(context.wakeups.is_empty());
        context.now = Timestamp(1000);
        assert_eq!(choose(&mut context, &id, "user:ben", "yes", "k4"), Ok(Accepted::Applied));
        let vote = |by: &str, at: &str| format!(r#""at":"1970-01-01T00:00:0{at}.000Z","by":"user:{by}","choice":"yes","comment":null"#);
        let output = format!(r#"{{{},"votes":[{{{}}},{{{}}}]}}"#, vote("ben", "1"), vote("anna", "0"), vote("ben", "1"));
        assert_eq!(take_wakeups(&mut context), [("i".to_owned(), output)]);
        assert_eq!(choose(&mut context, &id, "user:ben", "yes", "k4"), Ok(Accepted::Duplicate), "also after the approval was decided");
        assert_eq!(choose(&mut context, &id, "user:ben", "yes", "k5"), Err("not-found".into()));
    }

    #[test]
    fn manual_task_needs_a_valid_form_from_its_assignee() {
        let mut state = test_state();
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
        let id = call_function(&mut context, "human.task", TASK);
        assert_eq!(complete(&mut context, &id, "user:ben", "{}"), Err("forbidden".into()));
        assert_eq!(complete(&mut context, &id, "user:anna", r#"{"verified":true}"#), Err("invalid".into()));
        assert_eq!(complete(&mut context, &id, "user:anna", r#"{"verified":"yes","last4":"1234"}"#), Err("invalid".into()));
        assert_eq!(choose(&mut context, &id, "user:anna", "yes", "k"), Err("invalid".into()), "a manual task has no choices");
        let answers = r#"{"last4":"1234","verified":true}"#;
        assert_eq!(complete(&mut context, &id, "user:anna", answers), Ok(Accepted::Applied));
        let output = format!(r#"{{"answers":{answers},"at":"1970-01-01T00:00:00.000Z","by":"user:anna","comment":null,"done":true}}"#);
        assert_eq!(take_wakeups(&mut context), [("i".to_owned(), output)]);
    }

    #[test]
    fn claimed_task_is_completed_by_its_claimer() {
        let mut state = test_state();
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
        let id = call_function(&mut context, "human.task", r#"{"to":"role:guard","title":"Look"}"#);
        let claim = |context: &mut ApplyContext, by: &str| {
            handle(context, &id, &WorkItemAction::Claim, &by.into(), &format!("claim-{by}").into()).map_err(|error| error.code.to_string())
        };
        assert_eq!(claim(&mut context, "user:anna"), Ok(Accepted::Applied));
        assert_eq!(claim(&mut context, "user:ben"), Err("conflict".into()));
        assert_eq!(complete(&mut context, &id, "user:ben", "null"), Err("conflict".into()));
        assert_eq!(complete(&mut context, &id, "user:anna", "null"), Ok(Accepted::Applied));
    }

    #[test]
    fn work_item_is_withdrawn_when_its_instance_ends() {
        let mut state = test_state();
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
        let id = call_function(&mut context, "human.approval", APPROVAL);
        release_instance(&mut context, &"i".into());
        assert_eq!(choose(&mut context, &id, "user:anna", "yes", "k"), Err("not-found".into()));
        assert!(context.wakeups.is_empty());
    }
}
