//! The connectors that are built into this program, with what the form for a new connection needs.

use crate::api::{App, Routes, pagination};
use spalla_api::systems::connectors::{ConnectorRow, FindLogin, FoundLogin, ListConnectors};
use spalla_api::{ApiError, Data, Page};
use spalla_broker::blocking;
use spalla_shared::connector::Login;
use spalla_shared::value::Value;
use spalla_systems::secrets::SecretFolder;

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(find_login)
}

async fn list(app: App, ListConnectors { query }: ListConnectors) -> Result<Page<ConnectorRow>, ApiError> {
    // The first use of the library parses its files.
    let rows = || spalla_library::connectors().map(|connector| (connector.name.to_string(), ConnectorRow::from(connector))).collect();
    let rows: Vec<_> = blocking::spawn(rows).await.map_err(ApiError::internal)?;
    pagination::whole_by_default(&app, rows, query.limit, query.after.as_deref())
}

async fn find_login(app: App, FindLogin { name, secret }: FindLogin) -> Result<Data<FoundLogin>, ApiError> {
    let declared = app.group.state().read().connector(&name).cloned();
    let connector = declared.as_deref().or_else(|| spalla_library::connector(&name));
    let connector = connector.ok_or_else(|| ApiError::not_found(format!("there is no connector `{name}`")))?;
    let secret = SecretFolder::new(app.config.secrets.folder.clone()).read(&secret).await.ok();
    // Only the keys of the secret decide, so any value does for a parameter.
    let parameters = Value::object(connector.parameters.keys().map(|name| (name, Value::String(name.clone()))));
    let fits =
        |login: &Login| secret.as_ref().zip(login.authentication.as_ref()).is_some_and(|(secret, login)| secret.fits(login, &parameters));
    Ok(Data { data: FoundLogin { login: connector.all_logins().into_iter().find(fits).map(|login| login.name().into()) } })
}
