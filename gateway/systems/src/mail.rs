//! Sends e-mail: the notifications of flows, and prepared letters. A message can arrive twice, and one that is not accepted is reported.
//!
//! ```text
//! letter -> transport: SMTP, Microsoft 365 or Google -> accepted, or refused
//!               ^---------- queue of the recipient <--- deferred
//! ```

mod failure;
mod letter;
mod mailing;
mod queue;
mod queue_file;
mod reasons;
mod smtp;
mod transport;
#[cfg(test)]
mod troubles;
mod web_service;

pub use failure::{NotSent, is_refusal};
pub use letter::{Attachment, Letter, Occasion};
pub use lettre::Address;
pub use queue::WaitingRecipient;

use self::failure::{Failure, configuration};
use self::mailing::Mailing;
use self::queue::{AGE_MAX, Queue, Queued};
use self::queue_file::QueueFile;
use self::smtp::Smtp;
use self::transport::{ATTEMPT_TIME_MAX, CONNECTIONS_MAX, Protocol, Transport, with_ascii_domain};
use self::web_service::WebService;
use crate::http::{HttpClient, LocalCalls};
use crate::secrets::SecretFolder;
use lettre::message::Mailbox;
use lettre::transport::smtp::authentication::Credentials;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use spalla_engine::State;
use spalla_shared::diagram::sentence_case;
use spalla_shared::flow::plan::AuthenticationScheme;
use spalla_shared::problem::Problem;
use spalla_shared::resource::{MailProvider, MailServer, SettingError};
use spalla_shared::value::Value;
use std::fmt::Write;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, SystemTime};
use tokio::sync::Semaphore;
use tokio::time::Instant;

/// Pause while no queued message is due.
const QUEUE_INTERVAL: Duration = Duration::from_secs(1);
/// Pause after a temporary error.
const RETRY_DELAY: Duration = Duration::from_secs(10);
/// Fields of the data that are listed in a message without a text of its own.
const FIELDS_MAX: usize = 50;

/// `[notify.mail]` in the configuration file of a gateway.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ServerInFile {
    /// `smtps://HOST`, or `smtp://HOST:587?tls=required`.
    pub server: String,
    /// The sender, `Name <address>`.
    pub from: String,
    /// Name of the secret with the login of the mail server. `None`: it needs none.
    #[serde(default)]
    pub login: Option<String>,
}

/// Not `Debug`, so that the password cannot be logged.
#[derive(Clone)]
pub enum ServerInForce {
    File(ServerInFile),
    /// `password` is `None` if the server needs no login.
    Mesh {
        server: MailServer,
        password: Option<Result<String, String>>,
    },
}

/// Sends through one mail server.
#[derive(Clone)]
pub struct Mailer {
    server: ServerInForce,
    /// For the login in `[notify.mail]`.
    secrets: SecretFolder,
    outbox: Outbox,
}

/// What all mailers of a gateway share: deferred messages, connections and access tokens. Cheap to clone.
#[derive(Clone)]
pub struct Outbox {
    queue: Arc<Mutex<Queue>>,
    connections: Arc<Semaphore>,
    http: HttpClient,
    outage: Arc<Mutex<Option<String>>>,
}

/// What the queue needs from its gateway.
pub trait QueueOwner: Sync {
    /// With the server that is in force now.
    fn mailer(&self) -> Option<Mailer>;
    fn has_ended(&self, occasion: &Occasion) -> bool;
    fn record_delivery(&self, occasion: &Occasion) -> impl Future<Output = ()> + Send;
}

impl Default for Outbox {
    fn default() -> Self {
        // The operator has chosen the server, not a flow.
        Self {
            outage: Arc::default(),
            queue: Arc::default(),
            connections: Arc::new(Semaphore::new(CONNECTIONS_MAX)),
            http: HttpClient::new(LocalCalls::Allowed),
        }
    }
}

impl Outbox {
    /// Sends the deferred messages through the server that is in force by then. Runs until dropped; spawn it once.
    /// What waits is kept in `folder` for the next run.
    pub async fn run(self, folder: PathBuf, owner: impl QueueOwner) {
        let file = Arc::new(QueueFile::open(folder, self.queue.clone(), SystemTime::now()));
        tokio::join!(file.keep_current(), self.send_due(&owner));
    }

    async fn send_due(&self, owner: &impl QueueOwner) {
        loop {
            let due = self.queue.lock().due(Instant::now());
            let Some(((to, Queued { id, letter, .. }), mailer)) = due.and_then(|due| Some((due, owner.mailer()?))) else {
                tokio::time::sleep(QUEUE_INTERVAL).await;
                continue;
            };
            if letter.occasion.as_ref().is_some_and(|occasion| owner.has_ended(occasion)) {
                tracing::info!(id, "a deferred mail is out of date, and is not sent");
                self.queue.lock().record(&to, None, Instant::now());
                continue;
            }
            let failure = mailer.attempt(&id, &to, &letter, Instant::now() + ATTEMPT_TIME_MAX).await.err();
            match &failure {
                None => tracing::info!(id, "the server has accepted a deferred mail"),
                Some(failure) if failure.is_temporary() => {}
                Some(failure) => tracing::warn!(id, problem = failure.detail(), "a deferred mail is refused, and is given up"),
            }
            self.queue.lock().record(&to, failure.as_ref(), Instant::now());
            if let (None, Some(occasion)) = (&failure, &letter.occasion) {
                owner.record_delivery(occasion).await;
            }
        }
    }

    /// Why the server has failed, if it has accepted nothing since.
    pub fn outage(&self) -> Option<String> {
        self.outage.lock().clone()
    }

    fn note_attempt(&self, failure: Option<&Failure>) {
        if failure.is_none_or(|failure| !failure.may_be_about_recipient) {
            *self.outage.lock() = failure.map(|failure| failure.detail().into());
        }
    }

    pub fn waiting(&self) -> Vec<WaitingRecipient> {
        self.queue.lock().waiting()
    }

    /// The result says whether there was room.
    fn defer(&self, id: &str, to: &Address, letter: Arc<Letter>, failure: Failure) -> NotSent {
        let has_room =
            self.queue.lock().add(to, Queued { id: id.into(), letter, until: Instant::now() + AGE_MAX }, failure.detail(), Instant::now());
        if has_room { failure.queued() } else { failure.problem.into() }
    }
}

impl Mailer {
    pub fn new(server: ServerInForce, secrets: SecretFolder, outbox: Outbox) -> Self {
        Self { server, secrets, outbox }
    }

    /// Sends one letter to one address, and repeats after temporary errors until the deadline; later attempts are up to the caller. `id`
    /// becomes the Message-ID: it is the same when the call is repeated, and different for each letter. Returns the response of the server.
    /// `is_current` is asked before each repetition.
    pub async fn send_letter(
        &self,
        id: &str,
        to: Address,
        letter: &Letter,
        until: Instant,
        is_current: impl Fn() -> bool,
    ) -> Result<String, Problem> {
        loop {
            match self.attempt(id, &to, letter, until).await {
                Err(failure) if failure.is_temporary() && Instant::now() + RETRY_DELAY < until => {
                    tokio::time::sleep(RETRY_DELAY).await;
                    if !is_current() {
                        return Err(failure.problem);
                    }
                }
                result => return result.map_err(|failure| failure.problem),
            }
        }
    }

    /// As [`Self::send_letter`], with one attempt.
    pub async fn send_once(&self, id: &str, to: Address, letter: &Letter, until: Instant) -> Result<String, Problem> {
        self.attempt(id, &to, letter, until).await.map_err(|failure| failure.problem)
    }

    /// As [`Self::send_once`], for a gateway that may be cut off. A failure is no outage of the server: no later attempt would end it.
    pub async fn send_if_connected(&self, id: &str, to: Address, letter: &Letter, until: Instant) -> bool {
        let Ok(transport) = self.transport().await else { return false };
        transport.attempt(id, std::slice::from_ref(&to), letter, until).await.is_ok()
    }

    /// As [`Self::send_once`]. After a temporary error, the letter is queued.
    pub async fn send_or_queue(&self, id: &str, to: Address, letter: &Letter, until: Instant) -> Result<String, NotSent> {
        self.attempt(id, &to, letter, until).await.map_err(|failure| match failure.is_temporary() {
            true => self.outbox.defer(id, &to, Arc::new(letter.clone()), failure),
            false => failure.problem.into(),
        })
    }

    /// Sends one letter to any number of addresses. Returns those for which the server has not accepted it, each with the problem. If
    /// the server has deferred it, it is queued.
    pub async fn send_to_all(&self, id: &str, recipients: Vec<Address>, letter: Arc<Letter>, until: Instant) -> Vec<(Address, Problem)> {
        let count = recipients.len();
        let failed = match self.transport().await {
            Ok(transport) => Mailing { transport, id, letter: letter.clone(), until, retry_delay: RETRY_DELAY }.send(recipients).await,
            Err(problem) => recipients.into_iter().map(|address| (address, problem.clone().into())).collect(),
        };
        if count > 0 {
            self.outbox.note_attempt(failed.first().filter(|_| failed.len() == count).map(|(_, failure)| failure));
        }
        let settle = |(to, failure): (Address, Failure)| {
            let problem = if failure.is_deferral { self.outbox.defer(id, &to, letter.clone(), failure).problem } else { failure.problem };
            (to, problem)
        };
        failed.into_iter().map(settle).collect()
    }

    /// The server, for people. Never contains a login.
    pub fn server(&self) -> String {
        match &self.server {
            ServerInForce::File(file) => {
                let host = reqwest::Url::parse(&file.server).ok().and_then(|url| url.host_str().map(str::to_owned));
                format!("{} ([notify.mail])", host.unwrap_or_default())
            }
            ServerInForce::Mesh { server, .. } => server.title(),
        }
    }

    async fn attempt(&self, id: &str, to: &Address, letter: &Letter, until: Instant) -> Result<String, Failure> {
        let result = match self.transport().await {
            Ok(transport) => transport.attempt(id, std::slice::from_ref(to), letter, until).await,
            Err(problem) => Err(problem.into()),
        };
        self.outbox.note_attempt(result.as_ref().err());
        result
    }

    async fn transport(&self) -> Result<Transport, Problem> {
        let Mailbox { name, email } = self.from()?;
        let sender = with_ascii_domain(&email);
        let protocol = match &self.server {
            ServerInForce::File(file) => {
                let login = match &file.login {
                    Some(login) => Some(credentials(login, &self.secrets).await?),
                    None => None,
                };
                Protocol::Smtp(Smtp::of_url(&file.server, sender.domain(), login)?)
            }
            ServerInForce::Mesh { server, password } => {
                let password = password.clone().transpose();
                let password = password.map_err(|error| configuration(format!("the password of the mail server is missing: {error}")))?;
                if server.provider.is_smtp() {
                    Protocol::Smtp(Smtp::of_mesh(server, sender.domain(), password)?)
                } else {
                    let service = WebService::new(self.outbox.http.clone(), server, &sender, &password.unwrap_or_default());
                    Protocol::Web(service.map_err(configuration)?)
                }
            }
        };
        Ok(Transport { protocol, from: Mailbox::new(name, sender), connections: self.outbox.connections.clone() })
    }

    pub fn from(&self) -> Result<Mailbox, Problem> {
        match &self.server {
            ServerInForce::File(file) => file.from.parse().map_err(|error| configuration(format!("`from` in [notify.mail]: {error}"))),
            ServerInForce::Mesh { server, .. } => sender(server).map_err(|error| configuration(error.to_string())),
        }
    }
}

/// Checks what needs the libraries for mail and TLS: the sender, the certificates, and a new secret.
pub fn check_server(server: &MailServer, secret: Option<&str>) -> Result<(), String> {
    sender(server).map_err(|error| error.to_string())?;
    if server.certificate_authority.is_some() {
        smtp::tls(server).map_err(|error| format!("`mail.certificate_authority` cannot be read: {error}"))?;
    }
    match (server.provider, secret) {
        (MailProvider::Google, Some(key_file)) => web_service::service_account(key_file).map(drop),
        (MailProvider::Microsoft, Some(secret)) if secret.trim().split('-').map(str::len).eq([8, 4, 4, 4, 12]) => {
            Err("this is the id of the client secret; enter its value, which Entra ID shows when the secret is created".into())
        }
        (MailProvider::Smtp, Some(_)) if server.user.is_none() => {
            Err("a password needs a user name; enter it, or leave out the password".into())
        }
        (_, Some(secret)) if secret.contains(char::is_control) => Err("the password must be one line".into()),
        _ => Ok(()),
    }
}

/// The name may contain commas and the like without quotes: `Acme, Inc. <reception@example.com>`.
fn sender(server: &MailServer) -> Result<Mailbox, SettingError> {
    let unquoted = || {
        let (name, address) = server.sender.strip_suffix('>')?.rsplit_once('<')?;
        Some(Mailbox::new(Some(name.trim().to_owned()), address.parse().ok()?))
    };
    let problem = "is not an e-mail address; write `reception@example.com` or `Reception <reception@example.com>`";
    server.sender.parse().ok().or_else(unquoted).ok_or_else(|| SettingError { key: "mail.sender", problem: problem.into() })
}

async fn credentials(login: &str, secrets: &SecretFolder) -> Result<Credentials, Problem> {
    let secret = secrets.read(login).await.map_err(|error| configuration(error.to_string()))?;
    let properties = secret.properties(AuthenticationScheme::Basic).map_err(|error| configuration(error.to_string()))?;
    let text = |key: &str| properties.get(key).and_then(Value::as_str).unwrap_or_default().to_owned();
    Ok(Credentials::new(text("username"), text("password")))
}

/// Subject and text: `subject` and `text` of the data if the flow states them, otherwise the name of the template and the fields.
pub fn text(template: &str, data: &Value) -> (String, String) {
    let own = |key: &str| data.get(key).and_then(Value::as_str).map(str::to_owned);
    let subject = own("subject").unwrap_or_else(|| sentence_case(template));
    let mut text = own("text").unwrap_or_default();
    if text.is_empty() {
        let fields = data.as_object().into_iter().flatten().filter(|(key, value)| !value.is_null() && &***key != "subject");
        for (key, value) in fields.take(FIELDS_MAX) {
            let _ = writeln!(text, "{}: {}", sentence_case(key), value.to_text());
        }
    } else if let Some(link) = own("link").filter(|link| !text.contains(&**link)) {
        let _ = write!(text, "\n\n{link}\n");
    }
    // A line break would start another header.
    (subject.replace(['\r', '\n'], " "), text)
}

/// The address in the contact data of a person, or their id if that is one.
pub fn address_of(state: &State, person: &str) -> Option<Address> {
    let contact = state.contact_of(person, "email");
    contact.map_or(person, |email| email).trim().parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_reads_well_without_a_text_of_its_own() {
        let data = Value::from_json(r#"{"visitor": "Vera Vogel", "room": null, "link": "https://hq/a/x"}"#).unwrap();
        assert_eq!(text("visitor-waiting", &data), ("Visitor waiting".into(), "Link: https://hq/a/x\nVisitor: Vera Vogel\n".into()));
        let data = Value::from_json(r#"{"subject": "Vera\r\nBcc: x@y.z", "text": "Please decide.", "link": "https://hq/a/x"}"#).unwrap();
        assert_eq!(text("approval", &data), ("Vera  Bcc: x@y.z".into(), "Please decide.\n\nhttps://hq/a/x\n".into()));
    }
}
