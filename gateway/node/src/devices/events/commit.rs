//! Commits an event to the groups that [`routing`] selects, within the rate limit of its device.

use super::freshness;
use super::normalize::NormalizedEvent;
use crate::devices::metrics::DeviceMetrics;
use crate::ingress::log_offset::offset_between;
use crate::ingress::{Ingress, RateLimit, propose_with_retry};
use spalla_consensus::span::Span;
use spalla_consensus::{GroupRef, ProposeError, Receipt};
use spalla_drivers::{Answer, Reception};
use spalla_engine::Command;
use spalla_engine::command::SiteCommand;
use spalla_engine::mesh::routing::{self, Facts, Loading, MeshView, Route, SiteView, WithoutMesh};
use spalla_engine::mesh::site_group;
use spalla_shared::id::DeviceId;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Longest delay of a device that exceeds its rate, before its message is rejected.
const RATE_DELAY_MAX: Duration = Duration::from_secs(2);
/// How often the reachability of the mesh group is checked while a proposal is pending.
const REACHABILITY_CHECK_INTERVAL: Duration = Duration::from_millis(50);
/// How long an event that the site group has handled waits for the mesh group: a round trip between continents. The later events of its
/// sender wait with it.
const MESH_WAIT_MAX: Duration = Duration::from_millis(500);
/// How long a new gateway defers events for its site group. A deferred event holds up the later ones of its sender, alarms too.
const LOADING_TIME_MAX: Duration = Duration::from_secs(30);

pub struct EventCommitter {
    ingress: Arc<Ingress>,
    metrics: Arc<DeviceMetrics>,
    rate: RateLimit<DeviceId>,
    isolation_timeout: Duration,
    started_at: Instant,
}

/// An event on its way into the log.
#[derive(Clone, Copy)]
struct Report<'a> {
    device: &'a DeviceId,
    normalized: &'a NormalizedEvent,
    reception: &'a Reception<'a>,
}

impl EventCommitter {
    pub fn new(ingress: Arc<Ingress>, metrics: Arc<DeviceMetrics>, events_per_day: u32, isolation_timeout: Duration) -> Self {
        Self { ingress, metrics, rate: RateLimit::new(events_per_day), isolation_timeout, started_at: Instant::now() }
    }

    /// Commits the event to every group that needs it.
    pub(super) async fn commit(&self, device: &DeviceId, normalized: NormalizedEvent, reception: &Reception<'_>) -> Answer {
        let report = Report { device, normalized: &normalized, reception };
        let route = routing::route(&self.gather_facts(report).await);
        match route {
            Route::Nowhere => {
                self.metrics.counters.events_local.inc();
                Answer::Accepted
            }
            Route::Later => self.defer_while_loading(reception),
            Route::MeshNowAndSiteLater => {
                let _ = self.commit_in_span(Route::Mesh(WithoutMesh::Refuse), report).await;
                self.defer_while_loading(reception)
            }
            Route::SiteDecides | Route::Site | Route::SideBySide | Route::Mesh(_) | Route::Both(_) => {
                self.commit_in_span(route, report).await
            }
        }
    }

    async fn gather_facts(&self, report: Report<'_>) -> Facts {
        let Report { device, normalized, .. } = report;
        let event = &normalized.event;
        let site = self.ingress.site.as_ref().filter(|site| site.id().site() == Some(device.site()));
        let loading = match site {
            Some(site) => self.await_loading(site, report).await,
            None => None,
        };
        let mesh = MeshView::new(&self.ingress.mesh.state().read(), device, event);
        let site = site.map(|site| SiteView::new(&site.state().read(), device, event));
        Facts { is_alarm: normalized.is_alarm, is_access: routing::is_access_event(event), mesh, site, loading }
    }

    /// Gives a new gateway a moment to load a site group that may need the event. `None` if that is not necessary, or has succeeded.
    async fn await_loading(&self, site: &GroupRef, report: Report<'_>) -> Option<Loading> {
        let Report { device, normalized, reception } = report;
        if freshness::is_loaded(site) || !routing::site_may_need_event(&self.ingress.mesh.state().read(), device, &normalized.event) {
            return None;
        }
        let may_wait = self.started_at.elapsed() < LOADING_TIME_MAX;
        if may_wait {
            freshness::await_loaded(site).await;
        }
        if freshness::is_loaded(site) {
            return None;
        }
        Some(Loading { can_defer: may_wait && reception.transmission.is_repeatable, site_has_leader: !site.freshness().stale })
    }

    fn defer_while_loading(&self, reception: &Reception<'_>) -> Answer {
        self.metrics.counters.events_deferred.inc();
        self.refuse_for_now(reception, "this gateway is still loading the data of its building; send it again")
    }

    async fn commit_in_span(&self, route: Route, report: Report<'_>) -> Answer {
        let mut span = Span::incoming(&report.normalized.event.kind, report.reception.transmission.traceparent);
        span.start_earlier(report.reception.arrived.elapsed());
        span.set("spalla.device", report.device);
        let answer = span.scope(self.commit_along(route, report)).await;
        if let Answer::Refused(reason) | Answer::TryAgain(reason) = &answer {
            span.fail(reason);
        }
        answer
    }

    async fn commit_along(&self, route: Route, report: Report<'_>) -> Answer {
        let Report { device, normalized, reception } = report;
        let event = &normalized.event;
        if !self.await_rate(device, normalized.is_alarm).await {
            return self.refuse_for_now(reception, "the device exceeds its event rate");
        }
        let started = Instant::now();
        let mesh = &self.ingress.mesh;
        let site = self.ingress.site.as_ref();
        if let (Route::SiteDecides, Some(site)) = (route, site) {
            if !normalized.historical {
                freshness::await_site(mesh, site, self.ingress.boot, device, event).await;
                if self.is_mesh_connected() {
                    freshness::await_new_pass(mesh, site, event).await;
                }
            }
            if let Some(answer) = self.commit_at_site(site, report).await {
                return answer;
            }
        }
        if let (Route::SideBySide, Some(site)) = (route, site)
            && let Some(answer) = self.commit_side_by_side(site, report).await
        {
            return answer;
        }
        if let Route::Mesh(without_mesh) | Route::Both(without_mesh) = route {
            self.ingress.presented_passes.record(device, event);
            let command = normalized.command_for(mesh, reception);
            let substitute = if without_mesh == WithoutMesh::SiteSubstitutes { site } else { None };
            let result = match substitute {
                None => propose_with_retry(mesh, command).await,
                Some(_) => self.propose_to_mesh(mesh, command).await,
            };
            if let (Some(site), Err(error)) = (substitute, &result)
                && !matches!(error, ProposeError::TooLarge { .. })
            {
                tracing::debug!(%device, kind = %event.kind, %error, "mesh group unreachable; event committed to the site group");
                self.metrics.counters.events_taken_by_site.inc();
                return self.commit_at_site(site, report).await.unwrap_or(Answer::Accepted);
            }
            if let Some(answer) = self.rejection_answer(report, result) {
                return answer;
            }
        }
        if let (Route::Site | Route::Both(_), Some(site)) = (route, site) {
            let result = propose_with_retry(site, normalized.command_for(site, reception)).await;
            if let Some(answer) = self.rejection_answer(report, result) {
                return answer;
            }
        }
        self.metrics.event_commit.observe(started.elapsed().as_secs_f64());
        Answer::Accepted
    }

    /// Delays only this report. Returns false if the device is too far above its rate.
    async fn await_rate(&self, device: &DeviceId, is_alarm: bool) -> bool {
        let Some(permit) = self.rate.take(device, is_alarm, Instant::now(), RATE_DELAY_MAX) else {
            self.metrics.counters.events_rate_limited.inc();
            return false;
        };
        if permit.is_over_day_budget {
            self.metrics.counters.events_over_day_budget.inc();
        }
        if !permit.wait.is_zero() {
            tokio::time::sleep(permit.wait).await;
        }
        true
    }

    /// Commits an event for the mesh group to the site group, which relays it later and also delivers it to the flows of the site. Returns
    /// the answer for an event that was not committed.
    async fn commit_at_site(&self, site: &GroupRef, report: Report<'_>) -> Option<Answer> {
        let Report { normalized, reception, .. } = report;
        let event = &normalized.event;
        let is_connected = self.is_mesh_connected() && !freshness::is_behind_past_lease(&self.ingress.mesh, site);
        let access = routing::is_access_event(event).then(|| {
            let holder = site_group::presenter(&site.state().read(), event);
            let offset = offset_between(&self.ingress.mesh, site);
            let mesh = self.ingress.mesh.state().read();
            // An older mesh group cannot answer the questions of a site.
            let can_answer = is_connected && mesh.rules().site_decides_its_doors();
            Box::new(offset.convert_snapshot(site_group::access_snapshot(&mesh, event, holder.as_ref(), can_answer)))
        });
        let offline = SiteCommand::OfflineEvent { event: normalized.event_for(site, reception), historical: normalized.historical, access };
        let result = propose_with_retry(site, Command::Site(offline)).await;
        self.rejection_answer(report, result)
    }

    /// Commits an event that both groups need. Each gets it at once, because either can release the doors in a fire while the other has no
    /// quorum. Returns the answer for an event that was not committed.
    async fn commit_side_by_side(&self, site: &GroupRef, report: Report<'_>) -> Option<Answer> {
        let Report { normalized, reception, .. } = report;
        let mesh = self.ingress.mesh.clone();
        if self.is_mesh_unreachable(&mesh) {
            self.metrics.counters.events_taken_by_site.inc();
            return self.commit_at_site(site, report).await;
        }
        let command = normalized.command_for(&mesh, reception);
        // The proposal outlasts the wait below: a relayed copy can arrive too late to start a flow. It ends by its own time limit.
        let at_mesh = tokio::spawn(async move { mesh.propose(command).await });
        let at_site = propose_with_retry(site, normalized.command_for(site, reception)).await;
        if let Some(answer) = self.rejection_answer(report, at_site) {
            return Some(answer);
        }
        if let Ok(Ok(Ok(receipt))) = tokio::time::timeout(MESH_WAIT_MAX, at_mesh).await {
            return self.rejection_answer(report, Ok(receipt));
        }
        self.metrics.counters.events_taken_by_site.inc();
        let forward = SiteCommand::ForwardEvent { event: normalized.event_for(site, reception), historical: normalized.historical };
        let result = propose_with_retry(site, Command::Site(forward)).await;
        self.rejection_answer(report, result)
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
    fn rejection_answer(&self, report: Report<'_>, result: Result<Receipt, ProposeError>) -> Option<Answer> {
        let Report { device, normalized, reception } = report;
        let event = &normalized.event;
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
