//! Devices: their states, messages and logins, and new devices that want to be admitted.

use super::client::Client;
use super::form_responses::At;
use super::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// Devices on one page.
const PAGE_LEN: usize = 100;

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/devices", get(list))
        .route("/devices/new", get(new).post(add))
        .route("/devices/{site}/{name}", get(show))
        .route("/devices/{site}/{name}/{action}", post(operate))
        .route("/devices/proposals/{site}/{name}", post(admit))
}

#[derive(Deserialize)]
struct ListQuery {
    #[serde(default)]
    site: String,
    #[serde(default)]
    search: String,
    /// `yes` or `no`.
    #[serde(default)]
    online: String,
    after: Option<String>,
}

async fn list(client: Client, Query(query): Query<ListQuery>) -> Result<Response, PageError> {
    let mut path = format!("/devices?limit={PAGE_LEN}&search={}", segment(&query.search));
    if !query.site.is_empty() {
        path += &format!("&site={}", segment(&query.site));
    }
    if !query.online.is_empty() {
        path += &format!("&online={}", query.online == "yes");
    }
    if let Some(after) = &query.after {
        path += &format!("&after={}", segment(after));
    }
    let devices = client.get(&path).await?;
    // People who only look have no permission for proposals.
    let proposals = client.get("/devices/proposals").await.map(|mut found| found["data"].take()).unwrap_or_default();
    let values = json!({
        "devices": devices, "proposals": proposals, "search": query.search, "online": query.online, "chosen_site": query.site,
    });
    client.page("pages/devices.html", values).await
}

async fn show(client: Client, Path((site, name)): Path<(String, String)>) -> Result<Response, PageError> {
    device_page(&client, &site, &name, Value::Null).await
}

/// `login`: a new password, which is shown only once.
async fn device_page(client: &Client, site: &str, name: &str, login: Value) -> Result<Response, PageError> {
    let device = client.get(&format!("/devices/{}/{}", segment(site), segment(name))).await?["data"].take();
    let mut page = client.page("pages/device.html", json!({ "site": site, "name": name, "device": device, "login": login })).await?;
    page.extensions_mut().insert(At(format!("/devices/{}/{}", segment(site), segment(name))));
    Ok(page)
}

async fn new(client: Client) -> Result<Response, PageError> {
    new_page(&client, &NewDevice::default(), None).await
}

#[derive(Default, Deserialize, serde::Serialize)]
#[serde(default)]
struct NewDevice {
    site: String,
    name: String,
    title: String,
    profile: String,
    zone: String,
    opens: String,
    /// Not empty: a reader for the way out.
    is_exit: String,
}

async fn new_page(client: &Client, form: &NewDevice, problem: Option<Value>) -> Result<Response, PageError> {
    let (built_in, declared) = (client.get("/library?kind=profile").await?, client.get("/resources").await?);
    // A profile of the mesh takes precedence over that of the library with the same name.
    let all = [&built_in["data"], &declared["data"]["profiles"]].into_iter().filter_map(Value::as_array).flatten();
    let by_name: BTreeMap<&str, &Value> = all.map(|profile| (profile["name"].as_str().unwrap_or_default(), profile)).collect();
    let mut profiles: Vec<&Value> = by_name.into_values().collect();
    profiles.sort_by_key(|profile| profile["title"].as_str().map(str::to_lowercase));
    client.page("pages/device_new.html", json!({ "form": form, "profiles": profiles, "problem": problem })).await
}

async fn add(client: Client, Form(form): Form<NewDevice>) -> Result<Response, PageError> {
    let optional = |text: &str| Some(text.trim().to_owned()).filter(|text| !text.is_empty());
    let (site, name) = (form.site.trim(), form.name.trim());
    let body = json!({
        "id": format!("{site}/{name}"), "profile": optional(&form.profile), "title": optional(&form.title), "zone": optional(&form.zone),
        "opens": optional(&form.opens), "direction": optional(&form.is_exit).map(|_| "out"),
    });
    if name.is_empty() || name.contains(|letter: char| letter.is_whitespace() || "/+#$".contains(letter)) {
        let problem = format!("“{name}” cannot be a short name; use no spaces and none of the characters / + # $");
        return new_page(&client, &form, Some(json!(problem))).await;
    }
    if client.get(&format!("/devices/{}/{}", segment(site), segment(name))).await.is_ok() {
        return new_page(&client, &form, Some(json!(format!("{site}/{name} exists already; choose another short name")))).await;
    }
    match client.post("/devices", &body).await {
        Ok(mut added) => device_page(&client, site, name, added["data"].take()).await,
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => new_page(&client, &form, Some(refusal.problem())).await,
    }
}

async fn operate(client: Client, Path((site, name, action)): Path<(String, String, String)>) -> Result<Response, PageError> {
    let path = format!("/devices/{}/{}/{}", segment(&site), segment(&name), segment(&action));
    let login = client.post(&path, &json!({})).await?["data"].take();
    device_page(&client, &site, &name, login).await
}

#[derive(Deserialize)]
struct Admission {
    #[serde(default)]
    title: String,
    #[serde(default)]
    zone: String,
    #[serde(default)]
    fail_mode: String,
}

async fn admit(client: Client, Path((site, name)): Path<(String, String)>, Form(form): Form<Admission>) -> Result<Response, PageError> {
    let optional = |text: &str| Some(text.trim().to_owned()).filter(|text| !text.is_empty());
    let body = json!({ "title": optional(&form.title), "zone": optional(&form.zone), "fail_mode": optional(&form.fail_mode) });
    let admitted = client.post(&format!("/devices/proposals/{}/{}/admit", segment(&site), segment(&name)), &body).await?;
    if admitted["data"]["password"].is_string() {
        return device_page(&client, &site, &name, admitted["data"].clone()).await;
    }
    Ok(Redirect::to("/devices?done=device-admitted").into_response())
}
