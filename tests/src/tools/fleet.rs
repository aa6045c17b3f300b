//! Many simulated buildings at one control plane. Measures the time until events are acknowledged, and what the control plane needs.
//!
//! The buildings use only what gateway/docs/reference/cloud.md describes: messages are JSON, without the types of the gateways.

use super::program::Program;
use super::report::Report;
use crate::Api;
use crate::balancer;
use crate::control_plane::ControlPlane;
use crate::postgres::Postgres;
use crate::stats::{LatencySummary, rounded};
use serde_json::{Value, json};
use spalla_broker::client::{Client, ClientConfig, ClientEvent, Events};
use spalla_broker::clock::wall_now;
use spalla_broker::message::{Message, Qos};
use spalla_cloud::endpoints::buildings::{BuildingQuery, ListBuildings};
use spalla_cloud::endpoints::enrolment::{ClaimMesh, ClaimRequest, CodeRequest, CreateCode, ShowMeshTotals};
use spalla_shared::cloud_messages::MeshLogin;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tempfile::TempDir;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::Instant;

const ORGANISATION: &str = "fleet";
/// Events that were not acknowledged in this time are sent again.
const RESEND_AFTER: Duration = Duration::from_secs(10);
/// Buildings that connect at the same time.
const CONNECTING_MAX: usize = 64;
/// Batches that await their acknowledgement, and events in one: as gateways do.
const WINDOW: usize = 8;
const BATCH_LEN_MAX: u64 = 200;
/// How long the standby receives nothing before it takes over.
const STALL_TIME: Duration = Duration::from_secs(3);
/// How long the last acknowledgements may take.
const FINISH_TIME_MAX: Duration = Duration::from_secs(120);

/// Simulates many buildings at one control plane.
#[derive(clap::Args)]
pub struct Args {
    #[arg(long, default_value_t = 1_000, value_parser = clap::value_parser!(u64).range(1..=20_000))]
    buildings: u64,
    /// Buildings in one mesh, with one login.
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=250))]
    buildings_per_mesh: u64,
    /// Events per second of all buildings together.
    #[arg(long, default_value_t = 1_000, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    rate: u64,
    #[arg(long, default_value_t = 60, value_parser = clap::value_parser!(u64).range(1..=86_400))]
    seconds: u64,
    /// Kill the control plane in the middle and start it again, so that all buildings return at the same time.
    #[arg(long, conflicts_with = "postgres")]
    restart: bool,
    /// This many buildings return from an outage, each with --backlog events.
    #[arg(long, default_value_t = 0, value_name = "BUILDINGS")]
    returning: u64,
    #[arg(long, default_value_t = 70_000, value_name = "EVENTS")]
    backlog: u64,
    /// Use two control planes and PostgreSQL with a standby. After a third of the time, one control plane is killed, and after two thirds the
    /// primary database. Needs PostgreSQL.
    #[arg(long)]
    postgres: bool,
    /// Commits do not wait for the standby, so acknowledged events get lost.
    #[arg(long, requires = "postgres")]
    asynchronous: bool,
    #[command(flatten)]
    program: Program,
}

/// What the buildings connect to.
struct Cloud {
    /// The last one stays until the end.
    control_planes: Vec<ControlPlane>,
    mqtt: SocketAddr,
    postgres: Option<Postgres>,
    _folder: TempDir,
}

impl Cloud {
    async fn start(program: &str, args: &Args) -> Self {
        let folder = tempfile::tempdir().expect("a folder");
        if !args.postgres {
            let only = ControlPlane::start(program, folder.path()).await;
            return Self { mqtt: only.mqtt, control_planes: vec![only], postgres: None, _folder: folder };
        }
        let postgres = Postgres::start(!args.asynchronous);
        let store = postgres.url();
        let first = ControlPlane::start_with(program, ["--store", &store]).await;
        let second = ControlPlane::start_with(program, ["--store", &store]).await;
        let mqtt = balancer::open(vec![first.mqtt, second.mqtt]).await;
        Self { control_planes: vec![first, second], mqtt, postgres: Some(postgres), _folder: folder }
    }

    fn last(&self) -> &ControlPlane {
        self.control_planes.last().expect("at least one")
    }

    /// Causes the faults that were asked for.
    async fn fail(&mut self, Args { seconds, restart, .. }: &Args) {
        if *restart {
            tokio::time::sleep(Duration::from_secs(seconds / 2)).await;
            self.control_planes[0].restart();
            eprintln!("the control plane was killed and started again");
        }
        let Some(postgres) = &self.postgres else { return };
        tokio::time::sleep(Duration::from_secs(seconds / 3)).await;
        drop(self.control_planes.remove(0));
        eprintln!("a control plane was killed");
        tokio::time::sleep(Duration::from_secs(seconds / 3).saturating_sub(STALL_TIME)).await;
        postgres.stall_replication();
        tokio::time::sleep(STALL_TIME).await;
        postgres.fail_over();
        eprintln!("the standby has replaced the primary database");
    }
}

pub async fn run(args: Args, report: &mut Report) {
    let mut cloud = Cloud::start(&args.program.path(), &args).await;
    let api = cloud.last().api.clone();
    let start = Instant::now();
    let buildings = connect_all(&api, cloud.mqtt, &args).await;
    let connected_s = start.elapsed().as_secs_f64();
    eprintln!("{} buildings connected in {connected_s:.1} s", buildings.len());

    let interval = Duration::from_secs_f64(args.buildings as f64 / args.rate as f64);
    let (start, cpu_before) = (Instant::now(), cloud.last().cpu_time());
    let until = start + Duration::from_secs(args.seconds);
    let run = |building: Building| {
        let backlog = if building.number < args.returning { args.backlog } else { 0 };
        building.run(backlog, interval, until)
    };
    let mut running: JoinSet<_> = buildings.into_iter().map(run).collect();
    let opened = async {
        let mut times = Vec::new();
        while Instant::now() < until {
            tokio::time::sleep(Duration::from_secs(1)).await;
            let start = Instant::now();
            // A request without an answer counts with the time until it was given up.
            let _ = api.call(ListBuildings { query: BuildingQuery::default() }).await;
            times.push(start.elapsed());
        }
        times
    };
    let (opened, ()) = tokio::join!(opened, cloud.fail(&args));
    let cloud = cloud.last();
    let (mut delays, mut resent, mut ended_buildings, mut caught_up) = (Vec::new(), 0, Vec::new(), Vec::new());
    while let Some(ended) = running.join_next().await {
        let (building, sent) = ended.expect("no panic");
        delays.extend(sent.delays);
        caught_up.extend(sent.caught_up);
        resent += sent.resent;
        // It stays connected.
        ended_buildings.push((building, sent.newest));
    }
    let seconds = start.elapsed().as_secs_f64();
    let (mut events, mut missing, mut stored_twice) = (0, 0, 0);
    for (building, newest) in ended_buildings {
        let totals = cloud.api.expect(|| ShowMeshTotals { organisation: ORGANISATION.into(), mesh: building.group.clone() }).await.data;
        events += newest;
        missing += newest - totals.counts.received.min(newest);
        stored_twice += totals.stored_twice;
    }
    report.print(json!({
        "buildings": args.buildings,
        "connected_s": rounded(connected_s),
        "events": events,
        "events_per_s": (events as f64 / seconds).round(),
        "acknowledged": LatencySummary::of(delays),
        "backlogs": LatencySummary::of(caught_up),
        "resent": resent,
        "missing": missing,
        "stored_twice": stored_twice,
        "list_of_buildings": LatencySummary::of(opened),
        "control_plane": {
            "cores": rounded((cloud.cpu_time() - cpu_before).as_secs_f64() / seconds),
            "resident_mib": cloud.resident_kib() / 1024,
        },
    }));
    report.require(missing == 0 && stored_twice == 0, "events are missing, or stored twice");
}

async fn connect_all(api: &Api, mqtt: SocketAddr, args: &Args) -> Vec<Building> {
    let connecting = Arc::new(Semaphore::new(CONNECTING_MAX));
    let mut connected = JoinSet::new();
    for mesh in 0..args.buildings.div_ceil(args.buildings_per_mesh) {
        let login = Arc::new(claim(api, &format!("mesh-{mesh}")).await);
        let first = mesh * args.buildings_per_mesh;
        for number in first..(first + args.buildings_per_mesh).min(args.buildings) {
            let (login, connecting) = (login.clone(), connecting.clone());
            connected.spawn(async move {
                let _permit = connecting.acquire().await.expect("never closed");
                Building::connect(mqtt, &login, &format!("spalla/v1/{ORGANISATION}/mesh-{mesh}"), number).await
            });
        }
    }
    connected.join_all().await
}

/// The login of a new mesh.
async fn claim(api: &Api, mesh: &str) -> MeshLogin {
    let code = api.expect(|| CreateCode { body: CodeRequest { organisation: String::new() } }).await.data.code;
    let secret = code.rsplit('/').next().expect("a secret");
    api.expect(|| ClaimMesh { body: ClaimRequest { code: secret.into(), organisation: ORGANISATION.into(), mesh: mesh.into() } }).await.data
}

/// One gateway, with its connections for the mesh and for the group of its site.
struct Building {
    number: u64,
    /// `mesh-1~site-7`
    group: String,
    /// The topics of the group start with it.
    root: String,
    client: Client,
    events: Events,
    _mesh_connection: (Client, Events),
}

#[derive(Default)]
struct Sent {
    newest: u64,
    resent: u64,
    /// Between the publication of a batch and its acknowledgement, of buildings without a backlog.
    delays: Vec<Duration>,
    /// Time until the backlog was acknowledged.
    caught_up: Option<Duration>,
}

impl Building {
    async fn connect(mqtt: SocketAddr, login: &MeshLogin, mesh_root: &str, number: u64) -> Self {
        let mesh_connection = connect(mqtt, login, &format!("{mesh_root}/node/{number}/state")).await;
        let root = format!("{mesh_root}~site-{number}");
        let (client, events) = connect(mqtt, login, &format!("{root}/node/{number}/state")).await;
        client.subscribe(&format!("{root}/ack"), Qos::AtLeastOnce).await.expect("is granted");
        let summary = json!({
            "site": format!("site-{number}"), "node": number, "at": wall_now().millis(), "seq": 1, "boot": 1, "occupancy": number % 50,
            "doors": { "open": 1, "forced": 0, "held": 0 }, "devices_live": 20, "devices_stale": 0, "sensors": {}, "instances_running": 3,
            "instances_with_incident": 0, "work_items_open": 1, "alarms_open": 0, "outbox_depth": 0, "clock_skew_ms": 0,
        });
        client.publish(message(&format!("{root}/sum/site-{number}"), &summary, true)).await.expect("is accepted");
        let group = root.rsplit('/').next().unwrap_or_default().to_owned();
        Self { number, group, root, client, events, _mesh_connection: mesh_connection }
    }

    /// Sends `backlog` events at once, then one per `interval` until `until`, and waits until all are acknowledged.
    async fn run(mut self, backlog: u64, interval: Duration, until: Instant) -> (Self, Sent) {
        let (mut sent, mut acknowledged, mut sent_upto) = (Sent { newest: backlog, ..Sent::default() }, 0, 0);
        let (start, mut window) = (Instant::now(), WINDOW);
        // Not all buildings at the same moment.
        let mut next_event = Instant::now() + interval.mul_f64((self.number % 1_000) as f64 / 1_000.0);
        let mut waiting: Vec<(u64, Instant)> = Vec::new();
        while Instant::now() < until || acknowledged < sent.newest {
            assert!(Instant::now() < until + FINISH_TIME_MAX, "{}: events after {acknowledged} are not acknowledged", self.group);
            let resend_at = waiting.first().map(|(_, at)| *at + RESEND_AFTER);
            let wake = [Some(next_event).filter(|at| *at < until), resend_at, Some(until.max(Instant::now() + RESEND_AFTER))];
            tokio::select! {
                event = self.events.recv() => match event {
                    // Also after the first connection, which does no harm.
                    Some(ClientEvent::Connected { session_present: false }) => {
                        let (client, topic) = (self.client.clone(), format!("{}/ack", self.root));
                        tokio::spawn(async move { client.subscribe(&topic, Qos::AtLeastOnce).await });
                    }
                    Some(ClientEvent::Message(ack)) => {
                        let ack: Value = serde_json::from_slice(&ack.payload).expect("JSON");
                        acknowledged = ack["upto_seq"].as_u64().expect("a sequence").max(acknowledged);
                        window = ack["window"].as_u64().map_or(WINDOW, |window| usize::try_from(window).unwrap_or(WINDOW).max(1));
                        let answered: Vec<_> = waiting.extract_if(.., |(seq, _)| *seq <= acknowledged).map(|(_, at)| at.elapsed()).collect();
                        match backlog {
                            0 => sent.delays.extend(answered),
                            _ if acknowledged >= backlog => _ = sent.caught_up.get_or_insert(start.elapsed()),
                            _ => {}
                        }
                    }
                    _ => {}
                },
                () = tokio::time::sleep_until(wake.into_iter().flatten().min().unwrap_or(until)) => {}
            }
            if resend_at.is_some_and(|at| Instant::now() >= at) && !waiting.is_empty() {
                sent.resent += sent_upto - acknowledged;
                sent_upto = acknowledged;
                waiting.clear();
            }
            while next_event <= Instant::now() && next_event < until {
                sent.newest += 1;
                next_event += interval;
            }
            while sent.newest > sent_upto && waiting.len() < window {
                let upto = sent.newest.min(sent_upto + BATCH_LEN_MAX);
                let batch = self.batch(acknowledged, sent_upto, upto);
                sent_upto = upto;
                waiting.push((sent_upto, Instant::now()));
                // Only the acknowledgement of the control plane counts, not that of its broker.
                let client = self.client.clone();
                tokio::spawn(async move { client.publish(batch).await });
            }
        }
        (self, sent)
    }

    fn batch(&self, acknowledged_seq: u64, after_seq: u64, newest: u64) -> Message {
        let event = |seq: u64| {
            json!({
                "id": format!("{}-{seq}", self.group), "source": format!("/sites/site-{}/devices/door-1", self.number),
                "type": "spalla.device.passed", "subject": format!("site-{}/door-1", self.number), "time": wall_now().millis(),
                "data": { "credentialId": "c0ffee", "direction": "in", "person": "Vera Visitor" },
            })
        };
        let items: Vec<Value> = (after_seq + 1..=newest).map(|seq| json!({ "seq": seq, "class": "state", "event": event(seq) })).collect();
        let body = json!({
            "incarnation": self.group, "epoch": 1, "acknowledged_seq": acknowledged_seq, "after_seq": after_seq, "historical": false,
            "items": items,
        });
        message(&format!("{}/ev", self.root), &body, false)
    }
}

/// Connects with a will and reports the gateway as online, as a gateway does.
async fn connect(mqtt: SocketAddr, login: &MeshLogin, state_topic: &str) -> (Client, Events) {
    let state = |online: bool| json!({ "online": online, "at": wall_now().millis(), "role": "leader", "version": "fleet" });
    let mut config = ClientConfig::new(mqtt.ip().to_string(), mqtt.port(), state_topic.replace('/', "-"));
    (config.username, config.password) = (Some(login.username.clone()), Some(login.password.clone()));
    config.will = Some(message(state_topic, &state(false), true));
    let (client, events) = Client::connect(config).expect("no TLS");
    client.publish(message(state_topic, &state(true), true)).await.expect("is accepted");
    (client, events)
}

fn message(topic: &str, body: &Value, retain: bool) -> Message {
    let content_type = Some("application/json".into());
    Message { topic: topic.into(), payload: body.to_string().into(), qos: Qos::AtLeastOnce, retain, content_type, ..Message::default() }
}
