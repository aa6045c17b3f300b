//! An access rule: who may pass where and when, or must not. `spalla_engine::doors::rules` decides with them.

use super::{Declaration, Person};
use crate::flow::Diagnostic;
use crate::id::{AreaName, DeviceId, PersonId};
use crate::time::signed::DAY_MS;
use crate::time_zone::WallTime;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

/// It applies to each person whom any of the keys for people selects, at each of its doors and of the doors of its areas.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AccessRule {
    pub name: Arc<str>,
    #[serde(default, skip_serializing_if = "str::is_empty")]
    pub title: Arc<str>,
    /// It denies access, whatever other rules and passes allow.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub deny: bool,
    /// All declared people. Visitors are not declared.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub everybody: bool,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub people: BTreeSet<PersonId>,
    /// Names of access groups.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub groups: BTreeSet<Arc<str>>,
    /// Upper and lower case of ASCII letters are alike.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub departments: BTreeSet<Arc<str>>,
    /// Narrows what the keys above select. It never adds anybody, so a rule that loses its last person applies to no one.
    #[serde(default, skip_serializing_if = "AttributeFilter::is_empty")]
    pub attributes: AttributeFilter,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub doors: BTreeSet<DeviceId>,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub areas: BTreeSet<AreaName>,
    /// `None`: at all times.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub schedule: Option<Arc<str>>,
    /// The first day, `2027-01-04`, or a time on it, `2027-01-04T08:00`. In the local time of each door.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub valid_from: Option<Arc<str>>,
    /// The last day, or the time at which it ends.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub valid_until: Option<Arc<str>>,
}

/// For each name, a person must have one of its values.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct AttributeFilter(pub BTreeMap<Arc<str>, BTreeSet<Arc<str>>>);

impl AttributeFilter {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn selects(&self, person: &Person) -> bool {
        self.0.iter().all(|(name, values)| values.iter().any(|value| person.has_attribute(name, value)))
    }

    /// Whether it certainly selects everybody whom `other` selects.
    pub fn contains(&self, other: &Self) -> bool {
        self.0.iter().all(|(name, values)| other.0.get(name).is_some_and(|others| others.is_subset(values)))
    }

    /// One text for each name: `Shift: Late / Night`.
    pub fn texts(&self) -> impl Iterator<Item = String> {
        self.0.iter().map(|(name, values)| format!("{name}: {}", values.iter().map(AsRef::as_ref).collect::<Vec<&str>>().join(" / ")))
    }
}

impl Declaration for AccessRule {
    fn schema() -> String {
        include_str!("access_rule.json").into()
    }

    fn resource_name(&self) -> Cow<'_, str> {
        Cow::Borrowed(&self.name)
    }

    fn check_rules(&self) -> Vec<Diagnostic> {
        let mut errors = Vec::new();
        let mut error =
            |pointer: &str, problem: &str, fix: &str| errors.push(Diagnostic::error("bad-value", pointer, problem).suggest(fix));
        if !self.everybody && !self.names_somebody() {
            error("", "the rule applies to no one", "add `people`, `groups`, `departments` or `everybody: true`");
        }
        if self.everybody && self.names_somebody() {
            error(
                "/everybody",
                "the rule is for everybody, but also names some people",
                "remove `everybody`, or the other keys for people",
            );
        }
        if self.attributes.0.len() > Person::ATTRIBUTES_MAX {
            error("/attributes", &format!("no one has more than {} attributes", Person::ATTRIBUTES_MAX), "remove some");
        }
        if self.doors.is_empty() && self.areas.is_empty() {
            error("", "the rule applies to no door", "add `doors` or `areas`");
        }
        for (pointer, text) in [("/valid_from", &self.valid_from), ("/valid_until", &self.valid_until)] {
            if let Some(text) = text.as_deref().filter(|text| wall_time(text, 0).is_none()) {
                error(pointer, &format!("there is no day or time `{text}`"), "write '2027-03-31', or '2027-03-31T18:00'");
            }
        }
        if self.validity().is_empty() {
            error("/valid_until", "the rule never applies, because it ends before it begins", "set `valid_until` after `valid_from`");
        }
        errors
    }
}

impl AccessRule {
    /// Whether it has people, groups or departments.
    pub fn names_somebody(&self) -> bool {
        !(self.people.is_empty() && self.groups.is_empty() && self.departments.is_empty())
    }

    /// An end that is not given is the first or the last time that there is.
    pub fn validity(&self) -> Range<WallTime> {
        let end =
            |text: &Option<Arc<str>>, time_ms, open| text.as_deref().and_then(|text| wall_time(text, time_ms)).unwrap_or(WallTime(open));
        end(&self.valid_from, 0, i64::MIN)..end(&self.valid_until, DAY_MS, i64::MAX)
    }
}

/// `time_ms`: the time of day for a text that has none.
fn wall_time(text: &str, time_ms: i64) -> Option<WallTime> {
    WallTime::parse(text).or_else(|| WallTime::parse(&format!("{text}T00:00")).map(|midnight| WallTime(midnight.0 + time_ms)))
}
