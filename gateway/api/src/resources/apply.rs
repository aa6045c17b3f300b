//! Declares resources, and lists what is declared.

use super::parameters::{emergency, header, query};
use crate::Access::{Handler, Needs};
use crate::content::Yaml;
use crate::{Data, Read, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::{SiteId, WorkItemId};
use spalla_shared::resource::Area;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;
use utoipa::openapi::path::{Parameter, ParameterIn};
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// Declares flows, profiles, devices, monitors, pools, areas, sites, people, access rules, policies, service clients and webhooks from YAML
    /// documents, all or none.
    ///
    /// To change a resource without losing changes that others make at the same time: read it with `GET /api/v1/resources/{kind}/{name}`, and
    /// send the value of its header `ETag` as `If-Match`. With several resources, send all their versions, separated by commas.
    ApplyResources {
        route: POST "/api/v1/apply",
        query: ApplyQuery,
        body: Yaml,
        response: Data<AppliedResources>,
        errors: {
            400: "All errors, with line and column",
            412: "A resource has another version than `If-Match` requires: someone else has changed it. Nothing was applied",
        },
        access: Handler,
    }

    /// Profiles, pools with their leases, areas, sites, people, and the names of the settings of flows.
    ListResources {
        route: GET "/api/v1/resources",
        response: Read<DeclaredResources>,
        access: Needs(Verb::View, Scope::Any),
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ApplyQuery {
    /// Validate without applying. `changed` lists what would change.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub dry_run: bool,
    /// What the change is for. People who must approve it see the text.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reason: String,
    /// The reason of an emergency change: it takes effect without the approvals that policies require.
    #[serde(rename = "override")]
    pub emergency: Option<String>,
}

impl IntoParams for ApplyQuery {
    fn into_params(_: impl Fn() -> Option<ParameterIn>) -> Vec<Parameter> {
        vec![
            query::<bool>("dry_run", "Validate without applying"),
            query::<String>("reason", "What the change is for, if other people must approve it"),
            emergency(),
            header("If-Match", "Apply only if each resource has one of these versions; `*`: if each exists"),
            header("If-None-Match", "`*`: apply only if none of the resources exists yet"),
            header("Prefer", "`return=minimal`: each list in the response has at most 1,000 entries"),
        ]
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct AppliedResources {
    /// Kind and name of each resource.
    pub declared: Vec<String>,
    /// The resources that have changed, or would change with `dry_run`.
    #[serde(default)]
    pub changed: Vec<String>,
    /// When the flows with a schedule start. Not with `dry_run`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub schedules: Option<Vec<String>>,
    /// What remains to be done.
    #[serde(default)]
    pub findings: Vec<String>,
    /// The ids of people who are new or declared as active, but get no access because they are known to have left.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub kept_deactivated: Vec<String>,
    /// The ids of new or active people who are declared with a last day that is over, including its night shift.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub past_last_day: Vec<String>,
    /// Which secrets the flows send to which hosts.
    #[serde(default)]
    pub secrets: Vec<String>,
    /// Flows that policies block, and approvals that policies in the mode `monitor` would require.
    #[serde(default)]
    pub policies: Vec<String>,
    /// Who loses and gains which doors, and when, as in `POST /access/preview`. Only in the buildings that the caller may view.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub access: Vec<crate::access::answers::AccessEffect>,
    /// Not empty: nothing has changed yet, and the change waits for the votes on these work items. Not with `dry_run`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pending: Option<Vec<WorkItemId>>,
    /// Not with `dry_run`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub index: Option<u64>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub dry_run: bool,
    /// Entries that `declared` lacks because of `Prefer: return=minimal`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub declared_omitted: Option<usize>,
    /// Entries that `changed` lacks because of `Prefer: return=minimal`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub changed_omitted: Option<usize>,
}

impl AppliedResources {
    pub fn declared_count(&self) -> usize {
        self.declared.len() + self.declared_omitted.unwrap_or(0)
    }

    pub fn changed_count(&self) -> usize {
        self.changed.len() + self.changed_omitted.unwrap_or(0)
    }
}

/// Without flows and devices.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DeclaredResources {
    pub profiles: Vec<DeclaredProfile>,
    pub pools: Vec<DeclaredPool>,
    /// As in the resources.
    #[schema(value_type = Vec<Object>)]
    pub areas: Vec<Area>,
    /// Names of the settings of flows.
    #[serde(default)]
    pub settings: Vec<String>,
    /// The declared sites, and those with gateways.
    pub sites: Vec<DeclaredSite>,
    pub people: Vec<DeclaredPerson>,
    /// The ids of those whom a feed or SCIM keeps up to date. Only for callers with the permission `people`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub people_of_systems: Option<Vec<String>>,
    /// The ids of the deactivated people whom no document or list brings back. Only for callers with the permission `people`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deactivated_elsewhere: Option<Vec<String>>,
    /// How the company's list of people is read, if that is saved. Only for callers with the permission `people`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub people_list: Option<spalla_shared::resource::PeopleList>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DeclaredProfile {
    pub name: String,
    pub version: u32,
    pub title: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DeclaredPool {
    pub name: String,
    /// Number of units.
    pub units: usize,
    pub leased: Vec<LeasedUnit>,
    /// Number of requests that wait for a unit.
    pub waiting: usize,
    /// The building that leases the units. Only a gateway with a replica of its group knows `leased` and `waiting`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub site: Option<SiteId>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct LeasedUnit {
    pub unit: String,
    pub holder: String,
    pub since: Time,
}

/// A site that has gateways but no declaration has only a name.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DeclaredSite {
    pub name: String,
    pub title: Option<String>,
    pub time_zone: Option<String>,
    /// ISO 8601.
    pub local_time: Option<String>,
}

/// Callers without the permission `people` get only `id`, `name` and `roles`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct DeclaredPerson {
    pub id: String,
    pub name: String,
    pub roles: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub contact: Option<BTreeMap<String, String>>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cards: Vec<String>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub certificates: BTreeMap<String, String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub active: Option<bool>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub department: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub access_groups: Option<Vec<String>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub valid_until: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub attributes: Option<BTreeMap<String, String>>,
}
