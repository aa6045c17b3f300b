//! The rules with their doors and times, as they are or as they would be after a change, for four-eyes control. It borrows from the state.

use crate::core::schedules::Hours;
use crate::state::State;
use crate::state::access_rules::RuleIndex;
use crate::state::pending_change::Change;
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::resource::{AccessRule, Area, HolidayCalendar, Resource, ResourceKind, Schedule};
use spalla_shared::time_zone::WallTime;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

pub(crate) struct View<'a> {
    state: &'a State,
    pub rules: BTreeMap<&'a str, &'a AccessRule>,
    areas: BTreeMap<&'a str, &'a Area>,
    schedules: BTreeMap<&'a str, &'a Schedule>,
    calendars: BTreeMap<&'a str, &'a HolidayCalendar>,
    /// The names of the time zone and of the calendar.
    sites: BTreeMap<&'a str, (&'a str, Option<&'a str>)>,
    pub index: Cow<'a, RuleIndex>,
}

/// When a rule applies in one building.
pub(crate) struct Times<'a> {
    /// Without the past.
    validity: Range<WallTime>,
    /// `None`: at all times.
    hours: Option<Hours<'a>>,
    /// `None`: the time zone does not matter.
    zone: Option<&'a str>,
}

impl<'a> View<'a> {
    pub fn now(state: &'a State) -> Self {
        let declared = &state.access_rules;
        Self {
            state,
            rules: declared.rules.iter().map(|(name, rule)| (&**name, &**rule)).collect(),
            areas: state.areas.iter().map(|(name, area)| (&**name, area)).collect(),
            schedules: declared.schedules.iter().map(|(name, schedule)| (&**name, &**schedule)).collect(),
            calendars: declared.calendars.iter().map(|(name, calendar)| (&**name, &**calendar)).collect(),
            sites: state.sites.iter().map(|(name, site)| (&**name, (&*site.time_zone, site.calendar()))).collect(),
            index: Cow::Borrowed(&state.index.rules),
        }
    }

    pub fn after(state: &'a State, change: &'a Change) -> Self {
        let mut view = Self::now(state);
        let mut is_index_outdated = false;
        match change {
            Change::Resources(resources) => {
                resources.iter().for_each(|resource| view.declare(resource));
                is_index_outdated = resources.iter().any(|resource| matches!(resource, Resource::AccessRule(_) | Resource::Area(_)));
            }
            Change::Deletion(resource) if resource.kind == ResourceKind::AccessRule => {
                is_index_outdated = view.rules.remove(&*resource.name).is_some();
            }
            // Nothing else can be deleted while a rule depends on it.
            Change::Deletion(_) | Change::Flow { .. } | Change::Token(_) | Change::Members(_) | Change::Person(_) => {}
        }
        if is_index_outdated {
            view.index = Cow::Owned(RuleIndex::of(view.rules.values().copied(), view.areas.values().copied()));
        }
        view
    }

    fn declare(&mut self, resource: &'a Resource) {
        match resource {
            Resource::AccessRule(rule) => _ = self.rules.insert(&rule.name, rule),
            Resource::Area(area) => _ = self.areas.insert(&area.name, area),
            Resource::Schedule(schedule) => _ = self.schedules.insert(&schedule.name, schedule),
            Resource::HolidayCalendar(calendar) => _ = self.calendars.insert(&calendar.name, calendar),
            Resource::Site(site) => {
                let kept = self.sites.get(&*site.name).and_then(|(_, calendar)| *calendar);
                self.sites.insert(&site.name, (&site.time_zone, if site.holiday_calendar.is_some() { site.calendar() } else { kept }));
            }
            _ => {}
        }
    }

    pub fn doors(&self, rule: &'a AccessRule) -> BTreeSet<&'a DeviceId> {
        let areas = rule.areas.iter().filter_map(|area| self.areas.get(&**area).copied());
        rule.doors.iter().chain(areas.flat_map(|area| &area.doors)).collect()
    }

    /// Whether the rule, its doors and its times are the same in both views.
    pub fn has_same_rule(&self, other: &View, name: &str) -> bool {
        let Some(rule) = self.rules.get(name).filter(|rule| other.rules.get(name) == Some(*rule)) else { return false };
        let is_timed = rule.schedule.is_some() || rule.valid_from.is_some() || rule.valid_until.is_some();
        rule.areas.iter().all(|area| is_same(self.areas.get(&**area).copied(), other.areas.get(&**area).copied()))
            && rule.schedule.as_deref().is_none_or(|name| is_same(self.schedules.get(name).copied(), other.schedules.get(name).copied()))
            && (!is_timed || self.has_same_local_times(other))
    }

    fn has_same_local_times(&self, other: &View) -> bool {
        let has_same_calendar = |name: &str| is_same(self.calendars.get(name).copied(), other.calendars.get(name).copied());
        self.sites == other.sites && self.sites.values().filter_map(|(_, calendar)| *calendar).all(has_same_calendar)
    }

    /// When an unlock schedule is on in a building, and the name of its time zone.
    pub fn unlocked_hours(&self, schedule: &str, site: &SiteId) -> Option<(Hours<'a>, &'a str)> {
        let (zone, calendar) = self.local_time(site);
        Some((Hours { schedule: self.schedules.get(schedule).copied()?, calendar, keeps_weekday: false }, zone))
    }

    /// The name of the time zone of a building, and its holidays.
    fn local_time(&self, site: &SiteId) -> (&'a str, Option<&'a HolidayCalendar>) {
        let (zone, calendar) = self.sites.get(site.as_str()).copied().unwrap_or_default();
        (zone, calendar.and_then(|name| self.calendars.get(name).copied()))
    }

    /// `None`: the rule has ended.
    pub fn times(&self, rule: &AccessRule, site: &SiteId) -> Option<Times<'a>> {
        let (zone, calendar) = self.local_time(site);
        let schedule = rule.schedule.as_deref().and_then(|name| self.schedules.get(name).copied());
        let now = crate::core::local_time::of_site(self.state, site).rules.to_wall(self.state.time_of_day());
        let Range { start, end } = rule.validity();
        let is_local = schedule.is_some() || start > now || rule.valid_until.is_some();
        (now < end).then(|| Times {
            validity: start.max(now)..end,
            hours: schedule.map(|schedule| Hours { schedule, calendar, keeps_weekday: rule.deny }),
            zone: is_local.then_some(zone),
        })
    }
}

impl Times<'_> {
    /// Whether these times certainly include all of `other`.
    pub fn contain(&self, other: &Times) -> bool {
        self.validity.start <= other.validity.start
            && other.validity.end <= self.validity.end
            && (self.zone.is_none() || self.zone == other.zone)
            && self.hours.is_none_or(|own| other.hours.is_some_and(|hours| own.contain(&hours)))
    }
}

/// Most values are the very same, and need no comparison.
fn is_same<T: PartialEq>(one: Option<&T>, other: Option<&T>) -> bool {
    one.zip(other).is_some_and(|(one, other)| std::ptr::eq(one, other)) || one == other
}
