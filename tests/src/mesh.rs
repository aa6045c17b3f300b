//! A mesh of gateways in a temporary folder, with the configuration that `spalla init` writes.

use crate::api::Api;
use crate::device::Login;
use crate::node::Node;
use crate::wait::until;
use serde_json::{Value, json};
use spalla_demo::ports;
use spalla_demo::proxy::TcpProxy;
use spalla_node::config::Config;
use spalla_node::init::{BasePorts, InitOptions, SiteSpec, init};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Output;
use std::time::Duration;
use tempfile::TempDir;

/// Between two checks for convergence.
const CONVERGENCE_POLL_INTERVAL: Duration = Duration::from_millis(40);
/// Enough for a gateway to verify an audit trail of several hours.
const VERIFY_TIMEOUT: Duration = Duration::from_secs(120);

pub struct Mesh {
    pub nodes: Vec<Node>,
    program: PathBuf,
    /// With this code the first operator logs in.
    pub setup_code: String,
    pub folder: TempDir,
    /// Links by (from, to), as indices into `nodes`; empty unless created by [`Self::init_linked`].
    pub links: BTreeMap<(usize, usize), TcpProxy>,
}

impl Mesh {
    /// Writes the folders of one gateway per site, all on loopback, without starting them. `program` is the gateway binary.
    pub fn init(program: &str, sites: &[&str]) -> Self {
        let folder = tempfile::Builder::new().prefix("spalla-it-").tempdir().expect("a folder");
        let count = u16::try_from(sites.len()).expect("a few sites");
        let first = ports::free_block(count * 3).expect("free ports");
        let initialized = init(&InitOptions {
            folder: folder.path().join("mesh"),
            sites: sites.iter().map(|site| SiteSpec { name: (*site).into(), host: "127.0.0.1".into(), device_hosts: Vec::new() }).collect(),
            organisation: "example".into(),
            mesh: "campus".into(),
            ports: BasePorts { devices: first, mesh: first + count, api: first + 2 * count, ..BasePorts::default() },
            plain_mqtt: false,
            cloud_url: None,
        })
        .expect("init writes its files");
        let setup_code = initialized.setup_code;
        let nodes = initialized
            .sites
            .into_iter()
            .map(|site| {
                let token = std::fs::read_to_string(&site.token_file).expect("a token").trim().to_owned();
                let api = Api::new(site.api_url, token);
                let devices_port = site.devices_port.expect("plain MQTT on loopback");
                Node::new(Path::new(program), site.node.0, site.site.as_str(), site.config, devices_port, api)
            })
            .collect();
        Self { nodes, program: program.into(), setup_code, folder, links: BTreeMap::new() }
    }

    /// Like [`Self::init`], with a separate link for each direction between two gateways, so that tests can cut them. `hq#2` adds a
    /// second gateway to the site `hq`. Requires a tokio runtime.
    pub async fn init_linked(program: &str, sites: &[&str]) -> Self {
        let names: Vec<String> = sites.iter().map(|site| site.replace('#', "-")).collect();
        let mut mesh = Self::init(program, &names.iter().map(String::as_str).collect::<Vec<_>>());
        let listens: Vec<SocketAddr> = mesh.nodes.iter().map(|node| mesh_address(&node.config)).collect();
        for from in 0..sites.len() {
            let mut text = std::fs::read_to_string(&mesh.nodes[from].config).expect("a config");
            for (to, address) in listens.iter().enumerate().filter(|(to, _)| *to != from) {
                let link = TcpProxy::open(*address).await.expect("a free port");
                text = text.replace(&format!("\"{address}\""), &format!("\"{}\"", link.address));
                mesh.links.insert((from, to), link);
            }
            for (site, name) in sites.iter().zip(&names) {
                let own = site.split('#').next().unwrap_or(site);
                text = text.replace(&format!("\"{name}\""), &format!("\"{own}\""));
            }
            std::fs::write(&mesh.nodes[from].config, text).expect("a config");
            mesh.nodes[from].site = sites[from].split('#').next().unwrap_or_default().to_owned();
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
        for node in &self.nodes {
            node.wait_ready().await;
            // A new gateway registers a moment after it is ready. Until then, resources cannot name its site.
            until(&format!("the gateway of {} has registered", node.site), async || {
                let status = node.api.try_get("/status").await?;
                let is_own = |known: &Value| known["node"] == status.data()["node"];
                status.data()["nodes"].as_array().is_none_or(|nodes| nodes.iter().any(is_own)).then_some(())
            })
            .await;
        }
    }

    /// Waits until a gateway reports that it leads the mesh group; returns its index.
    pub async fn leader(&self) -> usize {
        until("a gateway leads", async || {
            for (index, node) in self.nodes.iter().enumerate() {
                if node.api.try_get("/status").await.is_some_and(|answer| answer.data()["role"] == "leader") {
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
        self.wait_converged_within("mesh", crate::wait::STEP_TIMEOUT).await
    }

    /// Like [`Self::wait_converged`], for any group that all gateways replicate and with a timeout of its own: verifying a long audit
    /// trail takes time. Panics with the differences.
    pub async fn wait_converged_within(&self, group: &str, timeout: Duration) -> Value {
        let mut difference = String::from("no gateway responded");
        let converged = tokio::time::timeout(timeout, async {
            loop {
                match self.common_digest(group).await {
                    Ok(digest) => return digest,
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
    async fn common_digest(&self, group: &str) -> Result<Value, String> {
        let digests = self.get_from_all(&format!("/state/digest?group={group}")).await?;
        let first = digests.first().cloned().unwrap_or_default();
        if digests.iter().any(|digest| *digest != first) {
            return Err(format!("digests differ: {}", Value::from(digests)));
        }
        let trails = self.get_from_all(&format!("/audit/verify?group={group}")).await?;
        let before = first["audit_seq"].as_u64().unwrap_or(0).saturating_sub(1);
        let heads = self.get_from_all(&format!("/audit?group={group}&limit=1&after={before}")).await?;
        let is_at_head = |head: &Value| first["audit_seq"] == 0 || head[0]["hash"] == first["audit_head"];
        let is_complete = |(trail, head): (&Value, &Value)| trail["result"] == "verified" && is_at_head(head);
        if trails.iter().zip(&heads).all(is_complete) {
            return Ok(first);
        }
        Err(format!("digest {first}, audit trails {}, records at its head {}", Value::from(trails), Value::from(heads)))
    }

    /// Sends a GET request to all gateways at the same time.
    async fn get_from_all(&self, path: &str) -> Result<Vec<Value>, String> {
        let requests = self.nodes.iter().map(|node| async move {
            let request = node.api.request("GET", &format!("/api/v1{path}")).timeout(VERIFY_TIMEOUT);
            node.api.send(request).await.map(|response| response.data().clone())
        });
        let responses: Option<Vec<Value>> = futures::future::join_all(requests).await.into_iter().collect();
        responses.ok_or_else(|| format!("a gateway does not respond to GET {path}"))
    }

    /// Declares a device at the site of a gateway and returns its login.
    pub async fn add_device(&self, index: usize, name: &str, profile: &str) -> Login {
        let node = &self.nodes[index];
        let id = format!("{}/{name}", node.site);
        // Each request sets a new password; the last one is valid.
        let added = node.api.post_with_retry("/devices", &json!({ "id": id, "profile": profile })).await;
        assert_eq!(added.status, 200, "{}", added.text);
        let password = added.data()["password"].as_str().expect("a password").to_owned();
        Login { id, password, port: node.devices_port }
    }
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

/// Whether `mesh status` reports gaps in the history of a gateway, or does not include the history of one.
pub fn has_history_gaps(status: &Value) -> bool {
    let has_gaps =
        |held: &Value| ["entries", "audit_records"].iter().any(|what| held["missing"][what].as_array().is_none_or(|gaps| !gaps.is_empty()));
    let members = status["members"].as_array().map(Vec::as_slice).unwrap_or_default();
    members.is_empty()
        || members.iter().any(|member| member["node_status"]["history"].as_array().is_none_or(|held| held.iter().any(has_gaps)))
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
