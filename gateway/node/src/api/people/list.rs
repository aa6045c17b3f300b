//! The declared people.

use crate::api::{App, pagination};
use spalla_api::{Page, ApiError};
use crate::auth::Principal;
use axum::Json;
use axum::extract::{Query, State};
use serde::{Deserialize, Serialize};
use spalla_engine::people::permission::Place;
use spalla_shared::resource::Person;
use spalla_shared::verb::Verb;
use std::sync::Arc;

#[derive(Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
pub struct PersonQuery {
    /// Part of the id or the name.
    search: Option<String>,
    role: Option<String>,
    /// Default 100, at most 1,000.
    limit: Option<usize>,
    /// `next` of the previous page.
    after: Option<String>,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct PersonRow {
    id: String,
    name: String,
    roles: Vec<String>,
    /// Whether the person has a password. Null for callers without the permission `people`.
    has_login: Option<bool>,
}

/// People in the order of their ids.
#[utoipa::path(get, path = "/api/v1/people", params(PersonQuery), responses((status = 200, description = "People", body = Page<PersonRow>)))]
pub async fn list(
    State(app): State<App>,
    principal: Principal,
    Query(query): Query<PersonQuery>,
) -> Result<Json<Page<PersonRow>>, ApiError> {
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
    Ok(Json(Page::new(&app, rows, total, next)))
}
