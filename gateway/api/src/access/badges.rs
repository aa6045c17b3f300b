//! Badges: the cards, number plates and PINs of people, and the enrolment of a card at a reader.

use crate::Access::Needs;
use crate::{Data, Page, PageQuery, Read, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::{DeviceId, SiteId, WorkItemId};
use spalla_shared::resource::{BadgeKind, BadgeState};
use spalla_shared::verb::Verb;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// The badges of a person, with the cards in their key `cards`.
    ListBadges {
        route: GET "/api/v1/people/{person}/badges",
        path: { person: String },
        response: Read<Vec<BadgeRow>>,
        errors: { 404: "No such person" },
        access: Needs(Verb::People, Scope::Mesh),
    }

    /// Gives a person a card or a number plate. Four-eyes control can hold it back.
    GiveBadge {
        route: POST "/api/v1/people/{person}/badges",
        path: { person: String },
        body: NewBadge,
        response: Data<BadgeChange>,
        errors: { 400: "Somebody else has it, or it was reported lost", 404: "No such person" },
        // A badge works in all buildings.
        access: Needs(Verb::People, Scope::Mesh),
    }

    /// Sets the PIN of a person. Only a keyed hash of it is stored. Four-eyes control can hold it back.
    SetPin {
        route: POST "/api/v1/people/{person}/pin",
        path: { person: String },
        body: NewPin,
        response: Data<BadgeChange>,
        errors: { 404: "No such person" },
        access: Needs(Verb::People, Scope::Mesh),
    }

    /// Suspends, activates or ends a badge, or reports it lost. Only activating it can wait for an approval.
    SetBadgeState {
        route: POST "/api/v1/people/{person}/badges/{id}/state",
        path: { person: String, id: String },
        body: NewBadgeState,
        response: Data<BadgeChange>,
        errors: { 400: "The badge was reported lost", 404: "The person has no such badge" },
        access: Needs(Verb::People, Scope::Mesh),
    }

    /// The readers at which the caller can enrol a card.
    ListCardReaders {
        route: GET "/api/v1/card-readers",
        query: PageQuery,
        response: Page<CardReader>,
        access: Needs(Verb::People, Scope::Any),
    }

    /// The last card that was held to a reader in the past two minutes.
    ShowPresentedCard {
        route: GET "/api/v1/card-readers/{site}/{name}/card",
        path: { site: String, name: String },
        query: PresentedCardQuery,
        response: Data<ReaderStatus>,
        errors: { 404: "No such reader" },
        access: Needs(Verb::People, Scope::Site),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct BadgeRow {
    /// Names the badge in the audit trail and in blocks.
    pub id: String,
    pub kind: BadgeKind,
    /// Of a card or a plate.
    pub number: Option<String>,
    pub state: BadgeState,
    pub valid_until: Option<Time>,
    /// The card is in the key `cards` of the person.
    pub listed: bool,
    /// The PIN opens doors without a card.
    pub alone: bool,
    /// The PIN has a duress code.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_duress_code: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_spare: bool,
    /// The card opens nothing while its holder has a spare card.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_replaced: bool,
    /// Another active person has it too, so it opens nothing.
    pub is_in_conflict: bool,
    /// Titles of up to three readers at which the card opens nothing, because its number does not fit their card format.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unfit_readers: Vec<String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewBadge {
    /// The number of a card, as lists of people have it.
    pub card: Option<String>,
    /// A number plate, instead of `card`.
    pub plate: Option<String>,
    /// A time, or the last day in the building of the gateway, such as 2027-03-31.
    pub valid_until: Option<String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewPin {
    /// 4 to 12 digits; with `alone`, at least 6. Without it, the gateway draws one.
    pub pin: Option<String>,
    /// The PIN also opens doors without a card.
    #[serde(default)]
    pub alone: bool,
    /// A second PIN that opens like the first and raises a silent alarm. Without it, the person keeps the one they have.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub duress_code: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewBadgeState {
    pub state: BadgeState,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct BadgeChange {
    pub id: String,
    /// Nothing has changed yet: the change waits for the votes on these work items.
    pub pending: Vec<WorkItemId>,
    /// The PIN that the gateway has drawn. No other request returns it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pin: Option<String>,
    pub index: u64,
}

/// The `details` of an error.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct BadgeRefusal {
    /// Such as `taken`, `lost`, `number`, `until` or `pin-length`.
    pub fault: String,
    /// Who has the number.
    pub holder_name: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct CardReader {
    pub id: DeviceId,
    pub site: SiteId,
    pub title: String,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
pub struct PresentedCardQuery {
    /// `now` of an earlier response: only a card that was presented after it.
    #[param(value_type = Option<String>)]
    pub since: Option<Time>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ReaderStatus {
    pub reader: CardReader,
    /// The time of the gateway that answers.
    pub now: Time,
    pub card: Option<PresentedCard>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PresentedCard {
    pub at: Time,
    /// Absent if the card could not be read.
    pub number: Option<String>,
    /// Why not: `wrong-parity`, `wrong-card-format`, `wrong-facility` or `no-card-format`.
    pub fault: Option<String>,
    /// The same in words, with what to do about it.
    pub message: Option<String>,
    /// From a reader that reports raw bits: those, in hexadecimal digits.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bits: Option<String>,
    /// How many bits they are.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub length: Option<u32>,
    /// Who has the card already.
    pub holder: Option<String>,
    pub holder_name: Option<String>,
    pub is_lost: bool,
}
