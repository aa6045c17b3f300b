//! Starts and ends instances.

use super::evaluate::{check_size, check_value};
use super::{Cursor, INSTANCES_MAX, Interpreter, VALUE_SIZE_MAX, tasks_of};
use crate::Rejection;
use crate::core::effect_lifecycle;
use crate::core::local_time;
use crate::core::relay;
use crate::flows::{reach, schedule};
use crate::record::{InstanceStatus, RecordBody};
use crate::state::effect::Owner;
use crate::state::instance::{Frame, Instance, NextStep, PolicyHistory, StepBudget, TaskList, Timeout, TimeoutKind, Token, Wait};
use crate::state::lineage::Lineage;
use crate::state::{State, Timer, TimerKind};
use spalla_shared::audit::AuditAction;
use spalla_shared::expression::Expression;
use spalla_shared::flow::plan::{FlowKey, Plan, Template};
use spalla_shared::id::{Actor, InstanceId, SiteId};
use spalla_shared::problem::Problem;
use spalla_shared::small_map::SmallMap;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Parameters of a new instance.
pub struct NewInstance {
    pub flow: FlowKey,
    pub input: Value,
    /// The building of the event or flow that starts the instance. `site` in the input takes precedence.
    pub site: Option<SiteId>,
    pub by: Actor,
    pub parent: Option<Owner>,
    pub depth: u32,
    /// Index of the first log entry whose events the instance receives. `None`: the current entry.
    pub events_from: Option<u64>,
    /// Another group requested the instance, but the request arrived late. Such an instance must not open doors.
    pub late: bool,
    pub lineage: Lineage,
    /// From the flow that starts this one, if that does not wait for it in the same group.
    pub policy_history: Option<Box<PolicyHistory>>,
}

type BuildingCheck = fn(&State, &Plan, Option<&SiteId>) -> Result<(), Rejection>;

/// What expressions know about an instance before it exists.
#[derive(Clone, Copy)]
struct Start<'a> {
    plan: &'a Plan,
    id: &'a InstanceId,
    site: Option<&'a SiteId>,
}

impl Interpreter<'_, '_> {
    /// Starts an instance and queues its first token. Rejected with `not-found`, `limit`, `invalid` (input) or `conflict` (singleton,
    /// or switched off).
    pub fn start_instance(&mut self, new: NewInstance) -> Result<InstanceId, Rejection> {
        self.start_checked(new, check_building)
    }

    /// As [`Self::start_instance`], for a flow of the program, which no setting switches off.
    pub fn start_built_in(&mut self, new: NewInstance) -> Result<InstanceId, Rejection> {
        self.start_checked(new, |_, _, _| Ok(()))
    }

    fn start_checked(&mut self, new: NewInstance, check_building: BuildingCheck) -> Result<InstanceId, Rejection> {
        let Some(plan) = self.context.state.plans.get(&new.flow).cloned() else {
            return Err(Rejection::new("not-found", format!("flow {} is not deployed", new.flow)));
        };
        if self.context.state.instances.len() >= INSTANCES_MAX {
            return Err(Rejection::new("limit", format!("{INSTANCES_MAX} instances are running, the maximum: retry when some have ended")));
        }
        let invalid = |problem: Problem| Rejection::new("invalid", problem.detail.as_deref().unwrap_or(&problem.title));
        check_value(self.context.state.rules(), &new.input, plan.input.schema.as_ref(), "input").map_err(invalid)?;
        reach::check_start(self.context.state, &plan, &new.input, &new.lineage.reach)?;
        self.host.check_start(self.context.state, &new)?;
        let site = self.context.state.site_of_start(&plan, &new.input, new.site.clone());
        check_building(self.context.state, &plan, site.as_ref())?;
        let site = site.filter(|site| plan.uses_settings || self.context.state.keeps_building(site) && !has_stray_site(&plan, &new));
        let id = InstanceId::from(self.context.new_id("instance"));
        let start = Start { plan: &plan, id: &id, site: site.as_ref() };
        let input = self.flow_input(start, &new.input).map_err(invalid)?;
        let entry = match plan.process {
            Some(_) => Some(self.host.new_entry(self.context.state, &plan, site.as_ref(), &input, &new.by)?),
            None => None,
        };
        let business_key = self.evaluate_key(start, plan.business_key.as_ref(), &input).map_err(invalid)?;
        let business_key = business_key.or_else(|| Some(entry.as_ref()?.label.clone()));
        let singleton = self.evaluate_key(start, plan.singleton.as_ref(), &input).map_err(invalid)?;
        if let Some(key) = &singleton
            && let Some(running) = self.context.state.index.singleton_instance(&new.flow, key).cloned()
        {
            // A start that a caller asks for is rejected, and must change nothing.
            if new.by == Actor::system() && new.parent.is_none() {
                self.host.start_repeated(self.context, &running);
                // An alarm is counted on its work item instead.
                if self.context.state.rules().records_dropped_starts() && !plan.effects.alarm {
                    let data = Value::object([("flow", Value::from(new.flow.to_string()))]);
                    self.context.audit(Actor::system(), AuditAction::InstanceStartDropped, running.as_str(), data);
                }
            }
            return Err(Rejection::new("conflict", format!("{} is already running for `{key}`: instance {running}", new.flow)));
        }
        // With a limited reach, it must not take the place of the instance that a detector starts.
        let may_block = !plan.life_safety || new.lineage.reach.is_unlimited() || self.context.state.group.site().is_some();
        let singleton = singleton.filter(|_| may_block);
        let now = self.context.now;
        let mut instance = Instance {
            id: id.clone(),
            flow: new.flow.clone(),
            status: InstanceStatus::Running,
            started_at: now,
            started_by: new.by.clone(),
            business_key: business_key.clone(),
            site: site.filter(|_| self.context.state.group.site().is_none()),
            input: input.clone(),
            raw_input: plan.input.from.is_some().then(|| new.input.clone()),
            context: Value::empty_object(),
            incident: None,
            parent: new.parent.map(Box::new),
            depth: new.depth,
            events_from: new.events_from.unwrap_or(self.context.index),
            singleton,
            timeout: None,
            tokens: SmallMap::default(),
            serial: 0,
            expired_timeouts: Vec::new(),
            wait_count: 0,
            listen_count: 0,
            late: new.late,
            lineage: new.lineage.clone(),
            event_reach: SmallMap::default(),
            task_runs: SmallMap::default(),
            policy_history: new.policy_history.clone(),
        };
        let number = instance.next_serial();
        let generation = instance.next_serial();
        let first = tasks_of(&plan, TaskList::Root).first().copied();
        let (frames, next) = match first {
            Some(task) => (vec![Frame::List { list: TaskList::Root, index: 0 }], NextStep::Enter { task, input: input.clone() }),
            None => return Err(Rejection::new("invalid", format!("{} has no tasks", new.flow))),
        };
        instance.tokens.insert(
            number,
            Box::new(Token { generation, parent: None, frames, wait: Wait::Ready(next), since: now, step_budget: StepBudget::default() }),
        );
        self.context.state.index.add_instance(&instance);
        self.context.state.instances.insert(id.clone(), Arc::new(instance));
        self.start_flow_timeout(&plan, &id, number, &input).map_err(|problem| {
            if let Some(instance) = self.context.state.instances.remove(&id) {
                self.context.state.index.remove_instance(&instance);
            }
            invalid(problem)
        })?;
        self.context.state.counters.started += 1;
        self.context.record(RecordBody::InstanceStarted {
            instance: id.clone(),
            flow: new.flow.clone(),
            business_key,
            input,
            by: new.by.clone(),
        });
        self.context.audit(new.by, AuditAction::InstanceStarted, id.as_str(), Value::object([("flow", Value::from(new.flow.to_string()))]));
        if let Some(entry) = entry {
            self.host.entry_opened(self.context, &id, entry);
        }
        self.host.instance_started(self.context, &id);
        self.emit_instance_event(&id, "started", Value::Null);
        self.queue.push_back((id.clone(), number));
        Ok(id)
    }

    fn flow_input(&mut self, start: Start, raw: &Value) -> Result<Value, Problem> {
        let Some(from) = &start.plan.input.from else { return Ok(raw.clone()) };
        let input = self.evaluate_static_template(start, from, raw)?;
        check_size(self.context.state.rules(), &input, VALUE_SIZE_MAX, "input")?;
        Ok(input)
    }

    /// Evaluates a template of the flow itself, before the instance exists.
    fn evaluate_static_template(&mut self, start: Start, template: &Template, input: &Value) -> Result<Value, Problem> {
        Ok(match template {
            Template::Literal(value) => value.clone(),
            Template::Expression(expression) => {
                let variables = self.flow_variables(start, expression, input);
                self.budget.evaluate(expression, input, &borrowed(&variables))?
            }
            Template::Array(items) => {
                Value::array(items.iter().map(|item| self.evaluate_static_template(start, item, input)).collect::<Result<_, _>>()?)
            }
            Template::Object(fields) => {
                let filled: Vec<(&Arc<str>, Value)> = fields
                    .iter()
                    .map(|(key, field)| Ok((key, self.evaluate_static_template(start, field, input)?)))
                    .collect::<Result<_, Problem>>()?;
                Value::object(filled)
            }
        })
    }

    fn flow_variables(&self, start: Start, expression: &Expression, input: &Value) -> Vec<(&'static str, Value)> {
        let Start { plan, id, site } = start;
        let workflow = super::evaluate::workflow(self.context.state, &plan.key, id, input, self.context.now);
        let secrets = Value::object(plan.secrets.iter().map(|name| (name, Value::from(format!("secret:{name}")))));
        let mut variables = vec![
            ("input", input.clone()),
            ("workflow", workflow),
            ("context", Value::empty_object()),
            ("secrets", secrets),
            ("runtime", super::evaluate::runtime(self.context.state.semantics)),
        ];
        for name in expression.variables() {
            match name.as_str() {
                "local" => variables.push(("local", local_time::local(self.context.state, plan, site))),
                "sites" => variables.push(("sites", local_time::sites(self.context.state))),
                "settings" => variables.push(("settings", self.context.state.flow_settings(&plan.key, site))),
                "site" => variables.push(("site", site.map_or(Value::Null, |site| Value::from(site.as_str())))),
                _ => {}
            }
        }
        variables
    }

    /// Evaluates the expression of a business key or singleton key. Null means no key; a value that is not text becomes JSON.
    fn evaluate_key(&mut self, start: Start, expression: Option<&Expression>, input: &Value) -> Result<Option<Arc<str>>, Problem> {
        let Some(expression) = expression else { return Ok(None) };
        let variables = self.flow_variables(start, expression, input);
        let value = self.budget.evaluate(expression, input, &borrowed(&variables))?;
        check_size(self.context.state.rules(), &value, 256, "key")?;
        Ok(match value {
            Value::Null => None,
            value => Some(value.to_text()),
        })
    }

    fn start_flow_timeout(&mut self, plan: &Plan, id: &InstanceId, number: u32, input: &Value) -> Result<(), Problem> {
        let Some(timeout) = &plan.timeout else { return Ok(()) };
        let Some(cursor) = self.take_token(id, number) else { return Ok(()) };
        let millis = self.evaluate_duration(&cursor, timeout, input);
        self.put_token(cursor);
        let timeout = Timeout { id: self.next_serial(id), due: self.context.now.plus(millis?), kind: TimeoutKind::Flow };
        self.context
            .state
            .timers
            .insert(Timer { due: timeout.due, kind: TimerKind::Timeout { instance: id.clone(), timeout: timeout.id } });
        if let Some(instance) = self.instance_mut(id) {
            instance.timeout = Some(timeout);
        }
        Ok(())
    }

    /// Completes the flow with the raw output `raw`. If transforming the output fails, the instance faults: no task is left for an
    /// incident.
    pub(super) fn complete_flow(&mut self, mut cursor: Cursor, raw: Value) {
        let plan = cursor.plan.clone();
        // Tasks around a `then: end` count as completed.
        self.end_frames(&mut cursor, 0, "completed", &Value::Null);
        let output = self.transform_output(&cursor, &plan.output, None, raw);
        let id = cursor.id.clone();
        self.put_token(cursor);
        match output {
            Ok(output) => self.end_instance(&id, InstanceStatus::Completed, output, None),
            Err(problem) => self.end_instance(&id, InstanceStatus::Faulted, Value::Null, Some(problem.at("/output"))),
        }
    }

    /// Ends an instance with a terminal status: cancels its waits, releases what it owns, and removes it from the state. Awaited sub-flows
    /// end with it; the recursion is bounded by `CHILD_DEPTH_MAX`.
    pub fn end_instance(&mut self, id: &InstanceId, status: InstanceStatus, output: Value, problem: Option<Problem>) {
        let Some(instance) = self.instance(id) else { return };
        let numbers: Vec<u32> = instance.tokens.keys().copied().collect();
        let site = self.context.state.building_of_instance(id).filter(|site| self.context.state.keeps_building(site));
        for number in numbers {
            if let Some(mut cursor) = self.take_token(id, number) {
                self.cancel_wait(&cursor);
                self.end_frames(&mut cursor, 0, "cancelled", &Value::Null);
            }
        }
        self.host.instance_ending(self.context, id, status, &output);
        let Some(instance) = self.context.state.instances.remove(id) else { return };
        self.context.state.index.remove_instance(&instance);
        if let Some(timeout) = &instance.timeout {
            self.cancel_timeout(id, timeout);
        }
        let counters = &mut self.context.state.counters;
        let (transition, action, count) = match status {
            InstanceStatus::Faulted => ("faulted", AuditAction::InstanceFaulted, &mut counters.faulted),
            InstanceStatus::Cancelled => ("cancelled", AuditAction::InstanceCancelled, &mut counters.cancelled),
            InstanceStatus::Completed | InstanceStatus::Running | InstanceStatus::Suspended => {
                ("completed", AuditAction::InstanceCompleted, &mut counters.completed)
            }
        };
        *count += 1;
        let error = problem.as_ref().map(Problem::to_value);
        let ended = RecordBody::InstanceEnded { instance: id.clone(), status, output: output.clone(), problem: error.clone(), site };
        self.context.record(ended);
        self.context.audit(Actor::flow(id), action, id.as_str(), error.clone().unwrap_or_default());
        self.emit_instance_end(&instance, transition, &output, error);
        if let Some(parent) = instance.parent.clone() {
            let result = match (status, problem) {
                (InstanceStatus::Completed, _) => Ok(output),
                (_, Some(problem)) => Err(problem),
                (_, None) => Err(Problem::spalla("cancelled", 409, format!("{} {id} was cancelled", instance.flow))),
            };
            // The caller was waiting whenever the sub-flow was.
            if instance.wait_count > 0
                && let Some(caller) = parent.instance().and_then(|caller| self.instance_mut(caller))
            {
                caller.wait_count = caller.wait_count.wrapping_add(1);
            }
            let of_events = instance.reach_of_events();
            reach::result_received(self.context.state, &parent, &of_events);
            match *parent {
                parent @ Owner::RemoteToken { .. } => {
                    let history = crate::flows::policy::exported_history(self.context.state, &instance);
                    relay::enqueue_flow_result(self.context, parent, result, of_events, history);
                }
                parent => effect_lifecycle::deliver_result(self.context, parent, result),
            }
        }
        if status == InstanceStatus::Cancelled {
            self.host.instance_cancelled(self.context, &instance);
        }
        schedule::instance_ended(self.context, &instance);
    }
}

/// Rejected with `invalid` if the building does not exist, and with `conflict` if the flow is switched off or not set up there.
fn check_building(state: &State, plan: &Plan, site: Option<&SiteId>) -> Result<(), Rejection> {
    if let Some(site) = site.filter(|site| plan.uses_settings && !plan.unattended && state.group.site().is_none() && !state.has_site(site))
    {
        return Err(Rejection::new("invalid", format!("there is no building `{site}`; `spalla site list` shows the names")));
    }
    if state.is_switched_on(&plan.key, site) {
        return Ok(());
    }
    let flow = plan.key.full_name();
    let (problem, fix) = match state.missing_settings(&plan.key, site).first() {
        Some(missing) if state.is_enabled_at(&plan.key, site) => {
            (format!("needs a value for its setting `{}`", missing.name), format!("--set {}=VALUE", missing.name))
        }
        _ => ("is switched off".to_owned(), "--on".to_owned()),
    };
    let message = match site {
        Some(site) => format!("{flow} {problem} at `{site}`; run `spalla flow settings {flow} --site {site} {fix}`"),
        None => format!("{flow} {problem} outside of buildings; give `site` in its input, or run `spalla flow settings {flow} {fix}`"),
    };
    Err(Rejection::new("conflict", message))
}

/// Whether a request has added `site` to the input of a flow that does not declare it. That must not choose whose guards are asked.
fn has_stray_site(plan: &Plan, new: &NewInstance) -> bool {
    let is_declared = plan.input.schema.as_ref().is_some_and(|schema| schema.get("properties").and_then(|all| all.get("site")).is_some());
    new.input.get("site").is_some() && !is_declared && !new.by.is_flow()
}

fn borrowed<'a>(variables: &'a [(&'static str, Value)]) -> Vec<(&'a str, Value)> {
    variables.iter().map(|(name, value)| (*name, value.clone())).collect()
}
