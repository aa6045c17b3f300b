//! The pages of the control plane, over its API as the other pages are over the API of a gateway.

mod lockdowns;

use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_ui::client::Client;
use spalla_ui::session::{PasswordForm, session_cookie};
use spalla_ui::{PageError, segment, session};
use std::collections::BTreeSet;

/// Address, icon, title and visibility of each page, as `parts/frame.html` expects them.
fn navigation(is_administrator: bool) -> [(&'static str, &'static str, &'static str, bool); 6] {
    [
        ("/fleet", "building-2", "nav-buildings", true),
        ("/events", "history", "nav-events", true),
        ("/reports", "scroll-text", "nav-reports", true),
        ("/rollouts", "settings-2", "nav-rollouts", true),
        ("/meshes", "plug", "nav-meshes", is_administrator),
        ("/operators", "key-round", "nav-people", is_administrator),
    ]
}

pub fn router(api: Router, has_tls: bool) -> Router {
    let pages = Router::new()
        .route("/", get(async || Redirect::to("/fleet")))
        .route("/fleet", get(show))
        .route("/fleet/alarms/{id}", post(acknowledge))
        .route("/events", get(events))
        .route("/reports", get(report))
        .route("/rollouts", get(rollouts).post(start_rollout))
        .route("/rollouts/{id}", get(rollout).post(operate_rollout))
        .route("/meshes", get(meshes))
        // After a form, the page reads its own address again to stay current.
        .route("/meshes/code", get(meshes).post(create_code))
        .route("/meshes/revoke", post(revoke))
        .route("/operators", get(operators).post(give_role))
        .route("/operators/remove", post(take_role))
        .route("/operators/escalation", post(add_route))
        .route("/operators/escalation/{id}", post(remove_route))
        .route("/events/labels", post(set_labels))
        .merge(lockdowns::routes())
        .route("/account", get(account))
        .route("/account/password", post(change_password));
    spalla_ui::frame(pages.merge(session::login_routes()), api, has_tls)
}

async fn render(client: &Client, template: &str, mut values: Value) -> Result<Response, PageError> {
    let mut me = client.get("/whoami").await?["data"].take();
    me["navigation"] = json!(navigation(me["highest_role"] == "administrator"));
    if let Some(zone) = &client.browser_zone {
        values["zone"] = json!(zone);
    }
    client.render(template, me, values)
}

#[derive(Deserialize)]
struct FleetQuery {
    #[serde(default)]
    search: String,
    after: Option<usize>,
}

/// Open alarms, then all buildings.
async fn show(client: Client, Query(query): Query<FleetQuery>) -> Result<Response, PageError> {
    let after = query.after.map(|after| format!("&after={after}")).unwrap_or_default();
    let fleet = client.get(&format!("/buildings?search={}{after}", segment(&query.search))).await?;
    let alarms = client.get("/alarms").await?;
    let lockdowns = client.get("/lockdowns?active=true").await?["data"].take();
    let values = json!({ "fleet": fleet, "alarms": alarms, "lockdowns": lockdowns, "search": query.search });
    render(&client, "pages/fleet.html", values).await
}

async fn acknowledge(client: Client, Path(id): Path<i64>) -> Result<Response, PageError> {
    client.post(&format!("/alarms/{id}/acknowledge"), &json!({})).await?;
    Ok(Redirect::to("/fleet?done=alarm-acknowledged").into_response())
}

#[derive(Deserialize)]
struct EventQuery {
    #[serde(default)]
    search: String,
    building: Option<i64>,
    before: Option<i64>,
}

async fn events(client: Client, Query(query): Query<EventQuery>) -> Result<Response, PageError> {
    let number = |name: &str, value: Option<i64>| value.map(|value| format!("&{name}={value}")).unwrap_or_default();
    let building = number("building", query.building);
    let page = client.get(&format!("/events?search={}{building}{}", segment(&query.search), number("before", query.before))).await?;
    let place = match query.building {
        Some(id) => {
            let mut fleet = client.get(&format!("/buildings?id={id}")).await?;
            Some(fleet["data"][0].take())
        }
        None => None,
    };
    let values = json!({ "events": page, "search": query.search, "building": query.building, "place": place });
    render(&client, "pages/fleet_events.html", values).await
}

#[derive(Deserialize)]
struct LabelForm {
    building: i64,
    #[serde(default)]
    labels: String,
}

async fn set_labels(client: Client, Form(form): Form<LabelForm>) -> Result<Response, PageError> {
    let labels: Vec<&str> = form.labels.split_whitespace().collect();
    client.put(&format!("/buildings/{}/labels", form.building), &json!({ "labels": labels })).await?;
    Ok(Redirect::to(&format!("/events?building={}&done=settings-applied", form.building)).into_response())
}

#[derive(Deserialize)]
struct ReportQuery {
    #[serde(default)]
    from: String,
    #[serde(default)]
    until: String,
    /// By day: of one building, or of all.
    #[serde(default)]
    by: String,
    building: Option<i64>,
}

/// The last four weeks, unless the person chooses other days.
async fn report(client: Client, Query(query): Query<ReportQuery>) -> Result<Response, PageError> {
    let zone = match &client.browser_zone {
        Some(zone) => zone.clone(),
        None => client.zone(None).await?,
    };
    let days_ago = |days: i64| {
        let now = jiff::Timestamp::now().to_zoned(jiff::tz::TimeZone::get(&zone).unwrap_or(jiff::tz::TimeZone::UTC));
        now.date().saturating_sub(jiff::Span::new().days(days)).to_string()
    };
    let or = |text: String, default: String| if text.is_empty() { default } else { text };
    let (from, until) = (or(query.from, days_ago(27)), or(query.until, days_ago(0)));
    let by = if query.by == "day" { "day" } else { "building" };
    let building = query.building.map(|building| format!("&building={building}")).unwrap_or_default();
    let parameters = format!("from={}&until={}&zone={}&by={by}{building}", segment(&from), segment(&until), segment(&zone));
    let (lines, problem) = match client.get(&format!("/report?{parameters}")).await {
        Ok(mut found) => (found["data"].take(), None),
        Err(refusal) if refusal.status == 400 => (json!([]), Some(refusal.message)),
        Err(refusal) => return Err(refusal.into()),
    };
    let values = json!({ "lines": lines, "from": from, "until": until, "by": by, "building": query.building, "parameters": parameters, "problem": problem });
    render(&client, "pages/fleet_report.html", values).await
}

async fn rollouts(client: Client) -> Result<Response, PageError> {
    rollouts_page(&client, Value::Null).await
}

/// `form`: what was typed, if it was refused.
async fn rollouts_page(client: &Client, form: Value) -> Result<Response, PageError> {
    let rollouts = client.get("/rollouts").await?["data"].take();
    let organisations = with_role(client, &["administrator"]).await?;
    render(client, "pages/fleet_rollouts.html", json!({ "rollouts": rollouts, "form": form, "organisations": organisations })).await
}

/// Organisations with meshes in which the person has one of the roles.
async fn with_role(client: &Client, roles: &[&str]) -> Result<BTreeSet<String>, PageError> {
    let (meshes, me) = (client.get("/meshes").await?, client.get("/whoami").await?);
    let has_role = |organisation: &&str| {
        ["", organisation].iter().any(|name| me["data"]["roles"][name].as_str().is_some_and(|role| roles.contains(&role)))
    };
    let organisations = meshes["data"].as_array().into_iter().flatten().filter_map(|mesh| mesh["organisation"].as_str());
    Ok(organisations.filter(has_role).map(str::to_owned).collect())
}

#[derive(Deserialize, Serialize)]
struct RolloutForm {
    organisation: String,
    #[serde(default)]
    label: String,
    documents: String,
    reason: String,
    soak_minutes: u64,
}

/// Sends a form to the API. `Err` in the result: what was typed, with the reason why it was refused.
async fn submit(client: &Client, path: &str, form: impl Serialize) -> Result<Result<Value, Value>, PageError> {
    let mut form = json!(form);
    match client.post(path, &form).await {
        Ok(answer) => Ok(Ok(answer)),
        Err(refusal) if refusal.status >= 500 => Err(refusal.into()),
        Err(refusal) => {
            form["problem"] = json!(refusal.message);
            Ok(Err(form))
        }
    }
}

async fn start_rollout(client: Client, Form(form): Form<RolloutForm>) -> Result<Response, PageError> {
    match submit(&client, "/rollouts", form).await? {
        Ok(started) => Ok(Redirect::to(&format!("/rollouts/{}", started["data"]["id"])).into_response()),
        Err(form) => rollouts_page(&client, form).await,
    }
}

async fn rollout(client: Client, Path(id): Path<i64>) -> Result<Response, PageError> {
    let found = client.get(&format!("/rollouts/{id}")).await?["data"].take();
    render(&client, "pages/fleet_rollout.html", found).await
}

#[derive(Deserialize)]
struct ActionForm {
    action: String,
}

async fn operate_rollout(client: Client, Path(id): Path<i64>, Form(form): Form<ActionForm>) -> Result<Response, PageError> {
    let changed = client.post(&format!("/rollouts/{id}/{}", segment(&form.action)), &json!({})).await?;
    Ok(Redirect::to(&format!("/rollouts/{}", changed["data"]["id"])).into_response())
}

async fn meshes(client: Client) -> Result<Response, PageError> {
    meshes_page(&client, Value::Null).await
}

async fn meshes_page(client: &Client, code: Value) -> Result<Response, PageError> {
    let meshes = client.get("/meshes").await?["data"].take();
    render(client, "pages/fleet_meshes.html", json!({ "meshes": meshes, "code": code })).await
}

#[derive(Deserialize)]
struct CodeForm {
    #[serde(default)]
    organisation: String,
}

/// Shows the code on the answer of the form and nowhere else, because it is a secret.
async fn create_code(client: Client, Form(form): Form<CodeForm>) -> Result<Response, PageError> {
    let code = client.post("/codes", &json!({ "organisation": form.organisation })).await?["data"].take();
    meshes_page(&client, code).await
}

#[derive(Deserialize)]
struct RevokeForm {
    organisation: String,
    mesh: String,
}

async fn revoke(client: Client, Form(form): Form<RevokeForm>) -> Result<Response, PageError> {
    client.delete(&format!("/meshes/{}/{}", segment(&form.organisation), segment(&form.mesh))).await?;
    Ok(Redirect::to("/meshes?done=mesh-revoked").into_response())
}

async fn operators(client: Client) -> Result<Response, PageError> {
    operators_page(&client, json!({})).await
}

/// `values`: `created` for a new person, or `form` or `route_form` with what was typed, if it was refused.
async fn operators_page(client: &Client, mut values: Value) -> Result<Response, PageError> {
    values["operators"] = client.get("/operators").await?["data"].take();
    values["routes"] = client.get("/alarm-routes").await?["data"].take();
    values["organisations"] = json!(with_role(client, &["administrator"]).await?);
    for name in ["created", "form", "route_form"] {
        // Templates refuse unknown names.
        values[name] = values[name].take();
    }
    render(client, "pages/fleet_operators.html", values).await
}

#[derive(Deserialize, Serialize)]
struct RouteForm {
    organisation: String,
    #[serde(default)]
    label: String,
    after_minutes: i64,
    url: String,
}

async fn add_route(client: Client, Form(form): Form<RouteForm>) -> Result<Response, PageError> {
    match submit(&client, "/alarm-routes", form).await? {
        Ok(_) => Ok(Redirect::to("/operators?done=settings-applied").into_response()),
        Err(form) => operators_page(&client, json!({ "route_form": form })).await,
    }
}

async fn remove_route(client: Client, Path(id): Path<i64>) -> Result<Response, PageError> {
    client.delete(&format!("/alarm-routes/{id}")).await?;
    Ok(Redirect::to("/operators?done=settings-applied").into_response())
}

#[derive(Deserialize, Serialize)]
struct RoleForm {
    name: String,
    #[serde(default)]
    organisation: String,
    #[serde(default)]
    role: String,
}

/// Shows the password of a new operator on the answer of the form and nowhere else.
async fn give_role(client: Client, Form(form): Form<RoleForm>) -> Result<Response, PageError> {
    match submit(&client, "/operators", form).await? {
        Ok(mut given) if given["data"]["password"].is_string() => operators_page(&client, json!({ "created": given["data"].take() })).await,
        Ok(_) => Ok(Redirect::to("/operators?done=settings-applied").into_response()),
        Err(form) => operators_page(&client, json!({ "form": form })).await,
    }
}

async fn take_role(client: Client, Form(form): Form<RoleForm>) -> Result<Response, PageError> {
    client.delete(&format!("/operators/{}?organisation={}", segment(&form.name), segment(&form.organisation))).await?;
    Ok(Redirect::to("/operators?done=settings-applied").into_response())
}

async fn account(client: Client) -> Result<Response, PageError> {
    render(&client, "pages/fleet_account.html", json!({})).await
}

async fn change_password(client: Client, Form(form): Form<PasswordForm>) -> Result<Response, PageError> {
    match client.post("/password", &json!(form)).await {
        Ok(login) => Ok((session_cookie(&client, &login), Redirect::to("/account?done=password-changed")).into_response()),
        Err(refusal) if refusal.status >= 500 => Err(refusal.into()),
        Err(refusal) => render(&client, "pages/fleet_account.html", json!({ "problem": refusal.message })).await,
    }
}
