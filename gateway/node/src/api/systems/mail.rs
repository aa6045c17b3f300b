//! The mail server of the mesh, and a test message. The password can be set, but never read.

use crate::api::resources::organisation;
use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::declare::deploy::{self, DeployError};
use crate::mesh::secrets::VALUE_LEN_MAX;
use spalla_api::systems::mail::{
    DeferredMail, Delivery, GatewayMail, MailOverview, MailServerSettings, RemoveMailServer, SendTestMail, SetMailServer, ShowMail,
};
use spalla_api::{ApiError, Data, ErrorCode, Read};
use spalla_engine::Command;
use spalla_engine::command::SecretCommand;
use spalla_engine::declare::validation;
use spalla_shared::resource::{MailServer, Organisation, Resource};
use spalla_systems::mail::{Letter, Mailer, check_server};
use spalla_systems::secrets::SecretFolder;
use std::time::Duration;
use tokio::time::Instant;

/// Time for a message that a person waits for; less than the time limit of the command line.
const SEND_TIME_MAX: Duration = Duration::from_secs(20);

pub fn routes() -> Routes {
    Routes::default().serve(show).serve(set).serve(remove).serve(test)
}

async fn show(app: App, _: ShowMail) -> Result<Read<MailOverview>, ApiError> {
    let status = app.members.status().await;
    let gateways = status.members.iter().map(|member| GatewayMail {
        node: member.node,
        site: member.site.clone(),
        source: member.node_status.as_ref().and_then(|reported| reported.mail),
    });
    let waiting = app.members.mail.outbox.waiting().into_iter();
    let deferred = waiting.map(|one| DeferredMail { to: one.to.to_string(), messages: one.messages, answer: one.answer }).collect();
    let outage = app.members.mail.outbox.outage();
    Ok(app.read(MailOverview { deferred, outage, server: settings(&app), gateways: gateways.collect(), warnings: status.mail_warnings }))
}

async fn set(
    app: App,
    principal: Principal,
    SetMailServer { body: new }: SetMailServer,
) -> Result<Data<Option<MailServerSettings>>, ApiError> {
    let given = |text: Option<String>| text.map(|text| text.trim().replace("\r\n", "\n")).filter(|text| !text.is_empty()).map(Into::into);
    let [user, tenant, greeting, certificate_authority] = [new.user, new.tenant, new.greeting, new.certificate_authority].map(given);
    let (host, sender) = (new.host.trim().to_lowercase().into(), new.sender.trim().into());
    let (provider, port, encryption) = (new.provider, new.port, new.encryption);
    let server = MailServer { provider, host, port, encryption, sender, user, tenant, greeting, certificate_authority };
    let changed = Organisation { mail: Some(server.clone()), ..Organisation::default() };
    changed.check().map_err(|error| ApiError::invalid(error.to_string()))?;
    let password = new.password.filter(|password| !password.is_empty());
    if password.as_ref().is_some_and(|password| password.len() > VALUE_LEN_MAX) {
        return Err(ApiError::invalid(format!("the password must have at most {VALUE_LEN_MAX} bytes")));
    }
    check_server(&server, password.as_deref()).map_err(ApiError::invalid)?;
    deploy::propose(&app.group, |state| {
        let organisation = changed.clone().or(&state.declared_organisation().cloned().unwrap_or_default());
        let command = validation::deploy(state, vec![Resource::Organisation(organisation)], principal.actor.clone());
        with_password(&app, state, command.map_err(DeployError::from)?, &server, password.as_deref())
    })
    .await?;
    Ok(Data { data: settings(&app) })
}

async fn remove(app: App, principal: Principal, _: RemoveMailServer) -> Result<Data<Option<MailServerSettings>>, ApiError> {
    organisation::update(&app, &principal, |organisation| organisation.mail = None).await?;
    Ok(Data { data: settings(&app) })
}

async fn test(app: App, principal: Principal, SendTestMail { body: test }: SendTestMail) -> Result<Data<Delivery>, ApiError> {
    let (node, site, by) = (app.config.node, &app.config.site, &principal.actor);
    let text = format!("The mail server works.\n\nGateway {node} in {site} sent this message at the request of {by}.\n");
    let letter = Letter { subject: "Test message from Spalla".into(), text, ..Letter::default() };
    Ok(Data { data: send_now(&app, &mailer(&app)?, parse_address(&test.to)?, &letter).await })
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
    let is_stored = state.secret_for(MailServer::SECRET, &destination).is_some();
    match (password, deploy) {
        (Some(password), Command::Deploy { resources, checked, by }) => {
            let sealed = app.members.mail.secrets.seal(state, MailServer::SECRET, &destination, password);
            let sealed = sealed.ok_or_else(|| ApiError::internal("cannot encrypt the password: the key of a gateway is not valid"))?;
            Ok(Command::Secret(SecretCommand::Declare { resources, secrets: [(MailServer::SECRET.into(), sealed)].into(), checked, by }))
        }
        (_, deploy) if is_stored => Ok(deploy),
        _ => Err(ApiError::new(
            ErrorCode::PasswordRequired,
            "nothing was changed: enter the password, secret or key; a stored one is used only with the settings that it was entered for",
        )),
    }
}

fn settings(app: &App) -> Option<MailServerSettings> {
    let state = app.group.state().read();
    state.mail_server().map(|server| MailServerSettings {
        provider: server.provider,
        host: server.host.to_string(),
        port: server.port(),
        encryption: server.encryption,
        sender: server.sender.to_string(),
        user: server.user.as_deref().map(str::to_owned),
        tenant: server.tenant.as_deref().map(str::to_owned),
        greeting: server.greeting.as_deref().map(str::to_owned),
        certificate_authority: server.certificate_authority.as_deref().map(str::to_owned),
        has_password: state.stored_secret(MailServer::SECRET).is_some(),
    })
}
