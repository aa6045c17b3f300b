//! A gateway without a replica of a building claims nothing that it cannot know, and names the building.

use crate::{PROGRAM, SITES};
use serde_json::{Value, json};
use spalla_systems::mail::ServerInFile;
use spalla_tests::entrance::{Entrance, declare_entrances};
use spalla_tests::smtp_server::SmtpServer;
use spalla_tests::{Api, Mesh, Node, until};

const RESOURCES: &str = "
{ kind: person, id: anna, name: Anna Host, roles: [ security ], contact: { email: anna@example.com } }
---
document: { dsl: '1.0.3', namespace: it, name: ask, version: '1.0.0', metadata: { spalla/scope: site } }
do:
  - issue:
      call: credential.issue
      with: { holder: anna, validUntil: '2099-01-01T00:00:00Z' }
      export: { as: '{ credential: .credentialId }' }
  - ask: { call: human.approval, with: { to: 'user:anna', question: 'Admit?' } }";

#[tokio::test]
async fn a_gateway_without_a_replica_names_the_building_to_ask() {
    let (mail, mut mesh) = (SmtpServer::start(None).await, Mesh::init(PROGRAM, &SITES));
    let server = ServerInFile { server: format!("smtp://127.0.0.1:{}", mail.port), from: "a@example.com".into(), login: None };
    mesh.configure(1, |config| config.notify.mail = Some(server));
    mesh.start_all();
    mesh.wait_ready().await;
    mesh.nodes[1].api.declare(RESOURCES).await;
    let logins = declare_entrances(&mesh, &[1]).await.remove(0);
    let entrance = Entrance::connect(&mesh.nodes[1].api, &logins).await;
    for node in &mesh.nodes {
        wait_for(&node.api, "/whoami", |me| me["sites_elsewhere"].is_null()).await;
    }
    let added = mesh.add_gateway(0, "lab", &[]).await;
    mesh.nodes[added].start();
    mesh.nodes[added].wait_ready().await;
    let (plant, lab) = (&mesh.nodes[1], &mesh.nodes[added]);
    wait_for(&lab.api, "/whoami", names_plant).await;
    wait_for(&lab.api, "/devices/plant/entrance", Value::is_object).await;

    work_items_and_passes_are_not_called_gone(&plant.api, lab).await;
    searches_name_what_they_lack(lab).await;

    // An id like those of the alarms that gateways raise.
    entrance.door.publish_event("forced", &json!({ "id": "0123456789abcdef" })).await.expect("acknowledged");
    wait_for(&lab.api, "/audit/report?site=plant", |report| report["totals"]["alarms"] == 1).await;

    entrance.door.publish_event("passed", &json!({ "id": "in", "direction": "in", "holder": "anna" })).await.expect("acknowledged");
    wait_for(&plant.api, "/muster/plant", |list| list["people"][0]["id"] == "anna" && list["can_send_links"] == true).await;
    let sent = plant.api.post("/muster/plant/links", &json!({ "subject": "Fire", "text": "Are you safe?" })).await;
    assert_eq!(sent.data()["reached"], 1, "{}", sent.text);
    let link = until("the link arrives", async || {
        let message = mail.message_to("anna@example.com").await;
        Some(format!("/safe/{}", message.split("/safe/").nth(1)?.split_whitespace().next()?))
    })
    .await;
    wait_for(&lab.api, &link, |link| link["state"] == "open").await;
    lab.api.post_with_retry(&link, &json!({ "state": "needs-help" })).await;
    wait_for(&plant.api, &link, |link| link["state"] == "needs-help").await;

    let lock_down = ["door-mode", "lockdown", "plant", "--reason", "threat"];
    until("the site has the flow `lockdown`", async || plant.cli_async(&lock_down).await.status.success().then_some(())).await;
    wait_for(&lab.api, "/whoami", |me| me["lockdowns_elsewhere"] == json!(["plant"]) && me["door_modes"].is_null()).await;
    assert_page(&lab.api, "/my-work", "emergency-bar is-lockdown").await;

    let lab = lab.api.clone();
    mesh.nodes[1].kill();
    let lost = lab.post(&link, &json!({ "state": "safe" })).await;
    assert!(lost.status == 503 && names_plant(&lost.body["error"]["details"]), "{}", lost.text);
    assert_page(&lab, &link, "The roll call cannot be reached").await;
}

async fn work_items_and_passes_are_not_called_gone(plant: &Api, lab: &Node) {
    let instance = plant.start_flow("it/ask", &json!({})).await;
    let items = wait_for(plant, &format!("/work-items?instance={instance}"), |items| items[0].is_object()).await;
    let id = items[0]["id"].as_str().expect("an id");
    let created = plant.post(&format!("/work-items/{id}/link"), &json!({ "person": "anna" })).await;
    let page = created.data()["path"].as_str().expect("a link");
    let link = page.replace("/a/", "/links/");
    let answered = lab.api.post(&link, &json!({ "choice": "approve" })).await;
    for refused in [answered, lab.api.get(&link).await, lab.api.get(&format!("/work-items/{id}")).await] {
        assert!(refused.status == 404 && names_plant(&refused.body["error"]["details"]), "{}", refused.text);
    }
    assert_page(&lab.api, page, "has recorded no answer").await;
    assert_page(&lab.api, "/doors/plant/entrance", "Use the gateway of").await;
    assert_page(&lab.api, &format!("/my-work/{id}"), "has recorded no answer").await;
    assert_page(&lab.api, "/my-work", "More work may be waiting").await;

    let shown = plant.get(&format!("/instances/{instance}")).await;
    let pass = json!({ "token": plant.credential_token(shown.data()["context"]["credential"].as_str().expect("a pass")).await });
    assert_eq!(plant.post("/credentials/check", &pass).await.data()["state"], "valid");
    let checked = lab.api.post("/credentials/check", &pass).await;
    assert!(checked.data()["state"] == "unconfirmed" && names_plant(checked.data()), "{}", checked.text);
}

async fn searches_name_what_they_lack(lab: &Node) {
    assert_eq!(wait_for(&lab.api, "/people/anna/data", names_plant).await["complete"], false);
    assert_page(&lab.api, "/erasure?person=anna", "were not searched").await;
    assert_page(&lab.api, "/access/doors/plant/entrance", "are missing here").await;
    for command in [
        "person data anna",
        "person erase anna",
        "work-item list",
        "instance list",
        "instance cancel --all --dry-run",
        "access who plant/entrance",
    ] {
        let output = lab.cli_async(&Vec::from_iter(command.split(' '))).await;
        let warning = String::from_utf8_lossy(&output.stderr);
        assert!(warning.contains("not searched") && warning.contains("plant"), "{command}: {output:?}");
    }
    let verified = lab.api.get("/audit/verify").await.data().clone();
    let mut answers = vec![verified];
    for path in ["/instances", "/work-items", "/sites/plant/alarms"] {
        answers.push(lab.api.get(path).await.body);
    }
    for answer in answers {
        assert!(answer["without_sites"].as_array().is_some_and(|sites| sites.contains(&json!("plant"))), "{answer}");
    }
}

fn names_plant(data: &Value) -> bool {
    data["sites_elsewhere"].as_array().is_some_and(|sites| sites.iter().any(|site| site["name"] == "plant"))
}

pub async fn wait_for(api: &Api, path: &str, is_expected: impl Fn(&Value) -> bool) -> Value {
    let read = async || api.try_get(path).await.filter(|read| read.status == 200).map(|read| read.data().clone()).filter(&is_expected);
    until(&format!("{path} has the expected data"), read).await
}

async fn assert_page(api: &Api, path: &str, text: &str) {
    let response = api.anonymous("GET", path).header("cookie", format!("spalla_session={}", api.token)).send().await.expect("a response");
    let page = response.text().await.expect("a page");
    let named = page.split("Use the gateway of:").nth(1).and_then(|rest| rest.split("</p>").next());
    assert!(page.contains(text) && named.is_some_and(|named| named.contains("plant")), "{path}: {page}");
}
