//! Failing fsync: data that is not durable is never acknowledged, and the gateway reports the error and stops. It must not retry the
//! fsync, because after a failure the kernel may mark the lost pages as clean.
#![cfg(target_os = "linux")]

use crate::disk_faults::{LARGE, WRITES_MAX, assert_log_contains, write_note};
use crate::{NOTE_FLOW, PROGRAM, SITES};
use spalla_tests::{Mesh, Node};
use std::path::{Path, PathBuf};
use std::process::Command;

/// Index of the gateway that writes a snapshot after every 100 entries.
const OFTEN_SNAPSHOTS: usize = 2;

#[tokio::test]
async fn a_failed_fsync_of_the_log_stops_the_gateway_and_the_mesh_continues() {
    let (mut mesh, fault) = start_with_failing_fsync().await;

    // At the leader: a follower takes over. The path of the folder is specific to the gateway, so the others are not affected.
    let leader = mesh.leader().await;
    let other = (leader + 1) % 3;
    fault.start(&mesh.nodes[leader].data.join("raft"));
    write_note(&mesh.nodes[other], 1).await;
    assert_stopped(
        &mut mesh.nodes[leader],
        &["this gateway stops because of a fatal error; the other gateways continue", "raft log: writing failed"],
    )
    .await;
    fault.end();
    mesh.nodes[leader].start_with_env(&fault.env());
    mesh.nodes[leader].wait_ready().await;
    write_note(&mesh.nodes[leader], 1).await;
    mesh.wait_converged().await;

    // At a follower.
    let follower = (mesh.leader().await + 1) % 3;
    let other = (follower + 1) % 3;
    fault.start(&mesh.nodes[follower].data.join("raft"));
    write_note(&mesh.nodes[other], 1).await;
    assert_stopped(&mut mesh.nodes[follower], &["raft log: writing failed"]).await;
    write_note(&mesh.nodes[other], 1).await;
    fault.end();
    mesh.nodes[follower].start_with_env(&fault.env());
    mesh.nodes[follower].wait_ready().await;
    write_note(&mesh.nodes[follower], 1).await;
    mesh.wait_converged().await;
}

#[tokio::test]
async fn a_failed_fsync_of_the_history_or_a_snapshot_stops_the_gateway() {
    let (mut mesh, fault) = start_with_failing_fsync().await;
    for (index, part, len, expected) in [(1, "history.db", LARGE, "history"), (OFTEN_SNAPSHOTS, "snapshots", 1, "snapshot")] {
        fault.start(&mesh.nodes[index].data.join(part));
        let mut writes = 0;
        while mesh.nodes[index].is_running() {
            assert!(writes < WRITES_MAX, "the gateway still runs after {writes} writes, although fsync of {part} fails");
            write_note(&mesh.nodes[0], len).await;
            writes += 1;
        }
        assert_stopped(&mut mesh.nodes[index], &["this gateway stops because of a fatal error; the other gateways continue", expected])
            .await;
        fault.end();
        mesh.nodes[index].start_with_env(&fault.env());
        mesh.nodes[index].wait_ready().await;
        mesh.wait_converged().await;
    }
}

async fn assert_stopped(node: &mut Node, expected: &[&str]) {
    let status = node.wait_exit().await;
    assert_eq!(status.code(), Some(1), "{status}");
    assert_log_contains(node, expected);
    assert!(!node.log().contains("panicked"), "{}", node.log());
}

/// Controls the preloaded library `failing_fsync.c`.
struct FsyncFault {
    library: PathBuf,
    trigger: PathBuf,
}

impl FsyncFault {
    fn env(&self) -> [(&str, &Path); 2] {
        [("LD_PRELOAD", &self.library), ("IT_FSYNC_FAILS", &self.trigger)]
    }

    /// Makes fsync fail for every file below `folder`.
    fn start(&self, folder: &Path) {
        // Renames a complete file, so that the gateways never read a partial path.
        let complete = self.trigger.with_extension("new");
        std::fs::write(&complete, folder.to_str().expect("UTF-8")).expect("written");
        std::fs::rename(complete, &self.trigger).expect("renamed");
    }

    fn end(&self) {
        std::fs::remove_file(&self.trigger).expect("the trigger file is removed");
    }
}

async fn start_with_failing_fsync() -> (Mesh, FsyncFault) {
    let mut mesh = Mesh::init(PROGRAM, &SITES);
    mesh.configure(OFTEN_SNAPSHOTS, |config| config.peers.snapshot_every = Some(100));
    let fault = FsyncFault { library: build_library(mesh.folder.path()), trigger: mesh.folder.path().join("fsync-fails-for") };
    mesh.nodes.iter_mut().for_each(|node| node.start_with_env(&fault.env()));
    mesh.wait_ready().await;
    let applied = mesh.nodes[0].api.apply(NOTE_FLOW).await;
    assert_eq!(applied.status, 200, "{}", applied.text);
    (mesh, fault)
}

/// Compiles the library that overrides libc's `fsync`.
fn build_library(folder: &Path) -> PathBuf {
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/it/failing_fsync.c");
    let library = folder.join("failing_fsync.so");
    let compiled = Command::new("cc").args(["-shared", "-fPIC", "-o"]).arg(&library).args([source, "-ldl"]).status();
    assert!(compiled.expect("a C compiler, which the build needs as well").success());
    library
}
