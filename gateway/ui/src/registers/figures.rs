//! How many entries a process had, and how long they took. The API counts.

use super::views::{register, short_fields};
use crate::client::Client;
use crate::forms::given;
use crate::translations::text;
use crate::{PageError, Ui, reports};
use axum::Router;
use axum::extract::{Path, Query};
use axum::response::Response;
use axum::routing::get;
use serde::{Deserialize, Serialize};
use serde_json::json;
use spalla_api::registers::figures::{EntryFigureQuery, ShowEntryFigures};

pub fn routes() -> Router<Ui> {
    Router::new().route("/registers/{name}/figures", get(show))
}

#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct Choice {
    site: String,
    from: String,
    until: String,
    by: String,
}

async fn show(client: Client, Path(name): Path<String>, Query(choice): Query<Choice>) -> Result<Response, PageError> {
    let register = register(&client, &name).await?;
    let site = given(&choice.site);
    let query = EntryFigureQuery { site: site.clone(), from: given(&choice.from), until: given(&choice.until), by: given(&choice.by) };
    let is_known = |by: &String| by == "site" || register.fields.iter().any(|field| *field.name == *by);
    let is_by_known = query.by.as_ref().is_none_or(is_known);
    let (figures, problem) = match client.call(ShowEntryFigures { name, query }).await {
        Ok(figures) => (Some(figures.data), None),
        Err(refusal) if refusal.status == 400 && is_by_known => (None, Some(text(&client.language, "figures-days-wrong", &[]))),
        Err(refusal) => return Err(refusal.into()),
    };
    let key = register.fields.iter().filter(|field| *field.name == register.key);
    let comparable: Vec<_> = key.chain(short_fields(&register)).collect();
    let values = json!({
        "register": register, "figures": figures, "problem": problem, "filter": choice, "comparable": comparable,
        "periods": reports::periods(&client.zone(site.as_deref()).await?), "site": site,
    });
    client.page("pages/register_figures.html", values).await
}
