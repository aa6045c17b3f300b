//! The name and brand of the organisation, and how long visits and leavers are kept.

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::{Form, Multipart};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_api::ErrorCode;
use spalla_api::content::File;
use spalla_api::resources::organisation::{
    ChangeOrganisation, OrganisationChange, RemoveLogo, RemoveWelcomePicture, SetLogo, SetWelcomePicture, ShowOrganisation,
};
use spalla_shared::resource::LOGO_SIZE_MAX;

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/settings/organisation", get(show).post(save))
        .route("/settings/organisation/logo", post(upload_logo))
        .route("/settings/organisation/logo/remove", post(remove_logo))
        .route("/settings/organisation/picture", post(upload_picture))
        .route("/settings/organisation/picture/remove", post(remove_picture))
        .route("/settings/organisation/colour", post(save_colour))
}

#[derive(Deserialize, Serialize)]
struct OrganisationForm {
    title: String,
    visits_kept_days: String,
    leavers_kept_days: Option<String>,
}

async fn show(client: Client) -> Result<Response, PageError> {
    let settings = client.call(ShowOrganisation {}).await?.data;
    page(&client, json!(settings), None).await
}

async fn page(client: &Client, form: Value, problem: Option<Value>) -> Result<Response, PageError> {
    client.page("pages/organisation.html", json!({ "form": form, "problem": problem, "logo_kib_max": LOGO_SIZE_MAX / 1024 })).await
}

async fn save(client: Client, Form(form): Form<OrganisationForm>) -> Result<Response, PageError> {
    // What is not a number is refused like any other value outside the range.
    let days = |text: &str| if text.trim().is_empty() { 0 } else { text.trim().parse().unwrap_or(u32::MAX) };
    let (visits_kept_days, leavers_kept_days) = (Some(days(&form.visits_kept_days)), form.leavers_kept_days.as_deref().map(days));
    let body = OrganisationChange { title: Some(form.title.clone()), visits_kept_days, leavers_kept_days, colour: None };
    match client.call(ChangeOrganisation { body }).await {
        Ok(_) => Ok(saved()),
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => page(&client, json!(form), Some(refusal.problem())).await,
    }
}

async fn read_file(mut form: Multipart) -> Result<File, ApiRefusal> {
    let file = async { Ok(if let Some(field) = form.next_field().await? { field.bytes().await? } else { Default::default() }) }.await;
    let unreadable = |error: axum::extract::multipart::MultipartError| ApiRefusal {
        status: error.status().as_u16(),
        ..ApiRefusal::new(ErrorCode::Invalid, format!("cannot read the file: {}", error.body_text()))
    };
    Ok(File(file.map_err(unreadable)?))
}

async fn upload_logo(client: Client, form: Multipart) -> Result<Response, PageError> {
    client.call(SetLogo { body: read_file(form).await? }).await?;
    Ok(saved())
}

async fn remove_logo(client: Client) -> Result<Response, PageError> {
    client.call(RemoveLogo {}).await?;
    Ok(saved())
}

async fn upload_picture(client: Client, form: Multipart) -> Result<Response, PageError> {
    client.call(SetWelcomePicture { body: read_file(form).await? }).await?;
    Ok(saved())
}

async fn remove_picture(client: Client) -> Result<Response, PageError> {
    client.call(RemoveWelcomePicture {}).await?;
    Ok(saved())
}

#[derive(Deserialize)]
struct ColourForm {
    /// Empty: none.
    colour: String,
}

async fn save_colour(client: Client, Form(form): Form<ColourForm>) -> Result<Response, PageError> {
    let body = OrganisationChange { colour: Some(form.colour), ..OrganisationChange::default() };
    client.call(ChangeOrganisation { body }).await?;
    Ok(saved())
}

fn saved() -> Response {
    Redirect::to("/settings/organisation?done=settings-applied").into_response()
}
