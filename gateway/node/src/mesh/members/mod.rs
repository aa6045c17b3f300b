//! Membership: which gateways belong to the mesh and which of them vote in each group. Derived from the roster in the mesh log and carried
//! out by `spalla_consensus`; this module changes the log only through commands. Also reports the status of the mesh and its gateways.
//!
//! ```text
//! operator -> api -> join | remove (commands) -> roster
//! roster -> reconcile (on the leader of each group) -> consensus: add_learner, set_voters, remove_member
//!       '-> incarnation: starts a site group again that lost its voters
//! node_registration: records the start of this gateway in the log of each group
//! transfer, status <-- requests --> the leader, and all gateways
//! ```

mod certificates;
mod cloud;
mod contact;
mod demotion;
mod incarnation;
mod join;
mod layout;
mod node_registration;
mod old_gateways;
mod promotion;
mod readiness;
mod reconcile;
mod remove;
mod reported_history;
mod requests;
mod restart;
mod site_address;
mod site_overview;
mod site_quorum;
mod skip_entry;
mod stand_ins;
mod status;
mod survival;
mod transfer;
mod unreachable_sites;

pub use certificates::{CertificateService, finish_interrupted_changes, first_to_expire, watch_expiry};
pub use join::{Invitation, JoinResponse};
pub use node_registration::register_node;
pub use reconcile::SiteGroupReconciler;
pub use remove::RemoveRequest;
pub use skip_entry::SkipEntryRequest;
pub use spalla_api::mesh::certificates::CertificatePurpose;
pub use status::as_of;

use crate::config::Config;
use crate::effects::mail_server::MailSettings;
use serde::{Deserialize, Serialize};
use spalla_api::ErrorCode;
use spalla_consensus::{GroupError, GroupRef, Leadership, Member, Mesh, ProposeError};
use spalla_engine::Rejection;
use spalla_history::Reader;
use spalla_service::tasks::Tasks;
use spalla_shared::error_code::Coded;
use spalla_shared::id::NodeId;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};
use tokio::sync::watch;

/// A gateway that the leader had contact with in this time is reachable.
const CONTACT_AGE_MAX_MS: u64 = 5_000;
/// A gateway that lacks at most this many log entries is caught up: under load the newest entries are always in flight.
pub const CAUGHT_UP_LAG_MAX: u64 = 128;
/// Time for a membership change that an operator requested, including a change of leader.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(15);
/// Time for another gateway to change its own files.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// Interval for checking whether a change has completed.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// Handle for the membership operations of this gateway. Cheap to clone.
#[derive(Clone, spalla_shared::SendSync)]
pub struct Members {
    config: Arc<Config>,
    /// The mesh group, whose log has the roster.
    pub group: GroupRef,
    /// Weak: the mesh must be able to stop while a request still holds this.
    pub mesh: Weak<Mesh>,
    history: Reader,
    pub mail: MailSettings,
    /// What the task for scheduled backups has last reported.
    pub backups: Arc<parking_lot::Mutex<Option<spalla_api::mesh::backup::StoredBackups>>>,
    started: Instant,
    /// Locked for reading during a removal: a gateway that removes itself responds to the caller before it stops.
    removals_in_progress: Arc<tokio::sync::RwLock<()>>,
    /// Allows one removal at a time: the next one must see the remaining members.
    removal_lock: Arc<tokio::sync::Mutex<()>>,
    /// Held from the choice of the mesh group's voters until they are set, and until the roster agrees with them.
    voters_lock: Arc<tokio::sync::Mutex<()>>,
    contact: Arc<parking_lot::Mutex<contact::Contact>>,
    restart_turn: Arc<parking_lot::Mutex<restart::RestartTurn>>,
    /// As in the configuration file, which `spalla mesh address` changes while the gateway runs.
    site_address: Arc<parking_lot::Mutex<Option<std::net::Ipv4Addr>>>,
    /// When keepalived has last asked whether this gateway can open doors.
    address_checked_at: Arc<parking_lot::Mutex<Option<Instant>>>,
    /// Set while this gateway is being drained before its removal: the time at which the drain started.
    draining_since: Arc<watch::Sender<Option<tokio::time::Instant>>>,
}

/// Why an operator's request failed. `code` is the API's error code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("{message}")]
pub struct MembershipError {
    pub code: ErrorCode,
    pub message: String,
}

impl MembershipError {
    pub fn new(code: ErrorCode, message: impl Into<String>) -> Self {
        Self { code, message: message.into() }
    }

    /// The called gateway is no longer the leader; the caller retries with the new one.
    fn not_leader() -> Self {
        Self::new(ErrorCode::NotLeader, "this gateway is not the leader; retry with the current leader")
    }

    fn is_not_leader(&self) -> bool {
        self.code == ErrorCode::NotLeader
    }

    /// The error for the operator if no leader accepted a request: `message` with the code `no-quorum`.
    fn without_leader(self, message: &str) -> Self {
        if self.is_not_leader() { Self::new(ErrorCode::NoQuorum, message) } else { self }
    }
}

impl From<Rejection> for MembershipError {
    fn from(rejection: Rejection) -> Self {
        Self::new(rejection.error_code(), &*rejection.message)
    }
}

impl From<ProposeError> for MembershipError {
    fn from(error: ProposeError) -> Self {
        Self::new(error.error_code(), error.to_string())
    }
}

impl Coded for MembershipError {
    fn error_code(&self) -> ErrorCode {
        self.code
    }
}

impl From<GroupError> for MembershipError {
    fn from(error: GroupError) -> Self {
        match error {
            GroupError::NotLeader => Self::not_leader(),
            GroupError::InProgress => Self::new(ErrorCode::Busy, error.to_string()),
            GroupError::Timeout => Self::new(ErrorCode::NoQuorum, error.to_string()),
            GroupError::Refused(_) => Self::new(ErrorCode::Conflict, error.to_string()),
            GroupError::NoGroup(_) | GroupError::Failed(_) => Self::new(ErrorCode::Failed, error.to_string()),
        }
    }
}

impl Members {
    /// `group` is the mesh group.
    pub fn new(config: Arc<Config>, mesh: &Arc<Mesh>, group: GroupRef, history: Reader, mail: MailSettings) -> Self {
        Self {
            site_address: Arc::new(parking_lot::Mutex::new(config.site_address.as_ref().map(|address| address.ip))),
            address_checked_at: Arc::default(),
            config,
            group,
            mesh: Arc::downgrade(mesh),
            history,
            mail,
            backups: Arc::default(),
            started: Instant::now(),
            removals_in_progress: Arc::default(),
            removal_lock: Arc::default(),
            voters_lock: Arc::default(),
            contact: Arc::default(),
            restart_turn: Arc::default(),
            draining_since: Arc::default(),
        }
    }

    /// Serves the requests of other gateways, and starts the tasks that follow the roster. The caller starts a [`SiteGroupReconciler`] for
    /// each site group. A site without contact for longer than `isolation_timeout` is reported as unreachable.
    pub fn start(&self, mesh: &Mesh, isolation_timeout: Duration, tasks: &mut Tasks) {
        mesh.register(requests::PREFIX, Arc::new(requests::MembershipService(self.clone())));
        tasks.spawn("eviction", self.clone().stop_when_evicted());
        tasks.spawn_finite("old gateways", self.clone().refuse_old_gateways());
        tasks.spawn("members of mesh", reconcile::MeshGroupReconciler { members: self.clone(), isolation_timeout }.run());
        tasks.spawn("incarnations", incarnation::IncarnationReconciler { members: self.clone() }.run());
    }

    fn node(&self) -> NodeId {
        self.config.node
    }

    fn mesh(&self) -> Result<Arc<Mesh>, MembershipError> {
        self.mesh
            .upgrade()
            .ok_or_else(|| MembershipError::new(ErrorCode::Stopping, "this gateway is shutting down; retry at another gateway"))
    }

    fn leadership(&self) -> Leadership {
        self.group.current_leadership()
    }

    /// Whether the other gateways reject this one because they have removed it.
    fn is_evicted(&self) -> bool {
        self.mesh.upgrade().is_some_and(|mesh| mesh.evicted().borrow().is_some())
    }

    /// The name of the gateway's site, with the node id if the site has several gateways.
    fn name_of(&self, node: NodeId) -> String {
        let state = self.group.state().read();
        let members = &state.membership().members;
        let Some(member) = members.get(&node) else { return format!("gateway {node}") };
        let is_only_gateway = members.values().filter(|other| other.site == member.site).count() == 1;
        if is_only_gateway { member.site.to_string() } else { format!("{} ({node})", member.site) }
    }
}

fn is_caught_up(member: &Member) -> bool {
    is_reachable(member) && member.lag.is_some_and(|lag| lag <= CAUGHT_UP_LAG_MAX)
}

fn is_reachable(member: &Member) -> bool {
    was_contacted_within(member, CONTACT_AGE_MAX_MS)
}

fn was_contacted_within(member: &Member, ms: u64) -> bool {
    member.last_contact_ms.is_some_and(|age| age <= ms)
}
