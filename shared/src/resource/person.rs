//! A person, with roles, contact data and cards.

use super::{Declaration, FileId};
use crate::id::{PersonId, RoleName};
use crate::outside_text::{Edit, Texts};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, crate::SendSync)]
#[serde(deny_unknown_fields)]
pub struct Person {
    /// The id in `user:<id>`: an e-mail address, a user name or an employee number.
    pub id: PersonId,
    #[serde(default)]
    pub name: Arc<str>,
    #[serde(default)]
    pub roles: Vec<RoleName>,
    #[serde(default)]
    pub contact: BTreeMap<Arc<str>, Arc<str>>,
    /// Numbers of the cards and key fobs that the person carries, as readers report them. Each is an active badge.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cards: Vec<Arc<str>>,
    /// Insurances, briefings and the like, with the last day on which each is valid: `insurance: 2027-03-31`. Policies can require them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub certificates: BTreeMap<Arc<str>, Arc<str>>,
    /// `false`: the person has left. Their passes, sessions and API tokens end. A declaration without it keeps it as it is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub active: Option<bool>,
    /// Access rules can name it. A declaration without it keeps the current one; an empty one removes it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub department: Option<Arc<str>>,
    /// Names of access groups. A declaration without them keeps the current ones.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub access_groups: Option<BTreeSet<Arc<str>>>,
    /// The last day, after which the person is deactivated: `2027-03-31`. A declaration without it keeps it; an empty one removes it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub valid_until: Option<Arc<str>>,
    /// What the company knows about the person, such as `Shift: Night`. Access rules can ask for it. A declaration without it keeps them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub attributes: Option<BTreeMap<Arc<str>, Arc<str>>>,
    /// A [`FileId`]. A declaration without it keeps the photo; an empty one removes it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub photo_file: Option<Arc<str>>,
}

impl Declaration for Person {
    fn schema() -> String {
        include_str!("person.json").into()
    }

    fn resource_name(&self) -> Cow<'_, str> {
        Cow::Borrowed(&self.id)
    }

    fn edit_outside_texts(&mut self, edit: Edit) {
        self.name.edit_texts(edit);
        self.contact.values_mut().for_each(|contact| contact.edit_texts(edit));
    }
}

impl Person {
    /// A night shift extends a last day by at most so many hours. `apply` uses it, so a change needs a semantics version.
    pub const LAST_SHIFT_HOURS_MAX: u8 = 12;
    /// Also for the names in one access rule.
    pub const ATTRIBUTES_MAX: usize = 32;
    /// Key among the contact data: the name of the account at the identity provider, if it is not the id.
    pub const USER_NAME: &str = "user-name";
    /// Key among the contact data: the id that the identity provider gives to the account.
    pub const EXTERNAL_ID: &str = "external-id";
    /// Key among the contact data: the parts of the name as SCIM has sent them, if they do not follow from `name`.
    pub const NAME_PARTS: &str = "name-parts";
    /// Key among the contact data: the key of the person in the lists of HR, if it is not the id.
    pub const EMPLOYEE_NUMBER: &str = "employee-number";

    /// What the identity provider calls the person today. Unlike the id, it can change.
    pub fn user_name(&self) -> &str {
        self.contact.get(Self::USER_NAME).map_or(self.id.as_str(), |name| name)
    }

    pub fn email(&self) -> Option<&str> {
        self.contact.get("email").map(|address| address.trim()).filter(|address| !address.is_empty())
    }

    pub fn is_active(&self) -> bool {
        self.active != Some(false)
    }

    pub fn department(&self) -> Option<&str> {
        self.department.as_deref().map(str::trim).filter(|name| !name.is_empty())
    }

    pub fn last_day(&self) -> Option<&Arc<str>> {
        self.valid_until.as_ref().filter(|day| !day.is_empty())
    }

    /// Names with their values.
    pub fn all_attributes(&self) -> impl Iterator<Item = (&Arc<str>, &Arc<str>)> {
        self.attributes.iter().flatten()
    }

    /// Upper and lower case of ASCII letters are alike, as for a department.
    pub fn has_attribute(&self, name: &str, value: &str) -> bool {
        self.all_attributes().any(|(own_name, own_value)| own_name.eq_ignore_ascii_case(name) && own_value.eq_ignore_ascii_case(value))
    }

    pub fn photo(&self) -> Option<FileId> {
        FileId::parse(self.photo_file.as_deref()?)
    }

    /// The names of the access groups.
    pub fn groups(&self) -> impl Iterator<Item = &Arc<str>> {
        self.access_groups.iter().flatten()
    }

    pub fn is_in_group(&self, group: &str) -> bool {
        self.access_groups.as_ref().is_some_and(|groups| groups.contains(group))
    }

    /// This declaration, with the values of `known` for the keys that it can leave out.
    #[must_use]
    pub fn with_kept_keys(&self, known: Option<&Self>) -> Self {
        Self {
            active: self.active.or_else(|| known?.active),
            department: self.department.clone().or_else(|| known?.department.clone()),
            access_groups: self.access_groups.clone().or_else(|| known?.access_groups.clone()),
            valid_until: self.valid_until.clone().or_else(|| known?.valid_until.clone()),
            attributes: self.attributes.clone().or_else(|| known?.attributes.clone()),
            photo_file: self.photo_file.clone().or_else(|| known?.photo_file.clone()),
            ..self.clone()
        }
    }
}
