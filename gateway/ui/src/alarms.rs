//! Alarms of devices: open work items of the flows with the tag `form: alarm`, and those that somebody has acknowledged.

use super::client::Client;
use super::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::Deserialize;
use serde_json::{Value, json};

/// Open alarms on one page, newest first.
const OPEN_MAX: usize = 50;
/// Acknowledged alarms on one page.
const PAGE_LEN: usize = 100;

pub fn routes() -> Router<Ui> {
    Router::new().route("/alarms", get(list)).route("/alarms/{id}", post(acknowledge))
}

/// The open alarms of a site: `{id, to, alarm, device, title, at, text, watched_by}`. `devices`: those whose names and cameras are known already.
pub async fn open(client: &Client, site: &str, devices: &Value) -> Result<Vec<Value>, PageError> {
    let items = client.get(&format!("/work-items?form=alarm&limit=1000&site={}", segment(site))).await?["data"].take();
    let mut alarms = Vec::new();
    for item in items.as_array().into_iter().flatten().rev().take(OPEN_MAX) {
        let id = item["data"]["device"].as_str().unwrap_or_default();
        let known = devices.as_array().into_iter().flatten().find(|device| device["id"] == id).cloned();
        let device = match known {
            Some(device) => device,
            None => client.get(&format!("/devices?ids={}", segment(id))).await?["data"].get(0).cloned().unwrap_or_default(),
        };
        alarms.push(json!({
            "id": item["id"], "to": item["to"], "alarm": item["data"]["alarm"], "device": id, "title": device["title"],
            "at": item["created_at"], "text": item["title"], "watched_by": device["watched_by"],
        }));
    }
    Ok(alarms)
}

#[derive(Deserialize)]
struct ListQuery {
    site: Option<String>,
    after: Option<String>,
}

/// All alarms of a site: the open ones, and who acknowledged the others.
async fn list(client: Client, Query(query): Query<ListQuery>) -> Result<Response, PageError> {
    let me = client.get("/whoami").await?["data"].take();
    let site = query.site.or_else(|| me["site"].as_str().map(str::to_owned)).unwrap_or_default();
    let flows = client.get("/flows?form=alarm").await?;
    let flow = flows["data"].as_array().into_iter().flatten().find(|flow| flow["current"] == true).cloned().unwrap_or_default();
    let is_elsewhere = me["sites"].as_array().into_iter().flatten().any(|known| known["name"] == site && known["is_local"] == false);
    let past = match (flow["namespace"].as_str(), flow["name"].as_str()) {
        (Some(namespace), Some(name)) if !is_elsewhere => {
            let after = query.after.map(|after| format!("&after={}", segment(&after))).unwrap_or_default();
            let flow = segment(&format!("{namespace}/{name}:"));
            client.get(&format!("/instances?status=finished&limit={PAGE_LEN}&site={}&flow={flow}{after}", segment(&site))).await?
        }
        _ => Value::Null,
    };
    let values = json!({ "site": site, "alarms": open(&client, &site, &Value::Null).await?, "past": past, "has_flow": !flow.is_null() });
    client.render("pages/alarms.html", me, values)
}

#[derive(Deserialize)]
struct Acknowledgement {
    site: String,
    #[serde(default)]
    note: String,
}

async fn acknowledge(client: Client, Path(id): Path<String>, Form(form): Form<Acknowledgement>) -> Result<Response, PageError> {
    let path = format!("/work-items/{}", segment(&id));
    let item = client.get(&path).await?["data"].take();
    let comment = Some(form.note.trim()).filter(|note| !note.is_empty());
    let body = match item["choices"][0].as_str() {
        Some(choice) => json!({ "choice": choice, "comment": comment }),
        None => json!({ "answers": {}, "comment": comment }),
    };
    client.post(&format!("{path}/complete"), &body).await?;
    Ok(Redirect::to(&format!("/doors?site={}&done=alarm-acknowledged", segment(&form.site))).into_response())
}
