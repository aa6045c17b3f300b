//! What a device reports and its profile does not know: counted, shown, and given a meaning on its page.

use super::Browser;
use crate::PROGRAM;
use spalla_broker::client::Version;
use spalla_tests::{Device, Mesh, until};

const RESOURCES: &str = "
{ kind: person, id: emil, roles: [ engineer ] }
---
{ kind: person, id: olga, roles: [ operator ] }
---
{ kind: profile, name: terminal, version: 1,
  capabilities: [ { id: it, type: reader, events: { admitted: {}, tampered: { alarm: true } } } ] }
";
const FOUR_EYES: &str = "{ kind: policy, name: four-eyes, mode: enforce, applies_to: { actions: [ change ], changes: [ permissions ] }, \
                         require: { approval: { by: [ 'role:operator' ] } } }";

#[tokio::test]
async fn an_unknown_report_is_shown_until_it_has_a_meaning_and_a_passage_needs_a_second_person() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    api.wait_for_default_flows().await;
    api.declare(RESOURCES).await;
    let login = mesh.add_device(0, "lobby", "terminal").await;
    api.declare(FOUR_EYES).await;
    let (device, emil) = (Device::connect(&login, Version::V5).await, Browser::log_in(api, "emil").await);
    let (page, form, body) = ("/devices/hq/lobby", "/devices/hq/lobby/codes", serde_json::json!({}));

    for event in ["lid", "lid", "iris"] {
        assert!(device.publish_event(event, &body).await.is_err());
    }
    let shown = emil.page(page).await;
    assert!(shown.contains("Codes without a meaning: 2") && shown.contains("Reports: 2"), "{shown}");

    for (code, meaning, done) in [("event/lid", "tampered", "applied"), ("event/iris", "admitted", "pending"), ("7", "exit", "pending")] {
        let saved = emil.submit(page, form, &[("code", code), ("treat_as", meaning)]).await;
        assert_eq!(saved.location, format!("{page}?done=settings-{done}"), "{}", saved.text);
    }
    let refused = emil.submit(page, form, &[("code", "event/iris"), ("treat_as", "presented")]).await;
    assert!(refused.text.contains("cannot be treated as"), "{}", refused.text);
    assert!(emil.page(page).await.contains("Codes without a meaning: 1"));

    until("the site knows the meaning", async || device.publish_event("lid", &body).await.ok()).await;
    until("the guards have the alarm", async || api.get("/sites/hq/alarms").await.text.contains("tampered").then_some(())).await;
    assert!(device.publish_event("iris", &body).await.is_err());
    let silenced = emil.submit(page, form, &[("code", "event/lid"), ("treat_as", "nothing")]).await;
    assert_eq!(silenced.location, format!("{page}?done=settings-pending"));
}
