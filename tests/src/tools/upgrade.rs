//! `cargo run -p spalla-tests -- upgrade`: upgrades a running mesh from an older build to this one, and compares the states of all gateways.
//! It does so for each baseline, or for one commit or program.
//!
//! From the previous release, the gateways are upgraded one after the other, under a load of writes, while instances and visits run.
//! From an older one, all stop.

use crate::api::start_instance;
use crate::baseline::writes;
use crate::entrance::{Entrance, EntranceLogins, card_holder, declare_entrances};
use crate::{Api, Mesh, Node, baseline, until};
use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use spalla_api::content::Yaml;
use spalla_api::devices::declared::{AddDevice, NewDevice};
use spalla_api::flows::GroupQuery;
use spalla_api::flows::instances::ShowInstance;
use spalla_api::mesh::members::{ShowMeshStatus, ShowStateDigest};
use spalla_api::resources::apply::{ApplyQuery, ApplyResources};
use spalla_node::legacy::is_too_old;
use spalla_shared::semantics::VERSION;
use std::cell::RefCell;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

const SITES: [&str; 3] = ["hq", "plant", "depot"];

/// Issues a pass for the door of the first site. Every baseline must accept it.
const PASS_FLOW: &str = "
{ kind: area, name: entrances, doors: [ hq/entrance ] }
---
document: { dsl: '1.0.3', namespace: upgrade, name: pass, version: '1.0.0' }
do:
  - issue:
      call: credential.issue:1.0.0@default
      with: { holder: vera, validUntil: '${ $workflow.input.until }' }
      export: { as: '{ credential: .credentialId }' }
  - grant:
      call: access.grant:1.0.0@default
      with: { credential: '${ $context.credential }', area: entrances }
      export: { as: '$context + { granted: true }' }
  - keep: { wait: { hours: 24 } }
";

/// Tests the upgrade from older builds to this one.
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
    upgrade_mesh(&mut mesh, newer).await
}

/// Upgrades a mesh of three sites whose gateways run an older build, in the way that the manual prescribes for that build.
pub async fn upgrade_mesh(mesh: &mut Mesh, newer: &Path) -> Result<()> {
    let mut instances = Vec::new();
    deploy_and_start(mesh, 0, "older", &mut instances).await?;
    let older = until("the semantics of the older build are in force", async || {
        let status = mesh.nodes[0].api.try_get("/mesh/status").await?;
        let supported = status.data()["members"][0]["node_status"]["semantics"].as_u64()?;
        (status.data()["semantics"] == supported).then_some(u32::try_from(supported).ok()?)
    })
    .await;
    if is_too_old(older, VERSION) {
        upgrade_all_at_once(mesh, newer).await?;
    } else {
        upgrade_one_by_one(mesh, newer, &mut instances).await?;
    }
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

async fn upgrade_one_by_one(mesh: &mut Mesh, newer: &Path, instances: &mut Vec<String>) -> Result<()> {
    let entrances = declare_reception(mesh).await;
    let mut visits = Vec::new();
    for (index, node) in mesh.nodes[..SITES.len()].iter().enumerate() {
        visits.push((index, check_in(&node.api, visits.len()).await));
    }
    let apis: Vec<Api> = mesh.nodes.iter().map(|node| node.api.clone()).collect();
    writes::declare(&apis[0]).await;
    let acknowledged = RefCell::default();
    for (upgraded, site) in SITES.iter().enumerate() {
        let restart = async {
            ensure!(mesh.nodes[upgraded].stop().await.success(), "the older gateway of {site} did not stop cleanly");
            start_newer(&mut mesh.nodes[upgraded], newer);
            mesh.wait_ready().await;
            Ok(())
        };
        writes::write_during(&apis, &acknowledged, restart).await?;
        // At the upgraded gateway, and at one that still runs the older build, if any is left.
        for (index, name) in [(upgraded, "newer"), (SITES.len() - 1, "last")] {
            deploy_and_start(mesh, index, &format!("{name}-{site}"), instances).await?;
            visits.push((index, check_in(&mesh.nodes[index].api, visits.len()).await));
        }
        wait_same_trail(mesh).await;
        eprintln!("{site} is upgraded; the audit trails are equal, {} instances and {} visits are running", instances.len(), visits.len());
    }
    wait_newest_semantics(mesh).await;
    let acknowledged = acknowledged.into_inner();
    acknowledged.assert_kept(mesh, &apis[0]).await;
    eprintln!("none of the {} writes that were acknowledged during the restarts is lost", acknowledged.count());
    for (index, logins) in entrances.iter().enumerate() {
        let api = &mesh.nodes[index].api;
        let mut entrance = Entrance::connect(api, logins).await;
        for (_, visit) in visits.iter().filter(|(site, _)| *site == index) {
            entrance.enter(&json!({ "token": visit.token })).await;
            let left = api.post_with_retry(&format!("/visits/{}/check-out", visit.id), &json!({})).await;
            ensure!(left.status == 200, "cannot check out the visit {}: {}", visit.id, left.text);
            let elsewhere = &mesh.nodes[(index + 1) % SITES.len()].api;
            wait_for_visit(elsewhere, &visit.id, |shown| shown["state"] == "gone").await;
        }
    }
    eprintln!("the passes of all {} visits have opened their doors, and the visits have ended", visits.len());
    Ok(())
}

/// The last gateway misses the upgrade, and starts again with the older build. Doors must open without it, and it can be removed.
async fn upgrade_all_at_once(mesh: &mut Mesh, newer: &Path) -> Result<()> {
    let logins = declare_older_entrance(&mesh.nodes[0]).await?;
    let token = issue_pass(&mesh.nodes[0].api).await;
    for node in &mut mesh.nodes {
        ensure!(node.stop().await.success(), "the older gateway of {} did not stop cleanly", node.site);
    }
    let mut forgotten = mesh.nodes.pop().context("the mesh has no gateway")?;
    mesh.nodes.iter_mut().for_each(|node| start_newer(node, newer));
    mesh.wait_ready().await;
    forgotten.start();
    let refusal = format!("refuses to work with gateway {}", forgotten.id);
    until("the older gateway is refused", async || mesh.nodes.iter().all(|node| node.log().contains(&refusal)).then_some(())).await;

    let hq = &mesh.nodes[0];
    let mut entrance = Entrance::connect(&hq.api, &logins).await;
    hq.wait_device_connected(&logins.door.id).await;
    for token in [token, issue_pass(&hq.api).await] {
        entrance.enter(&json!({ "token": token })).await;
    }
    let applied = async |api: &Api| Some(api.try_call(ShowStateDigest { query: GroupQuery::default() }).await?.data.audit_head);
    ensure!(applied(&forgotten.api).await != applied(&hq.api).await, "the older gateway still receives the log");
    let removed = hq.cli_async(&["mesh", "remove", &forgotten.id.to_string()]).await;
    ensure!(removed.status.success(), "cannot remove the older gateway: {}", String::from_utf8_lossy(&removed.stderr));
    wait_newest_semantics(mesh).await;
    eprintln!("the gateway that missed the upgrade was refused and removed, and a door has opened meanwhile");
    Ok(())
}

fn start_newer(node: &mut Node, newer: &Path) {
    node.set_program(newer);
    node.set_env(&[]);
    node.start();
}

async fn wait_newest_semantics(mesh: &Mesh) {
    until("the newest semantics are in force", async || {
        let status = mesh.nodes[0].api.try_call(ShowMeshStatus {}).await?;
        (status.data.semantics == VERSION).then_some(())
    })
    .await;
}

/// Gives each site an entrance for visitors, who need no approval.
async fn declare_reception(mesh: &Mesh) -> Vec<EntranceLogins> {
    let api = &mesh.nodes[0].api;
    api.wait_for_default_flows().await;
    let entrances = declare_entrances(mesh, &[0, 1, 2]).await;
    api.declare(&card_holder("anna", 1001)).await;
    for (site, logins) in SITES.iter().zip(&entrances) {
        let values = json!({ "entrances": [logins.door.id], "approval": "never" });
        api.declare(&json!({ "kind": "settings", "flow": "spalla/visitor", "site": site, "values": values }).to_string()).await;
    }
    for node in &mesh.nodes {
        until("the site has its settings", async || {
            let declared = async |api: &Api, group: &str, key: &str| {
                let shown = api.try_get("/mesh").await?;
                shown.data()["groups"].as_array()?.iter().find(|line| line["group"] == group)?[key].as_u64()
            };
            let mirrored = declared(&node.api, &format!("site:{}", node.site), "mirrored_index").await?;
            (mirrored >= declared(api, "mesh", "declared_index").await?).then_some(())
        })
        .await;
    }
    entrances
}

struct Visit {
    id: String,
    token: String,
}

async fn check_in(api: &Api, number: usize) -> Visit {
    let visitor = json!({ "name": format!("Visitor {number}"), "email": format!("visitor-{number}@example.org") });
    let entered =
        api.post_with_retry("/visits", &json!({ "visitor": visitor, "host": "anna", "check_in": true, "id_checked": true })).await;
    let id = entered.data()["id"].as_str().unwrap_or_else(|| panic!("the check-in has failed: {}", entered.text)).to_owned();
    let shown = wait_for_visit(api, &id, |shown| shown["credential"].is_string()).await;
    let token = api.credential_token(shown["credential"].as_str().unwrap_or_default()).await;
    Visit { id, token }
}

async fn wait_for_visit(api: &Api, id: &str, is_reached: impl Fn(&Value) -> bool) -> Value {
    until(&format!("the visit {id} has made its step"), async || {
        let shown = api.try_get(&format!("/visits/{id}")).await?.data().clone();
        is_reached(&shown).then_some(shown)
    })
    .await
}

/// Declares a reader, its door and the flow for passes, as the first baseline can.
async fn declare_older_entrance(node: &Node) -> Result<EntranceLogins> {
    for profile in ["qr-reader", "turnstile"] {
        node.api.declare(&std::fs::read_to_string(baseline::folder(2).join(format!("config/profiles/{profile}.yaml")))?).await;
    }
    let add = async |id: &str, profile: &str, opens: Option<String>| -> Result<crate::Login> {
        let body = NewDevice { id: id.into(), profile: Some(profile.into()), opens, ..NewDevice::default() };
        let password = node.api.expect(|| AddDevice { body: body.clone() }).await.data.password.context("the device has no password")?;
        Ok(crate::Login { id: id.into(), password, port: node.devices_port })
    };
    let door = add("hq/entrance", "turnstile", None).await?;
    let reader = add("hq/entrance-reader", "qr-reader", Some(door.id.clone())).await?;
    node.api.declare(PASS_FLOW).await;
    Ok(EntranceLogins { reader, door })
}

/// Returns the token of a new pass.
async fn issue_pass(api: &Api) -> String {
    let valid_until = spalla_broker::clock::wall_now().plus(86_400_000);
    let instance = api.start_flow("upgrade/pass", &json!({ "until": valid_until.to_rfc3339() })).await;
    let credential = until("the pass is granted", async || {
        let shown = api.try_get(&format!("/instances/{instance}")).await?;
        let context = &shown.data()["context"];
        if context["granted"] == true { context["credential"].as_str().map(str::to_owned) } else { None }
    })
    .await;
    api.credential_token(&credential).await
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
