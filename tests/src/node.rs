//! One gateway process, which tests start, kill, pause and restart on the same data folder.

use crate::api::Api;
use crate::wait::{STEP_TIMEOUT, until, until_within};
use nix::sys::signal::{Signal, kill};
use nix::time::ClockId;
use nix::unistd::Pid;
use spalla_api::Client;
use spalla_api::devices::declared::{DeviceDetails, ShowDevice};
use spalla_api::mesh::status::CheckReadiness;
use spalla_shared::id::DeviceId;
use std::fs::OpenOptions;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Output, Stdio};
use std::time::Duration;

/// Resident memory of a process.
pub fn resident_kib(process: u32) -> u64 {
    status_kib(process, "VmRSS:")
}

fn status_kib(process: u32, field: &str) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{process}/status")).unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix(field));
    line.and_then(|line| line.split_whitespace().next()?.parse().ok()).unwrap_or_default()
}

/// Processor time of all threads of a process since its start, including those that have ended.
pub fn cpu_time(process: u32) -> Duration {
    let id = Pid::from_raw(i32::try_from(process).expect("a process id"));
    ClockId::pid_cpu_clock_id(id).and_then(ClockId::now).expect("the process runs").into()
}

pub struct Node {
    pub id: u64,
    pub site: String,
    pub config: PathBuf,
    pub data: PathBuf,
    pub devices_port: u16,
    pub api: Api,
    program: PathBuf,
    env: Vec<(String, PathBuf)>,
    log: PathBuf,
    child: Option<Child>,
}

impl Node {
    pub fn new(program: &Path, id: u64, site: &str, config: PathBuf, devices_port: u16, api: Api) -> Self {
        let folder = config.parent().expect("the configuration file is in a folder").to_owned();
        Self {
            id,
            site: site.into(),
            data: folder.join("data"),
            log: folder.join("gateway.log"),
            config,
            devices_port,
            api,
            program: program.into(),
            env: Vec::new(),
            child: None,
        }
    }

    /// The typed client, with the token of this gateway.
    pub fn client(&self) -> Client {
        self.api.client()
    }

    /// Uses another gateway binary from the next start on.
    pub fn set_program(&mut self, program: &Path) {
        self.program = program.into();
    }

    /// Sets environment variables for the gateway and its command line, from the next start on.
    pub fn set_env(&mut self, variables: &[(&str, &Path)]) {
        self.env = variables.iter().map(|(name, value)| ((*name).to_owned(), value.to_path_buf())).collect();
    }

    /// Call this from the thread of the test: the kernel kills the gateway when the thread that started it ends.
    pub fn start(&mut self) {
        let command = Command::new(&self.program);
        self.spawn(command);
    }

    /// As [`Self::start_with_env`], for a test that lets days pass by setting the clock of a single gateway.
    pub fn start_trusting_clock(&mut self, variables: &[(&str, &Path)]) {
        let mut command = Command::new("sh");
        command.arg("-c").arg("exec \"$0\" \"$@\" --trust-clock").arg(&self.program).envs(variables.iter().copied());
        self.spawn(command);
    }

    /// Starts the gateway with additional environment variables.
    pub fn start_with_env(&mut self, variables: &[(&str, &Path)]) {
        let mut command = Command::new(&self.program);
        command.envs(variables.iter().copied());
        self.spawn(command);
    }

    /// Starts the gateway with a file size limit: writes that would grow a file beyond `bytes` fail.
    pub fn start_with_file_limit(&mut self, bytes: u64) {
        let mut command = Command::new("sh");
        // `ulimit -f` counts blocks of 512 bytes. SIGXFSZ is ignored because by default it ends the process before the write fails.
        let script = format!("trap '' XFSZ; ulimit -f {}; exec \"$0\" \"$@\"", bytes / 512);
        command.arg("-c").arg(script).arg(&self.program);
        self.spawn(command);
    }

    /// Starts the gateway with a limit of open files that it cannot raise.
    pub fn start_with_open_files(&mut self, count: u64) {
        let mut command = Command::new("sh");
        command.arg("-c").arg(format!("ulimit -n {count}; exec \"$0\" \"$@\"")).arg(&self.program);
        self.spawn(command);
    }

    /// Starts the gateway in a cgroup that exists.
    pub fn start_in_cgroup(&mut self, cgroup: &Path) {
        let mut command = Command::new("sh");
        command.arg("-c").arg("echo $$ > \"$CGROUP/cgroup.procs\" && exec \"$0\" \"$@\"").arg(&self.program).env("CGROUP", cgroup);
        self.spawn(command);
    }

    fn spawn(&mut self, mut command: Command) {
        assert!(self.child.is_none(), "the gateway of {} is already running", self.site);
        let log = OpenOptions::new().create(true).append(true).open(&self.log).expect("the log opens");
        command.args(["run", "--config"]).arg(&self.config).env("SPALLA_PARENT", std::process::id().to_string());
        // The services that the tested flows call run on this machine.
        command.env("SPALLA_HTTP_CALLS__ALLOW_LOCAL", "true");
        // A new site gets the time zone of its machine. Tests must not depend on it.
        command.env("TZ", "UTC").envs(self.env.clone());
        command.stdin(Stdio::null()).stdout(log.try_clone().expect("a handle on the log")).stderr(log);
        self.child = Some(command.spawn().expect("the gateway starts"));
    }

    /// Sends SIGKILL and waits for the process to end.
    pub fn kill(&mut self) {
        if let Some(mut child) = self.child.take() {
            child.kill().ok();
            child.wait().ok();
        }
    }

    pub fn signal(&self, signal: Signal) {
        let child = self.child.as_ref().expect("the gateway runs");
        kill(Pid::from_raw(i32::try_from(child.id()).expect("a process id")), signal).expect("the signal is sent");
    }

    /// Suspends the process; its connections stay open.
    pub fn pause(&self) {
        self.signal(Signal::SIGSTOP);
    }
    pub fn resume(&self) {
        self.signal(Signal::SIGCONT);
    }

    /// Sends SIGTERM and waits for the process to end.
    pub async fn stop(&mut self) -> ExitStatus {
        self.signal(Signal::SIGTERM);
        self.wait_exit().await
    }

    /// Waits until the process has ended by itself.
    pub async fn wait_exit(&mut self) -> ExitStatus {
        let site = self.site.clone();
        let child = self.child.as_mut().expect("the gateway runs");
        let status = until(&format!("the gateway of {site} ends"), async || child.try_wait().expect("a child")).await;
        self.child = None;
        status
    }

    /// Resident memory of the gateway.
    pub fn resident_kib(&self) -> u64 {
        resident_kib(self.process())
    }

    /// Resident memory of the gateway without its program and other files.
    pub fn anonymous_kib(&self) -> u64 {
        status_kib(self.process(), "RssAnon:")
    }

    /// The highest resident memory of the gateway since its start.
    pub fn peak_resident_kib(&self) -> u64 {
        status_kib(self.process(), "VmHWM:")
    }

    /// As [`cpu_time`].
    pub fn cpu_time(&self) -> Duration {
        cpu_time(self.process())
    }

    pub fn process(&self) -> u32 {
        self.child.as_ref().expect("the gateway runs").id()
    }

    pub fn is_running(&mut self) -> bool {
        self.child.as_mut().is_some_and(|child| matches!(child.try_wait(), Ok(None)))
    }

    /// Waits until `/readyz` succeeds: the gateway knows the leader and can read and write.
    pub async fn wait_ready(&self) {
        self.wait_ready_within(STEP_TIMEOUT).await;
    }

    pub async fn wait_ready_within(&self, timeout: Duration) {
        let what = format!("the gateway of {} is ready", self.site);
        until_within(timeout, &what, async || self.api.try_call(CheckReadiness {}).await.map(drop)).await;
    }

    /// Waits until the replicated state contains the current session of the device, and not an earlier one.
    pub async fn wait_device_connected(&self, device: &str) {
        until(&format!("{device} is connected"), async || {
            let device = self.device(device).await?;
            (device.attached?.session == device.telemetry?.session?).then_some(())
        })
        .await;
    }

    /// Waits until the replicated state has the device as offline.
    pub async fn wait_device_offline(&self, device: &str) {
        until(&format!("{device} is offline"), async || (!self.device(device).await?.online).then_some(())).await;
    }

    async fn device(&self, id: &str) -> Option<DeviceDetails> {
        let id = DeviceId::new(id);
        Some(self.api.try_call(ShowDevice { site: id.site().to_string(), name: id.name().into() }).await?.data)
    }

    /// The log output of all runs of this gateway.
    pub fn log(&self) -> String {
        std::fs::read_to_string(&self.log).unwrap_or_default()
    }

    /// Log lines that report a panic. raft-engine reports a failed rewrite, and a failed fsync of its folder, in no other way; the gateway
    /// handles both as disk errors.
    pub fn panics(&self) -> Vec<String> {
        let with_site = |(place, message): (&str, &str)| format!("the gateway of {}: {place} {message}", self.site);
        let log = self.log();
        let is_disk_error = |place: &str, message: &str| {
            place.contains("raft-engine-") && ["`Err` value: Io(", "`Err` value: Os { code: 5,"].iter().any(|error| message.contains(error))
        };
        let lines = log.lines().zip(log.lines().skip(1).chain([""]));
        lines.filter(|(line, next)| line.contains("panicked") && !is_disk_error(line, next)).map(with_site).collect()
    }

    /// Runs a command of the gateway binary with this gateway's configuration.
    pub fn cli(&self, arguments: &[&str]) -> Output {
        self.spawn_cli(arguments).wait_with_output().expect("the command line runs")
    }

    /// Like [`Self::cli`], without blocking the runtime, which the devices and mock servers of a test need.
    pub async fn cli_async(&self, arguments: &[&str]) -> Output {
        let child = self.spawn_cli(arguments);
        tokio::task::spawn_blocking(move || child.wait_with_output()).await.expect("no panic").expect("the command line runs")
    }

    fn spawn_cli(&self, arguments: &[&str]) -> Child {
        Command::new(&self.program)
            .args(arguments)
            .arg("--config")
            .arg(&self.config)
            .envs(self.env.clone())
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .expect("the command line runs")
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        self.kill();
        if std::thread::panicking() {
            let log = self.log();
            let lines: Vec<&str> = log.lines().collect();
            for at in lines.iter().enumerate().filter(|(_, line)| line.contains("panicked at")).map(|(at, _)| at).take(3) {
                eprintln!("-- the gateway of {}: {}", self.site, lines[at..lines.len().min(at + 6)].join("\n"));
            }
            eprintln!("-- last log lines of the gateway of {}:\n{}", self.site, lines[lines.len().saturating_sub(12)..].join("\n"));
        }
    }
}
