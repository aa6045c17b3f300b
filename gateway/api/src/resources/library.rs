//! The library of this program: what it has, what the mesh has of it, and the deploy of an item or of its newer version.

use crate::Access::{Handler, Needs};
use crate::{Data, Page, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// The flows, profiles and connectors that are built into this program.
    ListLibrary {
        route: GET "/api/v1/library",
        query: LibraryQuery,
        response: Page<LibraryItem>,
        access: Needs(Verb::View, Scope::Any),
    }

    /// One item with its file, and how it differs from the version that the mesh uses.
    ShowLibraryItem {
        route: GET "/api/v1/library/{name}",
        path: {
            /// Write `/` as `%2F`: `spalla%2Flockdown`
            name: String,
        },
        response: Data<LibraryDetails>,
        errors: { 404: "The library has no such item" },
        access: Needs(Verb::View, Scope::Any),
    }

    /// Deploys an item, or its newer version, as `apply` does with its file. The settings of a flow are kept.
    DeployLibraryItem {
        route: POST "/api/v1/library/{name}/deploy",
        path: {
            /// Write `/` as `%2F`: `spalla%2Flockdown`
            name: String,
        },
        body: LibraryDeploy,
        response: Data<ChangeResult>,
        errors: { 404: "The library has no such item" },
        // The same permission as for declaring the item.
        access: Handler,
    }

    /// Keeps the version that the mesh uses, and ends the problem about the newer one. That can still be deployed.
    KeepLibraryItem {
        route: POST "/api/v1/library/{name}/keep",
        path: {
            /// Write `/` as `%2F`: `spalla%2Flockdown`
            name: String,
        },
        response: Data<LibraryItem>,
        errors: { 404: "The library has no such item" },
        // The same permission as for declaring the item.
        access: Handler,
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct LibraryQuery {
    /// Only flows, profiles or connectors: flow, profile or connector.
    pub kind: Option<String>,
    /// Only what is newer than the version of the mesh.
    #[serde(default)]
    pub newer: bool,
    /// Rows of a page, at most 1,000. Without it, the list is returned whole.
    pub limit: Option<usize>,
    /// `next` of the previous page.
    pub after: Option<String>,
}

/// A flow, profile or connector of the library.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct LibraryItem {
    /// flow, profile or connector.
    pub kind: String,
    pub name: String,
    pub title: String,
    /// What a flow does; empty for other kinds.
    pub summary: String,
    /// The version in this program.
    pub version: String,
    /// The version that the mesh uses; null if it has none.
    pub deployed: Option<String>,
    /// The mesh has only older versions.
    pub is_newer: bool,
    /// An operator has decided to keep the older version.
    pub is_kept: bool,
    /// For a flow: the buildings in which it is switched on and has its required settings.
    pub sites: Vec<String>,
    /// For a flow: the titles of the milestones of its usual course.
    pub milestones: Vec<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct LibraryDetails {
    #[serde(flatten)]
    pub item: LibraryItem,
    /// The YAML file.
    pub text: String,
    /// From the version of the mesh to that of this program. Empty if they are equal, or if the mesh has none.
    pub differences: Vec<DifferenceLine>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DifferenceLine {
    /// `+`, `-`, a space for an unchanged line, or `…` for lines that are left out.
    pub sign: String,
    pub text: String,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LibraryDeploy {
    /// What the change is for, if other people must approve it.
    #[serde(default)]
    pub reason: String,
}

/// The result of a change of declared resources.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ChangeResult {
    /// The resources that have changed.
    pub changed: Vec<String>,
    /// Not empty: nothing has changed yet, and the change waits for the votes on these work items.
    pub pending: Vec<String>,
    /// What remains to be done.
    #[serde(default)]
    pub findings: Vec<String>,
    pub index: u64,
}
