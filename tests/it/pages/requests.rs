//! Requests of employees with their mails and milestones, the gallery of ready flows, and the tablet at the entrance.

use super::Browser;
use crate::PROGRAM;
use serde_json::json;
use spalla_systems::mail::ServerInFile;
use spalla_tests::smtp_server::SmtpServer;
use spalla_tests::{Api, Mesh, Node, until};

const RESOURCES: &str = "
{ kind: person, id: anna@example.com, name: Anna Host, roles: [ host ], cards: [ '1001' ] }
---
{ kind: person, id: ben@example.com, name: Ben Baker, roles: [ host ], cards: [ '1002' ] }
---
{ kind: person, id: max@example.com, name: Max Manager, roles: [ operator ] }
---
{ kind: person, id: rita, name: Rita Desk, roles: [ reception ] }
---
{ kind: person, id: tablet, roles: [ kiosk ] }
";
/// The first bytes of a JPEG.
const PHOTO: &str = "data:image/jpeg;base64,/9j/4AAQSkZJRg==";

#[tokio::test]
async fn employees_make_requests_only_for_themselves_and_the_tablet_pauses_in_a_lockdown() {
    let (mail, mut mesh) = (SmtpServer::start(None).await, Mesh::init(PROGRAM, &["hq"]));
    let server = ServerInFile { server: format!("smtp://127.0.0.1:{}", mail.port), from: "door@example.com".into(), login: None };
    mesh.configure(0, |config| config.notify.mail = Some(server));
    mesh.start_all();
    mesh.wait_ready().await;
    let node = &mesh.nodes[0];
    node.api.wait_for_default_flows().await;
    node.api.declare(RESOURCES).await;
    let (max, anna) = (Browser::log_in(&node.api, "max@example.com").await, Browser::log_in(&node.api, "anna@example.com").await);
    for flow in ["material-pass", "lost-badge"] {
        let switched = max.submit("/flows/library", &format!("/flows/settings/spalla/{flow}/switch?site=hq"), &[("enabled", "on")]).await;
        assert!(switched.location.starts_with("/flows/library?site=hq#") && switched.text.contains("Waits at the gate"), "{switched:?}");
        set(&node.api, flow, json!({ "site": "hq", "starters": ["host"] })).await;
    }
    let needs_settings = max.post("/flows/library", "/flows/settings/spalla/parking/switch?site=hq", &[("enabled", "on")]).await;
    assert_eq!(needs_settings.location, "/flows/settings/spalla/parking?site=hq");

    a_rejected_request_is_not_shown_as_done(&anna, &max, &mail).await;
    let of_colleague = json!({ "flow": "spalla/lost-badge", "input": { "site": "hq", "person": "ben@example.com" } });
    let refused = anna.api.post("/instances", &of_colleague).await;
    assert!(refused.status == 403 && refused.text.contains("for-others"), "{}", refused.text);
    the_tablet_takes_visitors_until_a_lockdown(node, &max).await;
}

async fn set(api: &Api, flow: &str, change: serde_json::Value) {
    let changed = api.post_with_retry(&format!("/flows/spalla/{flow}/settings"), &change).await;
    assert_eq!(changed.status, 200, "{}", changed.text);
}

async fn a_rejected_request_is_not_shown_as_done(anna: &Browser, max: &Browser, mail: &SmtpServer) {
    let form = "/requests/new?flow=spalla%2Fmaterial-pass";
    assert!(anna.page("/requests").await.contains(form) && anna.page("/my-work").await.contains(form));
    assert!(anna.submit(form, form, &[("field.site", "hq")]).await.text.contains("Please fill this in."));
    let sent = anna.submit(form, form, &[("field.site", "hq"), ("field.material", "Two drills")]).await;
    let request = sent.location.split('?').next().expect("an address").to_owned();
    assert!(sent.text.contains("Waiting for an answer from: Operator."), "{}", sent.text);
    assert_eq!(Browser::log_in(&max.api, "ben@example.com").await.get(&request).await.status, 404);

    assert!(mail.message_to("max@example.com").await.contains("To do: May Anna Host take this out"));
    let item = format!("/my-work/{}", max.api.get("/work-items?mine=true").await.data()[0]["id"].as_str().expect("a work item"));
    max.submit(&item, &item, &[("choice", "reject"), ("comment", "We need them here")]).await;
    let page =
        until("the request has ended", async || Some(anna.page(&request).await).filter(|page| page.contains("Result: Refused."))).await;
    assert!(page.contains("is-failed") && page.contains("Max Manager") && page.contains("We need them here"), "{page}");
    assert!(anna.page("/requests").await.contains("Two drills"));
}

async fn the_tablet_takes_visitors_until_a_lockdown(node: &Node, max: &Browser) {
    set(&node.api, "visitor", json!({ "site": "hq", "values": { "photo": true } })).await;
    let tablet = Browser::log_in(&node.api, "tablet").await;
    let hosts = tablet.api.get("/kiosk/hosts?search=Mr%20Bak").await;
    assert!(hosts.data()[0]["name"] == "Ben Baker" && !hosts.text.contains('@'), "{}", hosts.text);

    let walk_in = |name: &str| json!({ "visitor": { "name": name }, "host": "", "ask_reception": true });
    let arrival = tablet.api.post_with_retry("/kiosk/register", &walk_in("Vera Vogel")).await;
    assert_eq!(arrival.data()["asks_photo"], true, "{}", arrival.text);
    let add = async |picture: &str| {
        tablet.api.post("/kiosk/photo", &json!({ "token": arrival.data()["token"], "picture": picture })).await.status
    };
    assert_eq!([add("<svg></svg>").await, add(PHOTO).await, add(PHOTO).await], [400, 200, 400]);
    let visit = max.api.get("/visits?search=vogel").await.data()[0].clone();
    assert_eq!(visit["host"]["name"], "Rita Desk");
    let photo = format!("/api/v1/visits/{}/photo", visit["id"].as_str().expect("an id"));
    assert_eq!((max.get(&photo).await.status, tablet.get(&photo).await.status), (200, 403));
    assert_eq!(tablet.api.post("/kiosk/check-out", &json!({ "visitor": "Vera Vogel" })).await.status, 200);
    assert_eq!(max.get(&photo).await.status, 404);

    node.api.start_flow("spalla/lockdown", &json!({ "site": "hq", "reason": "A stranger" })).await;
    let is_paused = async || Some(tablet.page("/kiosk").await).filter(|page| page.contains("The building is closed for now"));
    assert!(!until("the tablet is paused", is_paused).await.contains("A stranger"));
    assert_eq!(tablet.api.post("/kiosk/register", &walk_in("Walt Weber")).await.status, 409);
}
