//! The roll call of a site after an evacuation: whom the fire wardens have found.

use serde::{Deserialize, Serialize};
use spalla_shared::id::Actor;
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;
use std::sync::Arc;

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

/// Starts with its first mark.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RollCall {
    /// `None`: no roll call is in progress.
    pub started_at: Option<Timestamp>,
    /// By person, as in [`State::presence`](super::State::presence).
    pub marks: BTreeMap<Arc<str>, Mark>,
    /// When it ends without a further mark.
    pub expires_at: Option<Timestamp>,
    /// The end of the previous roll call. Marks from before that time do not count any more.
    pub last_finished_at: Option<Timestamp>,
}

impl RollCall {
    pub fn is_unused(&self) -> bool {
        *self == Self::default()
    }

    /// Number of people in a state.
    pub fn count(&self, state: MarkState) -> usize {
        self.marks.values().filter(|mark| mark.state == Some(state)).count()
    }
}
