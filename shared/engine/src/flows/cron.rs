//! The next start of a `schedule.cron`, in the time zone of the flow.

use croner::Cron;
use spalla_shared::time::Timestamp;
use spalla_shared::time_zone::{TimeZoneRules, WallTime};

const HOURS_PER_DAY: usize = 24;

/// The next instant after `now` that matches a cron expression. `None` if the expression is invalid or never matches again.
///
/// When clocks change, each local time occurs once: a skipped time at the end of the gap, a repeated time the first time. Only a schedule
/// for every hour of the day also runs in the repeated hour, because it would pause for an hour otherwise.
pub fn next_of_cron(text: &str, rules: &TimeZoneRules, now: Timestamp) -> Option<Timestamp> {
    let cron = spalla_shared::cron::parse(text).ok()?;
    if cron.pattern.hours.values().len() == HOURS_PER_DAY {
        return next_in_any_hour(&cron, rules, now);
    }
    let next = rules.first_instant(search(&cron, rules.to_wall(now), false)?);
    if next > now {
        return Some(next);
    }
    // Clocks were set back, and show a time for the second time. Continue with the first one that they have not shown yet.
    let set_back = rules.last_transition(now)?;
    let first_new = WallTime(set_back.millis().saturating_add(rules.offset_at(Timestamp(set_back.millis().saturating_sub(1)))));
    Some(rules.first_instant(search(&cron, first_new, true)?)).filter(|next| *next > now)
}

/// Calculates with one offset from UTC at a time, from one transition to the next.
fn next_in_any_hour(cron: &Cron, rules: &TimeZoneRules, now: Timestamp) -> Option<Timestamp> {
    let (mut from, mut inclusive) = (now, false);
    loop {
        let next = Timestamp(search(cron, rules.to_wall(from), inclusive)?.0.saturating_sub(rules.offset_at(from)));
        match rules.next_transition(from) {
            Some(transition) if next >= transition => (from, inclusive) = (transition, true),
            _ => return Some(next),
        }
    }
}

/// The next matching local time. Calculates as if local time were UTC, which has no gaps.
fn search(cron: &Cron, from: WallTime, inclusive: bool) -> Option<WallTime> {
    let from = jiff::Timestamp::from_millisecond(from.0).ok()?.to_zoned_datetime(jiff::tz::TimeZone::UTC);
    let next = cron.find_next_occurrence(&from, inclusive).ok()?;
    Some(WallTime(next.timestamp().as_millisecond()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::time_zone::resolve;

    /// The starts after `from`, as UTC times without date and seconds.
    fn starts(cron: &str, zone: &str, from: &str, count: usize) -> String {
        let mut at = Timestamp::parse_rfc3339(from).unwrap();
        let rules = resolve(zone, at).unwrap();
        let mut all = Vec::new();
        for _ in 0..count {
            at = next_of_cron(cron, &rules, at).unwrap();
            all.push(at.to_rfc3339()[5..16].to_owned());
        }
        all.join(" ")
    }

    #[test]
    fn cron_returns_a_later_time_or_none() {
        let at = |text: &str| Timestamp::parse_rfc3339(text).unwrap();
        let next = |cron: &str, now: &str| next_of_cron(cron, &TimeZoneRules::default(), at(now));
        assert_eq!(next("0 7 * * 1", "2026-11-23T07:00:00Z"), Some(at("2026-11-30T07:00:00Z")));
        assert_eq!(next("*/5 * * * *", "2026-11-23T09:04:59.999Z"), Some(at("2026-11-23T09:05:00Z")));
        assert_eq!(next("nonsense", "2026-11-23T07:00:00Z"), None);
    }

    #[test]
    fn local_time_stays_the_same_in_summer_and_winter() {
        assert_eq!(starts("30 22 * * *", "Europe/Berlin", "2026-03-28T12:00:00Z", 2), "03-28T21:30 03-29T20:30");
        assert_eq!(starts("30 22 * * *", "Europe/Berlin", "2026-10-24T12:00:00Z", 2), "10-24T20:30 10-25T21:30");
        assert_eq!(starts("0 7 * * 1", "Asia/Tokyo", "2026-07-01T00:00:00Z", 2), "07-05T22:00 07-12T22:00");
    }

    #[test]
    fn time_that_clocks_skip_or_repeat_occurs_once() {
        assert_eq!(starts("30 2 * * *", "Europe/Berlin", "2026-03-28T12:00:00Z", 2), "03-29T01:00 03-30T00:30");
        assert_eq!(starts("30 2 * * *", "Europe/Berlin", "2026-10-24T12:00:00Z", 2), "10-25T00:30 10-26T01:30");
        assert_eq!(starts("0,30 2,3 * * *", "Europe/Berlin", "2026-10-25T00:10:00Z", 3), "10-25T00:30 10-25T02:00 10-25T02:30");
        // Declared within the repeated hour.
        assert_eq!(starts("30 2,3 * * *", "Europe/Berlin", "2026-10-25T01:10:00Z", 2), "10-25T02:30 10-26T01:30");
        // Lord Howe Island moves its clocks by half an hour: from 2:00 to 2:30, and back from 2:00 to 1:30.
        assert_eq!(starts("15 2 * * *", "Australia/Lord_Howe", "2026-10-03T00:00:00Z", 2), "10-03T15:30 10-04T15:15");
        assert_eq!(starts("45 1 * * *", "Australia/Lord_Howe", "2026-04-04T00:00:00Z", 2), "04-04T14:45 04-05T15:15");
    }

    #[test]
    fn schedule_for_every_hour_never_pauses() {
        assert_eq!(
            starts("*/30 * * * *", "Europe/Berlin", "2026-10-25T00:00:00Z", 5),
            "10-25T00:30 10-25T01:00 10-25T01:30 10-25T02:00 10-25T02:30"
        );
        assert_eq!(starts("*/30 * * * *", "Europe/Berlin", "2026-03-29T00:00:00Z", 4), "03-29T00:30 03-29T01:00 03-29T01:30 03-29T02:00");
    }
}
