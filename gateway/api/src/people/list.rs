//! The declared people.

use crate::Access::NeedsEither;
use crate::{Page, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// People in the order of their ids.
    ListPeople {
        route: GET "/api/v1/people",
        query: PersonQuery,
        response: Page<PersonRow>,
        // Whoever starts flows must find the people and the flows.
        access: NeedsEither(Verb::View, Verb::Start, Scope::Any),
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
pub struct PersonQuery {
    /// Part of the id or the name.
    pub search: Option<String>,
    pub role: Option<String>,
    /// Default 100, at most 1,000.
    pub limit: Option<usize>,
    /// `next` of the previous page.
    pub after: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PersonRow {
    pub id: String,
    pub name: String,
    pub roles: Vec<String>,
    /// Whether the person has a password. Null for callers without the permission `people`.
    pub has_login: Option<bool>,
}
