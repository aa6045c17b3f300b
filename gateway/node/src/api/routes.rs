//! What each route needs: one table, so that no route is without a decision. A route that is missing here is rejected for everybody but
//! operators.

use axum::http::Method;
use spalla_engine::people::permission::Place;
use spalla_shared::id::SiteId;
use spalla_shared::verb::Verb;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// The permission and where it is needed.
    Needs(Verb, Scope),
    /// One of two permissions.
    NeedsEither(Verb, Verb, Scope),
    /// Everybody who is logged in.
    LoggedIn,
    /// It depends on the content of the request, so the handler decides.
    Handler,
}

/// Where a route acts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// The site in the path, `{site}`.
    Site,
    /// The whole mesh.
    Mesh,
    /// Any site.
    Any,
}

impl Scope {
    /// `matched` is the route with its parameters, `path` the path of the request.
    pub fn place(self, matched: &str, path: &str) -> Place {
        match self {
            Self::Any => Place::Anywhere,
            Self::Mesh => Place::Everywhere,
            Self::Site => {
                // The path of a nested route lacks the prefix.
                let relative = |path: &'_ str| path.strip_prefix(PREFIX).unwrap_or(path).to_owned();
                let (matched, path) = (relative(matched), relative(path));
                let site = matched.split('/').zip(path.split('/')).find(|(parameter, _)| *parameter == "{site}");
                site.map_or(Place::Everywhere, |(_, site)| Place::Site(SiteId::new(site)))
            }
        }
    }
}

use Access::{Handler, LoggedIn, Needs, NeedsEither};

const PREFIX: &str = "/api/v1";

/// Routes below [`PREFIX`].
pub const ROUTES: &[(Method, &str, Access)] = &[
    (Method::GET, "/status", Needs(Verb::View, Scope::Any)),
    (Method::GET, "/whoami", LoggedIn),
    (Method::POST, "/logout", LoggedIn),
    (Method::POST, "/password", LoggedIn),
    // Only people, and only for themselves.
    (Method::GET, "/machine-logins/{code}", LoggedIn),
    (Method::POST, "/machine-logins/{code}", LoggedIn),
    (Method::GET, "/passkeys", LoggedIn),
    (Method::POST, "/passkeys", LoggedIn),
    (Method::POST, "/passkeys/options", LoggedIn),
    (Method::DELETE, "/passkeys/{id}", LoggedIn),
    (Method::GET, "/permissions", LoggedIn),
    (Method::GET, "/roles", LoggedIn),
    // Whoever starts flows must find the people and the flows.
    (Method::GET, "/people", NeedsEither(Verb::View, Verb::Start, Scope::Any)),
    // Also needs `export`.
    (Method::GET, "/people/{person}/data", Needs(Verb::People, Scope::Mesh)),
    (Method::POST, "/people/{person}/erase", Needs(Verb::People, Scope::Mesh)),
    (Method::POST, "/people/{person}/login-code", Needs(Verb::People, Scope::Mesh)),
    (Method::POST, "/people/{person}/login-mail", Needs(Verb::People, Scope::Mesh)),
    (Method::POST, "/people/{person}/remove-login", Needs(Verb::People, Scope::Mesh)),
    (Method::POST, "/people/{person}/end-sessions", Needs(Verb::People, Scope::Mesh)),
    (Method::GET, "/tokens", Needs(Verb::People, Scope::Mesh)),
    (Method::POST, "/tokens", Needs(Verb::People, Scope::Mesh)),
    (Method::DELETE, "/tokens/{name}", Needs(Verb::People, Scope::Mesh)),
    (Method::POST, "/apply", Handler),
    (Method::GET, "/resources", Needs(Verb::View, Scope::Any)),
    (Method::GET, "/resources/{kind}/{name}", Needs(Verb::View, Scope::Any)),
    // The same permission as for declaring the resource.
    (Method::DELETE, "/resources/{kind}/{name}", Handler),
    (Method::GET, "/flows", NeedsEither(Verb::View, Verb::Start, Scope::Any)),
    (Method::POST, "/flows/check", Needs(Verb::View, Scope::Any)),
    (Method::POST, "/flows/test", Needs(Verb::Flows, Scope::Any)),
    (Method::GET, "/library", Needs(Verb::View, Scope::Any)),
    (Method::GET, "/library/{name}", Needs(Verb::View, Scope::Any)),
    // The same permission as for declaring the item.
    (Method::POST, "/library/{name}/deploy", Handler),
    // `view` and `flows`, at the building of the request.
    (Method::GET, "/flows/{namespace}/{name}/settings", Handler),
    (Method::POST, "/flows/{namespace}/{name}/settings", Handler),
    (Method::DELETE, "/flows/{namespace}/{name}/{version}", Needs(Verb::Flows, Scope::Mesh)),
    (Method::GET, "/flows/{namespace}/{name}/{version}/diagram", Needs(Verb::View, Scope::Any)),
    (Method::POST, "/flows/{namespace}/{name}/{version}/{action}", Needs(Verb::Flows, Scope::Mesh)),
    (Method::GET, "/instances", Needs(Verb::View, Scope::Any)),
    (Method::POST, "/instances", Handler),
    (Method::GET, "/instances/{id}", Needs(Verb::View, Scope::Any)),
    (Method::GET, "/instances/{id}/diagram", Needs(Verb::View, Scope::Any)),
    (Method::GET, "/instances/{id}/timeline", Needs(Verb::View, Scope::Any)),
    (Method::GET, "/instances/{id}/trace", NeedsEither(Verb::Start, Verb::Flows, Scope::Any)),
    (Method::GET, "/instances/{id}/trace/stream", NeedsEither(Verb::Start, Verb::Flows, Scope::Any)),
    (Method::POST, "/instances/{id}/{action}", Handler),
    (Method::GET, "/work-items", LoggedIn),
    (Method::GET, "/work-items/{id}", LoggedIn),
    (Method::POST, "/work-items/{id}/complete", Needs(Verb::Approve, Scope::Any)),
    // Reports only what the caller may view.
    (Method::GET, "/changes", LoggedIn),
    // Hosts see and change their own visits. The handlers check the building of each visit.
    (Method::GET, "/visits", NeedsEither(Verb::View, Verb::Invite, Scope::Any)),
    (Method::POST, "/visits", NeedsEither(Verb::Invite, Verb::Start, Scope::Any)),
    (Method::GET, "/visits/buildings", NeedsEither(Verb::Invite, Verb::Start, Scope::Any)),
    (Method::GET, "/visits/export", NeedsEither(Verb::Export, Verb::Passes, Scope::Any)),
    (Method::GET, "/visits/{id}", NeedsEither(Verb::View, Verb::Invite, Scope::Any)),
    (Method::POST, "/visits/{id}/change", NeedsEither(Verb::Start, Verb::Invite, Scope::Any)),
    (Method::POST, "/visits/{id}/cancel", NeedsEither(Verb::Start, Verb::Invite, Scope::Any)),
    (Method::POST, "/visits/{id}/remind", NeedsEither(Verb::Start, Verb::Invite, Scope::Any)),
    (Method::POST, "/visits/{id}/check-out", NeedsEither(Verb::Start, Verb::Invite, Scope::Any)),
    (Method::POST, "/visits/{id}/open-early", NeedsEither(Verb::Start, Verb::Invite, Scope::Any)),
    (Method::POST, "/visits/{id}/check-in", Needs(Verb::Start, Scope::Any)),
    (Method::POST, "/visits/{id}/id-check", Needs(Verb::Start, Scope::Any)),
    (Method::POST, "/visits/{id}/signature", Needs(Verb::Start, Scope::Any)),
    (Method::POST, "/visits/{id}/pass", NeedsEither(Verb::Passes, Verb::Open, Scope::Any)),
    (Method::GET, "/kiosk", NeedsEither(Verb::Kiosk, Verb::Start, Scope::Any)),
    (Method::POST, "/kiosk/check-in", NeedsEither(Verb::Kiosk, Verb::Start, Scope::Any)),
    (Method::POST, "/kiosk/register", NeedsEither(Verb::Kiosk, Verb::Start, Scope::Any)),
    (Method::POST, "/kiosk/check-out", NeedsEither(Verb::Kiosk, Verb::Start, Scope::Any)),
    // One list serves all buildings.
    (Method::GET, "/watch-list", Needs(Verb::Watchlist, Scope::Any)),
    (Method::POST, "/watch-list", Needs(Verb::Watchlist, Scope::Any)),
    (Method::DELETE, "/watch-list/{id}", Needs(Verb::Watchlist, Scope::Mesh)),
    (Method::POST, "/visits/{id}/left", Handler),
    // For oneself; for others it needs more.
    (Method::POST, "/work-items/{id}/link", LoggedIn),
    (Method::GET, "/devices", Needs(Verb::View, Scope::Any)),
    (Method::POST, "/devices", Handler),
    (Method::GET, "/devices/watch", Needs(Verb::Devices, Scope::Any)),
    (Method::GET, "/devices/proposals", Needs(Verb::Devices, Scope::Any)),
    (Method::POST, "/devices/proposals/{site}/{name}/admit", Needs(Verb::Devices, Scope::Site)),
    (Method::GET, "/devices/{site}/{name}", Needs(Verb::View, Scope::Site)),
    (Method::GET, "/devices/{site}/{name}/check", Needs(Verb::View, Scope::Site)),
    (Method::POST, "/devices/{site}/{name}/check", Needs(Verb::Devices, Scope::Site)),
    // For the people who decide whether a door is opened.
    (Method::GET, "/devices/{site}/{name}/still", Needs(Verb::Open, Scope::Site)),
    (Method::GET, "/organisation", Needs(Verb::View, Scope::Any)),
    (Method::POST, "/organisation", Needs(Verb::Mesh, Scope::Mesh)),
    (Method::PUT, "/organisation/logo", Needs(Verb::Mesh, Scope::Mesh)),
    (Method::DELETE, "/organisation/logo", Needs(Verb::Mesh, Scope::Mesh)),
    // Whoever chooses the mail server can read the links with which people log in and approve.
    (Method::GET, "/mail", Needs(Verb::Mesh, Scope::Mesh)),
    (Method::PUT, "/mail", Needs(Verb::Mesh, Scope::Mesh)),
    (Method::DELETE, "/mail", Needs(Verb::Mesh, Scope::Mesh)),
    (Method::POST, "/mail/test", Needs(Verb::Mesh, Scope::Mesh)),
    (Method::GET, "/sites/{site}", Needs(Verb::View, Scope::Site)),
    (Method::POST, "/sites/{site}", Needs(Verb::Devices, Scope::Site)),
    (Method::GET, "/sites/{site}/floors", Needs(Verb::View, Scope::Site)),
    (Method::GET, "/sites/{site}/floors/{number}/picture", Needs(Verb::View, Scope::Site)),
    (Method::POST, "/devices/{site}/{name}/{action}", Needs(Verb::Devices, Scope::Site)),
    (Method::GET, "/clients", Needs(Verb::Connections, Scope::Mesh)),
    (Method::POST, "/clients", Needs(Verb::Connections, Scope::Mesh)),
    (Method::GET, "/clients/{name}", Needs(Verb::Connections, Scope::Mesh)),
    (Method::POST, "/clients/{name}/{action}", Needs(Verb::Connections, Scope::Mesh)),
    (Method::POST, "/credentials/rotate", Needs(Verb::Mesh, Scope::Mesh)),
    (Method::POST, "/credentials/check", Needs(Verb::View, Scope::Any)),
    // It depends on whether the credential is the pass of a visitor, and where.
    (Method::POST, "/credentials/{id}/token", Handler),
    (Method::GET, "/webhooks", Needs(Verb::Connections, Scope::Mesh)),
    (Method::GET, "/connections", Needs(Verb::Connections, Scope::Mesh)),
    (Method::GET, "/connections/{name}", Needs(Verb::Connections, Scope::Mesh)),
    (Method::POST, "/connections/{name}/check", Needs(Verb::Connections, Scope::Mesh)),
    (Method::POST, "/connections/{name}/feeds/{feed}/run", Needs(Verb::Connections, Scope::Mesh)),
    (Method::POST, "/connections/{name}/feeds/{feed}/confirm", Needs(Verb::People, Scope::Mesh)),
    (Method::GET, "/areas", Needs(Verb::View, Scope::Any)),
    (Method::GET, "/areas/{name}", Needs(Verb::View, Scope::Any)),
    (Method::POST, "/areas/{name}/forgive", Needs(Verb::Open, Scope::Any)),
    (Method::GET, "/pending-changes", Needs(Verb::View, Scope::Any)),
    (Method::GET, "/policies", Needs(Verb::View, Scope::Any)),
    (Method::GET, "/policies/{name}", Needs(Verb::View, Scope::Any)),
    (Method::POST, "/policies/test", Needs(Verb::Audit, Scope::Mesh)),
    (Method::GET, "/search", Needs(Verb::View, Scope::Any)),
    (Method::GET, "/muster/{site}", Needs(Verb::View, Scope::Site)),
    (Method::POST, "/muster/{site}/marks", Needs(Verb::Approve, Scope::Site)),
    (Method::POST, "/muster/{site}/finish", Needs(Verb::Approve, Scope::Site)),
    (Method::POST, "/listeners/reload", Needs(Verb::Mesh, Scope::Any)),
    (Method::GET, "/audit", Needs(Verb::Audit, Scope::Mesh)),
    // Also needs `audit`.
    (Method::GET, "/audit/export", Needs(Verb::Export, Scope::Mesh)),
    (Method::GET, "/audit/verify", Needs(Verb::Audit, Scope::Mesh)),
    (Method::GET, "/history", Needs(Verb::View, Scope::Mesh)),
    (Method::POST, "/history/prune", Needs(Verb::Mesh, Scope::Mesh)),
    // Also needs `audit`.
    (Method::POST, "/history/archived", Needs(Verb::Export, Scope::Mesh)),
    (Method::GET, "/mesh", Needs(Verb::View, Scope::Any)),
    (Method::GET, "/mesh/status", Needs(Verb::View, Scope::Any)),
    (Method::POST, "/mesh/invitations", Needs(Verb::Mesh, Scope::Mesh)),
    (Method::DELETE, "/mesh/members/{node}", Needs(Verb::Mesh, Scope::Mesh)),
    (Method::GET, "/mesh/certificates", Needs(Verb::View, Scope::Any)),
    (Method::POST, "/mesh/members/{node}/certificates", Needs(Verb::Mesh, Scope::Mesh)),
    (Method::POST, "/mesh/transfer", Needs(Verb::Mesh, Scope::Mesh)),
    (Method::POST, "/mesh/restart-turn", Needs(Verb::Mesh, Scope::Mesh)),
    (Method::POST, "/mesh/cloud-login", Needs(Verb::Mesh, Scope::Mesh)),
    (Method::POST, "/mesh/skip-entry", Needs(Verb::Mesh, Scope::Mesh)),
    (Method::GET, "/backup", Needs(Verb::Mesh, Scope::Mesh)),
    (Method::GET, "/state/digest", Needs(Verb::View, Scope::Any)),
];

/// `path` is the matched path with its parameters, with or without `/api/v1`.
pub fn access(method: &Method, path: &str) -> Access {
    // A standard of its own, which the description of the API does not contain.
    if path.starts_with("/scim/v2/") {
        return Needs(Verb::People, Scope::Mesh);
    }
    let path = path.strip_prefix(PREFIX).unwrap_or(path);
    let entry = ROUTES.iter().find(|(known, route, _)| known == method && *route == path);
    entry.map_or(Needs(Verb::Mesh, Scope::Mesh), |(.., access)| *access)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    /// Authenticated in another way, or public.
    const PUBLIC: &[&str] = &[
        "/api/v1/guests/{token}",
        "/api/v1/guests/{token}/signature",
        "/api/v1/organisation/brand",
        "/api/v1/links/{token}",
        "/api/v1/passes/{token}",
        "/api/v1/login",
        "/api/v1/login/passkey",
        "/api/v1/login/passkey/options",
        "/api/v1/login/single-sign-on",
        "/api/v1/login/single-sign-on/finish",
        "/api/v1/login/machine",
        "/api/v1/login/machine/session",
        "/api/v1/mesh/join",
        "/hooks/{name}",
        "/healthz",
        "/readyz",
        "/metrics",
        "/api/v1/openapi.json",
    ];

    #[test]
    fn a_site_in_the_path_is_the_place_of_the_request() {
        let matched = "/api/v1/devices/{site}/{name}/{action}";
        for path in ["/devices/hq/door-1/rotate", "/api/v1/devices/hq/door-1/rotate"] {
            assert_eq!(Scope::Site.place(matched, path), Place::Site(SiteId::new("hq")), "{path}");
        }
    }

    #[test]
    fn every_documented_route_has_an_entry_and_every_entry_a_route() {
        let document = serde_json::to_value(super::super::openapi::build()).unwrap();
        let mut documented = BTreeSet::new();
        for (path, operations) in document["paths"].as_object().unwrap() {
            for method in operations.as_object().unwrap().keys().filter(|key| ["get", "post", "put", "delete"].contains(&key.as_str())) {
                let is_public_read = method == "get" && path == "/api/v1/organisation/logo";
                if !PUBLIC.contains(&path.as_str()) && !is_public_read {
                    documented.insert((method.to_uppercase(), path.clone()));
                }
            }
        }
        let known: BTreeSet<_> = ROUTES.iter().map(|(method, path, _)| (method.to_string(), format!("/api/v1{path}"))).collect();
        assert_eq!(documented, known);
        assert_eq!(known.len(), ROUTES.len(), "a route has two entries");
    }
}
