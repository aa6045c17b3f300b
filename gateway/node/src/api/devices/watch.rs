//! Live device messages of all gateways, raw and decoded, as a stream of server-sent events.

use crate::api::{App, Routes, streams};
use crate::auth::Principal;
use crate::devices::mqtt::{WatchPage, WatchedMessage};
use axum::response::sse::{Event, KeepAlive, Sse};
use futures::future::join_all;
use serde_json::json;
use spalla_api::content::Raw;
use spalla_api::devices::watch::{DeviceWatchEvent, ReceivedMessage, WatchDevices};
use spalla_api::{ApiError, ErrorCode};
use spalla_engine::core::permission::{Place, Sites};
use spalla_shared::id::{DeviceId, NodeId};
use spalla_shared::verb::Verb;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;

/// Events that are buffered for one client. When the buffer is full, the gateways buffer as much as they can and count what they drop.
const BUFFER_LEN: usize = 64;
/// How long one read waits for messages of this gateway; then a closed connection is detected.
const PAGE_WAIT: Duration = Duration::from_secs(2);
/// Delay before the next request to a gateway that did not answer.
const RETRY_DELAY: Duration = Duration::from_secs(1);

type Sender = mpsc::Sender<DeviceWatchEvent>;

pub fn routes() -> Routes {
    Routes::default().serve(watch)
}

async fn watch(app: App, principal: Principal, WatchDevices { query }: WatchDevices) -> Result<Raw, ApiError> {
    let place = query.device.as_ref().map_or(Place::Anywhere, |device| Place::Site(DeviceId::new(device).site()));
    principal.require(&app, Verb::Devices, &place)?;
    let Some(watcher) = app.devices.watch.subscribe() else {
        return Err(ApiError::new(
            ErrorCode::Limit,
            "too many clients are watching devices on this gateway; close one of them or use another gateway",
        ));
    };
    let (sender, receiver) = mpsc::channel(BUFFER_LEN);
    // Read before the response starts, so that the stream contains every message from now on.
    let local_cursor = app.devices.watch.page(None, None, Duration::ZERO).await.next;
    let nodes = app.remote_devices.nodes();
    let cursors = join_all(nodes.iter().map(|node| app.remote_devices.messages(*node, None, None))).await;
    for (node, cursor) in nodes.iter().zip(cursors) {
        tokio::spawn(forward_remote_messages(app.clone(), *node, cursor.ok().map(|page| page.next), query.device.clone(), sender.clone()));
    }
    let messages = futures::stream::unfold(receiver, |mut receiver| async move { Some((receiver.recv().await?, receiver)) });
    let sites = move |app: &App, principal: &Principal| {
        Some(principal.sites(&app.group.state().read(), Verb::Devices)).filter(|sites| sites.covers(&place))
    };
    let events = streams::while_allowed(app.clone(), principal, messages, sites, show);
    tokio::spawn(async move {
        let mut from = local_cursor;
        while !sender.is_closed() {
            let page = app.devices.watch.page(Some(from), query.device.as_deref(), PAGE_WAIT).await;
            from = page.next;
            if !send_page(&sender, app.config.node, page).await {
                break;
            }
        }
        drop(watcher);
    });
    Ok(Raw::new(Sse::new(events).keep_alive(KeepAlive::default())))
}

/// A message of a bridge can be about devices of other buildings.
fn show(sites: &Sites, event: DeviceWatchEvent) -> Option<Event> {
    if let DeviceWatchEvent::Message(message) = &event {
        let about = message.decoded.iter().filter_map(|part| part["device"].as_str()).map(DeviceId::new);
        about.chain([message.login.clone()]).all(|device| sites.contains(Some(&device.site()))).then_some(())?;
    }
    let tagged = json!(event);
    Some(Event::default().event(tagged["event"].as_str().unwrap_or_default()).data(tagged["data"].to_string()))
}

/// Forwards the messages of another gateway until the client disconnects.
async fn forward_remote_messages(app: App, node: NodeId, mut from: Option<u64>, device: Option<String>, sender: Sender) {
    let mut reachable = true;
    while !sender.is_closed() {
        let page = app.remote_devices.messages(node, from, device.as_deref()).await;
        if page.is_ok() != reachable {
            reachable = page.is_ok();
            let event = if reachable { DeviceWatchEvent::Reachable { node } } else { DeviceWatchEvent::Unreachable { node } };
            if sender.send(event).await.is_err() {
                return;
            }
        }
        match page {
            Ok(page) => {
                from = Some(page.next);
                if !send_page(&sender, node, page).await {
                    return;
                }
            }
            Err(_) => tokio::time::sleep(RETRY_DELAY).await,
        }
    }
}

/// Returns `false` if the client has disconnected.
async fn send_page(sender: &Sender, node: NodeId, page: WatchPage) -> bool {
    if page.lost > 0 && sender.send(DeviceWatchEvent::Dropped { count: page.lost, node }).await.is_err() {
        return false;
    }
    for message in page.messages {
        let WatchedMessage { at, login, topic, payload, retained, qos, decoded, problems, verdict } = Arc::unwrap_or_clone(message);
        let message = ReceivedMessage { node, at, login, topic, payload, retained, qos, decoded, problems, verdict };
        if sender.send(DeviceWatchEvent::Message(message)).await.is_err() {
            return false;
        }
    }
    true
}
