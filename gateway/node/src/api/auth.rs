//! Authenticates each request, and checks that its sender may do what the declaration of its endpoint asks for.

use super::App;
use crate::auth::Principal;
use axum::extract::{FromRequestParts, MatchedPath, Request, State};
use axum::http::Method;
use axum::http::request::Parts;
use axum::http::{HeaderMap, header};
use axum::middleware::Next;
use axum::response::Response;
use percent_encoding::percent_decode_str;
use spalla_api::flows::instance_start::StartInstance;
use spalla_api::people::sessions::LogOut;
use spalla_api::{Access, Endpoint, OptionalPart, Scope};
use spalla_api::{ApiError, ErrorCode};
use spalla_engine::ClientAuditAction;
use spalla_engine::core::permission::Place;
use spalla_engine::doors::blocks;
use spalla_shared::id::{GroupId, PersonId, SiteId};
use spalla_shared::verb::Verb;

/// Adds the [`Principal`] to the request, or rejects it with 401 or 403.
pub async fn authorize(State(app): State<App>, mut request: Request, next: Next) -> Result<Response, ApiError> {
    let path = request.extensions().get::<MatchedPath>().map(|path| path.as_str().to_owned()).unwrap_or_default();
    let access = access(request.method(), &path);
    if access == Access::Public {
        return Ok(next.run(request).await);
    }
    // Set by `cloud_requests`, never by a request from the network.
    let mut principal: Principal = match request.extensions_mut().remove() {
        Some(principal) => principal,
        None => {
            let token = token(&request)?;
            app.authenticator.authenticate(&token).await.map_err(|reason| unauthorized(&reason))?
        }
    };
    principal.records_refusals = !request.method().is_safe() || request.extensions().get::<OptionalPart>().is_none();
    if !is_for_tablets(access, request.method(), &path) && principal.is_tablet(&app.group.state().read()) {
        principal.require(&app, Verb::View, &Place::Anywhere)?;
    }
    if !request.method().is_safe() && path != LogOut::DECLARATION.path && is_blocked(&app, &principal) {
        return Err(ApiError::new(ErrorCode::Forbidden, "your access is blocked, so you cannot change anything; ask an operator"));
    }
    let uri = request.uri().clone();
    let place = |scope| place(scope, &path, uri.path());
    match access {
        Access::Needs(verb, scope) => principal.require(&app, verb, &place(scope))?,
        Access::NeedsEither(verb, other, scope) => {
            let has_other = principal.decide(&app.group.state().read(), other, &place(scope)).is_ok();
            if !has_other {
                principal.require(&app, verb, &place(scope))?;
            }
        }
        Access::LoggedIn | Access::Handler | Access::Public => {}
    }
    request.extensions_mut().insert(principal);
    Ok(next.run(request).await)
}

/// `route`: the matched path with its parameters. What no endpoint declares is for operators only.
fn access(method: &Method, route: &str) -> Access {
    if route.starts_with("/scim/v2/") {
        return Access::Needs(Verb::People, Scope::Mesh);
    }
    let method = if method == Method::HEAD { &Method::GET } else { method };
    let mut of_route = spalla_api::gateway_endpoints().filter(|endpoint| endpoint.path == route).peekable();
    // The router then answers that the method is not allowed.
    let is_public = of_route.peek().is_some() && of_route.clone().all(|endpoint| endpoint.access == Access::Public);
    let undeclared = if is_public { Access::Public } else { Access::Needs(Verb::Mesh, Scope::Mesh) };
    of_route.find(|endpoint| endpoint.method == method).map_or(undeclared, |endpoint| endpoint.access)
}

/// Anybody who walks up to a tablet has its login. It checks visitors in, and starts the flows that name it.
fn is_for_tablets(access: Access, method: &Method, route: &str) -> bool {
    let start = StartInstance::DECLARATION;
    matches!(access, Access::LoggedIn | Access::Needs(Verb::Kiosk, _) | Access::NeedsEither(Verb::Kiosk, ..))
        || start.path == route && start.method == method
}

/// Whether this building has a block of the person, or of the owner of the token. Operators are exempt: a guard must not lock them out.
fn is_blocked(app: &App, principal: &Principal) -> bool {
    let Some(person) = principal.person_or_owner() else { return false };
    let own_site = app.local_group(&GroupId::of_site(&app.config.site)).ok();
    let has_block = own_site.iter().chain([&app.group]).any(|group| blocks::find(&group.state().read(), Some(person), None).is_some());
    has_block && principal.decide(&app.group.state().read(), Verb::People, &Place::Everywhere).is_err()
}

fn place(scope: Scope, route: &str, path: &str) -> Place {
    match scope {
        Scope::Any => Place::Anywhere,
        Scope::Mesh => Place::Everywhere,
        Scope::Site => {
            let site = route.split('/').zip(path.split('/')).find(|(parameter, _)| *parameter == "{site}");
            site.map_or(Place::Everywhere, |(_, site)| Place::Site(SiteId::new(percent_decode_str(site).decode_utf8_lossy())))
        }
    }
}

/// The secret with which the sender logs in.
fn token(request: &Request) -> Result<String, ApiError> {
    // Pages load pictures and streams with the session cookie of the browser. It is not enough to change anything: a foreign page could
    // make a browser send it.
    let session = if request.method().is_safe() {
        spalla_service::cookies::cookie(request.headers(), spalla_service::cookies::SESSION_COOKIE)
    } else {
        None
    };
    let token = bearer_token(request.headers()).map(str::to_owned).or(session);
    token.ok_or_else(|| unauthorized("not logged in; use `spalla login`, or send `Authorization: Bearer TOKEN`"))
}

impl Principal {
    /// Rejects the request with 403, and records it in the audit trail, if the permission is missing.
    pub fn require(&self, app: &App, verb: Verb, place: &Place) -> Result<(), ApiError> {
        self.require_in(app, &app.group.state().read(), verb, place)
    }

    /// As [`Self::require`], for callers that have read the state of the mesh group.
    pub fn require_in(&self, app: &App, state: &spalla_engine::State, verb: Verb, place: &Place) -> Result<(), ApiError> {
        self.decide(state, verb, place).map(drop).map_err(|reason| {
            if self.records_refusals {
                app.denials.record(self.actor.clone(), ClientAuditAction::RequestDenied, &format!("{verb} {place}"));
            }
            ApiError { is_missing_role: self.person().is_some(), ..ApiError::new(ErrorCode::Forbidden, reason) }
        })
    }

    /// Whether the declaration of an endpoint admits the caller, for a handler that includes the answer of another. Records no refusal.
    pub fn may_call<E: Endpoint>(&self, app: &App) -> bool {
        let state = app.group.state().read();
        // Without a path, a permission for one site is needed for all.
        let has = |verb: Verb, scope: Scope| self.decide(&state, verb, &place(scope, "", "")).is_ok();
        match E::DECLARATION.access {
            Access::Needs(verb, scope) => has(verb, scope),
            Access::NeedsEither(verb, other, scope) => has(verb, scope) || has(other, scope),
            Access::LoggedIn | Access::Handler | Access::Public => true,
        }
    }

    /// For something that only people do, such as votes.
    pub fn require_person(&self) -> Result<&PersonId, ApiError> {
        let message = || format!("{} is not a person; log in with `spalla login`", self.actor);
        self.person().ok_or_else(|| ApiError::new(ErrorCode::Forbidden, message()))
    }
}

impl<S: Sync> FromRequestParts<S> for Principal {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, ApiError> {
        parts.extensions.get::<Self>().cloned().ok_or_else(|| ApiError::internal("the request was not authenticated"))
    }
}

/// The token of the `Authorization: Bearer` header.
pub fn bearer_token(headers: &HeaderMap) -> Option<&str> {
    headers.get(header::AUTHORIZATION)?.to_str().ok()?.strip_prefix("Bearer ").map(str::trim)
}

pub fn unauthorized(message: &str) -> ApiError {
    ApiError::new(ErrorCode::Unauthorized, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_site_in_the_path_is_the_place_of_the_request() {
        let place = place(Scope::Site, "/api/v1/devices/{site}/{name}/{action}", "/api/v1/devices/hq/door-1/rotate");
        assert_eq!(place, Place::Site(SiteId::new("hq")));
        assert_eq!(super::place(Scope::Site, "/api/v1/sites/{site}", "/api/v1/sites/k%C3%B6ln"), Place::Site(SiteId::new("köln")));
    }

    #[test]
    fn what_is_not_declared_is_for_operators() {
        for (method, route) in [(Method::GET, "/api/v1/new"), (Method::PUT, "/api/v1/areas"), (Method::POST, "/api/v1/organisation/logo")] {
            assert_eq!(access(&method, route), Access::Needs(Verb::Mesh, Scope::Mesh), "{method} {route}");
        }
    }
}
