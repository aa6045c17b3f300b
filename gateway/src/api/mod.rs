//! The public HTTP API, `/api/v1`. Reads are served from the applied state of this gateway and report its freshness. Writes become
//! commands, which any gateway forwards to the leader. The command line has no other access to a running gateway.
//!
//! ```text
//! request -> auth (who sends it, and `routes`: what it needs) -> handler -> Group::propose | Group::state | history
//! ```

mod areas;
mod audit;
mod audit_file;
mod auth;
mod backup;
mod cameras;
mod certificates;
mod change_stream;
mod cloud_requests;
mod commissioning;
mod connections;
mod credentials;
mod declarations;
mod deletions;
mod device_list;
mod device_proposals;
mod device_states;
mod device_watch;
mod devices;
mod diagrams;
mod floors;
mod flow_settings;
mod flow_tests;
mod flows;
mod group_selection;
mod history;
mod instance_start;
mod instance_trace;
mod instances;
mod library;
pub mod live_feed;
mod login_links;
mod machine_logins;
mod mail;
mod mesh;
mod muster;
mod openapi;
mod organisation;
mod outside_text;
mod pagination;
mod passkeys;
mod passwords;
mod pending_changes;
mod people;
mod permissions;
mod personal_data;
mod pictures;
mod policies;
pub mod remote_devices;
mod request_span;
mod resources;
mod routes;
mod scim;
mod search;
mod service_clients;
mod sessions;
mod single_sign_on;
mod sites;
mod status;
mod tokens;
mod trusted_hosts;
mod visits;
mod watch_list;
mod webhooks;
mod work_item_links;
mod work_items;

pub use cameras::Cameras;
pub use cloud_requests::answer_cloud;

use crate::auth::Authenticator;
use crate::config::Config;
use crate::device_telemetry::Telemetry;
use crate::effects::Connections;
use crate::history::{History, Reader};
use crate::ingress::{ClientAuditBuffer, MessageWatch, Proposals, Webhooks};
use crate::members::Members;
use crate::tls_reload::TlsReloader;
use axum::routing::{delete, get, post, put};
use axum::{Json, Router, middleware};
use serde_json::{Value, json};
use spalla_api::ApiError;
use spalla_consensus::{GroupRef, Receipt};
use spalla_engine::{Accepted, Command};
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
    pub remote_devices: Arc<remote_devices::RemoteDevices>,
    pub live_feed: Arc<live_feed::LiveFeed>,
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
    pub cameras: cameras::Cameras,
}

/// Counters and gauges of this gateway (broker, ingress, uplink).
pub trait Gauges: Send + Sync + 'static {
    fn read(&self) -> Vec<spalla_service::metric::Metric>;
}

/// Makes the pages from the router of the API. `has_tls`: browsers reach this gateway over HTTPS.
pub type Pages = fn(api: Router, has_tls: bool) -> Router;

pub fn router(app: App, pages: Pages) -> Router {
    let authenticated = Router::new()
        .route("/status", get(status::status))
        .route("/whoami", get(sessions::whoami))
        .route("/logout", post(sessions::logout))
        .route("/password", post(sessions::change_password))
        .route("/machine-logins/{code}", get(machine_logins::show).post(machine_logins::answer))
        .route("/passkeys", get(passkeys::list).post(passkeys::add))
        .route("/passkeys/options", post(passkeys::registration_options))
        .route("/passkeys/{id}", delete(passkeys::remove))
        .route("/permissions", get(sessions::explain))
        .route("/roles", get(sessions::roles))
        .route("/people", get(people::list))
        .route("/people/{person}/data", get(personal_data::export))
        .route("/people/{person}/erase", post(personal_data::erase))
        .route("/people/{person}/login-code", post(login_links::login_code))
        .route("/people/{person}/login-mail", post(login_links::login_mail))
        .route("/people/{person}/remove-login", post(sessions::remove_login))
        .route("/people/{person}/end-sessions", post(sessions::end_sessions))
        .route("/tokens", get(tokens::list).post(tokens::create))
        .route("/tokens/{name}", delete(tokens::remove))
        .route("/apply", post(resources::apply))
        .route("/resources", get(resources::list))
        .route("/resources/{kind}/{name}", get(declarations::show).delete(deletions::delete))
        .route("/flows", get(flows::list))
        .route("/flows/check", post(flows::check))
        .route("/flows/test", post(flow_tests::run))
        .route("/library", get(library::list))
        .route("/library/{name}", get(library::show))
        .route("/library/{name}/deploy", post(library::deploy))
        .route("/flows/{namespace}/{name}/settings", get(flow_settings::show).post(flow_settings::change))
        .route("/flows/{namespace}/{name}/{version}", delete(flows::remove))
        .route("/flows/{namespace}/{name}/{version}/diagram", get(diagrams::flow))
        .route("/flows/{namespace}/{name}/{version}/{action}", post(flows::set_enabled))
        .route("/instances", get(instances::list).post(instance_start::start))
        .route("/instances/{id}", get(instances::show))
        .route("/instances/{id}/diagram", get(diagrams::instance))
        .route("/instances/{id}/timeline", get(diagrams::timeline))
        .route("/instances/{id}/trace", get(instance_trace::page))
        .route("/instances/{id}/trace/stream", get(instance_trace::stream))
        .route("/instances/{id}/{action}", post(instances::operate))
        .route("/work-items", get(work_items::list))
        .route("/work-items/{id}", get(work_items::show))
        .route("/work-items/{id}/complete", post(work_items::complete))
        .route("/work-items/{id}/link", post(work_item_links::create))
        .route("/changes", get(change_stream::stream))
        .merge(visits::routes())
        .route("/watch-list", get(watch_list::list).post(watch_list::add))
        .route("/watch-list/{id}", delete(watch_list::remove))
        .route("/devices", get(device_list::list).post(devices::add))
        .route("/devices/watch", get(device_watch::watch))
        .route("/devices/proposals", get(device_proposals::list))
        .route("/devices/proposals/{site}/{name}/admit", post(device_proposals::admit))
        .route("/devices/{site}/{name}", get(devices::show))
        .route("/devices/{site}/{name}/check", get(commissioning::check).post(commissioning::record))
        .route("/devices/{site}/{name}/still", get(cameras::still))
        .route("/devices/{site}/{name}/{action}", post(devices::operate))
        .route("/organisation", get(organisation::show).post(organisation::change))
        .route("/organisation/logo", put(organisation::set_logo).delete(organisation::remove_logo))
        .route("/mail", get(mail::show).put(mail::set).delete(mail::remove))
        .route("/mail/test", post(mail::test))
        .route("/sites/{site}", get(sites::show).post(sites::change))
        .route("/sites/{site}/floors", get(floors::list))
        .route("/sites/{site}/floors/{number}/picture", get(floors::picture))
        .route("/clients", get(service_clients::list).post(service_clients::add))
        .route("/clients/{name}", get(service_clients::show))
        .route("/clients/{name}/{action}", post(service_clients::operate))
        .route("/credentials/rotate", post(certificates::rotate_secrets))
        .route("/credentials/check", post(credentials::check))
        .route("/credentials/{id}/token", post(credentials::token))
        .route("/webhooks", get(webhooks::list))
        .route("/connections", get(connections::list))
        .route("/connections/{name}", get(connections::show))
        .route("/connections/{name}/check", post(connections::check))
        .route("/connections/{name}/feeds/{feed}/run", post(connections::run_feed))
        .route("/connections/{name}/feeds/{feed}/confirm", post(connections::confirm_deletions))
        .route("/areas", get(areas::list))
        .route("/areas/{name}", get(areas::show))
        .route("/areas/{name}/forgive", post(areas::forgive))
        .route("/pending-changes", get(pending_changes::list))
        .route("/policies", get(policies::list))
        .route("/policies/test", post(policies::test))
        .route("/policies/{name}", get(policies::show))
        .route("/search", get(search::find))
        .route("/muster/{site}", get(muster::show))
        .route("/muster/{site}/marks", post(muster::mark))
        .route("/muster/{site}/finish", post(muster::finish))
        .route("/listeners/reload", post(status::reload_listeners))
        .route("/audit", get(audit::search))
        .route("/audit/export", get(audit::export))
        .route("/audit/verify", get(audit::verify))
        .route("/history", get(history::status))
        .route("/history/prune", post(history::prune))
        .route("/history/archived", post(history::archived))
        .route("/mesh", get(mesh::show))
        .route("/mesh/status", get(mesh::status))
        .route("/mesh/invitations", post(mesh::invite))
        .route("/mesh/members/{node}", delete(mesh::remove))
        .route("/mesh/certificates", get(certificates::list))
        .route("/mesh/members/{node}/certificates", post(certificates::change))
        .route("/mesh/transfer", post(mesh::transfer))
        .route("/mesh/restart-turn", post(mesh::restart_turn))
        .route("/mesh/cloud-login", post(mesh::share_cloud_login))
        .route("/mesh/skip-entry", post(mesh::skip_entry))
        .route("/backup", get(backup::download))
        .route("/state/digest", get(mesh::digest))
        .layer(middleware::from_fn_with_state(app.clone(), auth::authorize))
        .with_state(app.clone());
    let hosts = trusted_hosts::known_hosts(&app.config);
    let has_tls = app.config.api.tls.is_some();
    let api = Router::new()
        .nest("/api/v1", authenticated)
        .nest("/scim/v2", scim::routes().layer(middleware::from_fn_with_state(app.clone(), auth::authorize)))
        .route("/api/v1/openapi.json", get(openapi::document))
        .route("/api/v1/organisation/brand", get(organisation::brand))
        .route("/api/v1/organisation/logo", get(organisation::logo))
        .route("/api/v1/login", get(single_sign_on::ways).post(sessions::login))
        .route("/api/v1/login/passkey", post(passkeys::log_in))
        .route("/api/v1/login/passkey/options", post(passkeys::login_options))
        .route("/api/v1/login/single-sign-on", post(single_sign_on::start))
        .route("/api/v1/login/single-sign-on/finish", post(single_sign_on::finish))
        .route("/api/v1/login/machine", post(machine_logins::request))
        // Authenticated by the secret of the machine.
        .route("/api/v1/login/machine/session", post(machine_logins::take_session))
        // Authenticated by the token in the path.
        .route("/api/v1/links/{token}", get(work_item_links::show).post(work_item_links::answer))
        .route("/api/v1/passes/{token}", get(credentials::pass))
        .route("/api/v1/guests/{token}", get(visits::guests::show))
        .route("/api/v1/guests/{token}/signature", post(visits::guests::sign))
        // Authenticated by the invitation, which is the bearer token of this request.
        .route("/api/v1/mesh/join", post(mesh::join))
        // Authenticated as the webhook defines it.
        .route("/hooks/{name}", post(webhooks::receive))
        .route("/healthz", get(status::healthz))
        .route("/readyz", get(status::readyz))
        .route("/metrics", get(status::metrics))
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
