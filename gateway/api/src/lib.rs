//! The contract of the HTTP API: each endpoint with its types and its permission, and the client. Knows neither server nor state.

mod client;
pub mod content;
mod endpoint;
mod envelope;
mod error;
pub mod letters;
pub mod lists;
pub mod openapi;
pub mod operation;
mod permission;
pub mod phone;
pub mod stored_sentences;
mod time;

pub mod access;
pub mod devices;
pub mod find;
pub mod flows;
pub mod mesh;
pub mod people;
pub mod records;
pub mod registers;
pub mod releases;
pub mod resources;
pub mod systems;

pub use client::{Client, NoResponse, OptionalPart};
pub use endpoint::{Declaration, Endpoint, Outgoing, segment};
pub use envelope::{Data, PAGE_LEN_MAX, Page, PageQuery, Read};
pub use error::{ApiError, ErrorBody, RefusedResource};
pub use permission::{Access, FromCloud, RESPONDER_VERBS, Scope};
pub use spalla_shared::error_code::ErrorCode;
pub use spalla_shared::{names, search_text};
pub use time::Time;

/// Lists in the search parameter `terms` of the API, and texts in each. Every text is compared with every record.
pub const TERMS_MAX: usize = 8;
pub const TEXTS_MAX: usize = 50;
/// Largest request body, bytes.
pub const BODY_SIZE_MAX: usize = 4 * 1024 * 1024;
/// Largest picture of a floor, bytes.
pub const PICTURE_SIZE_MAX: usize = 16 * 1024 * 1024;
/// Largest body of an `apply` or a rollout: the largest YAML file, also as a text in JSON.
pub const DOCUMENTS_BODY_SIZE_MAX: usize = spalla_shared::flow::document::FILE_LEN_MAX / 2 * 3;

/// All endpoints of a gateway. SCIM is a standard of its own, and not among them.
pub fn gateway_endpoints() -> impl Iterator<Item = &'static Declaration> + Clone {
    const FIND_ENDPOINTS: &[&[&Declaration]] = &[find::ENDPOINTS];
    let subjects = [
        access::ENDPOINTS,
        devices::ENDPOINTS,
        FIND_ENDPOINTS,
        flows::ENDPOINTS,
        mesh::ENDPOINTS,
        people::ENDPOINTS,
        records::ENDPOINTS,
        registers::ENDPOINTS,
        resources::ENDPOINTS,
        systems::ENDPOINTS,
    ];
    subjects.into_iter().flatten().copied().flatten().copied()
}

/// What a request to a gateway needs if it arrives through a control plane. `target`: path and query below `/api/v1`.
pub fn from_cloud(method: &axum::http::Method, target: &str) -> FromCloud {
    let (endpoint, path) = find_target(method, target);
    // The other actions change what an instance does, or what it knows.
    let is_routine = ["/cancel", "/suspend", "/resume", "/retry"].iter().any(|action| path.ends_with(action));
    match endpoint {
        Some(endpoint) if endpoint.path != flows::instances::OperateInstance::DECLARATION.path || is_routine => endpoint.from_cloud,
        _ => FromCloud::Signed,
    }
}

/// Whether a control plane passes on this request of a responder. The gateway limits it to [`RESPONDER_VERBS`] as well.
pub fn is_for_responders(method: &axum::http::Method, target: &str) -> bool {
    if !method.is_safe() {
        return from_cloud(method, target) == FromCloud::Response;
    }
    find_target(&axum::http::Method::GET, target).0.is_some_and(|endpoint| match endpoint.access {
        Access::Needs(verb, _) => RESPONDER_VERBS.contains(&verb),
        Access::NeedsEither(verb, other, _) => RESPONDER_VERBS.contains(&verb) || RESPONDER_VERBS.contains(&other),
        Access::LoggedIn | Access::Handler | Access::Public => true,
    })
}

/// The endpoint of a path and query below `/api/v1`, and its whole path.
fn find_target(method: &axum::http::Method, target: &str) -> (Option<&'static Declaration>, String) {
    let path = format!("/api/v1{}", target.split(['?', '#']).next().unwrap_or_default());
    (Declaration::find(gateway_endpoints(), method, &path), path)
}
