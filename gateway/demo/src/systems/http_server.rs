//! The HTTP server of the demo, for everything that its gateways call: it receives notifications in place of an SMS service, and has the other
//! systems and the picture of the camera. Ignores notifications with a repeated key.

use super::other_systems;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::routing::{get, post};
use axum::{Json, Router};
use parking_lot::Mutex;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::{HashSet, VecDeque};
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::sync::mpsc;

/// Buffered notifications.
const QUEUE_LEN_MAX: usize = 10_000;
/// Notifications that `/messages` lists.
const RECENT_MAX: usize = 100;
const CAMERA_PICTURE: &[u8] = include_bytes!("camera.webp");

#[derive(Clone, Debug, Deserialize)]
pub struct Notification {
    #[serde(default)]
    pub data: Value,
    pub key: String,
}

struct Messages {
    seen: Mutex<HashSet<String>>,
    /// Newest first. Stories read them in place of the phones of their people.
    recent: Mutex<VecDeque<Value>>,
    notification_tx: mpsc::Sender<Notification>,
}

/// Starts the server on a free loopback port. Returns its address and the received notifications.
pub async fn start() -> std::io::Result<(SocketAddr, mpsc::Receiver<Notification>)> {
    let (notification_tx, notification_rx) = mpsc::channel(QUEUE_LEN_MAX);
    let messages = Messages { seen: Mutex::default(), recent: Mutex::default(), notification_tx };
    let routes = Router::new()
        .route("/notify", post(receive))
        .route("/messages", get(list))
        .with_state::<()>(Arc::new(messages))
        .merge(other_systems::routes())
        .route("/camera", get(|| async { ([(header::CONTENT_TYPE, "image/webp")], CAMERA_PICTURE) }));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?;
    tokio::spawn(async move {
        let _ = axum::serve(listener, routes).await;
    });
    Ok((address, notification_rx))
}

async fn receive(State(messages): State<Arc<Messages>>, Json(message): Json<Value>) -> Result<Json<Value>, StatusCode> {
    let notification: Notification = serde_json::from_value(message.clone()).map_err(|_| StatusCode::UNPROCESSABLE_ENTITY)?;
    let is_new = messages.seen.lock().insert(notification.key.clone());
    if is_new {
        messages.recent.lock().push_front(message);
        messages.recent.lock().truncate(RECENT_MAX);
        let _ = messages.notification_tx.send(notification).await;
    }
    Ok(Json(json!({ "delivered": true })))
}

async fn list(State(messages): State<Arc<Messages>>) -> Json<Value> {
    let recent: Value = messages.recent.lock().iter().cloned().collect();
    Json(recent)
}
