//! Runs the executable of this process: as a server that can be killed and restarted, or for one command.

use anyhow::{Context, Result, bail};
use serde::de::DeserializeOwned;
use spalla_api::ErrorBody;
use std::ffi::OsString;
use std::fs::{File, OpenOptions};
use std::io::Write;
use std::net::SocketAddr;
use std::ops::{Deref, DerefMut};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

/// A gateway with its own data folder.
pub struct GatewayProcess {
    pub site: String,
    config: PathBuf,
    pub devices: SocketAddr,
    server: ServerProcess,
}

impl GatewayProcess {
    /// It logs to `gateway.log` in the folder of the site.
    pub fn new(site: String, config: PathBuf, devices: SocketAddr) -> Self {
        let server = ServerProcess::new(vec!["run".into(), "--config".into(), config.clone().into()], config.with_file_name("gateway.log"));
        Self { site, config, devices, server }
    }

    /// Starts a gateway that has never run, with a clock that is behind by this much. See [`crate::past`].
    pub fn start_in_past(&mut self, behind: Duration) -> Result<()> {
        self.server.spawn(&["demo".into(), "--new-gateway".into(), self.config.clone().into()], Stdio::piped())?;
        self.set_clock_behind(behind)
    }

    pub fn set_clock_behind(&mut self, behind: Duration) -> Result<()> {
        let input = self.server.child.as_mut().and_then(|child| child.stdin.as_mut()).context("the gateway has not started in the past")?;
        Ok(input.write_all(format!("{}\n", behind.as_millis()).as_bytes())?)
    }

    pub fn data_folder(&self) -> PathBuf {
        self.config.with_file_name("data")
    }

    /// The database with the audit trail.
    pub fn history(&self) -> PathBuf {
        self.data_folder().join("history.db")
    }
}

impl Deref for GatewayProcess {
    type Target = ServerProcess;
    fn deref(&self) -> &ServerProcess {
        &self.server
    }
}

impl DerefMut for GatewayProcess {
    fn deref_mut(&mut self) -> &mut ServerProcess {
        &mut self.server
    }
}

pub struct ServerProcess {
    arguments: Vec<OsString>,
    log: PathBuf,
    child: Option<Child>,
}

impl ServerProcess {
    pub fn new(arguments: Vec<OsString>, log: PathBuf) -> Self {
        Self { arguments, log, child: None }
    }

    pub fn start(&mut self) -> Result<()> {
        if self.is_running() {
            return Ok(());
        }
        let arguments = self.arguments.clone();
        self.spawn(&arguments, Stdio::null())
    }

    fn spawn(&mut self, arguments: &[OsString], input: Stdio) -> Result<()> {
        let log: File = OpenOptions::new().create(true).append(true).open(&self.log).with_context(|| self.log.display().to_string())?;
        let mut command = Command::new(program()?);
        command.args(arguments).stdin(input).stdout(log.try_clone()?).stderr(log);
        // The services that the flows of the demo call run on this machine.
        command.env("SPALLA_HTTP_CALLS__ALLOW_LOCAL", "true");
        stop_with_parent(&mut command);
        self.child = Some(command.spawn().with_context(|| format!("cannot start `spalla {arguments:?}`"))?);
        Ok(())
    }

    /// Kills the process with SIGKILL.
    pub fn kill(&mut self) {
        if let Some(mut child) = self.child.take() {
            let _ = child.kill();
            let _ = child.wait();
        }
    }

    /// Stops the process with SIGTERM, or with SIGKILL after five seconds.
    pub async fn stop(&mut self) {
        let Some(mut child) = self.child.take() else { return };
        terminate(&child);
        for _ in 0..100 {
            match child.try_wait() {
                Ok(None) => tokio::time::sleep(Duration::from_millis(50)).await,
                _ => return,
            }
        }
        let _ = child.kill();
        let _ = child.wait();
    }

    pub fn pid(&self) -> Option<u32> {
        self.child.as_ref().map(Child::id)
    }

    pub fn is_running(&mut self) -> bool {
        match &mut self.child {
            Some(child) => matches!(child.try_wait(), Ok(None)),
            None => false,
        }
    }

    /// The last lines of the log, for error messages.
    pub fn log_tail(&self) -> String {
        let text = std::fs::read_to_string(&self.log).unwrap_or_default();
        let lines: Vec<&str> = text.lines().collect();
        lines[lines.len().saturating_sub(15)..].join("\n")
    }
}

impl Drop for ServerProcess {
    fn drop(&mut self) {
        self.kill();
    }
}

/// Runs a command and returns its JSON output. `arguments` are separated by spaces; `path` is the last argument.
pub async fn run_command<T: DeserializeOwned>(arguments: &str, path: &Path) -> Result<T> {
    let mut command = tokio::process::Command::new(program()?);
    command.args(arguments.split(' ')).arg(path).arg("--json").stdin(Stdio::null()).kill_on_drop(true);
    let output = command.output().await?;
    if let Ok(ErrorBody { error }) = serde_json::from_slice(&output.stdout) {
        bail!("`spalla {arguments}` failed: {error}");
    }
    serde_json::from_slice(&output.stdout)
        .with_context(|| format!("`spalla {arguments}` failed: {}", String::from_utf8_lossy(&output.stderr)))
}

fn program() -> Result<PathBuf> {
    std::env::current_exe().context("cannot determine the path of this program")
}

fn terminate(child: &Child) {
    if let Ok(pid) = i32::try_from(child.id()) {
        let _ = nix::sys::signal::kill(nix::unistd::Pid::from_raw(pid), nix::sys::signal::Signal::SIGTERM);
    }
}

/// Makes the gateway stop when this process ends, even if it is killed.
fn stop_with_parent(command: &mut Command) {
    command.env("SPALLA_PARENT", std::process::id().to_string());
}
