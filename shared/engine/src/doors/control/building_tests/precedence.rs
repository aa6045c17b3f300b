//! Fire > lockdown > interlock > schedule > grant, for the mode of a door, for an entry and for an exit.

use super::*;
use crate::doors::modes;
use crate::fixture::call_from;

/// The other door is offline, so it may be open.
const INTERLOCK: &str = "---\n{ kind: area, name: lock, doors: [ hq/door-1, hq/door-3 ], interlock: true }\n";
const SCHEDULE: &str = "---
{ kind: schedule, name: always, hours: [ { days: [ mon, tue, wed, thu, fri, sat, sun ], from: '00:00', until: '24:00' } ] }
---
{ kind: device, id: hq/door-1, profile: door, unlock: { schedule: always } }
";

/// What is in force; the mode of the door; the decisions about an entry and an exit. Without `grant`, no rule admits the holder of the
/// card.
const TABLE: [(&str, DoorMode, &str, &str); 16] = [
    ("fire lockdown", DoorMode::Released, "no-rule", "granted"),
    ("fire interlock", DoorMode::Released, "no-rule", "granted"),
    ("fire schedule", DoorMode::Released, "no-rule", "granted"),
    ("fire grant", DoorMode::Released, "granted", "granted"),
    ("lockdown interlock", DoorMode::LockedDown, "no-rule", "interlock"),
    ("lockdown schedule", DoorMode::LockedDown, "no-rule", "granted"),
    ("lockdown grant", DoorMode::LockedDown, "lockdown", "granted"),
    ("interlock schedule", DoorMode::Normal, "no-rule", "interlock"),
    ("interlock grant", DoorMode::Normal, "interlock", "interlock"),
    ("schedule grant", DoorMode::Unlocked, "granted", "granted"),
    ("fire lockdown grant", DoorMode::Released, "granted", "granted"),
    ("fire interlock grant", DoorMode::Released, "granted", "granted"),
    ("fire schedule grant", DoorMode::Released, "granted", "granted"),
    ("lockdown interlock grant", DoorMode::LockedDown, "lockdown", "interlock"),
    ("lockdown schedule grant", DoorMode::LockedDown, "lockdown", "granted"),
    ("interlock schedule grant", DoorMode::Normal, "interlock", "interlock"),
];

#[test]
fn every_pair_follows_the_table_in_whichever_order_it_began() {
    for (row, mode, entry, exit) in TABLE {
        for is_reversed in [false, true] {
            let mut campus = Campus::new("---\n{ kind: person, id: cem, cards: [ '1003' ] }");
            let mut conditions: Vec<&str> = row.split(' ').collect();
            if is_reversed {
                conditions.reverse();
            }
            for condition in conditions {
                match condition {
                    "fire" => campus.order(DoorMode::Released),
                    "lockdown" => campus.order(DoorMode::LockedDown),
                    "interlock" => campus.declare(INTERLOCK),
                    "schedule" => campus.declare(SCHEDULE),
                    _ => {}
                }
            }
            let site = &campus.sites[HQ];
            assert_eq!(modes::wanted(&site.state, &"hq/door-1".into(), site.at), mode, "{row}");
            let card = if row.contains("grant") { 1001 } else { 1003 };
            let decided = ["in", "out"].map(|direction| campus.present(HQ, &format!(r#"{{"card":"{card}","direction":"{direction}"}}"#)));
            assert_eq!(decided, [entry, exit], "{row}");
        }
    }
}

#[test]
fn an_evacuation_by_a_flow_of_the_mesh_lifts_the_interlock() {
    let mut campus = Campus::new(INTERLOCK);
    assert_eq!(campus.present(HQ, ANNA_LEAVES), "interlock");
    let mut context = ApplyContext::new(&mut campus.mesh.state, 1_000, campus.mesh.at);
    call_from(&mut context, "visit", "evacuation", "device.command", r#"{"target":"hq/door-1","command":"release"}"#);
    assert_eq!(campus.present(HQ, ANNA_LEAVES), "granted");
}

#[test]
fn anti_passback_only_warns_in_a_fire() {
    let mut campus = Campus::new("---\n{ kind: area, name: floor, doors: [ hq/door-1 ], anti_passback: { rule: hard } }");
    campus.present(HQ, ANNA);
    campus.send(HQ, "door-1", PASSED_EVENT, "{}");
    assert_eq!(campus.present(HQ, ANNA), "anti-passback");
    campus.order(DoorMode::Released);
    assert_eq!(campus.present(HQ, ANNA), "granted, anti-passback");
}
