//! Requests of operators of the control plane, which arrive through the uplink. They use the public API, with the permissions of the API token
//! `cloud`.
//!
//! A message can be late, or arrive twice: the broker in between is not ours. So a request that can change something is carried out only with a
//! nonce that this gateway gave out less than three seconds ago, and each nonce works once.
//!
//! ```text
//! cmd {POST /…}           -> 428 {nonce}
//! cmd {POST /…, nonce}    -> the response of the API
//! ```
//! A large body arrives before that, in parts: see [`Uploads`].

use super::App;
use crate::declare::deploy::in_background;
use crate::uplink::uploads::{self, Uploads};
use crate::uplink::{IncomingRequest, request_queues, rollout_signature};
use axum::Router;
use axum::body::{Body, to_bytes};
use axum::http::{Method, Request, StatusCode, header};
use axum::response::{IntoResponse, Response};
use base64::prelude::{BASE64_STANDARD, Engine};
use parking_lot::Mutex;
use spalla_api::FromCloud;
use spalla_api::{ApiError, ErrorCode};
use spalla_broker::clock::wall_now;
use spalla_service::uplink::packed_body::unpack;
use spalla_shared::cloud_messages::{CloudRequest, CloudResponse};
use spalla_shared::time::Timestamp;
use std::collections::VecDeque;
use std::convert::Infallible;
use std::time::{Duration, Instant};
use tokio::sync::mpsc;
use tower::ServiceExt;

const NONCE_TIME_MAX: Duration = Duration::from_secs(3);
const NONCES_MAX: usize = 64;
/// For the body of a response. Ends streams.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(20);
/// With its encoding, a response must fit into one message of the uplink.
const BODY_LEN_MAX: usize = 512 * 1024;

/// Answers until the uplink ends.
pub async fn answer_cloud(app: App, api: Router, requests: mpsc::Receiver<IncomingRequest>) {
    let (nonces, uploads) = (Nonces::default(), Uploads::default());
    let expire = async {
        loop {
            tokio::time::sleep(uploads::IDLE_TIME_MAX).await;
            uploads.expire(Instant::now());
        }
    };
    tokio::select! {
        () = request_queues::serve(requests, |request| answer(&app, &api, &nonces, &uploads, request)) => {}
        () = expire => {}
    }
}

async fn answer(app: &App, api: &Router, nonces: &Nonces, uploads: &Uploads, request: CloudRequest) -> CloudResponse {
    let time_max = request.work_time_max();
    let response = match prepare(app, nonces, uploads, request).await {
        Ok(Prepared::Request(request)) => match tokio::time::timeout(time_max, api.clone().oneshot(*request)).await {
            Ok(response) => response.unwrap_or_else(|never: Infallible| match never {}),
            Err(_) => too_slow(time_max).into_response(),
        },
        Ok(Prepared::Part) => return CloudResponse { status: StatusCode::ACCEPTED.as_u16(), ..CloudResponse::default() },
        Ok(Prepared::Nonce(nonce)) => {
            let status = StatusCode::PRECONDITION_REQUIRED.as_u16();
            return CloudResponse { status, nonce: Some(nonce), ..CloudResponse::default() };
        }
        Err(refusal) => refusal.into_response(),
    };
    match read(response).await {
        Ok(response) => response,
        Err(refusal) => {
            let status = StatusCode::INTERNAL_SERVER_ERROR.as_u16();
            read(refusal.into_response()).await.unwrap_or_else(|_| CloudResponse { status, ..CloudResponse::default() })
        }
    }
}

enum Prepared {
    Request(Box<Request<Body>>),
    /// The request has to come again with it.
    Nonce(String),
    /// A part of a body was stored.
    Part,
}

async fn prepare(app: &App, nonces: &Nonces, uploads: &Uploads, mut request: CloudRequest) -> Result<Prepared, ApiError> {
    let principal = app.authenticator.cloud_operator(&request.by, request.is_responder);
    let principal = principal.map_err(|why| ApiError::new(ErrorCode::Forbidden, why))?;
    let method: Method = request.method.parse().map_err(|_| ApiError::invalid(format!("invalid method `{}`", request.method)))?;
    if let Some(upload) = request.upload.as_ref().filter(|upload| !upload.is_complete) {
        uploads.add(upload, &request.body, Instant::now())?;
        return Ok(Prepared::Part);
    }
    if !request.is_read() {
        let Some(nonce) = &request.nonce else { return Ok(Prepared::Nonce(nonces.issue(Moment::now()))) };
        if !nonces.take(nonce, Moment::now()) {
            let message = "the request arrived too late, or for the second time; nothing was done";
            return Err(ApiError::new(ErrorCode::Conflict, message));
        }
        if let Some(upload) = &request.upload {
            let packed = uploads.take(upload)?;
            let body = in_background(move || unpack(&packed)).await;
            request.body = body.map_err(|error| ApiError::invalid(format!("cannot unpack the body of the request: {error}")))?;
        }
        let keys = app.config.cloud.as_ref().map_or(&[][..], |cloud| &cloud.publisher_keys);
        // A comparison changes nothing, and its signature may have expired.
        let is_comparison = request.path == "/apply?dry_run=true";
        if !keys.is_empty() && !is_comparison && spalla_api::from_cloud(&method, &request.path) == FromCloud::Signed {
            let verified = rollout_signature::verify(keys, &request, &app.config.organisation, &app.config.mesh, wall_now());
            request.path = verified.map_err(|why| ApiError::new(ErrorCode::Forbidden, why))?;
        }
        tracing::info!(by = %principal.actor, %method, path = request.path, "request of the control plane");
    }
    let http = Request::builder().method(method).uri(format!("/api/v1{}", request.path)).extension(principal);
    // The response must fit into one message.
    let mut http = http.header("prefer", "return=minimal");
    if !request.content_type.is_empty() {
        http = http.header(header::CONTENT_TYPE, request.content_type);
    }
    http.body(Body::from(request.body))
        .map(|request| Prepared::Request(Box::new(request)))
        .map_err(|error| ApiError::invalid(error.to_string()))
}

async fn read(response: Response) -> Result<CloudResponse, ApiError> {
    let status = response.status().as_u16();
    let content_type = response.headers().get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default().to_owned();
    let body =
        tokio::time::timeout(ANSWER_TIME_MAX, to_bytes(response.into_body(), BODY_LEN_MAX)).await.map_err(|_| too_slow(ANSWER_TIME_MAX))?;
    let too_large =
        |_| ApiError::invalid(format!("the response has more than {BODY_LEN_MAX} bytes; ask for less, or ask the gateway itself"));
    let (body, is_base64) = match String::from_utf8(body.map_err(too_large)?.into()) {
        Ok(text) => (text, false),
        Err(error) => (BASE64_STANDARD.encode(error.as_bytes()), true),
    };
    Ok(CloudResponse { status, content_type, body, is_base64, nonce: None })
}

fn too_slow(time_max: Duration) -> ApiError {
    ApiError::new(ErrorCode::UnknownOutcome, format!("the gateway had no answer after {} s", time_max.as_secs()))
}

/// Two clocks, because one stands still while a machine is suspended.
#[derive(Clone, Copy)]
struct Moment {
    monotonic: Instant,
    wall: Timestamp,
}

impl Moment {
    fn now() -> Self {
        Self { monotonic: Instant::now(), wall: wall_now() }
    }

    fn is_within(self, time: Duration, since: Self) -> bool {
        let time_ms = u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
        self.monotonic.duration_since(since.monotonic) < time && self.wall.since(since.wall) < time_ms
    }
}

/// Nonces that were given out, the oldest first.
#[derive(Default)]
struct Nonces(Mutex<VecDeque<(String, Moment)>>);

impl Nonces {
    fn issue(&self, now: Moment) -> String {
        let nonce = format!("{:032x}", rand::random::<u128>());
        let mut nonces = self.0.lock();
        nonces.push_back((nonce.clone(), now));
        if nonces.len() > NONCES_MAX {
            nonces.pop_front();
        }
        nonce
    }

    /// False if it is unknown, was used, or is too old.
    fn take(&self, nonce: &str, now: Moment) -> bool {
        let mut nonces = self.0.lock();
        let position = nonces.iter().position(|(known, _)| known == nonce);
        position.and_then(|position| nonces.remove(position)).is_some_and(|(_, issued)| now.is_within(NONCE_TIME_MAX, issued))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeMap;

    #[test]
    fn a_nonce_works_once_and_not_for_long() {
        let (nonces, start) = (Nonces::default(), Moment::now());
        let later = |ms: u64| Moment { monotonic: start.monotonic + Duration::from_millis(ms), wall: start.wall.plus(ms) };
        let nonce = nonces.issue(start);
        assert!(!nonces.take("other", start));
        assert!(nonces.take(&nonce, later(2_999)));
        assert!(!nonces.take(&nonce, later(2_999)), "used");
        assert!(!nonces.take(&nonces.issue(start), later(3_000)));
        let suspended = Moment { monotonic: start.monotonic, wall: start.wall.plus(3_000) };
        assert!(!nonces.take(&nonces.issue(start), suspended));
        let displaced = nonces.issue(start);
        (0..NONCES_MAX).for_each(|_| drop(nonces.issue(start)));
        assert!(!nonces.take(&displaced, start) && nonces.0.lock().len() == NONCES_MAX);
    }

    /// A broker that delays each message by up to an hour, and delivers it three times.
    #[test]
    fn no_opening_of_ten_thousand_is_late_or_repeated() {
        let (nonces, start) = (Nonces::default(), Moment::now());
        let at = |ms: u64| Moment { monotonic: start.monotonic + Duration::from_millis(ms), wall: start.wall.plus(ms) };
        // By the time of each delivery: the number of the opening, and its copy.
        let mut deliveries: BTreeMap<(u64, u64, u64), ()> = BTreeMap::new();
        for opening in 0..10_000 {
            for copy in 0..3 {
                // Half of the messages are fast.
                let delay = if opening % 2 == 0 { opening * 7_919 % 4_000 } else { (opening * 7_919 + copy * 104_729) % 3_600_000 };
                deliveries.insert((opening * 100 + delay, opening, copy), ());
            }
        }
        let (mut issued, mut opened) = (BTreeMap::new(), BTreeMap::new());
        for (time, opening, _) in deliveries.into_keys() {
            while issued.len() as u64 * 100 <= time && issued.len() < 10_000 {
                let next = issued.len() as u64;
                issued.insert(next, nonces.issue(at(next * 100)));
            }
            if nonces.take(&issued[&opening], at(time)) {
                assert!(time - opening * 100 < 3_000, "opening {opening} is {} ms late", time - opening * 100);
                assert!(opened.insert(opening, time).is_none(), "opening {opening} is repeated");
            }
        }
        assert!(opened.len() > 2_000, "most fast ones arrive: {}", opened.len());
    }
}
