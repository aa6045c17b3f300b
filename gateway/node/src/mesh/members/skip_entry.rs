//! Passes an operator's request to skip a log entry to the leader of the halted group. That group may be the mesh group, so nothing here
//! needs a commit.

use super::{CHANGE_TIMEOUT, Members, MembershipError};
use serde::{Deserialize, Serialize};
use spalla_api::ErrorCode;
use spalla_broker::rpc::Request;
use spalla_consensus::SkipRequest;
use spalla_shared::id::{Actor, GroupId};
use std::sync::Arc;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SkipEntryRequest {
    pub group: GroupId,
    pub index: u64,
    pub reason: Arc<str>,
    /// Also if a gateway of the group does not respond.
    pub force: bool,
    pub by: Actor,
}

impl Request for SkipEntryRequest {
    const METHOD: &'static str = "member.skip-entry";
    type Response = Result<(), MembershipError>;
}

impl Members {
    pub async fn skip_entry(&self, request: &SkipEntryRequest) -> Result<(), MembershipError> {
        let group = self.mesh()?.group(&request.group).ok_or_else(|| {
            MembershipError::new(
                ErrorCode::NotFound,
                format!("group `{}` has no replica at this gateway; ask a gateway of that site", request.group),
            )
        })?;
        let result = match group.freshness().leader {
            Some(leader) if leader != self.node() => {
                let response = self.call(leader, request, CHANGE_TIMEOUT).await;
                response.unwrap_or_else(|error| {
                    Err(MembershipError::new(ErrorCode::UnknownOutcome, format!("the leader did not respond: {error}")))
                })
            }
            _ => self.skip_entry_here(request).await,
        };
        result.map_err(|error| error.without_leader("cannot skip the entry: the group has no leader; check `spalla mesh status`"))
    }

    pub(super) async fn skip_entry_here(&self, request: &SkipEntryRequest) -> Result<(), MembershipError> {
        let SkipEntryRequest { group, index, reason, force, by } = request.clone();
        Ok(self.mesh()?.skip_entry(&group, SkipRequest { index, reason, force, by }).await?)
    }
}
