//! Arranges records for reading: each once, and those of one visit, alarm or run of a flow together.

use crate::words::times::Calendar;
use serde::Serialize;
use serde_json::json;
use spalla_api::records::audit::{AuditCase, AuditRecord};
use spalla_shared::audit::{AuditAction, AuditCategory};
use spalla_shared::event::OwnEvent;
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// The mesh gets the alarm of a connected building within this time.
const RELAY_TIME_MAX_MS: u64 = 5_000;

/// A record, and the group in whose trail it was found.
#[derive(Serialize)]
pub struct Row {
    #[serde(flatten)]
    pub record: AuditRecord,
    pub trail: String,
}

#[derive(Serialize)]
pub struct Line {
    #[serde(flatten)]
    row: Row,
    /// See [`AuditRecord::fields`]. Empty if the data is no object.
    fields: serde_json::Map<String, serde_json::Value>,
    day: String,
    /// With seconds.
    time: String,
}

/// The records of one case, or consecutive ones without a case.
#[derive(Serialize)]
pub struct Section {
    case: Option<AuditCase>,
    lines: Vec<Line>,
}

/// `rows`: newest first. The originals stay, which are older than their copies.
pub fn remove_copies(rows: &mut Vec<Row>) {
    // Buildings record what they copy from the mesh, whose own record names the person.
    rows.retain(|row| row.record.actor.as_str() != "group:mesh");
    let door_alarms = rows.iter().filter_map(|Row { record, .. }| {
        let source = spalla_api::records::names::id_in(record.actor.as_str());
        let kind = match AuditAction::parse(&record.action)? {
            AuditAction::DoorForced => OwnEvent::DoorForced,
            AuditAction::DoorDuress => OwnEvent::Duress,
            AuditAction::DoorHeld => OwnEvent::DoorHeld,
            AuditAction::DoorExitInEmergency => OwnEvent::ExitInEmergency,
            _ => return None,
        };
        Some((kind, source, record.at))
    });
    let door_alarms: Vec<_> = door_alarms.collect();
    // An event can reach the mesh first, but its building runs the alarm.
    let event = |record: &AuditRecord| {
        AuditCategory::Event.contains(&record.action).then(|| json!([record.subject, record.fields()["id"]]).to_string())
    };
    let at_site = rows
        .iter()
        .filter(|Row { record, .. }| record.group.site().is_some_and(|site| record.subject.starts_with(&format!("/sites/{site}/"))));
    let at_site: BTreeSet<String> = at_site.filter_map(|row| event(&row.record)).collect();
    rows.retain(|Row { record, .. }| record.group.site().is_some() || event(record).is_none_or(|event| !at_site.contains(&event)));
    // The mesh repeats the steps of visits, the events of devices, and what buildings have decided at their doors.
    let mut shown = BTreeSet::new();
    rows.reverse();
    rows.retain(|Row { record, .. }| {
        let (action, subject, data) = (&record.action, &record.subject, record.fields());
        if AuditCategory::Event.contains(action) {
            let source = spalla_api::records::names::id_in(subject);
            let is_same = |(kind, device, at): &(OwnEvent, String, _)| {
                data["type"] == kind.as_str() && *device == source && record.at.since(*at) <= RELAY_TIME_MAX_MS
            };
            let is_of_door = door_alarms.iter().filter(|(.., at)| *at <= record.at).any(is_same);
            return !is_of_door && shown.insert(json!([subject, data["id"]]).to_string());
        }
        let at = data["presentedAt"]
            .as_str()
            .or(data["at"].as_str().filter(|_| data["holder"].is_string() || AuditCategory::Access.contains(action)));
        at.is_none_or(|at| shown.insert(json!([at, action, subject, data["holder"], data["person"], data["about"]]).to_string()))
    });
    rows.reverse();
}

/// `older`: records that follow the page. The original of a copy at its end is among them, and the next page shows it.
pub fn remove_copies_from_page(rows: &mut Vec<Row>, mut older: Vec<Row>) {
    let place = |row: &Row| (row.trail.clone(), row.record.seq);
    let on_page: BTreeSet<(String, u64)> = rows.iter().map(place).collect();
    older.sort_by_key(|row| Reverse(row.record.at));
    rows.append(&mut older);
    remove_copies(rows);
    rows.retain(|row| on_page.contains(&place(row)));
}

/// With `by_case`, a case stands where its first row is.
pub fn sections(rows: Vec<Row>, calendar: &Calendar, by_case: bool) -> Vec<Section> {
    let mut sections: Vec<Section> = Vec::new();
    for row in rows {
        let case = row.record.context.as_ref().and_then(|context| context.case.clone()).filter(|_| by_case);
        let at = minijinja::Value::from(row.record.at.millis());
        let day = calendar.date(&at);
        let time = calendar.exact_time(&at);
        let line = Line { fields: row.record.fields().as_object().cloned().unwrap_or_default(), row, day, time };
        let known = match &case {
            Some(case) => sections.iter_mut().find(|section| section.case.as_ref().is_some_and(|known| known.id == case.id)),
            None => sections.last_mut().filter(|section| section.case.is_none()),
        };
        match known {
            Some(section) => section.lines.push(line),
            None => sections.push(Section { case, lines: vec![line] }),
        }
    }
    sections
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde::Deserialize;

    fn row(seq: u64, action: &str, data: serde_json::Value, case: Option<&str>) -> Row {
        let case = case.map(|id| json!({ "id": id, "kind": "visit", "title": "" }));
        let subject = if action.starts_with("event.") { "/sites/hq/devices/door" } else { "hq/door" };
        let record = json!({
            "group": "mesh", "seq": seq, "index": seq, "at": seq, "actor": "device:hq/door", "action": action, "subject": subject, "data": data,
            "previous": "", "hash": "", "context": { "site": null, "case": case, "question": null },
        });
        Row { record: AuditRecord::deserialize(record).unwrap(), trail: "mesh".into() }
    }

    #[test]
    fn a_passage_is_shown_once_wherever_a_page_ends() {
        let passage = |seq: u64| row(seq, "access.granted", json!({ "presentedAt": format!("passage {}", seq % 3) }), None);
        for end in 0..=6 {
            let mut first = Vec::from_iter((1..=6).rev().map(passage));
            let older = first.split_off(end);
            let mut second = Vec::from_iter(older.iter().map(|row| passage(row.record.seq)));
            remove_copies_from_page(&mut first, older);
            remove_copies_from_page(&mut second, Vec::new());
            assert_eq!(Vec::from_iter(first.iter().chain(&second).map(|row| row.record.seq)), [3, 2, 1], "{end}");
        }
    }

    #[test]
    fn each_record_is_shown_once_and_with_its_case() {
        let passage = || json!({ "presentedAt": "2026-07-01T22:30:00Z" });
        for is_erased in [false, true] {
            let mut rows = vec![
                row(6, "access.granted", passage(), None),
                row(5, "access.granted", passage(), Some("vera")),
                row(4, "event.received", json!({ "id": "1", "type": "spalla.device.forced" }), None),
                row(3, "door.forced", json!({}), None),
                row(2, "note", json!({}), None),
                row(1, "visit.arrived", json!({}), Some("vera")),
            ];
            for Row { record, .. } in rows.iter_mut().filter(|_| is_erased) {
                record.data = json!({ "erased": "erased-1", "data": record.data });
            }
            remove_copies(&mut rows);
            let numbers = |section: &Section| section.lines.iter().map(|line| line.row.record.seq).collect::<Vec<_>>();
            assert_eq!(sections(rows, &Calendar::new("en", "UTC"), true).iter().map(numbers).collect::<Vec<_>>(), [[5, 1], [3, 2]]);
        }
    }
}
