//! The start and the end of a server process.

use crate::private_files;
use anyhow::Result;
use std::io::IsTerminal;

/// Protects new files from other users and starts the log. Must be called before the first thread starts.
pub fn prepare_process() -> Result<()> {
    exit_with_parent()?;
    private_files::restrict_new_files();
    let filter = tracing_subscriber::EnvFilter::try_from_env("SPALLA_LOG")
        .or_else(|_| tracing_subscriber::EnvFilter::try_from_default_env())
        .unwrap_or_else(|_| tracing_subscriber::EnvFilter::new("info,raft_engine=warn,openraft=warn,rumqttd=warn"));
    // No colours in log files.
    let colours = std::io::stderr().is_terminal();
    tracing_subscriber::fmt().with_env_filter(filter).with_ansi(colours).with_writer(std::io::stderr).init();
    Ok(())
}

/// Resolves on SIGTERM or Ctrl-C.
pub async fn stop_signal() -> Result<()> {
    let mut terminate = tokio::signal::unix::signal(tokio::signal::unix::SignalKind::terminate())?;
    tokio::select! {
        _ = terminate.recv() => {}
        result = tokio::signal::ctrl_c() => result?,
    }
    Ok(())
}

/// If `SPALLA_PARENT` is set to the parent's process id, the kernel ends this process when the parent ends, however that happens.
fn exit_with_parent() -> Result<()> {
    let Some(parent) = std::env::var("SPALLA_PARENT").ok().and_then(|id| id.parse::<i32>().ok()) else { return Ok(()) };
    // Ctrl-C in the demo's terminal must reach only the demo, which stops its gateways itself.
    nix::unistd::setpgid(nix::unistd::Pid::from_raw(0), nix::unistd::Pid::from_raw(0))?;
    #[cfg(target_os = "linux")]
    nix::sys::prctl::set_pdeathsig(nix::sys::signal::Signal::SIGKILL)?;
    // The parent may have ended before the call above.
    anyhow::ensure!(nix::unistd::getppid().as_raw() == parent, "the parent process has ended");
    Ok(())
}
