//! The column with the last day of each person.

use crate::lists::Sheet;
use spalla_shared::moment::read_day;

const NO_END: [&str; 8] = ["unlimited", "permanent", "never", "indefinite", "open", "unbefristet", "unbegrenzt", "offen"];

/// Whether the month is first in `3/4/2027`, if dates such as `3/31/2027` in the same column prove one order.
pub(super) fn order<'a>(cells: impl Iterator<Item = &'a str>) -> Option<bool> {
    let mut proofs = cells.filter_map(|cell| {
        let mut numbers = cell.split(['/', '-']).map(|part| part.parse::<u8>().ok());
        match (numbers.next()??, numbers.next()??) {
            (1..=12, 13..=31) => Some(true),
            (13..=31, 1..=12) => Some(false),
            _ => None,
        }
    });
    let first = proofs.next()?;
    proofs.all(|other| other == first).then_some(first)
}

/// As [`order`], by the columns with last days, or else by whole dates anywhere: one program has written all of them.
pub(super) fn order_in(sheet: &Sheet) -> Option<bool> {
    let cells = || sheet.rows.iter().flat_map(|row| sheet.columns.iter().zip(&row.cells));
    let last_days = cells().filter(|(column, _)| matches!(column.field.as_deref(), Some("valid_until" | "certificate")));
    let is_whole_date = |cell: &&str| matches!(cell.split('/').collect::<Vec<_>>()[..], [_, _, year] if year.len() == 4);
    order(last_days.flat_map(|(_, cell)| cell.lines())).or_else(|| order(cells().map(|(_, cell)| cell.as_str()).filter(is_whole_date)))
}

/// As [`read`], for joined columns such as the end of a contract and a termination date, with one line each.
pub(super) fn earliest(cell: &str, month_first: Option<bool>) -> Option<String> {
    let days: Vec<String> = cell.lines().map(|line| read(line, month_first)).collect::<Option<_>>()?;
    Some(days.into_iter().filter(|day| !day.is_empty()).min().unwrap_or_default())
}

/// `2027-03-31`, or empty for no end. `None`: unreadable, or what programs write for a missing date, such as 1900-01-01.
pub(super) fn read(cell: &str, month_first: Option<bool>) -> Option<String> {
    if NO_END.iter().any(|word| cell.eq_ignore_ascii_case(word)) {
        return Some(String::new());
    }
    let day = read_day(cell, month_first).ok().filter(|day| day.as_str() > "1971")?;
    Some(if day.starts_with("9999") { String::new() } else { day })
}
