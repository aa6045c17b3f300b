//! The HTTP API of the control plane. gateway/docs/cloud.md lists its paths.

pub mod event_file;
pub mod lockdowns;
pub mod meshes;
pub mod operators;
pub mod period;
pub mod reports;
pub mod rollouts;
pub mod search;

use crate::store::{ClaimResult, EventFilter, Member, Operator, Role, StoreError};
use crate::{Building, Connection, ControlPlane, GroupName, digest, username};
use axum::extract::{FromRequestParts, Path, Query, State};
use axum::http::request::Parts;
use axum::http::{HeaderMap, Uri, header};
use axum::response::sse::{Event, Sse};
use axum::routing::{delete, get, post};
use axum::{Json, Router};
use futures::{Stream, StreamExt};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::{ApiError, ErrorCode};
use spalla_broker::clock::wall_now;
use spalla_service::cookies::{SESSION_COOKIE, cookie};
use spalla_service::passwords::{PasswordCheck, PasswordChecker};
use spalla_service::random_secret::new_secret;
use spalla_service::single_sign_on::SingleSignOn;
use spalla_shared::cloud_messages::MeshLogin;
use spalla_shared::topic::{NAME_RULE, is_name};
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

const SESSION_TIME_MS: u64 = 12 * 3_600_000;
const CODE_TIME_MS: u64 = 3_600_000;
/// Rows on one page of a list.
const PAGE_LEN_MAX: usize = 1_000;
const PAGE_LEN_DEFAULT: usize = 100;
const BEAT_INTERVAL: Duration = Duration::from_secs(1);
/// Changes are reported with every third beat: the page of a large fleet takes some work.
const BEATS_PER_CHANGE: usize = 3;
/// Then the browser connects again, which checks the session.
const BEATS_MAX: usize = 3_600;

/// What may have changed when gateways have reported something: parts of the pages of the control plane, and of those of the meshes.
const CHANGED: [&str; 7] = ["fleet", "devices", "device-states", "instances", "resources", "visits", "work-items"];

#[derive(Clone)]
pub struct App {
    pub control_plane: Arc<ControlPlane>,
    pub passwords: Arc<PasswordChecker>,
    pub mqtt: Arc<MqttAddress>,
    pub has_tls: bool,
    pub single_sign_on: Option<Arc<SingleSignOn>>,
    /// As people open the pages; needed for single sign-on.
    pub public_url: Arc<str>,
}

/// How gateways reach the broker.
pub struct MqttAddress {
    /// `None`: the host of the request, with `port`.
    pub url: Option<String>,
    pub port: u16,
    pub ca_pem: Option<String>,
}

pub fn routes() -> Router<App> {
    Router::new()
        .route("/login", get(ways).post(log_in))
        .route("/logout", post(log_out))
        .route("/whoami", get(whoami))
        .route("/changes", get(changes))
        .route("/buildings", get(buildings))
        .route("/alarms", get(alarms))
        .route("/alarms/{id}/acknowledge", post(acknowledge))
        .route("/events", get(events))
        .route("/meshes", get(meshes))
        .route("/meshes/{organisation}/{mesh}", delete(revoke).get(totals))
        .route("/codes", post(create_code))
        // Authenticated by the code.
        .route("/claim", post(claim))
}

impl From<StoreError> for ApiError {
    fn from(error: StoreError) -> Self {
        Self::internal(error.to_string())
    }
}

pub type Answer = Result<Json<Value>, ApiError>;

pub fn data(data: impl serde::Serialize) -> Answer {
    Ok(Json(json!({ "data": data })))
}

/// A person who is logged in: with the token of a session, or for reading with the cookie of a page.
pub struct Session {
    pub operator: Operator,
    token: String,
}

impl Session {
    /// `organisation`: empty for what concerns all of them.
    pub fn require(&self, role: Role, organisation: &str) -> Result<(), ApiError> {
        if self.operator.has_role(role, organisation) {
            return Ok(());
        }
        let place = if organisation.is_empty() { "for all organisations".into() } else { format!("in the organisation {organisation}") };
        let message = format!("you need the role `{}` {place}; ask an administrator", json!(role).as_str().unwrap_or_default());
        Err(ApiError::new(ErrorCode::Forbidden, message))
    }
}

impl FromRequestParts<App> for Session {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, ApiError> {
        let bearer = parts.headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));
        let token = bearer.map(str::to_owned).or_else(|| cookie(&parts.headers, SESSION_COOKIE).filter(|_| parts.method.is_safe()));
        let refused = || ApiError::new(ErrorCode::Unauthorized, "log in first: POST /api/v1/login with `person` and `password`");
        let token = token.ok_or_else(refused)?;
        let operator = app.control_plane.store.session(digest(&token), wall_now()).await?.ok_or_else(refused)?;
        Ok(Self { operator, token })
    }
}

/// The ways to log in, as the login page asks for them.
async fn ways(State(app): State<App>) -> Answer {
    data(json!({ "passkeys": false, "single_sign_on": app.single_sign_on.as_ref().map(|provider| provider.title()) }))
}

#[derive(Deserialize)]
pub struct LoginRequest {
    person: String,
    password: String,
}

pub async fn log_in(State(app): State<App>, Json(request): Json<LoginRequest>) -> Answer {
    check_password(&app, &request.person, &request.password).await?;
    start_session(&app, &request.person).await
}

pub async fn check_password(app: &App, name: &str, password: &str) -> Result<(), ApiError> {
    let checked = match app.control_plane.store.operator_password(name).await? {
        Some(hash) => app.passwords.check(name, &hash, password.as_bytes()).await,
        None => app.passwords.check_unknown_login(password.as_bytes()).await,
    };
    match checked {
        PasswordCheck::Correct => Ok(()),
        PasswordCheck::Wrong => Err(ApiError::new(ErrorCode::Unauthorized, "wrong name or password")),
        PasswordCheck::Busy => Err(ApiError::new(ErrorCode::Busy, "too many logins at the same time; try again")),
    }
}

pub async fn start_session(app: &App, name: &str) -> Answer {
    let (token, expires_at) = (new_secret(""), wall_now().plus(SESSION_TIME_MS));
    app.control_plane.store.add_session(digest(&token), name, expires_at).await?;
    data(json!({ "token": token, "person": name, "expires_at": expires_at.to_rfc3339() }))
}

async fn log_out(State(app): State<App>, session: Session) -> Answer {
    app.control_plane.store.end_session(digest(&session.token)).await?;
    data(json!({}))
}

/// The variables that every page needs.
async fn whoami(Session { operator, .. }: Session) -> Answer {
    let zone = jiff::tz::TimeZone::system();
    let sites = json!([{ "name": "", "time_zone": zone.iana_name().unwrap_or("UTC") }]);
    let role = operator.roles.values().max();
    let name = operator.name;
    data(json!({
        "actor": name, "name": name, "organisation": "", "permissions": [], "site": "", "sites": sites, "roles": operator.roles, "highest_role": role,
    }))
}

/// Server-sent events: `beat` each second, and `changed` after gateways have reported something.
async fn changes(State(app): State<App>, _session: Session) -> Sse<impl Stream<Item = Result<Event, Infallible>>> {
    let mut stored = app.control_plane.stored.clone();
    stored.mark_unchanged();
    let ticks = futures::stream::unfold(tokio::time::interval(BEAT_INTERVAL), |mut interval| async {
        interval.tick().await;
        Some(((), interval))
    });
    let events = ticks.take(BEATS_MAX).enumerate().flat_map(move |(tick, ())| {
        let has_changed = tick % BEATS_PER_CHANGE == 0 && stored.has_changed().unwrap_or(false);
        let mut events = vec![Event::default().event("beat").data(json!({ "now": wall_now().to_rfc3339() }).to_string())];
        if has_changed {
            stored.mark_unchanged();
            events.push(Event::default().event("changed").data(json!({ "topics": CHANGED }).to_string()));
        }
        futures::stream::iter(events.into_iter().map(Ok))
    });
    Sse::new(events)
}

#[derive(Deserialize)]
struct ListQuery {
    #[serde(default)]
    search: String,
    /// Only this building.
    id: Option<i64>,
    /// Where the next page begins, from the previous answer.
    after: Option<usize>,
    limit: Option<usize>,
}

/// All buildings, those with the most urgent problems first. `totals` counts all of them, whatever the search finds.
async fn buildings(State(app): State<App>, Session { operator, .. }: Session, Query(query): Query<ListQuery>) -> Answer {
    let fleet = app.control_plane.store.fleet(&operator.name).await?;
    let count = |filter: fn(&Building) -> bool| fleet.buildings.iter().filter(|building| filter(building)).count();
    let totals = json!({
        "buildings": fleet.buildings.len(),
        "unreachable": count(|building| building.connection == Connection::Unreachable),
        "people_inside": fleet.buildings.iter().map(|building| building.people_inside).sum::<i64>(),
    });
    let search = query.search.trim().to_lowercase();
    let is_found = |building: &&Building| {
        let labels = building.labels.join(" ");
        let names = format!("{}/{}/{} {labels}", building.organisation, building.mesh, building.site).to_lowercase();
        names.contains(&search) && query.id.is_none_or(|id| building.id == id)
    };
    let (start, limit) = (query.after.unwrap_or(0), query.limit.unwrap_or(PAGE_LEN_DEFAULT).clamp(1, PAGE_LEN_MAX));
    let mut found = fleet.buildings.iter().filter(is_found).skip(start);
    let page: Vec<&Building> = found.by_ref().take(limit).collect();
    let next = found.next().map(|_| start + limit);
    Ok(Json(json!({ "data": page, "meshes": fleet.meshes, "totals": totals, "next": next })))
}

async fn alarms(State(app): State<App>, Session { operator, .. }: Session) -> Answer {
    let filter = EventFilter { alarms_only: true, limit: PAGE_LEN_DEFAULT, ..EventFilter::default() };
    let page = app.control_plane.store.events(&operator.name, filter).await?;
    Ok(Json(json!({ "data": page.events, "next": page.next })))
}

async fn acknowledge(State(app): State<App>, Session { operator, .. }: Session, Path(id): Path<i64>) -> Answer {
    if !app.control_plane.store.acknowledge_alarm(id, &operator.name, wall_now()).await? {
        let message = format!("there is no open alarm {id} that you may acknowledge; another operator may have done it");
        return Err(ApiError::not_found(message));
    }
    data(json!({}))
}

#[derive(Deserialize)]
struct EventQuery {
    #[serde(default)]
    search: String,
    building: Option<i64>,
    before: Option<i64>,
    limit: Option<usize>,
}

async fn events(State(app): State<App>, Session { operator, .. }: Session, Query(query): Query<EventQuery>) -> Answer {
    let limit = query.limit.unwrap_or(PAGE_LEN_DEFAULT).clamp(1, PAGE_LEN_MAX);
    let (text, building, before) = (query.search.trim().to_owned(), query.building, query.before);
    let filter = EventFilter { text, building, before, limit, alarms_only: false };
    let page = app.control_plane.store.events(&operator.name, filter).await?;
    Ok(Json(json!({ "data": page.events, "next": page.next })))
}

async fn meshes(State(app): State<App>, Session { operator, .. }: Session) -> Answer {
    data(app.control_plane.store.members(&operator.name).await?)
}

/// How many events of a mesh group have arrived, and which are missing. `mesh~site`: those of the group of a site.
async fn totals(State(app): State<App>, session: Session, Path((organisation, mesh)): Path<(String, String)>) -> Answer {
    session.require(Role::Viewer, &organisation)?;
    let group = GroupName::parse(&organisation, &mesh).ok_or_else(|| ApiError::not_found("there is no such mesh"))?;
    data(app.control_plane.store.totals(group).await?)
}

/// Ends the login of a mesh and disconnects its gateways. Its buildings and events stay.
async fn revoke(State(app): State<App>, session: Session, Path((organisation, mesh)): Path<(String, String)>) -> Answer {
    session.require(Role::Administrator, &organisation)?;
    if !app.control_plane.revoke(&organisation, &mesh).await? {
        return Err(ApiError::not_found(format!("the mesh {organisation}/{mesh} has no login")));
    }
    tracing::info!(organisation, mesh, operator = session.operator.name, "login of a mesh revoked");
    data(json!({}))
}

#[derive(Deserialize)]
struct CodeRequest {
    /// The only organisation whose meshes may use the code. Empty for any.
    #[serde(default)]
    organisation: String,
}

/// Creates a code with which a gateway enrols its mesh: once, within an hour.
async fn create_code(State(app): State<App>, session: Session, uri: Uri, headers: HeaderMap, Json(request): Json<CodeRequest>) -> Answer {
    session.require(Role::Administrator, &request.organisation)?;
    let (secret, expires_at) = (hex::encode(rand::random::<[u8; 16]>()), wall_now().plus(CODE_TIME_MS));
    app.control_plane.store.add_code(digest(&secret), &request.organisation, expires_at).await?;
    let scheme = if app.has_tls || headers.get("x-forwarded-proto").is_some_and(|scheme| scheme == "https") { "https" } else { "http" };
    data(json!({ "code": format!("{scheme}://{}/claim/{secret}", host(&uri, &headers)?), "expires_at": expires_at.to_rfc3339() }))
}

#[derive(Deserialize)]
struct ClaimRequest {
    code: String,
    organisation: String,
    mesh: String,
}

async fn claim(State(app): State<App>, uri: Uri, headers: HeaderMap, Json(request): Json<ClaimRequest>) -> Answer {
    let ClaimRequest { code, organisation, mesh } = request;
    if !is_name(&organisation) || !is_name(&mesh) {
        return Err(ApiError::invalid(format!("invalid name of the organisation or the mesh; {NAME_RULE}")));
    }
    let url = match &app.mqtt.url {
        Some(url) => url.clone(),
        None => {
            let host = host(&uri, &headers)?;
            let name = host.rsplit_once(':').filter(|(_, port)| port.parse::<u16>().is_ok()).map_or(host, |(name, _)| name);
            format!("{}://{name}:{}", if app.has_tls { "mqtts" } else { "mqtt" }, app.mqtt.port)
        }
    };
    let password = new_secret("");
    let member = Member { organisation: organisation.clone(), mesh: mesh.clone(), claimed_at: wall_now() };
    match app.control_plane.store.claim(digest(&code), member, digest(&password)).await? {
        ClaimResult::Claimed => {}
        ClaimResult::InvalidCode => {
            let message = "the code is invalid, was used already, is older than an hour, or belongs to another organisation; create a new one on the \
                page Meshes";
            return Err(ApiError::new(ErrorCode::Forbidden, message));
        }
        ClaimResult::NameTaken => {
            let message = format!("the mesh {organisation}/{mesh} has a login already; revoke it on the page Meshes first");
            return Err(ApiError::new(ErrorCode::Conflict, message));
        }
    }
    tracing::info!(organisation, mesh, "mesh enrolled");
    data(MeshLogin { url, username: username(&organisation, &mesh), password, ca: app.mqtt.ca_pem.clone() })
}

/// The name and port under which the caller has reached this server. HTTP/2 has them in the address.
fn host<'r>(uri: &'r Uri, headers: &'r HeaderMap) -> Result<&'r str, ApiError> {
    let host = headers.get(header::HOST).and_then(|host| host.to_str().ok()).or_else(|| Some(uri.authority()?.as_str()));
    host.ok_or_else(|| ApiError::invalid("the request has no `Host` header"))
}
