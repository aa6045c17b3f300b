//! Another access control system: what it has confirmed, how it differs, and which of its levels open which doors.

use super::editor::{Editor, Search, Typed};
use crate::client::Client;
use crate::forms::given;
use crate::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde_json::{Map, Value, json};
use spalla_api::access::systems::{CompareAccessSystem, ListSystemRecordsOfPerson, NewComparison, ShowAccessSystem, SystemRecordQuery};
use spalla_api::content::Yaml;

/// Eight digits, which all known systems take, and far from the numbers that people assign.
const OFFERED_IDS: (u64, u64) = (90_000_000, 90_999_999);
const PLACES_MAX: usize = 10_000;

pub fn routes() -> Router<Ui> {
    Router::new().route("/access/systems/{name}", get(show).post(compare)).route("/access/systems/{name}/levels", get(edit).post(save))
}

/// Null for whoever manages the people of single buildings.
pub async fn of_person(client: &Client, person: &str) -> Result<Value, PageError> {
    match client.call(ListSystemRecordsOfPerson { person: person.into() }).await {
        Err(refusal) if refusal.status == 403 => Ok(Value::Null),
        found => Ok(json!(found?.data)),
    }
}

/// Null if the connection is of another kind, or the caller does not manage people.
pub async fn of_connection(client: &Client, name: &str) -> Result<Value, PageError> {
    match client.call_optional(summary(name)).await {
        Err(refusal) if refusal.status == 403 || refusal.status == 404 => Ok(Value::Null),
        found => Ok(json!(found?.data)),
    }
}

fn summary(name: &str) -> ShowAccessSystem {
    ShowAccessSystem { name: name.into(), query: SystemRecordQuery { limit: Some(1), ..SystemRecordQuery::default() } }
}

async fn show(client: Client, Path(name): Path<String>, Query(Search { search, after }): Query<Search>) -> Result<Response, PageError> {
    let system =
        client.call(ShowAccessSystem { name, query: SystemRecordQuery { search: given(&search), limit: None, after } }).await?.data;
    let zone = client.zone(system.site.as_ref().map(|site| site.id.as_str())).await?;
    client.page("pages/access_system.html", json!({ "system": system, "search": search, "zone": zone })).await
}

async fn compare(client: Client, Path(name): Path<String>, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    let body = NewComparison { repair: typed.text("action") == "repair", deleted: typed.text("deleted").parse().ok() };
    client.call(CompareAccessSystem { name: name.clone(), body }).await?;
    Ok(Redirect::to(&format!("/access/systems/{}", segment(&name))).into_response())
}

async fn edit(client: Client, Path(name): Path<String>) -> Result<Response, PageError> {
    let (editor, mut document): (_, Map<String, Value>) = Editor::open(&client, "connection", &name).await?;
    let access = document.remove("access").unwrap_or_else(|| json!({ "ids": { "from": OFFERED_IDS.0, "to": OFFERED_IDS.1 } }));
    form(&client, &name, &editor, access, Value::Null).await
}

async fn form(client: &Client, name: &str, editor: &Editor, access: Value, problem: Value) -> Result<Response, PageError> {
    let system = client.call(summary(name)).await?.data;
    client
        .page("pages/access_system_levels.html", json!({ "system": system, "editor": editor, "access": access, "problem": problem }))
        .await
}

async fn save(client: Client, Path(name): Path<String>, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    let (_, mut document): (_, Map<String, Value>) = Editor::open(&client, "connection", &name).await?;
    let mut editor = Editor::resume(Some(name.clone()), &typed);
    let level = |row: usize| Some((typed.text(&format!("place.{row}")), json!(given(&typed.text(&format!("level.{row}")))?)));
    let levels: Map<String, Value> = typed.rows("place", PLACES_MAX).into_iter().filter_map(level).collect();
    let drift = if typed.text("repair").is_empty() { "report" } else { "repair" };
    let mut access = json!({ "ids": { "from": typed.text("from"), "to": typed.text("to") }, "levels": levels, "drift": drift });
    let [from, to] = ["from", "to"].map(|end| typed.text(end).parse::<u64>().unwrap_or_default());
    if from == 0 || to < from {
        editor.refuse(if from == 0 { "from" } else { "to" }, "system-why-ids");
        return form(&client, &name, &editor, access, Value::Null).await;
    }
    access["ids"] = json!({ "from": from, "to": to });
    document.extend([("kind".into(), json!("connection")), ("access".into(), access.clone())]);
    match editor.save(&client, Yaml::of(&Value::Object(document)).0).await {
        Ok(done) => Ok(Redirect::to(&format!("/access/systems/{}?done={done}", segment(&name))).into_response()),
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => form(&client, &name, &editor, access, refusal.problem()).await,
    }
}
