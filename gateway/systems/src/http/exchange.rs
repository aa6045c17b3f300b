//! One request to another system for a connection: credentials, certificates, limits. Nothing is repeated here, except a request that did
//! not reach the system.

use super::credentials::Credentials;
use super::login::LOGIN_REFUSED;
use super::{
    Call, HttpClient, QUOTED_LEN_MAX, System, UNKNOWN_OUTCOME, configuration_problem, header_name, header_value, headers_to_value,
    parse_content, parse_url, read_body, root_cause, timeout_problem,
};
use crate::secrets::SecretFolder;
use bytes::Bytes;
use reqwest::header::{CONTENT_TYPE, COOKIE, HeaderMap, HeaderValue, RETRY_AFTER, SET_COOKIE};
use reqwest::{Method, Response};
use serde::{Deserialize, Serialize};
use spalla_broker::blocking;
use spalla_shared::connector::{Answer, Body, Failure, Meaning, OutgoingRequest, RESPONSE_LEN_MAX};
use spalla_shared::flow::plan::Authentication;
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use tokio::time::{Instant, timeout_at};

/// A larger response is parsed on a thread of its own, bytes.
const SMALL_LEN_MAX: usize = 64 * 1024;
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

/// A response whose body arrives over time.
pub struct ResponseStream {
    pub status: u16,
    pub content_type: String,
    /// `None`: the login was refused before the request.
    response: Option<Response>,
}

impl ResponseStream {
    /// `None`: the end. Cancel-safe, and without a timeout of its own.
    pub async fn chunk(&mut self) -> Result<Option<Bytes>, ExchangeError> {
        let Some(response) = &mut self.response else { return Ok(None) };
        response.chunk().await.map_err(|error| {
            let detail = format!("the connection broke during the response: {}", root_cause(&error.without_url()));
            ExchangeError::Lost(Problem::standard("communication", 502, detail))
        })
    }
}

impl HttpClient {
    /// A refused login is an answer with status 401, however the system reports it. `cookies`: of an earlier response in the same call.
    pub async fn exchange(
        &self,
        system: &System<'_>,
        request: &OutgoingRequest,
        cookies: &[String],
        until: Instant,
    ) -> Result<Exchange, ExchangeError> {
        let mut rejected = None;
        loop {
            let (call, response) = match self.start(system, request, cookies, rejected.as_ref(), until).await {
                Err(problem) if *problem.title == *LOGIN_REFUSED => {
                    let answer = Answer { status: 401, headers: Value::empty_object(), body: Value::Null };
                    let excerpt = problem.detail.as_deref().unwrap_or_default().into();
                    return Ok(Exchange { answer, excerpt, cookies: Vec::new(), retry_after_ms: None });
                }
                started => started.map_err(ExchangeError::of)?,
            };
            let mut exchange = call.read(response, until).await?;
            if system.connector.common_failure(&exchange.answer, &system.parameters()) == Some(Failure::Means(Meaning::LoginRefused)) {
                exchange.answer.status = 401;
            }
            match call.credentials {
                Some(Credentials::Token { token, .. }) if exchange.answer.status == 401 && rejected.is_none() => rejected = Some(token),
                _ => return Ok(exchange),
            }
        }
    }

    /// As [`Self::exchange`], but `until` ends only the wait for the status.
    pub async fn open_stream(
        &self,
        system: &System<'_>,
        request: &OutgoingRequest,
        until: Instant,
    ) -> Result<ResponseStream, ExchangeError> {
        let mut rejected = None;
        loop {
            let (call, response) = match self.start(system, request, &[], rejected.as_ref(), until).await {
                Err(problem) if *problem.title == *LOGIN_REFUSED => {
                    return Ok(ResponseStream { status: 401, content_type: String::new(), response: None });
                }
                started => started.map_err(ExchangeError::of)?,
            };
            let status = response.status().as_u16();
            match call.credentials {
                Some(Credentials::Token { token, .. }) if status == 401 && rejected.is_none() => rejected = Some(token),
                _ => return Ok(ResponseStream { status, content_type: content_type(response.headers()), response: Some(response) }),
            }
        }
    }

    /// For a service without a connector, whose errors the caller reads. `body`: its type, and its text.
    pub(crate) async fn post_as(
        &self,
        login: &Authentication<Value>,
        url: &str,
        (content_type, body): (&'static str, String),
        until: Instant,
    ) -> Result<Exchange, ExchangeError> {
        let url = parse_url(url).map_err(ExchangeError::of)?;
        let credentials = Credentials::new(login, &url, &SecretFolder::default(), self, until).await.map_err(ExchangeError::of)?;
        let headers = HeaderMap::from_iter([(CONTENT_TYPE, HeaderValue::from_static(content_type))]);
        let mut call = Call { is_repeatable: false, credentials: Some(credentials), ..Call::repeatable_post(url, headers, body) };
        let response = self.send_authenticated(&mut call, until).await.map_err(ExchangeError::of)?;
        call.read(response, until).await
    }

    async fn start(
        &self,
        system: &System<'_>,
        request: &OutgoingRequest,
        cookies: &[String],
        rejected: Option<&Value>,
        until: Instant,
    ) -> Result<(Call, Response), Problem> {
        let mut call = self.anonymous_call(system, request, cookies).await?;
        Box::pin(self.log_in(system, request, &mut call, rejected, until)).await?;
        let response = self.send_authenticated(&mut call, until).await?;
        Ok((call, response))
    }

    pub(super) async fn anonymous_call(&self, system: &System<'_>, request: &OutgoingRequest, cookies: &[String]) -> Result<Call, Problem> {
        let connection = system.connection;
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
        for (name, value) in &connection.headers {
            headers.insert(header_name(name)?, header_value(value)?);
        }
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
        let client = self.client_of(system, true).await?;
        let method = Method::from_bytes(request.method.as_str().as_bytes()).unwrap_or_default();
        Ok(Call { method, url, headers, body, is_repeatable: false, opens: true, credentials: None, credentials_withheld: false, client })
    }
}

impl Call {
    pub(super) async fn read(&self, response: Response, until: Instant) -> Result<Exchange, ExchangeError> {
        let (status, headers) = (response.status(), response.headers().clone());
        let bytes = timeout_at(until, read_body(response, RESPONSE_LEN_MAX)).await.unwrap_or_else(|_| Err(timeout_problem()));
        let bytes =
            bytes.map_err(|problem| if problem.status == 502 { ExchangeError::Unusable(problem) } else { ExchangeError::Lost(problem) })?;
        let (excerpt, is_small, content_type) = (self.excerpt(&bytes), bytes.len() <= SMALL_LEN_MAX, content_type(&headers));
        let parse = move || match parse_content(&bytes, &content_type) {
            // An error is often a page of a proxy, whatever its type claims.
            Err(_) if !status.is_success() => Ok(Value::from(&*String::from_utf8_lossy(&bytes))),
            parsed => parsed,
        };
        let stopped = |_| Err(Problem::standard("communication", 502, "the response cannot be parsed"));
        let body = if is_small { parse() } else { blocking::spawn(parse).await.unwrap_or_else(stopped) };
        let set_cookies = headers.get_all(SET_COOKIE).iter().filter_map(|cookie| cookie.to_str().ok()?.split(';').next());
        Ok(Exchange {
            answer: Answer { status: status.as_u16(), headers: headers_to_value(&headers), body: body.map_err(ExchangeError::Unusable)? },
            excerpt,
            cookies: set_cookies.take(COOKIES_MAX).map(str::to_owned).collect(),
            retry_after_ms: headers.get(RETRY_AFTER).and_then(retry_after_ms),
        })
    }

    fn excerpt(&self, body: &[u8]) -> String {
        let text = String::from_utf8_lossy(body.get(..SMALL_LEN_MAX).unwrap_or(body));
        if self.secret_appears_in(&text) {
            return String::new();
        }
        let words = text.split(|c: char| c.is_whitespace() || c.is_control()).filter(|word| !word.is_empty());
        words.take(QUOTED_LEN_MAX).collect::<Vec<_>>().join(" ").chars().take(QUOTED_LEN_MAX).collect()
    }
}

fn content_type(headers: &HeaderMap) -> String {
    headers.get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok()).unwrap_or_default().to_owned()
}

/// Seconds, also with a fraction, or a date.
fn retry_after_ms(header: &HeaderValue) -> Option<u64> {
    let text = header.to_str().ok()?.trim();
    let millis = match text.parse::<f64>() {
        Ok(seconds) => (seconds * 1_000.0).ceil() as u64,
        Err(_) => {
            let at = jiff::fmt::rfc2822::parse(text).ok()?.timestamp();
            u64::try_from(at.duration_since(jiff::Timestamp::now()).as_millis()).unwrap_or(0)
        }
    };
    Some(millis.min(RETRY_AFTER_MAX_MS))
}
