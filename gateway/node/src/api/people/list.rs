//! The declared people.

use crate::api::{App, Routes, pagination};
use crate::auth::Principal;
use spalla_api::people::list::{ListPeople, PersonRow};
use spalla_api::{ApiError, Page};
use spalla_engine::people::permission::Place;
use spalla_shared::resource::Person;
use spalla_shared::verb::Verb;
use std::sync::Arc;

pub fn routes() -> Routes {
    Routes::default().serve(list)
}

async fn list(app: App, principal: Principal, ListPeople { query }: ListPeople) -> Result<Page<PersonRow>, ApiError> {
    let search = query.search.as_deref().map(str::to_lowercase);
    let (rows, total, next) = {
        let state = app.group.state().read();
        let sees_logins = principal.decide(&state, Verb::People, &Place::Anywhere).is_ok();
        let matches = |person: &&Person| {
            search.as_ref().is_none_or(|search| [&person.id, &person.name].iter().any(|text| text.to_lowercase().contains(search)))
                && query.role.as_deref().is_none_or(|role| person.roles.iter().any(|own| **own == *role))
        };
        let found: Vec<(String, &Person)> = state.people.values().filter(matches).map(|person| (person.id.to_string(), person)).collect();
        let total = found.len();
        let (page, next) = pagination::cut(found, query.after.as_deref(), pagination::limit(query.limit))?;
        let has_login = |id: &Arc<str>| state.identity.accounts.get(id).is_some_and(|account| account.password_hash.is_some());
        let row = |person: &&Person| PersonRow {
            id: person.id.to_string(),
            name: person.name.to_string(),
            roles: person.roles.iter().map(ToString::to_string).collect(),
            has_login: sees_logins.then(|| has_login(&person.id)),
        };
        (page.iter().map(row).collect(), total, next)
    };
    Ok(pagination::page(&app, rows, total, next))
}
