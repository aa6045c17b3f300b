//! Deletes a declared resource. Its page has a form for it, which asks before.

use crate::client::Client;
use crate::resource_forms::Subject;
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::Form;
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::post;
use serde::Deserialize;
use spalla_api::access::answers::{AccessPreviewQuery, PreviewAccess};
use spalla_api::content::Yaml;
use spalla_api::resources::deletions::{DeleteResource, DeleteResourceQuery};

pub fn routes() -> Router<Ui> {
    Router::new().route("/delete", post(delete))
}

#[derive(Deserialize)]
struct Deletion {
    kind: String,
    name: String,
    /// A list under `/settings` to return to.
    #[serde(default)]
    list: String,
}

/// Returns to the list in which the resource was.
async fn delete(client: Client, Form(form): Form<Deletion>) -> Result<Response, PageError> {
    // The question on the page of a person says that they lose all access.
    if form.kind != "person" {
        let query =
            AccessPreviewQuery { delete: Some(format!("{}/{}", form.kind, form.name)), limit: Some(1), ..AccessPreviewQuery::default() };
        if let Ok(preview) = client.call_optional(PreviewAccess { query, body: Yaml(String::new()) }).await {
            client.confirm(preview.data.effects)?;
        }
    }
    let deleted =
        client.call(DeleteResource { kind: form.kind.clone(), name: form.name, query: DeleteResourceQuery::default() }).await?.data;
    let list = match form.kind.as_str() {
        "device" => "/devices",
        "monitor" => "/monitors",
        "person" => "/people",
        "connection" => "/connections",
        "access-rule" => "/access",
        "access-group" => "/access/groups",
        "schedule" => "/access/schedules",
        "rota" => "/duty",
        "holiday-calendar" => "/access/holidays",
        _ if Subject::LISTED.iter().any(|subject| subject.address() == form.list) => &form.list,
        _ => "/settings",
    };
    let done = if deleted.pending.is_empty() { "deleted" } else { "settings-pending" };
    Ok(Redirect::to(&format!("{list}?done={done}")).into_response())
}
