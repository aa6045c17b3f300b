//! API tokens for programs.

use super::sessions::IdentityChanged;
use crate::Access::Needs;
use crate::{Data, Page, PageQuery, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::{Actor, WorkItemId};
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

    /// Extends the validity of a token, also in the month after its end. The caller needs each of its permissions.
    RenewToken {
        route: POST "/api/v1/tokens/{name}/renew",
        path: { name: String },
        body: TokenRenewal,
        response: Data<RenewedToken>,
        errors: { 404: "No such token" },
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
    /// Or when it was last renewed.
    pub created_at: Time,
    pub expires_at: Time,
    /// The person whose rights a personal token follows. Null: a service token.
    pub owner: Option<String>,
    pub owner_name: Option<String>,
    pub warnings: Vec<TokenWarning>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum TokenWarning {
    /// Within 30 days.
    ExpiresSoon,
    Expired,
    /// Somebody who has received the secret of this service token has left, or their login was removed.
    KnownToLeaver,
    /// The owner of this personal token no longer has all of its permissions.
    OwnerLacksRights,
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
    /// The token belongs to the organisation, and keeps working when its creator leaves. So does every token that no person creates, and the
    /// token `cloud`. Otherwise it is personal: it allows no more than its creator may do at that moment.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub service: bool,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TokenRenewal {
    /// From now on. Default 365, at most 1095.
    pub valid_days: Option<u32>,
    /// Instead of `valid_days`.
    pub valid_hours: Option<u32>,
    /// Replaces the secret. The old one stops working.
    #[serde(default)]
    pub new_secret: bool,
    /// Makes a personal token a service token.
    #[serde(default)]
    pub service: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct CreatedToken {
    pub token: String,
    pub name: String,
    pub expires_at: Time,
    /// Not empty: the token works once these work items are approved.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pending: Vec<WorkItemId>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RenewedToken {
    /// Only with `new_secret`.
    pub token: Option<String>,
    pub name: String,
    pub expires_at: Time,
    /// Not empty: nothing has changed yet, and the renewal waits for the votes on these work items.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pending: Vec<WorkItemId>,
}
