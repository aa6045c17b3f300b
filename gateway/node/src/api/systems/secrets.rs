//! Secrets that the mesh stores for connections, webhooks and single sign-on. No response and no error contains one.

use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::declare::deploy::{self, DeployError};
use crate::mesh::secrets::VALUE_LEN_MAX;
use serde_json::Value;
use spalla_api::systems::secrets::{SecretStatus, SetSecret, ShowSecret};
use spalla_api::{ApiError, Data, ErrorCode, Read};
use spalla_engine::command::SecretCommand;
use spalla_engine::declare::{unused_secrets, validation};
use spalla_engine::state::secret::{CONNECTION_PREFIX, WEBHOOK_PREFIX};
use spalla_engine::{Command, State};
use spalla_shared::flow::oauth2::OAuth2;
use spalla_shared::resource::{IdentityProvider, Resource};
use spalla_systems::secrets::SecretFolder;
use std::sync::Arc;

/// What uses a secret.
struct User {
    resource: Resource,
    /// Decides which keys the secret has.
    scheme: &'static str,
    /// In the folder of secrets.
    file: Option<Arc<str>>,
    destination: String,
}

pub fn routes() -> Routes {
    Routes::default().serve(show).serve(set)
}

async fn show(app: App, ShowSecret { name }: ShowSecret) -> Result<Read<SecretStatus>, ApiError> {
    let status = status(&app, &name).await?;
    Ok(app.read(status))
}

async fn set(app: App, principal: Principal, SetSecret { name, body }: SetSecret) -> Result<Data<SecretStatus>, ApiError> {
    deploy::propose(&app.group, |state| {
        let user = user(state, &name)?;
        principal.require_declaration(&app, state, &user.resource)?;
        let (mut content, complete) = (body.content.clone(), with_defaults(state, &user.resource, &body.content));
        check_content(user.scheme, &complete).map_err(ApiError::invalid)?;
        // No later change of a parameter or of the connector may send the secret to another server.
        if let Some((fields, authority)) = content.as_object_mut().zip(complete.get("authority")) {
            fields.insert("authority".into(), authority.clone());
        }
        let value = content.to_string();
        if value.len() > VALUE_LEN_MAX {
            return Err(ApiError::invalid(format!("the secret is too long; at most {VALUE_LEN_MAX} bytes are allowed")));
        }
        check_four_eyes(state, &user.resource, &principal)?;
        let sealed = app.members.mail.secrets.seal(state, &name, &user.destination, &value);
        let sealed = sealed.ok_or_else(|| ApiError::internal("cannot encrypt the secret: the key of a gateway is not valid"))?;
        match validation::deploy(state, vec![user.resource], principal.actor.clone()).map_err(DeployError::from)? {
            Command::Deploy { resources, checked, by } => {
                Ok(Command::Secret(SecretCommand::Declare { resources, secrets: [(name.as_str().into(), sealed)].into(), checked, by }))
            }
            _ => Err(ApiError::internal("cannot store the secret: its resource was not accepted as a deploy")),
        }
    })
    .await?;
    Ok(Data { data: status(&app, &name).await? })
}

async fn status(app: &App, name: &str) -> Result<SecretStatus, ApiError> {
    let (file, is_stored) = {
        let state = app.group.state().read();
        let user = user(&state, name)?;
        (user.file, state.secret_for(name, &user.destination).is_some())
    };
    let has_file = match file {
        Some(file) => SecretFolder::new(app.config.secrets.folder.clone()).has_file(&file).await,
        None => app.config.single_sign_on.is_some(),
    };
    Ok(SecretStatus { is_stored, has_file })
}

fn user(state: &State, name: &str) -> Result<User, ApiError> {
    let find = || {
        let destination = unused_secrets::destination(state, name)?;
        if let Some(connection) = name.strip_prefix(CONNECTION_PREFIX) {
            let connection = state.connection(connection)?;
            let authentication = connection.authentication(state.connector(&connection.connector)?)?;
            let (scheme, file) = (authentication.scheme(), connection.secrets.get(authentication.slot()).cloned());
            return Some(User { resource: Resource::Connection((**connection).clone()), scheme, file, destination });
        }
        if let Some(webhook) = name.strip_prefix(WEBHOOK_PREFIX) {
            let webhook = state.webhook(webhook)?;
            let (scheme, file) = webhook.authentication.scheme_and_secret();
            return Some(User { resource: Resource::Webhook(webhook.clone()), scheme, file: Some(file.clone()), destination });
        }
        let organisation = state.declared_organisation().map(|declared| &**declared).filter(|_| name == IdentityProvider::SECRET)?;
        Some(User { resource: Resource::Organisation(organisation.clone()), scheme: "bearer", file: None, destination })
    };
    find().ok_or_else(|| ApiError::not_found(format!("nothing that is declared uses a secret `{name}`")))
}

fn with_defaults(state: &State, resource: &Resource, content: &Value) -> Value {
    let complete = || {
        let Resource::Connection(connection) = resource else { return None };
        let connector = state.connector(&connection.connector)?;
        Some(Value::from(&connection.authentication(connector)?.complete(&content.into(), &connection.parameters(connector))))
    };
    complete().unwrap_or_else(|| content.clone())
}

fn check_content(scheme: &str, content: &Value) -> Result<(), String> {
    if scheme == "oauth2" {
        let properties = spalla_shared::value::Value::from_json(&content.to_string()).map_err(|_| "the secret cannot be read")?;
        let client = OAuth2::read(&properties).map_err(|error| format!("the secret is not valid for `oauth2`: {error}"))?;
        let is_address = reqwest::Url::parse(&client.token_url()).is_ok_and(|url| matches!(url.scheme(), "http" | "https"));
        return if is_address { Ok(()) } else { Err("`authority` of the secret must be an address that begins with `https://`".into()) };
    }
    let keys: &[&str] = if matches!(scheme, "basic" | "digest" | "login") { &["username", "password"] } else { &["token"] };
    let is_line = |key: &&str| content[*key].as_str().is_some_and(|text| !text.is_empty() && !text.contains(char::is_control));
    if content.as_object().is_some_and(|fields| fields.len() == keys.len()) && keys.iter().all(is_line) {
        return Ok(());
    }
    Err(format!("the secret must have exactly these keys, each with one line of text: {}", keys.join(", ")))
}

/// Another login can lead to the people of another tenant, and the secret of a webhook starts flows. No one can review a secret, so it
/// stays as it was when the resource was approved.
fn check_four_eyes(state: &State, resource: &Resource, principal: &Principal) -> Result<(), ApiError> {
    if !state.would_need_approval_as_new(resource, &principal.actor) {
        return Ok(());
    }
    let message = "the secret was not stored, because four-eyes control protects what uses it; switch off the feeds of the connection or \
                   change the events of the webhook, enter the secret, and restore them, which a second person approves";
    Err(ApiError::new(ErrorCode::Forbidden, message))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_secret_must_fit_its_scheme_and_no_error_repeats_it() {
        let client = |authority: &str| json!({ "authority": authority, "client": { "id": "a", "secret": "s3cret" } });
        for (scheme, content, is_valid) in [
            ("bearer", json!({ "token": "s3cret" }), true),
            ("bearer", json!("s3cret"), false),
            ("hmac", json!({ "token": "s3cret\n" }), false),
            ("header", json!({ "token": "s3cret", "hosts": [] }), false),
            ("basic", json!({ "username": "a", "password": "s3cret" }), true),
            ("basic", json!({ "username": "", "password": "s3cret" }), false),
            ("oauth2", client("https://login.example.com"), true),
            ("oauth2", client("login.example.com"), false),
        ] {
            let result = check_content(scheme, &content);
            assert!(result.is_ok() == is_valid && !format!("{result:?}").contains("s3cret"), "{scheme} {content}");
        }
    }
}
