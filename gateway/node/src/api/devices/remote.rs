//! Device information of other gateways, requested over the mesh RPC: proposals, telemetry and live messages. Results name the
//! gateways that did not answer. The only request that changes anything is the removal of a proposal.
//!
//! ```text
//! API handler -> RemoteDevices -> mesh RPC -> RemoteDevicesService on the other gateway -> LocalDevices
//! ```

use crate::api::LocalDevices;
use crate::devices::mqtt::joined_proposals;
use crate::devices::mqtt::{ProposedDevice, WatchPage};
use crate::devices::telemetry::{DeviceView, Telemetry};
use crate::ingress::RecentCard;
use async_trait::async_trait;
use bytes::Bytes;
use futures::future::join_all;
use serde::{Deserialize, Serialize};
use spalla_api::devices::activity::ReadingCurve;
use spalla_broker::clock::wall_now;
use spalla_broker::rpc::{self, Request, RpcError, Service};
use spalla_consensus::{GroupRef, Mesh};
use spalla_shared::id::{DeviceId, NodeId};
use spalla_systems::http::{STILL_TIMEOUT, Still};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Weak;
use std::time::Duration;

pub const PREFIX: &str = "devices";

/// Timeout of one request. A gateway that takes longer is reported as unreachable.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a gateway waits for new messages before it returns an empty page. Less than [`REQUEST_TIMEOUT`].
const MESSAGES_WAIT: Duration = Duration::from_millis(500);
/// The same for changes of states, which other gateways request all the time while people watch them.
const CHANGES_WAIT: Duration = Duration::from_millis(1_500);
/// Devices in one response, so that it fits into an RPC response even if each has many long readings.
const STATES_LEN_MAX: usize = 100;
pub const CHANGES_LEN_MAX: usize = 100;
/// Timeout of a request whose answer a list waits for.
const STATES_TIMEOUT: Duration = Duration::from_secs(1);
/// Size of the proposals in one response, bytes: half of what an RPC response may hold.
const PROPOSALS_SIZE_MAX: usize = 512 * 1024;

#[derive(Serialize, Deserialize)]
struct ListProposals;

impl Request for ListProposals {
    const METHOD: &'static str = "devices.proposals";
    type Response = Vec<ProposedDevice>;
}

#[derive(Serialize, Deserialize)]
struct GetProposal(DeviceId);

impl Request for GetProposal {
    const METHOD: &'static str = "devices.proposal";
    type Response = Option<ProposedDevice>;
}

#[derive(Serialize, Deserialize)]
struct RemoveProposal(DeviceId);

impl Request for RemoveProposal {
    const METHOD: &'static str = "devices.remove-proposal";
    type Response = ();
}

#[derive(Serialize, Deserialize)]
struct GetTelemetry(DeviceId);

impl Request for GetTelemetry {
    const METHOD: &'static str = "devices.telemetry";
    type Response = Option<DeviceView>;
}

#[derive(Serialize, Deserialize)]
struct GetCurves(DeviceId);

impl Request for GetCurves {
    const METHOD: &'static str = "devices.curves";
    type Response = Vec<ReadingCurve>;
}

/// Requests the connections and readings of devices, at most [`STATES_LEN_MAX`].
#[derive(Serialize, Deserialize)]
struct GetStates(Vec<DeviceId>);

impl Request for GetStates {
    const METHOD: &'static str = "devices.states";
    type Response = Vec<(DeviceId, DeviceView)>;
}

/// Requests the devices whose connection or states changed after the cursor; waits for the first one. Without a cursor: only the current one.
#[derive(Serialize, Deserialize)]
struct GetChanges(Option<u64>);

/// Devices that changed, and the cursor of the next request.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct DeviceChanges {
    pub next: u64,
    pub changes: Vec<(DeviceId, DeviceView)>,
}

impl Request for GetChanges {
    const METHOD: &'static str = "devices.changes";
    type Response = DeviceChanges;
}

/// Requests the messages after the cursor `from`; without it, only the current cursor.
#[derive(Serialize, Deserialize)]
struct WatchMessages {
    from: Option<u64>,
    device: Option<String>,
}

impl Request for WatchMessages {
    const METHOD: &'static str = "devices.messages";
    type Response = WatchPage;
}

/// Requests the current picture of a camera. The error says why there is none.
#[derive(Serialize, Deserialize)]
struct GetStill(DeviceId);

impl Request for GetStill {
    const METHOD: &'static str = "devices.still";
    type Response = Result<Still, String>;
}

/// Requests the last card at a reader.
#[derive(Serialize, Deserialize)]
struct GetLastCard(DeviceId);

impl Request for GetLastCard {
    const METHOD: &'static str = "devices.last-card";
    type Response = Option<RecentCard>;
}

/// Serves the requests of other gateways.
pub struct RemoteDevicesService {
    pub devices: LocalDevices,
    pub group: GroupRef,
}

#[async_trait]
impl Service for RemoteDevicesService {
    async fn call(&self, _peer: NodeId, method: &str, body: Bytes) -> Result<Bytes, RpcError> {
        let LocalDevices { proposals, telemetry, watch, cameras, cards } = &self.devices;
        match method {
            ListProposals::METHOD => rpc::respond(&body, async |ListProposals| Ok(self.proposals())).await,
            GetProposal::METHOD => {
                rpc::respond(&body, async |GetProposal(id)| Ok(joined_proposals::find(proposals, &self.group.state().read(), &id))).await
            }
            RemoveProposal::METHOD => {
                let remove = async |RemoveProposal(id)| {
                    proposals.remove(&id);
                    Ok(())
                };
                rpc::respond(&body, remove).await
            }
            GetTelemetry::METHOD => rpc::respond(&body, async |GetTelemetry(id)| Ok(telemetry.device(&id, wall_now()))).await,
            GetCurves::METHOD => rpc::respond(&body, async |GetCurves(id)| Ok(telemetry.curves(&id))).await,
            GetStates::METHOD => {
                let states = async |GetStates(ids): GetStates| {
                    let known = ids.into_iter().take(STATES_LEN_MAX);
                    Ok(known.filter_map(|id| Some((id.clone(), telemetry.device(&id, wall_now())?))).collect())
                };
                rpc::respond(&body, states).await
            }
            GetStill::METHOD => {
                let still = async |GetStill(id)| {
                    let camera = self.group.state().read().device_state(&id).map(|known| known.device.clone());
                    let Some(camera) = camera else { return Ok(Err(format!("there is no device `{id}`"))) };
                    Ok(cameras.still(&camera).await)
                };
                rpc::respond(&body, still).await
            }
            GetLastCard::METHOD => rpc::respond(&body, async |GetLastCard(id)| Ok(cards.last(&id))).await,
            GetChanges::METHOD => rpc::respond(&body, async |GetChanges(after)| Ok(changes(telemetry, after).await)).await,
            WatchMessages::METHOD => {
                watch.extend_lease();
                rpc::respond(&body, async |WatchMessages { from, device }| Ok(watch.page(from, device.as_deref(), MESSAGES_WAIT).await))
                    .await
            }
            other => Err(RpcError::Rejected(format!("no method `{other}`"))),
        }
    }
}

impl RemoteDevicesService {
    /// Leaves out the profiles that devices announced: the caller fetches them with the single proposal.
    fn proposals(&self) -> Vec<ProposedDevice> {
        let mut size = 0;
        let open = joined_proposals::all(&self.devices.proposals, &self.group.state().read());
        let without_profiles = open.into_iter().map(|proposed| ProposedDevice { declares: None, ..proposed });
        without_profiles
            .take_while(|proposed| {
                let parameters: usize = proposed.parameters.iter().map(|(name, value)| name.len() + value.len()).sum();
                size += 256 + 2 * proposed.id.as_str().len() + proposed.title.len() + parameters;
                size <= PROPOSALS_SIZE_MAX
            })
            .collect()
    }
}

async fn changes(telemetry: &Telemetry, after: Option<u64>) -> DeviceChanges {
    let mut changed = telemetry.state_changed();
    let newest = *changed.borrow_and_update();
    // A restarted gateway counts from the beginning again.
    let Some(after) = after.filter(|after| *after <= newest) else { return DeviceChanges { next: newest, changes: Vec::new() } };
    let _ = tokio::time::timeout(CHANGES_WAIT, changed.wait_for(|newest| *newest > after)).await;
    let changes = telemetry.state_changes(after, CHANGES_LEN_MAX, wall_now());
    let next = changes.last().map_or(after, |(number, ..)| *number);
    DeviceChanges { next, changes: changes.into_iter().map(|(_, id, view)| (id, view)).collect() }
}

/// Sends requests to other gateways.
pub struct RemoteDevices {
    /// Weak, so that an open stream does not keep the mesh from shutting down.
    mesh: Weak<Mesh>,
}

impl RemoteDevices {
    pub fn new(mesh: Weak<Mesh>) -> Self {
        Self { mesh }
    }

    /// All other gateways that are members of the mesh now.
    pub fn nodes(&self) -> Vec<NodeId> {
        self.mesh.upgrade().map(|mesh| mesh.peers()).unwrap_or_default().iter().map(|gateway| gateway.node).collect()
    }

    /// The proposals of all other gateways, and the gateways that did not answer.
    pub async fn proposals(&self) -> (Vec<ProposedDevice>, Vec<NodeId>) {
        let mut unreachable = Vec::new();
        let mut all = Vec::new();
        for (node, response) in self.call_all(&ListProposals).await {
            match response {
                Ok(proposals) => all.extend(proposals),
                Err(_) => unreachable.push(node),
            }
        }
        (all, unreachable)
    }

    /// The complete proposal with this id, and the gateway that has it.
    pub async fn proposal(&self, id: &DeviceId) -> Option<(NodeId, ProposedDevice)> {
        let responses = self.call_all(&GetProposal(id.clone())).await;
        responses.into_iter().find_map(|(node, response)| Some((node, response.ok()??)))
    }

    /// Removes a proposal after its device was declared. A failure is harmless: lists leave out devices that are declared.
    pub async fn remove_proposal(&self, node: NodeId, id: &DeviceId) {
        if let Err(error) = self.call(node, &RemoveProposal(id.clone())).await {
            tracing::debug!(%node, device = %id, %error, "cannot remove a proposal on another gateway");
        }
    }

    pub async fn telemetry(&self, node: NodeId, id: &DeviceId) -> Result<Option<DeviceView>, RpcError> {
        self.call(node, &GetTelemetry(id.clone())).await
    }

    pub async fn curves(&self, node: NodeId, id: &DeviceId) -> Result<Vec<ReadingCurve>, RpcError> {
        self.call_within(node, &GetCurves(id.clone()), STATES_TIMEOUT).await
    }

    /// Connections and readings of devices, each at the gateway `node` that it is connected to, and the gateways that did not answer in time.
    pub async fn states(&self, devices: &[(NodeId, DeviceId)]) -> (Vec<(DeviceId, DeviceView)>, BTreeSet<NodeId>) {
        let mut by_node: BTreeMap<NodeId, Vec<DeviceId>> = BTreeMap::new();
        for (node, id) in devices {
            by_node.entry(*node).or_default().push(id.clone());
        }
        let requests = by_node.iter().flat_map(|(node, ids)| ids.chunks(STATES_LEN_MAX).map(|ids| (*node, GetStates(ids.to_vec()))));
        let responses =
            join_all(requests.map(|(node, request)| async move { (node, self.call_within(node, &request, STATES_TIMEOUT).await) }));
        let (mut states, mut unreachable) = (Vec::new(), BTreeSet::new());
        for (node, response) in responses.await {
            match response {
                Ok(answer) => states.extend(answer),
                Err(_) => drop(unreachable.insert(node)),
            }
        }
        (states, unreachable)
    }

    /// The current picture of a camera, which `node` reads.
    pub async fn still(&self, node: NodeId, id: &DeviceId) -> Result<Result<Still, String>, RpcError> {
        self.call_within(node, &GetStill(id.clone()), STILL_TIMEOUT + REQUEST_TIMEOUT).await
    }

    /// The last card at a reader, from the gateway `node` that it is connected to, or from each one if that is not known.
    pub async fn last_cards(&self, node: Option<NodeId>, reader: &DeviceId) -> Vec<RecentCard> {
        let (nodes, request) = (node.map_or_else(|| self.nodes(), |node| vec![node]), GetLastCard(reader.clone()));
        let responses = join_all(nodes.into_iter().map(|node| self.call_within(node, &request, STATES_TIMEOUT))).await;
        responses.into_iter().filter_map(|response| response.ok()?).collect()
    }

    /// The devices at `node` whose connection or states changed after the cursor `after`. Without it: only the current cursor.
    pub async fn changes(&self, node: NodeId, after: Option<u64>) -> Result<DeviceChanges, RpcError> {
        self.call(node, &GetChanges(after)).await
    }

    /// Messages of the devices that are connected to `node`, starting at the cursor `from`. Without `from`: only the current cursor.
    pub async fn messages(&self, node: NodeId, from: Option<u64>, device: Option<&str>) -> Result<WatchPage, RpcError> {
        self.call(node, &WatchMessages { from, device: device.map(str::to_owned) }).await
    }

    async fn call_all<R: Request>(&self, request: &R) -> Vec<(NodeId, Result<R::Response, RpcError>)> {
        join_all(self.nodes().into_iter().map(|node| async move { (node, self.call(node, request).await) })).await
    }

    async fn call<R: Request>(&self, node: NodeId, request: &R) -> Result<R::Response, RpcError> {
        self.call_within(node, request, REQUEST_TIMEOUT).await
    }

    async fn call_within<R: Request>(&self, node: NodeId, request: &R, timeout: Duration) -> Result<R::Response, RpcError> {
        let mesh = self.mesh.upgrade().ok_or(RpcError::Unreachable)?;
        rpc::send(request, |method, body| mesh.call(node, method, body, timeout)).await
    }
}
