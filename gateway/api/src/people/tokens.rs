//! API tokens for programs.

use super::sessions::IdentityChanged;
use crate::Access::Needs;
use crate::{Data, Page, PageQuery, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::Actor;
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// Tokens without their secrets, in the order of their names.
    ListTokens {
        route: GET "/api/v1/tokens",
        query: PageQuery,
        response: Page<TokenRow>,
        access: Needs(Verb::People, Scope::Mesh),
    }

    /// Creates a token. It is returned only once.
    CreateToken {
        route: POST "/api/v1/tokens",
        body: NewToken,
        response: Data<CreatedToken>,
        errors: { 409: "The name is taken" },
        access: Needs(Verb::People, Scope::Mesh),
    }

    /// Removes a token. It stops working at all gateways.
    RemoveToken {
        route: DELETE "/api/v1/tokens/{name}",
        path: { name: String },
        response: Data<IdentityChanged>,
        errors: { 404: "No such token" },
        access: Needs(Verb::People, Scope::Mesh),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct TokenRow {
    pub name: String,
    pub allows: Vec<Verb>,
    /// Empty: all sites.
    pub sites: Vec<String>,
    pub by: Actor,
    pub created_at: Time,
    pub expires_at: Time,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewToken {
    pub name: String,
    /// Permissions, e.g. `["view", "start"]`. The caller needs each of them.
    pub allows: Vec<Verb>,
    /// Where the token may be used; default: everywhere.
    #[serde(default)]
    pub sites: Vec<String>,
    /// Default 365, at most 1095.
    pub valid_days: Option<u32>,
    /// Instead of `valid_days`.
    pub valid_hours: Option<u32>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct CreatedToken {
    pub token: String,
    pub name: String,
    pub expires_at: Time,
}
