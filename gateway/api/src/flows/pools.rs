//! Pools: who holds or has booked their units, and whether a period is free. Flows book with `resource.allocate`.

use crate::Access::Needs;
use crate::{Page, PageQuery, Read, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::{InstanceId, SiteId};
use spalla_shared::verb::Verb;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// The pools of the caller's buildings, and those that all buildings share.
    ListPools {
        route: GET "/api/v1/pools",
        query: PageQuery,
        response: Page<PoolRow>,
        access: Needs(Verb::View, Scope::Any),
    }

    /// One day of a pool: a page of its units with their leases and bookings, its opening hours, and its queue.
    ///
    /// Leases that have ended are only in the audit trail.
    ShowPool {
        route: GET "/api/v1/pools/{name}",
        path: { name: String },
        query: PoolDayQuery,
        response: Read<PoolDay>,
        errors: { 404: "No such pool, or this gateway has no replica of the group of its building" },
        access: Needs(Verb::View, Scope::Any),
    }

    /// Whether a period can be booked now, and else the next one that can. It reserves nothing.
    CheckPoolPeriod {
        route: GET "/api/v1/pools/{name}/availability",
        path: { name: String },
        query: PeriodQuery,
        response: Read<PoolAvailability>,
        errors: { 404: "No such pool or unit, or this gateway has no replica of the group of its building" },
        access: Needs(Verb::View, Scope::Any),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PoolRow {
    pub name: String,
    /// The declared title, or the name in words.
    pub title: String,
    /// Null: all buildings share it.
    pub site: Option<SiteId>,
    /// The sum of the capacities of its units.
    pub places: usize,
    /// Null if this gateway has no replica of the group of its building.
    pub usage: Option<PoolUsage>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PoolUsage {
    /// The places that are held or booked now.
    pub in_use: usize,
    /// The bookings that have not begun.
    pub upcoming: usize,
    pub waiting: usize,
    /// The units at which a booking has begun and has no place.
    pub crowded: usize,
    /// The gateway has lost contact with the group that leases the units, so these numbers can be old.
    pub is_stale: bool,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
pub struct PoolDayQuery {
    /// Such as `2027-01-05`, in the time zone of the pool. Default: today.
    pub day: Option<String>,
    /// Number of units. Default 100, at most 1,000.
    pub limit: Option<usize>,
    /// `next` of the previous page.
    pub after: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PoolDay {
    #[serde(flatten)]
    pub pool: PoolRow,
    pub time_zone: String,
    pub day: String,
    /// From midnight to midnight.
    pub period: PoolPeriod,
    pub now: Time,
    /// The opening hours of this day. Null: the pool has no schedule.
    pub open: Option<Vec<PoolPeriod>>,
    /// In declared order. At the end are units that were removed and still have a holder; their capacity is 0.
    pub units: Vec<UnitDay>,
    /// Absent on the last page of units.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// The first 100 requests that wait, in the order of their arrival.
    pub queue: Vec<WaitingRequest>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct PoolPeriod {
    pub from: Time,
    /// Exclusive.
    pub until: Time,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct UnitDay {
    pub name: String,
    pub capacity: usize,
    /// Those that concern the day, by their beginning.
    pub leases: Vec<UnitLease>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct UnitLease {
    /// Null if it belongs to a building that the caller does not see.
    pub holder: Option<PlaceHolder>,
    pub state: LeaseState,
    pub from: Time,
    /// The end of the booking. Null: open-ended.
    pub until: Option<Time>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum LeaseState {
    /// The holder has not taken the booking.
    Booked,
    /// An open-ended lease, or a booking that was taken.
    InUse,
    /// The booking has ended, and the holder has not released it.
    Overstayed,
    /// The booking has begun, and its unit has more holders than places.
    Blocked,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PlaceHolder {
    /// The argument `holder` of the call.
    pub id: String,
    /// The business key of the instance, or the person or visitor that this names; else `id`.
    pub name: String,
    pub instance: Option<InstanceId>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct WaitingRequest {
    /// Null if it belongs to a building that the caller does not see.
    pub holder: Option<PlaceHolder>,
    pub since: Time,
    pub quantity: usize,
    /// It waits for this unit only.
    pub unit: Option<String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
pub struct PeriodQuery {
    /// RFC 3339, or a local time of the pool such as `2027-01-05T08:00`.
    pub from: String,
    /// The same; exclusive.
    pub until: String,
    /// Number of places. Default 1.
    pub quantity: Option<usize>,
    /// Only this unit.
    pub unit: Option<String>,
    /// Asks whether the booking of this holder can move there.
    pub holder: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PoolAvailability {
    pub is_free: bool,
    pub period: PoolPeriod,
    /// Why it is not free: `past`, `closed`, `full` or `in-use`.
    pub reason: Option<String>,
    /// The same in words, as a flow would get it.
    pub message: Option<String>,
    /// The earliest later period of the same length that is free. Null: this one is free, or none was found within a year.
    pub next_free: Option<PoolPeriod>,
}
