//! Device proposals: devices that a bridge has discovered and that are not declared yet. An operator admits them.

use super::declared::{missing_egress, parse_device_id};
use crate::api::people::passwords;
use crate::api::{App, with_freshness};
use crate::auth::Principal;
use crate::declare::deploy::update;
use crate::devices::ingress::device_admission::{AdmissionError, AdmissionOptions, resources_to_deploy};
use axum::Json;
use axum::extract::{Path, State};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::{ApiError, ErrorCode};
use spalla_shared::device::FailMode;
use spalla_shared::resource::Resource;

/// Discovered devices of all gateways that are not declared. `unreachable`: gateways that did not answer.
#[utoipa::path(get, path = "/api/v1/devices/proposals", responses((status = 200, description = "Proposals", body = serde_json::Value)))]
pub async fn list(State(app): State<App>) -> Json<Value> {
    let (remote, unreachable) = app.remote_devices.proposals().await;
    let mut all = {
        let state = app.group.state().read();
        let mut all = app.devices.proposals.undeclared(&state);
        // Another gateway may not have applied the newest declarations yet.
        all.extend(remote.into_iter().filter(|proposed| !proposed.is_declared(&state)));
        all
    };
    all.sort_by(|left, right| left.id.cmp(&right.id).then(right.last_seen.cmp(&left.last_seen)));
    all.dedup_by(|later, first| later.id == first.id);
    let data: Vec<Value> = all
        .iter()
        .map(|proposed| {
            json!({ "id": proposed.id, "bridge": proposed.bridge, "own_login": proposed.own_login, "profile": proposed.profile,
                "title": proposed.title, "parameters": proposed.parameters, "last_seen": proposed.last_seen.to_rfc3339() })
        })
        .collect();
    let Json(mut body) = with_freshness(&app, json!(data));
    body["unreachable"] = json!(unreachable);
    Json(body)
}

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AdmitRequest {
    /// Device id, `site/name`; default: the proposed one.
    id: Option<String>,
    /// Profile; default: the proposed one.
    profile: Option<String>,
    title: Option<String>,
    groups: Option<Vec<String>>,
    zone: Option<String>,
    /// For a reader: the id of the door that it controls.
    opens: Option<String>,
    /// For a lock or a barrier that announced itself: `safe` (opens on power loss) or `secure` (stays locked).
    fail_mode: Option<String>,
    /// For a button or a lock with one action that announced itself: after how many milliseconds the device closes by itself.
    pulse_ms: Option<u64>,
}

/// Declares a proposed device. Fields of the request override those of the proposal.
#[utoipa::path(post, path = "/api/v1/devices/proposals/{site}/{name}/admit", request_body = AdmitRequest,
    params(("site" = String, Path), ("name" = String, Path)),
    responses((status = 200, description = "The declared device; if it has its own login, with a password that is returned only once", body = serde_json::Value)))]
pub async fn admit(
    State(app): State<App>,
    principal: Principal,
    Path((site, name)): Path<(String, String)>,
    Json(request): Json<AdmitRequest>,
) -> Result<Json<Value>, ApiError> {
    let by = principal.actor.clone();
    let proposed_id = parse_device_id(&format!("{site}/{name}"))?;
    let (remote_node, proposed) = match app.devices.proposals.get(&proposed_id) {
        Some(proposed) => (None, proposed),
        None => match app.remote_devices.proposal(&proposed_id).await {
            Some((node, proposed)) => (Some(node), proposed),
            None => {
                let message = format!("no proposal for device `{proposed_id}`; list proposals with `spalla device proposals`");
                return Err(ApiError::not_found(message));
            }
        },
    };
    let (password, password_hash) = proposed.own_login.then(passwords::generate).transpose()?.unzip();
    let overrides = AdmissionOptions {
        id: request.id.as_deref().map(parse_device_id).transpose()?,
        profile: request.profile.map(Into::into),
        title: request.title.map(Into::into),
        groups: request.groups.unwrap_or_default().into_iter().map(Into::into).collect(),
        zone: request.zone.map(Into::into),
        opens: request.opens.as_deref().map(parse_device_id).transpose()?,
        fail_mode: request.fail_mode.as_deref().map(parse_fail_mode).transpose()?,
        pulse_ms: request.pulse_ms,
        password_hash,
    };
    let resources = |state: &spalla_engine::State| {
        let derived = resources_to_deploy(state, &proposed, overrides.clone()).map_err(|error| match error {
            AdmissionError::Conflict(message) => ApiError::new(ErrorCode::Conflict, message),
            AdmissionError::Invalid(message) => ApiError::invalid(message),
        })?;
        // A profile that is generated for the device needs nothing else.
        let devices = derived.0.iter().filter(|resource| matches!(resource, Resource::Device(_)));
        devices.into_iter().try_for_each(|device| principal.require_declaration(&app, state, device))?;
        Ok::<_, ApiError>(derived)
    };
    let (_, device) = update(&app.group, &by, resources).await?;
    match remote_node {
        None => app.devices.proposals.remove(&proposed_id),
        Some(node) => app.remote_devices.remove_proposal(node, &proposed_id).await,
    }
    let username = password.as_ref().map(|_| &device.id);
    Ok(Json(json!({ "data": {
        "id": device.id, "profile": device.profile, "bridge": device.bridge, "parameters": device.parameters,
        "username": username, "password": password, "findings": missing_egress(&app, std::slice::from_ref(&device.id)),
    } })))
}

fn parse_fail_mode(word: &str) -> Result<FailMode, ApiError> {
    match word {
        "safe" => Ok(FailMode::Safe),
        "secure" => Ok(FailMode::Secure),
        other => Err(ApiError::invalid(format!("invalid `fail_mode` `{other}`; use safe or secure"))),
    }
}
