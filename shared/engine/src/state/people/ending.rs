//! Ends of badges and credentials, which a building carries out before the mesh group that owns them. `people::endings` has the rules.

use crate::state::State;
use serde::{Deserialize, Serialize};
use spalla_shared::id::{CredentialId, PersonId};
use spalla_shared::resource::{BadgeKind, BadgeState};
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Ending {
    Badges(BadgeEnding),
    Credential(CredentialId),
}

/// The arguments of `credential.endBadges`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct BadgeEnding {
    pub person: PersonId,
    pub state: BadgeState,
    /// `None` selects all kinds.
    pub kind: Option<Arc<str>>,
    /// The id of one card. `None` selects all.
    pub card: Option<Arc<str>>,
}

/// In a site group: an ending that its copy of the declarations may not contain yet.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PendingEnding {
    pub ending: Ending,
    /// The ids of the badges that it has ended here.
    pub badges: Vec<Arc<str>>,
    /// The version of the declarations that contains it, once the mesh group has answered.
    pub declared_index: Option<u64>,
}

impl BadgeEnding {
    pub fn selects(&self, id: &str, kind: BadgeKind) -> bool {
        self.kind.as_deref().is_none_or(|own| own == kind.as_str()) && self.card.as_deref().is_none_or(|card| card == id)
    }
}

impl State {
    /// Whether this site group has revoked a credential that the mesh group may still report as valid.
    pub(crate) fn has_revoked_ahead(&self, credential: &CredentialId) -> bool {
        self.relay.endings.values().any(|pending| matches!(&pending.ending, Ending::Credential(id) if id == credential))
    }

    /// The same for a card that a flow of the mesh group has issued. A site group knows its number only from a presentation.
    pub(crate) fn has_ended_card_ahead(&self, holder: &str, card: &str) -> bool {
        let holder = holder.strip_prefix("user:").unwrap_or(holder);
        self.relay.endings.values().any(|pending| match &pending.ending {
            Ending::Badges(ending) => *ending.person == *holder && ending.selects(card, BadgeKind::Card),
            Ending::Credential(_) => false,
        })
    }
}
