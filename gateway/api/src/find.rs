//! One search in the lists of people, badges, visits, entries and devices.

use crate::Access::Handler;
use crate::access::badges::BadgeRow;
use crate::access::visits::rows::VisitRow;
use crate::devices::list::DeviceRow;
use crate::people::list::PersonRow;
use crate::registers::entries::EntryRow;
use crate::{Read, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::SiteId;
use utoipa::{IntoParams, ToSchema};

/// Longest text, bytes.
pub const TEXT_LEN_MAX: usize = 200;

endpoints! {
    /// The best matches of a text in several lists. Each has the rows that its own endpoint returns to the caller for this `search`. A
    /// list that the caller may not read has no matches.
    Find {
        route: GET "/api/v1/find",
        query: FindQuery,
        response: Read<Matches>,
        errors: { 400: "The text is empty or too long" },
        access: Handler,
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
pub struct FindQuery {
    /// Part of a name, title, number plate or value, or the whole number of a badge. At most 200 bytes.
    pub text: String,
    /// Rows of each list. Default 5, at most 50.
    pub limit: Option<usize>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct Matches {
    /// Active people first.
    pub people: Vec<PersonRow>,
    /// The cards and number plates of people that have exactly this number.
    pub badges: Vec<MatchingBadge>,
    /// Of today and later days, and of visitors who are still there, in the order of their booked start.
    pub visits: Vec<VisitRow>,
    /// The open entries of all registers, the newest first.
    pub entries: Vec<MatchingEntry>,
    /// Doors first.
    pub devices: Vec<DeviceRow>,
    pub totals: MatchTotals,
    /// Buildings whose entries are missing, because this gateway has no replica of their groups.
    #[schema(value_type = Vec<String>)]
    pub without_sites: Vec<SiteId>,
}

/// The number of all matches in each list, also of those beyond `limit`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct MatchTotals {
    pub people: usize,
    pub visits: usize,
    pub entries: usize,
    pub devices: usize,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MatchingBadge {
    /// The id of the person who has it.
    pub holder: String,
    pub holder_name: String,
    pub badge: BadgeRow,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MatchingEntry {
    pub register_title: String,
    pub entry: EntryRow,
}
