//! Changes of the configuration for all meshes of an organisation.

use super::{Answer, App, Routes, Session, data, rows};
use crate::endpoints::rollouts::{
    ChangedRollout, ListRollouts, OperateRollout, RolloutDetails, RolloutRequest, RolloutRow, RolloutTarget, ShowRollout, StartRollout,
};
use crate::rollout::{RolloutState, Target};
use crate::store::{NewRollout, Role, Rollout};
use serde_json::json;
use spalla_api::{ApiError, ErrorCode};
use spalla_broker::blocking;
use spalla_broker::clock::wall_now;
use spalla_shared::resource;

const SOAK_MINUTES_MAX: u64 = 7 * 24 * 60;

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(start).serve(show).serve(operate)
}

async fn list(app: App, session: Session, _: ListRollouts) -> Answer<Vec<RolloutRow>> {
    data(rows(app.control_plane.store.rollouts(&session.operator.name).await?))
}

async fn start(app: App, session: Session, StartRollout { body }: StartRollout) -> Answer<ChangedRollout> {
    let RolloutRequest { organisation, label, documents, reason, full_signature, soak_minutes } = body;
    session.require(Role::Administrator, &organisation)?;
    if soak_minutes > SOAK_MINUTES_MAX {
        return Err(ApiError::invalid(format!("`soak_minutes` can be at most {SOAK_MINUTES_MAX}")));
    }
    let read = blocking::spawn(move || resource::read(&documents).map(|_| documents)).await;
    let documents = read.map_err(ApiError::internal)?.map_err(|diagnostics| {
        let first = diagnostics.first().map(ToString::to_string).unwrap_or_default();
        ApiError::invalid(format!("nothing was started. {first}")).with_details(json!(diagnostics))
    })?;
    let signature = if full_signature.is_empty() { full_signature } else { format!(" {full_signature}") };
    let new = NewRollout { organisation: organisation.clone(), label, documents, reason, signature, soak_ms: soak_minutes * 60_000 };
    begin(&app, &session, new).await
}

async fn begin(app: &App, session: &Session, new: NewRollout) -> Answer<ChangedRollout> {
    let organisation = new.organisation.clone();
    let advice = if new.label.is_empty() {
        "connect one on the page Installations".into()
    } else {
        format!("check the label or names in `{}`", new.label)
    };
    let id = app.control_plane.store.start_rollout(new, &session.operator.name, wall_now()).await?;
    let id = id.ok_or_else(|| ApiError::not_found(format!("the organisation `{organisation}` has no such meshes; {advice}")))?;
    tracing::info!(rollout = id, organisation, by = session.operator.name, "rollout started");
    data(ChangedRollout { id })
}

async fn show(app: App, session: Session, ShowRollout { id }: ShowRollout) -> Answer<RolloutDetails> {
    let rollout = find(&app, &session, id, Role::Viewer).await?;
    let store = &app.control_plane.store;
    let (targets, documents) = (store.rollout_targets(id).await?, store.rollout_documents(id).await?);
    // They can contain data of people.
    let documents = documents.filter(|_| session.operator.has_role(Role::Administrator, &rollout.organisation));
    data(RolloutDetails { rollout: rollout.into(), targets: rows(targets), documents: documents.map(|(documents, _)| documents) })
}

async fn operate(app: App, session: Session, OperateRollout { id, action }: OperateRollout) -> Answer<ChangedRollout> {
    let rollout = find(&app, &session, id, Role::Administrator).await?;
    let store = &app.control_plane.store;
    let state = match &*action {
        "continue" => RolloutState::Running,
        "cancel" => RolloutState::Cancelled,
        "restore" => {
            if !store.restore_rollout(id, &session.operator.name, wall_now()).await? {
                let message = "no mesh differs from this change any more, or another change is not finished";
                return Err(ApiError::new(ErrorCode::Conflict, message));
            }
            tracing::info!(rollout = id, by = session.operator.name, "meshes restored");
            return data(ChangedRollout { id });
        }
        "repeat" => {
            let (documents, signature) = store.rollout_documents(id).await?.ok_or_else(|| {
                ApiError::new(ErrorCode::Conflict, "the documents of this change were deleted; start a new rollout from your files")
            })?;
            let Rollout { organisation, label, reason, progress, .. } = rollout;
            return begin(&app, &session, NewRollout { organisation, label, documents, reason, signature, soak_ms: progress.soak_ms })
                .await;
        }
        _ => return Err(ApiError::not_found(format!("unknown action `{action}`; use `continue`, `cancel`, `restore` or `repeat`"))),
    };
    if !store.set_rollout_state(id, state, wall_now()).await? {
        return Err(ApiError::new(
            ErrorCode::Conflict,
            format!("cannot {action} rollout {id} in its current state; the page Configuration shows it"),
        ));
    }
    tracing::info!(rollout = id, action, by = session.operator.name, "rollout changed");
    data(ChangedRollout { id })
}

async fn find(app: &App, session: &Session, id: i64, role: Role) -> Result<Rollout, ApiError> {
    let rollout = app.control_plane.store.rollout(id).await?;
    let visible = rollout.filter(|rollout| session.operator.has_role(Role::Viewer, &rollout.organisation));
    let rollout = visible.ok_or_else(|| ApiError::not_found(format!("there is no rollout {id}")))?;
    session.require(role, &rollout.organisation)?;
    Ok(rollout)
}

impl From<Rollout> for RolloutRow {
    fn from(stored: Rollout) -> Self {
        let Rollout { id, organisation, label, reason, created_at, created_by, state, detail, wave, meshes, applied, waiting, .. } = stored;
        Self { id, organisation, label, reason, created_at: created_at.0, created_by, state, detail, wave, meshes, applied, waiting }
    }
}

impl From<Target> for RolloutTarget {
    fn from(stored: Target) -> Self {
        let Target { mesh, wave, state, detail, away_at, changed_at, problems, differs, awaited: _ } = stored;
        Self { mesh, wave, state, detail, away_at: away_at.map(|at| at.0), changed_at: changed_at.0, problems, differs }
    }
}
