//! The API and the pages of a mesh through the control plane, for remote operation.
//!
//! ```text
//! spalla --api https://cloud.example.com/meshes/acme/campus device list --.
//! browser -> /doors -> pages of the gateways, over this API --------------+-> forward -> uplink -> API of the mesh
//! ```

use super::login::log_in_at_mesh;
use super::mesh_choice::{Choice, choose, keep, open, parse_mesh};
use super::{App, Session};
use crate::store::Role;
use crate::{GroupName, RequestError, account};
use axum::body::Bytes;
use axum::extract::{FromRequest, FromRequestParts, Path, Request, State};
use axum::http::{HeaderMap, Method, StatusCode, Uri, header};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{any, get, post};
use axum::{Json, Router};
use base64::prelude::{BASE64_STANDARD, Engine};
use parking_lot::Mutex;
use serde::Serialize;
use spalla_api::content::Reply;
use spalla_api::devices::watch::WatchDevices;
use spalla_api::mesh::change_stream::StreamChanges;
use spalla_api::people::sessions::{Caller, WhoAmI};
use spalla_api::{ApiError, Data, Endpoint, ErrorCode, RESPONDER_VERBS};
use spalla_shared::cloud_messages::CloudRequest;
use spalla_shared::topic::is_name;
use std::collections::BTreeMap;
use std::sync::Arc;
use tower::ServiceExt;

pub fn routes() -> Router<App> {
    Router::new()
        // The command line logs in at the address that it uses.
        .route("/meshes/{organisation}/{mesh}/api/v1/login", post(log_in_at_mesh))
        .route("/meshes/{organisation}/{mesh}/api/v1/{*path}", any(forward))
}

async fn forward(
    State(app): State<App>,
    Path((organisation, mesh, _)): Path<(String, String, String)>,
    session: Session,
    call: Call,
) -> Result<Response, ApiError> {
    let mesh = parse_mesh(&organisation, &mesh)?;
    call.send(&app, &mesh, session).await
}

/// A request to the API of a mesh.
struct Call {
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
}

impl FromRequest<App> for Call {
    type Rejection = Response;

    async fn from_request(request: Request, app: &App) -> Result<Self, Response> {
        let (method, uri, headers) = (request.method().clone(), request.uri().clone(), request.headers().clone());
        Ok(Self { method, uri, headers, body: Bytes::from_request(request, app).await.map_err(IntoResponse::into_response)? })
    }
}

/// A response is forwarded when it is complete, and these never are.
const ENDLESS_STREAMS: [&str; 2] = [StreamChanges::DECLARATION.path, WatchDevices::DECLARATION.path];

impl Call {
    async fn send(self, app: &App, mesh: &GroupName, session: Session) -> Result<Response, ApiError> {
        let Self { method, uri, headers, body } = self;
        // Not decoded, as the gateway expects it.
        let path = uri.path().split_once("/api/v1").map_or("", |(_, path)| path);
        let role = if spalla_api::is_for_responders(&method, path) { Role::Responder } else { Role::Administrator };
        session.require(role, &mesh.organisation)?;
        if ENDLESS_STREAMS.iter().any(|stream| stream.strip_prefix("/api/v1") == Some(path)) {
            return Err(ApiError::new(ErrorCode::Unsupported, "the control plane does not forward live streams; ask a gateway itself"));
        }
        let query = uri.query().map(|query| format!("?{query}")).unwrap_or_default();
        let body =
            String::from_utf8(body.into()).map_err(|_| ApiError::invalid("the control plane forwards only text, not binary data"))?;
        let request = CloudRequest {
            is_responder: !session.operator.has_role(Role::Administrator, &mesh.organisation),
            by: session.operator.name,
            method: method.to_string(),
            path: format!("{path}{query}"),
            content_type: headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default().to_owned(),
            body,
            ..CloudRequest::default()
        };
        let target = GroupName { site: site_of(path, uri.query().unwrap_or_default()), ..mesh.clone() };
        let response = app.control_plane.requests.call(&target, request).await?;
        let status = StatusCode::from_u16(response.status).unwrap_or(StatusCode::BAD_GATEWAY);
        let body = match response.is_base64 {
            true => BASE64_STANDARD
                .decode(&response.body)
                .map_err(|error| ApiError::internal(format!("invalid response of the mesh: {error}")))?,
            false => response.body.into_bytes(),
        };
        let headers = [
            (header::CONTENT_TYPE, &*response.content_type),
            // A gateway that was taken over must not run scripts in the browser of an operator.
            (header::CONTENT_SECURITY_POLICY, "sandbox; default-src 'none'; style-src 'unsafe-inline'"),
            (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        ];
        Ok((status, headers, body).into_response())
    }
}

/// The building that a request is about. Its gateways have everything about it; others of the mesh may not.
fn site_of(path: &str, query: &str) -> Option<String> {
    let parameter = |key: &str| form_urlencoded::parse(query.as_bytes()).find(|(name, _)| name == key).map(|(_, value)| value.into_owned());
    let of_door = || Some(parameter("door")?.split_once('/')?.0.to_owned());
    let of_path = || {
        let mut parts = path.trim_start_matches('/').split('/');
        let is_about_site = matches!(parts.next()?, "muster" | "sites") || (path.starts_with("/devices/") && path.matches('/').count() > 2);
        parts.next().filter(|_| is_about_site).map(str::to_owned)
    };
    parameter("site").or_else(of_path).or_else(of_door).filter(|site| is_name(site))
}

/// Meshes whose pages are ready.
const PAGES_MAX: usize = 100;

/// The pages of the gateways for the mesh that the browser has chosen. They see only the API, so they work here as well.
#[derive(Clone)]
pub struct MeshPages {
    app: App,
    pages: Arc<Mutex<BTreeMap<GroupName, Router>>>,
}

impl MeshPages {
    pub fn new(app: App) -> Self {
        Self { app, pages: Arc::default() }
    }

    /// `/open/{organisation}/{mesh}`, and every path that the control plane itself does not have.
    pub fn add_to(self, routes: Router) -> Router {
        routes.merge(Router::new().route("/open/{organisation}/{mesh}", get(open))).fallback_service(any(show).with_state(self))
    }

    fn of(&self, mesh: GroupName) -> Router {
        let mut pages = self.pages.lock();
        if pages.len() >= PAGES_MAX && !pages.contains_key(&mesh) {
            pages.clear();
        }
        let has_tls = self.app.has_tls;
        let api = || Router::new().route("/api/v1/{*path}", any(relay)).with_state((self.app.clone(), mesh.clone()));
        pages.entry(mesh.clone()).or_insert_with(|| spalla_ui::router(api(), has_tls)).clone()
    }
}

async fn show(State(pages): State<MeshPages>, mut request: Request) -> Response {
    match choose(&mut request) {
        // Pictures, which the browser loads itself.
        Ok(Choice::Mesh(mesh)) if request.uri().path().starts_with("/api/v1/") => {
            relay(State((pages.app, mesh)), request).await.into_response()
        }
        Ok(Choice::Mesh(mesh)) => {
            let headers = request.headers().clone();
            let Ok(response) = pages.of(mesh.clone()).oneshot(request).await;
            keep(&mesh, &headers, response)
        }
        Ok(Choice::Address(address)) => Redirect::temporary(&address).into_response(),
        Err(error) => error.into_response(),
    }
}

/// The API of the mesh, for its pages. They also learn that they are shown by a control plane.
async fn relay(State((app, mesh)): State<(App, GroupName)>, request: Request) -> Result<Response, Response> {
    let is_whoami = request.uri().path() == WhoAmI::DECLARATION.path;
    let (mut parts, body) = request.into_parts();
    let session = Session::from_request_parts(&mut parts, &app).await.map_err(IntoResponse::into_response)?;
    let name = account::parts(&session.operator.name).1.to_owned();
    let is_administrator = session.operator.has_role(Role::Administrator, &mesh.organisation);
    let call = Call::from_request(Request::from_parts(parts, body), &app).await?;
    let response = call.send(&app, &mesh, session).await.map_err(IntoResponse::into_response)?;
    if !is_whoami || !response.status().is_success() {
        return Ok(response);
    }
    let mut caller = Data::<Caller>::read(response).await.map_err(IntoResponse::into_response)?.data;
    // The pages must not offer what the control plane refuses to pass on.
    caller.permissions.retain(|verb| is_administrator || RESPONDER_VERBS.contains(verb));
    let control_plane = format!("{}/{}", mesh.organisation, mesh.mesh);
    Ok(Json(Data { data: RemoteCaller { caller: Caller { name: Some(name), ..caller }, control_plane, is_responder: !is_administrator } })
        .into_response())
}

#[derive(Serialize)]
struct RemoteCaller {
    #[serde(flatten)]
    caller: Caller,
    /// `organisation/mesh`
    control_plane: String,
    is_responder: bool,
}

impl From<RequestError> for ApiError {
    fn from(error: RequestError) -> Self {
        let code = match error {
            RequestError::Unreachable => ErrorCode::Unreachable,
            RequestError::UnknownOutcome | RequestError::SlowRead => ErrorCode::UnknownOutcome,
            RequestError::Busy => ErrorCode::Busy,
            RequestError::Store(_) => ErrorCode::Internal,
        };
        Self::new(code, error.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_go_to_the_building_that_they_are_about() {
        let site = |path: &str, query: &str| site_of(path, query);
        assert_eq!(site("/instances", "site=hq").as_deref(), Some("hq"));
        assert_eq!(site("/passages", "door=hq%2Ffront").as_deref(), Some("hq"));
        assert_eq!(site("/muster/hq", "").as_deref(), Some("hq"));
        assert_eq!(site("/devices/hq/door-1/rotate", "").as_deref(), Some("hq"));
        for (path, query) in [("/devices", ""), ("/devices/watch", ""), ("/instances/7", "site="), ("/visits", "site=a/b"), ("", "")] {
            assert_eq!(site(path, query), None, "{path}");
        }
    }
}
