//! The fields of a person, each of which can be read and written by itself.

use serde::{Deserialize, Serialize};
use spalla_shared::id::RoleName;
use spalla_shared::resource::Person;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The smallest part of a person that has a source. The value of a role, a card or a group is its name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Field {
    Name,
    Contact(Arc<str>),
    Department,
    Role(RoleName),
    Card(Arc<str>),
    AccessGroup(Arc<str>),
    Certificate(Arc<str>),
    LastDay,
    Attribute(Arc<str>),
}

impl Field {
    /// The fields that have a value.
    pub fn all_of(person: &Person) -> impl Iterator<Item = Self> + use<'_> {
        let single = [Self::Name, Self::Department, Self::LastDay].into_iter().filter(move |field| field.value_in(person).is_some());
        single
            .chain(person.contact.keys().cloned().map(Self::Contact))
            .chain(person.roles.iter().cloned().map(Self::Role))
            .chain(person.cards.iter().cloned().map(Self::Card))
            .chain(person.groups().cloned().map(Self::AccessGroup))
            .chain(person.certificates.keys().cloned().map(Self::Certificate))
            .chain(person.all_attributes().map(|(name, _)| Self::Attribute(name.clone())))
    }

    /// The fields that differ, with their values in `after`.
    pub fn differences(before: &Person, after: &Person) -> Vec<(Self, Option<Arc<str>>)> {
        let fields: BTreeSet<Self> = Self::all_of(before).chain(Self::all_of(after)).collect();
        let differing = fields.into_iter().filter(|field| field.value_in(before) != field.value_in(after));
        differing.map(|field| (field.clone(), field.value_in(after).cloned())).collect()
    }

    pub fn kind(&self) -> &'static str {
        match self {
            Self::Name => "name",
            Self::Contact(_) => "contact",
            Self::Department => "department",
            Self::Role(_) => "role",
            Self::Card(_) => "card",
            Self::AccessGroup(_) => "access-group",
            Self::Certificate(_) => "certificate",
            Self::LastDay => "last-day",
            Self::Attribute(_) => "attribute",
        }
    }

    pub fn key(&self) -> Option<&Arc<str>> {
        match self {
            Self::Name | Self::Department | Self::LastDay => None,
            Self::Role(role) => Some(role.as_text()),
            Self::Contact(key) | Self::Card(key) | Self::AccessGroup(key) | Self::Certificate(key) | Self::Attribute(key) => Some(key),
        }
    }

    /// Several sources can give it at once.
    pub fn is_membership(&self) -> bool {
        matches!(self, Self::Role(_) | Self::Card(_) | Self::AccessGroup(_))
    }

    /// Access rules select people by its value, so another value can end access and give other access at once.
    pub fn is_selector(&self) -> bool {
        matches!(self, Self::Department | Self::Attribute(_))
    }

    /// No access depends on it.
    pub fn is_descriptive(&self) -> bool {
        matches!(self, Self::Name | Self::Contact(_))
    }

    pub fn value_in<'a>(&self, person: &'a Person) -> Option<&'a Arc<str>> {
        match self {
            Self::Name => Some(&person.name).filter(|name| !name.is_empty()),
            Self::Contact(key) => person.contact.get(key),
            Self::Department => person.department.as_ref().filter(|_| person.department().is_some()),
            Self::Role(role) => person.roles.iter().find(|own| *own == role).map(RoleName::as_text),
            Self::Card(card) => person.cards.iter().find(|own| *own == card),
            Self::AccessGroup(group) => person.access_groups.as_ref()?.get(group),
            Self::Certificate(key) => person.certificates.get(key),
            Self::LastDay => person.last_day(),
            Self::Attribute(name) => person.attributes.as_ref()?.get(name),
        }
    }

    /// A removed department, group or day leaves an empty key, because a declaration without the key keeps the current value.
    pub fn write(&self, person: &mut Person, value: Option<&Arc<str>>) {
        let (had, has) = (self.value_in(person).is_some(), value.is_some());
        if !had && !has || had && has && self.is_membership() {
            return;
        }
        match (self, value.cloned()) {
            (Self::Name, name) => person.name = name.unwrap_or_default(),
            (Self::Department, name) => person.department = Some(name.unwrap_or_default()),
            (Self::LastDay, day) => person.valid_until = Some(day.unwrap_or_default()),
            (Self::Contact(key), Some(value)) => _ = person.contact.insert(key.clone(), value),
            (Self::Contact(key), None) => _ = person.contact.remove(key),
            (Self::Role(role), Some(_)) => person.roles.push(role.clone()),
            (Self::Role(role), None) => person.roles.retain(|own| own != role),
            (Self::Card(card), Some(_)) => person.cards.push(card.clone()),
            (Self::Card(card), None) => person.cards.retain(|own| own != card),
            (Self::AccessGroup(group), Some(_)) => _ = person.access_groups.get_or_insert_default().insert(group.clone()),
            (Self::AccessGroup(group), None) => _ = person.access_groups.get_or_insert_default().remove(group),
            (Self::Certificate(key), Some(value)) => _ = person.certificates.insert(key.clone(), value),
            (Self::Certificate(key), None) => _ = person.certificates.remove(key),
            (Self::Attribute(name), Some(value)) => _ = person.attributes.get_or_insert_default().insert(name.clone(), value),
            (Self::Attribute(name), None) => _ = person.attributes.get_or_insert_default().remove(name),
        }
    }
}
