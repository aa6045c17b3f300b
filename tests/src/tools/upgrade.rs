//! `cargo run -p spalla-tests -- upgrade`: runs an older build and this one in one mesh, deploys flows at both, lets instances run
//! across the upgrade, and compares the states of all gateways. It does so for each baseline, or for one commit or program.

use crate::api::start_instance;
use crate::{Mesh, baseline, until};
use anyhow::{Context, Result, ensure};
use serde_json::json;
use spalla_api::content::Yaml;
use spalla_api::flows::GroupQuery;
use spalla_api::flows::instances::ShowInstance;
use spalla_api::mesh::members::{ShowMeshStatus, ShowStateDigest};
use spalla_api::resources::apply::{ApplyQuery, ApplyResources};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

const SITES: [&str; 3] = ["hq", "plant", "depot"];

/// Tests a rolling upgrade from older builds to this one.
#[derive(clap::Args)]
pub struct Args {
    /// Commit of the older build. Default: each baseline, `tests/baseline/*/COMMIT`.
    #[arg(long)]
    revision: Option<String>,
    /// An older program that is built already.
    #[arg(long, value_name = "FILE", conflicts_with = "revision")]
    program: Option<PathBuf>,
}

pub fn run(args: Args) -> ExitCode {
    match upgrade_from_all(args) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn upgrade_from_all(args: Args) -> Result<()> {
    let newer = std::env::current_exe().context("this program has no path")?;
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    if let Some(older) = args.program {
        let older = older.canonicalize().with_context(|| format!("--program {}", older.display()))?;
        return runtime.block_on(upgrade(&older, &newer));
    }
    let revisions = match args.revision {
        Some(revision) => vec![revision],
        None => baseline::folders().iter().map(|folder| std::fs::read_to_string(folder.join("COMMIT"))).collect::<Result<_, _>>()?,
    };
    for revision in revisions.iter().map(|revision| revision.trim()) {
        let older = older_build(revision)?;
        runtime.block_on(upgrade(&older, &newer)).with_context(|| format!("upgrade from {revision}"))?;
    }
    Ok(())
}

/// Builds the older commit in a work tree of its own below `target`, which later runs use again.
fn older_build(revision: &str) -> Result<PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").canonicalize()?;
    let revision = git(&root, &["rev-parse", "--verify", &format!("{revision}^{{commit}}")])
        .with_context(|| format!("this clone does not have the commit {revision}; if it is shallow, run `git fetch --unshallow`"))?;
    let folder = root.join("target/upgrade").join(&revision);
    if !folder.join("Cargo.toml").exists() {
        git(&root, &["worktree", "prune"])?;
        git(&root, &["worktree", "add", "--detach", &folder.display().to_string(), &revision])?;
    }
    eprintln!("building {revision}");
    let target = root.join("target/upgrade/target");
    let status = Command::new("cargo")
        .args(["build", "--locked", "--bin", "spalla"])
        .current_dir(&folder)
        .env("CARGO_TARGET_DIR", &target)
        .status()?;
    ensure!(status.success(), "the build of {revision} failed");
    Ok(target.join("debug/spalla"))
}

pub(super) fn git(folder: &Path, arguments: &[&str]) -> Result<String> {
    let output = Command::new("git").current_dir(folder).args(arguments).output().context("cannot run git")?;
    ensure!(output.status.success(), "git {}: {}", arguments.join(" "), String::from_utf8_lossy(&output.stderr).trim());
    Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

async fn upgrade(older: &Path, newer: &Path) -> Result<()> {
    let mut mesh = Mesh::init(&older.display().to_string(), &SITES);
    for node in &mesh.nodes {
        std::fs::write(&node.config, baseline::older_settings(&node.config).to_string())?;
        std::fs::create_dir_all(node.config.with_file_name("secrets"))?;
    }
    mesh.start_all();
    mesh.wait_ready().await;
    let mut instances = Vec::new();
    deploy_and_start(&mesh, 0, "older", &mut instances).await?;
    for (upgraded, site) in SITES.iter().enumerate() {
        ensure!(mesh.nodes[upgraded].stop().await.success(), "the older gateway of {site} did not stop cleanly");
        mesh.nodes[upgraded].set_program(newer);
        mesh.nodes[upgraded].start();
        mesh.wait_ready().await;
        // At the upgraded gateway, and at one that still runs the older build, if any is left.
        deploy_and_start(&mesh, upgraded, &format!("newer-{site}"), &mut instances).await?;
        deploy_and_start(&mesh, SITES.len() - 1, &format!("last-{site}"), &mut instances).await?;
        wait_same_trail(&mesh).await;
        eprintln!("{site} is upgraded; the audit trails are equal, {} instances are running", instances.len());
    }
    until("the newest semantics are in force", async || {
        let status = mesh.nodes[0].api.try_call(ShowMeshStatus {}).await?;
        (status.data.semantics == spalla_shared::semantics::VERSION).then_some(())
    })
    .await;
    let leave = || start_instance("upgrade/leave-older", json!({}), Some("leave".into()));
    mesh.nodes[0].api.call_with_retry(leave).await.context("cannot end the instances")?;
    for id in &instances {
        until("an instance completes", async || {
            let shown = mesh.nodes[1].api.try_call(ShowInstance { id: id.as_str().into() }).await?;
            (shown.data.instance.status == "completed").then_some(())
        })
        .await;
    }
    // All gateways run the same build again, which have applied different parts of the log with the older one.
    mesh.wait_converged().await;
    println!("{}", json!({ "ok": true, "instances_completed": instances.len() }));
    Ok(())
}

/// Waits until all gateways have the same audit trail. Digests of the whole state are comparable between gateways of one build only.
async fn wait_same_trail(mesh: &Mesh) {
    until("all gateways have the same audit trail", async || {
        let requests = mesh.nodes.iter().map(|node| node.api.try_call(ShowStateDigest { query: GroupQuery::default() }));
        let digests = futures::future::join_all(requests).await.into_iter().collect::<Option<Vec<_>>>()?;
        digests.iter().all(|digest| digest.data.audit_head == digests[0].data.audit_head).then_some(())
    })
    .await;
}

/// Deploys two flows at one gateway and starts an instance that waits for an event.
async fn deploy_and_start(mesh: &Mesh, index: usize, name: &str, instances: &mut Vec<String>) -> Result<()> {
    let flows = format!(
        "document: {{ dsl: '1.0.3', namespace: upgrade, name: wait-{name}, version: '1.0.0' }}
do:
  - stay: {{ listen: {{ to: {{ one: {{ with: {{ type: upgrade.leave }} }} }} }} }}
  - note: {{ set: {{ left: '${{ [.[] | tostring] | length }}' }} }}
---
document: {{ dsl: '1.0.3', namespace: upgrade, name: leave-{name}, version: '1.0.0' }}
do: [ {{ leave: {{ emit: {{ event: {{ with: {{ type: upgrade.leave, source: /upgrade, data: {{}} }} }} }} }} }} ]
"
    );
    let api = &mesh.nodes[index].api;
    let applied = api.call_with_retry(|| ApplyResources { query: ApplyQuery::default(), body: Yaml(flows.clone()) }).await;
    applied.with_context(|| format!("the gateway of {} rejects a flow", mesh.nodes[index].site))?;
    instances.push(api.start_flow(&format!("upgrade/wait-{name}"), &json!({})).await);
    Ok(())
}
