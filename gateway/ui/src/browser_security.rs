//! Protects pages in the browser: only pages of this gateway can send forms to it, and a page loads and runs only files of this gateway.

use axum::extract::Request;
use axum::http::{HeaderMap, HeaderValue, StatusCode, Uri, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};

/// Pictures of flows bring their own styles and are documents of their own.
const CONTENT_POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; \
     manifest-src 'self'; worker-src 'self'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'";

pub async fn protect(request: Request, next: Next) -> Response {
    if !request.method().is_safe() && !is_same_origin(request.uri(), request.headers()) {
        let message = "This form was sent by a page of another address. Open the page again and repeat the action.";
        return (StatusCode::FORBIDDEN, message).into_response();
    }
    let mut response = next.run(request).await;
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_SECURITY_POLICY, HeaderValue::from_static(CONTENT_POLICY));
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.insert(header::REFERRER_POLICY, HeaderValue::from_static("same-origin"));
    headers.entry(header::CACHE_CONTROL).or_insert(HeaderValue::from_static("no-store"));
    response
}

/// Whether a form was sent by a page with the same scheme, host and port. Every browser since 2020 sends one of the two headers.
fn is_same_origin(uri: &Uri, headers: &HeaderMap) -> bool {
    if let Some(site) = headers.get("sec-fetch-site") {
        return site == "same-origin";
    }
    let text = |name| headers.get(name).and_then(|value: &HeaderValue| value.to_str().ok());
    let origin = text(header::ORIGIN).and_then(|origin| origin.split_once("://"));
    // HTTP/2 has the host in the address.
    let own = uri.authority().map(|authority| authority.as_str()).or(text(header::HOST));
    origin.is_some_and(|(_, host)| Some(host) == own)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_pages_of_this_gateway_can_send_forms() {
        let headers = |pairs: &[(&'static str, &'static str)]| -> HeaderMap {
            pairs.iter().map(|(name, value)| (name.parse().unwrap(), HeaderValue::from_static(value))).collect()
        };
        let page = Uri::from_static("/login");
        assert!(is_same_origin(&page, &headers(&[("sec-fetch-site", "same-origin")])));
        let http2 = Uri::from_static("https://hq.example.com/login");
        assert!(is_same_origin(&http2, &headers(&[("origin", "https://hq.example.com")])));
        assert!(is_same_origin(&page, &headers(&[("origin", "https://hq.example.com:7470"), ("host", "hq.example.com:7470")])));
        for foreign in [
            &[("sec-fetch-site", "cross-site"), ("origin", "http://hq"), ("host", "hq")][..],
            // Another port of the same machine, such as another gateway.
            &[("sec-fetch-site", "same-site")],
            &[("origin", "https://evil.example"), ("host", "hq.example.com")],
            &[("origin", "null"), ("host", "null")],
            &[],
        ] {
            assert!(!is_same_origin(&page, &headers(foreign)), "{foreign:?}");
        }
    }
}
