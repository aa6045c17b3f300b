//! Each thing that happened is counted and shown once, whichever trails have recorded it.

use super::*;
use serde_json::{Value, json};

fn record(action: &str, subject: &str, actor: &str, data: Value) -> ReceivedEvent {
    let body = json!({ "data": { "actor": actor, "data": data } }).to_string();
    ReceivedEvent { site: None, subject: subject.into(), body, ..event(0, EventClass::Audit, &format!("spalla.audit.{action}")) }
}

fn trail(site: Option<&str>, records: Vec<ReceivedEvent>) -> Report {
    let header = BatchHeader { epoch: 1, acknowledged_seq: 0, after_seq: 0 };
    let events = (1..).zip(records).map(|(seq, record)| ReceivedEvent { seq, site: site.map(str::to_owned), ..record }).collect();
    report(site, 100, Content::Events(Batch { incarnation: "i".into(), header, events }))
}

#[tokio::test]
async fn what_several_trails_record_is_counted_and_shown_once_in_its_building() {
    let arrival = record("visit.arrived", "v1", "user:rita", json!({ "site": "hq", "at": "1970-01-01T00:00:00.005Z" }));
    let received = |id: &str, kind: &str| record("event.received", "/sites/hq/devices/d", "system", json!({ "id": id, "type": kind }));
    let decisions = |decided_by: Option<&str>| {
        ["access.granted", "access.admitted", "access.denied", "access.refused"]
            .map(|action| record(action, "hq/door", "device:hq/reader", json!({ "decidedBy": decided_by })))
    };
    let mut of_site = vec![
        arrival.clone(),
        event(0, EventClass::State, "spalla.visit.arrived"),
        received("f1", "spalla.device.fire-confirmed"),
        record("door.forced", "hq/door", "device:hq/d", json!({})),
        record("resource.deployed", "role guard", "group:mesh", json!({})),
    ];
    of_site.extend(decisions(None));
    let mut of_mesh = vec![
        arrival,
        received("f1", "spalla.device.fire-confirmed"),
        received("0123456789abcdef", "spalla.device.forced"),
        record("resource.deployed", "role guard", "user:olga", json!({})),
    ];
    of_mesh.extend(decisions(Some("site:hq")));
    let trails = [trail(Some("hq"), of_site), trail(None, of_mesh)];
    for order in [[0, 1], [1, 0]] {
        for store in stores().await {
            for position in order {
                write(&store, [trails[position].clone()]).await;
            }
            let usage = store.usage_by_building(OLGA, 0, 1).await.expect("reads");
            let expected = Usage { visits: 1, entries: 2, refusals: 2, alarms: 2, ..Usage::default() };
            assert_eq!((usage.len(), usage[0].site.as_deref(), usage[0].usage), (1, Some("hq"), expected));
            let shown = async |originals_only, building| {
                let filter = EventFilter { originals_only, building, limit: 99, ..EventFilter::default() };
                store.events(OLGA, filter).await.expect("reads").events.len()
            };
            assert_eq!((shown(false, None).await, shown(true, None).await, shown(true, Some(usage[0].building)).await), (17, 8, 7));
        }
    }
}
