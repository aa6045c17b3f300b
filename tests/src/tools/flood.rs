//! Devices that publish as fast as possible at one gateway, and the effect on the commit latency of the mesh.

use super::program::Program;
use super::report::Report;
use crate::mesh::config_folder;
use crate::{Login, Mesh, Node};
use serde_json::json;
use spalla_shared::topic::DeviceTopic;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::task::JoinSet;

const PUBLISHERS: usize = 50;
/// Commits per measurement, which uses their median.
const COMMITS: usize = 41;
/// One successful round suffices, because other load on the machine may disturb some of them.
const ROUNDS: usize = 5;
/// The flood may at most double the commit latency.
const RATIO_MAX: f64 = 2.0;

const NOTE_FLOW: &str = "
document: { dsl: '1.0.3', namespace: it, name: note, version: '1.0.0' }
do: [ { note: { call: audit.note, with: { subject: '${ .about }', text: noted } } } ]
";

/// Measures commits while devices flood the leader with messages.
#[derive(clap::Args)]
pub struct Args {
    #[command(flatten)]
    program: Program,
}

/// Writes at another gateway than the flooded one, so that the result reflects the mesh and not the API of a gateway that is short of CPU.
pub async fn run(args: Args, report: &mut Report) {
    let mesh = Mesh::start(&args.program.path(), &["hq", "plant", "depot"]).await;
    let leader = mesh.leader().await;
    let (flooded, other) = (&mesh.nodes[leader], &mesh.nodes[(leader + 1) % 3]);
    let profile = std::fs::read_to_string(config_folder().join("profiles/temperature-sensor.yaml")).expect("a profile");
    for text in [&profile, NOTE_FLOW] {
        assert_eq!(other.api.apply(text).await.status, 200);
    }
    let sensor = mesh.add_device(leader, "sensor", "temperature-sensor").await;
    mesh.wait_converged().await;
    for round in 0..ROUNDS {
        let baseline = median_commit_time(other, &format!("baseline-{round}")).await;
        let flood = Flood::start(&sensor).await;
        let before = (Instant::now(), flooded.api.metric("spalla_mqtt_received_total").await);
        let flooded_time = median_commit_time(other, &format!("flooded-{round}")).await;
        let received = flooded.api.metric("spalla_mqtt_received_total").await - before.1;
        let per_second = received as f64 / before.0.elapsed().as_secs_f64();
        flood.stop().await;
        let ratio = flooded_time.as_secs_f64() / baseline.as_secs_f64();
        report.print(json!({
            "round": round,
            "commit_us": baseline.as_micros(),
            "flooded_commit_us": flooded_time.as_micros(),
            "messages_per_s": per_second.round(),
        }));
        report.require(received > 1000, &format!("the flood was not effective: the gateway received only {received} messages"));
        if ratio <= RATIO_MAX {
            return;
        }
    }
    report.require(false, &format!("in all rounds, a commit took more than {RATIO_MAX} times as long during the flood"));
}

/// The median time from the request to its response.
async fn median_commit_time(node: &Node, key: &str) -> Duration {
    let mut took = Vec::with_capacity(COMMITS);
    for number in 0..COMMITS {
        let body = json!({ "flow": "it/note", "input": { "about": "x" }, "key": format!("{key}-{number}") });
        let began = Instant::now();
        let response = node.api.post("/instances", &body).await;
        took.push(began.elapsed());
        assert_eq!(response.status, 200, "{}", response.text);
    }
    took.sort_unstable();
    took[took.len() / 2]
}

/// Publishes readings at QoS 0 as fast as the gateway receives them.
struct Flood {
    stop: Arc<AtomicBool>,
    publishers: JoinSet<()>,
}

impl Flood {
    async fn start(login: &Login) -> Self {
        let stop = Arc::new(AtomicBool::new(false));
        let written = Arc::new(AtomicU64::new(0));
        let mut publishers = JoinSet::new();
        let topic = DeviceTopic::State(login.device(), "temperature".into()).to_string();
        let mut one = vec![0x30, u8::try_from(2 + topic.len() + 4).expect("short"), 0, topic.len() as u8];
        one.extend(topic.as_bytes());
        one.extend(b"21.5");
        let batch: Arc<[u8]> = one.repeat(100).into();
        for number in 0..PUBLISHERS {
            let (stop, written, batch, login) = (stop.clone(), written.clone(), batch.clone(), login.clone());
            publishers.spawn(async move {
                let mut socket = TcpStream::connect(("127.0.0.1", login.port)).await.expect("connects");
                socket.write_all(&connect_packet(&login, number)).await.expect("sent");
                while !stop.load(Ordering::Relaxed) {
                    socket.write_all(&batch).await.expect("the connection stays open");
                    written.fetch_add(1, Ordering::Relaxed);
                }
            });
        }
        while written.load(Ordering::Relaxed) < 4 * PUBLISHERS as u64 {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        Self { stop, publishers }
    }

    async fn stop(self) {
        self.stop.store(true, Ordering::Relaxed);
        self.publishers.join_all().await;
    }
}

/// CONNECT packet for MQTT 3.1.1 with a clean session and without keep-alive.
fn connect_packet(login: &Login, number: usize) -> Vec<u8> {
    let mut body = b"\x00\x04MQTT\x04\xc2\x00\x00".to_vec();
    for part in [&format!("flood-{number}"), &login.id, &login.password] {
        body.extend([0, part.len() as u8]);
        body.extend(part.as_bytes());
    }
    [&[0x10, body.len() as u8], &body[..]].concat()
}
