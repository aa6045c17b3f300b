//! The visit that one row of a list describes.

use super::input::refusal;
use jiff::SignedDuration;
use jiff::civil::DateTime;
use spalla_api::ApiError;
use spalla_api::access::visits::booking::{NewCar, NewVisit, NewVisitor};
use spalla_api::access::visits::import::UNCONFIRMED_DAYS_MAX;
use spalla_api::lists::{Row, Sheet, mailbox};
use spalla_api::search_text::folded;
use spalla_shared::resource::KindOfVisit;
use spalla_systems::workbook::{ListColumn, Moment, MomentReader, Unreadable};

const KIND: &str = "visit_kind";
pub const COLUMNS: [ListColumn; 15] = [
    ("name", "Visitor name|Guest name|Full name|Besuchername|Vor- und Nachname|Name|Visitor|Guest|Besucher|Besucherin|Gast"),
    ("first_name", "First name|Given name|Vorname"),
    ("last_name", "Last name|Surname|Family name|Nachname|Familienname"),
    ("company", "Company|Organisation|Organization|Firm|Employer|Firma|Unternehmen"),
    (
        "phone",
        "Mobile|Mobile phone|Mobile number|Cell|Cell phone|Handy|Handynummer|Mobil|Mobiltelefon|Mobilnummer|\
         Phone|Phone number|Tel|Telephone|Telefon|Telefonnummer|Telefonnr|Rufnummer",
    ),
    ("email", "Visitor email|Guest email|Email|Email address|Mail|E-Mail-Adresse|Mailadresse"),
    (
        "host",
        "Host email|Host|Host name|Gastgeber|Gastgeberin|Visits|Visiting|Besucht|Contact person|Contact|\
         Ansprechpartner|Ansprechpartnerin|Ansprechperson",
    ),
    ("room", "Room|Meeting room|Raum|Besprechungsraum|Zimmer|Location|Ort"),
    (
        "date",
        "Start date|Arrival date|From date|Date from|First day|Visit date|Startdatum|Datum von|Besuchsdatum|Besuchstag|Date|Day|Datum|Tag",
    ),
    ("end_date", "End date|Departure date|To date|Date to|Until date|Last day|Enddatum|Datum bis|Bis Datum|Letzter Tag"),
    ("from", "From|Start|Start time|Begin|Arrival|Arrival time|Von|Ab|Beginn|Startzeit|Ankunft|Time|Uhrzeit"),
    ("until", "Until|To|Till|End|End time|Departure|Departure time|Bis|Ende|Endzeit|Abreise"),
    ("plate", "Plate|Number plate|License plate|Licence plate|Kennzeichen|Kfz-Kennzeichen|Autokennzeichen|Nummernschild"),
    ("status", "Status|Response|Antwort"),
    (KIND, "Kind of visit|Type of visit|Visit kind|Visit type|Besuchsart|Art des Besuchs"),
];
/// Parts of a status.
const CANCELLED: [&str; 8] = ["cancel", "declin", "reject", "denied", "abgesagt", "absage", "abgelehnt", "storn"];
pub const WITHOUT_HEADER: [&str; 9] = ["name", "company", "phone", "email", "host", "room", "from", "until", "plate"];
/// An end before the start is on the next day, up to this length. From 9:00 to 5:00 is rather an afternoon without "pm".
const NIGHT_SHIFT_MAX: SignedDuration = SignedDuration::from_hours(12);
/// The id of a visit is derived from this key and its content, so a row that is sent twice is one visit.
const KEY: &str = "list";

pub fn missing_columns(sheet: &Sheet) -> Vec<String> {
    let has_ranges = sheet.rows.iter().filter_map(|row| sheet.row(row)).any(|row| range(&row).is_some());
    let needed = [["name", "last_name"], ["host", KIND], ["from", "date"], ["until", if has_ranges { "from" } else { "end_date" }]];
    needed.into_iter().filter(|either| either.iter().all(|field| sheet.heading(field).is_none())).map(|[field, _]| field.into()).collect()
}

/// Mail programs copy a name together with its address.
pub fn visitor(row: &Row) -> NewVisitor {
    let (name, email) = (row.name().unwrap_or_default(), row.cell("email").map(mailbox));
    let (name, address) = match mailbox(&name) {
        (Some(name), address) if address.contains('@') => (name, Some(address)),
        _ if name.is_empty() => (email.and_then(|(name, _)| name).unwrap_or_default(), None),
        _ => (&*name, None),
    };
    let email = email.map(|(_, address)| address).or(address).map(Into::into);
    NewVisitor { name: name.into(), company: row.line("company"), email, phone: row.line("phone") }
}

pub fn visit(row: &Row, reader: &MomentReader, kind: Option<&KindOfVisit>) -> Result<NewVisit, ApiError> {
    if row.cell("status").is_some_and(|status| CANCELLED.iter().any(|word| status.to_lowercase().contains(word))) {
        return Err(refusal("status", "cell-cancelled", "the visit does not take place; remove the row"));
    }
    let [from, until] = period(row, reader)?.map(|at| Some(at.strftime("%Y-%m-%dT%H:%M").to_string()));
    // Without one, whoever imports the list would be the host.
    let host = row.cell("host").map(|cell| mailbox(cell).1).filter(|host| !host.is_empty());
    if host.is_none() && kind.is_none_or(|kind| kind.team.is_none()) {
        return Err(refusal("host", "cell-host", "the host is missing"));
    }
    let is_plate = |text: &String| !["yes", "ja", "x"].contains(&&*text.to_lowercase());
    let car = row.line("plate").map(|plate| NewCar { plate: Some(plate).filter(is_plate), charging: false });
    let (host, room) = (host.map(Into::into), row.line("room"));
    let visit_kind = kind.map(|kind| kind.name.to_string());
    Ok(NewVisit { visitor: visitor(row), visit_kind, host, from, until, room, car, key: Some(KEY.into()), ..NewVisit::default() })
}

/// The kind that the row names by its title or its name.
pub fn kind<'k>(row: &Row, offered: &[&'k KindOfVisit]) -> Result<Option<&'k KindOfVisit>, ApiError> {
    let Some(cell) = row.line(KIND).map(|cell| folded(&cell)) else { return Ok(None) };
    let named: Vec<_> = offered.iter().filter(|kind| [kind.label(), &kind.name].iter().any(|own| folded(own) == cell)).collect();
    match named[..] {
        [only] => Ok(Some(*only)),
        _ => Err(refusal(KIND, "unknown-kind", "this building has no kind of visit with this title, or several")),
    }
}

/// So that they do not count as ignored.
pub fn name_columns_of_kinds(sheet: &mut Sheet, offered: &[&KindOfVisit]) {
    if sheet.heading(KIND).is_none() {
        return;
    }
    for kind in offered {
        let fields = crate::lists::fields_of_columns(sheet, &kind.fields);
        for (column, field) in sheet.columns.iter_mut().zip(fields) {
            column.field = column.field.take().or_else(|| Some(format!("field.{}", field?.name)));
        }
    }
}

fn period(row: &Row, reader: &MomentReader) -> Result<[DateTime; 2], ApiError> {
    let no_time = |field| refusal(field, "cell-time", "this is not a date and time; write, for example, 2026-12-24 09:00");
    let read = |field, text: Option<&str>| {
        reader.read(text.unwrap_or_default()).map_err(|problem| match problem {
            Unreadable::Order => refusal(field, "cell-order", "the day or the month can be first; choose the order, or write 2026-12-24"),
            Unreadable::Format => no_time(field),
        })
    };
    let moment = |day_field: &'static str, field: &'static str, text: Option<&str>| {
        let (day, own) = (read(day_field, row.cell(day_field))?, read(field, text)?);
        if day.date.is_none() && day.time.is_some() {
            return Err(no_time(day_field));
        }
        Ok(Moment { date: own.date.or(day.date), time: own.time.or(day.time) })
    };
    let (from, until) = range(row).map_or((row.cell("from"), row.cell("until")), |(from, until)| (Some(from), Some(until)));
    let (first, last) = (moment("date", "from", from)?, moment("end_date", "until", until)?);
    let (start, end) = (first.time.ok_or_else(|| no_time("from"))?, last.time.ok_or_else(|| no_time("until"))?);
    // From 1:00 until 3:00 pm rarely begins at night.
    let has_half = |cell: Option<&str>, half: &str| cell.is_some_and(|text| text.to_lowercase().replace('.', "").ends_with(half));
    if has_half(until, "pm") && from.is_some() && !has_half(from, "am") && (1..end.hour() - 11).contains(&start.hour()) {
        return Err(refusal("from", "cell-half", "this can be in the morning or later; add am or pm"));
    }
    let day = first.date.ok_or_else(|| refusal("from", "cell-date", "the date is missing; write it here, or add a column `Date`"))?;
    let (from, until) = (day.to_datetime(start), last.date.unwrap_or(day).to_datetime(end));
    let next_morning = until.tomorrow().ok().filter(|next| last.date.is_none() && next.duration_since(from) <= NIGHT_SHIFT_MAX);
    if until.duration_since(from) > SignedDuration::from_hours(UNCONFIRMED_DAYS_MAX * 24) {
        return Err(refusal("until", "import-long", "the visit would last more than two weeks; if that is right, enter it by itself"));
    }
    Ok([from, next_morning.unwrap_or(until)])
}

/// Changes the cells themselves, because the page sends them again as texts.
pub fn restore_typed_times(sheet: &mut Sheet) {
    for row in &mut sheet.rows {
        for (at, (cell, column)) in row.cells.iter_mut().zip(&sheet.columns).enumerate() {
            if matches!(column.field.as_deref(), Some("from" | "until"))
                && row.numeric.contains(&at)
                && let Some(time) = typed_time(cell)
            {
                *cell = time;
            }
        }
    }
}

/// A workbook stores a typed 9.30 as the number 9.3. But 9.5 can be half past nine, and 0.3 is a part of a day.
fn typed_time(number: &str) -> Option<String> {
    let (hour, tens) = number.split_once('.')?;
    (matches!(hour.parse::<u8>(), Ok(1..=23)) && matches!(tens, "1" | "2" | "3" | "4")).then(|| format!("{hour}:{tens}0"))
}

/// `9:00-11:00` in one cell. In `2-4 pm`, the start would be misread.
fn range<'s>(row: &Row<'s>) -> Option<(&'s str, &'s str)> {
    let cell = row.cell("from").filter(|_| row.cell("until").is_none())?;
    let has_half = |time: &str| time.contains(['m', 'M']);
    cell.split_once(['-', '–']).filter(|(from, until)| !until.contains('-') && has_half(from) == has_half(until))
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_systems::workbook::ListOptions;

    fn sheet(text: String) -> Sheet {
        crate::lists::read(text.into(), &COLUMNS, ListOptions { without_header: &WITHOUT_HEADER, ..ListOptions::default() }).unwrap()
    }

    fn read(text: String) -> Result<NewVisit, String> {
        let reader = MomentReader { zone: jiff::tz::TimeZone::UTC, today: Some(jiff::civil::date(2027, 1, 1)), month_first: None };
        let sheet = sheet(text);
        assert_eq!(missing_columns(&sheet), [""; 0]);
        let refused = |error: ApiError| ["field", "reason"].map(|key| error.details[key].as_str().unwrap()).join(" ");
        visit(&sheet.row(&sheet.rows[0]).unwrap(), &reader, None).map_err(refused)
    }

    #[test]
    fn times_are_read_as_they_are_meant_or_refused_with_their_column() {
        for (headings, cells, expected) in [
            ("Datum;Von;Bis", "3.2.2027;9:00;11.30", "02-03T09:00 02-03T11:30"),
            ("Date;From;End date;Until", "3-Feb-27;9:00;5 Feb 2027;5 pm", "02-03T09:00 02-05T17:00"),
            ("Start date;End date", "2027-02-03 09:00;2027-02-03 10:00", "02-03T09:00 02-03T10:00"),
            ("Date;From;Until", "2027-02-03;22:00;6:00", "02-03T22:00 02-04T06:00"),
            ("Date;From;Until", "2027-02-03;18:00;24:00", "02-03T18:00 02-03T23:59"),
            ("Date;From;Until", "2027-02-03;9:00;5:00", "02-03T09:00 02-03T05:00"),
            ("Datum;Uhrzeit", "3.2.;9 – 11 Uhr", "02-03T09:00 02-03T11:00"),
            ("Date;From;Until", "2027-02-03;2-4 pm;", "from cell-time"),
            ("Date;From;End date;Until", "3.2.;9:00;5.02;17:00", "end_date cell-time"),
            ("Date;From;Until", "2027-02-03;1:00;3:00 pm", "from cell-half"),
            ("Date;From;Until;Status", "2027-02-03;9:00;11:00;Abgesagt", "status cell-cancelled"),
            ("From;Until", "soon;11:00", "from cell-time"),
            ("From;Until", "3/4/2027 9:00;11:00", "from cell-order"),
            ("From;Until", "9:00;11:00", "from cell-date"),
            ("From;Until", "2027-02-03 9:00;", "until cell-time"),
            ("From;Until", "2027-02-03 9:00;2027-03-03 10:00", "until import-long"),
        ] {
            let visit = read(format!("Visitors\n\nName;Host;{headings}\nVera;anna;{cells}\n"));
            let (Ok(found) | Err(found)) = visit.map(|visit| format!("{} {}", &visit.from.unwrap()[5..], &visit.until.unwrap()[5..]));
            assert_eq!(found, expected, "{cells}");
        }
    }

    #[test]
    fn a_time_that_a_workbook_stores_as_a_number_is_read_unless_it_has_two_meanings() {
        let reader = MomentReader { zone: jiff::tz::TimeZone::UTC, today: None, month_first: None };
        for (number, expected) in [("9.3", Some("09:30:00")), ("9.15", Some("09:15:00")), ("9.5", None)] {
            let mut sheet = sheet(format!("Date;From;Until\n30. 12. 2026;{number};11"));
            sheet.rows[0].numeric.push(1);
            restore_typed_times(&mut sheet);
            let row = sheet.row(&sheet.rows[0]).unwrap();
            assert_eq!(period(&row, &reader).ok().map(|[from, _]| from.time().to_string()).as_deref(), expected);
        }
    }

    #[test]
    fn visitors_and_hosts_are_read_as_people_write_them() {
        for (headings, cells) in [
            ("Full name;First name;Last name;E-Mail;Host;Plate", "Vera Vogel;Vera;Vogel;v@example.org;a@example.com;-"),
            ("Name;Vorname;Mail;Ansprechpartner:in;Kennzeichen", "Vogel;Vera;Vogel, Vera <v@example.org>;Anna <a@example.com>;kein"),
            ("Guest;Host", "Vera Vogel <v@example.org>;a@example.com"),
        ] {
            let NewVisit { visitor, host, car, .. } = read(format!("From;Until;{headings}\n3.2. 9:00;10:00;{cells}")).unwrap();
            assert_eq!([visitor.name, visitor.email.unwrap(), host.unwrap()], ["Vera Vogel", "v@example.org", "a@example.com"]);
            assert!(car.is_none(), "{cells}");
        }
        let without_header = |host: &str| read(format!("\"Lind, Vera\",\"ACME, Inc.\",,,{host},orion,2027-02-03 9:00,11:00\n"));
        assert_eq!(without_header("anna").unwrap().visitor.company.as_deref(), Some("ACME, Inc."));
        assert_eq!(without_header("").unwrap_err(), "host cell-host");
        assert_eq!(missing_columns(&sheet("Name\tVon\nVera\t9:00".into())), ["host", "until"]);
    }
}
