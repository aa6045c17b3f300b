//! The public HTTP API, `/api/v1`. Reads are served from the applied state of this gateway and report its freshness. Writes become
//! commands, which any gateway forwards to the leader. The command line has no other access to a running gateway.
//!
//! ```text
//! request -> auth (who sends it, and `routes`: what it needs) -> handler -> Group::propose | Group::state | history
//! ```

pub mod access;
mod auth;
mod cloud_requests;
pub mod devices;
pub mod flows;
mod group_selection;
pub mod mesh;
mod openapi;
mod outside_text;
mod pagination;
pub mod people;
pub mod records;
mod request_span;
pub mod resources;
mod routes;
pub mod systems;
mod trusted_hosts;

pub use crate::api::devices::cameras::Cameras;
pub use cloud_requests::answer_cloud;

use crate::auth::Authenticator;
use crate::config::Config;
use crate::devices::ingress::{ClientAuditBuffer, MessageWatch, Proposals, Webhooks};
use crate::devices::mqtt::tls_reload::TlsReloader;
use crate::devices::telemetry::Telemetry;
use crate::effects::Connections;
use crate::mesh::members::Members;
use axum::routing::{delete, get, post, put};
use axum::{Json, Router, middleware};
use serde_json::{Value, json};
use spalla_api::ApiError;
use spalla_consensus::{GroupRef, Receipt};
use spalla_engine::{Accepted, Command};
use spalla_history::{History, Reader};
use spalla_service::errors;
use spalla_service::limits::limit_bodies;
use spalla_shared::freshness::Freshness;
use std::sync::Arc;
use std::time::Instant;

/// Maximum number of rows in one page of any list.
pub const PAGE_LEN_MAX: usize = 1_000;

/// Dependencies of the request handlers.
#[derive(Clone)]
pub struct App {
    pub config: Arc<Config>,
    /// The mesh group.
    pub group: GroupRef,
    pub history: Reader,
    /// The history database, for backups.
    pub history_file: History,
    /// Limits backups to one at a time.
    pub backups: Arc<tokio::sync::Semaphore>,
    pub devices: LocalDevices,
    pub webhooks: Arc<Webhooks>,
    pub connections: Connections,
    /// The same information about devices that are connected to other gateways.
    pub remote_devices: Arc<crate::api::devices::remote::RemoteDevices>,
    pub live_feed: Arc<crate::api::mesh::live_feed::LiveFeed>,
    /// Counters of the modules that keep no state in the log, for `/status` and `/metrics`.
    pub gauges: Arc<dyn Gauges>,
    pub tls_reloader: Arc<TlsReloader>,
    pub members: Members,
    pub authenticator: Arc<Authenticator>,
    /// Denied requests, for the audit trail.
    pub denials: Arc<ClientAuditBuffer>,
    pub write_login_mail: spalla_api::letters::LoginLetter,
    pub started: Instant,
}

/// Information about connected devices that only this gateway has: it is not replicated.
#[derive(Clone)]
pub struct LocalDevices {
    pub telemetry: Arc<Telemetry>,
    pub watch: Arc<MessageWatch>,
    pub proposals: Arc<Proposals>,
    pub cameras: crate::api::devices::cameras::Cameras,
}

/// Counters and gauges of this gateway (broker, ingress, uplink).
pub trait Gauges: Send + Sync + 'static {
    fn read(&self) -> Vec<spalla_service::metric::Metric>;
}

/// Makes the pages from the router of the API. `has_tls`: browsers reach this gateway over HTTPS.
pub type Pages = fn(api: Router, has_tls: bool) -> Router;

pub fn router(app: App, pages: Pages) -> Router {
    let authenticated = Router::new()
        .route("/status", get(crate::api::mesh::status::status))
        .route("/whoami", get(crate::api::people::sessions::whoami))
        .route("/logout", post(crate::api::people::sessions::logout))
        .route("/password", post(crate::api::people::sessions::change_password))
        .route("/machine-logins/{code}", get(crate::api::people::machine_logins::show).post(crate::api::people::machine_logins::answer))
        .route("/passkeys", get(crate::api::people::passkeys::list).post(crate::api::people::passkeys::add))
        .route("/passkeys/options", post(crate::api::people::passkeys::registration_options))
        .route("/passkeys/{id}", delete(crate::api::people::passkeys::remove))
        .route("/permissions", get(crate::api::people::sessions::explain))
        .route("/roles", get(crate::api::people::sessions::roles))
        .route("/people", get(crate::api::people::list::list))
        .route("/people/{person}/data", get(crate::api::people::personal_data::export))
        .route("/people/{person}/erase", post(crate::api::people::personal_data::erase))
        .route("/people/{person}/login-code", post(crate::api::people::login_links::login_code))
        .route("/people/{person}/login-mail", post(crate::api::people::login_links::login_mail))
        .route("/people/{person}/remove-login", post(crate::api::people::sessions::remove_login))
        .route("/people/{person}/end-sessions", post(crate::api::people::sessions::end_sessions))
        .route("/tokens", get(crate::api::people::tokens::list).post(crate::api::people::tokens::create))
        .route("/tokens/{name}", delete(crate::api::people::tokens::remove))
        .route("/apply", post(crate::api::resources::apply::apply))
        .route("/resources", get(crate::api::resources::apply::list))
        .route("/resources/{kind}/{name}", get(crate::api::resources::declarations::show).delete(crate::api::resources::deletions::delete))
        .route("/flows", get(crate::api::flows::versions::list))
        .route("/flows/check", post(crate::api::flows::versions::check))
        .route("/flows/test", post(crate::api::flows::scenarios::run))
        .route("/library", get(crate::api::resources::library::list))
        .route("/library/{name}", get(crate::api::resources::library::show))
        .route("/library/{name}/deploy", post(crate::api::resources::library::deploy))
        .route("/flows/{namespace}/{name}/settings", get(crate::api::flows::settings::show).post(crate::api::flows::settings::change))
        .route("/flows/{namespace}/{name}/{version}", delete(crate::api::flows::versions::remove))
        .route("/flows/{namespace}/{name}/{version}/diagram", get(crate::api::flows::diagrams::flow))
        .route("/flows/{namespace}/{name}/{version}/{action}", post(crate::api::flows::versions::set_enabled))
        .route("/instances", get(crate::api::flows::instances::list).post(crate::api::flows::instance_start::start))
        .route("/instances/{id}", get(crate::api::flows::instances::show))
        .route("/instances/{id}/diagram", get(crate::api::flows::diagrams::instance))
        .route("/instances/{id}/timeline", get(crate::api::flows::diagrams::timeline))
        .route("/instances/{id}/trace", get(crate::api::flows::instance_trace::page))
        .route("/instances/{id}/trace/stream", get(crate::api::flows::instance_trace::stream))
        .route("/instances/{id}/{action}", post(crate::api::flows::instances::operate))
        .route("/work-items", get(crate::api::flows::work_items::list))
        .route("/work-items/{id}", get(crate::api::flows::work_items::show))
        .route("/work-items/{id}/complete", post(crate::api::flows::work_items::complete))
        .route("/work-items/{id}/link", post(crate::api::flows::work_item_links::create))
        .route("/changes", get(crate::api::mesh::change_stream::stream))
        .merge(crate::api::access::visits::routes())
        .route("/watch-list", get(crate::api::access::watch_list::list).post(crate::api::access::watch_list::add))
        .route("/watch-list/{id}", delete(crate::api::access::watch_list::remove))
        .route("/devices", get(crate::api::devices::list::list).post(crate::api::devices::declared::add))
        .route("/devices/watch", get(crate::api::devices::watch::watch))
        .route("/devices/proposals", get(crate::api::devices::proposals::list))
        .route("/devices/proposals/{site}/{name}/admit", post(crate::api::devices::proposals::admit))
        .route("/devices/{site}/{name}", get(crate::api::devices::declared::show))
        .route(
            "/devices/{site}/{name}/check",
            get(crate::api::devices::commissioning::check).post(crate::api::devices::commissioning::record),
        )
        .route("/devices/{site}/{name}/still", get(crate::api::devices::cameras::still))
        .route("/devices/{site}/{name}/{action}", post(crate::api::devices::declared::operate))
        .route("/organisation", get(crate::api::resources::organisation::show).post(crate::api::resources::organisation::change))
        .route(
            "/organisation/logo",
            put(crate::api::resources::organisation::set_logo).delete(crate::api::resources::organisation::remove_logo),
        )
        .route("/mail", get(crate::api::systems::mail::show).put(crate::api::systems::mail::set).delete(crate::api::systems::mail::remove))
        .route("/mail/test", post(crate::api::systems::mail::test))
        .route("/sites/{site}", get(crate::api::devices::sites::show).post(crate::api::devices::sites::change))
        .route("/sites/{site}/floors", get(crate::api::devices::floors::list))
        .route("/sites/{site}/floors/{number}/picture", get(crate::api::devices::floors::picture))
        .route("/clients", get(crate::api::systems::service_clients::list).post(crate::api::systems::service_clients::add))
        .route("/clients/{name}", get(crate::api::systems::service_clients::show))
        .route("/clients/{name}/{action}", post(crate::api::systems::service_clients::operate))
        .route("/credentials/rotate", post(crate::api::mesh::certificates::rotate_secrets))
        .route("/credentials/check", post(crate::api::access::credentials::check))
        .route("/credentials/{id}/token", post(crate::api::access::credentials::token))
        .route("/webhooks", get(crate::api::systems::webhooks::list))
        .route("/connections", get(crate::api::systems::connections::list))
        .route("/connections/{name}", get(crate::api::systems::connections::show))
        .route("/connections/{name}/check", post(crate::api::systems::connections::check))
        .route("/connections/{name}/feeds/{feed}/run", post(crate::api::systems::connections::run_feed))
        .route("/connections/{name}/feeds/{feed}/confirm", post(crate::api::systems::connections::confirm_deletions))
        .route("/areas", get(crate::api::access::areas::list))
        .route("/areas/{name}", get(crate::api::access::areas::show))
        .route("/areas/{name}/forgive", post(crate::api::access::areas::forgive))
        .route("/pending-changes", get(crate::api::resources::pending_changes::list))
        .route("/policies", get(crate::api::resources::policies::list))
        .route("/policies/test", post(crate::api::resources::policies::test))
        .route("/policies/{name}", get(crate::api::resources::policies::show))
        .route("/search", get(crate::api::access::search::find))
        .route("/muster/{site}", get(crate::api::access::muster::show))
        .route("/muster/{site}/marks", post(crate::api::access::muster::mark))
        .route("/muster/{site}/finish", post(crate::api::access::muster::finish))
        .route("/listeners/reload", post(crate::api::mesh::status::reload_listeners))
        .route("/audit", get(crate::api::records::audit::search))
        .route("/audit/export", get(crate::api::records::audit::export))
        .route("/audit/verify", get(crate::api::records::audit::verify))
        .route("/history", get(crate::api::records::history::status))
        .route("/history/prune", post(crate::api::records::history::prune))
        .route("/history/archived", post(crate::api::records::history::archived))
        .route("/mesh", get(crate::api::mesh::members::show))
        .route("/mesh/status", get(crate::api::mesh::members::status))
        .route("/mesh/invitations", post(crate::api::mesh::members::invite))
        .route("/mesh/members/{node}", delete(crate::api::mesh::members::remove))
        .route("/mesh/certificates", get(crate::api::mesh::certificates::list))
        .route("/mesh/members/{node}/certificates", post(crate::api::mesh::certificates::change))
        .route("/mesh/transfer", post(crate::api::mesh::members::transfer))
        .route("/mesh/restart-turn", post(crate::api::mesh::members::restart_turn))
        .route("/mesh/cloud-login", post(crate::api::mesh::members::share_cloud_login))
        .route("/mesh/skip-entry", post(crate::api::mesh::members::skip_entry))
        .route("/backup", get(crate::api::mesh::backup::download))
        .route("/state/digest", get(crate::api::mesh::members::digest))
        .layer(middleware::from_fn_with_state(app.clone(), auth::authorize))
        .with_state(app.clone());
    let hosts = trusted_hosts::known_hosts(&app.config);
    let has_tls = app.config.api.tls.is_some();
    let api = Router::new()
        .nest("/api/v1", authenticated)
        .nest("/scim/v2", crate::api::people::scim::routes().layer(middleware::from_fn_with_state(app.clone(), auth::authorize)))
        .route("/api/v1/openapi.json", get(openapi::document))
        .route("/api/v1/organisation/brand", get(crate::api::resources::organisation::brand))
        .route("/api/v1/organisation/logo", get(crate::api::resources::organisation::logo))
        .route("/api/v1/login", get(crate::api::people::single_sign_on::ways).post(crate::api::people::sessions::login))
        .route("/api/v1/login/passkey", post(crate::api::people::passkeys::log_in))
        .route("/api/v1/login/passkey/options", post(crate::api::people::passkeys::login_options))
        .route("/api/v1/login/single-sign-on", post(crate::api::people::single_sign_on::start))
        .route("/api/v1/login/single-sign-on/finish", post(crate::api::people::single_sign_on::finish))
        .route("/api/v1/login/machine", post(crate::api::people::machine_logins::request))
        // Authenticated by the secret of the machine.
        .route("/api/v1/login/machine/session", post(crate::api::people::machine_logins::take_session))
        // Authenticated by the token in the path.
        .route("/api/v1/links/{token}", get(crate::api::flows::work_item_links::show).post(crate::api::flows::work_item_links::answer))
        .route("/api/v1/passes/{token}", get(crate::api::access::credentials::pass))
        .route("/api/v1/guests/{token}", get(crate::api::access::visits::guests::show))
        .route("/api/v1/guests/{token}/signature", post(crate::api::access::visits::guests::sign))
        // Authenticated by the invitation, which is the bearer token of this request.
        .route("/api/v1/mesh/join", post(crate::api::mesh::members::join))
        // Authenticated as the webhook defines it.
        .route("/hooks/{name}", post(crate::api::systems::webhooks::receive))
        .route("/healthz", get(crate::api::mesh::status::healthz))
        .route("/readyz", get(crate::api::mesh::status::readyz))
        .route("/metrics", get(crate::api::mesh::status::metrics))
        .layer(middleware::from_fn(outside_text::unmark_response))
        .layer(middleware::map_response(errors::normalize_error))
        .layer(middleware::from_fn(request_span::record))
        .with_state(app);
    // Pages call the API in this process.
    let pages = pages(api.clone(), has_tls).layer(middleware::from_fn(request_span::record));
    let routes = api.merge(pages).fallback(errors::unknown_path);
    // As one service: a router keeps a copy of each layer for every route.
    limit_bodies(Router::new().fallback_service(routes))
        .layer(middleware::from_fn_with_state(hosts, trusted_hosts::check))
        // Also for errors of the layers above.
        .layer(middleware::map_response(errors::normalize_error))
}

/// The typed body of a read.
#[derive(serde::Serialize, utoipa::ToSchema)]
pub struct Read<T> {
    data: T,
    #[schema(value_type = Object)]
    freshness: Freshness,
}

/// The typed body of the response to a write.
#[derive(serde::Serialize, utoipa::ToSchema)]
pub struct Changed<T> {
    data: T,
}

impl<T> Read<T> {
    /// `data` is from the mesh group.
    fn json(app: &App, data: T) -> Json<Self> {
        Json(Self { data, freshness: app.group.freshness() })
    }
}

impl<T> Changed<T> {
    fn json(data: T) -> Json<Self> {
        Json(Self { data })
    }
}

/// The body of every read: `{data, freshness}`.
fn with_freshness(app: &App, data: Value) -> Json<Value> {
    with_freshness_of(&app.group, data)
}

/// As [`with_freshness`], for a group other than the mesh group.
fn with_freshness_of(group: &GroupRef, data: Value) -> Json<Value> {
    let freshness: Freshness = group.freshness();
    Json(json!({ "data": data, "freshness": freshness }))
}

/// Proposes a command to the mesh group. A rejection by `apply` becomes an [`ApiError`].
async fn propose(app: &App, command: Command) -> Result<(Receipt, Accepted), ApiError> {
    propose_to(&app.group, command).await
}

async fn propose_to(group: &GroupRef, command: Command) -> Result<(Receipt, Accepted), ApiError> {
    let receipt = group.propose(command).await?;
    match receipt.reply.clone() {
        Ok(accepted) => Ok((receipt, accepted)),
        Err(rejection) => Err(rejection.into()),
    }
}
