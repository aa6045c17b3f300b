//! The roll call after an evacuation. The element `muster-list` marks people at once and keeps the marks while no gateway can be reached;
//! without scripts, each mark is a form.

use crate::client::{Client, ROWS_PER_REQUEST};
use crate::error::ApiRefusal;
use crate::forms::given;
use crate::{PageError, Ui, assets, segment};
use axum::extract::{Form, Path, Query};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use serde::{Deserialize, Serialize};
use serde_json::json;
use spalla_api::PageQuery;
use spalla_api::access::muster::{
    FinishRollCall, LabelRollCall, ListNotReached, MarkInRollCall, MarkRequest, MarksRequest, MusterPerson, RollCallEnd, RollCallLabel,
    RollCallQuery, ShowRollCall,
};
use spalla_api::access::muster_reports::ListRollCallReports;
use spalla_api::people::sessions::Caller;

/// The order of the rows. People with the same state are in the order of their areas and names.
const URGENT_FIRST: [&str; 4] = ["needs-help", "missing", "open", "safe"];

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/muster", get(choose_site))
        // Below `/muster/`, because a worker serves only pages below its own address.
        .route("/muster/worker.js", get(worker))
        .route("/muster/{site}", get(show))
        .route("/muster/{site}/not-reached", get(not_reached))
        .route("/muster/{site}/mark", post(mark))
        .route("/muster/{site}/marks", post(send_marks))
        .route("/muster/{site}/label", post(label))
        .route("/muster/{site}/finish", post(finish))
}

#[derive(Deserialize)]
struct SiteQuery {
    site: Option<String>,
}

async fn choose_site(client: Client, Query(query): Query<SiteQuery>) -> Result<Response, PageError> {
    let site = match query.site {
        Some(site) => site,
        None => own_site(&client).await?,
    };
    Ok(Redirect::to(&address(&site)).into_response())
}

/// Of the person's buildings, one that is being evacuated; then that of this gateway before the others. Not the last choice of the
/// switch: wardens begin at the siren, which can sound before a panel confirms the fire.
async fn own_site(client: &Client) -> Result<String, ApiRefusal> {
    let me = client.me().await?;
    let own = me.sites.iter().filter(|site| !site.is_off_limits && !site.is_witness);
    let first = own.min_by_key(|site| (!is_evacuated(&me, &site.name), site.name != me.site.as_str()));
    Ok(first.map_or_else(|| me.site.to_string(), |site| site.name.clone()))
}

fn is_evacuated(me: &Caller, site: &str) -> bool {
    me.emergencies.iter().any(|emergency| emergency.site.as_str() == site && emergency.has_roll_call)
        || me.evacuations.iter().any(|evacuation| evacuation.site.as_str() == site)
        || me.door_modes.iter().any(|modes| modes.site.as_str() == site && !modes.releases.is_empty())
}

/// The address of a roll call that needs the person now: their building is being evacuated, or somebody has begun to mark.
pub async fn in_progress(client: &Client) -> Option<String> {
    let (me, site) = (client.me().await.ok()?, own_site(client).await.ok()?);
    let query = RollCallQuery { limit: Some(1), ..RollCallQuery::default() };
    let list = client.call_optional(ShowRollCall { site: site.clone(), query }).await.ok()?.data;
    (list.may_mark && (list.started_at.is_some() || is_evacuated(&me, &site))).then(|| address(&site))
}

async fn worker(headers: HeaderMap) -> Response {
    assets::serve(Path("elements/muster-worker.js".to_owned()), headers).await
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Filter {
    /// `open`, the state of a mark, or empty: everybody.
    show: String,
    search: String,
    /// As in the API.
    only: String,
    after: Option<String>,
}

#[derive(Serialize)]
struct Row<'l> {
    #[serde(flatten)]
    person: &'l MusterPerson,
    shown: bool,
}

/// If everybody fits on one page, it has them all and hides some, so that a phone can search without a connection. Else the API selects.
async fn show(client: Client, Path(site): Path<String>, Query(filter): Query<Filter>) -> Result<Response, PageError> {
    let query = RollCallQuery {
        state: given(&filter.show),
        search: given(&filter.search),
        only: given(&filter.only),
        limit: None,
        after: filter.after,
    };
    let mut list = client.call(ShowRollCall { site: site.clone(), query: RollCallQuery::default() }).await?;
    let is_partial = list.data.people.len() < list.data.totals.people;
    if is_partial && (query.state.is_some() || query.search.is_some() || query.only.is_some() || query.after.is_some()) {
        list = client.call(ShowRollCall { site: site.clone(), query: query.clone() }).await?;
    }
    let mut people = std::mem::take(&mut list.data.people);
    people.sort_by(|one, other| (one.area.is_none(), &one.area).cmp(&(other.area.is_none(), &other.area)));
    people.sort_by_key(|person| URGENT_FIRST.iter().position(|state| *state == person.mark.as_ref().map_or("open", |mark| &mark.state)));
    let is_calm = list.data.started_at.is_none() && !is_evacuated(&client.me().await?, &site);
    // A report that cannot be read must not hide the roll call.
    let last_report = match is_calm || client.address.contains("done=muster-finished") {
        true => {
            client.call_optional(ListRollCallReports { site: site.clone(), query: PageQuery { limit: Some(1), after: None } }).await.ok()
        }
        false => None,
    };
    let rows: Vec<Row> = people.iter().map(|person| Row { person, shown: query.matches(person) }).collect();
    let values = json!({
        "site": site, "list": list.data, "rows": rows, "is_partial": is_partial, "stale": list.freshness.stale, "show": filter.show,
        "search": filter.search, "only": filter.only, "now": jiff::Timestamp::now().to_string(),
        "last_report": last_report.and_then(|page| page.data.into_iter().next()),
    });
    client.page("pages/muster.html", values).await
}

async fn not_reached(client: Client, Path(site): Path<String>, Query(query): Query<PageQuery>) -> Result<Response, PageError> {
    let people = client.call(ListNotReached { site: site.clone(), query: PageQuery { limit: Some(ROWS_PER_REQUEST), ..query } }).await?;
    let query = RollCallQuery { limit: Some(1), ..RollCallQuery::default() };
    let has_message = client.call(ShowRollCall { site: site.clone(), query }).await?.data.message.is_some();
    client.page("pages/muster_not_reached.html", json!({ "site": site, "people": people, "has_message": has_message })).await
}

#[derive(Deserialize)]
struct MarkForm {
    #[serde(default)]
    person: String,
    #[serde(default)]
    name: String,
    state: String,
    /// Of somebody who is added: makes a double click add one person.
    id: Option<String>,
}

async fn mark(client: Client, Path(site): Path<String>, Form(form): Form<MarkForm>) -> Result<Response, PageError> {
    let mark = MarkRequest { id: form.id, person: given(&form.person), name: given(&form.name), state: form.state, at: None };
    client.call(MarkInRollCall { site: site.clone(), body: MarksRequest { marks: vec![mark] } }).await?;
    // A call for help is also answered on the console.
    let back = if client.address.starts_with("/doors") { client.address.clone() } else { address(&site) };
    Ok(Redirect::to(&back).into_response())
}

/// Passes the marks of the element on. Its requests have only the cookie of the session, which the API does not accept for changes.
async fn send_marks(client: Client, Path(site): Path<String>, Json(body): Json<MarksRequest>) -> Result<Response, PageError> {
    match client.call(MarkInRollCall { site, body }).await {
        Ok(answer) => Ok(Json(answer).into_response()),
        // Leads to the login.
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(ApiRefusal { status, message, .. }) => {
            let status = StatusCode::from_u16(status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
            Ok((status, Json(json!({ "message": message }))).into_response())
        }
    }
}

#[derive(Deserialize)]
struct LabelForm {
    is_drill: bool,
}

async fn label(client: Client, Path(site): Path<String>, Form(form): Form<LabelForm>) -> Result<Response, PageError> {
    client.call(LabelRollCall { site: site.clone(), body: RollCallLabel { is_drill: form.is_drill } }).await?;
    Ok(Redirect::to(&address(&site)).into_response())
}

#[derive(Deserialize)]
struct FinishForm {
    started_at: String,
}

async fn finish(client: Client, Path(site): Path<String>, Form(form): Form<FinishForm>) -> Result<Response, PageError> {
    client.call(FinishRollCall { site: site.clone(), body: RollCallEnd { started_at: form.started_at } }).await?;
    Ok(Redirect::to(&format!("{}?done=muster-finished", address(&site))).into_response())
}

fn address(site: &str) -> String {
    format!("/muster/{}", segment(site))
}
