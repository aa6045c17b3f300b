//! The declared people.

use crate::api::{App, Routes, pagination};
use crate::auth::Principal;
use spalla_api::names::Search;
use spalla_api::people::list::{HeldRole, ListHeldRoles, ListPeople, PersonInside, PersonQuery, PersonRow};
use spalla_api::{ApiError, Page};
use spalla_broker::blocking;
use spalla_engine::State;
use spalla_engine::core::permission::{self, Place};
use spalla_engine::state::identity::Account;
use spalla_shared::id::{PersonId, RoleName, SiteId};
use spalla_shared::resource::Person;
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use std::collections::{BTreeMap, BTreeSet};

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(held_roles)
}

pub async fn list(app: App, principal: Principal, ListPeople { query }: ListPeople) -> Result<Page<PersonRow>, ApiError> {
    // A search reads every name. That must not take a thread from the doors.
    blocking::spawn(move || list_now(&app, &principal, &query)).await.map_err(ApiError::internal)?
}

fn list_now(app: &App, principal: &Principal, query: &PersonQuery) -> Result<Page<PersonRow>, ApiError> {
    let search = query.search.as_deref().map(Search::new);
    if query.awaits_login.is_some() || query.department.is_some() || query.group.is_some() {
        principal.require(app, Verb::People, &Place::Everywhere)?;
    }
    let now = app.group.time_of_day().now;
    let (rows, total, next) = {
        let state = app.group.state().read();
        let sees_logins = principal.decide(&state, Verb::People, &Place::Everywhere).is_ok();
        let links = if sees_logins { state.valid_login_links(now) } else { BTreeMap::new() };
        let matches = |person: &&Person| {
            let email = person.contact.get("email").filter(|_| sees_logins);
            search.as_ref().is_none_or(|search| search.finds_in([person.id.as_text(), &person.name].into_iter().chain(email)))
                && query.role.as_deref().is_none_or(|role| permission::holds_anywhere(&state, person, role))
                && query.department.as_deref().is_none_or(|name| person.department().is_some_and(|own| own.eq_ignore_ascii_case(name)))
                && query.group.as_deref().is_none_or(|group| person.is_in_group(group))
                && query.active.is_none_or(|active| person.is_active() == active)
                && query.awaits_login.is_none_or(|awaits| awaits_login(&state, &links, person) == awaits)
        };
        let mut found: Vec<&Person> = match &query.ids {
            Some(ids) => {
                let ids: BTreeSet<&str> = ids.split(',').collect();
                ids.into_iter().filter_map(|id| state.person(id)).filter(matches).collect()
            }
            None => state.all_people().filter(matches).collect(),
        };
        if let Some(text) = &query.called {
            found = crate::called::by_any_name(&found, text);
        }
        let found: Vec<(String, &Person)> = found.into_iter().map(|person| (person.id.to_string(), person)).collect();
        let total = found.len();
        let (page, next) = pagination::cut(found, query.after.as_deref(), pagination::limit(query.limit))?;
        let has_login = |id: &PersonId| state.has_password(id);
        let recording = if sees_logins { sites_recording_presence(&state, principal) } else { BTreeSet::new() };
        let inside = |id: &PersonId| {
            let seen = state.last_passage_of(id.as_str()).filter(|seen| seen.inside && recording.contains(&seen.site))?;
            Some(PersonInside { site: seen.site.to_string(), since: seen.at.into() })
        };
        let row = |person: &&Person| PersonRow {
            id: person.id.to_string(),
            name: person.name.to_string(),
            roles: person.roles.iter().map(ToString::to_string).collect(),
            has_login: sees_logins.then(|| has_login(&person.id)),
            has_left: !person.is_active(),
            department: person.department.as_deref().filter(|name| sees_logins && !name.is_empty()).map(Into::into),
            email: person.contact.get("email").filter(|_| sees_logins).map(ToString::to_string),
            link_until: links.get(&*person.id).map(|until| (*until).into()),
            inside: inside(&person.id),
        };
        (page.iter().map(row).collect(), total, next)
    };
    Ok(pagination::page(app, rows, total, next))
}

/// The buildings that the caller may see, and in which an entry without a later exit means that somebody is inside.
fn sites_recording_presence(state: &State, principal: &Principal) -> BTreeSet<SiteId> {
    let viewed = principal.sites(state, Verb::View);
    let sites = state.sites_with_started_gateway().into_iter().cloned();
    sites.filter(|site| viewed.contains(Some(site)) && state.records_presence(site)).collect()
}

/// Whether an invitation by mail is what the person lacks. A login that an operator has removed must not come back with everybody else's.
pub(crate) fn awaits_login(state: &State, links: &BTreeMap<&str, Timestamp>, person: &Person) -> bool {
    let has_had_login = |account: &Account| {
        account.password_hash.is_some() || account.provider.is_some() || account.is_blocked || !account.passkeys.is_empty()
    };
    person.is_active()
        && !person.roles.is_empty()
        && !links.contains_key(&*person.id)
        && person.contact.get("email").unwrap_or(person.id.as_text()).contains('@')
        && !state.account_of(&person.id).is_some_and(has_had_login)
}

async fn held_roles(app: App, ListHeldRoles { query }: ListHeldRoles) -> Result<Page<HeldRole>, ApiError> {
    let mut holders: BTreeMap<RoleName, usize> = BTreeMap::new();
    for role in app.group.state().read().all_people().flat_map(|person| &person.roles) {
        *holders.entry(role.clone()).or_default() += 1;
    }
    let rows = holders.into_iter().map(|(name, people)| (name.to_string(), HeldRole { name: name.to_string(), people })).collect();
    pagination::whole_by_default(&app, rows, query.limit, query.after.as_deref())
}
