//! Limits of HTTP requests.

use crate::body_timeout;
use axum::Router;
use axum::extract::{DefaultBodyLimit, Request};
use axum::http::{StatusCode, header};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Response};
use futures::StreamExt;
use spalla_api::BODY_SIZE_MAX;
use std::time::Duration;

/// Limits the size of request bodies, and the time in which they must arrive.
pub fn limit_bodies(routes: Router) -> Router {
    routes
        .layer(DefaultBodyLimit::max(BODY_SIZE_MAX))
        .layer(middleware::from_fn(reject_oversized_body))
        .layer(middleware::from_fn(body_timeout::limit))
}

/// How much of an oversized body is read and discarded, bytes. A client whose connection is closed while it is still sending
/// never reads the response.
const DISCARDED_LEN_MAX: usize = 16 * BODY_SIZE_MAX;
/// How long discarding may take.
const DISCARD_TIME_MAX: Duration = Duration::from_secs(10);

/// Rejects a request whose `Content-Length` exceeds the limit.
async fn reject_oversized_body(request: Request, next: Next) -> Response {
    let length = request.headers().get(header::CONTENT_LENGTH).and_then(|value| value.to_str().ok()?.parse::<usize>().ok());
    if length.is_none_or(|length| length <= BODY_SIZE_MAX) {
        return next.run(request).await;
    }
    let mut body = request.into_body().into_data_stream();
    let discard = async {
        let mut discarded = 0;
        while let Some(Ok(chunk)) = body.next().await {
            discarded += chunk.len();
            if discarded > DISCARDED_LEN_MAX {
                break;
            }
        }
    };
    // The response is the same whether or not the whole body was read.
    let _ = tokio::time::timeout(DISCARD_TIME_MAX, discard).await;
    StatusCode::PAYLOAD_TOO_LARGE.into_response()
}
