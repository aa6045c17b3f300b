//! A visitor's own records lose their name, also if it is written as one word, or if somebody else has it too.

use crate::PROGRAM;
use serde_json::json;
use spalla_tests::{Api, Mesh, until, until_within};
use std::time::Duration;

/// What the manual promises.
const ERASED_WITHIN: Duration = Duration::from_secs(5 * 60);
const NAMESAKE: &str = "Thomas Becker";
const BUILDING: &str = "
{ kind: person, id: hedda@example.com, name: Hedda Hostmann }
---
{ kind: device, id: hq/gate, profile: turnstile, egress: mechanical }
---
{ kind: area, name: main-entrance, doors: [ hq/gate ] }
---
{ kind: settings, flow: spalla/visitor, values: { approval: always } }
";

struct Visit {
    id: String,
    instance: String,
}

/// The flow asks for an approval, whose text has the name, and then the visitor leaves.
async fn receive(api: &Api, name: &str, number: usize) -> Visit {
    let invitation = json!({ "visitor": { "name": name, "email": format!("guest-{number}@example.org") }, "host": "hedda@example.com" });
    let invited = api.post_with_retry("/visits", &invitation).await;
    let id = invited.data()["id"].as_str().unwrap_or_else(|| panic!("{}", invited.text)).to_owned();
    let post = async |action: &str| (api.post(&format!("/visits/{id}/{action}"), &json!({})).await.status == 200).then_some(());
    until("the visitor is checked in", async || post("check-in").await).await;
    let running = async || {
        let listed = api.try_get("/instances?group=site:hq&flow=spalla/visitor&status=running").await?;
        Some(listed.data()[0]["id"].as_str()?.to_owned())
    };
    let instance = until("the flow runs", running).await;
    let visit = Visit { id: id.clone(), instance };
    until("somebody is asked", async || records_of(api, &visit).await.contains("work-item.created").then_some(())).await;
    until("the visitor has left", async || post("check-out").await).await;
    until("the flow has ended", async || running().await.is_none().then_some(())).await;
    visit
}

/// The instance, its trace, and its records in both audit trails.
async fn records_of(api: &Api, visit: &Visit) -> String {
    let instance = &visit.instance;
    let mut text = String::new();
    for path in [
        format!("/instances/{instance}"),
        format!("/instances/{instance}/trace?limit=1000"),
        format!("/audit?group=site:hq&case={}&limit=1000", visit.id),
        format!("/audit?group=site:hq&subject={}", visit.id),
        format!("/audit?group=mesh&subject={}", visit.id),
    ] {
        let response = api.get(&path).await;
        assert_eq!(response.status, 200, "{path}: {}", response.text);
        text.push_str(&response.text);
    }
    text
}

#[tokio::test]
async fn the_records_of_a_visit_lose_its_name_and_those_of_a_namesake_keep_it() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    api.wait_for_default_flows().await;
    api.declare(BUILDING).await;
    let other = receive(api, NAMESAKE, 0).await;
    let mut erased = Vec::new();
    for (number, name) in (1..).zip([NAMESAKE, "刘阳", "김민준", "สมชาย", "Sukarno"]) {
        let visit = receive(api, name, number).await;
        assert!(records_of(api, &visit).await.contains(name));
        assert_eq!(api.get(&format!("/audit/export?search={name}")).await.status, 200);
        let erase = async || (api.post(&format!("/people/visitor-{}/erase", visit.id), &json!({})).await.status == 200).then_some(());
        until("the visitor is erased", erase).await;
        erased.push((name, visit));
    }
    for (name, visit) in &erased {
        let is_gone = async || (!records_of(api, visit).await.contains(name)).then_some(());
        until_within(ERASED_WITHIN, &format!("no record of the visit has {name}"), is_gone).await;
    }
    let are_searches_gone = async || {
        let exports = api.get("/audit?action=audit.exported").await;
        let is_gone = |(name, _): &(&str, Visit)| !exports.text.contains(name);
        (exports.body["total"] == erased.len() && erased.iter().all(is_gone)).then_some(())
    };
    until_within(ERASED_WITHIN, "no record of an export has a name", are_searches_gone).await;
    let hedda = receive(api, "Hedda", 9).await;
    let erase = async || (api.post(&format!("/people/visitor-{}/erase", hedda.id), &json!({})).await.status == 200).then_some(());
    until("the namesake of the host is erased", erase).await;
    let is_erased = async || Some(records_of(api, &hedda).await).filter(|records| !records.contains("\"Hedda\""));
    let records = until_within(ERASED_WITHIN, "her records have lost her name", is_erased).await;
    assert_eq!(records.matches(" Hostmann").count(), records.matches("Hedda Hostmann").count(), "{records}");
    let kept = records_of(api, &other).await;
    assert!(kept.contains(NAMESAKE) && !kept.contains("erased-"), "{kept}");
}
