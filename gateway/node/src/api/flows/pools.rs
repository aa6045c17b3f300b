//! Pools: the calendar of a day, and whether a period is free. The group that leases the units of a pool has its leases.
//!
//! A pool of another building does not exist for a caller. In a shared pool, the holders of other buildings have no name.

use crate::api::records::names;
use crate::api::{App, Routes, pagination};
use crate::auth::Principal;
use spalla_api::flows::pools::{
    CheckPoolPeriod, LeaseState, ListPools, PlaceHolder, PoolAvailability, PoolDay, PoolPeriod, PoolRow, PoolUsage, ShowPool, UnitDay,
    UnitLease, WaitingRequest,
};
use spalla_api::records::names::id_in;
use spalla_api::{ApiError, Page, Read};
use spalla_consensus::GroupRef;
use spalla_engine::State;
use spalla_engine::core::permission::Sites;
use spalla_engine::flows::pool::{self, Wanted};
use spalla_engine::state::effect::Owner;
use spalla_engine::state::pool::{Lease, Period, PoolState};
use spalla_shared::id::{GroupId, InstanceId};
use spalla_shared::resource::Pool;
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::DAY_MS;
use spalla_shared::time_zone::WallTime;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;

const UNITS_DEFAULT: usize = 100;
const QUEUE_SHOWN_MAX: usize = 100;

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(show).serve(check)
}

/// `viewed`: the buildings that the caller sees.
pub(in crate::api) fn is_seen(pool: &Pool, viewed: &Sites) -> bool {
    pool.site.is_none() || viewed.contains(pool.site.as_ref())
}

/// Whether the caller sees the building of a holder. `state`: of the group that leases the units.
pub(in crate::api) fn sees_holder(state: &State, pool: &Pool, (holder, owner): (&str, &Owner), viewed: &Sites) -> bool {
    let site = match owner {
        _ if pool.site.is_some() => pool.site.clone(),
        Owner::RemoteToken { group, .. } => group.site(),
        _ => {
            let of_visit = state.visit(&InstanceId::new(holder)).and_then(|visit| visit.site.clone());
            of_visit.or_else(|| state.building_of_instance(owner.instance()?))
        }
    };
    viewed.contains(site.as_ref())
}

async fn list(app: App, principal: Principal, ListPools { query }: ListPools) -> Result<Page<PoolRow>, ApiError> {
    let mesh = app.group.state().read();
    let viewed = principal.sites(&mesh, Verb::View);
    let rows = mesh.all_pools().map(|declared| &declared.pool).filter(|declared| is_seen(declared, &viewed)).map(|declared| {
        let usage = leasing_group(&app, declared).ok().and_then(|group| {
            let state = group.state().read();
            state.pool(&declared.name).map(|known| usage(&app, &group, known))
        });
        (declared.name.to_string(), row(declared, usage))
    });
    pagination::whole_by_default(&app, rows.collect(), query.limit, query.after.as_deref())
}

async fn show(app: App, principal: Principal, ShowPool { name, query }: ShowPool) -> Result<Read<PoolDay>, ApiError> {
    let (group, viewed) = find(&app, &principal, &name)?;
    let state = group.state().read();
    let known = state.pool(&name).ok_or_else(|| not_arrived(&name))?;
    let now = group.time_of_day().now;
    let zone = pool::time_zone(&state, &known.pool);
    let day = query.day.unwrap_or_else(|| zone.rules.to_wall(now).to_iso8601().chars().take(10).collect());
    let midnight = WallTime::parse(&format!("{day}T00:00"));
    let midnight = midnight.ok_or_else(|| ApiError::invalid(format!("`day` is `{day}`, which is no day; write it as 2027-01-05")))?;
    let period = Period { from: zone.rules.first_instant(midnight), until: zone.rules.first_instant(WallTime(midnight.0 + DAY_MS)) };

    let groups = app.local_groups();
    let holder = |id: &str, owner: &Owner| sees_holder(&state, &known.pool, (id, owner), &viewed).then(|| holder_of(&groups, id, owner));
    let mut by_unit: BTreeMap<&str, Vec<&Lease>> = BTreeMap::new();
    for (unit, lease) in known.held() {
        by_unit.entry(unit).or_default().push(lease);
    }
    let mut units: Vec<(&str, usize, Vec<&Lease>)> =
        known.pool.units.iter().map(|unit| (&*unit.name, unit.places(), by_unit.remove(&*unit.name).unwrap_or_default())).collect();
    units.extend(by_unit.into_iter().map(|(unit, leases)| (unit, 0, leases)));
    let limit = pagination::limit(query.limit.or(Some(UNITS_DEFAULT)));
    let (units, next) = pagination::cut(units.into_iter().enumerate().collect(), query.after.as_deref(), limit)?;
    let units = units.into_iter().map(|(unit, capacity, leases)| {
        let shown = leases.into_iter().filter_map(|lease| {
            let from = lease.booking.map_or_else(|| state.time_of_day_at(lease.since), |booking| booking.period.from);
            let is_of_day = Period { from, until: lease.span(now).until }.overlaps(period);
            is_of_day.then(|| UnitLease {
                holder: holder(&lease.holder, &lease.owner),
                state: lease_state(lease, known.crowded.contains_key(unit), now),
                from: from.into(),
                until: lease.booking.map(|booking| booking.period.until.into()),
            })
        });
        let mut leases: Vec<UnitLease> = shown.collect();
        leases.sort_by_key(|lease| lease.from);
        UnitDay { name: unit.to_owned(), capacity, leases }
    });
    let queue = known.queue.iter().take(QUEUE_SHOWN_MAX).map(|waiter| WaitingRequest {
        holder: holder(&waiter.holder, &waiter.owner),
        since: state.time_of_day_at(waiter.since).into(),
        quantity: waiter.quantity,
        unit: waiter.unit.as_deref().map(str::to_owned),
    });
    let mut data = PoolDay {
        pool: row(&known.pool, Some(usage(&app, &group, known))),
        time_zone: zone.name.to_string(),
        day,
        period: shown(period),
        now: now.into(),
        open: known.pool.schedule.is_some().then(|| opening_hours(&state, &known.pool, period)),
        units: units.collect(),
        next,
        queue: queue.collect(),
    };
    add_names(&app, &principal, &mut data);
    Ok(Read { data, freshness: app.site_freshness(&group) })
}

async fn check(
    app: App,
    principal: Principal,
    CheckPoolPeriod { name, query }: CheckPoolPeriod,
) -> Result<Read<PoolAvailability>, ApiError> {
    let (group, viewed) = find(&app, &principal, &name)?;
    let state = group.state().read();
    let known = state.pool(&name).ok_or_else(|| not_arrived(&name))?;
    let zone = pool::time_zone(&state, &known.pool);
    let instant = |key: &str, text: &str| {
        let read = WallTime::parse(text).map(|wall| zone.rules.first_instant(wall)).or_else(|| Timestamp::parse_rfc3339(text));
        read.ok_or_else(|| ApiError::invalid(format!("`{key}` is `{text}`, which is no time; write it as 2027-01-05T08:00:00Z")))
    };
    let period = Period { from: instant("from", &query.from)?, until: instant("until", &query.until)? };
    if period.until <= period.from {
        return Err(ApiError::invalid("the period does not end after it begins; correct `from` or `until`"));
    }
    if query.quantity == Some(0) {
        return Err(ApiError::invalid("`quantity` is 0; ask for at least one place"));
    }
    // The answer must not show where a holder of another building has booked.
    let holder = query.holder.as_deref().filter(|holder| {
        let mut own = known.leases.values().filter(|lease| *lease.holder == **holder);
        own.all(|lease| sees_holder(&state, &known.pool, (&*lease.holder, &lease.owner), &viewed))
    });
    let wanted = Wanted { period, quantity: query.quantity.unwrap_or(1), unit: query.unit.as_deref(), holder };
    let refusal = pool::check_period(&state, &name, &wanted, group.time_of_day().now).map_err(|problem| {
        let detail = problem.detail.as_deref().unwrap_or_default().to_owned();
        if problem.status == 404 { ApiError::not_found(detail) } else { ApiError::invalid(detail) }
    })?;
    let data = PoolAvailability {
        is_free: refusal.is_none(),
        period: shown(period),
        reason: refusal.map(|refusal| refusal.reason.as_str().to_owned()),
        message: refusal.map(|refusal| refusal.text(&state, &known.pool, &wanted)),
        next_free: refusal.and_then(|refusal| refusal.next_free).map(shown),
    };
    Ok(Read { data, freshness: app.site_freshness(&group) })
}

/// The group that leases the units of the pool, and the buildings that the caller sees.
fn find(app: &App, principal: &Principal, name: &str) -> Result<(GroupRef, Sites), ApiError> {
    let mesh = app.group.state().read();
    let viewed = principal.sites(&mesh, Verb::View);
    let declared = mesh.pool(name).map(|known| &known.pool).filter(|declared| is_seen(declared, &viewed));
    let declared = declared.ok_or_else(|| ApiError::not_found(format!("pool `{name}` does not exist; `/api/v1/pools` lists the pools")))?;
    Ok((leasing_group(app, declared)?, viewed))
}

fn leasing_group(app: &App, declared: &Pool) -> Result<GroupRef, ApiError> {
    declared.site.as_ref().map_or_else(|| Ok(app.group.clone()), |site| app.loaded_group(&GroupId::of_site(site)))
}

fn not_arrived(name: &str) -> ApiError {
    ApiError::not_found(format!("pool `{name}` has not reached its building yet; retry when the building is connected"))
}

fn row(declared: &Pool, usage: Option<PoolUsage>) -> PoolRow {
    PoolRow {
        name: declared.name.to_string(),
        title: declared.shown_title(),
        site: declared.site.clone(),
        places: declared.places(),
        usage,
    }
}

fn usage(app: &App, group: &GroupRef, known: &PoolState) -> PoolUsage {
    let now = group.time_of_day().now;
    let spans = || known.leases.values().map(|lease| lease.span(now));
    PoolUsage {
        in_use: spans().filter(|span| span.contains(now)).count().min(known.pool.places()),
        upcoming: spans().filter(|span| span.from > now).count(),
        waiting: known.queue.len(),
        crowded: known.crowded.len(),
        is_stale: app.site_freshness(group).stale,
    }
}

fn lease_state(lease: &Lease, is_crowded: bool, now: Timestamp) -> LeaseState {
    if lease.overstays(now) {
        LeaseState::Overstayed
    } else if lease.is_present() {
        LeaseState::InUse
    } else if is_crowded && lease.span(now).contains(now) {
        LeaseState::Blocked
    } else {
        LeaseState::Booked
    }
}

/// The instance of a shared pool can run in a group of which this gateway has no replica.
fn holder_of(groups: &[GroupRef], id: &str, owner: &Owner) -> PlaceHolder {
    let instance = if let Owner::RemoteToken { instance, .. } = owner { Some(instance) } else { owner.instance() };
    let key = instance.and_then(|instance| {
        groups.iter().find_map(|group| group.state().read().instance(instance).and_then(|running| running.business_key.clone()))
    });
    PlaceHolder { id: id.to_owned(), name: key.as_deref().unwrap_or(id).to_owned(), instance: instance.cloned() }
}

fn add_names(app: &App, principal: &Principal, day: &mut PoolDay) {
    let of_leases = day.units.iter_mut().flat_map(|unit| &mut unit.leases).map(|lease| &mut lease.holder);
    let holders: Vec<&mut PlaceHolder> = of_leases.chain(day.queue.iter_mut().map(|request| &mut request.holder)).flatten().collect();
    let found = names::by_id(app, principal, &holders.iter().map(|holder| id_in(&holder.name)).collect());
    for holder in holders {
        if let Some(name) = found.get(&id_in(&holder.name)) {
            holder.name.clone_from(name);
        }
    }
}

fn opening_hours(state: &State, declared: &Pool, day: Period) -> Vec<PoolPeriod> {
    let next = |before: &Period| (before.until < day.until).then(|| pool::opening(state, declared, before.until)).flatten();
    let all = std::iter::successors(pool::opening(state, declared, day.from), next).take_while(|open| open.from < day.until);
    all.map(|open| shown(Period { from: open.from, until: open.until.min(day.until) })).collect()
}

fn shown(period: Period) -> PoolPeriod {
    PoolPeriod { from: period.from.into(), until: period.until.into() }
}
