//! Starts the [span](spalla_consensus::span) of each HTTP request.

use axum::extract::{MatchedPath, Request};
use axum::middleware::Next;
use axum::response::Response;
use spalla_consensus::span::Span;

/// Monitoring and static files.
const UNTRACED_ROUTES: [&str; 5] = ["/healthz", "/readyz", "/readyz/doors", "/metrics", "/ui/{*path}"];

/// Names the span after the route, because the path can contain a token or the name of a person.
pub async fn record(request: Request, next: Next) -> Response {
    let route = request.extensions().get::<MatchedPath>().map(MatchedPath::as_str);
    let Some(route) = route.filter(|route| !UNTRACED_ROUTES.contains(route)) else { return next.run(request).await };
    let traceparent = request.headers().get("traceparent").and_then(|value| value.to_str().ok());
    // A client can send a method of any length.
    let mut span = Span::incoming(format_args!("{:.7} {route}", request.method().as_str()), traceparent);
    span.set("http.route", route);
    let response = span.scope(next.run(request)).await;
    span.set("http.response.status_code", response.status().as_u16());
    if response.status().is_server_error() {
        span.fail(response.status());
    }
    response
}
