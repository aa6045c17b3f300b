//! Which visits belong to one visitor. A name alone is not enough, and neither is an address: an assistant books for several people.

use super::hours::Hours;
use crate::doors::blocks;
use crate::legacy::Rules;
use crate::state::State;
use crate::state::ended_visits::Stub;
use crate::state::journey::{Journey, KnownVisitor, Step, StepKind, Terms, VisitKind};
use crate::state::visit::{Booking, Visit, Visitor};
use spalla_shared::id::{Actor, InstanceId};
use spalla_shared::names::{identity, includes, name_key};
use spalla_shared::time::Timestamp;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Cleared entries of the watch list that a visit remembers.
pub(crate) const CLEARED_MAX: usize = 100;

/// The form in which the names of two visitors must be equal.
pub fn name_id(rules: Rules, name: &str) -> String {
    if rules.compares_names_in_own_script() { identity(name) } else { name_key(name) }
}

/// `name`: a [`name_id`].
pub(super) fn has_name(rules: Rules, visit: &Visit, journey: &Journey, name: &str) -> bool {
    if rules.compares_names_in_own_script() { identity(&visit.visitor.name) == name } else { *journey.name_key == *name }
}

/// For address, phone number and company: whether they are equal, if both visitors have them.
fn compare_details(rules: Rules, one: &Visitor, other: &Visitor) -> [Option<bool>; 3] {
    let are_equal = |one: &Option<Arc<str>>, other: &Option<Arc<str>>, key: fn(&str) -> String| {
        let [one, other] = [one, other].map(|text| text.as_deref().map(key).filter(|key| !key.is_empty()));
        Some(one? == other?)
    };
    let companies = one.company.as_deref().zip(other.company.as_deref());
    let companies_fit = || !rules.compares_names_in_own_script() || companies.is_some_and(|(one, other)| includes(one, other));
    // The last digits: people write the same number with and without its country.
    let digits = |phone: &str| phone.chars().rev().filter(char::is_ascii_digit).take(8).collect();
    [
        are_equal(&one.email, &other.email, str::to_ascii_lowercase),
        are_equal(&one.phone, &other.phone, digits),
        are_equal(&one.company, &other.company, name_key).map(|is_equal| is_equal && companies_fit()),
    ]
}

/// Whether two visitors with the same name have an address or a phone number in common, or a company while these do not differ.
fn have_common_detail(rules: Rules, one: &Visitor, other: &Visitor) -> bool {
    let [email, phone, company] = compare_details(rules, one, other);
    email == Some(true) || phone == Some(true) || company == Some(true) && email.or(phone).is_none()
}

/// Whether the visitor of `visit` is this one, who has the same name. When in doubt they are two: a second visit costs a question, but
/// somebody who is taken for another is admitted unasked, and is missing from the roll call.
fn is_same_visitor(rules: Rules, visit: &Visit, visitor: &Visitor, host: Option<&str>) -> bool {
    have_common_detail(rules, &visit.visitor, visitor) || visit.host.as_deref() == host && !are_two_people(rules, &visit.visitor, visitor)
}

/// Whether the details of two visitors with the same name show that they are two people.
pub fn are_two_people(rules: Rules, one: &Visitor, other: &Visitor) -> bool {
    compare_details(rules, one, other).contains(&Some(false)) && !have_common_detail(rules, one, other)
}

/// What the earlier visits in `state` say about the visitor. For a visitor who is blocked, the name and the host can be enough: a block
/// must not end because an address is left out.
pub fn known_visitor(state: &State, visitor: &Visitor, host: Option<&str>) -> Option<KnownVisitor> {
    let rules = state.rules();
    let name = name_id(rules, &visitor.name);
    let named = state.kept_journeys(&name, |visit, journey| has_name(rules, visit, journey, &name));
    let journeys = named.iter().filter_map(|visit| Some((&**visit, visit.journey.as_deref()?)));
    let (earlier, namesakes): (Vec<(&Visit, &Journey)>, Vec<_>) =
        journeys.partition(|(visit, _)| have_common_detail(rules, &visit.visitor, visitor));
    let of_host = namesakes.iter().filter(|(visit, _)| host.is_some() && is_same_visitor(rules, visit, visitor, host));
    let mut candidates = earlier.iter().chain(of_host);
    if let Some((_, blocked)) = candidates.find(|(_, journey)| blocks::find(state, Some(&journey.visitor_id), None).is_some()) {
        return Some(KnownVisitor { id: blocked.visitor_id.clone(), ..KnownVisitor::default() });
    }
    let (last_visit, newest) = earlier.iter().max_by_key(|(visit, _)| visit.created_at)?;
    if earlier.iter().any(|(visit, _)| are_two_people(rules, &visit.visitor, &last_visit.visitor)) {
        return None;
    }
    let cleared: BTreeSet<&Arc<str>> = earlier.iter().flat_map(|(_, journey)| &journey.cleared).collect();
    let signatures = earlier.iter().filter_map(|(_, journey)| journey.signature.as_ref());
    Some(KnownVisitor {
        id: newest.visitor_id.clone(),
        cleared: cleared.into_iter().take(CLEARED_MAX).cloned().collect(),
        signature: signatures.max_by_key(|signature| signature.at).cloned(),
    })
}

/// The visits that have not ended and belong to the visitor of `booking` at its building.
pub fn open_visits_of<'a>(state: &'a State, booking: &'a Booking) -> impl Iterator<Item = (&'a InstanceId, &'a Visit)> {
    let name = name_id(state.rules(), &booking.visitor.name);
    let open = state.open_journeys().map(|(id, visit, _)| (id, visit));
    open.filter(move |(_, visit)| is_visit_of(state.rules(), visit, booking, &name))
}

/// `name`: the [`name_id`] of the visitor of `booking`.
pub(super) fn is_visit_of(rules: Rules, visit: &Visit, booking: &Booking, name: &str) -> bool {
    let Some(journey) = visit.journey.as_deref() else { return false };
    let is_same_kind = (journey.kind == VisitKind::Delivery) == (booking.kind == VisitKind::Delivery);
    // A visitor who names no kind gets the conditions of the visit that they have.
    let has_values = booking.visit_kind.is_none() || (&booking.visit_kind, &booking.terms.values) == (&journey.visit_kind, &journey.values);
    visit.site == booking.site
        && is_same_kind
        && has_values
        && has_name(rules, visit, journey, name)
        && is_same_visitor(rules, visit, &booking.visitor, booking.host.as_deref())
}

/// The visit that somebody has today who registers with `booking`. One with that host comes first, then one with a common detail. `None`
/// also if the visits of two people fit equally well.
pub fn visit_at_arrival<'a>(state: &'a State, booking: &'a Booking, now: Timestamp) -> Option<(&'a InstanceId, &'a Visit)> {
    let rules = state.rules();
    let mut today: Vec<_> = open_visits_of(state, booking).filter(|(_, visit)| is_due(state, visit, now)).collect();
    let fit = |visit: &Visit| (visit.host == booking.host, have_common_detail(rules, &visit.visitor, &booking.visitor));
    let best = today.iter().map(|(_, visit)| fit(visit)).max()?;
    today.retain(|(_, visit)| fit(visit) == best);
    let due = due_visit(state, today.iter().copied(), now)?;
    today.iter().all(|(_, other)| !are_two_people(rules, &due.1.visitor, &other.visitor)).then_some(due)
}

/// Whether somebody whom a desk registers may be another person than the visitor of `visit`, who has arrived already.
pub(super) fn may_be_namesake(rules: Rules, visit: &Visit, visitor: &Visitor) -> bool {
    rules.compares_names_in_own_script() && visit.state.is_present() && !have_common_detail(rules, &visit.visitor, visitor)
}

/// Of several visits, the one that somebody comes for who arrives `now`: one that has begun, else the nearest one of this day.
pub fn due_visit<'a>(
    state: &State,
    visits: impl Iterator<Item = (&'a InstanceId, &'a Visit)>,
    now: Timestamp,
) -> Option<(&'a InstanceId, &'a Visit)> {
    let today = visits.filter(|(_, visit)| is_due(state, visit, now));
    today.min_by_key(|(_, visit)| {
        let hours = Hours::of(state, visit);
        let distance = hours.period(now).map_or_else(|| now.since(hours.until()), |(start, _)| start.since(now));
        (visit.arrived_at.is_none(), distance)
    })
}

fn is_due(state: &State, visit: &Visit, now: Timestamp) -> bool {
    visit.state.is_present() || Hours::of(state, visit).is_on_day_of(now)
}

/// The visits that a booking of another system concerns: those with its reference, and those of its visitor at its time. Those that have
/// left the state are stubs.
pub(crate) fn visits_for<'a>(state: &'a State, booking: &Booking) -> (Vec<(&'a InstanceId, &'a Visit)>, Vec<Stub>) {
    let name = name_id(state.rules(), &booking.visitor.name);
    let Terms { from, until, .. } = booking.terms;
    let concerns = |visit: &Visit| {
        let Some(journey) = visit.journey.as_deref().filter(|journey| journey.kind != VisitKind::Delivery) else { return false };
        let addresses = visit.visitor.email.as_deref().zip(booking.visitor.email.as_deref());
        let has_address = addresses.is_some_and(|(one, other)| one.eq_ignore_ascii_case(other));
        let overlaps = visit.from < Some(until) && Some(from) < visit.until && (booking.site.is_none() || visit.site == booking.site);
        has_reference_of(visit, booking) || (overlaps && (has_address || has_name(state.rules(), visit, journey, &name)))
    };
    let address = booking.visitor.email.as_deref().map(str::to_ascii_lowercase);
    let keys = [booking.reference.as_deref(), Some(name.as_str()), address.as_deref()];
    let mut stubs = state.ended_visits.find(&Vec::from_iter(keys.into_iter().flatten()));
    stubs.retain(|stub| concerns(&stub.visit));
    (state.visits.iter().filter(|(_, visit)| concerns(visit)).collect(), stubs)
}

pub(crate) fn has_reference_of(visit: &Visit, booking: &Booking) -> bool {
    booking.reference.is_some() && visit.journey.as_ref().is_some_and(|journey| journey.reference == booking.reference)
}

/// Whether a flow has cancelled the visit, and no person had changed it: a new visit in its place undoes no decision.
pub(crate) fn is_replaceable(visit: &Visit) -> bool {
    let Some(journey) = visit.journey.as_deref() else { return false };
    // The visit's own flow cancels it when somebody ends that instance.
    let own = journey.instance.as_ref().map(Actor::flow);
    let is_decision = |step: &Step| {
        matches!(step.kind, StepKind::Cancelled | StepKind::Changed | StepKind::Corrected)
            && (!step.by.is_flow() || own.as_ref() == Some(&step.by))
    };
    journey.has_step(StepKind::Cancelled) && !journey.steps.iter().any(is_decision)
}
