//! Requests between gateways about membership. What an operator requests of any gateway is carried out by the leader of the mesh group, and
//! repeated until a leader accepts it.

use super::cloud::SetCloudLogin;
use super::demotion::DemoteRequest;
use super::remove::{Drain, RemoveRequest};
use super::restart::RestartRequest;
use super::site_address::SetSiteAddress;
use super::site_quorum::FindDependentSite;
use super::skip_entry::SkipEntryRequest;
use super::status::{GetHistory, GetNodeStatus, ListMembers};
use super::transfer::TransferRequest;
use super::{CHANGE_TIMEOUT, CHECK_INTERVAL, Members, MembershipError};
use async_trait::async_trait;
use bytes::Bytes;
use spalla_api::ErrorCode;
use spalla_broker::rpc::{self, Request, RpcError, Service};
use spalla_consensus::Leadership;
use spalla_shared::id::NodeId;
use std::time::Duration;
use tokio::time::Instant;

pub const PREFIX: &str = "member.";

/// Time to wait for a connection to the leader. A reachable leader is connected already, or responds at once.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(250);
/// Time without a leader after which an operator's request fails. A normal election takes about a second. Together with the time until the
/// loss of the old leader is noticed, and the response to the caller, this stays within the three seconds in which a gateway must report
/// that there is no quorum.
const LEADERLESS_MAX: Duration = Duration::from_millis(2_400);

/// Handles the requests of other gateways.
pub struct MembershipService(pub Members);

#[async_trait]
impl Service for MembershipService {
    async fn call(&self, _peer: NodeId, method: &str, body: Bytes) -> Result<Bytes, RpcError> {
        let members = &self.0;
        match method {
            GetNodeStatus::METHOD => rpc::respond(&body, async |GetNodeStatus| Ok(members.node_status().await)).await,
            ListMembers::METHOD => rpc::respond(&body, async |ListMembers| Ok(members.group.members())).await,
            GetHistory::METHOD => rpc::respond(&body, async |GetHistory| Ok(members.own_history().await)).await,
            FindDependentSite::METHOD => rpc::respond(&body, async |FindDependentSite| Ok(members.dependent_site().await)).await,
            Drain::METHOD => rpc::respond(&body, async |Drain| Ok(members.drain().await)).await,
            DemoteRequest::METHOD => rpc::respond(&body, async |request: DemoteRequest| Ok(members.demote_here(request).await)).await,
            SetSiteAddress::METHOD => rpc::respond(&body, async |SetSiteAddress(ip)| Ok(members.set_site_address_here(ip).await)).await,
            // Handled only by the leader itself: forwarding could send the caller in circles.
            RemoveRequest::METHOD => {
                let remove = async |request: RemoveRequest| Ok(members.as_leader(async || members.remove_here(&request).await).await);
                rpc::respond(&body, remove).await
            }
            TransferRequest::METHOD => {
                let transfer = async |TransferRequest(to)| Ok(members.as_leader(async || members.transfer_here(to).await).await);
                rpc::respond(&body, transfer).await
            }
            SetCloudLogin::METHOD => rpc::respond(&body, async |SetCloudLogin(login)| Ok(members.set_cloud_login(login).await)).await,
            RestartRequest::METHOD => {
                let allow = async |RestartRequest(node)| Ok(members.as_leader(async || members.allow_restart_here(node).await).await);
                rpc::respond(&body, allow).await
            }
            SkipEntryRequest::METHOD => {
                rpc::respond(&body, async |request: SkipEntryRequest| Ok(members.skip_entry_here(&request).await)).await
            }
            other => Err(RpcError::Rejected(format!("no method `{other}`"))),
        }
    }
}

/// Where the leader is that an operator's request must be sent to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LeaderLocation {
    Local,
    Remote(NodeId),
    Unknown,
}

impl Members {
    /// Carries out an operator's request at the leader, wherever it is: `here`, or with a call. Fails with `not-leader` if no
    /// leader accepts the request in time.
    pub(super) async fn at_leader<R, T, F>(&self, request: &R, here: impl Fn() -> F) -> Result<T, MembershipError>
    where
        R: Request<Response = Result<T, MembershipError>>,
        F: Future<Output = Result<T, MembershipError>>,
    {
        let mut retry_budget = RetryBudget::new(Instant::now());
        loop {
            let leader = self.locate_leader().await;
            let result = match leader {
                LeaderLocation::Local => here().await,
                LeaderLocation::Remote(node) => self.call_leader(node, request).await,
                LeaderLocation::Unknown => Err(MembershipError::not_leader()),
            };
            let is_repeatable = result.as_ref().is_err_and(MembershipError::is_not_leader) && !self.is_evicted();
            if !is_repeatable || !retry_budget.allows(Instant::now(), leader != LeaderLocation::Unknown) {
                return result;
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }

    async fn as_leader<T>(&self, operation: impl AsyncFnOnce() -> Result<T, MembershipError>) -> Result<T, MembershipError> {
        if self.leadership().is_self { operation().await } else { Err(MembershipError::not_leader()) }
    }

    /// A leader without recent contact, or that cannot be reached, counts as unknown.
    async fn locate_leader(&self) -> LeaderLocation {
        match self.leadership() {
            Leadership { is_self: true, .. } => LeaderLocation::Local,
            Leadership { leader: Some(leader), .. } if leader != self.node() && !self.group.freshness().stale => {
                if self.can_reach(leader).await { LeaderLocation::Remote(leader) } else { LeaderLocation::Unknown }
            }
            _ => LeaderLocation::Unknown,
        }
    }

    pub(super) async fn can_reach(&self, node: NodeId) -> bool {
        match self.mesh.upgrade() {
            Some(mesh) => mesh.can_reach(node, CONNECT_TIMEOUT).await,
            None => false,
        }
    }

    /// Requests that were certainly not carried out may be repeated at the next leader.
    async fn call_leader<T, R>(&self, leader: NodeId, request: &R) -> Result<T, MembershipError>
    where
        R: Request<Response = Result<T, MembershipError>>,
    {
        match self.call(leader, request, CHANGE_TIMEOUT).await {
            Ok(response) => response,
            Err(RpcError::Unreachable | RpcError::Rejected(_)) => Err(MembershipError::not_leader()),
            Err(error) => Err(MembershipError::new(
                ErrorCode::UnknownOutcome,
                format!("the outcome is unknown, because the leader did not respond: {error}; check `spalla mesh status` before you retry"),
            )),
        }
    }

    pub(super) async fn call<R: Request>(&self, node: NodeId, request: &R, timeout: Duration) -> Result<R::Response, RpcError> {
        let mesh = self.mesh.upgrade().ok_or(RpcError::Unreachable)?;
        rpc::send(request, |method, body| mesh.call(node, method, body, timeout)).await
    }
}

/// How long one request is repeated.
struct RetryBudget {
    deadline: Instant,
    /// When there was a leader last; at first, the time of the request.
    last_leader_at: Instant,
}

impl RetryBudget {
    fn new(now: Instant) -> Self {
        Self { deadline: now + CHANGE_TIMEOUT, last_leader_at: now }
    }

    /// Whether another attempt is allowed. `has_leader`: there is a leader, which could not accept the request.
    fn allows(&mut self, now: Instant, has_leader: bool) -> bool {
        if has_leader {
            self.last_leader_at = now;
        }
        now < self.deadline && now.duration_since(self.last_leader_at) < LEADERLESS_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Milliseconds until the budget is spent, if there is a leader for the first `led_ms`.
    fn budget_ms(led_ms: u64) -> u64 {
        let start = Instant::now();
        let mut budget = RetryBudget::new(start);
        let mut attempts = (0..).step_by(50).map(Duration::from_millis);
        let last = attempts.find(|at| !budget.allows(start + *at, *at < Duration::from_millis(led_ms)));
        last.map_or(0, |at| u64::try_from(at.as_millis()).expect("some seconds"))
    }

    #[test]
    fn requests_wait_briefly_for_a_leader_and_longer_for_its_work() {
        assert_eq!(budget_ms(0), 2_400, "no leader");
        assert_eq!(budget_ms(5_000), 4_950 + 2_400, "the leader fails while it works");
        assert_eq!(budget_ms(60_000), 15_000, "the work never completes");
    }
}
