//! Server-sent events under the permissions of the moment. A stream ends when its session or token does, or when its caller loses what it needs.

use super::App;
use crate::auth::Principal;
use axum::response::sse::Event;
use futures::{Stream, StreamExt};
use std::convert::Infallible;
use std::time::Duration;
use tokio::time::MissedTickBehavior;

/// How soon a silent stream notices a change of permissions, and any stream that its session has expired.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Sends those of `items` for which `show` has an event. `rights` returns what `show` must know about the caller, or `None` to end the stream.
/// It is asked again before an item is sent whenever the mesh group has applied an entry.
pub fn while_allowed<T: Send + 'static, R: Send + 'static>(
    app: App,
    principal: Principal,
    items: impl Stream<Item = T> + Send + 'static,
    rights: impl Fn(&App, &Principal) -> Option<R> + Send + 'static,
    show: impl Fn(&R, T) -> Option<Event> + Send + 'static,
) -> impl Stream<Item = Result<Event, Infallible>> + Send + 'static {
    let mut timer = tokio::time::interval(CHECK_INTERVAL);
    timer.set_missed_tick_behavior(MissedTickBehavior::Skip);
    let checks = futures::stream::unfold(timer, |mut timer| async move {
        timer.tick().await;
        Some((Step::Check, timer))
    });
    let steps = futures::stream::select(items.map(Step::Item).chain(futures::stream::iter([Step::End])), checks);
    let mut known: Option<(u64, R)> = None;
    // The outer `None` ends the stream.
    let mut take = move |step: Step<T>| -> Option<Option<Event>> {
        let item = match step {
            Step::Item(item) => Some(item),
            Step::Check => None,
            Step::End => return None,
        };
        let applied = app.group.applied_index();
        if item.is_none() || known.as_ref().is_none_or(|(index, _)| *index != applied) {
            known = Some((applied, rights(&app, &app.authenticator.refresh(&principal)?)?));
        }
        let (_, current) = known.as_ref()?;
        Some(item.and_then(|item| show(current, item)))
    };
    steps.scan((), move |(), step| std::future::ready(take(step))).filter_map(|event| std::future::ready(event.map(Ok)))
}

enum Step<T> {
    Item(T),
    Check,
    End,
}
