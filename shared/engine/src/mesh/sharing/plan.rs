//! What a transfer reads, and what it returns.

use super::pace::Pace;
use super::table::Side;
use crate::{Command, State};
use spalla_shared::id::SiteId;
use spalla_shared::resource::Resource;
use spalla_shared::time::Timestamp;

/// A gateway's replica of a group.
pub trait Replica {
    /// `query` sees one version of the state. The next call can see a newer one.
    fn read<T>(&self, query: impl FnOnce(&State) -> T) -> T;
    /// The current time of the group's log.
    fn now(&self) -> Timestamp;
}

/// The two replicas at the leader of a site group. That of the mesh group can be outdated.
#[derive(Clone)]
pub struct Groups<R> {
    pub site_id: SiteId,
    pub mesh: R,
    pub site: R,
}

impl<R> Groups<R> {
    pub fn get(&self, side: Side) -> &R {
        match side {
            Side::Mesh => &self.mesh,
            Side::Site => &self.site,
        }
    }
}

/// The connection of a gateway to the mesh group.
#[derive(Clone, Copy, Debug, Default)]
pub struct Link {
    /// The gateway has contact with the leader.
    pub is_reachable: bool,
    /// Its replica is also loaded, and has caught up.
    pub is_current: bool,
    /// The offline lease: how long the site decides about access without the mesh group.
    pub lease_ms: u64,
}

/// The commands of one round of a transfer. They are proposed in order, and the first that fails or is rejected ends the transfer.
#[derive(Default)]
pub struct Plan {
    pub proposals: Vec<Proposal>,
    /// If set, the gateway pauses between two proposals.
    pub pace: Option<Pace>,
    /// Another round may find more.
    pub has_more: bool,
    pub milestone: Option<Milestone>,
}

#[derive(Clone, Debug)]
pub struct Proposal {
    pub to: Side,
    pub command: Command,
    /// Resources to be staged first, so that they take effect in one step with the command.
    pub parts: Vec<Vec<Resource>>,
}

/// What a plan achieves, for [`super::Progress::record`].
#[derive(Clone, Copy, Debug)]
pub enum Milestone {
    Declarations { declared_index: u64, semantics: u32 },
    Confirmation,
    Delivery { upto_seq: u64 },
}

impl Plan {
    pub(super) fn propose(to: Side, commands: impl IntoIterator<Item = Command>) -> Self {
        let proposals = commands.into_iter().map(|command| Proposal::new(to, command)).collect();
        Self { proposals, ..Self::default() }
    }
}

impl Proposal {
    pub(super) fn new(to: Side, command: Command) -> Self {
        Self { to, command, parts: Vec::new() }
    }
}
