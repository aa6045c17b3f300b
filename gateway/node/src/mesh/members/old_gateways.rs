//! A gateway shares a mesh with the previous release only. One that runs an older release counts as missing until it is upgraded.
//!
//! This gateway keeps running, because one forgotten machine that is switched on again must not stop the doors of all other buildings.

use super::Members;
use super::status::GetNodeStatus;
use crate::declare::supported_semantics;
use crate::legacy;
use futures::future::join_all;
use serde::{Deserialize, Serialize};
use spalla_broker::rpc::{self, Request};
use spalla_shared::id::NodeId;
use std::collections::BTreeSet;
use std::time::Duration;

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
const PROBE_TIMEOUT: Duration = Duration::from_millis(1_500);

#[derive(Serialize, Deserialize)]
struct GetBuild;

/// The part of a gateway's status that every release sends.
#[derive(Serialize, Deserialize)]
struct Build {
    version: String,
    semantics: u32,
}

impl Request for GetBuild {
    const METHOD: &'static str = GetNodeStatus::METHOD;
    type Response = Build;
}

impl Members {
    /// Ends when the mesh uses semantics that no old gateway supports: such a gateway stops by itself.
    pub(super) async fn refuse_old_gateways(self) {
        let mut accepted = BTreeSet::from([self.node()]);
        let mut seen = BTreeSet::new();
        while legacy::may_have_old_gateway(&self.group.state().read()) {
            seen.extend(self.group.members().into_iter().map(|member| member.node));
            let checks = seen.difference(&accepted).map(async |node| self.check_build(*node).await.then_some(*node));
            let passed = join_all(checks).await;
            accepted.extend(passed.into_iter().flatten());
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
        if let Some(mesh) = self.mesh.upgrade() {
            seen.into_iter().for_each(|node| _ = mesh.set_refusal(node, None));
        }
    }

    /// Returns whether the gateway has reported a build that is new enough. One that does not respond stays refused or not, as it was.
    async fn check_build(&self, node: NodeId) -> bool {
        let Some(mesh) = self.mesh.upgrade() else { return false };
        let Ok(build) = rpc::send(&GetBuild, |method, body| mesh.probe(node, method, body, PROBE_TIMEOUT)).await else { return false };
        if !legacy::is_too_old(build.semantics, supported_semantics::supported()) {
            if mesh.set_refusal(node, None) {
                tracing::info!(gateway = %node, "the gateway was upgraded, and is accepted again");
            }
            return true;
        }
        let reason = format!(
            "gateway {} refuses to work with gateway {node}: that runs Spalla {}, and version {} shares a mesh only with the release before \
             it. Stop all older gateways, upgrade them, and start them again; or remove them with `spalla mesh remove`",
            self.node(),
            build.version,
            env!("CARGO_PKG_VERSION"),
        );
        if mesh.set_refusal(node, Some(reason.clone())) {
            tracing::error!("{reason}");
        }
        false
    }
}
