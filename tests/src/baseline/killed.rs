//! The folder `killed` of a baseline: three gateways that were killed while they took writes, one of them long before the others.

use super::copy;
use super::writes::{self, Acknowledged};
use crate::chaos::machine::Machine;
use crate::wait::{STEP_TIMEOUT, until};
use crate::{Api, Mesh};
use serde::{Deserialize, Serialize};
use serde_json::json;
use spalla_broker::clock::wall_now;
use spalla_shared::time::Timestamp;
use std::cell::RefCell;
use std::path::Path;

/// The last one is behind.
const SITES: [&str; 3] = ["hq", "plant", "depot"];
const FOLDER: &str = "killed";
const RECORD: &str = "acknowledged.json";
/// What a test takes from its own `init`, because it has the ports, and what has no content.
const LEFT_OUT: [&str; 5] = ["spalla.toml", "api.token", "gateway.log", "data/reserve", "data/log-reserve"];
/// The lowest value allowed for the entries between two snapshots, and for those that the log keeps before the last one.
const SNAPSHOT_EVERY: u64 = 100;
const WRITES_BEFORE_FIRST_KILL: usize = 60;
/// Half of them are entries of the mesh group, whose log then no longer has all that the last gateway lacks.
const WRITES_AFTER_FIRST_KILL: usize = 480;

#[derive(Serialize, Deserialize)]
struct Record {
    killed_at: Timestamp,
    acknowledged: Acknowledged,
}

/// Lets `program` write the folder into `baseline`.
pub async fn write(program: &Path, baseline: &Path) {
    let mut mesh = Mesh::init(&program.display().to_string(), &SITES);
    for index in 0..SITES.len() {
        mesh.configure(index, |config| {
            (config.peers.snapshot_every, config.peers.snapshot_keep) = (Some(SNAPSHOT_EVERY), Some(SNAPSHOT_EVERY))
        });
    }
    mesh.start_all();
    mesh.wait_ready().await;
    let apis: Vec<Api> = mesh.nodes.iter().map(|node| node.api.clone()).collect();
    writes::declare(&apis[0]).await;
    for site in SITES {
        until(&format!("all gateways have the group of {site}"), async || mesh.common_digest(&format!("site:{site}")).await.ok()).await;
    }
    // The gateway that falls behind is a follower.
    if mesh.leader().await == 2 {
        apis[2].post_with_retry("/mesh/transfer", &json!({ "to": mesh.nodes[0].id })).await;
    }

    let acknowledged = RefCell::new(Acknowledged::default());
    let kill = async {
        let wait_for = async |count: usize| {
            let is_reached = async || (acknowledged.borrow().count() >= count).then_some(());
            crate::until_within(5 * STEP_TIMEOUT, &format!("{count} writes are acknowledged"), is_reached).await;
        };
        wait_for(WRITES_BEFORE_FIRST_KILL).await;
        mesh.nodes[2].kill();
        wait_for(WRITES_BEFORE_FIRST_KILL + WRITES_AFTER_FIRST_KILL).await;
        mesh.kill_all();
    };
    writes::write_during(&apis, &acknowledged, kill).await;

    let folder = baseline.join(FOLDER);
    for node in &mesh.nodes {
        let target = folder.join(&node.site);
        copy(node.config.parent().expect("a folder"), &target);
        LEFT_OUT.iter().for_each(|file| std::fs::remove_file(target.join(file)).expect("removed"));
    }
    let record = Record { killed_at: wall_now(), acknowledged: acknowledged.into_inner() };
    std::fs::write(folder.join(RECORD), serde_json::to_string_pretty(&record).expect("JSON") + "\n").expect("written");
}

/// A mesh of `program` with a copy of the folders, on a machine whose clock shows a second after the kill. Starts no gateway.
pub fn open(program: &str, baseline: &Path) -> (Mesh, Acknowledged) {
    let folder = baseline.join(FOLDER);
    let record: Record = serde_json::from_slice(&std::fs::read(folder.join(RECORD)).expect("a record")).expect("JSON");
    let mut mesh = Mesh::init(program, &SITES);
    let machine = Machine::new(mesh.folder.path(), "machine", &Machine::build_library(mesh.folder.path()));
    machine.set_clock_offset_ms(record.killed_at.plus(1_000).millis() - wall_now().millis());
    for node in &mut mesh.nodes {
        copy(&folder.join(&node.site), node.config.parent().expect("a folder"));
        node.set_env(&machine.env());
    }
    (mesh, record.acknowledged)
}
