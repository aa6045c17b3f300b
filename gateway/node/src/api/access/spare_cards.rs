//! Spare cards: badges that are set aside, and that a desk lends for some hours.

use super::badges::{change, check_number, refusal, require_person};
use crate::api::{App, Routes, pagination};
use crate::auth::Principal;
use spalla_api::access::badges::BadgeChange;
use spalla_api::access::rules::Titled;
use spalla_api::access::spare_cards::{AddSpareCard, LOAN_HOURS, LendSpareCard, ListSpareCards, SpareCard, TakeBackSpareCard};
use spalla_api::{ApiError, Data, Page};
use spalla_engine::State;
use spalla_engine::core::permission::Sites;
use spalla_engine::doors::blocks;
use spalla_engine::people::badges::lookup;
use spalla_shared::id::SiteId;
use spalla_shared::resource::{Badge, BadgeState, Person};
use spalla_shared::time::{HOUR_MS, Timestamp};
use spalla_shared::verb::Verb;
use std::sync::Arc;

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(add).serve(lend).serve(take_back)
}

async fn list(app: App, principal: Principal, ListSpareCards { query }: ListSpareCards) -> Result<Page<SpareCard>, ApiError> {
    let now = app.group.time_of_day().now;
    let rows = {
        let state = app.group.state().read();
        let sites = sites_of(&principal, &state);
        let row = |(id, badge): (&Arc<str>, &Badge)| {
            let is_shown = !badge.holder.is_empty() && is_for(badge, &sites);
            let card = SpareCard {
                id: id.to_string(),
                number: badge.card.as_deref().unwrap_or_default().into(),
                holder: is_shown.then(|| Titled { id: badge.holder.to_string(), title: state.person_name(&badge.holder) }),
                until: badge.valid_until.is_some().then(|| badge.ends_at().into()),
                is_lent: badge.is_lent(now),
            };
            (card.number.clone(), card)
        };
        state.spare_cards().map(row).collect()
    };
    pagination::whole_by_default(&app, rows, query.limit, query.after.as_deref())
}

async fn add(app: App, principal: Principal, AddSpareCard { body }: AddSpareCard) -> Result<Data<BadgeChange>, ApiError> {
    let new = Badge::in_stock(Some(body.card.trim().into()));
    change(&app, &principal, &new.id(), |state| check_number(state, &new).map(|()| new.clone())).await
}

async fn lend(app: App, principal: Principal, LendSpareCard { id, body }: LendSpareCard) -> Result<Data<BadgeChange>, ApiError> {
    if !LOAN_HOURS.contains(&body.hours) {
        return Err(ApiError::invalid(format!("`hours` is {}; a spare card is lent for 1 to {} hours", body.hours, LOAN_HOURS.end())));
    }
    let (person, now) = (body.person.as_str(), app.group.time_of_day().now);
    let derive = |state: &State| {
        let card = find(state, &id)?.card.clone();
        require_person(state, person)?;
        let name = state.person_name(person);
        let Some(own_end) = end_of_own_cards(state, person, now) else {
            let message = format!("`{person}` is blocked, or has no card that a spare card could replace; ask whoever manages people");
            return Err(refusal("spare-barred", Some(name), message));
        };
        if lookup::spare_of(state, person, now).is_some_and(|(other, _)| **other != *id) {
            return Err(refusal("spare-second", Some(name), format!("`{person}` has a spare card already; take that one back first")));
        }
        let loan = Badge {
            holder: person.into(),
            state: Some(BadgeState::Active),
            valid_until: Some(own_end.min(now.plus(u64::from(body.hours) * HOUR_MS)).to_rfc3339().into()),
            sites: sites_of(&principal, state),
            ..Badge::in_stock(card)
        };
        check_number(state, &loan).map(|()| loan)
    };
    change(&app, &principal, &id, derive).await
}

async fn take_back(app: App, principal: Principal, TakeBackSpareCard { id }: TakeBackSpareCard) -> Result<Data<BadgeChange>, ApiError> {
    let now = app.group.time_of_day().now;
    let derive = |state: &State| {
        let badge = find(state, &id)?;
        if badge.is_lent(now) && !is_for(badge, &sites_of(&principal, state)) {
            return Err(ApiError::invalid("another building has lent this card; ask its desk to take it back"));
        }
        Ok(Badge::in_stock(badge.card.clone()))
    };
    change(&app, &principal, &id, derive).await
}

fn find<'a>(state: &'a State, id: &str) -> Result<&'a Badge, ApiError> {
    let missing = || ApiError::not_found(format!("there is no spare card `{id:.80}`; set the card aside first"));
    state.declared_badge(id).filter(|badge| badge.spare && !badge.is_lost()).ok_or_else(missing)
}

/// Until when the person could enter with a card of their own, if it were at hand. `None`: a spare card would give them more than they have.
fn end_of_own_cards(state: &State, person: &str, now: Timestamp) -> Option<Timestamp> {
    let badges = lookup::of_person(state, person);
    let cards = || badges.iter().map(|(_, badge)| badge).filter(|badge| badge.card.is_some());
    let is_suspended = cards().any(|card| card.state_at(now) == BadgeState::Suspended);
    if is_suspended || !state.person(person).is_some_and(Person::is_active) || blocks::find(state, Some(person), None).is_some() {
        return None;
    }
    cards().filter(|card| !card.spare && card.state_at(now) != BadgeState::Expired).map(Badge::ends_at).max().filter(|end| now < *end)
}

/// The buildings for which the caller lends. Empty: all.
fn sites_of(principal: &Principal, state: &State) -> Vec<SiteId> {
    match [Verb::Passes, Verb::People].map(|verb| principal.sites(state, verb)) {
        [Sites::Some(passes), Sites::Some(people)] if !(passes.is_empty() && people.is_empty()) => passes.union(&people).cloned().collect(),
        [Sites::All, _] | [_, Sites::All] => Vec::new(),
        // The permission was withdrawn after the request was admitted. No building has this name.
        _ => vec![SiteId::new("")],
    }
}

fn is_for(badge: &Badge, sites: &[SiteId]) -> bool {
    sites.is_empty() || sites.iter().any(|site| badge.works_at(site))
}
