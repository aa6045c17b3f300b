//! How many entries a process had, and how long they took. The API counts.

use super::views::{register, short_fields};
use crate::client::Client;
use crate::forms::given;
use crate::records::reports;
use crate::words::translations::text;
use crate::{ApiRefusal, PageError, Ui};
use axum::Router;
use axum::extract::{Path, Query};
use axum::response::Response;
use axum::routing::get;
use serde::{Deserialize, Serialize};
use serde_json::json;
use spalla_api::Read;
use spalla_api::access::visits::list::ShowVisitFigures;
use spalla_api::registers::figures::{EntryFigureQuery, EntryFigures, ShowEntryFigures};
use spalla_api::registers::list::RegisterRow;
use spalla_shared::field::{Field, FieldType};

pub fn routes() -> Router<Ui> {
    Router::new().route("/registers/{name}/figures", get(show)).route("/visits/figures", get(of_visits))
}

#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct Choice {
    site: String,
    from: String,
    until: String,
    by: String,
}

impl Choice {
    fn query(&self) -> EntryFigureQuery {
        EntryFigureQuery { site: given(&self.site), from: given(&self.from), until: given(&self.until), by: given(&self.by) }
    }
}

async fn show(client: Client, Path(name): Path<String>, Query(choice): Query<Choice>) -> Result<Response, PageError> {
    let register = register(&client, &name).await?;
    let key = register.fields.iter().filter(|field| *field.name == register.key);
    let comparable: Vec<Field> = key.chain(short_fields(&register)).cloned().collect();
    let figures = client.call(ShowEntryFigures { name, query: choice.query() }).await;
    page(&client, Some(register), comparable, choice, figures).await
}

async fn of_visits(client: Client, Query(choice): Query<Choice>) -> Result<Response, PageError> {
    let field = |(name, title)| Field { title: Some(text(&client.language, title, &[]).into()), ..Field::new(name, FieldType::Text) };
    let comparable = [("kind", "visit-kind"), ("host", "visit-host"), ("company", "visitor-company")].map(field).into();
    let figures = client.call(ShowVisitFigures { query: choice.query() }).await;
    page(&client, None, comparable, choice, figures).await
}

/// `register`: `None` for visits.
async fn page(
    client: &Client,
    register: Option<RegisterRow>,
    comparable: Vec<Field>,
    choice: Choice,
    figures: Result<Read<EntryFigures>, ApiRefusal>,
) -> Result<Response, PageError> {
    let site = given(&choice.site);
    let is_by_known = ["", "site"].contains(&choice.by.trim()) || comparable.iter().any(|field| *field.name == *choice.by);
    let (figures, problem) = match figures {
        Ok(figures) => (Some(figures.data), None),
        Err(refusal) if refusal.status == 400 && is_by_known => (None, Some(text(&client.language, "figures-days-wrong", &[]))),
        Err(refusal) => return Err(refusal.into()),
    };
    let values = json!({
        "register": register, "figures": figures, "problem": problem, "filter": choice, "comparable": comparable,
        "periods": reports::periods(&client.zone(site.as_deref()).await?), "site": site,
    });
    client.page("pages/register_figures.html", values).await
}
