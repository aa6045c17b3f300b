//! The columns whose heading names an attribute or a certificate. A list can have many of each.

use super::mapping::{ATTRIBUTE_PREFIX, CERTIFICATE_PREFIX};
use super::row::is_damaged;
use super::{RowProblem, last_days};
use crate::lists::{Sheet, SheetRow, has_value};
use crate::resources::apply::DeclaredPerson;

/// The last day of a certificate that does not expire.
const NO_EXPIRY: &str = "9999-12-31";

/// An empty cell removes the value: whoever has left the night shift, or lost a licence, must not keep its doors.
pub(super) fn read(
    sheet: &Sheet,
    row: &SheetRow,
    month_first: Option<bool>,
    person: &mut DeclaredPerson,
    before: Option<&DeclaredPerson>,
) -> Result<(), RowProblem> {
    let known = before.and_then(|known| known.attributes.clone()).unwrap_or_default();
    let mut attributes = known.clone();
    for (at, column) in sheet.columns.iter().enumerate() {
        let Some(field @ ("attribute" | "certificate")) = column.field.as_deref() else { continue };
        let cell = row.cells.get(at).map_or("", String::as_str);
        if is_damaged(cell) {
            return Err(RowProblem::Damaged(cell.into()));
        }
        if field == "attribute" {
            let name = column.heading.strip_prefix(ATTRIBUTE_PREFIX).unwrap_or(&column.heading).trim();
            let name = known.keys().map(String::as_str).find(|own| own.eq_ignore_ascii_case(name)).unwrap_or(name);
            attributes.retain(|own, _| !own.eq_ignore_ascii_case(name));
            if has_value(field, cell) {
                attributes.insert(name.into(), cell.split_whitespace().collect::<Vec<_>>().join(" "));
            }
        } else if has_value(field, cell) {
            let day = last_days::read(cell, month_first).ok_or_else(|| RowProblem::BadDay(cell.into()))?;
            person.certificates.insert(certificate_name(&column.heading), if day.is_empty() { NO_EXPIRY.into() } else { day });
        } else {
            person.certificates.remove(&certificate_name(&column.heading));
        }
    }
    person.attributes = (attributes != known).then_some(attributes);
    Ok(())
}

/// As policies name them: `Safety briefing` is `safety-briefing`.
fn certificate_name(heading: &str) -> String {
    if let Some(exact) = heading.strip_prefix(CERTIFICATE_PREFIX) {
        return exact.trim().into();
    }
    heading.to_lowercase().split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).collect::<Vec<_>>().join("-")
}
