//! Who uses the control plane, with their roles in each organisation.

use super::Done;
use crate::store::Role;
use serde::{Deserialize, Serialize};
use spalla_api::{Access, Data, endpoints};
use std::collections::BTreeMap;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// The operators of the organisations that the caller administers.
    ListOperators {
        route: GET "/api/v1/operators",
        response: Data<Vec<OperatorRow>>,
        access: Access::LoggedIn,
    }

    /// Gives a role in one organisation, instead of a previous one. Needs the role `administrator` there.
    GiveRole {
        route: POST "/api/v1/operators",
        body: RoleRequest,
        response: Data<GivenRole>,
        access: Access::Handler,
    }

    /// Takes the role in one organisation away. An operator without roles is deleted. Needs the role `administrator` there.
    TakeRole {
        route: DELETE "/api/v1/operators/{name}",
        path: { name: String },
        query: OrganisationQuery,
        response: Data<Done>,
        access: Access::Handler,
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct OperatorRow {
    pub name: String,
    /// `viewer`, `responder` or `administrator`, by organisation. An empty name means all organisations.
    #[schema(value_type = BTreeMap<String, String>)]
    pub roles: BTreeMap<String, Role>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RoleRequest {
    pub name: String,
    /// Empty for all organisations.
    #[serde(default)]
    pub organisation: String,
    /// `viewer`, `responder` or `administrator`.
    #[schema(value_type = String)]
    pub role: Role,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct GivenRole {
    pub name: String,
    /// Only of a new operator.
    pub password: Option<String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
pub struct OrganisationQuery {
    /// Empty for all organisations.
    #[serde(default)]
    pub organisation: String,
}
