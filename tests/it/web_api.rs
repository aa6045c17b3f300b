//! What the web interface is built on: visits, the change stream, pages of lists, and links to work items.

use crate::{PROGRAM, SITES};
use serde_json::{Value, json};
use spalla_broker::client::Version;
use spalla_broker::message::{Message, Qos};
use spalla_shared::topic::DeviceTopic;
use spalla_tests::api::Api;
use spalla_tests::entrance::{Entrance, declare_entrances, issue_pass};
use spalla_tests::{Device, Mesh, STEP_TIMEOUT, until};
use std::collections::VecDeque;

const RESOURCES: &str = "
{ kind: person, id: rita, name: Rita, roles: [ reception ] }
---
{ kind: person, id: anna, name: Anna Host, roles: [ host ] }
---
{ kind: person, id: board, roles: [ display-plant ] }
---
{ kind: role, name: display-plant, allows: [ view ], sites: [ plant ] }
---
document: { dsl: '1.0.3', namespace: it, name: visit, version: '1.0.0' }
do:
  - expect:
      call: visit.update
      with: { site: hq, visitor: { name: '${ .name }', phone: '+49 30 1', plate: B-X 17 }, host: anna, room: orion, from: '${ .from }', until: '2026-11-23T11:00:00Z' }
  - ask: { call: human.approval, with: { to: 'user:anna', question: 'Admit?' } }
  - enter: { call: visit.update, with: { state: inside } }
  - leave: { call: human.task, with: { to: 'role:reception', title: Has left } }
  - left: { call: visit.update, with: { state: gone } }
";

/// Reads the events of a change stream.
struct Changes {
    response: reqwest::Response,
    text: String,
    events: VecDeque<(String, String, Value)>,
}

impl Changes {
    async fn open(api: &Api, path: &str, last: Option<&str>) -> Self {
        let request = api.request("GET", &format!("/api/v1{path}")).timeout(STEP_TIMEOUT);
        let request = if let Some(last) = last { request.header("last-event-id", last) } else { request };
        let response = request.send().await.expect("a response");
        assert_eq!(response.status(), 200);
        Self { response, text: String::new(), events: VecDeque::new() }
    }

    /// Kind, id and data of the next event; `None` at the end.
    async fn next(&mut self) -> Option<(String, String, Value)> {
        loop {
            if let Some(event) = self.events.pop_front() {
                return Some(event);
            }
            self.text += std::str::from_utf8(&self.response.chunk().await.ok()??).expect("text");
            while let Some((event, rest)) = self.text.split_once("\n\n") {
                let field =
                    |name: &str| event.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": ")).unwrap_or_default().to_owned();
                self.events.push_back((field("event"), field("id"), serde_json::from_str(&field("data")).expect("JSON")));
                self.text = rest.to_owned();
            }
        }
    }

    /// The next event that matches.
    async fn find(&mut self, kind: &str, matches: impl Fn(&Value) -> bool) -> (String, Value) {
        loop {
            let (found, id, data) = self.next().await.expect("the stream continues");
            if found == kind && matches(&data) {
                return (id, data);
            }
        }
    }
}

fn has_topic(topic: &str) -> impl Fn(&Value) -> bool {
    move |data| data["topics"].as_array().is_some_and(|topics| topics.iter().any(|one| one == topic))
}

#[tokio::test]
async fn a_visit_is_followed_live_and_its_host_answers_by_a_link() {
    let mesh = Mesh::start(PROGRAM, &SITES).await;
    let api = &mesh.nodes[0].api;
    assert_eq!(api.apply(RESOURCES).await.status, 200);
    let (rita, anna, board) = (api.log_in("rita").await, api.log_in("anna").await, api.log_in("board").await);
    // At another gateway than the one that starts the visit.
    let mut changes = Changes::open(&rita.at(&mesh.nodes[1].api), "/changes", None).await;
    let (_, beat) = changes.find("beat", |_| true).await;
    assert!(beat["quorum"] == true && beat["node"] == 2 && beat["groups"]["mesh"] == beat["applied"], "{beat}");
    let instance = rita.start_flow("it/visit", &json!({ "name": "Vera", "from": "2026-11-23T09:00:00Z" })).await;
    let (seen, _) = changes.find("changed", has_topic("visits")).await;

    let visits = async |query: &str| rita.at(&mesh.nodes[1].api).get(&format!("/visits{query}")).await;
    let listed = visits("?site=hq&state=expected&search=bx17").await;
    let visit = &listed.data()[0];
    assert_eq!(
        (&visit["id"], &visit["visitor"]["name"], &visit["host"]["name"]),
        (&json!(instance), &json!("Vera"), &json!("Anna Host")),
        "{}",
        listed.text
    );
    assert_eq!(
        (&listed.body["total"], &listed.body["totals"]["expected"], &visit["visitor"]["phone"]),
        (&json!(1), &json!(1), &json!("+49 30 1"))
    );
    assert_eq!(visits("?site=plant").await.body["total"], 0);
    assert_eq!(visits("?state=lost").await.status, 400);
    assert_eq!((board.get("/visits").await.body["total"].clone(), board.get(&format!("/visits/{instance}")).await.status), (json!(0), 404));
    assert_eq!(anna.get("/visits").await.body["total"], 1, "a host sees their own visitors");

    // The link: no session, GET changes nothing, one answer.
    let items = anna.get("/work-items?mine=true").await;
    let item = items.data()[0]["id"].as_str().expect("a work item").to_owned();
    assert_eq!((&items.data()[0]["site"], &items.body["totals"]["open"]), (&json!("hq"), &json!(1)), "{}", items.text);
    assert_eq!(rita.post(&format!("/work-items/{item}/link"), &json!({})).await.status, 403, "reception must not answer for the host");
    let link = api.post(&format!("/work-items/{item}/link"), &json!({ "person": "anna" })).await;
    let token =
        link.data()["path"].as_str().and_then(|path| path.strip_prefix("/a/")).unwrap_or_else(|| panic!("{}", link.text)).to_owned();
    let path = format!("/api/v1/links/{token}");
    let open = async |node: usize| {
        let api = &mesh.nodes[node].api;
        api.send(api.anonymous("GET", &path)).await.expect("a response")
    };
    until("the third gateway has the work item", async || (open(2).await.status == 200).then_some(())).await;
    for node in [0, 1, 2, 1] {
        let shown = open(node).await;
        assert_eq!((&shown.data()["state"], &shown.data()["visit"]["visitor"]["name"]), (&json!("open"), &json!("Vera")), "{}", shown.text);
    }
    let answer = async |choice: &str| {
        let api = &mesh.nodes[2].api;
        api.send(api.anonymous("POST", &path).json(&json!({ "choice": choice }))).await.expect("a response")
    };
    assert_eq!(answer("perhaps").await.status, 400);
    assert_eq!(answer("approve").await.status, 200);
    assert_eq!(answer("approve").await.data()["duplicate"], true);
    assert_eq!(answer("reject").await.status, 409);
    let answered =
        until("the answer is in the history", async || Some(open(1).await).filter(|shown| shown.data()["state"] == "answered")).await;
    assert_eq!((&answered.data()["answer"]["choice"], &answered.data()["answer"]["name"]), (&json!("approve"), &json!("Anna Host")));
    assert_eq!(api.send(api.anonymous("GET", &format!("{path}x"))).await.expect("a response").status, 404);

    // A page that connects again, at another gateway, gets what it missed. The visit is long past its booked end.
    until("the visitor is inside", async || (visits("?state=inside").await.body["total"] == 1).then_some(())).await;
    let inside = visits("?state=overstayed").await;
    assert_eq!((&inside.data()[0]["overstayed"], &inside.body["totals"]["overstayed"]), (&json!(true), &json!(1)), "{}", inside.text);
    let mut again = Changes::open(&rita.at(&mesh.nodes[2].api), "/changes", Some(&seen)).await;
    again.find("changed", has_topic("visits")).await;
    let cli = mesh.nodes[0].cli(&["visit", "list"]);
    let printed = String::from_utf8_lossy(&cli.stdout).into_owned();
    assert!(printed.contains("Vera") && printed.contains("overstayed"), "{printed}");

    // A stream ends with its session.
    assert_eq!(api.post_with_retry("/people/rita/end-sessions", &json!({})).await.status, 200);
    while again.next().await.is_some() {}
}

const PASSES: &str = "
{ kind: role, name: tablet, allows: [ start ] }
---
{ kind: role, name: desk-plant, allows: [ view, start, passes ], sites: [ plant ] }
---
{ kind: person, id: tablet, roles: [ tablet ] }
---
{ kind: person, id: paula, roles: [ desk-plant ] }
---
document: { dsl: '1.0.3', namespace: it, name: pass, version: '1.0.0' }
do:
  - issue: { call: credential.issue, with: { holder: vera, validUntil: '2099-01-01T00:00:00Z' } }
  - expect:
      if: ${ $workflow.input.visitor }
      call: visit.update
      with: { site: hq, visitor: { name: Vera }, credential: '${ .credentialId }' }
  # The end of the flow revokes the pass.
  - stay: { wait: PT1H }
";

/// The code of a pass opens doors: reception shows it to visitors, and a tablet at the entrance must not.
#[tokio::test]
async fn only_reception_and_guards_show_passes_and_only_guards_those_of_employees() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    for resources in [RESOURCES, PASSES, "{ kind: person, id: gus, roles: [ guard ] }"] {
        let applied = api.apply(resources).await;
        assert_eq!(applied.status, 200, "{}", applied.text);
    }
    let mut passes = Vec::new();
    for is_visitor in [true, false] {
        let instance = api.start_flow("it/pass", &json!({ "visitor": is_visitor })).await;
        let output = until("the pass is issued", async || {
            let trace = api.get(&format!("/instances/{instance}/trace")).await;
            let issued = trace.data().as_array()?.iter().find(|entry| entry["event"] == "completed" && entry["name"] == "issue")?.clone();
            issued["data"]["credentialId"].as_str().map(str::to_owned)
        })
        .await;
        passes.push(output);
    }
    until("the visit has the pass", async || (api.get("/visits").await.data()[0]["credential"] == *passes[0]).then_some(())).await;
    for (person, of_visitor, of_employee) in
        [("rita", 200, 403), ("gus", 200, 200), ("tablet", 403, 403), ("paula", 403, 403), ("anna", 403, 403)]
    {
        let person_api = api.log_in(person).await;
        for (pass, expected) in [(&passes[0], of_visitor), (&passes[1], of_employee)] {
            let shown = person_api.post(&format!("/credentials/{pass}/token"), &json!({})).await;
            assert_eq!(shown.status, expected, "{person}: {}", shown.text);
        }
    }
    // The page on the phone of the visitor.
    let token =
        api.post(&format!("/credentials/{}/token", passes[0]), &json!({})).await.data()["token"].as_str().expect("a token").to_owned();
    let open = async |token: &str| {
        let encoded: String = token.bytes().map(|byte| format!("%{byte:02X}")).collect();
        api.send(api.anonymous("GET", &format!("/pass/{encoded}"))).await.expect("a response").text
    };
    assert!(open(&token).await.contains("<path"), "a QR code");
    let unknown = open("nonsense").await;
    assert!(unknown.contains("not known here") && !unknown.contains("<rect"), "{unknown}");
}

#[tokio::test]
async fn lists_have_pages_totals_and_filters() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    assert_eq!(api.apply(RESOURCES).await.status, 200);
    for hour in 10..15 {
        api.start_flow("it/visit", &json!({ "name": format!("Visitor {hour}"), "from": format!("2026-11-23T{hour}:00:00Z") })).await;
    }
    for (path, total) in [
        ("/visits?", 5),
        ("/work-items?to=user:anna&", 5),
        ("/instances?flow=it/visit&", 5),
        ("/people?", 3),
        ("/instances?status=all&", 5),
    ] {
        let (mut after, mut seen) = (String::new(), Vec::new());
        loop {
            let page = api.get(&format!("{path}limit=2{after}")).await;
            assert_eq!(
                (page.status, &page.body["total"], page.body["freshness"]["stale"].clone()),
                (200, &json!(total), json!(false)),
                "{}",
                page.text
            );
            seen.extend(page.data().as_array().expect("rows").iter().map(|row| row["id"].to_string()));
            let Some(next) = page.body["next"].as_str() else { break };
            after = format!("&after={next}");
        }
        seen.sort();
        seen.dedup();
        assert_eq!(seen.len(), total, "{path}");
    }
    assert_eq!(api.get("/people?search=host&role=host").await.data()[0]["id"], "anna");
    assert_eq!(api.get("/visits?after=nowhere").await.status, 400);
}

#[tokio::test]
async fn the_records_of_a_person_or_a_device_are_found_by_each_of_its_names() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    for (id, name) in [("ann@example.com", "Ann Lee"), ("wei-1", "Wang Wei"), ("wei-2", "Wang Wei")] {
        api.declare(&format!("{{ kind: person, id: {id}, name: {name}, roles: [ host ] }}")).await;
    }
    api.log_in("ann@example.com").await;
    let logins = declare_entrances(&mesh, &[0]).await;
    Entrance::connect(api, &logins[0]).await.enter(&json!({ "token": issue_pass(api, "guest").await })).await;
    let records = async |query: &str| api.get(&format!("/audit?limit=1&after=0&{query}")).await.data().clone();
    for (by_id, by_name) in [
        ("person=ann@example.com", "person=Ann%20Lee"),
        ("person=ann@example.com", "person=Ann@Example.com"),
        ("group=site:hq&device=hq/entrance", "group=site:hq&device=entrance"),
    ] {
        let expected = until("there is a record", async || Some(records(by_id).await).filter(|found| found[0].is_object())).await;
        assert_eq!(records(by_name).await, expected, "{by_name}");
    }
    assert_eq!(api.get("/audit/export?person=Wang%20Wei").await.status, 400);
}

#[tokio::test]
async fn the_audit_trail_is_exported_with_its_head_and_the_export_is_recorded() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    assert_eq!(api.apply(RESOURCES).await.status, 200);
    assert_eq!(api.apply("{ kind: person, id: ada, roles: [ auditor ] }").await.status, 200);
    let (ada, rita) = (api.log_in("ada").await, api.log_in("rita").await);
    assert_eq!((rita.get("/audit/export").await.status, ada.get("/audit/export?format=pdf").await.status), (403, 400));
    let json = until("the history is written", async || {
        let exported = ada.get("/audit/export?format=json&person=rita").await;
        (exported.body["records"].as_array()?.len() > 1).then_some(exported)
    })
    .await;
    let head = &json.body["head"];
    let trail = ada.get(&format!("/audit?limit=1&after={}", head["seq"].as_u64().expect("a number") - 1)).await;
    assert_eq!(trail.data()[0]["hash"], head["hash"], "{}", trail.text);
    assert!(json.body["records"].as_array().expect("records").iter().all(|record| record.to_string().contains("rita")));
    let csv = ada.get("/audit/export").await.text;
    assert!(csv.starts_with("\"seq\",\"at\"") && csv.trim_end().lines().last().is_some_and(|line| line.contains("export.head")), "{csv}");
    let newest = until("the export is recorded", async || {
        Some(ada.get("/audit?order=newest&limit=2&action=audit.exported").await).filter(|page| page.body["total"].as_u64() > Some(1))
    })
    .await;
    assert!(newest.data()[0]["seq"].as_u64() > newest.data()[1]["seq"].as_u64() && newest.text.contains("user:ada"), "{}", newest.text);
    let file = mesh.nodes[0].config.with_file_name("audit.xlsx");
    let printed = mesh.nodes[0].cli(&["audit", "export", file.to_str().expect("a path"), "--site", "hq"]);
    assert!(printed.status.success(), "{}", String::from_utf8_lossy(&printed.stderr));
    assert!(std::fs::read(&file).expect("the file").starts_with(b"PK"));
}

/// A guard at headquarters sees the doors of the plant live, and what is old when its gateway fails.
#[tokio::test]
async fn states_of_devices_are_shown_live_at_every_gateway() {
    let mut mesh = Mesh::start(PROGRAM, &SITES).await;
    let api = mesh.nodes[0].api.clone();
    assert_eq!(api.apply(RESOURCES).await.status, 200);
    assert_eq!(api.apply(&spalla_tests::mesh::profile("door-contact")).await.status, 200);
    let login = mesh.add_device(1, "contact", "door-contact").await;
    let (mut changes, board) = (Changes::open(&api, "/changes", None).await, api.log_in("board").await);
    let mut of_board = Changes::open(&board, "/changes", None).await;
    let contact = Device::connect(&login, Version::V5).await;
    changes.find("device", |device| device["id"] == login.id && device["online"] == true).await;
    let topic = DeviceTopic::State(login.device(), "open".into()).to_string();
    let payload = json!({ "value": true }).to_string().into();
    let open = Message { topic, payload, qos: Qos::AtLeastOnce, ..Message::default() };
    contact.client.publish(open).await.expect("acknowledged");
    let (_, device) = changes.find("device", |device| device["states"]["open"]["value"] == true).await;
    assert_eq!((&device["node"], &device["states"]["open"]["live"]), (&json!(2), &json!(true)), "{device}");
    of_board.find("device", |device| device["id"] == login.id).await;
    let list = async || api.get("/devices?site=plant&states=true&online=true&search=contact").await;
    // The log records connections a little later than the stream reports them.
    let listed = until("the device is connected", async || Some(list().await).filter(|listed| listed.body["total"] == 1)).await;
    assert_eq!((&listed.data()[0]["states"]["open"]["live"], &listed.body["unreachable"]), (&json!(true), &json!([])), "{}", listed.text);
    mesh.nodes[1].kill();
    let (_, gateway) = changes.find("gateway", |gateway| gateway["reachable"] == false).await;
    assert_eq!((&gateway["node"], &gateway["site"]), (&json!(2), &json!("plant")));
    let listed = list().await;
    assert_eq!((&listed.data()[0]["states"], &listed.body["unreachable"]), (&Value::Null, &json!([2])), "{}", listed.text);
}

/// A forced door waits for a guard, who acknowledges it with a note. The floor plan has the place of the door.
#[tokio::test]
async fn an_alarm_is_acknowledged_and_a_floor_plan_is_kept() {
    let mesh = Mesh::start(PROGRAM, &SITES).await;
    let api = &mesh.nodes[0].api;
    let config = |file: &str| std::fs::read_to_string(format!("{}/../config/{file}", env!("CARGO_MANIFEST_DIR"))).expect("a file");
    for text in [RESOURCES, &spalla_tests::mesh::profile("door-contact"), &config("site-flows/alarm.yaml")] {
        assert_eq!(api.apply(text).await.status, 200);
    }
    assert_eq!(api.apply("{ kind: person, id: gus, name: Gus, roles: [ guard ] }").await.status, 200);
    let gus = api.log_in("gus").await;
    let login = mesh.add_device(0, "contact", "door-contact").await;
    let contact = Device::connect(&login, Version::V5).await;
    contact.publish_event("forced", &json!({ "id": "1" })).await.expect("acknowledged");
    let alarm = until("the guard has the alarm", async || gus.get("/work-items?form=alarm&site=hq").await.data().get(0).cloned()).await;
    assert_eq!((&alarm["data"]["device"], &alarm["data"]["alarm"]), (&json!(login.id), &json!("forced")), "{alarm}");
    assert_eq!(gus.get("/whoami").await.data()["open_alarms"], json!([{ "site": "hq", "count": 1 }]));
    assert_eq!(gus.get("/work-items?form=lockdown").await.body["total"], 0);
    let id = alarm["id"].as_str().expect("an id");
    let acknowledged = gus.post(&format!("/work-items/{id}/complete"), &json!({ "choice": "acknowledge", "comment": "A delivery" })).await;
    assert_eq!(acknowledged.status, 200, "{}", acknowledged.text);
    let past =
        until("the alarm is over", async || gus.get("/instances?status=finished&site=hq&flow=spalla/alarm").await.data().get(0).cloned())
            .await;
    assert_eq!((&past["output"]["note"], &past["output"]["by"]), (&json!("A delivery"), &json!("user:gus")), "{past}");

    let floor = |device: &str| {
        format!(
            r#"{{ kind: site, name: hq, time_zone: Europe/Berlin, floors: [ {{ title: Ground, picture: '<svg />', places: {{ {device}: [ 10, 20.5 ] }} }} ] }}"#
        )
    };
    let refused = api.apply(&floor("hq/unknown")).await;
    assert!(refused.status == 400 && refused.message().contains("hq/unknown"), "{}", refused.text);
    assert_eq!(api.apply(&floor(&login.id)).await.status, 200);
    // A file without plans keeps them.
    assert_eq!(api.apply("{ kind: site, name: hq, title: Headquarters, time_zone: Europe/Berlin }").await.status, 200);
    let floors = gus.get("/sites/hq/floors").await;
    assert_eq!(floors.data()[0]["places"][&login.id], json!([10.0, 20.5]), "{}", floors.text);
    let picture = floors.data()[0]["picture"].as_str().expect("an address").to_owned();
    let response = gus.request("GET", &picture).send().await.expect("a response");
    assert_eq!((response.status().as_u16(), response.headers()["content-type"].to_str().unwrap()), (200, "image/svg+xml"));
    assert!(response.headers()["content-security-policy"].to_str().unwrap().contains("sandbox"));
}
