//! An inspection with its checks and its record, a team on duty that is texted and called, and a driver without an account.

use super::{Browser, between};
use crate::{PROGRAM, stub_system};
use serde_json::{Value, json};
use spalla_api::systems::secrets::{NewSecret, SetSecret};
use spalla_tests::{Api, Mesh, until};
use std::sync::{Arc, Mutex};

const RESOURCES: &str = "
{ kind: site, name: hq, title: Mill, time_zone: Europe/Berlin }
---
{ kind: person, id: otti, name: Otti Ost, roles: [ operator ], contact: { phone: '+4915123450001' } }
---
{ kind: person, id: anna, name: Anna Amsel, roles: [ stores ], contact: { phone: '+4915123450002' } }
---
{ kind: person, id: ben, name: Ben Busch, roles: [ stores ], contact: { phone: '+4915123450003' } }
---
kind: connection
name: phones
connector: twilio
parameters: { account: AC1, from: '+15557122661', url: 'http://SERVICE' }
secrets: { login: phones }
---
document: { dsl: '1.0.3', namespace: it, name: ask, version: '1.0.0' }
do: [ ask: { call: human.task, with: '${ . }' } ]
---
document: { dsl: '1.0.3', namespace: it, name: tell, version: '1.0.0' }
do: [ tell: { call: notify.send, with: { to: 'duty:stores', template: note, data: { text: Forklift } } } ]
";

struct Mill {
    mesh: Mesh,
    otti: Browser,
    /// What Twilio has received, decoded.
    requests: Arc<Mutex<Vec<String>>>,
}

#[tokio::test]
async fn work_reaches_the_team_on_duty_and_its_answers_are_on_record() {
    let mill = Mill::start().await;
    mill.a_rota_is_entered_in_the_browser().await;
    mill.whoever_is_on_duty_is_texted_and_called_and_then_the_next().await;
    mill.an_inspection_is_on_record().await;
    mill.a_driver_answers_by_link().await;
}

impl Mill {
    async fn start() -> Self {
        let mut mesh = Mesh::init(PROGRAM, &["hq"]);
        mesh.configure(0, |config| config.http_calls.allow_local = true);
        mesh.start_all();
        mesh.wait_ready().await;
        let requests = Arc::new(Mutex::new(Vec::new()));
        let received = requests.clone();
        let service = stub_system::start(move |request| {
            received.lock().expect("a lock").push(decoded(request));
            Some(json!({ "sid": "CA1", "status": "queued", "messages": [] }))
        });
        let node = &mesh.nodes[0];
        node.api.declare(&RESOURCES.replace("SERVICE", &service.await)).await;
        let body = NewSecret { content: json!({ "username": "AC1", "password": "token" }) };
        node.api.call(SetSecret { name: "connection/phones".into(), body }).await.expect("a stored secret");
        Self { otti: Browser::log_in(&node.api, "otti").await, mesh, requests }
    }

    fn api(&self) -> &Api {
        &self.mesh.nodes[0].api
    }

    /// Returns the instance, and the page of its work item.
    async fn ask(&self, with: Value) -> (String, String) {
        let instance = self.api().start_flow("it/ask", &with).await;
        let item = until("the work item is open", async || {
            self.api().get(&format!("/work-items?instance={instance}")).await.body["data"][0]["id"].as_str().map(str::to_owned)
        });
        let page = format!("/my-work/{}", item.await);
        (instance, page)
    }

    async fn output(&self, instance: &str) -> Value {
        let ended = until("the instance is completed", async || {
            Some(self.api().get(&format!("/instances/{instance}")).await.body["data"].clone()).filter(|it| it["status"] == "completed")
        });
        ended.await["output"].clone()
    }

    fn received(&self, parts: &[&str]) -> Option<String> {
        self.requests.lock().expect("a lock").iter().find(|request| parts.iter().all(|part| request.contains(part))).cloned()
    }

    async fn wait_for(&self, parts: &[&str]) -> String {
        until(&parts.join(" "), async || self.received(parts)).await
    }

    async fn a_rota_is_entered_in_the_browser(&self) {
        let days = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"].map(|day| ("days.0", day));
        let form = |person| [&days[..], &[("role", "stores"), ("from.0", "07:00"), ("until.0", "07:00"), ("person.0.0", person)]].concat();
        let refused = self.otti.submit("/duty/new", "/duty/new", &form("Nobody")).await;
        assert!(refused.text.contains("No one who works here") && refused.text.contains(r#"value="Nobody""#), "{}", refused.text);
        let saved = self.otti.submit("/duty/new", "/duty/new", &form("anna amsel")).await;
        assert!(saved.location.starts_with("/duty?") && saved.text.contains("Anna Amsel"), "{saved:?}");
        assert!(self.otti.page("/duty/rotas/stores").await.contains("Anna Amsel (anna)"));
        assert!(self.otti.submit("/duty/new", "/duty/new", &form("ben")).await.text.contains("already has a rota"));
    }

    async fn whoever_is_on_duty_is_texted_and_called_and_then_the_next(&self) {
        let (anna, ben) = (Browser::log_in(self.api(), "anna").await, Browser::log_in(self.api(), "ben").await);
        self.ask(json!({ "to": "role:stores", "title": "Sweep the yard" })).await;
        let title = "Cold store </Say><Dial>1</Dial> & more";
        let with = json!({ "to": "duty:stores", "title": title, "callAfter": "PT1S", "due": "PT2S", "escalate": ["role:operator"] });
        let (instance, page) = self.ask(with).await;
        self.wait_for(&["Messages.json", "To=+4915123450002", &page]).await;
        let call = self.wait_for(&["Calls.json", "To=+4915123450002"]).await;
        assert!(call.contains("&lt;/Say&gt;&lt;Dial&gt;1&lt;/Dial&gt; &amp; more") && !call.contains("<Dial>"), "{call}");
        self.wait_for(&["Messages.json", "To=+4915123450001", "Overdue: Cold store"]).await;
        self.wait_for(&["Calls.json", "To=+4915123450001"]).await;

        let list = anna.page("/my-work").await;
        assert!(between(&list, "Cold store", "Sweep the yard").contains("Overdue since"), "what is due comes first: {list}");
        assert!(!ben.page("/my-work").await.contains("Cold store") && self.otti.page("/my-work").await.contains("Cold store"));
        ben.submit(&page, &page, &[]).await;
        assert_eq!(self.output(&instance).await["by"], "user:ben", "off duty, he may still answer");

        self.output(&self.api().start_flow("it/tell", &json!({})).await).await;
        assert!(self.received(&["To=+4915123450002", "Forklift"]).is_some());
        assert_eq!(self.received(&["To=+4915123450003"]), None);
    }

    async fn an_inspection_is_on_record(&self) {
        let (instance, page) = self
            .ask(json!({
                "to": "role:operator", "title": "Unload", "checks": ["Seal intact", "No pests"], "continueIfNotOk": true,
                "show": [{ "name": "gross", "title": "Weight in", "type": "number", "unit": "kg", "value": 380 }],
                "ask": [{ "name": "warmth", "title": "Temperature", "type": "number", "unit": "°C", "required": true }],
            }))
            .await;
        let form = self.otti.page(&page).await;
        assert!(["Weight in", "380 kg", "No pests", "Not applicable", "Temperature"].iter().all(|text| form.contains(text)), "{form}");
        let answer = |warmth| [("check.0", "not-ok"), ("check.1", "ok"), ("field.warmth", warmth)];
        let refused = self.otti.submit(&page, &page, &answer("warm")).await.text;
        assert!(refused.contains(r#"value="warm""#) && refused.contains(r#"value="not-ok" checked"#), "nothing is lost: {refused}");
        self.otti.submit(&page, &page, &answer("7,25")).await;
        let output = self.output(&instance).await;
        assert_eq!((&output["notOk"], &output["answers"]), (&json!(["Seal intact"]), &json!({ "warmth": 7.25 })));
        let records = until("the answer is in the history", async || {
            Some(self.otti.page(&format!("/audit?case={instance}")).await).filter(|page| page.contains("completed a task"))
        });
        let records = records.await;
        assert!(records.contains("Seal intact: Not OK. No pests: OK. Temperature (°C): 7.25."), "{records}");
    }

    async fn a_driver_answers_by_link(&self) {
        let ask = json!([{ "name": "plate", "type": "plate", "required": true }]);
        let with = json!({ "to": "link:+49 151 23450009", "title": "Site rules", "ask": ask, "data": { "price": "confidential" } });
        let (instance, _) = self.ask(with).await;
        let message = self.wait_for(&["To=+4915123450009", "Site rules"]).await;
        let token: String = message.split("/a/").nth(1).expect("a link").chars().take_while(|sign| *sign != '&').collect();
        let (page, driver) = (format!("/a/{token}"), Browser::of(Api::new(self.api().base.clone(), "none")));
        assert!(driver.page(&page).await.contains("Site rules"));
        let shown = self.api().send(self.api().anonymous("GET", &format!("/api/v1/links/{token}"))).await.expect("a response").text;
        assert!(shown.contains("Site rules") && !shown.contains("confidential"), "{shown}");
        assert!(!self.otti.page("/my-work?all=yes").await.contains("23450009"));

        assert!(driver.submit(&page, &page, &[("field.plate", "mu-l 305"), ("key", "1")]).await.text.contains("Your answer is recorded"));
        driver.submit(&page, &page, &[("field.plate", "b-x 1"), ("key", "2")]).await;
        let output = self.output(&instance).await;
        assert_eq!((&output["by"], &output["answers"]["plate"]), (&json!("link:+49 151 23450009"), &json!("MU-L 305")));
    }
}

/// An HTTP request with a form, as text.
fn decoded(request: &str) -> String {
    let spaced = request.replace('+', " ");
    let mut parts = spaced.split('%');
    let mut bytes = parts.next().unwrap_or_default().as_bytes().to_vec();
    for part in parts {
        bytes.extend(part.get(..2).and_then(|digits| u8::from_str_radix(digits, 16).ok()));
        bytes.extend(part.get(2..).unwrap_or_default().bytes());
    }
    String::from_utf8_lossy(&bytes).into_owned()
}
