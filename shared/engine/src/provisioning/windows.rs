//! When somebody may enter next at a set of doors. It asks the rules as a door does, at each instant at which their answer can change.

use super::passes::Pass;
use crate::core::local_time;
use crate::doors::restrictions;
use crate::doors::rules::{self, Decision, policies};
use crate::state::State;
use crate::state::visit::Visit;
use crate::visits::conditions;
use crate::visits::hours::Hours;
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::resource::policy::PolicyMode;
use spalla_shared::resource::{AccessRule, Person};
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::{DAY_MS, MINUTE_MS};
use spalla_shared::time_zone::{TimeZoneRules, WallTime};
use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

/// No record is valid for longer, so that access ends even if Spalla never returns.
pub(super) const HORIZON_MS: u64 = 60 * DAY_MS.unsigned_abs();
/// The search for the next window ends after more than a week. A later one is found as time passes.
const LEAD_MS: u64 = 8 * DAY_MS.unsigned_abs();
/// A window that is open already begins this much earlier, for a system whose clock is slow.
const BACKDATING_MS: i64 = 5 * MINUTE_MS;

/// All that decides about the entry of one holder, apart from badges.
pub(super) struct Entitlement<'a> {
    state: &'a State,
    person: &'a str,
    /// The declared people whose restrictions hold for a pass. Empty for a badge.
    bound_by: Vec<&'a Person>,
    rules: Vec<&'a AccessRule>,
    /// `false`: rules only deny, as for the pass of a flow.
    is_badge: bool,
    passes: &'a [Pass],
    /// A visit, its hours, and how much earlier its pass opens.
    visit: Option<(&'a Visit, Hours, u64)>,
    zone: Arc<TimeZoneRules>,
}

/// The instants at which a decision can change.
#[derive(Default)]
struct Boundaries {
    /// Milliseconds after midnight.
    daily: BTreeSet<i64>,
    once: Vec<WallTime>,
}

impl Boundaries {
    fn add_schedule(&mut self, state: &State, name: Option<&str>) {
        let schedule = name.and_then(|name| state.access_rules.schedules.get(name));
        let times = schedule.into_iter().flat_map(|schedule| &schedule.hours).flat_map(|period| [period.from, period.until]);
        self.daily.extend(times.map(|time| i64::from(time.0) * MINUTE_MS));
    }
}

impl<'a> Entitlement<'a> {
    pub fn new(state: &'a State, site: &SiteId, person: &'a str, is_badge: bool, passes: &'a [Pass]) -> Self {
        let visit = passes.first().filter(|_| !is_badge).and_then(|pass| {
            let (_, visit) = state.visit_of_pass(&pass.credential.id)?;
            Some((visit, Hours::of(state, visit), visit.journey.as_ref()?.pass.as_ref()?.early_ms))
        });
        let bound_by = if is_badge { Vec::new() } else { state.people_behind(person) };
        let of_visit = visit.iter().flat_map(|(visit, ..)| state.people_with_address_of(visit));
        let own = if is_badge { state.people.get(person) } else { None };
        let people = own.into_iter().chain(bound_by.iter().copied()).chain(of_visit);
        let rules = people.flat_map(|person| rules::rules_of(state, person)).collect();
        Self { state, person, bound_by, rules, is_badge, passes, visit, zone: local_time::of_site(state, site).rules }
    }

    /// The current or next time in which all of the doors admit, shortened to whole steps of local time.
    pub fn window(&self, doors: &BTreeSet<DeviceId>, now: Timestamp, step_ms: i64) -> Option<Range<Timestamp>> {
        if !doors.iter().all(|door| self.names(door)) {
            return None;
        }
        let (boundaries, horizon) = (self.boundaries(doors), now.plus(HORIZON_MS));
        let (mut at, mut from) = (now, None);
        loop {
            if at < horizon && doors.iter().all(|door| self.admits(door, at)) {
                let start = || if at == now { self.floor(Timestamp(now.0 - BACKDATING_MS), step_ms) } else { self.ceiling(at, step_ms) };
                from.get_or_insert_with(start);
            } else if let Some(from) = from.take().filter(|from| now.max(*from) < self.floor(at, step_ms)) {
                return Some(from..self.floor(at, step_ms));
            } else if at.since(now) >= LEAD_MS {
                return None;
            }
            at = self.next_boundary(&boundaries, at).min(horizon);
        }
    }

    pub fn floor(&self, at: Timestamp, step_ms: i64) -> Timestamp {
        let wall = self.zone.to_wall(at).0;
        self.zone.instant_before(WallTime(wall - wall.rem_euclid(step_ms)), at)
    }

    fn ceiling(&self, at: Timestamp, step_ms: i64) -> Timestamp {
        let wall = self.zone.to_wall(at).0;
        let rest = (-wall).rem_euclid(step_ms);
        Some(self.zone.first_instant(WallTime(wall + rest))).filter(|first| at <= *first).unwrap_or(Timestamp(at.0 + rest))
    }

    /// Whether the door could admit at any time.
    fn names(&self, door: &DeviceId) -> bool {
        self.grants().any(|(granted, _)| granted == door)
            || self.is_badge && self.rules.iter().any(|rule| !rule.deny && rules::covers(self.state, rule, door))
    }

    fn admits(&self, door: &DeviceId, at: Timestamp) -> bool {
        if restrictions::find(self.state, &self.bound_by, door, at).is_some() {
            return false;
        }
        match rules::decide(self.state, self.person, door, at) {
            Decision::Denied { .. } => false,
            Decision::Allowed { .. } if self.is_badge => true,
            _ => {
                self.grants().any(|(granted, times)| granted == door && times.contains(&at))
                    && self.visit.as_ref().is_none_or(|(visit, hours, early_ms)| {
                        hours.includes(at, *early_ms) && conditions::denial(self.state, visit, door, at).is_none()
                    })
            }
        }
    }

    fn grants(&self) -> impl Iterator<Item = &(DeviceId, Range<Timestamp>)> {
        self.passes.iter().flat_map(|pass| &pass.grants)
    }

    fn boundaries(&self, doors: &BTreeSet<DeviceId>) -> Boundaries {
        let (state, mut found) = (self.state, Boundaries::default());
        for rule in self.rules.iter().filter(|rule| doors.iter().any(|door| rules::covers(state, rule, door))) {
            let validity = rule.validity();
            found.once.extend([validity.start, validity.end]);
            found.add_schedule(state, rule.schedule.as_deref());
        }
        if let Some(kind) = self.visit.as_ref().and_then(|(visit, ..)| state.kind_of_visit(visit)) {
            found.add_schedule(state, kind.schedule.as_deref());
            // Papers end at midnight.
            found.daily.insert(0);
        }
        for policy in doors.iter().flat_map(|door| policies::at_door(state, PolicyMode::Enforce, door)) {
            found.daily.extend(policy.require.quiet_hours.iter().flat_map(|quiet| quiet.ends()).map(|minute| minute * MINUTE_MS));
            let last_days = policy.require.certificates.iter().filter_map(|name| state.people.get(self.person)?.certificates.get(name));
            found.once.extend(last_days.filter_map(|day| WallTime::parse(&format!("{day}T00:00"))).map(|day| WallTime(day.0 + DAY_MS)));
        }
        found
    }

    fn next_boundary(&self, boundaries: &Boundaries, at: Timestamp) -> Timestamp {
        let wall = self.zone.to_wall(at).0;
        let daily = boundaries.daily.iter().map(|time| (time - wall - 1).rem_euclid(DAY_MS) + 1);
        let once = boundaries.once.iter().map(|time| time.0.saturating_sub(wall));
        let local = daily.chain(once).map(|ahead| Timestamp(at.0.saturating_add(ahead))).chain(self.zone.next_transition(at));
        let of_visit = self.visit.as_ref().and_then(|(_, hours, early_ms)| {
            hours.period(at).map(|(start, end)| [Timestamp(start.0.saturating_sub_unsigned(*early_ms)), end])
        });
        let of_grants = self.grants().flat_map(|(_, times)| [times.start, times.end]);
        local.chain(of_grants).chain(of_visit.into_iter().flatten()).filter(|next| at < *next).min().unwrap_or(Timestamp::MAX)
    }
}
