//! Whether somebody may pass a door, whatever its areas and its mode are: blocks, access rules and grants.
//!
//! None of these keeps anybody from leaving. Only at a door that is declared not to be on an escape route does a credential need its grant.

use super::credential::{self, LEASE_EXPIRED};
use crate::core::context::ApplyContext;
use crate::doors::blocks::{self, REASON_BLOCKED};
use crate::doors::identification::{REASON_NO_PIN, REASON_PAUSED, REASON_UNAVAILABLE};
use crate::doors::restrictions::{self, REASON_DENYING_RULE};
use crate::doors::rules::{self, Decision};
use crate::people::badges::lookup::Standing;
use crate::state::State;
use crate::state::access_snapshot::AccessSnapshot;
use crate::state::admission::{Denial, Permit, Presentation};
use spalla_shared::id::{CredentialId, GrantId};
use spalla_shared::resource::Egress;
use std::sync::Arc;

// Reasons of denials.
const REASON_OUTSIDE_SCHEDULE: &str = "outside-schedule";
const REASON_UNMET_POLICY: &str = "unmet-policy";
const REASON_NO_RULE: &str = "no-rule";

/// For a credential that a flow has issued.
pub(super) fn of_credential(
    context: &ApplyContext,
    presentation: &Presentation,
    is_verified: bool,
    snapshot: Option<&AccessSnapshot>,
) -> Result<Permit, Denial> {
    check_blocks(context.state, presentation)?;
    // A gateway names a credential only if its token is genuine.
    let is_let_out = is_escape(context.state, presentation) && !presentation.credential.as_str().is_empty();
    let permit = match credential::check(context, presentation, is_verified || is_let_out, snapshot) {
        Err(Denial { reason, .. }) if is_let_out => {
            let is_holder_in_doubt = [credential::REVOKED, credential::UNKNOWN].contains(&&*reason);
            return Ok(Permit { warning: Some(reason), is_holder_in_doubt, ..let_out() });
        }
        checked => checked?,
    };
    let Some(holder) = presentation.holder.as_deref().filter(|_| !presentation.is_exit()) else { return Ok(permit) };
    // The gateway's replica of the mesh group can be older than what this group has confirmed.
    if restrictions::has_holder_left(context.state, holder) {
        return Err(credential::REVOKED.into());
    }
    let people = context.state.people_behind(holder);
    restrictions::find(context.state, &people, &presentation.door, context.time_of_day()).map_or(Ok(permit), |found| Err(found.into()))
}

/// For the holder of a valid badge. If a grant admits them, the presentation gets the credential of that grant.
pub(super) fn of_person(
    context: &mut ApplyContext,
    presentation: &mut Presentation,
    person: &str,
    snapshot: Option<&AccessSnapshot>,
) -> Result<Permit, Denial> {
    check_blocks(context.state, presentation)?;
    let by_rule = |rule: Arc<str>| Permit { rule: Some(rule), ..Permit::default() };
    let decision = rules::decide(context.state, person, &presentation.door, context.time_of_day());
    if presentation.is_exit() {
        return Ok(if let Decision::Allowed { rule } = decision { by_rule(rule) } else { let_out() });
    }
    rules::policies::record(context, person, &presentation.door, &decision);
    let denial = match decision {
        Decision::Allowed { rule } => return within_lease(context, by_rule(rule), snapshot),
        Decision::Denied { rule } => return Err(Denial { rule: Some(rule), ..REASON_DENYING_RULE.into() }),
        Decision::OutsideSchedule { rule } => Denial { rule: Some(rule), ..REASON_OUTSIDE_SCHEDULE.into() },
        Decision::UnmetPolicy { rule, .. } => Denial { rule: Some(rule), ..REASON_UNMET_POLICY.into() },
        Decision::NoRule => REASON_NO_RULE.into(),
    };
    let (card, permit) = granted_card(context, presentation, person, snapshot).ok_or(denial)?;
    presentation.credential = card;
    Ok(permit)
}

/// For a badge that is not valid. At an exit, a known one lets out whoever carries it. So does any PIN that cannot be checked: a paused
/// keypad that opened only for right PINs would let people go on guessing.
pub(super) fn of_invalid_badge(state: &State, presentation: &Presentation, reason: &str) -> Result<Permit, Denial> {
    let is_known = presentation.holder.is_some() || [Standing::Lost, Standing::Conflict].iter().any(|known| known.denial() == Some(reason));
    let is_unchecked = [REASON_PAUSED, REASON_UNAVAILABLE].contains(&reason);
    if is_known && presentation.is_exit() || is_unchecked && is_escape(state, presentation) {
        return Ok(Permit { warning: Some(reason.into()), is_holder_in_doubt: true, ..let_out() });
    }
    // A PIN would not help somebody who is blocked or denied, so the record must not suggest one.
    if let Some(person) = presentation.holder.as_deref().filter(|_| reason == REASON_NO_PIN) {
        check_blocks(state, presentation)?;
        if let Decision::Denied { rule } = rules::decide(state, person, &presentation.door, state.civil_clock.time_of_day(presentation.at))
        {
            return Err(Denial { rule: Some(rule), ..REASON_DENYING_RULE.into() });
        }
    }
    Err(reason.into())
}

pub(super) fn check_blocks(state: &State, presentation: &Presentation) -> Result<(), Denial> {
    let is_blocked = |medium: &str| restrictions::find_block(state, presentation.holder.as_deref(), Some(medium)).is_some();
    if !presentation.is_exit() && (is_blocked(presentation.medium()) || is_blocked(presentation.credential.as_str())) {
        return Err(REASON_BLOCKED.into());
    }
    Ok(())
}

/// Whether it is an exit through a door that may be on an escape route.
fn is_escape(state: &State, presentation: &Presentation) -> bool {
    presentation.is_exit() && state.devices.get(&presentation.door).is_none_or(|door| door.device.egress != Some(Egress::None))
}

fn let_out() -> Permit {
    Permit { grant: Some(GrantId::new("exit")), ..Permit::default() }
}

/// Rules outlast the offline lease: a building needs its staff every day, and can block people by itself. Only a lease of 0 stops them.
fn within_lease(context: &ApplyContext, permit: Permit, snapshot: Option<&AccessSnapshot>) -> Result<Permit, Denial> {
    if !credential::is_past_offline_lease(context, snapshot) {
        return Ok(permit);
    }
    if context.state.mesh_mirror.as_ref().is_some_and(|mirror| mirror.last_contact_at.is_some() && mirror.lease_ms == 0) {
        return Err(LEASE_EXPIRED.into());
    }
    Ok(Permit { warning: Some(LEASE_EXPIRED.into()), ..permit })
}

/// A credential of the kind `card` that a flow has issued to the person, and that has a grant for the door now.
fn granted_card(
    context: &ApplyContext,
    presentation: &Presentation,
    person: &str,
    snapshot: Option<&AccessSnapshot>,
) -> Option<(CredentialId, Permit)> {
    let state = &*context.state;
    let of_mesh = snapshot.into_iter().flat_map(|snapshot| &snapshot.cards).filter(|card| card.card_holder() == Some(person));
    let mut cards = state.cards_of(person).chain(of_mesh).filter(|card| blocks::find(state, None, Some(card.id.as_str())).is_none());
    cards.find_map(|card| {
        let grant = credential::active_grant(context, card, &presentation.door, None, snapshot).ok()?;
        Some((card.id.clone(), Permit { grant: Some(grant), is_emergency: card.is_emergency(), ..Permit::default() }))
    })
}
