//! Reads uploaded holidays and doors. The caller declares them with `apply`.

use crate::api::{App, Routes};
use crate::lists;
use bytes::Bytes;
use jiff::ZonedDateTime;
use jiff::tz::TimeZone;
use spalla_api::access::site_lists::{DOOR_COLUMNS, DOORS_MAX, HOLIDAYS_MAX, HolidayList, ReadDoorSheet, ReadHolidayList};
use spalla_api::content::File;
use spalla_api::lists::{Row, Sheet};
use spalla_api::{ApiError, Data};
use spalla_broker::blocking;
use spalla_shared::connector::read_holidays;
use spalla_shared::moment::{Unreadable, read_day};
use spalla_shared::resource::{Holiday, HolidayRule, TimeOfDay};
use spalla_systems::workbook::ListOptions;

/// Bytes in the cells of a list.
const TEXT_LEN_MAX: usize = 256 * 1024;
/// As in the schema of a holiday calendar.
const TITLE_LEN_MAX: usize = 100;
const HOLIDAY_COLUMNS: [(&str, &str); 5] = [
    ("date", "Date|Observed date|Date observed|Holiday date|First day|Start date|Start|From|Rule|When|Day|Datum|Erster Tag|Von|Tag"),
    ("until", "Last day|End date|End|Until|To|Letzter Tag|Bis"),
    ("title", "Holiday|Holiday name|Name|Title|Subject|Occasion|Festival|Event|Description|Feiertag|Bezeichnung|Anlass"),
    ("from", "Closed from|Closes at|Half day from|Start time|Geschlossen ab"),
    ("to", "Closed until|Opens at|End time|Geschlossen bis"),
];

pub fn routes() -> Routes {
    Routes::default().serve(read_holiday_list).serve(read_door_sheet)
}

async fn read_door_sheet(_: App, ReadDoorSheet { body: File(bytes) }: ReadDoorSheet) -> Result<Data<Sheet>, ApiError> {
    let read = move || lists::read_upload(bytes, &DOOR_COLUMNS, ListOptions::default(), (DOORS_MAX, TEXT_LEN_MAX));
    Ok(Data { data: blocking::spawn(read).await.map_err(ApiError::internal)?? })
}

async fn read_holiday_list(app: App, ReadHolidayList { query, body: File(bytes) }: ReadHolidayList) -> Result<Data<HolidayList>, ApiError> {
    let zone = match query.time_zone {
        Some(name) => {
            TimeZone::get(&name).map_err(|_| ApiError::invalid(format!("there is no time zone `{name:.60}`; write `Europe/London`")))?
        }
        None => {
            TimeZone::get(&crate::visits::building_view(&app.group.state().read(), &app.config.site, "").time_zone).unwrap_or(TimeZone::UTC)
        }
    };
    let today = jiff::Timestamp::from_millisecond(app.group.time_of_day().now.millis()).unwrap_or_default().to_zoned_datetime(zone);
    let read = blocking::spawn(move || holidays(bytes, &today)).await;
    Ok(Data { data: read.map_err(ApiError::internal)?? })
}

fn holidays(bytes: Bytes, today: &ZonedDateTime) -> Result<HolidayList, ApiError> {
    // A workbook is no text. The reader of lists also reports why a text cannot be decoded.
    let (text, guess) = spalla_shared::text_file::decode(&bytes, None).unwrap_or_default();
    let list = match read_holidays(&text, today) {
        Some(found) => {
            let found = found.map_err(ApiError::invalid)?;
            let left_out = found.left_out.into_iter().map(|(title, why)| format!("{title}: {why}")).collect();
            HolidayList { holidays: found.holidays, left_out, remarks: Vec::from_iter(lists::encoding_remark(guess)) }
        }
        None => {
            let options = ListOptions { without_header: &["date", "title"], ..ListOptions::default() };
            holidays_of_sheet(&lists::read_upload(bytes, &HOLIDAY_COLUMNS, options, (HOLIDAYS_MAX, TEXT_LEN_MAX))?)?
        }
    };
    if list.holidays.len() > HOLIDAYS_MAX {
        return Err(ApiError::invalid(format!("the file has more than {HOLIDAYS_MAX} holidays; export fewer years")));
    }
    Ok(list)
}

fn holidays_of_sheet(sheet: &Sheet) -> Result<HolidayList, ApiError> {
    if sheet.heading("date").is_none() {
        return Err(ApiError::invalid("the list has no column with the days; give it the heading `Date`"));
    }
    let rows: Vec<Row> = sheet.rows.iter().filter(|row| !row.is_marked).filter_map(|row| sheet.row(row)).collect();
    // One date such as 12/25/2027 decides the order of day and month for all.
    let dates = || rows.iter().flat_map(|row| [row.cell("date"), row.cell("until")]).flatten();
    let needs = |month_first: bool| dates().any(|date| read_day(date, Some(month_first)).is_ok() && is_only_order(date, month_first));
    let month_first = (needs(true) != needs(false)).then(|| needs(true));
    let mut list = HolidayList { remarks: sheet.all_remarks(), ..HolidayList::default() };
    list.left_out
        .extend(sheet.rows.iter().filter(|row| row.is_marked).map(|row| format!("row {}: it is hidden or struck through", row.number)));
    for row in &rows {
        match holiday(row, month_first) {
            Ok(holiday) => list.holidays.push(holiday),
            Err(why) => list.left_out.push(format!("row {}: {why}", row.number)),
        }
    }
    Ok(list)
}

/// Whether a date with slashes or hyphens has a number above 12 where this order has the day.
fn is_only_order(date: &str, month_first: bool) -> bool {
    let numbers: Vec<Option<u8>> = date.split(['/', '-']).take(2).map(|number| number.trim().parse().ok()).collect();
    let [Some(first), Some(second)] = numbers[..] else { return false };
    if month_first { second > 12 } else { first > 12 }
}

fn holiday(row: &Row, month_first: Option<bool>) -> Result<Holiday, String> {
    let day = |text: &str| match read_day(text, month_first) {
        Ok(day) => Ok(day.into()),
        Err(Unreadable::Order) => Err(format!("either number of `{text:.40}` can be the month; write it as 2027-03-04")),
        Err(Unreadable::Format) => Err(format!("`{text:.40}` is no day with a year; write 2027-12-25, or `last Monday of May`")),
    };
    let time = |field: &str| row.cell(field).map(|text| time_of_day(text).ok_or_else(|| format!("`{text:.40}` is no time; write 12:00")));
    let first = row.cell("date").ok_or("it has no day")?;
    let rule = HolidayRule::try_from(first.to_owned()).ok();
    let mut holiday = Holiday {
        date: if rule.is_some() { "".into() } else { day(first)? },
        until: row.cell("until").map(day).transpose()?,
        rule,
        observed: None,
        from: time("from").transpose()?,
        to: time("to").transpose()?,
        title: row.line("title").unwrap_or_default().chars().take(TITLE_LEN_MAX).collect::<String>().into(),
    };
    // An export of a calendar ends a whole day at 23:59, or at midnight of the next.
    holiday.to.take_if(|to| *to == TimeOfDay(23 * 60 + 59));
    holiday.from.take_if(|from| from.0 == 0);
    if holiday.to.take_if(|to| to.0 == 0).is_some() {
        holiday.until = holiday.until.map(|last| if last > holiday.date { day_before(&last).into() } else { last });
    }
    holiday.until = holiday.until.filter(|last| *last != holiday.date);
    if holiday.until.is_some() && holiday.from.or(holiday.to).is_some() {
        return Err("it lasts several days and has a time; enter its half days and its whole days apart".into());
    }
    match holiday.fault() {
        Some((_, problem, fix)) => Err(format!("{problem}; {fix}")),
        None => Ok(holiday),
    }
}

fn day_before(day: &str) -> String {
    day.parse::<jiff::civil::Date>().and_then(jiff::civil::Date::yesterday).map_or_else(|_| day.to_owned(), |day| day.to_string())
}

/// `13:00`, `13:00:00` or `1:00 PM`.
fn time_of_day(text: &str) -> Option<TimeOfDay> {
    let time = ["%H:%M", "%H:%M:%S", "%I:%M %p", "%I:%M:%S %p", "%I %p"]
        .into_iter()
        .find_map(|form| jiff::civil::Time::strptime(form, text).ok())?;
    Some(TimeOfDay(u16::from(time.hour().unsigned_abs()) * 60 + u16::from(time.minute().unsigned_abs())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_of_holidays_is_read_as_people_write_it() {
        let today = jiff::civil::date(2027, 1, 8).in_tz("UTC").unwrap();
        for (text, expected, left_out) in [
            ("Holiday,Date\nIndependence,7/5/2027\nChristmas,12/24/2027", "2027-07-05 2027-12-24", ""),
            ("Date,Holiday\n3/5/2027,May\n27/12/2027,Christmas", "2027-05-03 2027-12-27", ""),
            ("Datum;Feiertag;Geschlossen ab\n24.12.2027;Heiligabend;12:00\n01.05.2027;Mai;", "2027-12-24@12:00 2027-05-01", ""),
            ("Date,Name,Closes at\nFourth Thursday in November,Thanks,1:00 PM", "fourth thursday of november@13:00", ""),
            ("Date,Name\n3/4/2027,Unclear\n2027-12-25,Christmas", "2027-12-25", "row 2: either number"),
            ("Subject,Start Date,Start Time,End Date,End Time\nX,12/25/2027,12:00:00 AM,12/26/2027,12:00:00 AM", "2027-12-25", ""),
            ("Date,Last day,Closed from\n2027-12-24,2027-12-26,12:00", "", "row 2: it lasts several days"),
            ("Date,Name\nsoon,Diwali", "", "row 2: `soon` is no day"),
        ] {
            let list = holidays(Bytes::from(text), &today).unwrap();
            let short = |holiday: &Holiday| {
                let day = holiday.rule.map_or_else(|| format!("{}{}", holiday.date, holiday.until.as_deref().unwrap_or("")), String::from);
                holiday.from.map_or_else(|| day.clone(), |from| format!("{day}@{from}"))
            };
            assert_eq!(list.holidays.iter().map(short).collect::<Vec<_>>().join(" "), expected, "{text}");
            assert!(list.left_out.concat().starts_with(left_out) && list.left_out.is_empty() == left_out.is_empty(), "{:?}", list.left_out);
        }
    }
}
