//! Changes the membership of the mesh.
//!
//! ```text
//! invite -> join: assigns a new id -> the leader makes it a learner or voter -> remove: the id is never assigned again
//! ```

use super::{connectivity, incarnation};
use crate::Rejection;
use crate::command::{Accepted, InitialMember, MemberCommand, Reply};
use crate::core::context::ApplyContext;
use crate::people::identity;
use crate::state::State;
use crate::state::roster::{Invitation, Member, Roster, VotingPolicy};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, NodeId, SiteId};
use spalla_shared::topic::is_level;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Gateways per mesh: the leader sends heartbeats to each of them.
pub const MEMBERS_MAX: usize = 128;
/// The limit without `Rules::allows_large_meshes`.
const MEMBERS_MAX_BASELINE: usize = 64;
/// Open invitations: one for each gateway that is being set up, plus unused ones that have not expired.
pub const INVITATIONS_MAX: usize = 32;
/// Longest validity of an invitation, which admits whoever has its token.
pub const INVITATION_MAX_MS: u64 = 7 * 86_400_000;
/// Length of an address in bytes: a host name has at most 253.
const ADDRESS_LEN_MAX: usize = 300;

/// Rejected with `invalid`, `limit`, `conflict`, `not-found`, or `forbidden` (no such invitation, or it has expired).
pub(crate) fn handle(context: &mut ApplyContext, command: &MemberCommand) -> Reply {
    match command {
        MemberCommand::AddInitialMembers { gateways } => add_initial_members(context, gateways),
        MemberCommand::Invite { token, site, voting, until, by } => {
            let invitation = Invitation { site: site.clone(), voting: *voting, expires_at: *until, by: by.clone() };
            invite(context, token, invitation)
        }
        MemberCommand::Join { token, site, address } => join(context, token, site, address),
        MemberCommand::Remove { node, keep_credentials, by } => remove(context, *node, *keep_credentials, by),
        MemberCommand::Recover { node, site, address, reason, by } => {
            let member = Member { site: site.clone(), address: address.clone(), voting: VotingPolicy::Auto, joined_at: context.now };
            let reply = recover(context, *node, member, reason, by)?;
            incarnation::restart_relay(context.state);
            Ok(reply)
        }
        MemberCommand::StartIncarnation { site, incarnation } => incarnation::start(context, site, incarnation),
        MemberCommand::RecordStandIn { site, node, membership_index } => {
            incarnation::record_stand_in(context, site, *node, *membership_index)
        }
    }
}

fn add_initial_members(context: &mut ApplyContext, gateways: &[InitialMember]) -> Reply {
    let now = context.now;
    let members_max = members_max(context.state);
    let roster = &mut context.state.roster;
    let newest = roster.newest_id;
    let mut changed = false;
    for InitialMember { node, site, address } in gateways.iter().filter(|member| member.node > newest) {
        check_address(site, address)?;
        if roster.members.len() >= members_max {
            return Err(mesh_full(members_max));
        }
        let member = Member { site: site.clone(), address: address.clone(), voting: VotingPolicy::Auto, joined_at: now };
        roster.add_member(*node, member);
        changed = true;
    }
    Ok(if changed { Accepted::Applied } else { Accepted::Duplicate })
}

fn invite(context: &mut ApplyContext, token: &Arc<str>, invitation: Invitation) -> Reply {
    let now = context.now;
    remove_expired_invitations(context);
    let is_hash = token.len() == 64 && token.bytes().all(|byte| byte.is_ascii_digit() || (b'a'..=b'f').contains(&byte));
    let valid_ms = invitation.expires_at.millis().saturating_sub(now.millis());
    if !is_hash || valid_ms <= 0 || u64::try_from(valid_ms).unwrap_or(0) > INVITATION_MAX_MS {
        let days = INVITATION_MAX_MS / 86_400_000;
        return Err(Rejection::new("invalid", format!("an invitation must expire within {days} days")));
    }
    if let Some(site) = &invitation.site
        && !is_level(site.as_str())
    {
        return Err(Rejection::new(
            "invalid",
            format!("site `{site}` cannot be part of an MQTT topic: use a name without `/`, `+` and `#`"),
        ));
    }
    let roster = &mut context.state.roster;
    if roster.invitations.contains_key(token) {
        return Ok(Accepted::Duplicate);
    }
    if roster.invitations.len() >= INVITATIONS_MAX {
        return Err(Rejection::new("limit", format!("{INVITATIONS_MAX} invitations are open already: wait until one is used or expires")));
    }
    let data = Value::object([
        ("site", invitation.site.as_ref().map_or(Value::Null, |site| Value::from(site.as_str()))),
        ("until", Value::Int(invitation.expires_at.millis())),
    ]);
    let by = invitation.by.clone();
    roster.invitations.insert(token.clone(), invitation);
    // A prefix of the hash identifies the invitation without revealing its token.
    context.audit(by, AuditAction::MeshInvited, token.get(..12).unwrap_or_default(), data);
    Ok(Accepted::Applied)
}

fn join(context: &mut ApplyContext, token: &Arc<str>, site: &SiteId, address: &Arc<str>) -> Reply {
    let now = context.now;
    remove_expired_invitations(context);
    check_address(site, address)?;
    let members_max = members_max(context.state);
    let roster = &mut context.state.roster;
    let Some(invitation) = roster.invitations.get(token) else {
        return Err(Rejection::new(
            "forbidden",
            "no such invitation: it was used, has expired, or belongs to another mesh; create a new one with `spalla mesh invite`",
        ));
    };
    if let Some(expected) = &invitation.site
        && expected != site
    {
        return Err(Rejection::new("forbidden", format!("the invitation is for a gateway at site `{expected}`, not `{site}`")));
    }
    if roster.members.len() >= members_max {
        return Err(mesh_full(members_max));
    }
    if roster.has_address(address) {
        return Err(Rejection::new(
            "conflict",
            format!("another gateway has the address {address}: remove it first, or use another address"),
        ));
    }
    let Some(invitation) = roster.invitations.remove(token) else { return Ok(Accepted::Applied) };
    let newest_seen = context.state.nodes.keys().next_back().copied().unwrap_or_default();
    let node = NodeId(roster.newest_id.max(newest_seen).0.saturating_add(1));
    roster.add_member(node, Member { site: site.clone(), address: address.clone(), voting: invitation.voting, joined_at: now });
    let data = Value::object([
        ("site", Value::from(site.as_str())),
        ("address", Value::String(address.clone())),
        ("invitation", Value::from(token.get(..12).unwrap_or_default())),
    ]);
    context.audit(invitation.by, AuditAction::MeshJoined, format!("node:{node}"), data);
    Ok(Accepted::Member { node })
}

fn remove(context: &mut ApplyContext, node: NodeId, keep_credentials: bool, by: &Actor) -> Reply {
    let roster = &mut context.state.roster;
    if roster.is_removed(node) {
        // A restore or a recovery removes gateways, and keeps what they have signed.
        let has_keys = context.state.identity.signing_keys.values().any(|key| key.node == node);
        if has_keys && !keep_credentials && context.state.rules().revokes_keys_of_removed_gateways() {
            identity::remove_signing_keys(context, node);
            context.audit(by.clone(), AuditAction::MeshRemoved, format!("node:{node}"), Value::empty_object());
            return Ok(Accepted::Member { node });
        }
        return Ok(Accepted::Duplicate);
    }
    if roster.members.len() == 1 && roster.members.contains_key(&node) {
        return Err(Rejection::new("conflict", format!("gateway {node} is the last one of the mesh and cannot be removed")));
    }
    let Some(member) = roster.members.remove(&node) else {
        return Err(Rejection::new("not-found", format!("gateway {node} is not a member of this mesh")));
    };
    roster.stand_ins.remove(&node);
    connectivity::remove_node(context, node);
    if !keep_credentials {
        identity::remove_signing_keys(context, node);
    }
    // No gateway is left that could report the passages at this site.
    if !context.state.roster.members.values().any(|other| other.site == member.site) {
        context.state.anti_passback.unreachable_sites.remove(&member.site);
    }
    let lease_holder = &mut context.state.outbox.lease_holder;
    if lease_holder.as_ref().is_some_and(|holder| holder.node == node) {
        *lease_holder = None;
    }
    let data = Value::object([("site", Value::from(member.site.as_str())), ("address", Value::String(member.address))]);
    context.audit(by.clone(), AuditAction::MeshRemoved, format!("node:{node}"), data);
    Ok(Accepted::Member { node })
}

fn recover(context: &mut ApplyContext, node: NodeId, member: Member, reason: &Arc<str>, by: &Actor) -> Reply {
    check_address(&member.site, &member.address)?;
    let known: Vec<NodeId> = context.state.nodes.keys().copied().collect();
    let newest = known.iter().copied().chain([context.state.roster.newest_id, node]).max().unwrap_or(node);
    // Including `node` itself: results of the effects that it executed can no longer arrive.
    for other in known {
        connectivity::remove_node(context, other);
    }
    let roster = &mut context.state.roster;
    let lost: Vec<Value> =
        roster.members.keys().filter(|id| **id != node).map(|id| Value::Int(i64::try_from(id.0).unwrap_or(i64::MAX))).collect();
    let recoveries = roster.recoveries.saturating_add(1);
    let mut incarnations = std::mem::take(&mut roster.incarnations);
    // In a restored mesh, a new gateway may have the id of the one that was to start a group, but not its replica.
    incarnations.values_mut().for_each(|incarnation| incarnation.node = NodeId::default());
    *roster = Roster { recoveries, newest_id: newest, incarnations, ..Roster::default() };
    roster.add_member(node, member);
    context.state.outbox.restart_numbering();
    let data = Value::object([
        ("epoch", Value::Int(i64::try_from(recoveries).unwrap_or(i64::MAX))),
        ("lost", Value::array(lost)),
        ("reason", Value::String(reason.clone())),
    ]);
    context.audit(by.clone(), AuditAction::MeshRecovered, format!("node:{node}"), data);
    Ok(Accepted::Member { node })
}

fn remove_expired_invitations(context: &mut ApplyContext) {
    let now = context.now;
    context.state.roster.invitations.retain(|_, invitation| invitation.expires_at > now);
}

fn check_address(site: &SiteId, address: &str) -> Result<(), Rejection> {
    let has_port = address.rsplit_once(':').is_some_and(|(host, port)| !host.is_empty() && port.parse::<u16>().is_ok_and(|port| port > 0));
    if !is_level(site.as_str()) || address.len() > ADDRESS_LEN_MAX || !has_port {
        return Err(Rejection::new(
            "invalid",
            format!(
                "invalid address `{address}` or site `{site}`: a gateway needs an address `host:port` and a site name without `/`, `+` and `#`"
            ),
        ));
    }
    Ok(())
}

fn members_max(state: &State) -> usize {
    if state.rules().allows_large_meshes() { MEMBERS_MAX } else { MEMBERS_MAX_BASELINE }
}

fn mesh_full(members_max: usize) -> Rejection {
    Rejection::new("limit", format!("the mesh already has {members_max} gateways, the maximum: remove one first"))
}

#[cfg(test)]
mod tests;
