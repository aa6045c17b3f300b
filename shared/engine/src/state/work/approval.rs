//! Decided approvals, and what they were used for. `flows::policy::approvals` has the rules.

use serde::{Deserialize, Serialize};
use spalla_shared::id::{Actor, InstanceId, RoleName, SiteId, WorkItemId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// How an answer arrived.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Via {
    #[default]
    Login,
    /// A link that only its person has received.
    Link,
    /// A link that a program has received, so anyone may have answered.
    HandedLink,
}

impl Via {
    pub fn is_login(&self) -> bool {
        *self == Self::Login
    }

    /// The field `via` of records and outputs. A login has none.
    pub fn field(self) -> Option<(&'static str, Value)> {
        match self {
            Self::Login => None,
            Self::Link => Some(("via", Value::from("link"))),
            Self::HandedLink => Some(("via", Value::from("handed-link"))),
        }
    }
}

/// The vote of a person.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Approval {
    pub by: Actor,
    pub choice: Arc<str>,
    pub at: Timestamp,
    #[serde(default, skip_serializing_if = "Via::is_login")]
    pub via: Via,
}

/// A question that has reached its quorum.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DecidedApproval {
    pub work_item: WorkItemId,
    /// Digest of its text and its data.
    pub question: Arc<str>,
    /// The role that was asked, and the building for which it is needed. `None`: a person was asked.
    pub role: Option<(RoleName, Option<SiteId>)>,
    pub choice: Arc<str>,
    /// The votes for `choice`.
    pub votes: Vec<Approval>,
    pub asked_at: Timestamp,
    pub decided_at: Timestamp,
    /// A policy can end it earlier.
    pub expires_at: Timestamp,
    /// With digests in place of the holders.
    pub covers: Covers,
    /// The visit that was shown with the question, and a digest of what was shown.
    pub visit: Option<(InstanceId, Arc<str>)>,
}

/// What the `data` of a question says that it is about. Approvers see it. What is empty limits nothing.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Covers {
    pub holders: BTreeSet<Arc<str>>,
    pub areas: BTreeSet<Arc<str>>,
    pub doors: BTreeSet<Arc<str>>,
    pub until: Option<Timestamp>,
}

impl Covers {
    /// Reads `holder`, `area` and `doors`, each a text or a list of texts, and `until`, an RFC 3339 time.
    pub fn of(data: &Value) -> Self {
        let texts = |key: &str| {
            let values = data.get(key).map_or(&[][..], |value| value.as_array().unwrap_or(std::slice::from_ref(value)));
            values.iter().filter_map(Value::as_str).map(Arc::<str>::from).collect()
        };
        let until = data.get("until").and_then(Value::as_str).and_then(Timestamp::parse_rfc3339);
        Self { holders: texts("holder"), areas: texts("area"), doors: texts("doors"), until }
    }

    pub fn has_places(&self) -> bool {
        !self.areas.is_empty() || !self.doors.is_empty()
    }
}

/// The uses of approvals, by their expiry, their work item and the name of the policy. The group keeps them, not the instance: flows that
/// share an approval use it up for each other.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ApprovalUses(BTreeMap<Timestamp, BTreeMap<WorkItemId, UsesByPolicy>>);

type UsesByPolicy = BTreeMap<Arc<str>, Uses>;

/// What one approval was used for under one policy.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Uses {
    /// What it can have only one of: the holder, and the lockdown of each building.
    pub bound: BTreeMap<Arc<str>, Arc<str>>,
    /// By the digest of the action and its object.
    pub actions: BTreeMap<Arc<str>, Use>,
    /// The keys in `actions` of tasks that have not completed, by the digest of the task.
    pub running: BTreeMap<Arc<str>, Vec<Arc<str>>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Use {
    pub attempts: u32,
    pub has_succeeded: bool,
    /// Of the last attempt. For an opening, of the first.
    pub at: Timestamp,
    /// The end of the access that it gave.
    pub until: Option<Timestamp>,
}

impl ApprovalUses {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn get(&self, approval: &DecidedApproval, policy: &str) -> Option<&Uses> {
        self.0.get(&approval.expires_at)?.get(&approval.work_item)?.get(policy)
    }

    pub(crate) fn entry(&mut self, approval: &DecidedApproval, policy: &Arc<str>) -> &mut Uses {
        self.0.entry(approval.expires_at).or_default().entry(approval.work_item.clone()).or_default().entry(policy.clone()).or_default()
    }

    /// Under all policies.
    pub(crate) fn all_mut(&mut self, approval: &DecidedApproval) -> impl Iterator<Item = &mut Uses> + use<'_> {
        let by_policy = self.0.get_mut(&approval.expires_at).and_then(|by_item| by_item.get_mut(&approval.work_item));
        by_policy.into_iter().flat_map(BTreeMap::values_mut)
    }

    /// The part that is about these approvals.
    pub(crate) fn of(&self, approvals: &[Arc<DecidedApproval>]) -> Self {
        let mut part = Self::default();
        for approval in approvals {
            if let Some(uses) = self.0.get(&approval.expires_at).and_then(|by_item| by_item.get(&approval.work_item)) {
                part.0.entry(approval.expires_at).or_default().insert(approval.work_item.clone(), uses.clone());
            }
        }
        part
    }

    /// Adds the uses that another group knows.
    pub(crate) fn merge(&mut self, other: &Self) {
        for (expires_at, by_item) in &other.0 {
            for (item, by_policy) in by_item {
                let own = self.0.entry(*expires_at).or_default().entry(item.clone()).or_default();
                by_policy.iter().for_each(|(policy, uses)| own.entry(policy.clone()).or_default().merge(uses));
            }
        }
    }

    pub(crate) fn remove_expired(&mut self, now: Timestamp) {
        while self.0.first_key_value().is_some_and(|(expires_at, _)| *expires_at <= now) {
            self.0.pop_first();
        }
    }
}

impl Uses {
    fn merge(&mut self, other: &Self) {
        for (key, value) in &other.bound {
            self.bound.entry(key.clone()).or_insert_with(|| value.clone());
        }
        for (key, theirs) in &other.actions {
            let own = self.actions.entry(key.clone()).or_insert(*theirs);
            if (theirs.has_succeeded, theirs.attempts) > (own.has_succeeded, own.attempts) {
                *own = *theirs;
            }
        }
    }
}
