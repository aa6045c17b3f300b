//! Chooses the gateway for a request. Every gateway serves every request about the mesh, so one after the other is tried until one succeeds.

use anyhow::{Result, bail};
use parking_lot::Mutex;
use spalla_api::content::Yaml;
use spalla_api::mesh::status::ShowGatewayStatus;
use spalla_api::people::login_links::CreateLoginCode;
use spalla_api::people::sessions::{LogIn, LoginRequest};
use spalla_api::resources::apply::{ApplyQuery, ApplyResources};
use spalla_api::{Client, Endpoint};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::time::Instant;

/// Timeout of one request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(6);
/// The same for a declaration. On a busy machine, repeating a slow one would only add to the load.
const DECLARATION_TIMEOUT: Duration = Duration::from_secs(30);
/// Delay after all gateways were tried.
const RETRY_DELAY: Duration = Duration::from_millis(100);

pub struct MeshApi {
    http: reqwest::Client,
    gateways: Vec<Client>,
    next: AtomicUsize,
    /// Session tokens by person. All gateways accept them.
    sessions: Mutex<BTreeMap<String, String>>,
    /// A new login code replaces the previous one of its person.
    logins: tokio::sync::Mutex<()>,
}

impl MeshApi {
    /// `apis`: base URL and token of each gateway.
    pub fn new(apis: Vec<(String, String)>) -> Result<Self> {
        let http = reqwest::Client::builder()
            .timeout(REQUEST_TIMEOUT)
            .connect_timeout(Duration::from_secs(1))
            .no_proxy()
            .tls_certs_only([])
            .build()?;
        let gateways = apis.into_iter().map(|(base, token)| Client::http(http.clone(), &base).with_token(Some(token))).collect();
        Ok(Self { http, gateways, next: AtomicUsize::new(0), sessions: Mutex::default(), logins: Default::default() })
    }

    /// For the other systems of the demo.
    pub fn http(&self) -> &reqwest::Client {
        &self.http
    }

    /// Each person logs in again with their next request.
    pub fn forget_sessions(&self) {
        self.sessions.lock().clear();
    }

    /// The client of one gateway, with its token.
    pub fn at(&self, index: usize) -> &Client {
        &self.gateways[index % self.gateways.len()]
    }

    /// The client of one gateway, in a session of the person.
    pub async fn at_as(&self, index: usize, person: &str, until: Instant) -> Result<Client> {
        let session = self.session(person, until).await?;
        Ok(self.at(index).clone().with_token(Some(session)))
    }

    /// Sends a request to all gateways in turn, until one succeeds or `until` has passed. A change needs an idempotency key, because it
    /// may be executed more than once.
    pub async fn anywhere<E: Endpoint>(&self, request: impl Fn() -> E, until: Instant) -> Result<E::Response> {
        retry(&self.gateways, self.next.fetch_add(1, Ordering::Relaxed), request, until).await
    }

    /// As [`Self::anywhere`], in a session of the person.
    pub async fn anywhere_as<E: Endpoint>(&self, person: &str, request: impl Fn() -> E, until: Instant) -> Result<E::Response> {
        let session = self.session(person, until).await?;
        let gateways: Vec<Client> = self.gateways.iter().map(|gateway| gateway.clone().with_token(Some(session.clone()))).collect();
        retry(&gateways, self.next.fetch_add(1, Ordering::Relaxed), request, until).await
    }

    /// Applies resources from YAML text.
    pub async fn apply(&self, text: &str, until: Instant) -> Result<()> {
        self.first(|| ApplyResources { query: ApplyQuery::default(), body: Yaml(text.into()) }, until).await.map(drop)
    }

    /// Always asks the same gateway while it answers: another one may not have yet what an earlier request has declared.
    pub async fn first<E: Endpoint>(&self, request: impl Fn() -> E, until: Instant) -> Result<E::Response> {
        let gateways: Vec<Client> = self.gateways.iter().map(|gateway| gateway.clone().with_timeout(DECLARATION_TIMEOUT)).collect();
        retry(&gateways, 0, request, until).await
    }

    /// Whether every gateway has a leader and reports this many devices as online.
    pub async fn is_recovered(&self, devices: usize) -> bool {
        for gateway in &self.gateways {
            if !gateway
                .call(ShowGatewayStatus {})
                .await
                .is_ok_and(|status| !status.freshness.stale && status.data.devices.online == devices)
            {
                return false;
            }
        }
        true
    }

    /// The session in which the demo acts as this person.
    async fn session(&self, person: &str, until: Instant) -> Result<String> {
        if let Some(session) = self.sessions.lock().get(person) {
            return Ok(session.clone());
        }
        let _one_at_a_time = self.logins.lock().await;
        if let Some(session) = self.sessions.lock().get(person) {
            return Ok(session.clone());
        }
        let session = self.exchange_code(person, until).await?;
        self.sessions.lock().insert(person.to_owned(), session.clone());
        Ok(session)
    }

    /// A new session of the person.
    pub async fn log_in(&self, person: &str, until: Instant) -> Result<String> {
        let _one_at_a_time = self.logins.lock().await;
        self.exchange_code(person, until).await
    }

    /// Logs a person in with a one-time code, as an operator would let them.
    async fn exchange_code(&self, person: &str, until: Instant) -> Result<String> {
        let code = self.anywhere(|| CreateLoginCode { person: person.into() }, until).await?.data.code;
        let log_in = || LogIn { body: LoginRequest { code: Some(code.clone()), ..LoginRequest::default() } };
        Ok(self.anywhere(log_in, until).await?.data.token)
    }
}

async fn retry<E: Endpoint>(gateways: &[Client], first: usize, request: impl Fn() -> E, until: Instant) -> Result<E::Response> {
    let path = E::DECLARATION.path;
    loop {
        for index in first..first + gateways.len() {
            match gateways[index % gateways.len()].call(request()).await {
                Ok(response) => return Ok(response),
                Err(error) if error.status.is_client_error() && error.status != 429 => bail!("{path}: {error}"),
                Err(error) if Instant::now() >= until => bail!("{path}: no gateway succeeded in time ({error})"),
                Err(_) => {}
            }
        }
        tokio::time::sleep(RETRY_DELAY).await;
    }
}
