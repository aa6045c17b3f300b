//! The gateways of one test, in one process, each with its own data folder and port.

use crate::{Engine, Gateway, GroupPlacement, GroupRef, Mesh, MeshConfig, ProposeError, Receipt, RecordSink, StartError, Tuning};
use parking_lot::Mutex;
use rcgen::{BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair};
use spalla_broker::rpc::Tls;
use spalla_engine::record::RecordBody;
use spalla_engine::state::Node;
use spalla_engine::state::audit::AuditChain;
use spalla_engine::state::incarnation::SwitchPoint;
use spalla_engine::{Accepted, ApplyOutput, Command, Entry, Record, State};
use spalla_shared::id::{Actor, GroupId, NodeId, SiteId};
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::panic::Location;
use std::sync::Arc;
use std::time::Duration;
use tempfile::TempDir;
use tokio::net::TcpSocket;

pub const LONG: Duration = Duration::from_secs(60);
pub const ENGINE: Engine = Engine { apply, supported_semantics: spalla_shared::semantics::VERSION };

/// Changes the state with each command, and keeps it small enough to compare. The version `poison` makes it panic.
fn apply(state: &mut State, entry: &Entry) -> ApplyOutput {
    state.applied = entry.index;
    let mut records = Vec::new();
    if let Command::NodeUp { node, site, boot, version, api } = &entry.command {
        assert_ne!(&**version, "poison", "panic requested by the test");
        state.nodes.insert(*node, Node { site: site.clone(), boot: *boot, version: version.clone(), api: api.clone(), up_at: entry.at });
        let record = state.audit.append(entry.at, Actor::system(), "node.up", &node.to_string(), Value::Null);
        records.push(Record { index: entry.index, ordinal: 0, at: entry.at, body: RecordBody::Audit(record) });
    }
    ApplyOutput { reply: Ok(Accepted::Applied), effects: Vec::new(), records }
}

pub fn command(number: u64) -> Command {
    named(number, "1")
}

pub fn named(number: u64, version: &str) -> Command {
    Command::NodeUp { node: NodeId(number), site: SiteId::new("hq"), boot: number, version: version.into(), api: None }
}

#[derive(Default)]
pub struct Sink {
    /// The number of records of each entry.
    pub records_by_entry: Mutex<BTreeMap<(GroupId, u64), usize>>,
    pub flushed: Mutex<u64>,
    /// While it is locked, the apply thread waits, as it does for a slow history.
    pub gate: tokio::sync::Mutex<()>,
}

impl RecordSink for Sink {
    fn append(&self, group: &GroupId, index: u64, records: Vec<Record>) {
        while self.gate.try_lock().is_err() {
            std::thread::sleep(Duration::from_millis(1));
        }
        self.records_by_entry.lock().insert((group.clone(), index), records.len());
    }
    fn snapshot_installed(&self, group: &GroupId, index: u64, _audit: &AuditChain, _switch_point: Option<SwitchPoint>) {
        self.records_by_entry.lock().insert((group.clone(), index), 0);
    }
    fn flush(&self, group: &GroupId, index: u64) -> Result<(), String> {
        // Like the history, fails for entries that it never received.
        let newest = self.records_by_entry.lock().keys().filter(|(of, _)| of == group).map(|(_, index)| *index).max().unwrap_or(0);
        if newest < index {
            return Err(format!("entry {index} was never appended"));
        }
        *self.flushed.lock() = index;
        Ok(())
    }
}

pub struct Cluster {
    pub root: TempDir,
    pub gateways: Vec<Gateway>,
    certificates: BTreeMap<NodeId, Tls>,
    /// Bound, but not listening. Without them, the system could give the port of a gateway that is not running to another test.
    _reserved_ports: Vec<TcpSocket>,
    tuning: Tuning,
    /// For the gateways that are started next.
    pub engine: Engine,
    /// As with `spalla run --new-mesh`.
    pub is_confirmed_new: bool,
    pub running: BTreeMap<NodeId, Mesh>,
    pub sinks: BTreeMap<NodeId, Arc<Sink>>,
}

impl Cluster {
    pub async fn start(count: u64, tuning: Tuning) -> Self {
        Self::start_with(count, tuning, ENGINE).await
    }

    pub async fn start_with(count: u64, tuning: Tuning, engine: Engine) -> Self {
        let mut cluster = Self { engine, ..Self::create(count, tuning) };
        // A gateway without data waits for the others, also for one whose start has failed.
        let starts = futures::future::try_join_all((1..=count).map(|id| cluster.launch(id)));
        cluster.running = (1..).map(NodeId).zip(within(starts).await.unwrap()).collect();
        cluster
    }

    /// Creates the certificates of the gateways; starts none of them.
    pub fn create(count: u64, tuning: Tuning) -> Self {
        let authority_key = KeyPair::generate().unwrap();
        let mut params = CertificateParams::new(Vec::new()).unwrap();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let authority = params.self_signed(&authority_key).unwrap().pem().into_bytes();
        let issuer = Issuer::new(params, authority_key);
        let (mut gateways, mut certificates, mut ports) = (Vec::new(), BTreeMap::new(), Vec::new());
        for id in 1..=count {
            let node = NodeId(id);
            let port = TcpSocket::new_v4().unwrap();
            port.set_reuseaddr(true).unwrap();
            port.bind(([127, 0, 0, 1], 0).into()).unwrap();
            let address = port.local_addr().unwrap().to_string();
            ports.push(port);
            gateways.push(Gateway { node, site: SiteId::new(format!("site-{id}")), address });
            let key = KeyPair::generate().unwrap();
            let mut params = CertificateParams::new(vec!["127.0.0.1".into()]).unwrap();
            params.distinguished_name.push(DnType::CommonName, format!("node-{id}"));
            params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
            let certificate = params.signed_by(&key, &issuer).unwrap().pem().into_bytes();
            certificates.insert(node, Tls { ca: authority.clone(), certificate, key: key.serialize_pem().into_bytes() });
        }
        let root = tempfile::tempdir().unwrap();
        Self {
            root,
            gateways,
            certificates,
            _reserved_ports: ports,
            tuning,
            engine: ENGINE,
            is_confirmed_new: false,
            running: BTreeMap::new(),
            sinks: BTreeMap::new(),
        }
    }

    pub async fn try_run(&mut self, id: u64) -> Result<(), StartError> {
        let mesh = self.launch(id).await?;
        self.running.insert(NodeId(id), mesh);
        Ok(())
    }

    /// Starts a gateway; the future ends when it has started.
    pub fn launch(&mut self, id: u64) -> impl Future<Output = Result<Mesh, StartError>> + use<> {
        let node = NodeId(id);
        let gateway = self.gateways.iter().find(|gateway| gateway.node == node).unwrap();
        let config = MeshConfig {
            node,
            data: self.root.path().join(id.to_string()),
            gateways: self.gateways.clone(),
            is_founding_member: true,
            is_confirmed_new: self.is_confirmed_new,
            is_clock_confirmed: false,
            listen: gateway.address.parse().unwrap(),
            tls: self.certificates[&node].clone(),
            tuning: self.tuning,
            engine: self.engine,
            groups: vec![GroupPlacement::mesh(&self.gateways), self.site_group()],
        };
        let sink = Arc::new(Sink::default());
        self.sinks.insert(node, sink.clone());
        let start = tokio::spawn(Mesh::start(config, sink));
        async { start.await.unwrap() }
    }

    /// A site group with the first gateway as its only voter and the last one as a learner.
    pub fn site_group(&self) -> GroupPlacement {
        let (first, last) = (self.gateways[0].node, self.gateways[self.gateways.len() - 1].node);
        GroupPlacement {
            id: GroupId::new("site:hq"),
            voters: vec![first],
            learners: [last].into_iter().filter(|last| *last != first).collect(),
        }
    }

    pub async fn run(&mut self, id: u64) {
        self.try_run(id).await.unwrap();
    }

    /// Stops the gateway without notifying the others, as a crash does.
    pub fn kill(&mut self, id: u64) {
        drop(self.running.remove(&NodeId(id)).unwrap());
    }

    pub fn group(&self, id: u64) -> GroupRef {
        self.running[&NodeId(id)].group(&GroupId::mesh()).unwrap()
    }

    pub async fn leader(&self) -> u64 {
        let any = self.running.values().next().unwrap().group(&GroupId::mesh()).unwrap();
        let mut seen = any.leadership();
        loop {
            let leader = within(seen.wait_for(|now| now.leader.is_some())).await.unwrap().leader.unwrap();
            if let Some(mesh) = self.running.get(&leader) {
                let mut its = mesh.group(&GroupId::mesh()).unwrap().leadership();
                let until = tokio::time::timeout(Duration::from_secs(5), its.wait_for(|now| now.is_self)).await;
                if let Ok(Ok(_)) = until {
                    return leader.0;
                }
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    /// The leader and its term, once another gateway is in contact with it.
    pub async fn stable_leader(&self) -> (u64, u64) {
        loop {
            let leader = self.leader().await;
            let (its, other) = (self.group(leader).current_leadership(), self.group(self.other(leader)));
            let (fresh, others) = (other.freshness(), other.current_leadership());
            if its.is_self && !fresh.stale && fresh.leader == Some(NodeId(leader)) && !others.is_self {
                return (leader, its.term);
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    /// A running gateway other than `excluded`.
    pub fn other(&self, excluded: u64) -> u64 {
        self.running.keys().find(|node| node.0 != excluded).unwrap().0
    }

    /// Adds `node` as a learner, through the leader `at`.
    pub async fn add_learner(&self, group: &GroupId, at: u64, node: u64) {
        let gateway = self.gateways.iter().find(|gateway| gateway.node == NodeId(node)).unwrap();
        within(self.running[&NodeId(at)].add_learner(group, gateway.node, &gateway.address)).await.unwrap();
    }

    /// Repeats commands with an unknown outcome, as a caller with an idempotency key does.
    pub async fn propose(&self, at: u64, command: Command) -> Receipt {
        let group = self.group(at);
        for _ in 0..20 {
            match within(group.propose(command.clone())).await {
                Ok(receipt) => return receipt,
                Err(ProposeError::NoQuorum(_) | ProposeError::Unknown) => {}
                Err(error) => panic!("{error}"),
            }
        }
        panic!("no quorum");
    }

    /// Waits until all gateways have applied `index`, and compares their states.
    pub async fn agree(&self, index: u64) {
        let mut digests = BTreeMap::new();
        for mesh in self.running.values() {
            let group = mesh.group(&GroupId::mesh()).unwrap();
            within(group.applied().wait_for(|applied| *applied >= index)).await.unwrap();
        }
        // Entries without a command may still be applied in between; the indexes differ then.
        for _ in 0..100 {
            digests.clear();
            for (node, mesh) in &self.running {
                let digest = mesh.digest(*node, &GroupId::mesh(), LONG).await.unwrap();
                digests.insert(*node, digest);
            }
            let mut values = digests.values();
            let first = values.next().unwrap();
            if values.all(|digest| digest.applied == first.applied) {
                break;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        let first = digests.values().next().unwrap().clone();
        assert!(digests.values().all(|digest| *digest == first), "{digests:#?}");
    }
}

#[track_caller]
pub fn within<T>(future: impl Future<Output = T>) -> impl Future<Output = T> {
    let caller = Location::caller();
    async move { tokio::time::timeout(LONG, future).await.unwrap_or_else(|_| panic!("timed out at {caller}")) }
}
