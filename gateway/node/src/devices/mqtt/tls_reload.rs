//! Reloads the certificates, keys and revocation lists of the device TLS listeners without a restart: on SIGHUP and on request of
//! the API.
//!
//! Sessions stay connected, except those whose client certificate is no longer accepted. If any file is invalid, nothing changes.
//! Listener addresses and limits are not reloaded: changing them requires a restart.

use crate::config::DevicesTls;
use spalla_broker::blocking;
use spalla_broker::server::Broker;
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::signal::unix::{SignalKind, signal};

pub struct TlsReloader {
    tls: Option<DevicesTls>,
    broker: Arc<Broker>,
}

/// The result of a reload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReloadReport {
    pub addresses: Vec<SocketAddr>,
    /// Sessions that were disconnected because their certificate is no longer accepted.
    pub disconnected: usize,
}

impl TlsReloader {
    pub fn new(tls: Option<DevicesTls>, broker: Arc<Broker>) -> Self {
        Self { tls, broker }
    }

    /// Reloads all files. Blocks on file access: do not call it on an async thread. On an error, nothing has changed.
    pub fn reload(&self) -> Result<ReloadReport, String> {
        let tls = self.tls.as_ref().ok_or("this gateway has no TLS listener for devices; configure `devices.tls` and restart it")?;
        let bound = self.broker.addresses();
        let addresses: Vec<SocketAddr> = bound.tls.into_iter().chain(bound.wss).collect();
        // Validates every file before the first listener changes.
        let tls = tls.files.read()?;
        let mut disconnected = 0;
        for address in &addresses {
            disconnected += self.broker.reload_tls(*address, &tls).map_err(|error| error.to_string())?;
        }
        Ok(ReloadReport { addresses, disconnected })
    }

    /// Reloads on every SIGHUP. Runs until dropped; spawn it once.
    pub async fn reload_on_sighup(self: Arc<Self>) {
        let mut sighup = match signal(SignalKind::hangup()) {
            Ok(sighup) => sighup,
            Err(error) => return tracing::error!(%error, "cannot install the SIGHUP handler; reload certificates through the API"),
        };
        while sighup.recv().await.is_some() {
            if self.tls.is_none() {
                continue;
            }
            let reloader = self.clone();
            match blocking::spawn(move || reloader.reload()).await {
                Ok(Ok(report)) => tracing::info!(disconnected = report.disconnected, "certificates and revocation lists reloaded"),
                Ok(Err(error)) => tracing::warn!(%error, "certificate reload failed; the previous certificates stay in use"),
                Err(error) => tracing::error!(%error, "certificate reload task failed"),
            }
        }
    }
}
