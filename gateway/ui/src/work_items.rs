//! Approvals and tasks: those of the person, or all.

use super::client::Client;
use super::forms::{self, Typed};
use super::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::Deserialize;
use serde_json::{Value, json};

/// Work items on one page.
const PAGE_LEN: usize = 100;

pub fn routes() -> Router<Ui> {
    Router::new().route("/my-work", get(list)).route("/my-work/{id}", get(show).post(complete))
}

#[derive(Deserialize)]
struct ListQuery {
    /// Also the work of others.
    all: Option<String>,
    after: Option<String>,
}

async fn list(client: Client, Query(query): Query<ListQuery>) -> Result<Response, PageError> {
    let all = query.all.is_some();
    let after = query.after.map(|after| format!("&after={}", segment(&after))).unwrap_or_default();
    let items = client.get(&format!("/work-items?mine={}&limit={PAGE_LEN}{after}", !all)).await?;
    client.page("pages/work.html", json!({ "items": items, "all": all })).await
}

async fn show(client: Client, Path(id): Path<String>) -> Result<Response, PageError> {
    item_page(&client, &id, &Typed::new(), None).await
}

async fn item_page(client: &Client, id: &str, typed: &Typed, problem: Option<Value>) -> Result<Response, PageError> {
    let [item, visit, watch_list] = match client.get(&format!("/work-items/{}", segment(id))).await {
        Ok(mut found) => ["data", "visit", "watch_list"].map(|part| found[part].take()),
        // With the back button, after the answer.
        Err(refusal) if refusal.status == 404 => return Ok(Redirect::to("/my-work?done=work-gone").into_response()),
        Err(refusal) => return Err(refusal.into()),
    };
    let answer = form(&item, typed);
    // A change of rules: people see what they decide about.
    let changes = super::settings::pending(client).await;
    let is_of_item = |change: &&Value| change["work_items"].as_array().is_some_and(|items| items.iter().any(|item| item == id));
    let change = changes.as_array().into_iter().flatten().find(is_of_item);
    // An alarm, or a door that someone has to look after.
    let device = match item["data"]["device"].as_str() {
        Some(device) => client.get(&format!("/devices?ids={}", segment(device))).await.map(|mut found| found["data"][0].take()),
        None => Ok(Value::Null),
    };
    let values = json!({
        "site": visit["site"], "item": item, "device": device.unwrap_or_default(), "answer": answer, "problem": problem, "change": change,
        "visit": visit, "watch_list": watch_list,
    });
    client.page("pages/work_item.html", values).await
}

async fn complete(client: Client, Path(id): Path<String>, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    let too_late = || Ok(Redirect::to("/my-work?done=work-too-late").into_response());
    let item = match client.get(&format!("/work-items/{}", segment(&id))).await {
        Err(refusal) if refusal.status == 404 => return too_late(),
        found => found?["data"].take(),
    };
    let body = completion(&item, &typed);
    match client.post(&format!("/work-items/{}/complete", segment(&id)), &body).await {
        Ok(_) => Ok(Redirect::to("/my-work?done=work-completed").into_response()),
        Err(refusal) if refusal.status == 404 => too_late(),
        // Also while a leader is elected: nothing that was typed is lost.
        Err(refusal) if refusal.status != 401 => item_page(&client, &id, &typed, Some(refusal.problem())).await,
        Err(refusal) => Err(refusal.into()),
    }
}

/// For `parts/answer.html`.
pub fn form(item: &Value, typed: &Typed) -> Value {
    let key = typed.get("key").cloned().unwrap_or_else(|| format!("{:032x}", rand::random::<u128>()));
    json!({ "fields": forms::fields(&item["form"], typed, zone(item)), "comment": typed.get("comment"), "key": key })
}

/// What was typed into [`form`], as the API takes it.
pub fn completion(item: &Value, typed: &Typed) -> Value {
    let comment = typed.get("comment").map(|comment| comment.trim()).filter(|comment| !comment.is_empty());
    let mut body = json!({ "comment": comment, "key": typed.get("key") });
    match typed.get("choice") {
        Some(choice) => body["choice"] = json!(choice),
        None => body["answers"] = forms::answers(&item["form"], typed, zone(item)),
    }
    body
}

fn zone(item: &Value) -> &str {
    item["time_zone"].as_str().unwrap_or("UTC")
}
