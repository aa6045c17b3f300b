//! The change stream: one per page of the web interface. It reports what changed, so that the page reads again only what it shows.

use super::live_feed::{FeedEvent, LogPositions, Subscription};
use crate::api::{App, Routes};
use crate::auth::Principal;
use axum::http::HeaderMap;
use axum::response::sse::{Event, Sse};
use serde_json::{Value, json};
use spalla_api::content::Raw;
use spalla_api::mesh::change_stream::{BeatEvent, StreamChanges};
use spalla_api::{ApiError, ErrorCode};
use spalla_engine::people::permission::Sites;
use spalla_engine::state::changes::Topic;
use spalla_shared::id::{GroupId, SiteId};
use spalla_shared::verb::Verb;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::convert::Infallible;
use std::time::Duration;
use tokio::sync::broadcast::error::RecvError;
use tokio::time::{Interval, MissedTickBehavior};

const BEAT_INTERVAL: Duration = Duration::from_secs(1);

pub fn routes() -> Routes {
    Routes::default().serve(stream)
}

async fn stream(app: App, (principal, headers): (Principal, HeaderMap), StreamChanges { query }: StreamChanges) -> Result<Raw, ApiError> {
    let last = headers.get("last-event-id").and_then(|id| id.to_str().ok()?.parse().ok());
    let feed = app.live_feed.subscribe(&app).ok_or_else(|| {
        let message = "too many pages are open at this gateway; close some of them or use another gateway";
        ApiError::new(ErrorCode::Limit, message)
    })?;
    let mut beat = tokio::time::interval(BEAT_INTERVAL);
    beat.set_missed_tick_behavior(MissedTickBehavior::Skip);
    let sees = View::of(&app, &principal);
    let mut follower = Follower { app, principal, feed, beat, seen: BTreeMap::new(), sees, pending: VecDeque::new() };
    follower.start_after(last.or(query.after));
    let events = futures::stream::unfold(follower, |mut follower| async move {
        let event = follower.next().await?;
        Some((Ok::<_, Infallible>(event), follower))
    });
    Ok(Raw::new(Sse::new(events)))
}

/// What the caller may see.
struct View {
    sites: Sites,
    topics: BTreeSet<Topic>,
}

impl View {
    fn of(app: &App, principal: &Principal) -> Self {
        let sites = principal.sites(&app.group.state().read(), Verb::View);
        // People without this permission see only the work items that are assigned to them, and their own visitors.
        let sees_nothing = matches!(&sites, Sites::Some(sites) if sites.is_empty());
        let mut topics = if sees_nothing { BTreeSet::from([Topic::WorkItems]) } else { Topic::ALL.into() };
        if principal.decide(&app.group.state().read(), Verb::Invite, &spalla_engine::people::permission::Place::Anywhere).is_ok() {
            topics.insert(Topic::Visits);
        }
        Self { sites, topics }
    }
}

struct Follower {
    app: App,
    principal: Principal,
    feed: Subscription,
    beat: Interval,
    /// Index up to which changes were reported, by group.
    seen: BTreeMap<GroupId, u64>,
    sees: View,
    pending: VecDeque<Event>,
}

impl Follower {
    /// Reports the changes since `last`, an index of the mesh group. The client's position in other groups is unknown, so there everything
    /// counts as changed.
    fn start_after(&mut self, last: Option<u64>) {
        let positions = self.feed.log.borrow_and_update().clone();
        let mesh = self.app.group.id();
        let seen = |group: &GroupId, applied: u64| match last {
            Some(last) if group == mesh => last,
            Some(_) => 0,
            None => applied,
        };
        self.seen = positions.iter().map(|(group, position)| (group.clone(), seen(group, position.applied))).collect();
        self.report(&positions);
    }

    /// The next event; `None` when the stream ends.
    async fn next(&mut self) -> Option<Event> {
        loop {
            if let Some(event) = self.pending.pop_front() {
                return Some(event);
            }
            tokio::select! {
                _ = self.beat.tick() => {
                    if !self.app.authenticator.is_current(&self.principal) {
                        return None;
                    }
                    self.sees = View::of(&self.app, &self.principal);
                    return Some(self.beat_event());
                }
                changed = self.feed.log.changed() => {
                    changed.ok()?;
                    let positions = self.feed.log.borrow_and_update().clone();
                    self.report(&positions);
                }
                event = self.feed.events.recv() => match event {
                    Ok(event) => self.pending.extend(self.feed_event(&event)),
                    // The client reads too slowly. It connects again and reads everything again.
                    Err(RecvError::Lagged(_) | RecvError::Closed) => return None,
                }
            }
        }
    }

    fn report(&mut self, positions: &LogPositions) {
        let mut topics = BTreeSet::new();
        for (group, position) in positions {
            let seen = self.seen.insert(group.clone(), position.applied).unwrap_or(0);
            topics.extend(position.changes.since(seen).filter(|topic| self.sees.topics.contains(topic)).map(Topic::as_str));
        }
        if !topics.is_empty() {
            self.pending.push_back(self.event("changed", &json!({ "topics": topics })));
        }
    }

    fn feed_event(&self, event: &FeedEvent) -> Option<Event> {
        let sees = |site: Option<&SiteId>| self.sees.sites.contains(site);
        match event {
            FeedEvent::Device(change) => sees(Some(&change.id.site())).then(|| self.event("device", &json!(change))),
            FeedEvent::Gateway { node, site, reachable } => {
                sees(site.as_ref()).then(|| self.event("gateway", &json!({ "node": node, "site": site, "reachable": reachable })))
            }
        }
    }

    fn beat_event(&self) -> Event {
        let groups = self.app.local_groups().iter().map(|group| (group.id().to_string(), group.applied_index())).collect();
        let beat = BeatEvent {
            now: self.app.group.now().into(),
            applied: self.app.group.applied_index(),
            groups,
            quorum: !self.app.group.freshness().stale,
            node: self.app.config.node,
        };
        self.event("beat", &json!(beat))
    }

    fn event(&self, kind: &str, data: &Value) -> Event {
        let seen = self.seen.get(self.app.group.id()).copied().unwrap_or_default();
        Event::default().event(kind).id(seen.to_string()).data(data.to_string())
    }
}
