//! The times of a calendar. A zone has an IANA name, a name of Windows, or any name and a definition in the calendar itself.

use super::component::{Component, Line};
use super::rule::Rule;
use jiff::ZonedDateTime;
use jiff::civil::{Date, DateTime};
use jiff::tz::TimeZone;
use std::collections::BTreeMap;

const WINDOWS_ZONES: &str = include_str!("windows_zones.txt");

pub struct Zones {
    defined: BTreeMap<String, TimeZone>,
    /// For whole days, and times without a zone.
    pub local: TimeZone,
}

impl Zones {
    pub fn new(components: &[Component], local: TimeZone) -> Self {
        let defined = components.iter().filter(|one| one.is("VTIMEZONE")).filter_map(|one| Some((one.get("TZID")?.text(), defined(one)?)));
        Self { defined: defined.collect(), local }
    }

    /// `text`: a value of `line`. `default`: its zone, if it has none.
    pub fn time(&self, line: &Line, text: &str, default: &TimeZone) -> Result<ZonedDateTime, String> {
        let zone = match line.parameter("TZID").filter(|_| !is_day(text)) {
            _ if text.trim().ends_with(['Z', 'z']) => TimeZone::UTC,
            Some(name) => {
                named(name).or_else(|| self.defined.get(name).cloned()).ok_or_else(|| format!("its time zone `{name:.60}` is not known"))?
            }
            None => default.clone(),
        };
        civil(text).and_then(|time| time.to_zoned_datetime(zone).ok()).ok_or_else(|| format!("its time `{text:.40}` is not valid"))
    }
}

pub fn is_day(text: &str) -> bool {
    text.trim().len() == 8
}

fn civil(text: &str) -> Option<DateTime> {
    if is_day(text) {
        return Date::strptime("%Y%m%d", text.trim()).ok().map(DateTime::from);
    }
    DateTime::strptime("%Y%m%dT%H%M%S", text.trim().trim_end_matches(['Z', 'z'])).ok()
}

fn named(name: &str) -> Option<TimeZone> {
    let of_windows = WINDOWS_ZONES.lines().filter_map(|line| line.split_once('=')).find(|(own, _)| own.eq_ignore_ascii_case(name));
    // Some programs write a path before the name, which has up to three parts itself.
    let endings = name.rmatch_indices('/').take(3).filter_map(|(at, _)| name.get(at + 1..));
    let mut names = of_windows.map(|(_, iana)| iana).into_iter().chain([name]).chain(endings);
    // The database of a machine can lack former names such as Asia/Calcutta.
    names.find_map(|name| TimeZone::get(name).or_else(|_| jiff::tz::TimeZoneDatabase::bundled().get(name)).ok())
}

/// The rules that are in force today, if they are one offset, or a summer and a winter that begin on a certain weekday of a month.
fn defined(zone: &Component) -> Option<TimeZone> {
    let start = |part: &Component| civil(part.get("DTSTART")?.value);
    let latest = |kind: &str| zone.parts.iter().filter(|part| part.is(kind)).max_by_key(|part| start(part));
    // POSIX counts hours towards the west.
    let offset = |part: &Component| {
        let (sign, digits) = part.get("TZOFFSETTO")?.value.trim().split_at_checked(1)?;
        Some(format!("{}{}:{}", if sign == "-" { "" } else { "-" }, digits.get(..2)?, digits.get(2..4)?))
    };
    let onset = |part: &Component| {
        let rule =
            Rule::read(part.get("RRULE")?.value, start(part)?).ok().filter(|rule| rule.until.is_none() && rule.month_days.is_empty())?;
        let (&[month], &[(which, weekday)]) = (&*rule.months, &*rule.weekdays) else { return None };
        Some(format!("M{month}.{}.{weekday}/{}", if which == -1 { 5 } else { which }, start(part)?.time()))
    };
    let winter = latest("STANDARD")?;
    let posix = match latest("DAYLIGHT").filter(|summer| offset(summer) != offset(winter)) {
        Some(summer) => format!("STD{}DST{},{},{}", offset(winter)?, offset(summer)?, onset(summer)?, onset(winter)?),
        None => format!("STD{}", offset(winter)?),
    };
    TimeZone::posix(&posix).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_zone_of_windows_is_known() {
        let names: Vec<&str> = WINDOWS_ZONES.lines().filter_map(|line| Some(line.split_once('=')?.0)).collect();
        assert!(names.len() > 100);
        names.iter().for_each(|name| assert!(named(name).is_some(), "{name}"));
    }
}
