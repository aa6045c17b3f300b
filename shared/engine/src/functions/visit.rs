//! The function `visit.update`.

use super::arguments::{Arguments, invalid_argument};
use crate::core::caller::CallOutcome;
use crate::core::caller::Caller;
use crate::core::context::ApplyContext;
use crate::core::local_time;
use crate::flows::reach;
use crate::state::effect::Owner;
use crate::state::visit::VisitState;
use crate::visits::register;
use spalla_shared::id::{PersonId, SiteId};
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Longest text in the register, characters. Longer ones are cut: the name of a company must not end a visit.
const TEXT_LEN_MAX: usize = 200;

/// Changes the visit of the calling instance. Arguments that are absent or null leave their fields as they are.
pub fn update(context: &mut ApplyContext, _owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    if context.state.visit_of_instance(&caller.instance).is_some_and(|(_, visit)| visit.journey.is_some()) {
        return Err(Problem::spalla("conflict", 409, "the register manages this visit; use `visit.record` or `visit.change`"));
    }
    let state = match with
        .text_or_none("state")?
        .as_deref()
        .map(|text| VisitState::parse(text).filter(|state| VisitState::OF_FLOWS.contains(state)))
    {
        Some(None) => {
            let states = VisitState::OF_FLOWS.map(VisitState::as_str).join(", ");
            return Err(invalid_argument("state", &format!("must be one of {states}")));
        }
        Some(state) => state,
        None => None,
    };
    let known_site = context.state.visits.get(&caller.instance).and_then(|visit| visit.site.clone());
    let named = short_text(with, "site")?.map(SiteId::new);
    // Only a new building is checked: the visitor can always leave.
    let new_site = named.clone().filter(|site| known_site.as_ref() != Some(site));
    reach::require(context, &caller.instance, new_site, || "enter a visit".into())?;
    let site = named.or(known_site).or_else(|| context.state.group.site());
    let zone = match &site {
        Some(site) => local_time::of_site(context.state, site),
        None => local_time::of_instance(context.state, &caller.instance),
    };
    let (from, until) = (with.local_instant("from", &zone.rules)?, with.local_instant("until", &zone.rules)?);
    let visitor = with.inside("visitor");
    let name = short_text(visitor, "name")?;
    if name.is_none() && !context.state.visits.contains_key(&caller.instance) {
        return Err(invalid_argument("visitor.name", "is missing: the first call for a visit needs it"));
    }
    let (company, email) = (short_text(visitor, "company")?, short_text(visitor, "email")?);
    let (phone, plate) = (short_text(visitor, "phone")?, short_text(visitor, "plate")?);
    let (host, room, reason) = (short_text(with, "host")?, short_text(with, "room")?, short_text(with, "reason")?);
    let credential = short_text(with, "credential")?;
    let state = register::update(context, &caller.instance, |visit| {
        let is_new_state = state.is_some_and(|state| state != visit.state);
        visit.state = state.unwrap_or(visit.state);
        // A reason explains one state only.
        visit.reason = reason.or_else(|| visit.reason.take().filter(|_| !is_new_state));
        visit.site = site;
        let known = &mut visit.visitor;
        known.name = name.unwrap_or_else(|| known.name.clone());
        for (field, new) in [(&mut known.company, company), (&mut known.email, email), (&mut known.phone, phone), (&mut known.plate, plate)]
        {
            *field = new.or_else(|| field.take());
        }
        visit.host = host.map(PersonId::from).or_else(|| visit.host.take());
        for (field, new) in [(&mut visit.room, room), (&mut visit.credential, credential)] {
            *field = new.or_else(|| field.take());
        }
        visit.from = from.or(visit.from);
        visit.until = until.or(visit.until);
    })?;
    let output = [("visit", Value::from(caller.instance.as_str())), ("state", Value::from(state.as_str()))];
    Ok(CallOutcome::Done(Ok(Value::object(output))))
}

/// An empty text, as from a form that was not filled in, counts as absent.
pub(super) fn short_text(with: Arguments, name: &str) -> Result<Option<Arc<str>>, Problem> {
    if with.get(name).and_then(Value::as_str) == Some("") {
        return Ok(None);
    }
    let cut = |text: Arc<str>| match text.char_indices().nth(TEXT_LEN_MAX) {
        Some((end, _)) => text[..end].into(),
        None => text,
    };
    Ok(with.text_or_none(name)?.map(cut))
}
