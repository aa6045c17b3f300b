//! Whom a recipient reaches at a time. `duty:ROLE` reaches those on duty, or else the whole role, or else the operators.
//!
//! A rota gives no permission: who may answer is decided by [`permission::is_recipient`].

use super::context::ApplyContext;
use super::{local_time, permission};
use crate::state::State;
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, PersonId, SiteId};
use spalla_shared::recipient::DUTY;
use spalla_shared::resource::{Person, Rota};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Gets what is for a team without any people.
pub(crate) const STAND_IN: &str = "role:operator";

/// The active people whom `user:ID`, `role:NAME` or `duty:NAME` reaches for something of the building `site`. `at`: a time of day.
pub fn reached<'a>(state: &'a State, to: &str, site: Option<&SiteId>, at: Timestamp) -> Vec<&'a Person> {
    let holders = |to: &str| -> Vec<&'a Person> {
        state.people.values().filter(|person| permission::is_recipient(state, person, to, site)).collect()
    };
    let Some(role) = to.strip_prefix(DUTY) else { return holders(to) };
    let people = on_duty(state, role, site, at);
    if !people.is_empty() {
        return people;
    }
    holders(if permission::has_recipient(state, to, site) { to } else { STAND_IN })
}

/// Whether `to` means the person, and does not spare them because others are on duty.
pub fn reaches(state: &State, person: &Person, to: &str, site: Option<&SiteId>, at: Timestamp) -> bool {
    let is_their_turn = |role: &str| {
        let people = on_duty(state, role, site, at);
        people.is_empty() || people.iter().any(|other| other.id == person.id)
    };
    permission::is_recipient(state, person, to, site) && to.strip_prefix(DUTY).is_none_or(is_their_turn)
}

/// The active holders of the role whom its rota names. Empty without a rota.
pub fn on_duty<'a>(state: &'a State, role: &str, site: Option<&SiteId>, at: Timestamp) -> Vec<&'a Person> {
    let (plain, named) = permission::known_assignment(state, role);
    let site = named.map(SiteId::new).or_else(|| site.cloned());
    let Some(rota) = rota_of(state, plain, site.as_ref()) else { return Vec::new() };
    let zone = site.as_ref().map_or_else(|| local_time::of_flow(state, None), |site| local_time::of_site(state, site));
    let calendar = site.as_ref().and_then(|site| state.access_rules.calendars.get(state.sites.get(site.as_str())?.calendar()?));
    let named = rota.people_at(zone.rules.to_wall(at), calendar.map(AsRef::as_ref));
    let people = named.into_iter().filter_map(|id| state.people.get(id));
    people.filter(|person| person.is_active() && permission::holds(state, person, role, site.as_ref())).collect()
}

/// That of the role in the building, or else that of the role.
pub fn rota_of<'a>(state: &'a State, role: &str, site: Option<&SiteId>) -> Option<&'a Rota> {
    let of_site = site.and_then(|site| state.rotas.get(format!("{role}@{site}").as_str()));
    of_site.or_else(|| state.rotas.get(role)).map(AsRef::as_ref)
}

/// Takes a deleted person out of all rotas.
pub(crate) fn remove_person(context: &mut ApplyContext, person: &PersonId, by: &Actor) {
    let naming = context.state.rotas.values().filter(|rota| rota.all_people().contains(person));
    let changed: Vec<Rota> = naming.map(|rota| rota.without(person)).collect();
    for rota in changed {
        let reason = Value::object([("reason", Value::from("person-deleted"))]);
        context.audit_resource(by.clone(), AuditAction::ResourceDeployed, ("rota", &rota.name), reason);
        context.state.rotas.insert(rota.name.clone(), Arc::new(rota));
    }
}
