//! New visits: invitations, and visitors who come without one. A visitor who has a visit at that time gets no second one.

use super::actions::{self, check_room, submit};
use super::conditions::{self, Obstacle};
use super::hours;
use super::recognition;
use super::register::{self, is_building};
use crate::Rejection;
use crate::command::{Accepted, Reply, VisitCommand};
use crate::core::context::ApplyContext;
use crate::state::State;
use crate::state::journey::{Journey, Proof, Step, StepKind, Terms, VisitAction, VisitKind};
use crate::state::provenance::has_left;
use crate::state::visit::{Booking, Visit};
use sha2::{Digest, Sha256};
use spalla_shared::id::{Actor, InstanceId};
use spalla_shared::names::name_key;
use spalla_shared::time::{DAY_MS, Timestamp};

/// Visits of one invitation: every working day of a year.
pub const SERIES_LEN_MAX: usize = 270;

/// Rejected with `invalid`, `not-found`, `conflict` and `limit`.
pub(crate) fn handle(context: &mut ApplyContext, command: &VisitCommand) -> Reply {
    match command {
        VisitCommand::Invite { id, booking, repeats, by } => invite(context, id, booking, repeats, by),
        VisitCommand::WalkIn { id, booking, proof, is_id_checked, by } => walk_in(context, id, booking, (*proof, *is_id_checked), by),
        VisitCommand::Act { visits, action, by } if visits.len() <= SERIES_LEN_MAX => actions::act(context, visits, action, by),
        VisitCommand::Act { .. } => Err(Rejection::new("limit", format!("at most {SERIES_LEN_MAX} visits can be changed at once"))),
        VisitCommand::Recover { copies } => {
            copies.iter().for_each(|(id, copy)| super::lost_visits::recover(context, id, copy.as_ref()));
            Ok(Accepted::Applied)
        }
        VisitCommand::Adopt { id, .. } if context.state.kept_visit(id).is_some() => Ok(Accepted::Duplicate),
        VisitCommand::Adopt { id, visit } => {
            check_building(context.state, visit)?;
            super::copies::adopt(context, id, visit);
            Ok(Accepted::Applied)
        }
    }
}

/// `repeats`: id, start and end of the further visits of a series.
pub(crate) fn invite(
    context: &mut ApplyContext,
    id: &InstanceId,
    booking: &Booking,
    repeats: &[(InstanceId, Timestamp, Timestamp)],
    by: &Actor,
) -> Reply {
    if context.state.kept_visit(id).is_some() {
        return Ok(Accepted::Visit { id: id.clone() });
    }
    if repeats.len() >= SERIES_LEN_MAX {
        return Err(Rejection::new("limit", format!("an invitation can have {SERIES_LEN_MAX} visits at most")));
    }
    let first = (id.clone(), booking.terms.from, booking.terms.until);
    let mut visits = Vec::new();
    for (own_id, from, until) in std::iter::once(&first).chain(repeats) {
        let terms = Terms { from: *from, until: *until, ..booking.terms.clone() };
        let mut visit = new_visit(context, id, booking, &terms)?;
        if let Some(journey) = visit.journey.as_deref_mut().filter(|_| !repeats.is_empty()) {
            journey.series = Some(id.clone());
            let days = from.since(booking.terms.from).saturating_add(DAY_MS / 2) / DAY_MS;
            journey.occurrence = context.state.rules().has_occurrences().then(|| booking.terms.from.plus(days * DAY_MS));
        }
        visits.push((own_id, visit));
    }
    let can_open = |visit: &Visit| conditions::next_opening(context.state, visit, context.time_of_day()).is_some();
    if booking.visit_kind.is_some() && !visits.iter().any(|(_, visit)| can_open(visit)) {
        return Err(Obstacle::Closed.into());
    }
    let mut of_host = recognition::open_visits_of(context.state, booking).filter(|(_, known)| known.host == booking.host);
    if let Some((known, _)) = of_host.find(|(_, known)| visits.iter().any(|(_, visit)| visit.overlaps(known))) {
        let message = format!("{} is already invited for this time; change that visit ({known}) instead", booking.visitor.name);
        return Err(Rejection::new("conflict", message));
    }
    drop(of_host);
    let count = visits.len();
    visits.first().map_or(Ok(()), |(_, visit)| check_room(context.state, visit, count))?;
    register::reserve(context, count)?;
    for (number, (own_id, visit)) in visits.into_iter().enumerate() {
        let step = Step { is_quiet: number + 1 < count, ..Step::new(StepKind::Invited, context.time_of_day(), by.clone()) };
        submit(context, own_id, visit, None, vec![step]);
    }
    Ok(Accepted::Visit { id: id.clone() })
}

/// Registers a visitor and checks them in; or checks in the visit that they have today.
fn walk_in(context: &mut ApplyContext, id: &InstanceId, booking: &Booking, (proof, is_id_checked): (Proof, bool), by: &Actor) -> Reply {
    if context.state.kept_visit(id).is_some() {
        return Ok(Accepted::Visit { id: id.clone() });
    }
    let visit = new_visit(context, id, booking, &booking.terms)?;
    check_building(context.state, &visit)?;
    let known = recognition::visit_at_arrival(context.state, booking, context.time_of_day());
    let is_another = |visit: &Visit| proof == Proof::Staff && recognition::may_be_namesake(context.state.rules(), visit, &booking.visitor);
    let id = match known.filter(|(_, visit)| !is_another(visit)) {
        Some((known, _)) => known.clone(),
        None => {
            conditions::obstacle(context.state, &visit, context.time_of_day()).map_or(Ok(()), Err)?;
            register::reserve(context, 1)?;
            register::commit(context, id, visit, vec![Step::new(StepKind::Registered, context.time_of_day(), by.clone())]);
            id.clone()
        }
    };
    actions::act(context, std::slice::from_ref(&id), &VisitAction::CheckIn { proof, is_id_checked }, by)?;
    Ok(Accepted::Visit { id })
}

fn check_building(state: &State, visit: &Visit) -> Result<(), Rejection> {
    if is_building(state) && state.group.site().is_none_or(|own| visit.site.as_ref() == Some(&own)) {
        return Ok(());
    }
    Err(Rejection::new("invalid", format!("group `{}` does not receive the visitors of this building", state.group)))
}

/// `id` gives a new visitor an id.
pub(crate) fn new_visit(context: &ApplyContext, id: &InstanceId, booking: &Booking, terms: &Terms) -> Result<Visit, Rejection> {
    hours::check(terms).map_err(|reason| Rejection::new("invalid", reason))?;
    if let Some(host) = booking.host.as_deref().filter(|host| has_left(context.state, host)) {
        return Err(Rejection::new("invalid", format!("the host `{host}` has left; choose another host")));
    }
    let known = booking.known.clone().unwrap_or_default();
    let mut journey = Journey {
        flow: booking.flow.clone(),
        reference: booking.reference.clone(),
        visitor_id: if known.id.is_empty() { format!("visitor-{id}").into() } else { known.id },
        name_key: name_key(&booking.visitor.name).into(),
        kind: booking.kind,
        visit_kind: booking.visit_kind.clone(),
        code: booking.code.clone(),
        note: booking.note.clone(),
        // Anybody can type the name of an earlier visitor.
        signature: known.signature.filter(|_| booking.kind == VisitKind::Invited),
        cleared: known.cleared,
        ..Journey::default()
    };
    let mut visit = Visit {
        site: booking.site.clone(),
        visitor: booking.visitor.clone(),
        host: booking.host.clone(),
        ..Visit::new(context.time_of_day())
    };
    visit.set_terms(&mut journey, terms);
    visit.journey = Some(Box::new(journey));
    match is_building(context.state) {
        true => check_building(context.state, &visit)?,
        false if visit.site.is_none() => return Err(Rejection::new("invalid", "a visit needs a building")),
        false => {}
    }
    Ok(visit)
}

/// A code for the check-in, from bytes that nobody can guess: 8 characters that are hard to mistake for one another.
pub fn code_from(seed: &[u8]) -> String {
    const LETTERS: &[u8] = b"23456789ABCDEFGHJKMNPQRSTUVWXYZ";
    Sha256::digest(seed).iter().take(8).map(|byte| char::from(LETTERS[usize::from(*byte) % LETTERS.len()])).collect()
}
