//! The data of an empty gateway, and its doors within a limit for all of its memory.

use crate::entrance::{Entrance, declare_entrances};
use crate::mesh::Mesh;
use crate::stats::LatencySummary;
use crate::tools::company::Company;
use crate::tools::company::cards::with_cards;
use crate::tools::company::setup::{declare_all, wait_for_ready_flows, wait_mirrored};
use anyhow::{Context, Result, ensure};
use std::path::Path;
use std::process::Command;
use std::time::Duration;

pub const LIMIT_MIB: u64 = 48;
const IDLE_TIME: Duration = Duration::from_secs(10);
const CARDS: usize = 100;
const CARDS_TIME: Duration = Duration::from_secs(6);
/// The limit in version 2 of cgroups, and in version 1.
const LIMIT_FILES: [&str; 2] = ["memory.max", "memory.limit_in_bytes"];

/// Without the program, which the kernel can drop from memory and read again.
pub async fn empty_data_mib(program: &str) -> f64 {
    let mesh = Mesh::start(program, &["hq"]).await;
    wait_for_ready_flows(&mesh.nodes[0].api).await;
    tokio::time::sleep(IDLE_TIME).await;
    mesh.nodes[0].anonymous_kib() as f64 / 1024.0
}

/// The longest time from a card to its door in ms, for a gateway that has run in `cgroup` since its first start.
pub async fn longest_card_within_limit(program: &str, cgroup: &Path) -> Result<f64> {
    let limit = LIMIT_FILES.iter().map(|name| cgroup.join(name)).find(|file| file.exists());
    let limit = limit.with_context(|| format!("{} is no cgroup with a memory controller", cgroup.display()))?;
    std::fs::write(&limit, (LIMIT_MIB << 20).to_string()).with_context(|| format!("cannot write {}", limit.display()))?;
    let mut mesh = Mesh::init(program, &["hq"]);
    let copy = mesh.folder.path().join("spalla");
    copy_uncached(program, &copy)?;
    mesh.nodes[0].set_program(&copy);
    mesh.nodes[0].start_in_cgroup(cgroup);
    mesh.wait_ready().await;
    let api = &mesh.nodes[0].api;
    wait_for_ready_flows(api).await;
    let logins = declare_entrances(&mesh, &[0]).await;
    declare_all(api, (0..CARDS).map(Company::card_holder), CARDS).await;
    wait_mirrored(&mesh.nodes, 1).await;
    let mut entrance = Entrance::connect(api, &logins[0]).await;
    let mut times = Vec::new();
    with_cards(&mut entrance, &mut (0..CARDS).cycle().map(Company::reading), &mut times, tokio::time::sleep(CARDS_TIME)).await;
    let summary = LatencySummary::of(times);
    eprintln!("cards within {LIMIT_MIB} MiB: {}", serde_json::json!(summary));
    summary.max_ms.context("no door has opened")
}

/// A page of a file counts for the cgroup that has read it first. So the gateway needs a program that no one else has in memory.
fn copy_uncached(program: &str, copy: &Path) -> Result<()> {
    std::fs::copy(program, copy)?;
    std::fs::File::open(copy)?.sync_all()?;
    let dropped = Command::new("dd").arg(format!("if={}", copy.display())).args(["iflag=nocache", "count=0", "status=none"]).status()?;
    ensure!(dropped.success(), "`dd` cannot drop {} from the page cache", copy.display());
    Ok(())
}
