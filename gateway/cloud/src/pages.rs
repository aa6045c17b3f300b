//! The pages of the control plane, over its API as the other pages are over the API of a gateway.

mod emergencies;
mod lockdowns;
mod rollout_forms;
mod rollout_source;
mod titles;

use crate::endpoints::alarm_routes::{AddAlarmRoute, ListAlarmRoutes, NewAlarmRoute, RemoveAlarmRoute};
use crate::endpoints::buildings::{BuildingQuery, Labels, ListBuildings, SetLabels};
use crate::endpoints::enrolment::{CodeRequest, CreateCode, ListMeshes, NewCode, RevokeMesh};
use crate::endpoints::events::{AcknowledgeAlarm, EventQuery, ListEvents, ListOpenAlarms, OpenAlarmQuery};
use crate::endpoints::lockdowns::{ListLockdowns, LockdownQuery};
use crate::endpoints::login::Caller;
use crate::endpoints::operators::{GiveRole, GivenRole, ListOperators, OrganisationQuery, RoleRequest, TakeRole};
use crate::endpoints::reports::{Grouping, Report, ReportLine, ReportQuery, ShowReport};
use crate::endpoints::rollouts::{OperateRollout, ShowRollout};
use crate::store::Role;
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_api::Endpoint;
use spalla_api::people::sessions::{ChangePassword, PasswordRequest};
use spalla_ui::client::Client;
use spalla_ui::session::session_cookie;
use spalla_ui::{PageError, help, segment, session};
use std::collections::BTreeSet;

/// Address, icon, title and visibility of each page, as `parts/frame.html` expects them. `me` is the [`Caller`].
fn navigation(me: &Value) -> Value {
    let is_administrator = me["highest_role"] == json!(Role::Administrator);
    json!([
        ("/fleet", "building-2", "nav-buildings", true),
        ("/events", "history", "nav-events", true),
        ("/reports", "scroll-text", "nav-reports", true),
        ("/rollouts", "settings-2", "nav-rollouts", true),
        ("/meshes", "plug", "nav-meshes", is_administrator),
        ("/operators", "key-round", "nav-people", is_administrator),
    ])
}

pub fn router(api: Router, has_tls: bool) -> Router {
    let pages = Router::new()
        .route("/", get(async || Redirect::to("/fleet")))
        .route("/fleet", get(show))
        .route("/fleet/alarms/{id}", post(acknowledge))
        .route("/events", get(events))
        .route("/reports", get(report))
        .merge(rollout_forms::routes())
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
        .merge(help::routes(help::Server::ControlPlane { navigation }))
        .route("/account", get(account))
        .route("/account/password", post(change_password));
    spalla_ui::frame(pages.merge(session::login_routes()), api, has_tls)
}

async fn render(client: &Client, template: &str, mut values: Value) -> Result<Response, PageError> {
    let caller: Caller = client.caller().await?;
    let mut me = json!(caller);
    me["navigation"] = navigation(&me);
    let buildings = titles::buildings(client).await?;
    me["shown_emergencies"] = json!(emergencies::rows(&buildings, &caller));
    values["titles"] = json!(titles::by_id(&buildings));
    // Its buildings are in many zones, so times are those of the reader.
    values["names_zone"] = json!(true);
    if let Some(zone) = &client.browser_zone {
        values["zone"] = json!(zone);
    }
    client.render(template, &me, values)
}

#[derive(Deserialize)]
struct FleetQuery {
    #[serde(default)]
    search: String,
    after: Option<usize>,
}

/// Open alarms, then all buildings.
async fn show(client: Client, Query(query): Query<FleetQuery>) -> Result<Response, PageError> {
    let buildings = BuildingQuery { search: query.search.clone(), after: query.after, ..BuildingQuery::default() };
    let fleet = client.call(ListBuildings { query: buildings }).await?;
    let alarms = client.call(ListOpenAlarms { query: OpenAlarmQuery::default() }).await?;
    let lockdowns = client.call(ListLockdowns { query: LockdownQuery { active: true } }).await?.data;
    let values = json!({ "fleet": fleet, "alarms": alarms, "lockdowns": lockdowns, "search": query.search });
    render(&client, "pages/fleet.html", values).await
}

async fn acknowledge(client: Client, Path(id): Path<i64>) -> Result<Response, PageError> {
    client.call(AcknowledgeAlarm { id }).await?;
    Ok(Redirect::to("/fleet?done=alarm-acknowledged-here").into_response())
}

async fn events(client: Client, Query(query): Query<EventQuery>) -> Result<Response, PageError> {
    let page = client.call(ListEvents { query: EventQuery { originals: true, ..query.clone() } }).await?;
    let place = match query.building {
        Some(id) => client.call(ListBuildings { query: BuildingQuery { id: Some(id), ..BuildingQuery::default() } }).await?.data.pop(),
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
    let labels = form.labels.split_whitespace().map(str::to_owned).collect();
    client.call(SetLabels { id: form.building, body: Labels { labels } }).await?;
    Ok(Redirect::to(&format!("/events?building={}&done=settings-applied", form.building)).into_response())
}

#[derive(Deserialize)]
struct ReportForm {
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
async fn report(client: Client, Query(query): Query<ReportForm>) -> Result<Response, PageError> {
    let zone = match &client.browser_zone {
        Some(zone) => zone.clone(),
        None => client.zone(None).await?,
    };
    let days_ago = |days: i64| {
        let now = jiff::Timestamp::now().to_zoned_datetime(jiff::tz::TimeZone::get(&zone).unwrap_or(jiff::tz::TimeZone::UTC));
        now.date().saturating_sub(jiff::Span::new().days(days)).to_string()
    };
    let or = |text: String, default: String| if text.is_empty() { default } else { text };
    let (from, until) = (or(query.from, days_ago(27)), or(query.until, days_ago(0)));
    let by = if query.by == "day" { "day" } else { "building" };
    let building = query.building.map(|building| format!("&building={building}")).unwrap_or_default();
    let parameters = format!("from={}&until={}&zone={}&by={by}{building}", segment(&from), segment(&until), segment(&zone));
    let grouping = if by == "day" { Grouping::Day } else { Grouping::Building };
    let report =
        ReportQuery { from: from.clone(), until: until.clone(), zone, by: grouping, building: query.building, format: "json".into() };
    let daily = ReportQuery { by: Grouping::Day, ..report.clone() };
    let (lines, problem) = match client.call(ShowReport { query: report }).await {
        Ok(Report::Lines(lines)) => (lines.data, None),
        Ok(Report::File(_)) => return Err(PageError::Internal("the report is a file, and not JSON".into())),
        Err(refusal) if refusal.status == 400 => (Vec::new(), Some(refusal.message)),
        Err(refusal) => return Err(refusal.into()),
    };
    let days = match client.call(ShowReport { query: daily }).await {
        Ok(Report::Lines(days)) => every_day(&from, &until, days.data),
        // The request for the table has shown the problem.
        _ => Vec::new(),
    };
    let place = match query.building {
        Some(id) => client.call(ListBuildings { query: BuildingQuery { id: Some(id), ..BuildingQuery::default() } }).await?.data.pop(),
        None => None,
    };
    let values = json!({ "lines": lines, "days": days, "place": place, "from": from, "until": until, "by": by, "building": query.building, "parameters": parameters, "problem": problem });
    render(&client, "pages/fleet_report.html", values).await
}

/// For the charts. The API leaves out the days on which nothing was reported.
fn every_day(from: &str, until: &str, reported: Vec<ReportLine>) -> Vec<Value> {
    let (Ok(from), Ok(until)) = (from.parse::<jiff::civil::Date>(), until.parse()) else { return Vec::new() };
    let days = from.series(jiff::Span::new().days(1)).take_while(|day| *day <= until).map(|day| day.to_string());
    let line = |day: String| match reported.iter().find(|line| line.name == day) {
        Some(line) => json!(line),
        None => json!({ "name": day, "visits": 0, "entries": 0, "refusals": 0, "alarms": 0 }),
    };
    days.map(line).collect()
}

/// Organisations with meshes in which the person has this role, or a higher one.
async fn with_role(client: &Client, role: Role) -> Result<BTreeSet<String>, PageError> {
    let me: Caller = client.caller().await?;
    let meshes = client.call(ListMeshes {}).await?.data;
    let has_role = |organisation: &String| ["", organisation].iter().any(|name| me.roles.get(*name).is_some_and(|own| *own >= role));
    Ok(meshes.into_iter().map(|mesh| mesh.organisation).filter(has_role).collect())
}

/// Sends the request that a form has led to. `Err` in the result: `typed`, with the reason why it was refused as `problem`.
async fn submit<E: Endpoint>(client: &Client, mut typed: Value, request: E) -> Result<Result<E::Response, Value>, PageError> {
    match client.call(request).await {
        Ok(answer) => Ok(Ok(answer)),
        Err(refusal) if refusal.status >= 500 => Err(refusal.into()),
        Err(refusal) => {
            typed["problem"] = json!(refusal.message);
            Ok(Err(typed))
        }
    }
}

async fn rollout(client: Client, Path(id): Path<i64>) -> Result<Response, PageError> {
    let found = client.call(ShowRollout { id }).await?.data;
    render(&client, "pages/fleet_rollout.html", json!(found)).await
}

#[derive(Deserialize)]
struct ActionForm {
    action: String,
}

async fn operate_rollout(client: Client, Path(id): Path<i64>, Form(form): Form<ActionForm>) -> Result<Response, PageError> {
    let changed = client.call(OperateRollout { id, action: form.action }).await?;
    Ok(Redirect::to(&format!("/rollouts/{}", changed.data.id)).into_response())
}

async fn meshes(client: Client) -> Result<Response, PageError> {
    meshes_page(&client, None).await
}

async fn meshes_page(client: &Client, code: Option<NewCode>) -> Result<Response, PageError> {
    let meshes = client.call(ListMeshes {}).await?.data;
    render(client, "pages/fleet_meshes.html", json!({ "meshes": meshes, "code": code })).await
}

/// Shows the code on the answer of the form and nowhere else, because it is a secret.
async fn create_code(client: Client, Form(body): Form<CodeRequest>) -> Result<Response, PageError> {
    let code = client.call(CreateCode { body }).await?.data;
    meshes_page(&client, Some(code)).await
}

#[derive(Deserialize)]
struct RevokeForm {
    organisation: String,
    mesh: String,
}

async fn revoke(client: Client, Form(form): Form<RevokeForm>) -> Result<Response, PageError> {
    client.call(RevokeMesh { organisation: form.organisation, mesh: form.mesh }).await?;
    Ok(Redirect::to("/meshes?done=mesh-revoked").into_response())
}

async fn operators(client: Client) -> Result<Response, PageError> {
    operators_page(&client, Outcome::default()).await
}

/// What a form on the page of the operators has led to.
#[derive(Default, Serialize)]
struct Outcome {
    created: Option<GivenRole>,
    /// What was typed, if it was refused, as `route_form`.
    form: Value,
    route_form: Value,
}

async fn operators_page(client: &Client, outcome: Outcome) -> Result<Response, PageError> {
    let mut values = json!(outcome);
    values["operators"] = json!(client.call(ListOperators {}).await?.data);
    let (routes, buildings) = (client.call(ListAlarmRoutes {}).await?.data, titles::buildings(client).await?);
    let unused = routes.iter().filter(|route| {
        let mut labels = buildings.iter().filter(|one| one.organisation == route.organisation).flat_map(|one| &one.labels);
        !route.label.is_empty() && !labels.any(|label| label.eq_ignore_ascii_case(&route.label))
    });
    values["unused_routes"] = unused.map(|route| route.id).collect();
    values["routes"] = json!(routes);
    values["organisations"] = json!(with_role(client, Role::Administrator).await?);
    render(client, "pages/fleet_operators.html", values).await
}

async fn add_route(client: Client, Form(body): Form<NewAlarmRoute>) -> Result<Response, PageError> {
    match submit(&client, json!(body), AddAlarmRoute { body }).await? {
        Ok(_) => Ok(Redirect::to("/operators?done=settings-applied").into_response()),
        Err(route_form) => operators_page(&client, Outcome { route_form, ..Outcome::default() }).await,
    }
}

async fn remove_route(client: Client, Path(id): Path<i64>) -> Result<Response, PageError> {
    client.call(RemoveAlarmRoute { id }).await?;
    Ok(Redirect::to("/operators?done=settings-applied").into_response())
}

/// Shows the password of a new operator on the answer of the form and nowhere else.
async fn give_role(client: Client, Form(body): Form<RoleRequest>) -> Result<Response, PageError> {
    match submit(&client, json!(body), GiveRole { body }).await? {
        Ok(given) if given.data.password.is_some() => {
            operators_page(&client, Outcome { created: Some(given.data), ..Outcome::default() }).await
        }
        Ok(_) => Ok(Redirect::to("/operators?done=settings-applied").into_response()),
        Err(form) => operators_page(&client, Outcome { form, ..Outcome::default() }).await,
    }
}

#[derive(Deserialize)]
struct RemovalForm {
    name: String,
    #[serde(default)]
    organisation: String,
}

async fn take_role(client: Client, Form(RemovalForm { name, organisation }): Form<RemovalForm>) -> Result<Response, PageError> {
    client.call(TakeRole { name, query: OrganisationQuery { organisation } }).await?;
    Ok(Redirect::to("/operators?done=settings-applied").into_response())
}

async fn account(client: Client) -> Result<Response, PageError> {
    render(&client, "pages/fleet_account.html", json!({})).await
}

async fn change_password(client: Client, Form(body): Form<PasswordRequest>) -> Result<Response, PageError> {
    // Login and password have the same endpoints as at a gateway.
    match client.call(ChangePassword { body }).await {
        Ok(login) => Ok((session_cookie(&client, login.data), Redirect::to("/account?done=password-changed")).into_response()),
        Err(refusal) if refusal.status >= 500 => Err(refusal.into()),
        Err(refusal) => render(&client, "pages/fleet_account.html", json!({ "problem": refusal.message })).await,
    }
}
