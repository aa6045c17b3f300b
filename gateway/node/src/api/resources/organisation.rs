//! The name and logo of the organisation, and how long visits are kept. Name and logo need no login: the login page and passes show them.

use super::pictures;
use crate::api::{App, Changed, Read};
use crate::auth::Principal;
use crate::declare::deploy;
use axum::Json;
use axum::body::Bytes;
use axum::extract::{Query, State};
use axum::response::Response;
use serde::{Deserialize, Serialize};
use spalla_api::ApiError;
use spalla_shared::resource::{Organisation, Picture, Resource};
use utoipa::ToSchema;

/// What every page shows of the organisation.
#[derive(Serialize, ToSchema)]
pub struct Brand {
    /// Null if none is set.
    title: Option<String>,
    /// Address of the logo; null if there is none. A new logo has a new address.
    logo: Option<String>,
}

#[derive(Serialize, ToSchema)]
pub struct OrganisationSettings {
    #[serde(flatten)]
    brand: Brand,
    /// How long a visit is kept after its end.
    visits_kept_days: u32,
}

/// What is left out stays as it is.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OrganisationChange {
    /// One line of at most 200 characters; empty: none.
    title: Option<String>,
    /// From 1 to 3650.
    visits_kept_days: Option<u32>,
}

#[derive(Deserialize)]
pub struct LogoQuery {
    version: Option<String>,
}

impl Brand {
    pub(crate) fn of(state: &spalla_engine::State) -> Self {
        let logo = state.organisation.as_ref().and_then(|organisation| organisation.logo.as_deref());
        let logo = logo.map(|logo| format!("/api/v1/organisation/logo?version={}", pictures::version(logo)));
        Self { title: state.organisation_title().map(str::to_owned), logo }
    }
}

/// The name and the logo of the organisation. Needs no login.
#[utoipa::path(get, path = "/api/v1/organisation/brand", responses((status = 200, description = "Name and logo", body = Read<Brand>)))]
pub async fn brand(State(app): State<App>) -> Json<Read<Brand>> {
    let brand = Brand::of(&app.group.state().read());
    Read::json(&app, brand)
}

/// The settings of the organisation.
#[utoipa::path(get, path = "/api/v1/organisation", responses((status = 200, description = "The settings", body = Read<OrganisationSettings>)))]
pub async fn show(State(app): State<App>) -> Json<Read<OrganisationSettings>> {
    Read::json(&app, settings(&app))
}

/// Changes the name of the organisation, or how long visits are kept.
#[utoipa::path(post, path = "/api/v1/organisation", request_body = OrganisationChange,
    responses((status = 200, description = "The new settings", body = Changed<OrganisationSettings>)))]
pub async fn change(
    State(app): State<App>,
    principal: Principal,
    Json(change): Json<OrganisationChange>,
) -> Result<Json<Changed<OrganisationSettings>>, ApiError> {
    update(&app, &principal, |organisation| {
        if let Some(title) = change.title.as_deref().map(str::trim) {
            organisation.title = (!title.is_empty()).then(|| title.into());
        }
        organisation.visits_kept_days = change.visits_kept_days.or(organisation.visits_kept_days);
    })
    .await?;
    Ok(Changed::json(settings(&app)))
}

/// The logo. Needs no login.
#[utoipa::path(get, path = "/api/v1/organisation/logo", params(("version" = Option<String>, Query, description = "With the current one, browsers keep the picture")),
    responses((status = 200, description = "The picture", content_type = "image/*"), (status = 404, description = "There is no logo")))]
pub async fn logo(State(app): State<App>, Query(query): Query<LogoQuery>) -> Result<Response, ApiError> {
    let organisation = app.group.state().read().organisation.clone().unwrap_or_default();
    let picture = organisation.logo_picture().ok_or_else(|| ApiError::not_found("the organisation has no logo"))?;
    Ok(pictures::response(picture, query.version == organisation.logo.as_deref().map(pictures::version)))
}

/// Replaces the logo: PNG, JPEG, WebP or SVG of at most 256 KiB.
#[utoipa::path(put, path = "/api/v1/organisation/logo", request_body(description = "The file", content_type = "image/*"),
    responses((status = 200, description = "The new settings", body = Changed<OrganisationSettings>)))]
pub async fn set_logo(State(app): State<App>, principal: Principal, file: Bytes) -> Result<Json<Changed<OrganisationSettings>>, ApiError> {
    let picture =
        Picture::from_file(file.into()).ok_or_else(|| ApiError::invalid("the logo is not a picture; use PNG, JPEG, WebP or SVG"))?;
    let logo = picture.encode();
    update(&app, &principal, |organisation| organisation.logo = Some(logo.as_str().into())).await?;
    Ok(Changed::json(settings(&app)))
}

/// Removes the logo.
#[utoipa::path(delete, path = "/api/v1/organisation/logo", responses((status = 200, description = "The new settings", body = Changed<OrganisationSettings>)))]
pub async fn remove_logo(State(app): State<App>, principal: Principal) -> Result<Json<Changed<OrganisationSettings>>, ApiError> {
    update(&app, &principal, |organisation| organisation.logo = None).await?;
    Ok(Changed::json(settings(&app)))
}

/// Changes the current settings; what others change at the same time is kept.
pub(crate) async fn update(app: &App, principal: &Principal, change: impl Fn(&mut Organisation)) -> Result<(), ApiError> {
    let changed = |state: &spalla_engine::State| {
        let mut organisation = state.organisation.as_deref().cloned().unwrap_or_default();
        change(&mut organisation);
        organisation.check().map_err(|error| ApiError::invalid(error.to_string()))?;
        Ok::<_, ApiError>((vec![Resource::Organisation(organisation)], ()))
    };
    deploy::update(&app.group, &principal.actor, changed).await.map(drop)
}

fn settings(app: &App) -> OrganisationSettings {
    let state = app.group.state().read();
    OrganisationSettings { brand: Brand::of(&state), visits_kept_days: state.visits_kept_days() }
}
