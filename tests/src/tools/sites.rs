//! `cargo run --profile dist -p spalla-tests -- sites`: one mesh with many sites, each with a gateway and connected devices. Measures the
//! start, processor time and memory, requests of users, the loss of the leader, and of all gateways. Prints one JSON object;
//! progress goes to stderr.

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
use std::process::ExitCode;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;

/// For each of the steps that all gateways take at the same time.
const STEP_TIMEOUT: Duration = Duration::from_secs(600);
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

pub fn run(args: Args) -> ExitCode {
    let program = std::env::current_exe().expect("this program has a path").display().to_string();
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build().expect("a runtime");
    println!("{:#}", runtime.block_on(measure(&program, &args)));
    ExitCode::SUCCESS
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
    let logins = declare_devices(&mesh.nodes, devices_per_site).await;
    let devices: JoinSet<()> = logins.iter().cloned().map(report_states).collect();
    let connecting_s = wait_connected(&mesh.nodes, logins.len()).await;
    Sites { mesh, devices, start_s, joining_s, connecting_s }
}

async fn measure(program: &str, args: &Args) -> Value {
    let Sites { mut mesh, devices, start_s, joining_s, connecting_s } = start(program, args.sites, args.devices).await;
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
    until_within(STEP_TIMEOUT, "another gateway leads", async || start_flow(&other).await).await;
    let without_leader_ms = millis(began.elapsed());
    mesh.nodes[leader].start();

    eprintln!("all gateways are killed, and start again");
    mesh.kill_all();
    let restart_s = start_all(&mut mesh).await;
    let reconnecting_s = wait_connected(&mesh.nodes, devices.len()).await;
    json!({ "sites": args.sites, "devices": devices.len(), "start_s": start_s, "joining_s": joining_s,
        "connecting_devices_s": connecting_s,
        "usage": usage, "requests": requests, "without_leader_ms": without_leader_ms, "restart_s": restart_s, "reconnecting_devices_s": reconnecting_s })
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
    until_within(STEP_TIMEOUT, &format!("the gateway of {site} is ready"), async || {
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
        let has_flows = async || node.api.try_get("/flows").await?.text.contains("end-lockdown").then_some(());
        until_within(STEP_TIMEOUT, "each gateway has the ready flows", has_flows).await;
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

/// Declares `count` devices at each site, all with the same password.
async fn declare_devices(nodes: &[Node], count: u64) -> Vec<Login> {
    let password = "2b8c9ad1f06e4c57";
    let hash = spalla_service::passwords::hash_generated(password).expect("a hash");
    let logins = nodes.iter().flat_map(|node| {
        let login = |number| Login { id: format!("{}/sensor-{number}", node.site), password: password.into(), port: node.devices_port };
        (0..count).map(login)
    });
    let logins: Vec<Login> = logins.collect();
    for batch in logins.chunks(BATCH) {
        let declare = |login: &Login| format!("kind: device\nid: {}\nprofile: temperature-sensor\npassword_hash: {hash}\n", login.id);
        let documents = batch.iter().map(declare).collect::<Vec<_>>().join("---\n");
        nodes[0].api.declare(&documents).await;
    }
    eprintln!("{} devices are declared", logins.len());
    logins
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
        assert!(began.elapsed() < STEP_TIMEOUT, "not all devices connect");
        tokio::time::sleep(CONNECTIONS_POLL_INTERVAL).await;
    }
}

/// Processor time and memory of the gateways: of the leader, and the lowest, median and highest of all.
pub(super) async fn usage(mesh: &Mesh, duration: Duration) -> Value {
    let leader = mesh.leader().await;
    let times = || mesh.nodes.iter().map(Node::cpu_time).collect::<Vec<_>>();
    let before = times();
    tokio::time::sleep(duration).await;
    let cores = times().into_iter().zip(before).map(|(after, before)| rounded((after - before).div_duration_f64(duration)));
    let cores: Vec<f64> = cores.collect();
    let resident: Vec<f64> = mesh.nodes.iter().map(|node| rounded(node.resident_kib() as f64 / 1024.0)).collect();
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
