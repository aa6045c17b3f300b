//! The work of a month in a large company, under the faults of the chaos run.
//!
//! ```text
//! Activity -> Campus -> gateways -> Equipment        FaultPlan -> gateways
//!               '------> Model <-------'             Inspection compares the model with both
//! ```
//!
//! It logs each fault, and keeps the folders of the gateways if a check fails.

mod activity;
mod campus;
mod cards;
mod equipment;
mod inspection;
mod model;
mod outages;
mod passes;
mod unlock_schedule;

use super::company::SITES;
use super::program::{Program, find_file};
use super::report::Report;
use crate::Node;
use crate::chaos::fault::{Fault, FaultPlan, FaultTimes};
use crate::chaos::{World, floating_address};
use crate::mesh::profile;
use activity::{Activity, Plan};
use campus::{Campus, require};
use inspection::Inspection;
use model::Check;
use serde_json::json;
use spalla_cloud::TestCloud;
use std::cell::Cell;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use tokio::process::Command;

/// Of each check.
const PRINTED_VIOLATIONS_MAX: usize = 20;
const SITES_WITH_SPARES: [&str; 6] = ["hq", "plant", "depot", "hq#2", "plant#2", "depot#2"];
const REPLACEMENTS_MAX: u32 = 8;
/// A replacement is left out if a gateway still fetches history after this time, in which no fault happens.
const BACKFILL_WAIT_MAX: Duration = Duration::from_secs(60);
/// Of the time. The next fault waits for a backup, which takes minutes in a large history.
const BACKUP_SHARE_MAX: f64 = 0.25;
/// On a saturated machine, one backup would otherwise keep the faults away for much of the run.
const BACKUP_WAIT_MAX: Duration = Duration::from_secs(120);

/// Runs cards, visits, leavers, lockdowns, erasures and backups under random faults, and compares the outcome with a model.
#[derive(clap::Args)]
pub struct Args {
    /// Seed of the faults and of who goes to which door; random by default.
    #[arg(long)]
    seed: Option<u64>,
    /// Real time for the work and the faults.
    #[arg(long, default_value_t = 120, value_parser = clap::value_parser!(u64).range(1..=720))]
    minutes: u64,
    /// Days whose work is done in that time.
    #[arg(long, default_value_t = 30, value_parser = clap::value_parser!(u32).range(1..=60))]
    days: u32,
    /// Employees. The numbers of passages, visits, leavers and rules follow from it.
    #[arg(long, default_value_t = 20_000, value_parser = clap::value_parser!(u32).range(12..=40_000))]
    people: u32,
    /// Turnstiles, each with a reader. Three of five are in the first building.
    #[arg(long, default_value_t = 2_000, value_parser = clap::value_parser!(u32).range(3..=5_000))]
    doors: u32,
    /// Seconds that the mesh gets for each step before the first fault, around an upgrade, and after the last fault.
    #[arg(long, default_value_t = 600, value_parser = clap::value_parser!(u64).range(1..=86_400))]
    settle_s: u64,
    /// Gives each building a second gateway and one address, and injects one fault at a time.
    #[arg(long)]
    spares: bool,
    #[command(flatten)]
    program: Program,
    /// The program of the previous release. The run begins with a rolling upgrade from it, which takes a quarter of `--minutes` more.
    #[arg(long, value_name = "PROGRAM", value_parser = find_file)]
    from: Option<String>,
}

pub async fn run(args: Args, report: &mut Report) {
    let seed = args.seed.unwrap_or_else(|| fastrand::u64(..1_000_000));
    Run { seed, program: args.program.path().into(), args, started: Instant::now() }.check(report).await;
}

struct Run {
    args: Args,
    seed: u64,
    program: PathBuf,
    started: Instant,
}

impl Run {
    async fn check(&self, report: &mut Report) {
        let cloud = TestCloud::start("example", "campus").await.expect("a cloud");
        let sites: &[&str] = if self.args.spares { &SITES_WITH_SPARES } else { &SITES };
        let mut world = World::start(&self.program.display().to_string(), sites, self.args.from.as_deref().map(Path::new), &cloud).await;
        if self.args.spares {
            give_buildings_one_address(&mut world).await;
        }
        world.mesh.folder.disable_cleanup(true);
        self.log(&format!("seed {}; the gateways' folders are in {}", self.seed, world.mesh.folder.path().display()));
        let (people, patience) = (self.args.people as usize, Duration::from_secs(self.args.settle_s));
        let plan = Plan::new(people, self.args.days as usize);
        let campus = Box::pin(self.set_up(&mut world, &plan)).await;
        let inspection = Inspection { campus: &campus, patience };
        self.log("the company is declared");
        inspection.gateways().await;
        inspection.admissions().await;
        campus.done.borrow_mut().retain(|what, _| matches!(*what, "passes_admitted" | "cards_admitted"));
        let is_set_up = campus.violations.borrow().is_empty();
        if is_set_up {
            self.work(&mut world, &inspection, &plan).await;
        }
        let done = campus.done.take();
        let outages = std::mem::take(&mut campus.state().outages);
        if is_set_up {
            // Both are checked again at the end, which can be half an hour away.
            let panics: Vec<String> = world.mesh.nodes.iter().flat_map(|node| node.panics()).chain(world.violations.clone()).collect();
            self.log(&format!("so far: {} wrong openings; processes: {panics:?}", campus.state().model.check_openings().len()));
            self.log(&format!("comparing people, roll calls and records with the model; done: {}", json!(done)));
            inspection.gateways().await;
            self.log("comparing the modes of the doors, and opening each");
            if self.args.spares {
                campus.deadline.set(Instant::now() + patience);
                unlock_schedule::check(&campus).await;
            }
            inspection.modes().await;
            inspection.admissions().await;
            self.log("comparing the states and audit trails");
            campus.deadline.set(Instant::now() + patience);
            campus.retry("equal states and audit trails", async || world.mesh.common_digest("mesh").await).await;
            self.log("backing up each gateway");
            campus.deadline.set(Instant::now() + patience * world.mesh.nodes.len() as u32);
            let back_up = async |config: &Path| campus.retry("a backup", async || self.back_up(config).await).await;
            futures::future::join_all(world.mesh.nodes.iter().map(|node| back_up(&node.config))).await;
        }
        let mut violations = campus.violations.take();
        violations.extend(campus.state().model.check_openings());
        violations.extend(outages.check(self.started));
        let panics = world.mesh.nodes.iter().flat_map(|node| node.panics());
        violations.extend(panics.chain(world.violations.iter().cloned()).map(|text| (Check::Process, text)));
        let mut by_check: BTreeMap<Check, Vec<&String>> = BTreeMap::new();
        for (check, text) in &violations {
            by_check.entry(*check).or_default().push(text);
        }
        by_check.values_mut().for_each(|texts| texts.truncate(PRINTED_VIOLATIONS_MAX));
        report.print(json!({ "seed": self.seed, "planned": plan, "done": done, "kept_out": outages.count_by_cause(), "violations": violations.len(), "first": by_check }));
        cloud.stop().await;
        world.mesh.folder.disable_cleanup(!violations.is_empty());
        report.require(violations.is_empty(), "the gateways differ from the model");
    }

    async fn set_up(&self, world: &mut World, plan: &Plan) -> Campus {
        let turnstile = match self.args.from {
            Some(_) => std::fs::read_to_string(crate::baseline::folder(3).join("config/profiles/turnstile.yaml")).expect("a profile"),
            None => profile("turnstile"),
        };
        for text in [turnstile, profile("card-reader")] {
            world.mesh.nodes[0].api.declare(&text).await;
        }
        let mut campus = Campus::connect(&world.mesh, self.args.people as usize, self.args.doors as usize).await;
        if self.args.from.is_some() {
            self.upgrade(world, &campus).await;
        }
        campus.complete(&world.mesh, 2 * plan.leavers).await;
        campus
    }

    /// Faults hit each mix of builds. No gateway is replaced meanwhile, since that would upgrade it. With spares, the restarts are the only
    /// faults, and must keep no one out for longer than a takeover.
    async fn upgrade(&self, world: &mut World, campus: &Campus) {
        let (duration, patience) = (Duration::from_secs(self.args.minutes * 15), Duration::from_secs(self.args.settle_s));
        let (gateways, is_upgraded) = (world.mesh.nodes.len(), Cell::new(false));
        passes::declare(campus).await;
        campus.deadline.set(Instant::now() + duration + patience);
        let faults = async {
            let mut steps = FaultPlan::new(!self.seed, gateways);
            for index in 0..gateways {
                let began = Instant::now();
                if self.args.spares {
                    tokio::time::sleep(duration / gateways as u32).await;
                }
                while began.elapsed() < duration / gateways as u32 {
                    let mut step = steps.step();
                    step.faults.retain(|fault| !matches!(fault, Fault::Replace { .. }));
                    self.log(&step.to_string());
                    world.run_step(&step).await;
                }
                self.log(&format!("upgrade {index}"));
                let led = sites_led_by(&world.mesh.nodes[index]).await;
                let stopped = Instant::now();
                led.into_iter().for_each(|site| campus.state().outages.add_stop_of_older_leader(site, stopped));
                world.upgrade(index, &self.program, patience).await;
                let times = FaultTimes { began: stopped, in_effect: stopped, ended: Instant::now() };
                campus.state().outages.add_fault(&Fault::Restart(index), times);
            }
            campus.deadline.set(Instant::now() + patience);
            let is_current = async || -> Result<(), String> {
                let status = campus.get(0, "/mesh/status").await?;
                require(status["data"]["semantics"] == spalla_shared::semantics::VERSION, &status)
            };
            campus.retry("the newest semantics", is_current).await;
            is_upgraded.set(true);
        };
        let passes = Box::pin(passes::walk(campus, duration, &is_upgraded));
        let cards = Box::pin(cards::walk(campus, &is_upgraded));
        let ((), issued, ()) = tokio::join!(Box::pin(faults), passes, cards);
        let kept_out = campus.state().outages.count_by_cause();
        self.log(&format!("upgraded; done: {}; kept out: {}", json!(*campus.done.borrow()), json!(kept_out)));
        for what in ["passes_admitted", "cards_admitted"] {
            if !campus.done.borrow().contains_key(what) {
                campus.fail(Check::Progress, format!("the upgrade had no {what}"));
            }
        }
        if self.args.spares {
            let unexplained = campus.state().outages.check(self.started);
            campus.violations.borrow_mut().extend(unexplained);
        }
        passes::end(campus, &issued, patience).await;
    }

    async fn work(&self, world: &mut World, inspection: &Inspection<'_>, plan: &Plan) {
        let (campus, began, duration) = (inspection.campus, Instant::now(), Duration::from_secs(self.args.minutes * 60));
        campus.deadline.set(began + duration + inspection.patience);
        campus.sends_times.set(true);
        campus.state().outages.kept_out.clear();
        let sites = campus.state().outages.sites.clone();
        if self.args.spares {
            unlock_schedule::declare(campus, duration + 2 * inspection.patience).await;
        }
        let faults = async {
            let (mut steps, mut backups) = (FaultPlan::new(self.seed, world.mesh.nodes.len()), 0_u32);
            let (mut backup_time, mut reported_at) = (Duration::ZERO, began);
            let mut replaced_at: Option<Instant> = None;
            while began.elapsed() < duration {
                if self.args.spares {
                    // A fault is single only if the gateways have recovered from the one before.
                    world.mesh.wait_ready_within(inspection.patience).await;
                }
                let step = if self.args.spares { steps.single_step(&sites) } else { steps.step() };
                if step.faults.iter().any(|fault| matches!(fault, Fault::Replace { .. })) {
                    if replaced_at.is_some_and(|at| at.elapsed() < duration / REPLACEMENTS_MAX) {
                        continue;
                    }
                    replaced_at = Some(Instant::now());
                    if tokio::time::timeout(BACKFILL_WAIT_MAX, world.wait_backfilled()).await.is_err() {
                        campus.count("replacements_left_out");
                        continue;
                    }
                    campus.count("replacements");
                }
                self.log(&step.to_string());
                let config = world.mesh.nodes[backups as usize % world.mesh.nodes.len()].config.clone();
                // One that a fault breaks is repeated during the next.
                let backup = async {
                    let due_at = (duration * backups / self.args.days).max(backup_time.div_f64(BACKUP_SHARE_MAX));
                    let started = Instant::now();
                    if began.elapsed() >= due_at && matches!(tokio::time::timeout(BACKUP_WAIT_MAX, self.back_up(&config)).await, Ok(Ok(())))
                    {
                        backups += 1;
                        campus.count("backups");
                    }
                    backup_time += started.elapsed();
                };
                let (times, ()) = tokio::join!(world.run_step(&step), backup);
                step.faults.iter().for_each(|fault| campus.state().outages.add_fault(fault, times));
                campus.state().model.deaths.clone_from(&world.deaths);
                campus.count("fault_steps");
                if reported_at.elapsed() >= duration / self.args.days {
                    reported_at = Instant::now();
                    self.log(&format!("done: {}", json!(*campus.done.borrow())));
                }
            }
            self.log("no more faults; waiting for the work that has begun");
            campus.deadline.set(Instant::now() + inspection.patience);
        };
        let activity = Activity { campus, seed: self.seed, began, duration };
        tokio::join!(Box::pin(faults), Box::pin(activity.run(plan)));
        for what in ["doors_opened", "cards_in_a_ban", "cards_without_a_rule", "visitors_admitted", "erasures", "lockdowns"] {
            if !campus.done.borrow().contains_key(what) {
                campus.fail(Check::Progress, format!("the run had no {what}"));
            }
        }
        let walks = campus.done.borrow().get("walks").copied().unwrap_or_default();
        if walks < plan.walks / 2 {
            campus.fail(Check::Progress, format!("only {walks} of {} walks were done; give the run more minutes", plan.walks));
        }
    }

    /// The command verifies the audit trails in the backup against its state.
    async fn back_up(&self, config: &Path) -> Result<(), String> {
        let (folder, mut command) = (tempfile::tempdir().expect("a folder"), Command::new(&self.program));
        command.args(["backup", "--out"]).arg(folder.path().join("mesh.backup")).arg("--config").arg(config);
        let output = command.kill_on_drop(true).output().await.expect("the command line runs");
        if output.status.success() { Ok(()) } else { Err(String::from_utf8_lossy(&output.stderr).into_owned()) }
    }

    fn log(&self, line: &str) {
        eprintln!("{} {:>8.1} s  {line}", spalla_broker::clock::wall_now(), self.started.elapsed().as_secs_f32());
    }
}

/// The buildings whose groups a gateway leads. Empty if it does not answer.
async fn sites_led_by(node: &Node) -> Vec<String> {
    let Some(status) = node.api.try_get("/status").await else { return Vec::new() };
    let led = status.data()["groups"].as_array().into_iter().flatten().filter(|group| group["leader"] == status.data()["node"]);
    led.filter_map(|group| Some(group["group"].as_str()?.strip_prefix("site:")?.to_owned())).collect()
}

/// Devices take the port of their building from its first gateway.
async fn give_buildings_one_address(world: &mut World) {
    for (index, site) in SITES.into_iter().enumerate() {
        let gateways: Vec<&Node> = world.mesh.nodes.iter().filter(|node| node.site == site).collect();
        world.mesh.nodes[index].devices_port = floating_address::open(&gateways).await;
    }
}
