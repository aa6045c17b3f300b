//! One holiday as the fields of a form: with whole dates, or with the words of its rule.

use super::editor::Typed;
use crate::forms::given;
use jiff::civil::Date;
use serde::Serialize;
use serde_json::json;
use spalla_shared::resource::{Holiday, HolidayRule, TimeOfDay};

/// The field that is wrong, and the key of a message.
type Fault = (&'static str, &'static str);

const EASTER: &str = "easter";

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Row {
    title: String,
    date: String,
    until: String,
    is_yearly: bool,
    /// `first` to `last`, or `easter`. Empty: the holiday has a date.
    week: String,
    weekday: String,
    month: String,
    /// Days after the one that the rule names.
    offset: String,
    observed: String,
    from: String,
    to: String,
}

impl Row {
    pub fn read(typed: &Typed, row: usize) -> Self {
        let text = |field: &str| typed.text(&format!("{field}.{row}"));
        Self {
            title: text("title"),
            date: text("date"),
            until: text("until"),
            is_yearly: !text("yearly").is_empty(),
            week: text("week"),
            weekday: text("weekday"),
            month: text("month"),
            offset: text("offset"),
            observed: text("observed"),
            from: text("from"),
            to: text("to"),
        }
    }

    /// A holiday without a year gets the first one from `year` on in which its dates exist, which matters for 29 February.
    pub fn of(holiday: &Holiday, year: i16) -> Self {
        let mut rows = (year..year + 9).map(|year| Self::in_year(holiday, year));
        rows.find(|row| row.holiday().is_ok()).unwrap_or_else(|| Self::in_year(holiday, year))
    }

    fn in_year(holiday: &Holiday, year: i16) -> Self {
        let is_yearly = holiday.date.len() == "12-25".len();
        let whole = |date: &str| if is_yearly { format!("{}-{date}", year + i16::from(date < &*holiday.date)) } else { date.to_owned() };
        let time = |time: Option<TimeOfDay>| time.map(String::from).filter(|time| time != "24:00").unwrap_or_default();
        let rule = holiday.rule.map(String::from).unwrap_or_default();
        let (offset, words): (Vec<&str>, Vec<&str>) = rule.split(' ').partition(|word| word.starts_with(['+', '-']));
        let word = |at: usize| words.get(at).copied().unwrap_or_default().to_owned();
        Self {
            title: holiday.title.to_string(),
            date: whole(&holiday.date),
            until: holiday.until.as_deref().map(whole).unwrap_or_default(),
            is_yearly,
            week: word(0),
            weekday: word(1),
            month: word(3),
            offset: offset.concat().trim_start_matches('+').to_owned(),
            observed: json!(holiday.observed).as_str().unwrap_or_default().to_owned(),
            from: time(holiday.from),
            to: time(holiday.to),
        }
    }

    pub fn holiday(&self) -> Result<Holiday, Fault> {
        let time = |field, text: &str| given(text).map(TimeOfDay::try_from).transpose().map_err(|_| (field, "access-why-time"));
        let has_rule = [&self.week, &self.weekday, &self.month, &self.offset].iter().any(|text| !text.is_empty());
        let holiday = Holiday {
            title: self.title.as_str().into(),
            observed: serde_json::from_value(json!(self.observed)).ok(),
            from: time("from", &self.from)?,
            // A field for a time has no `24:00`.
            to: time("to", &self.to)?.filter(|to| to.0 != 0),
            ..if has_rule { self.by_rule()? } else { self.by_date()? }
        };
        if holiday.minutes().is_empty() { Err(("to", "refused-until-before-from")) } else { Ok(holiday) }
    }

    fn by_rule(&self) -> Result<Holiday, Fault> {
        if !self.date.is_empty() || !self.until.is_empty() {
            return Err(("date", "holiday-why-both"));
        }
        let offset = given(&self.offset).map_or(Ok(0), |days| days.parse::<i16>()).map_err(|_| ("offset", "holiday-why-offset"))?;
        let day = if self.week == EASTER { EASTER.to_owned() } else { format!("{} {} of {}", self.week, self.weekday, self.month) };
        HolidayRule::try_from(day.clone()).map_err(|_| ("week", "holiday-why-rule"))?;
        let rule = HolidayRule::try_from(format!("{day} {offset:+}")).map_err(|_| ("offset", "holiday-why-offset"))?;
        Ok(Holiday { rule: Some(rule), ..Holiday::default() })
    }

    fn by_date(&self) -> Result<Holiday, Fault> {
        let first: Date = self.date.parse().map_err(|_| ("date", "refused-day"))?;
        let last: Option<Date> = given(&self.until).map(|text| text.parse()).transpose().map_err(|_| ("until", "refused-day"))?;
        if last.is_some_and(|last| last < first) {
            return Err(("until", "refused-until-before-from"));
        }
        if self.is_yearly && last.is_some_and(|last| (last - first).get_days() >= 365) {
            return Err(("until", "access-why-yearly"));
        }
        let text = |date: Date| date.strftime(if self.is_yearly { "%m-%d" } else { "%Y-%m-%d" }).to_string().into();
        Ok(Holiday { date: text(first), until: last.filter(|last| *last != first).map(text), ..Holiday::default() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::public_holidays;

    #[test]
    fn a_holiday_is_saved_as_it_was_read() {
        let own = json!([
            { "date": "12-24", "until": "01-02" }, { "date": "02-29" }, { "date": "2027-03-26", "until": "2027-03-29", "title": "Closed" },
            { "date": "12-31", "from": "12:00", "to": "18:00" },
        ]);
        let own: Vec<Holiday> = serde_json::from_value(own).unwrap();
        for holiday in public_holidays::places().flat_map(|place| place.holidays()).chain(own) {
            assert_eq!(Row::of(&holiday, 2027).holiday(), Ok(holiday));
        }
        let long = Row { date: "2027-01-01".into(), until: "2028-01-05".into(), is_yearly: true, ..Row::default() };
        assert_eq!(long.holiday(), Err(("until", "access-why-yearly")));
    }
}
