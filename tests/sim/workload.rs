//! The load of a run: clients that send events, the door of each gateway, and periodic timers.

use crate::mesh::SimMesh;
use crate::resources;
use spalla_engine::state::effect::{EffectClass, Executor};
use spalla_engine::{Accepted, Command, Outcome, Reply};
use spalla_shared::id::{EffectId, NodeId};
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinHandle;

/// How often the gateway of a door checks for openings to execute.
const DOOR_POLL_INTERVAL: Duration = Duration::from_millis(30);
const TIMER_INTERVAL: Duration = Duration::from_millis(400);
/// Between two events of a client, in milliseconds.
const PAUSE_MS: std::ops::Range<u64> = 1..80;

/// Deploys the resources and connects the doors; returns when all of it is committed.
pub async fn prepare(mesh: &SimMesh) {
    mesh.propose_until_acknowledged("deploy", &resources::deploy(&mesh.nodes)).await;
    for node in &mesh.nodes {
        mesh.propose_until_acknowledged("node-up", &resources::node_up(*node, 1)).await;
        mesh.propose_until_acknowledged("presence", &resources::door_connected(*node, 1)).await;
    }
}

pub fn start(mesh: &Arc<SimMesh>, seed: u64, clients: u64) -> Vec<JoinHandle<()>> {
    let clients = (1..=clients).map(|number| tokio::spawn(run_client(mesh.clone(), number, seed)));
    let mut tasks: Vec<JoinHandle<()>> = clients.collect();
    tasks.extend(mesh.nodes.iter().map(|node| tokio::spawn(run_door(mesh.clone(), *node))));
    tasks.push(tokio::spawn(run_timers(mesh.clone())));
    tasks
}

async fn run_client(mesh: Arc<SimMesh>, number: u64, seed: u64) {
    let mut rng = fastrand::Rng::with_seed(seed ^ (number << 32));
    let mut count = 0;
    while !mesh.is_over() {
        count += 1;
        let id = format!("visit-{number}-{count}");
        let at = *rng.choice(&mesh.nodes).unwrap_or(&NodeId(1));
        mesh.propose_until_acknowledged(&id, &resources::visitor_arrived(&id, at)).await;
        tokio::time::sleep(Duration::from_millis(rng.u64(PAUSE_MS))).await;
    }
}

/// Executes openings like a gateway: requests the single attempt, opens if it is granted, and reports the result.
async fn run_door(mesh: Arc<SimMesh>, node: NodeId) {
    // A request without a response is repeated; a response is final.
    let mut decided: BTreeSet<EffectId> = BTreeSet::new();
    while !mesh.is_over() {
        tokio::time::sleep(DOOR_POLL_INTERVAL).await;
        for effect in pending_openings(&mesh, node, &decided) {
            let Some(Some(reply)) = mesh.propose("attempt", &Command::EffectAttempt { effect, node }).await else { continue };
            decided.insert(effect);
            if is_granted(&mesh, effect, node, &reply) {
                let outcome = Outcome::Done { output: Value::object([("status", Value::from("done"))]) };
                let done = Command::EffectDone { effect, outcome, node };
                tokio::spawn({
                    let mesh = mesh.clone();
                    async move { drop(mesh.propose_until_acknowledged("done", &done).await) }
                });
            }
        }
    }
}

fn is_granted(mesh: &SimMesh, effect: EffectId, node: NodeId, reply: &Reply) -> bool {
    let granted = *reply == Ok(Accepted::AttemptGranted);
    if granted {
        mesh.environment.log(format!("{node} opens its door for {effect:?}"));
        mesh.environment.lock().history.granted.entry(effect).or_default().push(node);
    }
    granted
}

fn pending_openings(mesh: &SimMesh, node: NodeId, decided: &BTreeSet<EffectId>) -> Vec<EffectId> {
    let Some(gateway) = mesh.gateway(node) else { return Vec::new() };
    let state = gateway.state().read();
    let open = state.effects.values().filter(|effect| {
        effect.class == EffectClass::Opening
            && effect.attempt.is_none()
            && effect.executor(&state) == Executor::Node(node)
            && !decided.contains(&effect.id)
    });
    open.map(|effect| effect.id).collect()
}

async fn run_timers(mesh: Arc<SimMesh>) {
    while !mesh.is_over() {
        tokio::time::sleep(TIMER_INTERVAL).await;
        mesh.propose("timers", &Command::TimersDue).await;
    }
}
