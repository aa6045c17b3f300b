//! Carries out the steps of running rollouts: sends the change to meshes, and stores what they answer. Later it finds out what people have changed
//! there since.

use crate::ingest::report::GroupName;
use crate::requests::{RequestError, Requests, refusal};
use crate::rollout::{RolloutState, Step, Target, TargetState, next_step};
use crate::store::{Comparison, Rollout, StoreError};
use serde_json::Value;
use spalla_broker::clock::wall_now;
use spalla_shared::cloud_messages::{CloudRequest, CloudResponse};
use std::collections::HashMap;
use std::time::Duration;

const INTERVAL: Duration = Duration::from_secs(2);
const COMPARISON_INTERVAL: Duration = Duration::from_secs(5);
/// Most of an answer that is kept, characters.
const DETAIL_LEN_MAX: usize = 500;

pub(crate) async fn run(requests: Requests) {
    loop {
        tokio::time::sleep(INTERVAL).await;
        let running = match requests.store.take_rollouts(wall_now()).await {
            Ok(running) => running,
            Err(error) => {
                tracing::warn!(%error, "cannot read the running rollouts");
                continue;
            }
        };
        for id in running {
            if let Err(error) = step(&requests, id).await {
                tracing::warn!(rollout = id, %error, "cannot continue a rollout; it will be retried");
            }
        }
    }
}

async fn step(requests: &Requests, id: i64) -> Result<(), StoreError> {
    let store = &requests.store;
    let Some(rollout) = store.rollout(id).await? else { return Ok(()) };
    let targets = store.rollout_targets(id).await?;
    let mut problems: HashMap<String, i64> = HashMap::new();
    for building in store.fleet_of(&rollout.organisation).await?.buildings {
        *problems.entry(building.mesh.clone()).or_default() += building.problems();
    }
    let problems: Vec<i64> = targets.iter().map(|target| problems.get(&target.mesh).copied().unwrap_or_default()).collect();
    let set = async |state, detail: &str, wave| store.update_rollout(id, state, detail, wave, wall_now()).await;
    match next_step(rollout.progress, &targets, &problems, wall_now()) {
        Step::Wait => Ok(()),
        Step::Wave(wave) => set(RolloutState::Running, "", wave).await,
        Step::Halt(reason) => {
            tracing::warn!(rollout = id, reason, "rollout halted");
            set(RolloutState::Halted, &reason, rollout.wave).await
        }
        Step::Done => set(RolloutState::Done, "", rollout.wave).await,
        Step::Send(positions) => {
            let (documents, signature) = store.rollout_documents(id).await?.unwrap_or_default();
            let change =
                CloudRequest { body: documents, signature: (!signature.is_empty()).then_some(signature), ..CloudRequest::default() };
            let sent = positions.into_iter().map(|position| send(requests, &rollout, &change, &targets[position], problems[position]));
            let answered: Vec<Target> = futures::future::join_all(sent).await;
            for target in answered {
                store.update_target(id, &rollout.organisation, &target).await?;
            }
            Ok(())
        }
    }
}

/// Compares each mesh with the newest change that it has: every hour, and after somebody has changed something there.
pub(crate) async fn compare(requests: Requests) {
    loop {
        tokio::time::sleep(COMPARISON_INTERVAL).await;
        let outcome = async {
            for Comparison { rollout, organisation, mesh } in requests.store.take_comparisons(wall_now()).await? {
                if let Some(differs) = differences(&requests, rollout, &organisation, &mesh).await? {
                    requests.store.set_differences(rollout, &organisation, &mesh, &differs).await?;
                }
            }
            Ok::<_, StoreError>(())
        };
        if let Err(error) = outcome.await {
            tracing::warn!(%error, "cannot compare the configuration of meshes; it will be retried");
        }
    }
}

/// `None`: the mesh does not answer, or does not allow it.
async fn differences(requests: &Requests, rollout: i64, organisation: &str, mesh: &str) -> Result<Option<String>, StoreError> {
    let Some((documents, _)) = requests.store.rollout_documents(rollout).await? else { return Ok(None) };
    let request = CloudRequest {
        by: "comparison".into(),
        method: "POST".into(),
        // Without other parameters, gateways accept it without a signature, whose time may be over.
        path: "/apply?dry_run=true".into(),
        content_type: "application/yaml".into(),
        body: documents,
        ..CloudRequest::default()
    };
    let mesh = GroupName { organisation: organisation.to_owned(), mesh: mesh.to_owned(), site: None };
    let response = match requests.call(&mesh, request).await {
        Err(RequestError::Store(error)) => return Err(error),
        Err(_) => return Ok(None),
        Ok(response) => response,
    };
    Ok((response.status < 300).then(|| names(&response, "changed").join(", ").chars().take(DETAIL_LEN_MAX).collect()))
}

/// Returns the new state of the mesh.
async fn send(requests: &Requests, rollout: &Rollout, change: &CloudRequest, target: &Target, problems: i64) -> Target {
    let is_check = rollout.wave == 0;
    let mesh = GroupName { organisation: rollout.organisation.clone(), mesh: target.mesh.clone(), site: None };
    let reason: String = form_urlencoded::byte_serialize(rollout.reason.as_bytes()).collect();
    let request = CloudRequest {
        by: rollout.created_by.clone(),
        method: "POST".into(),
        path: format!("/apply?dry_run={is_check}&reason={reason}"),
        content_type: "application/yaml".into(),
        ..change.clone()
    };
    let now = wall_now();
    let (state, detail) = match requests.call(&mesh, request).await {
        Ok(response) if response.status < 300 => {
            (if is_check { TargetState::Checked } else { TargetState::Applied }, answer(&response, is_check))
        }
        // The mesh is busy or electing a leader.
        Ok(response) if response.status >= 500 || response.status == 429 => {
            return Target { away_at: Some(now), detail: refusal(&response), ..target.clone() };
        }
        Ok(response) => (TargetState::Failed, refusal(&response)),
        // Applying the same twice changes nothing, so an unknown outcome is simply tried again.
        Err(error @ (RequestError::Unreachable | RequestError::UnknownOutcome | RequestError::Busy | RequestError::Store(_))) => {
            return Target { away_at: Some(now), detail: error.to_string(), ..target.clone() };
        }
    };
    Target {
        state,
        detail: detail.chars().take(DETAIL_LEN_MAX).collect(),
        away_at: None,
        changed_at: wall_now(),
        problems,
        ..target.clone()
    }
}

/// A list of names in the answer of `/apply`.
fn names(response: &CloudResponse, field: &str) -> Vec<String> {
    let body: Value = serde_json::from_str(&response.body).unwrap_or_default();
    body["data"][field].as_array().into_iter().flatten().filter_map(Value::as_str).map(str::to_owned).collect()
}

/// Which resources have changed, or that people in the building must approve the change first.
fn answer(response: &CloudResponse, is_check: bool) -> String {
    match (names(response, "changed"), names(response, "pending")) {
        _ if is_check => String::new(),
        (_, pending) if !pending.is_empty() => "waits for an approval in the mesh".into(),
        (changed, _) if changed.is_empty() => "had this configuration already".into(),
        (changed, _) => format!("changed: {}", changed.join(", ")),
    }
}
