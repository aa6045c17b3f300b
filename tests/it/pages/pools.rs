//! The calendar of a pool, and its form.

use super::emergencies::wait_for;
use super::{Browser, between};
use crate::PROGRAM;
use crate::isolated_site::wait_mirrored;
use serde_json::json;
use spalla_tests::Mesh;

const RESOURCES: &str = "
{ kind: site, name: plant, time_zone: Asia/Kolkata }
---
{ kind: person, id: gus, name: Gus Guard, roles: [ guard ] }
---
{ kind: person, id: olga, name: Olga Operator, roles: [ operator ] }
---
{ kind: schedule, name: day, hours: [ { days: [ mon, tue, wed, thu, fri ], from: '06:00', until: '18:00' } ] }
---
{ kind: pool, name: docks, site: plant, units: [ { name: D1 } ] }
---
document: { dsl: '1.0.3', namespace: it, name: book, version: '1.0.0', metadata: { spalla/scope: site, spalla/business-key: '${ .plate }' } }
do:
  - book: { if: .slot != null, call: resource.allocate, with: { pool: docks, period: '${ .slot }' } }
  - take: { if: $workflow.input.slot == null, call: resource.allocate, with: { pool: docks } }
  - stay: { wait: { days: 1 } }
";

#[tokio::test]
async fn a_building_that_is_cut_off_shows_its_bookings_its_queue_and_the_next_free_period() {
    let mut mesh = Mesh::start(PROGRAM, &["hq", "plant"]).await;
    mesh.nodes[0].api.declare(RESOURCES).await;
    let olga = Browser::log_in(&mesh.nodes[0].api, "olga").await;
    let form = "/settings/parking/edit?name=docks";
    let page = olga.page(form).await;
    let version = between(&page, "name=\"version\" value=\"", "\"").replace("&quot;", "\"");
    let fields =
        [("version", version.as_str()), ("title", "Docks"), ("site", "plant"), ("schedule", "day"), ("unit.0", "D1"), ("capacity.0", "2")];
    let saved = olga.submit(form, form, &fields).await;
    assert!(saved.location.ends_with("done=settings-applied"), "{saved:?}");
    wait_mirrored(&mesh, "plant", &[1]).await;
    let gus = Browser::log_in(&mesh.nodes[1].api, "gus").await;
    mesh.nodes[0].kill();

    // A Monday, from 09:30 to 10:30 at the plant.
    let slot = json!({ "from": "2099-01-05T04:00:00Z", "until": "2099-01-05T05:00:00Z" });
    for (plate, slot) in [("MU-L 305", slot.clone()), ("<b>B-X 1", slot), ("HH-W 7", json!(null))] {
        mesh.nodes[1].api.start_flow("it/book", &json!({ "plate": plate, "slot": slot })).await;
    }
    let day = "/pools/docks?day=2099-01-05";
    wait_for(&gus, day, "HH-W 7").await;
    let page = gus.page(&format!("{day}&from=2099-01-05T10:00&until=2099-01-05T11:00")).await;
    let calendar = between(&page, "pool-calendar", "</section>");
    for expected in ["MU-L 305", "&lt;b&gt;B-X 1", "09:30 – 10:30", "Open 06:00 – 18:00", "2 places"] {
        assert!(calendar.contains(expected), "{expected}: {calendar}");
    }
    assert!(between(&page, "id=\"queue\"", "</section>").contains("HH-W 7"));
    assert!(between(&page, "id=\"answer\"", "</div>").contains("Mon 5 Jan 2099, 10:30 – 11:30"), "{page}");
    let sunday = gus.page("/pools/docks?day=2099-01-04&from=2099-01-05T10:00&until=2099-01-05T09:00").await;
    assert!(sunday.contains("Closed on this day") && sunday.contains("a later end") && !sunday.contains("MU-L 305"), "{sunday}");
    assert!(gus.page("/pools").await.contains("2 booked for later"));

    let free = gus.api.get("/pools/docks/availability?from=2099-01-05T05:00:00Z&until=2099-01-05T06:00:00Z&quantity=2").await;
    assert_eq!(free.data()["is_free"], true, "{}", free.text);
    for (query, status) in [("?day=5.1.2099", 400), ("/availability?from=soon&until=later", 400), ("-2", 404)] {
        let refused = gus.api.get(&format!("/pools/docks{query}")).await;
        assert_eq!(refused.status, status, "{query}: {}", refused.text);
    }
}
