//! PINs that their holders choose, and those of a site that is taken over. Only keyed hashes of them are stored.

use super::badges::BadgeChange;
use crate::Access::{LoggedIn, Needs};
use crate::{Data, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::WorkItemId;
use spalla_shared::verb::Verb;
use std::ops::RangeInclusive;
use utoipa::ToSchema;

pub const PIN_LEN: RangeInclusive<usize> = 4..=12;
/// PINs in one request.
pub const TAKEN_OVER_MAX: usize = 1_000;

endpoints! {
    /// Whether the caller has a PIN, and can choose one.
    ShowOwnPin {
        route: GET "/api/v1/pin",
        response: Data<OwnPin>,
        access: LoggedIn,
    }

    /// Sets the PIN of the caller, their duress code, or both. Four-eyes control can hold it back.
    ChooseOwnPin {
        route: POST "/api/v1/pin",
        body: ChosenPin,
        response: Data<BadgeChange>,
        errors: { 400: "It is too easy to guess, or somebody with the permission `people` must set it" },
        access: LoggedIn,
    }

    /// Gives people the PINs that they have in the system before Spalla. Whoever has a PIN keeps it. Four-eyes control can hold it back.
    TakeOverPins {
        route: POST "/api/v1/pins",
        body: ExistingPins,
        response: Data<TakenOverPins>,
        errors: { 400: "One of them is no PIN; none was set" },
        access: Needs(Verb::People, Scope::Mesh),
    }
}

pub fn is_pin(text: &str) -> bool {
    PIN_LEN.contains(&text.len()) && text.bytes().all(|digit| digit.is_ascii_digit())
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct OwnPin {
    /// The caller has a card, a plate or a PIN, or a door demands PINs.
    pub is_of_use: bool,
    pub has_pin: bool,
    pub has_duress_code: bool,
    /// Not if the PIN was suspended or ended, nor if it opens doors without a card.
    pub may_choose: bool,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ChosenPin {
    /// 4 to 12 digits. Without it, the PIN stays.
    pub pin: Option<String>,
    /// A second PIN that opens like the first and raises a silent alarm. Without it, the duress code stays.
    pub duress_code: Option<String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ExistingPins {
    /// At most 1,000.
    pub pins: Vec<ExistingPin>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ExistingPin {
    pub person: String,
    /// 4 to 12 digits. It is typed after a card.
    pub pin: String,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct TakenOverPins {
    pub set: usize,
    /// People who had a PIN already.
    pub kept: usize,
    /// People who are not declared, or have left.
    pub unknown: Vec<String>,
    /// Nothing has changed yet: the change waits for the votes on these work items.
    pub pending: Vec<WorkItemId>,
}
