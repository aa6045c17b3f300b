//! The public holidays of some countries, from which a person starts a calendar. `apply` sees only the calendar that was saved.

use crate::resource::{Holiday, HolidayRule};
use serde::Serialize;

const TABLE: &str = include_str!("public_holidays.txt");

#[derive(Clone, Copy, Debug, Serialize)]
pub struct Place {
    /// As `de-by`.
    pub code: &'static str,
    /// As `de`.
    pub country: &'static str,
    /// Empty for a whole country.
    pub region: &'static str,
}

pub fn places() -> impl Iterator<Item = Place> {
    lines().filter(|line| !line.contains('|')).map(|line| {
        let (code, region) = line.split_once(' ').unwrap_or((line, ""));
        Place { code, country: code.split_once('-').map_or(code, |(country, _)| country), region }
    })
}

impl Place {
    pub fn holidays(&self) -> Vec<Holiday> {
        let read = |line: &str| {
            let [places, day, observed, title] = line.split('|').map(str::trim).collect::<Vec<_>>()[..] else { return None };
            let rule = HolidayRule::try_from(day.to_owned()).ok();
            let date = if rule.is_some() { "" } else { day };
            let observed = serde_json::from_value(observed.into()).ok();
            let is_here = places.split(' ').any(|place| place == self.code || place == self.country);
            is_here.then(|| Holiday { date: date.into(), rule, observed, title: title.into(), ..Holiday::default() })
        };
        lines().filter_map(read).collect()
    }
}

fn lines() -> impl Iterator<Item = &'static str> {
    TABLE.lines().filter(|line| !line.is_empty() && !line.starts_with('#'))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resource::HolidayCalendar;
    use std::collections::BTreeSet;

    /// How many holidays python-holidays 0.112 has from 2030 to 2059, and the sum of their days since 1970.
    const EXPECTED: [(&str, usize, i64); 20] = [
        ("us", 370, 10127472),
        ("gb-eng", 264, 7223414),
        ("gb-sct", 312, 8543627),
        ("gb-nir", 342, 9359252),
        ("de-bw", 360, 9857845),
        ("de-by", 360, 9857845),
        ("de-be", 300, 8213139),
        ("de-bb", 360, 9860291),
        ("de-hb", 300, 8220249),
        ("de-hh", 300, 8220249),
        ("de-he", 300, 8215908),
        ("de-mv", 330, 9038566),
        ("de-ni", 300, 8220249),
        ("de-nw", 330, 9041365),
        ("de-rp", 330, 9041365),
        ("de-sl", 360, 9864482),
        ("de-sn", 330, 9046247),
        ("de-st", 330, 9036729),
        ("de-sh", 300, 8220249),
        ("de-th", 330, 9044446),
    ];

    #[test]
    fn thirty_years_have_the_same_holidays_as_in_another_implementation() {
        for place in places() {
            let calendar = HolidayCalendar { holidays: place.holidays(), ..HolidayCalendar::default() };
            assert!(calendar.holidays.len() >= 5 && calendar.holidays.iter().all(|holiday| holiday.fault().is_none()), "{place:?}");
            // India also has holidays that follow the moon.
            if place.country != "in" {
                let days: BTreeSet<i64> = calendar.days(21915..32872).map(|holiday| holiday.day).collect();
                let found = (place.code, days.len(), days.iter().sum());
                assert!(EXPECTED.contains(&found), "{found:?}");
            }
        }
    }
}
