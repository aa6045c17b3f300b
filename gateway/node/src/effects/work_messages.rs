//! Writes and sends the messages and voice calls that the engine requests about a work item.

use super::audience::Audience;
use super::channels::{Channels, PHONE};
use super::context::ExecutorContext;
use super::notification;
use super::work_item_mail::{language_at, plain_title};
use crate::auth::work_item_link::WorkItemLink;
use crate::visits::building_view;
use spalla_api::letters::WorkDraft;
use spalla_engine::core::work_items;
use spalla_engine::core::work_messages::Message;
use spalla_engine::{Effect, Outcome};
use spalla_shared::id::WorkItemId;
use spalla_shared::problem::Problem;
use spalla_shared::recipient::{DUTY, LINK};
use spalla_shared::value::Value;
use spalla_systems::outcome::{done, failed};
use std::sync::Arc;
use tokio::time::Instant;

/// People whom one call rings. One of them does the work, and each call costs money.
const CALLS_MAX: usize = 10;

/// `None`: another gateway continues the effect.
pub async fn send(
    context: &ExecutorContext,
    effect: &Effect,
    to: &Arc<str>,
    about: (Message, WorkItemId),
    until: Instant,
) -> Option<Outcome> {
    let (message, id) = about;
    let log_time = context.group.now();
    let (item, site, to, audience) = {
        let state = context.group.state().read();
        let Some(item) = state.open_work_item(&id).cloned() else { return Some(not_sent("not-needed")) };
        let now = state.time_of_day_at(log_time);
        let site = state.building_of_work_item(&item);
        let to = work_items::widened(&state, &item, to, site.as_ref(), now);
        let mut audience = Audience::at(&state, to.strip_prefix(LINK).unwrap_or(&to), item.owner.instance(), now);
        audience.recipients.retain(|person, _| !item.excludes(person));
        (item, site, to, audience)
    };
    let (title, language, building, organisation) = {
        let mesh = context.mesh().state().read();
        let organisation = mesh.organisation_title().unwrap_or(&context.options.organisation).to_owned();
        let building = site.as_ref().map(|site| building_view(&mesh, site, &organisation).title);
        (plain_title(&mesh, &item), language_at(&mesh, site.as_ref()), building, organisation)
    };
    let address = to.strip_prefix(LINK);
    let path = match address {
        Some(_) => WorkItemLink::for_outsider(id).path(&context.options.signing_key.current()).unwrap_or_default(),
        None => format!("/my-work/{id}"),
    };
    let link = format!("{}{path}", context.options.public_url);
    let (subject, ..) = (context.options.write_work_mail)(&WorkDraft {
        language: &language,
        organisation: &organisation,
        building: building.as_deref(),
        title: &title,
        is_change: false,
        problem: None,
        is_over: false,
        is_refused: false,
        is_overdue: item.is_overdue(),
        late_minutes: None,
        link: &link,
    });
    let sender = building
        .filter(|building| *building != organisation)
        .map_or(organisation.clone(), |building| format!("{organisation}, {building}"));
    if message == Message::Call {
        return Some(call(context, effect, &audience, (&format!("{sender}. {subject}."), &language), until).await);
    }
    let data = Value::object([("subject", Value::from(subject)), ("text", Value::from(format!("{sender}\n{link}")))]);
    // Whoever is on duty is rarely at a desk.
    let via = to.starts_with(DUTY).then_some(PHONE);
    let outcome = notification::send_about_work(context, effect, (address.unwrap_or(&to), &audience), &data, via, until).await?;
    // The error of a service can repeat the link, which must stay out of the log.
    Some(match outcome {
        Outcome::Failed { problem } => failed(Problem { detail: None, ..problem }),
        other => other,
    })
}

async fn call(context: &ExecutorContext, effect: &Effect, audience: &Audience, (text, language): (&str, &str), until: Instant) -> Outcome {
    let (channels, contacts) = {
        let mesh = context.mesh().state().read();
        let channels = Channels::of(&context.deps.connections, &mesh).calling(language);
        let contacts = notification::contacts(&mesh, audience, &channels);
        (channels, contacts)
    };
    if contacts.is_empty() {
        let detail = "no one was called; add a connection that makes voice calls, and enter the phone numbers of the recipients";
        return failed(Problem::standard("configuration", 500, detail));
    }
    let calls = contacts.iter().take(CALLS_MAX).enumerate().map(|(number, (_, contact))| {
        let channels = &channels;
        async move { Box::pin(channels.send(&format!("{}.{number}", effect.key), contact, text, until)).await }
    });
    let results: Vec<_> = futures::future::join_all(calls).await.into_iter().flatten().map(|sent| sent.problem()).collect();
    let reached = results.iter().filter(|problem| problem.is_none()).count();
    match results.into_iter().flatten().next() {
        Some(problem) if reached == 0 => failed(problem),
        _ => done([("delivered", Value::Bool(true)), ("reached", Value::Int(reached as i64))]),
    }
}

fn not_sent(reason: &str) -> Outcome {
    done([("delivered", Value::Bool(false)), ("reason", Value::from(reason))])
}
