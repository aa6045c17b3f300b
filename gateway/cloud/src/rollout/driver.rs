//! Carries out the steps of running rollouts: sends the change to meshes, and stores what they answer. Later it finds out what people have changed
//! there since.

use crate::ingest::report::GroupName;
use crate::requests::{AskError, NO_OPERATOR, RequestError, Requests, error_of};
use crate::rollout::{RolloutState, Step, Target, TargetState, next_step};
use crate::store::{Comparison, Documents, Rollout, StoreError};
use spalla_api::resources::apply::AppliedResources;
use spalla_api::resources::pending_changes::ListPendingChanges;
use spalla_api::{ApiError, Data, ErrorCode, PageQuery};
use spalla_broker::clock::wall_now;
use spalla_shared::cloud_messages::{CloudRequest, CloudResponse};
use std::collections::HashMap;
use std::time::Duration;

const INTERVAL: Duration = Duration::from_secs(2);
const COMPARISON_INTERVAL: Duration = Duration::from_secs(5);
/// While meshes work on a change, the process shows this often that it still continues its rollouts.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(15);
/// Most of an answer that is kept, characters.
const DETAIL_LEN_MAX: usize = 500;
const FORBIDDEN: u16 = 403;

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
        Step::Swap(pairs) => {
            // In this order, an interruption cannot leave the current wave empty.
            for (own, other) in pairs.into_iter().flat_map(|(away, later)| [(later, away), (away, later)]) {
                store.update_target(id, &rollout.organisation, &Target { wave: targets[other].wave, ..targets[own].clone() }).await?;
            }
            Ok(())
        }
        Step::Send(positions) => {
            let Some(change) = store.rollout_message(id).await? else { return Ok(()) };
            let sent = positions.into_iter().map(|position| send(requests, &rollout, &change, &targets[position], problems[position]));
            let mut sent = std::pin::pin!(futures::future::join_all(sent));
            let answered: Vec<Target> = loop {
                match tokio::time::timeout(RENEWAL_INTERVAL, &mut sent).await {
                    Ok(answered) => break answered,
                    Err(_) => drop(store.take_rollouts(wall_now()).await?),
                }
            };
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
            for Comparison { rollout, organisation, mesh, is_waiting } in requests.store.take_comparisons(wall_now()).await? {
                if is_waiting {
                    settle(&requests, rollout, &organisation, &mesh).await?;
                } else if let Some(differs) = differences(&requests, rollout, &organisation, &mesh).await? {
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

/// Finds out what has become of a change that waited for an approval. It has taken effect if the mesh no longer differs from it.
async fn settle(requests: &Requests, rollout: i64, organisation: &str, mesh: &str) -> Result<(), StoreError> {
    let targets = requests.store.rollout_targets(rollout).await?;
    let Some(target) = targets.into_iter().find(|target| target.mesh == mesh && target.state == TargetState::Waiting) else {
        return Ok(());
    };
    let group = GroupName { organisation: organisation.to_owned(), mesh: mesh.to_owned(), site: None };
    let Some(Rollout { sent_by, .. }) = requests.store.rollout(rollout).await? else { return Ok(()) };
    // Asked first: an approval between the two requests must not look like a rejection. Its proposer sees a change that others may not.
    let ask = || ListPendingChanges { query: PageQuery::default() };
    let changes = match requests.ask(&group, &sent_by, ask()).await {
        // The proposer may have left since.
        Err(AskError::Refused { status: FORBIDDEN, .. }) => requests.ask(&group, NO_OPERATOR, ask()).await,
        changes => changes,
    };
    let is_decided = match changes {
        Ok(changes) => {
            let mut open = changes.data.iter().flat_map(|change| &change.work_items);
            if open.any(|item| target.awaited.is_empty() || target.awaited.split(' ').any(|awaited| awaited == item.as_str())) {
                return Ok(());
            }
            true
        }
        Err(AskError::NoResponse(RequestError::Store(error))) => return Err(error),
        // For example without the permission `view`.
        Err(_) => false,
    };
    let (state, detail) = match differences(requests, rollout, organisation, mesh).await? {
        Some(differs) if differs.is_empty() => (TargetState::Applied, "approved in the mesh".to_owned()),
        Some(differs) if is_decided => {
            (TargetState::Failed, format!("the change was not approved in the mesh, which differs in: {differs}"))
        }
        Some(_) | None => return Ok(()),
    };
    let settled = Target { state, detail: cut(&detail), changed_at: wall_now(), awaited: String::new(), ..target };
    requests.store.update_target(rollout, organisation, &settled).await
}

/// `None`: the mesh does not answer, or does not allow it.
async fn differences(requests: &Requests, rollout: i64, organisation: &str, mesh: &str) -> Result<Option<String>, StoreError> {
    let Some((documents, _)) = requests.store.rollout_message(rollout).await? else { return Ok(None) };
    let request = CloudRequest {
        by: NO_OPERATOR.into(),
        // Without other parameters, gateways accept it without a signature, whose time may be over.
        path: "/apply?dry_run=true".into(),
        ..CloudRequest::default()
    };
    let mesh = GroupName { organisation: organisation.to_owned(), mesh: mesh.to_owned(), site: None };
    match apply(requests, &mesh, request, &documents).await {
        Ok(Answer::Applied(applied)) => Ok(Some(cut(&applied.changed.join(", ")))),
        Err(RequestError::Store(error)) => Err(error),
        Ok(Answer::Later(_) | Answer::Refused(_)) | Err(_) => Ok(None),
    }
}

/// Returns the new state of the mesh. `change`: the documents and their signature.
async fn send(requests: &Requests, rollout: &Rollout, change: &(Documents, String), target: &Target, problems: i64) -> Target {
    let (is_check, (documents, signature)) = (rollout.wave == 0, change);
    let mesh = GroupName { organisation: rollout.organisation.clone(), mesh: target.mesh.clone(), site: None };
    let reason: String = form_urlencoded::byte_serialize(rollout.reason.as_bytes()).collect();
    let full_signature = signature.split_once(' ').map(|(_, full)| full.to_owned());
    let request = CloudRequest {
        by: rollout.sent_by.clone(),
        path: format!("/apply?dry_run={is_check}&reason={reason}"),
        full_signature,
        ..CloudRequest::default()
    };
    let now = wall_now();
    let mut awaited = String::new();
    let (state, detail) = match apply(requests, &mesh, request, documents).await {
        Ok(Answer::Applied(_)) if is_check => (TargetState::Checked, String::new()),
        Ok(Answer::Applied(applied)) => {
            awaited = applied.pending.iter().flatten().map(|item| item.as_str()).collect::<Vec<_>>().join(" ");
            (if awaited.is_empty() { TargetState::Applied } else { TargetState::Waiting }, describe(&applied))
        }
        Ok(Answer::Refused(reason)) => (TargetState::Failed, reason),
        Ok(Answer::Later(detail)) => return Target { away_at: Some(now), detail, ..target.clone() },
        // Applying the same twice changes nothing, so an unknown outcome is simply tried again.
        Err(error) => {
            return Target { away_at: Some(now), detail: error.to_string(), ..target.clone() };
        }
    };
    Target { state, detail: cut(&detail), away_at: None, changed_at: wall_now(), problems, awaited, ..target.clone() }
}

/// What a mesh has answered to `/apply`.
#[derive(Debug)]
enum Answer {
    Applied(Box<AppliedResources>),
    /// The mesh is busy or electing a leader.
    Later(String),
    Refused(String),
}

async fn apply(requests: &Requests, mesh: &GroupName, request: CloudRequest, documents: &Documents) -> Result<Answer, RequestError> {
    let request = CloudRequest { method: "POST".into(), content_type: "application/yaml".into(), ..request };
    let response = match documents {
        Documents::Plain(body) => requests.call(mesh, CloudRequest { body: body.clone(), ..request }).await?,
        Documents::Packed(packed) => requests.call_packed(mesh, request, packed).await?,
    };
    Ok(read_answer(&response))
}

fn read_answer(response: &CloudResponse) -> Answer {
    if response.status < 300 {
        return match serde_json::from_str(&response.body) {
            Ok(Data { data }) => Answer::Applied(data),
            Err(error) => Answer::Refused(format!("cannot read the response of the mesh: {error}; check there whether it has the change")),
        };
    }
    let ApiError { code, message, .. } = error_of(response);
    // `limit` has the same status as `busy`, but waiting does not end it.
    let is_temporary = response.status >= 500 || code == ErrorCode::Stale || response.status == 429 && code != ErrorCode::Limit;
    if is_temporary { Answer::Later(message) } else { Answer::Refused(message) }
}

/// Which resources have changed, or that people in the building must approve the change first.
fn describe(applied: &AppliedResources) -> String {
    let names = applied.changed.join(", ");
    match applied.changed_count() {
        _ if applied.pending.as_ref().is_some_and(|items| !items.is_empty()) => "waits for an approval in the mesh".into(),
        0 => "had this configuration already".into(),
        count if names.len() > DETAIL_LEN_MAX => format!("changed {count} resources: {names}"),
        _ => format!("changed: {names}"),
    }
}

fn cut(detail: &str) -> String {
    detail.chars().take(DETAIL_LEN_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(status: u16, body: &str) -> Answer {
        read_answer(&CloudResponse { status, body: body.into(), ..CloudResponse::default() })
    }

    #[test]
    fn an_unreadable_success_does_not_count_as_applied() {
        for body in ["", "{}", r#"{"data": {"changed": 3}}"#] {
            assert!(matches!(answer(200, body), Answer::Refused(_)), "{body}");
        }
        let Answer::Applied(applied) = answer(200, r#"{"data": {"declared": ["role a"], "changed": ["role a"]}}"#) else { panic!() };
        assert_eq!(describe(&applied), "changed: role a");
    }

    #[test]
    fn a_busy_mesh_is_asked_again_and_one_at_its_limit_is_not() {
        let error = |code: &str| format!(r#"{{"error": {{"code": "{code}", "message": "why"}}}}"#);
        assert!(matches!(answer(429, &error("busy")), Answer::Later(_)));
        assert!(matches!(answer(503, &error("no-quorum")), Answer::Later(_)));
        assert!(matches!(answer(429, &error("limit")), Answer::Refused(reason) if reason == "why"));
    }
}
