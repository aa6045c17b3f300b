//! The first page of visits: the front desk of reception, and the own visitors of a host.

use crate::PageError;
use crate::client::Client;
use crate::error::ApiRefusal;
use crate::forms::given;
use axum::response::Response;
use serde_json::{Value, json};
use spalla_api::Page;
use spalla_api::access::visits::list::{ListVisits, ShowVisit, VisitQuery};
use spalla_api::access::visits::rows::VisitRow;
use spalla_api::flows::work_items::{ListWorkItems, WorkItemQuery};
use spalla_shared::verb::Verb;

/// Rows of one column. The list has the others.
const COLUMN_LEN: usize = 50;
/// A refused visitor stays on the desk this long, because somebody has to pass the answer on.
const REFUSAL_SHOWN_MS: i64 = 15 * 60 * 1000;
const COLUMNS: [(&str, &str); 3] = [("waiting", "waiting"), ("expected", "expected,away"), ("inside", "inside")];

/// An empty text stands for none.
pub struct Desk<'a> {
    pub site: &'a str,
    /// The visitors of the person on any day, instead of all of today.
    pub is_mine: bool,
    /// The id of the visit that has just been checked in or out.
    pub moved: &'a str,
    /// What is being typed into the search. It chooses the rows of columns that are too long for the page, but changes no total.
    pub typed: &'a str,
}

pub async fn page(client: &Client, Desk { site, is_mine, moved, typed }: Desk<'_>) -> Result<Response, PageError> {
    let read = |states: &str, search: &str| {
        let query = VisitQuery {
            site: given(site),
            state: given(states),
            search: given(search),
            day: (!is_mine).then(|| "today".into()),
            mine: is_mine,
            limit: Some(COLUMN_LEN),
            ..VisitQuery::default()
        };
        client.call(ListVisits { query })
    };
    let open = read("waiting,expected,away,inside", "").await?;
    let now = jiff::Timestamp::now();
    let mut values =
        json!({ "totals": open.totals, "chosen_site": site, "site": given(site), "is_mine": is_mine, "questions": [], "refused": [] });
    for (name, states) in COLUMNS {
        let mut column: Vec<VisitRow> = match open.next {
            None => open.data.iter().filter(|visit| states.split(',').any(|state| state == visit.state)).cloned().collect(),
            Some(_) => read(states, typed).await?.data,
        };
        match name {
            "waiting" => column.sort_by_key(|visit| visit.arrived_at.map(|at| at.0)),
            "inside" => column.sort_by_key(|visit| (!visit.overstayed, std::cmp::Reverse(visit.arrived_at.map(|at| at.0)))),
            _ => {}
        }
        if name == "inside" && has(&open, "back") {
            column = [read("back", typed).await?.data, column].concat();
        }
        values[name] = column.iter().map(|visit| with_minutes(visit, now)).collect();
    }
    if !is_mine && has(&open, "refused") {
        let is_recent = |visit: &&VisitRow| visit.left_at.is_some_and(|at| now.as_millisecond() - at.0.millis() < REFUSAL_SHOWN_MS);
        let query = |after| VisitQuery { site: given(site), state: given("refused"), day: given("today"), after, ..VisitQuery::default() };
        let refused = client.all(|after| ListVisits { query: query(after) }).await?.data;
        values["refused"] = refused.iter().filter(is_recent).take(COLUMN_LEN).map(|visit| with_minutes(visit, now)).collect();
    }
    if is_mine && has(&open, "waiting") {
        values["questions"] = own_questions(client).await?;
    }
    if let Some(id) = given(moved) {
        values["moved"] = json!(client.call_optional(ShowVisit { id }).await.ok());
    }
    client.page("pages/visit_desk.html", values).await
}

/// Whether a visitor of the person waits for their answer.
pub async fn is_host_asked(client: &Client) -> bool {
    let query = VisitQuery { state: given("waiting"), mine: true, limit: Some(COLUMN_LEN), ..VisitQuery::default() };
    let waiting = client.call_optional(ListVisits { query }).await.map(|page| page.data).unwrap_or_default();
    waiting.iter().filter_map(|visit| visit.journey.as_ref()).any(|journey| journey.asks_host)
}

fn has(visits: &Page<VisitRow>, state: &str) -> bool {
    visits.totals.as_ref().and_then(|totals| totals.get(state)).is_some_and(|count| *count > 0)
}

async fn own_questions(client: &Client) -> Result<Value, ApiRefusal> {
    if !client.me().await?.permissions.contains(&Verb::Approve) {
        return Ok(json!([]));
    }
    let query = WorkItemQuery { mine: true, limit: Some(COLUMN_LEN), ..WorkItemQuery::default() };
    Ok(json!(client.call(ListWorkItems { query }).await?.data))
}

/// The visit with `minutes` since the arrival.
pub fn with_minutes(visit: &VisitRow, now: jiff::Timestamp) -> Value {
    let mut value = json!(visit);
    value["minutes"] = json!(visit.arrived_at.map_or(0, |at| (now.as_millisecond() - at.0.millis()).max(0) / 60_000));
    value
}
