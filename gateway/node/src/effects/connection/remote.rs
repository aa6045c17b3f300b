//! Requests that another gateway sends, because only its site reaches the system. The secrets stay on that gateway.

use super::check::CHECK_TIMEOUT;
use super::{Activity, Connections};
use async_trait::async_trait;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use spalla_broker::blocking;
use spalla_broker::rpc::{self, Request, RpcError, Service};
use spalla_consensus::{GroupRef, Mesh};
use spalla_shared::connector::OutgoingRequest;
use spalla_shared::id::{NodeId, SiteId};
use spalla_shared::problem::Problem;
use spalla_systems::http::{Exchange, ExchangeError, ServerCertificate};
use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::time::Instant;

pub const PREFIX: &str = "connections";
/// Time for the message to the other gateway and back, besides the request itself.
const RPC_MARGIN: Duration = Duration::from_secs(1);
/// A larger response does not fit into one message. It waits as a parcel, which the other gateway fetches in parts of this size, bytes.
const PART_LEN: usize = rpc::BODY_LEN_MAX - 64 * 1024;
const PARTS_MAX: usize = 64;
const PART_TIMEOUT: Duration = Duration::from_secs(30);
/// Parcels that wait. The oldest is removed first.
const PARCELS_MAX: usize = 4;
/// Its request is the number of the parcel and that of the part; its response is the bare part.
const PART_METHOD: &str = "connections.part";
/// Status of the problem that stands for a parcel.
const TOO_LARGE: i64 = 413;
/// A page waits for this.
const ACTIVITY_TIMEOUT: Duration = Duration::from_secs(1);

#[async_trait]
pub trait RemoteGateways: Send + Sync + 'static {
    /// Sends a request from the first gateway of a site that can.
    async fn send(&self, site: &str, message: SendRequest, until: Instant) -> Result<Exchange, ExchangeError>;
    /// What the other gateways have seen, by connection.
    async fn activity(&self) -> Vec<BTreeMap<Arc<str>, Activity>>;
    fn gateways(&self) -> Vec<(NodeId, SiteId)>;
    /// Whether that gateway can use the connection.
    async fn check(&self, node: NodeId, connection: &str) -> Result<(), String>;
    async fn untrusted_certificate(&self, node: NodeId, connection: &str) -> Option<ServerCertificate>;
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SendRequest {
    connection: Arc<str>,
    connector: Arc<str>,
    version: u32,
    request: OutgoingRequest,
    cookies: Vec<String>,
    timeout_ms: u64,
    /// The number for a large response.
    #[serde(default)]
    parcel: u64,
}

impl SendRequest {
    /// `connector`: its name and version.
    pub fn new(connection: &Arc<str>, connector: (&Arc<str>, u32), request: &OutgoingRequest, cookies: &[String]) -> Self {
        let (connection, request, cookies) = (connection.clone(), request.clone(), cookies.to_vec());
        Self { connection, connector: connector.0.clone(), version: connector.1, request, cookies, timeout_ms: 0, parcel: rand::random() }
    }
}

impl Request for SendRequest {
    const METHOD: &'static str = "connections.send";
    type Response = Result<Exchange, ExchangeError>;
}

#[derive(Serialize, Deserialize)]
struct CheckConnection(Arc<str>);

impl Request for CheckConnection {
    const METHOD: &'static str = "connections.check";
    type Response = Result<(), String>;
}

#[derive(Serialize, Deserialize)]
struct GetCertificate(Arc<str>);

impl Request for GetCertificate {
    const METHOD: &'static str = "connections.certificate";
    type Response = Option<ServerCertificate>;
}

#[derive(Serialize, Deserialize)]
struct GetActivity;

impl Request for GetActivity {
    const METHOD: &'static str = "connections.activity";
    type Response = BTreeMap<Arc<str>, Activity>;
}

/// Handles the requests of other gateways.
pub struct ConnectionService {
    pub connections: Connections,
    pub group: GroupRef,
}

#[async_trait]
impl Service for ConnectionService {
    async fn call(&self, _peer: NodeId, method: &str, body: Bytes) -> Result<Bytes, RpcError> {
        match method {
            SendRequest::METHOD => {
                let message: SendRequest = rpc::decode_request(&body)?;
                Ok(self.pack(message.parcel, &self.send(message).await))
            }
            PART_METHOD => {
                self.part(rpc::decode_request(&body)?).ok_or_else(|| RpcError::Rejected("the response is no longer kept".into()))
            }
            GetCertificate::METHOD => {
                rpc::respond(&body, async |GetCertificate(name)| Ok(self.connections.untrusted_certificate(&self.group, &name).await)).await
            }
            CheckConnection::METHOD => {
                let until = Instant::now() + CHECK_TIMEOUT;
                let check = async |CheckConnection(name)| Ok(self.connections.check_from_here(&self.group, &name, until).await);
                rpc::respond(&body, check).await
            }
            GetActivity::METHOD => rpc::respond(&body, async |GetActivity| Ok(self.connections.own_activity())).await,
            other => Err(RpcError::Rejected(format!("no method `{other}`"))),
        }
    }
}

impl ConnectionService {
    async fn send(&self, message: SendRequest) -> Result<Exchange, ExchangeError> {
        let version = (&*message.connector, message.version);
        let found = self.connections.find(&self.group.state().read(), &message.connection, Some(version));
        let (connection, connector) = found.map_err(ExchangeError::Refused)?;
        let until = Instant::now() + Duration::from_millis(message.timeout_ms);
        self.connections.send_from_here(&connection, &connector, &message.request, &message.cookies, until).await
    }

    fn pack(&self, parcel: u64, result: &Result<Exchange, ExchangeError>) -> Bytes {
        let encoded = rpc::encode(result);
        if encoded.len() <= PART_LEN {
            return encoded;
        }
        let parcels = &mut self.connections.shared.lock().parcels;
        if parcels.len() >= PARCELS_MAX {
            parcels.remove(0);
        }
        parcels.push((parcel, encoded));
        let problem = Problem::standard("communication", TOO_LARGE, "a large response did not arrive from the gateway that received it");
        rpc::encode(&Err::<Exchange, _>(ExchangeError::Unusable(problem)))
    }

    /// The last part is shorter than the others.
    fn part(&self, (parcel, number): (u64, usize)) -> Option<Bytes> {
        let parcels = &mut self.connections.shared.lock().parcels;
        let (_, whole) = parcels.iter().find(|(known, _)| *known == parcel)?;
        let part = Bytes::copy_from_slice(whole.chunks(PART_LEN).nth(number).unwrap_or_default());
        parcels.retain(|(known, _)| *known != parcel || part.len() == PART_LEN);
        Some(part)
    }
}

/// The other gateways of the mesh. Weak, so that an open request does not keep the mesh from shutting down.
pub struct MeshGateways(pub Weak<Mesh>);

#[async_trait]
impl RemoteGateways for MeshGateways {
    async fn send(&self, site: &str, message: SendRequest, until: Instant) -> Result<Exchange, ExchangeError> {
        let mut unreachable = Problem::standard("communication", 503, format!("no gateway of `{site}` can be reached"));
        let Some(mesh) = self.0.upgrade() else { return Err(ExchangeError::Unreachable(unreachable)) };
        for gateway in mesh.peers().iter().filter(|gateway| gateway.site.as_str() == site) {
            let timeout = until.saturating_duration_since(Instant::now());
            let message = SendRequest { timeout_ms: u64::try_from(timeout.as_millis()).unwrap_or(u64::MAX), ..message.clone() };
            match rpc::send(&message, |method, body| mesh.call(gateway.node, method, body, timeout + RPC_MARGIN)).await {
                // Nothing was sent: the next gateway can try.
                Ok(Err(ExchangeError::Unreachable(problem))) => unreachable = problem,
                Err(RpcError::Unreachable | RpcError::Rejected(_)) => {}
                Ok(Err(ExchangeError::Unusable(problem))) if problem.status == TOO_LARGE => {
                    return fetch_parcel(&mesh, gateway.node, message.parcel).await.unwrap_or(Err(ExchangeError::Unusable(problem)));
                }
                Ok(result) => return result,
                Err(error @ (RpcError::Timeout | RpcError::Failed(_))) => {
                    let detail = format!("gateway {} was asked to send the request: {error}", gateway.node);
                    return Err(ExchangeError::Lost(Problem::standard("communication", 504, detail)));
                }
            }
        }
        Err(ExchangeError::Unreachable(unreachable))
    }

    async fn activity(&self) -> Vec<BTreeMap<Arc<str>, Activity>> {
        let Some(mesh) = self.0.upgrade() else { return Vec::new() };
        let requests = mesh.peers().into_iter().map(|gateway| {
            let mesh = mesh.clone();
            async move { rpc::send(&GetActivity, |method, body| mesh.call(gateway.node, method, body, ACTIVITY_TIMEOUT)).await.ok() }
        });
        futures::future::join_all(requests).await.into_iter().flatten().collect()
    }

    fn gateways(&self) -> Vec<(NodeId, SiteId)> {
        self.0.upgrade().iter().flat_map(|mesh| mesh.peers()).map(|gateway| (gateway.node, gateway.site)).collect()
    }

    async fn check(&self, node: NodeId, connection: &str) -> Result<(), String> {
        let mesh = self.0.upgrade().ok_or("this gateway is stopping")?;
        let call = |method, body| mesh.call(node, method, body, CHECK_TIMEOUT + RPC_MARGIN);
        rpc::send(&CheckConnection(connection.into()), call).await.map_err(|error| error.to_string())?
    }

    async fn untrusted_certificate(&self, node: NodeId, connection: &str) -> Option<ServerCertificate> {
        let mesh = self.0.upgrade()?;
        rpc::send(&GetCertificate(connection.into()), |method, body| mesh.call(node, method, body, CHECK_TIMEOUT / 2)).await.ok()?
    }
}

async fn fetch_parcel(mesh: &Mesh, node: NodeId, parcel: u64) -> Option<Result<Exchange, ExchangeError>> {
    let mut whole = Vec::new();
    for number in 0..PARTS_MAX {
        let part = mesh.call(node, PART_METHOD, rpc::encode(&(parcel, number)), PART_TIMEOUT).await.ok()?;
        whole.extend_from_slice(&part);
        if part.len() < PART_LEN {
            return blocking::spawn(move || rpc::decode_response(&whole).ok()).await.ok()?;
        }
    }
    None
}
