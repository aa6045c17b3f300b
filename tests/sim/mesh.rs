//! The gateways of one run and their disks: starts and crashes gateways, and sends commands to the leader.

use crate::config::RunConfig;
use crate::environment::SimEnvironment;
use crate::history::Acknowledged;
use crate::simulator::{InjectedBug, SimDisk, SimGateway, SimGroup};
use spalla_consensus::{Engine, PROPOSE_TIMEOUT};
use spalla_engine::{Accepted, Command, Reply};
use spalla_shared::id::NodeId;
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

const START: i64 = 1_795_424_400_000;
/// Before the next attempt to find a leader.
const RETRY_INTERVAL: Duration = Duration::from_millis(25);

pub struct SimMesh {
    pub environment: Arc<SimEnvironment>,
    pub nodes: Vec<NodeId>,
    group: SimGroup,
    disks: BTreeMap<NodeId, SimDisk>,
    clock_skews_ms: BTreeMap<NodeId, i64>,
    running: Mutex<BTreeMap<NodeId, SimGateway>>,
    rng: Mutex<fastrand::Rng>,
    over: AtomicBool,
}

impl SimMesh {
    pub async fn start(seed: u64, config: &RunConfig, bug: InjectedBug, environment: Arc<SimEnvironment>) -> Self {
        let nodes: Vec<NodeId> = (1..=config.gateways).map(NodeId).collect();
        let group = SimGroup {
            voters: nodes.clone(),
            tuning: config.tuning,
            engine: Engine::new(spalla_shared::semantics::VERSION),
            environment: environment.clone(),
            bug,
            running_gateways: Default::default(),
        };
        let mut rng = fastrand::Rng::with_seed(seed ^ 0x3E54);
        let disks = nodes.iter().map(|node| (*node, SimDisk::new(*node, environment.clone(), bug))).collect();
        let skew_max_ms = config.clock_skew_max_ms;
        let clock_skews_ms = nodes.iter().map(|node| (*node, rng.i64(-skew_max_ms..=skew_max_ms))).collect();
        let mesh = Self {
            environment,
            nodes,
            group,
            disks,
            clock_skews_ms,
            running: Mutex::default(),
            rng: Mutex::new(rng),
            over: AtomicBool::new(false),
        };
        for node in mesh.nodes.clone() {
            mesh.start_node(node).await;
        }
        mesh
    }

    fn running(&self) -> MutexGuard<'_, BTreeMap<NodeId, SimGateway>> {
        self.running.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
    }

    /// Starts a stopped gateway from its disk.
    pub async fn start_node(&self, node: NodeId) {
        self.environment.log(format!("{node} starts"));
        self.environment.lock().history.started(node);
        match SimGateway::start(&self.group, &self.disks[&node], node).await {
            Ok(gateway) => drop(self.running().insert(node, gateway)),
            Err(reason) => self.environment.raft_stopped(node, format!("cannot start: {reason}")),
        }
    }

    /// Returns false if the gateway is already down or is just starting. The caller that crashed it must restart it.
    pub fn crash(&self, node: NodeId) -> bool {
        let Some(gateway) = self.running().remove(&node) else { return false };
        self.environment.log(format!("{node} crashes"));
        self.environment.lock().history.crashes += 1;
        gateway.crash();
        true
    }

    pub fn gateway(&self, node: NodeId) -> Option<SimGateway> {
        self.running().get(&node).cloned()
    }

    pub fn gateways(&self) -> Vec<SimGateway> {
        self.running().values().cloned().collect()
    }

    /// A gateway that considers itself the leader and believes it has a quorum. For a short time there may be two; picks one at random.
    pub fn leader(&self) -> Option<SimGateway> {
        let leaders: Vec<SimGateway> = self.gateways().into_iter().filter(|gateway| gateway.leading_term().is_some()).collect();
        self.rng.lock().unwrap_or_else(std::sync::PoisonError::into_inner).choice(leaders)
    }

    /// The time according to the clock of `node`.
    fn now(&self, node: NodeId) -> Timestamp {
        let elapsed = i64::try_from(self.environment.now_us() / 1000).unwrap_or(i64::MAX);
        Timestamp(START + elapsed + self.clock_skews_ms.get(&node).copied().unwrap_or(0))
    }

    /// Sends a command to the current leader once. `None` if the command failed or its outcome is unknown. `name` is for failure reports.
    pub async fn propose(&self, name: &str, command: &Command) -> Option<Option<Reply>> {
        let Some(gateway) = self.leader() else {
            tokio::time::sleep(RETRY_INTERVAL).await;
            return None;
        };
        let at = self.now(gateway.node);
        match tokio::time::timeout(PROPOSE_TIMEOUT, gateway.propose(command, at)).await {
            Ok(Ok(confirmed)) => {
                let index = confirmed.receipt.as_ref().map(|receipt| receipt.index);
                self.environment.log(format!("{} acknowledged {name} at index {index:?}", gateway.node));
                let acknowledged = Acknowledged { name: name.to_owned(), command: confirmed.command, index };
                self.environment.lock().history.acknowledged.push(acknowledged);
                Some(confirmed.receipt.map(|receipt| receipt.reply))
            }
            Ok(Err(_)) | Err(_) => {
                tokio::time::sleep(RETRY_INTERVAL).await;
                None
            }
        }
    }

    /// Repeats the command, which must be idempotent, until it is acknowledged. `None` if the run ends first.
    pub async fn propose_until_acknowledged(&self, name: &str, command: &Command) -> Option<Reply> {
        while !self.is_over() {
            if let Some(reply) = self.propose(name, command).await {
                return Some(reply.unwrap_or(Ok(Accepted::Applied)));
            }
        }
        None
    }

    pub fn end(&self) {
        self.over.store(true, Ordering::Relaxed);
    }

    /// The load must stop.
    pub fn is_over(&self) -> bool {
        self.over.load(Ordering::Relaxed)
    }
}
