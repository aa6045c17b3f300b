//! A problem is something wrong with the installation itself, such as a silent gateway or a full disk. An alarm is about the building.
//!
//! Problems travel between gateways and control planes of different versions, so each one has all that is needed to show it.

use crate::id::{NodeId, SiteId, WorkItemId};
use crate::time::Timestamp;
use crate::verb::Verb;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use utoipa::ToSchema;

/// Characters of a value. It can quote the response of another system.
const VALUE_LEN_MAX: usize = 300;

/// The most severe first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// Doors, alarms or data are at risk. It becomes a work item.
    Serious,
    #[default]
    Warning,
    /// Nothing has failed yet.
    Notice,
}

impl Severity {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Serious => "serious",
            Self::Warning => "warning",
            Self::Notice => "notice",
        }
    }
}

/// A severity of a later release is a warning.
fn read_severity<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Severity, D::Error> {
    let name = String::deserialize(deserializer)?;
    Ok([Severity::Serious, Severity::Notice].into_iter().find(|known| known.as_str() == name).unwrap_or_default())
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub struct Problem {
    /// A code such as `disk-low`. Later releases add more.
    pub kind: String,
    #[serde(deserialize_with = "read_severity")]
    pub severity: Severity,
    /// Null: it is about no building in particular.
    pub site: Option<SiteId>,
    /// The gateway that it is about.
    pub gateway: Option<NodeId>,
    /// Tells problems of one kind and place apart: the id of a door, or the name of a connection. Often empty.
    pub subject: String,
    /// What its texts mention. `place` is the title of the building, and `count` is a number.
    pub values: BTreeMap<String, String>,
    /// When it was first seen, in milliseconds since 1970.
    #[schema(value_type = i64)]
    pub since: Timestamp,
    /// What is wrong, in English.
    pub text: String,
    /// What to do, in English.
    pub next_step: String,
    /// The page of a gateway on which that is done or explained.
    pub link: String,
    /// The permission of those who can repair it.
    pub repair: String,
    /// Seconds after which a serious problem becomes a work item.
    pub patience_s: u32,
    pub work_item: Option<WorkItemId>,
    /// The gateway that reports it, if no other one can know it.
    pub found_by: Option<NodeId>,
}

impl Problem {
    /// The same for as long as the problem lasts.
    pub fn key(&self) -> String {
        let site = self.site.as_ref().map_or("", SiteId::as_str);
        let gateway = self.gateway.map(|node| node.to_string()).unwrap_or_default();
        format!("{}/{site}/{gateway}/{}", self.kind, self.subject)
    }

    #[must_use]
    pub fn on_gateway(mut self, node: NodeId) -> Self {
        self.gateway = Some(node);
        self.with("gateway", node)
    }

    /// Also fills in `{subject}` in the link.
    #[must_use]
    pub fn about(mut self, subject: impl AsRef<str>) -> Self {
        self.subject = subject.as_ref().to_owned();
        self.link = self.link.replace("{subject}", &self.subject);
        self.with("subject", subject.as_ref())
    }

    #[must_use]
    pub fn with(mut self, name: &str, value: impl std::fmt::Display) -> Self {
        self.values.insert(name.to_owned(), value.to_string().chars().take(VALUE_LEN_MAX).collect());
        self
    }
}

/// What all problems of one kind have in common. Its texts are the messages `problem-CODE` and `problem-CODE-step` of the pages.
#[derive(Clone, Copy, Debug)]
pub struct ProblemKind {
    pub code: &'static str,
    pub severity: Severity,
    repair: Verb,
    /// `{site}` and `{subject}` are filled in.
    link: &'static str,
    patience_s: u32,
}

impl ProblemKind {
    /// `patience_s`: how long it may last before people get a work item and a mail. A restart or a set-up must fit into it.
    pub const fn serious(code: &'static str, repair: Verb, link: &'static str, patience_s: u32) -> Self {
        Self { code, severity: Severity::Serious, repair, link, patience_s }
    }

    pub const fn warning(code: &'static str, repair: Verb, link: &'static str) -> Self {
        Self { code, severity: Severity::Warning, repair, link, patience_s: 0 }
    }

    pub const fn notice(code: &'static str, repair: Verb, link: &'static str) -> Self {
        Self { code, severity: Severity::Notice, repair, link, patience_s: 0 }
    }

    /// A problem of one building.
    pub fn at(&self, site: &SiteId) -> Problem {
        Problem { site: Some(site.clone()), link: self.link.replace("{site}", site.as_str()), ..self.of_mesh() }
    }

    /// A problem of no building in particular. Only roles without a limit to buildings see it.
    pub fn of_mesh(&self) -> Problem {
        Problem {
            kind: self.code.into(),
            severity: self.severity,
            link: self.link.into(),
            repair: self.repair.as_str().into(),
            patience_s: self.patience_s,
            ..Problem::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_problem_of_a_later_release_can_be_read() {
        let later = r#"{"kind": "flood", "severity": "fatal", "repair": "pumps", "text": "Water", "depth": 3}"#;
        let problem: Problem = serde_json::from_str(later).unwrap();
        assert_eq!((problem.severity, problem.text.as_str()), (Severity::Warning, "Water"));
        let known = ProblemKind::serious("door", Verb::Devices, "/doors/{subject}?site={site}", 5).at(&SiteId::new("hq")).about("hq/a");
        assert_eq!(known.link, "/doors/hq/a?site=hq");
        assert_eq!(crate::envelope::decode::<Problem>(&crate::envelope::encode(&known)).ok(), Some(known));
    }
}
