//! An alarm of a connection is a task for the operators and an event for flows and the cloud, once until it ends.

use crate::command::{Accepted, Reply};
use crate::core::context::ApplyContext;
use crate::core::relay::{self, Receivers};
use crate::core::work_items;
use crate::state::State;
use crate::state::changes::Topic;
use crate::state::connection_alarm::{Cause, ConnectionAlarm};
use crate::state::feed::feed_key;
use spalla_shared::audit::AuditAction;
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::event::{Event, OwnEvent};
use spalla_shared::id::Actor;
use spalla_shared::value::Value;

pub(crate) fn handle(context: &mut ApplyContext, alarm: &ConnectionAlarm, is_raised: bool) -> Reply {
    match context.state.connection_alarms.iter().position(|(known, _)| known == alarm) {
        None if is_raised => {
            let title = text(context.state, alarm);
            let task = work_items::ask_operators(context, &title, Value::empty_object());
            context.state.connection_alarms.push((alarm.clone(), task));
            if !matches!(alarm.cause, Cause::ConfirmationNeeded { .. }) {
                publish(context, OutboxClass::Alarm, alarm.cause.event(), alarm);
            }
        }
        Some(index) if !is_raised => {
            let (_, task) = context.state.connection_alarms.remove(index);
            if context.state.work_items.remove(&task).is_some() {
                context.audit(Actor::system(), AuditAction::WorkItemWithdrawn, task.as_str(), Value::empty_object());
            }
            publish(context, OutboxClass::State, OwnEvent::ConnectionAlarmEnded, alarm);
        }
        _ => return Ok(Accepted::Duplicate),
    }
    context.changed(Topic::Resources);
    Ok(Accepted::Applied)
}

/// What has happened, and what to do. Connections and feeds have the titles that the pages show.
pub fn text(state: &State, alarm: &ConnectionAlarm) -> String {
    let connection = state.connections.get(&alarm.connection);
    let name = connection.map(|connection| &connection.title).filter(|title| !title.is_empty()).unwrap_or(&alarm.connection);
    match &alarm.cause {
        Cause::LoginRefused => {
            format!("The system of connection “{name}” refuses the login. Enter it again under Connections, and test it")
        }
        Cause::FeedStopped { feed } => {
            let declared = connection.and_then(|connection| state.connector(&connection.connector)?.feeds.get(feed));
            let feed = declared.map(|feed| &feed.title).filter(|title| !title.is_empty()).unwrap_or(feed);
            format!("Connection “{name}” can no longer read “{feed}”, so no change there arrives. Connections shows the reason")
        }
        Cause::ConfirmationNeeded { .. } => {
            format!(
                "Connection “{name}” would remove many entries. People among them can open doors until you confirm that under Connections"
            )
        }
        Cause::SecretExpiring { day, .. } => {
            format!("The secret of connection “{name}” ends on {day}. Enter a new one and its date under Connections")
        }
    }
}

fn publish(context: &mut ApplyContext, class: OutboxClass, kind: OwnEvent, alarm: &ConnectionAlarm) {
    let ConnectionAlarm { connection, cause } = alarm;
    let event = context.new_event(
        kind,
        format!("{}{connection}", Event::CONNECTION_SOURCE),
        Some(if let Cause::FeedStopped { feed } | Cause::ConfirmationNeeded { feed } = cause {
            feed_key(connection, feed)
        } else {
            connection.clone()
        }),
        Value::object([
            ("connection", Value::String(connection.clone())),
            ("alarm", Value::from(cause.kind())),
            ("text", Value::from(text(context.state, alarm))),
        ]),
    );
    relay::raise(context, event, Receivers::GroupAndCloud(class));
}
