//! The control plane without its pages: a broker for the gateways, and a database.

use crate::ingest::broker_hooks::{Access, Gatekeeper, username};
use crate::ingest::{self, Queue};
use crate::lockdown;
use crate::requests::{Requests, Waiting};
use crate::rollout;
use crate::store::{Store, StoreError};
use spalla_broker::clock::wall_now;
use spalla_broker::server::{Broker, BrokerConfig, Limits, StartError};
use spalla_service::tasks::Tasks;
use spalla_shared::time::Timestamp;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

/// A process that shares the database has ended if it has not reported for this long.
const PROCESS_SILENCE_MAX_MS: i64 = 6 * 60_000;
const EXPIRY_INTERVAL: Duration = Duration::from_secs(60);
const SILENCE_INTERVAL: Duration = Duration::from_secs(5);
const ERASURE_PAUSE_MIN: Duration = Duration::from_secs(5);
const ERASURE_PAUSE_MAX: Duration = Duration::from_secs(180);
/// A search reads all events of a mesh. The pause after it is this many times as long, so that the next erasures share one.
const ERASURE_PAUSE_FACTOR: u32 = 20;
/// How often a process looks for what others have changed in the same database.
const OTHERS_INTERVAL: Duration = Duration::from_secs(5);
/// How often requests and responses are passed on between processes. A nonce is valid for three seconds.
const EXCHANGE_INTERVAL: Duration = Duration::from_millis(200);
/// The clocks of the processes may differ by this much.
const REVOKED_WITHIN_MS: i64 = 600_000;
/// Events that are deleted at a time, so that new ones do not wait.
const DELETED_MAX: usize = 5_000;

#[derive(spalla_shared::SendSync)]
pub struct ControlPlane {
    pub broker: Broker,
    pub store: Store,
    pub requests: Requests,
    /// Changes whenever something was stored.
    pub stored: watch::Receiver<u64>,
    /// They end when this is dropped.
    pub tasks: Tasks,
}

impl ControlPlane {
    /// `events_kept`: how long events are kept.
    pub async fn start(broker: BrokerConfig, access: Access, store: Store, events_kept: Duration) -> Result<Self, StartError> {
        let (queue, queued) = Queue::new();
        let waiting = Waiting::default();
        let gatekeeper = Gatekeeper { access, store: store.clone(), queue, waiting: waiting.clone() };
        let broker = Broker::start(broker, Arc::new(gatekeeper)).await?;
        let requests = Requests { broker: broker.clone(), store: store.clone(), waiting };
        let (stored_tx, stored) = watch::channel(0);
        let mut tasks = Tasks::default();
        if store.is_shared() {
            tasks.spawn("other control planes", follow_others(store.clone(), broker.clone(), stored_tx.clone()));
            tasks.spawn("requests between control planes", exchange_requests(requests.clone()));
        }
        tasks.spawn("rollouts", rollout::driver::run(requests.clone()));
        tasks.spawn("drift", rollout::driver::compare(requests.clone()));
        tasks.spawn("lockdowns", lockdown::driver::run(requests.clone()));
        tasks.spawn("acknowledgements of alarms", crate::alarm_answers::run(requests.clone()));
        tasks.spawn("silent buildings", watch_silences(store.clone(), stored_tx.clone()));
        tasks.spawn("ingest", ingest::run(queued, store.clone(), broker.clone(), stored_tx));
        tasks.spawn("erasures", erase_people(store.clone()));
        tasks.spawn("retention", expire(store.clone(), events_kept));
        Ok(Self { broker, store, requests, stored, tasks })
    }

    /// Ends the login of a mesh and disconnects its gateways. False if it has no login.
    pub async fn revoke(&self, organisation: &str, mesh: &str) -> Result<bool, StoreError> {
        let revoked = self.store.revoke(organisation, mesh).await?;
        disconnect(&self.broker, organisation, mesh);
        Ok(revoked)
    }

    /// Disconnects the gateways. What was not acknowledged arrives again after the next start.
    pub async fn stop(&self) {
        self.broker.shutdown().await;
    }
}

/// Limits for thousands of gateways. Each has two connections, and after an outage all of them return at the same time.
pub fn broker_limits() -> Limits {
    Limits {
        connections: 65_536,
        connections_without_login: 8_192,
        connections_without_login_per_address: 8_192,
        // The rest is for the topic and the properties.
        packet_size: spalla_service::uplink::wire::BODY_LEN_MAX as u32 + 4_096,
        sessions: 131_072,
        retained_messages: 1_000_000,
        sys_interval: Duration::ZERO,
        ..Limits::default()
    }
}

fn disconnect(broker: &Broker, organisation: &str, mesh: &str) {
    let name = username(organisation, mesh);
    broker.disconnect(&name, "the login of this mesh was revoked");
    broker.delete_sessions(&name);
}

/// Does here what other processes with the same database have decided: disconnects revoked meshes, and has pages read again.
async fn follow_others(store: Store, broker: Broker, stored: watch::Sender<u64>) {
    loop {
        tokio::time::sleep(OTHERS_INTERVAL).await;
        match store.revoked(Timestamp(wall_now().0 - REVOKED_WITHIN_MS)).await {
            Ok(revoked) => revoked.iter().for_each(|(organisation, mesh)| disconnect(&broker, organisation, mesh)),
            Err(error) => tracing::warn!(%error, "cannot read which logins were revoked"),
        }
        stored.send_modify(|count| *count += 1);
    }
}

/// An operator waits for the answer.
async fn exchange_requests(requests: Requests) {
    let mut delivered_upto = 0;
    loop {
        tokio::time::sleep(EXCHANGE_INTERVAL).await;
        if let Err(error) = requests.exchange(&mut delivered_upto).await {
            tracing::warn!(%error, "cannot exchange requests with other control planes");
        }
    }
}

async fn watch_silences(store: Store, stored: watch::Sender<u64>) {
    let started_at = wall_now();
    // An earlier process that was killed has not marked its gateways as offline. Without a shared database, it has certainly ended.
    if !store.is_shared()
        && let Err(error) = store.report_process(started_at, started_at).await
    {
        tracing::error!(%error, "cannot mark the gateways of an earlier process as offline; it will be retried");
    }
    loop {
        tokio::time::sleep(SILENCE_INTERVAL).await;
        match store.watch_silences(started_at, wall_now()).await {
            Ok(true) => stored.send_modify(|count| *count += 1),
            Ok(false) => {}
            Err(error) => tracing::error!(%error, "cannot check which buildings are silent; it will be retried"),
        }
    }
}

async fn erase_people(store: Store) {
    let mut took = Duration::ZERO;
    loop {
        tokio::time::sleep((took * ERASURE_PAUSE_FACTOR).clamp(ERASURE_PAUSE_MIN, ERASURE_PAUSE_MAX)).await;
        let began = tokio::time::Instant::now();
        match store.erase_people().await {
            Ok(0) => {}
            Ok(erasures) => tracing::info!(erasures, "people were erased from events and rollouts"),
            Err(error) => tracing::error!(%error, "cannot erase people; it will be retried"),
        }
        took = began.elapsed();
    }
}

/// Marks gateways as offline that went away together with their control plane, and deletes old events.
async fn expire(store: Store, events_kept: Duration) {
    let kept_ms = i64::try_from(events_kept.as_millis()).unwrap_or(i64::MAX);
    let started_at = wall_now();
    loop {
        let now = wall_now();
        let outcome = async {
            // After an outage of the database, the other processes need time to report again.
            let is_settled = now.0 - started_at.0 > PROCESS_SILENCE_MAX_MS;
            let alive_after = if is_settled { now.0.saturating_sub(PROCESS_SILENCE_MAX_MS) } else { 0 };
            store.report_process(now, Timestamp(alive_after)).await?;
            let before = Timestamp(now.0.saturating_sub(kept_ms));
            store.delete_old_usage(now).await?;
            store.delete_old_messages(now).await?;
            store.delete_old_gateways(now).await?;
            store.delete_old_happenings(now).await?;
            store.release_old_alarms(now).await?;
            store.delete_old_lockdowns(now).await?;
            store.delete_old_documents(before).await?;
            while store.delete_events(before, DELETED_MAX).await? == DELETED_MAX {}
            Ok::<_, StoreError>(())
        };
        if let Err(error) = outcome.await {
            tracing::error!(%error, "cannot delete old events");
        }
        tokio::time::sleep(EXPIRY_INTERVAL).await;
    }
}
