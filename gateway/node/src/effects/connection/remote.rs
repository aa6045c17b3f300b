//! Requests that another gateway sends, because only its site reaches the system. The secrets stay on that gateway.

use super::{Activity, Connections};
use async_trait::async_trait;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use spalla_broker::rpc::{self, Request, RpcError, Service};
use spalla_consensus::{GroupRef, Mesh};
use spalla_shared::connector::OutgoingRequest;
use spalla_shared::id::{NodeId, SiteId};
use spalla_shared::problem::Problem;
use spalla_systems::http::{Exchange, ExchangeError};
use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::time::Instant;

pub const PREFIX: &str = "connections";
/// Time for the message to the other gateway and back, besides the request itself.
const RPC_MARGIN: Duration = Duration::from_secs(1);
const CHECK_TIMEOUT: Duration = Duration::from_secs(20);
/// A page waits for this.
const ACTIVITY_TIMEOUT: Duration = Duration::from_secs(1);

#[async_trait]
pub trait RemoteGateways: Send + Sync + 'static {
    /// Sends a request from the first gateway of a site that can.
    async fn send(&self, site: &str, message: SendRequest, until: Instant) -> Result<Exchange, ExchangeError>;
    /// What the other gateways have seen, by connection.
    async fn activity(&self) -> Vec<BTreeMap<Arc<str>, Activity>>;
    /// Whether each other gateway can use the connection.
    async fn check(&self, connection: &str) -> Vec<(NodeId, SiteId, Result<(), String>)>;
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SendRequest {
    connection: Arc<str>,
    connector: Arc<str>,
    version: u32,
    request: OutgoingRequest,
    cookies: Vec<String>,
    timeout_ms: u64,
}

impl SendRequest {
    /// `connector`: its name and version.
    pub fn new(connection: &Arc<str>, connector: (&Arc<str>, u32), request: &OutgoingRequest, cookies: &[String]) -> Self {
        let (connection, request, cookies) = (connection.clone(), request.clone(), cookies.to_vec());
        Self { connection, connector: connector.0.clone(), version: connector.1, request, cookies, timeout_ms: 0 }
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
            SendRequest::METHOD => rpc::respond(&body, async |request| Ok(self.send(request).await)).await,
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

    async fn check(&self, connection: &str) -> Vec<(NodeId, SiteId, Result<(), String>)> {
        let Some(mesh) = self.0.upgrade() else { return Vec::new() };
        let name: Arc<str> = connection.into();
        let checks = mesh.peers().into_iter().map(|gateway| {
            let (mesh, name) = (mesh.clone(), name.clone());
            async move {
                let call = |method, body| mesh.call(gateway.node, method, body, CHECK_TIMEOUT + RPC_MARGIN);
                let result = rpc::send(&CheckConnection(name), call).await;
                (gateway.node, gateway.site, result.unwrap_or_else(|error| Err(error.to_string())))
            }
        });
        futures::future::join_all(checks).await
    }
}
