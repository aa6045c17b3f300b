//! Connections to other systems: their state, their feeds, and the catalogue of systems.

use crate::access::editor::Typed;
use crate::client::Client;
use crate::connector_categories::{CATEGORIES, OTHER, category};
use crate::error::ApiRefusal;
use crate::forms::given;
use crate::resource_forms::{Chosen, Draft, Subject};
use crate::{PageError, Ui, segment, settings};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::Deserialize;
use serde_json::json;
use spalla_api::content::Yaml;
use spalla_api::resources::declarations::ShowResource;
use spalla_api::systems::connections::{
    CheckConnection, ConfirmFeedDeletions, ConnectionCheck, FeedRunQuery, ListConnections, RunFeed, ShowConnection,
};
use spalla_api::systems::connectors::ListConnectors;
use spalla_api::systems::secrets::ShowSecret;
use spalla_api::{ErrorCode, PageQuery};

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/connections", get(list).post(add))
        .route("/connections/new", get(new))
        .route("/connections/{name}", get(show))
        .route("/connections/{name}/edit", get(edit).post(save))
        .route("/connections/{name}/check", post(check))
        .route("/connections/{name}/trust", post(trust))
        .route("/connections/{name}/feeds/{feed}/{action}", post(operate))
}

async fn list(client: Client) -> Result<Response, PageError> {
    let connections = client.call(ListConnections { query: PageQuery::default() }).await?.data;
    let categories: Vec<&str> = connections.iter().map(|connection| category(&connection.connector)).collect();
    client.page("pages/connections.html", json!({ "connections": connections, "categories": categories })).await
}

async fn show(client: Client, Path(name): Path<String>) -> Result<Response, PageError> {
    connection_page(&client, &name, Vec::new()).await
}

/// `checks`: the results of the gateways, after a check.
async fn connection_page(client: &Client, name: &str, checks: Vec<ConnectionCheck>) -> Result<Response, PageError> {
    let connection = client.call(ShowConnection { name: name.into() }).await?.data;
    let secret = client.call_if_found(ShowSecret { name: format!("connection/{name}") }).await?.map(|found| found.data);
    let system = crate::access::systems::of_connection(client, name).await?;
    let category = category(&connection.connection.connector);
    client
        .page(
            "pages/connection.html",
            json!({ "connection": connection, "checks": checks, "secret": secret, "category": category, "system": system }),
        )
        .await
}

async fn check(client: Client, Path(name): Path<String>) -> Result<Response, PageError> {
    let checks = client.call(CheckConnection { name: name.clone() }).await?.data;
    connection_page(&client, &name, checks).await
}

/// Pins the certificate that the page has shown, and tests the connection with it.
async fn trust(client: Client, Path(name): Path<String>, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    let found = client.call(ShowResource { kind: "connection".into(), name: name.clone() }).await?;
    let mut connection = found.document.data;
    connection["certificate_sha256"] = json!(typed.text("fingerprint"));
    if settings::is_pending(&client.apply_version(Yaml::of(&connection).0, found.version.as_deref()).await?) {
        return Ok(Redirect::to(&format!("/connections/{}?done=settings-pending", segment(&name))).into_response());
    }
    check(client, Path(name)).await
}

/// `run` or `confirm`.
async fn operate(client: Client, Path((name, feed, action)): Path<(String, String, String)>) -> Result<Response, PageError> {
    match action.as_str() {
        "run" => {
            // Only a full run notices a person who was removed.
            let feeds = client.call(ShowConnection { name: name.clone() }).await?.data.connection.feeds;
            let full = feeds.iter().any(|known| known.name == feed && known.into.is_some());
            client.call(RunFeed { name: name.clone(), feed, query: FeedRunQuery { full } }).await?
        }
        "confirm" => client.call(ConfirmFeedDeletions { name: name.clone(), feed }).await?,
        _ => return Err(ApiRefusal::new(ErrorCode::NotFound, "").into()),
    };
    Ok(Redirect::to(&format!("/connections/{}?done=feed-{}", segment(&name), segment(&action))).into_response())
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Catalogue {
    /// Opens its form.
    connector: String,
    search: String,
    category: String,
}

/// Without a connector, the page offers all of the library.
async fn new(client: Client, Query(catalogue): Query<Catalogue>, Query(chosen): Query<Chosen>) -> Result<Response, PageError> {
    if !catalogue.connector.is_empty() {
        let form = json!({ "connector": catalogue.connector, "name": given(&chosen.name) });
        return Draft::new(Subject::Connections, form).with_login(&chosen.login).show(&client, chosen.is_yaml()).await;
    }
    let mut all = client.call(ListConnectors { query: PageQuery::default() }).await?.data;
    all.sort_by_cached_key(|connector| connector.title.to_lowercase());
    let names = CATEGORIES.map(|(name, _)| name).into_iter().chain([OTHER]);
    let categories = names.map(|name| {
        let connectors: Vec<_> = all.iter().filter(|connector| category(&connector.name) == name).collect();
        json!({ "name": name, "connectors": connectors })
    });
    let values = json!({ "categories": categories.collect::<Vec<_>>(), "search": catalogue.search, "category": catalogue.category });
    client.page("pages/connection_new.html", values).await
}

async fn add(client: Client, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    Draft::new(Subject::Connections, json!({ "connector": typed.text("connector"), "name": given(&typed.text("name")) }))
        .with_login(&typed.text("login"))
        .submit(&client, &typed)
        .await
}

async fn edit(client: Client, Path(name): Path<String>, Query(chosen): Query<Chosen>) -> Result<Response, PageError> {
    Draft::open(&client, Subject::Connections, &name).await?.with_login(&chosen.login).show(&client, chosen.is_yaml()).await
}

async fn save(client: Client, Path(name): Path<String>, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    Draft::open(&client, Subject::Connections, &name).await?.with_login(&typed.text("login")).submit(&client, &typed).await
}
