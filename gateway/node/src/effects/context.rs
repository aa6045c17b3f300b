//! What all executors work with: the group, the links to the devices, and the clients of external services.

use super::connection::Connections;
use super::messenger::{Messenger, Writer};
use crate::devices::commands::Links;
use crate::devices::commands::acks::AckRouter;
use crate::devices::metrics::DeviceMetrics;
use crate::devices::telemetry::Telemetry;
use crate::ingress::PresentedPasses;
use crate::mesh::secrets::badge_key::BadgeKey;
use parking_lot::Mutex;
use spalla_consensus::{GroupRef, Mesh, ProposeError, Receipt};
use spalla_engine::{Command, Effect, Owner};
use spalla_shared::id::{DeviceId, EffectId, GroupId, NodeId, SiteId};
use spalla_systems::http::HttpClient;
use spalla_systems::notification_webhook::Webhook;
use spalla_systems::secrets::SecretFolder;
use spalla_systems::workbook::Workbooks;
use std::collections::BTreeSet;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::time::Instant;

/// Executors stop waiting this long before the deadline, so that the outcome is committed before the deadline closes the effect.
const ANSWER_MARGIN: Duration = Duration::from_millis(100);
/// Attempts and outcomes that are proposed at the same time. Half of the queue of a group, so that the answers of all doors of a building
/// leave room for a card or a fire alarm.
const PROPOSALS_MAX: usize = 512;

#[derive(Clone)]
pub struct ExecutorOptions {
    pub node: NodeId,
    /// Boot number of this gateway. An attempt recorded under an earlier boot is never resumed.
    pub boot: u64,
    pub writer: Writer,
    /// Issuer written into credentials: the name of the mesh.
    pub issuer: String,
    /// Receives notifications for recipients without an e-mail address, and all of them without a mail server.
    pub webhook: Option<Webhook>,
    /// `None`: no short codes are issued.
    pub badge_key: Option<BadgeKey>,
    /// How long to wait for the answer to an opening that an earlier boot of this gateway attempted, before its outcome is
    /// `unknown`.
    pub takeover_wait: Duration,
}

impl ExecutorOptions {
    pub const TAKEOVER_WAIT_DEFAULT: Duration = Duration::from_secs(2);
}

/// What the executors of all groups share.
#[derive(Clone)]
pub struct ExecutorDeps {
    pub telemetry: Arc<Telemetry>,
    pub acks: Arc<AckRouter>,
    pub presented_passes: Arc<PresentedPasses>,
    pub metrics: Arc<DeviceMetrics>,
    pub http: HttpClient,
    pub connections: Connections,
    pub messenger: Messenger,
    pub secrets: SecretFolder,
    pub workbooks: Option<Workbooks>,
    pub history: Option<spalla_history::Reader>,
}

/// What the executors of one group work with.
pub struct ExecutorContext {
    pub(super) options: ExecutorOptions,
    pub(super) deps: ExecutorDeps,
    pub(super) group: GroupRef,
    /// The other group whose flows command devices of this site: the site group for the mesh group, and the mesh group for the site
    /// group.
    pub(super) other_group: Option<GroupRef>,
    /// Has the replicas of the groups of other sites.
    replicas: Weak<Mesh>,
    pub(super) links: Links,
    /// Opening commands that this process has passed to the link or was about to. Pruned by the dispatcher.
    published: Mutex<BTreeSet<EffectId>>,
    proposals: Semaphore,
    /// Held while a message corrects that of a drill, so that the further alarms of one fire send no more.
    pub(super) drill_correction: tokio::sync::Mutex<()>,
}

impl ExecutorContext {
    /// The mesh group, which has the people, the settings and the watch list.
    pub(super) fn mesh(&self) -> &GroupRef {
        self.other_group.as_ref().filter(|_| self.group.id().site().is_some()).unwrap_or(&self.group)
    }

    /// The other group that commands the device. For the mesh group it is that of the device's site, also if this gateway is at another
    /// one, provided that it has a replica.
    pub(super) fn other_group_of(&self, device: &DeviceId) -> Option<GroupRef> {
        let of_site = || self.replica_of(&device.site());
        self.group.id().site().is_none().then(of_site).flatten().or_else(|| self.other_group.clone())
    }

    /// The group of the site, if this gateway has a replica of it.
    pub(super) fn replica_of(&self, site: &SiteId) -> Option<GroupRef> {
        self.replicas.upgrade()?.group(&GroupId::of_site(site))
    }

    pub fn new(
        options: ExecutorOptions,
        deps: ExecutorDeps,
        links: Links,
        group: GroupRef,
        other_group: Option<GroupRef>,
        replicas: Weak<Mesh>,
    ) -> Arc<Self> {
        Arc::new(Self {
            options,
            deps,
            group,
            other_group,
            replicas,
            links,
            published: Mutex::default(),
            proposals: Semaphore::new(PROPOSALS_MAX),
            drill_correction: tokio::sync::Mutex::default(),
        })
    }

    /// Proposes the attempt or the outcome of `effect`. Those of access decisions never wait for others.
    pub(super) async fn propose(&self, effect: &Effect, command: Command) -> Result<Receipt, ProposeError> {
        let _permit = if matches!(effect.owner, Owner::Door { .. }) { None } else { self.proposals.acquire().await.ok() };
        self.group.propose(command).await
    }

    /// The monotonic instant by which an executor must have its outcome. `None` once the deadline has passed.
    pub(super) fn answer_deadline(&self, effect: &Effect) -> Option<Instant> {
        let remaining = effect.deadline.since(self.group.now());
        (remaining > 0).then(|| {
            let remaining = Duration::from_millis(remaining);
            Instant::now() + remaining - ANSWER_MARGIN.min(remaining / 10)
        })
    }

    /// Whether `effect` is still open in the local copy of the state.
    pub(super) fn is_open(&self, effect: EffectId) -> bool {
        self.group.state().read().is_effect_open(&effect)
    }

    /// Records that an opening command is about to be published. `false` if it was published before.
    pub(super) fn mark_published(&self, effect: EffectId) -> bool {
        self.published.lock().insert(effect)
    }

    pub(super) fn was_published(&self, effect: EffectId) -> bool {
        self.published.lock().contains(&effect)
    }

    pub(super) fn forget_published(&self, keep: impl Fn(&EffectId) -> bool) {
        self.published.lock().retain(keep);
    }
}
