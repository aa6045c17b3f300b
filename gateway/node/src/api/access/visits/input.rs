//! Checks what people enter about a visit. An error names the field and a stable reason in its `details`, so that a page can show it there.

use spalla_api::ApiError;
use spalla_api::access::visits::booking::{NewVisitor, RefusedField, VisitInterval, VisitRepeat};
use spalla_api::access::visits::buildings::VisitRoom;
use spalla_engine::State;
use spalla_engine::state::visit::Visitor;
use spalla_engine::visits::entry::SERIES_LEN_MAX;
use spalla_engine::visits::hours::DAYS_MAX;
use spalla_shared::field::{Field, FieldType, Locale};
use spalla_shared::id::PersonId;
use spalla_shared::names::name_key;
use spalla_shared::resource::Person;
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::DAY_MS;
use spalla_shared::time_zone::{TimeZoneRules, WallTime};
use spalla_shared::value::Value;
use std::sync::Arc;

/// Names, companies, addresses and reasons, characters.
pub const TEXT_LEN_MAX: usize = 200;
const NOTE_LEN_MAX: usize = 2_000;
/// Extensions of a company's own telephone system are shorter, and receive no messages.
const PHONE_DIGITS_MIN: usize = 5;
/// What may stand between a phone number and its extension.
const EXTENSION_WORDS: [&str; 6] = ["", "x", "ext", "extension", "dw", "durchwahl"];
/// A line of the machine-readable zone of an identity card. Those of passports are longer.
const ZONE_LINE_LEN_MIN: usize = 30;
/// Digits in the header of the code on a driving licence.
const ISSUER_LEN: usize = 6;
/// Longer daily hours across midnight are no night shift, but a first and a last day with other hours.
const NIGHT_MAX_MS: i64 = 16 * 60 * 60 * 1000;
/// A later start is a mistake in the year.
const AHEAD_MAX_MS: u64 = 2 * DAYS_MAX * DAY_MS.unsigned_abs();
pub const TODAY: &str = "today";

pub fn refusal(field: &str, reason: &str, message: impl AsRef<str>) -> ApiError {
    ApiError::invalid(format!("`{field}`: {}", message.as_ref())).with_details(RefusedField::new(field, reason))
}

/// One line without the blanks around it. `None`: it is empty.
pub fn line(field: &str, text: Option<&str>) -> Result<Option<Arc<str>>, ApiError> {
    let text = text.unwrap_or_default().split_whitespace().collect::<Vec<_>>().join(" ");
    bounded(field, &text, TEXT_LEN_MAX)
}

pub fn note(text: Option<&str>) -> Result<Option<Arc<str>>, ApiError> {
    bounded("note", &text.unwrap_or_default().trim().replace("\r\n", "\n").replace('\t', " "), NOTE_LEN_MAX)
}

fn bounded(field: &str, text: &str, len_max: usize) -> Result<Option<Arc<str>>, ApiError> {
    if text.chars().count() > len_max {
        return Err(refusal(field, "too-long", format!("longer than {len_max} characters; shorten it")));
    }
    // With the marks that reverse the direction of writing, a name could hide the words around it.
    if text
        .chars()
        .any(|letter| letter.is_control() && letter != '\n' || matches!(letter, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}'))
    {
        return Err(refusal(field, "control", "contains control characters; type it again"));
    }
    Ok((!text.is_empty()).then(|| text.into()))
}

pub fn name(field: &str, text: &str) -> Result<Arc<str>, ApiError> {
    if is_scan(text) {
        return Err(refusal(field, "name-scanned", "this is the scan of an identity document; type the name instead"));
    }
    let name = line(field, Some(text))?.filter(|name| name.contains(char::is_alphabetic) && !name_key(name).is_empty());
    name.ok_or_else(|| refusal(field, "name", "enter the name"))
}

/// Also a part of a scan: the end of its first line sends a form. A German keyboard turns `<` into `;`.
fn is_scan(text: &str) -> bool {
    let is_filler = |letter: char| matches!(letter, '<' | ';');
    let mut runs = text.split(|letter: char| !letter.is_ascii_alphanumeric() && !is_filler(letter));
    let upper = text.to_ascii_uppercase();
    let has_header = |mark: &str| upper.split(mark).skip(1).any(|rest| rest.bytes().take_while(u8::is_ascii_digit).count() >= ISSUER_LEN);
    runs.any(|run| run.len() >= ZONE_LINE_LEN_MIN && run.contains(is_filler)) || has_header("ANSI ") || has_header("AAMVA")
}

pub fn email(text: Option<&str>) -> Result<Option<Arc<str>>, ApiError> {
    let Some(text) = line("email", text)? else { return Ok(None) };
    let address = Field::new("email", FieldType::Email).parse(&Value::String(text), &Locale::plain());
    address.map(|address| Some(address.to_text())).map_err(|_| refusal("email", "email", "this is not an e-mail address"))
}

pub fn visitor(new: &NewVisitor) -> Result<Visitor, ApiError> {
    let name = name("name", &new.name)?;
    let phone = line("phone", new.phone.as_deref())?;
    let is_number = |phone: &Arc<str>| {
        let (number, extension) = phone.split_at(phone.find(char::is_alphabetic).unwrap_or(phone.len()));
        let word = extension.trim_end_matches(|c: char| !c.is_alphabetic()).to_lowercase();
        number.chars().filter(char::is_ascii_digit).count() >= PHONE_DIGITS_MIN && EXTENSION_WORDS.contains(&&*word)
    };
    if !phone.as_ref().is_none_or(is_number) {
        return Err(refusal("phone", "phone", "this is not a phone number; correct it, or leave it out"));
    }
    Ok(Visitor { name, company: line("company", new.company.as_deref())?, email: email(new.email.as_deref())?, phone, plate: None })
}

/// The active person with this id, address or name, or `Name (id)`. A first or a last name is enough if only one person has it.
pub fn host(mesh: &State, text: &str, is_host: impl Fn(&Person) -> bool) -> Result<PersonId, ApiError> {
    let text = line("host", Some(text))?.unwrap_or_default();
    let people: Vec<&Person> = mesh.active_people().filter(|person| is_host(person)).collect();
    match crate::called::by_any_name(&people, &text)[..] {
        [only] => Ok(only.id.clone()),
        [] => Err(refusal("host", "host", format!("no active person is called `{text}`"))),
        _ => Err(refusal("host", "host-ambiguous", format!("several people are called `{text}`; use the full name or the address"))),
    }
}

/// The room with this name or title.
pub fn room(rooms: &[VisitRoom], text: Option<&str>) -> Result<Option<Arc<str>>, ApiError> {
    let Some(wanted) = line("room", text)?.map(|text| text.to_lowercase()) else { return Ok(None) };
    let found = rooms
        .iter()
        .find(|room| room.name.to_lowercase() == wanted)
        .or_else(|| rooms.iter().find(|room| room.title.to_lowercase() == wanted));
    found.map(|room| Some(room.name.as_str().into())).ok_or_else(|| {
        let known: Vec<&str> = rooms.iter().map(|room| &*room.title).take(20).collect();
        refusal("room", "unknown-room", format!("this building has no such room for visitors; it has: {}", known.join(", ")))
    })
}

/// RFC 3339, or a local time of the building.
pub fn time(field: &str, text: &str, rules: &TimeZoneRules) -> Result<Timestamp, ApiError> {
    let at = WallTime::parse(text.trim()).map(|wall| rules.first_instant(wall)).or_else(|| Timestamp::parse_rfc3339(text.trim()));
    at.ok_or_else(|| refusal(field, "time", "write a time such as 2026-12-24T09:00, which is local to the building, or one with an offset"))
}

/// Start and end of a local day.
pub fn day(field: &str, text: &str, rules: &TimeZoneRules, now: Timestamp) -> Result<(Timestamp, Timestamp), ApiError> {
    let wall = if text == TODAY { Some(rules.to_wall(now)) } else { WallTime::parse(&format!("{text}T00:00")) };
    let WallTime(wall) = wall.ok_or_else(|| refusal(field, "day", "write a day such as 2026-12-24"))?;
    let midnight = wall - wall.rem_euclid(DAY_MS);
    Ok((rules.first_instant(WallTime(midnight)), rules.first_instant(WallTime(midnight + DAY_MS))))
}

/// Whether the visit is one of several days that pauses in between.
pub fn check_period(
    from: Timestamp,
    until: Timestamp,
    around_the_clock: bool,
    rules: &TimeZoneRules,
    now: Timestamp,
) -> Result<bool, ApiError> {
    if until <= from {
        return Err(refusal("until", "until-before-from", "the end must be later than the start"));
    }
    if until <= now {
        return Err(refusal("until", "until-in-the-past", "this time is over"));
    }
    if until.since(from) > DAYS_MAX * DAY_MS.unsigned_abs() {
        return Err(refusal("until", "until-too-long", format!("a visit can last {DAYS_MAX} days at most")));
    }
    if from.since(now) > AHEAD_MAX_MS {
        return Err(refusal("from", "from-too-late", "this is more than two years ahead; check the year"));
    }
    let (first, last) = (rules.to_wall(from).0, rules.to_wall(until).0);
    if around_the_clock || last - first <= DAY_MS {
        return Ok(false);
    }
    let is_across_midnight = last.rem_euclid(DAY_MS) <= first.rem_euclid(DAY_MS);
    if is_across_midnight && (last - first - 1).rem_euclid(DAY_MS) >= NIGHT_MAX_MS {
        let message =
            "on each day, the visit lasts from the time of its start to the time of its end; correct these, or set `around_the_clock`";
        return Err(refusal("until", "daily-hours", message));
    }
    Ok(true)
}

/// Start and end of the visits after the first one, at the same local times.
pub fn repeats(
    from: Timestamp,
    until: Timestamp,
    repeat: &VisitRepeat,
    rules: &TimeZoneRules,
) -> Result<Vec<(Timestamp, Timestamp)>, ApiError> {
    let (_, end) = day("last_day", &repeat.last_day, rules, from)?;
    let step = DAY_MS
        * match repeat.every {
            VisitInterval::Day | VisitInterval::WorkingDay => 1,
            VisitInterval::Week => 7,
            VisitInterval::TwoWeeks => 14,
        };
    let (first, last) = (rules.to_wall(from).0, rules.to_wall(until).0);
    if last - first > step {
        return Err(refusal("every", "repeat-overlaps", "one visit would last until after the start of the next"));
    }
    let is_meant = |shift: &i64| !matches!(repeat.every, VisitInterval::WorkingDay) || WallTime(first + shift).weekday() <= 5;
    let period = |shift: i64| (rules.first_instant(WallTime(first + shift)), rules.first_instant(WallTime(last + shift)));
    let periods = (1..).map(|number| number * step).filter(is_meant).map(period).take_while(|(from, _)| *from < end);
    let periods: Vec<_> = periods.take(SERIES_LEN_MAX).collect();
    match periods.len() {
        0 => Err(refusal("last_day", "repeat-none", "the visit would not take place again until this day")),
        SERIES_LEN_MAX => Err(refusal("last_day", "repeat-too-many", format!("an invitation can have {SERIES_LEN_MAX} visits at most"))),
        _ => Ok(periods),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::id::GroupId;

    fn london() -> TimeZoneRules {
        spalla_shared::time_zone::resolve("Europe/London", at("2027-01-01T00:00:00Z")).unwrap()
    }

    fn at(text: &str) -> Timestamp {
        Timestamp::parse_rfc3339(text).unwrap()
    }

    #[test]
    fn a_scanned_document_is_no_name() {
        let passport = format!("{:<<44}", "P<D<<OBRIEN<<SEAN");
        let licence = format!("@\n\u{1e}\rANSI 636014090002DL{}", "0".repeat(TEXT_LEN_MAX));
        for scan in [passport.replace('<', ";"), passport.to_lowercase(), passport, licence] {
            assert!(format!("{:?}", name("name", &scan)).contains("name-scanned"), "{scan}");
        }
        for typed in ["Seán O’Brien", "Mansi Patel", "Berg; Kai", "<b>Kai</b>", "Wolfeschlegelsteinhausenbergerdorff"] {
            assert!(name("name", typed).is_ok(), "{typed}");
        }
    }

    #[test]
    fn a_series_keeps_its_local_time_when_clocks_change() {
        let series = |every, last_day: &str| {
            let repeat = VisitRepeat { every, last_day: last_day.into() };
            let periods = repeats(at("2027-03-26T10:00:00Z"), at("2027-03-26T11:00:00Z"), &repeat, &london());
            periods.map(|periods| periods.iter().map(|(from, _)| from.to_rfc3339()[5..16].to_owned()).collect::<Vec<_>>()).ok()
        };
        assert_eq!(series(VisitInterval::Week, "2027-04-09").unwrap(), ["04-02T09:00", "04-09T09:00"]);
        assert_eq!(series(VisitInterval::WorkingDay, "2027-03-30").unwrap(), ["03-29T09:00", "03-30T09:00"]);
        assert_eq!(series(VisitInterval::Day, "2027-03-28").unwrap(), ["03-27T10:00", "03-28T09:00"]);
        for wrong in ["2027-04-01", "2026-01-01", "2040-01-01", "soon"] {
            assert_eq!(series(VisitInterval::Week, wrong), None, "{wrong}");
        }
    }

    #[test]
    fn a_visit_of_several_days_pauses_unless_it_is_around_the_clock() {
        let check = |from: &str, until: &str, around| {
            let [from, until] = [from, until].map(|text| time("from", &format!("2027-01-{text}"), &london()).unwrap());
            check_period(from, until, around, &london(), at("2027-01-02T00:00:00Z")).ok()
        };
        assert_eq!(check("04T10:00", "04T17:00", false), Some(false));
        assert_eq!(check("04T10:00", "06T17:00", false), Some(true));
        assert_eq!(check("04T22:00", "07T06:00", false), Some(true), "night shifts");
        assert_eq!(check("04T14:00", "06T12:00", false), None, "nobody means 22 hours each day");
        assert_eq!(check("04T10:00", "06T10:00", false), None);
        assert_eq!(check("04T14:00", "06T12:00", true), Some(false));
        assert_eq!(check("01T10:00", "01T17:00", false), None, "over");
    }

    #[test]
    fn a_host_is_found_as_people_write_the_name_and_never_guessed() {
        let mut mesh = State::new(GroupId::mesh());
        for (id, name, active) in [("am", "Anna Müller", true), ("ab@example.com", "Anna Berg", true), ("tom", "Tom Gone", false)] {
            mesh.people.insert(id.into(), Person { id: id.into(), name: name.into(), active: Some(active), ..Person::default() });
        }
        let found = |text| host(&mesh, text, |_| true).ok();
        for text in ["am", " anna  mueller ", "Müller", "Müller, Anna", "Anna Müller (am)"] {
            assert_eq!(found(text).as_deref(), Some("am"), "{text}");
        }
        assert_eq!(found("AB@example.com").as_deref(), Some("ab@example.com"));
        for text in ["Anna", "Tom Gone", "tom", "", "!", "Ann"] {
            assert_eq!(found(text), None, "{text}");
        }
    }
}
