//! Credentials and grants. `access_control` decides access from them.

use crate::legacy::Rules;
use crate::state::State;
use crate::state::effect::Owner;
use crate::state::precedence::Priority;
use serde::{Deserialize, Serialize};
use spalla_shared::id::{AreaName, CredentialId, DeviceId, GrantId, PersonId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Credential {
    pub id: CredentialId,
    pub owner: Owner,
    /// The person who carries it.
    pub holder: PersonId,
    /// `qr`, `card` or `pin`.
    pub kind: Arc<str>,
    pub valid_from: Timestamp,
    pub valid_until: Timestamp,
    pub claims: Value,
    pub revoked_at: Option<Timestamp>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Grant {
    pub id: GrantId,
    pub owner: Owner,
    pub credential: CredentialId,
    /// Name of the area, if the grant is for an area. The area's current doors then apply instead of `doors`.
    pub area: Option<AreaName>,
    pub doors: Vec<DeviceId>,
    pub from: Timestamp,
    pub until: Timestamp,
}

impl Credential {
    /// Whether the credential has the claim `emergency: true` (fire brigade, guards): it opens doors as long as it is valid.
    pub fn is_emergency(&self) -> bool {
        self.claims.get("emergency").and_then(Value::as_bool) == Some(true)
    }

    /// The person, if this is a card: their badges then open what is granted to it.
    pub fn card_holder(&self) -> Option<&str> {
        (&*self.kind == "card").then(|| self.holder.strip_prefix("user:").unwrap_or(&self.holder))
    }

    /// The priority of the openings for this credential. Neither an interlock nor a lockdown stops an emergency credential.
    pub fn priority(&self, rules: Rules) -> Priority {
        match self.is_emergency() {
            true if rules.emergencies_outrank_lockdowns() => Priority::Emergency,
            true => Priority::Interlock,
            false => Priority::Grant,
        }
    }
}

impl State {
    /// The credentials of the kind `card` that flows have issued to a person.
    pub fn cards_of<'a>(&'a self, person: &'a str) -> impl Iterator<Item = &'a Credential> {
        self.index.cards_of(person).filter_map(|id| self.credentials.get(id))
    }

    /// All grants on a credential, independent of their owner.
    pub fn grants_for<'a>(&'a self, credential: &'a CredentialId) -> impl Iterator<Item = &'a Grant> {
        self.index.grants_for(credential).filter_map(|id| self.grants.get(id))
    }
}

/// What the visit says about its pass at a door.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PassRule {
    /// The visitor leaves, which is possible at any time until the visit has ended.
    LetOut,
    /// The grants decide.
    InHours,
    OutsideHours,
    /// With the reason.
    Refused(&'static str),
}
