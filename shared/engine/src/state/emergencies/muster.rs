//! The roll call of a site after an evacuation: whom the fire wardens have found.

use serde::{Deserialize, Serialize};
use spalla_shared::id::{Actor, PersonId, SiteId};
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The alarm of a drill follows its label within this time. A forgotten label must not pass a fire off as a drill.
const DRILL_LEAD_MS: u64 = 15 * 60 * 1000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MarkState {
    Safe,
    NeedsHelp,
    /// Expected at the muster point, and not there.
    Missing,
}

impl MarkState {
    pub const ALL: [Self; 3] = [Self::Safe, Self::NeedsHelp, Self::Missing];

    pub fn as_str(self) -> &'static str {
        match self {
            Self::Safe => "safe",
            Self::NeedsHelp => "needs-help",
            Self::Missing => "missing",
        }
    }

    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|state| state.as_str() == text)
    }
}

/// The newest mark of one person.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Mark {
    pub id: Arc<str>,
    /// `None`: an earlier mark was undone.
    pub state: Option<MarkState>,
    /// Of somebody who was not on the list.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<Arc<str>>,
    pub by: Actor,
    /// When it was made. It may be committed much later.
    pub at: Timestamp,
}

/// Why a message has not reached a person.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NotReached {
    NoAddress,
    NoMailServer,
    /// The mail server or the webhook has refused the message for this recipient.
    Refused,
    /// The mail server has not accepted the message in time.
    Unavailable,
    /// Has left the organisation, and gets no messages.
    Inactive,
}

impl NotReached {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::NoAddress => "no-address",
            Self::NoMailServer => "no-mail-server",
            Self::Refused => "refused",
            Self::Unavailable => "unavailable",
            Self::Inactive => "inactive",
        }
    }
}

/// The outcome of the message that tells the people of one site to leave.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct EvacuationMessage {
    /// When the gateway began to send it. Identifies the message.
    pub at: Timestamp,
    pub recipients: u32,
    pub reached: u32,
    /// The doors do not show who is inside, so it went to everybody.
    pub is_to_everybody: bool,
    /// By person, as in [`State::presence`](crate::state::State::presence). A long list is committed in parts.
    pub not_reached: BTreeMap<PersonId, NotReached>,
    /// Whom it has reached, except for staff if it went to everybody. In parts, too.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub sent_to: BTreeSet<PersonId>,
    /// Its subject said so.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_drill: bool,
}

/// The people on the list who had no mark at the end of a roll call.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NotSeen {
    pub count: u32,
    /// At most 1,000 of them.
    pub people: Vec<PersonId>,
}

/// The outcome of a warden's message, which has a link with which each person marks themselves.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct SentLinks {
    pub at: Timestamp,
    pub recipients: u32,
    pub reached: u32,
}

/// Starts with its first mark.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RollCall {
    /// `None`: no roll call is in progress.
    pub started_at: Option<Timestamp>,
    /// By person, as in [`State::presence`](crate::state::State::presence).
    pub marks: BTreeMap<PersonId, Mark>,
    /// When it ends without a further mark.
    pub expires_at: Option<Timestamp>,
    /// The end of the previous roll call. Marks from before that time do not count any more.
    pub last_finished_at: Option<Timestamp>,
    /// The newest one of each site, in the group whose flow has sent it. That can be the mesh group.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub messages: BTreeMap<SiteId, EvacuationMessage>,
    /// The newest ones.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub links: Option<SentLinks>,
    /// When a warden labelled it a drill, which is possible before it starts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub drill_since: Option<Timestamp>,
    /// When a fire release or a lockdown last ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub emergency_ended_at: Option<Timestamp>,
    /// An earlier mark *safe* belongs to another emergency.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub safe_from: Option<Timestamp>,
}

impl RollCall {
    /// Whether an alarm at this time belongs to a drill. One after the all-clear does not.
    pub fn expects_alarm(&self, now: Timestamp) -> bool {
        self.drill_since.is_some_and(|since| now.since(since) <= DRILL_LEAD_MS && self.emergency_ended_at <= Some(since))
    }

    /// Removes the marks *safe* that `is_old` selects. Somebody whom a warden has added is on the list only by their mark, so they become
    /// missing instead.
    pub fn end_safe_marks(&mut self, is_old: impl Fn(&Mark) -> bool) {
        self.marks.retain(|_, mark| {
            if mark.state != Some(MarkState::Safe) || !is_old(mark) {
                return true;
            }
            (mark.state, mark.by) = (Some(MarkState::Missing), Actor::system());
            mark.name.is_some()
        });
    }

    pub fn is_unused(&self) -> bool {
        *self == Self::default()
    }

    /// Number of people who are missing or need help.
    pub fn sought(&self) -> usize {
        self.count(MarkState::Missing) + self.count(MarkState::NeedsHelp)
    }

    /// Number of people in a state.
    pub fn count(&self, state: MarkState) -> usize {
        self.marks.values().filter(|mark| mark.state == Some(state)).count()
    }
}
