//! The PDF417 code on driving licences and identity cards of the USA and Canada: a header, then fields that begin with an id of three letters.
//!
//! The offsets in the header are ignored. Issuers get them wrong, and scanners drop or replace the control characters that they count.

use super::model::{Document, Kind, ReadError};
use jiff::civil::Date;
use spalla_shared::names::DocumentName as Name;
use std::collections::BTreeMap;

const ID_LEN: usize = 3;
/// Bytes before the file type: `@`, control characters, and what a scanner makes of them.
const PREFIX_LEN_MAX: usize = 40;
/// For codes without the field of the country.
const CANADIAN_ISSUERS: &str = "604426 604428 604429 604432 604433 636012 636013 636016 636017 636028 636044 636048 990876";

type Fields<'a> = BTreeMap<&'a str, &'a str>;

/// `None`: the scan has no such header.
pub fn read(scan: &str) -> Option<Result<Document, ReadError>> {
    let start = ["ANSI ", "AAMVA"].iter().filter_map(|mark| scan.find(mark)).min().filter(|at| *at <= PREFIX_LEN_MAX)?;
    let (issuer, rest) = scan[start + 5..].split_at_checked(6).filter(|(issuer, _)| is_digits(issuer))?;
    Some(read_subfile(issuer, rest.trim_start_matches(|letter: char| letter.is_ascii_digit())))
}

/// `text` begins with the directory of the subfiles.
fn read_subfile(issuer: &str, text: &str) -> Result<Document, ReadError> {
    let kind = if text.starts_with("ID") { Kind::IdCard } else { Kind::DrivingLicence };
    let first = (0..text.len()).find(|at| begins_field(text, *at)).ok_or(ReadError::Unknown)?;
    let mut fields = separated(&text[first..]);
    if !fields.contains_key("DAQ") || !fields.contains_key("DBA") {
        fields = joined(&text[first..])?;
    }
    let field = |ids: &[&str]| ids.iter().find_map(|id| fields.get(id).copied().filter(|value| is_given(value)));
    let with_middle = |given: &str| format!("{given} {}", field(&["DAD"]).unwrap_or_default());
    let name = match (field(&["DCS", "DAB"]), field(&["DAC", "DCT"]), field(&["DAA"])) {
        (Some(surname), Some(given), _) => Name::new(surname, &with_middle(given)),
        (_, _, Some(whole)) => whole_name(whole),
        // An interrupted scan must not look like somebody with a single name.
        (Some(surname), None, None) if fields.contains_key("DAC") || fields.contains_key("DCT") => Name::new(surname, ""),
        (None, Some(given), None) if fields.contains_key("DCS") => Name::new("", &with_middle(given)),
        _ => None,
    };
    // Each part of the name has its own mark. `U`, for unknown, is not taken for truncated: that would accept more names.
    let marks = [("DDE", ["DCS", "DAB"].as_slice()), ("DDF", ["DAC", "DCT"].as_slice()), ("DDG", ["DAD"].as_slice())];
    let truncated = marks.into_iter().filter(|(mark, _)| fields.get(mark) == Some(&"T")).filter_map(|(_, ids)| field(ids));
    let name = name.map(|name| truncated.fold(name, Name::with_truncated));
    let of_issuer = if CANADIAN_ISSUERS.split(' ').any(|known| known == issuer) { "CAN" } else { "USA" };
    let country = field(&["DCG"]).filter(|country| matches!(*country, "USA" | "CAN" | "MEX")).unwrap_or(of_issuer);
    Document::new(kind, country, field(&["DBA"]).and_then(date), field(&["DAQ"]).unwrap_or_default(), name)
}

fn separated(text: &str) -> Fields<'_> {
    // Backwards, so that the first of two fields with one id counts.
    let lines = text.rsplit(is_separator).filter_map(|line| line.trim_start().split_at_checked(ID_LEN));
    lines.map(|(id, value)| (id, value.trim())).collect()
}

/// For scanners that send nothing between the fields. A name can contain an id, as HADDAD does; an id that occurs twice shows that.
fn joined(text: &str) -> Result<Fields<'_>, ReadError> {
    let mut starts = vec![0];
    for at in ID_LEN..text.len() {
        let last = starts[starts.len() - 1];
        // These names are not empty, so DAISY after `DAC` is no field.
        let value_len_min = usize::from(matches!(&text[last..last + ID_LEN], "DCS" | "DAC" | "DCT"));
        // Of ids that overlap, the later is the real one: LINDA before `DDF` contains `DAD`.
        if at >= last + ID_LEN + value_len_min && begins_field(text, at) && !begins_field(text, at + 1) && !begins_field(text, at + 2) {
            starts.push(at);
        }
    }
    let mut fields = Fields::new();
    for (start, end) in starts.iter().zip(starts[1..].iter().chain([&text.len()])) {
        let (id, value) = text[*start..*end].split_at(ID_LEN);
        if fields.insert(id, value.split(is_separator).next().unwrap_or_default().trim()).is_some() {
            return Err(ReadError::Separators);
        }
    }
    fields.entry("DAQ").and_modify(|number| *number = without_next_field(number));
    Ok(fields)
}

/// A field with any id can follow the number, whose end is stored.
fn without_next_field(number: &str) -> &str {
    let triples = number.as_bytes().windows(ID_LEN).enumerate();
    let next = triples.skip_while(|(_, id)| !id[0].is_ascii_digit()).find(|(_, id)| matches!(id, [b'D', b'A'..=b'D', b'A'..=b'Z']));
    next.map_or(number, |(at, _)| &number[..at])
}

/// Whether a known id is at this byte, followed by what its value can begin with.
fn begins_field(text: &str, at: usize) -> bool {
    let Some((id, value)) = text.get(at..).and_then(|rest| rest.split_at_checked(ID_LEN)) else { return false };
    match id {
        "DBA" | "DBB" | "DBD" | "DDB" | "DDC" | "DDH" | "DDI" | "DDJ" => value.get(..8).is_some_and(is_digits),
        "DAU" | "DAW" | "DDD" | "DDK" | "DDL" => value.get(..1).is_some_and(is_digits),
        "DDE" | "DDF" | "DDG" => value.starts_with(['N', 'T', 'U']) && value[1..].starts_with(|next| next == 'D' || is_separator(next)),
        // The class in the first version has up to four characters, and the restrictions follow it.
        "DAR" => (0..=4).any(|len| value.get(len..).is_some_and(|rest| rest.starts_with("DAS"))),
        "DAA" | "DAB" | "DAC" | "DAD" | "DAG" | "DAI" | "DAJ" | "DAQ" | "DBC" => true,
        "DCA" | "DCB" | "DCD" | "DCF" | "DCG" | "DCK" | "DCS" | "DCT" | "DCU" => true,
        _ => false,
    }
}

/// `SURNAME,FIRST,MIDDLE`; in Pennsylvania, `FIRST MIDDLE SURNAME`.
fn whole_name(text: &str) -> Option<Name> {
    let turned = || text.rsplit_once(' ').map(|(given, surname)| (surname, given));
    let (surname, given) = text.split_once([',', '$']).or_else(turned).unwrap_or((text, ""));
    Name::new(surname, given)
}

/// Issuers of both countries use both orders. No month is 19 or higher.
fn date(text: &str) -> Option<Date> {
    let text = text.get(..8).filter(|text| is_digits(text))?;
    let (year, rest) = if text >= "19" { text.split_at(4) } else { (&text[4..], &text[..4]) };
    Date::new(year.parse().ok()?, rest[..2].parse().ok()?, rest[2..].parse().ok()?).ok()
}

fn is_given(value: &str) -> bool {
    !matches!(value, "" | "NONE" | "UNAVL" | "UNAVAIL")
}

fn is_separator(letter: char) -> bool {
    letter.is_control() || letter == '|'
}

fn is_digits(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_digit())
}
