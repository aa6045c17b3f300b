//! Deploys the flows of the library that the pages depend on, so that a new or upgraded mesh has them without any step.

use spalla_broker::blocking;
use spalla_consensus::{GroupRef, ProposeError};
use spalla_engine::declare::deploy::STALE;
use spalla_engine::declare::validation;
use spalla_engine::{Command, Rejection, State};
use spalla_library as library;
use spalla_shared::id::Actor;
use std::time::Duration;

/// Pause after a proposal that found no quorum.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// `group`: the mesh group. Runs until the mesh lacks none. Only the leader proposes them: each proposal is large, and goes to all gateways.
pub async fn deploy_default_flows(group: GroupRef) {
    // Every log starts with the first semantics version.
    if !wait_for_semantics(&group).await {
        return;
    }
    let mut leadership = group.leadership();
    while leadership.wait_for(|leadership| leadership.is_self).await.is_ok() {
        // Compiling takes too long for a thread of the runtime.
        let state = group.state().read().snapshot();
        let command = match blocking::spawn(move || deployment(&state)).await {
            Ok(None) | Err(_) => return,
            Ok(Some(Ok(command))) => command,
            Ok(Some(Err(problem))) => return tracing::warn!(%problem, "cannot deploy the default flows; see `spalla library list`"),
        };
        match group.propose(command).await.map(|receipt| receipt.reply) {
            Ok(Ok(_)) => tracing::info!("default flows of the library deployed"),
            Ok(Err(rejection)) if &*rejection.code == STALE => {}
            Ok(Err(problem)) if &*problem.code != "unsupported" => return tracing::warn!(%problem, "cannot deploy the default flows"),
            Err(ProposeError::Stopping | ProposeError::Halted(_) | ProposeError::TooLarge { .. }) => return,
            Ok(Err(_)) | Err(_) => tokio::time::sleep(RETRY_DELAY).await,
        }
    }
}

/// False if the group has stopped.
async fn wait_for_semantics(group: &GroupRef) -> bool {
    let mut applied = group.applied();
    while !crate::legacy::can_run_ready_flows(&group.state().read()) {
        if applied.changed().await.is_err() {
            return false;
        }
    }
    true
}

/// `None` if the mesh lacks no default flow.
fn deployment(state: &State) -> Option<Result<Command, Rejection>> {
    let resources = library::defaults(state);
    (!resources.is_empty()).then(|| validation::deploy(state, resources, Actor::system()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::effects::test_support::LocalGroup;

    #[tokio::test(start_paused = true)]
    async fn only_the_leader_proposes_the_default_flows() {
        let group = LocalGroup::new(1, &[]);
        group.change(|state| state.semantics = spalla_shared::semantics::VERSION);
        group.set_leader(false);
        let deploying = tokio::spawn(deploy_default_flows(group.clone()));
        tokio::time::sleep(Duration::from_secs(60)).await;
        assert_eq!(group.count(|_| true), 0);
        group.set_leader(true);
        deploying.await.unwrap();
        assert_eq!(group.count(|command| matches!(command, Command::Deploy { .. })), 1);
    }
}
