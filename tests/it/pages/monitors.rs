//! A cold store from its form to the file for an inspector, in a building that is cut off and restarts.

use super::Browser;
use super::emergencies::{connect, wait_for};
use crate::PROGRAM;
use serde_json::json;
use spalla_history::readings::{MINUTES_PER_DAY, Readings, TailRow, day_text};
use spalla_shared::id::{NodeId, SiteId};
use spalla_tests::{Mesh, until_within};
use std::time::Duration;

const RESOURCES: &str = "
{ kind: site, name: plant, time_zone: Asia/Kolkata }
---
{ kind: person, id: olga, name: Olga Operator, roles: [ operator ] }
---
{ kind: person, id: sam, name: Sam Stores, roles: [ stores ] }
---
{ kind: settings, flow: spalla/excursion, site: plant, enabled: true }
";
const SERIES: &str = "plant/fridge/temperature";
const PAGE: &str = "/monitors/plant/cold-store";
/// Readings are written, sealed and copied once a minute.
const ROUNDS: Duration = Duration::from_secs(200);

fn count_readings(data: &std::path::Path, minutes: std::ops::Range<i64>) -> usize {
    let readings = Readings::in_folder(data);
    // Only the gateway may create the file.
    let course = readings.size().and_then(|_| readings.course(&SiteId::new("plant"), SERIES, minutes).ok());
    course.map_or(0, |course| course.minutes().filter(|(_, value)| value.is_some()).count())
}

#[tokio::test]
async fn a_cold_store_is_watched_while_its_building_is_cut_off_and_its_readings_are_kept() {
    let mut mesh = Mesh::init(PROGRAM, &["hq", "plant"]);
    let now = jiff::Timestamp::now().as_second() / 60;
    let earlier_day = now / MINUTES_PER_DAY - 2;
    let midnight = earlier_day * MINUTES_PER_DAY;
    let row = |minute| TailRow { gateway: NodeId(mesh.nodes[1].id), minute: midnight + minute, values: vec![(SERIES.into(), -18_500)] };
    std::fs::create_dir_all(&mesh.nodes[1].data).expect("a folder");
    let rows: Vec<_> = (0..30).chain(40..60).map(row).collect();
    Readings::in_folder(&mesh.nodes[1].data).append(&SiteId::new("plant"), &rows).expect("appends");
    mesh.start_all();
    mesh.wait_ready().await;
    let plant = &mesh.nodes[1];
    plant.api.declare(RESOURCES).await;
    let fridge = connect(plant, json!({ "id": "plant/fridge", "profile": "temperature-sensor", "title": "Fridge" })).await;
    let topic = fridge.login.event_topic("temperature").replace("/event/", "/state/");
    let report =
        async |value: f64| fridge.publish(&topic, json!({ "value": value }).to_string().as_bytes(), false).await.expect("acknowledged");
    let (olga, sam) = (Browser::log_in(&plant.api, "olga").await, Browser::log_in(&plant.api, "sam").await);

    assert!(olga.page("/monitors/new").await.contains("Fridge, temperature (°C)"));
    let form = |limit| {
        let row = [("reading.0", SERIES), ("is.0", "above"), ("value.0", limit), ("reading.1", ""), ("is.1", "above")];
        [&[("title", "Cold store"), ("team", "stores"), ("days", "730"), ("silent_after", "PT5S")], &row[..]].concat()
    };
    let refused = olga.submit("/monitors/new", "/monitors/new", &form("5 °C")).await;
    assert!(refused.text.contains("needs a number"), "{}", refused.text);
    report(4.0).await;
    let saved = olga.submit("/monitors/new", "/monitors/new", &form("5,5")).await;
    assert!(saved.location.starts_with("/monitors?done="), "{}", saved.text);
    assert!(wait_for(&olga, "/monitors", "Fine").await.contains("4 °C"));
    assert!(olga.page("/monitors/edit?name=plant%2Fcold-store").await.contains(r#"value="5.5""#));

    until_within(ROUNDS, "the other building has a copy of the earlier day and of a new minute", async || {
        report(4.0).await;
        let copied = |minutes| count_readings(&mesh.nodes[0].data, minutes);
        (copied(midnight..midnight + 60) == 50 && copied(now..now + 60) > 0).then_some(())
    })
    .await;
    let export = format!("{PAGE}/export?from={0}&until={0}", day_text(earlier_day));
    let file = until_within(ROUNDS, "the day is verified", async || {
        report(4.0).await;
        Some(olga.page(&export).await).filter(|file| file.contains("\"verified\""))
    })
    .await;
    let day = day_text(earlier_day);
    for line in [
        r#""Time zone","Asia/Kolkata""#.to_owned(),
        r#""plant/fridge","Fridge","temperature","°C","50","1390","-18.5","-18.5""#.to_owned(),
        format!(r#""plant/fridge","temperature","{day}T06:00:00+05:30","{day}T06:10:00+05:30","10""#),
        format!("{day}T05:59:00+05:30,-18.5"),
        format!("{day}T06:00:00+05:30,gap"),
    ] {
        assert!(file.lines().any(|found| found == line), "{line} is missing in {}", &file[..2_000]);
    }
    assert_eq!(sam.get(&export).await.status, 403);
    assert!(olga.page(&format!("{PAGE}?days=367")).await.contains("longer than 366 days"));

    mesh.nodes[0].kill();
    report(12.0).await;
    wait_for(&sam, "/my-work", "Check Cold store: temperature 12 °C").await;
    let page = wait_for(&olga, &format!("{PAGE}?days=7"), "Goes on").await;
    assert!(page.contains(r#"<rect class="mark""#) && page.contains("-18.5 °C"), "{page}");
    report(4.0).await;
    wait_for(&olga, "/monitors", "Fine").await;

    // The sensor does not come back with its gateway.
    drop(fridge);
    mesh.nodes[1].kill();
    mesh.nodes[1].start();
    let shows_silence = async || {
        let page = sam.request(reqwest::Method::GET, "/my-work").send().await.ok()?.text().await.ok()?;
        page.contains("Check Cold store by hand. No reading from: Fridge").then_some(())
    };
    until_within(ROUNDS, "somebody is sent to the silent sensor", shows_silence).await;

    let folder = tempfile::tempdir().expect("a folder");
    let backup = folder.path().join("plant.backup").display().to_string();
    mesh.nodes[0].start();
    mesh.wait_ready().await;
    mesh.wait_converged().await;
    let made = mesh.nodes[1].cli_async(&["backup", "--out", &backup]).await;
    assert!(made.status.success(), "{made:?}");
    let new = Mesh::init(PROGRAM, &["plant"]);
    let restored = new.nodes[0].cli_async(&["restore", &backup, "--reason", "fire"]).await;
    assert!(restored.status.success(), "{restored:?}");
    assert_eq!(count_readings(&new.nodes[0].data, midnight..midnight + 60), 50);
}
