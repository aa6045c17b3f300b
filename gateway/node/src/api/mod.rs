//! The public HTTP API, `/api/v1`. Reads are served from the applied state of this gateway and report its freshness. Writes become
//! commands, which any gateway forwards to the leader. The command line has no other access to a running gateway.
//!
//! ```text
//! request -> auth (who sends it, and what its endpoint needs) -> handler -> Group::propose | Group::state | history
//! ```

pub mod access;
mod auth;
mod cloud_requests;
pub mod devices;
pub mod field_values;
mod find;
pub mod flows;
mod group_selection;
pub mod mesh;
mod new_devices;
mod outside_text;
mod pagination;
pub mod people;
pub mod problems;
pub mod records;
pub mod registers;
mod request_span;
pub mod resources;
mod sight;
mod streams;
pub mod systems;
mod table_file;
mod trusted_hosts;

pub use crate::api::devices::cameras::Cameras;
pub use cloud_requests::answer_cloud;

use crate::auth::Authenticator;
use crate::config::Config;
use crate::devices::mqtt::tls_reload::TlsReloader;
use crate::devices::mqtt::{MessageWatch, Proposals};
use crate::devices::telemetry::Telemetry;
use crate::effects::Connections;
use crate::ingress::{ClientAuditBuffer, RecentCards};
use crate::mesh::members::Members;
use crate::mesh::secrets::badge_key::BadgeKey;
use crate::problem_list::{Observations, ProblemList};
use crate::provisioning::system_codes::SystemCodes;
use crate::webhooks::Webhooks;
use axum::extract::Request;
use axum::http::header::ACCEPT;
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::{Json, Router, middleware};
use serde_json::Value;
use spalla_api::resources::apply::ApplyResources;
use spalla_api::{ApiError, Endpoint, Read};
use spalla_consensus::{GroupRef, Receipt};
use spalla_engine::{Accepted, Command};
use spalla_history::{History, Reader};
use spalla_service::errors;
use spalla_service::limits::limit_bodies;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tower::ServiceExt;

/// Dependencies of the request handlers. A pointer, because a router keeps several copies for each route, and makes more for each request.
#[derive(Clone)]
pub struct App(Arc<Services>);

impl From<Services> for App {
    fn from(services: Services) -> Self {
        Self(Arc::new(services))
    }
}

impl std::ops::Deref for App {
    type Target = Services;

    fn deref(&self) -> &Services {
        &self.0
    }
}

#[derive(spalla_shared::SendSync)]
pub struct Services {
    pub config: Arc<Config>,
    /// The mesh group.
    pub group: GroupRef,
    pub history: Reader,
    /// The history database, for backups.
    pub history_file: History,
    /// Limits backups to one at a time.
    pub backups: Arc<tokio::sync::Semaphore>,
    pub files: crate::files::Files,
    pub passage_cache: Arc<mesh::overview::PassageCache>,
    pub audit_checks: Arc<spalla_history::Checks>,
    pub report_cache: Arc<records::activity::ReportCache>,
    pub devices: LocalDevices,
    pub monitors: crate::monitors::Monitors,
    pub webhooks: Arc<Webhooks>,
    pub connections: Connections,
    pub system_codes: SystemCodes,
    /// The same information about devices that are connected to other gateways.
    pub remote_devices: Arc<crate::api::devices::remote::RemoteDevices>,
    pub alarm_pictures: Arc<crate::api::devices::alarm_pictures::AlarmPictures>,
    pub live_feed: Arc<crate::api::mesh::live_feed::LiveFeed>,
    /// Counters of the modules that keep no state in the log, for `/status` and `/metrics`.
    pub gauges: Arc<dyn Gauges>,
    pub tls_reloader: Arc<TlsReloader>,
    pub members: Members,
    pub authenticator: Arc<Authenticator>,
    pub badge_key: BadgeKey,
    pub printers: crate::visits::Printers,
    /// Denied requests, for the audit trail.
    pub denials: Arc<ClientAuditBuffer>,
    pub messenger: crate::effects::messenger::Messenger,
    pub writer: crate::effects::messenger::Writer,
    pub recent_tests: people::messages::RecentTests,
    pub write_login_mail: spalla_api::letters::LoginLetter,
    pub write_problem: spalla_api::letters::ProblemWriter,
    pub problems: ProblemList,
    pub observations: Arc<Observations>,
    pub started: Instant,
}

/// Information about connected devices that only this gateway has: it is not replicated.
#[derive(Clone)]
pub struct LocalDevices {
    pub telemetry: Arc<Telemetry>,
    pub watch: Arc<MessageWatch>,
    pub proposals: Arc<Proposals>,
    pub cameras: crate::api::devices::cameras::Cameras,
    pub cards: Arc<RecentCards>,
}

/// Counters and gauges of this gateway (broker, devices, uplink).
pub trait Gauges: Send + Sync + 'static {
    fn read(&self) -> Vec<spalla_service::metric::Metric>;
    /// `None`: this gateway has no control plane.
    fn is_cloud_connected(&self) -> Option<bool>;
    /// Registers the metrics that are more than one number: histograms, and those with labels.
    fn register_others(&self, registry: &mut spalla_service::metric::Registry);
}

/// Makes the pages from the router of the API. `has_tls`: browsers reach this gateway over HTTPS.
pub type Pages = fn(api: Router, has_tls: bool) -> Router;

type Routes = spalla_service::routes::Routes<App>;

fn routes() -> Routes {
    let subjects = [
        access::routes(),
        devices::routes(),
        find::routes(),
        flows::routes(),
        mesh::routes(),
        people::routes(),
        problems::routes(),
        records::routes(),
        registers::routes(),
        resources::routes(),
        systems::routes(),
    ];
    subjects.into_iter().fold(Routes::default(), Routes::merge)
}

/// A browser gets the error page, and a program the error of the API.
async fn unknown_path(pages: Router, request: Request) -> Response {
    let accepts_html = request.headers().get(ACCEPT).is_some_and(|accept| accept.as_bytes().starts_with(b"text/html"));
    if accepts_html && request.method().is_safe() && !request.uri().path().starts_with("/api/") {
        return pages.oneshot(request).await.into_response();
    }
    errors::unknown_path(request.uri().clone()).await.into_response()
}

pub fn router(app: App, pages: Pages) -> Router {
    let hosts = trusted_hosts::known_hosts(&app.config);
    let has_tls = app.config.api.tls.is_some();
    let api = routes()
        .into_router()
        .route_layer(middleware::from_fn_with_state(app.clone(), new_devices::await_buildings))
        // A directory sends thousands of requests in a row, and uses none of them at a door.
        .nest("/scim/v2", people::scim::routes())
        .route_layer(middleware::from_fn_with_state(app.clone(), auth::authorize))
        .route("/api/v1/openapi.json", get(async || openapi().map(Json).map_err(ApiError::internal)))
        .layer(middleware::from_fn(outside_text::unmark_response))
        .layer(middleware::map_response(errors::normalize_error))
        .layer(middleware::from_fn(request_span::record))
        .with_state(app);
    // Pages call the API in this process.
    let pages = pages(api.clone(), has_tls).layer(middleware::from_fn(request_span::record));
    let routes = api.merge(pages.clone()).fallback(async |request| unknown_path(pages, request).await);
    // As one service: a router keeps a copy of each layer for every route.
    limit_bodies(Router::new().fallback_service(routes), ApplyResources::DECLARATION)
        .layer(middleware::from_fn_with_state(hosts, trusted_hosts::check))
        // Also for errors of the layers above.
        .layer(middleware::map_response(errors::normalize_error))
}

/// The OpenAPI document of a gateway.
pub fn openapi() -> Result<Value, String> {
    let description = "Building orchestration over MQTT. Every gateway serves every request: reads report the freshness of their data, writes \
        are forwarded to the leader.";
    spalla_api::openapi::document("Spalla", description, spalla_api::gateway_endpoints())
}

impl App {
    /// The response to a read of the mesh group.
    fn read<T>(&self, data: T) -> Read<T> {
        Read { data, freshness: self.group.state_freshness() }
    }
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

/// Also waits until this gateway has applied the change, so that the next request finds it.
async fn propose_and_apply(group: &GroupRef, command: Command) -> Result<(Receipt, Accepted), ApiError> {
    const APPLY_TIME_MAX: Duration = Duration::from_secs(1);
    let (receipt, accepted) = propose_to(group, command).await?;
    let mut applied = group.applied();
    drop(tokio::time::timeout(APPLY_TIME_MAX, applied.wait_for(|applied| *applied >= receipt.index)).await);
    Ok((receipt, accepted))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    #[test]
    fn every_endpoint_has_a_handler_and_a_name_of_its_own() {
        let mut declared: Vec<_> = spalla_api::gateway_endpoints().map(|endpoint| endpoint.name).collect();
        let mut served: Vec<_> = super::routes().served().iter().map(|endpoint| endpoint.name).collect();
        declared.sort_unstable();
        served.sort_unstable();
        assert_eq!(declared, served);
        assert_eq!(declared.iter().collect::<BTreeSet<_>>().len(), declared.len());
    }
}
