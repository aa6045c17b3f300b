//! Gives the login at a control plane to all gateways of the mesh, so that only one of them has to claim it.

use super::{Members, MembershipError, REQUEST_TIMEOUT};
use crate::config::Config;
use futures::future::join_all;
use serde::{Deserialize, Serialize};
use spalla_api::ErrorCode;
use spalla_api::mesh::members::SharedCloudLogin;
use spalla_broker::blocking;
use spalla_broker::rpc::Request;
use spalla_shared::cloud_messages::MeshLogin;
use spalla_shared::id::{NodeId, SiteId};

/// The response tells whether the gateway has to restart to use it.
#[derive(Serialize, Deserialize)]
pub(super) struct SetCloudLogin(pub MeshLogin);

impl Request for SetCloudLogin {
    const METHOD: &'static str = "member.cloud-login";
    type Response = Result<bool, String>;
}

impl Members {
    /// Reads the login from the files of this gateway, which may have been changed since its start, and sends it to the others.
    pub async fn share_cloud_login(&self) -> Result<Vec<SharedCloudLogin>, MembershipError> {
        let failed = |message: String| MembershipError::new(ErrorCode::Failed, message);
        let config = Config::read_with_environment(&self.config.file).map_err(|error| failed(error.to_string()))?;
        let login = config.cloud.as_ref().map(crate::uplink::login_file::read).transpose().map_err(failed)?.flatten();
        let missing = "this gateway has no login at a control plane; use `spalla cloud claim` first";
        let login = login.ok_or_else(|| MembershipError::new(ErrorCode::Conflict, missing))?;
        let members = self.group.state().read().membership().members.clone();
        let others = members.into_iter().filter(|(node, _)| *node != self.node());
        let send = async |(node, site): (NodeId, SiteId)| {
            let (is_new, error) = match self.call(node, &SetCloudLogin(login.clone()), REQUEST_TIMEOUT).await {
                Ok(Ok(is_new)) => (is_new, None),
                Ok(Err(error)) => (false, Some(error)),
                Err(error) => (false, Some(error.to_string())),
            };
            SharedCloudLogin { node, site, is_new, error }
        };
        Ok(join_all(others.map(|(node, member)| send((node, member.site)))).await)
    }

    pub(super) async fn set_cloud_login(&self, login: MeshLogin) -> Result<bool, String> {
        let file = self.config.file.clone();
        let written =
            blocking::spawn(move || crate::uplink::login_file::write(&login, &file)).await.map_err(|error| error.to_string())??;
        if !written.is_empty() {
            tracing::info!("this gateway has a login at a control plane now, and uses it from its next start on");
        }
        Ok(!written.is_empty())
    }
}
