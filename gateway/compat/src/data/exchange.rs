//! Lets the gateways of a mesh continue from the same converted state.
//!
//! A gateway that was killed has log entries that its history lacks. Another gateway may have applied them with the first release, whose
//! audit hashes today's engine cannot reproduce. So the gateway takes the converted snapshot of the member that had come furthest. It does
//! so before its replicas start, and offers its own snapshots meanwhile, because all members can be waiting after a power failure.

use anyhow::{Context, Error, Result};
use async_trait::async_trait;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use spalla_broker::rpc::{self, Peer, Request, RpcError, Server, Service, Tls};
use spalla_consensus::parts::{EncodedSnapshot, RawBytes, SnapshotMeta, SnapshotStore, decode_meta, index_of, stored_groups};
use spalla_shared::id::{GroupId, NodeId};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::runtime::Runtime;

/// Of the methods of [`SnapshotService`].
pub const PREFIX: &str = "conversion.";
/// Well below [`rpc::BODY_LEN_MAX`].
const CHUNK_LEN: usize = 512 * 1024;
const POSITION_TIMEOUT: Duration = Duration::from_secs(5);
const CHUNK_TIMEOUT: Duration = Duration::from_secs(60);
const ROUND_PAUSE: Duration = Duration::from_millis(500);
/// Between the log messages of a gateway that waits.
const MESSAGE_INTERVAL: Duration = Duration::from_secs(30);

/// How a gateway reaches the others.
pub struct Network {
    pub listen: SocketAddr,
    pub tls: Tls,
    /// From the settings. They take precedence over the addresses in the log.
    pub addresses: BTreeMap<NodeId, String>,
}

/// Offers the newest snapshots of this data folder to the members of their groups.
pub struct SnapshotService(pub PathBuf);

/// Returns the index of the last entry in the newest snapshot; 0 without one.
#[derive(Serialize, Deserialize)]
struct GetPosition(GroupId);

/// Returns no bytes after the end. Fails if the snapshot at `index` is no longer the newest.
#[derive(Serialize, Deserialize)]
struct GetChunk {
    group: GroupId,
    index: u64,
    offset: usize,
}

impl Request for GetPosition {
    const METHOD: &'static str = "conversion.position";
    type Response = u64;
}

impl Request for GetChunk {
    const METHOD: &'static str = "conversion.chunk";
    type Response = RawBytes;
}

#[async_trait]
impl Service for SnapshotService {
    async fn call(&self, peer: NodeId, method: &str, body: Bytes) -> Result<Bytes, RpcError> {
        match method {
            GetPosition::METHOD => {
                let GetPosition(group) = rpc::decode_request(&body)?;
                Ok(rpc::encode(&self.newest(group).await?.map_or(0, |(meta, _)| index_of(&meta))))
            }
            GetChunk::METHOD => {
                let GetChunk { group, index, offset } = rpc::decode_request(&body)?;
                let newest = self.newest(group).await?.filter(|(meta, _)| index_of(meta) == index);
                let (meta, snapshot) = newest.ok_or_else(|| RpcError::Rejected(format!("the snapshot at entry {index} was replaced")))?;
                if meta.last_membership.nodes().all(|(member, _)| *member != peer.0) {
                    return Err(RpcError::Rejected(format!("gateway {peer} is not a member of this group")));
                }
                let len = snapshot.bytes().len();
                Ok(rpc::encode(&RawBytes(snapshot.bytes().slice(offset.min(len)..offset.saturating_add(CHUNK_LEN).min(len)))))
            }
            _ => Err(RpcError::Rejected("this gateway is converting the data of the first release".into())),
        }
    }
}

impl SnapshotService {
    async fn newest(&self, group: GroupId) -> Result<Option<(SnapshotMeta, EncodedSnapshot)>, RpcError> {
        let data = self.0.clone();
        let read = move || -> Result<_> {
            // Opening the store of another group would create it.
            if !stored_groups(&data).contains(&group) {
                return Ok(None);
            }
            let Some(snapshot) = SnapshotStore::open(&data, &group)?.newest()? else { return Ok(None) };
            Ok(Some((decode_meta(&snapshot).map_err(Error::msg)?, snapshot)))
        };
        let read = tokio::task::spawn_blocking(read).await.map_err(|error| RpcError::Failed(error.to_string()))?;
        read.map_err(|error| RpcError::Failed(format!("{error:#}")))
    }
}

/// Listens for the other gateways until it is dropped.
pub(super) struct Exchange {
    node: NodeId,
    network: Network,
    _server: Server,
    runtime: Runtime,
}

impl Exchange {
    /// `data` has a converted snapshot of each group.
    pub fn start(data: &Path, node: NodeId, network: Network) -> Result<Self> {
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).thread_name("conversion").enable_all().build()?;
        let server = runtime.block_on(Server::bind(network.listen, &network.tls, Arc::new(SnapshotService(data.into()))))?;
        Ok(Self { node, network, _server: server, runtime })
    }

    /// The snapshot of the member that has come furthest, or `None` if that is this gateway, whose snapshot has the metadata `own`.
    /// Blocks until all members have responded, or one has a snapshot that covers the entry `last_known`.
    pub fn fetch_furthest(&self, group: &GroupId, own: &SnapshotMeta, last_known: u64) -> Result<Option<EncodedSnapshot>> {
        let _runtime = self.runtime.enter();
        let mut peers = BTreeMap::new();
        for (member, known) in own.last_membership.nodes().filter(|(member, _)| **member != self.node.0) {
            let node = NodeId(*member);
            let address = self.network.addresses.get(&node).unwrap_or(&known.addr);
            peers.insert(node, Peer::new(address, &self.network.tls, "conversion").with_context(|| format!("gateway {node}"))?);
        }

        let mut next_message = Instant::now();
        loop {
            match self.runtime.block_on(ask_members(&peers, group, index_of(own), last_known)) {
                Ok(snapshot) => return Ok(snapshot),
                Err(reason) if Instant::now() >= next_message => {
                    next_message = Instant::now() + MESSAGE_INTERVAL;
                    tracing::warn!(
                        %group,
                        reason = format!("{reason:#}"),
                        "this gateway stopped before it had applied its whole log, and waits for the other members of the group. Start \
                         them with this version; if one is lost, restore the backup with `spalla restore`"
                    );
                }
                Err(_) => {}
            }
            std::thread::sleep(ROUND_PAUSE);
        }
    }
}

/// An error means that the responses are not sufficient yet.
async fn ask_members(peers: &BTreeMap<NodeId, Peer>, group: &GroupId, own: u64, last_known: u64) -> Result<Option<EncodedSnapshot>> {
    let request = &GetPosition(group.clone());
    let ask = |peer| rpc::send(request, move |method, body| Peer::call(peer, method, body, POSITION_TIMEOUT));
    let responses = futures::future::join_all(peers.values().map(ask)).await;
    let mut positions = Vec::new();
    let mut failure = None;
    for (node, response) in peers.keys().zip(responses) {
        match response {
            Ok(index) => positions.push((index, *node)),
            Err(error) => failure = Some(Error::new(error).context(format!("gateway {node}"))),
        }
    }
    let furthest = positions.into_iter().max().filter(|(index, _)| *index > own);
    let covers_own_log = furthest.is_some_and(|(index, _)| index >= last_known);
    match (failure, furthest) {
        (Some(failure), _) if !covers_own_log => Err(failure),
        (_, Some((index, node))) => download(&peers[&node], group, index).await.with_context(|| format!("gateway {node}")).map(Some),
        (_, None) => Ok(None),
    }
}

async fn download(peer: &Peer, group: &GroupId, index: u64) -> Result<EncodedSnapshot> {
    let mut bytes = Vec::new();
    loop {
        let request = GetChunk { group: group.clone(), index, offset: bytes.len() };
        let RawBytes(chunk) = rpc::send(&request, |method, body| peer.call(method, body, CHUNK_TIMEOUT)).await?;
        if chunk.is_empty() {
            return EncodedSnapshot::check(bytes.into()).map_err(Error::msg);
        }
        bytes.extend_from_slice(&chunk);
    }
}
