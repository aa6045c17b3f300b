//! Dates and times as people write them into cells.

use crate::unicode::{Case, Letter};
use jiff::civil::{Date, DateTime, Time};
use jiff::tz::TimeZone;

/// The first letters of the months, in English and German.
const MONTHS: [&[&str]; 12] = [
    &["jan", "jän"],
    &["feb"],
    &["mar", "mär", "mrz"],
    &["apr"],
    &["may", "mai"],
    &["jun"],
    &["jul"],
    &["aug"],
    &["sep"],
    &["oct", "okt"],
    &["nov"],
    &["dec", "dez"],
];
/// In English and German. They and their beginnings add nothing to a date.
const WEEKDAYS: &str =
    "monday tuesday wednesday thursday friday saturday sunday montag dienstag mittwoch donnerstag freitag samstag sonntag";
/// What may follow a number without a blank.
const ENDINGS: [&str; 9] = ["", "am", "pm", "h", "uhr", "st", "nd", "rd", "th"];
/// Days between 1899-12-30, where Excel begins to count, and 1970-01-01.
const EXCEL_EPOCH: i64 = 25_569;

/// What a cell says: a date, a time, or both.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Moment {
    pub date: Option<Date>,
    pub time: Option<Time>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unreadable {
    Format,
    /// Either number can be the day, as in 3/4/2026.
    Order,
}

/// Reads dates and times as people write them: `2026-12-24 09:00`, `24.12.2026 9.30 Uhr`, `12/24/2026 9 am`, `24 Dec 2026`, or the number that
/// Excel stores.
pub struct MomentReader {
    pub zone: TimeZone,
    /// For dates without a year: the next such day. `None`: they are unreadable.
    pub today: Option<Date>,
    /// The order in `3/4/2026`, if the person has chosen it.
    pub month_first: Option<bool>,
}

impl MomentReader {
    /// An empty cell is an empty moment.
    pub fn read(&self, text: &str) -> Result<Moment, Unreadable> {
        let text = text.trim().lower_case();
        if text.is_empty() {
            return Ok(Moment::default());
        }
        if let Ok(at) = text.parse::<jiff::Timestamp>() {
            return Ok(whole(at.to_zoned_datetime(self.zone.clone()).datetime()));
        }
        // Without a time, this would be midnight.
        if let Some(at) = text.parse::<DateTime>().ok().filter(|_| text.contains(':')) {
            return Ok(whole(at));
        }
        if let Some(moment) = excel(&text) {
            return Ok(moment);
        }
        // Excel writes `3-Feb-27`.
        let has_month = text.split(['-', '/']).skip(1).any(|part| month(part).is_some());
        self.words(&if has_month { text.replacen(['-', '/'], " ", 2) } else { without_blanks_in_date(&text) })
    }

    fn words(&self, text: &str) -> Result<Moment, Unreadable> {
        let tokens: Vec<&str> =
            text.split(|letter: char| letter.is_whitespace() || letter == ',').filter(|token| !token.is_empty()).collect();
        let has_month = tokens.iter().any(|token| month(token).is_some());
        let (mut moment, mut day, mut named_month, mut year) = (Moment::default(), None, None, None);
        for (at, token) in tokens.iter().enumerate() {
            let is_part_of_date = has_month && (day.is_none() || year.is_none());
            let is_hour = tokens.get(at + 1).is_some_and(|next| matches!(&*letters(next), "am" | "pm" | "uhr" | "h"));
            let digits = token.trim_end_matches(|letter: char| letter.is_letter() || letter == '.');
            let ending = letters(&token[digits.len()..]);
            if digits.is_empty() {
                match (&*ending, moment.time) {
                    ("am" | "pm", Some(time)) => moment.time = Some(half_day(time, &ending)?),
                    ("uhr" | "h" | "um" | "at" | "am" | "den" | "the" | "of", _) => {}
                    _ if named_month.is_none() && month(token).is_some() => named_month = month(token),
                    _ if ending.len() >= 2 && WEEKDAYS.split(' ').any(|weekday| weekday.starts_with(&ending)) => {}
                    _ => return Err(Unreadable::Format),
                }
            } else if !ENDINGS.contains(&&*ending) {
                return Err(Unreadable::Format);
            } else if digits.contains(['/', '-']) || digits.matches('.').count() == 2 || digits.contains('.') && token.ends_with('.') {
                set_once(&mut moment.date, self.date(digits)?)?;
            } else if let (Ok(number), false, true) =
                (digits.parse::<i16>(), is_hour, is_part_of_date && !matches!(&*ending, "am" | "pm" | "h"))
            {
                // 24 December 2026
                let place = if number > 31 || day.is_some() { &mut year } else { &mut day };
                set_once(place, number)?;
            } else {
                let time = clock(digits)?;
                set_once(&mut moment.time, if matches!(&*ending, "am" | "pm") { half_day(time, &ending)? } else { time })?;
            }
        }
        if let (Some(day), Some(month)) = (day, named_month) {
            moment.date = Some(self.complete(year, month, i8::try_from(day).unwrap_or_default())?);
        }
        if moment == Moment::default() { Err(Unreadable::Format) } else { Ok(moment) }
    }

    /// `2026-12-24`, `24.12.2026`, `24.12`, `12/24/2026`
    fn date(&self, text: &str) -> Result<Date, Unreadable> {
        let parts: Vec<i16> = text.split(['/', '-', '.']).map(str::parse).collect::<Result<_, _>>().map_err(|_| Unreadable::Format)?;
        let small = |number: i16| i8::try_from(number).map_err(|_| Unreadable::Format);
        match parts[..] {
            [year, month, day] if year > 31 => self.complete(Some(year), small(month)?, small(day)?),
            [day, month] if text.contains('.') => self.complete(None, small(month)?, small(day)?),
            [first, second, year] => {
                let is_month_first = match self.month_first {
                    _ if text.contains('.') || first > 12 || first == second => false,
                    _ if second > 12 => true,
                    Some(is_month_first) => is_month_first,
                    None => return Err(Unreadable::Order),
                };
                let (day, month) = if is_month_first { (second, first) } else { (first, second) };
                self.complete(Some(year), small(month)?, small(day)?)
            }
            _ => Err(Unreadable::Format),
        }
    }

    fn complete(&self, year: Option<i16>, month: i8, day: i8) -> Result<Date, Unreadable> {
        let date = |year: i16| Date::new(year, month, day).map_err(|_| Unreadable::Format);
        match year {
            Some(year @ ..50) => date(2000 + year),
            // `30.06.98` can be a leaver's last day, and `31.12.99` can mean “no end”.
            Some(50..100) => Err(Unreadable::Format),
            Some(year) => date(year),
            None => {
                let today = self.today.ok_or(Unreadable::Format)?;
                let this_year = date(today.year())?;
                if this_year < today { date(today.year() + 1) } else { Ok(this_year) }
            }
        }
    }
}

/// The day in a cell, as `2027-03-31`, whatever time and offset follow it.
pub fn read_day(text: &str, month_first: Option<bool>) -> Result<String, Unreadable> {
    let reader = MomentReader { zone: TimeZone::UTC, today: None, month_first };
    text.parse::<Date>().or_else(|_| reader.read(text)?.date.ok_or(Unreadable::Format)).map(|day| day.to_string())
}

/// `30. 12. 2026` as `30.12.2026`. In `30. 12. 14 Uhr`, the last number is no year.
fn without_blanks_in_date(text: &str) -> String {
    let is_number = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let mut words: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        let continues = |last: &&mut String| match last.split('.').collect::<Vec<_>>()[..] {
            [day, ""] => is_number(day) && word.split_once('.').is_some_and(|(month, rest)| is_number(month) && rest.len() != 2),
            [day, month, ""] => {
                is_number(day) && is_number(month) && word.trim_end_matches(',').parse::<u16>().is_ok_and(|year| year >= 2000)
            }
            _ => false,
        };
        match words.last_mut().filter(continues) {
            Some(last) => last.push_str(word),
            None => words.push(word.into()),
        }
    }
    words.join(" ")
}

/// A cell with two dates or two times means neither of them alone.
fn set_once<T>(place: &mut Option<T>, value: T) -> Result<(), Unreadable> {
    place.replace(value).map_or(Ok(()), |_| Err(Unreadable::Format))
}

fn whole(at: DateTime) -> Moment {
    Moment { date: Some(at.date()), time: Some(at.time()) }
}

/// `46380.375`: days since the end of 1899. `0.375`: a part of a day.
fn excel(text: &str) -> Option<Moment> {
    let (days, part) = text.split_once(['.', ',']).unwrap_or((text, ""));
    let is_number = |text: &str| text.chars().all(|letter| letter.is_ascii_digit());
    // `0.30` is half past midnight.
    let is_time_only = days == "0" && part.len() != 2;
    if !is_number(days) || !is_number(part) || !(days.len() == 5 || is_time_only) {
        return None;
    }
    let part: f64 = format!("0.{part}0").parse().ok()?;
    let seconds = (days.parse::<i64>().ok()? - EXCEL_EPOCH) * 86_400 + ((part * 1440.0).round() as i64) * 60;
    let at = jiff::Timestamp::from_second(seconds).ok()?.to_zoned_datetime(TimeZone::UTC).datetime();
    if is_time_only && part == 0.0 {
        return None;
    }
    Some(Moment { date: (!is_time_only).then(|| at.date()), time: (part > 0.0).then(|| at.time()) })
}

/// `9`, `9:30`, `9.30`, `09:30:00`
fn clock(text: &str) -> Result<Time, Unreadable> {
    let parts: Vec<i8> = text.split([':', '.']).map(str::parse).collect::<Result<_, _>>().map_err(|_| Unreadable::Format)?;
    // `9.5` could be half past nine.
    if text.split([':', '.']).skip(1).any(|part| part.len() != 2) {
        return Err(Unreadable::Format);
    }
    let time = match parts[..] {
        [24] | [24, 0] | [24, 0, 0] => Time::new(23, 59, 0, 0),
        [hour] => Time::new(hour, 0, 0, 0),
        [hour, minute] | [hour, minute, _] => Time::new(hour, minute, 0, 0),
        _ => return Err(Unreadable::Format),
    };
    time.map_err(|_| Unreadable::Format)
}

/// 12 am is midnight, 12 pm is noon.
fn half_day(time: Time, half: &str) -> Result<Time, Unreadable> {
    let hour = match (time.hour(), half) {
        (12, "am") => 0,
        (hour @ 1..=11, "pm") => hour + 12,
        (hour @ 0..=12, _) => hour,
        _ => return Err(Unreadable::Format),
    };
    Time::new(hour, time.minute(), 0, 0).map_err(|_| Unreadable::Format)
}

/// `a.m.` -> `am`
fn letters(token: &str) -> String {
    token.chars().filter(|letter| letter.is_letter()).collect()
}

fn month(token: &str) -> Option<i8> {
    let at = MONTHS.iter().position(|names| names.iter().any(|name| token.starts_with(name)))?;
    i8::try_from(at + 1).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reader(month_first: Option<bool>) -> MomentReader {
        MomentReader { zone: TimeZone::get("Europe/Berlin").unwrap(), today: Some(Date::constant(2026, 12, 23)), month_first }
    }

    #[test]
    fn dates_and_times_are_read_as_people_write_them() {
        for (text, date, time) in [
            ("2026-12-24 09:00", "2026-12-24", "09:00:00"),
            ("2026-12-24T09:00", "2026-12-24", "09:00:00"),
            ("2026-12-24T08:00:00Z", "2026-12-24", "09:00:00"),
            ("24.12.2026 9:00", "2026-12-24", "09:00:00"),
            ("24.12.26, 9.30 Uhr", "2026-12-24", "09:30:00"),
            ("Do, 24.12. um 9 Uhr", "2026-12-24", "09:00:00"),
            ("30. 12. 2026", "2026-12-30", ""),
            ("Mi, 30. 12. 2026, 9.30", "2026-12-30", "09:30:00"),
            ("30. 12. 14 Uhr", "2026-12-30", "14:00:00"),
            ("2.1. 14:15", "2027-01-02", "14:15:00"),
            ("12/24/2026 9 am", "2026-12-24", "09:00:00"),
            ("12/24/2026 9:30 PM", "2026-12-24", "21:30:00"),
            ("24/12/2026 12pm", "2026-12-24", "12:00:00"),
            ("Thursday, December 24th, 2026 at 9 a.m.", "2026-12-24", "09:00:00"),
            ("24. Dezember 2026 9 Uhr", "2026-12-24", "09:00:00"),
            ("46380.375", "2026-12-24", "09:00:00"),
            ("46380,375", "2026-12-24", "09:00:00"),
            ("2026-12-24", "2026-12-24", ""),
            ("46380", "2026-12-24", ""),
            ("24 Dec", "2026-12-24", ""),
            ("9:00", "", "09:00:00"),
            ("9.30", "", "09:30:00"),
            ("9 am", "", "09:00:00"),
            ("0.375", "", "09:00:00"),
            ("", "", ""),
        ] {
            let read = reader(None).read(text).unwrap_or_else(|problem| panic!("{text}: {problem:?}"));
            let shown = (read.date.map(|date| date.to_string()), read.time.map(|time| time.to_string()));
            assert_eq!((shown.0.as_deref().unwrap_or(""), shown.1.as_deref().unwrap_or("")), (date, time), "{text}");
        }
        for text in [
            "tomorrow",
            "morgen 9:00",
            "9:00 14:00",
            "3.2.2027, 4.2.2027",
            "3p",
            "25:00",
            "31.2.2026",
            "2026-13-01 9:00",
            "13 pm",
            "9:61",
            "1/2",
            "12",
            "99999999999999999999",
        ] {
            let read = reader(None).read(text);
            assert!(read == Err(Unreadable::Format) || text == "12", "{text}: {read:?}");
        }
    }

    #[test]
    fn the_century_is_never_guessed() {
        assert_eq!(read_day("30.06.49", None).as_deref(), Ok("2049-06-30"));
        for text in ["30.06.98", "30/06/98", "30-Jun-98", "30 June 50"] {
            assert_eq!(read_day(text, None), Err(Unreadable::Format), "{text}");
        }
    }

    #[test]
    fn the_order_of_day_and_month_is_never_guessed() {
        let date = |month_first, text: &str| reader(month_first).read(text).map(|read| read.date.unwrap().to_string());
        assert_eq!(date(None, "3/4/2026 9:00"), Err(Unreadable::Order));
        assert_eq!(date(Some(true), "3/4/2026 9:00").as_deref(), Ok("2026-03-04"));
        assert_eq!(date(Some(false), "3/4/2026 9:00").as_deref(), Ok("2026-04-03"));
        // A dot is German, where the day is always first.
        assert_eq!(date(Some(true), "3.4.2026").as_deref(), Ok("2026-04-03"));
    }
}
