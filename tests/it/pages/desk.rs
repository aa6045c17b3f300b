//! The equipment of a front desk: a scanner for documents, a label printer and a service for text messages.

use super::{Browser, between};
use crate::isolated_site::declare_device;
use crate::{PROGRAM, stub_system};
use serde_json::{Value, json};
use spalla_tests::file_search::files_with;
use spalla_tests::{Api, Mesh, until};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};

const PASSPORT: &str = include_str!("../../fuzz/seeds/scan/passport");
const EXPIRED: &str = include_str!("../../fuzz/seeds/scan/expired");
const LICENCE: &str = include_str!("../../fuzz/seeds/scan/licence");
/// Numbers, dates of birth and an address from these scans.
const NEVER_STORED: [&str; 6] = ["C7KX29T47", "C7KX20001", "W5507731", "8503127F", "DBB11051984", "CEDAR LANE"];

const RESOURCES: &str = "
{ kind: site, name: hq, title: Headquarters, time_zone: UTC }
---
{ kind: area, name: main-entrance, doors: [ hq/gate ] }
---
{ kind: person, id: rita, name: Rita, roles: [ reception ] }
---
{ kind: role, name: systems, allows: [ view, connections ] }
---
{ kind: person, id: ivo, roles: [ systems ] }
---
{ kind: person, id: gus, name: Gus, roles: [ guard ] }
---
{ kind: person, id: zoe, name: Zoe, roles: [ host ], contact: { phone: '+44 7700 900001' } }
---
{ kind: person, id: zed, name: Zed, active: false, contact: { phone: '+44 7700 900002' } }
---
{ kind: settings, flow: spalla/visitor, values: { id_check: reception, approval: never } }
---
{ kind: printer, name: desk, title: Front desk, site: hq, address: 'zpl://PRINTER', width_mm: 89, length_mm: 36, automatic: true }
---
kind: connector
name: pager
version: 1
reaches: phone
parameters: { country_code: { default: '49' } }
base: http://SERVICE
limits: { timeout_ms: 3000 }
operations:
  send: { with: { type: object, required: [ to, text ] }, request: { method: POST, path: /send, body: . }, idempotency: none }
---
{ kind: connection, name: texts, title: Text service, connector: pager }
---
document: { dsl: '1.0.3', namespace: it, name: call, version: '1.0.0' }
do:
  - send: { call: notify.send, with: { to: '${ .to }', via: phone, template: call, data: { text: Come to the gate } } }
";

type Received = Arc<Mutex<Vec<String>>>;

struct Desk {
    mesh: Mesh,
    rita: Browser,
    texts: Received,
    labels: Received,
    is_empty: Arc<AtomicBool>,
}

#[tokio::test]
async fn a_desk_reads_documents_prints_badges_and_sends_texts() {
    let desk = Desk::start().await;
    let silent = desk.invite("Sam Silent", Some("+44 7700 900999")).await;
    let anna = desk.only_a_valid_document_admits().await;
    let runs = desk.api().get("/instances?flow=spalla/visitor").await.text;
    assert!(runs.contains(r#""business_name":"Anna Müller""#), "{runs}");
    desk.a_badge_is_printed_once_and_a_failure_is_shown(&anna).await;
    desk.an_accepted_name_is_compared_with_the_watch_list().await;
    desk.flows_reach_the_phones_of_active_people().await;
    desk.the_permission_for_connections_redirects_no_message().await;
    desk.a_replaced_address_hides_the_pass_at_the_tablet().await;
    desk.records_name_the_visitor_of_a_withdrawn_pass(&anna).await;
    desk.a_repeated_request_enters_one_visit().await;
    desk.wait_for(&silent, "The service did not respond").await;
    assert_eq!(desk.texts_to("+447700900999").len(), 1, "a text that may have left is not repeated");
    desk.a_fire_release_without_an_evacuation_warns_visitors().await;

    let node = &desk.mesh.nodes[0];
    assert!(!files_with(&node.data, &["9T47"]).is_empty(), "the files can be searched");
    assert_eq!(files_with(&node.data, &NEVER_STORED), [] as [PathBuf; 0]);
    assert_eq!(NEVER_STORED.iter().find(|text| node.log().contains(**text)), None);
}

impl Desk {
    async fn start() -> Self {
        let mut mesh = Mesh::init(PROGRAM, &["hq"]);
        mesh.configure(0, |config| config.http_calls.allow_local = true);
        mesh.start_all();
        mesh.wait_ready().await;
        let (texts, labels, is_empty) = (Received::default(), Received::default(), Arc::<AtomicBool>::default());
        let received = texts.clone();
        let service = stub_system::start(move |request| {
            received.lock().expect("a lock").push(request.to_owned());
            (!request.contains("900999")).then(|| json!({ "id": 1 }))
        });
        let resources = RESOURCES.replace("SERVICE", &service.await).replace("PRINTER", &printer(labels.clone(), is_empty.clone()).await);
        let node = &mesh.nodes[0];
        declare_device(node, json!({ "id": "hq/gate", "profile": "turnstile" })).await;
        let flows = ["flows/visitor.yaml", "flows/invitation.yaml"]
            .map(|file| std::fs::read_to_string(spalla_tests::mesh::config_folder().join(file)).expect("a flow"));
        node.api.declare(&format!("{}\n---{resources}", flows.join("\n---\n"))).await;
        Self { rita: Browser::log_in(&node.api, "rita").await, mesh, texts, labels, is_empty }
    }

    fn api(&self) -> &Api {
        &self.mesh.nodes[0].api
    }

    async fn invite(&self, name: &str, phone: Option<&str>) -> String {
        let now = spalla_broker::clock::wall_now();
        let [from, until] = [now, now.plus(3_600_000)].map(|at| at.to_rfc3339());
        let visit = json!({ "site": "hq", "visitor": { "name": name, "phone": phone }, "host": "zoe", "from": from, "until": until });
        let created = self.api().post("/visits", &visit).await;
        created.body["data"]["id"].as_str().unwrap_or_else(|| panic!("{}", created.text)).to_owned()
    }

    async fn a_repeated_request_enters_one_visit(&self) {
        let [start, end, later] = [1, 2, 3].map(|hours| spalla_broker::clock::wall_now().plus(hours * 3_600_000).to_rfc3339());
        for (name, from, until) in [("Nora Now", None, None), ("Edda End", None, Some(end)), ("Stan Start", Some(start), None)] {
            let mut visit = json!({ "visitor": { "name": name }, "host": "zoe", "from": from, "until": until, "key": "once" });
            let (first, second) = (self.api().post("/visits", &visit).await, self.api().post("/visits", &visit).await);
            assert!(first.body["data"]["id"].is_string(), "{}", first.text);
            assert_eq!(first.body["data"]["id"], second.body["data"]["id"], "{}", second.text);
            visit["until"] = json!(later);
            assert_eq!(self.api().post("/visits", &visit).await.status, 409, "another end is another request");
        }
    }

    async fn a_fire_release_without_an_evacuation_warns_visitors(&self) {
        let id = self.invite("Fay Fire", Some("+44 7700 900777")).await;
        let arrival = self.rita.api.post("/kiosk/check-in", &json!({ "code": self.visit(&id).await["journey"]["code"] })).await;
        let address = format!("/guests/{}", spalla_api::segment(arrival.data()["token"].as_str().expect("a token")));
        self.api().declare("{ kind: settings, flow: spalla/fire-release }").await;
        let started = self.api().post("/instances?site=hq", &json!({ "flow": "spalla/fire-release", "input": {} })).await;
        assert!(started.status < 300, "{}", started.text);
        self.wait_for(&id, "let no one in").await;
        assert_eq!(self.api().get(&address).await.data()["emergency"], "evacuation");
        self.api().post(&format!("/visits/{id}/id-check"), &json!({ "valid": true })).await;
        let pass = until("the pass is sent", async || self.texts_to("900777").into_iter().find(|text| text.contains("Your pass"))).await;
        assert!(pass.contains("Do not go in"), "{pass}");
    }

    async fn a_replaced_address_hides_the_pass_at_the_tablet(&self) {
        let id = self.invite("Tom Typo", Some("+44 7700 900555")).await;
        let arrival = self.rita.api.post("/kiosk/check-in", &json!({ "code": self.visit(&id).await["journey"]["code"] })).await;
        let token = arrival.data()["token"].as_str().unwrap_or_else(|| panic!("{}", arrival.text));
        let address = format!("/guests/{}", spalla_api::segment(token));
        assert!(self.api().get(&address).await.body["link"].is_string());
        self.api().post(&format!("/visits/{id}/correct"), &json!({ "visitor": { "name": "Tom Typo" } })).await;
        let shown = self.api().get(&address).await;
        assert!(shown.status == 200 && shown.body["link"].is_null(), "{}", shown.text);
    }

    async fn records_name_the_visitor_of_a_withdrawn_pass(&self, anna: &str) {
        let pass = self.visit(anna).await["credential"].as_str().expect("a pass").to_owned();
        let corrected = self.api().post(&format!("/visits/{anna}/correct"), &json!({ "visitor": { "name": "Anna Müller" } })).await;
        assert!(corrected.status < 300, "{}", corrected.text);
        until("the pass is withdrawn", async || (self.visit(anna).await["credential"] != pass.as_str()).then_some(())).await;
        let record = until("the records of the visit have the withdrawal", async || {
            let found = self.api().get(&format!("/audit?group=site:hq&action=credential.revoked&names=true&case={anna}")).await;
            found.data().as_array()?.iter().find(|record| record["subject"] == pass.as_str()).cloned()
        })
        .await;
        assert_eq!(record["names"][pass.as_str()], "Anna Müller", "{record}");
        assert_eq!(record["context"]["case"]["id"], anna, "{record}");
    }

    async fn scan(&self, visit: &str, scan: &str) -> String {
        self.rita.submit("/visits", "/id-check", &[("visit", visit), ("scan", scan)]).await.text
    }

    async fn visit(&self, id: &str) -> Value {
        self.api().get(&format!("/visits/{id}")).await.body["data"].clone()
    }

    async fn wait_for(&self, id: &str, text: &str) -> String {
        until(text, async || Some(self.rita.page(&format!("/visits/{id}")).await).filter(|page| page.contains(text))).await
    }

    fn texts_to(&self, number: &str) -> Vec<String> {
        self.texts.lock().expect("a lock").iter().filter(|request| request.contains(number)).cloned().collect()
    }

    fn labels(&self) -> Vec<String> {
        self.labels.lock().expect("a lock").clone()
    }

    async fn only_a_valid_document_admits(&self) -> String {
        let anna = self.invite("Anna Müller", Some("0151 2345 6789")).await;
        for (scan, expected) in [
            (&*PASSPORT.replace("590430", "690430"), "A check digit is wrong"),
            (LICENCE, "No visit of today has this name"),
            (EXPIRED, "This document has expired"),
        ] {
            let page = self.scan("", scan).await;
            assert!(page.contains(expected), "{page}");
            assert_eq!(self.visit(&anna).await["state"], "expected");
        }
        let acceptance = json!({ "name": "Anna Müller", "number_end": "0001" });
        assert_eq!(self.api().post(&format!("/visits/{anna}/id-document/accept"), &acceptance).await.status, 409);
        assert_eq!(self.api().post(&format!("/visits/{anna}/badge"), &json!({ "printer": "desk" })).await.status, 409);

        self.scan("", PASSPORT).await;
        self.wait_for(&anna, "Pass for the visitor accepted by Text service").await;
        let text = self.texts_to("+4915123456789").into_iter().find(|text| text.contains("Your pass")).expect("the pass");
        let guest = self.api().get(&format!("/guests/{}", between(&text, "/guest/", "\""))).await;
        assert!(guest.body["data"]["pass"]["token"].is_string(), "{text}");
        assert!(!self.scan(&anna, LICENCE).await.contains("accept-id"), "the document of somebody else changes nothing now");
        let kept = json!({ "kind": "passport", "country": "DEU", "expires": "2059-04-30", "number_end": "9T47", "level": "read" });
        assert_eq!(self.visit(&anna).await["journey"]["id_check"]["document"], kept);
        assert!(!Browser::log_in(self.api(), "zoe").await.page(&format!("/visits/{anna}")).await.contains("9T47"));
        anna
    }

    async fn a_badge_is_printed_once_and_a_failure_is_shown(&self, anna: &str) {
        assert!(!self.wait_for(anna, "Badge sent to Front desk").await.contains("Badge printed"), "this printer confirms nothing");
        self.is_empty.store(true, Ordering::SeqCst);
        self.rita.submit("/visits", &format!("/visits/{anna}/badge"), &[("printer", "desk")]).await;
        self.wait_for(anna, "The printer has no labels").await;
        assert!(self.rita.page("/visits").await.contains("No badge"));
        self.is_empty.store(false, Ordering::SeqCst);
        assert_eq!(self.labels().len(), 1);
    }

    async fn an_accepted_name_is_compared_with_the_watch_list(&self) {
        let listed = self.api().post("/watch-list", &json!({ "names": ["Amanda Jo Adams"], "reason": "Theft" })).await;
        assert!(listed.status < 300, "{}", listed.text);
        let id = self.invite("Mandy Roth", None).await;
        self.api().post(&format!("/visits/{id}/check-in"), &json!({})).await;
        self.wait_for(&id, "Is the identity document").await;
        assert!(self.scan(&id, LICENCE).await.contains(r#"value="Amanda Jo Adams""#));
        self.rita.submit("/visits", &format!("/visits/{id}/accept-id"), &[("name", "Amanda Jo Adams"), ("number_end", "7731")]).await;
        self.wait_for(&id, "Security check").await;
        let visit = self.visit(&id).await;
        assert_eq!((&visit["credential"], &visit["journey"]["id_check"]["document"]["level"]), (&Value::Null, &json!("person")));
        assert_eq!(self.labels().len(), 1, "no badge before security has decided");

        let question = self.api().get(&format!("/visits/{id}")).await.body["questions"][0]["id"].clone();
        let answer = [("question", question.as_str().expect("a question")), ("choice", "approve")];
        Browser::log_in(self.api(), "gus").await.submit("/visits", &format!("/visits/{id}/answer"), &answer).await;
        self.wait_for(&id, "Badge sent to Front desk").await;
    }

    async fn the_permission_for_connections_redirects_no_message(&self) {
        let ivo = self.api().log_in("ivo").await;
        let of_library = "{ kind: connection, name: a, connector: twilio, parameters: { account: a, from: b }, secrets: { login: a } }";
        for connection in ["{ kind: connection, name: a, connector: pager }", of_library] {
            let refused = ivo.apply(connection).await;
            assert!(refused.status == 403 && refused.text.contains("mesh"), "{}", refused.text);
        }
    }

    async fn flows_reach_the_phones_of_active_people(&self) {
        for (to, number, count) in
            [("role:host", "+447700900001", 1), ("user:zed", "+447700900002", 0), ("0151 999 0003", "+491519990003", 1)]
        {
            let instance = format!("/instances/{}", self.api().start_flow("it/call", &json!({ "to": to })).await);
            let ended =
                until(to, async || Some(self.api().get(&instance).await.body["data"].clone()).filter(|it| it["status"] == "completed"));
            assert_eq!(ended.await["output"]["delivered"], count == 1, "{to}");
            assert_eq!(self.texts_to(number).iter().filter(|text| text.contains("Come to the gate")).count(), count, "{to}");
        }
    }
}

/// Reports its status, and keeps the labels. Returns `host:port`.
async fn printer(labels: Received, is_empty: Arc<AtomicBool>) -> String {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("an address").to_string();
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            let (reader, mut writer) = stream.split();
            let (mut lines, mut job) = (BufReader::new(reader).lines(), String::new());
            while let Ok(Some(line)) = lines.next_line().await {
                if line == "~HS" {
                    let empty = u8::from(is_empty.load(Ordering::SeqCst));
                    let first = format!("\x02030,{empty},0,0406,000,0,0,0,000,0,0,0\x03\r\n");
                    let status = first + "\x02001,0,0,0,1,2,6,0,00000000,1,000\x03\r\n\x021234,0\x03\r\n";
                    writer.write_all(status.as_bytes()).await.expect("the gateway reads the status");
                } else if !line.starts_with('~') {
                    job += &(line + "\n");
                }
            }
            if job.contains("^XA") {
                labels.lock().expect("a lock").push(job);
            }
        }
    });
    address
}
