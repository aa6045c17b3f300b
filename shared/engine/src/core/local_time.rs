//! Local time in the engine: which time zone applies to a flow or a site, and the variables `$local` and `$sites`.

use crate::state::State;
use spalla_shared::flow::plan::{Plan, Schedule};
use spalla_shared::id::{DeviceId, InstanceId, SiteId};
use spalla_shared::resource::Site;
use spalla_shared::time::Timestamp;
use spalla_shared::time_zone::TimeZoneRules;
use spalla_shared::value::Value;
use std::sync::Arc;

/// The time zone that applies, and why.
#[derive(Clone, Debug, PartialEq)]
pub struct AppliedTimeZone {
    /// IANA name.
    pub name: Arc<str>,
    pub rules: Arc<TimeZoneRules>,
    pub reason: Reason,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reason {
    /// The site has declared it.
    Site(Arc<str>),
    /// All declared sites have the same.
    AllSites,
    /// The sites have several, and nothing selects one.
    Ambiguous,
    /// No site is declared.
    NoSite,
}

impl AppliedTimeZone {
    fn utc(reason: Reason) -> Self {
        Self { name: "UTC".into(), rules: Arc::default(), reason }
    }

    fn of(site: &Site, reason: Reason) -> Self {
        Self { name: site.time_zone.clone(), rules: site.rules.clone(), reason }
    }
}

/// The time zone of a flow: that of the site in `spalla/time-zone`, of the site where it runs, or of its only site; else that of all sites.
pub fn of_flow(state: &State, plan: Option<&Plan>) -> AppliedTimeZone {
    of_flow_at(state, plan, None)
}

/// The time zone of an instance: as [`of_flow`], but a mesh flow with settings uses that of the building of the instance.
pub fn of_instance(state: &State, instance: &InstanceId) -> AppliedTimeZone {
    let instance = state.instances.get(instance);
    let plan = instance.and_then(|instance| state.plans.get(&instance.flow));
    of_flow_at(state, plan.map(AsRef::as_ref), instance.and_then(|instance| instance.site.as_ref()))
}

fn of_flow_at(state: &State, plan: Option<&Plan>, site: Option<&SiteId>) -> AppliedTimeZone {
    let named = plan.and_then(|plan| plan.time_zone.clone());
    let here = || site.cloned().or_else(|| state.group.default_site()).map(|site| Arc::from(site.as_str()));
    let only = || match plan.map(|plan| plan.sites.as_slice()) {
        Some([only]) => Some(only.clone()),
        _ => None,
    };
    of_site_or_common(state, named.or_else(here).or_else(only))
}

/// The time zone of a site; of all sites if this one is not declared.
pub fn of_site(state: &State, site: &SiteId) -> AppliedTimeZone {
    of_site_or_common(state, Some(site.as_str().into()))
}

/// The time zone of the site that has all of these doors. `None` if several sites have them.
pub fn of_doors(state: &State, doors: &[DeviceId]) -> Option<AppliedTimeZone> {
    let site = doors.first()?.site();
    doors.iter().all(|door| door.site() == site).then(|| of_site(state, &site))
}

fn of_site_or_common(state: &State, site: Option<Arc<str>>) -> AppliedTimeZone {
    if let Some(site) = site.and_then(|site| state.sites.get(&site)) {
        return AppliedTimeZone::of(site, Reason::Site(site.name.clone()));
    }
    let mut sites = state.sites.values();
    let Some(first) = sites.next() else { return AppliedTimeZone::utc(Reason::NoSite) };
    // Vienna and Berlin have different names for the same time.
    if sites.all(|site| site.time_zone == first.time_zone || site.rules == first.rules) {
        return AppliedTimeZone::of(first, Reason::AllSites);
    }
    AppliedTimeZone::utc(Reason::Ambiguous)
}

/// The time zone of a `cron` schedule, and why it applies. `None`: the flow has no such schedule.
pub fn describe_schedule(state: &State, plan: &Plan) -> Option<String> {
    let Some(Schedule::Cron(cron)) = &plan.schedule else { return None };
    let zone = of_flow(state, Some(plan));
    let reason = match &zone.reason {
        Reason::Site(site) => format!("the time zone of site `{site}`"),
        Reason::AllSites => "the time zone of all sites".into(),
        Reason::Ambiguous => {
            "the sites have different time zones; add `spalla/time-zone: SITE` to the metadata of the flow to select one".into()
        }
        Reason::NoSite => "no site declares another time zone; add one with `kind: site` and `time_zone`".into(),
    };
    Some(format!("{}: the schedule `{cron}` is in {} ({reason})", plan.key, zone.name))
}

/// The value of `$local`: the time of day of the log entry in the time zone of the flow. `site`: the building of the instance.
pub fn local(state: &State, plan: &Plan, site: Option<&SiteId>) -> Value {
    let zone = of_flow_at(state, Some(plan), site);
    clock_value(&zone.name, &zone.rules, state.civil_clock.time_of_day(state.clock))
}

/// The value of `$sites`: the local time and the title of each declared site, by name.
pub fn sites(state: &State) -> Value {
    let now = state.civil_clock.time_of_day(state.clock);
    Value::object(state.sites.iter().map(|(name, site)| {
        let title = if site.title.is_empty() { name } else { &site.title };
        let title = (state.rules().sites_have_titles()).then(|| ("title", Value::String(title.clone())));
        (name.clone(), Value::object(clock_fields(&site.time_zone, &site.rules, now).into_iter().chain(title)))
    }))
}

pub(crate) fn clock_value(name: &Arc<str>, rules: &TimeZoneRules, now: Timestamp) -> Value {
    Value::object(clock_fields(name, rules, now))
}

fn clock_fields(name: &Arc<str>, rules: &TimeZoneRules, now: Timestamp) -> [(&'static str, Value); 6] {
    let wall = rules.to_wall(now);
    let text = wall.to_iso8601();
    let (date, time) = text.split_once('T').unwrap_or((&text, ""));
    let minutes = wall.0.div_euclid(60_000);
    [
        ("date", Value::from(date)),
        ("time", Value::from(time)),
        ("hour", Value::Int(minutes.div_euclid(60).rem_euclid(24))),
        ("minute", Value::Int(minutes.rem_euclid(60))),
        ("weekday", Value::Int(wall.weekday())),
        ("zone", Value::String(name.clone())),
    ]
}
