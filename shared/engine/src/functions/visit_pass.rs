//! The functions `visit.pass` and `visit.park`. Both can be called again after a change, and then replace what they gave before.

use super::access;
use super::arguments::Arguments;
use super::journey::{output, own_visit};
use crate::core::caller::CallOutcome;
use crate::core::caller::Caller;
use crate::core::context::ApplyContext;
use crate::flows::policy::{self, Subject};
use crate::people::badges::changes as badges;
use crate::provisioning::system;
use crate::state::State;
use crate::state::badge::IssuedNumber;
use crate::state::credential::Credential;
use crate::state::effect::{Owner, Request};
use crate::state::journey::{Pass, Step, StepKind};
use crate::state::visit::Visit;
use crate::visits::{pass_code, register};
use spalla_shared::device::CommandClass;
use spalla_shared::device::driver_spec::Protocol;
use spalla_shared::id::{Actor, AreaName, CredentialId, DeviceId, InstanceId};
use spalla_shared::problem::Problem;
use spalla_shared::resource::policy::PolicyAction;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

const EARLY_MINUTES_MAX: u32 = 24 * 60;
/// The visitor waits for the message with the pass.
const CODE_DEADLINE_MS: u64 = 10_000;

/// Gives the visit a pass for its booked time. Places that this building does not have are left out, and so is what a policy denies: the visit
/// shows what its pass opens. The result has `needsApproval` if an approval was missing for that.
pub fn pass(context: &mut ApplyContext, owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let (id, mut visit) = own_visit(context, caller)?;
    let early_ms = u64::from(with.count("earlyMinutes", 0, 0..=EARLY_MINUTES_MAX)?) * 60_000;
    let places = [with.texts("entrance")?, with.texts("room")?, with.texts("carPark")?];
    let (Some(from), Some(until)) =
        (visit.pass_start(early_ms), visit.until.filter(|until| context.time_of_day() < *until && !visit.state.has_ended()))
    else {
        return output(context, &id);
    };
    let validity = (from, until);
    let by = Actor::flow(&caller.instance);
    let denied = |problem: Problem, now| Step::new(StepKind::PassDenied, now, by.clone()).with_text(problem.detail.or(Some(problem.title)));
    let holder = visit.journey.as_ref().map(|journey| journey.visitor_id.clone());
    let subject = Subject { holder, validity: Some(validity), ..Subject::default() };
    let (credential, refusal) = credential(context, &owner, caller, &visit, validity);
    let mut needs_approval = refusal.is_some()
        && !register::is_pass_stopped(context.state, &visit)
        && policy::lacks_approval(context, caller, PolicyAction::Credential, subject.clone());
    let mut steps = Vec::from_iter(refusal.map(|problem| denied(problem, context.time_of_day())));
    let Some(credential) = credential else {
        register::commit(context, &id, visit, steps);
        return result(context, &id, needs_approval);
    };
    let is_valid =
        context.state.credentials.get(&credential).is_some_and(|known| known.valid_from.max(context.time_of_day()) < known.valid_until);
    let of_credential = ("credential", Value::from(credential.as_str()));
    access::revoke_grant(context, owner.clone(), caller, Arguments(&Value::object([of_credential.clone()])))?;
    let [entrances, rooms, barriers] = places.map(|places| {
        let mut opened = Vec::new();
        for (place, doors) in places.iter().filter(|_| is_valid).filter_map(|place| doors_of(context, place)).collect::<Vec<_>>() {
            let area = place.1.as_str().map(AreaName::from);
            match access::create_grant(context, owner.clone(), caller, Arguments(&Value::object([of_credential.clone(), place]))) {
                Ok(_) => opened.extend(doors),
                Err(problem) => {
                    needs_approval |=
                        policy::lacks_approval(context, caller, PolicyAction::Grant, Subject { area, doors, ..subject.clone() });
                    steps.push(denied(problem, context.time_of_day()));
                }
            }
        }
        opened
    });
    let code_seed = pass_code::seed(context.state, &credential);
    let doors = [&entrances, &rooms, &barriers].into_iter().flatten().collect();
    let needs_code = code_seed.is_none() && (with.flag("shortCode") || refuses_tokens(context.state, doors));
    let pass = Pass { entrances, rooms, barriers, early_ms, code_seed };
    if let Some(journey) = visit.journey.as_deref_mut().filter(|journey| journey.pass.as_ref() != Some(&pass)) {
        let is_suspended = journey.pass.is_some() && pass.doors().next().is_none();
        if journey.is_admitted && !is_suspended || !pass.barriers.is_empty() {
            steps.push(Step::new(StepKind::PassIssued, context.time_of_day(), by).about(if journey.is_admitted {
                "building"
            } else {
                "car-park"
            }));
        }
        journey.pass = Some(pass);
    }
    visit.credential = Some(credential.as_str().into());
    register::commit(context, &id, visit, steps);
    let Some(issued) = context.state.credentials.get(&credential).filter(|_| needs_code).cloned() else {
        return result(context, &id, needs_approval);
    };
    let Credential { holder, kind, valid_from, valid_until, claims, .. } = issued;
    badges::set_number(context.state, &credential, IssuedNumber::Requested);
    let deadline = context.now.plus(CODE_DEADLINE_MS).min(caller.deadline.unwrap_or(Timestamp::MAX));
    let request = Request::SignCredential { credential, holder, kind, valid_from, valid_until, claims };
    context.open_effect(owner, CommandClass::Neutral, deadline, request);
    Ok(CallOutcome::Waiting("effect"))
}

fn result(context: &ApplyContext, id: &InstanceId, needs_approval: bool) -> Result<CallOutcome, Problem> {
    let mut outcome = output(context, id)?;
    if let (true, CallOutcome::Done(Ok(Value::Object(fields)))) = (needs_approval, &mut outcome) {
        Arc::make_mut(fields).insert("needsApproval".into(), Value::Bool(true));
    }
    Ok(outcome)
}

/// The credential of the visit, and why it does not have this validity. It keeps its id, so a printed pass goes on working after a change.
/// Policies are asked only for additional time: a pass can always be shortened or suspended.
fn credential(
    context: &mut ApplyContext,
    owner: &Owner,
    caller: &Caller,
    visit: &Visit,
    (from, until): (Timestamp, Timestamp),
) -> (Option<CredentialId>, Option<Problem>) {
    let holder = visit.journey.as_ref().map(|journey| journey.visitor_id.clone()).unwrap_or_default();
    let with = Value::object([
        ("holder", Value::String(holder.to_text())),
        ("validFrom", Value::from(from.to_rfc3339())),
        ("validUntil", Value::from(until.to_rfc3339())),
    ]);
    let known = visit.credential.as_ref().and_then(|known| context.state.credentials.get(&CredentialId::new(known)));
    let Some((known, kept)) = known.map(|known| (known.id.clone(), (from.max(known.valid_from), until.min(known.valid_until)))) else {
        if register::is_pass_stopped(context.state, visit) {
            return (None, Some(Problem::standard("authorization", 403, "the earlier pass is revoked or blocked")));
        }
        return match access::create_credential(context, owner, caller, Arguments(&with)) {
            Ok(credential) => (Some(credential.id), None),
            Err(problem) => (None, Some(problem)),
        };
    };
    let subject = Subject { holder: Some(holder), validity: Some((from, until)), ..Subject::default() };
    let denial =
        (kept != (from, until)).then(|| policy::check(context, caller, PolicyAction::Credential, &with, subject, false).err()).flatten();
    if let Some(credential) = context.state.credentials.get_mut(&known) {
        (credential.valid_from, credential.valid_until) = if denial.is_some() { kept } else { (from, until) };
    }
    (Some(known), denial.map(Problem::from))
}

/// The argument of `access.grant` for a door or an area, and the doors. `None`: there is no such place here.
fn doors_of(context: &ApplyContext, place: &Arc<str>) -> Option<((&'static str, Value), Vec<DeviceId>)> {
    let door = DeviceId::new(place);
    if context.state.devices.contains_key(&door) {
        return Some((("doors", Value::array(vec![Value::String(place.clone())])), vec![door]));
    }
    let area = context.state.areas.get(&**place).filter(|area| !area.doors.is_empty())?;
    Some((("area", Value::String(place.clone())), area.doors.clone()))
}

/// Reserves a parking space that no other visit has at that time. A visitor keeps the space as long as it is free.
pub fn park(context: &mut ApplyContext, _owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let (id, mut visit) = own_visit(context, caller)?;
    let (plain, charging) = (with.texts("spaces")?, with.texts("chargingSpaces")?);
    let others = context.state.open_journeys().filter(|(other, of, _)| **other != id && of.site == visit.site && of.overlaps(&visit));
    let taken: BTreeSet<&Arc<str>> = others.filter_map(|(.., journey)| journey.space.as_ref()).collect();
    let Some(journey) = visit.journey.as_deref_mut().filter(|_| !visit.state.has_ended()) else { return output(context, &id) };
    let space = journey.car.and_then(|car| {
        let (preferred, other) = if car.needs_charging { (&charging, &plain) } else { (&plain, &charging) };
        let free = || preferred.iter().chain(other).filter(|space| !taken.contains(space));
        free().find(|space| journey.space.as_ref() == Some(space)).or_else(|| free().next()).cloned()
    });
    let step = |kind| Step::new(kind, context.time_of_day(), Actor::flow(&caller.instance));
    let is_full = journey.car.is_some() && !(plain.is_empty() && charging.is_empty());
    let steps = match &space {
        Some(space) if journey.space.as_ref() != Some(space) => vec![step(StepKind::SpaceReserved).about(space.clone())],
        None if is_full && (journey.space.is_some() || !journey.has_step(StepKind::NoSpace)) => vec![step(StepKind::NoSpace)],
        _ if journey.space == space => return output(context, &id),
        _ => Vec::new(),
    };
    journey.space = space;
    register::commit(context, &id, visit, steps);
    output(context, &id)
}

/// Whether a signed token cannot open one of the doors: other access control systems cannot check it, and OSDP readers report only bits.
fn refuses_tokens(state: &State, doors: BTreeSet<&DeviceId>) -> bool {
    let mut has_only_osdp: BTreeMap<&DeviceId, bool> = BTreeMap::new();
    for reader in state.devices.values().map(|known| &known.device) {
        let Some(door) = reader.opens.as_ref().filter(|door| doors.contains(door)) else { continue };
        let protocol = state.profiles.get(&reader.profile).and_then(|profile| Some(profile.driver.as_ref()?.protocol));
        *has_only_osdp.entry(door).or_insert(true) &= protocol == Some(Protocol::Osdp);
    }
    has_only_osdp.into_values().any(|only_osdp| only_osdp) || doors.into_iter().any(|door| system::has_door(state, door))
}
