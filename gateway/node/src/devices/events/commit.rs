//! Commits an event to every group in which something depends on it, within the rate limit of its device.
//!
//! The site group takes the events of its doors, connected or not, and relays them to the mesh group. While the mesh group is unreachable, it also
//! takes the other events that must not wait: alarms, and those that its own flows listen for.

use super::freshness;
use super::normalize::NormalizedEvent;
use crate::devices::metrics::DeviceMetrics;
use crate::ingress::log_offset::LogOffset;
use crate::ingress::{Ingress, RateLimit, propose_with_retry};
use spalla_consensus::span::Span;
use spalla_consensus::{GroupRef, ProposeError, Receipt};
use spalla_drivers::{Answer, Reception};
use spalla_engine::command::SiteCommand;
use spalla_engine::doors::control::{ADMITTED_EVENT, PASSED_EVENT, PRESENTED_EVENT};
use spalla_engine::doors::{control, door_control, interlock};
use spalla_engine::emergencies::muster;
use spalla_engine::mesh::site_group;
use spalla_engine::visits;
use spalla_engine::{Command, State};
use spalla_shared::event::Event;
use spalla_shared::id::DeviceId;
use spalla_shared::semantics::DOORS;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Longest delay of a device that exceeds its rate, before its message is rejected.
const RATE_DELAY_MAX: Duration = Duration::from_secs(2);
/// How often the reachability of the mesh group is checked while a proposal is pending.
const REACHABILITY_CHECK_INTERVAL: Duration = Duration::from_millis(50);
/// How long a new gateway defers events for its site group. A deferred event holds up the later ones of its sender, alarms too.
const LOADING_TIME_MAX: Duration = Duration::from_secs(30);

pub struct EventCommitter {
    ingress: Arc<Ingress>,
    metrics: Arc<DeviceMetrics>,
    rate: RateLimit<DeviceId>,
    isolation_timeout: Duration,
    started_at: Instant,
}

/// The groups that need an event.
struct EventTargets {
    mesh: bool,
    site: bool,
    /// The site group may take the event if the mesh group is unreachable.
    site_may_substitute: bool,
    /// The site group handles the event, and relays it to the mesh group.
    site_first: bool,
}

impl EventCommitter {
    pub fn new(ingress: Arc<Ingress>, metrics: Arc<DeviceMetrics>, events_per_day: u32, isolation_timeout: Duration) -> Self {
        Self { ingress, metrics, rate: RateLimit::new(events_per_day), isolation_timeout, started_at: Instant::now() }
    }

    /// Commits the event to every group that needs it.
    pub(super) async fn commit(&self, device: &DeviceId, normalized: NormalizedEvent, reception: &Reception<'_>) -> Answer {
        let site = self.missing_site(device, &normalized.event);
        let may_wait = self.started_at.elapsed() < LOADING_TIME_MAX;
        if let Some(site) = site.filter(|_| may_wait) {
            freshness::await_loaded(site).await;
        }
        let site = site.filter(|site| !freshness::is_loaded(site));
        let mut targets = self.event_targets(device, &normalized);
        if site.is_none() || !may_wait || !reception.transmission.is_repeatable {
            // The site's leader knows whether it needs the event.
            targets.site |= site.is_some_and(|site| !site.freshness().stale) && !is_access_event(&normalized.event);
            return self.route(targets, device, normalized, reception).await;
        }
        // The other buildings and the cloud must not wait for this one. They ignore the repetition.
        if normalized.is_alarm {
            let to_mesh = EventTargets { mesh: true, site: false, site_may_substitute: false, site_first: false };
            let _ = self.route(to_mesh, device, normalized, reception).await;
        }
        self.metrics.counters.events_deferred.inc();
        self.refuse_for_now(reception, "this gateway is still loading the data of its building; send it again")
    }

    /// The group of the device's site, if it may need the event and this gateway is too new to tell.
    fn missing_site(&self, device: &DeviceId, event: &Event) -> Option<&GroupRef> {
        let site = self.ingress.site.as_ref().filter(|site| !freshness::is_loaded(site) && site.id().site() == Some(device.site()))?;
        let mesh = self.ingress.mesh.state().read();
        let may_need_it = control::needs_event(&mesh, event)
            || matches!(&*event.kind, muster::CHECKED_IN | visits::doors::DOCUMENT_READ)
            || door_control::may_need_event(event)
            || mesh.site_flows_may_need_event(&device.site(), event);
        (mesh.semantics >= DOORS && may_need_it).then_some(site)
    }

    async fn route(&self, targets: EventTargets, device: &DeviceId, normalized: NormalizedEvent, reception: &Reception<'_>) -> Answer {
        let event = &normalized.event;
        if !targets.mesh && !targets.site {
            self.metrics.counters.events_local.inc();
            return Answer::Accepted;
        }
        let mut span = Span::incoming(&event.kind, reception.transmission.traceparent);
        span.start_earlier(reception.arrived.elapsed());
        span.set("spalla.device", device);
        let answer = span.scope(self.commit_to(targets, device, &normalized, reception)).await;
        if let Answer::Refused(reason) | Answer::TryAgain(reason) = &answer {
            span.fail(reason);
        }
        answer
    }

    async fn commit_to(&self, targets: EventTargets, device: &DeviceId, normalized: &NormalizedEvent, reception: &Reception<'_>) -> Answer {
        let event = &normalized.event;
        match self.rate.take(device, normalized.is_alarm, Instant::now(), RATE_DELAY_MAX) {
            Some(permit) => {
                if permit.is_over_day_budget {
                    self.metrics.counters.events_over_day_budget.inc();
                }
                if !permit.wait.is_zero() {
                    // Only this report waits.
                    tokio::time::sleep(permit.wait).await;
                }
            }
            None => {
                self.metrics.counters.events_rate_limited.inc();
                return self.refuse_for_now(reception, "the device exceeds its event rate");
            }
        }
        let started = Instant::now();
        if let Some(site) = self.ingress.site.as_ref().filter(|_| targets.site_first) {
            if !normalized.historical {
                freshness::await_start(site, self.ingress.boot, device, event).await;
                freshness::await_mirror(&self.ingress.mesh, site, device, event).await;
                if self.is_mesh_connected() {
                    freshness::await_new_pass(&self.ingress.mesh, site, event).await;
                }
            }
            let answer = self.commit_at_site(site, device, normalized, reception).await;
            if matches!(answer, Answer::Accepted) {
                self.metrics.event_commit.observe(started.elapsed().as_secs_f64());
            }
            return answer;
        }
        if targets.mesh {
            self.ingress.presented_passes.record(device, event);
            let command = normalized.command_for(&self.ingress.mesh, reception);
            let substitute = self.ingress.site.as_ref().filter(|_| targets.site_may_substitute);
            let result = match substitute {
                None => propose_with_retry(&self.ingress.mesh, command).await,
                Some(_) => self.propose_to_mesh(&self.ingress.mesh, command).await,
            };
            if let (Some(site), Err(error)) = (substitute, &result)
                && !matches!(error, ProposeError::TooLarge { .. })
            {
                tracing::debug!(%device, kind = %event.kind, %error, "mesh group unreachable; event committed to the site group");
                self.metrics.counters.events_taken_by_site.inc();
                return self.commit_at_site(site, device, normalized, reception).await;
            }
            if let Some(answer) = self.rejection_answer(device, event, reception, result) {
                return answer;
            }
        }
        if let Some(site) = self.ingress.site.as_ref().filter(|_| targets.site) {
            let result = propose_with_retry(site, normalized.command_for(site, reception)).await;
            if let Some(answer) = self.rejection_answer(device, event, reception, result) {
                return answer;
            }
        }
        self.metrics.event_commit.observe(started.elapsed().as_secs_f64());
        Answer::Accepted
    }

    /// Commits an event for the mesh group to the site group, which relays it later and also delivers it to the flows of the site.
    async fn commit_at_site(&self, site: &GroupRef, device: &DeviceId, normalized: &NormalizedEvent, reception: &Reception<'_>) -> Answer {
        let event = &normalized.event;
        let is_connected = self.is_mesh_connected() && !freshness::is_behind_past_lease(&self.ingress.mesh, site);
        let access = is_access_event(event).then(|| {
            // One lock at a time.
            let holder = site_group::presenter(&site.state().read(), event);
            let offset = LogOffset::between(&self.ingress.mesh, site);
            let mesh = self.ingress.mesh.state().read();
            // An older mesh group cannot answer the questions of a site.
            let snapshot = site_group::access_snapshot(&mesh, event, holder.as_ref(), is_connected && mesh.semantics >= DOORS);
            Box::new(offset.convert_snapshot(snapshot))
        });
        let offline = SiteCommand::OfflineEvent { event: normalized.event_for(site, reception), historical: normalized.historical, access };
        let result = propose_with_retry(site, Command::Site(offline)).await;
        self.rejection_answer(device, event, reception, result).unwrap_or(Answer::Accepted)
    }

    fn event_targets(&self, device: &DeviceId, normalized: &NormalizedEvent) -> EventTargets {
        let event = &normalized.event;
        let site_group = self.ingress.site.as_ref().filter(|group| group.id().site() == Some(device.site()));
        // One lock at a time.
        let contradicts_site = site_group.is_some_and(|group| interlock::contradicts(&group.state().read(), event));
        let mesh_state = self.ingress.mesh.state().read();
        let concerns_door = contradicts_site || control::concerns_door(&mesh_state, event);
        let doors_need_it = concerns_door || control::needs_event(&mesh_state, event);
        let mesh_needs_it = doors_need_it || mesh_state.flows_need_event(event);
        let is_door_of_site = mesh_state.semantics >= DOORS && is_door_at_site(&mesh_state, device);
        drop(mesh_state);
        let Some(site_state) = site_group.map(|group| group.state().read()) else {
            return EventTargets { mesh: mesh_needs_it, site: false, site_may_substitute: false, site_first: false };
        };
        let state = &*site_state;
        let is_watched = door_control::needs_event(state, event);
        let site_needs_it =
            is_watched || state.flows_need_event(event) || muster::needs_event(state, event) || visits::doors::needs_event(state, event);
        let site_decides = is_door_of_site && state.semantics >= DOORS;
        // An exit button must not wait for the mesh group. Alarms reach the cloud through it.
        let is_urgent = concerns_door || control::concerns_door(state, event) || is_watched && mesh_needs_it && !normalized.is_alarm;
        let site_first = site_decides && is_urgent || is_access_event(event) && site_group::own_holder(state, event).is_some();
        let site_may_substitute = mesh_needs_it && state.devices.contains_key(device) && (site_needs_it || doors_need_it);
        EventTargets { mesh: mesh_needs_it, site: site_needs_it || site_first, site_may_substitute, site_first }
    }

    /// Proposes to the mesh group an event that the site group could take instead. Gives up as soon as the mesh group is known to
    /// be unreachable.
    async fn propose_to_mesh(&self, mesh: &GroupRef, command: Command) -> Result<Receipt, ProposeError> {
        let unreachable = async {
            while !self.is_mesh_unreachable(mesh) {
                tokio::time::sleep(REACHABILITY_CHECK_INTERVAL).await;
            }
        };
        tokio::select! {
            biased;
            () = unreachable => Err(ProposeError::NoQuorum(mesh.id().to_string())),
            result = mesh.propose(command) => result,
        }
    }

    /// Whether this gateway has had no contact with a leader of the mesh group for longer than an election takes.
    fn is_mesh_unreachable(&self, mesh: &GroupRef) -> bool {
        let freshness = mesh.freshness();
        let since_contact = freshness.leader_seen_ms.map_or_else(|| self.started_at.elapsed(), Duration::from_millis);
        freshness.stale && since_contact > self.isolation_timeout
    }

    /// Whether this gateway has contact with the mesh group, apart from an election. After a start it has none until a leader is found.
    fn is_mesh_connected(&self) -> bool {
        let freshness = self.ingress.mesh.freshness();
        !freshness.stale || freshness.leader_seen_ms.is_some_and(|millis| Duration::from_millis(millis) <= self.isolation_timeout)
    }

    /// The answer for an event that was not committed; `None` if it was.
    fn rejection_answer(
        &self,
        device: &DeviceId,
        event: &Event,
        reception: &Reception<'_>,
        result: Result<Receipt, ProposeError>,
    ) -> Option<Answer> {
        match result {
            Ok(Receipt { reply: Ok(_), .. }) => {
                self.metrics.counters.events_committed.inc();
                None
            }
            Ok(Receipt { reply: Err(rejection), .. }) => {
                self.metrics.counters.events_rejected.inc();
                tracing::warn!(%device, kind = %event.kind, code = %rejection.code, reason = %rejection.message, "event rejected");
                Some(Answer::Refused("the event was rejected"))
            }
            Err(ProposeError::TooLarge { .. }) => {
                self.metrics.counters.oversize.inc();
                Some(Answer::Refused("the event is too large"))
            }
            Err(error) => {
                self.metrics.counters.events_deferred.inc();
                tracing::debug!(%device, kind = %event.kind, %error, "event could not be committed");
                Some(self.refuse_for_now(reception, "the event could not be committed; send it again"))
            }
        }
    }

    /// Asks the sender to repeat the transmission if it can, and remembers it until then.
    fn refuse_for_now(&self, reception: &Reception<'_>, reason: &'static str) -> Answer {
        if !reception.transmission.is_repeatable {
            return Answer::Refused(reason);
        }
        self.ingress.repetitions.defer(reception, Instant::now());
        Answer::TryAgain(reason)
    }
}

/// Whether the group of the device's site can open the door that the device is or opens. It cannot if the door belongs to another site, or is
/// connected to a gateway of another site.
fn is_door_at_site(mesh: &State, device: &DeviceId) -> bool {
    let door = mesh.devices.get(device).and_then(|known| known.device.opens.as_ref()).unwrap_or(device);
    let gateway = mesh.devices.get(door).and_then(|known| mesh.nodes.get(&known.attached.as_ref()?.node));
    door.site() == device.site() && gateway.is_none_or(|gateway| gateway.site == door.site())
}

fn is_access_event(event: &Event) -> bool {
    matches!(&*event.kind, PRESENTED_EVENT | PASSED_EVENT | ADMITTED_EVENT)
}
