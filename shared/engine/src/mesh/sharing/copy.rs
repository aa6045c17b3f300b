//! The copy from an owner, for all that fits into one command. `declarations` has the large copy.

use super::plan::{Groups, Milestone, Plan, Replica};
use super::table::Side;
use crate::command::{BlockCommand, SiteCommand};
use crate::doors::modes::mesh_copy;
use crate::mesh::site_group::OFFLINE_LEASE_MAX_MS;
use crate::visits::lost_visits;
use crate::{AntiPassbackCommand, Command, State};
use spalla_shared::id::GroupId;

/// How often the site group records that the mesh is reachable. The offline lease may be shorter by up to this time.
const LEASE_RENEWAL_MS: u64 = 5 * 60 * 1000;
/// A site whose undelivered items are all younger than this has caught up. The queue of a busy site is never empty.
const BACKLOG_AGE_MAX_MS: u64 = 1_000;

pub(super) fn plan_lost_visits(groups: &Groups<impl Replica>) -> Plan {
    let (batch, incarnation) = groups.site.read(|site| (lost_visits::next_batch(site), site.incarnation));
    if batch.is_empty() {
        return Plan::default();
    }
    let command = groups.mesh.read(|mesh| {
        // A replica from before the incarnation may lack the copies.
        let has_copies = mesh.roster.incarnations.get(&groups.site_id).is_some_and(|known| known.number >= incarnation);
        has_copies.then(|| Command::Visit(Box::new(lost_visits::command(mesh, &batch))))
    });
    Plan::propose(Side::Site, command)
}

pub(super) fn plan_lease(groups: &Groups<impl Replica>, lease_ms: u64) -> Plan {
    let lease_ms = lease_ms.min(OFFLINE_LEASE_MAX_MS);
    let now = groups.site.now();
    let is_recent = groups.site.read(|site| {
        let Some(mirror) = &site.mesh_mirror else { return false };
        mirror.lease_ms == lease_ms && mirror.last_contact_at.is_some_and(|at| now.since(at) < LEASE_RENEWAL_MS)
    });
    if is_recent {
        return Plan::default();
    }
    Plan::propose(Side::Site, [Command::Site(SiteCommand::RenewOfflineLease { lease_ms })])
}

pub(super) fn plan_lockdowns(groups: &Groups<impl Replica>) -> Plan {
    let lockdowns = groups.site.read(mesh_copy::lockdowns);
    if !groups.mesh.read(|mesh| mesh_copy::is_outdated(mesh, &groups.site_id, &lockdowns)) {
        return Plan::default();
    }
    Plan::propose(Side::Mesh, [Command::ReportLockdowns { site: groups.site_id.clone(), lockdowns }])
}

/// Confirms the revocations that the site has. `blocks_index`: the site has all blocks of the mesh group up to this change.
/// `confirmed_at`: the index of this gateway's last confirmation.
pub(super) fn plan_confirmation(groups: &Groups<impl Replica>, blocks_index: Option<u64>, confirmed_at: u64) -> Plan {
    let site = &groups.site_id;
    let Some(mirrored) = groups.site.read(|site| Some(site.mesh_mirror.as_ref()?.mirrored_index)) else { return Plan::default() };
    let confirmable = |mesh: &State| {
        let is_registered = mesh.nodes.values().any(|node| node.site == *site);
        let is_awaited = is_registered && mesh.revocations.awaits_report(site) && confirmed_at <= mesh.applied;
        let has_blocks = blocks_index == Some(mesh.blocks.changed_index);
        // While changes keep coming, the site never has the newest one.
        let upto = if mesh.declared_index <= mirrored { mesh.applied } else { mirrored };
        let is_news = upto > mesh.revocations.reported.get(site).copied().unwrap_or(0);
        (is_awaited && has_blocks && is_news).then_some(upto)
    };
    let Some(upto) = groups.mesh.read(confirmable) else { return Plan::default() };
    let command = Command::Block(BlockCommand::Confirm { site: site.clone(), upto });
    Plan { milestone: Some(Milestone::Confirmation), ..Plan::propose(Side::Mesh, [command]) }
}

/// Reports that all items of the site have arrived, so that the mesh group knows who has entered the site in the meantime.
pub(super) fn plan_caught_up(groups: &Groups<impl Replica>) -> Plan {
    if !groups.mesh.read(|mesh| mesh.anti_passback.unreachable_sites.contains(&groups.site_id)) {
        return Plan::default();
    }
    let now = groups.site.now();
    let group = GroupId::of_site(&groups.site_id);
    let received_seq = groups.mesh.read(|mesh| mesh.relay.received.get(&group).copied().unwrap_or(0));
    let has_backlog = groups.site.read(|site| {
        let Some(outbox) = site.relay.outboxes.get(&GroupId::mesh()) else { return false };
        let oldest = outbox.items.iter().find(|item| item.seq > received_seq);
        !outbox.packs.is_empty() || oldest.is_some_and(|oldest| now.since(oldest.at) > BACKLOG_AGE_MAX_MS)
    });
    if has_backlog {
        return Plan::default();
    }
    Plan::propose(Side::Mesh, [Command::AntiPassback(AntiPassbackCommand::SiteCaughtUp { site: groups.site_id.clone() })])
}
