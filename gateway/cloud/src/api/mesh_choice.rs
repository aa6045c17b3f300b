//! Which mesh a request of a page is for. Two meshes can both have a door `hq/front`, and all tabs share their cookies. So the address of
//! each page names its mesh, and its links, forms and scripts inherit that through `Referer`.

use crate::GroupName;
use axum::extract::{Path, Query, Request};
use axum::http::{HeaderMap, HeaderValue, Uri, header};
use axum::response::{AppendHeaders, IntoResponse, Redirect, Response};
use serde::Deserialize;
use spalla_api::{ApiError, ErrorCode, segment};
use spalla_service::cookies::cookie;

/// In a query: `remote=acme/campus`.
const PARAMETER: &str = "remote=";
/// The mesh that was opened last, for addresses that people type.
const LAST_COOKIE: &str = "spalla_mesh";
/// The browser has opened more than one, so the last one would be a guess.
const SEVERAL_COOKIE: &str = "spalla_meshes";

#[derive(Deserialize)]
pub(super) struct OpenQuery {
    #[serde(default)]
    site: String,
}

pub(super) enum Choice {
    Mesh(GroupName),
    /// The browser must repeat the request with this address.
    Address(String),
}

pub(super) async fn open(
    Path((organisation, mesh)): Path<(String, String)>,
    Query(OpenQuery { site }): Query<OpenQuery>,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let mesh = parse_mesh(&organisation, &mesh)?;
    let page = Redirect::to(&with_mesh(&format!("/doors?site={}", segment(&site)), &mesh));
    Ok(remember(&mesh, &headers, page.into_response()))
}

/// Removes the parameter from the address and from `Referer`, since the pages of a gateway do not know it.
pub(super) fn choose(request: &mut Request) -> Result<Choice, ApiError> {
    let of_address = take(request.uri_mut());
    let of_page = take_from_referer(request.headers_mut());
    let (headers, is_in_address) = (request.headers(), of_address.is_some());
    let mesh = match named_or_only(of_address.or(of_page), headers) {
        Err(_) if request.method().is_safe() && is_navigation(headers) => return Ok(Choice::Address("/fleet?done=mesh-not-named".into())),
        mesh => mesh?,
    };
    if is_in_address || !is_navigation(headers) {
        return Ok(Choice::Mesh(mesh));
    }
    // With two slashes, the path would name a host.
    let address = request.uri().path_and_query().map_or("", |address| address.as_str()).trim_start_matches(['/', '\\']);
    Ok(Choice::Address(with_mesh(&format!("/{address}"), &mesh)))
}

fn named_or_only(named: Option<String>, headers: &HeaderMap) -> Result<GroupName, ApiError> {
    if named.is_none() && cookie(headers, SEVERAL_COOKIE).is_some() {
        let message =
            "the request does not name its mesh, so nothing was done; open the building again, and let the browser send `Referer`";
        return Err(ApiError::new(ErrorCode::Conflict, message));
    }
    let name = named.or_else(|| cookie(headers, LAST_COOKIE));
    let mesh = name.as_deref().and_then(|name| name.split_once('/')).and_then(|(organisation, mesh)| parse_mesh(organisation, mesh).ok());
    mesh.ok_or_else(|| ApiError::not_found("there is no such page"))
}

/// Keeps the browser at the mesh after the response of one of its pages. A redirect must name it: after a bookmark or the login, there is
/// no `Referer` that does.
pub(super) fn keep(mesh: &GroupName, request: &HeaderMap, mut response: Response) -> Response {
    if let Some(location) = response.headers_mut().get_mut(header::LOCATION)
        && let Some(address) = location.to_str().ok().filter(|address| address.starts_with('/'))
        && let Ok(named) = HeaderValue::try_from(redirect_with_mesh(address, mesh))
    {
        *location = named;
    }
    if is_navigation(request) { remember(mesh, request, response) } else { response }
}

fn remember(mesh: &GroupName, request: &HeaderMap, response: Response) -> Response {
    let name = name_of(mesh);
    let mut cookies = vec![format!("{LAST_COOKIE}={name}")];
    cookies.extend(cookie(request, LAST_COOKIE).is_some_and(|last| last != name).then(|| format!("{SEVERAL_COOKIE}=several")));
    let cookies = cookies.into_iter().map(|cookie| (header::SET_COOKIE, format!("{cookie}; Path=/; HttpOnly; SameSite=Lax")));
    (AppendHeaders(cookies), response).into_response()
}

fn redirect_with_mesh(address: &str, mesh: &GroupName) -> String {
    let of_login = address.strip_prefix("/login?").unwrap_or_default();
    match form_urlencoded::parse(of_login.as_bytes()).find(|(name, _)| name == "next") {
        Some((_, next)) => format!("/login?next={}", segment(&with_mesh(&next, mesh))),
        None => with_mesh(address, mesh),
    }
}

fn with_mesh(address: &str, mesh: &GroupName) -> String {
    let (start, fragment) = address.split_at(address.find('#').unwrap_or(address.len()));
    let separator = if start.contains('?') { '&' } else { '?' };
    format!("{start}{separator}{PARAMETER}{}{fragment}", name_of(mesh))
}

pub(super) fn parse_mesh(organisation: &str, mesh: &str) -> Result<GroupName, ApiError> {
    let mesh = GroupName::parse(organisation, mesh).filter(|mesh| mesh.site.is_none());
    mesh.ok_or_else(|| ApiError::not_found("there is no such mesh"))
}

fn name_of(mesh: &GroupName) -> String {
    format!("{}/{}", mesh.organisation, mesh.mesh)
}

/// The Fetch standard asks for this type in requests for documents. `Sec-Fetch-Mode` is sent only with TLS.
fn is_navigation(headers: &HeaderMap) -> bool {
    headers.get(header::ACCEPT).and_then(|types| types.to_str().ok()).is_some_and(|types| types.contains("application/xhtml+xml"))
}

fn take_from_referer(headers: &mut HeaderMap) -> Option<String> {
    let mut address: Uri = headers.get(header::REFERER)?.to_str().ok()?.parse().ok()?;
    let name = take(&mut address)?;
    headers.insert(header::REFERER, HeaderValue::try_from(address.to_string()).ok()?);
    Some(name)
}

fn take(address: &mut Uri) -> Option<String> {
    let text = address.to_string();
    let (start, query) = text.split_once('?')?;
    let (own, others): (Vec<&str>, Vec<&str>) = query.split('&').partition(|pair| pair.starts_with(PARAMETER));
    let (_, name) = form_urlencoded::parse(own.first()?.as_bytes()).next()?;
    let separator = if others.is_empty() { "" } else { "?" };
    *address = format!("{start}{separator}{}", others.join("&")).parse().ok()?;
    Some(name.into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bookmark_keeps_its_mesh_through_every_redirect_and_counts_as_opened() {
        let request =
            Request::builder().header("accept", "application/xhtml+xml").header("cookie", "spalla_mesh=b/campus").body(()).unwrap();
        for (location, expected) in [
            ("/muster/hq", "/muster/hq?remote=a/campus"),
            ("/visits/7?done=saved#print", "/visits/7?done=saved&remote=a/campus#print"),
            ("/login?next=%2Fdoors%3Fsite%3Dhq", "/login?next=%2Fdoors%3Fsite%3Dhq%26remote%3Da%2Fcampus"),
            ("https://example.com/", "https://example.com/"),
        ] {
            let response = keep(&parse_mesh("a", "campus").unwrap(), request.headers(), Redirect::to(location).into_response());
            assert_eq!(response.headers()["location"], expected);
            assert!(response.headers().get_all("set-cookie").iter().any(|cookie| cookie.to_str().unwrap().starts_with(SEVERAL_COOKIE)));
        }
    }

    #[test]
    fn a_page_keeps_its_mesh_after_another_tab_has_opened_a_second_one() {
        let (one, two) = ("spalla_mesh=b/campus", "spalla_mesh=b/campus; spalla_meshes=several");
        let (page, other, document) = ("http://c/doors?site=hq&remote=a/campus", "http://c/fleet", "text/html,application/xhtml+xml");
        for (method, address, referer, accept, cookies, expected) in [
            ("GET", "/doors?remote=a%2Fcampus&site=hq", other, document, two, "a at /doors?site=hq"),
            ("GET", "/doors?remote=c/campus", page, document, "", "c at /doors"),
            ("GET", "/doors?site=hq", page, "text/html", two, "a at /doors?site=hq"),
            ("POST", "/doors/hq/front", page, "text/html", two, "a at /doors/hq/front"),
            ("POST", "/doors/hq/front", page, document, two, "/doors/hq/front?remote=a/campus"),
            ("GET", "/visits?day=1", page, document, two, "/visits?day=1&remote=a/campus"),
            ("GET", "//elsewhere", other, document, one, "/elsewhere?remote=b/campus"),
            ("GET", "/doors", other, document, two, "/fleet?done=mesh-not-named"),
            ("GET", "/doors", other, "text/html", two, "409"),
            ("POST", "/doors/hq/front", other, document, two, "409"),
            ("POST", "/doors/hq/front", other, "*/*", one, "b at /doors/hq/front"),
            ("POST", "/doors/hq/front?remote=a", other, document, one, "404"),
            ("GET", "/doors?remote=a", other, document, one, "/fleet?done=mesh-not-named"),
            ("GET", "/doors", other, "*/*", "", "404"),
        ] {
            let request = Request::builder().method(method).uri(address).header("referer", referer).header("accept", accept);
            let mut request = request.header("cookie", cookies).body(axum::body::Body::empty()).unwrap();
            let chosen = match choose(&mut request) {
                Ok(Choice::Mesh(mesh)) => format!("{} at {}", mesh.organisation, request.uri()),
                Ok(Choice::Address(address)) => address,
                Err(error) => error.code.status().to_string(),
            };
            assert_eq!(chosen, expected, "{method} {address} from {referer}");
            assert!(!request.headers()["referer"].to_str().unwrap().contains(PARAMETER));
        }
    }
}
