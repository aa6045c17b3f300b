//! One gateway and its control plane in a temporary folder, on a machine whose clock shows a chosen time.
//!
//! Timers, passes, certificates and the retention of history all depend on the date. With this clock, old data is as old as a test says.

use super::copy;
use crate::api::Api;
use crate::chaos::machine::Machine;
use crate::control_plane::ControlPlane;
use crate::node::Node;
use spalla_broker::clock::wall_now;
use spalla_demo::ports::free_block;
use spalla_shared::time::Timestamp;
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

/// The folders of an installation that a baseline has. A restore decrypts secrets with the key in `mesh-ca`.
pub const PARTS: [&str; 3] = ["gateway", "mesh-ca", "cloud"];

pub struct Installation {
    pub node: Node,
    program: PathBuf,
    machine: Machine,
    clock_offset_ms: i64,
    pub folder: TempDir,
}

impl Installation {
    /// Lets `program` write the settings and keys of a new gateway at the site `hq`.
    pub fn init(program: &Path, now: Timestamp) -> Self {
        Self::new(program, now, |folder, machine| {
            let mut init = Command::new(program);
            let output = init.arg("init").arg(folder.join("new")).args(["--site", "hq=127.0.0.1"]).envs(machine.env()).output();
            assert!(output.as_ref().is_ok_and(|output| output.status.success()), "{output:?}");
            copy(&folder.join("new/hq"), &folder.join("gateway"));
            copy(&folder.join("new/mesh-ca"), &folder.join("mesh-ca"));
        })
    }

    /// Copies the gateway and the control plane of a baseline. Starts neither.
    pub fn of_baseline(program: &Path, baseline: &Path, now: Timestamp) -> Self {
        Self::new(program, now, |folder, _| {
            PARTS.iter().filter(|part| baseline.join(part).exists()).for_each(|part| copy(&baseline.join(part), &folder.join(part)))
        })
    }

    fn new(program: &Path, now: Timestamp, write_files: impl FnOnce(&Path, &Machine)) -> Self {
        let folder = tempfile::Builder::new().prefix("spalla-baseline-").tempdir().expect("a folder");
        let machine = Machine::new(folder.path(), "machine", &Machine::build_library(folder.path()));
        let clock_offset_ms = now.millis() - wall_now().millis();
        machine.set_clock_offset_ms(clock_offset_ms);
        write_files(folder.path(), &machine);

        let gateway = folder.path().join("gateway");
        let port = free_block(3).expect("free ports");
        let [devices, peers, api] = [port, port + 1, port + 2].map(|port| format!("127.0.0.1:{port}"));
        let token = std::fs::read_to_string(gateway.join("api.token")).expect("a token");
        let mut node = Node::new(program, 1, "hq", gateway.join("spalla.toml"), port, Api::new(format!("http://{api}"), token.trim()));
        node.set_env(&machine.env());
        let installation = Self { node, program: program.into(), machine, clock_offset_ms, folder };
        installation.configure(|settings| {
            settings["devices"]["listen"] = devices.into();
            settings["api"]["listen"] = api.into();
            settings["peers"]["listen"] = peers.clone().into();
            settings["peers"]["gateways"][0]["address"] = peers.into();
        });
        installation
    }

    /// The time of the machine.
    pub fn now(&self) -> Timestamp {
        Timestamp(wall_now().millis() + self.clock_offset_ms)
    }

    /// Sets the clock of the machine, for the programs that start from now on.
    pub fn set_time(&mut self, now: Timestamp) {
        self.clock_offset_ms = now.millis() - wall_now().millis();
        self.machine.set_clock_offset_ms(self.clock_offset_ms);
    }

    /// Changes `spalla.toml` without the types of this build, so that it has only keys that its own release knows.
    pub fn configure(&self, change: impl FnOnce(&mut toml::Table)) {
        let mut settings = std::fs::read_to_string(&self.node.config).expect("settings").parse().expect("TOML");
        change(&mut settings);
        std::fs::write(&self.node.config, settings.to_string()).expect("written");
    }

    /// Starts the gateway, with a connection to this control plane or to none, and waits until it is ready.
    pub async fn start_gateway(&mut self, control_plane: Option<&ControlPlane>) {
        self.configure(|settings| match control_plane {
            Some(control_plane) => settings["cloud"]["url"] = format!("mqtt://{}", control_plane.mqtt).into(),
            None => drop(settings.remove("cloud")),
        });
        self.node.start();
        self.node.wait_ready().await;
    }

    /// Creates the database of the control plane, and returns the password of its operator.
    pub fn create_control_plane(&self) -> String {
        ControlPlane::reset_operator(self.command(), ["--data", &self.cloud_folder()])
    }

    pub async fn start_control_plane(&self, password: &str) -> ControlPlane {
        ControlPlane::run(self.command(), ["--data", &self.cloud_folder()], password).await
    }

    /// For a database whose mesh has last reported a release before 0.3.0, and is upgraded while the control plane is stopped.
    pub async fn start_control_plane_with_old_mesh(&self, password: &str) -> ControlPlane {
        ControlPlane::run(self.command(), [&format!("--data={}", self.cloud_folder()), "--accept-old-meshes"], password).await
    }

    fn cloud_folder(&self) -> String {
        self.folder.path().join("cloud").display().to_string()
    }

    fn command(&self) -> Command {
        let mut command = Command::new(&self.program);
        command.envs(self.machine.env()).env("TZ", "UTC");
        command
    }
}
