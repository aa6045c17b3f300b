//! Starts the tasks that each group needs at this gateway: for the groups that exist at the start, and for those that this gateway hosts
//! later.

use crate::config::Config;
use crate::devices::door_reports::report_doors;
use crate::devices::evacuation_reports::report_evacuations;
use crate::devices::hub::DeviceHub;
use crate::devices::mqtt::MqttLink;
use crate::devices::outages::report_outages;
use crate::effects::{ConcurrencyLimits, Dispatcher, ExecutorContext, ExecutorDeps, ExecutorOptions, drive_timers};
use crate::mesh::members::{Members, SiteGroupReconciler, register_node};
use crate::mesh::site_sync::SiteSync;
use crate::provisioning::{self, Vendors, survey::Groups};
use crate::trace_export::{Collector, FlowTraceExport};
use spalla_broker::server::Broker;
use spalla_consensus::{GroupRef, Mesh};
use spalla_history::{Backfill, History};
use spalla_service::tasks::Tasks;
use spalla_shared::id::GroupId;
use std::collections::BTreeSet;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::sync::{oneshot, watch};

pub struct GroupTasks {
    pub config: Arc<Config>,
    pub executor_deps: ExecutorDeps,
    pub hub: Arc<DeviceHub>,
    pub broker: Arc<Broker>,
    pub options: ExecutorOptions,
    pub collector: Option<Collector>,
    pub history: History,
    pub members: Members,
    pub monitors: crate::monitors::Monitors,
    /// The group of this gateway's site.
    pub site_group: GroupRef,
    /// Weak: the mesh must be able to stop while these tasks run.
    pub mesh: Weak<Mesh>,
}

impl GroupTasks {
    /// Starts the tasks of each group once. Stops them all when `shutdown` is signalled or dropped.
    pub async fn run(self, mut tasks: Tasks, mut groups_started: watch::Receiver<u64>, mut shutdown: oneshot::Receiver<()>) {
        let mut started: BTreeSet<GroupId> = BTreeSet::new();
        loop {
            groups_started.borrow_and_update();
            let groups = self.mesh.upgrade().map(|mesh| mesh.groups()).unwrap_or_default();
            for group in groups {
                if started.insert(group.id().clone()) {
                    self.start(group, &mut tasks);
                }
            }
            tokio::select! {
                changed = groups_started.changed() => if changed.is_err() { break },
                _ = &mut shutdown => break,
            }
        }
        tasks.shutdown().await;
    }

    fn start(&self, group: GroupRef, tasks: &mut Tasks) {
        let id = group.id().clone();
        let name = |task: &str| format!("{task} of {id}");
        let (mesh_group, boot) = (&self.members.group, self.options.boot);
        let other_group = if group.id() == mesh_group.id() { self.site_group.clone() } else { mesh_group.clone() };
        let links = self.hub.links(MqttLink::new(self.broker.clone(), group.clone(), self.hub.telemetry.clone()));
        let (options, deps) = (self.options.clone(), self.executor_deps.clone());
        let context = ExecutorContext::new(options, deps, links, group.clone(), Some(other_group), self.mesh.clone());
        tasks.spawn(name("dispatcher"), Dispatcher::new(context, ConcurrencyLimits::default()).run());
        tasks.spawn(name("timers"), drive_timers(group.clone()));
        tasks.spawn_finite(name("registration"), register_node(group.clone(), mesh_group.clone(), self.config.clone(), boot));
        // Fetches missing history from other gateways.
        let retention = self.config.history.clone();
        tasks.spawn(name("backfill"), Backfill::new(group.id().clone(), self.history.clone(), self.mesh.clone(), retention).run());
        if let Some(collector) = self.collector.clone() {
            tasks
                .spawn(name("export of traces"), FlowTraceExport { group: group.clone(), history: self.history.reader(), collector }.run());
        }
        if let Some(site) = group.id().site() {
            let contact_age_max = self.config.peers.tuning().election_max;
            tasks.spawn(name("outages of devices"), report_outages(group.clone(), site.clone(), contact_age_max));
            tasks.spawn(name("evacuation reports"), report_evacuations(group.clone(), site.clone(), mesh_group.clone()));
            tasks.spawn(name("readings of monitors"), self.monitors.clone().report_readings(group.clone(), site.clone()));
            if site == self.config.site {
                tasks.spawn(name("door reports"), report_doors(group.clone(), mesh_group.clone(), self.hub.telemetry.clone()));
            }
            let vendors = Vendors { connections: self.executor_deps.connections.clone(), badge_key: self.options.badge_key.clone() };
            let groups = Groups { site: group.clone(), mesh: mesh_group.clone() };
            tasks.spawn(name("records in other systems"), provisioning::run(groups, Arc::new(vendors)));
            let lease = Duration::from_secs(u64::from(self.config.doors.offline_lease_h) * 60 * 60);
            tasks.spawn(
                name("members"),
                SiteGroupReconciler { members: self.members.clone(), site: site.clone(), group: group.clone() }.run(),
            );
            tasks.spawn(name("site sync"), SiteSync::new(site, mesh_group.clone(), group, lease).run());
        }
    }
}
