//! Applies one committed entry: passes the command, or each timer that is due, to its handler, then runs tokens until all of them wait.

mod buttons;
pub(crate) mod plans;
mod reactions;

use super::command::{Accepted, Command, Entry, FlowSelector, Reply, WorkItemAction};
use super::state::instance::{NextStep, Wait};
use super::state::lineage::{Lineage, Reach};
use super::state::suspect::CurrentWork;
use super::state::{State, Timer, TimerKind};
use crate::ApplyOutput;
use crate::Rejection;
use crate::core::context::ApplyContext;
use crate::core::dedupe;
use crate::core::effect_lifecycle;
use crate::core::findings::Findings;
use crate::core::{relay, semantics};
use crate::declare::sources::{feed, requests, waiting};
use crate::declare::{change_control, deletion, deploy, pending_change, secret, staged};
use crate::doors::door_control;
use crate::doors::modes;
use crate::doors::{control, presence};
use crate::emergencies::{self, evacuation_release, muster};
use crate::erasure;
use crate::events;
use crate::events::DoorHandling;
use crate::flows::interpreter::{Interpreter, NewInstance, operator_action};
use crate::flows::{policy, reading_changes, schedule, versions};
use crate::legacy::{v2, v3};
use crate::mesh::receive;
use crate::mesh::{client_audit, connection_alarms, connectivity, roster, site_group, skipped_entry, uplink};
use crate::monitors;
use crate::people::credentials;
use crate::people::{identity, lifecycle};
use crate::provisioning;
use crate::registers;
use crate::visits::{self, watch_list};
use crate::work::answers;
use reactions::Subjects;
use spalla_shared::id::Actor;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Yielded tokens that one `ResumeYielded` resumes. The rest waits for the next one, in order.
pub const RESUMED_TOKENS_MAX: usize = 256;
/// Timers fired by one log entry. The others stay due, and the leader proposes the next entry at once.
pub const TIMERS_PER_ENTRY_MAX: usize = 1024;

pub(super) fn apply(state: &mut State, entry: &Entry) -> ApplyOutput {
    let now = entry.at.max(state.clock);
    state.clock = now;
    state.applied = entry.index;
    state.current_work = CurrentWork::default();
    let mut context = ApplyContext::new(state, entry.index, now);
    let mut interpreter = Interpreter::new(&mut context, &Subjects);
    let reply = plans::handle(&mut interpreter, &entry.command, dispatch);
    lifecycle::end_access_of_leavers(interpreter.context);
    events::run_until_idle(&mut interpreter);
    if emergencies::plans::follow_orders(interpreter.context) {
        events::run_until_idle(&mut interpreter);
    }
    waiting::update(&mut context);
    plans::update_index(&mut context);
    if reply.is_err() {
        context.state.counters.rejected += 1;
    }
    ApplyOutput { reply, effects: context.effects, records: context.records }
}

/// Runs the handler of `command` on a copy of the state, and returns `findings` with the questions that it has asked. No flow runs.
pub(super) fn rehearse(copy: &mut State, command: &Command, at: Timestamp, findings: Findings) -> Findings {
    let now = at.max(copy.clock);
    let index = copy.applied + 1;
    copy.clock = now;
    copy.applied = index;
    let mut context = ApplyContext::new(copy, index, now);
    context.findings = findings;
    // A command that is rejected here enters the log all the same, because the state of this gateway can be old.
    drop(plans::run(&mut Interpreter::new(&mut context, &Subjects), command, dispatch));
    context.findings
}

fn dispatch(interpreter: &mut Interpreter, command: &Command) -> Reply {
    let context = &mut *interpreter.context;
    if context.state.rules().apply_enforces_four_eyes() {
        change_control::check_direct(context.state, command)?;
    }
    if let Err(refusal) = command.check_in_force(context.state) {
        // Every command about logins forgets what has expired, also one that is refused.
        if matches!(command, Command::Identity(_)) {
            identity::forget_expired(context);
        }
        return Err(refusal);
    }
    match command {
        Command::Deploy { resources, checked, by } => {
            let reply = deploy::deploy(context, resources, *checked, by);
            schedule::refresh(context);
            reply
        }
        Command::StartInstance { flow, input, key, by, on_behalf_of, reach } => {
            start_instance(interpreter, flow, input, key, (by, on_behalf_of.as_ref()), reach)
        }
        Command::Press(press) => buttons::handle(interpreter, press),
        Command::Event { event, historical } => {
            // A site group gets presentations and passages as `SiteCommand::OfflineEvent`.
            // An event from another system never decides access.
            let is_from_webhook = event.is_from_webhook();
            let is_site = context.state.group.site().is_some();
            let doors = match () {
                () if is_from_webhook => DoorHandling::Ignore,
                () if is_site => DoorHandling::Watch,
                () => DoorHandling::Decide(None),
            };
            let reply = events::handle(interpreter, event, *historical, doors);
            // Gateways propose the events of their devices to each group that needs them, but those of webhooks only to one.
            if is_from_webhook && matches!(reply, Ok(Accepted::Event { .. })) {
                relay::enqueue_event(interpreter.context, event, None);
            }
            reply
        }
        Command::DeviceConnection { device, node, session, online } => {
            connectivity::handle_device_connection(context, device, *node, *session, *online)
        }
        Command::NodeUp { node, site, boot, version, api } => {
            connectivity::handle_node_up(context, *node, site, *boot, version, api.as_ref())
        }
        Command::EffectAttempt { effect, node } => effect_lifecycle::handle_attempt(context, *effect, *node),
        Command::EffectDone { effect, outcome, node } => effect_lifecycle::handle_outcome(context, *effect, outcome, *node),
        Command::TimersDue => {
            fire_due_timers(interpreter);
            Ok(Accepted::Applied)
        }
        Command::ResumeYielded => {
            let ready = &mut interpreter.context.state.ready;
            let resumed: Vec<_> = ready.drain(..ready.len().min(RESUMED_TOKENS_MAX)).collect();
            interpreter.queue.extend(resumed);
            Ok(Accepted::Applied)
        }
        Command::WorkItem { id, action: WorkItemAction::DecideChange { choice, comment, checked }, by, key } => {
            pending_change::decide(context, id, (choice, comment.as_ref()), *checked, by, key)
        }
        Command::WorkItem { id, action, by, key } => {
            let reply = answers::handle(context, id, action, by, key)?;
            evacuation_release::work_item_answered(context, id, by, &reply);
            emergencies::plans::work_item_answered(context, id, by);
            registers::questions::work_item_answered(interpreter, id, action, by);
            Ok(reply)
        }
        Command::Operator { instance, action, by } => operator_action::handle(interpreter, instance, action, by),
        Command::Flow { flow, action, by } => versions::handle(context, flow, *action, by),
        Command::DeclineVersion { name, version, by } => crate::declare::declined_versions::handle(context, name, version, by),
        Command::Uplink(command) => uplink::handle(context, command),
        Command::Relay(command) => receive::handle(interpreter, command),
        Command::Site(command) => site_group::handle(interpreter, command),
        Command::ReportSemantics { node, semantics } => semantics::report(context, *node, *semantics),
        Command::AuditClients { node, entries, key } => client_audit::handle(context, *node, entries, key),
        Command::EnableSemantics { version } => {
            let before = context.state.rules();
            let reply = semantics::enable(context, *version)?;
            v2::upgrade::adopt(context, before);
            v3::upgrade::adopt(context, before);
            Ok(reply)
        }
        Command::Identity(command) => identity::handle(context, command),
        Command::Secret(command) => secret::handle(context, command),
        Command::Member(command) => roster::handle(context, command),
        Command::Change(command) => pending_change::handle(context, command),
        Command::AntiPassback(command) => presence::handle(context, command),
        Command::ReportOutages { lost, restored } => connectivity::handle_outages(context, lost, restored),
        Command::DoorReports { node, reports } => modes::observation::handle(context, *node, reports),
        Command::ReportReadings { reports } => monitors::handle_reports(interpreter, reports),
        Command::SealReadings(seal) => monitors::handle_seal(context, seal),
        Command::EvacuationReport(report) => evacuation_release::handle(context, report),
        Command::VisitorLeft { instance, by } => visits::register::handle_left(context, instance, by),
        Command::Muster(command) => muster::handle(context, command),
        Command::People { change, reason, by } => requests::handle(context, change, reason, by),
        Command::Feed(command) => feed::handle(context, command),
        Command::ConnectionAlarm { alarm, is_raised } => connection_alarms::handle(context, alarm, *is_raised),
        Command::ReportProblem { problem, is_raised } => crate::mesh::problems::handle(context, problem, *is_raised),
        Command::SkipEntry(skipped) => skipped_entry::handle(interpreter, skipped),
        Command::Erase { erasure, by } => erasure::handle(context, erasure, by),
        Command::ReportTimeOfDay { lead_ms, is_in_doubt } => crate::mesh::time_of_day::handle(context, *lead_ms, *is_in_doubt),
        Command::Sweep => crate::erasure::retention::sweep(context),
        Command::Delete { resource, checked, by } => deletion::handle(context, resource, *checked, by),
        Command::Visit(command) => visits::entry::handle(context, command),
        Command::Block(command) => visits::namesakes::handle_blocks(context, command),
        Command::WatchList(command) => watch_list::handle(context, command),
        Command::GroupMembers { change, checked, by } => pending_change::change_members(context, change, *checked, by),
        Command::Calls(command) => crate::flows::restore::handle(context, command),
        Command::ReportLockdowns { site, lockdowns } => modes::mesh_copy::handle(context, site, lockdowns),
        Command::TestDevice { device, command, by } => crate::doors::device_test::handle(context, device, command, by),
        Command::Ledger { connection, command } => provisioning::ledger::handle(context, connection, command),
        Command::Hold(command) => door_control::unlocking::handle(context, command),
        Command::ReviewLeavers => Ok(Accepted::Applied),
        Command::Register(command) => registers::handle(interpreter, command),
        Command::Emergency(command) => emergencies::plans::handle(context, command),
        // `plans` takes these where they are valid.
        Command::Planned { .. } | Command::PlanPart(_) => Err(Rejection::new("invalid", "plan")),
        Command::Staged(command) => staged::handle(interpreter, command, dispatch),
    }
}

/// `by`: who starts the flow, and on whose behalf.
fn start_instance(
    interpreter: &mut Interpreter,
    flow: &FlowSelector,
    input: &Value,
    key: &Arc<str>,
    (by, on_behalf_of): (&Actor, Option<&Actor>),
    reach: &Reach,
) -> Reply {
    let key = (!key.is_empty()).then(|| dedupe::start_key(key));
    if let Some(key) = &key
        && let Some(instance) = dedupe::find(interpreter.context, key).and_then(|seen| seen.instance.clone())
    {
        return Ok(Accepted::Started { instance });
    }
    let found = versions::select(interpreter.context.state, &flow.namespace, &flow.name, flow.version.as_deref())?;
    let new = NewInstance {
        flow: found,
        input: input.clone(),
        site: None,
        by: by.clone(),
        parent: None,
        depth: 0,
        events_from: None,
        late: false,
        lineage: if interpreter.context.state.rules().flows_have_reach() { Lineage::with_reach(reach.clone()) } else { Lineage::default() },
        policy_history: policy::history_of_start(interpreter.context.state, on_behalf_of),
    };
    let instance = interpreter.start_instance(new)?;
    let with_starter = Value::array(vec![input.clone(), Value::from(by.as_str())]);
    crate::core::attachments::keep_for_instance(interpreter.context, &with_starter, &instance);
    if let Some(key) = key {
        dedupe::insert(interpreter.context, key, Some(instance.clone()));
    }
    Ok(Accepted::Started { instance })
}

/// Fires the timers that are due, in order of time.
fn fire_due_timers(interpreter: &mut Interpreter) {
    let now = interpreter.context.now;
    for _ in 0..TIMERS_PER_ENTRY_MAX {
        let state = &mut *interpreter.context.state;
        let Some(timer) = state.next_timer().filter(|timer| timer.due_in_log(state.civil_clock) <= now).cloned() else { break };
        state.timers.remove(&timer);
        interpreter.context.state.current_work = CurrentWork { instance: None, timer: Some(timer.clone()) };
        fire_timer(interpreter, timer);
        // Complete the consequences of each timer first: they may cancel the next one.
        events::run_until_idle(interpreter);
    }
    interpreter.context.state.remove_expired_early_events(now);
}

fn fire_timer(interpreter: &mut Interpreter, timer: Timer) {
    match timer.kind {
        TimerKind::Token { instance, token: number, generation } => {
            let state = &interpreter.context.state;
            let token = state.instances.get(&instance).and_then(|instance| instance.tokens.get(&number));
            // A different generation means that the wait is over.
            let Some(token) = token.filter(|token| token.generation == generation) else { return };
            let Wait::Timer { next, .. } = &token.wait else { return };
            let next: NextStep = (**next).clone();
            interpreter.resume(&instance, number, |token| matches!(token.wait, Wait::Timer { .. }), next);
        }
        TimerKind::Timeout { instance, timeout } => interpreter.handle_timeout(&instance, timeout),
        TimerKind::EffectDeadline { effect } => effect_lifecycle::handle_deadline(interpreter.context, effect),
        TimerKind::Schedule { flow } => interpreter.fire_schedule(*flow, timer.due),
        TimerKind::GrantExpiry { grant } => credentials::handle_grant_end(interpreter.context, &grant),
        TimerKind::PoolReview { pool } => crate::flows::pool::handle_due(interpreter.context, &pool),
        TimerKind::VisitRemoval { instance } => visits::register::handle_removal(interpreter.context, &instance),
        TimerKind::VisitDue { visit } => visits::clock::handle_due(interpreter.context, &visit),
        TimerKind::EntryDue { entry } => registers::clock::review(interpreter.context, &entry),
        TimerKind::QuestionExpiry => registers::questions::expire(interpreter.context),
        TimerKind::StagedDeployExpiry { id } => staged::discard(interpreter.context.state, &id),
        TimerKind::DoorUnlocking { door } => door_control::unlocking::handle_due(interpreter.context, &door),
        TimerKind::DoorAlarm { door } => door_control::alarms::handle_due(interpreter.context, &door),
        TimerKind::DoorModeResend { door } => modes::reconcile(interpreter.context, &door),
        TimerKind::DoorModeReview => modes::alerts::review(interpreter.context),
        TimerKind::AreaAnswerDue { question } => control::resume_decision(interpreter.context, &question, None),
        TimerKind::TokenReview => identity::token_expiry::review(interpreter.context),
        TimerKind::LastDayReview => lifecycle::review_last_days(interpreter.context),
        TimerKind::CertificateReview => crate::people::certificate_expiry::handle_due(interpreter.context, timer.due),
        TimerKind::WorkItemDue { item } => crate::work::escalation::handle_due(interpreter.context, &item),
        TimerKind::StandInReview { emergency } => emergencies::plans::stand_in::handle_due(interpreter.context, &emergency),
        TimerKind::RollCallExpiry => muster::handle_expiry(interpreter.context),
        TimerKind::MonitorDue { monitor } => monitors::handle_due(interpreter, &monitor),
        TimerKind::ReadingLasted(watched) => {
            if let Some(event) = reading_changes::lasted(interpreter.context, &watched, timer.due) {
                interpreter.deliver_event(&event, true);
            }
        }
    }
}
