//! The mail server of the mesh, and a test message. The password can be set, but never read.

use crate::api::resources::organisation;
use crate::api::{App, Changed, Read};
use crate::auth::Principal;
use crate::declare::deploy::{self, DeployError};
use crate::effects::mail_server::MailSource;
use crate::mesh::secrets::VALUE_LEN_MAX;
use axum::Json;
use axum::extract::State;
use serde::{Deserialize, Serialize};
use spalla_api::{ApiError, ErrorCode};
use spalla_engine::Command;
use spalla_engine::command::SecretCommand;
use spalla_engine::declare::validation;
use spalla_shared::resource::{MailEncryption, MailServer, Organisation, Resource};
use spalla_systems::mail::{Letter, Mailer, check_sender};
use spalla_systems::secrets::SecretFolder;
use std::time::Duration;
use tokio::time::Instant;
use utoipa::ToSchema;

/// Time for a message that a person waits for; less than the time limit of the command line.
const SEND_TIME_MAX: Duration = Duration::from_secs(20);

#[derive(Serialize, ToSchema)]
pub struct MailOverview {
    /// Null if the mesh has none.
    server: Option<ServerSettings>,
    gateways: Vec<GatewayMail>,
    /// Gateways that send no mail, or use another server, as `spalla mesh status` reports them.
    warnings: Vec<String>,
}

#[derive(Serialize, ToSchema)]
pub struct ServerSettings {
    host: String,
    port: u16,
    /// `starttls`, `tls` or `none`.
    #[schema(value_type = String)]
    encryption: MailEncryption,
    sender: String,
    user: Option<String>,
    has_password: bool,
}

#[derive(Serialize, ToSchema)]
pub struct GatewayMail {
    node: u64,
    site: String,
    /// Null if the gateway does not respond, or runs an older version.
    source: Option<MailSource>,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewMailServer {
    /// Host name or IP address.
    host: String,
    /// Default: 587 for `starttls`, 465 for `tls`, 25 for `none`.
    port: Option<u16>,
    /// `starttls` (default), `tls` or `none`.
    #[serde(default)]
    #[schema(value_type = String)]
    encryption: MailEncryption,
    /// `Name <address>`, or an address.
    sender: String,
    /// Left out or empty: the server needs no login.
    user: Option<String>,
    /// Left out or empty: keep the stored one. That is refused if host, port, encryption or user change.
    #[schema(format = Password)]
    password: Option<String>,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TestMessage {
    /// An e-mail address.
    to: String,
}

#[derive(Serialize, ToSchema)]
pub struct Delivery {
    pub to: String,
    /// Whether the mail server has accepted the message.
    pub accepted: bool,
    /// The response of the server, or why there was none.
    pub answer: String,
    /// The server that was used.
    pub server: String,
}

/// The mail server of the mesh, and which one each gateway uses.
#[utoipa::path(get, path = "/api/v1/mail", responses((status = 200, description = "The settings, without the password", body = Read<MailOverview>)))]
pub async fn show(State(app): State<App>) -> Json<Read<MailOverview>> {
    let status = app.members.status().await;
    let gateways = status.members.iter().map(|member| GatewayMail {
        node: member.node.0,
        site: member.site.to_string(),
        source: member.node_status.as_ref().and_then(|reported| reported.mail),
    });
    Read::json(&app, MailOverview { server: settings(&app), gateways: gateways.collect(), warnings: status.mail_warnings })
}

/// Sets the mail server of the mesh. Settings and password change together or not at all.
#[utoipa::path(put, path = "/api/v1/mail", request_body = NewMailServer,
    responses((status = 200, description = "The new settings", body = Changed<ServerSettings>),
        (status = 400, description = "A setting is not valid (`invalid`), or the password must be entered (`password-required`)")))]
pub async fn set(
    State(app): State<App>,
    principal: Principal,
    Json(new): Json<NewMailServer>,
) -> Result<Json<Changed<Option<ServerSettings>>>, ApiError> {
    let user = new.user.as_deref().map(str::trim).filter(|user| !user.is_empty()).map(Into::into);
    let (host, sender) = (new.host.trim().to_lowercase().into(), new.sender.trim().into());
    let server = MailServer { host, port: new.port, encryption: new.encryption, sender, user };
    let changed = Organisation { mail: Some(server.clone()), ..Organisation::default() };
    changed.check().and_then(|()| check_sender(&server)).map_err(|error| ApiError::invalid(error.to_string()))?;
    let password = new.password.filter(|password| !password.is_empty());
    if password.is_some() && server.user.is_none() {
        return Err(ApiError::invalid("a password needs a user name; enter it, or leave out the password"));
    }
    if password.as_ref().is_some_and(|password| password.len() > VALUE_LEN_MAX || password.contains(char::is_control)) {
        return Err(ApiError::invalid(format!("the password must be one line of at most {VALUE_LEN_MAX} bytes")));
    }
    deploy::propose(&app.group, |state| {
        let organisation = changed.clone().or(&state.organisation.clone().unwrap_or_default());
        let command = validation::deploy(state, vec![Resource::Organisation(organisation)], principal.actor.clone());
        with_password(&app, state, command.map_err(DeployError::from)?, &server, password.as_deref())
    })
    .await?;
    Ok(Changed::json(settings(&app)))
}

/// Removes the mail server of the mesh, and its password.
#[utoipa::path(delete, path = "/api/v1/mail", responses((status = 200, description = "`data` is null", body = Changed<ServerSettings>)))]
pub async fn remove(State(app): State<App>, principal: Principal) -> Result<Json<Changed<Option<ServerSettings>>>, ApiError> {
    organisation::update(&app, &principal, |organisation| organisation.mail = None).await?;
    Ok(Changed::json(settings(&app)))
}

/// Sends a test message from this gateway, with one attempt, and returns what the server answered.
#[utoipa::path(post, path = "/api/v1/mail/test", request_body = TestMessage,
    responses((status = 200, description = "The answer, also if the server refused the message", body = Changed<Delivery>),
        (status = 409, description = "This gateway has no mail server")))]
pub async fn test(
    State(app): State<App>,
    principal: Principal,
    Json(test): Json<TestMessage>,
) -> Result<Json<Changed<Delivery>>, ApiError> {
    let (node, site, by) = (app.config.node, &app.config.site, &principal.actor);
    let text = format!("The mail server works.\n\nGateway {node} in {site} sent this message at the request of {by}.\n");
    let letter = Letter { subject: "Test message from Spalla".into(), text, ..Letter::default() };
    Ok(Changed::json(send_now(&app, &mailer(&app)?, parse_address(&test.to)?, &letter).await))
}

/// The mailer of this gateway. Refused with 409 if there is none.
pub(crate) fn mailer(app: &App) -> Result<Mailer, ApiError> {
    app.members.mail.mailer(&SecretFolder::new(app.config.secrets.folder.clone())).ok_or_else(|| {
        ApiError::new(ErrorCode::NoMailServer, "this gateway has no mail server; set one under Settings, or with `spalla mail set`")
    })
}

/// One attempt, for a person who waits for the answer.
pub(crate) async fn send_now(app: &App, mailer: &Mailer, to: lettre::Address, letter: &Letter) -> Delivery {
    let id = format!("{:032x}.{}", rand::random::<u128>(), app.config.node);
    let result = mailer.send_once(&id, to.clone(), letter, Instant::now() + SEND_TIME_MAX).await;
    let accepted = result.is_ok();
    let answer = result.unwrap_or_else(|problem| problem.detail.as_deref().unwrap_or_default().to_owned());
    Delivery { to: to.to_string(), accepted, answer, server: mailer.server() }
}

fn parse_address(text: &str) -> Result<lettre::Address, ApiError> {
    text.trim().parse().map_err(|_| ApiError::invalid("`to` is not an e-mail address; write it as `anna@example.com`"))
}

/// Adds the password to the deploy of `server`. Without a new one, the stored one must be for this server.
fn with_password(
    app: &App,
    state: &spalla_engine::State,
    deploy: Command,
    server: &MailServer,
    password: Option<&str>,
) -> Result<Command, ApiError> {
    let Some(destination) = server.destination() else { return Ok(deploy) };
    let is_stored = state.secrets.stored.get(MailServer::SECRET).is_some_and(|stored| *stored.sealed.destination == *destination);
    match (password, deploy) {
        (Some(password), Command::Deploy { resources, checked, by }) => {
            let sealed = app.members.mail.secrets.seal(state, MailServer::SECRET, &destination, password);
            let sealed = sealed.ok_or_else(|| ApiError::internal("cannot encrypt the password: the key of a gateway is not valid"))?;
            Ok(Command::Secret(SecretCommand::Declare { resources, secrets: [(MailServer::SECRET.into(), sealed)].into(), checked, by }))
        }
        (_, deploy) if is_stored => Ok(deploy),
        _ => Err(ApiError::new(
            ErrorCode::PasswordRequired,
            "nothing was changed: enter the password; a stored one is used only with the host, port, encryption and user that it was entered for",
        )),
    }
}

fn settings(app: &App) -> Option<ServerSettings> {
    let state = app.group.state().read();
    state.mail_server().map(|server| ServerSettings {
        host: server.host.to_string(),
        port: server.port(),
        encryption: server.encryption,
        sender: server.sender.to_string(),
        user: server.user.as_deref().map(str::to_owned),
        has_password: state.secrets.stored.contains_key(MailServer::SECRET),
    })
}
