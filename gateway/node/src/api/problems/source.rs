//! What a source of problems is, and what it is given.

use crate::api::App;
use spalla_api::systems::connections::ConnectionRow;
use spalla_shared::health::{Problem, ProblemKind};
use spalla_shared::id::{NodeId, SiteId};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Says what is wrong now. It remembers nothing: a problem ends when its source no longer returns it. It runs every few seconds, on a thread
/// that may block.
pub struct Source {
    pub kinds: &'static [ProblemKind],
    pub find: Find,
}

#[derive(Clone, Copy)]
pub enum Find {
    /// Each gateway runs it, about itself and its own building.
    AtEachGateway(fn(&App) -> Vec<Problem>),
    /// The gateway that puts the list together runs it, after it has asked the others.
    InMesh(fn(&Survey) -> Vec<Problem>),
}

pub struct Survey {
    pub app: App,
    /// All members of the mesh, also this gateway.
    pub gateways: Vec<AskedGateway>,
    pub connections: Vec<ConnectionRow>,
    pub refused_logins: BTreeMap<Arc<str>, bool>,
}

#[derive(Clone, Debug)]
pub struct AskedGateway {
    pub node: NodeId,
    pub site: SiteId,
    pub answer: Answer,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answer {
    /// It has listed its problems.
    Listed,
    /// It responds, but lists no problems, because it is still starting.
    Refused,
    Silent,
}
