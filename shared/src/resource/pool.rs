//! A pool of units that flows allocate, such as parking spaces or lockers.

use super::{Declaration, duplicate};
use crate::flow::Diagnostic;
use crate::id::SiteId;
use crate::value::Value;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Pool {
    pub name: Arc<str>,
    /// What pages, passes and messages show.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<Arc<str>>,
    /// The building whose group leases the units, also while it is cut off. Without one, the mesh group does so for all buildings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub site: Option<SiteId>,
    pub units: Vec<Unit>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Unit {
    pub name: Arc<str>,
    /// `resource.allocate` matches its `prefer` against these, e.g. `{ev: true}`.
    #[serde(default)]
    pub attributes: BTreeMap<Arc<str>, Value>,
}

impl Declaration for Pool {
    fn schema() -> String {
        include_str!("pool.json").into()
    }

    fn resource_name(&self) -> Cow<'_, str> {
        Cow::Borrowed(&self.name)
    }

    fn check_rules(&self) -> Vec<Diagnostic> {
        let mut seen = BTreeSet::new();
        let duplicates = self.units.iter().enumerate().filter(|(_, unit)| !seen.insert(&unit.name));
        duplicates.map(|(index, unit)| duplicate(format!("/units/{index}/name"), &format!("unit `{}`", unit.name))).collect()
    }
}
