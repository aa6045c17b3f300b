//! Help: the manual in `gateway/docs` as pages, with a search, and the examples in `config` that it links to. Works without internet access.
//!
//! ```text
//! manual (files, contents, readers) -> html (one page, with its links)
//!                                   -> search (plain text of all pages for users)
//! ```

mod html;
mod manual;
mod search;

use crate::client::Client;
use crate::{PageError, Ui};
use axum::extract::{Path, Query};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use axum::{Extension, Router};
use html::Api;
use manual::{CONTENTS, EXAMPLES};
use serde::Deserialize;
use serde_json::{Value, json};
use tower_http::compression::CompressionLayer;

/// The program that shows Help.
#[derive(Clone, Copy)]
pub enum Server {
    Gateway,
    /// `navigation` makes the menu of the control plane from its answer to `/whoami`.
    ControlPlane {
        navigation: fn(&Value) -> Value,
    },
}

pub fn routes(server: Server) -> Router<Ui> {
    // Chapters are the only compressed pages. Others show personal data next to text from the address, such as a search, so their compressed
    // size could reveal that data (BREACH).
    let chapters = get(show_page).layer(CompressionLayer::new());
    Router::new().route("/help", get(show_contents)).route("/help/{*page}", chapters).route_layer(Extension(server))
}

#[derive(Deserialize)]
struct Search {
    #[serde(default)]
    search: String,
}

/// The guides for the role of the reader and then all others, or the results of a search.
async fn show_contents(client: Client, Extension(server): Extension<Server>, Query(query): Query<Search>) -> Result<Response, PageError> {
    let heading = match server {
        Server::Gateway => manual::guides_for(&client.me().await?.permissions),
        Server::ControlPlane { .. } => manual::CONTROL_CENTRES,
    };
    let wanted = query.search.trim();
    let values = if wanted.is_empty() {
        let contents = manual::contents_for(heading);
        let render = |text| html::render(CONTENTS, text, server.api());
        json!({ "own": render(&contents.own), "contents": render(&contents.others) })
    } else {
        json!({ "search": wanted, "found": search::find(wanted) })
    };
    server.render(&client, values).await
}

async fn show_page(client: Client, Extension(server): Extension<Server>, Path(path): Path<String>) -> Result<Response, PageError> {
    if path == CONTENTS {
        return Ok(Redirect::to("/help").into_response());
    }
    if let Some((media_type, content)) = manual::attachment(&path) {
        let policy = "default-src 'none'; style-src 'unsafe-inline'";
        return Ok(([(header::CONTENT_TYPE, media_type), (header::CONTENT_SECURITY_POLICY, policy)], content).into_response());
    }
    if let Some(file) = path.strip_prefix(EXAMPLES).and_then(|rest| rest.strip_prefix('/'))
        && let Some(text) = manual::example(file)
    {
        return server.render(&client, json!({ "title": format!("config/{file}"), "example": text })).await;
    }
    let Some(text) = manual::text(&path) else { return Ok(StatusCode::NOT_FOUND.into_response()) };
    server.render(&client, json!({ "title": search::title(&text), "html": html::render(&path, &text, server.api()) })).await
}

impl Server {
    fn api(self) -> Api {
        match self {
            Self::Gateway => Api::Gateway,
            Self::ControlPlane { .. } => Api::ControlPlane,
        }
    }

    async fn render(self, client: &Client, values: Value) -> Result<Response, PageError> {
        let mut me: Value = client.caller().await?;
        if let Self::ControlPlane { navigation } = self {
            me["navigation"] = navigation(&me);
        }
        client.render("pages/help.html", &me, values)
    }
}

#[cfg(test)]
mod tests;
