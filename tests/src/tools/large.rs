//! A mesh with many devices and running instances. Measures how long joining gateways take to receive everything, and the requests of
//! users while gateways join, are killed and return.

use super::company::setup::declare_all;
use super::program::this_program;
use super::report::Report;
use super::restart::start_instances;
use crate::api::start_instance;
use crate::mesh::{has_complete_history, profile};
use crate::stats::{LatencySummary, millis};
use crate::{Api, Mesh, until_within};
use serde_json::{Value, json};
use spalla_api::devices::list::{DeviceQuery, ListDevices};
use spalla_api::flows::instances::{InstanceQuery, ListInstances};
use spalla_api::mesh::member_status::MeshStatus;
use spalla_api::mesh::members::ShowMeshStatus;
use spalla_api::mesh::status::ShowGatewayStatus;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// Devices in one request.
const BATCH: usize = 500;
const REQUEST_INTERVAL: Duration = Duration::from_millis(100);
/// A history of several gigabytes takes this long on a slow disk.
const JOIN_TIMEOUT: Duration = Duration::from_secs(3_600);

/// Measures a mesh with many devices and running instances.
#[derive(clap::Args)]
pub struct Args {
    /// Running instances; each waits for an event.
    #[arg(long, default_value_t = 100_000, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    instances: u64,
    #[arg(long, default_value_t = 10_000, value_parser = clap::value_parser!(u64).range(1..=100_000))]
    devices: u64,
    /// Duration of each phase without a change of the members.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..=3_600))]
    seconds: u64,
}

pub async fn run(args: Args, report: &mut Report) {
    let mut mesh = Mesh::start(&this_program(), &["hq"]).await;
    mesh.nodes[0].api.declare(&profile("room-lock")).await;
    let lock = |number| json!({ "kind": "device", "id": format!("hq/door-{number}"), "profile": "room-lock", "egress": "mechanical" });
    declare_all(&mesh.nodes[0].api, (0..args.devices).map(lock), BATCH).await;
    start_instances(&mesh.nodes[0].api, args.instances).await;
    let users = Users::start(&mesh.nodes[0].api, args.instances);
    let pause = Duration::from_secs(args.seconds);
    tokio::time::sleep(pause).await;

    let mut joins = Vec::new();
    for site in ["plant", "depot"] {
        users.enter(format!("{site} joins"));
        let began = Instant::now();
        let index = mesh.add_gateway(0, site, &["--site", site]).await;
        mesh.nodes[index].start();
        mesh.nodes[index].wait_ready().await;
        let ready_ms = millis(began.elapsed());
        let applied = mesh.nodes[0].api.expect(|| ShowGatewayStatus {}).await.data.applied;
        until_within(JOIN_TIMEOUT, "the new gateway has the whole history", async || {
            let status = mesh.nodes[0].api.try_call(ShowMeshStatus {}).await?.data;
            (has_history_up_to(&status, mesh.nodes.len(), applied) && has_complete_history(&status)).then_some(())
        })
        .await;
        joins.push(json!({ "ready_ms": ready_ms, "history_complete_ms": millis(began.elapsed()), "history_mb": history_mb(&mesh.nodes[index].data) }));
        eprintln!("{site} has joined: {}", joins.last().unwrap_or(&Value::Null));
    }
    users.enter("three gateways".into());
    tokio::time::sleep(pause).await;
    let term = term(&mesh).await;

    // The users' gateway keeps running.
    for index in [1, 2] {
        users.enter(format!("{} is killed and returns", mesh.nodes[index].site));
        mesh.nodes[index].kill();
        tokio::time::sleep(pause).await;
        mesh.nodes[index].start();
        mesh.nodes[index].wait_ready().await;
        mesh.wait_converged_within("mesh", JOIN_TIMEOUT).await;
    }
    report.print(json!({ "instances": args.instances, "devices": args.devices, "joins": joins, "elections_without_cause": self::term(&mesh).await - term,
        "resident_kib": mesh.nodes.iter().map(crate::Node::resident_kib).collect::<Vec<_>>(), "requests": users.summary() }));
}

/// Whether `count` gateways have recorded the history of the mesh group up to the log entry `index`.
fn has_history_up_to(status: &MeshStatus, count: usize, index: u64) -> bool {
    let groups = status.members.iter().filter_map(|member| member.node_status.as_ref()?.history.as_ref()).flatten();
    groups.filter(|held| held.group.as_str() == "mesh" && held.last_index >= index).count() == count
}

async fn term(mesh: &Mesh) -> u64 {
    mesh.nodes[0].api.expect(|| ShowGatewayStatus {}).await.data.term
}

fn history_mb(data: &Path) -> u64 {
    std::fs::metadata(data.join("history.db")).map_or(0, |file| file.len() / 1_000_000)
}

/// By phase and request.
type Times = BTreeMap<(String, &'static str), Vec<Duration>>;

/// Users of one gateway, who send one kind of request each, ten times a second.
struct Users {
    phase: Arc<Mutex<String>>,
    times: Arc<Mutex<Times>>,
    tasks: tokio::task::JoinSet<()>,
}

impl Users {
    fn start(api: &Api, instances: u64) -> Self {
        let (phase, times) = (Arc::new(Mutex::new("one gateway".to_owned())), Arc::default());
        let mut users = Self { phase, times, tasks: tokio::task::JoinSet::new() };
        for request in ["start a flow", "list instances", "list devices"] {
            let (api, phase, times) = (api.clone(), users.phase.clone(), users.times.clone());
            users.tasks.spawn(async move {
                for number in instances..=u64::MAX {
                    let began = Instant::now();
                    let limit = Some(50);
                    let succeeded = match request {
                        "start a flow" => api.call(start_instance("restart/wait", json!({ "n": number }), None)).await.is_ok(),
                        "list instances" => {
                            api.call(ListInstances { query: InstanceQuery { limit, ..InstanceQuery::default() } }).await.is_ok()
                        }
                        _ => api.call(ListDevices { query: DeviceQuery { limit, ..DeviceQuery::default() } }).await.is_ok(),
                    };
                    let phase = phase.lock().expect("not poisoned").clone();
                    // A rejected request is shown as a phase of its own.
                    let phase = if succeeded { phase } else { format!("{phase}: failed") };
                    times.lock().expect("not poisoned").entry((phase, request)).or_default().push(began.elapsed());
                    tokio::time::sleep(REQUEST_INTERVAL).await;
                }
            });
        }
        users
    }

    fn enter(&self, phase: String) {
        eprintln!("{phase}");
        *self.phase.lock().expect("not poisoned") = phase;
    }

    fn summary(&self) -> Vec<Value> {
        let times = self.times.lock().expect("not poisoned").clone();
        let line = |((phase, request), times)| json!({ "phase": phase, "request": request, "times": LatencySummary::of(times) });
        times.into_iter().map(line).collect()
    }
}
