//! Lifecycle events of the Open Workflow Specification, for instances and their tasks. Flows can listen to them.
//!
//! The trace of an instance has every step of every task. The cloud gets events of instances and incidents only: task events would be
//! most of the uplink traffic.

use super::{Cursor, Interpreter};
use crate::core::context::ApplyContext;
use crate::state::instance::Instance;
use crate::state::lineage::Lineage;
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::event::Event;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::InstanceId;
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Larger outputs are left out of the event; history has them. Bytes.
const OUTPUT_SIZE_MAX: usize = 16 * 1024;

impl Interpreter<'_, '_> {
    /// Emits `workflow.<transition>.v1` for a running instance. `error` is null unless an error caused the transition.
    pub fn emit_instance_event(&mut self, id: &InstanceId, transition: &str, error: Value) {
        let Some(instance) = self.instance(id) else { return };
        let (flow, mut data, lineage) = (instance.flow.clone(), describe(instance), instance.lineage_for(None));
        if !error.is_null() {
            data.push(("error", error));
        }
        self.workflow_event(&flow, id, &lineage, transition, data, false);
    }

    /// Emits `workflow.completed|faulted|cancelled.v1` for an instance that has been removed from the state.
    pub fn emit_instance_end(&mut self, instance: &Instance, transition: &str, output: &Value, error: Option<Value>) {
        let mut data = describe(instance);
        if transition == "completed" && output.size() <= OUTPUT_SIZE_MAX {
            data.push(("output", output.clone()));
        }
        let faulted = error.is_some();
        if let Some(error) = error {
            data.push(("error", error));
        }
        self.workflow_event(&instance.flow, &instance.id, &instance.lineage_for(None), transition, data, faulted);
    }

    /// Reports an incident to the cloud. Flows received the event when the task failed.
    pub fn report_incident(&mut self, cursor: &Cursor, problem: &Problem) {
        let Some(instance) = self.instance(&cursor.id) else { return };
        let (flow, mut data) = (instance.flow.clone(), describe(instance));
        if let Some(frame) = cursor.token.top_task() {
            data.push(("task", Value::String(frame.reference.clone())));
        }
        data.push(("faultedAt", Value::from(self.context.time_of_day().to_rfc3339())));
        data.push(("error", problem.to_value()));
        let event = event_of(self.context, &flow, &cursor.id, "io.serverlessworkflow.task.faulted.v1", Value::object(data));
        self.context.send_to_cloud(OutboxClass::Alarm, event);
    }

    /// Emits the lifecycle event for an event in the trace of a task, if a flow listens to it.
    pub fn emit_task_event(&mut self, id: &InstanceId, reference: &Arc<str>, trace_event: &str, data: &Value) {
        let Some((kind, at)) = task_event_type(trace_event) else { return };
        if !self.context.state.interests.may_match_type(kind) {
            return;
        }
        if self.event_limit_reached() {
            self.context.state.counters.dropped_events += 1;
            return;
        }
        let Some(instance) = self.instance(id) else { return };
        let (flow, lineage) = (instance.flow.clone(), instance.lineage_for(None));
        let mut fields = vec![
            ("workflow", Value::from(qualified_name(instance))),
            ("task", Value::String(reference.clone())),
            (at, Value::from(self.context.time_of_day().to_rfc3339())),
        ];
        match trace_event {
            "completed" if !data.is_null() => fields.push(("output", data.clone())),
            "faulted" | "retrying" if !data.is_null() => fields.push(("error", data.clone())),
            _ => {}
        }
        let mut event = event_of(self.context, &flow, id, kind, Value::object(fields));
        lineage.stamp(&mut event);
        self.events_total += 1;
        self.context.events.push_back(event);
    }

    fn workflow_event(
        &mut self,
        flow: &FlowKey,
        id: &InstanceId,
        lineage: &Lineage,
        transition: &str,
        data: Vec<(&'static str, Value)>,
        faulted: bool,
    ) {
        let at = format!("{transition}At");
        let when = (&*at, Value::from(self.context.time_of_day().to_rfc3339()));
        let data: Vec<(&str, Value)> = data.into_iter().chain([when]).collect();
        let life_safety = self.context.state.plans.get(flow).is_some_and(|plan| plan.life_safety);
        let mut event = event_of(self.context, flow, id, &format!("io.serverlessworkflow.workflow.{transition}.v1"), Value::object(data));
        let class = if faulted || life_safety { OutboxClass::Alarm } else { OutboxClass::State };
        self.context.send_to_cloud(class, event.clone());
        // Flows that start on lifecycle events could trigger each other forever: past the limit, only the cloud gets the event.
        if !self.event_limit_reached() && self.context.state.interests.may_match_type(&event.kind) {
            lineage.stamp(&mut event);
            self.events_total += 1;
            self.context.events.push_back(event);
        }
    }
}

/// The lifecycle event type for an event in the trace, and the name of its timestamp field. There is none for a skipped task: it was
/// created and never started.
fn task_event_type(trace_event: &str) -> Option<(&'static str, &'static str)> {
    Some(match trace_event {
        "created" => ("io.serverlessworkflow.task.created.v1", "createdAt"),
        "started" => ("io.serverlessworkflow.task.started.v1", "startedAt"),
        "suspended" => ("io.serverlessworkflow.task.suspended.v1", "suspendedAt"),
        "resumed" => ("io.serverlessworkflow.task.resumed.v1", "resumedAt"),
        "retrying" => ("io.serverlessworkflow.task.retried.v1", "retriedAt"),
        "cancelled" => ("io.serverlessworkflow.task.cancelled.v1", "cancelledAt"),
        "faulted" => ("io.serverlessworkflow.task.faulted.v1", "faultedAt"),
        "completed" => ("io.serverlessworkflow.task.completed.v1", "completedAt"),
        _ => return None,
    })
}

fn qualified_name(instance: &Instance) -> String {
    format!("{}.{}", instance.id, instance.flow.namespace)
}

fn describe(instance: &Instance) -> Vec<(&'static str, Value)> {
    let flow = &instance.flow;
    let definition = [("namespace", &flow.namespace), ("name", &flow.name), ("version", &flow.version)];
    let mut data = vec![
        ("name", Value::from(qualified_name(instance))),
        ("definition", Value::object(definition.map(|(name, text)| (name, Value::String(text.clone()))))),
        ("startedAt", Value::from(instance.started_at.to_rfc3339())),
    ];
    if let Some(key) = &instance.business_key {
        data.push(("businessKey", Value::String(key.clone())));
    }
    data
}

fn event_of(context: &mut ApplyContext, flow: &FlowKey, id: &InstanceId, kind: &str, data: Value) -> Event {
    Event {
        id: context.new_id("lifecycle").into(),
        source: format!("/flows/{}/{}/{id}", flow.namespace, flow.name).into(),
        kind: kind.into(),
        subject: Some(id.as_str().into()),
        time: context.now,
        data,
        extensions: BTreeMap::new(),
    }
}
