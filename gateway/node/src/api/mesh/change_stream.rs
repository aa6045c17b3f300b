//! The change stream: one per page of the web interface. It reports what changed, so that the page reads again only what it shows.

use super::live_feed::{FeedEvent, LogPositions, Subscription};
use crate::api::{App, Routes, streams};
use crate::auth::Principal;
use axum::http::HeaderMap;
use axum::response::sse::{Event, Sse};
use serde_json::json;
use spalla_api::content::Raw;
use spalla_api::mesh::change_stream::{BeatEvent, StreamChanges};
use spalla_api::{ApiError, ErrorCode};
use spalla_engine::core::permission::{Place, Sites};
use spalla_engine::state::changes::Topic;
use spalla_shared::id::{GroupId, SiteId};
use spalla_shared::verb::Verb;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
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
    let mut follower = Follower { app: app.clone(), feed, beat, seen: BTreeMap::new(), pending: VecDeque::new() };
    follower.start_after(last.or(query.after));
    let changes = futures::stream::unfold(follower, |mut follower| async move {
        let change = follower.next().await?;
        Some(((follower.position(), change), follower))
    });
    let view = |app: &App, principal: &Principal| Some(View::of(app, principal));
    Ok(Raw::new(Sse::new(streams::while_allowed(app, principal, changes, view, View::event))))
}

enum Change {
    /// With the site of the group in which they have changed.
    Topics(Vec<(Option<SiteId>, Topic)>),
    Feed(Arc<FeedEvent>),
    Beat(BeatEvent),
    /// The [warnings](super::warnings) are different now.
    Outages,
}

/// What the caller may see.
struct View {
    view: Sites,
    invite: Sites,
}

impl View {
    fn of(app: &App, principal: &Principal) -> Self {
        let [view, invite] = [Verb::View, Verb::Invite].map(|verb| principal.sites(&app.group.state().read(), verb));
        Self { view, invite }
    }

    /// Without `view`, people see only the work items that are assigned to them, their own visitors, and the registers of their
    /// roles.
    fn sees(&self, site: Option<&SiteId>, topic: Topic) -> bool {
        let place = site.cloned().map_or(Place::Anywhere, Place::Site);
        let is_for_all = matches!(topic, Topic::WorkItems | Topic::Entries);
        is_for_all || self.view.covers(&place) || (topic == Topic::Visits && self.invite.covers(&place))
    }

    fn event(&self, (position, change): (u64, Change)) -> Option<Event> {
        let (kind, data) = match change {
            Change::Topics(topics) => {
                let seen = topics.into_iter().filter(|(site, topic)| self.sees(site.as_ref(), *topic));
                let topics: BTreeSet<&str> = seen.map(|(_, topic)| topic.as_str()).collect();
                (!topics.is_empty()).then(|| ("changed", json!({ "topics": topics })))?
            }
            Change::Feed(event) => match &*event {
                FeedEvent::Device(change) => self.view.contains(Some(&change.id.site())).then(|| ("device", json!(change)))?,
                FeedEvent::Gateway { node, site, reachable } => {
                    self.view.contains(site.as_ref()).then(|| ("gateway", json!({ "node": node, "site": site, "reachable": reachable })))?
                }
            },
            Change::Outages => ("changed", json!({ "topics": ["outages"] })),
            Change::Beat(beat) => ("beat", json!(beat)),
        };
        Some(Event::default().event(kind).id(position.to_string()).data(data.to_string()))
    }
}

struct Follower {
    app: App,
    feed: Subscription,
    beat: Interval,
    /// Index up to which changes were reported, by group.
    seen: BTreeMap<GroupId, u64>,
    pending: VecDeque<Change>,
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

    /// The next change; `None` when the stream ends.
    async fn next(&mut self) -> Option<Change> {
        loop {
            if let Some(change) = self.pending.pop_front() {
                return Some(change);
            }
            tokio::select! {
                _ = self.beat.tick() => return Some(Change::Beat(self.beat_event())),
                changed = self.feed.warnings.changed() => return changed.ok().map(|()| Change::Outages),
                changed = self.feed.log.changed() => {
                    changed.ok()?;
                    let positions = self.feed.log.borrow_and_update().clone();
                    self.report(&positions);
                }
                event = self.feed.events.recv() => match event {
                    Ok(event) => return Some(Change::Feed(event)),
                    // The client reads too slowly. It connects again and reads everything again.
                    Err(RecvError::Lagged(_) | RecvError::Closed) => return None,
                }
            }
        }
    }

    fn report(&mut self, positions: &LogPositions) {
        let mut topics = Vec::new();
        for (group, position) in positions {
            let seen = self.seen.insert(group.clone(), position.applied).unwrap_or(0);
            topics.extend(position.changes.since(seen).map(|topic| (group.site(), topic)));
        }
        self.pending.push_back(Change::Topics(topics));
    }

    fn beat_event(&self) -> BeatEvent {
        let groups = self.app.local_groups().iter().map(|group| (group.id().to_string(), group.applied_index())).collect();
        BeatEvent {
            now: self.app.group.now().into(),
            applied: self.app.group.applied_index(),
            groups,
            quorum: !self.app.group.freshness().stale,
            node: self.app.config.node,
        }
    }

    /// The index of the mesh group up to which changes were reported.
    fn position(&self) -> u64 {
        self.seen.get(self.app.group.id()).copied().unwrap_or_default()
    }
}
