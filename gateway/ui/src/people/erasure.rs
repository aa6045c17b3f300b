//! Requests of people under the GDPR: their data as a file, and their erasure after a preview.

use crate::client::Client;
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::http::header;
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::{Deserialize, Serialize};
use serde_json::json;
use spalla_api::people::personal_data::{ErasePerson, ExportPersonalData, Identifiers, PreviewErasure};

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/erasure", get(preview))
        .route("/people/{person}/data", get(personal_data))
        .route("/people/{person}/erase", post(erase))
}

/// A file with everything that the mesh holds about a person.
async fn personal_data(client: Client, Path(person): Path<String>) -> Result<Response, PageError> {
    let data = json!(client.call(ExportPersonalData { person, query: Identifiers::default() }).await?.data);
    let text = serde_json::to_string_pretty(&data).map_err(|error| PageError::Internal(error.to_string()))?;
    let headers =
        [(header::CONTENT_TYPE, "application/json"), (header::CONTENT_DISPOSITION, "attachment; filename=\"personal-data.json\"")];
    Ok((headers, text).into_response())
}

#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct ErasureForm {
    /// An id, or a name or an address to search for.
    person: String,
    /// Former names and addresses, separated by semicolons.
    also: String,
}

async fn preview(client: Client, Query(form): Query<ErasureForm>) -> Result<Response, PageError> {
    let request = PreviewErasure { person: form.person.trim().into(), query: Identifiers { also: form.also.clone() } };
    let is_asked = !request.person.is_empty();
    let preview = if is_asked { Some(client.call(request).await?.data) } else { None };
    client.page("pages/erasure.html", json!({ "form": form, "preview": preview })).await
}

async fn erase(client: Client, Path(person): Path<String>, Form(form): Form<ErasureForm>) -> Result<Response, PageError> {
    client.call(ErasePerson { person, body: Identifiers { also: form.also } }).await?;
    Ok(Redirect::to("/people?done=person-erased").into_response())
}
