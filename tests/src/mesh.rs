//! A mesh of gateways in a temporary folder, with the configuration that `spalla init` writes.

use crate::api::Api;
use crate::device::Login;
use crate::node::Node;
use crate::wait::{STEP_TIMEOUT, until, until_within};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::devices::declared::{AddDevice, NewDevice};
use spalla_api::flows::GroupQuery;
use spalla_api::mesh::member_status::{MeshStatus, ReportedHistory};
use spalla_api::mesh::members::{ShowStateDigest, StateDigest};
use spalla_api::mesh::status::{GatewayRole, ShowGatewayStatus};
use spalla_api::records::audit::{AuditQuery, AuditRecord, AuditVerification, SearchAudit, VerifyAudit};
use spalla_api::{Endpoint, Page};
use spalla_demo::ports;
use spalla_demo::proxy::TcpProxy;
use spalla_node::config::{Config, Timing};
use spalla_node::init::{BasePorts, InitOptions, SiteSpec, init};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Output;
use std::time::Duration;
use tempfile::TempDir;
use tokio::runtime::{Builder, Runtime};

/// Between two checks for convergence.
const CONVERGENCE_POLL_INTERVAL: Duration = Duration::from_millis(40);
/// Enough for a gateway to verify an audit trail of several hours.
const VERIFY_TIMEOUT: Duration = Duration::from_secs(600);

pub struct Mesh {
    pub nodes: Vec<Node>,
    program: PathBuf,
    /// With this code the first operator logs in.
    pub setup_code: String,
    pub folder: TempDir,
    /// Links by (from, to), as indices into `nodes`; empty unless created by [`Self::init_linked`].
    pub links: BTreeMap<(usize, usize), TcpProxy>,
    link_thread: LinkThread,
}

/// Forwards the traffic of the links, also while the test blocks its own thread.
#[derive(Default)]
struct LinkThread(Option<Runtime>);

impl LinkThread {
    async fn open(&mut self, target: SocketAddr) -> TcpProxy {
        let runtime = self.0.get_or_insert_with(|| Builder::new_multi_thread().worker_threads(1).enable_all().build().expect("a thread"));
        runtime.spawn(TcpProxy::open(target)).await.expect("no panic").expect("a free port")
    }
}

impl Drop for LinkThread {
    fn drop(&mut self) {
        // The ordinary drop of a runtime panics in an async test.
        if let Some(runtime) = self.0.take() {
            runtime.shutdown_background();
        }
    }
}

impl Mesh {
    /// Writes the folders of one gateway per site, all on loopback, without starting them. `program` is the gateway binary.
    /// `hq#2` adds a second gateway to the site `hq`.
    pub fn init(program: &str, sites: &[&str]) -> Self {
        Self::init_with_timing(program, sites, Timing::default())
    }

    /// Like [`Self::init`], with the option `--timing` of `spalla init`.
    pub fn init_with_timing(program: &str, sites: &[&str], timing: Timing) -> Self {
        let folder = tempfile::Builder::new().prefix("spalla-it-").tempdir().expect("a folder");
        let count = u16::try_from(sites.len()).expect("a few sites");
        let first = ports::free_block(count * 3).expect("free ports");
        // `init` takes each site once, so a further gateway gets a site of its own, which is renamed below.
        let spec =
            |site: &&str| SiteSpec { name: site.replace('#', "-").as_str().into(), host: "127.0.0.1".into(), device_hosts: Vec::new() };
        let initialized = init(&InitOptions {
            folder: folder.path().join("mesh"),
            sites: sites.iter().map(spec).collect(),
            organisation: "example".into(),
            mesh: "campus".into(),
            ports: BasePorts { devices: first, mesh: first + count, api: first + 2 * count, ..BasePorts::default() },
            plain_mqtt: false,
            cloud_url: None,
            timing,
        })
        .expect("init writes its files");
        let setup_code = initialized.setup_code;
        let nodes = initialized
            .sites
            .into_iter()
            .zip(sites)
            .map(|(site, name)| {
                rename_further_gateways(&site.config, sites);
                let token = std::fs::read_to_string(&site.token_file).expect("a token").trim().to_owned();
                let api = Api::new(site.api_url, token);
                let devices_port = site.devices_port.expect("plain MQTT on loopback");
                Node::new(Path::new(program), site.node.0, building_of(name), site.config, devices_port, api)
            })
            .collect();
        Self { nodes, program: program.into(), setup_code, folder, links: BTreeMap::new(), link_thread: LinkThread::default() }
    }

    /// Like [`Self::init`], with a separate link for each direction between two gateways, so that tests can cut them.
    pub async fn init_linked(program: &str, sites: &[&str]) -> Self {
        let mut mesh = Self::init(program, sites);
        let listens: Vec<SocketAddr> = mesh.nodes.iter().map(|node| mesh_address(&node.config)).collect();
        for from in 0..sites.len() {
            let mut text = std::fs::read_to_string(&mesh.nodes[from].config).expect("a config");
            for (to, address) in listens.iter().enumerate().filter(|(to, _)| *to != from) {
                let link = mesh.link_thread.open(*address).await;
                text = text.replace(&format!("\"{address}\""), &format!("\"{}\"", link.address));
                mesh.links.insert((from, to), link);
            }
            std::fs::write(&mesh.nodes[from].config, text).expect("a config");
        }
        mesh
    }

    /// Cuts all links between these gateways and the others; links among them stay up.
    pub fn isolate(&self, indices: &[usize]) {
        let is_cut = |(from, to): &(usize, usize)| indices.contains(from) != indices.contains(to);
        self.links.iter().filter(|(ends, _)| is_cut(ends)).for_each(|(_, link)| link.cut());
    }

    pub fn heal(&self) {
        self.links.values().for_each(TcpProxy::restore);
    }

    /// Sets `peers.timing` (`lan`, `metro` or `wan`) of all gateways; takes effect at their next start.
    pub fn set_timing(&self, timing: &str) {
        for node in &self.nodes {
            let text = std::fs::read_to_string(&node.config).expect("settings");
            let line = text.lines().find(|line| line.starts_with("timing = ")).expect("init writes the timing").to_owned();
            std::fs::write(&node.config, text.replace(&line, &format!("timing = \"{timing}\""))).expect("written");
        }
    }

    /// Changes the configuration of one gateway; takes effect at its next start.
    pub fn configure(&self, index: usize, change: impl FnOnce(&mut Config)) {
        let file = &self.nodes[index].config;
        let mut config = Config::load(file).expect("a config");
        change(&mut config);
        std::fs::write(file, toml::to_string(&config).expect("is written")).expect("a config");
    }

    /// Initializes the mesh, starts all gateways and waits until they are ready.
    pub async fn start(program: &str, sites: &[&str]) -> Self {
        let mut mesh = Self::init(program, sites);
        mesh.start_all();
        mesh.wait_ready().await;
        mesh
    }

    /// Adds a gateway to the mesh with `mesh invite` at the gateway `inviter` and `mesh join`, as an operator does. Returns its index;
    /// does not start it.
    pub async fn add_gateway(&mut self, inviter: usize, site: &str, invite_args: &[&str]) -> usize {
        let first = ports::free_block(3).expect("free ports");
        let node = self.invite_and_join(inviter, site, invite_args, [first, first + 1, first + 2]).await;
        self.nodes.push(node);
        self.nodes.len() - 1
    }

    /// Like [`Self::add_gateway`], without adding the gateway to `nodes`. `ports` are those for devices, for the mesh and for the API.
    pub async fn invite_and_join(&self, inviter: usize, site: &str, invite_args: &[&str], ports: [u16; 3]) -> Node {
        let invited = self.nodes[inviter].cli_async(&[&["mesh", "invite", "--json"], invite_args].concat()).await;
        let token = json_output(&invited)["token"].as_str().expect("a token").to_owned();
        let folder = (1..).map(|n| self.folder.path().join(format!("joined-{site}-{n}"))).find(|folder| !folder.exists());
        let folder = folder.expect("an unused folder name").display().to_string();
        let (ports_text, ca) = (ports.map(|port| port.to_string()).join(","), self.ca_folder().display().to_string());
        let arguments = ["mesh", "join", &folder, "--token", &token, "--site", site, "--ca", &ca, "--ports", &ports_text, "--json"];
        let joined = json_output(&self.nodes[inviter].cli_async(&arguments).await);
        let text = |name: &str| joined[name].as_str().expect("a text").to_owned();
        let token = std::fs::read_to_string(text("token_file")).expect("a token").trim().to_owned();
        let id = joined["node"].as_u64().expect("a node id");
        let api = Api::new(text("api_url"), token);
        Node::new(&self.program, id, site, text("config").into(), ports[0], api)
    }

    /// The folder with the certificate and key of the mesh's certificate authority.
    pub fn ca_folder(&self) -> PathBuf {
        self.folder.path().join("mesh/mesh-ca")
    }

    pub fn start_all(&mut self) {
        self.nodes.iter_mut().for_each(Node::start);
    }

    pub fn kill_all(&mut self) {
        self.nodes.iter_mut().for_each(Node::kill);
    }

    pub async fn wait_ready(&self) {
        self.wait_ready_within(STEP_TIMEOUT).await;
    }

    pub async fn wait_ready_within(&self, timeout: Duration) {
        for node in &self.nodes {
            node.wait_ready_within(timeout).await;
            // A new gateway registers a moment after it is ready. Until then, resources cannot name its site.
            until_within(timeout, &format!("the gateway of {} has registered", node.site), async || {
                let status = node.api.try_call(ShowGatewayStatus {}).await?.data;
                status.nodes.iter().any(|known| known.node == status.node).then_some(())
            })
            .await;
        }
    }

    /// Waits until a gateway reports that it leads the mesh group; returns its index.
    pub async fn leader(&self) -> usize {
        until("a gateway leads", async || {
            for (index, node) in self.nodes.iter().enumerate() {
                if node.api.try_call(ShowGatewayStatus {}).await.is_some_and(|status| status.data.role == GatewayRole::Leader) {
                    return Some(index);
                }
            }
            None
        })
        .await
    }

    /// Waits until all gateways have applied the same log entries and recorded them in their histories; returns their common state
    /// digest.
    pub async fn wait_converged(&self) -> Value {
        self.wait_converged_within("mesh", STEP_TIMEOUT).await
    }

    /// Like [`Self::wait_converged`], for any group that all gateways replicate and with a timeout of its own: verifying a long audit
    /// trail takes time. Panics with the differences.
    pub async fn wait_converged_within(&self, group: &str, timeout: Duration) -> Value {
        let mut difference = String::from("no gateway responded");
        let converged = tokio::time::timeout(timeout, async {
            loop {
                match self.common_digest(group).await {
                    Ok(digest) => return json!(digest),
                    Err(found) => difference = found,
                }
                tokio::time::sleep(CONVERGENCE_POLL_INTERVAL).await;
            }
        });
        match converged.await {
            Ok(digest) => digest,
            Err(_) => panic!("state and audit trail of {group} did not converge within {timeout:?}: {difference}"),
        }
    }

    /// Fetches all digests at the same time, then verifies all audit trails: a trail that has grown since still contains the head that
    /// the digest names.
    pub(crate) async fn common_digest(&self, group: &str) -> Result<StateDigest, String> {
        let of_group = || GroupQuery { group: Some(group.into()), site: None };
        let digests = self.call_all(|| ShowStateDigest { query: of_group() }).await?;
        let digests: Vec<StateDigest> = digests.into_iter().map(|digest| digest.data).collect();
        let first = digests.first().ok_or("the mesh has no gateway")?;
        if digests.iter().any(|digest| json!(digest) != json!(first)) {
            return Err(format!("digests differ: {digests:?}"));
        }
        let trails = self.call_all(|| VerifyAudit { query: of_group() }).await?;
        let after = Some(first.audit_seq.saturating_sub(1));
        let at_head = AuditQuery { group: Some(group.into()), limit: Some(1), after, ..AuditQuery::default() };
        let heads = self.call_all(|| SearchAudit { query: at_head.clone() }).await?;
        let is_at_head =
            |page: &Page<AuditRecord>| first.audit_seq == 0 || page.data.first().is_some_and(|head| head.hash == first.audit_head);
        if trails.iter().all(|trail| matches!(trail.data, AuditVerification::Verified { .. })) && heads.iter().all(is_at_head) {
            return Ok(first.clone());
        }
        Err(format!("digest {first:?}, audit trails {trails:?}, records at its head {heads:?}"))
    }

    /// Sends a request to all gateways at the same time.
    async fn call_all<E: Endpoint>(&self, request: impl Fn() -> E) -> Result<Vec<E::Response>, String> {
        let clients: Vec<_> = self.nodes.iter().map(|node| node.client().with_timeout(VERIFY_TIMEOUT)).collect();
        let responses = futures::future::join_all(clients.iter().map(|client| client.call(request()))).await;
        responses.into_iter().collect::<Result<_, _>>().map_err(|error| format!("{} fails: {error}", E::DECLARATION.name))
    }

    /// Declares a device at the site of a gateway and returns its login.
    pub async fn add_device(&self, index: usize, name: &str, profile: &str) -> Login {
        let node = &self.nodes[index];
        let id = format!("{}/{name}", node.site);
        // Each request sets a new password; the last one is valid.
        let body = NewDevice { id: id.clone(), profile: Some(profile.into()), ..NewDevice::default() };
        let password = node.api.expect(|| AddDevice { body: body.clone() }).await.data.password.expect("a password");
        Login { id, password, port: node.devices_port }
    }
}

/// `hq` for `hq#2`.
fn building_of(site: &str) -> &str {
    site.split_once('#').map_or(site, |(building, _)| building)
}

fn rename_further_gateways(config: &Path, sites: &[&str]) {
    let mut text = std::fs::read_to_string(config).expect("a config");
    for site in sites {
        text = text.replace(&format!("\"{}\"", site.replace('#', "-")), &format!("\"{}\"", building_of(site)));
    }
    std::fs::write(config, text).expect("a config");
}

/// Parses the output of a successful command as JSON.
pub fn json_output(output: &Output) -> Value {
    let (text, errors) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success(), "{text}{errors}");
    serde_json::from_str(&text).unwrap_or_else(|error| panic!("{error}: {text}"))
}

/// The address on which a gateway accepts connections from other gateways.
fn mesh_address(config: &Path) -> SocketAddr {
    let config = spalla_node::config::Config::read(config, []).expect("a config");
    config.peers.listen
}

/// Whether every gateway reports its history, and none has a gap.
pub fn has_complete_history(status: &MeshStatus) -> bool {
    let is_complete = |held: &ReportedHistory| held.missing.entries.is_empty() && held.missing.audit_records.is_empty();
    let mut histories = status.members.iter().map(|member| member.node_status.as_ref()?.history.as_ref());
    !status.members.is_empty() && histories.all(|history| history.is_some_and(|held| held.iter().all(is_complete)))
}

/// The opposite of [`has_complete_history`], for the JSON of `mesh status`. True for anything that is no status.
pub fn has_history_gaps(status: &Value) -> bool {
    !MeshStatus::deserialize(status).is_ok_and(|status| has_complete_history(&status))
}

/// The folder `config/` of the repository.
pub fn config_folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../config")
}

/// A shipped profile. The QR reader also declares the events that tests invent: a device may send no others.
pub fn profile(name: &str) -> String {
    let text = std::fs::read_to_string(config_folder().join(format!("profiles/{name}.yaml"))).expect("a profile");
    let invented = "    events:\n      badge: {}\n      panic: {}\n      seen: {}\n";
    if name == "qr-reader" { text.replace("    events:\n", invented) } else { text }
}
