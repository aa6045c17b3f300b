//! One mesh with many sites, each with a gateway and connected devices. Measures the start, processor time and memory, requests of users,
//! the loss of the leader, and that of all gateways.

use super::company::setup::{SETUP_TIMEOUT, declare_all, wait_for_ready_flows};
use super::company::{describe_device, login_at};
use super::program::this_program;
use super::report::{Report, measure_cores, measure_mib};
use crate::api::start_instance;
use crate::mesh::{config_folder, profile};
use crate::stats::{LatencySummary, millis, rounded};
use crate::{Api, Device, Login, Mesh, Node, until_within};
use futures::StreamExt;
use serde_json::{Value, json};
use spalla_api::mesh::status::CheckReadiness;
use spalla_broker::client::{ClientConfig, Version};
use spalla_broker::message::{Message, Qos};
use spalla_node::init::SITES_MAX;
use spalla_shared::topic::DeviceTopic;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;

/// Devices in one request.
const BATCH: usize = 500;
/// Interval at which a device reports its state.
const REPORT_INTERVAL: Duration = Duration::from_secs(60);
/// Longest delay before a device connects again.
const RECONNECT_DELAY_MAX: Duration = Duration::from_secs(10);
const CONNECTIONS_POLL_INTERVAL: Duration = Duration::from_secs(2);
/// Requests of each kind.
const REQUESTS: usize = 20;
pub(super) const PERSON: &str = "olga@example.com";
const FLOW: &str = "document: { dsl: '1.0.3', namespace: sites, name: note, version: '1.0.0' }\ndo:\n  - note: { set: { done: true } }\n";

/// Measures one mesh with many sites.
#[derive(clap::Args)]
pub struct Args {
    /// Sites, each with one gateway.
    #[arg(long, default_value_t = 60, value_parser = clap::value_parser!(u16).range(3..=128))]
    sites: u16,
    /// Devices at each site.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u64).range(1..=10_000))]
    devices: u64,
    /// Duration of the measurement of processor time.
    #[arg(long, default_value_t = 60, value_parser = clap::value_parser!(u64).range(1..=3_600))]
    seconds: u64,
}

/// A running mesh with connected devices, and the seconds that each step of its start took.
pub(super) struct Sites {
    pub mesh: Mesh,
    devices: JoinSet<()>,
    start_s: f64,
    joining_s: f64,
    connecting_s: f64,
}

pub(super) async fn start(program: &str, sites: u16, devices_per_site: u64) -> Sites {
    let names: Vec<String> = (1..=sites).map(|number| format!("site-{number}")).collect();
    let (first, joining) = names.split_at(names.len().min(SITES_MAX));
    let mut mesh = Mesh::init(program, &first.iter().map(String::as_str).collect::<Vec<_>>());
    let start_s = start_all(&mut mesh).await;
    let joining_s = join_all(&mut mesh, joining).await;

    let api = mesh.nodes[0].api.clone();
    let people = ["roles.yaml", "people.yaml"].map(|file| std::fs::read_to_string(config_folder().join(file)).expect("a file"));
    for text in [&profile("temperature-sensor"), &people[0], &people[1], FLOW] {
        api.declare(text).await;
    }
    let sensor = |node: &Node, number| login_at(format!("{}/sensor-{number}", node.site), node);
    let logins: Vec<Login> = mesh.nodes.iter().flat_map(|node| (0..devices_per_site).map(move |number| sensor(node, number))).collect();
    declare_all(&api, logins.iter().map(|login| describe_device(&login.id, "temperature-sensor")), BATCH).await;
    let devices: JoinSet<()> = logins.iter().cloned().map(report_states).collect();
    let connecting_s = wait_connected(&mesh.nodes, logins.len()).await;
    Sites { mesh, devices, start_s, joining_s, connecting_s }
}

pub async fn run(args: Args, report: &mut Report) {
    let Sites { mut mesh, devices, start_s, joining_s, connecting_s } = start(&this_program(), args.sites, args.devices).await;
    let usage = usage(&mesh, Duration::from_secs(args.seconds)).await;
    eprintln!("{usage}");
    let leader = mesh.leader().await;
    let session = mesh.nodes[0].api.log_in(PERSON).await;
    let requests = json!({
        "at_the_leader": requests(&mesh.nodes[leader].api, &session).await,
        // Its gateway has no vote.
        "at_the_last_site": requests(&mesh.nodes[mesh.nodes.len() - 1].api, &session).await,
    });

    eprintln!("the leader is killed");
    let other = mesh.nodes[(leader + 1) % mesh.nodes.len()].api.clone();
    let began = Instant::now();
    mesh.nodes[leader].kill();
    until_within(SETUP_TIMEOUT, "another gateway leads", async || start_flow(&other).await).await;
    let without_leader_ms = millis(began.elapsed());
    mesh.nodes[leader].start();

    eprintln!("all gateways are killed, and start again");
    mesh.kill_all();
    let restart_s = start_all(&mut mesh).await;
    let reconnecting_s = wait_connected(&mesh.nodes, devices.len()).await;
    report.print(json!({ "sites": args.sites, "devices": devices.len(), "start_s": start_s, "joining_s": joining_s,
        "connecting_devices_s": connecting_s,
        "usage": usage, "requests": requests, "without_leader_ms": without_leader_ms, "restart_s": restart_s, "reconnecting_devices_s": reconnecting_s }));
}

/// Starts all gateways at the same time. Returns the seconds until all were ready.
async fn start_all(mesh: &mut Mesh) -> f64 {
    let began = Instant::now();
    mesh.start_all();
    for node in &mut mesh.nodes {
        wait_ready(node).await;
    }
    let ready_s = seconds_since(began);
    eprintln!("all {} gateways are ready after {ready_s} s", mesh.nodes.len());
    ready_s
}

async fn wait_ready(node: &mut Node) {
    let site = node.site.clone();
    until_within(SETUP_TIMEOUT, &format!("the gateway of {site} is ready"), async || {
        assert!(node.is_running(), "the gateway of {site} ended");
        node.api.try_call(CheckReadiness {}).await.map(drop)
    })
    .await;
}

/// Adds gateways, one after the other. Returns the seconds until all were ready.
async fn join_all(mesh: &mut Mesh, sites: &[String]) -> f64 {
    let began = Instant::now();
    // The machine is busy until then. The ready flows also show that all gateways support large meshes.
    for node in &mesh.nodes {
        wait_for_ready_flows(&node.api).await;
    }
    for site in sites {
        let joined = mesh.add_gateway(0, site, &[]).await;
        mesh.nodes[joined].start();
        wait_ready(&mut mesh.nodes[joined]).await;
    }
    let ready_s = seconds_since(began);
    eprintln!("{} more gateways joined after {ready_s} s", sites.len());
    ready_s
}

/// A device that stays connected and reports its temperature.
async fn report_states(login: Login) {
    let config = ClientConfig { reconnect_delay_max: RECONNECT_DELAY_MAX, ..login.config(Version::V5) };
    let mut device = Device::start_connecting_with(&login, config);
    let mut interval = tokio::time::interval(REPORT_INTERVAL);
    loop {
        tokio::select! {
            event = device.events.recv() => if event.is_none() { return },
            _ = interval.tick() => {
                let topic = DeviceTopic::State(login.device(), "temperature".into()).to_string();
                let message = Message { topic, payload: r#"{"value":21.5}"#.into(), qos: Qos::AtMostOnce, ..Message::default() };
                // A state that cannot be delivered now is outdated later.
                let _ = tokio::time::timeout(REPORT_INTERVAL, device.client.publish(message)).await;
            }
        }
    }
}

/// Returns the seconds until `count` devices are connected.
pub(super) async fn wait_connected(nodes: &[Node], count: usize) -> f64 {
    let began = Instant::now();
    loop {
        // A gateway that is too busy to respond counts with the next attempt.
        let connections = futures::stream::iter(nodes).then(|node| node.api.try_metric("spalla_mqtt_connections"));
        let connected = connections.fold(0, async |sum, connections| sum + connections.unwrap_or(0)).await;
        let seconds = seconds_since(began);
        eprintln!("{connected} of {count} devices are connected after {seconds} s");
        if connected >= count as u64 {
            return seconds;
        }
        assert!(began.elapsed() < SETUP_TIMEOUT, "not all devices connect");
        tokio::time::sleep(CONNECTIONS_POLL_INTERVAL).await;
    }
}

/// Processor time and memory of the gateways: of the leader, and the lowest, median and highest of all.
pub(super) async fn usage(mesh: &Mesh, duration: Duration) -> Value {
    let leader = mesh.leader().await;
    let cores = measure_cores(&mesh.nodes, tokio::time::sleep(duration)).await;
    let resident = measure_mib(&mesh.nodes, Node::resident_kib);
    let spread = |mut values: Vec<f64>| {
        let at_leader = values[leader];
        values.sort_by(f64::total_cmp);
        json!({ "leader": at_leader, "lowest": values[0], "median": values[values.len() / 2], "highest": values[values.len() - 1] })
    };
    json!({ "cores_of_all": rounded(cores.iter().sum()), "cores": spread(cores), "resident_mib": spread(resident) })
}

async fn start_flow(api: &Api) -> Option<()> {
    api.try_call(start_instance("sites/note", Value::Null, None)).await.map(drop)
}

/// Times of pages of the web interface, and of a flow that ends at once.
async fn requests(api: &Api, session: &Api) -> Value {
    let mut results = serde_json::Map::new();
    for path in ["/", "/buildings", "/devices", "/devices?site=site-2", "/alarms"] {
        results.insert(path.into(), json!(page_times(api, session, path).await));
    }
    let mut times = Vec::new();
    for _ in 0..REQUESTS {
        let began = Instant::now();
        start_flow(api).await.expect("the flow starts");
        times.push(began.elapsed());
    }
    results.insert("start a flow".into(), json!(LatencySummary::of(times)));
    results.into()
}

pub(super) async fn page_times(api: &Api, session: &Api, path: &str) -> LatencySummary {
    let mut times = Vec::new();
    for _ in 0..REQUESTS {
        let began = Instant::now();
        let request = api.anonymous("GET", path).header("cookie", format!("spalla_session={}", session.token));
        let response = api.send(request).await.expect("the gateway responds");
        assert_eq!(response.status, 200, "{path}: {}", response.text);
        times.push(began.elapsed());
    }
    LatencySummary::of(times)
}

fn seconds_since(began: Instant) -> f64 {
    rounded(began.elapsed().as_secs_f64())
}
