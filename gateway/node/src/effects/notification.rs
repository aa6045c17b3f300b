//! `notify.send`: the chat channel of the role, otherwise e-mail, otherwise the webhook of the operator. A message can arrive twice, but is
//! never lost without an error.

use super::connection_call;
use super::context::ExecutorContext;
use spalla_engine::state::effect::{ConnectionRequest, Repeat};
use spalla_engine::{Effect, Outcome, State};
use spalla_shared::connector::SEND;
use spalla_shared::value::Value;
use spalla_systems::mail;
use spalla_systems::outcome::{done, failed};
use std::time::Duration;
use tokio::time::Instant;

/// After this time, a message that the chat has not accepted is sent by e-mail.
const CHAT_TIME_MAX: Duration = Duration::from_secs(20);
/// Characters of a chat message: the limit of Slack.
const CHAT_TEXT_LEN_MAX: usize = 4_000;

/// Returns `{delivered, via}`. `None`: another gateway continues the effect.
pub async fn send(context: &ExecutorContext, effect: &Effect, to: &str, template: &str, data: &Value, until: Instant) -> Option<Outcome> {
    let (messages, recipients) = {
        let state = context.group.state().read();
        (chat_messages(&state, to, template, data), mail::recipients(&state, to))
    };
    let mailer = context.mailer().filter(|_| !recipients.is_empty());
    let has_other_way = mailer.is_some() || context.options.webhook.is_some();
    let chat_until = if has_other_way { until.min(Instant::now() + CHAT_TIME_MAX) } else { until };
    let mut refused = None;
    for message in &messages {
        match connection_call::run(context, effect, message, chat_until).await? {
            Outcome::Done { .. } => {
                return Some(done([("delivered", Value::Bool(true)), ("via", Value::String(message.function.clone()))]));
            }
            outcome => {
                tracing::warn!(template, function = %message.function, outcome = ?outcome, "the chat did not accept a notification");
                refused = Some(outcome);
            }
        }
    }
    if !has_other_way && let Some(outcome) = refused {
        return Some(outcome);
    }
    let Some(mailer) = mailer else {
        return Some(context.deps.http.notify(context.options.webhook.as_ref(), &effect.key, to, template, data, until).await);
    };
    Some(match mailer.send(&effect.key, recipients, template, data, until).await {
        Ok(()) => done([("delivered", Value::Bool(true)), ("via", Value::from("mail"))]),
        Err(problem) => failed(problem),
    })
}

/// One message for each connection where the role has a channel. The first one that is accepted is enough.
fn chat_messages(state: &State, to: &str, template: &str, data: &Value) -> Vec<ConnectionRequest> {
    let Some(role) = to.strip_prefix("role:") else { return Vec::new() };
    let (subject, text) = mail::text(template, data);
    let text: String = format!("{subject}\n{text}").trim_end().chars().take(CHAT_TEXT_LEN_MAX).collect();
    let message = |connection: &spalla_shared::connector::Connection| {
        let connector = state.connector(&connection.connector)?;
        Some(ConnectionRequest {
            function: format!("{}.{SEND}", connection.name).into(),
            connector: connector.name.clone(),
            version: connector.version,
            with: connection.message(role, &text)?,
            repeat: Repeat::Always,
            timeout_ms: connector.limits.timeout_ms,
        })
    };
    state.connections.values().filter_map(|connection| message(connection)).collect()
}
