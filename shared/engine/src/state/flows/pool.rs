//! Pools of places that holders share in turn: parking spots, docks, rooms. A lease holds one place of a unit, and a booking is a lease
//! with a period.

use crate::state::effect::Owner;
use crate::state::shared_map::SharedMap;
use serde::{Deserialize, Serialize};
use spalla_shared::id::{InstanceId, WorkItemId};
use spalla_shared::resource::Pool;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PoolState {
    pub pool: Pool,
    /// By the name of the unit, or else by `UNIT#ID`: a unit can have several. [`Self::held`] gives each lease with its unit.
    pub leases: SharedMap<Arc<str>, Lease>,
    pub queue: VecDeque<Waiter>,
    /// The time of day at which the next booking begins or ends. A timer is due then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub review_at: Option<Timestamp>,
    /// The units at which a booking has begun and has no place, each with the work item that reports it.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub crowded: BTreeMap<Arc<str>, WorkItemId>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Lease {
    pub id: Arc<str>,
    /// Chosen by the flow (a visit id). `resource.releaseAll` releases by it.
    pub holder: Arc<str>,
    pub owner: Owner,
    pub since: Timestamp,
    /// `None`: open-ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub booking: Option<Booking>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Booking {
    pub period: Period,
    /// The holder has come, and keeps the place until it is released, also after the period.
    pub is_taken: bool,
    /// The request has named its unit, so no other one can stand in for it.
    pub is_fixed: bool,
}

/// In the time of day. `until` is exclusive, so one period can begin when another ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Period {
    pub from: Timestamp,
    pub until: Timestamp,
}

/// A call of `resource.allocate`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Waiter {
    pub holder: Arc<str>,
    pub owner: Owner,
    pub prefer: Value,
    /// Number of places to lease together; at least 1.
    pub quantity: usize,
    pub since: Timestamp,
    /// Only this unit will do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unit: Option<Arc<str>>,
    /// A request with a period is answered at once, and never joins the queue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub period: Option<Period>,
}

/// What a site group asks of the mesh group for a pool that belongs to no building.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum PoolRequest {
    Allocate { pool: Arc<str>, waiter: Waiter, is_queued: bool },
    Release { owner: Owner, pool: Arc<str>, holder: Arc<str>, unit: Option<Arc<str>>, lease: Option<Arc<str>> },
    ReleaseAll { holder: Arc<str> },
    Withdraw { owner: Owner },
    InstanceEnded { instance: InstanceId },
}

impl PoolState {
    pub fn new(pool: Pool) -> Self {
        Self { pool, leases: SharedMap::new(), queue: VecDeque::new(), review_at: None, crowded: BTreeMap::new() }
    }

    /// Each lease after the name of its unit.
    pub fn held(&self) -> impl Iterator<Item = (&str, &Lease)> {
        self.leases.iter().map(|(key, lease)| (lease.unit_in(key), lease))
    }

    /// Returns its key in [`Self::leases`].
    pub(crate) fn insert(&mut self, unit: &Arc<str>, lease: Lease) -> Arc<str> {
        let key = if self.leases.contains_key(unit) { format!("{unit}#{}", lease.id).into() } else { unit.clone() };
        self.leases.insert(key.clone(), lease);
        key
    }
}

impl Lease {
    /// The name of its unit. `key`: its key in [`PoolState::leases`].
    pub(crate) fn unit_in<'a>(&self, key: &'a str) -> &'a str {
        key.strip_suffix(&*self.id).and_then(|rest| rest.strip_suffix('#')).unwrap_or(key)
    }

    /// Whether the holder has the place until it is released.
    pub fn is_present(&self) -> bool {
        self.booking.is_none_or(|booking| booking.is_taken)
    }

    /// Whether the holder still has the place after the end of the booking.
    pub fn overstays(&self, now: Timestamp) -> bool {
        self.booking.is_some_and(|booking| booking.is_taken && booking.period.until <= now)
    }

    /// When no one else can be promised its place. It is not known when a holder who overstays will leave.
    pub fn span(&self, now: Timestamp) -> Period {
        match self.booking {
            Some(Booking { period, is_taken: false, .. }) => period,
            Some(Booking { period, .. }) if now < period.until => Period { until: period.until, ..Period::ALWAYS },
            _ => Period::ALWAYS,
        }
    }
}

impl Period {
    pub const ALWAYS: Self = Self { from: Timestamp(i64::MIN), until: Timestamp::MAX };

    /// Reads the stored form of a field of the type `period`. `None`: it is none, or it does not end after it begins.
    pub fn from_value(value: &Value) -> Option<Self> {
        let time = |key: &str| Timestamp::parse_rfc3339(value.get(key)?.as_str()?);
        let period = Self { from: time("from")?, until: time("until")? };
        (period.from < period.until).then_some(period)
    }

    pub fn to_value(self) -> Value {
        Value::object([("from", Value::from(self.from.to_rfc3339())), ("until", Value::from(self.until.to_rfc3339()))])
    }

    pub fn contains(self, at: Timestamp) -> bool {
        self.from <= at && at < self.until
    }

    pub fn overlaps(self, other: Self) -> bool {
        self.from < other.until && other.from < self.until
    }

    /// Without the part before `now`.
    #[must_use]
    pub fn rest(self, now: Timestamp) -> Self {
        Self { from: self.from.max(now), until: self.until }
    }
}
