//! Collects the layout of the mesh for `super::survival`.

use super::Members;
use super::reconcile::{current_voters, gateways_at};
use super::survival::Layout;
use spalla_api::mesh::member_status::{MeshStatus, NodeStatus};
use spalla_api::mesh::spares::{ReportedAddress, SerialPort};
use spalla_engine::State;
use spalla_shared::device::wiring::{Owner, Port, Wiring};
use spalla_shared::id::{GroupId, NodeId, SiteId};
use std::collections::BTreeSet;

impl Members {
    /// What this gateway knows without asking the others: no failures, addresses or serial ports.
    pub fn own_layout(&self) -> Layout {
        let mut layout = Layout::default();
        for group in self.mesh.upgrade().map(|mesh| mesh.groups()).unwrap_or_default() {
            if let Some(site) = group.id().site()
                && group.is_loaded()
            {
                layout.voters.insert(site, current_voters(&group.members()));
            }
        }
        let state = self.group.state().read();
        layout.roster = state.membership().clone();
        layout.witness = state.is_witness(State::WITNESS).then(|| SiteId::new(State::WITNESS));
        layout
    }

    pub fn read_layout(&self, status: &MeshStatus) -> Layout {
        let mut layout = self.own_layout();
        let report_of = |node: &NodeId| status.members.iter().find(|member| member.node == *node)?.node_status.as_ref();
        layout.down = layout.roster.members.keys().copied().filter(|node| report_of(node).is_none()).collect();
        let sites: BTreeSet<SiteId> = layout.roster.members.values().map(|member| member.site.clone()).collect();
        for site in sites {
            let gateways = gateways_at(&site, &layout.roster);
            let reports: Vec<&NodeStatus> = gateways.iter().filter_map(report_of).collect();
            if let Some(report) = reports.iter().find(|report| !report.lacks_site_leader && !report.site_voters.is_empty()) {
                layout.voters.insert(site.clone(), report.site_voters.iter().copied().collect());
            }
            let addresses: Vec<&ReportedAddress> = reports.iter().filter_map(|report| report.site_address.as_ref()).collect();
            if let Some(ReportedAddress { ip, .. }) = addresses.first() {
                // Two holders mean that their keepalived processes do not reach each other.
                let has_one_holder = addresses.iter().filter(|address| address.is_held).count() == 1;
                let would_move_to = |report: &NodeStatus| {
                    has_one_holder && report.site_address.as_ref().is_some_and(|address| address.ip == *ip && address.is_checked)
                };
                layout.without_address.extend(gateways.iter().filter(|node| report_of(node).is_some_and(|report| !would_move_to(report))));
                layout.addresses.insert(site.clone(), ip.clone());
            }
            layout.serial_ports.extend(find_serial_ports(&self.group.state().read(), &site, &gateways));
        }
        layout
    }

    /// Empty until the replica is loaded.
    pub(super) fn own_site_voters(&self) -> Vec<NodeId> {
        let group = self.mesh.upgrade().and_then(|mesh| mesh.group(&GroupId::of_site(&self.config.site)));
        group.filter(|group| group.is_loaded()).into_iter().flat_map(|group| current_voters(&group.members())).collect()
    }
}

/// `gateways`: those of the site, the oldest first.
fn find_serial_ports(mesh: &State, site: &SiteId, gateways: &[NodeId]) -> Vec<SerialPort> {
    let ports = mesh.devices_at(site).filter_map(|known| {
        let wiring = Wiring::read(mesh.profile(&known.device.profile)?, &known.device.parameters).ok()??;
        let place = wiring.place()?;
        let Port::Serial(port) = &place.line.port else { return None };
        let gateway = if let Owner::Gateway(node) = place.owner { node } else { *gateways.first()? };
        Some(SerialPort { gateway, port: port.to_string() })
    });
    ports.collect()
}
