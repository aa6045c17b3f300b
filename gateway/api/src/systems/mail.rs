//! The mail server of the mesh, and a test message. The password can be set, but never read.

use crate::Access::Needs;
use crate::{Data, Read, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::{NodeId, SiteId};
use spalla_shared::resource::{MailEncryption, MailProvider};
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// The mail server of the mesh, and which one each gateway uses.
    ShowMail {
        route: GET "/api/v1/mail",
        response: Read<MailOverview>,
        // Whoever chooses the mail server can read the links with which people log in and approve.
        access: Needs(Verb::Mesh, Scope::Mesh),
    }

    /// Sets the mail server of the mesh. Settings and password change together or not at all.
    SetMailServer {
        route: PUT "/api/v1/mail",
        body: NewMailServer,
        response: Data<Option<MailServerSettings>>,
        errors: { 400: "A setting is not valid (`invalid`), or the password must be entered (`password-required`)" },
        access: Needs(Verb::Mesh, Scope::Mesh),
    }

    /// Removes the mail server of the mesh, and its password. `data` is null.
    RemoveMailServer {
        route: DELETE "/api/v1/mail",
        response: Data<Option<MailServerSettings>>,
        access: Needs(Verb::Mesh, Scope::Mesh),
    }

    /// Sends a test message from this gateway, with one attempt, and returns what the server answered, also if it refused.
    SendTestMail {
        route: POST "/api/v1/mail/test",
        body: TestMail,
        response: Data<Delivery>,
        errors: { 409: "This gateway has no mail server" },
        access: Needs(Verb::Mesh, Scope::Mesh),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MailOverview {
    /// Null if the mesh has none.
    pub server: Option<MailServerSettings>,
    pub gateways: Vec<GatewayMail>,
    /// Gateways that send no mail, or use another server, as `spalla mesh status` reports them.
    pub warnings: Vec<String>,
    /// The recipients for whom messages wait at this gateway.
    pub deferred: Vec<DeferredMail>,
    /// Why the server has failed at this gateway, if it has accepted no message since.
    pub outage: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DeferredMail {
    pub to: String,
    pub messages: usize,
    /// Why the last attempt failed.
    pub answer: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MailServerSettings {
    /// `smtp` (default), `microsoft` or `google`.
    #[serde(default)]
    #[schema(value_type = String)]
    pub provider: MailProvider,
    pub host: String,
    pub port: u16,
    /// `starttls`, `tls` or `none`.
    #[schema(value_type = String)]
    pub encryption: MailEncryption,
    pub sender: String,
    pub user: Option<String>,
    pub tenant: Option<String>,
    pub greeting: Option<String>,
    pub certificate_authority: Option<String>,
    pub has_password: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct GatewayMail {
    pub node: NodeId,
    pub site: SiteId,
    /// Null if the gateway does not respond.
    pub source: Option<MailSource>,
}

/// Where a gateway has its mail server from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum MailSource {
    /// `[notify.mail]` in its configuration file.
    File,
    Mesh,
    /// The server of the mesh needs a password that this gateway does not have.
    NoPassword,
    /// It sends no mail.
    None,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewMailServer {
    /// `smtp` (default), `microsoft` or `google`.
    #[serde(default)]
    #[schema(value_type = String)]
    pub provider: MailProvider,
    /// For `smtp`: host name or IP address.
    #[serde(default)]
    pub host: String,
    /// Default: 587 for `starttls`, 465 for `tls`, 25 for `none`.
    pub port: Option<u16>,
    /// `starttls` (default), `tls` or `none`.
    #[serde(default)]
    #[schema(value_type = String)]
    pub encryption: MailEncryption,
    /// `Name <address>`, or an address.
    pub sender: String,
    /// Left out or empty: the server needs no login. For `microsoft`: the application (client) id.
    pub user: Option<String>,
    /// For `microsoft`: the id or the domain of the directory.
    pub tenant: Option<String>,
    /// The name in `EHLO`. Default: the domain of the sender.
    pub greeting: Option<String>,
    /// Certificates (PEM) that are trusted besides those of the operating system.
    pub certificate_authority: Option<String>,
    /// For `microsoft`, the client secret; for `google`, the key file of the service account. Left out or empty: keep the stored one. That
    /// is refused if it would be sent elsewhere, or be used for another mailbox.
    #[schema(format = Password)]
    pub password: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TestMail {
    /// An e-mail address.
    pub to: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Delivery {
    pub to: String,
    /// Whether the mail server has accepted the message.
    pub accepted: bool,
    /// The response of the server, or why there was none.
    pub answer: String,
    /// The server that was used.
    pub server: String,
}
