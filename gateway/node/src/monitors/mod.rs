//! What a gateway does for the monitors of buildings. `api::problems::monitor` is something else: it watches the installation itself.
//!
//! ```text
//! telemetry of this and other gateways -> live -> report_readings: the leader of the building's group reports what changes a verdict
//!                                              -> keeping: one row a minute, a seal a day, copies from the other gateways
//! ```
//! The leader asks, and a gateway that does not answer has no readings. So a dead gateway cannot leave a monitor on "fine".

mod keeping;
mod service;

pub use service::{MonitorService, PREFIX};

use crate::devices::telemetry::{Quality, Telemetry};
use futures::future::join_all;
use service::GetLive;
use spalla_broker::blocking;
use spalla_broker::clock::wall_now;
use spalla_broker::rpc::{self, Request, RpcError};
use spalla_consensus::{GroupRef, Mesh};
use spalla_engine::monitors::queries::LiveReadings;
use spalla_engine::{Command, State};
use spalla_history::readings::{Readings, ReadingsError};
use spalla_shared::id::{GroupId, NodeId, SiteId};
use spalla_shared::resource::monitor::Series;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Weak};
use std::time::Duration;

/// How often readings are compared. They become stale without a notification.
const SAMPLE_INTERVAL: Duration = Duration::from_secs(1);
const LIVE_TIMEOUT: Duration = Duration::from_secs(1);
/// Reports in one log entry. The others follow a second later.
const REPORTS_MAX: usize = 200;
/// Larger values are documents, which no monitor compares.
const VALUE_SIZE_MAX: usize = 128;

#[derive(Clone)]
pub struct Monitors {
    pub node: NodeId,
    /// The building of this gateway.
    pub site: SiteId,
    pub mesh_group: GroupRef,
    pub mesh: Weak<Mesh>,
    pub telemetry: Arc<Telemetry>,
    pub readings: Readings,
    /// Whether the last attempt to write readings has failed.
    pub is_keeping_failing: Arc<AtomicBool>,
}

impl Monitors {
    /// `group`: that of `site`. Runs until dropped.
    pub async fn report_readings(self, group: GroupRef, site: SiteId) {
        loop {
            tokio::time::sleep(SAMPLE_INTERVAL).await;
            if !group.current_leadership().is_self || group.state().read().all_monitors().next().is_none() {
                continue;
            }
            let live = self.live(&site).await;
            let reports: Vec<_> = {
                let state = group.state().read();
                let now = group.now();
                state.all_monitors().filter_map(|monitor| state.monitor_report(monitor, &live, now)).take(REPORTS_MAX).collect()
            };
            if !reports.is_empty()
                && let Err(error) = group.propose(Command::ReportReadings { reports }).await
            {
                tracing::debug!(%site, %error, "cannot report the readings of monitors yet");
            }
        }
    }

    /// The current values of all readings that the monitors of a building name, at whichever gateway their devices are.
    pub async fn live(&self, site: &SiteId) -> LiveReadings {
        let series = self.with_state(site, |state| state.monitors_at(site).flat_map(|monitor| monitor.all_series()).collect());
        let mut gateways = self.gateways_at(site);
        gateways.extend(self.gateways_with(&series));
        self.ask_for(&series, gateways).await
    }

    /// The gateways that have the kept readings of a building: its own, and one of another building if it has only one.
    pub fn keepers(&self, site: &SiteId) -> BTreeSet<NodeId> {
        let mut keepers = self.gateways_at(site);
        if keepers.len() < 2 {
            let mesh = self.mesh_group.state().read();
            let others = mesh.mesh_members().filter(|(_, member)| member.site != *site && !mesh.is_witness(member.site.as_str()));
            let others: Vec<NodeId> = others.map(|(node, _)| *node).collect();
            // The next one by id, so that no gateway gets the copies of all buildings.
            keepers.extend(others.iter().find(|node| keepers.first().is_some_and(|own| own < node)).or(others.first()).copied());
        }
        keepers
    }

    /// Runs `work` on a thread that may block.
    pub async fn with_readings<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Readings) -> Result<T, ReadingsError> + Send + 'static,
    ) -> anyhow::Result<T> {
        let readings = self.readings.clone();
        Ok(blocking::spawn(move || work(&readings)).await??)
    }

    fn site_group(&self, site: &SiteId) -> Option<GroupRef> {
        self.mesh.upgrade()?.group(&GroupId::of_site(site))
    }

    /// Reads the group of the building, which has what its monitors run with, or else the mesh group.
    fn with_state<T>(&self, site: &SiteId, read: impl FnOnce(&State) -> T) -> T {
        let group = self.site_group(site).filter(|group| group.is_loaded()).unwrap_or_else(|| self.mesh_group.clone());
        let state = group.state().read();
        read(&state)
    }

    fn gateways_at(&self, site: &SiteId) -> BTreeSet<NodeId> {
        self.mesh_group.state().read().mesh_members().filter(|(_, member)| member.site == *site).map(|(node, _)| *node).collect()
    }

    /// The gateways to which the devices are connected.
    fn gateways_with(&self, series: &BTreeSet<Series>) -> BTreeSet<NodeId> {
        let mesh = self.mesh_group.state().read();
        series.iter().filter_map(|series| Some(mesh.device_state(&series.device)?.attached.as_ref()?.node)).collect()
    }

    /// The values at this gateway, and those that it lacks from `gateways`.
    async fn ask_for(&self, series: &BTreeSet<Series>, mut gateways: BTreeSet<NodeId>) -> LiveReadings {
        let mut live: LiveReadings = series.iter().filter_map(|series| Some((series.clone(), self.own_value(series)?))).collect();
        let lacking = GetLive(series.iter().filter(|series| !live.contains_key(series)).cloned().collect());
        gateways.remove(&self.node);
        if !lacking.0.is_empty() {
            let answers = join_all(gateways.into_iter().map(|node| self.call(node, &lacking, LIVE_TIMEOUT))).await;
            for values in answers.into_iter().flatten() {
                live.extend(lacking.0.iter().zip(values).filter_map(|(series, value)| Some((series.clone(), value?))));
            }
        }
        live
    }

    fn own_value(&self, series: &Series) -> Option<Value> {
        let reading = self.telemetry.latest(&series.device, &series.property, wall_now());
        (reading.quality == Quality::Live && !reading.value.is_null() && reading.value.size() <= VALUE_SIZE_MAX).then_some(reading.value)
    }

    async fn call<R: Request>(&self, node: NodeId, request: &R, timeout: Duration) -> Result<R::Response, RpcError> {
        let mesh = self.mesh.upgrade().ok_or(RpcError::Unreachable)?;
        rpc::send(request, |method, body| mesh.call(node, method, body, timeout)).await
    }
}
