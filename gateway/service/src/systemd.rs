//! Tells systemd that the process is ready, and that it still works. Without systemd, this does nothing.

use sd_notify::{NotifyState, notify, watchdog_enabled};

/// Returns only if systemd does not watch this process. `check` must not return while the process is stuck: systemd then restarts it.
pub async fn report(check: impl Fn()) {
    // Fails only if systemd has not started this process.
    let _ = notify(&[NotifyState::Ready]);
    let Some(timeout) = watchdog_enabled() else { return };
    let mut interval = tokio::time::interval(timeout / 3);
    loop {
        interval.tick().await;
        check();
        let _ = notify(&[NotifyState::Watchdog]);
    }
}
