//! Decides what a building still has to do for a lockdown that an operator has ordered.

pub(crate) mod driver;

use serde::{Deserialize, Serialize};
use spalla_shared::time::Timestamp;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum BuildingState {
    /// The building has not started the lockdown yet.
    Waiting,
    /// The building may have started it, but its answer was lost.
    Unknown,
    Locked,
    Ended,
    /// A newer lockdown has taken the building over.
    Replaced,
}

/// What one building still has to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Order {
    pub lockdown: i64,
    pub building: i64,
    pub organisation: String,
    pub mesh: String,
    pub site: String,
    pub reason: String,
    pub created_at: Timestamp,
    /// When the lockdown ends.
    pub until: Timestamp,
    /// Somebody has ended it early.
    pub is_ended: bool,
    pub state: BuildingState,
    /// The end that the building knows.
    pub known_until: Timestamp,
    /// Who has given the last order.
    pub by: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    Lock,
    ChangeEnd,
    End,
}

impl Order {
    pub fn next_action(&self) -> Option<Action> {
        use BuildingState::{Ended, Locked, Replaced, Unknown, Waiting};
        match (self.state, self.is_ended) {
            (Waiting | Unknown, false) => Some(Action::Lock),
            (Locked | Unknown, true) => Some(Action::End),
            (Locked, false) if self.known_until != self.until => Some(Action::ChangeEnd),
            (Locked, false) | (Waiting, true) | (Ended | Replaced, _) => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_building_is_asked_until_it_does_what_is_wanted() {
        let next = |state, known_until, is_ended: bool| {
            let order = Order {
                lockdown: 1,
                building: 2,
                organisation: "acme".into(),
                mesh: "campus".into(),
                site: "hq".into(),
                reason: "test".into(),
                created_at: Timestamp(0),
                until: Timestamp(10),
                is_ended,
                state,
                known_until: Timestamp(known_until),
                by: "olga".into(),
            };
            order.next_action()
        };
        assert_eq!(next(BuildingState::Waiting, 0, false), Some(Action::Lock));
        assert_eq!(next(BuildingState::Unknown, 0, false), Some(Action::Lock), "the key prevents a second one");
        assert_eq!(next(BuildingState::Locked, 10, false), None);
        assert_eq!(next(BuildingState::Locked, 5, false), Some(Action::ChangeEnd));
        assert_eq!(next(BuildingState::Locked, 10, true), Some(Action::End));
        assert_eq!(next(BuildingState::Unknown, 0, true), Some(Action::End), "it may be locked");
        assert_eq!(next(BuildingState::Waiting, 0, true), None, "it never was");
        assert_eq!(next(BuildingState::Replaced, 5, true), None);
    }
}
