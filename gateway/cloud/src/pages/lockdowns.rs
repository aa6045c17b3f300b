//! Lockdowns of many buildings, and the search in all of them.

use super::{Client, render, submit, with_role};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_ui::{PageError, Ui, segment};

pub fn routes() -> Router<Ui> {
    Router::new().route("/lockdowns", get(list).post(start)).route("/lockdowns/{id}/end", post(end)).route("/search", get(search))
}

async fn list(client: Client) -> Result<Response, PageError> {
    page(&client, Value::Null).await
}

/// `form`: what was typed, if it was refused.
async fn page(client: &Client, form: Value) -> Result<Response, PageError> {
    let lockdowns = client.get("/lockdowns").await?["data"].take();
    let organisations = with_role(client, &["responder", "administrator"]).await?;
    let now = spalla_broker::clock::wall_now().to_rfc3339();
    let values = json!({ "lockdowns": lockdowns, "form": form, "organisations": organisations, "now": now });
    render(client, "pages/fleet_lockdowns.html", values).await
}

#[derive(Deserialize, Serialize)]
struct LockdownForm {
    organisation: String,
    #[serde(default)]
    label: String,
    reason: String,
    minutes: u64,
}

async fn start(client: Client, Form(form): Form<LockdownForm>) -> Result<Response, PageError> {
    match submit(&client, "/lockdowns", form).await? {
        Ok(_) => Ok(Redirect::to("/lockdowns").into_response()),
        Err(form) => page(&client, form).await,
    }
}

#[derive(Deserialize, Serialize)]
struct EndForm {
    minutes: u64,
}

async fn end(client: Client, Path(id): Path<i64>, Form(form): Form<EndForm>) -> Result<Response, PageError> {
    client.post(&format!("/lockdowns/{id}/end"), &json!(form)).await?;
    Ok(Redirect::to("/lockdowns").into_response())
}

#[derive(Deserialize)]
struct SearchQuery {
    #[serde(default)]
    text: String,
}

async fn search(client: Client, Query(SearchQuery { text }): Query<SearchQuery>) -> Result<Response, PageError> {
    let (found, problem) = match text.trim().is_empty() {
        true => (Value::Null, None),
        false => match client.get(&format!("/search?text={}", segment(&text))).await {
            Ok(mut found) => (found["data"].take(), None),
            Err(refusal) if refusal.status == 400 => (Value::Null, Some(refusal.message)),
            Err(refusal) => return Err(refusal.into()),
        },
    };
    render(&client, "pages/fleet_search.html", json!({ "text": text, "found": found, "problem": problem })).await
}
