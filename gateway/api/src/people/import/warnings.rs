//! Names what an import does differently from what its list seems to state. Changes no plan.

use super::{Effect, Planned, last_days};
use crate::lists::{ListRemark, ListRemarkKind, Sheet};
use crate::resources::apply::DeclaredResources;
use std::collections::{BTreeMap, HashSet};

const START_HEADINGS: [&str; 9] =
    ["start", "start date", "hire date", "first day", "valid from", "eintritt", "eintrittsdatum", "startdatum", "gültig ab"];

/// The people who get access now, although their row has a later start date.
pub(super) fn later_starts(sheet: &Sheet, people: &[Planned], today: &str) -> Option<ListRemark> {
    let at = sheet.columns.iter().position(|column| START_HEADINGS.contains(&column.heading.to_lowercase().as_str()))?;
    let cells = || sheet.rows.iter().filter_map(|row| Some((row.number, row.cells.get(at)?.as_str())));
    let order = last_days::order(cells().map(|(_, cell)| cell));
    let is_later =
        |cell: &str| [false, true].into_iter().filter_map(|guess| last_days::read(cell, order.or(Some(guess)))).any(|day| *day > *today);
    let later: HashSet<usize> = cells().filter(|(_, cell)| is_later(cell)).map(|(number, _)| number).collect();
    let early = people.iter().filter(|one| one.effect == Effect::Comes && one.row.is_some_and(|row| later.contains(&row)));
    ListRemark::of(ListRemarkKind::LaterStart, early.map(|one| one.person.id.clone()))
}

/// The people of a feed or an identity provider who get another department.
pub(super) fn overruled_systems(declared: &DeclaredResources, people: &[Planned]) -> Option<ListRemark> {
    let of_systems: HashSet<&String> = declared.people_of_systems.iter().flatten().collect();
    let moved = people.iter().filter(|one| one.changes.contains(&"department") && of_systems.contains(&one.person.id));
    ListRemark::of(ListRemarkKind::OverruledSystem, moved.map(|one| one.person.id.clone()))
}

/// Rules ignore only the case of the letters A to Z, so `BÜRO` is not `Büro`.
pub(super) fn similar_departments(declared: &DeclaredResources, people: &[Planned]) -> Option<ListRemark> {
    let stated = || people.iter().map(|one| &one.person).filter(|person| person.department.is_some());
    let ids: HashSet<&String> = stated().map(|person| &person.id).collect();
    let others = declared.people.iter().filter(|person| !ids.contains(&person.id));
    let mut spellings: BTreeMap<String, BTreeMap<String, &str>> = BTreeMap::new();
    for name in stated().chain(others).filter_map(|person| person.department.as_deref()) {
        spellings.entry(spalla_shared::search_text::folded(name)).or_default().insert(name.to_ascii_lowercase(), name);
    }
    let similar = spellings.into_values().filter(|names| names.len() > 1);
    ListRemark::of(ListRemarkKind::SimilarDepartments, similar.map(|names| Vec::from_iter(names.into_values()).join(" / ")))
}
