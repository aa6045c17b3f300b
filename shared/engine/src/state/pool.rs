//! Pools of exclusive resources: parking spots, docks, rooms. Each unit has at most one lease.

use super::effect::Owner;
use serde::{Deserialize, Serialize};
use spalla_shared::id::InstanceId;
use spalla_shared::resource::{Pool, Unit};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PoolState {
    pub pool: Pool,
    /// By unit name.
    pub leases: BTreeMap<Arc<str>, Lease>,
    pub queue: VecDeque<Waiter>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Lease {
    pub id: Arc<str>,
    /// Chosen by the flow (a visit id). `resource.releaseAll` releases by it.
    pub holder: Arc<str>,
    pub owner: Owner,
    pub since: Timestamp,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Waiter {
    pub holder: Arc<str>,
    pub owner: Owner,
    pub prefer: Value,
    /// Number of units to lease together; at least 1.
    pub quantity: usize,
    pub since: Timestamp,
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
        Self { pool, leases: BTreeMap::new(), queue: VecDeque::new() }
    }

    /// Free units: best match of `prefer` first, otherwise in declared order.
    pub(crate) fn free_units(&self, prefer: &Value) -> Vec<Arc<str>> {
        let mut free: Vec<&Unit> = self.pool.units.iter().filter(|unit| !self.leases.contains_key(&unit.name)).collect();
        free.sort_by_key(|unit| std::cmp::Reverse(matching_attributes(unit, prefer)));
        free.into_iter().map(|unit| unit.name.clone()).collect()
    }
}

/// How many of the preferred attributes the unit has. A missing attribute counts as `false`.
fn matching_attributes(unit: &Unit, prefer: &Value) -> usize {
    let Some(preferred) = prefer.as_object() else { return 0 };
    preferred
        .iter()
        .filter(|(name, value)| match unit.attributes.get(name.as_str()) {
            Some(actual) => actual == *value,
            None => **value == Value::Bool(false),
        })
        .count()
}
