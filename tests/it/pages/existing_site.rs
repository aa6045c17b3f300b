//! An existing site is taken over in the pages: its list of doors, its mix of cards, and its holidays.

use super::setup::upload;
use super::{Browser, between, unescape};
use crate::PROGRAM;
use crate::isolated_site::{access_decisions, declare_device};
use serde_json::{Value, json};
use spalla_broker::client::Version;
use spalla_tests::{Device, Mesh, Node, until};

const RESOURCES: &str = "
{ kind: site, name: hq, time_zone: America/Los_Angeles }
---
{ kind: person, id: olga, roles: [ operator ], cards: [ 123-4567, 260-75458 ] }
---
{ kind: access-rule, name: staff, everybody: true, doors: [ hq/gate ] }
";

#[tokio::test]
async fn doors_cards_and_holidays_of_an_existing_site_are_taken_over() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let hq = &mesh.nodes[0];
    let gate = declare_device(hq, json!({ "id": "hq/gate", "profile": "turnstile" })).await;
    let reader = declare_device(hq, json!({ "id": "hq/reader", "profile": "card-reader", "opens": "hq/gate" })).await;
    hq.api.declare(RESOURCES).await;
    let (reader, gate) = (Device::connect(&reader, Version::V5).await, Device::connect(&gate, Version::V5).await);
    gate.subscribe_to_commands().await.expect("the subscription is granted");
    let olga = Browser::log_in(&hq.api, "olga").await;
    formats_are_learnt(hq, &olga, &reader).await;
    doors_are_imported(&olga).await;
    holidays_fill_the_form(&olga).await;
}

async fn formats_are_learnt(hq: &Node, olga: &Browser, reader: &Device) {
    let present = async |bits: &str, length: u32| {
        let before = access_decisions(hq, "site:hq", "hq/gate").await.len();
        reader.publish_event("presented", &json!({ "bits": bits, "length": length })).await.expect("acknowledged");
        until("the building has decided", async || access_decisions(hq, "site:hq", "hq/gate").await.get(before).cloned()).await
    };
    let page = "/access/card-formats/hq";
    assert_eq!(present("c00104024d84", 48).await, "no-card-format");
    let choices = olga.submit(page, page, &[("action", "learn"), ("teacher", "hq/reader")]).await.text;
    assert!(choices.contains("<strong>260-75458</strong>"), "{choices}");
    let learnt = olga.submit(page, page, &[("encoding", "wiegand-26"), ("learnt", &value(&choices, "learnt"))]).await.text;
    assert!(learnt.contains("value=\"wiegand-48\" selected") && learnt.contains("value=\"260\""), "{learnt}");
    let rows = |facility| [("encoding", "wiegand-26"), ("encoding.1", "wiegand-48"), ("facility.1", facility)];
    let refused = olga.submit(page, page, &rows("260, 123")).await.text;
    assert!(between(&refused, "id=\"encoding.1-hint\">", "<").contains("could get the number"), "{refused}");
    assert!(olga.submit(page, page, &rows("260, 261")).await.location.contains("done=settings-applied"));
    until("the formats have reached the building", async || (present("c00104024d84", 48).await == "granted").then_some(())).await;
    assert_eq!([present("2f623ae", 26).await, present("2641ef901", 35).await], ["granted", "wrong-card-format"]);
}

async fn doors_are_imported(olga: &Browser) {
    let list = "Door schedule\nDoor No;Door;Lock;Reader;Exit reader;Lock prefix\n1.01;Ward <3>;Shelly strike;Card reader;Card reader;w3\n";
    let preview = upload(olga, "/doors/import", &[("file", list)]).await;
    assert!(between(&preview, "id=\"new-doors\"", "</section>").contains("Ward &lt;3&gt;"), "{preview}");
    let (sheet, checked) = (value(&preview, "sheet"), value(&preview, "checked"));
    let columns =
        [("column.0", "number"), ("column.1", "title"), ("column.2", "lock"), ("column.3", "reader"), ("column.4", "exit_reader")];
    let confirmed = [&columns[..], &[("sheet", sheet.as_str()), ("checked", checked.as_str()), ("action", "import")]].concat();
    assert!(upload(olga, "/doors/import", &confirmed).await.contains("The doors were added"));
    assert_eq!(declared(olga, "device/hq%2F1-01").await["parameters"], json!({ "prefix": "w3" }));
    let exit = declared(olga, "device/hq%2F1-01-exit-reader").await;
    assert_eq!([&exit["opens"], &exit["direction"]], ["hq/1-01", "out"]);
    assert!(upload(olga, "/doors/import", &[("file", list)]).await.contains("stay as they are"));
}

async fn holidays_fill_the_form(olga: &Browser) {
    let calendar = "BEGIN:VCALENDAR\nBEGIN:VEVENT\nSUMMARY:Christmas Eve\nDTSTART:20201224T120000\nDURATION:PT12H\nRRULE:FREQ=YEARLY\n\
                    END:VEVENT\nEND:VCALENDAR";
    let form = upload(olga, "/access/fill-calendar", &[("country", "us"), ("file", calendar)]).await;
    for text in ["value=\"United States\"", "value=\"fourth\" selected", "value=\"Christmas Eve\"", "12:00 – 24:00"] {
        assert!(form.contains(text), "{text}: {form}");
    }
    let page = "/access/new-schedule";
    let days = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"].map(|day| ("days.0", day));
    let nights = |answer| [&days[..], &[("title", "Nights"), ("from.0", "19:00"), ("until.0", "07:00"), ("on_holidays", answer)]].concat();
    assert!(olga.submit(page, page, &nights("")).await.text.contains("Choose whether it also applies on holidays"));
    olga.submit(page, page, &nights("usual")).await;
    assert_eq!(declared(olga, "schedule/nights").await["ignores_holidays"], true);
}

/// Of the first field with this name.
fn value(page: &str, name: &str) -> String {
    unescape(&between(page, &format!("name=\"{name}\" value=\""), "\"").replace("&quot;", "\"").replace("&lt;", "<").replace("&gt;", ">"))
}

async fn declared(olga: &Browser, resource: &str) -> Value {
    olga.api.get(&format!("/resources/{resource}")).await.data().clone()
}
