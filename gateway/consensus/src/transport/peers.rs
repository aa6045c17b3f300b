//! The other gateways of the mesh and the connections to them: one for appends and votes, one for snapshots, one for all other calls, so
//! that neither a snapshot nor a slow call delays a heartbeat.
//!
//! The members come from the configuration at first, and from the roster in the mesh log as soon as there is one: gateways join and leave
//! while this one runs. An address in the configuration file applies to this gateway only, and takes precedence over the roster.

use crate::clock::agreed_clock::AgreedClock;
use crate::transport::wire::REMOVED;
use bytes::Bytes;
use parking_lot::RwLock;
use spalla_broker::rpc::{Peer, RpcError, Tls, TlsError};
use spalla_engine::state::roster::Roster;
use spalla_shared::id::{NodeId, SiteId};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::sync::watch;

/// A gateway of the mesh.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Gateway {
    pub node: NodeId,
    pub site: SiteId,
    /// host:port of its mesh listener. Its certificate must be valid for that host.
    pub address: String,
}

pub struct PeerConnections {
    pub raft: Peer,
    pub snapshot: Peer,
    pub calls: Peer,
}

#[derive(spalla_shared::SendSync)]
pub struct Peers {
    pub own_node: NodeId,
    tls: RwLock<Tls>,
    /// Runs the connections, whichever runtime requests one.
    runtime: Handle,
    peers: RwLock<BTreeMap<NodeId, (Gateway, Arc<PeerConnections>)>>,
    pub clock: AgreedClock,
    /// Gateways that the configuration file names.
    configured: BTreeSet<NodeId>,
    roster: RwLock<Roster>,
    /// Members that count as missing although they respond, each with the reason.
    refused: RwLock<BTreeMap<NodeId, String>>,
    /// The message of another gateway that rejected this one as removed.
    evicted: watch::Sender<Option<String>>,
}

impl Peers {
    /// Call it on the runtime that is to run the connections. `gateways` may include this node, which gets no connection.
    pub fn new(node: NodeId, gateways: &[Gateway], tls: &Tls) -> Result<Self, TlsError> {
        let peers = Self {
            own_node: node,
            tls: RwLock::new(tls.clone()),
            runtime: Handle::current(),
            peers: RwLock::default(),
            clock: AgreedClock::new(),
            configured: gateways.iter().map(|gateway| gateway.node).collect(),
            roster: RwLock::default(),
            refused: RwLock::default(),
            evicted: watch::Sender::new(None),
        };
        gateways.iter().try_for_each(|gateway| peers.connect(gateway.clone()))?;
        Ok(peers)
    }

    /// Connects to all gateways again, with other certificates. Calls that are in progress end on the old connections.
    pub fn reload(&self, tls: &Tls) -> Result<(), TlsError> {
        // Validated before anything changes.
        tls.client()?;
        *self.tls.write() = tls.clone();
        let mut peers = self.peers.write();
        for (gateway, connections) in peers.values_mut() {
            *connections = Arc::new(self.dial(&gateway.address)?);
        }
        Ok(())
    }

    /// With `None`, the gateway is accepted again. Returns whether that is a change.
    pub fn set_refusal(&self, node: NodeId, reason: Option<String>) -> bool {
        let mut refused = self.refused.write();
        match reason {
            Some(reason) => refused.insert(node, reason).is_none(),
            None => refused.remove(&node).is_some(),
        }
    }

    /// Why this gateway exchanges nothing with `node`.
    pub fn refusal(&self, node: NodeId) -> Option<String> {
        self.refused.read().get(&node).cloned()
    }

    pub fn connections_to(&self, node: NodeId) -> Result<Arc<PeerConnections>, RpcError> {
        if self.refused.read().contains_key(&node) {
            return Err(RpcError::Unreachable);
        }
        self.connections_even_if_refused(node)
    }

    pub fn connections_even_if_refused(&self, node: NodeId) -> Result<Arc<PeerConnections>, RpcError> {
        let peers = self.peers.read();
        let connections = peers.get(&node).map(|(_, connections)| connections.clone());
        connections.ok_or_else(|| RpcError::Rejected(format!("node {node} is not a member of this mesh")))
    }

    /// Calls `method` at `node`, on the connection that `select` returns.
    pub async fn call(
        &self,
        node: NodeId,
        select: fn(&PeerConnections) -> &Peer,
        method: &str,
        body: Bytes,
        timeout: Duration,
    ) -> Result<Bytes, RpcError> {
        let connections = self.connections_to(node)?;
        let response = select(&connections).call(method, body, timeout).await;
        if let Err(RpcError::Rejected(reason)) = &response
            && reason.starts_with(REMOVED)
        {
            self.evicted.send_if_modified(|evicted| {
                let is_first = evicted.is_none();
                evicted.get_or_insert_with(|| reason.clone());
                is_first
            });
        }
        response
    }

    pub fn contains(&self, node: NodeId) -> bool {
        self.peers.read().contains_key(&node)
    }

    /// Whether `node` was removed. Its certificate is still valid, but it must be rejected.
    pub fn is_removed(&self, node: NodeId) -> bool {
        self.roster.read().is_removed(node)
    }

    /// All other members of the mesh.
    pub fn gateways(&self) -> Vec<Gateway> {
        let roster = self.roster.read();
        self.peers.read().values().map(|(gateway, _)| gateway.clone()).filter(|gateway| !roster.is_removed(gateway.node)).collect()
    }

    /// Applies the roster. Removed gateways in `still_members` keep their connection, so that they learn of their removal.
    pub fn update_roster(&self, roster: &Roster, still_members: &BTreeSet<NodeId>) -> Result<(), TlsError> {
        for (node, member) in roster.members.iter().filter(|(node, _)| !self.configured.contains(node)) {
            self.connect(Gateway { node: *node, site: member.site.clone(), address: member.address.to_string() })?;
        }
        self.peers.write().retain(|node, _| !roster.is_removed(*node) || still_members.contains(node));
        if *self.roster.read() != *roster {
            *self.roster.write() = roster.clone();
        }
        Ok(())
    }

    /// Adds a gateway that a group's membership names, until the roster provides its site and address.
    pub fn add_if_missing(&self, node: NodeId, address: &str) {
        if !self.contains(node)
            && let Err(error) = self.connect(Gateway { node, site: SiteId::new(""), address: address.to_owned() })
        {
            tracing::warn!(%node, address, %error, "cannot use the address of a group member");
        }
    }

    /// Set to the message when another gateway rejects this one as removed.
    pub fn evicted(&self) -> watch::Receiver<Option<String>> {
        self.evicted.subscribe()
    }

    fn connect(&self, gateway: Gateway) -> Result<(), TlsError> {
        if gateway.node == self.own_node {
            return Ok(());
        }
        let mut peers = self.peers.write();
        if let Some((existing, _)) = peers.get_mut(&gateway.node)
            && existing.address == gateway.address
        {
            *existing = gateway;
            return Ok(());
        }
        let connections = self.dial(&gateway.address)?;
        peers.insert(gateway.node, (gateway, Arc::new(connections)));
        Ok(())
    }

    fn dial(&self, address: &str) -> Result<PeerConnections, TlsError> {
        let _runtime = self.runtime.enter();
        let tls = self.tls.read();
        let dial = |class| Peer::new(address, &tls, class);
        Ok(PeerConnections { raft: dial("raft")?, snapshot: dial("snapshot")?, calls: dial("calls")? })
    }
}
