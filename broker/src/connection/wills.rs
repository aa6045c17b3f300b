//! Wills. A client's will is published if its connection ends without a DISCONNECT: after the will delay or when the
//! session ends, whichever comes first, unless the client reconnects before.
//!
//! With a store, wills survive a restart: if a client does not reconnect afterwards, its will is published then, because
//! its "online" state would otherwise remain true.
//!
//! Many clients choose a new client id at each start. A will is therefore dropped while another connection of its login has a will on the
//! same topic: it would undo the state that this connection has reported. The last of them to end publishes its own.

use crate::clock;
use crate::connection::HOOK_TIMEOUT;
use crate::connection::broker_core::Core;
use crate::hooks::Verdict;
use crate::packet::Will;
use crate::session::client_session::Session;
use crate::session::close::CloseReason;
use crate::store::{Change, WillRow};
use std::sync::Arc;
use std::time::Duration;

/// Stores the current will of a session, or deletes it if there is none.
pub(crate) fn store_will(core: &Core, session: &Session, will: Option<&Will>) {
    let Some(store) = &core.store else { return };
    match will {
        Some(will) => {
            store.put(Change::SetWill(Box::new(WillRow { session: session.id, principal: session.principal.clone(), will: will.clone() })))
        }
        None => store.put(Change::DeleteWill(session.id)),
    }
}

/// Publishes or deletes the will of a connection that has ended.
pub(crate) async fn handle_connection_end(core: &Arc<Core>, session: &Arc<Session>, will: Will, reason: &CloseReason) {
    if *reason == CloseReason::Shutdown {
        // It remains in the store. The next start publishes it unless the client reconnects.
        return;
    }
    if !reason.publishes_will() {
        return store_will(core, session, None);
    }
    let expiry_s = session.state.lock().expiry_s;
    let delay = Duration::from_secs(u64::from(will.delay_s.min(expiry_s)));
    if delay.is_zero() {
        publish(core, session, will).await;
        return store_will(core, session, None);
    }
    publish_after_delay(core.clone(), session.clone(), will, delay);
}

/// Only the timer of the latest connection takes effect: it does nothing if the client has connected since.
fn publish_after_delay(core: Arc<Core>, session: Arc<Session>, will: Will, delay: Duration) {
    let mut stopping = core.stopping.subscribe();
    let connection_count = session.state.lock().connection_count;
    tokio::spawn(async move {
        let session_ended = session.ended.subscribe();
        let is_due = tokio::select! {
            () = tokio::time::sleep(delay) => true,
            () = wait_ended(session_ended) => true,
            _ = stopping.wait_for(|stopping| *stopping) => false,
        };
        if is_due && session.state.lock().connection_count == connection_count {
            publish(&core, &session, will).await;
            store_will(&core, &session, None);
        }
    });
}

async fn wait_ended(mut ended: tokio::sync::watch::Receiver<bool>) {
    ended.wait_for(|ended| *ended).await.ok();
}

async fn publish(core: &Core, session: &Session, will: Will) {
    let mut message = will.message;
    if core.registry.has_live_will(&session.principal.name, &message.topic) {
        return;
    }
    message.expires_at = will.expiry_s.map(|seconds| clock::now().plus(u64::from(seconds) * 1000));
    if message.retain {
        core.dispatcher.lock().note_retaining(session);
    }
    match tokio::time::timeout(HOOK_TIMEOUT, core.hooks.publish(&session.principal, &message)).await {
        Ok(Verdict::Accept { route }) => {
            if route && core.router.publish(session.origin(), message).await.is_err() {
                core.counters.count_dropped("will");
            }
        }
        // Not retried: the gateway is notified of the disconnection anyway.
        Ok(Verdict::Reject(_) | Verdict::RetryLater(_)) | Err(_) => core.counters.count_dropped("will"),
    }
}

/// After a restart, publishes the wills of clients that were connected when the process ended and have not reconnected
/// within the grace period.
pub(crate) async fn publish_after_restart(core: Arc<Core>, rows: Vec<WillRow>) {
    let mut stopping = core.stopping.subscribe();
    tokio::select! {
        () = tokio::time::sleep(core.limits.will_grace) => {}
        _ = stopping.wait_for(|stopping| *stopping) => return,
    }
    for row in rows {
        let has_returned = core.registry.is_connected(&row.principal);
        if !has_returned {
            let session = Session::new(row.session, row.principal.clone(), &core.registry.context);
            publish(&core, &session, row.will).await;
        }
        // If the session was kept, its new will is stored under the same session id and must not be deleted.
        if let Some(store) = &core.store
            && !(has_returned && core.registry.has_session(row.session))
        {
            store.put(Change::DeleteWill(row.session));
        }
    }
}
