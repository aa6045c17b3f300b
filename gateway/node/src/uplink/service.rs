//! The event loop of the uplink. Events of the outbox go through `send_batches` to the cloud; its acknowledgements return through
//! `on_message` and `acknowledge` to the log.
//!
//! Publishes and proposals run concurrently as futures whose results return to the loop; the loop itself never blocks.

use super::lease::{LeaseAction, LeaseView, UplinkLease};
use super::publisher::{PublishResult, Publisher};
use super::send_window::{BATCH_SIZE_MAX, Batch, SendWindow};
use super::summary::collect_summaries;
use super::{CloudLink, IncomingRequest, LinkEvent, PeerSummaries, SummaryBuilder, UplinkOptions, UplinkStatus, incarnation};
use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use serde::Serialize;
use spalla_broker::message::Message;
use spalla_consensus::{GroupRef, ProposeError, Receipt};
use spalla_engine::command::UplinkCommand;
use spalla_engine::state::outbox::{LeaseHolder, Outbox};
use spalla_engine::{Accepted, Command};
use spalla_service::uplink::wire::{Encoding, TopicNamespace, WireError, decode, encode};
use spalla_shared::cloud_messages::{Birth, CloudRequest, EventAck, EventBatch, NodeState, OutboxClass, SensorWindow, SiteSummary};
use spalla_shared::id::{NodeId, SiteId};
use spalla_shared::outside_text::{Texts, unmark};
use spalla_shared::time::Timestamp;
use spalla_shared::topic::CloudTopic;
use std::hash::Hash;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::{mpsc, oneshot, watch};

const VERSION: &str = env!("CARGO_PKG_VERSION");
/// Shortest sleep between two iterations without events.
const SLEEP_MIN: Duration = Duration::from_millis(10);

pub struct Uplink {
    group: GroupRef,
    link: Arc<dyn CloudLink>,
    summary_builder: Arc<SummaryBuilder>,
    peers: Arc<dyn PeerSummaries>,
    options: UplinkOptions,
    status: watch::Sender<UplinkStatus>,

    connected: bool,
    lease: UplinkLease,
    /// The epoch of the lease that this gateway holds now.
    held_epoch: Option<u64>,
    window: SendWindow,
    publisher: Publisher,
    /// The newest acknowledgement received. It is used only if this gateway holds the lease and it names this incarnation.
    ack: Option<EventAck>,
    newest_alarm: NewestAlarm,
    next_summary_check: Instant,
    /// After a failure, nothing is published before this instant.
    not_before: Option<Instant>,
    work: FuturesUnordered<BoxFuture<'static, Completion>>,
    in_flight: InFlight,
}

/// The operations in `work`, at most one of each kind.
#[derive(Default)]
struct InFlight {
    lease_request: bool,
    lease_release: bool,
    acknowledgement: bool,
    summary_collection: bool,
}

enum Completion {
    LeaseRequested {
        requested_at: Instant,
        wall_clock: Timestamp,
        outcome: Result<Receipt, ProposeError>,
    },
    LeaseReleased(Result<Receipt, ProposeError>),
    AcknowledgementCommitted(Result<Receipt, ProposeError>),
    SummariesCollected(Vec<SiteSummary>),
    /// The response is published, unless the connection was lost.
    RequestAnswered,
}

/// Finds out whether an alarm waits for the cloud. Each event is examined once.
#[derive(Default)]
struct NewestAlarm {
    scanned_upto: u64,
    seq: u64,
}

impl NewestAlarm {
    fn is_waiting(&mut self, outbox: &Outbox) -> bool {
        if outbox.newest_seq < self.scanned_upto {
            // The numbering has started again.
            *self = Self::default();
        }
        let start = outbox.items.partition_point(|item| item.seq <= self.scanned_upto);
        let newest = outbox.items.range(start..).rfind(|item| item.class == OutboxClass::Alarm);
        self.seq = newest.map_or(self.seq, |item| item.seq);
        self.scanned_upto = outbox.newest_seq;
        self.seq > outbox.acknowledged_seq
    }
}

/// The relevant part of the applied state at one moment.
struct LogView {
    holder: Option<LeaseHolder>,
    clock: Timestamp,
    acknowledged_seq: u64,
    newest_seq: u64,
    incarnation: Option<String>,
    rank: u32,
}

impl Uplink {
    pub fn new(
        group: GroupRef,
        link: Arc<dyn CloudLink>,
        summary_builder: Arc<SummaryBuilder>,
        peers: Arc<dyn PeerSummaries>,
        options: UplinkOptions,
    ) -> Self {
        Self {
            lease: UplinkLease::new(group.node(), options.timings),
            window: SendWindow::new(options.timings),
            publisher: Publisher::new(link.clone(), options.namespace.clone(), options.encoding, options.timings.resend_after),
            group,
            link,
            summary_builder,
            peers,
            options,
            status: watch::Sender::default(),
            connected: false,
            held_epoch: None,
            ack: None,
            newest_alarm: NewestAlarm::default(),
            next_summary_check: Instant::now(),
            not_before: None,
            work: FuturesUnordered::new(),
            in_flight: InFlight::default(),
        }
    }

    pub fn status(&self) -> watch::Receiver<UplinkStatus> {
        self.status.subscribe()
    }

    /// The MQTT will of the link's connection.
    pub fn will(namespace: &TopicNamespace, node: NodeId, encoding: Encoding, at: Timestamp) -> Option<Message> {
        let body = NodeState { online: false, at, role: "offline".into(), version: VERSION.into(), certificate_expires_at: None };
        namespace.message(&CloudTopic::NodeState(node), &body, encoding, true).ok()
    }

    /// The topic filters that the link subscribes to with QoS 1.
    pub fn subscriptions(options: &UplinkOptions) -> Vec<String> {
        let request = options.requests.as_ref().map(|_| CloudTopic::Command);
        [CloudTopic::Ack].into_iter().chain(request).map(|topic| options.namespace.topic(&topic)).collect()
    }

    /// Runs until `stop` becomes true, then releases the lease and informs the cloud. Also ends when the link or the group is
    /// closed.
    pub async fn run(mut self, mut events: mpsc::Receiver<LinkEvent>, mut stop: watch::Receiver<bool>) {
        let mut applied = self.group.applied();
        let mut leadership = self.group.leadership();
        loop {
            let is_leader = leadership.borrow_and_update().is_self;
            if applied.has_changed().unwrap_or(false) {
                self.summary_builder.measure_skew();
            }
            applied.borrow_and_update();
            let next_step = self.step(is_leader);
            // Each entry changes the outbox. One step handles all entries since the last one.
            let next_look = tokio::time::Instant::now() + SLEEP_MIN;
            let wake = tokio::time::Instant::from_std(next_step).max(next_look);
            // The clone leaves the change unseen for the next pass.
            let mut applied_later = applied.clone();
            let changed_later = async {
                tokio::time::sleep_until(next_look).await;
                applied_later.changed().await
            };
            tokio::select! {
                // A dropped sender also means stop.
                _ = stop.wait_for(|stop| *stop) => break,
                event = events.recv() => match event {
                    Some(event) => self.on_link_event(event),
                    None => break,
                },
                changed = changed_later => if changed.is_err() { return },
                changed = leadership.changed() => if changed.is_err() { return },
                Some(result) = self.publisher.next_result() => self.on_published(result),
                Some(done) = self.work.next() => self.on_completion(done),
                () = tokio::time::sleep_until(wake) => {}
            }
        }
        self.shut_down().await;
    }

    /// Starts everything that is due. Returns the instant at which it must run again.
    fn step(&mut self, is_leader: bool) -> Instant {
        let now = Instant::now();
        let log = self.read_log();
        let (node, wall_clock) = (self.group.node(), (self.options.now)());
        let view = LeaseView {
            now,
            wall_clock,
            connected: self.connected,
            is_leader,
            holder: log.holder.as_ref(),
            clock: log.clock,
            rank: log.rank,
        };
        match self.lease.decide(&view) {
            LeaseAction::Acquire { until } if !self.in_flight.lease_request => {
                self.in_flight.lease_request = true;
                let completion = move |outcome| Completion::LeaseRequested { requested_at: now, wall_clock, outcome };
                self.propose(UplinkCommand::AcquireLease { node, until }, completion);
            }
            LeaseAction::Release { epoch } if !self.in_flight.lease_release => {
                self.in_flight.lease_release = true;
                self.propose(UplinkCommand::ReleaseLease { node, epoch }, Completion::LeaseReleased);
            }
            LeaseAction::Acquire { .. } | LeaseAction::Release { .. } | LeaseAction::Wait => {}
        }
        let mut wakeups = vec![self.lease.next_decision(&view)];
        let epoch = self.lease.valid_epoch(now).filter(|_| self.connected);
        if epoch != self.held_epoch {
            self.change_epoch(epoch, log.acknowledged_seq, now);
        }
        if self.connected && self.not_before.is_none_or(|instant| now >= instant) {
            self.queue_role(is_leader);
            let sender = epoch.zip(log.incarnation.as_deref());
            if let Some((epoch, incarnation)) = sender
                && now >= self.next_summary_check
            {
                self.next_summary_check = now + self.options.timings.summary_interval_min;
                self.queue_birth(epoch, incarnation);
                self.collect_summaries();
            }
            self.publisher.publish_reports();
            if let Some((epoch, incarnation)) = sender {
                self.acknowledge(incarnation, &log);
                self.send_batches(epoch, incarnation, now);
                // At the limit, the next completed batch wakes the loop.
                wakeups.extend(self.window.next_wakeup().filter(|_| self.publisher.has_batch_capacity()));
                wakeups.push(self.next_summary_check);
            }
        }
        if !self.connected {
            self.link.set_urgent(self.newest_alarm.is_waiting(self.group.state().read().cloud_outbox()));
        }
        wakeups.extend(self.not_before.filter(|instant| *instant > now));
        self.publish_status(&log);
        wakeups.into_iter().min().unwrap_or(now + SLEEP_MIN)
    }

    fn read_log(&self) -> LogView {
        let node = self.group.node();
        let state = self.group.state().read();
        LogView {
            holder: state.cloud_outbox().lease_holder.clone(),
            clock: state.log_time(),
            acknowledged_seq: state.cloud_outbox().acknowledged_seq,
            newest_seq: state.cloud_outbox().newest_seq,
            incarnation: incarnation(&self.options.namespace, &state),
            rank: u32::try_from(state.started_gateways().filter(|(other, _)| **other < node).count()).unwrap_or(u32::MAX).min(64),
        }
    }

    fn change_epoch(&mut self, epoch: Option<u64>, acknowledged_seq: u64, now: Instant) {
        match (self.held_epoch, epoch) {
            (_, Some(epoch)) => tracing::info!(epoch, acknowledged_seq, "uplink lease acquired; this gateway sends to the cloud"),
            (Some(epoch), None) => tracing::info!(epoch, "uplink lease ended; this gateway no longer sends to the cloud"),
            (None, None) => {}
        }
        self.held_epoch = epoch;
        self.window.reset();
        self.publisher.forget_reports();
        self.next_summary_check = now;
    }

    /// Every connected gateway reports its presence and role.
    fn queue_role(&mut self, is_leader: bool) {
        let role = match (self.held_epoch, is_leader) {
            (Some(_), _) => "lease-holder",
            (None, true) => "leader",
            (None, false) => "follower",
        };
        let certificate_expires_at = *self.options.certificate_expires_at.borrow();
        let at = (self.options.now)();
        let body = NodeState { online: true, at, role: role.into(), version: VERSION.into(), certificate_expires_at };
        self.queue_report(&CloudTopic::NodeState(self.group.node()), &body, (role, certificate_expires_at));
    }

    /// `birth` describes the mesh: published with every new lease, and when the gateways or flows have changed.
    fn queue_birth(&mut self, epoch: u64, incarnation: &str) {
        let birth = {
            let state = self.group.state().read();
            Birth {
                incarnation: incarnation.into(),
                epoch,
                at: state.log_time(),
                nodes: state.started_gateways().map(|(id, node)| (*id, node.site.clone())).collect(),
                flows: state.flow_versions().map(|(key, _)| key.to_string()).collect(),
            }
        };
        self.queue_report(&CloudTopic::Birth, &birth, (epoch, &birth.nodes, &birth.flows));
    }

    fn collect_summaries(&mut self) {
        if std::mem::replace(&mut self.in_flight.summary_collection, true) {
            return;
        }
        let timeout = self.options.timings.summary_interval_min.max(Duration::from_secs(1));
        let summaries = collect_summaries(self.summary_builder.clone(), self.peers.clone(), timeout);
        self.work.push(Box::pin(async move { Completion::SummariesCollected(summaries.await) }));
    }

    /// The readings of sensors change every minute and would be most of the data, so the cloud gets them only while it asks for them.
    fn queue_summary(&mut self, mut summary: SiteSummary) {
        let site = SiteId::new(&summary.site);
        let sensors = std::mem::take(&mut summary.sensors);
        self.queue_report(&CloudTopic::Summary(site.clone()), &summary, (summary.node, summary.boot, summary.seq));
        let is_wanted = self.ack.as_ref().and_then(|ack| ack.sensors_until).is_some_and(|until| (self.options.now)() < until);
        if let Some(window_end) = sensors.values().map(|aggregate| aggregate.to).max().filter(|_| is_wanted) {
            self.queue_report(&CloudTopic::Sensors(site), &SensorWindow { site: summary.site, sensors }, window_end);
        }
    }

    fn queue_report<T: Serialize>(&mut self, topic: &CloudTopic, body: &T, version: impl Hash) {
        if let Err(error) = self.publisher.queue_report(topic, body, version) {
            self.set_last_error(format!("{}: {error}", self.options.namespace.topic(topic)));
        }
    }

    fn send_batches(&mut self, epoch: u64, incarnation: &str, now: Instant) {
        while self.publisher.has_batch_capacity() {
            let batch = self.window.next_batch(self.group.state().read().cloud_outbox(), now, (self.options.now)());
            let Some(Batch { acknowledged_seq, after_seq, historical, mut items }) = batch else { return };
            super::device_titles::add(&self.group.state().read(), &mut items);
            // The hashes of audit records cover their text as it is stored.
            items.iter_mut().filter(|item| item.class != OutboxClass::Audit).for_each(|item| item.event.edit_texts(&unmark));
            let mut body = EventBatch { incarnation: incarnation.into(), epoch, acknowledged_seq, after_seq, historical, items };
            let payload = loop {
                match encode(&body, self.options.encoding) {
                    Ok(payload) if payload.len() > BATCH_SIZE_MAX && body.items.len() > 1 => body.items.truncate(body.items.len() / 2),
                    Ok(payload) => break payload,
                    Err(error) => return self.set_last_error(format!("events: {error}")),
                }
            };
            // Check the lease last, immediately before sending.
            if self.lease.valid_epoch(Instant::now()) != Some(epoch) {
                return;
            }
            self.window.mark_sent(&body.items, now);
            self.publisher.publish_batch(payload);
        }
    }

    fn on_published(&mut self, result: PublishResult) {
        if let Err(error) = &result.outcome {
            self.pause();
            self.set_last_error(error.to_string());
            if result.is_batch() {
                self.window.go_back();
            }
        }
    }

    fn on_link_event(&mut self, event: LinkEvent) {
        match event {
            LinkEvent::Up => {
                self.connected = true;
                self.not_before = None;
                // The broker may have published the will in the meantime.
                self.publisher.forget_reports();
                self.next_summary_check = Instant::now();
            }
            LinkEvent::Down(reason) => {
                if self.connected {
                    tracing::warn!(reason, "disconnected from the cloud; events are kept in the log");
                }
                self.connected = false;
                self.set_last_error(reason);
            }
            LinkEvent::Message(message) => {
                if let Err(error) = self.on_message(&message) {
                    tracing::warn!(topic = message.topic, %error, "cannot decode a message from the cloud broker");
                    self.set_last_error(format!("{}: {error}", message.topic));
                }
            }
        }
    }

    fn on_message(&mut self, message: &Message) -> Result<(), WireError> {
        let topic = self.options.namespace.parse(&message.topic);
        // All gateways receive it, and one of them answers.
        if topic == Some(CloudTopic::Command) && self.held_epoch.is_some() {
            self.answer(decode(message)?);
        }
        if topic == Some(CloudTopic::Ack) {
            let ack: EventAck = decode(message)?;
            // Acknowledgements may arrive out of order; only the highest one counts.
            if self.ack.as_ref().is_none_or(|last| last.incarnation != ack.incarnation || last.upto_seq <= ack.upto_seq) {
                self.window.restrict(ack.window, Instant::now());
                self.ack = Some(ack);
            }
        }
        Ok(())
    }

    fn answer(&mut self, request: CloudRequest) {
        let Some(requests) = &self.options.requests else { return };
        let topic = CloudTopic::CommandResult(request.id.clone());
        let (response, answered) = oneshot::channel();
        if requests.try_send(IncomingRequest { request, response }).is_err() {
            tracing::warn!("too many requests of the cloud at the same time; one was ignored");
            return;
        }
        let (link, namespace, encoding) = (self.link.clone(), self.options.namespace.clone(), self.options.encoding);
        self.work.push(Box::pin(async move {
            if let Ok(response) = answered.await
                && let Ok(message) = namespace.message(&topic, &response, encoding, false)
            {
                link.publish(message).await.ok();
            }
            Completion::RequestAnswered
        }));
    }

    /// Commits the cloud's acknowledgement to the log, which trims the outbox on all gateways.
    fn acknowledge(&mut self, incarnation: &str, log: &LogView) {
        let Some(ack) = self.ack.as_ref().filter(|ack| ack.incarnation == incarnation && ack.upto_seq > log.acknowledged_seq) else {
            return;
        };
        let upto_seq = ack.upto_seq;
        if upto_seq > log.newest_seq {
            // If it were kept, it would later acknowledge events that the cloud has not received. A correct one follows with the
            // next batch.
            self.ack = None;
            tracing::warn!(acknowledged = upto_seq, newest = log.newest_seq, "ignoring an acknowledgement of events that do not exist");
            self.set_last_error(format!("the cloud acknowledged sequence {upto_seq}, but the newest one is {}", log.newest_seq));
        } else if !std::mem::replace(&mut self.in_flight.acknowledgement, true) {
            self.propose(UplinkCommand::Acknowledge { upto_seq }, Completion::AcknowledgementCommitted);
        }
    }

    fn propose(&mut self, command: UplinkCommand, completion: impl FnOnce(Result<Receipt, ProposeError>) -> Completion + Send + 'static) {
        let group = self.group.clone();
        self.work.push(Box::pin(async move { completion(group.propose(Command::Uplink(command)).await) }));
    }

    fn on_completion(&mut self, done: Completion) {
        match done {
            Completion::LeaseRequested { requested_at, wall_clock, outcome } => {
                self.in_flight.lease_request = false;
                match outcome {
                    Ok(Receipt { at, reply: Ok(Accepted::UplinkLease { node, epoch, until }), .. }) if node == self.group.node() => {
                        self.lease.granted(requested_at, wall_clock, at, epoch, until);
                    }
                    Ok(receipt) => self.lease.rejected(Instant::now(), Some((wall_clock, receipt.at))),
                    Err(_) => self.lease.rejected(Instant::now(), None),
                }
            }
            Completion::LeaseReleased(outcome) => {
                self.in_flight.lease_release = false;
                if let Err(error) = outcome {
                    tracing::debug!(%error, "release of the uplink lease was not committed; the lease will expire");
                }
            }
            Completion::AcknowledgementCommitted(outcome) => {
                self.in_flight.acknowledgement = false;
                match outcome {
                    Ok(Receipt { reply: Err(rejection), .. }) => {
                        tracing::warn!(%rejection, "acknowledgement of the cloud was rejected");
                        self.ack = None;
                        self.set_last_error(rejection.to_string());
                    }
                    Ok(_) => {}
                    Err(_) => self.pause(),
                }
            }
            Completion::RequestAnswered => {}
            Completion::SummariesCollected(summaries) => {
                self.in_flight.summary_collection = false;
                if self.held_epoch.is_some() {
                    for summary in summaries {
                        self.queue_summary(summary);
                    }
                }
            }
        }
    }

    fn pause(&mut self) {
        self.not_before = Some(Instant::now() + self.options.timings.lease / 20);
    }

    /// Orderly shutdown: releases the lease at once and informs the cloud that this gateway is offline.
    async fn shut_down(mut self) {
        if let Some(epoch) = self.held_epoch.take() {
            let node = self.group.node();
            let release = self.group.propose(Command::Uplink(UplinkCommand::ReleaseLease { node, epoch }));
            let _ = tokio::time::timeout(Duration::from_secs(1), release).await;
        }
        if self.connected
            && let Some(message) = Self::will(&self.options.namespace, self.group.node(), self.options.encoding, (self.options.now)())
        {
            let _ = tokio::time::timeout(Duration::from_secs(1), self.link.publish(message)).await;
        }
    }

    fn set_last_error(&self, error: String) {
        self.status.send_if_modified(|status| {
            let changed = status.last_error.as_ref() != Some(&error);
            status.last_error = Some(error);
            changed
        });
    }

    fn publish_status(&self, log: &LogView) {
        self.status.send_if_modified(|status| {
            let next = UplinkStatus {
                connected: self.connected,
                epoch: self.held_epoch,
                sent_upto: self.window.sent_upto().max(log.acknowledged_seq),
                acknowledged_seq: log.acknowledged_seq,
                newest_seq: log.newest_seq,
                resent: self.window.resent,
                last_error: status.last_error.clone(),
            };
            let changed = *status != next;
            *status = next;
            changed
        });
    }
}
