//! Service clients: MQTT clients that are not devices, such as dashboards, with their permissions and logins. Never returns an
//! existing password.

use crate::api::people::passwords;
use crate::api::{App, Routes, pagination};
use crate::auth::Principal;
use crate::declare::deploy::update;
use spalla_api::devices::declared::MqttLogin;
use spalla_api::systems::service_clients::{
    AddServiceClient, ChangeServiceClientLogin, ChangedServiceClient, ListServiceClients, ServiceClient, ShowServiceClient,
};
use spalla_api::{ApiError, Data, Page, Read};
use spalla_shared::id::Actor;
use spalla_shared::resource::{Client, Resource};
use std::sync::Arc;

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(show).serve(add).serve(operate)
}

async fn list(app: App, ListServiceClients { query }: ListServiceClients) -> Result<Page<ServiceClient>, ApiError> {
    let rows = app.group.state().read().service_clients().map(|client| (client.name.to_string(), row(client))).collect();
    pagination::whole_by_default(&app, rows, query.limit, query.after.as_deref())
}

async fn show(app: App, ShowServiceClient { name }: ShowServiceClient) -> Result<Read<ServiceClient>, ApiError> {
    let client = find_client(&app.group.state().read(), &name)?;
    Ok(app.read(row(&client)))
}

async fn add(
    app: App,
    principal: Principal,
    AddServiceClient { body: new }: AddServiceClient,
) -> Result<Data<ChangedServiceClient>, ApiError> {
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
        let existing = state.service_client(&new.name).cloned();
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

async fn operate(
    app: App,
    principal: Principal,
    ChangeServiceClientLogin { name, action }: ChangeServiceClientLogin,
) -> Result<Data<ChangedServiceClient>, ApiError> {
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
) -> Result<Data<ChangedServiceClient>, ApiError> {
    let resources = |state: &spalla_engine::State| declare(state).map(|client| (vec![Resource::Client(client.clone())], client));
    let (deployed, client) = update(&app.group, by, resources).await?;
    let username = password.as_ref().map(|_| format!("{}{}", Client::PREFIX, client.name));
    Ok(Data { data: ChangedServiceClient { client: row(&client), index: deployed.index, username, password } })
}

fn row(client: &Client) -> ServiceClient {
    let login = match (client.has_password(), client.is_revoked()) {
        (true, _) => MqttLogin::Password,
        (_, true) => MqttLogin::Revoked,
        _ => MqttLogin::None,
    };
    let texts = |rules: &[Arc<str>]| rules.iter().map(ToString::to_string).collect();
    ServiceClient {
        name: client.name.to_string(),
        title: client.title.to_string(),
        subscribe: texts(&client.subscribe),
        publish: texts(&client.publish),
        commands: texts(&client.commands),
        publish_as: texts(&client.publish_as),
        login,
    }
}

fn find_client(state: &spalla_engine::State, name: &str) -> Result<Client, ApiError> {
    let client = state.service_client(name).cloned();
    client.ok_or_else(|| ApiError::not_found(format!("service client `{name}` does not exist; add it with `spalla client add`")))
}
