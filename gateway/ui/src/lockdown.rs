//! Starts, extends and ends the lockdown of a building or of an area. Flows do that, so that policies apply.

use super::client::{Client, ROWS_PER_REQUEST};
use super::error::ApiRefusal;
use super::form_responses::At;
use super::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::access::areas::ListAreas;
use spalla_api::access::door_modes::{DoorModeQuery, ShowDoorModes};
use spalla_api::flows::GroupQuery;
use spalla_api::flows::instance_start::{InstanceStarted, LockdownState, NewInstance, StartInstance};
use spalla_api::{ErrorCode, PageQuery};
use spalla_shared::verb::Verb;

/// What one press of the button adds to a lockdown.
const EXTENSION_S: i64 = 3_600;

pub fn routes() -> Router<Ui> {
    Router::new().route("/doors/lockdown", get(show).post(submit))
}

#[derive(Deserialize)]
struct PageOf {
    site: Option<String>,
    /// Fills the field, for the button that ends a lockdown.
    #[serde(default)]
    reason: String,
}

async fn show(client: Client, Query(query): Query<PageOf>) -> Result<Response, PageError> {
    let site = query.site.unwrap_or(client.me().await?.site.to_string());
    page(&client, &site, &query.reason, Value::Null).await
}

async fn page(client: &Client, site: &str, reason: &str, refused: Value) -> Result<Response, PageError> {
    let mut areas = Vec::new();
    if client.me().await?.permissions.contains(&Verb::Lockdown) {
        // Without them, the page still offers the whole building.
        let listed = client.all(|after| ListAreas { query: PageQuery { limit: Some(ROWS_PER_REQUEST), after } }).await;
        areas = listed.map(|page| page.data).unwrap_or_default();
        areas.retain(|area| area.doors.iter().any(|door| door.site().as_str() == site));
    }
    let query = DoorModeQuery { limit: Some(1), ..DoorModeQuery::default() };
    let doors = client.call_optional(ShowDoorModes { site: site.into(), query }).await.ok().map(|list| list.data);
    client.page("pages/lockdown.html", json!({ "doors": doors, "site": site, "reason": reason, "areas": areas, "refused": refused })).await
}

#[derive(Deserialize)]
struct LockdownForm {
    site: String,
    reason: String,
    /// `lockdown`; or `extend` or `end-lockdown`, with `:AREA` for that of an area.
    form: String,
    /// For `lockdown`. Empty: the whole building.
    #[serde(default)]
    area: String,
    /// For `lockdown`. 0: until somebody ends it.
    #[serde(default)]
    hours: u8,
    key: String,
}

async fn submit(client: Client, Form(form): Form<LockdownForm>) -> Result<Response, PageError> {
    let (done, not_done) = match form.form.split(':').next() {
        Some("end-lockdown") => ("end-lockdown", "not-ended"),
        Some("extend") => ("lockdown-extended", "not-extended"),
        _ => ("lockdown", "not-started"),
    };
    let changed = change_lockdown(&client, &form).await;
    let not_started = changed.iter().flatten().map(not_started_query).collect::<String>();
    let redirect = |done: &str| Redirect::to(&format!("/doors?site={}&done={done}{not_started}", segment(&form.site))).into_response();
    let mut refused = match changed {
        Ok(None) => return Ok(redirect(done)),
        Ok(Some(InstanceStarted { lockdown: None, .. })) => return Ok(redirect("lockdown-requested")),
        Ok(Some(InstanceStarted { lockdown: Some(result), .. })) => match result.state {
            LockdownState::Reached => return Ok(redirect(done)),
            LockdownState::Unknown => json!({ "outcome": "unknown", "result": result }),
            LockdownState::Waiting | LockdownState::Failed => json!({ "outcome": not_done, "result": result }),
        },
        Err(refusal) if refusal.status == 401 => return Err(refusal.into()),
        Err(refusal) => {
            // Only a refusal of the request itself proves that nothing has happened.
            let is_unknown = refusal.status >= 500 && refusal.code != ErrorCode::NoQuorum;
            json!({ "outcome": if is_unknown { "unknown" } else { not_done }, "problem": refusal.problem() })
        }
    };
    refused["area"] = json!(form.area);
    refused["hours"] = json!(form.hours);
    let mut page = page(&client, &form.site, &form.reason, refused).await?;
    page.extensions_mut().insert(At(format!("/doors/lockdown?site={}", segment(&form.site))));
    Ok(page)
}

/// `None`: there was nothing to do.
async fn change_lockdown(client: &Client, form: &LockdownForm) -> Result<Option<InstanceStarted>, ApiRefusal> {
    let (action, area) = form.form.split_once(':').unwrap_or((&form.form, if form.form == "lockdown" { &form.area } else { "" }));
    let (area, now) = (Some(area).filter(|area| !area.is_empty()), jiff::Timestamp::now().as_second());
    let input = |until_s: Option<i64>| {
        let until = until_s.and_then(|seconds| jiff::Timestamp::from_second(seconds).ok()).map(|until| until.to_string());
        let fields = [("site", Some(&*form.site)), ("reason", Some(form.reason.trim())), ("area", area), ("until", until.as_deref())];
        fields.into_iter().filter_map(|(name, value)| Some((name, value?))).collect::<Value>()
    };
    // One page has several buttons, and each of them acts once.
    let key = format!("{}-{action}-{}", form.key, area.unwrap_or_default());
    match action {
        "end-lockdown" => start(client, "end-lockdown", &form.site, input(None), key).await.map(Some),
        "extend" => {
            let me = client.me().await?;
            let mut running = me.door_modes.iter().filter(|modes| modes.site.as_str() == form.site).flat_map(|modes| &modes.lockdowns);
            let until = match running.find(|lockdown| lockdown.area.as_deref() == area).map(|lockdown| lockdown.until) {
                Some(Some(until)) => Some((until.0.millis() / 1_000).max(now) + EXTENSION_S),
                // Somebody has removed its end meanwhile.
                Some(None) => return Ok(None),
                None => Some(now + EXTENSION_S),
            };
            match start(client, "lockdown", &form.site, input(until), key.clone()).await {
                // The flows of release 0.1.0 run once at a time, and get a new end from `end-lockdown`.
                Err(refusal) if refusal.status == 409 => start(client, "end-lockdown", &form.site, input(until), key).await,
                started => started,
            }
            .map(Some)
        }
        _ => {
            let until = (form.hours > 0).then(|| now + i64::from(form.hours) * 3_600);
            start(client, "lockdown", &form.site, input(until), key).await.map(Some)
        }
    }
}

/// Uses the button `form` at a site.
pub async fn start(client: &Client, form: &str, site: &str, input: Value, key: String) -> Result<InstanceStarted, ApiRefusal> {
    let body = NewInstance { form: Some(form.into()), input, key: Some(key), ..NewInstance::default() };
    Ok(client.call(StartInstance { query: GroupQuery { group: None, site: Some(site.into()) }, body }).await?.data)
}

/// The end of the address of the page after a button, which then names the attached flows that have not started.
pub fn not_started_query(started: &InstanceStarted) -> String {
    started.not_started.iter().map(|one| format!("&not-started={}", segment(&one.flow))).collect::<Vec<_>>().concat()
}
