//! The name and the logo, in one form.

use super::steps::{self, Step};
use crate::client::Client;
use crate::upload::Upload;
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::Multipart;
use axum::response::Response;
use axum::routing::get;
use serde_json::json;
use spalla_api::content::File;
use spalla_api::resources::organisation::{ChangeOrganisation, OrganisationChange, SetLogo};
use spalla_shared::resource::LOGO_SIZE_MAX;

pub fn routes() -> Router<Ui> {
    Router::new().route("/setup/organisation", get(show).post(save))
}

async fn show(client: Client) -> Result<Response, PageError> {
    page(&client, None, None).await
}

/// `refused`: a field, and why.
async fn page(client: &Client, title: Option<String>, refused: Option<(&str, String)>) -> Result<Response, PageError> {
    let progress = steps::progress(client).await?;
    let why: std::collections::BTreeMap<_, _> = refused.into_iter().collect();
    let values = json!({ "title": title.or(progress.title.clone()), "why": why, "logo_kib_max": LOGO_SIZE_MAX / 1024 });
    steps::page(client, &progress, Step::Organisation, "pages/setup_organisation.html", values).await
}

async fn save(client: Client, form: Multipart) -> Result<Response, PageError> {
    let form = Upload::read(form).await?;
    let title = form.text("title");
    if title.is_empty() {
        return page(&client, Some(title), Some(("title", crate::words::translations::text(&client.language, "setup-why-name", &[]))))
            .await;
    }
    // The logo is more likely to be refused, and then nothing has changed.
    let logo = match form.file("logo") {
        Some(file) => client.call(SetLogo { body: File(file) }).await.map(drop),
        None => Ok(()),
    };
    let body = OrganisationChange { title: Some(title.clone()), ..OrganisationChange::default() };
    let saved = match logo {
        Ok(()) => client.call(ChangeOrganisation { body }).await.map_err(|refusal| ("title", refusal)),
        Err(refusal) => Err(("logo", refusal)),
    };
    match saved {
        Ok(_) => steps::onward(&client, Step::Organisation, "settings-applied").await,
        Err((_, refusal)) if refusal.status == 401 => Err(refusal.into()),
        Err((field, refusal)) => page(&client, Some(title), Some((field, refusal.message))).await,
    }
}
