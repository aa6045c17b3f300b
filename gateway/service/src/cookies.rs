//! The cookies of the pages.

use axum::http::{HeaderMap, header};
use cookie::Cookie;

pub const SESSION_COOKIE: &str = "spalla_session";
pub const LANGUAGE_COOKIE: &str = "spalla_language";
/// The time zone of the browser, set by `live-page` on the pages of the control plane.
pub const ZONE_COOKIE: &str = "spalla_zone";

/// The value of a cookie in the request.
pub fn cookie(headers: &HeaderMap, name: &str) -> Option<String> {
    let texts = headers.get_all(header::COOKIE).iter().filter_map(|value| value.to_str().ok());
    texts.flat_map(Cookie::split_parse).flatten().find(|cookie| cookie.name() == name).map(|cookie| cookie.value().to_owned())
}
