//! The photo on the page of a person.

use crate::client::Client;
use crate::upload::Upload;
use crate::{PageError, Ui, people, segment};
use axum::Router;
use axum::extract::{DefaultBodyLimit, Multipart, Path};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::post;
use spalla_api::BODY_SIZE_MAX;
use spalla_api::content::File;
use spalla_api::people::photos::{RemovePersonPhoto, SetPersonPhoto};

pub fn routes() -> Router<Ui> {
    Router::new().route("/people/{person}/photo", post(submit).layer(DefaultBodyLimit::max(BODY_SIZE_MAX)))
}

async fn submit(client: Client, Path(id): Path<String>, form: Multipart) -> Result<Response, PageError> {
    let (form, person) = (Upload::read(form).await?, id.clone());
    let result = if form.text("action") == "remove" {
        client.call(RemovePersonPhoto { person }).await
    } else {
        client.call(SetPersonPhoto { person, body: File(form.file("photo").unwrap_or_default()) }).await
    };
    match result {
        Ok(_) => Ok(Redirect::to(&format!("/people/{}?done=person-saved", segment(&id))).into_response()),
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => people::page_with_problem(&client, &id, refusal.problem()).await,
    }
}
