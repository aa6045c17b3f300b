//! Invitations and joining: an operator creates an invitation, and whoever has its token can add one gateway. The token is shown once and
//! never stored; the mesh keeps its hash.
//!
//! ```text
//! spalla mesh join (`init::join`) -> POST /mesh/join -> MemberCommand::Join (log) -> node id, configuration
//! new gateway starts -> wiped-disk check (`spalla_consensus`): the mesh has no record of it
//! leaders (`super::reconcile`) -> AddLearner -> it has caught up -> SetVoters
//! ```

use super::{Members, MembershipError};
use crate::config::Timing;
use serde::{Deserialize, Serialize};
use spalla_api::ErrorCode;
use spalla_api::mesh::members::JoinRequest;
use spalla_api::mesh::spares::SurvivalChange;
use spalla_engine::command::MemberCommand;
use spalla_engine::mesh::roster::INVITATION_MAX_MS;
use spalla_engine::state::roster::VotingPolicy;
use spalla_engine::{Accepted, Command};
use spalla_service::random_secret::{hash_secret, new_secret};
use spalla_shared::id::{Actor, NodeId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::topic::{NAME_RULE, is_name};
use std::sync::Arc;
use std::time::Duration;

/// Default validity of an invitation: time for an operator to set up the new machine.
const INVITATION_VALIDITY_MS: u64 = 3_600_000;
/// A token has 64 characters; much longer ones are rejected unread.
const TOKEN_LEN_MAX: usize = 128;
/// Time for a new invitation to be replicated to all gateways.
const REPLICATION_TIMEOUT: Duration = Duration::from_millis(500);

#[derive(Clone, Debug, Serialize)]
pub struct Invitation {
    /// Returned only once, by this call.
    pub token: String,
    pub until: Timestamp,
}

/// The configuration of a new gateway, without its certificate.
#[derive(Clone, Serialize, Deserialize)]
pub struct JoinResponse {
    pub node: NodeId,
    pub organisation: String,
    pub mesh: String,
    pub timing: Timing,
    /// All gateways, the new one included.
    pub gateways: Vec<crate::config::Gateway>,
    pub cloud_url: Option<String>,
    /// As the other gateways of its site report it.
    #[serde(default)]
    pub site_address: Option<std::net::Ipv4Addr>,
    #[serde(default)]
    pub survival: Vec<SurvivalChange>,
    /// The hash of the first operator's code, until the mesh has an account. Their link may lead to any gateway of a pair.
    #[serde(default)]
    pub setup_code: Option<String>,
}

impl Members {
    /// Creates an invitation that is valid for `valid`, by default one hour.
    pub async fn invite(
        &self,
        site: Option<SiteId>,
        voting: VotingPolicy,
        valid: Option<Duration>,
        by: Actor,
    ) -> Result<Invitation, MembershipError> {
        let valid_ms = valid.map_or(INVITATION_VALIDITY_MS, |valid| u64::try_from(valid.as_millis()).unwrap_or(u64::MAX));
        if valid_ms == 0 || valid_ms > INVITATION_MAX_MS {
            return Err(MembershipError::new(
                ErrorCode::Invalid,
                "the validity of an invitation must be between one second and seven days",
            ));
        }
        if let Some(site) = &site {
            check_site(site)?;
        }
        let token = new_secret("");
        // Uses the group's time: the leader's clock may be ahead of this one, and an invitation with the longest validity must not be
        // rejected for that.
        let until = Timestamp(self.group.now().millis().saturating_add(i64::try_from(valid_ms).unwrap_or(i64::MAX)));
        let command = MemberCommand::Invite { token: hash_secret(&token).into(), site, voting, until, by };
        self.group.propose(Command::Member(command)).await?.reply?;
        Ok(Invitation { token, until })
    }

    /// Adds a gateway and returns its configuration with the next node id. The token authorises the request.
    pub async fn join(&self, token: &str, request: &JoinRequest) -> Result<JoinResponse, MembershipError> {
        if token.len() > TOKEN_LEN_MAX {
            return Err(MembershipError::new(ErrorCode::Forbidden, "the invitation token is invalid: it is too long"));
        }
        // Requests without a valid token must not reach the log. A follower receives a new invitation a moment after the leader.
        let token: Arc<str> = hash_secret(token).into();
        let mut applied = self.group.applied();
        let replicated = applied.wait_for(|_| self.group.state().read().membership().invitations.contains_key(&token));
        if !tokio::time::timeout(REPLICATION_TIMEOUT, replicated).await.is_ok_and(|result| result.is_ok()) {
            return Err(MembershipError::new(
                ErrorCode::Forbidden,
                "the invitation token is not valid: it was used, it has expired, or it belongs to another mesh; \
                 create a new one with `spalla mesh invite`",
            ));
        }
        let site = SiteId::new(&request.site);
        check_site(&site)?;
        let mesh_ca = std::fs::read_to_string(&self.config.peers.ca).map_err(|error| self.read_error("peers.ca", &error))?;
        if mesh_ca.trim() != request.ca.trim() {
            return Err(MembershipError::new(
                ErrorCode::Conflict,
                "the certificate authority is not the one of this mesh; use the folder `mesh-ca` that `spalla init` created for it, in the \
                 copy that `spalla mesh rotate` changed last. If a rotation was interrupted, finish it first",
            ));
        }
        let layout = self.read_layout(&self.status().await);
        let command = MemberCommand::Join { token, site: site.clone(), address: request.address.as_str().into() };
        let Accepted::Member { node } = self.group.propose(Command::Member(command)).await?.reply? else {
            return Err(MembershipError::new(ErrorCode::Failed, "the mesh did not assign a node id"));
        };
        let members = self.group.state().read().membership().members.clone();
        let gateway = |(node, member): (NodeId, spalla_engine::state::roster::Member)| crate::config::Gateway {
            node,
            site: member.site,
            address: member.address.to_string(),
        };
        Ok(JoinResponse {
            node,
            organisation: self.config.organisation.clone(),
            mesh: self.config.mesh.clone(),
            timing: self.config.peers.timing,
            gateways: members.into_iter().map(gateway).collect(),
            cloud_url: self.config.cloud.as_ref().map(|cloud| cloud.url.clone()),
            site_address: layout.addresses.get(&site).and_then(|ip| ip.parse().ok()),
            survival: layout.changes_with(node, &site),
            setup_code: self.config.api.setup_code.clone().filter(|_| !self.group.state().read().has_any_account()),
        })
    }

    fn read_error(&self, name: &str, error: &std::io::Error) -> MembershipError {
        MembershipError::new(ErrorCode::Failed, format!("cannot read {name} of gateway {}: {error}", self.node()))
    }
}

/// Checked here and not in `apply`: existing log entries must keep their meaning.
fn check_site(site: &SiteId) -> Result<(), MembershipError> {
    if is_name(site.as_str()) {
        return Ok(());
    }
    Err(MembershipError::new(ErrorCode::Invalid, format!("`{site}` is not a valid site name; {NAME_RULE}")))
}
