//! Writes and sends the message that the engine requests when an entry ends as refused.

use super::context::ExecutorContext;
use super::notification;
use super::work_item_mail::language_at;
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
    let (subject, text, _) = {
        let mesh = context.mesh().state().read();
        (context.options.write_work_mail)(&WorkDraft {
            language: &language_at(&mesh, context.group.id().site().as_ref()),
            organisation: mesh.organisation_title().unwrap_or(&context.options.organisation),
            building: None,
            title: mesh.flow_of_register(register).map_or(register, |plan| &*plan.title),
            is_change: false,
            problem: None,
            is_over: false,
            is_refused: true,
            is_overdue: false,
            late_minutes: None,
            link: &format!("{}/requests/{entry}", context.options.public_url),
        })
    };
    let data = Value::object([("subject", Value::from(subject)), ("text", Value::from(text))]);
    notification::send(context, effect, to, "entry-refused", &data, None, until).await
}
