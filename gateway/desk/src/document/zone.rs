//! The machine-readable zone of ICAO Doc 9303. Nothing is repaired: a wrong check digit is an error.

use super::model::{Document, Kind, ReadError};
use jiff::civil::Date;
use mrz::MrzDate;
use spalla_shared::names::DocumentName as Name;

/// A year of expiry that is further ahead belongs to the last century.
const YEARS_AHEAD_MAX: i16 = 50;

pub fn read(scan: &str, today: Date) -> Result<Document, ReadError> {
    let text = characters(scan).ok_or(ReadError::Unknown)?;
    // Scanners can drop the line ends, so the length decides.
    let zone = match text.len() {
        72 | 88 if text.starts_with('V') => return Err(ReadError::Visa),
        // French cards from before 2021 have a layout of their own, without a date of expiry.
        72 if text.starts_with("IDFRA") => return Err(ReadError::Incomplete),
        72 => mrz::parse_td2(&text[..36], &text[36..]),
        88 => mrz::parse_td3(&text[..44], &text[44..]),
        90 => mrz::parse_td1(&text[..30], &text[30..60], &text[60..]),
        _ => return Err(ReadError::Unknown),
    };
    let zone = zone.map_err(|_| ReadError::Unknown)?;
    if !zone.checksum_consistent() {
        return Err(ReadError::CheckDigit);
    }
    let kind = if text.starts_with('P') { Kind::Passport } else { Kind::IdCard };
    let country = if zone.issuing_country == "D" { "DEU" } else { &zone.issuing_country };
    // A name that fills its field may be cut short. The field ends the first of two lines, or the third.
    let name_end = if text.len() == 90 { text.len() } else { text.len() / 2 };
    let name =
        Name::new(&zone.surname, &zone.given_names).map(|name| if text[..name_end].ends_with('<') { name } else { name.filling_zone() });
    Document::new(kind, country, expiry(zone.date_of_expiry, today), zone.full_document_number(), name)
}

/// The lines without anything between them. `None`: the scan has characters that no zone has.
fn characters(scan: &str) -> Option<String> {
    let text: String = scan.chars().filter(|letter| !letter.is_whitespace() && !letter.is_control()).collect();
    // The kind of the code, such as `]o2`.
    let text = text.strip_prefix(']').and_then(|rest| rest.get(2..)).unwrap_or(&text);
    // A scanner that is set to an American keyboard, at a computer with a German one.
    let is_qwertz = text.contains(';') && !text.contains('<');
    let meant = |letter| match letter {
        ';' if is_qwertz => Some('<'),
        'Y' if is_qwertz => Some('Z'),
        'Z' if is_qwertz => Some('Y'),
        'A'..='Z' | '0'..='9' | '<' => Some(letter),
        _ => None,
    };
    text.chars().map(meant).collect()
}

fn expiry(date: MrzDate, today: Date) -> Option<Date> {
    let MrzDate::Calendar(date) = date else { return None };
    let year = i16::try_from(date.year).ok()?;
    let year = if year - today.year() > YEARS_AHEAD_MAX { year - 100 } else { year };
    Date::new(year, date.month.try_into().ok()?, date.day.try_into().ok()?).ok()
}
