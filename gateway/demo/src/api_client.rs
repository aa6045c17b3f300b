//! API client for the demo. Every gateway serves every request about the mesh, so it tries one gateway after the other until one succeeds.

use anyhow::{Context, Result, bail};
use parking_lot::Mutex;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::time::Instant;

/// Timeout of one request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(6);
/// Delay after all gateways were tried.
const RETRY_DELAY: Duration = Duration::from_millis(100);

pub struct ApiClient {
    /// Base URL and token of each gateway.
    apis: Vec<(String, String)>,
    http: reqwest::Client,
    next: AtomicUsize,
    /// Session tokens by person. All gateways accept them.
    sessions: Mutex<BTreeMap<String, String>>,
}

impl ApiClient {
    pub fn new(apis: Vec<(String, String)>) -> Result<Self> {
        let http = reqwest::Client::builder().timeout(REQUEST_TIMEOUT).connect_timeout(Duration::from_secs(1)).no_proxy().build()?;
        Ok(Self { apis, http, next: AtomicUsize::new(0), sessions: Mutex::default() })
    }

    /// Sends a request to one gateway: POST with a body, else GET.
    pub async fn at(&self, index: usize, post: Option<&Value>, path: &str) -> Result<Value> {
        self.send_to(index, None, post, path).await
    }

    /// As [`Self::at`], in a session of the person.
    pub async fn at_as(&self, index: usize, person: &str, body: &Value, path: &str, until: Instant) -> Result<Value> {
        self.send_to(index, Some(&self.session(person, until).await?), Some(body), path).await
    }

    async fn send_to(&self, index: usize, session: Option<&str>, post: Option<&Value>, path: &str) -> Result<Value> {
        let (base, token) = &self.apis[index % self.apis.len()];
        let url = format!("{base}/api/v1{path}");
        let request = match post {
            Some(body) => self.http.post(url).json(body),
            None => self.http.get(url),
        };
        let response = request.bearer_auth(session.unwrap_or(token)).send().await?;
        let status = response.status();
        let body: Value = response.json().await?;
        if !status.is_success() {
            bail!("{}", body["error"]["message"].as_str().unwrap_or(status.as_str()));
        }
        Ok(body)
    }

    /// Sends a request to all gateways in turn, until one succeeds or `until` has passed. A POST needs an idempotency key in its body, because
    /// it may be executed more than once.
    pub async fn anywhere(&self, post: Option<&Value>, path: &str, until: Instant) -> Result<Value> {
        self.send(None, post, path, until).await
    }

    /// As [`Self::anywhere`], in a session of the person.
    pub async fn anywhere_as(&self, person: &str, post: Option<&Value>, path: &str, until: Instant) -> Result<Value> {
        self.send(Some(&self.session(person, until).await?), post, path, until).await
    }

    /// Logs a person in with a one-time code, as an operator would let them, unless they have a session.
    async fn session(&self, person: &str, until: Instant) -> Result<String> {
        if let Some(session) = self.sessions.lock().get(person) {
            return Ok(session.clone());
        }
        let created = self.anywhere(Some(&json!({})), &format!("/people/{person}/login-code"), until).await?;
        let login = self.anywhere(Some(&json!({ "code": created["data"]["code"] })), "/login", until).await?;
        let session = login["data"]["token"].as_str().context("the login returned no token")?.to_owned();
        self.sessions.lock().insert(person.to_owned(), session.clone());
        Ok(session)
    }

    /// `session`: `None` uses the token of each gateway.
    async fn send(&self, session: Option<&str>, post: Option<&Value>, path: &str, until: Instant) -> Result<Value> {
        let mut last_error: Option<String>;
        loop {
            for _ in 0..self.apis.len() {
                let index = self.next.fetch_add(1, Ordering::Relaxed) % self.apis.len();
                let (base, token) = &self.apis[index];
                let url = format!("{base}/api/v1{path}");
                let request = match post {
                    Some(body) => self.http.post(url).json(body),
                    None => self.http.get(url),
                };
                match request.bearer_auth(session.unwrap_or(token)).send().await {
                    Ok(response) if response.status().is_success() => return Ok(response.json().await?),
                    Ok(response) if response.status().is_client_error() && response.status() != 429 => {
                        let body: Value = response.json().await.unwrap_or_default();
                        bail!("{path}: {}", body["error"]["message"].as_str().unwrap_or("rejected"));
                    }
                    Ok(response) => last_error = Some(format!("HTTP {}", response.status())),
                    Err(error) => last_error = Some(error.without_url().to_string()),
                }
                if Instant::now() >= until {
                    bail!("{path}: no gateway succeeded in time ({})", last_error.unwrap_or_default());
                }
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }

    /// Applies resources from YAML text.
    pub async fn apply(&self, text: &str, until: Instant) -> Result<()> {
        loop {
            let mut last_error = String::new();
            for (base, token) in &self.apis {
                let sent = self.http.post(format!("{base}/api/v1/apply")).bearer_auth(token).body(text.to_owned()).send().await;
                match sent {
                    Ok(response) if response.status().is_success() => return Ok(()),
                    Ok(response) if response.status().is_client_error() => bail!("apply: {}", response.text().await.unwrap_or_default()),
                    Ok(response) => last_error = response.text().await.unwrap_or_default(),
                    Err(error) => last_error = error.without_url().to_string(),
                }
            }
            if Instant::now() >= until {
                bail!("apply: no gateway succeeded in time ({last_error})");
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }
}
