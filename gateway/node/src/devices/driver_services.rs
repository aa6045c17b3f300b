//! What drivers that connect to devices need of the gateway: who owns a bus, the secrets of devices, and the addresses of hosts.

use super::decisions::Decisions;
use crate::ingress::Ingress;
use crate::mesh::secrets::MeshSecrets;
use parking_lot::Mutex;
use spalla_drivers::DeviceSecret;
use spalla_engine::State;
use spalla_engine::declare::unused_secrets;
use spalla_engine::state::secret::{DEVICE_PREFIX, StoredSecret};
use spalla_shared::device::wiring::{Host, Owner};
use spalla_shared::id::{DeviceId, NodeId};
use spalla_systems::http::HttpClient;
use std::collections::BTreeMap;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::net::SocketAddr;

/// The default has no secrets and no network.
#[derive(Default)]
pub struct DriverServices {
    pub(super) decisions: Decisions,
    secrets: Option<MeshSecrets>,
    http: Option<HttpClient>,
    /// With the version of the stored secret. Drivers ask for all of them after each deploy.
    opened: Mutex<BTreeMap<DeviceId, (u64, DeviceSecret)>>,
}

impl DriverServices {
    pub fn new(secrets: MeshSecrets, http: HttpClient, decisions: Decisions) -> Self {
        Self { decisions, secrets: Some(secrets), http: Some(http), opened: Mutex::default() }
    }

    pub(super) fn secret(&self, mesh: &State, device: &DeviceId) -> Option<DeviceSecret> {
        let version = stored_secret(mesh, device)?.version;
        let mut opened = self.opened.lock();
        if opened.get(device).is_none_or(|(known, _)| *known != version) {
            opened.retain(|id, _| mesh.has_device(id));
            opened.insert(device.clone(), (version, open_secret(self.secrets.as_ref()?, mesh, device)?));
        }
        opened.get(device).map(|(_, secret)| secret.clone())
    }

    /// With the rules for the calls of flows: whoever declares a device must not reach the services of this machine.
    pub(super) async fn resolve(&self, host: &Host) -> Result<Vec<SocketAddr>, String> {
        let url = reqwest::Url::parse(&format!("http://{host}")).map_err(|error| error.to_string())?;
        let resolved = self.http.as_ref().ok_or("this gateway has no network")?.resolve(&url, host.port).await;
        resolved.map_err(|problem| problem.detail.unwrap_or(problem.title).to_string())
    }

    pub(super) fn pinned_client(&self, sha256: &str) -> Option<reqwest::ClientBuilder> {
        self.http.as_ref()?.pinned_builder(sha256.into())
    }
}

pub fn secret_name(device: &DeviceId) -> String {
    format!("{DEVICE_PREFIX}{device}")
}

/// Not one that was entered for another host or protocol.
pub fn stored_secret<'a>(mesh: &'a State, device: &DeviceId) -> Option<&'a StoredSecret> {
    let name = secret_name(device);
    let destination = unused_secrets::destination(mesh, &name)?;
    mesh.secret_for(&name, &destination)
}

/// `None`: there is none, or this gateway cannot read it yet.
pub fn open_secret(secrets: &MeshSecrets, mesh: &State, device: &DeviceId) -> Option<DeviceSecret> {
    let name = secret_name(device);
    serde_json::from_str(&secrets.open(mesh, &name, &unused_secrets::destination(mesh, &name)?).ok()?).ok()
}

pub(super) fn is_owner(ingress: &Ingress, owner: Owner) -> bool {
    let Some((group, site)) = ingress.site.as_ref().and_then(|group| Some((group, group.id().site()?))) else { return true };
    let gateways = ingress.mesh.state().read().gateways_of(&site);
    choose(owner, &gateways, group.freshness().current_leader()) == Some(ingress.node)
}

fn choose(owner: Owner, gateways: &[NodeId], leader: Option<NodeId>) -> Option<NodeId> {
    match (owner, gateways) {
        (Owner::Gateway(node), _) => Some(node),
        (Owner::First, _) | (Owner::Leader, [_]) => gateways.first().copied(),
        // A gateway that is cut off from its site lets go, because the others elect a new owner.
        (Owner::Leader, _) => leader.and_then(|leader| gateways.iter().find(|own| **own == leader).or(gateways.first()).copied()),
    }
}

pub(super) fn revision(ingress: &Ingress) -> u64 {
    let owned = [Owner::First, Owner::Leader].map(|owner| is_owner(ingress, owner));
    let mesh = ingress.mesh.state().read();
    let secrets = mesh.newest_secret_version();
    BuildHasherDefault::<DefaultHasher>::default().hash_one((owned, mesh.equipment_changed_index(), mesh.count_devices(), secrets))
}
