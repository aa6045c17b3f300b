//! `listen`: waits for one, all or any of the given events, optionally until a condition holds or another event arrives. With `foreach` it
//! runs a body for each event.
//!
//! The task receives events from `correlation` until it ends, also while a `foreach` body is running.

use crate::core::trace;
use crate::flows::interpreter::{Cursor, Interpreter, Step, VALUE_SIZE_MAX, check_size};
use crate::flows::reach;
use crate::state::instance::{ListenProgress, NextStep, TaskList, TaskProgress, Wait};
use spalla_shared::expression::Expression;
use spalla_shared::flow::plan::{EventFilter, EventSelection, Listen, Plan, TaskKind, Until};
use spalla_shared::id::InstanceId;
use spalla_shared::problem::Problem;
use spalla_shared::small_map::SmallMap;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Events that one `listen` can keep, and outputs of its `foreach`.
const EVENTS_MAX: usize = 4096;

impl Interpreter<'_, '_> {
    pub fn start_listen(&mut self, mut cursor: Cursor, listen: &Listen, input: &Value) -> Step {
        let mut keys = SmallMap::default();
        let filters = || listen.to.filters().iter().chain(listen.to.until_filters());
        for correlation in filters().flat_map(|filter| &filter.correlate) {
            if let Some(expect) = &correlation.expect
                && !keys.contains_key(&correlation.key)
            {
                match self.evaluate(&cursor, expect, input, &[]) {
                    Ok(value) => keys.insert(correlation.key.clone(), value),
                    Err(problem) => return cursor.fail(problem),
                };
            }
        }
        let any: Arc<str> = "".into();
        let mut types: Vec<Arc<str>> =
            filters().map(|filter: &EventFilter| filter.literal_type().cloned().unwrap_or_else(|| any.clone())).collect();
        if listen.to.filters().is_empty() {
            types.push(any);
        }
        types.sort();
        types.dedup();
        let subscription = self.next_serial(&cursor.id);
        let listening = ListenProgress {
            subscription,
            types,
            matched: vec![false; listen.to.filters().len()],
            until_matched: vec![false; listen.to.until_filters().len()],
            keys,
            ..ListenProgress::default()
        };
        self.context.state.index.listeners.insert(&(cursor.id.clone(), cursor.number, subscription), listen, &listening);
        for kind in &listening.types {
            let entry = (cursor.id.clone(), cursor.number, subscription);
            self.context.state.listeners.entry(kind.clone()).or_default().insert(entry);
        }
        let (id, number) = (cursor.id.clone(), cursor.number);
        if let Some(frame) = cursor.top_mut() {
            reach::task_restarted(self.context.state, &id, frame.task);
            frame.progress = TaskProgress::Listen(Box::new(listening));
        }
        // The condition may already hold without any event: an evacuation in which no person is missing.
        if let Err(problem) = self.check_condition(&mut cursor, listen) {
            return cursor.fail(problem);
        }
        cursor.token.generation = self.next_serial(&id);
        let wait_count = self.instance(&id).map_or(0, |instance| instance.wait_count);
        // Put the token back first: only a waiting token receives events.
        self.park(cursor, Wait::Events);
        self.offer_early_events(&id, number, subscription);
        self.offer_lasting_states(&id, number, subscription, listen);
        let Some(cursor) = self.take_token(&id, number) else { return Step::Parked };
        // The next step decides whether the task has to wait. Otherwise a loop of such tasks would never reach its limit.
        if let Some(instance) = self.instance_mut(&id) {
            instance.wait_count = wait_count;
        }
        Step::Continue(cursor, NextStep::Listen)
    }

    /// Receives an event for the task at index `frame`, which matched its filter `index`.
    #[allow(clippy::too_many_arguments)]
    pub fn receive_event(
        &mut self,
        id: &InstanceId,
        number: u32,
        frame: usize,
        listen: &Listen,
        index: Option<usize>,
        keys: SmallMap<Arc<str>, Value>,
        attributes: &Value,
    ) -> bool {
        let item = listen.read.part_of(attributes);
        trace::record_event(self.context, id, number, frame, attributes);
        let Some(listening) = self.listening_mut(id, number, frame) else { return false };
        listening.keys = keys;
        if let Some(matched) = index.and_then(|index| listening.matched.get_mut(index)) {
            // Only `all` needs one event for each filter.
            *matched = matches!(listen.to, EventSelection::All(_));
        }
        listening.collected.push(item.clone());
        if listen.foreach.is_some() {
            listening.pending.push_back(item);
        }
        listening.closed = match &listen.to {
            EventSelection::One(_) => true,
            EventSelection::All(_) => listening.matched.iter().all(|matched| *matched),
            EventSelection::Any { until, .. } => until.is_none(),
        };
        self.resume(id, number, |token| matches!(token.wait, Wait::Events), NextStep::Listen);
        true
    }

    /// Receives an event that matched the `until` strategy. It can end the task, but is not part of its output.
    pub fn receive_until_event(
        &mut self,
        id: &InstanceId,
        number: u32,
        frame: usize,
        selection: &EventSelection,
        index: usize,
        keys: SmallMap<Arc<str>, Value>,
    ) -> bool {
        let all =
            matches!(selection, EventSelection::Any { until: Some(Until::Event(until)), .. } if matches!(**until, EventSelection::All(_)));
        let Some(listening) = self.listening_mut(id, number, frame) else { return false };
        listening.keys = keys;
        if let Some(matched) = listening.until_matched.get_mut(index) {
            *matched = true;
        }
        listening.closed = !all || listening.until_matched.iter().all(|matched| *matched);
        self.resume(id, number, |token| matches!(token.wait, Wait::Events), NextStep::Listen);
        true
    }

    /// Continues after events arrived: runs the next `foreach` body, completes the task, or waits for more events.
    pub fn continue_listen(&mut self, mut cursor: Cursor) -> Step {
        let plan = cursor.plan.clone();
        let Some((task, listen)) = listen_of(&plan, &cursor) else { return cursor.internal_error("the listening task is not a `listen`") };
        let checked = match listen.foreach {
            None => self.check_condition(&mut cursor, listen),
            Some(_) => Ok(()),
        };
        if let Err(problem) = checked {
            return cursor.fail(problem);
        }
        let Some(TaskProgress::Listen(listening)) = cursor.top_mut().map(|frame| &mut frame.progress) else {
            return cursor.internal_error("a `listen` without its events");
        };
        if listening.collected.len() > EVENTS_MAX {
            return cursor.fail(Problem::standard(
                "validation",
                400,
                format!("too many events: a `listen` can receive at most {EVENTS_MAX}"),
            ));
        }
        if let Some(item) = listening.pending.pop_front() {
            listening.current = item.clone();
            return self.start_list(cursor, TaskList::ForEach(task), item);
        }
        if !listening.closed {
            if listen.foreach.is_some() {
                reach::task_restarted(self.context.state, &cursor.id, task);
            }
            cursor.token.generation = self.next_serial(&cursor.id);
            self.park(cursor, Wait::Events);
            return Step::Parked;
        }
        let outputs = if listen.foreach.is_some() { &mut listening.outputs } else { &mut listening.collected };
        let value = Value::array(std::mem::take(outputs));
        if let Some(instance) = self.instance_mut(&cursor.id) {
            instance.listen_count = instance.listen_count.wrapping_add(1);
        }
        Step::Continue(cursor, NextStep::Done { value })
    }

    /// Handles the output of a `foreach` body.
    pub fn foreach_body_ended(&mut self, mut cursor: Cursor, listen: &Listen, value: &Value) -> Step {
        let Some(each) = &listen.foreach else { return cursor.internal_error("a `foreach` body without its `foreach`") };
        let output = match self.transform_output(&cursor, &each.output, each.export.as_ref(), value.clone()) {
            Ok(output) => output,
            Err(problem) => return cursor.fail(problem),
        };
        let forgets =
            self.context.state.rules().listen_forgets_handled_events() && condition_of(listen).is_none_or(Expression::ignores_input);
        if let Some(TaskProgress::Listen(listening)) = cursor.top_mut().map(|frame| &mut frame.progress) {
            listening.outputs.push(output);
            if forgets {
                // Events that wait for their turn still count towards the limits.
                keep_last(&mut listening.collected, listening.pending.len());
                let has_end = condition_of(listen).is_none_or(|condition| condition.source().trim() != "false");
                keep_last(&mut listening.outputs, if has_end { EVENTS_MAX } else { 0 });
            }
            listening.index = listening.index.saturating_add(1);
        }
        match self.check_condition(&mut cursor, listen) {
            Ok(()) => Step::Continue(cursor, NextStep::Listen),
            Err(problem) => cursor.fail(problem),
        }
    }

    /// Evaluates the `until` condition with the array of events received so far as its input.
    fn check_condition(&mut self, cursor: &mut Cursor, listen: &Listen) -> Result<(), Problem> {
        let Some(TaskProgress::Listen(listening)) = cursor.top().map(|frame| &frame.progress) else { return Ok(()) };
        let received = Value::array(listening.collected.clone());
        check_size(self.context.state.rules(), &received, VALUE_SIZE_MAX, "events")?;
        let Some(condition) = condition_of(listen) else { return Ok(()) };
        if self.evaluate_condition(cursor, condition, &received, &[])?
            && let Some(TaskProgress::Listen(listening)) = cursor.top_mut().map(|frame| &mut frame.progress)
        {
            listening.closed = true;
            listening.pending.clear();
        }
        Ok(())
    }
}

fn condition_of(listen: &Listen) -> Option<&Expression> {
    let EventSelection::Any { until: Some(Until::Condition(condition)), .. } = &listen.to else { return None };
    Some(condition)
}

fn keep_last(values: &mut Vec<Value>, count: usize) {
    values.drain(..values.len().saturating_sub(count));
}

fn listen_of<'a>(plan: &'a Plan, cursor: &Cursor) -> Option<(u32, &'a Listen)> {
    let task = plan.task(cursor.top()?.task)?;
    match &task.kind {
        TaskKind::Listen(listen) => Some((task.id, listen)),
        _ => None,
    }
}
