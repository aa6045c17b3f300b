//! A kind of visit: what it asks, who receives it, what its pass opens, and the conditions that the building enforces.

use super::Declaration;
use super::register::{diagnostic, field_mistakes};
use crate::field::{self, Field, FieldType};
use crate::flow::Diagnostic;
use crate::id::{PersonId, RoleName, SiteId};
use crate::recipient::DUTY;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::sync::Arc;

/// A visit is copied between groups and shown on a tablet, so it has no files and no links.
const FIELD_TYPES: [FieldType; 9] = {
    use FieldType::{Choice, Day, Email, Number, Phone, Plate, Text, Time, YesNo};
    [Text, YesNo, Choice, Number, Day, Time, Plate, Phone, Email]
};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct KindOfVisit {
    pub name: Arc<str>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<Arc<str>>,
    /// Without one, every building offers it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub site: Option<SiteId>,
    /// The role that is the host. Those of it who are on duty are asked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub team: Option<RoleName>,
    /// Areas and doors that the pass opens besides the entrances.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub opens: Vec<Arc<str>>,
    /// The pass lets in only in these hours.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub schedule: Option<Arc<str>>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fields: Vec<Field>,
    /// Visitors who are in a building at one time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub heads: Option<u32>,
    /// The field for each value of which `heads` counts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub heads_per: Option<Arc<str>>,
    /// `REGISTER/FIELD`: the entry of the visitor must have a day there that is not over.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub papers: Vec<Arc<str>>,
    /// These replace the settings of the flow with the same names.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approval: Option<Arc<str>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub agreement_title: Option<Arc<str>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub agreement_text: Option<Arc<str>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub agreement_version: Option<Arc<str>>,
    /// Visitors can choose it at the tablet.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub at_tablet: bool,
}

impl KindOfVisit {
    pub fn label(&self) -> &str {
        self.title.as_deref().unwrap_or(&self.name)
    }

    pub fn is_offered_at(&self, site: &SiteId) -> bool {
        self.site.as_ref().is_none_or(|own| own == site)
    }

    /// The team as the host of a visit: `duty:ROLE`.
    pub fn host(&self) -> Option<PersonId> {
        self.team.as_ref().map(|role| format!("{DUTY}{role}").into())
    }

    pub fn field(&self, name: &str) -> Option<&Field> {
        self.fields.iter().find(|field| *field.name == *name)
    }

    /// The register and the field of each paper.
    pub fn paper_fields(&self) -> impl Iterator<Item = (&str, &str)> {
        self.papers.iter().map(|paper| paper.split_once('/').unwrap_or((paper, "")))
    }
}

impl Declaration for KindOfVisit {
    fn schema() -> String {
        include_str!("visit_kind.json").replace("\"FIELD\"", field::SCHEMA)
    }

    fn resource_name(&self) -> Cow<'_, str> {
        Cow::Borrowed(&self.name)
    }

    fn check_rules(&self) -> Vec<Diagnostic> {
        let mistake = |pointer: &str, problem: &str, fix: &str| Diagnostic::error("bad-value", pointer, problem).suggest(fix);
        let mut mistakes: Vec<Diagnostic> = field_mistakes(&self.fields).into_iter().map(diagnostic).collect();
        for (index, field) in self.fields.iter().enumerate() {
            if !FIELD_TYPES.contains(&field.kind) || field.formula.is_some() {
                let fix = format!("use one of the types {}, without a formula", FIELD_TYPES.map(FieldType::as_str).join(", "));
                mistakes.push(mistake(&format!("/fields/{index}"), &format!("a visit cannot have the field `{}`", field.name), &fix));
            }
        }
        if let Some(name) = &self.heads_per {
            if !self.field(name).is_some_and(|field| field.required) {
                mistakes.push(mistake("/heads_per", &format!("there is no required field `{name}`"), "name one, or make it required"));
            }
            if self.heads.is_none() {
                mistakes.push(mistake("/heads", "the number of visitors is missing", "enter how many can be there at one time"));
            }
        }
        if self.at_tablet && !self.papers.is_empty() {
            let problem = "at the tablet, anybody can type the name of somebody who has the papers";
            mistakes.push(mistake("/at_tablet", problem, "let reception or a host enter these visits"));
        }
        mistakes
    }
}

#[cfg(test)]
mod tests {
    use crate::resource::read;

    #[test]
    fn a_kind_that_cannot_work_is_refused_at_its_key() {
        let many =
            |count: usize, item: &str| (0..count).map(|number| item.replace('#', &number.to_string())).collect::<Vec<_>>().join(", ");
        for (keys, pointer) in [
            ("fields: [ { name: face, type: photo } ]".to_owned(), "/fields/0"),
            ("heads: 2, heads_per: bed, fields: [ { name: bed } ]".to_owned(), "/heads_per"),
            ("heads_per: bed, fields: [ { name: bed, required: true } ]".to_owned(), "/heads"),
            ("at_tablet: true, papers: [ reps/shot ]".to_owned(), "/at_tablet"),
            (format!("fields: [ {} ]", many(21, "{ name: f# }")), "/fields"),
            (format!("opens: [ {} ]", many(21, "a#")), "/opens"),
            (format!("papers: [ {} ]", many(11, "r/f#")), "/papers"),
            (format!("agreement_text: {}", "a".repeat(20_001)), "/agreement_text"),
        ] {
            let errors = read(&format!("{{ kind: visit-kind, name: ward, {keys} }}")).unwrap_err();
            assert!(format!("{errors:?}").contains(&format!("{pointer}\"")), "{pointer}: {errors:?}");
        }
    }
}
