//! The history of a door as one table. Its first rows say what it covers.

use crate::api::table_file::Table;
use spalla_api::Time;
use spalla_api::access::history::{ChangedKey, DoorHistory, DoorHistoryLine, TimeRange};
use spalla_api::access::rules::Titled;
use spalla_engine::core::local_time::AppliedTimeZone;

pub(super) fn table() -> Table<DoorHistoryLine> {
    Table {
        sheet: "Door history",
        columns: ["What", "From", "Until", "Name", "Id", "Details"].map(|heading| (heading.to_owned(), false)).into(),
        cells: Box::new(|line: &DoorHistoryLine| {
            [&line.what, &line.from, &line.until, &line.name, &line.id, &line.details].map(String::clone).into()
        }),
    }
}

pub(super) fn lines(history: &DoorHistory, zone: &AppliedTimeZone) -> Vec<DoorHistoryLine> {
    let local =
        |at: Time| zone.rules.to_wall(at.0).to_iso8601().replace('T', " ").chars().take("2027-01-18 07:00:00".len()).collect::<String>();
    let line = |what: &str, who: &Titled, details: &str| DoorHistoryLine {
        what: what.into(),
        name: who.title.clone(),
        id: who.id.clone(),
        details: details.into(),
        ..DoorHistoryLine::default()
    };
    let during = |range: &TimeRange, line: DoorHistoryLine| DoorHistoryLine { from: local(range.from), until: local(range.until), ..line };
    let door = &history.door;
    let mut lines = vec![
        during(&history.period, line("period", door, &zone.name)),
        DoorHistoryLine { from: local(history.known_since), ..line("known since", door, "nothing is reported about earlier times") },
    ];
    if !history.has_passes_of_site {
        lines.push(line("incomplete", door, "passes that the building has issued are missing; export at one of its gateways"));
    }
    if history.changes_left_out > 0 {
        lines.push(line("incomplete", door, &format!("{} further changes are in the audit trail", history.changes_left_out)));
    }
    let states =
        [("unlocked", &history.unlocked), ("PIN needed", &history.pin_demanded), ("two people needed", &history.two_people_demanded)];
    for (what, ranges) in states {
        lines.extend(ranges.iter().map(|range| during(range, line(what, door, ""))));
    }
    for row in &history.people {
        let rules = row.rules.iter().map(|rule| rule.title.as_str());
        let details =
            rules.chain(row.by_pass.then_some("pass")).chain(row.has_left.then_some("has left since")).collect::<Vec<_>>().join("; ");
        lines.extend(row.could_enter.iter().map(|range| during(range, line("could enter", &row.person, &details))));
        if row.could_enter.is_empty() {
            lines.push(line("had a right, but was blocked or had no valid badge or PIN", &row.person, &details));
        }
    }
    for change in &history.changes {
        let key = |key: &ChangedKey| format!("; {}: {} -> {}", key.key, key.from.join(", "), key.to.join(", "));
        let keys: String = change.keys.iter().map(key).collect();
        let details =
            format!("{} {} {} ({}){keys}; record {}", change.action, change.kind, change.resource.title, change.resource.id, change.seq);
        lines.push(DoorHistoryLine { from: local(change.at), ..line("change", &change.by, &details) });
    }
    lines
}
