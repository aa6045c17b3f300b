//! Limits the time in which a request body must arrive. Some handlers read it before they know who sends it, and every open request takes a
//! file descriptor.

use axum::body::{Body, HttpBody};
use axum::extract::Request;
use axum::middleware::Next;
use axum::response::Response;
use futures::StreamExt;
use std::io;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// Enough for the largest body over a connection with 4 Mbit/s.
const BODY_TIME_MAX: Duration = Duration::from_secs(10);

/// Reading a body that is not complete in time fails, which ends the request with an error. Does not affect responses.
pub async fn limit(request: Request, next: Next) -> Response {
    next.run(request.map(|body| if body.is_end_stream() { body } else { with_deadline(body, Instant::now() + BODY_TIME_MAX) })).await
}

fn with_deadline(body: Body, deadline: Instant) -> Body {
    let chunks = futures::stream::unfold(Some(body.into_data_stream()), move |chunks| async move {
        let mut chunks = chunks?;
        match timeout_at(deadline, chunks.next()).await {
            Ok(chunk) => Some((chunk?.map_err(io::Error::other), Some(chunks))),
            Err(_) => {
                let problem = format!("the request body was not complete within {} s", BODY_TIME_MAX.as_secs());
                Some((Err(io::Error::new(io::ErrorKind::TimedOut, problem)), None))
            }
        }
    });
    Body::from_stream(chunks)
}
