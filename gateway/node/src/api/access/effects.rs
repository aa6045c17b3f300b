//! The effects of a change on who can enter, with titles and as sentences.

use super::titles;
use spalla_api::access::answers::{AccessEffect, AccessEffectKind, AccessPeriod, SomeDoors};
use spalla_api::access::rules::Titled;
use spalla_engine::State;
use spalla_engine::core::local_time;
use spalla_engine::evaluator::preview::{Doors, Effect, EffectKind, Preview};
use spalla_engine::state::pending_change::Change;
use spalla_shared::id::PersonId;
use spalla_shared::resource::{Person, Variant};
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::DAY_MS;
use spalla_shared::time_zone::TimeZoneRules;
use std::collections::BTreeMap;
use std::ops::Range;

/// Periods that an effect lists, and doors that its sentence names.
const LISTED_MAX: usize = 3;

/// The names of people as they are after a change.
pub(in crate::api) struct Names<'a> {
    mesh: &'a State,
    declared: BTreeMap<&'a PersonId, &'a str>,
}

impl<'a> Names<'a> {
    pub fn after(mesh: &'a State, change: &'a Change) -> Self {
        let resources = if let Change::Resources(resources) = change { resources.as_slice() } else { &[] };
        Self { mesh, declared: resources.iter().filter_map(Person::of).map(|person| (&person.id, &*person.name)).collect() }
    }

    pub fn of(&self, id: &PersonId) -> Titled {
        self.declared.get(id).map_or_else(|| titles::person(self.mesh, id), |name| titles::titled(id, Some(name)))
    }
}

pub(in crate::api) fn describe(preview: &Preview, names: &Names) -> Vec<AccessEffect> {
    preview.effects.iter().map(|effect| describe_one(effect, &preview.window, names)).collect()
}

pub(super) fn some_doors(mesh: &State, doors: &Doors) -> SomeDoors {
    SomeDoors { total: doors.total, doors: doors.named.iter().map(|door| titles::door(mesh, door)).collect() }
}

fn describe_one(effect: &Effect, window: &Range<Timestamp>, names: &Names) -> AccessEffect {
    let zone = local_time::of_site(names.mesh, &effect.site).rules;
    let limited = effect.when.iter().filter(|period| period != window);
    let mut described = AccessEffect {
        kind: match effect.kind {
            EffectKind::Closed => AccessEffectKind::Closed,
            EffectKind::Unlocked => AccessEffectKind::Unlocked,
            EffectKind::PinDropped => AccessEffectKind::PinDropped,
            EffectKind::TwoPeopleDropped => AccessEffectKind::TwoPeopleDropped,
            EffectKind::Lost => AccessEffectKind::Lost,
            EffectKind::Locked => AccessEffectKind::Locked,
            EffectKind::PinDemanded => AccessEffectKind::PinDemanded,
            EffectKind::TwoPeopleDemanded => AccessEffectKind::TwoPeopleDemanded,
            EffectKind::Gained => AccessEffectKind::Gained,
        },
        site: titles::site(names.mesh, &effect.site),
        doors: some_doors(names.mesh, &effect.doors),
        people: effect.people.iter().map(|id| names.of(id)).collect(),
        people_total: effect.people_total,
        periods: limited.take(LISTED_MAX).map(|period| local_period(&period, window, &zone)).collect(),
        further_periods: effect.when.iter().len().saturating_sub(LISTED_MAX),
        text: String::new(),
    };
    described.text = sentence(&described);
    described
}

fn local_period(period: &Range<Timestamp>, window: &Range<Timestamp>, zone: &TimeZoneRules) -> AccessPeriod {
    let (start, end) = (zone.to_wall(period.start), zone.to_wall(period.end));
    let text = |at: Timestamp| zone.to_wall(at).to_iso8601().chars().take("2027-01-18T07:00".len()).collect();
    AccessPeriod {
        from: (period.start != window.start).then(|| text(period.start)),
        until: (period.end != window.end).then(|| text(period.end)),
        is_whole_day: start.0.rem_euclid(DAY_MS) == 0 && end.0 - start.0 == DAY_MS,
    }
}

fn sentence(effect: &AccessEffect) -> String {
    let listed = |all: &[Titled], total: usize| {
        let named: Vec<&str> = all.iter().take(LISTED_MAX).map(|one| one.title.as_str()).collect();
        let rest = total.saturating_sub(named.len());
        if rest == 0 { named.join(", ") } else { format!("{} and {rest} more", named.join(", ")) }
    };
    let (doors, people) = (listed(&effect.doors.doors, effect.doors.total), listed(&effect.people, effect.people_total));
    let ending = if effect.people_total == 1 { "s" } else { "" };
    let what = match effect.kind {
        AccessEffectKind::Closed => format!("no one can enter at {doors}"),
        AccessEffectKind::Lost => format!("{people} lose{ending} access at {doors}"),
        AccessEffectKind::Gained => format!("{people} gain{ending} access at {doors}"),
        AccessEffectKind::Unlocked => format!("everybody can enter without a card at {doors}"),
        AccessEffectKind::Locked => format!("no longer unlocked by a schedule: {doors}"),
        AccessEffectKind::PinDropped => format!("a PIN is no longer needed at {doors}"),
        AccessEffectKind::PinDemanded => format!("a PIN is needed at {doors}"),
        AccessEffectKind::TwoPeopleDropped => format!("a second person is no longer needed at {doors}"),
        AccessEffectKind::TwoPeopleDemanded => format!("a second person is needed at {doors}"),
    };
    let periods: Vec<String> = effect.periods.iter().map(|period| format!(" {}", period_text(period).replace('T', " "))).collect();
    let further =
        if effect.further_periods == 0 { String::new() } else { format!(", and {} more times within a year", effect.further_periods) };
    format!("{what}{}{further}", periods.join(","))
}

fn period_text(period: &AccessPeriod) -> String {
    match (period.from.as_deref(), period.until.as_deref()) {
        (Some(from), _) if period.is_whole_day => format!("on {}", from.split('T').next().unwrap_or(from)),
        (Some(from), Some(until)) => match from.split_once('T').zip(until.split_once('T')) {
            Some(((day, start), (last_day, end))) if day == last_day => format!("on {day} from {start} until {end}"),
            _ => format!("from {from} until {until}"),
        },
        (Some(from), None) => format!("from {from} on"),
        (None, until) => format!("until {}", until.unwrap_or("further notice")),
    }
}
