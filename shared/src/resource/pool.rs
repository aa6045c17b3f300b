//! A pool of units that flows allocate, such as parking spaces or lockers.

use super::{Declaration, duplicate};
use crate::diagram::sentence_case;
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
    /// The opening hours, by the time zone and the holidays of `site`. A booking must lie within them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub schedule: Option<Arc<str>>,
    pub units: Vec<Unit>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Unit {
    pub name: Arc<str>,
    /// `resource.allocate` matches its `prefer` against these, e.g. `{ev: true}`.
    #[serde(default)]
    pub attributes: BTreeMap<Arc<str>, Value>,
    /// How many holders it has room for at once. Default 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub capacity: Option<u16>,
}

impl Pool {
    /// The title, or else the name in words.
    pub fn shown_title(&self) -> String {
        self.title.as_deref().map_or_else(|| sentence_case(&self.name), str::to_owned)
    }

    /// Of all units together.
    pub fn places(&self) -> usize {
        self.units.iter().map(Unit::places).sum()
    }
}

impl Unit {
    pub fn places(&self) -> usize {
        self.capacity.map_or(1, usize::from)
    }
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
        let mut found: Vec<Diagnostic> =
            duplicates.map(|(index, unit)| duplicate(format!("/units/{index}/name"), &format!("unit `{}`", unit.name))).collect();
        if self.schedule.is_some() && self.site.is_none() {
            let error = Diagnostic::error("bad-value", "/schedule".to_owned(), "opening hours need the time zone of a building");
            found.push(error.suggest("give the pool a `site`"));
        }
        found
    }
}
