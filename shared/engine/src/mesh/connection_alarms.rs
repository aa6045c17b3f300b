//! An alarm of a connection is a task for the operators and an event for flows and the cloud, once until it ends.

use super::semantics;
use crate::command::{Accepted, Reply};
use crate::context::ApplyContext;
use crate::operator_task;
use crate::state::changes::Topic;
use crate::state::connection_alarm::{Cause, ConnectionAlarm};
use crate::state::feed::feed_key;
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::event::{CONNECTION_ALARM_ENDED, Event};
use spalla_shared::id::Actor;
use spalla_shared::semantics::CONNECTOR_RULES;
use spalla_shared::value::Value;

/// Rejected with `unsupported`.
pub(crate) fn handle(context: &mut ApplyContext, alarm: &ConnectionAlarm, is_raised: bool) -> Reply {
    semantics::require(context.state, CONNECTOR_RULES)?;
    match context.state.connection_alarms.iter().position(|(known, _)| known == alarm) {
        None if is_raised => {
            let task = operator_task::create(context, &alarm.text());
            context.state.connection_alarms.push((alarm.clone(), task));
            if !matches!(alarm.cause, Cause::ConfirmationNeeded { .. }) {
                publish(context, OutboxClass::Alarm, &format!("spalla.{}", alarm.cause.kind()), alarm);
            }
        }
        Some(index) if !is_raised => {
            let (_, task) = context.state.connection_alarms.remove(index);
            if context.state.work_items.remove(&task).is_some() {
                context.audit(Actor::system(), "work-item.withdrawn", task.as_str(), Value::empty_object());
            }
            publish(context, OutboxClass::State, CONNECTION_ALARM_ENDED, alarm);
        }
        _ => return Ok(Accepted::Duplicate),
    }
    context.changed(Topic::Resources);
    Ok(Accepted::Applied)
}

fn publish(context: &mut ApplyContext, class: OutboxClass, kind: &str, alarm: &ConnectionAlarm) {
    let ConnectionAlarm { connection, cause } = alarm;
    let event = Event {
        id: context.new_id("event").into(),
        source: format!("{}{connection}", Event::CONNECTION_SOURCE).into(),
        kind: kind.into(),
        subject: Some(if let Cause::FeedStopped { feed } | Cause::ConfirmationNeeded { feed } = cause {
            feed_key(connection, feed)
        } else {
            connection.clone()
        }),
        time: context.now,
        data: Value::object([
            ("connection", Value::String(connection.clone())),
            ("alarm", Value::from(cause.kind())),
            ("text", Value::from(alarm.text())),
        ]),
        extensions: Default::default(),
    };
    context.send_to_cloud(class, event.clone());
    context.events.push_back(event);
}
