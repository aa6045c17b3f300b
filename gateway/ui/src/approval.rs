//! The page behind an approval link: one question for one person, without a login.

use super::client::Client;
use super::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::Deserialize;
use serde_json::{Value, json};

pub fn routes() -> Router<Ui> {
    Router::new().route("/a/{token}", get(show).post(answer))
}

/// Shows the question, or what became of it. Changes nothing: mail scanners open every link.
async fn show(client: Client, Path(token): Path<String>) -> Result<Response, PageError> {
    page(&client, &token, None).await
}

async fn page(client: &Client, token: &str, problem: Option<Value>) -> Result<Response, PageError> {
    let link = client.get(&format!("/links/{}", segment(token))).await?["data"].take();
    client.public_page("pages/approval.html", json!({ "link": link, "problem": problem })).await
}

#[derive(Deserialize)]
struct Answer {
    choice: String,
    #[serde(default)]
    comment: String,
}

async fn answer(client: Client, Path(token): Path<String>, Form(form): Form<Answer>) -> Result<Response, PageError> {
    let comment = Some(form.comment.trim()).filter(|comment| !comment.is_empty());
    let body = json!({ "choice": form.choice, "comment": comment, "key": "link" });
    match client.post(&format!("/links/{}", segment(&token)), &body).await {
        Ok(_) => Ok(Redirect::to(&format!("/a/{}", segment(&token))).into_response()),
        // Somebody else was faster: the page shows the answer.
        Err(refusal) if refusal.status == 409 => page(&client, &token, Some(refusal.problem())).await,
        Err(refusal) => Err(refusal.into()),
    }
}
