//! Pools: a unit that is leased stays in its pool.

use super::{AfterDeploy, Deployable, Kind, Mirror, Permission, Placement, Stage, check_declared, site};
use crate::core::context::ApplyContext;
use crate::core::permission::Place;
use crate::declare::flow_text::any_text;
use crate::flows::pool::{self, Calendar};
use crate::state::State;
use crate::state::index::OwnedItem;
use crate::state::pool::{Period, PoolState, Waiter};
use spalla_shared::flow::plan::Plan;
use spalla_shared::id::{Actor, SiteId};
use spalla_shared::problem::Problem;
use spalla_shared::resource::{Device, Pool, ResourceKey, ResourceKind, Schedule};
use spalla_shared::semantics::BASELINE;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;
use std::sync::Arc;

const UNITS_MAX: usize = 10_000;
/// Of all units of a pool together. Each request reads all leases.
const PLACES_MAX: usize = 10_000;

impl Deployable for Pool {
    fn stage(&self) -> Stage {
        Stage::Independent
    }

    fn permissions_to_declare(&self, _: &State) -> Vec<Permission> {
        vec![Permission::everywhere(Verb::Devices)]
    }

    fn check_alone(&self) -> Result<u32, String> {
        if self.name.is_empty() || self.units.len() > UNITS_MAX {
            return Err(format!("a pool needs a name and may have at most {UNITS_MAX} units"));
        }
        let names: BTreeSet<&str> = self.units.iter().map(|unit| &*unit.name).collect();
        if names.len() != self.units.len() || names.contains("") {
            return Err("every unit needs a name of its own".into());
        }
        if self.units.iter().any(|unit| unit.places() == 0) || self.places() > PLACES_MAX {
            return Err(format!("the `capacity` of a unit is at least 1, and all units together may have at most {PLACES_MAX} places"));
        }
        if self.schedule.is_some() && self.site.is_none() {
            return Err("opening hours need the time zone of a building; add `site`".into());
        }
        Ok(BASELINE)
    }

    fn check(&self, after: &AfterDeploy) -> Result<(), String> {
        self.schedule.iter().try_for_each(|name| check_declared::<Schedule>(after, "schedule", name))?;
        let Some(name) = &self.site else { return Ok(()) };
        // A gateway may not have started yet, and a scenario knows its buildings only by their devices.
        if after.state.has_site(name) || after.all::<Device>().any(|device| device.id.site() == *name) {
            return Ok(());
        }
        site::check_exists(after, "site", name.as_str())
    }

    fn conflict(&self, state: &State) -> Option<String> {
        // A site must accept what the mesh group has decided. A unit that is gone keeps its lease there, and gets no new one.
        if state.group.site().is_some() {
            return None;
        }
        let declared = state.pools.get(&self.name)?;
        if declared.pool.site != self.site {
            if let Some(site) = &declared.pool.site {
                return Some(format!("it belongs to `{site}`, which may have leased its units; keep `site: {site}`, or delete it first"));
            }
            if !declared.leases.is_empty() {
                return Some("some of its units are leased; give it a `site` when all are free".into());
            }
        }
        let kept: BTreeSet<&str> = self.units.iter().map(|unit| &*unit.name).collect();
        if let Some((unit, lease)) = declared.held().find(|(unit, _)| !kept.contains(unit)) {
            return Some(format!("unit `{unit}` is leased to `{}`; remove it after the lease has ended", lease.holder));
        }
        let now = state.time_of_day();
        let calendar = Calendar::of(declared, now);
        self.units.iter().find_map(|unit| {
            let before = calendar.unit(&unit.name).filter(|before| unit.places() < before.unit.places())?;
            let promised = before.peak(Period::ALWAYS.rest(now));
            let remedy = "lower its capacity after their leases have ended";
            (promised > unit.places()).then(|| format!("unit `{}` is promised to {promised} holders at once; {remedy}", unit.name))
        })
    }

    /// New units go to waiting requests. Requests for more units than the pool has left fail.
    fn declare(&self, context: &mut ApplyContext, _: &Actor) -> bool {
        match context.state.pools.get_mut(&self.name) {
            Some(declared) if declared.pool == *self => return false,
            Some(declared) => {
                declared.pool = self.clone();
                let fits = |waiter: &Waiter| pool::check_size(self, waiter.quantity, waiter.unit.as_deref()).is_ok();
                let (served, unserved) = declared.queue.drain(..).partition(fits);
                declared.queue = served;
                for waiter in Vec::from(unserved) {
                    let problem = Problem::standard("validation", 400, format!("pool `{}` now has fewer units than requested", self.name));
                    let place = OwnedItem::QueueEntry { pool: self.name.clone(), owner: waiter.owner.clone() };
                    context.state.index.remove(&waiter.owner, place);
                    pool::answer(context, waiter.owner, Err(problem));
                }
            }
            None => _ = context.state.pools.insert(self.name.clone(), PoolState::new(self.clone())),
        }
        pool::serve_queue(context, &self.name);
        true
    }

    fn audit_detail(&self) -> Value {
        Value::object([("units", Value::Int(self.units.len() as i64))])
    }

    fn named_sites(&self) -> Vec<Arc<str>> {
        self.site.iter().map(|site| site.as_str().into()).collect()
    }
}

impl Kind for Pool {
    const PLACEMENT: Placement<Self> = Placement::OwnSites(pools_of_site);
    const IS_IN_FLOW_TESTS: bool = true;

    fn all(state: &State) -> impl Iterator<Item = &Self> {
        state.pools.values().map(|declared| &declared.pool)
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self> {
        state.pools.get(name).map(|declared| &declared.pool)
    }

    fn permission_to_read(_: &str) -> Option<(Verb, Place)> {
        None
    }

    fn is_shown_to_reviewers(_: &str) -> bool {
        true
    }

    fn references_to(&self, target: &ResourceKey) -> Vec<String> {
        if target.kind == ResourceKind::Schedule && self.schedule.as_ref() == Some(&target.name) {
            return vec![format!("pool {} has it as its opening hours; change the pool first", self.name)];
        }
        let is_there = target.kind == ResourceKind::Site && self.site.as_ref().is_some_and(|site| *site.as_str() == *target.name);
        Vec::from_iter(is_there.then(|| format!("pool {} belongs to it; delete the pool first", self.name)))
    }

    fn is_named_by_flow(&self, document: &Value, _: Option<&Plan>) -> bool {
        any_text(document, &|key, text| key == "pool" && *text == *self.name)
    }

    fn running_users(state: &State, name: &Arc<str>) -> Vec<String> {
        let Some(pool) = state.pools.get(name) else { return Vec::new() };
        let leases = pool.held().map(|(unit, lease)| format!("unit {unit} is leased to {}; wait for the end of the lease", lease.holder));
        let waiting = (!pool.queue.is_empty()).then(|| format!("{} requests wait for a unit; cancel their instances", pool.queue.len()));
        leases.chain(waiting).collect()
    }

    fn site_with_users(state: &State, name: &str) -> Option<SiteId> {
        Self::find(state, name)?.site.clone()
    }

    fn remove(context: &mut ApplyContext, name: &Arc<str>, _: &Actor) -> bool {
        context.state.pools.remove(name).is_some()
    }
}

/// Its own, and those that it had: a pool that was deleted and declared again must not stay with two owners.
fn pools_of_site<'a>(mirror: &Mirror<'a>) -> Vec<&'a Pool> {
    let is_here = |pool: &&Pool| pool.site.as_ref() == Some(&mirror.id) || mirror.site.pools.contains_key(&pool.name);
    Pool::all(mirror.mesh).filter(is_here).collect()
}
