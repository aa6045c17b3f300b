//! Full disks and corrupt files: the affected gateway reports the error and stops, the mesh continues, and the gateway returns after the
//! repair.

use crate::{NOTE_FLOW, PROGRAM, SITES};
use serde_json::json;
use spalla_tests::{Mesh, Node, until};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

/// Size of one large input in bytes: a few dozen of them fill the disk or cause a snapshot.
pub const LARGE: usize = 250_000;
/// Far more than a new gateway writes, far less than the test writes.
const FILE_LEN_MAX: u64 = 6 * 1024 * 1024;
/// Large writes by which the disk must be full or a snapshot must exist.
pub const WRITES_MAX: usize = 400;

#[tokio::test]
async fn a_gateway_with_a_disk_fault_stops_and_the_mesh_continues() {
    let mut mesh = Mesh::start(PROGRAM, &SITES).await;
    let applied = mesh.nodes[0].api.apply(NOTE_FLOW).await;
    assert_eq!(applied.status, 200, "{}", applied.text);

    // Simulates a full disk with a limit on the file size.
    assert!(mesh.nodes[2].stop().await.success());
    mesh.nodes[2].start_with_file_limit(FILE_LEN_MAX);
    mesh.nodes[2].wait_ready().await;
    let mut writes = 0;
    while mesh.nodes[2].is_running() {
        assert!(writes < WRITES_MAX, "{writes} large writes did not fill the disk");
        write_note(&mesh.nodes[0], LARGE).await;
        writes += 1;
    }
    let status = mesh.nodes[2].wait_exit().await;
    assert_eq!(status.code(), Some(1), "{status}");
    assert_log_contains(
        &mesh.nodes[2],
        &[
            "this gateway stops because of a fatal error; the other gateways continue",
            // The rest of this line depends on whether the log or a waiting group reports the error first.
            "error: stopped: ",
            "raft log: writing failed: file too large; check whether the disk is full or defective",
        ],
    );
    write_note(&mesh.nodes[1], 1).await;
    mesh.nodes[2].start();
    mesh.nodes[2].wait_ready().await;
    write_note(&mesh.nodes[2], 1).await;

    // Large writes cause a snapshot, after the one with which the semantics version began. Then the newest snapshot is corrupted.
    while snapshot_files(&mesh.nodes[1]).len() < 2 {
        assert!(writes < WRITES_MAX, "{writes} large writes made no snapshot");
        write_note(&mesh.nodes[0], LARGE).await;
        writes += 1;
    }
    mesh.wait_converged().await;
    mesh.nodes[1].kill();
    let newest = snapshot_files(&mesh.nodes[1]).pop().expect("a snapshot");
    let original = corrupt_middle(&newest);
    assert_refuses_to_start(&mut mesh.nodes[1], &["snapshot", "is corrupt", "under a new node id"]).await;
    write_note(&mesh.nodes[2], 1).await;
    std::fs::write(&newest, original).expect("the snapshot is restored");
    mesh.nodes[1].start();
    mesh.nodes[1].wait_ready().await;

    // Corrupts the middle of the log.
    mesh.nodes[0].kill();
    let folder = mesh.nodes[0].data.join("raft");
    let backup = mesh.folder.path().join("raft");
    copy_folder(&folder, &backup);
    let logs = files_with_extension(&folder, "raftlog");
    logs.iter().for_each(|log| drop(corrupt_middle(log)));
    assert_refuses_to_start(&mut mesh.nodes[0], &["raft", "damaged"]).await;
    write_note(&mesh.nodes[1], 1).await;
    std::fs::remove_dir_all(&folder).expect("removed");
    copy_folder(&backup, &folder);
    mesh.nodes[0].start();
    mesh.nodes[0].wait_ready().await;
    mesh.wait_converged().await;

    // A gateway whose data folder was deleted must not continue under its node id.
    mesh.nodes[2].kill();
    std::fs::remove_dir_all(&mesh.nodes[2].data).expect("wiped");
    assert_refuses_to_start(&mut mesh.nodes[2], &["was in this mesh before", "new node id"]).await;
    write_note(&mesh.nodes[0], 1).await;
}

/// Starts `NOTE_FLOW` with an input of about `len` bytes; repeats the request with the same key until it is acknowledged.
pub async fn write_note(node: &Node, len: usize) {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    let key = NEXT.fetch_add(1, Ordering::Relaxed).to_string();
    let body = json!({ "flow": "it/note", "input": { "about": "disk", "load": incompressible_text(len) }, "key": key });
    until("a write is acknowledged", async || {
        let response = node.api.post("/instances", &body).await;
        assert!(matches!(response.status, 200 | 503 | 504), "{}", response.text);
        (response.status == 200).then_some(())
    })
    .await;
}

/// Pseudorandom text, so that the log cannot compress it.
fn incompressible_text(len: usize) -> String {
    let mut state = 0x9E37_79B9_7F4A_7C15_u64;
    let mut next = || {
        state ^= state << 13;
        state ^= state >> 7;
        state ^= state << 17;
        char::from(b'0' + (state >> 32) as u8 % 64)
    };
    (0..len).map(|_| next()).filter(|letter| *letter != '\\').collect()
}

async fn assert_refuses_to_start(node: &mut Node, expected: &[&str]) {
    let before = node.log().len();
    node.start();
    let status = node.wait_exit().await;
    assert_eq!(status.code(), Some(1), "{status}");
    let log = node.log();
    let last = log.get(before..).unwrap_or_default().lines().last().unwrap_or_default();
    assert!(last.starts_with("error: ") && expected.iter().all(|part| last.contains(part)), "{last}");
    assert!(!log.get(before..).unwrap_or_default().contains("panicked"), "{log}");
}

pub fn assert_log_contains(node: &Node, expected: &[&str]) {
    let log = node.log();
    assert!(expected.iter().all(|part| log.contains(part)), "{log}");
}

fn snapshot_files(node: &Node) -> Vec<PathBuf> {
    files_with_extension(&node.data.join("snapshots/mesh"), "snapshot")
}

/// Sorted paths of the files in a folder with this extension.
fn files_with_extension(folder: &Path, ending: &str) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).into_iter().flatten();
    let mut found: Vec<PathBuf> = entries.map(|entry| entry.expect("an entry").path()).collect();
    found.retain(|path| path.extension().is_some_and(|extension| extension == ending));
    found.sort();
    found
}

fn copy_folder(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).expect("a folder");
    for entry in std::fs::read_dir(from).expect("a folder") {
        let path = entry.expect("an entry").path();
        std::fs::copy(&path, to.join(path.file_name().expect("a name"))).expect("copied");
    }
}

/// Flips bits in the middle of the written part of a file, which may be followed by preallocated zeros. Returns the original content.
fn corrupt_middle(path: &Path) -> Vec<u8> {
    let original = std::fs::read(path).expect("readable");
    let written = original.iter().rposition(|byte| *byte != 0).expect("not empty") + 1;
    let mut bytes = original.clone();
    bytes[written / 2..].iter_mut().take(8).for_each(|byte| *byte ^= 0xff);
    std::fs::write(path, bytes).expect("written");
    original
}
