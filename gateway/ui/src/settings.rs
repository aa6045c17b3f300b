//! Settings: policies, buildings, areas and pools. Everything that `spalla apply` can declare can be changed here.

use super::client::Client;
use super::{PageError, Ui};
use axum::Router;
use axum::extract::{Form, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::Deserialize;
use serde_json::{Value, json};

pub fn routes() -> Router<Ui> {
    Router::new().route("/settings", get(show).post(apply))
}

#[derive(Deserialize)]
struct Chosen {
    /// `kind/name` of a resource to change.
    edit: Option<String>,
}

async fn show(client: Client, Query(chosen): Query<Chosen>) -> Result<Response, PageError> {
    let edited = chosen.edit.as_deref().and_then(|edit| edit.split_once('/'));
    let text = match edited {
        Some((kind, name)) => {
            let resource = client.get(&format!("/resources/{}/{}", super::segment(kind), super::segment(name))).await?["data"].take();
            spalla_shared::yaml::text(&resource)
        }
        None => String::new(),
    };
    page(&client, edited, &text, None, None).await
}

/// `edited`: kind and name of the resource in the text. `checked`: what the text would declare.
async fn page(
    client: &Client,
    edited: Option<(&str, &str)>,
    text: &str,
    problem: Option<Value>,
    checked: Option<Value>,
) -> Result<Response, PageError> {
    let edited = edited.map(|(kind, name)| json!({ "kind": kind, "name": name }));
    let resources = client.get("/resources").await?["data"].take();
    let policies = client.get("/policies").await?["data"].take();
    let pending = pending(client).await;
    // People who see one site only get none.
    let history = client.get("/history").await.map(|mut found| found["data"].take()).unwrap_or_default();
    let mail = client.get("/mail").await.map(|mut found| found["data"].take()).unwrap_or_default();
    let values = json!({
        "resources": resources, "policies": policies, "pending": pending, "history": history, "text": text, "problem": problem,
        "checked": checked, "edited": edited, "mail": mail,
    });
    client.page("pages/settings.html", values).await
}

/// Changes that wait for approval, with their changed lines. People without the permission to see them get none.
pub async fn pending(client: &Client) -> Value {
    client.get("/pending-changes").await.map(|mut found| spalla_shared::diff::with_lines(found["data"].take())).unwrap_or_default()
}

#[derive(Deserialize)]
struct Declaration {
    text: String,
    /// Not empty: apply, not only check.
    #[serde(default)]
    apply: String,
}

async fn apply(client: Client, Form(form): Form<Declaration>) -> Result<Response, PageError> {
    match client.apply(form.text.clone(), form.apply.is_empty()).await {
        Ok(result) if form.apply.is_empty() => page(&client, None, &form.text, None, Some(result["data"].clone())).await,
        // Four-eyes control: somebody else decides.
        Ok(result) if is_pending(&result) => Ok(Redirect::to("/settings?done=settings-pending").into_response()),
        Ok(_) => Ok(Redirect::to("/settings?done=settings-applied").into_response()),
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => page(&client, None, &form.text, Some(refusal.problem()), None).await,
    }
}

/// Whether an accepted declaration waits for the approval of somebody else.
pub fn is_pending(result: &Value) -> bool {
    result["data"]["pending"].as_array().is_some_and(|work_items| !work_items.is_empty())
}
