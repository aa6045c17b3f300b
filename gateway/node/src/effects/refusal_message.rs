//! Writes and sends the message that the engine requests when an entry ends as refused.

use super::context::ExecutorContext;
use super::notification;
use super::work_notice::language_at;
use spalla_api::letters::WorkDraft;
use spalla_engine::{Effect, Outcome};
use spalla_shared::value::Value;
use tokio::time::Instant;

/// It has no values of the entry: its link leads to them. `None`: another gateway continues the effect.
pub async fn send(
    context: &ExecutorContext,
    effect: &Effect,
    to: &str,
    (register, entry): (&str, &str),
    until: Instant,
) -> Option<Outcome> {
    let writer = &context.options.writer;
    let (subject, text, _) = {
        let mesh = context.mesh().state().read();
        (writer.letters.work)(&WorkDraft {
            language: &language_at(&mesh, context.group.id().site().as_ref()),
            organisation: mesh.organisation_title().unwrap_or(&writer.organisation),
            building: None,
            title: mesh.flow_of_register(register).map_or(register, |plan| &*plan.title),
            is_change: false,
            problem: None,
            is_over: false,
            is_refused: true,
            is_overdue: false,
            alarm_at: None,
            time_zone: "UTC",
            late_minutes: None,
            link: &format!("{}/requests/{entry}", writer.public_url),
        })
    };
    let data = Value::object([("subject", Value::from(subject)), ("text", Value::from(text))]);
    notification::send(context, effect, to, "entry-refused", &data, None, until).await
}
