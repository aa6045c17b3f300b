//! How the company's own list of people is read: a part of the settings of the organisation.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use utoipa::ToSchema;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct PeopleList {
    /// The field of each column, by its heading. Empty: the column is ignored.
    pub columns: BTreeMap<String, String>,
    /// The words in the column for the status, in lower case, and whether people with each have access.
    pub statuses: BTreeMap<String, bool>,
}

impl PeopleList {
    /// Columns, and also status words.
    pub const ENTRIES_MAX: usize = 200;
    /// Characters of a heading, a field or a word.
    pub const TEXT_LEN_MAX: usize = 200;

    pub fn is_within_limits(&self) -> bool {
        let mut texts = self.columns.keys().chain(self.columns.values()).chain(self.statuses.keys());
        self.columns.len().max(self.statuses.len()) <= Self::ENTRIES_MAX && texts.all(|text| text.chars().count() <= Self::TEXT_LEN_MAX)
    }
}
