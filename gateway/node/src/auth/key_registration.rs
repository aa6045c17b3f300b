//! Publishes the public key of this gateway through the log, so that the others accept what it signs.

use spalla_consensus::GroupRef;
use spalla_engine::Command;
use spalla_engine::command::IdentityCommand;
use spalla_shared::id::NodeId;
use std::sync::Arc;
use std::time::Duration;

/// Pause between attempts while the mesh has no quorum.
const RETRY_DELAY: Duration = Duration::from_millis(500);

/// Returns when the log contains the key. `group` is the mesh group.
pub async fn register_signing_key(group: GroupRef, node: NodeId, key: Arc<str>) {
    while !group.state().read().has_signing_key(&key) {
        match group.propose(Command::Identity(IdentityCommand::AddSigningKey { node, key: key.clone() })).await.map(|receipt| receipt.reply)
        {
            Ok(Ok(_)) => return,
            Ok(Err(rejection)) => {
                tracing::error!(reason = %rejection.message, "the signing key of this gateway was rejected: credentials and sessions that it signs are not valid");
                return;
            }
            Err(error) => {
                tracing::debug!(%error, "the signing key is not registered yet");
                tokio::time::sleep(RETRY_DELAY).await;
            }
        }
    }
}
