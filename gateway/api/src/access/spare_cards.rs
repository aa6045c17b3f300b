//! Spare cards. Whoever manages people sets cards aside, and a desk lends them.

use super::badges::BadgeChange;
use super::rules::Titled;
use crate::Access::{Needs, NeedsEither};
use crate::{Data, Page, PageQuery, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use std::ops::RangeInclusive;
use utoipa::ToSchema;

/// Longer than any shift.
pub const LOAN_HOURS: RangeInclusive<u32> = 1..=24;

endpoints! {
    /// The spare cards, and who has them.
    ListSpareCards {
        route: GET "/api/v1/spare-cards",
        query: PageQuery,
        response: Page<SpareCard>,
        access: NeedsEither(Verb::Passes, Verb::People, Scope::Any),
    }

    /// Sets a card aside for lending. Deleting its `badge` undoes that.
    AddSpareCard {
        route: POST "/api/v1/spare-cards",
        body: NewSpareCard,
        response: Data<BadgeChange>,
        errors: { 400: "Somebody has the card, or it was reported lost" },
        access: Needs(Verb::People, Scope::Mesh),
    }

    /// Lends a spare card. It opens the doors of the person in the buildings of the caller, and their own cards open nothing meanwhile.
    /// Four-eyes control can hold it back.
    LendSpareCard {
        route: POST "/api/v1/spare-cards/{id}/loan",
        path: { id: String },
        body: NewLoan,
        response: Data<BadgeChange>,
        errors: { 400: "The card is lent, or the person may not use a card", 404: "No such spare card or person" },
        access: NeedsEither(Verb::Passes, Verb::People, Scope::Any),
    }

    /// Ends a loan, so that the own cards of the person work again.
    TakeBackSpareCard {
        route: DELETE "/api/v1/spare-cards/{id}/loan",
        path: { id: String },
        response: Data<BadgeChange>,
        errors: { 404: "No such spare card" },
        access: NeedsEither(Verb::Passes, Verb::People, Scope::Any),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SpareCard {
    /// The id of its badge.
    pub id: String,
    pub number: String,
    /// Who has borrowed it, until it is taken back. Null also if the loan is for other buildings than those of the caller.
    pub holder: Option<Titled>,
    pub until: Option<Time>,
    /// The loan has not ended.
    pub is_lent: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewSpareCard {
    /// The number of the card, as lists of people have it.
    pub card: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewLoan {
    pub person: String,
    /// 1 to 24.
    pub hours: u32,
}
