//! The events of a calendar as holidays. A yearly series without an end becomes one holiday that returns; any other, one for each date.

use super::component::{self, Component};
use super::series::{self, Occurrence};
use super::zones::Zones;
use crate::resource::{Holiday, HolidayRule, TimeOfDay};
use jiff::civil::{Date, DateTime, Time};
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp, ZonedDateTime};
use std::cell::Cell;
use std::collections::BTreeMap;

/// Events of one file.
const EVENTS_MAX: usize = 2_000;
/// Years of a series that are compared with a rule: enough to tell the fourth Thursday from the last.
const YEARS_COMPARED: i16 = 12;
/// Years for which the dates of other series are listed.
const YEARS_LISTED: i16 = 5;
/// As in the schema of a holiday calendar.
const TITLE_LEN_MAX: usize = 100;
/// How Google's calendars of holidays begin the description of a day on which people work, such as Valentine's Day.
const OBSERVANCE: &str = "Observance";

#[derive(Debug, Default)]
pub struct CalendarHolidays {
    pub holidays: Vec<Holiday>,
    /// The title of an event, and why it is no holiday. Past and cancelled events are not among them.
    pub left_out: Vec<(String, String)>,
}

/// `None`: the text is not a calendar. `today` has the zone for times in UTC.
pub fn read_holidays(text: &str, today: &ZonedDateTime) -> Option<Result<CalendarHolidays, String>> {
    super::is_calendar(text).then(|| read(text, today))
}

fn read(text: &str, today: &ZonedDateTime) -> Result<CalendarHolidays, String> {
    if !super::is_complete(text) {
        return Err("the calendar is cut off; download or export it again".into());
    }
    let text = super::unfolded(text);
    let components = component::components(&text);
    let zones = Zones::new(&components, today.time_zone().clone());
    let events: Vec<&Component> = components.iter().filter(|one| one.is("VEVENT")).collect();
    if events.len() > EVENTS_MAX {
        return Err(format!("the calendar has more than {EVENTS_MAX} events; export one that has only holidays"));
    }
    let mut by_uid = BTreeMap::<&str, Vec<&Component>>::new();
    for event in &events {
        by_uid.entry(uid(event)).or_default().push(event);
    }
    let (mut found, budget) = (CalendarHolidays::default(), Cell::new(super::COUNTED_DAYS_MAX));
    for event in events {
        let text_of = |name| event.get(name).map(|line| line.text()).unwrap_or_default();
        if text_of("STATUS").trim().eq_ignore_ascii_case("CANCELLED") {
            continue;
        }
        let title: String = text_of("SUMMARY").split_whitespace().collect::<Vec<_>>().join(" ").chars().take(TITLE_LEN_MAX).collect();
        let group = by_uid.get(uid(event)).map_or(&[][..], Vec::as_slice);
        match holidays_of(event, group, &zones, today, &budget) {
            Ok(holidays) if holidays.is_empty() => {}
            Ok(_) if text_of("DESCRIPTION").starts_with(OBSERVANCE) => found.left_out.push((title, "it is only an observance".into())),
            Ok(holidays) => found.holidays.extend(holidays.into_iter().map(|holiday| Holiday { title: title.as_str().into(), ..holiday })),
            Err(problem) => found.left_out.push((title, problem)),
        }
    }
    Ok(found)
}

fn uid<'l>(event: &Component<'l>) -> &'l str {
    event.get("UID").map_or("", |line| line.value)
}

/// `group`: the events with its UID.
fn holidays_of<'c>(
    event: &'c Component<'c>,
    group: &[&Component],
    zones: &Zones,
    today: &ZonedDateTime,
    budget: &Cell<u32>,
) -> Result<Vec<Holiday>, String> {
    let first = Occurrence::read(event, zones)?;
    let mut dates = vec![first.clone()];
    if series::is_series(event) {
        let new_year = |years: i16| -> Result<Timestamp, String> {
            let midnight = Date::new(today.year() + years, 1, 1).and_then(|day| day.to_zoned_datetime(today.time_zone().clone()));
            midnight.map(|midnight| midnight.timestamp()).map_err(|_| "the clock of the gateway is wrong".to_owned())
        };
        let expand = |years| series::expand(&first, group, zones, &(new_year(0)?..new_year(years)?), budget);
        let rule = event.get("RRULE").map(|line| line.value.to_ascii_uppercase()).unwrap_or_default();
        let is_endless = rule.contains("FREQ=YEARLY") && !rule.contains("UNTIL=") && !rule.contains("COUNT=");
        if is_endless && let Some(holiday) = as_yearly(&expand(YEARS_COMPARED)?, today) {
            return Ok(vec![holiday]);
        }
        dates = expand(YEARS_LISTED)?;
    }
    dates.iter().filter(|date| date.end.timestamp() > today.timestamp()).map(|date| as_holiday(date, &zones.local)).collect()
}

/// The one holiday that has these dates, one in each year.
fn as_yearly(dates: &[Occurrence], today: &ZonedDateTime) -> Option<Holiday> {
    let day = |date: &Occurrence| wall(&date.start, today.time_zone()).date();
    // The days around the turn of the year began in the last one.
    let dates: Vec<&Occurrence> = dates.iter().filter(|date| day(date).year() >= today.year()).collect();
    if !dates.iter().map(|date| day(date).year()).eq(today.year()..today.year() + YEARS_COMPARED) {
        return None;
    }
    let all: Vec<Holiday> = dates.iter().map(|date| as_holiday(date, today.time_zone()).ok()).collect::<Option<_>>()?;
    let without_year = |holiday: &Holiday| {
        let cut = |date: &str| date.get("2027-".len()..).unwrap_or_default().into();
        Holiday { date: cut(&holiday.date), until: holiday.until.as_deref().map(cut), ..holiday.clone() }
    };
    let first = without_year(all.first()?);
    if all.iter().all(|holiday| without_year(holiday) == first) {
        return Some(first);
    }
    let fits = |rule: &HolidayRule| dates.iter().all(|date| HolidayRule::of_weekday(day(date)).any(|own| own == *rule));
    let rule = HolidayRule::of_weekday(day(dates.first()?)).find(fits)?;
    let is_one_day = all.iter().all(|holiday| holiday.until.is_none() && holiday.minutes() == first.minutes());
    is_one_day.then(|| Holiday { date: "".into(), rule: Some(rule), ..first })
}

fn as_holiday(date: &Occurrence, local: &TimeZone) -> Result<Holiday, String> {
    let (start, mut end) = (wall(&date.start, local), wall(&date.end, local));
    // Some programs end a whole day at 23:59.
    if (end.hour(), end.minute()) == (23, 59) {
        end = end.saturating_add(SignedDuration::from_mins(1)).start_of_day();
    }
    if end <= start {
        return Err("it has no duration".into());
    }
    let time = |at: DateTime| {
        let minutes = u16::from(at.hour().unsigned_abs()) * 60 + u16::from(at.minute().unsigned_abs());
        (at.time() != Time::midnight()).then_some(TimeOfDay(minutes))
    };
    let (first, last) = (start.date(), end.saturating_sub(SignedDuration::from_secs(1)).date());
    let (from, to) = (time(start), time(end));
    if first != last && (from.is_some() || to.is_some()) {
        return Err("it lasts several days and has a time; enter its half days and its whole days apart".into());
    }
    let until = (first != last).then(|| last.to_string().into());
    Ok(Holiday { date: first.to_string().into(), until, from, to, ..Holiday::default() })
}

/// A time with a zone of its own means that time on the wall of every building.
fn wall(time: &ZonedDateTime, local: &TimeZone) -> DateTime {
    if *time.time_zone() == TimeZone::UTC { local.to_datetime(time.timestamp()) } else { time.datetime() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_become_dates_rules_and_half_days() {
        let today = jiff::civil::date(2027, 1, 8).in_tz("America/Los_Angeles").unwrap();
        for (event, expected) in [
            ("DTSTART;VALUE=DATE:20270329|DTEND;VALUE=DATE:20270330", r#"[{"date":"2027-03-29"}]"#),
            ("DTSTART;VALUE=DATE:20271224|DTEND;VALUE=DATE:20271227", r#"[{"date":"2027-12-24","until":"2027-12-26"}]"#),
            ("DTSTART:20270329T000000|DTEND:20270329T235900", r#"[{"date":"2027-03-29"}]"#),
            ("DTSTART:20271224T200000Z|DTEND:20271225T080000Z", r#"[{"date":"2027-12-24","from":"12:00"}]"#),
            ("DTSTART;TZID=Europe/Berlin:20270208T000000|DURATION:PT12H", r#"[{"date":"2027-02-08","to":"12:00"}]"#),
            ("DTSTART;VALUE=DATE:20000101|RRULE:FREQ=YEARLY", r#"[{"date":"01-01"}]"#),
            ("DTSTART;VALUE=DATE:20001231|DURATION:P2D|RRULE:FREQ=YEARLY", r#"[{"date":"12-31","until":"01-01"}]"#),
            ("DTSTART;VALUE=DATE:20001123|RRULE:FREQ=YEARLY;BYMONTH=11;BYDAY=4TH", r#"[{"rule":"fourth thursday of november"}]"#),
            ("DTSTART;VALUE=DATE:20000529|RRULE:FREQ=YEARLY;BYMONTH=5;BYDAY=MO;BYSETPOS=-1", r#"[{"rule":"last monday of may"}]"#),
            ("DTSTART;VALUE=DATE:20250120|RRULE:FREQ=YEARLY;INTERVAL=4", r#"[{"date":"2029-01-20"}]"#),
            ("DTSTART;VALUE=DATE:20260704|RRULE:FREQ=YEARLY;COUNT=3|EXDATE;VALUE=DATE:20270704", r#"[{"date":"2028-07-04"}]"#),
            ("DTSTART;VALUE=DATE:20260329", "[]"),
            ("DTSTART;VALUE=DATE:20270329|STATUS:CANCELLED", "[]"),
            ("DTSTART;VALUE=DATE:20270214|DESCRIPTION:Observance\\nTo hide", "[]it is only an observance"),
            ("DTSTART:20270314T020000", "[]it has no duration"),
            ("DTSTART:20271224T120000|DTEND:20271227T000000", "[]it lasts several days"),
            ("DTSTART:2027", "[]its time `2027` is not valid"),
        ] {
            let text = format!("BEGIN:VCALENDAR|BEGIN:VEVENT|{event}|END:VEVENT|END:VCALENDAR").replace('|', "\r\n");
            let found = read_holidays(&text, &today).unwrap().unwrap();
            let why = found.left_out.first().map_or("", |(_, why)| why);
            let text = format!("{}{why}", serde_json::to_string(&found.holidays).unwrap());
            assert!(text.starts_with(expected) && expected.ends_with(']') == why.is_empty(), "{event}: {text}");
        }
        assert!(read_holidays("BEGIN:VCALENDAR\nBEGIN:VEVENT", &today).unwrap().is_err());
        assert!(read_holidays("Date,Holiday", &today).is_none());
    }
}
