//! The search finds for each role what its lists show, and nothing else. Everything that it looks for has "Quill" in its name.

use super::Browser;
use crate::PROGRAM;
use crate::isolated_site::declare_device;
use scraper::{Html, Selector};
use serde_json::{Value, json};
use spalla_tests::{Api, Mesh, until};
use std::collections::BTreeSet;

const ROLES: [&str; 9] = ["operator", "guard", "fire-warden", "reception", "host", "engineer", "author", "auditor", "display"];
const RESOURCES: &str = "
{ kind: site, name: hq, title: Headquarters, time_zone: UTC }
---
{ kind: site, name: annex, title: Annex, time_zone: UTC }
---
{ kind: person, id: quentin, name: Quentin Quill, roles: [ host ], cards: [ '4711' ], contact: { email: hidden@example.com } }
---
{ kind: person, id: gone, name: Gwen Quill }
---
{ kind: person, id: tablet, roles: [ kiosk ] }
---
{ kind: register, name: vans, title: Vans, key: plate, fields: [ { name: plate } ] }
---
{ kind: register, name: cases, title: Cases, key: title, viewers: [ guard ], fields: [ { name: title } ] }
";

#[tokio::test]
async fn the_search_finds_what_the_lists_show() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    api.wait_for_default_flows().await;
    let roles: Vec<String> = ROLES.iter().flat_map(|role| [(*role).to_owned(), format!("{role}@annex")]).collect();
    let people: Vec<String> =
        roles.iter().map(|role| json!({ "kind": "person", "id": role.replace('@', "-"), "roles": [role] }).to_string()).collect();
    api.declare(&format!("{RESOURCES}---\n{}", people.join("\n---\n"))).await;
    declare_device(&mesh.nodes[0], json!({ "id": "hq/gate", "profile": "turnstile", "title": "Quill gate" })).await;
    add_visits_and_entries(api).await;

    let operator = Browser::log_in(api, "operator").await;
    let has_all = async || Some(find(&operator.api, "quill").await).filter(|found| found["totals"]["visits"] == 2);
    let all = until("both visits are found", has_all).await;
    assert_eq!(all["totals"], json!({ "people": 2, "visits": 2, "entries": 2, "devices": 1 }));
    assert_eq!(find(&operator.api, "4711").await["badges"][0]["holder"], "quentin");
    assert_eq!(read_ids(&find(&operator.api, "quill, QUENTIN").await["people"]), BTreeSet::from(["quentin".to_owned()]));

    for role in &roles {
        let browser = Browser::log_in(api, &role.replace('@', "-")).await;
        compare_with_lists(&browser.api, role).await;
        every_result_opens(&browser, role).await;
    }
    let of_host = find(&api.log_in("host").await, "quill").await;
    assert_eq!(of_host["totals"], json!({ "people": 0, "visits": 1, "entries": 0, "devices": 0 }));
    let of_annex = find(&api.log_in("guard-annex").await, "quill").await;
    assert_eq!(of_annex["totals"], json!({ "people": 2, "visits": 0, "entries": 0, "devices": 0 }));
    assert_eq!(api.log_in("tablet").await.get("/find?text=quill").await.status, 403);

    assert!(Browser::log_in(api, "reception").await.page("/find?text=vera").await.contains("Check in Vera Quill"));
    assert!(!Browser::log_in(api, "auditor").await.page("/find?text=vera").await.contains("Check in Vera Quill"));
    assert!(read_links(&operator.page("/find?text=mail+server").await).contains("/settings/mail"));
    for text in [String::new(), "q".repeat(201)] {
        assert_eq!(operator.api.get(&format!("/find?text={text}")).await.status, 400);
        operator.page(&format!("/find?text={text}")).await;
    }

    let deleted = api.send(api.request("DELETE", "/api/v1/resources/person/gone")).await.expect("an answer");
    assert_eq!(deleted.status, 200, "{}", deleted.text);
    until("a deleted person is not found", async || (find(&operator.api, "gwen").await["totals"]["people"] == 0).then_some(())).await;
}

async fn add_visits_and_entries(api: &Api) {
    let now = spalla_broker::clock::wall_now();
    let visit = |name: &str, host: &str| {
        json!({
            "site": "hq", "visitor": { "name": name }, "host": host, "key": host,
            "from": now.to_rfc3339(), "until": now.plus(3_600_000).to_rfc3339(),
        })
    };
    for (path, body) in [
        ("/visits", visit("Vera Quill", "host")),
        ("/visits", visit("Victor Voss", "quentin")),
        ("/registers/vans/entries", json!({ "values": { "plate": "QUILL 1" }, "key": "van" })),
        ("/registers/cases/entries", json!({ "values": { "title": "Theft of a quill" }, "key": "case" })),
    ] {
        let added = api.post_with_retry(path, &body).await;
        assert!(added.status < 300, "{path}: {}", added.text);
    }
}

async fn compare_with_lists(api: &Api, role: &str) {
    // Only those who manage people can search in e-mail addresses.
    for text in ["quill", "hidden"] {
        let found = find(api, text).await;
        for list in ["people", "visits", "devices"] {
            let listed = read_list(api, &format!("/{list}?search={text}")).await;
            assert_eq!(read_ids(&found[list]), read_ids(&listed), "{role}: {text} in {list}");
        }
        let mut listed = BTreeSet::new();
        for register in ["vans", "cases"] {
            listed.extend(read_ids(&read_list(api, &format!("/registers/{register}/entries?search={text}")).await));
        }
        assert_eq!(read_ids(&collect_field(&found["entries"], "entry")), listed, "{role}: {text} in entries");
    }
    let badges = collect_field(&find(api, "4711").await["badges"], "badge");
    assert_eq!(badges, read_list(api, "/people/quentin/badges").await, "{role}: badges");
}

async fn every_result_opens(browser: &Browser, role: &str) {
    let page = browser.page("/find?text=quill&brief=true").await;
    for address in read_links(&page) {
        let opened = browser.get(&address).await;
        assert!(opened.status < 400, "{role}: {address} answers {}", opened.status);
    }
}

fn read_links(page: &str) -> BTreeSet<String> {
    let selector = Selector::parse("#found a[href]").expect("a selector");
    let page = Html::parse_document(page);
    page.select(&selector).filter_map(|link| link.attr("href")).map(str::to_owned).collect()
}

async fn find(api: &Api, text: &str) -> Value {
    let found = api.get(&format!("/find?text={}", spalla_api::segment(text))).await;
    assert_eq!(found.status, 200, "{}", found.text);
    found.data().clone()
}

/// No rows if the list is refused.
async fn read_list(api: &Api, path: &str) -> Value {
    let listed = api.get(path).await;
    assert!([200, 403, 404].contains(&listed.status), "{path}: {}", listed.text);
    if listed.status == 200 { listed.data().clone() } else { json!([]) }
}

fn collect_field(rows: &Value, field: &str) -> Value {
    rows.as_array().expect("a list").iter().map(|row| row[field].clone()).collect()
}

fn read_ids(rows: &Value) -> BTreeSet<String> {
    rows.as_array().expect("a list").iter().map(|row| row["id"].as_str().expect("an id").to_owned()).collect()
}
