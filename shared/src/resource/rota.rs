//! A rota: which holders of a role are on duty when, by the clock on the wall of a building.

use super::Declaration;
use super::holiday_calendar::HolidayCalendar;
use super::schedule::{Day, MINUTES_PER_DAY, TimeOfDay};
use crate::flow::Diagnostic;
use crate::id::PersonId;
use crate::time::signed::{DAY_MS, MINUTE_MS};
use crate::time_zone::WallTime;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rota {
    /// The role, or the role in one building: `facility@plant`.
    pub name: Arc<str>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub shifts: Vec<Shift>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exceptions: Vec<RotaException>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Shift {
    /// The days on which it begins.
    pub days: BTreeSet<Day>,
    pub from: TimeOfDay,
    /// Exclusive. Not later than `from`: the shift ends on the next day.
    pub until: TimeOfDay,
    pub people: Vec<PersonId>,
    /// The people take turns. Without it, all of them are on duty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rotate: Option<Rotation>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rotation {
    /// The day on which a turn of the first person begins, as `2027-01-04`.
    pub since: Arc<str>,
    pub every_days: u32,
}

/// Holidays, illness and exchanged shifts. A later one in the list overrides an earlier one.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RotaException {
    /// Local time, as `2027-01-10T19:00`.
    pub from: Arc<str>,
    /// Exclusive.
    pub until: Arc<str>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub absent: Option<PersonId>,
    /// With `absent`: takes the shifts of that person. Alone: is on duty for the whole time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cover: Option<PersonId>,
}

impl Declaration for Rota {
    fn schema() -> String {
        include_str!("rota.json").into()
    }

    fn resource_name(&self) -> Cow<'_, str> {
        Cow::Borrowed(&self.name)
    }

    fn check_rules(&self) -> Vec<Diagnostic> {
        let locate = |list: &str, index: usize, (key, problem, fix): Mistake| {
            Diagnostic::error("bad-value", format!("/{list}/{index}/{key}"), problem).suggest(fix)
        };
        let shifts = self.shifts.iter().enumerate().filter_map(|(index, shift)| Some(locate("shifts", index, shift.mistake()?)));
        let exceptions = self.exceptions.iter().enumerate().filter_map(|(index, one)| Some(locate("exceptions", index, one.mistake()?)));
        shifts.chain(exceptions).collect()
    }
}

impl Rota {
    /// The people whom it names for this time. `calendar`: that of the building. A holiday counts as its day of the week, unless a shift
    /// is for holidays.
    pub fn people_at(&self, wall: WallTime, calendar: Option<&HolidayCalendar>) -> BTreeSet<&PersonId> {
        let has_holiday_shift = self.shifts.iter().any(|shift| shift.days.contains(&Day::Holiday));
        let calendar = if has_holiday_shift { calendar } else { None };
        let today = wall.0.div_euclid(DAY_MS);
        let minute = wall.0.rem_euclid(DAY_MS) / MINUTE_MS;
        let mut people = BTreeSet::new();
        for (day, minute) in [(today, minute), (today - 1, minute + MINUTES_PER_DAY)] {
            let kind = kind_of_day(day, minute, calendar);
            let running = self.shifts.iter().filter(|shift| shift.days.contains(&kind) && shift.minutes().contains(&minute));
            people.extend(running.flat_map(|shift| shift.people_on(day)));
        }
        for exception in self.exceptions.iter().filter(|exception| exception.includes(wall)) {
            if exception.absent.as_ref().is_none_or(|absent| people.remove(absent)) {
                people.extend(&exception.cover);
            }
        }
        people
    }

    /// Everybody whom it names at any time.
    pub fn all_people(&self) -> BTreeSet<&PersonId> {
        let in_exceptions = self.exceptions.iter().flat_map(|exception| exception.absent.iter().chain(&exception.cover));
        self.shifts.iter().flat_map(|shift| &shift.people).chain(in_exceptions).collect()
    }

    /// The rota without the person. Their turns go to the others of the shift.
    pub fn without(&self, person: &PersonId) -> Self {
        let mut rota = self.clone();
        for shift in &mut rota.shifts {
            shift.people.retain(|other| other != person);
        }
        rota.shifts.retain(|shift| !shift.people.is_empty());
        rota.exceptions.retain(|exception| exception.absent.as_ref() != Some(person));
        for exception in &mut rota.exceptions {
            exception.cover.take_if(|cover| *cover == *person);
        }
        rota.exceptions.retain(|exception| exception.absent.is_some() || exception.cover.is_some());
        rota
    }
}

/// The key, what is wrong with it, and what to do.
type Mistake = (&'static str, &'static str, &'static str);

impl Shift {
    /// In minutes since the midnight at which its first day begins.
    fn minutes(&self) -> std::ops::Range<i64> {
        let from = i64::from(self.from.0);
        let until = i64::from(self.until.0);
        from..if until <= from { until + MINUTES_PER_DAY } else { until }
    }

    /// `day`: on which the shift begins, in days since 1970.
    fn people_on(&self, day: i64) -> &[PersonId] {
        let Some(rotation) = &self.rotate else { return &self.people };
        let turn = rotation.first_day().and_then(|first| (day - first).checked_div_euclid(rotation.every_days.into()));
        let index = turn.and_then(|turn| turn.checked_rem_euclid(self.people.len() as i64));
        index.map_or(&self.people[..], |index| std::slice::from_ref(&self.people[index as usize]))
    }

    fn mistake(&self) -> Option<Mistake> {
        match &self.rotate {
            _ if self.days.is_empty() => {
                Some(("days", "the shift has no days", "choose from mon, tue, wed, thu, fri, sat, sun and holiday"))
            }
            _ if self.people.is_empty() => Some(("people", "the shift has no people", "name a person, or remove the shift")),
            Some(rotation) if rotation.first_day().is_none() => Some(("rotate/since", "there is no such day", "write '2027-01-04'")),
            Some(rotation) if rotation.every_days == 0 => Some(("rotate/every_days", "a turn has no days", "write 7 for weekly turns")),
            _ => None,
        }
    }
}

impl Rotation {
    fn first_day(&self) -> Option<i64> {
        WallTime::parse(&format!("{}T00:00", self.since)).map(|midnight| midnight.0.div_euclid(DAY_MS))
    }
}

impl RotaException {
    fn includes(&self, wall: WallTime) -> bool {
        let period = WallTime::parse(&self.from).zip(WallTime::parse(&self.until));
        period.is_some_and(|(from, until)| (from.0..until.0).contains(&wall.0))
    }

    fn mistake(&self) -> Option<Mistake> {
        const FORMAT: &str = "write the local time as '2027-01-10T19:00'";
        match (WallTime::parse(&self.from), WallTime::parse(&self.until)) {
            (None, _) => Some(("from", "there is no such time", FORMAT)),
            (_, None) => Some(("until", "there is no such time", FORMAT)),
            (Some(from), Some(until)) if until.0 <= from.0 => Some(("until", "the exception ends before it begins", "correct the times")),
            _ if self.absent == self.cover => Some(("from", "the exception changes nothing", "name who is `absent`, or another `cover`")),
            _ => None,
        }
    }
}

fn kind_of_day(day: i64, minute: i64, calendar: Option<&HolidayCalendar>) -> Day {
    let midnight = WallTime(day.saturating_mul(DAY_MS));
    if calendar.is_some_and(|calendar| calendar.includes(day, minute)) {
        return Day::Holiday;
    }
    Day::WEEK[(midnight.weekday() - 1) as usize]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resource::{self, Holiday, Resource};

    // 4 January 2027 is a Monday.
    const WARD: &str = "
kind: rota
name: ward
shifts:
  - { days: [ mon, tue, wed, thu, fri ], from: '07:00', until: '19:00', people: [ anna, ben ] }
  - { days: [ mon, tue, wed, thu, fri, sun ], from: '19:00', until: '07:00', people: [ cem, dora ], rotate: { since: '2027-01-04', every_days: 7 } }
  - { days: [ holiday ], from: '07:00', until: '07:00', people: [ emil ] }
exceptions:
  - { from: '2027-01-06T00:00', until: '2027-01-08T00:00', absent: anna, cover: finn }
  - { from: '2027-01-09T10:00', until: '2027-01-09T12:00', cover: ben }
";

    fn ward() -> Rota {
        let Resource::Rota(rota) = resource::read(WARD).unwrap().remove(0) else { panic!("not a rota") };
        rota
    }

    fn on_duty(rota: &Rota, time: &str) -> String {
        let calendar = HolidayCalendar { holidays: vec![Holiday { date: "01-18".into(), ..Holiday::default() }], ..Default::default() };
        rota.people_at(WallTime::parse(time).unwrap(), Some(&calendar)).iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn shifts_cross_midnight_rotate_and_have_exceptions() {
        for (time, expected, why) in [
            ("2027-01-04T07:00", "anna ben", "a shift includes its beginning"),
            ("2027-01-04T19:00", "cem", "and not its end"),
            ("2027-01-11T06:59", "cem", "a night belongs to the turn in which it begins"),
            ("2027-01-11T19:00", "dora", "the second week"),
            ("2027-01-19T19:00", "cem", "the third week"),
            ("2027-01-03T23:00", "dora", "turns also count backwards"),
            ("2027-01-06T08:00", "ben finn", "the cover takes the shift"),
            ("2027-01-06T20:00", "cem", "and no other one"),
            ("2027-01-09T09:00", "", "Saturday"),
            ("2027-01-09T11:00", "ben", "an extra shift"),
            ("2027-01-18T06:00", "dora", "the night before a holiday ends as usual"),
            ("2027-01-19T06:00", "emil", "a shift of 24 hours"),
        ] {
            assert_eq!(on_duty(&ward(), time), expected, "{why}");
        }
    }

    #[test]
    fn a_holiday_without_a_shift_of_its_own_is_an_ordinary_day() {
        assert_eq!(on_duty(&ward().without(&"emil".into()), "2027-01-18T08:00"), "anna ben");
    }

    #[test]
    fn a_rota_stays_valid_without_any_of_its_people() {
        let rota = ward();
        for person in rota.all_people() {
            let rest = rota.without(person);
            assert!(rest.check_rules().is_empty() && !rest.all_people().contains(person), "{person}");
        }
    }

    #[test]
    fn lists_are_limited() {
        let list = |entry: &str, count: usize| format!("[ {} ]", vec![entry; count].join(", "));
        let shift = |people: usize| format!("{{ days: [ mon ], from: '07:00', until: '08:00', people: {} }}", list("anna", people));
        let exception = "{ from: '2027-01-06T00:00', until: '2027-01-07T00:00', cover: anna }";
        for (shifts, people, exceptions, is_valid) in [(64, 64, 200, true), (65, 1, 0, false), (1, 65, 0, false), (1, 1, 201, false)] {
            let text =
                format!("{{ kind: rota, name: x, shifts: {}, exceptions: {} }}", list(&shift(people), shifts), list(exception, exceptions));
            assert_eq!(resource::read(&text).is_ok(), is_valid, "{shifts} {people} {exceptions}");
        }
    }

    #[test]
    fn mistakes_are_refused() {
        for (right, wrong) in
            [("2027-01-04", "2027-02-30"), ("01-08T00:00", "01-05T00:00"), ("cover: finn", "cover: anna"), ("[ emil ]", "[]")]
        {
            assert!(resource::read(&WARD.replace(right, wrong)).is_err(), "{wrong}");
        }
    }
}
