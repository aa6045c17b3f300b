//! This gateway's part of the mesh: its replicas of all groups, and what they share: the log, the connections to other gateways, and the
//! mesh listener. They run on runtime threads of their own, so that a flood of device messages cannot delay a heartbeat.

use crate::applying::applier::{Engine, RecordSink};
use crate::clock::clock_reader::read_other_clocks;
use crate::error::StartError;
use crate::fatal_error::Failure;
use crate::group::GroupRef;
use crate::log_store::LogStore;
use crate::operations::final_snapshot;
use crate::placement::GroupPlacement;
use crate::replica::{Replica, ReplicaStatus};
use crate::replica_host::ReplicaHost;
use crate::storage::{DataFolder, Log, stored_groups};
use crate::transport::peers::{Gateway, Peers};
use crate::transport::wire::{self, StateDigest};
use crate::tuning::Tuning;
use crate::wiped_disk_check::{self, Founding};
use bytes::Bytes;
use futures::future::BoxFuture;
use openraft::BasicNode;
use openraft::errors::{InitializeError, RaftError};
use parking_lot::{Mutex, RwLock};
use spalla_broker::essential;
use spalla_broker::rpc::{RpcError, Server, Service, Tls, TlsError};
use spalla_shared::id::{GroupId, NodeId};
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::runtime::Runtime;
use tokio::sync::{mpsc, watch};

const WORKERS: usize = 2;
/// Room to decode the deepest command or snapshot.
const STACK_SIZE: usize = 16 * 1024 * 1024;
/// Requests to host a replica that wait to be served. Leaders repeat a request that is dropped.
const PLACEMENT_REQUESTS_MAX: usize = 64;
/// Time for the runtime's tasks to end when the mesh stops.
const STOP_TIMEOUT: Duration = Duration::from_secs(5);

pub struct MeshConfig {
    pub node: NodeId,
    pub data: PathBuf,
    pub gateways: Vec<Gateway>,
    /// Whether this gateway is one of those that the mesh was created with. A gateway that joined later does not bootstrap groups.
    pub is_founding_member: bool,
    /// The operator has confirmed that this mesh never ran: it may start while some of its gateways are unreachable.
    pub is_confirmed_new: bool,
    pub listen: SocketAddr,
    pub tls: Tls,
    /// The operator has confirmed this gateway's clock, although it is far ahead of the log.
    pub is_clock_confirmed: bool,
    pub tuning: Tuning,
    pub engine: Engine,
    pub groups: Vec<GroupPlacement>,
}

pub struct Mesh {
    boot: u64,
    address: SocketAddr,
    pub(crate) host: Arc<ReplicaHost>,
    server: Mutex<Option<Server>>,
    runtime: Mutex<Option<Runtime>>,
    /// Locks the data folder for this process. Dropped last.
    _data_folder: DataFolder,
}

impl Mesh {
    /// Opens the data folder, starts the mesh listener, and starts the replicas of all groups that this node is a member of. Records of
    /// applied entries go to `sink`. Can be called from any runtime.
    pub fn start(config: MeshConfig, sink: Arc<dyn RecordSink>) -> BoxFuture<'static, Result<Self, StartError>> {
        // An `async fn` is compiled in each crate that awaits it, and this one leads to all of openraft.
        Box::pin(Self::start_on_new_runtime(config, sink))
    }

    async fn start_on_new_runtime(config: MeshConfig, sink: Arc<dyn RecordSink>) -> Result<Self, StartError> {
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(WORKERS)
            .thread_name("mesh")
            .thread_stack_size(STACK_SIZE)
            .enable_all()
            .build()
            .map_err(|error| StartError::Runtime(error.to_string()))?;
        let runtime = RuntimeGuard(Some(runtime));
        let started = runtime.handle()?.spawn(start(config, sink)).await;
        let (data_folder, host, server) = started.map_err(|error| StartError::Runtime(error.to_string()))??;
        Ok(Self {
            boot: data_folder.boot(),
            address: server.address(),
            host,
            server: Mutex::new(Some(server)),
            runtime: Mutex::new(runtime.into_inner()),
            _data_folder: data_folder,
        })
    }

    pub fn node(&self) -> NodeId {
        self.host.node
    }

    /// Higher than at every earlier start of a gateway with this id that its replicas know.
    pub fn boot(&self) -> u64 {
        self.boot
    }

    /// Address of the mesh listener.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    pub fn group(&self, id: &GroupId) -> Option<GroupRef> {
        self.host.replica(id).map(|replica| replica as GroupRef)
    }

    pub fn groups(&self) -> Vec<GroupRef> {
        self.host.replicas.read().values().map(|replica| replica.clone() as GroupRef).collect()
    }

    /// Changes when a replica was started here: [`groups`](Self::groups) then has one more group.
    pub fn groups_started(&self) -> watch::Receiver<u64> {
        self.host.started.subscribe()
    }

    /// Set to the reason when this gateway must stop because of a fatal error. The caller then ends the process.
    pub fn failure(&self) -> watch::Receiver<Option<String>> {
        self.host.failure.watch()
    }

    /// Stops this gateway because of `reason`.
    pub fn fail(&self, reason: String) {
        self.host.failure.set(reason);
    }

    /// Registers the service for all methods that start with `prefix`.
    pub fn register(&self, prefix: &str, service: Arc<dyn Service>) {
        self.host.register(prefix, service);
    }

    /// Uses other certificates for the connections to and from the other gateways. On an error, nothing has changed.
    pub fn reload_tls(&self, tls: &Tls) -> Result<(), TlsError> {
        if let Some(server) = &*self.server.lock() {
            tls.client()?;
            server.reload(tls)?;
        }
        self.host.peers.reload(tls)
    }

    /// Closes the connections of all other gateways. They connect again at once, if their certificates are still accepted.
    pub fn close_peer_connections(&self) {
        if let Some(server) = &*self.server.lock() {
            server.close_connections();
        }
    }

    /// Calls `method` at `node`, which may be this one.
    pub async fn call(&self, node: NodeId, method: &str, body: Bytes, timeout: Duration) -> Result<Bytes, RpcError> {
        if node == self.node() {
            let call = self.host.call(node, method, body);
            return tokio::time::timeout(timeout, call).await.unwrap_or(Err(RpcError::Timeout));
        }
        self.host.peers.call(node, |connections| &connections.calls, method, body, timeout).await
    }

    /// While a `reason` is set, `node` counts as missing: its calls are rejected with the reason, and only [`Self::probe`] reaches it.
    /// Returns whether that is a change.
    pub fn set_refusal(&self, node: NodeId, reason: Option<String>) -> bool {
        self.host.peers.set_refusal(node, reason)
    }

    /// As [`Self::call`], for another gateway that may be refused.
    pub async fn probe(&self, node: NodeId, method: &str, body: Bytes, timeout: Duration) -> Result<Bytes, RpcError> {
        self.host.peers.connections_even_if_refused(node)?.calls.call(method, body, timeout).await
    }

    /// The digest of a group's state at `node`, and the index of the newest entry applied there.
    pub async fn digest(&self, node: NodeId, group: &GroupId, timeout: Duration) -> Result<StateDigest, RpcError> {
        wire::decode_response(&self.call(node, wire::DIGEST, wire::encode_request(group, node, ()), timeout).await?)
    }

    /// The replicas of site groups at `node`. `None` if it does not respond or is still starting.
    pub async fn replica_statuses_at(&self, node: NodeId, timeout: Duration) -> Option<Vec<ReplicaStatus>> {
        let response = self.call(node, wire::REPLICA_STATUSES, Bytes::new(), timeout).await.ok()?;
        wire::decode_response(&response).ok()
    }

    /// Stops all replicas, writes their snapshots, and closes the files. The other gateways do not wait for the snapshots: this one has
    /// closed its connections by then.
    pub async fn stop(&self) {
        let replicas: Vec<_> = self.host.replicas.read().values().cloned().collect();
        for replica in &replicas {
            // The only error is that the task had ended already.
            drop(replica.raft.shutdown().await);
        }
        self.server.lock().take();
        let runtime = self.runtime.lock().take();
        drop(tokio::task::spawn_blocking(move || shut_down_runtime(runtime)).await);
        final_snapshot::write_all(&self.host, &replicas).await;
        let host = self.host.clone();
        drop(tokio::task::spawn_blocking(move || host.log.close()).await);
    }
}

impl Drop for Mesh {
    fn drop(&mut self) {
        self.server.lock().take();
        shut_down_runtime(self.runtime.lock().take());
        self.host.log.close();
    }
}

/// A runtime that may be dropped on any thread.
struct RuntimeGuard(Option<Runtime>);

impl RuntimeGuard {
    fn handle(&self) -> Result<tokio::runtime::Handle, StartError> {
        self.0.as_ref().map(|runtime| runtime.handle().clone()).ok_or_else(|| StartError::Runtime("the runtime has ended".into()))
    }
    fn into_inner(mut self) -> Option<Runtime> {
        self.0.take()
    }
}

impl Drop for RuntimeGuard {
    fn drop(&mut self) {
        shut_down_runtime(self.0.take());
    }
}

/// Waits for the tasks to end, on a separate thread: a runtime must not be dropped on another runtime's thread.
fn shut_down_runtime(runtime: Option<Runtime>) {
    let Some(runtime) = runtime else { return };
    drop(std::thread::spawn(move || runtime.shutdown_timeout(STOP_TIMEOUT)).join());
}

/// Runs on the mesh's own runtime.
async fn start(config: MeshConfig, sink: Arc<dyn RecordSink>) -> Result<(DataFolder, Arc<ReplicaHost>, Server), StartError> {
    let found = config.tls.node()?;
    if found != config.node {
        return Err(StartError::WrongCertificate { found, expected: config.node });
    }
    let mut data_folder = DataFolder::open(&config.data, config.node)?;
    let failure = Failure::new();
    let (placement_tx, placement_rx) = mpsc::channel(PLACEMENT_REQUESTS_MAX);
    let own = config.gateways.iter().find(|gateway| gateway.node == config.node);
    let host = Arc::new(ReplicaHost {
        node: config.node,
        address: own.map(|gateway| gateway.address.clone()).unwrap_or_default(),
        data: config.data.clone(),
        tuning: config.tuning,
        engine: config.engine,
        log: Log::open(&config.data, failure.clone())?,
        peers: Arc::new(Peers::new(config.node, &config.gateways, &config.tls)?),
        sink,
        failure,
        replicas: RwLock::default(),
        started: watch::Sender::new(0),
        ready: AtomicBool::new(false),
        placement_tx,
        services: RwLock::default(),
    });
    let server = Server::bind(config.listen, &config.tls, host.clone()).await?;
    // If any group has data, the disk was not wiped: the gateway stopped before the first entry of another replica was durable.
    let own_groups = config.groups.iter().filter(|placement| placement.contains(config.node));
    let stores: Result<Vec<LogStore>, _> = own_groups.map(|placement| LogStore::open(host.log.group(&placement.id))).collect();
    if stores?.iter().all(LogStore::is_pristine) {
        let mesh = config.groups.iter().find(|placement| placement.id == GroupId::mesh() && config.is_founding_member);
        let founding = Founding { voters: mesh.map_or(&[], |placement| &placement.voters), is_confirmed: config.is_confirmed_new };
        wiped_disk_check::wait_until_allowed(&host, &config.gateways, founding).await?;
    }
    // If the mesh exists already, its log decides how a site group starts, because the group may have existed before, too.
    let is_new = LogStore::open(host.log.group(&GroupId::mesh()))?.is_pristine();
    let mut placements: Vec<&GroupPlacement> = config.groups.iter().filter(|placement| placement.contains(config.node)).collect();
    // The mesh group starts first, because its roster has the other gateways. At the very first start it is the last one: if the gateway
    // stops before that, the next start bootstraps all groups.
    placements.sort_by_key(|placement| (placement.id == GroupId::mesh()) == is_new);
    for placement in placements.iter().filter(|placement| is_new || placement.id == GroupId::mesh()) {
        let replica = host.start_replica(&placement.id).await?;
        if config.is_founding_member && is_new && placement.voters.contains(&config.node) {
            bootstrap(&replica, placement, &config.gateways).await?;
        }
    }
    // The stored groups include those that this gateway was asked to host later.
    let groups = placements.iter().map(|placement| placement.id.clone()).chain(stored_groups(&config.data));
    start_side_by_side(&host, groups.filter(|group| host.replica(group).is_none()).collect()).await?;
    data_folder.continue_after(host.recorded_boot(config.node))?;
    host.ready.store(true, Ordering::Release);
    if config.is_clock_confirmed {
        host.peers.clock.confirm();
    }
    tokio::spawn(essential::task("clocks of other gateways", read_other_clocks(host.clone())));
    tokio::spawn(essential::task("placement of replicas", host.clone().serve_placement_requests(placement_rx)));
    Ok((data_folder, host, server))
}

/// Loading a replica blocks its thread, and the doors wait for the last one.
async fn start_side_by_side(host: &Arc<ReplicaHost>, groups: BTreeSet<GroupId>) -> Result<(), StartError> {
    let starts = groups.into_iter().map(|group| {
        let host = host.clone();
        tokio::task::spawn_blocking(move || tokio::runtime::Handle::current().block_on(host.start_replica(&group)))
    });
    for started in futures::future::join_all(starts).await {
        started.map_err(|error| StartError::Runtime(error.to_string()))??;
    }
    Ok(())
}

/// Bootstraps an empty group. All initial voters do this with the same membership; if the group has been bootstrapped already, nothing
/// happens.
async fn bootstrap(replica: &Replica, placement: &GroupPlacement, gateways: &[Gateway]) -> Result<(), StartError> {
    let voters = gateways.iter().filter(|gateway| placement.voters.contains(&gateway.node));
    let voters: BTreeMap<u64, BasicNode> = voters.map(|gateway| (gateway.node.0, BasicNode::new(&gateway.address))).collect();
    match replica.raft.initialize(voters).await {
        Ok(()) | Err(RaftError::APIError(InitializeError::NotAllowed(_))) => Ok(()),
        Err(error) => Err(StartError::Group { group: placement.id.clone(), reason: error.to_string() }),
    }
}
