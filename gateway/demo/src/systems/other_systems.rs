//! A small HRMS, service desk, ERP system and calendar, so that connections can be tried without any other program. They forget
//! everything at the end of the demo.

use crate::people::people;
use axum::extract::{Path, Query, State};
use axum::routing::{get, put};
use axum::{Json, Router};
use parking_lot::Mutex;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use std::sync::Arc;

/// The token with which the gateways log in.
pub const TOKEN: &str = "demo";
/// Of tickets, of orders and of receipts. The oldest is removed first.
const RECORDS_MAX: usize = 1_000;
/// Bookings in the calendar. Oldest are removed first, long after their visits.
const BOOKINGS_MAX: usize = 100;
/// People who are not in `config/people.yaml`: the first synchronisation adds them.
const EMPLOYEES: [(&str, &str, &str); 4] = [
    ("ida@example.com", "Ida Ito", "Sales"),
    ("jan@example.com", "Jan Jovanović", "Sales"),
    ("kim@example.com", "Kim Keller", "Security"),
    ("lea@example.com", "Lea Lindner", "Facility"),
];

type Records = Arc<Mutex<Vec<Value>>>;
type Bookings = Arc<Mutex<Vec<Value>>>;

pub fn routes() -> Router {
    let calendar = Router::new().route("/calendar/visits", get(bookings).post(book)).with_state::<()>(Bookings::default());
    let mut routes = Router::new().merge(calendar).route("/hr/Users", get(employees));
    for path in ["/desk/tickets", "/erp/orders", "/erp/receipts"] {
        let records = Router::new().route(path, get(find).post(create)).route(&format!("{path}/{{id}}/close"), put(close));
        routes = routes.merge(records.with_state::<()>(Records::default()));
    }
    for path in ["/desk/status", "/erp/status"] {
        routes = routes.route(path, get(|| async { Json(json!({ "ok": true })) }));
    }
    routes
}

async fn bookings(State(bookings): State<Bookings>) -> Json<Value> {
    Json(bookings.lock().iter().cloned().collect())
}

async fn book(State(bookings): State<Bookings>, Json(booking): Json<Value>) {
    let mut bookings = bookings.lock();
    if bookings.len() >= BOOKINGS_MAX {
        bookings.remove(0);
    }
    bookings.push(booking);
}

#[derive(Deserialize)]
struct Filter {
    filter: Option<String>,
}

/// The answer of a SCIM service: all employees of the list above, or one person: `userName eq "anna@example.com"`.
async fn employees(Query(Filter { filter }): Query<Filter>) -> Json<Value> {
    let user = |id: &str, name: &str, group: &str| json!({ "userName": id, "displayName": name, "active": true, "emails": [{ "value": id }], "groups": [{ "display": group }] });
    let mut users: Vec<Value> = EMPLOYEES.iter().map(|(id, name, group)| user(id, name, group)).collect();
    if let Some(id) = filter.as_deref().and_then(|filter| filter.strip_prefix("userName eq ")) {
        users.extend(people().iter().map(|person| user(&person.id, &person.name, "Staff")));
        users.retain(|user| json!(id.trim_matches('"')) == user["userName"]);
    }
    Json(json!({ "totalResults": users.len(), "startIndex": 1, "itemsPerPage": users.len(), "Resources": users }))
}

async fn create(State(records): State<Records>, Json(mut record): Json<Map<String, Value>>) -> Json<Value> {
    let mut records = records.lock();
    let number = records.last().and_then(|last| last["id"].as_u64()).unwrap_or(0) + 1;
    record.insert("id".into(), json!(number));
    record.insert("status".into(), json!("open"));
    if records.len() >= RECORDS_MAX {
        records.remove(0);
    }
    records.push(Value::Object(record.clone()));
    Json(Value::Object(record))
}

#[derive(Deserialize)]
struct Search {
    reference: Option<String>,
}

async fn find(State(records): State<Records>, Query(search): Query<Search>) -> Json<Value> {
    let records = records.lock();
    let matches = |record: &&Value| search.reference.as_ref().is_none_or(|reference| record["reference"] == json!(reference));
    Json(records.iter().filter(matches).cloned().collect())
}

async fn close(State(records): State<Records>, Path(id): Path<u64>) -> Json<Value> {
    let mut records = records.lock();
    match records.iter_mut().find(|record| record["id"] == json!(id)) {
        Some(record) => {
            record["status"] = json!("closed");
            Json(record.clone())
        }
        None => Json(Value::Null),
    }
}
