//! Each record and message has the bytes that release 0.3.0 writes, and these bytes mean the same to this build.

use super::messages::{AppendRequest, AppendResponse, TransferRefusal, TransferRequest, VoteRequest, VoteResponse};
use super::records::{self, decode_entry, decode_meta, encode_entry, encode_snapshot};
use crate::span::SpanContext;
use crate::storage::EncodedSnapshot;
use crate::types::{LogId, Membership, Proposal, RaftEntry, RaftVote, RawBytes, SnapshotMeta, Types};
use openraft::raft::{self, AppendEntriesRequest, AppendError, AppendResult, ConflictHint, TransferLeaderError, TransferLeaderRequest};
use openraft::{BasicNode, EntryPayload};
use serde::Serialize;
use serde::de::DeserializeOwned;
use spalla_shared::envelope;
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

/// Asserts that `value` has the recorded bytes, and returns what they are decoded to.
#[track_caller]
pub fn as_recorded<T: Serialize + DeserializeOwned>(name: &str, value: T) -> T {
    assert_eq!(envelope::encode(&value), recorded(name), "{name}");
    envelope::decode(&recorded(name)).unwrap()
}

fn recorded(name: &str) -> Vec<u8> {
    let mut lines = include_str!("release-0.3.0.txt").lines().filter_map(|line| line.split_once(' '));
    let (_, digits) = lines.find(|(found, _)| *found == name).unwrap();
    (0..digits.len()).step_by(2).map(|at| u8::from_str_radix(&digits[at..at + 2], 16).unwrap()).collect()
}

fn id(index: u64) -> LogId {
    LogId::new_term_index(7, index)
}

pub fn leader() -> RaftVote {
    RaftVote::new_committed(7, 2)
}

fn candidate() -> RaftVote {
    RaftVote::new(8, 3)
}

fn members() -> openraft::Membership<u64, BasicNode> {
    let nodes: BTreeMap<u64, BasicNode> = (1..=4).map(|node| (node, BasicNode::new(format!("gw{node}:7000")))).collect();
    openraft::Membership::new(vec![BTreeSet::from([1, 2]), BTreeSet::from([2, 3])], nodes).unwrap()
}

fn entries() -> Vec<RaftEntry> {
    let command = |span| EntryPayload::Normal(Proposal { at: Timestamp(1_800_000_000_000), command: RawBytes("command".into()), span });
    let span = SpanContext { trace: [1, u64::MAX], span: 2, depth: 3 };
    let payloads = [EntryPayload::Blank, command(None), command(Some(span)), EntryPayload::Membership(members())];
    payloads.into_iter().zip(301..).map(|(payload, index)| RaftEntry { log_id: id(index), payload }).collect()
}

#[test]
fn stored_records_have_the_released_bytes() {
    for (name, vote) in [("vote-of-leader", leader()), ("vote-of-candidate", candidate())] {
        assert_eq!(RaftVote::from(as_recorded(name, records::Vote::from(vote))), vote);
    }
    assert_eq!(LogId::from(as_recorded("log-id", records::LogId::from(id(300)))), id(300));
    for (name, entry) in ["entry-blank", "entry-command", "entry-traced-command", "entry-membership"].into_iter().zip(entries()) {
        assert_eq!(encode_entry(&entry), recorded(name), "{name}");
        assert_eq!(decode_entry(&recorded(name)), Ok(entry));
    }
    let meta = SnapshotMeta { last_log_id: Some(id(305)), last_membership: Membership::new(Some(id(304)), members()) };
    for (name, meta) in [("snapshot-header", meta), ("snapshot-header-empty", SnapshotMeta::default())] {
        let snapshot = EncodedSnapshot::new(&recorded(name), b"state");
        assert_eq!(encode_snapshot(&meta, b"state"), snapshot, "{name}");
        assert_eq!(decode_meta(&snapshot), Ok(meta));
    }
}

#[test]
fn appends_have_the_released_bytes() {
    let full =
        AppendEntriesRequest::<Types> { vote: leader(), prev_log_id: Some(id(300)), entries: entries(), leader_commit: Some(id(299)) };
    let empty = AppendEntriesRequest::<Types> { vote: leader(), prev_log_id: None, entries: Vec::new(), leader_commit: None };
    for (name, sent) in [("append", full), ("append-empty", empty)] {
        let fields = |request: AppendEntriesRequest<Types>| (request.vote, request.prev_log_id, request.entries, request.leader_commit);
        let received = as_recorded(name, AppendRequest::from(sent.clone()));
        assert_eq!(fields(received.try_into().unwrap()), fields(sent));
    }

    let receive = |name, sent: AppendResult<Types>| as_recorded(name, AppendResponse::from(sent)).into_result(Some(id(300)), Some(id(304)));
    assert_eq!(receive("append-success", Ok(Some(id(304)))), Ok(Ok(Some(id(304)))));
    let higher = Err(AppendError::HigherVote(candidate()));
    assert_eq!(receive("append-higher-vote", higher.clone()), Ok(higher));
    let conflict = |hint| Err(AppendError::Conflict { log_id: id(300), hint });
    assert_eq!(receive("append-conflict", conflict(Some(ConflictHint::new(vec![id(1)])))), Ok(conflict(None)));
    assert!(AppendResponse::Conflict.into_result(None, Some(id(0))).is_err());
}

#[test]
fn elections_have_the_released_bytes() {
    let ordinary = raft::VoteRequest::<Types>::new(candidate(), None);
    let transferred =
        raft::VoteRequest::<Types> { vote: candidate(), last_log_id: Some(id(300)), leadership_transfer_from: Some(leader()) };
    for (name, sent) in [("vote-request", ordinary), ("vote-request-after-transfer", transferred)] {
        assert_eq!(as_recorded(name, VoteRequest::from(sent.clone())).into_raft(leader()), sent);
    }
    let granted = raft::VoteResponse::<Types>::new(candidate(), Some(id(300)), true);
    let refused = raft::VoteResponse::<Types>::new(leader(), None, false);
    for (name, sent) in [("vote-granted", granted), ("vote-refused", refused)] {
        assert_eq!(raft::VoteResponse::<Types>::from(as_recorded(name, VoteResponse::from(sent.clone()))), sent);
    }
}

#[test]
fn transfers_of_leadership_have_the_released_bytes() {
    let sent = TransferLeaderRequest::<Types>::new(leader(), 3, Some(id(300)));
    assert_eq!(TransferLeaderRequest::<Types>::from(as_recorded("transfer", TransferRequest::from(sent.clone()))), sent);
    for (name, sent) in [
        ("transfer-accepted", Ok(())),
        ("transfer-vote-changed", Err(TransferLeaderError::<Types>::VoteChanged { expected: leader(), actual: candidate() })),
        ("transfer-log-not-flushed", Err(TransferLeaderError::LogNotFlushed { expected: Some(id(300)), actual: None })),
    ] {
        assert_eq!(as_recorded(name, sent.clone().map_err(TransferRefusal::from)).map_err(TransferLeaderError::<Types>::from), sent);
    }
}

#[test]
fn a_transfer_ends_the_lease_of_no_other_leader_than_the_one_that_asked_for_it() {
    for own_vote in [RaftVote::new_committed(6, 1), RaftVote::new_committed(8, 1), RaftVote::new(7, 2)] {
        let request: VoteRequest = envelope::decode(&recorded("vote-request-after-transfer")).unwrap();
        assert_eq!(request.into_raft(own_vote).leadership_transfer_from, None, "{own_vote}");
    }
}
