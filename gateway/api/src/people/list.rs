//! The declared people.

use crate::Access::NeedsEither;
use crate::{Page, PageQuery, Scope, Time, endpoints};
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

    /// The roles that at least one person has, by name. A role that only assigns work items needs no declaration, so it is only here.
    ListHeldRoles {
        route: GET "/api/v1/roles/held",
        query: PageQuery,
        response: Page<HeldRole>,
        access: NeedsEither(Verb::View, Verb::Start, Scope::Any),
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
pub struct PersonQuery {
    /// Part of the id or the name.
    pub search: Option<String>,
    pub role: Option<String>,
    /// Upper and lower case alike. Needs the permission `people`.
    pub department: Option<String>,
    /// The name of an access group: only its members. Needs the permission `people`.
    pub group: Option<String>,
    /// Ids, separated by commas: only these people.
    pub ids: Option<String>,
    /// The people whom a text means: the one with this id, also as `Name (id)`; else those with this name; else those with this first or
    /// last name. Upper and lower case alike.
    pub called: Option<String>,
    /// `true`: only those who have not left. `false`: only those who have.
    pub active: Option<bool>,
    /// `true`: only active people with a role and an e-mail address who have never had a login, and have no valid login link.
    /// Needs the permission `people`.
    pub awaits_login: Option<bool>,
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
    /// The person is deactivated.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_left: bool,
    /// Only for callers with the permission `people`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub department: Option<String>,
    /// The e-mail address, if one is set apart from the id. Only for callers with the permission `people`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub email: Option<String>,
    /// The end of the newest login link that has not been used. Only for callers with the permission `people`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub link_until: Option<Time>,
    /// The last passage of the person was into a building that records exits too. Only for callers with the permission `people`, and
    /// `view` for that building.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inside: Option<PersonInside>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PersonInside {
    pub site: String,
    /// The time of that passage.
    pub since: Time,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct HeldRole {
    pub name: String,
    /// Number of people who have it.
    pub people: usize,
}

/// The id in `Name (id)`, as pages suggest people; else the whole text.
pub fn suggested_id(text: &str) -> &str {
    text.trim().strip_suffix(')').and_then(|text| text.rsplit_once('(')).map_or(text.trim(), |(_, id)| id)
}
