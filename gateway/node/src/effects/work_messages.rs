//! Sends the messages and voice calls that the engine requests about a work item.

use super::audience::Audience;
use super::channels::{Channels, Note};
use super::context::ExecutorContext;
use super::messenger::{Recipient, Route};
use super::notification::{self, Notification};
use super::work_notice::{self, WorkNotice};
use crate::auth::work_item_link::WorkItemLink;
use spalla_engine::core::work_items;
use spalla_engine::core::work_messages::Message;
use spalla_engine::state::effect::Owner;
use spalla_engine::state::work_item::WorkItem;
use spalla_engine::{Effect, Outcome, State};
use spalla_shared::id::{PersonId, SiteId, WorkItemId};
use spalla_shared::problem::Problem;
use spalla_shared::recipient::{DUTY, LINK};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use spalla_systems::outcome::{done, failed};
use std::collections::BTreeSet;
use std::sync::Arc;
use tokio::time::Instant;

/// People whom one call rings. One of them does the work, and each call costs money.
const CALLS_MAX: usize = 10;

/// Whom `to` means, without those whom the work item excludes. `now`: the time of day.
pub(super) fn addressees(state: &State, item: &WorkItem, to: &str, site: Option<&SiteId>, now: Timestamp) -> BTreeSet<PersonId> {
    let mut people = Audience::find(state, to.strip_prefix(LINK).unwrap_or(to), item.owner.instance(), site, now);
    people.retain(|person| !item.excludes(person));
    people
}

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
    let (item, site, is_alarm, to, people) = {
        let state = context.group.state().read();
        let Some(item) = state.open_work_item(&id).cloned() else { return Some(not_sent("not-needed")) };
        let now = state.time_of_day_at(log_time);
        let site = state.building_of_work_item(&item);
        let is_alarm = work_notice::is_alarm(&state, &item);
        let is_added = *to != item.to;
        let to = work_items::widened(&state, &item, to, site.as_ref(), now);
        let mut people = addressees(&state, &item, &to, site.as_ref(), now);
        // The first recipients of an alarm have a message of their own at the same time.
        if is_alarm && is_added && message != Message::Call && item.added.first() == Some(&to) {
            let first = addressees(&state, &item, &item.to, site.as_ref(), now);
            people.retain(|person| !first.contains(person));
            if people.is_empty() {
                return Some(not_sent("not-needed"));
            }
        }
        (item, site, is_alarm, to, people)
    };
    let address = to.strip_prefix(LINK);
    let writer = &context.options.writer;
    let (audience, mut notice) = {
        let mesh = context.mesh().state().read();
        (Audience::of(&mesh, address.unwrap_or(&to), &people), WorkNotice::new(writer, &mesh, &item, site.as_ref(), is_alarm))
    };
    if address.is_some() {
        let path = WorkItemLink::for_outsider(id).path(&writer.signing_key.current()).unwrap_or_default();
        notice.link = format!("{}{path}", writer.public_url);
    }
    let subject = notice.letter(&notice.language).subject;
    if message == Message::Call {
        let text = Note::titled(&format!("{}. {subject}.", notice.sender()));
        return Some(call(context, effect, &audience.recipients, (&text, &notice.language), until).await);
    }
    let route = if is_alarm && (item.is_overdue() || item.owner == Owner::Detached) {
        Route::ALL
    } else if to.starts_with(DUTY) {
        Route::WITH_TEXT
    } else {
        Route::USUAL
    };
    let ways = context.deps.messenger.ways(context.mesh(), route);
    notice.add_answers([&context.group, context.mesh()], &ways, &audience.recipients, &effect.key).await;
    notice.share_letters(&audience.recipients);
    let data = Value::object([("subject", Value::from(subject)), ("text", Value::from(format!("{}\n{}", notice.sender(), notice.link)))]);
    let to = address.unwrap_or(&to);
    let notification = Notification { key: &effect.key, to, template: "work-item", data: &data, content: &notice, route, until };
    // The error of a service can repeat the link, which must stay out of the log.
    Some(match notification::send_to_named(context, effect, &audience, notification).await? {
        Outcome::Failed { problem } => failed(Problem { detail: None, ..problem }),
        other => other,
    })
}

async fn call(
    context: &ExecutorContext,
    effect: &Effect,
    people: &[Recipient],
    (text, language): (&Note, &str),
    until: Instant,
) -> Outcome {
    let channels = &Channels::of(&context.deps.connections, &context.mesh().state().read()).calling(language);
    let mut calls = Vec::new();
    for (number, person) in people.iter().filter(|person| channels.reach(&person.contact)).take(CALLS_MAX).enumerate() {
        calls.push(async move { Box::pin(channels.send(&format!("{}.{number}", effect.key), &person.contact, text, until)).await });
    }
    if calls.is_empty() {
        let detail = "no one was called; add a connection that makes voice calls, and enter the phone numbers of the recipients";
        return failed(Problem::standard("configuration", 500, detail));
    }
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
