//! The client of the API: over HTTP, or inside the process of the server.

use crate::content::{Raw, Reply};
use crate::{ApiError, Endpoint, ErrorCode, Outgoing, Page};
use axum::Router;
use axum::body::{Body, Bytes};
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, Request, header};
use axum::response::Response;
use futures::TryStreamExt;
use serde::{Deserialize, Serialize};
use std::convert::Infallible;
use std::net::SocketAddr;
use std::time::Duration;
use tower::ServiceExt;

#[derive(Clone, spalla_shared::SendSync)]
pub struct Client {
    transport: Transport,
    token: Option<String>,
    headers: Vec<(HeaderName, String)>,
}

/// The details of the error [`ErrorCode::NoGateway`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct NoResponse {
    /// What the HTTP library reports, for example about a certificate.
    pub cause: String,
}

#[derive(Clone)]
enum Transport {
    Http { http: reqwest::Client, base: String, timeout: Option<Duration> },
    Local { router: Router, host: Option<HeaderValue>, from: Option<SocketAddr>, optional: Option<OptionalPart> },
}

/// Marks a request for a part that a page leaves out if it is refused. The person has not asked for it, so the audit trail does not record
/// the refusal. It is an extension, which no request from the network has.
#[derive(Clone, Copy)]
pub struct OptionalPart;

impl Client {
    /// `base`: scheme, host and port, without `/api/v1`.
    pub fn http(http: reqwest::Client, base: &str) -> Self {
        Self {
            transport: Transport::Http { http, base: base.trim_end_matches('/').into(), timeout: None },
            token: None,
            headers: Vec::new(),
        }
    }

    /// Calls `router` on behalf of a browser, whose `Host` header and address these are.
    pub fn local(router: Router, host: Option<HeaderValue>, from: Option<SocketAddr>) -> Self {
        Self { transport: Transport::Local { router, host, from, optional: None }, token: None, headers: Vec::new() }
    }

    pub fn with_token(self, token: Option<String>) -> Self {
        Self { token: token.filter(|token| !token.is_empty()), ..self }
    }

    /// Sends a header that an endpoint declares, such as `If-Match`, with each request. Replaces an earlier value.
    pub fn with_header(mut self, name: HeaderName, value: impl Into<String>) -> Self {
        self.headers.retain(|(earlier, _)| *earlier != name);
        self.headers.push((name, value.into()));
        self
    }

    /// Replaces the time limit of the HTTP client, for streams and downloads.
    pub fn with_timeout(mut self, limit: Duration) -> Self {
        if let Transport::Http { timeout, .. } = &mut self.transport {
            *timeout = Some(limit);
        }
        self
    }

    /// Marks its requests as [`OptionalPart`].
    pub fn for_optional_parts(mut self) -> Self {
        if let Transport::Local { optional, .. } = &mut self.transport {
            *optional = Some(OptionalPart);
        }
        self
    }

    pub async fn call<E: Endpoint>(&self, request: E) -> Result<E::Response, ApiError> {
        E::Response::read(self.send(request.into_outgoing()).await?).await
    }

    /// All pages of a list, as one. `page` makes the request from its `after`.
    pub async fn all<T, E: Endpoint<Response = Page<T>>>(&self, page: impl Fn(Option<String>) -> E) -> Result<Page<T>, ApiError> {
        let mut all = self.call(page(None)).await?;
        while let Some(after) = all.next.take() {
            let more = self.call(page(Some(after))).await?;
            all.data.extend(more.data);
            all.next = more.next;
        }
        all.total = all.total.max(all.data.len());
        Ok(all)
    }

    /// For a request that was put together by hand. A response that is no success becomes an error.
    pub async fn send(&self, Outgoing { method, target, body }: Outgoing) -> Result<Response, ApiError> {
        let (media_type, body) = body.unzip();
        let authorization = self.token.as_ref().map(|token| (header::AUTHORIZATION, format!("Bearer {token}")));
        let content_type = media_type.map(|media_type| (header::CONTENT_TYPE, media_type.to_owned()));
        let mut headers = HeaderMap::new();
        headers.insert(header::USER_AGENT, HeaderValue::from_static("spalla"));
        for (name, value) in self.headers.iter().cloned().chain(authorization).chain(content_type) {
            headers.insert(name, HeaderValue::try_from(value).map_err(invalid)?);
        }
        let response = self.exchange(method, &target, headers, body.unwrap_or_default()).await?;
        match response.0.status() {
            status if status.is_success() => Ok(response.0),
            status => Err(ApiError::read(status, &response.bytes().await?)),
        }
    }

    /// Sends exactly these headers, so no token, and returns the response whatever its status.
    pub async fn exchange(&self, method: Method, target: &str, headers: HeaderMap, body: Bytes) -> Result<Raw, ApiError> {
        let mut request = Request::builder().method(method);
        if let Some(empty) = request.headers_mut() {
            *empty = headers;
        }
        let response = match &self.transport {
            Transport::Http { http, base, timeout } => {
                let request = request.uri(format!("{base}{target}")).body(body).map_err(invalid)?;
                let mut request = reqwest::Request::try_from(request).map_err(|error| no_response(base, &error))?;
                *request.timeout_mut() = *timeout;
                let response = http.execute(request).await.map_err(|error| no_response(base, &error))?;
                let (status, headers, base) = (response.status(), response.headers().clone(), base.clone());
                let mut response =
                    Response::new(Body::from_stream(response.bytes_stream().map_err(move |error| no_response(&base, &error))));
                (*response.status_mut(), *response.headers_mut()) = (status, headers);
                response
            }
            Transport::Local { router, host, from, optional } => {
                let mut request = request.uri(target).body(Body::from(body)).map_err(invalid)?;
                // The server has limited the request that causes this one.
                axum::extract::DefaultBodyLimit::disable().apply(&mut request);
                request.headers_mut().extend(host.clone().map(|host| (header::HOST, host)));
                if let Some(from) = from {
                    request.extensions_mut().insert(*from);
                }
                if let Some(optional) = optional {
                    request.extensions_mut().insert(*optional);
                }
                router.clone().oneshot(request).await.unwrap_or_else(|never: Infallible| match never {})
            }
        };
        Ok(Raw(response))
    }
}

fn invalid(error: impl std::fmt::Display) -> ApiError {
    ApiError::invalid(format!("cannot make the request: {error}"))
}

/// Why there is no response, and what to check.
fn no_response(base: &str, error: &reqwest::Error) -> ApiError {
    let causes = || std::iter::successors(std::error::Error::source(error), |cause| cause.source());
    let reason = match () {
        () if error.is_timeout() => "the request timed out; check the load and the network connection of the gateway",
        () if causes().any(|cause| cause.to_string().contains("invalid peer certificate")) => {
            "its certificate is not trusted; check the host name and the expiry, and name your own authority with `--api-ca`"
        }
        () if error.is_connect() => "cannot connect; check that the gateway is running",
        () if causes().filter_map(|cause| cause.downcast_ref::<hyper::Error>()).any(hyper::Error::is_parse) => {
            "the server does not speak HTTP; use the address of `api.listen`"
        }
        () => "the connection closed before the response was complete; a change may have been applied: check before you retry",
    };
    let cause = causes().fold(error.to_string(), |text, cause| format!("{text}: {cause}"));
    ApiError::new(ErrorCode::NoGateway, format!("{base}: {reason}")).with_details(NoResponse { cause })
}
