//! `emit`: publishes an event to the cloud and to listening flows. The output of the task is the event, as the specification's conformance
//! tests require.

use crate::core::relay;
use crate::flows::interpreter::{Cursor, Interpreter, PAYLOAD_SIZE_MAX, Step, check_size};
use crate::state::instance::{NextStep, Wait};
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::event::Event;
use spalla_shared::flow::plan::Template;
use spalla_shared::problem::Problem;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

impl Interpreter<'_, '_> {
    pub fn emit(&mut self, cursor: Cursor, template: &Template, input: &Value) -> Step {
        if self.event_limit_reached() {
            // Flows that trigger each other by events continue in the next log entry.
            self.context.state.ready.push((cursor.id.clone(), cursor.number));
            self.park(cursor, Wait::Ready(NextStep::Run));
            return Step::Parked;
        }
        let mut event = match self.evaluate_template(&cursor, template, input, &[]).and_then(|fields| self.event_of(&cursor, &fields)) {
            Ok(event) => event,
            Err(problem) => return cursor.fail(problem),
        };
        if let Some(instance) = self.instance(&cursor.id) {
            instance.lineage_for(None).stamp(&mut event);
        }
        self.host.event_emitted(self.context, &cursor.id, &event);
        self.events_total += 1;
        let life_safety = cursor.plan.life_safety;
        let class = if life_safety { OutboxClass::Alarm } else { OutboxClass::State };
        let value = crate::flows::interpreter::evaluate::event_value(self.context.state, &event);
        relay::raise(self.context, event, relay::Receivers::All(class));
        Step::Continue(cursor, NextStep::Done { value })
    }

    fn event_of(&mut self, cursor: &Cursor, fields: &Value) -> Result<Event, Problem> {
        check_size(self.context.state.rules(), fields, PAYLOAD_SIZE_MAX, "event")?;
        let text = |name: &str| fields.get(name).filter(|value| !value.is_null()).map(Value::to_text);
        let kind = text("type").ok_or_else(|| Problem::standard("validation", 400, "the event has no `type`"))?;
        let key = &cursor.plan.key;
        let attributes = ["specversion", "id", "source", "type", "subject", "time", "data"];
        let extensions = fields.as_object().into_iter().flatten();
        let time = match text("time") {
            Some(time) => Timestamp::parse_rfc3339(&time).ok_or_else(|| {
                Problem::standard("validation", 400, format!("the event's `time` must be an RFC 3339 time, not `{time}`"))
            })?,
            None => self.context.now,
        };
        Ok(Event {
            id: text("id").unwrap_or_else(|| self.context.new_id("event").into()),
            source: text("source").unwrap_or_else(|| format!("/flows/{}/{}/{}", key.namespace, key.name, cursor.id).into()),
            kind,
            subject: text("subject"),
            time,
            data: fields.get("data").cloned().unwrap_or_default(),
            extensions: extensions
                .filter(|(name, value)| !attributes.contains(&&***name) && !value.is_null())
                .map(|(name, value)| (name.clone().into(), value.clone()))
                .collect(),
        })
    }
}
