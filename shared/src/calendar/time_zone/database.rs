//! Resolves a time zone with the time zone database of this machine. Never called by replicated code.

use super::TimeZoneRules;
use crate::suggest;
use crate::time::Timestamp;
use crate::unicode::Case;
use jiff::civil::date;
use jiff::tz::{TimeZone, db};

/// The table starts one year before the current one, for late events, and ends this many years after it.
const YEARS_AHEAD: i16 = 20;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("there is no time zone `{name}`; {hint}")]
pub struct UnknownTimeZone {
    pub name: String,
    pub hint: String,
}

/// The rules of an IANA time zone for the years around `at`. They are the same for all of `at`'s year, so that two gateways with the
/// same database propose the same table.
pub fn resolve(name: &str, at: Timestamp) -> Result<TimeZoneRules, UnknownTimeZone> {
    // Without a database, UTC still works.
    if name == "UTC" {
        return Ok(TimeZoneRules::default());
    }
    let zone = find(name)?;
    let year = jiff::Timestamp::from_millisecond(at.millis()).unwrap_or_default().to_zoned_datetime(TimeZone::UTC).year().clamp(1, 9000);
    let start_of = |year| TimeZone::UTC.to_timestamp(date(year, 1, 1).at(0, 0, 0, 0)).unwrap_or_default();
    let (start, end) = (start_of(year - 1), start_of(year + 1 + YEARS_AHEAD));
    let mut rules = TimeZoneRules { initial_offset: zone.to_offset(start).seconds(), transitions: Vec::new() };
    let mut offset = rules.initial_offset;
    for transition in zone.following(start).take_while(|transition| transition.timestamp() < end) {
        // Other transitions change only the abbreviation.
        if transition.offset().seconds() != offset {
            offset = transition.offset().seconds();
            rules.transitions.push((transition.timestamp().as_second(), offset));
        }
    }
    Ok(rules)
}

/// Database names are compared without case; the declared name must be the exact one, because people search for it.
fn find(name: &str) -> Result<TimeZone, UnknownTimeZone> {
    let unknown = |hint: String| UnknownTimeZone { name: name.into(), hint };
    match db().get(name) {
        Ok(zone) if zone.iana_name().is_none_or(|known| known == name) => Ok(zone),
        Ok(zone) => Err(unknown(format!("write `{}`", zone.iana_name().unwrap_or("UTC")))),
        Err(_) => {
            let known: Vec<String> = db().available().map(|zone| zone.to_string()).collect();
            if known.is_empty() {
                return Err(unknown("this machine has no time zone database: install the package `tzdata`".into()));
            }
            Err(unknown(suggestion(name, &known)))
        }
    }
}

fn suggestion(name: &str, known: &[String]) -> String {
    let city = |zone: &str| zone.rsplit('/').next().unwrap_or_default().lower_case();
    let wanted = city(name).replace(' ', "_");
    // `Berlin` and `Germany/Berlin` are further from `Europe/Berlin` than a misspelling.
    let same_city = known.iter().find(|zone| zone.contains('/') && city(zone) == wanted).map(String::as_str);
    let near_city = || {
        let cities: Vec<String> = known.iter().map(|zone| city(zone)).collect();
        let near = suggest::nearest(&wanted, cities.iter().map(String::as_str))?.to_owned();
        known.iter().find(|zone| zone.contains('/') && city(zone) == near).map(String::as_str)
    };
    match same_city.or_else(|| suggest::nearest(name, known.iter().map(String::as_str))).or_else(near_city) {
        Some(near) => format!("did you mean `{near}`?"),
        None => "use an IANA name such as `Europe/Berlin`".into(),
    }
}
