//! The functions `credential.issue`, `credential.revoke`, `access.grant` and `access.revoke`.

use super::arguments::{Arguments, invalid_argument};
use crate::core::caller::CallOutcome;
use crate::core::caller::Caller;
use crate::core::context::ApplyContext;
use crate::core::local_time::{self, AppliedTimeZone};
use crate::flows::policy::{self, Subject};
use crate::flows::reach;
use crate::legacy::v2;
use crate::people::badges::changes as badges;
use crate::people::credentials::{end_grant, remove_ended_credentials, revoke_credential};
use crate::people::endings;
use crate::provisioning::{passes, system};
use crate::state::badge::IssuedNumber;
use crate::state::credential::{Credential, Grant};
use crate::state::effect::{Owner, Request};
use crate::state::index::OwnedItem;
use crate::state::provenance::is_name_of_leaver;
use crate::state::{State, Timer, TimerKind};
use spalla_shared::audit::AuditAction;
use spalla_shared::device::CommandClass;
use spalla_shared::id::{Actor, AreaName, CredentialId, DeviceId, GrantId};
use spalla_shared::problem::Problem;
use spalla_shared::resource::BadgeKind;
use spalla_shared::resource::policy::PolicyAction;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Credentials and grants of one group, including ended ones that are still kept.
const CREDENTIALS_MAX: usize = 50_000;
const GRANTS_MAX: usize = 50_000;
const SIGN_DEADLINE_MS: u64 = 30_000;
/// A system that is down delays a flow by no more than this.
const CONFIRMATION_WAIT_MS: u64 = 10_000;
const DOORS_MAX: usize = 1_000;

pub fn issue(context: &mut ApplyContext, owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let number = if context.state.rules().has_card_numbers() { checked_number(context, with)? } else { None };
    let Credential { id, holder, kind, valid_from, valid_until, claims, .. } = create_credential(context, &owner, caller, with)?;
    if let Some(number) = number {
        badges::set_number(context.state, &id, number);
    }
    let request = Request::SignCredential { credential: id, holder, kind, valid_from, valid_until, claims };
    let deadline = context.now.plus(SIGN_DEADLINE_MS).min(caller.deadline.unwrap_or(Timestamp::MAX));
    context.open_effect(owner, CommandClass::Neutral, deadline, request);
    Ok(CallOutcome::Waiting("effect"))
}

/// The card or the short code that `credential.issue` is asked for. Fails if the holder cannot have it.
fn checked_number(context: &ApplyContext, with: Arguments) -> Result<Option<IssuedNumber>, Problem> {
    let holder = with.text("holder")?;
    let is_card = with.text_or_none("kind")?.as_deref() == Some("card");
    match (card_id(with, "number")?, with.flag("shortCode")) {
        (None, false) => Ok(None),
        (None, true) if !is_card => Ok(Some(IssuedNumber::Requested)),
        (_, true) => Err(invalid_argument("shortCode", "is for the kinds `qr` and `pin`, without a `number`")),
        (Some(_), false) if !is_card => Err(invalid_argument("number", "is the number of a card: add `kind: card`")),
        (Some(id), false) => match badges::card_refusal(context.state, &id, &holder, context.time_of_day()) {
            Some(reason) => Err(Problem::spalla("conflict", 409, reason)),
            None => Ok(Some(IssuedNumber::Card(id))),
        },
    }
}

/// The id of the badge whose card number is in the argument `name`.
pub(super) fn card_id(with: Arguments, name: &str) -> Result<Option<Arc<str>>, Problem> {
    let id = |number: &Value| match number {
        Value::String(_) | Value::Int(_) => BadgeKind::Card.id_of(&number.to_text()),
        _ => None,
    };
    with.get(name).map(|number| id(number).ok_or_else(|| invalid_argument(name, "must be a card number such as 123-4567"))).transpose()
}

/// `with`: the arguments of `credential.issue`.
pub(super) fn create_credential(
    context: &mut ApplyContext,
    owner: &Owner,
    caller: &Caller,
    with: Arguments,
) -> Result<Credential, Problem> {
    let holder = with.text("holder")?;
    check_holder(context, &holder)?;
    let kind = with.text_or_none("kind")?.unwrap_or_else(|| "qr".into());
    if !matches!(&*kind, "qr" | "card" | "pin") {
        return Err(invalid_argument("kind", "must be `qr`, `card` or `pin`"));
    }
    let rules = flow_time_zone(context, caller).rules;
    let valid_from = with.local_instant("validFrom", &rules)?.unwrap_or(context.time_of_day());
    let valid_until = with
        .local_instant("validUntil", &rules)?
        .ok_or_else(|| invalid_argument("validUntil", "is missing: every credential needs an end"))?;
    if valid_until <= valid_from.max(context.time_of_day()) {
        return Err(invalid_argument("validUntil", "must be after `validFrom` and in the future"));
    }
    let subject = Subject { holder: Some(holder.clone().into()), validity: Some((valid_from, valid_until)), ..Subject::default() };
    policy::check(context, caller, PolicyAction::Credential, with.0, subject, false)?;
    sweep(context);
    if context.state.credentials.len() >= CREDENTIALS_MAX {
        return Err(Problem::spalla("limit", 429, format!("the limit of {CREDENTIALS_MAX} credentials is reached")));
    }
    let id = CredentialId::new(context.new_id("credential"));
    let credential = Credential {
        id: id.clone(),
        owner: owner.clone(),
        holder: holder.clone().into(),
        kind: kind.clone(),
        valid_from,
        valid_until,
        claims: with.value("claims"),
        revoked_at: None,
    };
    context.state.index.add(owner, OwnedItem::Credential(id.clone()));
    context.state.index.add_card(&credential);
    context.state.credentials.insert(id.clone(), credential.clone());
    let data = Value::object([
        ("holder", Value::String(holder.clone())),
        ("kind", Value::String(kind.clone())),
        ("validFrom", Value::from(valid_from.to_rfc3339())),
        ("validUntil", Value::from(valid_until.to_rfc3339())),
    ]);
    context.audit(Actor::flow(&caller.instance), AuditAction::CredentialIssued, id.as_str(), data);
    Ok(credential)
}

fn sweep(context: &mut ApplyContext) {
    let count = context.state.credentials.len();
    let is_due = !context.state.rules().expires_personal_data() && v2::credentials::is_sweep_due(count);
    if is_due || count >= CREDENTIALS_MAX {
        remove_ended_credentials(context.state, context.time_of_day(), |_, _| false);
    }
}

pub fn revoke(context: &mut ApplyContext, _owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let id = credential_id(with)?;
    let by = Actor::flow(&caller.instance);
    if context.state.credentials.contains_key(&id) {
        revoke_credential(context, &id, &by);
    } else if context.state.group.site().is_some() && context.state.rules().sites_end_badges() {
        endings::revoke_in_mesh(context, &id, &by)?;
    } else {
        return Err(Problem::spalla("not-found", 404, format!("there is no credential `{id}`")));
    }
    Ok(CallOutcome::Done(Ok(Value::object([("credentialId", Value::from(id.as_str()))]))))
}

/// Refuses a grant that could open nothing, because all its doors belong to systems that cannot read the credential. Waits for the
/// confirmation of such systems; the grant is in force meanwhile.
pub fn grant(context: &mut ApplyContext, owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let state = &*context.state;
    let lacks_number = state.rules().has_card_numbers()
        && state.credentials.get(&credential_id(with)?).is_some_and(|credential| !passes::has_number(state, credential));
    if lacks_number
        && let Ok((_, doors)) = area_or_doors(context, with)
        && let Some(first) = doors.first()
        && doors.iter().all(|door| system::has_door(state, door) && !has_own_reader(state, door))
    {
        let problem =
            format!("cannot be sent to the system of `{first}`: issue it with `shortCode: true`, or as the `card` of a declared person");
        return Err(invalid_argument("credential", &problem));
    }
    let outcome = create_grant(context, owner.clone(), caller, with)?;
    let CallOutcome::Done(Ok(output)) = &outcome else { return Ok(outcome) };
    let (state, grant) = (&*context.state, GrantId::new(output.get("grantId").and_then(Value::as_str).unwrap_or_default()));
    let is_awaited = |door: &&DeviceId| system::has_door(state, door) && state.group.site().is_none_or(|site| door.site() == site);
    let mut doors: Vec<DeviceId> =
        state.grants.get(&grant).into_iter().flat_map(|grant| &grant.doors).filter(is_awaited).cloned().collect();
    if doors.is_empty() || !state.rules().has_doors_of_other_systems() {
        return Ok(outcome);
    }
    if lacks_number {
        doors.retain(|door| !has_own_reader(state, door));
        return Ok(CallOutcome::Done(Ok(passes::grant_output(&grant, &doors))));
    }
    let deadline = context.now.plus(CONFIRMATION_WAIT_MS).min(caller.deadline.unwrap_or(Timestamp::MAX));
    context.open_effect(owner, CommandClass::Neutral, deadline, Request::ConfirmGrant { grant, doors });
    Ok(CallOutcome::Waiting("effect"))
}

fn has_own_reader(state: &State, door: &DeviceId) -> bool {
    state.devices.values().any(|known| known.device.opens.as_ref() == Some(door))
}

/// `with`: the arguments of `access.grant`.
pub(super) fn create_grant(context: &mut ApplyContext, owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let credential_id = credential_id(with)?;
    let credential = context.state.credentials.get(&credential_id);
    let Some(credential) = credential.filter(|credential| credential.revoked_at.is_none()) else {
        return Err(Problem::spalla("not-found", 404, format!("there is no valid credential `{credential_id}`")));
    };
    check_holder(context, &credential.holder)?;
    let (area, doors) = area_or_doors(context, with)?;
    let rules = local_time::of_doors(context.state, &doors).unwrap_or_else(|| flow_time_zone(context, caller)).rules;
    let from = with.local_instant("from", &rules)?.unwrap_or(credential.valid_from);
    let until = with.local_instant("until", &rules)?.unwrap_or(credential.valid_until);
    if until <= from.max(context.time_of_day()) {
        return Err(invalid_argument("until", "must be after `from` and in the future"));
    }
    let holder = context.state.credentials.get(&credential_id).map(|credential| credential.holder.clone());
    // What a site group grants for an area counts at the doors of its own site.
    let own_site = context.state.group.site().filter(|_| area.is_some());
    let sites = doors.iter().map(|door| own_site.clone().unwrap_or_else(|| door.site()));
    reach::require(context, &caller.instance, sites, || "grant access".into())?;
    let subject = Subject { holder, area: area.clone(), doors: doors.clone(), validity: Some((from, until)), ..Subject::default() };
    policy::check(context, caller, PolicyAction::Grant, with.0, subject, false)?;
    if context.state.grants.len() >= GRANTS_MAX {
        return Err(Problem::spalla("limit", 429, format!("the limit of {GRANTS_MAX} grants is reached")));
    }
    let id = GrantId::new(context.new_id("grant"));
    let data = Value::object([
        ("credential", Value::from(credential_id.as_str())),
        ("area", area.clone().map_or(Value::Null, Value::from)),
        ("doors", door_names(&doors)),
        ("from", Value::from(from.to_rfc3339())),
        ("until", Value::from(until.to_rfc3339())),
    ]);
    context.state.index.add_grant(&owner, &credential_id, &id);
    let grant = Grant { id: id.clone(), owner, credential: credential_id, area, doors, from, until };
    context.state.timers.insert(Timer { due: until, kind: TimerKind::GrantExpiry { grant: id.clone() } });
    context.state.grants.insert(id.clone(), grant);
    context.audit(Actor::flow(&caller.instance), AuditAction::AccessGrant, id.as_str(), data);
    Ok(CallOutcome::Done(Ok(Value::object([("grantId", Value::from(id.as_str()))]))))
}

/// Revokes one `grant`, or the grants on a `credential`, optionally limited to an `area` or to `doors`.
pub fn revoke_grant(context: &mut ApplyContext, _owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let by_id = with.text_or_none("grant")?;
    let ids: Vec<GrantId> = match by_id {
        Some(id) => vec![GrantId::new(&id)],
        None => {
            let credential = credential_id(with)?;
            let area = with.text_or_none("area")?;
            let doors = with.texts("doors")?;
            let matches = |grant: &&Grant| {
                area.as_ref().is_none_or(|area| grant.area.as_deref() == Some(area))
                    && (doors.is_empty() || doors.iter().any(|door| grant.doors.iter().any(|granted| *granted.as_str() == **door)))
            };
            context.state.grants_for(&credential).filter(matches).map(|grant| grant.id.clone()).collect()
        }
    };
    let removed: Vec<Value> = ids
        .iter()
        .filter(|id| end_grant(context, id, Actor::flow(&caller.instance), AuditAction::AccessRevoked))
        .map(|id| Value::from(id.as_str()))
        .collect();
    let first = removed.first().cloned().unwrap_or_default();
    Ok(CallOutcome::Done(Ok(Value::object([("grantId", first), ("revoked", Value::Int(removed.len() as i64))]))))
}

/// Every credential and every grant passes this.
fn check_holder(context: &ApplyContext, holder: &str) -> Result<(), Problem> {
    if context.state.rules().leavers_hold_nothing() && is_name_of_leaver(context.state, holder) {
        return Err(Problem::standard("authorization", 403, format!("`{holder}` has left, and cannot get a credential")));
    }
    Ok(())
}

fn flow_time_zone(context: &ApplyContext, caller: &Caller) -> AppliedTimeZone {
    local_time::of_instance(context.state, &caller.instance)
}

fn credential_id(with: Arguments) -> Result<CredentialId, Problem> {
    Ok(CredentialId::new(with.text("credential")?))
}

type AreaAndDoors = (Option<AreaName>, Vec<DeviceId>);

fn area_or_doors(context: &ApplyContext, with: Arguments) -> Result<AreaAndDoors, Problem> {
    if let Some(name) = with.text_or_none("area")? {
        let Some(area) = context.state.areas.get(&*name) else {
            return Err(Problem::spalla("not-found", 404, format!("there is no area `{name}`")));
        };
        return Ok((Some(name.into()), area.doors.clone()));
    }
    let doors: Vec<DeviceId> = with.texts("doors")?.iter().map(DeviceId::new).collect();
    if doors.is_empty() || doors.len() > DOORS_MAX {
        return Err(invalid_argument("doors", &format!("must have 1 to {DOORS_MAX} doors if there is no `area`")));
    }
    match doors.iter().find(|door| !context.state.devices.contains_key(*door)) {
        Some(missing) => Err(Problem::spalla("unknown-device", 404, format!("there is no device `{missing}`"))),
        None => Ok((None, doors)),
    }
}

fn door_names(doors: &[DeviceId]) -> Value {
    Value::array(doors.iter().map(|door| Value::from(door.as_str())).collect())
}
