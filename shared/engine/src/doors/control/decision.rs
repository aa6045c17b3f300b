//! Decides about a presentation.
//!
//! ```text
//! age -> who is it? -> block -> rules and grants -> (the mesh group, for areas that span sites; in the mesh group, the site of the door)
//!     -> anti-passback -> mode of the door -> second person -> holds and interlock -> opening -> records
//! ```

use super::shared_areas::{self, ANSWER_TIMEOUT_MS};
use super::{check_age, credential, door_site, entitlement, is_verified, opening, record, two_people};
use crate::core::context::ApplyContext;
use crate::doors::identification::{self, Identified};
use crate::doors::modes::{self, DoorMode};
use crate::doors::presence::{self, EntryCheck};
use crate::doors::{blocks, demands, door_control, interlock, passage};
use crate::legacy::v3;
use crate::state::State;
use crate::state::access_snapshot::AccessSnapshot;
use crate::state::admission::{AreaAnswer, Denial, Permit, Presentation, WaitingAdmission};
use spalla_shared::audit::AuditAction;
use spalla_shared::event::Event;
use spalla_shared::id::{Actor, CredentialId, DeviceId, GroupId};
use spalla_shared::resource::BadgeKind;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Reason of a denial.
pub const REASON_LOCKDOWN: &str = "lockdown";
const REASON_PASS_WITHOUT_PIN: &str = "pass-without-pin";
const REASON_SPARE_ELSEWHERE: &str = "spare-of-other-building";

pub(super) fn decide(
    context: &mut ApplyContext,
    event: &Event,
    historical: bool,
    mut presentation: Presentation,
    snapshot: Option<&AccessSnapshot>,
) {
    let entitled = match check_age(context, event, historical) {
        Err(denial) => {
            let (holder, badge) = identification::shown(context.state, &presentation.reader, &event.data, context.now);
            (presentation.holder, presentation.badge) = (presentation.holder.take().or(holder), badge);
            if historical {
                return record::in_trail(context, &presentation, event.source.clone(), Err(denial), None);
            }
            Err(denial)
        }
        Ok(()) => match identify(context, event, &mut presentation, snapshot) {
            Some(entitled) => entitled,
            None => return,
        },
    };
    let permit = match entitled {
        Ok(permit) => permit,
        Err(denial) => return conclude(context, &presentation, Err(denial)),
    };
    let (mode, until) = (modes::wanted(context.state, &presentation.door, context.now), context.now.plus(ANSWER_TIMEOUT_MS));
    let decision = match snapshot.map(|snapshot| with_own_areas(context.state, &presentation.door, snapshot)) {
        None if !door_site::needs_answer(context.state, &presentation) => admit(context, &presentation, permit, mode, None),
        None if !shared_areas::has_room(context.state) => admit_for_site(context, &presentation, permit, None),
        None => {
            let (site, snapshot) = (GroupId::of_site(&presentation.door.site()), AccessSnapshot::default());
            return shared_areas::ask(context, &site, WaitingAdmission { presentation, permit, snapshot, until });
        }
        Some(snapshot) if asks_mesh(context, &presentation, &permit, &snapshot) => {
            return shared_areas::ask(context, &GroupId::mesh(), WaitingAdmission { presentation, permit, snapshot, until });
        }
        Some(snapshot) => admit_without_answer(context, &presentation, permit, snapshot),
    };
    conclude(context, &presentation, decision);
}

/// Decides about a presentation that has waited for another group. `answer` is `None` if the time for it is over.
pub(crate) fn resume_decision(context: &mut ApplyContext, question: &Arc<str>, answer: Option<&AreaAnswer>) {
    let Some(waiting) = shared_areas::take_waiting(context.state, question) else { return };
    let WaitingAdmission { presentation, mut permit, mut snapshot, until } = waiting;
    let decision = match answer.filter(|_| context.now < until) {
        // The group has stood still, and the person has probably left.
        None if context.now.since(until) > ANSWER_TIMEOUT_MS => Err("too-old".into()),
        Some(AreaAnswer::Denied(denial)) => Err(denial.clone()),
        Some(AreaAnswer::Mode(mode)) => admit_for_site(context, &presentation, permit, Some(*mode)),
        None if context.state.group.site().is_none() => admit_for_site(context, &presentation, permit, None),
        None => admit_without_answer(context, &presentation, permit, snapshot),
        Some(answer) => {
            if let AreaAnswer::Warned { warning, area } = answer {
                (permit.warning, permit.area) = (Some(warning.clone()), Some(area.clone()));
            }
            snapshot.areas.retain(|area| !area.is_shared);
            snapshot.interlocked.retain(|other| other.door.site() == presentation.door.site());
            let mode = modes::wanted(context.state, &presentation.door, context.now);
            admit(context, &presentation, permit, mode, Some(&snapshot))
        }
    };
    conclude(context, &presentation, decision);
}

/// Completes the presentation with who it is, and returns whether they may pass. `None`: the reader waits for a PIN.
fn identify(
    context: &mut ApplyContext,
    event: &Event,
    presentation: &mut Presentation,
    snapshot: Option<&AccessSnapshot>,
) -> Option<Result<Permit, Denial>> {
    let none = CredentialId::new("");
    Some(match identification::identify(context, event, &presentation.reader, &presentation.door) {
        Identified::AwaitsPin => return None,
        Identified::Token => {
            let lacks_pin = !presentation.is_exit() && demands::of_door(context.state, &presentation.door, context.time_of_day()).pin;
            match entitlement::of_credential(context, presentation, is_verified(event), snapshot) {
                Ok(permit) if lacks_pin && !permit.is_emergency => Err(REASON_PASS_WITHOUT_PIN.into()),
                entitled => entitled,
            }
        }
        Identified::Credential { id, card } => {
            presentation.holder = credential::find(context.state, &id, snapshot).map(|credential| credential.holder.clone());
            presentation.credential = id;
            // The card may have been blocked while it was somebody's badge.
            if !presentation.is_exit() && blocks::find(context.state, None, card.as_deref()).is_some() {
                return Some(Err(blocks::REASON_BLOCKED.into()));
            }
            let holder_and_card = presentation.holder.as_deref().zip(card.as_deref());
            if !presentation.is_exit() && holder_and_card.is_some_and(|(holder, card)| context.state.has_ended_card_ahead(holder, card)) {
                return Some(Err(credential::REVOKED.into()));
            }
            entitlement::of_credential(context, presentation, true, snapshot)
        }
        Identified::Person { person, badge } => {
            let is_elsewhere = context.state.declared_badge(&badge).is_some_and(|badge| !badge.works_at(&presentation.door.site()));
            (presentation.holder, presentation.badge, presentation.credential) = (Some(person.clone()), Some(badge), none);
            if is_elsewhere && !presentation.is_exit() {
                return Some(Err(REASON_SPARE_ELSEWHERE.into()));
            }
            let pin = event.data.get(identification::PIN_HASH).map(|_| BadgeKind::Pin.id(&person));
            if !presentation.is_exit() && blocks::find(context.state, None, pin.as_deref()).is_some() {
                return Some(Err(blocks::REASON_BLOCKED.into()));
            }
            entitlement::of_person(context, presentation, &person, snapshot)
        }
        Identified::Denied { reason, person, badge } => {
            (presentation.holder, presentation.badge, presentation.credential) = (person, badge, none);
            entitlement::of_invalid_badge(context.state, presentation, reason)
        }
    })
}

/// The snapshot, and the rules of the door that this group knows although the gateway's replica of the mesh group did not.
fn with_own_areas(state: &State, door: &DeviceId, snapshot: &AccessSnapshot) -> AccessSnapshot {
    let mut snapshot = snapshot.clone();
    let mut areas = presence::area_snapshots(state, None, door, true);
    areas.retain(|own| snapshot.areas.iter().all(|area| area.name != own.name));
    snapshot.areas.extend(areas);
    let mut others = interlock::other_doors(state, door);
    others.retain(|own| snapshot.interlocked.iter().all(|other| other.door != own.door));
    snapshot.interlocked.extend(others);
    snapshot
}

/// A door that is locked down for this person, or stands open, needs no reservation.
fn asks_mesh(context: &ApplyContext, presentation: &Presentation, permit: &Permit, snapshot: &AccessSnapshot) -> bool {
    let mode = modes::wanted(context.state, &presentation.door, context.now);
    let is_settled = permit.is_emergency || mode == DoorMode::Released || mode == DoorMode::LockedDown && !presentation.is_exit();
    !is_settled && shared_areas::needs_answer(context.state, presentation, snapshot)
}

/// It is unknown who is inside the areas that span sites.
fn admit_without_answer(
    context: &mut ApplyContext,
    presentation: &Presentation,
    permit: Permit,
    mut snapshot: AccessSnapshot,
) -> Result<Permit, Denial> {
    let mode = modes::wanted(context.state, &presentation.door, context.now);
    if mode != DoorMode::Normal && !presentation.is_exit() {
        // The mode decides, so the record must not blame another site. An unlocked door lets everybody through anyway.
        snapshot.areas.retain(|area| !area.is_shared);
    }
    snapshot.areas.iter_mut().filter(|_| !presentation.is_exit()).for_each(|area| area.spans_sites |= area.is_shared);
    admit(context, presentation, permit, mode, Some(&snapshot))
}

/// In the mesh group. `mode`: as the group of the door's site has answered. Without an answer, the door may be locked down.
fn admit_for_site(
    context: &mut ApplyContext,
    presentation: &Presentation,
    permit: Permit,
    mode: Option<DoorMode>,
) -> Result<Permit, Denial> {
    if mode.is_none() && !presentation.is_exit() && !permit.is_emergency {
        return Err(door_site::REASON_UNREACHABLE.into());
    }
    let permit = admit(context, presentation, permit, mode.unwrap_or(DoorMode::Normal), None)?;
    if mode == Some(DoorMode::LockedDown) && permit.is_emergency {
        let (door, (command, _)) = (&presentation.door, opening::command_of(context.state, &presentation.door)?);
        let data = Value::object([("command", Value::String(command))]);
        context.audit(Actor::device(door), AuditAction::DeviceLockdownOverridden, door.as_str(), data);
    }
    Ok(permit)
}

/// The checks that depend on the door, and the opening.
fn admit(
    context: &mut ApplyContext,
    presentation: &Presentation,
    mut permit: Permit,
    mode: DoorMode,
    snapshot: Option<&AccessSnapshot>,
) -> Result<Permit, Denial> {
    // A block may have been added while the presentation waited for another group.
    entitlement::check_blocks(context.state, presentation)?;
    if !permit.is_emergency && !permit.is_holder_in_doubt {
        match presence::check_entry(context, presentation, snapshot.map(|snapshot| &*snapshot.areas)) {
            EntryCheck::Allowed => {}
            EntryCheck::Warned(warning, area) => (permit.warning, permit.area) = (Some(warning.into()), Some(area)),
            // Whoever has fled through another door still counts as inside.
            EntryCheck::Denied(reason, area) if mode == DoorMode::Released => {
                (permit.warning, permit.area) = (Some(reason.into()), Some(area))
            }
            EntryCheck::Denied(reason, area) => return Err(Denial { area: Some(area), ..reason.into() }),
        }
    }
    let door = &presentation.door;
    let is_stopped = mode == DoorMode::LockedDown && !presentation.is_exit() && !permit.is_emergency;
    if is_stopped && (permit.is_holder_in_doubt || !modes::plans::admits(context.state, door, presentation.holder.as_ref())) {
        return Err(REASON_LOCKDOWN.into());
    }
    let is_released = mode == DoorMode::Released || opening::is_evacuating(context.state, door, snapshot);
    let is_exempt = presentation.is_exit() || permit.is_emergency || is_released;
    let needs_two = !is_exempt && demands::of_door(context.state, door, context.time_of_day()).two_people;
    let first = if needs_two { Some(two_people::take_first(context, presentation, &permit)?) } else { None };
    if is_stopped && first.as_ref().is_some_and(|first| !modes::plans::admits(context.state, door, first.presentation.holder.as_ref())) {
        return Err(REASON_LOCKDOWN.into());
    }
    let until = opening::open(context, presentation, permit.is_emergency || is_released, snapshot)?;
    if let Some(first) = first {
        conclude(context, &first.presentation, Ok(first.permit));
    }
    // A blocked badge or pass may be in other hands.
    permit.is_holder_in_doubt |= blocks::find(context.state, None, Some(presentation.medium())).is_some();
    context.state.admissions.badge_openings.remove(door);
    if let Some(holder) = presentation.holder.as_deref().filter(|_| !permit.is_holder_in_doubt) {
        if !presentation.is_exit() {
            door_control::record_admission(context, door, holder);
        }
        if !context.state.rules().has_one_passage() {
            v3::passages::record_opening(context, presentation, permit.is_emergency, until);
        }
    }
    Ok(permit)
}

fn conclude(context: &mut ApplyContext, presentation: &Presentation, decision: Result<Permit, Denial>) {
    let source = format!("/sites/{}/devices/{}", presentation.reader.site(), presentation.reader.name());
    record::in_visit(context, presentation, &decision);
    let evidence = match (&decision, opening::command_for(context.state, presentation)) {
        (Ok(permit), Ok((_, opening_ms))) if context.state.rules().has_one_passage() => {
            passage::record_grant(context, presentation, permit, opening_ms)
        }
        _ => None,
    };
    record::in_trail(context, presentation, source.into(), decision, evidence);
    // Also after a denial: the door has a handle.
    if presentation.is_exit() {
        modes::plans::record_exit(context, &presentation.door, presentation.holder.as_ref());
    }
}
