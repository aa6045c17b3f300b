//! What wardens and auditors do at one gateway: a roll call with answers by link and its report, records by case, and their figures.

use super::emergencies::wait_for;
use super::{Browser, between};
use crate::PROGRAM;
use crate::isolated_site::declare_device;
use serde_json::json;
use spalla_broker::client::Version;
use spalla_systems::mail::ServerInFile;
use spalla_tests::smtp_server::SmtpServer;
use spalla_tests::{Api, Device, Mesh, until};

const RESOURCES: &str = "
{ kind: site, name: hq, title: Head office, time_zone: Europe/Berlin }
---
{ kind: person, id: gus, name: Gus Guard, roles: [ guard ] }
---
{ kind: person, id: olga, name: Olga Operator, roles: [ operator, auditor ] }
---
{ kind: person, id: anna@example.com, name: Anna Host, contact: { phone: '+49 30 1234' } }
---
{ kind: person, id: wanda, name: Wanda Warden, roles: [ host, fire-warden ] }
---
{ kind: person, id: ben, name: Ben Porter }
---
document: { dsl: '1.0.3', namespace: it, name: ask, version: '1.0.0', title: Ask the guard }
do:
  - ask: { call: human.approval, with: { to: 'user:gus', question: Admit Vera Lind? } }
";

#[tokio::test]
async fn wardens_and_auditors_find_what_they_need() {
    let (mail, mut mesh) = (SmtpServer::start(None).await, Mesh::init(PROGRAM, &["hq"]));
    let server = ServerInFile { server: format!("smtp://127.0.0.1:{}", mail.port), from: "door@example.com".into(), login: None };
    mesh.configure(0, |config| config.notify.mail = Some(server));
    mesh.start_all();
    mesh.wait_ready().await;
    let node = &mesh.nodes[0];
    node.api.wait_for_default_flows().await;
    node.api.declare(RESOURCES).await;
    let login = declare_device(node, json!({ "id": "hq/gate", "profile": "turnstile", "title": "Main gate" })).await;
    let gate = Device::connect(&login, Version::V5).await;
    gate.subscribe_to_commands().await.expect("the subscription is granted");
    for person in ["anna@example.com", "ben"] {
        gate.publish_event("passed", &json!({ "id": person, "direction": "in", "holder": person })).await.expect("acknowledged");
    }
    gate.publish_event("forced", &json!({ "id": "forced" })).await.expect("acknowledged");
    let (gus, olga) = (Browser::log_in(&node.api, "gus").await, Browser::log_in(&node.api, "olga").await);

    let form = node.api.get("/flows/spalla/fire-release/settings?site=hq").await;
    assert_eq!(form.data()["settings"][1]["too_few_people"], 1, "two votes of one guard: {}", form.text);
    people_answer_by_link_and_the_report_names_the_others(&node.api, &gus, &Browser::log_in(&node.api, "wanda").await, &mail).await;
    the_records_of_a_visitor_have_the_answer(&node.api, &gus, &olga).await;

    let report = olga.api.get("/audit/report?site=hq").await;
    assert_eq!(report.data()["totals"]["alarms"], 1, "{}", report.text);
    assert!(olga.page("/reports").await.contains("Door forced") && olga.page("/reports?from=never").await.contains("Choose 1 to 92 days"));
    assert_eq!(olga.page("/reports/csv").await.lines().count(), 8);
    assert!(olga.page("/audit?site=hq").await.contains("Alarm at Main gate"));

    let door = |number| format!("{{ kind: device, id: hq/door-{number}, profile: turnstile, title: Tür {number} }}");
    node.api.declare(&(0..200).map(door).collect::<Vec<_>>().join("\n---\n")).await;
    for (search, text) in [
        ("", "Find a door"),
        ("door=main", "selected>Main gate"),
        ("place=hq/gate", "selected>Main gate"),
        ("door=tur+19", "Several doors"),
        ("door=tur+19&place=hq/door-191", "selected>Tür 191"),
        ("door=cellar", "No door has"),
    ] {
        let page = olga.page(&format!("/audit/passages?{search}")).await;
        assert!(page.contains(text) && !page.contains("Tür 100"), "{search}: {page}");
    }
}

async fn people_answer_by_link_and_the_report_names_the_others(api: &Api, gus: &Browser, wanda: &Browser, mail: &SmtpServer) {
    let page = wait_for(gus, "/muster/hq", "Ben Porter").await;
    assert!(page.contains("href=\"tel:+49301234\""), "{page}");
    assert!(!page.contains("This is a drill."));
    assert!(gus.submit("/muster/hq", "/muster/hq/label", &[("is_drill", "true")]).await.text.contains("This is a drill."));
    assert!(gus.page("/muster/hq/message").await.contains("Drill: are you safe?"));
    let send = async |text| gus.submit("/muster/hq/message", "/muster/hq/message", &[("subject", "Drill"), ("text", text)]).await.text;
    assert!(send(" ").await.contains("nothing was sent"));
    let sent = send("Please answer.").await;
    assert!(sent.contains("Sent to 1 of 2.") && sent.contains("Ben Porter"), "{sent}");
    assert!(send("Please answer now.").await.contains("less than a minute ago"));

    let message = mail.message_to("anna@example.com").await;
    assert!(message.contains("Anna Host:"), "a family can share an address: {message}");
    let token = message.split("/safe/").nth(1).and_then(|rest| rest.split_whitespace().next()).expect("a link");
    let (link, anna) = (format!("/safe/{token}"), Browser::of(Api::new(gus.api.base.clone(), "")));
    assert!(anna.page(&link).await.contains("Anna Host"));
    assert_eq!(gus.api.get("/muster/hq").await.data()["totals"]["safe"], 0, "mail scanners open every link");
    let readdress = async |email: &str| {
        let contact = json!({ "phone": "+49 30 1234", "email": email });
        api.declare(&format!("{{ kind: person, id: anna@example.com, name: Anna Host, contact: {contact} }}")).await;
    };
    readdress("host@example.com").await;
    wait_for(&anna, &link, "This link no longer works").await;
    anna.submit(&link, &link, &[("state", "safe")]).await;
    assert_eq!(gus.api.get("/muster/hq").await.data()["totals"]["safe"], 0, "a stranger may read the former address");
    let again = mail.message_to("host@example.com").await;
    let token = again.split("/safe/").nth(1).and_then(|rest| rest.split_whitespace().next()).expect("a new link");
    assert!(again.contains("Please answer.") && again.contains("Anna Host:"));
    assert!(anna.page(&format!("/safe/{token}")).await.contains("Anna Host"));
    readdress("anna@example.com").await;
    let question = wait_for(&anna, &link, "Anna Host").await;
    assert!(question.contains("once you are in a safe place"), "in a lockdown, that is not outside: {question}");
    assert!(anna.submit(&link, &link, &[("state", "safe")]).await.text.contains("You are marked as safe."));
    assert!(anna.page(&format!("{link}A")).await.contains("This link no longer works"));
    let page = gus.page("/muster/hq").await;
    assert!(page.find("Ben Porter") < page.find("Anna Host"), "those who are safe come last: {page}");
    assert_eq!(wanda.get("/").await.location, "/muster/hq", "a roll call comes before all other work");

    let started_at = between(&page, "name=\"started_at\" value=\"", "\"");
    let finished = gus.submit("/muster/hq", "/muster/hq/finish", &[("started_at", started_at)]).await.text;
    let report = format!("/muster/hq/reports/{}", between(&super::unescape(&finished), "/muster/hq/reports/", "\""));
    assert!(gus.page(&report).await.contains("Own answer") && gus.page("/muster/hq/reports").await.contains("1 of 2 safe"));
    assert!(question.contains("This is a drill.") && gus.page(&report).await.contains("Drill report"));
    assert!(!finished.contains("This is a drill."), "the label ends with its roll call");
    assert_eq!(wanda.get("/").await.location, "/visits");
    assert!(super::unescape(&wanda.page("/muster/hq").await).contains(&format!("{report}/csv")));
    let file = gus.page(&format!("{report}/csv")).await.replace('"', "");
    assert!(file.contains("Ben Porter,,Not seen,,") && file.contains("Anna Host,,Safe,"), "{file}");
    assert!(anna.submit(&link, &link, &[("state", "safe")]).await.text.contains("This link no longer works"));
    assert_eq!(gus.api.get("/muster/hq").await.data()["totals"]["safe"], 0, "an old link says nothing about the next fire");
}

async fn the_records_of_a_visitor_have_the_answer(api: &Api, gus: &Browser, olga: &Browser) {
    api.start_flow("it/ask", &json!({})).await;
    let item = until("the guard is asked", async || {
        let items = api.get("/work-items?group=mesh").await;
        Some(items.data().as_array()?.iter().find(|item| item["title"] == "Admit Vera Lind?")?["id"].as_str()?.to_owned())
    })
    .await;
    let answered = gus.api.post_with_retry(&format!("/work-items/{item}/complete"), &json!({ "choice": "approve" })).await;
    assert_eq!(answered.status, 200, "{}", answered.text);
    let answer = "Gus Guard approved";
    let page = wait_for(olga, "/audit?search=vera+lind", answer).await;
    assert!(page.contains("Ask the guard") && !page.contains(&item), "{page}");
    let case = olga.page(&format!("/audit?case={}", between(&page, "/audit?case=", "\""))).await;
    assert!(case.contains(answer) && !between(&case, "<main", "</main>").contains("Main gate"), "{case}");

    let file = olga.page("/audit/file?search=vera+lind").await;
    assert!(file.contains(answer) && file.contains("complete and unchanged") && !file.contains("<script"), "{file}");
    an_export_has_only_records_that_were_verified(api, olga).await;
    wait_for(olga, "/audit", "Olga Operator exported records").await;
    assert_eq!(gus.get("/audit/file").await.status, 403);
}

async fn an_export_has_only_records_that_were_verified(api: &Api, olga: &Browser) {
    let checking = olga.get("/audit?verify=export").await.location;
    let page = super::unescape(&wait_for(olga, &checking.replace("/audit", "/audit/proof"), "Save the file").await);
    api.declare("{ kind: person, id: jörg, name: Late Arrival }").await;
    wait_for(olga, "/audit?search=jorg", "class=\"record\"").await;
    let file = olga.page(&format!("/audit/file?since={}", between(&page, "since=", "\""))).await;
    assert!(file.contains("complete and unchanged") && file.contains("Gus Guard") && !file.contains("Late Arrival"), "{file}");
    assert!(olga.page("/audit/file").await.contains("Late Arrival"));
}
