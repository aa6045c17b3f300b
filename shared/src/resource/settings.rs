//! The values of the settings of a flow, for one building or for all.

use super::Declaration;
use crate::id::{RoleName, SiteId};
use crate::value::Value;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FlowSettings {
    /// `namespace/name`. The values apply to all versions.
    pub flow: Arc<str>,
    /// `None`: all buildings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub site: Option<SiteId>,
    /// Whether the flow starts. `None`: as for all buildings, or else it does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub enabled: Option<bool>,
    /// Who may start the flow by hand: roles, and `token:NAME`. Empty: as for all buildings, or else whoever has its permission.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub starters: Vec<RoleName>,
    /// Null takes away the default, or the value for all buildings.
    #[serde(default)]
    pub values: BTreeMap<Arc<str>, Value>,
}

/// The values can be checked only together with their flow. They are not outside text: flows and their settings make the placeholders.
impl Declaration for FlowSettings {
    fn schema() -> String {
        include_str!("settings.json").into()
    }

    fn resource_name(&self) -> Cow<'_, str> {
        Cow::Owned(self.name())
    }
}

impl FlowSettings {
    /// Settings without values.
    pub fn new(flow: &str, site: Option<&SiteId>) -> Self {
        Self { flow: flow.into(), site: site.cloned(), ..Self::default() }
    }

    /// The name of the resource: `spalla/visitor` for all buildings, `spalla/visitor@soho` for one.
    pub fn name_of(flow: &str, site: Option<&SiteId>) -> String {
        site.map_or_else(|| flow.to_owned(), |site| format!("{flow}@{site}"))
    }

    pub fn name(&self) -> String {
        Self::name_of(&self.flow, self.site.as_ref())
    }
}
