//! `run.workflow`: starts another flow, and waits for its end if `await` is set. A flow that runs in another group is started there through
//! the relay.

use crate::Rejection;
use crate::command::FlowSelector;
use crate::core::relay;
use crate::flows::interpreter::repair::Act;
use crate::flows::interpreter::{CHILD_DEPTH_MAX, Cursor, Interpreter, NewInstance, Step};
use crate::flows::{policy, reach, versions};
use crate::state::instance::{NextStep, Wait};
use crate::state::lineage::Lineage;
use crate::state::relay::{FlowRequest, RelayPayload};
use spalla_shared::flow::plan::RunWorkflow;
use spalla_shared::id::{Actor, GroupId, InstanceId};
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;

/// Sub-flows are rejected at this number of instances, well below the limit for all instances: a flow that keeps starting itself must not
/// block visitors.
const SUB_FLOW_INSTANCES_MAX: usize = 25_000;

impl Interpreter<'_, '_> {
    pub fn run_workflow(&mut self, mut cursor: Cursor, run: &RunWorkflow, input: Value) -> Step {
        let Some(instance) = self.instance(&cursor.id) else { return Step::Parked };
        let (depth, events_from, late) = (instance.depth.saturating_add(1), instance.events_from, instance.late);
        if depth > CHILD_DEPTH_MAX {
            return cursor.fail(Problem::standard(
                "runtime",
                500,
                format!("sub-flows are nested too deeply: at most {CHILD_DEPTH_MAX} levels are allowed"),
            ));
        }
        if self.context.state.instances.len() >= SUB_FLOW_INSTANCES_MAX {
            let detail = format!("{SUB_FLOW_INSTANCES_MAX} instances are running, the limit for starting sub-flows");
            return cursor.fail(Problem::spalla("limit", 429, detail));
        }
        let with = match &run.input {
            Some(template) => match self.evaluate_template(&cursor, template, &input, &[]) {
                Ok(value) => value,
                Err(problem) => return cursor.fail(problem),
            },
            None => input.clone(),
        };
        let version = (&*run.version != "latest").then_some(&*run.version);
        let remote = match relay::remote_group_of(self.context.state, &cursor.id, &run.namespace, &run.name, version, &with) {
            Ok(remote) => remote,
            Err(problem) => return cursor.fail(problem),
        };
        // The tasks of a sub-flow that the entry waits for in this group are held one by one.
        let act = if run.await_ && remote.is_none() { Act::Nothing } else { Act::Operates };
        if let Some(problem) = self.held_after_repair(&cursor, |_| act) {
            return self.hold_task(cursor, problem);
        }
        if let Some(group) = remote {
            return self.run_in_group(cursor, run, group, with, depth, input);
        }
        let flow = match versions::select(self.context.state, &run.namespace, &run.name, version) {
            Ok(flow) => flow,
            Err(rejection) => return cursor.fail(Problem::standard("configuration", 404, &*rejection.message)),
        };
        let parent = run.await_.then(|| self.new_owner(&mut cursor));
        let lineage = self.lineage_of_sub_flow(&cursor, &with);
        let by = Actor::flow(&cursor.id);
        let title = flow.to_string();
        let policy_history = if run.await_ { None } else { policy::inherited_history(self.context.state, &cursor.id) };
        match self.start_instance(NewInstance {
            flow,
            input: with,
            site: self.context.state.site_of_instance(&cursor.id),
            by,
            parent,
            depth,
            events_from: Some(events_from),
            late,
            lineage,
            policy_history,
        }) {
            Ok(child) if run.await_ => {
                self.trace_child(&cursor, title, &child);
                self.park(cursor, Wait::Child(child));
                Step::Parked
            }
            Ok(child) => {
                self.trace_child(&cursor, title, &child);
                Step::Continue(cursor, NextStep::Done { value: input })
            }
            Err(rejection) => cursor.fail(start_problem(&run.name, &rejection)),
        }
    }

    /// Starts the flow in another group. The request waits in the relay while that group is unreachable; the result returns the same way.
    fn run_in_group(&mut self, mut cursor: Cursor, run: &RunWorkflow, group: GroupId, with: Value, depth: u32, input: Value) -> Step {
        let flow = FlowSelector {
            namespace: run.namespace.clone(),
            name: run.name.clone(),
            version: (&*run.version != "latest").then(|| run.version.clone()),
        };
        let parent = run.await_.then(|| self.new_owner(&mut cursor));
        let lineage = self.lineage_of_sub_flow(&cursor, &with);
        let data =
            Value::object([("flow", Value::from(format!("{}/{}", run.namespace, run.name))), ("group", Value::from(group.as_str()))]);
        self.trace(&cursor, "called", data);
        let policy_history = policy::inherited_history(self.context.state, &cursor.id);
        let request =
            FlowRequest { flow, input: with, by: Actor::flow(&cursor.id), parent: parent.clone(), depth, lineage, policy_history };
        if !relay::enqueue(self.context, &group, RelayPayload::StartFlow(request)) {
            return cursor.fail(Problem::spalla(
                "limit",
                429,
                format!("too many items are waiting for group `{group}`; retry when it is reachable again"),
            ));
        }
        if parent.is_some() {
            self.park(cursor, Wait::External("group".into()));
            return Step::Parked;
        }
        Step::Continue(cursor, NextStep::Done { value: input })
    }

    fn lineage_of_sub_flow(&mut self, cursor: &Cursor, input: &Value) -> Lineage {
        let state = &mut *self.context.state;
        let seed = cursor.top().and_then(|frame| {
            reach::task_restarted(state, &cursor.id, frame.task);
            state.next_task_key(&cursor.id, frame.task, input)
        });
        state.instances.get(&cursor.id).map(|instance| instance.lineage_for(seed)).unwrap_or_default()
    }

    fn trace_child(&mut self, cursor: &Cursor, flow: String, child: &InstanceId) {
        let data = Value::object([("flow", Value::from(flow)), ("instance", Value::from(child.as_str()))]);
        self.trace(cursor, "called", data);
    }
}

/// The error of a task whose sub-flow could not start. An invalid input becomes the specification's `validation` error.
pub fn start_problem(name: &str, rejection: &Rejection) -> Problem {
    let detail = format!("flow `{name}` could not start: {}", rejection.message);
    match &*rejection.code {
        "invalid" => Problem::standard("validation", 400, detail),
        "not-found" => Problem::standard("configuration", 404, detail),
        "forbidden" => Problem::spalla("out-of-reach", 403, detail),
        code => Problem::spalla(code, if code == "limit" { 429 } else { 409 }, detail),
    }
}
