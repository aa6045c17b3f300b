//! Executes the HTTP calls of flows and sends notifications. Time, attempts and body sizes are bounded, and secrets are read
//! only when the request is sent.
//!
//! The effect's key is sent as `Idempotency-Key`: a retry after a lost response, or by the next leader, is the same call for the
//! service.
//!
//! ```text
//! request -> credentials (secret, host, access token) -> send -> 401: renew the credentials, send again -> redirect: again
//! ```

mod access_tokens;
mod assertions;
mod certificates;
mod credentials;
mod exchange;
mod headers;
mod login;
mod still;

use super::local_addresses::{self, LocalAddressRefused, RemoteResolver};
use crate::notification_webhook::Webhook;
use crate::outcome::{done, failed};
use crate::secrets::SecretFolder;
use access_tokens::AccessTokens;
use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
pub use certificates::ServerCertificate;
use credentials::Credentials;
pub use exchange::{Exchange, ExchangeError, ResponseStream};
use headers::{header_name, header_value, headers_to_value};
pub use login::{LoginId, System};
use reqwest::header::{ACCEPT, CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue, LOCATION};
use reqwest::{Client, ClientBuilder, Method, Response, StatusCode, Url, redirect};
use spalla_broker::clock::wall_now;
use spalla_engine::Outcome;
use spalla_engine::state::effect::HttpRequest;
use spalla_shared::flow::plan::HttpOutput;
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
pub use still::{STILL_TIMEOUT, Still};
use tokio::time::{Instant, timeout_at};

/// Largest response body, bytes: it is committed to the log.
const BODY_LEN_MAX: usize = 64 * 1024;
/// Connection attempts per effect. Error responses are returned to the flow, which decides whether to retry.
const ATTEMPTS_MAX: u32 = 5;
const RETRY_DELAY_MIN: Duration = Duration::from_millis(200);
const REDIRECTS_MAX: usize = 5;
/// Responses with status 401 that are answered with new credentials: a challenge, and one for a nonce that is too old.
const RENEWALS_MAX: u32 = 2;
/// Characters of an error response that are quoted in the problem.
const QUOTED_LEN_MAX: usize = 256;
/// Title of the problem if a door may have opened.
const UNKNOWN_OUTCOME: &str = "unknown-outcome";
/// Part of the problem if the certificate of a server has ended a call.
pub const NOT_TRUSTED: &str = "is not trusted, so nothing was sent";
const USER_AGENT: &str = concat!("spalla/", env!("CARGO_PKG_VERSION"));
const IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");

/// Cheap to clone. Certificates are loaded with the first call: a gateway whose flows make no HTTP calls does not need them.
#[derive(Clone)]
pub struct HttpClient {
    local_calls: LocalCalls,
    /// Connects to every address.
    client: LazyClient,
    /// Connects to addresses of other machines only.
    remote_client: LazyClient,
    tokens: AccessTokens,
    certificate_clients: certificates::Clients,
}

type LazyClient = Arc<OnceLock<Result<Client, String>>>;

/// Which services on this machine the calls of flows may reach.
#[derive(Clone, Debug)]
pub enum LocalCalls {
    /// All. For a flow that its author runs without a gateway.
    Allowed,
    /// All except those on the gateway's own ports.
    ExceptPorts(Arc<[u16]>),
    Refused,
}

impl HttpClient {
    pub fn new(local_calls: LocalCalls) -> Self {
        Self {
            local_calls,
            client: Arc::default(),
            remote_client: Arc::default(),
            tokens: AccessTokens::default(),
            certificate_clients: Arc::default(),
        }
    }

    /// The client for a call of a flow. Checked again for each redirect.
    fn client_for(&self, url: &Url) -> Result<&Client, Problem> {
        self.build_client(!self.check_address(url)?)
    }

    /// Returns whether the call may reach an address of this machine.
    fn check_address(&self, url: &Url) -> Result<bool, Problem> {
        let may_be_local = match &self.local_calls {
            LocalCalls::Allowed => true,
            LocalCalls::ExceptPorts(ports) => !url.port_or_known_default().is_some_and(|port| ports.contains(&port)),
            LocalCalls::Refused => false,
        };
        if !may_be_local {
            local_addresses::check_url(url).map_err(|refused| configuration_problem(refused.to_string()))?;
        }
        Ok(may_be_local)
    }

    /// The addresses of a service that does not speak HTTP.
    pub async fn resolve(&self, url: &Url, port: u16) -> Result<Vec<SocketAddr>, Problem> {
        let mut url = url.clone();
        // The scheme has no known port.
        let _ = url.set_port(Some(port));
        let may_be_local = self.check_address(&url)?;
        let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
        local_addresses::resolve(host, port, !may_be_local).await.map_err(|error| match error.downcast::<LocalAddressRefused>() {
            Ok(refused) => configuration_problem(refused.to_string()),
            Err(error) => Problem::standard("communication", 503, format!("cannot resolve {host}: {error}")),
        })
    }

    /// Names must not resolve to addresses of this machine, unless local calls are allowed.
    fn protect(&self, builder: ClientBuilder) -> ClientBuilder {
        match self.local_calls {
            LocalCalls::Refused => builder.dns_resolver(Arc::new(RemoteResolver)),
            LocalCalls::Allowed | LocalCalls::ExceptPorts(_) => builder,
        }
    }

    fn build_client(&self, remote_only: bool) -> Result<&Client, Problem> {
        let client = if remote_only { &self.remote_client } else { &self.client };
        let client = client.get_or_init(|| {
            // Also installed at startup; a second call has no effect.
            spalla_broker::tls::install_provider();
            // Redirects are followed in this module, which knows the headers that may be sent to another host.
            // A pooled connection may be closed by the service while a request is sent on it; then it is unknown whether the request arrived.
            let builder = Client::builder().redirect(redirect::Policy::none()).user_agent(USER_AGENT).pool_max_idle_per_host(0);
            let client = if remote_only { builder.dns_resolver(Arc::new(RemoteResolver)).build() } else { builder.build() };
            client.map_err(|error| root_cause(&error))
        });
        client.as_ref().map_err(|error| Problem::standard("configuration", 500, format!("this gateway cannot make HTTP calls: {error}")))
    }

    pub async fn run(&self, request: &HttpRequest, key: &str, secrets: &SecretFolder, until: Instant) -> Outcome {
        match self.call(request, key, secrets, until).await {
            Ok(output) => Outcome::Done { output },
            Err(problem) if *problem.title == *UNKNOWN_OUTCOME => Outcome::Unknown { detail: problem.detail.unwrap_or_default() },
            Err(problem) => failed(problem),
        }
    }

    /// Sends a notification to the operator's webhook. Without a webhook it is only recorded: the effect and its outcome are in the
    /// audit trail. Output: `{delivered: true, via: "webhook"}` or `{delivered: false, via: "history"}`.
    pub async fn notify(&self, webhook: Option<&Webhook>, key: &str, to: &str, template: &str, data: &Value, until: Instant) -> Outcome {
        let Some(webhook) = webhook else {
            // Without the recipient, who may be a visitor with a phone number.
            tracing::warn!(
                template,
                key,
                "notification only recorded: no webhook is configured, and no mail server or no address of the recipient"
            );
            return done([("delivered", Value::Bool(false)), ("via", Value::from("history"))]);
        };
        let body = Value::object([
            ("to", Value::from(to)),
            ("template", Value::from(template)),
            ("data", data.clone()),
            ("key", Value::from(key)),
        ]);
        match self.post(webhook, key, &body, until).await {
            Ok(()) => done([("delivered", Value::Bool(true)), ("via", Value::from("webhook"))]),
            Err(problem) => failed(problem),
        }
    }

    /// Whether a GET request succeeds. The operator has configured `url`, so it may be a service of this machine.
    pub async fn ping(&self, url: &str, until: Instant) -> bool {
        let (Ok(url), Ok(client)) = (parse_url(url), self.build_client(false)) else { return false };
        let call = Call { method: Method::GET, body: None, ..Call::repeatable_post(url, HeaderMap::new(), String::new()) };
        send(client, &call, until).await.is_ok_and(|response| is_accepted(&response, false))
    }

    async fn post(&self, webhook: &Webhook, key: &str, body: &Value, until: Instant) -> Result<(), Problem> {
        let url = parse_url(&webhook.url)?;
        let body = body.to_json();
        let mut headers = HeaderMap::new();
        for (name, value) in webhook.signature_headers(key, &body, wall_now()).await? {
            headers.insert(name, header_value(&value)?);
        }
        headers.insert(IDEMPOTENCY_KEY, header_value(key)?);
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        let call = Call::repeatable_post(url, headers, body);
        // The operator configured the webhook, so it may be a service of this machine.
        let response = send(self.build_client(false)?, &call, until).await?;
        // With some services the URL itself is a secret, and their response may repeat it.
        if is_accepted(&response, false) { Ok(()) } else { Err(status_problem(&response)) }
    }

    async fn call(&self, request: &HttpRequest, key: &str, secrets: &SecretFolder, until: Instant) -> Result<Value, Problem> {
        let method = Method::from_bytes(request.method.to_ascii_uppercase().as_bytes())
            .map_err(|_| configuration_problem(format!("`{}` is not an HTTP method", request.method)))?;
        let mut url = parse_url(&request.uri)?;
        if !request.query.is_empty() {
            url.query_pairs_mut().extend_pairs(&request.query);
        }
        let mut headers = HeaderMap::new();
        for (name, value) in &request.headers {
            headers.append(header_name(name)?, header_value(value)?);
        }
        let flow_headers = headers.clone();
        headers.entry(IDEMPOTENCY_KEY).or_insert(header_value(key)?);
        let credentials = match &request.authentication {
            Some(authentication) => Some(Credentials::new(authentication, &url, secrets, self, until).await?),
            None => None,
        };
        let is_text = headers.get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok()).is_some_and(|kind| !kind.contains("json"));
        let body = request.body.as_ref().map(|body| match body {
            Value::String(text) if is_text => text.to_string(),
            body => body.to_json(),
        });
        if body.is_some() && !headers.contains_key(CONTENT_TYPE) {
            headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        }
        let sent_request = Value::object([
            ("method", Value::from(method.as_str())),
            ("uri", Value::from(url.as_str())),
            ("headers", headers_to_value(&flow_headers)),
        ]);
        // A service that is known to recognise repetitions by a key gets one from the flow.
        let has_own_key = flow_headers.contains_key(IDEMPOTENCY_KEY);
        let is_repeatable = !request.opens && (has_own_key || ![Method::POST, Method::PUT, Method::PATCH].contains(&method));
        let mut call = Call {
            method,
            url,
            headers,
            body,
            is_repeatable,
            opens: request.opens,
            credentials,
            credentials_withheld: false,
            client: None,
        };
        let mut response = self.send_authenticated(&mut call, until).await?;
        for _ in 0..if request.redirect && !request.opens { REDIRECTS_MAX } else { 0 } {
            let Some(next) = call.redirect_target(&response) else { break };
            call.redirect_to(next, response.status());
            response = self.send_authenticated(&mut call, until).await?;
        }
        if !is_accepted(&response, request.redirect && !request.opens) {
            let may_have_acted = response.status().is_server_error() || response.status().is_redirection();
            let problem = response_problem(response, &call, until).await;
            return Err(if may_have_acted { call.after_sending(problem) } else { problem });
        }
        let status = response.status().as_u16();
        let response_headers = headers_to_value(response.headers());
        let content_type = response.headers().get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok()).unwrap_or_default().to_owned();
        // Base64 turns three bytes into four.
        let len_max = if request.output == HttpOutput::Raw { BODY_LEN_MAX / 4 * 3 } else { BODY_LEN_MAX };
        let bytes = timeout_at(until, read_body(response, len_max)).await.unwrap_or_else(|_| Err(timeout_problem()));
        let bytes = bytes.map_err(|problem| call.after_sending(problem))?;
        let content = || parse_content(&bytes, &content_type).map_err(|problem| call.after_sending(problem));
        Ok(match request.output {
            HttpOutput::Raw => Value::from(BASE64.encode(&bytes)),
            HttpOutput::Content => content()?,
            HttpOutput::Response => Value::object([
                ("request", sent_request),
                ("statusCode", Value::Int(i64::from(status))),
                ("headers", response_headers),
                ("content", content()?),
            ]),
        })
    }

    /// Sends a call with its credentials. The service did not act on a request that it answered with 401, so that a call which opens a
    /// door can be sent again, too.
    async fn send_authenticated(&self, call: &mut Call, until: Instant) -> Result<Response, Problem> {
        let client = match &call.client {
            Some(client) => {
                self.check_address(&call.url)?;
                client.clone()
            }
            None => self.client_for(&call.url)?.clone(),
        };
        let mut renewals = 0;
        loop {
            if let Some(mut credentials) = call.credentials.take() {
                let header = credentials.header(call);
                call.credentials = Some(credentials);
                if let Some((name, value)) = header? {
                    call.headers.insert(name, value);
                }
            }
            let response = send(&client, call, until).await?;
            match &mut call.credentials {
                Some(credentials) if response.status() == StatusCode::UNAUTHORIZED && renewals < RENEWALS_MAX => {
                    if !credentials.renew(&response, self, until).await? {
                        return Ok(response);
                    }
                    renewals += 1;
                }
                _ => return Ok(response),
            }
        }
    }
}

/// One outgoing request.
struct Call {
    method: Method,
    url: Url,
    headers: HeaderMap,
    body: Option<String>,
    /// Whether it can be sent again although the service may have received it.
    is_repeatable: bool,
    opens: bool,
    credentials: Option<Credentials>,
    /// A redirect led to another origin, which does not receive the credentials.
    credentials_withheld: bool,
    /// For a connection with certificates of its own.
    client: Option<Client>,
}

impl Call {
    fn repeatable_post(url: Url, headers: HeaderMap, body: String) -> Self {
        let (method, body) = (Method::POST, Some(body));
        Self { method, url, headers, body, is_repeatable: true, opens: false, credentials: None, credentials_withheld: false, client: None }
    }

    /// The problem after the service received the request, or a part of it. If that opens a door, it may have opened.
    fn after_sending(&self, problem: Problem) -> Problem {
        if self.opens { Problem::spalla(UNKNOWN_OUTCOME, 504, problem.detail.as_deref().unwrap_or(&problem.title)) } else { problem }
    }

    /// Whether `text` contains a secret of this request: its credentials, or the query, which may carry a token.
    fn secret_appears_in(&self, text: &str) -> bool {
        self.credentials.as_ref().is_some_and(|credentials| credentials.appear_in(text))
            || self.url.query().is_some_and(|query| !query.is_empty() && text.contains(query))
    }

    /// The URL to which the response redirects, if it does.
    fn redirect_target(&self, response: &Response) -> Option<Url> {
        if !matches!(response.status().as_u16(), 301..=303 | 307 | 308) {
            return None;
        }
        let url = self.url.join(response.headers().get(LOCATION)?.to_str().ok()?).ok()?;
        matches!(url.scheme(), "http" | "https").then_some(url)
    }

    /// Turns this into the call that follows a redirect. Headers that the flow or the gateway set for one origin, credentials above all,
    /// are not sent to another; HTTP and HTTPS are different origins.
    fn redirect_to(&mut self, url: Url, status: StatusCode) {
        if url.origin() != self.url.origin() {
            let is_neutral = |name: &HeaderName| [ACCEPT, CONTENT_TYPE, IDEMPOTENCY_KEY].contains(name);
            let neutral = self.headers.iter().filter(|(name, _)| is_neutral(name));
            self.headers = neutral.map(|(name, value)| (name.clone(), value.clone())).collect();
            self.credentials_withheld |= self.credentials.take().is_some();
        }
        self.url = url;
        // As browsers do, and as services expect: the redirect target is fetched with GET.
        let becomes_get = status == StatusCode::SEE_OTHER || matches!(status.as_u16(), 301 | 302) && self.method == Method::POST;
        if becomes_get && self.method != Method::HEAD {
            self.method = Method::GET;
            self.body = None;
            self.headers.remove(CONTENT_TYPE);
        }
    }
}

/// Sends until there is a response of any status. Retries if no connection could be made. If a connection broke, the service may have acted:
/// only a repeatable call is sent again.
async fn send(client: &Client, call: &Call, until: Instant) -> Result<Response, Problem> {
    let mut retry_delay = RETRY_DELAY_MIN;
    let mut attempts = 0;
    loop {
        // A challenge or a login can have used up the time, and a door must not open late.
        if Instant::now() >= until {
            return Err(timeout_problem());
        }
        attempts += 1;
        let mut request = client.request(call.method.clone(), call.url.clone()).headers(call.headers.clone());
        if let Some(body) = &call.body {
            request = request.body(body.clone());
        }
        let error = match timeout_at(until, request.send()).await {
            Err(_) => return Err(call.after_sending(timeout_problem())),
            Ok(Ok(response)) => return Ok(response),
            // The error text may contain the query, and the query a token.
            Ok(Err(error)) => error.without_url(),
        };
        if let Some(refused) = refused_address(&error) {
            return Err(configuration_problem(refused.to_string()));
        }
        if certificates::is_untrusted(&error) {
            let detail =
                format!("the certificate of {} {NOT_TRUSTED}: {}", call.url.host_str().unwrap_or_default(), certificates::reason(&error));
            return Err(Problem::standard("communication", 503, detail));
        }
        if !call.is_repeatable && !error.is_connect() && !error.is_builder() {
            let detail = format!("the service may have acted, but sent no response: {}; the call is not repeated", root_cause(&error));
            return Err(call.after_sending(Problem::standard("communication", 503, detail)));
        }
        let retry_at = Instant::now() + retry_delay;
        if attempts >= ATTEMPTS_MAX || retry_at >= until || error.is_builder() || error.is_redirect() {
            return Err(Problem::standard("communication", 503, format!("no response after {attempts} attempts: {}", root_cause(&error))));
        }
        tokio::time::sleep_until(retry_at).await;
        retry_delay *= 2;
    }
}

fn refused_address(error: &reqwest::Error) -> Option<&LocalAddressRefused> {
    let mut causes = std::iter::successors(std::error::Error::source(error), |cause| cause.source());
    causes.find_map(|cause| cause.downcast_ref())
}

/// The innermost cause is the one that an operator can act on ("connection refused", "unknown issuer").
pub(crate) fn root_cause(error: &dyn std::error::Error) -> String {
    let mut cause = error;
    while let Some(inner) = cause.source() {
        cause = inner;
    }
    cause.to_string().chars().take(200).collect()
}

fn is_accepted(response: &Response, redirect: bool) -> bool {
    let status = response.status();
    status.is_success() || (redirect && status.is_redirection())
}

fn status_problem(response: &Response) -> Problem {
    let status = response.status();
    let kind = match status.as_u16() {
        401 => "authentication",
        403 => "authorization",
        _ => "communication",
    };
    Problem::standard(kind, i64::from(status.as_u16()), format!("the service responded with {status}"))
}

/// Includes the beginning of the response body, unless it contains a secret of the request.
async fn response_problem(response: Response, call: &Call, until: Instant) -> Problem {
    let problem = status_problem(&response);
    if matches!(problem.status, 401 | 403) && call.credentials_withheld {
        let host = call.url.host_str().unwrap_or_default();
        let detail = format!(
            "the service redirected the call to {host}, which responded with {}; credentials are sent only to the host that the flow names",
            problem.status
        );
        return Problem { detail: Some(detail.into()), ..problem };
    }
    if !matches!(problem.status, 401 | 403)
        && let Ok(Ok(bytes)) = timeout_at(until, read_body(response, BODY_LEN_MAX)).await
        && let Ok(text) = std::str::from_utf8(&bytes)
        && !call.secret_appears_in(text)
    {
        let words = text.split(|c: char| c.is_whitespace() || c.is_control()).filter(|word| !word.is_empty());
        let excerpt: String = words.collect::<Vec<_>>().join(" ").chars().take(QUOTED_LEN_MAX).collect();
        if !excerpt.is_empty() {
            let detail = format!("{}: {excerpt}", problem.detail.as_deref().unwrap_or_default());
            return Problem { detail: Some(detail.into()), ..problem };
        }
    }
    problem
}

async fn read_body(mut response: Response, len_max: usize) -> Result<Vec<u8>, Problem> {
    let mut bytes = Vec::new();
    loop {
        match response.chunk().await {
            Ok(Some(chunk)) if bytes.len() + chunk.len() > len_max => {
                return Err(Problem::standard("communication", 502, format!("the response is larger than {len_max} bytes")));
            }
            Ok(Some(chunk)) => bytes.extend_from_slice(&chunk),
            Ok(None) => return Ok(bytes),
            Err(error) => {
                let detail = format!("the connection broke during the response: {}", root_cause(&error.without_url()));
                return Err(Problem::standard("communication", 502, detail));
            }
        }
    }
}

fn parse_content(bytes: &[u8], content_type: &str) -> Result<Value, Problem> {
    if bytes.is_empty() {
        return Ok(Value::Null);
    }
    match spalla_shared::text_file::decode_unicode(bytes) {
        Ok(text) if content_type.contains("json") => Value::from_json(&text).map_err(|error| {
            Problem::standard("communication", 502, format!("the response is declared as JSON but cannot be parsed: {error}"))
        }),
        Ok(text) => Ok(Value::from(text.as_str())),
        Err(_) => Ok(Value::from(BASE64.encode(bytes))),
    }
}

fn parse_url(uri: &str) -> Result<Url, Problem> {
    let url = Url::parse(uri).map_err(|error| configuration_problem(format!("invalid URL: {error}")))?;
    if matches!(url.scheme(), "http" | "https") {
        Ok(url)
    } else {
        Err(configuration_problem("the URL must start with http:// or https://"))
    }
}

fn configuration_problem(detail: impl AsRef<str>) -> Problem {
    Problem::standard("configuration", 400, detail)
}

fn timeout_problem() -> Problem {
    Problem::timeout("the service did not respond in time")
}
