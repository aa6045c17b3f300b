//! The environment of the demo: three gateway processes, proxies that simulate network faults, a control plane, devices and a webhook.
//!
//! ```text
//! hq ──proxy── plant ──proxy── depot        each gateway connects to the others through its own proxies
//!  └──proxy── control plane ──proxy──┘      devices connect directly to the gateway of their site
//! ```

use super::cloud::Cloud;
use super::gateway_process::{GatewayProcess, run_command};
use super::mesh_api::MeshApi;
use crate::devices::device::{Device, Setup};
use crate::devices::hikvision::{self, Hikvision};
use crate::devices::observations::Observations;
use crate::network::ports;
use crate::network::proxy::TcpProxy;
use crate::people::PEOPLE;
use crate::systems::http_server::{self, Notification};
use crate::systems::mailbox::Mailbox;
use crate::systems::other_systems;
use crate::{Timing, assets};
use anyhow::{Context, Result, bail};
use serde::Deserialize;
use spalla_api::devices::list::{DeviceQuery, ListDevices};
use spalla_api::mesh::status::ShowGatewayStatus;
use spalla_api::people::tokens::{CreateToken, NewToken};
use spalla_broker::clock;
use spalla_service::passwords;
use spalla_shared::device::{CommandPayload, Profile};
use spalla_shared::id::DeviceId;
use spalla_shared::resource::{self, Resource};
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;
use std::fs::{DirBuilder, OpenOptions};
use std::io::Write;
use std::iter;
use std::net::SocketAddr;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Mutex, mpsc};
use tokio::time::Instant;

pub const SITES: [&str; 3] = ["hq", "plant", "depot"];
/// Index of the gateway at hq, whose group receives the visitors.
pub const HQ: usize = 0;
pub const ORGANISATION: &str = "example";
pub const MESH: &str = "campus";
/// Ports of all gateways: three listeners each. The control plane has the next two.
const PORTS: u16 = 9;
/// How long the new gateways may take to elect a leader and apply the first resources.
const START_TIME_MAX: Duration = Duration::from_secs(180);
pub const DEVICE_PASSWORD: &str = "demo-device-password";
/// Buffered device actions.
const ACTIONS_LEN_MAX: usize = 10_000;

/// The resources that the demo applies: files of `config/`, embedded in the program. Profiles and flows come from the library.
const RESOURCES: &[&str] = &[
    include_str!("../../../../config/sites.yaml"),
    include_str!("../../../../config/pools.yaml"),
    include_str!("../../../../config/three-buildings/devices.yaml"),
    include_str!("../../../../config/areas.yaml"),
    PEOPLE,
    include_str!("../../../../config/roles.yaml"),
    include_str!("../../../../config/three-buildings/flow-settings.yaml"),
    include_str!("../../../../config/three-buildings/visits.yaml"),
];
/// Resources that are applied after the devices.
const REFERS_TO_DEVICES: [&str; 3] = ["kind: area", "kind: site", "kind: settings"];
/// The address of the camera in `config/three-buildings`. The demo has a picture instead.
const CAMERA: &str = "http://goods-camera.plant.example/still.jpg";

pub struct Environment {
    pub gateways: Mutex<Vec<GatewayProcess>>,
    /// Proxies between the gateways, by (from, to) as indices of [`SITES`].
    pub links: BTreeMap<(usize, usize), TcpProxy>,
    /// Proxy from each gateway to the cloud.
    pub cloud_links: Vec<TcpProxy>,
    pub cloud: Cloud,
    pub api: MeshApi,
    /// Address of the API and web interface of each gateway.
    pub api_addresses: Vec<SocketAddr>,
    /// Address of the systems in `other_systems.rs`.
    pub services: String,
    pub mailbox: Mailbox,
    /// The access control system of `existing_system.yaml`.
    pub stairs: Hikvision,
    pub devices: BTreeMap<DeviceId, Device>,
    pub observations: Arc<Observations>,
}

/// What the simulated visitors react to.
pub struct Streams {
    pub notifications: mpsc::Receiver<Notification>,
    /// Commands that devices have executed.
    pub device_actions: mpsc::Receiver<(DeviceId, CommandPayload)>,
}

impl Environment {
    /// Writes the configuration files, starts everything, applies the resources and connects the devices. `log` prints the progress.
    /// The gateways have the clock of this process, which may be in the past.
    pub async fn start(folder: &Path, timing: Timing, log: impl Fn(&str)) -> Result<(Arc<Self>, Streams)> {
        let first_port = ports::free_block(PORTS + 2)?;
        log("starting the control plane");
        let cloud = Cloud::start(&folder.join("cloud"), first_port + PORTS, ORGANISATION, MESH).await?;
        let (webhook, notifications) = http_server::start().await?;
        log("creating certificates and configuration files for hq, plant and depot");
        let sites = create_mesh(&folder.join("mesh"), first_port).await?;
        let mut links = BTreeMap::new();
        let mut cloud_links = Vec::new();
        let mut gateways = Vec::new();
        let mut apis = Vec::new();
        for (from, site) in sites.iter().enumerate() {
            let cloud_link = TcpProxy::open(cloud.mqtt).await?;
            let mut config: toml::Table = std::fs::read_to_string(&site.config)?.parse()?;
            config["peers"]["timing"] = toml::Value::try_from(timing)?;
            for (to, other) in sites.iter().enumerate().filter(|(to, _)| *to != from) {
                let link = TcpProxy::open(other.mesh_address).await?;
                config["peers"]["gateways"][to]["address"] = link.address.to_string().into();
                links.insert((from, to), link);
            }
            let services = format!(
                "cloud = {{ url = 'mqtt://{}', username = '{}', password_file = 'cloud-password', reconnect_max_s = 5, requests = true }}\nnotify.webhook = 'http://{webhook}/notify'\nhttp_calls.allow_local = true",
                cloud_link.address, cloud.login.username
            );
            config.extend(services.parse::<toml::Table>()?);
            write_secret(&site.config.with_file_name("cloud-password"), &cloud.login.password)?;
            let secrets = site.config.with_file_name("secrets");
            DirBuilder::new().recursive(true).mode(0o700).create(&secrets)?;
            write_secret(&secrets.join("hrms"), &format!("hosts: [ 127.0.0.1 ]\ntoken: {}\n", other_systems::TOKEN))?;
            let login = format!("hosts: [ 127.0.0.1 ]\nusername: {}\npassword: {}\n", hikvision::USER, hikvision::PASSWORD);
            write_secret(&secrets.join("stairs"), &login)?;
            std::fs::write(&site.config, toml::to_string(&config)?)?;
            cloud_links.push(cloud_link);
            apis.push((site.api_url.clone(), std::fs::read_to_string(&site.token_file)?.trim().to_owned()));
            let devices = SocketAddr::from(([127, 0, 0, 1], site.devices_port));
            gateways.push(GatewayProcess::new(site.site.clone(), site.config.clone(), devices));
        }
        let address_of = |(url, _): &(String, String)| url.trim_start_matches("http://").parse().with_context(|| format!("api_url {url}"));
        let api_addresses = apis.iter().map(address_of).collect::<Result<_>>()?;
        let api = MeshApi::new(apis)?;
        log("starting three gateways");
        for gateway in &mut gateways {
            if clock::behind().is_zero() {
                gateway.start()?;
            } else {
                gateway.start_in_past(clock::behind())?;
            }
        }
        let deadline = Instant::now() + START_TIME_MAX;
        let (others, devices) = split_resources()?;
        apply_resources(&api, &others, deadline, &mut gateways).await?;
        // The operator of the control plane may look, open doors and change the configuration.
        let allows =
            vec![Verb::View, Verb::Approve, Verb::Audit, Verb::Devices, Verb::Flows, Verb::Lockdown, Verb::Open, Verb::People, Verb::Start];
        let token = NewToken { name: "cloud".into(), allows, sites: Vec::new(), valid_days: None, valid_hours: None, service: false };
        api.anywhere(|| CreateToken { body: token.clone() }, deadline).await?;
        log("adding and connecting the devices");
        let observations = Arc::new(Observations::default());
        let (action_tx, device_actions) = mpsc::channel(ACTIONS_LEN_MAX);
        let services = format!("http://{webhook}");
        let connected = connect_devices(&api, &gateways, &devices, &observations, action_tx, &services, deadline).await?;
        let connections = assets::text("company/other_systems.yaml")?;
        for text in [connections.as_str(), include_str!("../../../../config/library/settings/booked-visit.yaml")] {
            api.apply(&text.replace("ADDRESS", &services), deadline).await?;
        }
        let gateways = Mutex::new(gateways);
        let stairs = Hikvision::start(0, 0).await?;
        let mailbox = Mailbox::start().await?;
        let environment =
            Self { gateways, links, cloud_links, cloud, api, api_addresses, services, mailbox, stairs, devices: connected, observations };
        environment.wait_for_devices(deadline).await?;
        Ok((Arc::new(environment), Streams { notifications, device_actions }))
    }

    async fn wait_for_devices(&self, deadline: Instant) -> Result<()> {
        loop {
            if let Ok(status) = self.api.anywhere(|| ShowGatewayStatus {}, deadline).await
                && status.data.devices.online == self.devices.len()
            {
                return Ok(());
            }
            check_running(&mut self.gateways.lock().await)?;
            if Instant::now() > deadline {
                let query = DeviceQuery { online: Some(false), ..DeviceQuery::default() };
                let offline = self.api.anywhere(|| ListDevices { query: query.clone() }, deadline).await;
                let offline = offline.context("devices did not connect in time")?;
                let names: Vec<&str> = offline.data.iter().map(|device| device.id.as_str()).collect();
                bail!("devices did not connect in time: {}", names.join(", "));
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    /// Index in [`SITES`] of the leader of the mesh group.
    pub async fn leader(&self) -> Option<usize> {
        for index in 0..SITES.len() {
            if let Ok(status) = self.api.at(index).call(ShowGatewayStatus {}).await
                && !status.freshness.stale
                && let Some(leader) = status.data.leader
            {
                return usize::try_from(leader.0).ok().and_then(|node| node.checked_sub(1)).filter(|index| *index < SITES.len());
            }
        }
        None
    }

    /// Disconnects a site from the other sites.
    pub fn cut_site(&self, index: usize) {
        self.links.iter().filter(|((from, to), _)| *from == index || *to == index).for_each(|(_, link)| link.cut());
    }

    pub fn is_cut_off(&self, index: usize) -> bool {
        !self.links.iter().any(|((from, _), link)| *from == index && link.is_up())
    }

    /// Moves a clock that is in the past forward, at most to the present: that of the gateways, and that of the devices in this process.
    pub async fn move_clock(&self, to: Timestamp) -> Result<()> {
        let step = Duration::from_millis(to.since(clock::wall_now()));
        let behind = clock::behind().saturating_sub(step);
        if behind == clock::behind() {
            return Ok(());
        }
        for gateway in self.gateways.lock().await.iter_mut() {
            gateway.set_clock_behind(behind)?;
        }
        clock::set_behind(behind);
        Ok(())
    }

    pub fn cut_cloud(&self) {
        self.cloud_links.iter().for_each(TcpProxy::cut);
    }

    /// Restores all connections and starts all stopped gateways.
    pub async fn restore(&self) -> Result<()> {
        self.links.values().chain(&self.cloud_links).for_each(TcpProxy::restore);
        for gateway in self.gateways.lock().await.iter_mut() {
            gateway.start()?;
        }
        Ok(())
    }

    pub async fn stop(&self) {
        for device in self.devices.values() {
            device.stop().await;
        }
        for gateway in self.gateways.lock().await.iter_mut() {
            gateway.stop().await;
        }
        self.cloud.stop().await;
    }
}

/// Gateways refuse a password that other users of the machine can read.
fn write_secret(path: &Path, text: &str) -> Result<()> {
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(path)?;
    Ok(file.write_all(text.as_bytes())?)
}

/// What `spalla init` reports.
#[derive(Deserialize)]
struct NewMesh {
    sites: Vec<Site>,
}

#[derive(Deserialize)]
struct Site {
    site: String,
    config: PathBuf,
    token_file: PathBuf,
    mesh_address: SocketAddr,
    devices_port: u16,
    api_url: String,
}

async fn create_mesh(folder: &Path, first: u16) -> Result<Vec<Site>> {
    let sites = SITES.map(|site| format!("--site {site}")).join(" ");
    let arguments = format!("init --organisation {ORGANISATION} --mesh {MESH} {sites} --ports {first},{},{}", first + 3, first + 6);
    Ok(run_command::<NewMesh>(&arguments, folder).await?.sites)
}

/// A device with its profile.
type DeviceWithProfile = (resource::Device, Arc<Profile>);

/// Separates the devices from the resources that must exist before them.
fn split_resources() -> Result<(Vec<&'static str>, Vec<DeviceWithProfile>)> {
    let mut devices = Vec::new();
    let mut others = Vec::new();
    for text in RESOURCES {
        let read = resource::read(text).map_err(|problems| {
            anyhow::anyhow!("invalid embedded resource: {}", problems.iter().map(ToString::to_string).collect::<Vec<_>>().join("; "))
        })?;
        if read.iter().any(|resource| matches!(resource, Resource::Device(_))) {
            devices
                .extend(read.into_iter().filter_map(|resource| if let Resource::Device(device) = resource { Some(device) } else { None }));
            continue;
        }
        others.push(*text);
    }
    let devices = devices
        .into_iter()
        .map(|device| {
            let profile = spalla_library::profile(&device.profile)
                .cloned()
                .map(Arc::new)
                .with_context(|| format!("profile {} of {}", device.profile, device.id))?;
            Ok((device, profile))
        })
        .collect::<Result<_>>()?;
    Ok((others, devices))
}

async fn apply_resources(api: &MeshApi, texts: &[&str], deadline: Instant, gateways: &mut [GatewayProcess]) -> Result<()> {
    for text in texts.iter().filter(|text| !REFERS_TO_DEVICES.iter().any(|kind| text.contains(kind))) {
        if let Err(error) = api.apply(text, deadline).await {
            check_running(gateways)?;
            return Err(error);
        }
    }
    check_running(gateways)
}

/// Fails with the end of the log if a gateway has stopped.
fn check_running(gateways: &mut [GatewayProcess]) -> Result<()> {
    match gateways.iter_mut().find_map(|gateway| (!gateway.is_running()).then_some(gateway)) {
        Some(gateway) => bail!("the gateway of {} stopped unexpectedly:\n{}", gateway.site, gateway.log_tail()),
        None => Ok(()),
    }
}

async fn connect_devices(
    api: &MeshApi,
    gateways: &[GatewayProcess],
    devices: &[DeviceWithProfile],
    observations: &Arc<Observations>,
    action_tx: mpsc::Sender<(DeviceId, CommandPayload)>,
    services: &str,
    deadline: Instant,
) -> Result<BTreeMap<DeviceId, Device>> {
    // One declaration gives all devices their login. The password is public, so a costly hash would protect nothing.
    let hash = passwords::hash_generated(DEVICE_PASSWORD).map_err(anyhow::Error::msg)?;
    let with_login = format!("kind: device\npassword_hash: '{hash}'\n");
    for kind in iter::once("kind: device").chain(REFERS_TO_DEVICES) {
        for text in RESOURCES.iter().filter(|text| text.contains(kind)) {
            let text = text.replace(CAMERA, &format!("{services}/camera")).replace("kind: device\n", &with_login);
            api.apply(&text, deadline).await?;
        }
    }
    let mut connected = BTreeMap::new();
    for (device, profile) in devices {
        let site = device.id.site();
        let gateway =
            gateways.iter().find(|gateway| gateway.site == site.as_str()).with_context(|| format!("no gateway for {}", device.id))?;
        let setup = Setup { id: device.id.clone(), password: DEVICE_PASSWORD.into(), profile: profile.clone(), gateway: gateway.devices };
        connected.insert(device.id.clone(), Device::start(setup, observations.clone(), action_tx.clone())?);
    }
    Ok(connected)
}
