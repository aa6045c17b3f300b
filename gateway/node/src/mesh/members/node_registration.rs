//! Registers the start of a gateway in the log: the site it serves, its new boot number, and the semantics version that its build
//! supports. The last gateway of a mesh to be upgraded thereby enables a new version for all.

use crate::config::Config;
use spalla_consensus::GroupRef;
use spalla_engine::command::CallsCommand;
use spalla_engine::core::semantics;
use spalla_engine::{Command, State};
use std::sync::Arc;
use std::time::Duration;

/// Pause between attempts, so that a group without quorum is not flooded with proposals.
const RETRY_DELAY: Duration = Duration::from_millis(500);

/// Records the start number `boot` of this gateway, with the base URL of its API if that accepts remote connections.
pub(super) fn node_up(config: &Config, boot: u64) -> Command {
    // With `url`, a proxy makes a gateway on loopback reachable.
    let is_reachable = config.api.url.is_some() || !config.api.listen.ip().is_loopback();
    let api = is_reachable.then(|| config.public_url().into());
    Command::NodeUp { node: config.node, site: config.site.clone(), boot, version: env!("CARGO_PKG_VERSION").into(), api }
}

/// Proposes `NodeUp` until the local state contains this boot, which device effects wait for, then reports the supported semantics
/// version.
pub async fn register_node(group: GroupRef, mesh: GroupRef, config: Arc<Config>, boot: u64) {
    let (node, supported) = (group.node(), crate::declare::supported_semantics::supported());
    let mut applied = group.applied();
    loop {
        applied.borrow_and_update();
        let command = {
            let state = group.state().read();
            if state.started_gateway(&node).is_none_or(|entry| entry.boot < boot) {
                node_up(&config, boot)
            } else if state.reported_semantics(node) != Some(supported) {
                Command::ReportSemantics { node, semantics: supported }
            } else {
                break;
            }
        };
        match group.propose(command).await {
            Ok(receipt) => {
                if let Err(rejection) = receipt.reply {
                    tracing::warn!(group = %group.id(), code = %rejection.code, reason = %rejection.message, "node registration was rejected");
                    tokio::time::sleep(RETRY_DELAY).await;
                }
                // A follower applies the entry slightly later than the leader.
                let _ = tokio::time::timeout(RETRY_DELAY, applied.wait_for(|applied| *applied >= receipt.index)).await;
            }
            Err(error) => {
                tracing::debug!(group = %group.id(), %error, "node registration is not committed yet");
                tokio::time::sleep(RETRY_DELAY).await;
            }
        }
    }
    enable_semantics(&group, &mesh, supported).await;
    set_call_seed(&group).await;
}

/// Gives the group the random text that makes the keys of its calls differ from those of every other mesh.
async fn set_call_seed(group: &GroupRef) {
    let is_missing = |state: &State| !state.has_call_seed();
    let command = Command::Calls(CallsCommand::SetSeed { seed: format!("{:032x}", rand::random::<u128>()).into() });
    while is_missing(&group.state().read()) {
        if group.propose(command.clone()).await.is_ok_and(|receipt| receipt.reply.is_ok()) {
            return;
        }
        tokio::time::sleep(RETRY_DELAY).await;
    }
}

/// Enables the version as soon as every gateway of the mesh supports it. A site group follows the mesh: any gateway can join the group, and
/// one that does not support the semantics in force could not apply its log. It does not wait for a gateway that has joined
/// later, and has not started.
async fn enable_semantics(group: &GroupRef, mesh: &GroupRef, supported: u32) {
    let (mut applied, mut mesh_applied) = (group.applied(), mesh.applied());
    let mut reported = None;
    while group.state().read().semantics < supported {
        applied.borrow_and_update();
        mesh_applied.borrow_and_update();
        let version = if group.id() == mesh.id() { supported } else { supported.min(mesh.state().read().semantics) };
        let blocking = semantics::unsupported_by(&group.state().read(), version);
        if let Some(gateway) = blocking.filter(|gateway| *gateway != group.node() && reported != blocking) {
            tracing::info!(group = %group.id(), semantics = version, %gateway, "semantics version not enabled yet; that gateway must be started or upgraded first");
            reported = blocking;
        }
        let is_next = group.state().read().semantics < version;
        if blocking.is_some() || !is_next {
            tokio::select! {
                changed = applied.changed() => if changed.is_err() { return },
                changed = mesh_applied.changed() => if changed.is_err() { return },
            }
            continue;
        }
        match group.propose(Command::EnableSemantics { version }).await {
            // A follower applies the entry slightly later than the leader.
            Ok(receipt) => drop(tokio::time::timeout(RETRY_DELAY, applied.wait_for(|applied| *applied >= receipt.index)).await),
            Err(error) => {
                tracing::debug!(group = %group.id(), %error, "enabling the semantics version is not committed yet");
                tokio::time::sleep(RETRY_DELAY).await;
            }
        }
    }
}
