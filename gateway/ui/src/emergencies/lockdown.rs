//! Starts and ends an emergency: the lockdown of a building or of an area, which is also extended here, or any emergency plan.

use crate::client::{Client, ROWS_PER_REQUEST};
use crate::error::ApiRefusal;
use crate::form_responses::At;
use crate::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::access::areas::ListAreas;
use spalla_api::access::door_modes::{DoorModeQuery, ShowDoorModes};
use spalla_api::access::emergencies::{EmergencyEnd, EndEmergency, ListEmergencies, ListEmergencyPlans, NewEmergency, StartEmergency};
use spalla_api::flows::GroupQuery;
use spalla_api::flows::instance_start::{InstanceStarted, LockdownResult, LockdownState, NewInstance, StartInstance, UnstartedFlow};
use spalla_api::{ErrorCode, PageQuery};
use spalla_shared::resource::EmergencyPlan;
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
    // Without them, the page still offers the lockdown.
    let mut running = client.call_optional(ListEmergencies {}).await.map(|list| list.data).unwrap_or_default();
    let mut plans = client.call_optional(ListEmergencyPlans { site: site.into() }).await.map(|list| list.data).unwrap_or_default();
    running.retain(|one| one.site.as_str() == site);
    let is_calm = running.iter().all(|one| one.is_drill);
    // A drill can turn real.
    plans.retain(|plan| {
        plan.may_start && !running.iter().any(|one| one.plan.as_ref() == Some(&plan.name) && !one.is_drill && one.area.is_none())
    });
    // A real lockdown has its own buttons, for each area.
    running.retain(|one| one.plan.as_deref().is_some_and(|name| name != EmergencyPlan::LOCKDOWN || one.is_drill));
    let values = json!({
        "doors": doors, "site": site, "reason": reason, "areas": areas, "refused": refused, "plans": plans, "running_plans": running,
        "is_calm": is_calm && running.is_empty(),
    });
    client.page("pages/lockdown.html", values).await
}

#[derive(Deserialize)]
struct LockdownForm {
    site: String,
    reason: String,
    /// `lockdown`; or `extend` or `end-lockdown`, with `:AREA` for that of an area; or `start`, `drill` or `end-plan`, with `:PLAN`.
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
    let (action, plan) = form.form.split_once(':').unwrap_or((&form.form, ""));
    let (done, not_done) = match action {
        "start" | "drill" => ("emergency-started", "plan-not-started"),
        "end-plan" => ("emergency-ended", "plan-not-ended"),
        "end-lockdown" => ("end-lockdown", "not-ended"),
        "extend" => ("lockdown-extended", "not-extended"),
        _ => ("lockdown", "not-started"),
    };
    let is_of_plan = matches!(action, "start" | "drill" | "end-plan");
    let changed = match is_of_plan {
        true => change_plan(&client, &form, action, plan).await.map(Some),
        false => change_lockdown(&client, &form).await.map(|started| started.map(|started| (started.lockdown, started.not_started))),
    };
    let not_started = changed.iter().flatten().map(|(_, flows)| not_started_query(flows)).collect::<String>();
    // Somebody who only starts a plan has no console.
    let has_console = client.me().await.map_or(true, |me| me.permissions.contains(&Verb::View));
    let next = if has_console { "/doors" } else { "/emergency" };
    let redirect = |done: &str| Redirect::to(&format!("{next}?site={}&done={done}{not_started}", segment(&form.site))).into_response();
    let mut refused = match changed {
        Ok(None) => return Ok(redirect(done)),
        Ok(Some((None, _))) => return Ok(redirect("lockdown-requested")),
        Ok(Some((Some(result), _))) => match result.state {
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
    refused["plan"] = json!(is_of_plan.then_some(plan));
    let mut page = page(&client, &form.site, &form.reason, refused).await?;
    page.extensions_mut().insert(At(format!("/doors/lockdown?site={}", segment(&form.site))));
    Ok(page)
}

/// The result, if the gateway reports one, and the attached flows that have not started.
type Changed = (Option<LockdownResult>, Vec<UnstartedFlow>);

async fn change_plan(client: &Client, form: &LockdownForm, action: &str, plan: &str) -> Result<Changed, ApiRefusal> {
    let site = form.site.clone();
    let plan = plan.to_owned();
    let reason = form.reason.trim().to_owned();
    let changed = if action == "end-plan" {
        client.call(EndEmergency { site, plan, body: EmergencyEnd { reason, area: None } }).await?.data
    } else {
        let key = Some(format!("{}-{}", form.key, form.form));
        client.call(StartEmergency { site, body: NewEmergency { plan, reason, is_drill: action == "drill", key } }).await?.data
    };
    Ok((Some(changed.result), changed.not_started))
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
pub fn not_started_query(flows: &[UnstartedFlow]) -> String {
    flows.iter().map(|one| format!("&not-started={}", segment(&one.flow))).collect::<Vec<_>>().concat()
}
