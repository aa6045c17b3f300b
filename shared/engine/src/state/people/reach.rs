//! How a person wants to get messages, and the browsers that receive push messages for them.

use serde::{Deserialize, Serialize};
use spalla_shared::time::Timestamp;
use std::collections::BTreeSet;
use std::sync::Arc;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Channel {
    Push,
    Chat,
    Text,
    Mail,
}

impl Channel {
    pub const ALL: [Self; 4] = [Self::Push, Self::Chat, Self::Text, Self::Mail];

    pub fn as_str(self) -> &'static str {
        match self {
            Self::Push => "push",
            Self::Chat => "chat",
            Self::Text => "text",
            Self::Mail => "mail",
        }
    }

    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|channel| channel.as_str() == text)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reach {
    /// `None`: the person has not chosen.
    pub channels: Option<BTreeSet<Channel>>,
    /// `None`: messages have the language of their building.
    pub language: Option<Arc<str>>,
    /// The oldest first.
    pub devices: Vec<PushDevice>,
}

impl Reach {
    /// Without a choice, these are all channels that cost nothing.
    pub fn has_chosen(&self, channel: Channel) -> bool {
        self.channels.as_ref().map_or(channel != Channel::Text, |chosen| chosen.contains(&channel))
    }
}

/// A browser with a push subscription.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PushDevice {
    /// A hash of its address at the push service.
    pub id: Arc<str>,
    pub name: Arc<str>,
    /// That address and the keys of the browser, encrypted by a gateway.
    pub sealed: Arc<str>,
    pub created_at: Timestamp,
}
