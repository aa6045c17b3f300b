//! The one address at which devices reach a building with several gateways. It is a setting of each of them. Keepalived moves it
//! (`crate::mesh::keepalived`); a gateway notices whether its machine has it, and passes it on when it stops.

use super::reconcile::gateways_at;
use super::{Members, MembershipError, REQUEST_TIMEOUT};
use crate::config::{Config, SiteAddress};
use crate::mesh::certificate_renewal::names_host;
use crate::mesh::keepalived::handover_file;
use serde::{Deserialize, Serialize};
use spalla_api::ErrorCode;
use spalla_api::mesh::spares::ReportedAddress;
use spalla_broker::blocking;
use spalla_broker::rpc::Request;
use spalla_broker::server::Broker;
use spalla_service::file_replacement::Replacement;
use spalla_shared::id::{NodeId, SiteId};
use std::net::{Ipv4Addr, UdpSocket};
use std::sync::Arc;
use std::time::Duration;

/// Keepalived asks every second, and waits up to three for an answer.
const CHECK_SILENCE_MAX: Duration = Duration::from_secs(10);
/// Shorter than the time that another gateway needs to take the address.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// Time for keepalived to give the address up.
const HANDOVER_TIMEOUT: Duration = Duration::from_millis(500);
const HANDOVER_CHECK_INTERVAL: Duration = Duration::from_millis(10);

#[derive(Serialize, Deserialize)]
pub(super) struct SetSiteAddress(pub Ipv4Addr);

impl Request for SetSiteAddress {
    const METHOD: &'static str = "member.site-address";
    type Response = Result<(), String>;
}

impl Members {
    /// Writes the address into the settings of all gateways of the site, and returns them. Can be repeated after a failure.
    pub async fn set_site_address(&self, site: &SiteId, ip: Ipv4Addr) -> Result<Vec<NodeId>, MembershipError> {
        let roster = self.group.state().read().membership().clone();
        let is_own_address = roster.members.values().any(|member| member.address.starts_with(&format!("{ip}:")));
        if is_own_address || !SiteAddress::is_usable(ip) {
            let message = format!("{ip} cannot move between gateways; choose an unused address in the network of the devices");
            return Err(MembershipError::new(ErrorCode::Invalid, message));
        }
        let gateways = gateways_at(site, &roster);
        if gateways.is_empty() {
            return Err(MembershipError::new(
                ErrorCode::NotFound,
                format!("site `{site}` has no gateway; `spalla mesh status` lists them"),
            ));
        }
        for node in &gateways {
            let response = self.call(*node, &SetSiteAddress(ip), REQUEST_TIMEOUT).await;
            let stored = response.unwrap_or_else(|error| Err(format!("{error}; start or upgrade it, and repeat the command")));
            stored.map_err(|reason| MembershipError::new(ErrorCode::Conflict, format!("gateway {node}: {reason}")))?;
        }
        Ok(gateways)
    }

    pub(super) async fn set_site_address_here(&self, ip: Ipv4Addr) -> Result<(), String> {
        let config = self.config.clone();
        blocking::spawn(move || store(&config, ip)).await.map_err(|error| error.to_string())??;
        *self.site_address.lock() = Some(ip);
        Ok(())
    }

    pub(super) fn report_site_address(&self) -> Option<ReportedAddress> {
        let ip = (*self.site_address.lock())?;
        let is_checked = self.address_checked_at.lock().is_some_and(|at| at.elapsed() < CHECK_SILENCE_MAX);
        Some(ReportedAddress { ip: ip.to_string(), is_held: is_local(ip), is_checked })
    }

    /// Whether this gateway has the address of its site in its settings, and no keepalived that would take it.
    pub fn lacks_keepalived(&self) -> bool {
        let has_spare = gateways_at(&self.config.site, self.group.state().read().membership()).len() > 1;
        has_spare && self.report_site_address().is_some_and(|address| !address.is_checked)
    }

    pub fn note_address_check(&self) {
        *self.address_checked_at.lock() = Some(std::time::Instant::now());
    }

    /// Has keepalived pass the address to another gateway now. Its checks would take up to two seconds to do that.
    pub async fn pass_site_address(&self) {
        let configured = *self.site_address.lock();
        let Some(ip) = configured.filter(|ip| is_local(*ip)) else { return };
        let file = handover_file(&self.config);
        if let Err(error) = std::fs::write(&file, "1\n") {
            tracing::warn!(%error, file = %file.display(), "cannot pass the address of the site on; it moves when the checks fail");
        }
        let deadline = tokio::time::Instant::now() + HANDOVER_TIMEOUT;
        while is_local(ip) && tokio::time::Instant::now() < deadline {
            tokio::time::sleep(HANDOVER_CHECK_INTERVAL).await;
        }
        drop(std::fs::remove_file(&file));
    }

    /// Closes the sessions at the address when it leaves this machine. Their devices would otherwise count as connected here until their
    /// keep-alive ends, and commands would be sent to them in vain. Runs until it is dropped.
    pub async fn follow_site_address(self, broker: Arc<Broker>) {
        // The previous process may have been killed during its handover.
        drop(std::fs::remove_file(handover_file(&self.config)));
        let mut held = None;
        loop {
            let configured = *self.site_address.lock();
            let now_held = configured.filter(|ip| is_local(*ip));
            if now_held != held {
                if let Some(ip) = held {
                    let closed = broker.disconnect_at(ip.into(), "the address has moved to another gateway");
                    tracing::info!(%ip, closed, "the address of the site has left this gateway");
                }
                if let Some(ip) = now_held {
                    tracing::info!(%ip, "this gateway has the address of the site");
                }
                held = now_held;
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }
}

/// Only an address of this machine can be bound. Another error, such as too many open files, must not disconnect the devices.
fn is_local(ip: Ipv4Addr) -> bool {
    !UdpSocket::bind((ip, 0)).is_err_and(|error| error.kind() == std::io::ErrorKind::AddrNotAvailable)
}

fn store(config: &Config, ip: Ipv4Addr) -> Result<(), String> {
    let read = |path: &std::path::Path| std::fs::read_to_string(path).map_err(|error| format!("cannot read {}: {error}", path.display()));
    if !config.devices.addresses().iter().any(|(_, address)| address.ip().is_unspecified()) {
        return Err("devices reach it at one address only; set `listen` in [devices] or [devices.tls] to 0.0.0.0, and restart it".into());
    }
    if let Some(tls) = &config.devices.tls
        && !names_host(&read(&tls.files.certificate)?, &ip.to_string())
    {
        return Err(format!("its certificate for devices is not valid for {ip}; add --ca with the folder mesh-ca, or install one that is"));
    }
    let current = Config::read(&config.file, []).map_err(|error| error.to_string())?.site_address;
    let text = read(&config.file)?;
    let changed = match current {
        None => format!("{}\n\n{}", text.trim_end(), SiteAddress::section(ip)),
        Some(current) if current.ip == ip => return Ok(()),
        Some(current) if text.contains(&SiteAddress::section(current.ip)) => {
            text.replace(&SiteAddress::section(current.ip), &SiteAddress::section(ip))
        }
        Some(_) => return Err(format!("[site_address] in {} was edited by hand; change it there", config.file.display())),
    };
    Replacement::prepare(&config.file, &changed)?.commit()
}
