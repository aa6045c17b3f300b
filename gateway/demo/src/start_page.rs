//! The pages of the demo itself: people to be, one visitor to follow, and faults to try. Everything else happens in the web interface of the
//! gateways. The files in `page/` show `/state`, and send the buttons back.

use crate::environment::{Environment, HQ, SITES};
use crate::followed_visitor::FollowedVisitor;
use crate::opened::Opened;
use crate::seats::{self, LOGIN_TIME_MAX};
use crate::visitors::Visitors;
use crate::{filled_day, living_building};
use anyhow::Result;
use axum::extract::{Path, Request, State};
use axum::http::{StatusCode, header};
use axum::middleware::{self, Next};
use axum::response::{Html, IntoResponse, Redirect, Response};
use axum::routing::{MethodRouter, get, post};
use axum::{Json, Router};
use serde_json::{Value, json};
use spalla_api::people::login_links::CreateLoginCode;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::time::Instant;

/// Each has a seat. Their ids end with [`DOMAIN`].
const PEOPLE: [&str; 9] = ["rita", "anna", "gus", "wanda", "tablet", "olga", "emil", "ada", "otto"];
const DOMAIN: &str = "@example.com";
/// The port that the README names. If it is in use, the system chooses one.
const PORT: u16 = 7400;

struct Page {
    environment: Arc<Environment>,
    followed: FollowedVisitor,
    /// Address of the web interface, with its own login.
    interface: SocketAddr,
    /// Address of this page.
    address: SocketAddr,
    /// Ports by person, and that for `visitor`.
    seats: BTreeMap<&'static str, u16>,
    next_cut: AtomicUsize,
}

type Refusal = (StatusCode, String);

/// Returns the address of the page. `interface` is that of the gateways.
pub async fn start(
    environment: Arc<Environment>,
    visitors: Arc<Visitors>,
    opened: &Arc<Opened>,
    interface: SocketAddr,
) -> Result<SocketAddr> {
    let listener = match TcpListener::bind(("127.0.0.1", PORT)).await {
        Ok(listener) => listener,
        Err(_) => TcpListener::bind("127.0.0.1:0").await?,
    };
    let address = listener.local_addr()?;
    let origins = format!("http://localhost:{} http://{address}", address.port());
    let mut seats = BTreeMap::from([("visitor", seats::start(&environment, opened, None, &origins).await?)]);
    for person in PEOPLE {
        seats.insert(person, seats::start(&environment, opened, Some(format!("{person}{DOMAIN}")), &origins).await?);
    }
    let followed = FollowedVisitor { environment: environment.clone(), visitors, opened: opened.clone(), visit: Default::default() };
    let page = Arc::new(Page { environment, followed, interface, address, seats, next_cut: AtomicUsize::new(0) });
    let routes = Router::new()
        .route("/", get(Html(include_str!("page/start.html"))))
        .route("/follow", get(Html(include_str!("page/follow.html"))))
        .route("/demo.css", file("text/css", include_str!("page/demo.css")))
        .route("/demo.js", file("text/javascript", include_str!("page/demo.js")))
        .route("/logo.svg", file("image/svg+xml", filled_day::LOGO))
        .route("/state", get(state))
        .route("/seat/{person}", get(take_seat))
        .route("/as/{person}", post(log_in))
        .route("/control-plane", get(open_control_plane))
        .route("/visitor", post(add_visitor))
        .route("/follow/{step}", post(follow))
        .route("/fault/{fault}", post(cause))
        .layer(middleware::from_fn(only_own_page))
        .with_state(page);
    tokio::spawn(async move { axum::serve(listener, routes).await });
    Ok(address)
}

fn file(media_type: &'static str, text: &'static str) -> MethodRouter<Arc<Page>> {
    get(([(header::CONTENT_TYPE, media_type)], text))
}

/// Other web pages that are open in the same browser must not press the buttons.
async fn only_own_page(request: Request, next: Next) -> Response {
    let is_foreign = request.headers().get("sec-fetch-site").is_some_and(|site| site != "same-origin" && site != "none");
    if is_foreign && !request.method().is_safe() {
        return (StatusCode::FORBIDDEN, "Open the start page of the demo to do this.").into_response();
    }
    next.run(request).await
}

async fn state(State(page): State<Arc<Page>>) -> Json<Value> {
    let environment = &page.environment;
    let leader = environment.leader().await;
    let running: Vec<bool> = environment.gateways.lock().await.iter_mut().map(|gateway| gateway.is_running()).collect();
    let building = |(index, (site, is_running)): (usize, (&str, bool))| {
        let is_linked = environment.links.iter().any(|((from, _), link)| *from == index && link.is_up());
        (site.to_owned(), json!({ "is_running": is_running, "is_cut_off": !is_linked, "leads": leader == Some(index) }))
    };
    let buildings: BTreeMap<String, Value> = SITES.into_iter().zip(running).enumerate().map(building).collect();
    Json(json!({
        "buildings": buildings, "has_cloud": environment.cloud_links.iter().all(|link| link.is_up()), "seats": page.seats,
        "control_plane": format!("http://{}/control-plane", page.address), "followed": page.followed.state().await,
    }))
}

/// Leads to the first page of a person.
async fn take_seat(State(page): State<Arc<Page>>, Path(person): Path<String>, uri: axum::http::Uri) -> Result<Redirect, StatusCode> {
    let port = page.seats.get(person.as_str()).ok_or(StatusCode::NOT_FOUND)?;
    // The query is the path of another page.
    let path = uri.query().filter(|path| path.starts_with('/')).unwrap_or("/");
    Ok(Redirect::to(&format!("http://localhost:{port}{path}")))
}

/// The real login with a one-time code, for programs that drive a browser.
async fn log_in(State(page): State<Arc<Page>>, Path(person): Path<String>) -> Result<Redirect, Refusal> {
    let created = page.environment.api.anywhere(|| CreateLoginCode { person: person.clone() }, Instant::now() + LOGIN_TIME_MAX).await;
    let code = created.map_err(|error| (StatusCode::SERVICE_UNAVAILABLE, format!("{error}\nTry again.")))?.data.code;
    Ok(Redirect::to(&format!("http://localhost:{}/login?code={code}&person={}", page.interface.port(), spalla_api::segment(&person))))
}

/// Logs in at the control plane. A cookie belongs to a host with all of its ports, so this page and the control plane are opened as 127.0.0.1, and
/// the gateways, which use the same cookie, as localhost.
async fn open_control_plane(State(page): State<Arc<Page>>) -> Response {
    let cloud = &page.environment.cloud;
    let cookie = format!("spalla_session={}; Path=/; HttpOnly; SameSite=Lax", cloud.session);
    ([(header::SET_COOKIE, cookie)], Redirect::to(&format!("http://{}/fleet", cloud.page))).into_response()
}

async fn add_visitor(State(page): State<Arc<Page>>) {
    tokio::spawn(page.followed.visitors.clone().patient_visit(Duration::from_secs(60)));
}

async fn follow(State(page): State<Arc<Page>>, Path(step): Path<String>) -> Result<(), Refusal> {
    page.followed.act(&step).await.map_err(|error| (StatusCode::CONFLICT, error.to_string()))
}

async fn cause(State(page): State<Arc<Page>>, Path(fault): Path<String>) -> Result<(), Refusal> {
    let environment = &page.environment;
    match &*fault {
        "kill" => match environment.leader().await {
            Some(leader) => environment.gateways.lock().await[leader].kill(),
            None => return Err((StatusCode::CONFLICT, "No gateway leads right now. Repair everything first.".into())),
        },
        "door" => living_building::force_door(environment).await,
        "cut" => environment.cut_site(page.next_cut.fetch_add(1, Ordering::Relaxed) % SITES.len()),
        "cut-hq" => environment.cut_site(HQ),
        "cloud" => environment.cut_cloud(),
        "restore" => {
            page.next_cut.store(0, Ordering::Relaxed);
            environment.restore().await.map_err(|error| (StatusCode::INTERNAL_SERVER_ERROR, format!("{error:#}")))?;
        }
        other => match SITES.iter().position(|site| other.strip_prefix("kill-") == Some(*site)) {
            Some(site) => environment.gateways.lock().await[site].kill(),
            None => return Err((StatusCode::NOT_FOUND, "There is no such fault.".into())),
        },
    }
    Ok(())
}
