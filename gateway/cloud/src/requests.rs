//! Sends requests of operators to the API of a mesh, and waits for the responses. Nothing is queued for a mesh that is away: a door that opens an
//! hour later is worse than one that stays closed.
//!
//! ```text
//! call -> cmd -> gateway (any process may have its connection) -> cmd/{id}/res -> answer -> call
//! ```

use crate::account;
use crate::ingest::report::GroupName;
use crate::store::{RoutedMessage, Store, StoreError};
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use spalla_api::{ApiError, Endpoint, ErrorBody, ErrorCode, Outgoing};
use spalla_broker::clock::wall_now;
use spalla_broker::message::Message;
use spalla_broker::server::Broker;
use spalla_service::uplink::packed_body::PART_LEN;
use spalla_service::uplink::wire::{Encoding, decode};
use spalla_shared::cloud_messages::{CloudRequest, CloudResponse, Upload};
use spalla_shared::topic::CloudTopic;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::oneshot;

/// The sender of what the control plane asks by itself. A mesh refuses the name of an operator who has left.
pub(crate) const NO_OPERATOR: &str = "comparison";
/// A gateway that is connected gives out a nonce in this time.
const NONCE_TIME_MAX: Duration = Duration::from_secs(5);
/// A read that takes longer is followed by a check whether the gateway answers at all.
const PROBE_DELAY: Duration = Duration::from_secs(1);
/// For a response to arrive, after the time that the gateway may work on the request.
const TRANSIT_TIME_MAX: Duration = Duration::from_secs(5);
/// After this time, a request is not delivered any more. Its nonce has expired long before.
const DELIVERY_TIME_MS: u64 = 5_000;
const WAITING_MAX: usize = 1_000;
const ACCEPTED: u16 = 202;
const PRECONDITION_REQUIRED: u16 = 428;

#[derive(Clone, Debug, thiserror::Error)]
pub enum RequestError {
    #[error(
        "no gateway of this mesh answers, so nothing was done; check its connection, and that its configuration has `cloud.requests = true`"
    )]
    Unreachable,
    #[error("the mesh has received the request, but has not answered in time; check there whether it was carried out")]
    UnknownOutcome,
    #[error("the mesh is connected, but has not sent the data in time; ask for less, or try again later")]
    SlowRead,
    #[error("too many requests are waiting for answers; try again in a moment")]
    Busy,
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// Why a typed request has no result.
#[derive(Debug, thiserror::Error)]
pub(crate) enum AskError {
    #[error(transparent)]
    NoResponse(#[from] RequestError),
    #[error("{reason}")]
    Refused { status: u16, reason: String },
    #[error("the mesh has answered, but its response cannot be read: {0}; check that the control plane is not older than the gateways")]
    Unreadable(#[from] serde_json::Error),
}

/// The requests of this process that wait for a response, by id.
#[derive(Clone, Default)]
pub(crate) struct Waiting(Arc<Mutex<HashMap<String, WaitingRequest>>>);

/// The mesh that must answer, and who waits for it.
type WaitingRequest = (GroupName, oneshot::Sender<CloudResponse>);

#[derive(Clone)]
pub struct Requests {
    pub(crate) broker: Broker,
    pub(crate) store: Store,
    pub(crate) waiting: Waiting,
}

impl Waiting {
    /// False if the response belongs to another process, or the operator does not wait any more.
    pub fn answer(&self, id: &str, from: &GroupName, response: CloudResponse) -> bool {
        let mut waiting = self.0.lock();
        // A mesh must not answer for another one.
        if waiting.get(id).is_none_or(|(mesh, _)| mesh != from) {
            return false;
        }
        waiting.remove(id).is_some_and(|(_, waiting)| waiting.send(response).is_ok())
    }
}

impl Requests {
    /// Returns the response of the API, also if it is a refusal. `request.id` and `request.nonce` are set here. `target` can name a building: its
    /// gateways answer, or others of the mesh if these have no connection.
    pub async fn call(&self, target: &GroupName, request: CloudRequest) -> Result<CloudResponse, RequestError> {
        let mesh = &self.store.connected_group(target).await?.ok_or(RequestError::Unreachable)?;
        if request.is_read() {
            return send_read(request, |request, time_max| self.send(mesh, request, time_max)).await;
        }
        let response = self.send(mesh, request.clone(), NONCE_TIME_MAX).await?.ok_or(RequestError::Unreachable)?;
        if response.status != PRECONDITION_REQUIRED || response.nonce.is_none() {
            return Ok(response);
        }
        let confirmed = CloudRequest { nonce: response.nonce, ..request };
        let time_max = confirmed.work_time_max() + TRANSIT_TIME_MAX;
        self.send(mesh, confirmed, time_max).await?.ok_or(RequestError::UnknownOutcome)
    }

    /// As [`Self::call`], for a request whose body is [packed](spalla_service::uplink::packed_body). Its parts are sent first, one at a time.
    pub(crate) async fn call_packed(&self, target: &GroupName, request: CloudRequest, packed: &str) -> Result<CloudResponse, RequestError> {
        let mesh = &self.store.connected_group(target).await?.ok_or(RequestError::Unreachable)?;
        let mut upload = Upload { id: format!("{:032x}", rand::random::<u128>()), offset: 0, is_complete: false };
        for part in packed.as_bytes().chunks(PART_LEN) {
            let message = CloudRequest { body: String::from_utf8_lossy(part).into(), upload: Some(upload.clone()), ..request.clone() };
            let time_max = message.work_time_max() + TRANSIT_TIME_MAX;
            let response = self.send(mesh, message, time_max).await?.ok_or(RequestError::Unreachable)?;
            match response.status {
                ACCEPTED => upload.offset += part.len(),
                _ => return Ok(response),
            }
        }
        self.call(target, CloudRequest { upload: Some(Upload { is_complete: true, ..upload }), ..request }).await
    }

    /// As [`Self::call`], with the types of the endpoint. `by`: the operator.
    pub(crate) async fn ask<E>(&self, target: &GroupName, by: &str, request: E) -> Result<E::Response, AskError>
    where
        E: Endpoint<Response: DeserializeOwned>,
    {
        let Outgoing { method, target: path, body } = request.into_outgoing();
        let (content_type, body) = body.unwrap_or_default();
        let request = CloudRequest {
            by: by.into(),
            method: method.to_string(),
            path: path.trim_start_matches("/api/v1").into(),
            content_type: content_type.into(),
            body: String::from_utf8_lossy(&body).into_owned(),
            ..CloudRequest::default()
        };
        read(&self.call(target, request).await?)
    }

    async fn send(&self, mesh: &GroupName, mut request: CloudRequest, time_max: Duration) -> Result<Option<CloudResponse>, RequestError> {
        request.id = format!("{:x}-{:032x}", self.store.process(), rand::random::<u128>());
        // Only accounts of its own organisation, and of the control plane, reach a mesh.
        request.by = account::parts(&request.by).1.to_owned();
        let (waiting, response) = oneshot::channel();
        {
            let mut all = self.waiting.0.lock();
            all.retain(|_, (_, waiting)| !waiting.is_closed());
            if all.len() >= WAITING_MAX {
                return Err(RequestError::Busy);
            }
            all.insert(request.id.clone(), (mesh.clone(), waiting));
        }
        let body = serde_json::to_string(&request).unwrap_or_default();
        self.publish(mesh, &body).await;
        if self.store.is_shared() {
            self.store.add_request(mesh, &body, wall_now()).await?;
        }
        Ok(tokio::time::timeout(time_max, response).await.ok().and_then(Result::ok))
    }

    /// To the gateways that are connected to this process.
    async fn publish(&self, mesh: &GroupName, body: &str) {
        let topic = mesh.namespace().with_payload(&CloudTopic::Command, body.to_owned().into(), Encoding::Json, false);
        let message = Message { expires_at: Some(wall_now().plus(DELIVERY_TIME_MS)), ..topic };
        if let Err(error) = self.broker.publish(message).await {
            tracing::warn!(mesh = mesh.mesh, %error, "cannot send a request to a mesh");
        }
    }

    /// Passes on what other processes have stored since the last call: requests for gateways that are connected here, and responses.
    pub(crate) async fn exchange(&self, delivered_upto: &mut i64) -> Result<(), StoreError> {
        for RoutedMessage { number, mesh, body } in self.store.requests_of_others(*delivered_upto, wall_now()).await? {
            self.publish(&mesh, &body).await;
            *delivered_upto = number;
        }
        for (id, mesh, body) in self.store.take_responses().await? {
            if let Ok(response) = serde_json::from_str(&body) {
                self.waiting.answer(&id, &mesh, response);
            }
        }
        Ok(())
    }
}

/// Waits as long as a gateway may work on a read, unless none is there. The probe asks for a nonce, which changes nothing.
async fn send_read<F>(request: CloudRequest, send: impl Fn(CloudRequest, Duration) -> F) -> Result<CloudResponse, RequestError>
where
    F: Future<Output = Result<Option<CloudResponse>, RequestError>>,
{
    let probe = CloudRequest { by: request.by.clone(), method: "POST".into(), path: "/".into(), ..CloudRequest::default() };
    let probed = async {
        tokio::time::sleep(PROBE_DELAY).await;
        send(probe, NONCE_TIME_MAX).await
    };
    let time_max = request.work_time_max() + TRANSIT_TIME_MAX;
    tokio::select! {
        biased;
        response = send(request, time_max) => response?.ok_or(RequestError::SlowRead),
        Ok(None) = probed => Err(RequestError::Unreachable),
    }
}

fn read<T: DeserializeOwned>(response: &CloudResponse) -> Result<T, AskError> {
    match response.status {
        200..300 => Ok(serde_json::from_str(&response.body)?),
        status => Err(AskError::Refused { status, reason: refusal(response) }),
    }
}

/// The error in a response that is no success.
pub(crate) fn error_of(response: &CloudResponse) -> ApiError {
    let unreadable = |_| ApiError::new(ErrorCode::Failed, format!("status {}", response.status));
    serde_json::from_str(&response.body).map_or_else(unreadable, |ErrorBody { error }| error)
}

/// Why the mesh has refused a request.
pub(crate) fn refusal(response: &CloudResponse) -> String {
    error_of(response).message
}

/// Takes the response of a gateway, for this process or another one.
pub(crate) async fn receive(waiting: &Waiting, store: &Store, id: &str, mesh: &GroupName, message: &Message) {
    let response: CloudResponse = match decode(message) {
        Ok(response) => response,
        Err(error) => return tracing::warn!(mesh = mesh.mesh, %error, "cannot decode the response of a mesh"),
    };
    let body = serde_json::to_string(&response).unwrap_or_default();
    if !waiting.answer(id, mesh, response)
        && store.is_shared()
        && let Err(error) = store.add_response(id, mesh, &body, wall_now()).await
    {
        tracing::warn!(%error, "cannot pass on the response of a mesh");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_api::Data;
    use spalla_api::flows::instance_start::InstanceStarted;

    fn started(status: u16, body: &str) -> Result<Data<InstanceStarted>, AskError> {
        read(&CloudResponse { status, body: body.into(), ..CloudResponse::default() })
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_read_is_distinguished_from_a_gateway_that_is_away() {
        // Seconds that the gateway takes for the read and for the probe.
        for (read_s, probe_s, expected) in [
            (0, 99, "Ok(200) at 0"),
            (4, 99, "Ok(200) at 4"),
            (19, 0, "Ok(200) at 19"),
            (99, 0, "Err(SlowRead) at 25"),
            (99, 99, "Err(Unreachable) at 6"),
        ] {
            let send = |request: CloudRequest, time_max| async move {
                let (seconds, status) = if request.is_read() { (read_s, 200) } else { (probe_s, PRECONDITION_REQUIRED) };
                let answered = tokio::time::timeout(time_max, tokio::time::sleep(Duration::from_secs(seconds))).await;
                Ok(answered.ok().map(|()| CloudResponse { status, ..CloudResponse::default() }))
            };
            let began = tokio::time::Instant::now();
            let result = send_read(CloudRequest { method: "GET".into(), ..CloudRequest::default() }, send).await;
            assert_eq!(format!("{:?} at {}", result.map(|response| response.status), began.elapsed().as_secs()), expected);
        }
    }

    #[test]
    fn a_response_without_its_fields_is_an_error() {
        assert_eq!(started(200, r#"{"data": {"instance": "a", "index": 7, "group": "mesh"}}"#).unwrap().data.index, 7);
        for body in ["", "[]", r#"{"data": {}}"#] {
            assert!(matches!(started(200, body), Err(AskError::Unreadable(_))), "{body}");
        }
    }

    #[test]
    fn a_refusal_keeps_its_reason_also_with_an_unknown_code() {
        assert_eq!(started(403, r#"{"error": {"code": "of-the-future", "message": "no"}}"#).unwrap_err().to_string(), "no");
        assert_eq!(started(502, "<html>").unwrap_err().to_string(), "status 502");
    }
}
