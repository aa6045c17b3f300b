//! A role: permissions, at all sites or at some.

use super::Declaration;
use crate::id::RoleName;
use crate::verb::Verb;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::sync::Arc;

/// What the people with this role may do. People without a declared or default role can only complete their work items.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Role {
    pub name: RoleName,
    #[serde(default)]
    pub title: Arc<str>,
    #[serde(default)]
    pub allows: Vec<Verb>,
    /// Where it applies; empty: at all sites.
    #[serde(default)]
    pub sites: Vec<Arc<str>>,
}

impl Declaration for Role {
    fn schema() -> String {
        include_str!("role.json").into()
    }

    fn resource_name(&self) -> Cow<'_, str> {
        Cow::Borrowed(&self.name)
    }
}
