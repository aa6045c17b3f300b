//! The buttons with which people lock and open doors, and how a flow takes part in them.

use crate::verb::Verb;
use serde::{Deserialize, Serialize};

/// Also the commands of `spalla door-mode`, and the values of `form` in a start through the API.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Button {
    Lockdown,
    EndLockdown,
    OpenForResponders,
    OpenDoor,
}

impl Button {
    pub const ALL: [Self; 4] = [Self::Lockdown, Self::EndLockdown, Self::OpenForResponders, Self::OpenDoor];

    pub fn of_form(form: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|button| button.form() == form)
    }

    /// The value of the tag `form` that attaches a flow to the button.
    pub fn form(self) -> &'static str {
        match self {
            Self::Lockdown => "lockdown",
            Self::EndLockdown => "end-lockdown",
            Self::OpenForResponders => "open-for-responders",
            Self::OpenDoor => "open-door",
        }
    }

    /// The name of the flow in the library that carries the button out.
    pub fn ready_flow(self) -> String {
        format!("spalla/{}", self.form())
    }

    /// What a person needs for the button, whatever flows are attached to it.
    pub fn permission(self) -> Verb {
        match self {
            Self::Lockdown | Self::EndLockdown | Self::OpenForResponders => Verb::Lockdown,
            Self::OpenDoor => Verb::Open,
        }
    }

    pub fn lets_people_in(self) -> bool {
        self != Self::Lockdown
    }
}

/// What a flow means for the buttons.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ButtonRole {
    /// By its tag `form`.
    pub attached_to: Option<Button>,
    /// A task that can open doors follows one that can ask a person. A question in a `catch` does not count: it is the answer to a policy,
    /// which binds the button too.
    pub asks_first: bool,
    /// It listens for the request to end a lockdown.
    pub awaits_end: bool,
}

impl ButtonRole {
    /// Whether the button starts only this flow. Otherwise the button would let people in without the answer that the flow asks for.
    pub fn replaces_button(self) -> bool {
        self.asks_first && self.attached_to.is_some_and(Button::lets_people_in)
    }
}
