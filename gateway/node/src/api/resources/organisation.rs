//! The brand of the organisation, and how long visits are kept. The brand needs no login: the login page and visitors' pages show it.

use super::pictures;
use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::declare::deploy;
use spalla_api::content::{File, Raw};
use spalla_api::resources::organisation::{
    Brand, ChangeOrganisation, OrganisationSettings, RemoveLogo, RemoveWelcomePicture, SetLogo, SetWelcomePicture, ShowBrand, ShowLogo,
    ShowOrganisation, ShowWelcomePicture,
};
use spalla_api::{ApiError, Data, Read};
use spalla_shared::resource::{Organisation, Picture, Resource};

pub fn routes() -> Routes {
    Routes::default()
        .serve(brand)
        .serve(show)
        .serve(change)
        .serve(logo)
        .serve(set_logo)
        .serve(remove_logo)
        .serve(picture)
        .serve(set_picture)
        .serve(remove_picture)
}

async fn brand(app: App, _: ShowBrand) -> Result<Read<Brand>, ApiError> {
    let brand = brand_of(&app.group.state().read());
    Ok(app.read(brand))
}

async fn show(app: App, _: ShowOrganisation) -> Result<Read<OrganisationSettings>, ApiError> {
    Ok(app.read(settings(&app)))
}

async fn change(
    app: App,
    principal: Principal,
    ChangeOrganisation { body: change }: ChangeOrganisation,
) -> Result<Data<OrganisationSettings>, ApiError> {
    update(&app, &principal, |organisation| {
        if let Some(title) = change.title.as_deref().map(str::trim) {
            organisation.title = (!title.is_empty()).then(|| title.into());
        }
        if let Some(colour) = change.colour.as_deref().map(str::trim) {
            organisation.colour = (!colour.is_empty()).then(|| colour.into());
        }
        organisation.visits_kept_days = change.visits_kept_days.or(organisation.visits_kept_days);
        organisation.leavers_kept_days = change.leavers_kept_days.or(organisation.leavers_kept_days).filter(|days| *days > 0);
    })
    .await?;
    Ok(Data { data: settings(&app) })
}

async fn logo(app: App, ShowLogo { query }: ShowLogo) -> Result<Raw, ApiError> {
    let organisation = app.group.state().read().declared_organisation().cloned().unwrap_or_default();
    let picture = organisation.logo_picture().ok_or_else(|| ApiError::not_found("the organisation has no logo"))?;
    Ok(Raw(pictures::response(picture, query.version == organisation.logo.as_deref().map(pictures::version))))
}

async fn set_logo(app: App, principal: Principal, SetLogo { body: File(file) }: SetLogo) -> Result<Data<OrganisationSettings>, ApiError> {
    let logo = encode("logo", file.into())?;
    update(&app, &principal, |organisation| organisation.logo = Some(logo.as_str().into())).await?;
    Ok(Data { data: settings(&app) })
}

async fn remove_logo(app: App, principal: Principal, _: RemoveLogo) -> Result<Data<OrganisationSettings>, ApiError> {
    update(&app, &principal, |organisation| organisation.logo = None).await?;
    Ok(Data { data: settings(&app) })
}

async fn picture(app: App, ShowWelcomePicture { query }: ShowWelcomePicture) -> Result<Raw, ApiError> {
    let organisation = app.group.state().read().declared_organisation().cloned().unwrap_or_default();
    let found = organisation.welcome_picture().ok_or_else(|| ApiError::not_found("the organisation has no picture"))?;
    Ok(Raw(pictures::response(found, query.version == organisation.picture.as_deref().map(pictures::version))))
}

async fn set_picture(
    app: App,
    principal: Principal,
    SetWelcomePicture { body: File(file) }: SetWelcomePicture,
) -> Result<Data<OrganisationSettings>, ApiError> {
    let encoded = encode("file", file.into())?;
    update(&app, &principal, |organisation| organisation.picture = Some(encoded.as_str().into())).await?;
    Ok(Data { data: settings(&app) })
}

async fn remove_picture(app: App, principal: Principal, _: RemoveWelcomePicture) -> Result<Data<OrganisationSettings>, ApiError> {
    update(&app, &principal, |organisation| organisation.picture = None).await?;
    Ok(Data { data: settings(&app) })
}

/// The text of an uploaded picture for the resource. `subject` names it in a refusal.
fn encode(subject: &str, file: Vec<u8>) -> Result<String, ApiError> {
    let found = Picture::from_file(file);
    let found = found.ok_or_else(|| ApiError::invalid(format!("the {subject} is not a picture; use PNG, JPEG, WebP or SVG")))?;
    Ok(found.encode())
}

/// Changes the current settings; what others change at the same time is kept.
pub(crate) async fn update(app: &App, principal: &Principal, change: impl Fn(&mut Organisation)) -> Result<(), ApiError> {
    let changed = |state: &spalla_engine::State| {
        let mut organisation = state.declared_organisation().map(|declared| (**declared).clone()).unwrap_or_default();
        change(&mut organisation);
        organisation.check().map_err(|error| ApiError::invalid(error.to_string()))?;
        Ok::<_, ApiError>((vec![Resource::Organisation(organisation)], ()))
    };
    deploy::update(&app.group, &principal.actor, changed).await.map(drop)
}

fn settings(app: &App) -> OrganisationSettings {
    let state = app.group.state().read();
    let (visits_kept_days, leavers_kept_days) = (state.visits_kept_days(), state.leavers_kept_days().unwrap_or(0));
    OrganisationSettings { brand: brand_of(&state), visits_kept_days, leavers_kept_days }
}

pub(crate) fn brand_of(state: &spalla_engine::State) -> Brand {
    let declared = state.declared_organisation();
    let address = |name: &str, text: &str| format!("/api/v1/organisation/{name}?version={}", pictures::version(text));
    Brand {
        title: state.organisation_title().map(str::to_owned),
        logo: declared.and_then(|own| own.logo.as_deref()).map(|text| address("logo", text)),
        colour: declared.and_then(|own| own.colour.as_deref()).map(str::to_owned),
        picture: declared.and_then(|own| own.picture.as_deref()).map(|text| address("picture", text)),
    }
}
