//! Whether a credential that a flow has issued is valid at a door: its state, its times and its grants.

use crate::core::context::ApplyContext;
use crate::doors::rules::policies::is_granted;
use crate::state::State;
use crate::state::access_snapshot::AccessSnapshot;
use crate::state::admission::{Denial, Permit, Presentation};
use crate::state::credential::Credential;
use crate::state::credential::PassRule;
use spalla_shared::id::{CredentialId, DeviceId, GrantId};

/// Reason of a denial, or a warning: revocations have not reached the site for longer than the offline lease.
pub(super) const LEASE_EXPIRED: &str = "offline-lease-expired";
pub(super) const REVOKED: &str = "revoked";
pub(super) const UNKNOWN: &str = "unknown-credential";

/// A credential of this group, or of the mesh group's data that came with the event.
pub(super) fn find<'a>(state: &'a State, id: &CredentialId, snapshot: Option<&'a AccessSnapshot>) -> Option<&'a Credential> {
    let from_mesh = || snapshot.into_iter().flat_map(|known| known.credential.iter().chain(&known.cards)).find(|known| known.id == *id);
    state.credentials.get(id).or_else(from_mesh)
}

/// Checks the credential of a presentation. `is_verified`: the gateway has found its token genuine and within its times.
pub(crate) fn check(
    context: &ApplyContext,
    presentation: &Presentation,
    is_verified: bool,
    snapshot: Option<&AccessSnapshot>,
) -> Result<Permit, Denial> {
    let Presentation { credential, door, .. } = presentation;
    let pass_rule = context.reactions.pass_rule(context.state, context.time_of_day(), credential, door, presentation.is_exit());
    // A gateway names a credential only if its token is genuine, and also if the times in the token are over. For a pass the times of its visit
    // count, which may have been moved since.
    if !is_verified && pass_rule.is_none() {
        return Err("unverified".into());
    }
    let credential = find(context.state, credential, snapshot).ok_or(UNKNOWN)?;
    let grant = active_grant(context, credential, door, pass_rule, snapshot)?;
    Ok(Permit { grant: Some(grant), is_emergency: credential.is_emergency(), ..Permit::default() })
}

/// The grant with which the credential opens the door now.
pub(super) fn active_grant(
    context: &ApplyContext,
    credential: &Credential,
    door: &DeviceId,
    pass_rule: Option<PassRule>,
    snapshot: Option<&AccessSnapshot>,
) -> Result<GrantId, &'static str> {
    let state = &*context.state;
    let now = context.time_of_day();
    if credential.revoked_at.is_some() || state.has_revoked_ahead(&credential.id) {
        return Err(REVOKED);
    }
    match pass_rule {
        Some(PassRule::LetOut) => return Ok(GrantId::new("exit")),
        Some(PassRule::Refused(reason)) => return Err(reason),
        _ => {}
    }
    if now < credential.valid_from {
        return Err("not-yet-valid");
    }
    if credential.valid_until <= now {
        return Err("expired");
    }
    // The building itself ends what it has issued, so that needs no news from the mesh.
    let is_own = pass_rule.is_some() || state.rules().site_decides_its_doors() && state.credentials.contains_key(&credential.id);
    if !is_own && is_past_offline_lease(context, snapshot) && !credential.is_emergency() {
        return Err(LEASE_EXPIRED);
    }
    let mesh_grants = snapshot.into_iter().flat_map(|snapshot| &snapshot.grants).filter(|grant| grant.credential == credential.id);
    let mut covering = state.grants_for(&credential.id).chain(mesh_grants).filter(|grant| is_granted(state, grant, door)).peekable();
    if covering.peek().is_none() {
        return Err("no-grant");
    }
    let active = covering.find(|grant| grant.from <= now && now < grant.until).filter(|_| pass_rule != Some(PassRule::OutsideHours));
    active.map(|grant| grant.id.clone()).ok_or("outside-grant-time")
}

/// Whether the mesh group has been unreachable for longer than the offline lease.
pub(super) fn is_past_offline_lease(context: &ApplyContext, snapshot: Option<&AccessSnapshot>) -> bool {
    let mirror = context.state.mesh_mirror.as_ref();
    snapshot.is_some_and(|snapshot| !snapshot.is_connected) && mirror.is_none_or(|mirror| !mirror.has_lease(context.now))
}
