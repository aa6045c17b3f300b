//! Gives people a task for each concern about an access control system, whichever flows are deployed, and withdraws it afterwards.

use crate::core::context::ApplyContext;
use crate::core::relay::{self, Receivers};
use crate::core::work_items;
use crate::state::State;
use crate::state::ledger::{Concern, Ledger};
use spalla_shared::audit::AuditAction;
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::event::OwnEvent;
use spalla_shared::id::Actor;
use spalla_shared::value::Value;
use std::ops::RangeInclusive;
use std::sync::Arc;

const OVERDUE_TEXT: &str = "has not confirmed that access has ended. Its doors may still open for these people";

pub(super) fn update(context: &mut ApplyContext, connection: &Arc<str>, ledger: &mut Ledger) {
    for (concern, task) in std::mem::take(&mut ledger.tasks) {
        if ledger.health.concerns.contains(&concern) {
            ledger.tasks.insert(concern, task);
            continue;
        }
        if concern == Concern::Overdue {
            publish(context, connection, OutboxClass::State, OwnEvent::ConnectionAlarmEnded);
        }
        if work_items::close(context, &task).is_some() {
            context.audit(Actor::system(), AuditAction::WorkItemWithdrawn, task.as_str(), Value::empty_object());
        }
    }
    for concern in &ledger.health.concerns {
        ledger.tasks.entry(*concern).or_insert_with(|| {
            let text = match concern {
                Concern::Overdue => {
                    publish(context, connection, OutboxClass::Alarm, OwnEvent::AccessSystemOverdue);
                    OVERDUE_TEXT
                }
                Concern::Failed => "has not received the access of some people. Its doors may stay closed for them",
                Concern::Drift => "may have other records than Spalla has sent. Check the differences",
            };
            let title = format!("{} {text}", title(context.state, connection));
            work_items::ask_operators(context, &title, Value::object([("accessSystem", Value::String(connection.clone()))]))
        });
    }
}

pub(super) fn report_abandoned(context: &mut ApplyContext, connection: &Arc<str>, ids: RangeInclusive<u64>) {
    let (system, first, last) = (title(context.state, connection), ids.start(), ids.end());
    let title = format!("The connection to {system} was deleted. Remove Spalla's records there by hand: numbers {first} to {last}");
    work_items::ask_operators(context, &title, Value::empty_object());
}

fn title<'a>(state: &'a State, connection: &'a str) -> &'a str {
    let Some(known) = state.connections.get(connection) else { return connection };
    let product = state.connector(&known.connector).filter(|_| known.name == known.connector).map(|connector| &*connector.title);
    [Some(&*known.title), product].into_iter().flatten().find(|title| !title.is_empty()).unwrap_or(connection)
}

/// The start or the end of the alarm about an overdue removal.
fn publish(context: &mut ApplyContext, connection: &Arc<str>, class: OutboxClass, kind: OwnEvent) {
    let Some(site) = context.state.group.site() else { return };
    let alarm = context.new_event(
        kind,
        format!("/sites/{site}/connections/{connection}"),
        Some(connection.clone()),
        Value::object([
            ("connection", Value::String(connection.clone())),
            ("site", Value::from(site.as_str())),
            ("alarm", Value::from(OwnEvent::AccessSystemOverdue.name())),
            ("text", Value::from(format!("{} {OVERDUE_TEXT}", title(context.state, connection)))),
        ]),
    );
    relay::raise(context, alarm, Receivers::All(class));
}
