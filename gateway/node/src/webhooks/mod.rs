//! Receives the events that other systems report by HTTP, and commits each once before the caller gets a response.
//!
//! ```text
//! POST /hooks/NAME -> limits -> call: secret, event -> Command::Event -> 200
//!                                                  \-> no quorum: 503, and the caller repeats the call
//! ```

mod address_check;
mod body;
mod call;

pub use call::WebhookCall;

use crate::ingress::{Ingress, RateLimit, propose_with_retry};
use crate::mesh::secrets::EnteredSecrets;
use parking_lot::Mutex;
use spalla_api::systems::webhooks::AddressProof;
use spalla_consensus::{GroupRef, ProposeError};
use spalla_drivers::Transmission;
use spalla_engine::command::FeedCommand;
use spalla_engine::state::secret::WEBHOOK_PREFIX;
use spalla_engine::{Accepted, ClientAuditAction, Command, Rejection, State};
use spalla_shared::event::{DATA_SIZE_MAX, Event};
use spalla_shared::id::Actor;
use spalla_shared::time::Timestamp;
use spalla_shared::value::DATA_DEPTH_MAX;
use spalla_shared::webhook::Webhook;
use spalla_systems::secrets::{Secret, SecretError, SecretFolder};
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::Instant;

/// Largest body, bytes. The data of the event, which is written to the log, is limited separately.
const BODY_LEN_MAX: usize = 256 * 1024;
/// Calls that are received at the same time. Together they need 64 MiB. One address cannot open that many connections.
const CALLS_MAX: usize = 256;
/// The same for multipart forms, which contain pictures.
const FORM_LEN_MAX: usize = spalla_api::BODY_SIZE_MAX;
const FORMS_MAX: usize = 16;

pub struct Webhooks {
    ingress: Arc<Ingress>,
    secrets: SecretFolder,
    entered: Option<EnteredSecrets>,
    calls: Semaphore,
    forms: Semaphore,
    rate: RateLimit<Arc<str>>,
    activity: Mutex<BTreeMap<Arc<str>, WebhookActivity>>,
}

/// What this gateway has received for a webhook since its start.
#[derive(Clone, Debug, Default)]
pub struct WebhookActivity {
    pub accepted: u64,
    pub refused: u64,
    /// When and why the last call was refused.
    pub last_refusal: Option<(Timestamp, String)>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WebhookOutcome {
    /// The event is committed.
    Accepted { event: Arc<str> },
    /// The event was committed by an earlier call.
    Duplicate { event: Arc<str> },
    /// No rule of the webhook fits the call.
    Ignored,
    /// The sender has only tested the address.
    AddressChecked(AddressProof),
}

#[derive(Debug, thiserror::Error)]
pub enum WebhookError {
    #[error("there is no webhook `{0}`")]
    Unknown(String),
    #[error("the gateways of the site `{0}` receive the calls of this webhook")]
    OtherSite(Arc<str>),
    #[error("{0}")]
    Unauthorized(String),
    #[error("{0}")]
    Invalid(String),
    #[error("the data of the event has {0} bytes, more than {DATA_SIZE_MAX}; select what flows need with `data` in the webhook")]
    TooLarge(usize),
    #[error("too many calls; repeat this one later")]
    TooManyCalls,
    #[error(transparent)]
    Rejected(Rejection),
    #[error(transparent)]
    NotCommitted(#[from] ProposeError),
}

impl Webhooks {
    /// `events_per_day`: see [`RateLimit`].
    pub fn new(ingress: Arc<Ingress>, secrets: SecretFolder, events_per_day: u32) -> Self {
        let (calls, rate) = (Semaphore::new(CALLS_MAX), RateLimit::new(events_per_day));
        Self { ingress, secrets, entered: None, calls, forms: Semaphore::new(FORMS_MAX), rate, activity: Mutex::default() }
    }

    /// Also uses the secrets that the mesh stores.
    #[must_use]
    pub fn with_entered_secrets(self, entered: EnteredSecrets) -> Self {
        Self { entered: Some(entered), ..self }
    }

    /// Reserves the right to read the body of a call for a webhook that exists. Also returns how many bytes it may have.
    pub fn reserve(&self, name: &str, content_type: &str) -> Result<(SemaphorePermit<'_>, usize), WebhookError> {
        self.find(name)?;
        let (places, len_max) = if body::is_multipart(content_type) { (&self.forms, FORM_LEN_MAX) } else { (&self.calls, BODY_LEN_MAX) };
        Ok((places.try_acquire().map_err(|_| WebhookError::TooManyCalls)?, len_max))
    }

    /// Handles a call. `from`: the address of the caller.
    pub async fn receive(&self, name: &str, call: &WebhookCall<'_>, from: Option<IpAddr>) -> Result<WebhookOutcome, WebhookError> {
        let (webhook, group) = self.find(name)?;
        let result = self.commit(&webhook, group, call).await;
        self.count(&webhook, call, from, result)
    }

    /// Handles a GET, which never makes an event.
    pub async fn check_address(&self, name: &str, call: &WebhookCall<'_>, from: Option<IpAddr>) -> Result<AddressProof, WebhookError> {
        let (webhook, _) = self.find(name)?;
        if let Some(proof) = address_check::for_anybody(call) {
            return Ok(proof);
        }
        let no_check = || WebhookError::Invalid("this GET is no known check of the address; events must be sent with POST".into());
        let result =
            self.admit(&webhook, call).await.and_then(|(secret, _)| address_check::for_verified(call, &secret).ok_or_else(no_check));
        self.count(&webhook, call, from, result)
    }

    fn count<T>(
        &self,
        webhook: &Webhook,
        call: &WebhookCall,
        from: Option<IpAddr>,
        result: Result<T, WebhookError>,
    ) -> Result<T, WebhookError> {
        let mut activity = self.activity.lock();
        let activity = activity.entry(webhook.name.clone()).or_default();
        match &result {
            Ok(_) => activity.accepted += 1,
            Err(error) => {
                activity.refused += 1;
                activity.last_refusal = Some((call.received_at, error.to_string()));
            }
        }
        if let Err(WebhookError::Unauthorized(_)) = &result {
            let from = from.map_or_else(|| "unknown".to_owned(), |from| from.to_string());
            self.ingress.client_audit.record(Actor::new(webhook.source()), ClientAuditAction::LoginDenied, &from);
        }
        result
    }

    pub fn activity(&self, name: &str) -> WebhookActivity {
        self.activity.lock().get(name).cloned().unwrap_or_default()
    }

    /// Why this gateway cannot read the secret of a webhook.
    pub async fn secret_problem(&self, webhook: &Webhook) -> Option<String> {
        self.secret(webhook).await.err().map(|error| error.to_string())
    }

    async fn secret(&self, webhook: &Webhook) -> Result<Secret, SecretError> {
        let (scheme, file) = webhook.authentication.scheme_and_secret();
        match &self.entered {
            Some(entered) => entered.behind(&self.secrets, file, &format!("{WEBHOOK_PREFIX}{}", webhook.name), scheme).read(file).await,
            None => self.secrets.read(file).await,
        }
    }

    /// Verifies the caller and its rate. Returns the secret, and the signature of a signed call.
    async fn admit(&self, webhook: &Webhook, call: &WebhookCall<'_>) -> Result<(Secret, Option<String>), WebhookError> {
        let secret = self.secret(webhook).await.map_err(|error| WebhookError::Unauthorized(error.to_string()))?;
        let signature = call.verify(&webhook.authentication, &secret).map_err(WebhookError::Unauthorized)?;
        if self.rate.take(&webhook.name, false, Instant::now(), Duration::ZERO).is_none() {
            return Err(WebhookError::TooManyCalls);
        }
        Ok((secret, signature))
    }

    async fn commit(&self, webhook: &Webhook, group: &GroupRef, call: &WebhookCall<'_>) -> Result<WebhookOutcome, WebhookError> {
        let (secret, signature) = self.admit(webhook, call).await?;
        if let Some(proof) = address_check::for_verified(call, &secret) {
            return Ok(WebhookOutcome::AddressChecked(proof));
        }
        // A caller that repeats a call because it was not committed reports the same event.
        let (repetitions, sender) = (&self.ingress.repetitions, webhook.source());
        let transmission = Transmission { sender: &sender, content: call.body, is_repeatable: true, ..Transmission::default() };
        let reception = repetitions.identify(transmission, Instant::now(), call.received_at);
        let id = signature.unwrap_or_else(|| repetitions.next_event_id(&reception).to_string());
        let Some(event) = call.event(webhook, &id).map_err(WebhookError::Invalid)? else { return Ok(WebhookOutcome::Ignored) };
        if event.data.size() > DATA_SIZE_MAX {
            return Err(WebhookError::TooLarge(event.data.size()));
        }
        if !event.data.nests_within(DATA_DEPTH_MAX) {
            let advice = "select what flows need with `data` in the webhook";
            return Err(WebhookError::Invalid(format!("the data of the event is nested deeper than {DATA_DEPTH_MAX} levels; {advice}")));
        }
        let id = event.id.clone();
        let event = Event { time: group.now(), ..event };
        let committed = propose_with_retry(group, Command::Event { event, historical: false }).await;
        let outcome = match committed.inspect_err(|_| repetitions.defer(&reception, Instant::now()))?.reply {
            Ok(Accepted::Duplicate) => WebhookOutcome::Duplicate { event: id },
            Ok(_) => WebhookOutcome::Accepted { event: id },
            Err(rejection) => return Err(WebhookError::Rejected(rejection)),
        };
        self.request_feed(webhook).await?;
        Ok(outcome)
    }

    /// Has the feed of the webhook read now. If that is not committed, the caller repeats the call.
    async fn request_feed(&self, webhook: &Webhook) -> Result<(), WebhookError> {
        let Some((connection, feed)) = webhook.feed() else { return Ok(()) };
        let mesh = &self.ingress.mesh;
        let is_requested = |state: &State| state.feed_progress(connection, feed).is_some_and(|feed| feed.is_requested);
        if is_requested(&mesh.state().read()) {
            return Ok(());
        }
        let by = Actor::new(webhook.source());
        let command = FeedCommand::Run { connection: connection.into(), feed: feed.into(), is_full: false, by };
        propose_with_retry(mesh, Command::Feed(command)).await?.reply.map_err(WebhookError::Rejected)?;
        Ok(())
    }

    /// The webhook, and the group that receives its events.
    fn find(&self, name: &str) -> Result<(Webhook, &GroupRef), WebhookError> {
        let mesh = &self.ingress.mesh;
        let webhook = mesh.state().read().webhook(name).cloned().ok_or_else(|| WebhookError::Unknown(name.chars().take(64).collect()))?;
        let group = match &webhook.site {
            None => Some(mesh),
            Some(site) => self.ingress.site.as_ref().filter(|group| group.id().site().is_some_and(|own| own.as_str() == &**site)),
        };
        match (group, &webhook.site) {
            (None, Some(site)) => Err(WebhookError::OtherSite(site.clone())),
            (group, _) => Ok((webhook, group.unwrap_or(mesh))),
        }
    }
}

#[cfg(test)]
mod tests;

/// For fuzzing: reads the bytes as a body of each type.
pub fn read_anything(bytes: &[u8]) {
    for content_type in ["application/json", "application/x-www-form-urlencoded", "multipart/form-data; boundary=b"] {
        drop(body::parse(content_type, bytes));
    }
}
