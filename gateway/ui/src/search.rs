//! The search for everything. Its dialog in the frame shows the results of this page while somebody types.

use crate::client::Client;
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::Query;
use axum::response::Response;
use axum::routing::get;
use serde::Deserialize;
use serde_json::json;
use spalla_api::find::{Find, FindQuery, Matches, TEXT_LEN_MAX};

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
    // `None`: the gateway is too old for this search.
    let mut found = Some(Matches::default());
    if !text.is_empty() {
        let limit = if typed.brief { None } else { Some(PAGE_LEN) };
        let query = FindQuery { text: text.to_owned(), limit };
        found = client.call_if_served(Find { query }).await?.map(|read| read.data);
    }
    client.page("pages/find.html", json!({ "text": text, "found": found, "is_brief": typed.brief })).await
}
