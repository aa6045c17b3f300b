//! The page behind an approval link: one question for one person, without a login.

use crate::client::Client;
use crate::forms::Typed;
use crate::work::work_items;
use crate::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::flows::work_item_links::{AnswerWorkItemLink, ShowWorkItemLink};

pub fn routes() -> Router<Ui> {
    Router::new().route("/a/{token}", get(show).post(answer))
}

/// The answer that the person has tapped in a message.
#[derive(Deserialize)]
struct Proposed {
    choice: Option<String>,
}

/// Shows the question, or what became of it. Changes nothing: mail scanners open every link.
async fn show(client: Client, Path(token): Path<String>, Query(Proposed { choice }): Query<Proposed>) -> Result<Response, PageError> {
    page(&client, &token, &Typed::new(), choice, None).await
}

async fn page(
    client: &Client,
    token: &str,
    typed: &Typed,
    proposed: Option<String>,
    problem: Option<Value>,
) -> Result<Response, PageError> {
    let link = client.call(ShowWorkItemLink { token: token.into() }).await?.data;
    let mut answer = work_items::form(link.work_item.as_ref(), typed, &client.language);
    answer["proposed"] = json!(proposed);
    client
        .public_page(
            "pages/approval.html",
            json!({ "zone": link.time_zone, "link": link, "token": token, "answer": answer, "problem": problem }),
        )
        .await
}

async fn answer(client: Client, Path(token): Path<String>, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    let link = client.call(ShowWorkItemLink { token: token.clone() }).await?.data;
    let body = work_items::completion(link.work_item.as_ref(), &typed);
    match client.call(AnswerWorkItemLink { token: token.clone(), body }).await {
        Ok(_) => Ok(Redirect::to(&format!("/a/{}", segment(&token))).into_response()),
        // Nothing that was typed is lost. If somebody else was faster, the page shows the answer.
        Err(refusal) => page(&client, &token, &typed, None, Some(refusal.problem())).await,
    }
}
