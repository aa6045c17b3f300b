//! Service clients: MQTT clients that are not devices, such as dashboards, with their permissions and logins. Never returns an
//! existing password.

use crate::api::people::passwords;
use crate::api::{App, with_freshness};
use crate::auth::Principal;
use crate::declare::deploy::update;
use axum::Json;
use axum::extract::{Path, State};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::ApiError;
use spalla_shared::id::Actor;
use spalla_shared::resource::{Client, Resource};
use std::sync::Arc;

/// All service clients with their permissions.
#[utoipa::path(get, path = "/api/v1/clients", responses((status = 200, description = "Service clients", body = serde_json::Value)))]
pub async fn list(State(app): State<App>) -> Json<Value> {
    let data: Vec<Value> = app.group.state().read().clients.values().map(client_json).collect();
    with_freshness(&app, json!(data))
}

/// One service client with its permissions.
#[utoipa::path(get, path = "/api/v1/clients/{name}", params(("name" = String, Path)),
    responses((status = 200, description = "The service client", body = serde_json::Value)))]
pub async fn show(State(app): State<App>, Path(name): Path<String>) -> Result<Json<Value>, ApiError> {
    let client = find_client(&app.group.state().read(), &name)?;
    Ok(with_freshness(&app, client_json(&client)))
}

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewClient {
    name: String,
    title: Option<String>,
    /// Topic filters or `group:NAME`. An existing client keeps the permissions that are absent from the request.
    subscribe: Option<Vec<String>>,
    publish: Option<Vec<String>>,
    /// Devices or `group:NAME` that the client may command. Devices with opening commands are not allowed.
    commands: Option<Vec<String>>,
    /// Devices or `group:NAME` on whose behalf the client may publish.
    publish_as: Option<Vec<String>>,
    /// Default: a generated password, which is returned only once.
    password: Option<String>,
}

/// Adds a service client. For an existing one, sets a new password and the given permissions.
#[utoipa::path(post, path = "/api/v1/clients", request_body = NewClient,
    responses((status = 200, description = "The client with user name and password; the password is returned only once", body = serde_json::Value)))]
pub async fn add(State(app): State<App>, principal: Principal, Json(new): Json<NewClient>) -> Result<Json<Value>, ApiError> {
    let by = principal.actor;
    let (password, hash) = match new.password {
        Some(password) if password.len() < 8 || password.len() > 256 => {
            return Err(ApiError::invalid("`password` must have 8 to 256 characters; omit it to generate one"));
        }
        Some(password) => passwords::chosen(password).await?,
        None => passwords::generate()?,
    };
    let merge = |new: &Option<Vec<String>>, old: Vec<Arc<str>>| match new {
        Some(new) => new.iter().map(|rule| rule.as_str().into()).collect(),
        None => old,
    };
    let declare = |state: &spalla_engine::State| {
        let existing = state.clients.get(&*new.name).cloned();
        let client = existing.unwrap_or_else(|| Client { name: new.name.as_str().into(), ..Client::default() });
        Ok(Client {
            name: client.name,
            title: new.title.as_deref().map_or(client.title, Into::into),
            subscribe: merge(&new.subscribe, client.subscribe),
            publish: merge(&new.publish, client.publish),
            commands: merge(&new.commands, client.commands),
            publish_as: merge(&new.publish_as, client.publish_as),
            password_hash: Some(hash.clone()),
        })
    };
    change(&app, &by, declare, Some(password)).await
}

/// `rotate` generates a new password, which is returned only once. `revoke` removes the password. Both end existing sessions within a
/// second.
#[utoipa::path(post, path = "/api/v1/clients/{name}/{action}",
    params(("name" = String, Path), ("action" = String, Path, description = "rotate or revoke")),
    responses((status = 200, description = "The client; after rotate with the new password", body = serde_json::Value)))]
pub async fn operate(
    State(app): State<App>,
    principal: Principal,
    Path((name, action)): Path<(String, String)>,
) -> Result<Json<Value>, ApiError> {
    let by = principal.actor;
    find_client(&app.group.state().read(), &name)?;
    let (password, hash) = passwords::change(&action, "a client")?;
    let declare = |state: &spalla_engine::State| Ok(Client { password_hash: Some(hash.clone()), ..find_client(state, &name)? });
    change(&app, &by, declare, password).await
}

/// `declare` returns the client as it should be, from the current state.
async fn change(
    app: &App,
    by: &Actor,
    declare: impl Fn(&spalla_engine::State) -> Result<Client, ApiError>,
    password: Option<String>,
) -> Result<Json<Value>, ApiError> {
    let resources = |state: &spalla_engine::State| declare(state).map(|client| (vec![Resource::Client(client.clone())], client));
    let (deployed, client) = update(&app.group, by, resources).await?;
    let mut data = client_json(&client);
    data["index"] = json!(deployed.index);
    if let Some(password) = password {
        data["username"] = json!(format!("{}{}", Client::PREFIX, client.name));
        data["password"] = json!(password);
    }
    Ok(Json(json!({ "data": data })))
}

fn client_json(client: &Client) -> Value {
    let login = match (client.has_password(), client.is_revoked()) {
        (true, _) => "password",
        (_, true) => "revoked",
        _ => "none",
    };
    json!({
        "name": client.name, "title": client.title, "subscribe": client.subscribe, "publish": client.publish,
        "commands": client.commands, "publish_as": client.publish_as, "login": login,
    })
}

fn find_client(state: &spalla_engine::State, name: &str) -> Result<Client, ApiError> {
    let client = state.clients.get(name).cloned();
    client.ok_or_else(|| ApiError::not_found(format!("service client `{name}` does not exist; add it with `spalla client add`")))
}
