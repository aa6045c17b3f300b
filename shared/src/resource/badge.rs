//! A badge: a card, a number plate or a PIN that identifies a person at a reader.

use super::Declaration;
use crate::card_format::{normalise_number, normalise_plate};
use crate::id::{PersonId, SiteId};
use crate::time::Timestamp;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::borrow::Cow;
use std::sync::Arc;

/// Bytes of the hash in an id: too many to make up a number with the id of another.
const ID_HASH_LEN: usize = 12;

/// Has one of `card`, `plate` and `pin_hash`. A number in the key `cards` of a person is an active badge without this resource.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Badge {
    /// The id of a person. Empty for a lost badge whose holder was deleted, and for a spare card that no one has borrowed.
    #[serde(default)]
    pub holder: PersonId,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub card: Option<Arc<str>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plate: Option<Arc<str>>,
    /// HMAC-SHA-256 of the PIN with a key of the mesh, lower-case hex.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pin_hash: Option<Arc<str>>,
    /// The same hash of a second PIN, which opens like the first and raises a silent alarm.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub duress_hash: Option<Arc<str>>,
    /// The card is kept for lending. Until it ends, it replaces the other cards of its holder.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub spare: bool,
    /// The only buildings in which a spare card opens doors. Empty: all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub sites: Vec<SiteId>,
    /// The PIN also opens doors without a card.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub alone: bool,
    /// The card comes from the key `cards` of its holder, and ends when it is removed there.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub listed: bool,
    /// A declaration without it keeps it as it is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub state: Option<BadgeState>,
    /// RFC 3339.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub valid_until: Option<Arc<str>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum BadgeState {
    Active,
    /// Opens nothing until it is activated again.
    Suspended,
    /// Opens nothing for anybody, for good.
    Lost,
    /// Has ended or was handed in. It can be given to somebody else.
    Expired,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum BadgeKind {
    Card,
    Plate,
    Pin,
}

impl Declaration for Badge {
    fn schema() -> String {
        include_str!("badge.json").into()
    }

    fn resource_name(&self) -> Cow<'_, str> {
        Cow::Owned(self.id().to_string())
    }
}

impl Badge {
    /// A card that its holder has in the key `cards`.
    pub fn of_listed_card(holder: &PersonId, card: &Arc<str>) -> Self {
        Self { holder: holder.clone(), card: Some(card.clone()), listed: true, state: Some(BadgeState::Active), ..Self::default() }
    }

    /// A spare card that no one has borrowed.
    pub fn in_stock(card: Option<Arc<str>>) -> Self {
        Self { card, spare: true, state: Some(BadgeState::Expired), ..Self::default() }
    }

    pub fn is_lent(&self, now: Timestamp) -> bool {
        self.spare && matches!(self.state_at(now), BadgeState::Active | BadgeState::Suspended)
    }

    pub fn works_at(&self, site: &SiteId) -> bool {
        self.sites.is_empty() || self.sites.contains(site)
    }

    /// Of the PIN and of the duress code.
    pub fn hashes(&self) -> impl Iterator<Item = &Arc<str>> {
        self.pin_hash.iter().chain(&self.duress_hash)
    }

    pub fn kind(&self) -> BadgeKind {
        match (&self.card, &self.plate) {
            (Some(_), _) => BadgeKind::Card,
            (None, Some(_)) => BadgeKind::Plate,
            (None, None) => BadgeKind::Pin,
        }
    }

    /// The number of the card or the plate, as it was entered.
    pub fn number(&self) -> Option<&Arc<str>> {
        self.card.as_ref().or(self.plate.as_ref())
    }

    /// Names the badge in records and blocks. A card or a plate has the same id whoever holds it, and a person has one PIN.
    pub fn id(&self) -> Arc<str> {
        match self.number() {
            Some(number) => self.kind().id_of(number).unwrap_or_else(|| self.kind().id(number)),
            None => BadgeKind::Pin.id(&self.holder),
        }
    }

    /// An end that cannot be read has passed.
    pub fn ends_at(&self) -> Timestamp {
        self.valid_until.as_deref().map_or(Timestamp::MAX, |text| Timestamp::parse_rfc3339(text).unwrap_or_default())
    }

    pub fn state_at(&self, now: Timestamp) -> BadgeState {
        match self.state.unwrap_or(BadgeState::Active) {
            BadgeState::Active | BadgeState::Suspended if self.ends_at() <= now => BadgeState::Expired,
            state => state,
        }
    }

    pub fn is_lost(&self) -> bool {
        self.state == Some(BadgeState::Lost)
    }
}

impl BadgeKind {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Card => "card",
            Self::Plate => "plate",
            Self::Pin => "pin",
        }
    }

    /// The id for a normalised number, or for the holder of a PIN: `card-5f1c…`.
    pub fn id(self, normalised: &str) -> Arc<str> {
        format!("{}-{}", self.as_str(), hex::encode(&Sha256::digest(normalised)[..ID_HASH_LEN])).into()
    }

    /// The id of a card or a plate in any spelling. `None`: the text is no such number.
    pub fn id_of(self, number: &str) -> Option<Arc<str>> {
        let normalised = match self {
            Self::Card => normalise_number(number),
            Self::Plate => normalise_plate(number),
            Self::Pin => None,
        };
        normalised.map(|normalised| self.id(&normalised))
    }
}

impl BadgeState {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Active => "active",
            Self::Suspended => "suspended",
            Self::Lost => "lost",
            Self::Expired => "expired",
        }
    }
}
