//! The registers that a person sees, and the entries of one as a board and as a list.

use crate::client::Client;
use crate::forms::given;
use crate::words::translations::text;
use crate::{ApiRefusal, PageError, Ui};
use axum::Router;
use axum::extract::{Path, Query};
use axum::response::Response;
use axum::routing::get;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_api::access::visits::list::{ListVisits, ShowVisitFigures, VisitQuery};
use spalla_api::registers::entries::{BoardQuery, EntryQuery, ListEntries, ShowBoard};
use spalla_api::registers::figures::{EntryFigureQuery, ShowEntryFigures};
use spalla_api::registers::list::{ListRegisters, RegisterRow, ShowRegister};
use spalla_shared::field::{Field, FieldType};
use std::collections::BTreeMap;

/// Entries on one page of a list.
const PAGE_LEN: usize = 50;
/// Columns of a list besides the key. The export has all.
const COLUMNS_MAX: usize = 5;

pub fn routes() -> Router<Ui> {
    Router::new().route("/registers", get(overview)).route("/registers/{name}", get(board)).route("/registers/{name}/list", get(list))
}

pub async fn register(client: &Client, name: &str) -> Result<RegisterRow, ApiRefusal> {
    Ok(client.call(ShowRegister { name: name.into() }).await?.data)
}

/// The fields whose values fit into one line, without the key.
pub fn short_fields(register: &RegisterRow) -> impl Iterator<Item = &Field> {
    register.fields.iter().filter(|field| *field.name != register.key && field.kind != FieldType::Rows && !field.kind.is_attachment())
}

#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct Filter {
    search: String,
    site: String,
    state: String,
    stage: String,
    from: String,
    until: String,
    #[serde(skip_serializing)]
    after: String,
}

async fn overview(client: Client) -> Result<Response, PageError> {
    let registers = client.call(ListRegisters {}).await?;
    let mut medians_ms = BTreeMap::new();
    for process in registers.data.iter().filter(|register| register.flow.is_some()) {
        let figures = client.call(ShowEntryFigures { name: process.name.clone(), query: EntryFigureQuery::default() }).await?.data;
        medians_ms.extend(figures.whole.median_ms.map(|median| (process.name.clone(), median)));
    }
    let visits = visits(&client).await;
    client.page("pages/registers.html", json!({ "registers": registers, "medians": medians_ms, "visits": visits })).await
}

/// The visit as one process among the others, for whoever sees the visits of a building. Its usual time is that of the last week, whose
/// visits are in memory.
async fn visits(client: &Client) -> Option<Value> {
    let periods = crate::records::reports::periods(&client.zone(None).await.ok()?);
    let from = periods.iter().find(|period| period["days"] == 7)?["from"].as_str().map(str::to_owned);
    let figures =
        client.call_optional(ShowVisitFigures { query: EntryFigureQuery { from, ..EntryFigureQuery::default() } }).await.ok()?.data;
    let query = VisitQuery { day: Some("today".into()), limit: Some(1), ..VisitQuery::default() };
    let totals = client.call_optional(ListVisits { query }).await.ok()?.totals?;
    let count = |state: &str| totals.get(state).copied().unwrap_or_default();
    Some(json!({ "open": count("waiting") + count("inside"), "late": count("overstayed"), "median_ms": figures.whole.median_ms }))
}

async fn board(client: Client, Path(name): Path<String>, Query(filter): Query<Filter>) -> Result<Response, PageError> {
    let register = register(&client, &name).await?;
    if register.flow.is_none() {
        return list_page(&client, register, filter).await;
    }
    let query = BoardQuery { site: given(&filter.site), search: given(&filter.search) };
    let board = client.call(ShowBoard { name, query }).await?.data;
    // A board can hang on a wall.
    let shown: Vec<&Field> = short_fields(&register).filter(|field| !field.personal).collect();
    let values = json!({ "register": register, "board": board, "shown": shown, "filter": filter, "site": given(&filter.site) });
    client.page("pages/register_board.html", values).await
}

async fn list(client: Client, Path(name): Path<String>, Query(filter): Query<Filter>) -> Result<Response, PageError> {
    list_page(&client, register(&client, &name).await?, filter).await
}

async fn list_page(client: &Client, register: RegisterRow, mut filter: Filter) -> Result<Response, PageError> {
    if filter.state.is_empty() {
        filter.state = "open".into();
    }
    let query = EntryQuery {
        site: given(&filter.site),
        state: given(&filter.state),
        stage: given(&filter.stage),
        search: given(&filter.search),
        from: given(&filter.from),
        until: given(&filter.until),
        limit: Some(PAGE_LEN),
        after: given(&filter.after),
        format: None,
    };
    let has_days = query.from.is_some() || query.until.is_some();
    let (entries, problem) = match client.call(ListEntries { name: register.name.clone(), query }).await {
        Ok(entries) => (Some(entries), None),
        Err(refusal) if refusal.status == 400 && has_days => (None, Some(text(&client.language, "entries-days-wrong", &[]))),
        Err(refusal) => return Err(refusal.into()),
    };
    let shown: Vec<&Field> = short_fields(&register).take(COLUMNS_MAX).collect();
    let values = json!({
        "register": register, "entries": entries, "shown": shown, "filter": filter, "site": given(&filter.site), "problem": problem,
    });
    client.page("pages/register_list.html", values).await
}
