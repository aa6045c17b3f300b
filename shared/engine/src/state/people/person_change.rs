//! Changes of single fields of people. Unlike a declaration, they say nothing about the other fields, so they cannot undo a concurrent change.

pub use super::person_field::Field;
use super::provenance::Source;
use serde::{Deserialize, Serialize};
use spalla_shared::id::{PersonId, RoleName};
use spalla_shared::outside_text::{Edit, Texts};
use std::sync::Arc;

/// Each person occurs once.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PeopleChange {
    pub source: Source,
    pub edits: Vec<PersonEdit>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PersonEdit {
    pub id: PersonId,
    /// Creates the person, who must not exist. Otherwise they must exist.
    pub is_new: bool,
    /// The version that the person must have. Not compared if the edit only takes something away.
    pub version: Option<u64>,
    /// `true` ends the deactivations that this source may end.
    pub active: Option<bool>,
    /// `None` removes the field.
    pub values: Vec<(Field, Option<Arc<str>>)>,
}

impl PersonEdit {
    pub fn of(id: &str) -> Self {
        Self { id: id.into(), ..Self::default() }
    }

    pub fn deactivation(id: &str) -> Self {
        Self { active: Some(false), ..Self::of(id) }
    }

    pub fn role(id: &str, role: &RoleName, is_given: bool) -> Self {
        Self { values: vec![(Field::Role(role.clone()), is_given.then(|| role.to_text()))], ..Self::of(id) }
    }

    pub fn is_empty(&self) -> bool {
        !self.is_new && self.active.is_none() && self.values.is_empty()
    }

    pub fn only_removes(&self) -> bool {
        !self.is_new && self.active != Some(true) && self.values.iter().all(|(_, value)| value.is_none())
    }
}

impl Texts for PeopleChange {
    fn edit_texts(&mut self, edit: Edit) {
        let values = self.edits.iter_mut().flat_map(|one| &mut one.values);
        values.filter(|(field, _)| field.is_descriptive()).for_each(|(_, value)| value.edit_texts(edit));
    }
}
