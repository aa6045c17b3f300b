//! Gateways of the first release that were killed. Their folders are derived from the lone gateway in `tests/baseline/0`: the mesh group
//! gets three members, and log and history end where a kill can leave them.

use super::*;
use futures::executor::block_on;
use rcgen::{BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair};
use spalla_broker::rpc::{Server, Tls};
use spalla_consensus::parts::{
    BasicNode, Change, EntryPayload, LogId, LogStore, MemberSet, RaftEntry, RaftVote, SnapshotStore, decode_meta, encode_entry, index_of,
};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpSocket;

/// The last entry of the baseline. The entries 103, 104, 106, 109, 111 and 112 have audit records.
const LAST: u64 = 114;
/// Leads the group, in the term of the baseline.
const LEADER: u64 = 3;

/// The last entries that the log and the history of the mesh group have, and the last that the gateway knows to be committed.
#[derive(Clone, Copy)]
struct Ends {
    log: u64,
    history: u64,
    committed: u64,
}

const COMPLETE: Ends = Ends { log: LAST, history: LAST, committed: LAST };

struct Gateways {
    root: tempfile::TempDir,
    members: BTreeMap<u64, (SocketAddr, Tls)>,
    _reserved_ports: Vec<TcpSocket>,
}

impl Gateways {
    fn new() -> Self {
        spalla_broker::tls::install_provider();
        let authority_key = KeyPair::generate().unwrap();
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let ca = params.self_signed(&authority_key).unwrap().pem().into_bytes();
        let issuer = Issuer::new(params, authority_key);
        let mut members = BTreeMap::new();
        let mut ports = Vec::new();
        for node in 1..=3 {
            let port = TcpSocket::new_v4().unwrap();
            port.set_reuseaddr(true).unwrap();
            port.bind(([127, 0, 0, 1], 0).into()).unwrap();
            let key = KeyPair::generate().unwrap();
            let mut params = CertificateParams::new(vec!["127.0.0.1".into()]).unwrap();
            params.distinguished_name.push(DnType::CommonName, format!("node-{node}"));
            params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
            let certificate = params.signed_by(&key, &issuer).unwrap().pem().into_bytes();
            let tls = Tls { ca: ca.clone(), certificate, key: key.serialize_pem().into_bytes() };
            members.insert(node, (port.local_addr().unwrap(), tls));
            ports.push(port);
        }
        Self { root: tempfile::tempdir().unwrap(), members, _reserved_ports: ports }
    }

    fn data(&self, node: u64) -> PathBuf {
        self.root.path().join(node.to_string())
    }

    fn write(&self, node: u64, ends: Ends) {
        self.write_with(node, ends, |_| {});
    }

    /// `change` gets each entry of the mesh group.
    fn write_with(&self, node: u64, ends: Ends, change: impl Fn(&mut RaftEntry)) {
        let data = self.data(node);
        copy(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/baseline/0/gateway/data"), &data).unwrap();
        // The snapshot has only one member, and the log is complete without it.
        fs::remove_file(data.join("snapshots/mesh/00000000000000000099.snapshot")).unwrap();
        fs::remove_file(data.join("meta")).unwrap();
        drop(DataFolder::open(&data, NodeId(node)).unwrap());

        let log = Log::open(&data, Failure::new()).unwrap();
        let storage = log.group(&GroupId::mesh());
        let store = LogStore::open(storage.clone()).unwrap();
        let mut entries = store.read_entries(0, LAST + 1, usize::MAX).unwrap();
        let term = store.vote().unwrap().leader_id.term;
        let committed = serde_json::json!({ "leader_id": term, "index": ends.committed });
        entries.retain(|entry| entry.log_id.index <= ends.log);
        for entry in &mut entries {
            if let EntryPayload::Membership(members) = &mut entry.payload {
                let nodes: BTreeMap<_, _> = self.members.iter().map(|(id, (at, _))| (*id, BasicNode::new(at))).collect();
                *members = MemberSet::new(vec![nodes.keys().copied().collect()], nodes).unwrap();
            }
            change(entry);
        }
        let entries = entries.iter().map(|entry| (entry.log_id.index, encode_entry(entry))).collect();
        block_on(storage.write(vec![Change::Append(entries), Change::Put(b"committed", envelope::encode(&committed))])).unwrap();
        block_on(store.store_vote(RaftVote::new_committed(term, LEADER))).unwrap();
        log.close();

        let history = Connection::open(data.join("history.db")).unwrap();
        for change in [
            "UPDATE meta SET applied_index = ?1 WHERE grp = 'mesh'",
            "DELETE FROM audit WHERE grp = 'mesh' AND log_index > ?1",
            "DELETE FROM tasks WHERE grp = 'mesh' AND log_index > ?1",
        ] {
            history.execute(change, [ends.history.cast_signed()]).unwrap();
        }
    }

    /// Converts the folder, and then offers its snapshots as a running gateway does, until the result is dropped.
    fn start(&self, node: u64) -> Result<impl Sized + Send + use<>> {
        let (listen, tls) = &self.members[&node];
        convert_folder(&self.data(node), NodeId(node), || Ok(Network { listen: *listen, tls: tls.clone(), addresses: BTreeMap::new() }))?;
        let runtime = tokio::runtime::Runtime::new()?;
        Ok((runtime.block_on(Server::bind(*listen, tls, Arc::new(SnapshotService(self.data(node)))))?, runtime))
    }

    fn snapshot(&self, node: u64) -> EncodedSnapshot {
        SnapshotStore::open(&self.data(node), &GroupId::mesh()).unwrap().newest().unwrap().unwrap()
    }

    /// The last entry of the snapshot, and the encoded entries that the log has after it.
    fn converted(&self, node: u64) -> (u64, Vec<Vec<u8>>) {
        let index = index_of(&decode_meta(&self.snapshot(node)).unwrap());
        let log = Log::open(&self.data(node), Failure::new()).unwrap();
        let store = LogStore::open(log.group(&GroupId::mesh())).unwrap();
        assert_eq!(store.first(), index + 1);
        assert!(store.vote().unwrap().leader_id.term >= store.last().unwrap().committed_leader_id().term);
        let rest = store.read_entries(index + 1, LAST + 1, usize::MAX).unwrap().iter().map(encode_entry).collect();
        log.close();
        (index, rest)
    }
}

#[test]
fn a_follower_that_was_killed_behind_takes_the_state_of_a_gateway_that_has_come_further() {
    let gateways = Gateways::new();
    gateways.write(LEADER, COMPLETE);
    let _leader = gateways.start(LEADER).unwrap();
    let committed_tail = Ends { log: 110, history: 102, committed: 110 };
    let uncommitted_tail = Ends { log: 110, history: 104, committed: 104 };
    let whole_log = Ends { log: LAST, history: 104, committed: 100 };
    let history_after_log = Ends { log: 104, history: 109, committed: 103 };
    // The second follower stays off: the leader has all that this one knows.
    for ends in [committed_tail, uncommitted_tail, whole_log, history_after_log] {
        gateways.write(1, ends);
        gateways.start(1).unwrap();
        assert!(gateways.snapshot(1) == gateways.snapshot(LEADER));
        assert_eq!(gateways.converted(1), (LAST, Vec::new()));
        fs::remove_dir_all(gateways.data(1)).unwrap();
    }
}

#[test]
fn a_follower_whose_history_has_its_whole_log_needs_no_other_gateway() {
    let gateways = Gateways::new();
    gateways.write(1, Ends { log: 109, history: 109, committed: 103 });
    convert_folder(&gateways.data(1), NodeId(1), || unreachable!("nothing is in doubt")).unwrap();
    assert_eq!(gateways.converted(1), (109, Vec::new()));
}

#[test]
fn gateways_that_were_killed_together_wait_for_each_other_and_keep_their_later_entries() {
    let gateways = Gateways::new();
    gateways.write(1, Ends { log: 111, history: 102, committed: 104 });
    gateways.write(LEADER, Ends { log: LAST, history: 104, committed: 112 });
    gateways.write(2, Ends { log: LAST, history: 109, committed: 111 });
    std::thread::scope(|scope| {
        let gateways = &gateways;
        let start = |node| scope.spawn(move || gateways.start(node).unwrap());
        let early = [1, LEADER].map(start);
        while [1, LEADER].iter().any(|node| std::net::TcpStream::connect(gateways.members[node].0).is_err()) {
            assert!(!early.iter().any(|thread| thread.is_finished()));
            std::thread::sleep(Duration::from_millis(20));
        }
        std::thread::sleep(Duration::from_secs(1));
        assert!(!early.iter().any(|thread| thread.is_finished()), "the third gateway may have come further");
        let _running: Vec<_> = early.into_iter().chain([start(2)]).map(|thread| thread.join().unwrap()).collect();
    });
    let (index, rest) = gateways.converted(2);
    assert_eq!((index, rest.len()), (109, 5));
    assert!([1, LEADER].iter().all(|node| gateways.snapshot(*node) == gateways.snapshot(2)));
    assert_eq!(gateways.converted(LEADER), (109, rest.clone()));
    assert_eq!(gateways.converted(1), (109, rest[..2].to_vec()));
}

#[test]
fn entries_that_a_later_leader_has_replaced_are_dropped() {
    let gateways = Gateways::new();
    for node in [2, LEADER] {
        gateways.write_with(node, Ends { log: 109, history: 109, committed: 104 }, |entry| {
            if entry.log_id.index > 104 {
                let mut leader = *entry.log_id.committed_leader_id();
                leader.term += 1;
                entry.log_id = LogId::new(leader, entry.log_id.index);
            }
        });
    }
    let _running = [2, LEADER].map(|node| gateways.start(node).unwrap());
    gateways.write(1, Ends { log: LAST, history: 104, committed: 104 });
    gateways.start(1).unwrap();
    assert_eq!(gateways.converted(1), (109, Vec::new()));
}

#[test]
fn a_follower_whose_log_replays_differently_is_refused_without_asking_the_others() {
    let gateways = Gateways::new();
    gateways.write(1, Ends { log: LAST, history: 110, committed: LAST });
    let history = Connection::open(gateways.data(1).join("history.db")).unwrap();
    history.execute("UPDATE audit SET action = 'access.denied' WHERE action = 'access.granted'", []).unwrap();
    drop(history);
    let error = convert_folder(&gateways.data(1), NodeId(1), || unreachable!("its own data is wrong")).unwrap_err();
    assert!(error.to_string().contains("access.denied"), "{error}");
}
