//! The search for everything. Its dialog in the frame shows the results of this page while somebody types.

use crate::client::Client;
use crate::{ApiRefusal, PageError, Ui};
use axum::Router;
use axum::extract::Query;
use axum::response::Response;
use axum::routing::get;
use serde::Deserialize;
use serde_json::json;
use spalla_api::find::{Find, FindQuery, Matches, MatchingEntry, TEXT_LEN_MAX};
use spalla_api::registers::entries::{EntryQuery, ListEntries};
use spalla_api::registers::list::{ListRegisters, RegisterRow};

/// Rows of each list on the page. The dialog has the default of the API.
const PAGE_LEN: usize = 50;

pub fn routes() -> Router<Ui> {
    Router::new().route("/find", get(show))
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Typed {
    text: String,
    /// Only the best few of each list, for the dialog.
    brief: bool,
}

async fn show(client: Client, Query(typed): Query<Typed>) -> Result<Response, PageError> {
    let text = typed.text.trim();
    let text = &text[..text.floor_char_boundary(TEXT_LEN_MAX)];
    let mut found = Matches::default();
    let mut registers = Vec::new();
    if !text.is_empty() {
        let limit = if typed.brief { None } else { Some(PAGE_LEN) };
        let query = FindQuery { text: text.to_owned(), limit };
        found = client.call(Find { query }).await?.data;
        if client.me().await?.has_registers {
            registers = client.call(ListRegisters {}).await?.data;
        }
    }
    // They are read from the history, which grows with the years. The dialog asks after each letter, so it only leads here.
    let has_word = text.chars().any(char::is_alphanumeric);
    let closed = if typed.brief || !has_word { Vec::new() } else { closed_entries(&client, &registers, text).await? };
    let values = json!({ "text": text, "found": found, "registers": registers, "closed": closed, "is_brief": typed.brief });
    client.page("pages/find.html", values).await
}

/// The newest matches of each process.
async fn closed_entries(client: &Client, registers: &[RegisterRow], text: &str) -> Result<Vec<MatchingEntry>, ApiRefusal> {
    let mut matches = Vec::new();
    for register in registers.iter().filter(|register| register.flow.is_some()) {
        let query =
            EntryQuery { state: Some("closed".into()), search: Some(text.to_owned()), limit: Some(PAGE_LEN), ..EntryQuery::default() };
        let entries = client.call(ListEntries { name: register.name.clone(), query }).await?.data;
        matches.extend(entries.into_iter().map(|entry| MatchingEntry { register_title: register.title.clone(), entry }));
    }
    Ok(matches)
}
