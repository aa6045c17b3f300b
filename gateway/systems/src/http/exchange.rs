//! One request to another system for a connection: credentials, certificates, limits. Nothing is repeated here, except a request that did
//! not reach the system.

use super::credentials::{Credentials, secret_problem};
use super::{
    Call, Client, HttpClient, QUOTED_LEN_MAX, UNKNOWN_OUTCOME, configuration_problem, header_name, header_value, headers_to_value,
    parse_content, parse_url, read_body, root_cause, timeout_problem,
};
use crate::secrets::SecretFolder;
use parking_lot::Mutex;
use reqwest::header::{CONTENT_TYPE, COOKIE, HeaderMap, HeaderValue, RETRY_AFTER, SET_COOKIE};
use reqwest::{Certificate, Identity, Method, redirect};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use spalla_shared::connector::{Answer, Authentication, Body, Connection, OutgoingRequest, RESPONSE_LEN_MAX};
use spalla_shared::flow::plan::{self, AuthenticationScheme};
use spalla_shared::problem::Problem;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// Clients with certificates of their own that are kept. The oldest is removed first.
const CLIENTS_MAX: usize = 64;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// The longest pause that a system can ask for.
const RETRY_AFTER_MAX_MS: u64 = 3_600_000;
const COOKIES_MAX: usize = 16;

/// A response, and what the gateway needs besides it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Exchange {
    pub answer: Answer,
    /// The beginning of the response, without secrets.
    pub excerpt: String,
    /// `name=value`.
    pub cookies: Vec<String>,
    pub retry_after_ms: Option<u64>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum ExchangeError {
    /// Nothing was sent, and nothing will be until someone corrects the configuration.
    Refused(Problem),
    /// Nothing was sent: the system cannot be reached now.
    Unreachable(Problem),
    /// The system may have carried out the request, but there is no response.
    Lost(Problem),
    /// The system has responded with something that cannot be read: too large, or not what it claims to be.
    Unusable(Problem),
}

impl ExchangeError {
    pub fn problem(&self) -> &Problem {
        match self {
            Self::Refused(problem) | Self::Unreachable(problem) | Self::Lost(problem) | Self::Unusable(problem) => problem,
        }
    }

    fn of(problem: Problem) -> Self {
        match &*problem.title {
            UNKNOWN_OUTCOME => Self::Lost(Problem::standard("communication", 504, problem.detail.as_deref().unwrap_or_default())),
            "configuration" | "authentication" => Self::Refused(problem),
            _ => Self::Unreachable(problem),
        }
    }
}

/// Clients by the digest of their certificates.
pub(super) type CertificateClients = Arc<Mutex<Vec<([u8; 32], Client)>>>;

impl HttpClient {
    /// `cookies`: of an earlier response in the same call.
    pub async fn exchange(
        &self,
        connection: &Connection,
        authentication: Option<&Authentication>,
        request: &OutgoingRequest,
        cookies: &[String],
        secrets: &SecretFolder,
        until: Instant,
    ) -> Result<Exchange, ExchangeError> {
        let mut call = self.prepare(connection, authentication, request, cookies, secrets, until).await.map_err(ExchangeError::of)?;
        let response = self.send_authenticated(&mut call, until).await.map_err(ExchangeError::of)?;
        let status = response.status();
        let headers = response.headers().clone();
        let content_type = headers.get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok()).unwrap_or_default().to_owned();
        let bytes = timeout_at(until, read_body(response, RESPONSE_LEN_MAX)).await.unwrap_or_else(|_| Err(timeout_problem()));
        let bytes =
            bytes.map_err(|problem| if problem.status == 502 { ExchangeError::Unusable(problem) } else { ExchangeError::Lost(problem) })?;
        let text = String::from_utf8_lossy(&bytes);
        let is_secret = call.secret_appears_in(&text);
        let words: Vec<&str> = text.split(|c: char| c.is_whitespace() || c.is_control()).filter(|word| !word.is_empty()).collect();
        let excerpt = if is_secret { String::new() } else { words.join(" ").chars().take(QUOTED_LEN_MAX).collect() };
        // An error is often a page of a proxy, whatever its type claims.
        let body = match parse_content(&bytes, &content_type) {
            Ok(body) => body,
            Err(_) if !status.is_success() => spalla_shared::value::Value::from(&*text),
            Err(problem) => return Err(ExchangeError::Unusable(problem)),
        };
        let set_cookies = headers.get_all(SET_COOKIE).iter().filter_map(|cookie| cookie.to_str().ok()?.split(';').next());
        Ok(Exchange {
            answer: Answer { status: status.as_u16(), headers: headers_to_value(&headers), body },
            excerpt,
            cookies: set_cookies.take(COOKIES_MAX).map(str::to_owned).collect(),
            retry_after_ms: headers.get(RETRY_AFTER).and_then(retry_after_ms),
        })
    }

    async fn prepare(
        &self,
        connection: &Connection,
        authentication: Option<&Authentication>,
        request: &OutgoingRequest,
        cookies: &[String],
        secrets: &SecretFolder,
        until: Instant,
    ) -> Result<Call, Problem> {
        let mut url = parse_url(&request.url)?;
        let base = parse_url(&request.base)?;
        if url.origin() != base.origin() {
            let (to, from) = (url.host_str().unwrap_or_default(), base.host_str().unwrap_or_default());
            let detail = format!(
                "connection `{}` belongs to {from}, but the request leads to {to}; nothing is sent to other systems",
                connection.name
            );
            return Err(configuration_problem(detail));
        }
        if !request.query.is_empty() {
            url.query_pairs_mut().extend_pairs(&request.query);
        }
        let mut headers = HeaderMap::new();
        for (name, value) in &request.headers {
            headers.insert(header_name(name)?, header_value(value)?);
        }
        if !cookies.is_empty() {
            headers.insert(COOKIE, header_value(&cookies.join("; "))?);
        }
        let (content_type, body) = match &request.body {
            None => (None, None),
            Some(Body::Json(body)) => (Some("application/json"), Some(body.to_json())),
            Some(Body::Form(fields)) => {
                let encoded = form_urlencoded::Serializer::new(String::new()).extend_pairs(fields).finish();
                (Some("application/x-www-form-urlencoded"), Some(encoded))
            }
            Some(Body::Text(text)) => (Some("text/plain; charset=utf-8"), Some(text.to_string())),
        };
        if let Some(content_type) = content_type {
            headers.entry(CONTENT_TYPE).or_insert(HeaderValue::from_static(content_type));
        }
        let credentials = match authentication {
            Some(authentication) => Some(self.credentials(connection, authentication, &url, secrets, until).await?),
            None => None,
        };
        if let (Some(Credentials::Query { key }), Some(Authentication::Query { name, .. })) = (&credentials, authentication) {
            url.query_pairs_mut().append_pair(name, key);
        }
        let client = self.client_with_certificates(connection, secrets).await?;
        let method = Method::from_bytes(request.method.as_str().as_bytes()).unwrap_or_default();
        Ok(Call { method, url, headers, body, is_repeatable: false, opens: true, credentials, credentials_withheld: false, client })
    }

    async fn credentials(
        &self,
        connection: &Connection,
        authentication: &Authentication,
        url: &reqwest::Url,
        secrets: &SecretFolder,
        until: Instant,
    ) -> Result<Credentials, Problem> {
        let slot = authentication.slot();
        let name = connection.secrets.get(slot);
        let name = name.ok_or_else(|| configuration_problem(format!("connection `{}` assigns no secret to `{slot}`", connection.name)))?;
        let key = async || {
            let secret = secrets.read(name).await.map_err(secret_problem)?;
            secret.check_url(url).map_err(secret_problem)?;
            secret.text().map_err(secret_problem)
        };
        let scheme = match authentication {
            Authentication::Header { name: header, prefix, .. } => return Credentials::in_header(header, prefix, &key().await?),
            Authentication::Query { .. } => return Ok(Credentials::Query { key: key().await?.to_string() }),
            Authentication::Basic { .. } => AuthenticationScheme::Basic,
            Authentication::Bearer { .. } => AuthenticationScheme::Bearer,
            Authentication::Digest { .. } => AuthenticationScheme::Digest,
            Authentication::OAuth2 { .. } => AuthenticationScheme::OAuth2,
        };
        let authentication = plan::Authentication { scheme, credentials: plan::Credentials::Secret(name.clone()) };
        Credentials::new(&authentication, url, secrets, self, until).await
    }

    /// `None`: the connection needs no certificates of its own.
    async fn client_with_certificates(&self, connection: &Connection, secrets: &SecretFolder) -> Result<Option<Client>, Problem> {
        if connection.certificate_authority.is_none() && connection.client_certificate.is_none() {
            return Ok(None);
        }
        let read = async |name: &Option<Arc<str>>| match name {
            Some(name) => secrets.read_pem(name).await.map(Some).map_err(secret_problem),
            None => Ok(None),
        };
        let authority = read(&connection.certificate_authority).await?;
        let identity = read(&connection.client_certificate).await?;
        let digest: [u8; 32] = Sha256::digest(format!("{authority:?}\n{identity:?}")).into();
        if let Some((_, client)) = self.certificate_clients.lock().iter().find(|(known, _)| *known == digest) {
            return Ok(Some(client.clone()));
        }
        let invalid = |key: &str, name: &Option<Arc<str>>, error: &reqwest::Error| {
            let name = name.as_deref().unwrap_or_default();
            configuration_problem(format!("`{key}`: the secret `{name}` is not a valid PEM file: {}", root_cause(error)))
        };
        let mut builder = Client::builder().redirect(redirect::Policy::none()).pool_max_idle_per_host(0).connect_timeout(CONNECT_TIMEOUT);
        if let Some(pem) = &authority {
            let certificates = Certificate::from_pem_bundle(pem.as_bytes());
            let certificates = certificates.map_err(|error| invalid("certificate_authority", &connection.certificate_authority, &error))?;
            builder = builder.tls_certs_only(certificates);
        }
        if let Some(pem) = &identity {
            let identity = Identity::from_pem(pem.as_bytes());
            builder = builder.identity(identity.map_err(|error| invalid("client_certificate", &connection.client_certificate, &error))?);
        }
        let client = self.protect(builder).build().map_err(|error| configuration_problem(root_cause(&error)))?;
        let mut clients = self.certificate_clients.lock();
        if clients.len() >= CLIENTS_MAX {
            clients.remove(0);
        }
        clients.push((digest, client.clone()));
        Ok(Some(client))
    }
}

/// Seconds, or a date.
fn retry_after_ms(header: &HeaderValue) -> Option<u64> {
    let text = header.to_str().ok()?.trim();
    let millis = match text.parse::<u64>() {
        Ok(seconds) => seconds.saturating_mul(1_000),
        Err(_) => {
            let at = jiff::fmt::rfc2822::parse(text).ok()?.timestamp();
            u64::try_from(at.duration_since(jiff::Timestamp::now()).as_millis()).unwrap_or(0)
        }
    };
    Some(millis.min(RETRY_AFTER_MAX_MS))
}
