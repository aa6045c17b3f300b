//! A seat is an address at which one person is always logged in. A browser has one cookie for all ports of a host, so it could hold only one
//! login; a seat keeps the session itself, and adds it to each request.
//!
//! ```text
//! browser -> seat (adds the session; notes what is opened; lets the start page frame the answer) -> its gateway, or the next one
//! ```

use crate::company::opened::Opened;
use crate::mesh::environment::{Environment, HQ, SITES};
use anyhow::{Context, Result, anyhow, ensure};
use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::response::{IntoResponse, Redirect, Response};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::Mutex;
use tokio::time::Instant;

const SESSION_COOKIE: &str = "spalla_session=";
/// Time to create a login while a new leader is elected.
pub const LOGIN_TIME_MAX: Duration = Duration::from_secs(15);
/// More than the company has people.
const SEATS_MAX: usize = 100;

/// Opens each seat when it is first asked for.
pub struct Seats {
    environment: Arc<Environment>,
    opened: Arc<Opened>,
    /// The origins of the start page.
    framed_by: String,
    ports: Mutex<BTreeMap<String, u16>>,
}

struct Seat {
    environment: Arc<Environment>,
    opened: Arc<Opened>,
    http: reqwest::Client,
    /// Index in [`SITES`].
    gateway: usize,
    /// `None`: a visitor, who has no login.
    person: Option<String>,
    session: Mutex<Option<String>>,
    /// The origin of the start page.
    framed_by: String,
}

impl Seats {
    pub fn new(environment: Arc<Environment>, opened: Arc<Opened>, framed_by: String) -> Self {
        Self { environment, opened, framed_by, ports: Mutex::default() }
    }

    /// `name`: `rita` for rita@example.com at the headquarters, `sam@plant` for a person at another building, or `visitor`.
    /// The seat runs as long as the process.
    pub async fn port(&self, name: &str) -> Result<u16> {
        let mut ports = self.ports.lock().await;
        if let Some(port) = ports.get(name) {
            return Ok(*port);
        }
        ensure!(ports.len() < SEATS_MAX, "The demo has no more seats. Start it again.");
        let (person, site) = name.split_once('@').unwrap_or((name, SITES[HQ]));
        let seat = Seat {
            environment: self.environment.clone(),
            opened: self.opened.clone(),
            http: reqwest::Client::builder().redirect(reqwest::redirect::Policy::none()).no_proxy().tls_certs_only([]).build()?,
            gateway: SITES.iter().position(|own| *own == site).context("There is no such building.")?,
            person: (person != "visitor").then(|| format!("{person}@example.com")),
            session: Mutex::default(),
            framed_by: self.framed_by.clone(),
        };
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let port = listener.local_addr()?.port();
        let routes = Router::new().fallback(answer).with_state(Arc::new(seat));
        tokio::spawn(async move { axum::serve(listener, routes).await });
        ports.insert(name.to_owned(), port);
        Ok(port)
    }
}

async fn answer(State(seat): State<Arc<Seat>>, request: Request) -> Response {
    // The session has ended, for example by “Log out”. A link with a code gets its page.
    let has_code = request.uri().query().is_some_and(|query| query.contains("code="));
    if request.method() == Method::GET && request.uri().path() == "/login" && !has_code && seat.person.is_some() {
        seat.session.lock().await.take();
        return Redirect::to("/").into_response();
    }
    seat.opened.page(request.uri().path());
    seat.forward(request)
        .await
        .unwrap_or_else(|error| (StatusCode::BAD_GATEWAY, format!("{error:#}\nRepair everything, and try again.")).into_response())
}

impl Seat {
    async fn forward(&self, request: Request) -> Result<Response> {
        let (parts, body) = request.into_parts();
        let body = axum::body::to_bytes(body, spalla_api::DOCUMENTS_BODY_SIZE_MAX).await?;
        // `Host` and the headers about the origin stay, so the gateway still refuses the forms of other pages.
        let mut headers = without_hop_headers(parts.headers);
        let cookies = cookies(&headers, self.session().await?.as_deref());
        headers.insert(header::COOKIE, HeaderValue::from_str(&cookies)?);
        let target = parts.uri.path_and_query().map_or("/", |target| target.as_str());
        for next in 0..SITES.len() {
            let gateway = self.environment.api_addresses[(self.gateway + next) % SITES.len()];
            let request = self.http.request(parts.method.clone(), format!("http://{gateway}{target}"));
            match request.headers(headers.clone()).body(body.clone()).send().await {
                Ok(response) => return self.pass_on(response),
                Err(error) if error.is_connect() => {}
                Err(error) => return Err(error.into()),
            }
        }
        Err(anyhow!("no gateway is running"))
    }

    fn pass_on(&self, response: reqwest::Response) -> Result<Response> {
        let (status, mut headers) = (response.status(), without_hop_headers(response.headers().clone()));
        if let Some(policy) = headers.get(header::CONTENT_SECURITY_POLICY) {
            let policy = policy.to_str()?.replace("frame-ancestors 'none'", &format!("frame-ancestors {}", self.framed_by));
            headers.insert(header::CONTENT_SECURITY_POLICY, HeaderValue::from_str(&policy)?);
        }
        Ok((status, headers, Body::from_stream(response.bytes_stream())).into_response())
    }

    async fn session(&self) -> Result<Option<String>> {
        let mut session = self.session.lock().await;
        if let (None, Some(person)) = (&*session, &self.person) {
            *session = Some(self.environment.api.log_in(person, Instant::now() + LOGIN_TIME_MAX).await?);
        }
        Ok(session.clone())
    }
}

/// They describe one connection.
fn without_hop_headers(mut headers: HeaderMap) -> HeaderMap {
    headers.remove(header::CONNECTION);
    headers.remove(header::TRANSFER_ENCODING);
    headers
}

/// The cookies of the browser, with `session` in place of its own.
fn cookies(headers: &HeaderMap, session: Option<&str>) -> String {
    let sent = headers.get_all(header::COOKIE).iter().filter_map(|value| value.to_str().ok()).flat_map(|value| value.split(';'));
    let others = sent.map(str::trim).filter(|cookie| !cookie.starts_with(SESSION_COOKIE)).map(str::to_owned);
    others.chain(session.map(|session| format!("{SESSION_COOKIE}{session}"))).collect::<Vec<_>>().join("; ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_login_of_the_browser_never_reaches_a_seat() {
        let headers = HeaderMap::from_iter([(header::COOKIE, HeaderValue::from_static("spalla_session=anna; spalla_language=de"))]);
        assert_eq!(cookies(&headers, Some("rita")), "spalla_language=de; spalla_session=rita");
        assert_eq!(cookies(&headers, None), "spalla_language=de");
    }
}
