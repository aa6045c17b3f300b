//! Policies: rules that hold for every flow. `spalla_engine::flows::policy` decides with them.

use super::Declaration;
use crate::expression::{Expression, SyntaxError};
use crate::flow::Diagnostic;
use crate::time::parse_duration_ms;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::fmt;
use std::sync::Arc;

/// The longest time for which an approval can count.
const WITHIN_MAX_MS: u64 = 366 * 24 * 60 * 60 * 1000;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Policy {
    pub name: Arc<str>,
    /// What a person reads when the policy denies something.
    #[serde(default, skip_serializing_if = "str::is_empty")]
    pub title: Arc<str>,
    #[serde(default)]
    pub mode: PolicyMode,
    pub applies_to: PolicyScope,
    pub require: Requirements,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum PolicyMode {
    Off,
    /// Records what the policy would deny, and denies nothing.
    #[default]
    Monitor,
    Enforce,
}

/// What a policy can apply to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PolicyAction {
    /// `credential.issue`.
    Credential,
    /// `access.grant`.
    Grant,
    /// A device command or an HTTP call that opens doors.
    Opening,
    /// A device command that ends a lockdown.
    EndLockdown,
    /// `notify.send` and `notify.broadcast`.
    Message,
    /// Writes to another system: `sheet.appendRow`, and HTTP calls with a method other than `get`, `head` and `options`.
    Write,
    /// The vote of a person on an approval.
    Approval,
    /// A change of what [`ChangeKind`] lists. It waits until other people have approved it.
    Change,
}

/// What four-eyes control protects.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ChangeKind {
    /// Flows with `spalla/priority: life-safety`.
    LifeSafety,
    Policies,
    /// Whatever else lets somebody open, approve or administer more.
    Permissions,
}

/// The part of all actions that a policy applies to. Each filter that is not empty must match.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PolicyScope {
    pub actions: Vec<PolicyAction>,
    /// Names of areas; `*` stands for any text. Also matches single doors of these areas.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub areas: Vec<Arc<str>>,
    /// Ids of doors, with `*`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub doors: Vec<Arc<str>>,
    /// Sites of the doors.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub sites: Vec<Arc<str>>,
    /// `namespace/name` of flows, with `*`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub flows: Vec<Arc<str>>,
    /// Who holds the credential: `role:…` or the id of a person.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub holders: Vec<Arc<str>>,
    /// Only if the flow opens at least this many doors, including those that it has opened before.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub doors_from: Option<u32>,
    /// For [`PolicyAction::Change`]; empty: all kinds.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub changes: Vec<ChangeKind>,
    /// An expression over `spalla_engine::flows::policy::Facts::to_value`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub when: Option<Arc<str>>,
}

/// What must hold. All requirements must be met.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Requirements {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approval: Option<ApprovalRequirement>,
    /// The person who started the flow cannot vote. Only for [`PolicyAction::Approval`].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub other_person: bool,
    /// Votes need a login. For [`PolicyAction::Approval`], one by link is refused; with an `approval`, it does not count.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub login: bool,
    /// Certificates that the holder of the credential needs for the whole time, see [`super::Person::certificates`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub certificates: Vec<Arc<str>>,
    /// ISO 8601 duration.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub maximum_validity: Option<Arc<str>>,
    /// When the action is not allowed, in the local time of the site.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub quiet_hours: Option<QuietHours>,
    /// An expression over `spalla_engine::flows::policy::Facts::to_value`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub condition: Option<Arc<str>>,
}

/// Approvals that people gave in the same instance. The person who started the flow and the holder of the credential do not count.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ApprovalRequirement {
    /// `role:…` or `user:…`; empty: anyone.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub by: Vec<Arc<str>>,
    /// Number of different people.
    #[serde(default = "one")]
    pub people: u32,
    /// The choices of `human.approval` that approve.
    #[serde(default = "approve")]
    pub choices: Vec<Arc<str>>,
    /// ISO 8601 duration: how long after its decision an approval counts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub within: Option<Arc<str>>,
    /// The `data` of the question must name the holder, and the area or the doors.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub explicit: bool,
}

fn one() -> u32 {
    1
}

fn approve() -> Vec<Arc<str>> {
    vec!["approve".into()]
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct QuietHours {
    /// `HH:MM`. Later than `until`: the quiet hours end on the next day.
    pub from: Arc<str>,
    pub until: Arc<str>,
    /// The days on which they begin; 1 is Monday. Empty: every day.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub weekdays: Vec<i64>,
}

impl QuietHours {
    /// When they begin and end, in minutes since midnight.
    pub fn ends(&self) -> impl Iterator<Item = i64> + use<> {
        minutes(&self.from).into_iter().chain(minutes(&self.until))
    }

    /// Whether they include `minute` (since midnight) of `weekday`.
    pub fn include(&self, weekday: i64, minute: i64) -> bool {
        let (Some(from), Some(until)) = (minutes(&self.from), minutes(&self.until)) else { return false };
        let begins_on = |day: i64| self.weekdays.is_empty() || self.weekdays.contains(&day);
        let yesterday = if weekday == 1 { 7 } else { weekday - 1 };
        match from < until {
            true => begins_on(weekday) && (from..until).contains(&minute),
            false => begins_on(weekday) && minute >= from || begins_on(yesterday) && minute < until,
        }
    }
}

/// Minutes since midnight of `HH:MM`.
fn minutes(text: &str) -> Option<i64> {
    let (hour, minute) = text.split_once(':')?;
    let (hour, minute) = (hour.parse::<i64>().ok()?, minute.parse::<i64>().ok()?);
    ((0..24).contains(&hour) && (0..60).contains(&minute)).then_some(hour * 60 + minute)
}

/// A mistake in a policy. `pointer` is its JSON pointer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PolicyError {
    pub pointer: &'static str,
    pub problem: String,
    pub fix: String,
}

impl fmt::Display for PolicyError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}; {}", self.problem, self.fix)
    }
}

impl Declaration for Policy {
    fn schema() -> String {
        include_str!("policy.json").into()
    }

    fn resource_name(&self) -> Cow<'_, str> {
        Cow::Borrowed(&self.name)
    }

    fn check_rules(&self) -> Vec<Diagnostic> {
        let diagnostic = |error: PolicyError| Diagnostic::error("bad-value", error.pointer, error.problem).suggest(error.fix);
        self.check().into_iter().map(diagnostic).collect()
    }
}

impl Policy {
    /// The text for people: the title, or the name.
    pub fn description(&self) -> &str {
        if self.title.is_empty() { &self.name } else { &self.title }
    }

    /// Checks the rules that the schema cannot express.
    pub fn check(&self) -> Vec<PolicyError> {
        let mut errors = Vec::new();
        let require = &self.require;
        if *require == Requirements::default() {
            errors.push(PolicyError {
                pointer: "/require",
                problem: "the policy requires nothing".into(),
                fix: "add a requirement, such as `approval: { by: [ role:security ] }`".into(),
            });
        }
        let approval = require.approval.as_ref();
        let within = approval.and_then(|approval| approval.within.as_deref());
        let of_flows = &Self::APPROVABLE[..Self::APPROVABLE.len() - 1];
        for (is_used, key, pointer, actions) in [
            (require.login && approval.is_none(), "login", "/require/login", &[PolicyAction::Approval][..]),
            (within.is_some(), "within", "/require/approval/within", of_flows),
            (approval.is_some_and(|approval| approval.explicit), "explicit", "/require/approval/explicit", &Self::WITH_OBJECT[..]),
            (require.approval.is_some(), "approval", "/require/approval", &Self::APPROVABLE[..]),
            (require.other_person, "other_person", "/require/other_person", &[PolicyAction::Approval][..]),
            (!require.certificates.is_empty(), "certificates", "/require/certificates", &Self::WITH_HOLDER[..]),
            (require.maximum_validity.is_some(), "maximum_validity", "/require/maximum_validity", &Self::WITH_HOLDER[..]),
            (!self.applies_to.holders.is_empty(), "holders", "/applies_to/holders", &Self::WITH_HOLDER[..]),
            (self.applies_to.doors_from.is_some(), "doors_from", "/applies_to/doors_from", &[PolicyAction::Opening][..]),
        ] {
            if let Some(other) = self.applies_to.actions.iter().find(|action| !actions.contains(action)).filter(|_| is_used) {
                let allowed: Vec<&str> = actions.iter().map(|action| action.name()).collect();
                errors.push(PolicyError {
                    pointer,
                    problem: format!("`{key}` has no meaning for the action `{}`", other.name()),
                    fix: format!("use it only with {}, and write a second policy for other actions", allowed.join(", ")),
                });
            }
        }
        errors.extend(self.check_change());
        if require.maximum_validity.as_deref().is_some_and(|text| parse_duration_ms(text).is_none()) {
            errors.push(PolicyError {
                pointer: "/require/maximum_validity",
                problem: "not a duration".into(),
                fix: "write hours as `PT8H` and days as `P7D`".into(),
            });
        }
        if within.is_some_and(|text| parse_duration_ms(text).is_none_or(|ms| !(1..=WITHIN_MAX_MS).contains(&ms))) {
            errors.push(PolicyError {
                pointer: "/require/approval/within",
                problem: "not a duration of up to 366 days".into(),
                fix: "write minutes as `PT30M` and days as `P7D`".into(),
            });
        }
        if let Some(quiet) = &require.quiet_hours
            && (minutes(&quiet.from).is_none() || minutes(&quiet.until).is_none() || quiet.from == quiet.until)
        {
            errors.push(PolicyError {
                pointer: "/require/quiet_hours",
                problem: "`from` and `until` must be two different times of day".into(),
                fix: "write them as '22:00' and '06:00'".into(),
            });
        }
        for (pointer, source) in [("/applies_to/when", &self.applies_to.when), ("/require/condition", &require.condition)] {
            let Some(source) = source else { continue };
            match expression(source) {
                Err(error) => {
                    errors.push(PolicyError { pointer, problem: error.to_string(), fix: "see the examples in policies.md".into() })
                }
                Ok(expression) => {
                    if let Some(variable) = expression.variables().first() {
                        errors.push(PolicyError {
                            pointer,
                            problem: format!("`${variable}` is not available in a policy"),
                            fix: "use the fields of the input, such as `.holder.roles`".into(),
                        });
                    }
                }
            }
        }
        errors
    }

    /// A change has no flow and no door, and a work item for each approval.
    fn check_change(&self) -> Option<PolicyError> {
        let (scope, require) = (&self.applies_to, &self.require);
        let error = |pointer, problem: &str, fix: &str| Some(PolicyError { pointer, problem: problem.into(), fix: fix.into() });
        if !scope.actions.contains(&PolicyAction::Change) {
            return if scope.changes.is_empty() {
                None
            } else {
                error("/applies_to/changes", "`changes` has no meaning without the action `change`", "remove it")
            };
        }
        let plain = PolicyScope { actions: vec![PolicyAction::Change], changes: scope.changes.clone(), ..PolicyScope::default() };
        if *scope != plain {
            return error("/applies_to", "`change` can be combined only with `changes`", "write a second policy for everything else");
        }
        match &require.approval {
            Some(approval) if approval.by.len() == 1 && approval.choices == approve() => {
                let only = Requirements { approval: require.approval.clone(), ..Requirements::default() };
                if *require == only { None } else { error("/require", "a change can require only an `approval`", "remove the rest") }
            }
            _ => error(
                "/require/approval",
                "a change needs one role or person who approves it",
                "write `approval: { by: [ role:operator ] }`",
            ),
        }
    }

    /// Actions that can be approved before. All but the last are those of flows.
    const APPROVABLE: [PolicyAction; 7] = [
        PolicyAction::Credential,
        PolicyAction::Grant,
        PolicyAction::Opening,
        PolicyAction::EndLockdown,
        PolicyAction::Message,
        PolicyAction::Write,
        PolicyAction::Change,
    ];
    /// Actions with a holder, or with doors that they open.
    const WITH_OBJECT: [PolicyAction; 3] = [PolicyAction::Credential, PolicyAction::Grant, PolicyAction::Opening];
    /// Actions for the holder of a credential, with a validity period.
    const WITH_HOLDER: [PolicyAction; 2] = [PolicyAction::Credential, PolicyAction::Grant];
}

impl PolicyAction {
    pub fn name(self) -> &'static str {
        match self {
            Self::Credential => "credential",
            Self::Grant => "grant",
            Self::Opening => "opening",
            Self::EndLockdown => "end-lockdown",
            Self::Message => "message",
            Self::Write => "write",
            Self::Approval => "approval",
            Self::Change => "change",
        }
    }
}

impl PolicyMode {
    pub fn name(self) -> &'static str {
        match self {
            Self::Off => "off",
            Self::Monitor => "monitor",
            Self::Enforce => "enforce",
        }
    }
}

/// An expression, with or without `${ }`.
pub fn expression(source: &str) -> Result<Expression, SyntaxError> {
    Expression::parse(expression_source(source))
}

/// `text` without `${ }` around it.
pub fn expression_source(text: &str) -> &str {
    let text = text.trim();
    text.strip_prefix("${").and_then(|inner| inner.strip_suffix('}')).unwrap_or(text).trim()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quiet_hours_end_on_the_next_day() {
        let quiet =
            |from: &str, until: &str, weekdays: &[i64]| QuietHours { from: from.into(), until: until.into(), weekdays: weekdays.to_vec() };
        let night = quiet("22:00", "06:00", &[]);
        for (minute, expected) in [(22 * 60, true), (21 * 60 + 59, false), (0, true), (5 * 60 + 59, true), (6 * 60, false)] {
            assert_eq!(night.include(3, minute), expected, "{minute}");
        }
        let friday_night = quiet("22:00", "06:00", &[5]);
        assert!(friday_night.include(5, 23 * 60) && friday_night.include(6, 60));
        assert!(!friday_night.include(5, 60) && !friday_night.include(6, 23 * 60));
        let sunday_night = quiet("22:00", "06:00", &[7]);
        assert!(sunday_night.include(1, 60), "Monday morning");
        let noon = quiet("12:00", "13:00", &[1]);
        assert!(noon.include(1, 12 * 60) && !noon.include(1, 13 * 60) && !noon.include(2, 12 * 60));
    }
}
