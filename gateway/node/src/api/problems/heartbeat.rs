//! Calls `notify.heartbeat` while the building decides. A single gateway has no peer, so only a service that misses the calls can report
//! its death.

use crate::api::App;
use spalla_shared::id::GroupId;
use spalla_systems::http::HttpClient;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::Instant;

/// A service that waits for a minute can miss two calls.
const INTERVAL: Duration = Duration::from_secs(20);
const CALL_TIME_MAX: Duration = Duration::from_secs(10);
/// Between two looks at a building that does not decide.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Runs until dropped.
pub async fn send_heartbeats(app: App, http: HttpClient, url: String) {
    loop {
        let group = app.local_group(&GroupId::of_site(&app.config.site));
        if !group.is_ok_and(|group| group.is_loaded() && !group.freshness().stale && group.halt().is_none()) {
            tokio::time::sleep(RETRY_DELAY).await;
            continue;
        }
        let started = Instant::now();
        let is_failing = !http.ping(&url, started + CALL_TIME_MAX).await;
        let was_failing = app.observations.is_heartbeat_failing.swap(is_failing, Ordering::Relaxed);
        if is_failing && !was_failing {
            // The address is usually a secret.
            tracing::warn!("the address in notify.heartbeat does not accept the call; check it, and the network");
        }
        tokio::time::sleep_until(started + INTERVAL).await;
    }
}
