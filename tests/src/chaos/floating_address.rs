//! The one address of a building, on loopback: a TCP proxy that follows the readiness of its gateways by the rules that keepalived gets.
//!
//! Unlike a real move, this one closes the connections at once, so devices do not wait for their keep-alive. `tests/availability` measures
//! that with keepalived itself.

use crate::api::Api;
use crate::node::Node;
use spalla_api::mesh::spares::CheckDoorReadiness;
use spalla_api::mesh::status::CheckReadiness;
use std::net::Ipv4Addr;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Failed checks in a row, after which a gateway loses the address.
const FAILURES_MAX: u32 = 3;

/// Returns the port for devices. The address lasts as long as the runtime.
pub async fn open(gateways: &[&Node]) -> u16 {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.expect("a port");
    let port = listener.local_addr().expect("an address").port();
    let candidates: Vec<(Api, u16)> = gateways.iter().map(|node| (node.api.clone(), node.devices_port)).collect();
    let (holder_tx, holder_rx) = watch::channel(candidates[0].1);
    tokio::spawn(follow_readiness(candidates, holder_tx));
    tokio::spawn(async move {
        while let Ok((device, _)) = listener.accept().await {
            tokio::spawn(forward(device, holder_rx.clone()));
        }
    });
    port
}

async fn follow_readiness(candidates: Vec<(Api, u16)>, holder_tx: watch::Sender<u16>) {
    let mut holder = 0;
    let mut failures = 0;
    let mut ticks = tokio::time::interval(CHECK_INTERVAL);
    loop {
        ticks.tick().await;
        let ready = futures::future::join_all(candidates.iter().map(|(api, _)| opens_doors(api))).await;
        failures = if ready[holder] { 0 } else { failures + 1 };
        if failures >= FAILURES_MAX
            && let Some(other) = ready.iter().position(|is_ready| *is_ready)
        {
            holder = other;
            failures = 0;
            holder_tx.send_replace(candidates[holder].1);
        }
    }
}

async fn opens_doors(api: &Api) -> bool {
    let check = async {
        match api.call(CheckDoorReadiness {}).await {
            // Release 0.2.0 has only the general probe.
            Err(error) if error.status.is_client_error() => api.call(CheckReadiness {}).await.is_ok(),
            answer => answer.is_ok(),
        }
    };
    tokio::time::timeout(CHECK_INTERVAL, check).await.unwrap_or(false)
}

async fn forward(mut device: TcpStream, mut holder_rx: watch::Receiver<u16>) -> std::io::Result<()> {
    let port = *holder_rx.borrow_and_update();
    let mut gateway = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?;
    device.set_nodelay(true)?;
    gateway.set_nodelay(true)?;
    tokio::select! {
        copied = tokio::io::copy_bidirectional(&mut device, &mut gateway) => copied.map(drop),
        _ = holder_rx.changed() => Ok(()),
    }
}
