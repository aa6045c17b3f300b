//! The pages of the demo itself: stories to play, people to be, and faults to try. Everything else happens in the web interface of the
//! gateways. The files in `assets/page` show `/state`, and send the buttons back.

use super::progress::Progress;
use super::seats::{LOGIN_TIME_MAX, Seats};
use crate::assets;
use crate::company::visitors::Visitors;
use crate::mesh::environment::{Environment, SITES};
use crate::mesh::faults;
use crate::stories::player::Player;
use crate::stories::stage::Stage;
use anyhow::Result;
use axum::extract::{Path, Request, State};
use axum::http::{StatusCode, Uri, header};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use axum::{Extension, Json, Router};
use serde_json::{Value, json};
use spalla_api::people::login_links::CreateLoginCode;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::time::Instant;

/// The port that the README names. If it is in use, the system chooses one.
const PORT: u16 = 7400;

struct Page {
    environment: Arc<Environment>,
    visitors: Arc<Visitors>,
    stage: Stage,
    seats: Seats,
    /// Address of the web interface, with its own login.
    interface: SocketAddr,
    /// Address of this page.
    address: SocketAddr,
}

type Refusal = (StatusCode, String);

/// Answers from the first moment of the demo. Until the company is open, each page is `waiting.html`.
pub struct StartPage {
    pub progress: Progress,
    address: SocketAddr,
    page: OnceLock<Arc<Page>>,
}

impl StartPage {
    pub async fn serve(progress: Progress) -> Result<Arc<Self>> {
        let listener = match TcpListener::bind(("127.0.0.1", PORT)).await {
            Ok(listener) => listener,
            Err(_) => TcpListener::bind("127.0.0.1:0").await?,
        };
        let start = Arc::new(Self { progress, address: listener.local_addr()?, page: OnceLock::new() });
        let router = routes(start.clone());
        tokio::spawn(async move { axum::serve(listener, router).await });
        Ok(start)
    }

    pub fn url(&self) -> String {
        format!("http://localhost:{}", self.address.port())
    }

    /// `interface` is the address of the gateways.
    pub fn open(&self, player: Player, visitors: Arc<Visitors>, interface: SocketAddr) {
        let environment = player.environment.clone();
        let origins = format!("{} http://{}", self.url(), self.address);
        let seats = Seats::new(environment.clone(), player.opened.clone(), origins);
        let page = Page { environment, visitors, stage: Stage::new(player), seats, interface, address: self.address };
        self.page.get_or_init(|| Arc::new(page));
    }
}

fn routes(start: Arc<StartPage>) -> Router {
    Router::new()
        .route("/", get(|| async { send_file("start.html") }))
        .route("/stories/{story}", get(|| async { send_file("story.html") }))
        .route("/stories/{story}/view", get(show_story))
        .route("/stories/{story}/steps/{step}", post(press))
        .route("/follow", get(|| async { Redirect::to("/stories/visitor") }))
        .route("/follow/{step}", post(|Path(step): Path<String>| async move { redirect_to_visitor(&step) }))
        .route("/state", get(state))
        .route("/mails", get(list_mails))
        .route("/seat/{seat}", get(take_seat))
        .route("/as/{person}", post(log_in))
        .route("/control-plane", get(open_control_plane))
        .route("/visitor", post(add_visitor))
        .route("/fault/{fault}", post(cause))
        .route_layer(middleware::from_fn_with_state(start.clone(), require_open))
        .route("/progress", get(show_progress))
        .route("/{file}", get(|Path(file): Path<String>| async move { send_file(&file) }))
        .layer(middleware::from_fn(only_own_page))
        .with_state(start)
}

async fn require_open(State(start): State<Arc<StartPage>>, mut request: Request, next: Next) -> Response {
    if let Some(page) = start.page.get() {
        request.extensions_mut().insert(page.clone());
        return next.run(request).await;
    }
    let wants_page = request.headers().get(header::ACCEPT).is_some_and(|accept| accept.as_bytes().starts_with(b"text/html"));
    let body = if wants_page { send_file("waiting.html") } else { "The demo is starting.".into_response() };
    (StatusCode::SERVICE_UNAVAILABLE, body).into_response()
}

async fn show_progress(State(start): State<Arc<StartPage>>) -> Json<Value> {
    Json(start.progress.view(start.page.get().is_some()))
}

fn send_file(name: &str) -> Response {
    let media_type = match name.rsplit('.').next() {
        Some("html") => "text/html; charset=utf-8",
        Some("css") => "text/css",
        Some("js") => "text/javascript",
        Some("svg") => "image/svg+xml",
        _ => return StatusCode::NOT_FOUND.into_response(),
    };
    match assets::text(&format!("page/{name}")) {
        Ok(text) => ([(header::CONTENT_TYPE, media_type)], text).into_response(),
        Err(_) => StatusCode::NOT_FOUND.into_response(),
    }
}

fn redirect_to_visitor(step: &str) -> Redirect {
    Redirect::temporary(&format!("/stories/visitor/steps/{}", spalla_api::segment(step)))
}

fn refuse(error: anyhow::Error) -> Refusal {
    (StatusCode::CONFLICT, format!("{error:#}"))
}

/// Other web pages that are open in the same browser must not press the buttons.
async fn only_own_page(request: Request, next: Next) -> Response {
    let is_foreign = request.headers().get("sec-fetch-site").is_some_and(|site| site != "same-origin" && site != "none");
    if is_foreign && !request.method().is_safe() {
        return (StatusCode::FORBIDDEN, "Open the start page of the demo to do this.").into_response();
    }
    next.run(request).await
}

async fn state(Extension(page): Extension<Arc<Page>>) -> Json<Value> {
    let environment = &page.environment;
    let leader = environment.leader().await;
    let mut buildings = BTreeMap::new();
    for (index, gateway) in environment.gateways.lock().await.iter_mut().enumerate() {
        let is_running = gateway.is_running();
        let building = json!({ "is_running": is_running, "is_cut_off": environment.is_cut_off(index), "leads": leader == Some(index) });
        buildings.insert(SITES[index], building);
    }
    Json(json!({
        "buildings": buildings, "has_cloud": environment.cloud_links.iter().all(|link| link.is_up()),
        "control_plane": format!("http://{}/control-plane", page.address),
    }))
}

async fn show_story(Extension(page): Extension<Arc<Page>>, Path(story): Path<String>) -> Result<Json<Value>, Refusal> {
    page.stage.show(&story).await.map(Json).map_err(refuse)
}

async fn press(Extension(page): Extension<Arc<Page>>, Path((story, step)): Path<(String, String)>) -> Result<(), Refusal> {
    // A step is played to its end, also if its page is closed.
    let played = tokio::spawn(async move { page.stage.press(&story, &step).await });
    played.await.map_err(|error| refuse(error.into()))?.map_err(refuse)
}

async fn list_mails(Extension(page): Extension<Arc<Page>>) -> Json<Vec<String>> {
    Json(page.environment.mailbox.mails())
}

/// Leads to the first page of a person.
async fn take_seat(Extension(page): Extension<Arc<Page>>, Path(seat): Path<String>, uri: Uri) -> Result<Redirect, Refusal> {
    let port = page.seats.port(&seat).await.map_err(refuse)?;
    // The query is the path of another page.
    let path = uri.query().filter(|path| path.starts_with('/')).unwrap_or("/");
    Ok(Redirect::to(&format!("http://localhost:{port}{path}")))
}

/// The real login with a one-time code, for programs that drive a browser.
async fn log_in(Extension(page): Extension<Arc<Page>>, Path(person): Path<String>) -> Result<Redirect, Refusal> {
    let created = page.environment.api.anywhere(|| CreateLoginCode { person: person.clone() }, Instant::now() + LOGIN_TIME_MAX).await;
    let code = created.map_err(|error| (StatusCode::SERVICE_UNAVAILABLE, format!("{error}\nTry again.")))?.data.code;
    Ok(Redirect::to(&format!("http://localhost:{}/login?code={code}&person={}", page.interface.port(), spalla_api::segment(&person))))
}

/// Logs in at the control plane. A cookie belongs to a host with all of its ports, so this page and the control plane are opened as 127.0.0.1, and
/// the gateways, which use the same cookie, as localhost.
async fn open_control_plane(Extension(page): Extension<Arc<Page>>) -> Response {
    let cloud = &page.environment.cloud;
    let cookie = format!("spalla_session={}; Path=/; HttpOnly; SameSite=Lax", cloud.session);
    ([(header::SET_COOKIE, cookie)], Redirect::to(&format!("http://{}/fleet", cloud.page))).into_response()
}

async fn add_visitor(Extension(page): Extension<Arc<Page>>) {
    tokio::spawn(page.visitors.clone().patient_visit(Duration::from_secs(60)));
}

async fn cause(Extension(page): Extension<Arc<Page>>, Path(fault): Path<String>) -> Result<(), Refusal> {
    faults::cause(&page.environment, &fault).await.map_err(refuse)
}
