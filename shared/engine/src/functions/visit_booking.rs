//! The functions `visit.open`, `visit.invite`, `visit.find` and `visit.change`: flows enter and change visits as people do.

use super::arguments::{Arguments, invalid_argument};
use super::journey::{output, own_visit};
use super::visit::short_text;
use crate::Rejection;
use crate::core::caller::CallOutcome;
use crate::core::caller::Caller;
use crate::core::context::ApplyContext;
use crate::core::local_time;
use crate::flows::reach;
use crate::state::effect::Owner;
use crate::state::journey::{Car, KnownVisitor, Step, StepKind, Terms, VisitAction};
use crate::state::visit::{Booking, Visit, Visitor};
use crate::visits::{actions, entry, hours, recognition, register, view};
use spalla_shared::id::{Actor, InstanceId, PersonId, SiteId};
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The flow that receives invited visitors, unless the invitation names another one.
const DEFAULT_FLOW: &str = "spalla/visitor";
/// Calendars report an older meeting as deleted, because it leaves the period that their feed reads.
const REPORTED_MS: u64 = 6 * 24 * 60 * 60 * 1000;
/// A flow that waits for the end of a booking must not spin when it is over.
const REMAINING_SECONDS_MIN: u64 = 2;

/// Returns the visit for which the instance was started. An instance that was started by hand enters the one in `visit`, under its own id.
pub fn open(context: &mut ApplyContext, _owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    if !register::is_building(context.state) {
        return Err(Problem::standard("configuration", 400, "a visitor is received by a building: set `spalla/scope: site` in this flow"));
    }
    let closing_minute = with.text_or_none("closingTime")?.map(|text| minute_of_day(&text)).transpose()?;
    let (id, mut visit, steps) = match own_visit(context, caller) {
        Ok((id, visit)) => (id, visit, Vec::new()),
        Err(_) => {
            let flow = format!("{}/{}", caller.flow.namespace, caller.flow.name).into();
            let booking = booking(context, with.inside("visit"), short_text(with, "site")?, flow)?;
            let visit = entry::new_visit(context, &caller.instance, &booking, &booking.terms)?;
            register::reserve(context, 1)?;
            let by = context.state.instances.get(&caller.instance).map_or_else(Actor::system, |instance| instance.started_by.clone());
            (caller.instance.clone(), visit, vec![Step::new(StepKind::Registered, context.time_of_day(), by)])
        }
    };
    if let Some(journey) = visit.journey.as_deref_mut() {
        (journey.instance, journey.closing_minute) = (Some(caller.instance.clone()), closing_minute);
    }
    register::commit(context, &id, visit, steps);
    output(context, &id)
}

pub fn invite(context: &mut ApplyContext, _owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let flow = with.text_or_none("flow")?.unwrap_or_else(|| DEFAULT_FLOW.into());
    let mut booking = booking(context, with.inside("visit"), short_text(with, "site")?, flow)?;
    if booking.terms.until <= context.time_of_day() {
        return Err(invalid_argument("until", "is in the past"));
    }
    if !register::is_building(context.state) {
        let sites: BTreeSet<&SiteId> =
            context.state.nodes.values().map(|node| &node.site).chain(context.state.sites_awaiting_gateway()).collect();
        let only = sites.first().filter(|_| sites.len() == 1).map(|site| (*site).clone());
        booking.site = booking.site.or(only).filter(|site| sites.contains(site));
        if booking.site.is_none() {
            return Err(invalid_argument("site", "must name a building that has a gateway"));
        }
    }
    reach::require(context, &caller.instance, booking.site.clone(), || "invite a visitor".into())?;
    let id = InstanceId::from(context.new_id("visit"));
    // Ids can be predicted, the head of the audit chain cannot.
    booking.code = Some(entry::code_from(format!("{id}{}", context.state.audit.head).as_bytes()).into());
    entry::invite(context, &id, &booking, &[], &Actor::flow(&caller.instance))?;
    output(context, &id)
}

/// What the register has for a booking: its `own` open visit, an `other` open one with the same host, and whether a new one `needsDecision`.
pub fn find(context: &mut ApplyContext, _owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let booking = booking(context, with.inside("visit"), short_text(with, "site")?, DEFAULT_FLOW.into())?;
    let state = &*context.state;
    let reach = state.instances.get(&caller.instance).map(|instance| &instance.lineage.reach);
    let is_reached = |visit: &Visit| visit.site.as_ref().zip(reach).is_none_or(|(site, reach)| reach.includes(site));
    let (mut visits, stubs) = recognition::visits_for(state, &booking);
    visits.retain(|(_, visit)| is_reached(visit));
    let open = |selects: &dyn Fn(&Visit) -> bool| visits.iter().find(|(_, visit)| !visit.state.has_ended() && selects(visit));
    let own = open(&|visit| recognition::has_reference_of(visit, &booking));
    let other = open(&|visit| !recognition::has_reference_of(visit, &booking) && visit.host == booking.host);
    let ended = visits.iter().filter(|(_, visit)| visit.state.has_ended());
    let earlier = stubs.iter().filter(|stub| is_reached(&stub.visit)).map(|stub| (stub.visit.created_at, !stub.is_replaceable));
    let newest = ended.map(|(_, visit)| (visit.created_at, !recognition::is_replaceable(visit))).chain(earlier).max();
    let needs_decision = Value::Bool(newest.is_some_and(|(_, is_decided)| is_decided));
    let [shown_own, shown_other] = [own, other].map(|found| found.map_or(Value::Null, |(id, visit)| view::to_value(state, id, visit)));
    let mut result = vec![("own", shown_own), ("other", shown_other), ("needsDecision", needs_decision)];
    if state.rules().compares_booked_times() {
        let Terms { from, until, .. } = booking.terms;
        let now = context.time_of_day();
        let phases = [("ahead", now < from), ("now", now < until), ("over", now <= until.plus(REPORTED_MS))];
        result.extend([
            ("phase", Value::from(phases.into_iter().find(|(_, holds)| *holds).map_or("past", |(phase, _)| phase))),
            ("remaining", Value::from(format!("PT{}S", until.since(now).div_ceil(1000).max(REMAINING_SECONDS_MIN)))),
            ("ownGoesOn", Value::Bool(own.is_some_and(|(_, visit)| visit.until > Some(now)))),
            ("startsEarlier", Value::Bool(other.is_some_and(|(_, visit)| Some(from) < visit.from))),
            ("endsLater", Value::Bool(other.is_some_and(|(_, visit)| Some(until) > visit.until))),
        ]);
    }
    Ok(CallOutcome::Done(Ok(Value::object(result))))
}

/// Moves a visit, gives it another host, or cancels it. Arguments that are absent leave their fields as they are.
pub fn change(context: &mut ApplyContext, _owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let id = InstanceId::new(with.text("visit")?);
    let kept = context.state.kept_visit(&id);
    let found = kept.as_deref().and_then(|visit| Some((visit, visit.journey.as_deref()?)));
    let (visit, journey) = found.ok_or_else(|| Rejection::new("not-found", format!("there is no visit `{id}`")))?;
    let action = if with.flag("cancel") {
        VisitAction::Cancel { reason: short_text(with, "reason")? }
    } else {
        let (rules, terms) = (hours::time_zone(context.state, visit).rules, visit.terms_with(journey));
        VisitAction::Change(Terms {
            from: with.local_instant("from", &rules)?.unwrap_or(terms.from),
            until: with.local_instant("until", &rules)?.unwrap_or(terms.until),
            room: if with.0.get("room").is_some() { short_text(with, "room")? } else { terms.room.clone() },
            ..terms
        })
    };
    let host = short_text(with, "host")?.map(PersonId::from).filter(|host| !with.flag("cancel") && visit.host.as_ref() != Some(host));
    if host.as_deref().is_some_and(|host| !context.state.people.get(host).is_some_and(|person| person.is_active())) {
        return Err(invalid_argument("host", "must be the id of an active person"));
    }
    let correction = host.map(|host| VisitAction::Correct { visitor: visit.visitor.clone(), host: Some(host) });
    let site = visit.site.clone().filter(|_| matches!(action, VisitAction::Change(_)));
    reach::require(context, &caller.instance, site, || "change a visit".into())?;
    for action in std::iter::once(action).chain(correction) {
        actions::act(context, std::slice::from_ref(&id), &action, &Actor::flow(&caller.instance))?;
    }
    output(context, &id)
}

/// An instant with the fields of `$local`, for texts that people read.
pub fn in_local_time(context: &mut ApplyContext, _owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let zone = match short_text(with, "site")? {
        Some(site) => local_time::of_site(context.state, &SiteId::new(site)),
        None => local_time::of_instance(context.state, &caller.instance),
    };
    let at = with.local_instant("time", &zone.rules)?.ok_or_else(|| invalid_argument("time", "is missing"))?;
    Ok(CallOutcome::Done(Ok(local_time::clock_value(&zone.name, &zone.rules, at))))
}

fn booking(context: &ApplyContext, visit: Arguments, site: Option<Arc<str>>, flow: Arc<str>) -> Result<Booking, Problem> {
    let site = site.map(SiteId::new).or_else(|| context.state.group.default_site());
    let rules =
        site.as_ref().map_or_else(|| local_time::of_flow(context.state, None), |site| local_time::of_site(context.state, site)).rules;
    let instant =
        |name: &str| visit.local_instant(name, &rules)?.ok_or_else(|| invalid_argument(name, "is missing: a visit has a start and an end"));
    let (person, vehicle) = (visit.inside("visitor"), visit.inside("vehicle"));
    let name = short_text(person, "name")?.ok_or_else(|| invalid_argument("visitor.name", "is missing"))?;
    let (company, email, phone) = (short_text(person, "company")?, short_text(person, "email")?, short_text(person, "phone")?);
    let visitor = Visitor { name, company, email, phone, plate: None };
    // An invalid host is reported after the terms.
    let host = short_text(visit.inside("host"), "email");
    let known = recognition::known_visitor(context.state, &visitor, host.as_ref().ok().and_then(Option::as_deref));
    let known = match short_text(person, "id")? {
        Some(id) => Some(KnownVisitor { id: id.into(), ..known.unwrap_or_default() }),
        None => known,
    };
    let terms = Terms {
        from: instant("from")?,
        until: instant("until")?,
        is_daily: visit.flag("daily"),
        room: short_text(visit, "room")?,
        car: visit.get("vehicle").map(|_| Car { needs_charging: vehicle.get("ev") == Some(&Value::Bool(true)) }),
        plate: short_text(vehicle, "plate")?,
        values: Value::Null,
    };
    let host = host?;
    Ok(Booking {
        site,
        flow,
        reference: short_text(visit, "id")?,
        visitor,
        known,
        host: host.map(PersonId::from),
        note: short_text(visit, "note")?,
        terms,
        ..Booking::default()
    })
}

/// `HH:MM`.
fn minute_of_day(text: &str) -> Result<u16, Problem> {
    let parsed = text.split_once(':').and_then(|(hour, minute)| hour.parse::<u16>().ok().zip(minute.parse::<u16>().ok()));
    let valid = parsed.filter(|(hour, minute)| *hour < 24 && *minute < 60);
    valid.map(|(hour, minute)| hour * 60 + minute).ok_or_else(|| invalid_argument("closingTime", "must be a time of day such as 22:00"))
}
