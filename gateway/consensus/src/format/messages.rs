//! The bodies of the Raft requests between gateways, and of their responses. Snapshots are sent in
//! [chunks](crate::transport::snapshot_transfer).

use super::records::{Entry, LogId, Vote};
use crate::types::{self, RaftVote, Types};
use openraft::raft::{self, AppendEntriesRequest, AppendError, AppendResult, TransferLeaderError, TransferLeaderRequest};
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
pub struct AppendRequest {
    vote: Vote,
    prev_log_id: Option<LogId>,
    entries: Vec<Entry>,
    leader_commit: Option<LogId>,
}

impl From<AppendEntriesRequest<Types>> for AppendRequest {
    fn from(request: AppendEntriesRequest<Types>) -> Self {
        let AppendEntriesRequest { vote, prev_log_id, entries, leader_commit } = request;
        Self {
            vote: vote.into(),
            prev_log_id: prev_log_id.map(Into::into),
            entries: entries.into_iter().map(Entry::from).collect(),
            leader_commit: leader_commit.map(Into::into),
        }
    }
}

impl TryFrom<AppendRequest> for AppendEntriesRequest<Types> {
    type Error = String;

    fn try_from(request: AppendRequest) -> Result<Self, String> {
        Ok(Self {
            vote: request.vote.into(),
            prev_log_id: request.prev_log_id.map(Into::into),
            entries: request.entries.into_iter().map(Entry::into_raft).collect::<Result<_, _>>()?,
            leader_commit: request.leader_commit.map(Into::into),
        })
    }
}

#[derive(Serialize, Deserialize)]
pub enum AppendResponse {
    /// The log is on disk up to the last entry of the request.
    Success,
    /// The log lacks the request's `prev_log_id`. The leader finds the last common entry by bisection.
    Conflict,
    HigherVote(Vote),
}

impl From<AppendResult<Types>> for AppendResponse {
    fn from(result: AppendResult<Types>) -> Self {
        match result {
            Ok(_) => Self::Success,
            Err(AppendError::Conflict { log_id: _, hint: _ }) => Self::Conflict,
            Err(AppendError::HigherVote(vote)) => Self::HigherVote(vote.into()),
        }
    }
}

impl AppendResponse {
    /// The result for a request with the entries after `previous`, up to `last`.
    pub fn into_result(self, previous: Option<types::LogId>, last: Option<types::LogId>) -> Result<AppendResult<Types>, &'static str> {
        Ok(match self {
            Self::Success => Ok(last),
            Self::Conflict => {
                let log_id = previous.ok_or("the follower reports a conflict before the first log entry")?;
                Err(AppendError::Conflict { log_id, hint: None })
            }
            Self::HigherVote(vote) => Err(AppendError::HigherVote(vote.into())),
        })
    }
}

/// For a vote or a pre-vote.
#[derive(Serialize, Deserialize)]
pub struct VoteRequest {
    vote: Vote,
    last_log_id: Option<LogId>,
    /// The leader of the term before that of `vote` has asked for this election.
    leadership_transfer: bool,
}

impl From<raft::VoteRequest<Types>> for VoteRequest {
    fn from(request: raft::VoteRequest<Types>) -> Self {
        let raft::VoteRequest { vote, last_log_id, leadership_transfer_from } = request;
        Self { vote: vote.into(), last_log_id: last_log_id.map(Into::into), leadership_transfer: leadership_transfer_from.is_some() }
    }
}

impl VoteRequest {
    /// `own_vote` is that of the receiver. A transfer ends the lease of the leader that asked for it, but not that of a later one. A
    /// successor campaigns for the term after its leader's, and a term has one leader, so the term identifies the leader that asked.
    pub fn into_raft(self, own_vote: RaftVote) -> raft::VoteRequest<Types> {
        let vote = RaftVote::from(self.vote);
        let follows_previous_term = own_vote.committed && vote.leader_id.term.checked_sub(1) == Some(own_vote.leader_id.term);
        let leadership_transfer_from = (self.leadership_transfer && follows_previous_term).then_some(own_vote);
        raft::VoteRequest { vote, last_log_id: self.last_log_id.map(Into::into), leadership_transfer_from }
    }
}

#[derive(Serialize, Deserialize)]
pub struct VoteResponse {
    vote: Vote,
    vote_granted: bool,
    last_log_id: Option<LogId>,
}

impl From<raft::VoteResponse<Types>> for VoteResponse {
    fn from(response: raft::VoteResponse<Types>) -> Self {
        let raft::VoteResponse { vote, vote_granted, last_log_id } = response;
        Self { vote: vote.into(), vote_granted, last_log_id: last_log_id.map(Into::into) }
    }
}

impl From<VoteResponse> for raft::VoteResponse<Types> {
    fn from(response: VoteResponse) -> Self {
        Self { vote: response.vote.into(), vote_granted: response.vote_granted, last_log_id: response.last_log_id.map(Into::into) }
    }
}

/// Sent to all voters. The response is a `Result<(), TransferRefusal>`.
#[derive(Serialize, Deserialize)]
pub struct TransferRequest {
    from_leader: Vote,
    to_node_id: u64,
    last_log_id: Option<LogId>,
}

impl From<TransferLeaderRequest<Types>> for TransferRequest {
    fn from(request: TransferLeaderRequest<Types>) -> Self {
        Self {
            from_leader: Vote::from(*request.from_leader()),
            to_node_id: *request.to_node_id(),
            last_log_id: request.last_log_id().copied().map(Into::into),
        }
    }
}

impl From<TransferRequest> for TransferLeaderRequest<Types> {
    fn from(request: TransferRequest) -> Self {
        Self::new(request.from_leader.into(), request.to_node_id, request.last_log_id.map(Into::into))
    }
}

#[derive(Serialize, Deserialize)]
pub enum TransferRefusal {
    VoteChanged { expected: Vote, actual: Vote },
    LogNotFlushed { expected: Option<LogId>, actual: Option<LogId> },
}

impl From<TransferLeaderError<Types>> for TransferRefusal {
    fn from(error: TransferLeaderError<Types>) -> Self {
        match error {
            TransferLeaderError::VoteChanged { expected, actual } => Self::VoteChanged { expected: expected.into(), actual: actual.into() },
            TransferLeaderError::LogNotFlushed { expected, actual } => {
                Self::LogNotFlushed { expected: expected.map(Into::into), actual: actual.map(Into::into) }
            }
        }
    }
}

impl From<TransferRefusal> for TransferLeaderError<Types> {
    fn from(refusal: TransferRefusal) -> Self {
        match refusal {
            TransferRefusal::VoteChanged { expected, actual } => Self::VoteChanged { expected: expected.into(), actual: actual.into() },
            TransferRefusal::LogNotFlushed { expected, actual } => {
                Self::LogNotFlushed { expected: expected.map(Into::into), actual: actual.map(Into::into) }
            }
        }
    }
}
