//! The history of a door as one table. Its first rows say what it covers.

use crate::api::table_file::Table;
use spalla_api::Time;
use spalla_api::access::answers::PassageRow;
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

/// `has_more`: the period has older passages than these.
pub(super) fn lines(history: &DoorHistory, passages: &[PassageRow], has_more: bool, zone: &AppliedTimeZone) -> Vec<DoorHistoryLine> {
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
    if has_more {
        lines.push(line("incomplete", door, "older admissions and refusals are missing; export a shorter period"));
    }
    let unknown = Titled { id: String::new(), title: "unknown".into() };
    for row in passages {
        let who = row.person.as_ref().unwrap_or(&unknown);
        lines.push(DoorHistoryLine { from: local(row.at), ..line(outcome(row), who, &circumstances(row)) });
    }
    let states =
        [("unlocked", &history.unlocked), ("PIN needed", &history.pin_demanded), ("two people needed", &history.two_people_demanded)];
    for (what, ranges) in states {
        lines.extend(ranges.iter().map(|range| during(range, line(what, door, ""))));
    }
    for row in &history.people {
        let rules = row.rules.iter().map(|rule| rule.title.as_str());
        let details =
            rules.chain(row.by_pass.then_some("pass")).chain(row.has_left.then_some("deactivated since")).collect::<Vec<_>>().join("; ");
        lines.extend(row.could_enter.iter().map(|range| during(range, line("could enter", &row.person, &details))));
        if row.could_enter.is_empty() {
            lines.push(line("had a right, but was blocked or had no valid badge or PIN", &row.person, &details));
        }
    }
    for change in &history.changes {
        let key = |key: &ChangedKey| format!("; {}: {} -> {}", key.key, key.from.join(", "), key.to.join(", "));
        let keys: String = change.keys.iter().map(key).collect();
        let kind = if change.is_spare { "spare card of" } else { change.kind.as_str() };
        let details = format!("{} {kind} {} ({}){keys}; record {}", change.action, change.resource.title, change.resource.id, change.seq);
        lines.push(DoorHistoryLine { from: local(change.at), ..line("change", &change.by, &details) });
    }
    lines
}

fn outcome(row: &PassageRow) -> &'static str {
    match (row.granted, row.is_exit) {
        _ if row.opened_for.is_some() => "opened by hand",
        (true, false) => "admitted",
        (true, true) => "let out",
        (false, false) => "refused",
        (false, true) => "exit refused",
    }
}

fn circumstances(row: &PassageRow) -> String {
    let parts = [
        row.opening_problem.as_ref().map(|problem| format!("opening failed or is unconfirmed: {problem}")),
        row.opened_for.clone(),
        row.reason.clone(),
        row.rule.as_ref().map(|rule| format!("rule {}", rule.title)),
        row.is_spare.then(|| "spare card".to_owned()),
        row.by_controller.then(|| "decided by the controller".to_owned()),
        row.badge.clone(),
    ];
    parts.into_iter().flatten().collect::<Vec<_>>().join("; ")
}
