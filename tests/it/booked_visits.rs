//! Every change of a booking in every state of its visit, as scenarios of the ready flows. The meeting is from 09:00 to 11:00 in Orion. It
//! changes at 09:20, and at 10:00 the visitor shows the pass there.

use crate::PROGRAM;
use serde_json::{Value, json};

const STATES: [&str; 7] = ["expected", "waiting", "inside", "away", "corrected", "gone", "cancelled"];
/// A column for each of [`STATES`], with the state of the newest visit. `+`: Orion opens. `?`: reception has a task.
const TABLE: &str = "
renamed    expected   waiting  inside+  away+  inside  gone? cancelled?
extended   expected   waiting  inside+  away+  inside  gone? cancelled?
shortened  expected   waiting  inside   gone   inside  gone  cancelled
over       cancelled  waiting? inside?  gone   inside? gone  cancelled
postponed  expected   waiting  inside   away   inside  gone? cancelled?
other-room expected   waiting  inside   away   inside  gone? cancelled?
no-room    expected?  waiting? inside?  away?  inside? gone? cancelled?
other-host expected   waiting  inside+  away+  inside  gone? cancelled?
no-host    expected?  waiting? inside+? away+? inside? gone? cancelled?
outsider   cancelled? waiting? inside?  gone?  inside? gone? cancelled?
deleted    cancelled  waiting? inside?  gone   inside? gone  cancelled
restored   expected   waiting  inside+  expected inside gone? cancelled?
";

fn booking(change: &str, fields: &Value) -> Value {
    let mut data = json!({ "change": change, "id": "v1", "name": "Vera Vogel", "email": "vera@vogel.example", "place": "Orion",
        "host": "anna@example.com", "from": "2026-11-23T09:00:00Z", "until": "2026-11-23T11:00:00Z" });
    data.as_object_mut().expect("fields").extend(fields.as_object().cloned().unwrap_or_default());
    json!({ "event": { "type": "visit.changed", "source": "connection:calendar", "data": data } })
}

fn steps_to(state: &str) -> Vec<Value> {
    let act = |action: &str| json!({ "visit": { "action": action } });
    let inside = vec![act("check-in"), json!({ "person": { "who": "anna@example.com", "choose": "approve" } })];
    let last = match state {
        "expected" => return Vec::new(),
        "waiting" => return vec![act("check-in")],
        "cancelled" => return vec![act("cancel")],
        "inside" => return inside,
        "away" => json!({ "visit": { "action": "check-out", "returns": true } }),
        "corrected" => json!({ "visit": { "action": "change", "room": "lyra" } }),
        _ => act("check-out"),
    };
    [inside, vec![last]].concat()
}

fn steps_of(change: &str) -> Vec<Value> {
    let fields = match change {
        "renamed" => json!({ "name": "V. Vogel", "place": "Online; Orion" }),
        "extended" => json!({ "until": "2026-11-23T12:00:00Z" }),
        "shortened" => json!({ "until": "2026-11-23T09:30:00Z" }),
        "over" => json!({ "until": "2026-11-23T09:10:00Z" }),
        "postponed" => json!({ "from": "2026-11-24T09:00:00Z", "until": "2026-11-24T11:00:00Z" }),
        "other-room" => json!({ "place": "Vega" }),
        "no-room" => json!({ "place": "Canteen" }),
        "other-host" => json!({ "host": "ravi@example.com" }),
        "no-host" => json!({ "host": "gone@example.com" }),
        "outsider" => json!({ "host": null, "until": "2026-11-23T23:00:00Z" }),
        "deleted" => return vec![booking("deleted", &Value::Null)],
        _ => return vec![booking("deleted", &Value::Null), json!({ "wait": "PT1M" }), booking("created", &Value::Null)],
    };
    vec![booking("updated", &fields)]
}

fn scenario(state: &str, change: &str, cell: &str) -> String {
    let files = "library/flows/booked-visit flows/visitor three-buildings/devices people areas sites".split(' ');
    let resources: Vec<_> = files.map(|name| spalla_tests::mesh::config_folder().join(format!("{name}.yaml"))).collect();
    let pass = json!({ "credentialId": "${ .visit.credentialId // \"none\" }" });
    let shown = json!({ "event": { "type": "spalla.device.presented", "source": "/sites/hq/devices/qr-orion", "data": pass } });
    let mut items = vec![json!({ "kind": "approval" }); if state == "waiting" { 2 } else { 0 }];
    items.extend(cell.contains('?').then(|| json!({ "kind": "task", "to": "role:reception" })));
    let expected = json!({ "expect": { "visit": { "state": cell.trim_end_matches(['+', '?']) }, "workItems": items } });
    let when = [
        vec![booking("created", &Value::Null)],
        steps_to(state),
        vec![json!({ "wait": "PT20M" })],
        steps_of(change),
        vec![json!({ "wait": "PT40M" }), expected, shown],
    ];
    let given = json!({ "resources": resources, "site": "hq", "settings": { "booked-visit": { "rooms": ["orion", "vega"] } } });
    let commands = Vec::from_iter(cell.contains('+').then_some("hq/lock-orion unlock"));
    json!({ "scenario": format!("{change} while {state}"), "given": given, "when": when.concat(), "expect": { "deviceCommands": commands } })
        .to_string()
}

#[test]
fn a_visit_follows_its_booking_in_every_state_and_keeps_what_people_have_decided() {
    let mut scenarios = Vec::new();
    for row in TABLE.trim().lines().map(|line| line.split_whitespace().collect::<Vec<_>>()) {
        assert_eq!(row.len(), STATES.len() + 1);
        scenarios.extend(STATES.iter().zip(&row[1..]).map(|(state, cell)| scenario(state, row[0], cell)));
    }
    scenarios.extend([(json!(["hq/lock-orion"]), "inside+"), (json!(["hq/lock-vega"]), "inside")].map(|(offered, cell)| {
        // The room is named like a door, which opens only if the visitor flow offers it.
        let text = scenario("inside", "extended", cell).replace("Orion", "Meeting room Orion");
        let mut scenario: Value = serde_json::from_str(&text).expect("a scenario");
        scenario["scenario"] = json!(format!("the rooms are {offered}"));
        scenario["given"]["settings"] = json!({ "booked-visit": { "rooms": ["Meeting room Orion"] }, "visitor": { "rooms": offered } });
        scenario.to_string()
    }));
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("bookings.yaml");
    std::fs::write(&file, scenarios.join("\n---\n")).expect("a file");
    let output = std::process::Command::new(PROGRAM).args(["flow", "test"]).arg(file).output().expect("the program runs");
    assert!(output.status.success(), "{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
}
