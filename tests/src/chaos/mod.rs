//! Chaos test: runs three real gateways under load, injects random faults from a seed, then lets the mesh recover and checks the
//! observations of clients and devices against Spalla's guarantees.
//!
//! ```text
//! FaultPlan (seed) -> faults -> processes (kill, pause, replace), links (cut, half-open, one-way, slow, lossy),
//!                               machines (clock jump, full or failing disk, power cut)
//! Load              -> events, visits          Observations <- acknowledgements, commands that devices received
//! EntranceWorkload  -> cards, blocks and lockdowns: no door opens for somebody blocked, or in a lockdown
//! RegisterWorkload  -> concurrent writes and reads at all gateways, checked for linearizability
//! Verdict           <- Observations, RegisterWorkload, state digests, audit trails, sequence numbers in the cloud
//! ```

mod entrances;
pub mod fault;
pub mod faulty_link;
pub mod floating_address;
pub mod linearizability;
pub mod load;
pub mod machine;
pub mod observations;
mod replace;
mod verdict;

use crate::device::Login;
use crate::mesh::{Mesh, config_folder};
use crate::wait::{STEP_TIMEOUT, until, until_within};
use entrances::EntranceWorkload;
use fault::{Fault, FaultPlan, FaultTimes, Step};
use faulty_link::{FaultyLink, LinkCondition};
use linearizability::RegisterWorkload;
use load::Load;
use machine::Machine;
use nix::sys::signal::Signal;
use observations::{Death, Observations};
use spalla_cloud::TestCloud;
use spalla_node::config::Cloud as CloudSettings;
use std::collections::BTreeMap;
use std::num::NonZeroU16;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};
pub use verdict::Verdict;

const SITES: [&str; 3] = ["hq", "plant", "depot"];

/// Time for a gateway with a bad disk to notice it. Under load it writes within that time, unless it is isolated.
const DISK_FAULT_TIMEOUT: Duration = Duration::from_secs(10);

/// Time for the load to complete once all gateways are ready again. Includes the linearizability check of the last register.
const LOAD_END_TIMEOUT: Duration = Duration::from_secs(120);

/// When to stop injecting faults.
#[derive(Clone, Copy, Debug)]
pub enum Until {
    Steps(usize),
    Instant(Instant),
}

/// Runs the test with `program` as the gateway binary. `log` receives each step when it starts.
pub async fn run(program: &str, seed: u64, until: Until, log: impl Fn(&str)) -> Verdict {
    let cloud = TestCloud::start("example", "campus").await.expect("a cloud");
    let mut world = World::start(program, &SITES, None, &cloud).await;
    // Keeps the folders if the test panics.
    world.mesh.folder.disable_cleanup(true);
    log(&format!("the gateways' folders are in {}", world.mesh.folder.path().display()));
    let observations = Arc::new(Observations::default());
    let (sensors, doors) = world.add_devices().await;
    let apis: Vec<_> = world.mesh.nodes.iter().map(|node| node.api.clone()).collect();
    let mut entrances = EntranceWorkload::start(&world.mesh).await;
    let mut load = Load::start(&apis, &sensors, &doors, &observations);
    let mut registers = RegisterWorkload::start(&apis);
    let mut plan = FaultPlan::new(seed, SITES.len());
    let mut steps = 0;
    while match until {
        Until::Steps(count) => steps < count,
        Until::Instant(end) => Instant::now() < end,
    } {
        let step = plan.step();
        log(&format!("{steps}: {step}"));
        world.run_step(&step).await;
        steps += 1;
    }
    log("no more faults; waiting until the load has completed");
    world.mesh.wait_ready().await;
    let deadline = tokio::time::Instant::now() + LOAD_END_TIMEOUT;
    let (pending, report, mut at_entrances) =
        tokio::join!(load.finish(deadline), registers.finish(deadline), entrances.finish(deadline, &world.deaths));
    world.violations.append(&mut at_entrances.violations);
    // Logged now, because the checks below may time out before there is a verdict.
    pending.iter().chain(&report.violations).chain(&world.violations).for_each(|violation| log(violation));
    world.violations.extend(pending);
    let mut verdict = Verdict::of(&world.mesh, &observations, report, &cloud, steps, &world.deaths).await;
    verdict.entrances = at_entrances;
    verdict.violations.append(&mut world.violations);
    verdict.lost_bytes = world.lost_bytes;
    verdict.replaced = world.replaced;
    drop((load, entrances));
    cloud.stop().await;
    world.mesh.folder.disable_cleanup(!verdict.violations.is_empty());
    verdict
}

/// The gateways, with the links and machines that faults act on.
pub(crate) struct World {
    pub mesh: Mesh,
    /// By (from, to), as indices into `mesh.nodes`. All links to a gateway that replaced another one are the same link.
    links: BTreeMap<(usize, usize), Arc<FaultyLink>>,
    /// One per gateway, in the order of `mesh.nodes`.
    machines: Vec<Machine>,
    /// Incorrect behaviour of gateways during the run.
    pub violations: Vec<String>,
    /// Bytes of the Raft logs that power cuts discarded.
    lost_bytes: u64,
    /// Number of gateways that were removed and replaced.
    replaced: usize,
    pub deaths: Vec<Death>,
}

impl World {
    /// `sites` is as for [`Mesh::init`]. With `older`, each gateway runs that program until its [`Self::upgrade`].
    pub async fn start(program: &str, sites: &[&str], older: Option<&Path>, cloud: &TestCloud) -> Self {
        let mut mesh = Mesh::init(program, sites);
        let initial: Vec<toml::Table> = mesh.nodes.iter().map(|node| crate::baseline::older_settings(&node.config)).collect();
        let links = faulty_link::connect_through_links(&mesh).await.into_iter().map(|(ends, link)| (ends, Arc::new(link))).collect();
        for index in 0..sites.len() {
            mesh.configure(index, |config| {
                let settings = CloudSettings::new(format!("mqtt://{}", cloud.address));
                config.cloud = Some(CloudSettings { reconnect_max_s: NonZeroU16::MIN, ..settings });
            });
        }
        if let Some(older) = older {
            for (node, settings) in mesh.nodes.iter_mut().zip(initial) {
                node.set_program(older);
                keep_only_addresses(&node.config, settings);
            }
        }
        let folder = mesh.folder.path();
        let library = Machine::build_library(folder);
        let machines: Vec<_> = sites.iter().map(|site| Machine::new(folder, &format!("machine-of-{site}"), &library)).collect();
        for (node, machine) in mesh.nodes.iter_mut().zip(&machines) {
            node.start_with_env(&machine.env());
        }
        mesh.wait_ready().await;
        Self { mesh, links, machines, violations: Vec::new(), lost_bytes: 0, replaced: 0, deaths: Vec::new() }
    }

    /// Declares the resources of the load, and a sensor and a door for each gateway.
    async fn add_devices(&self) -> (Vec<Login>, Vec<Login>) {
        let profile = |name: &str| std::fs::read_to_string(config_folder().join(format!("profiles/{name}.yaml"))).expect("a profile");
        // The simulated barriers have no sensor for vehicles.
        let barrier = profile("parking-barrier").replace(", only_if: { property: occupied, is: false }", "");
        for text in [&*profile("turnstile"), &*barrier, load::RESOURCES, linearizability::FLOW] {
            self.mesh.nodes[0].api.declare(text).await;
        }
        let (mut sensors, mut doors) = (Vec::new(), Vec::new());
        for index in 0..SITES.len() {
            sensors.push(self.mesh.add_device(index, "turnstile", "turnstile").await);
            doors.push(self.mesh.add_device(index, "barrier", "parking-barrier").await);
        }
        (sensors, doors)
    }

    /// `patience`: with a large company, the debug build of a baseline is slow to recover from a fault.
    pub async fn upgrade(&mut self, index: usize, program: &Path, patience: Duration) {
        self.mesh.wait_ready_within(patience).await;
        let node = &mut self.mesh.nodes[index];
        let status = node.stop().await;
        if !status.success() {
            self.violations.push(format!("the older gateway of {} exited with {status}", node.site));
        }
        node.set_program(program);
        self.restart(index);
        self.mesh.wait_ready_within(patience).await;
    }

    pub async fn run_step(&mut self, step: &Step) -> FaultTimes {
        let began = Instant::now();
        for fault in &step.faults {
            self.start_fault(fault).await;
        }
        let in_effect = Instant::now();
        tokio::time::sleep(step.duration).await;
        for fault in step.faults.iter().rev() {
            self.end_fault(fault);
        }
        let ended = Instant::now();
        tokio::time::sleep(step.pause).await;
        FaultTimes { began, in_effect, ended }
    }

    async fn start_fault(&mut self, fault: &Fault) {
        match fault {
            Fault::Kill(indices) => indices.iter().for_each(|index| self.mesh.nodes[*index].kill()),
            Fault::Restart(index) => {
                let node = &mut self.mesh.nodes[*index];
                node.signal(Signal::SIGTERM);
                node.wait_exit().await;
            }
            Fault::PowerCut { indices, .. } => indices.iter().for_each(|index| self.mesh.nodes[*index].kill()),
            Fault::Disk { index, full } => self.break_disk(*index, *full).await,
            Fault::Clock { indices, ahead_s } => {
                indices.iter().for_each(|index| self.machines[*index].set_clock_offset_ms(ahead_s * 1000));
            }
            Fault::Replace { index, dead } => self.replace(*index, *dead).await,
            Fault::Pause(index) => self.mesh.nodes[*index].pause(),
            Fault::LinksOf(..) | Fault::OneLink { .. } | Fault::AllLinks(_) => self.set_links(fault, None),
        }
    }

    fn end_fault(&mut self, fault: &Fault) {
        match fault {
            Fault::Kill(indices) => indices.iter().for_each(|index| self.restart(*index)),
            Fault::Restart(index) | Fault::Disk { index, .. } => self.restart(*index),
            Fault::PowerCut { indices, kept_bytes, truncated } => {
                for index in indices {
                    let data = &self.mesh.nodes[*index].data;
                    let lost = self.machines[*index].discard_unsynced_log(data, *kept_bytes, *truncated);
                    self.lost_bytes += lost.expect("a readable data folder");
                    self.restart(*index);
                }
            }
            Fault::Clock { indices, .. } => indices.iter().for_each(|index| self.machines[*index].set_clock_offset_ms(0)),
            // The new gateway keeps running, and the next faults may hit it while it catches up.
            Fault::Replace { .. } => {}
            Fault::Pause(index) => self.mesh.nodes[*index].resume(),
            Fault::LinksOf(..) | Fault::OneLink { .. } | Fault::AllLinks(_) => self.set_links(fault, Some(LinkCondition::Healthy)),
        }
    }

    fn restart(&mut self, index: usize) {
        self.mesh.nodes[index].start_with_env(&self.machines[index].env());
    }

    /// The gateway must stop by itself with an error message. If it had nothing to write until the timeout, it is killed.
    async fn break_disk(&mut self, index: usize, full: bool) {
        let (node, machine) = (&mut self.mesh.nodes[index], &self.machines[index]);
        let log_start = node.log().len();
        if full {
            machine.set_disk_full(true)
        } else {
            machine.set_fsync_failing(true)
        }
        let exited = tokio::time::timeout(DISK_FAULT_TIMEOUT, node.wait_exit()).await;
        node.kill();
        machine.set_disk_full(false);
        machine.set_fsync_failing(false);
        let Ok(status) = exited else { return };
        let log = node.log();
        let output = log.get(log_start..).unwrap_or_default();
        // A gateway that fails during its start writes only this line.
        if status.code() != Some(1) || !output.lines().any(|line| line.starts_with("error: ")) {
            self.violations.push(format!("the gateway of {} exited with {status} after a disk fault; its output: {output}", node.site));
        }
    }

    /// Sets the links that the fault affects to its condition, or to `condition` if given.
    fn set_links(&self, fault: &Fault, condition: Option<LinkCondition>) {
        for ((from, to), link) in &self.links {
            let faulty = match fault {
                Fault::LinksOf(indices, faulty) if indices.contains(from) != indices.contains(to) => *faulty,
                Fault::OneLink { from: one, to: another, condition } if (from, to) == (one, another) => *condition,
                Fault::AllLinks(faulty) => *faulty,
                _ => continue,
            };
            link.set(condition.unwrap_or(faulty));
        }
    }
}

/// Replaces the file by `settings`, except for the addresses of links and cloud: [`Mesh::configure`] writes keys that older builds refuse.
fn keep_only_addresses(file: &Path, mut settings: toml::Table) {
    let current = crate::baseline::older_settings(file);
    settings["peers"]["gateways"] = current["peers"]["gateways"].clone();
    let cloud = toml::Table::from_iter([("url".to_owned(), current["cloud"]["url"].clone())]);
    settings.insert("cloud".into(), toml::Value::Table(cloud));
    std::fs::write(file, settings.to_string()).expect("a file");
    std::fs::create_dir_all(file.with_file_name("secrets")).expect("a folder");
}

/// Like [`until`] with several times its timeout, for a mesh that recovers from many faults. Restarts a `poll` that hangs.
async fn wait_for_recovery<T>(what: &str, mut poll: impl AsyncFnMut() -> Option<T>) -> T {
    for _ in 0..4 {
        if let Ok(value) = tokio::time::timeout(STEP_TIMEOUT, until_within(Duration::MAX, what, &mut poll)).await {
            return value;
        }
    }
    until(what, poll).await
}
