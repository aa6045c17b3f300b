//! What all change streams of this gateway share: which topics changed in the log, and the states of devices at all gateways. Works only while
//! there are streams.
//!
//! ```text
//! applied entries of each group (at most 4 times per second) --> LogPosition --.
//! outages and emergencies (once per second) ------------------> Warnings ------+
//! telemetry of this gateway  ---------------------------------> DeviceChange --+-> each stream
//! telemetry of other gateways, by mesh RPC -------------------> DeviceChange --'
//! ```

use super::warnings::Warnings;
use crate::api::App;
use crate::api::devices::remote::{CHANGES_LEN_MAX, DeviceChanges};
use crate::api::devices::states::{is_online, states_of};
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use spalla_api::mesh::change_stream::DeviceChangeEvent;
use spalla_broker::clock::wall_now;
use spalla_broker::essential;
use spalla_consensus::GroupRef;
use spalla_engine::state::changes::Changes;
use spalla_shared::id::{DeviceId, GroupId, NodeId, SiteId};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::sync::{broadcast, watch};
use tokio::task::JoinSet;

/// Streams of one gateway. Leaves enough connections of the API for requests.
pub const STREAMS_MAX: usize = 400;
/// Changes of devices that a slow client may be behind; then its stream ends.
const DEVICE_CHANGES_MAX: usize = 4_096;
/// Minimum interval between two notifications of topics.
const TOPICS_INTERVAL: Duration = Duration::from_millis(250);
/// An outage begins without an entry in a log, so the warnings are polled.
const WARNINGS_INTERVAL: Duration = Duration::from_secs(1);
/// How often the list of groups and gateways is read again.
const MEMBERS_INTERVAL: Duration = Duration::from_secs(5);
/// Delay before the next request to a gateway that did not answer.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// The applied log of one group.
#[derive(Clone, Debug, PartialEq)]
pub struct LogPosition {
    pub applied: u64,
    pub changes: Changes,
}

pub type LogPositions = BTreeMap<GroupId, LogPosition>;

#[derive(Clone, Debug)]
pub enum FeedEvent {
    Device(DeviceChangeEvent),
    /// Another gateway stopped answering, or answers again. Until it does, the states of its devices are old.
    Gateway {
        node: NodeId,
        site: Option<SiteId>,
        reachable: bool,
    },
}

pub struct LiveFeed {
    streams: watch::Sender<usize>,
    log: watch::Sender<Arc<LogPositions>>,
    warnings: watch::Sender<Warnings>,
    events: broadcast::Sender<Arc<FeedEvent>>,
    is_running: AtomicBool,
}

/// One stream. The feed works until the last one is dropped.
pub struct Subscription {
    feed: Arc<LiveFeed>,
    pub log: watch::Receiver<Arc<LogPositions>>,
    pub warnings: watch::Receiver<Warnings>,
    pub events: broadcast::Receiver<Arc<FeedEvent>>,
}

impl Drop for Subscription {
    fn drop(&mut self) {
        self.feed.streams.send_modify(|streams| *streams -= 1);
    }
}

impl Default for LiveFeed {
    fn default() -> Self {
        Self {
            streams: watch::Sender::new(0),
            log: watch::Sender::default(),
            warnings: watch::Sender::default(),
            events: broadcast::Sender::new(DEVICE_CHANGES_MAX),
            is_running: AtomicBool::new(false),
        }
    }
}

impl LiveFeed {
    /// `None` if there are too many streams.
    pub fn subscribe(self: &Arc<Self>, app: &App) -> Option<Subscription> {
        let is_free = self.streams.send_if_modified(|streams| {
            let is_free = *streams < STREAMS_MAX;
            *streams += usize::from(is_free);
            is_free
        });
        if !is_free {
            return None;
        }
        self.log.send_if_modified(|log| std::mem::replace(log, Arc::new(log_positions(app))) != *log);
        let mut warnings = self.warnings.subscribe();
        // They may have begun after the page was loaded.
        if *warnings.borrow() != Warnings::default() {
            warnings.mark_changed();
        }
        if !self.is_running.swap(true, Ordering::AcqRel) {
            tokio::spawn(essential::task("live feed", self.clone().run(app.clone())));
        }
        Some(Subscription { feed: self.clone(), log: self.log.subscribe(), warnings, events: self.events.subscribe() })
    }

    /// Runs until there are no streams.
    async fn run(self: Arc<Self>, app: App) {
        let mut streams = self.streams.subscribe();
        loop {
            tokio::select! {
                _ = streams.wait_for(|streams| *streams == 0) => {}
                () = self.watch_log(&app) => {}
                () = self.watch_warnings(&app) => {}
                () = self.watch_local_devices(&app) => {}
                () = self.watch_remote_devices(&app) => {}
            }
            self.is_running.store(false, Ordering::Release);
            // A stream that started just now relied on this task.
            if *streams.borrow_and_update() == 0 || self.is_running.swap(true, Ordering::AcqRel) {
                return;
            }
        }
    }

    async fn watch_log(&self, app: &App) {
        loop {
            let mut applied: Vec<watch::Receiver<u64>> = app.local_groups().iter().map(|group| group.applied()).collect();
            let members_changed = tokio::time::Instant::now() + MEMBERS_INTERVAL;
            loop {
                for applied in &mut applied {
                    applied.borrow_and_update();
                }
                let positions = log_positions(app);
                self.log.send_if_modified(|log| {
                    let is_new = **log != positions;
                    *log = Arc::new(positions);
                    is_new
                });
                tokio::time::sleep(TOPICS_INTERVAL).await;
                let mut next: FuturesUnordered<_> = applied.iter_mut().map(watch::Receiver::changed).collect();
                tokio::select! {
                    Some(Ok(())) = next.next() => {}
                    () = tokio::time::sleep_until(members_changed) => break,
                }
            }
        }
    }

    async fn watch_warnings(&self, app: &App) {
        loop {
            let current = Warnings::of(app);
            self.warnings.send_if_modified(|warnings| std::mem::replace(warnings, current) != *warnings);
            tokio::time::sleep(WARNINGS_INTERVAL).await;
        }
    }

    async fn watch_local_devices(&self, app: &App) {
        let telemetry = &app.devices.telemetry;
        let mut changed = telemetry.state_changed();
        let mut after = *changed.borrow_and_update();
        while changed.changed().await.is_ok() {
            let mut is_complete = false;
            while !is_complete {
                let now = wall_now();
                let changes = telemetry.state_changes(after, CHANGES_LEN_MAX, now);
                is_complete = changes.len() < CHANGES_LEN_MAX;
                for (number, id, view) in changes {
                    after = number;
                    self.publish_device(app.config.node, id, &view);
                }
            }
        }
    }

    async fn watch_remote_devices(&self, app: &App) {
        let mut gateways: BTreeMap<NodeId, tokio::task::AbortHandle> = BTreeMap::new();
        // Aborts its tasks when it is dropped.
        let mut tasks = JoinSet::new();
        loop {
            let nodes = app.remote_devices.nodes();
            gateways.retain(|node, task| {
                let is_member = nodes.contains(node);
                if !is_member {
                    task.abort();
                }
                is_member
            });
            for node in nodes {
                let (events, app) = (self.events.clone(), app.clone());
                gateways.entry(node).or_insert_with(|| tasks.spawn(follow_gateway(events, app, node)));
            }
            tokio::time::sleep(MEMBERS_INTERVAL).await;
            while tasks.try_join_next().is_some() {}
        }
    }

    fn publish_device(&self, node: NodeId, id: DeviceId, view: &crate::devices::telemetry::DeviceView) {
        // Fails if there are no streams.
        let _ = self.events.send(Arc::new(FeedEvent::Device(device_change(node, id, view))));
    }
}

/// Forwards the device changes of another gateway.
async fn follow_gateway(events: broadcast::Sender<Arc<FeedEvent>>, app: App, node: NodeId) {
    let (mut after, mut reachable) = (None, true);
    loop {
        let page = app.remote_devices.changes(node, after).await;
        if page.is_ok() != reachable {
            reachable = page.is_ok();
            let site = app.group.state().read().mesh_member(&node).map(|member| member.site.clone());
            let _ = events.send(Arc::new(FeedEvent::Gateway { node, site, reachable }));
        }
        match page {
            Ok(DeviceChanges { next, changes }) => {
                after = Some(next);
                for (id, view) in changes {
                    let _ = events.send(Arc::new(FeedEvent::Device(device_change(node, id, &view))));
                }
            }
            Err(_) => tokio::time::sleep(RETRY_DELAY).await,
        }
    }
}

fn device_change(node: NodeId, id: DeviceId, view: &crate::devices::telemetry::DeviceView) -> DeviceChangeEvent {
    DeviceChangeEvent { online: is_online(view), states: states_of(view, wall_now()), id, node }
}

fn log_positions(app: &App) -> LogPositions {
    let position = |group: &GroupRef| {
        let state = group.state().read();
        (group.id().clone(), LogPosition { applied: state.applied_index(), changes: state.changed_topics() })
    };
    app.local_groups().iter().map(position).collect()
}
