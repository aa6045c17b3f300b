//! What goes on in the buildings and needs a person. The list “Needs you” shows it around the problems of the installation.

use super::Building;
use serde::Serialize;

/// In the order of their urgency.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Kind {
    Emergency,
    Sought,
    Alarms,
    Waiting,
    Overstayed,
}

#[derive(Debug, Serialize)]
pub struct Need<'a> {
    kind: Kind,
    /// It comes before the problems.
    is_urgent: bool,
    /// Of the building.
    name: &'a str,
    title: &'a str,
    count: usize,
}

pub fn list<'a>(buildings: &[Building<'a>]) -> Vec<Need<'a>> {
    let mut needs = Vec::new();
    for building in buildings {
        let site = building.site;
        let title = site.title.as_deref().filter(|title| !title.is_empty()).unwrap_or(&site.name);
        let figures = building.figures.cloned().unwrap_or_default();
        let counts = [
            (Kind::Emergency, usize::from(building.locked || building.modes.is_some() || building.is_evacuated)),
            (Kind::Sought, building.sought),
            (Kind::Alarms, building.alarms),
            (Kind::Waiting, figures.waiting_long),
            (Kind::Overstayed, figures.overstayed),
        ];
        for (kind, count) in counts.into_iter().filter(|(_, count)| *count > 0) {
            needs.push(Need { kind, is_urgent: kind < Kind::Waiting, name: &site.name, title, count });
        }
    }
    needs.sort_by_key(|need| need.kind);
    needs
}
