//! What is wrong with a connection, and needs a person.

use serde::{Deserialize, Serialize};
use spalla_shared::event::OwnEvent;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ConnectionAlarm {
    pub connection: Arc<str>,
    pub cause: Cause,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Cause {
    LoginRefused,
    FeedStopped {
        feed: Arc<str>,
    },
    /// `within_days`: the stage of the warning; 0 from that day on.
    SecretExpiring {
        day: Arc<str>,
        within_days: u32,
    },
    /// Only the task: the feed has raised the event, and its state is on the pages.
    ConfirmationNeeded {
        feed: Arc<str>,
    },
}

impl Cause {
    /// The type of its event, without `spalla.`.
    pub fn kind(&self) -> &'static str {
        self.event().name()
    }

    pub(crate) fn event(&self) -> OwnEvent {
        match self {
            Self::LoginRefused => OwnEvent::ConnectionLoginRefused,
            Self::FeedStopped { .. } => OwnEvent::FeedStopped,
            Self::ConfirmationNeeded { .. } => OwnEvent::FeedConfirmationNeeded,
            Self::SecretExpiring { .. } => OwnEvent::ConnectionSecretExpiring,
        }
    }
}
