//! Two buildings. Everything of the plant that is more than an id has the word [`SECRET`] in it.

use crate::PROGRAM;
use crate::isolated_site::{declare_device, wait_device_online};
use serde_json::{Value, json};
use spalla_broker::client::Version;
use spalla_tests::mesh::config_folder;
use spalla_tests::{Api, Device, Mesh, until};

pub const SECRET: &str = "xyzzy";

const RESOURCES: &str = "
{ kind: site, name: hq, title: Headquarters, time_zone: UTC }
---
{ kind: site, name: plant, title: Plant, time_zone: UTC, address: 1 Xyzzy Road }
---
{ kind: device, id: plant/fridge, profile: temperature-sensor }
---
{ kind: monitor, name: plant/cold, title: Xyzzy, when: [ { device: plant/fridge, property: temperature, is: above, value: 5 } ], keep: { days: 1 } }
---
{ kind: area, name: vault, doors: [ plant/gate ], anti_passback: { rule: soft } }
---
{ kind: area, name: gates, doors: [ hq/gate, plant/gate ] }
---
{ kind: area, name: main-entrance, doors: [ hq/gate, plant/gate ] }
---
{ kind: pool, name: lockers, units: [ { name: one }, { name: two } ] }
---
{ kind: pool, name: docks, title: Xyzzy docks, site: plant, units: [ { name: one } ] }
---
{ kind: access-rule, name: vault-staff, title: Xyzzy staff, people: [ anna ], areas: [ vault ] }
---
{ kind: access-rule, name: all-staff, people: [ anna ], doors: [ hq/gate, plant/gate ], areas: [ vault ] }
---
{ kind: role, name: guard-hq, allows: [ view, start, approve, passes, open, lockdown ], sites: [ hq ] }
---
{ kind: role, name: desk, allows: [ view, approve ], sites: [ hq ] }
---
{ kind: person, id: olga, name: Olga, roles: [ operator, guard ] }
---
{ kind: person, id: otto, name: Otto, roles: [ operator ] }
---
{ kind: person, id: anna, name: Anna, cards: [ '1001' ], contact: { phone: xyzzy } }
---
{ kind: person, id: gus, name: Gus, roles: [ guard-hq ] }
---
{ kind: person, id: dora, name: Dora, roles: [ desk ] }
---
{ kind: person, id: eve, name: Eve, roles: [ host, stores ] }
---
{ kind: person, id: pia, name: Pia, roles: [ operator@plant ] }
---
{ kind: register, name: keys, key: name, editors: [ guard ], fields: [ { name: name } ] }
---
document: { dsl: '1.0.3', namespace: it, name: note, version: '1.0.0' }
input: { schema: { document: { type: object, properties: { site: { type: string } } } } }
do: [ { note: { call: audit.note, with: { subject: '${ .about }', text: noted } } } ]
---
document: { dsl: '1.0.3', namespace: it, name: ask, version: '1.0.0' }
do: [ { ask: { call: human.task, with: { to: 'role:guard', title: For all buildings } } } ]
---
document: { dsl: '1.0.3', namespace: it, name: shift, version: '1.0.0', metadata: { spalla/settings: { properties: { area: { format: area } } } } }
do: [ { read: { set: { area: '${ $settings.area }' } } } ]
---
document: { dsl: '1.0.3', namespace: it, name: guest, version: '1.0.0' }
do:
  - issue:
      call: credential.issue
      with: { holder: '${ .holder }', validUntil: '${ .until }' }
  - record:
      call: visit.update
      with: { site: '${ $workflow.input.building }', state: inside, visitor: '${ $workflow.input.visitor }', credential: '${ .credentialId }' }
  - locker: { call: resource.allocate, with: { pool: lockers, holder: '${ $workflow.input.visitor.name }' } }
  - ask:
      call: human.approval
      with: { to: '${ $workflow.input.to }', question: '${ $workflow.input.visitor.name }', choices: [ admit, refuse ] }
";

const FOUR_EYES: &str = "
{ kind: policy, name: four-eyes, mode: enforce, applies_to: { actions: [ change ] }, require: { approval: { by: [ 'role:operator' ] } } }";

pub struct Company {
    _mesh: Mesh,
    /// An operator and guard of all buildings. Like all others, she uses the gateway of the plant, which has all data of the plant.
    pub olga: Api,
    /// The default roles, each with the session of somebody who has it at `hq`, and the role `guard-hq`.
    pub limited: Vec<(String, Api)>,
    pub hq_gate: Device,
    pub plant_gate: Device,
    _others: [Device; 2],
    otto: Api,
    /// What stands for the id of a thing of the plant in [`super::routes`], and the id.
    things: Vec<(&'static str, String)>,
}

impl Company {
    pub async fn start() -> Self {
        let mesh = Mesh::start(PROGRAM, &["hq", "plant"]).await;
        let (hq, plant) = (&mesh.nodes[0], &mesh.nodes[1]);
        let api = &plant.api;
        api.wait_for_default_flows().await;
        let roles = spalla_engine::core::permission::roles(&spalla_engine::State::new(spalla_shared::id::GroupId::mesh()));
        let logins = [
            declare_device(hq, json!({ "id": "hq/gate", "profile": "turnstile" })).await,
            declare_device(plant, json!({ "id": "plant/gate", "profile": "turnstile", "title": "Xyzzy gate" })).await,
            declare_device(plant, json!({ "id": "plant/reader", "profile": "qr-reader", "opens": "plant/gate" })).await,
            declare_device(plant, json!({ "id": "plant/bridge", "profile": "home-assistant" })).await,
        ];
        let people =
            roles.iter().map(|role| json!({ "kind": "person", "id": role.name, "roles": [format!("{}@hq", role.name)] }).to_string());
        let visitor = std::fs::read_to_string(config_folder().join("flows/visitor.yaml")).expect("a flow");
        let documents = [RESOURCES.to_owned(), visitor].into_iter().chain(people).collect::<Vec<_>>().join("\n---\n");
        api.declare(&documents).await;
        let mut devices = Vec::new();
        for login in &logins {
            devices.push(Device::connect(login, Version::V5).await);
        }
        for gate in &devices[..2] {
            gate.subscribe_to_commands().await.expect("the subscription is granted");
        }
        wait_device_online(hq, "site:hq", &logins[0]).await;
        wait_device_online(plant, "site:plant", &logins[1]).await;
        let Ok([hq_gate, plant_gate, reader, bridge]) = <[Device; 4]>::try_from(devices) else { unreachable!("one for each login") };
        let mut limited = Vec::new();
        for person in roles.iter().map(|role| &*role.name).chain(["gus"]) {
            limited.push((person.to_owned(), api.log_in(person).await));
        }
        let (olga, otto) = (api.log_in("olga").await, api.log_in("otto").await);
        reader.publish_event("presented", &json!({ "card": "7" })).await.expect("acknowledged");
        let lock = json!({ "name": "Xyzzy lock", "cmd_t": "esp/lock/set", "stat_t": "esp/lock" }).to_string();
        bridge.publish("homeassistant/lock/lock/config", lock.as_bytes(), true).await.expect("acknowledged");
        let mut company = Self { _mesh: mesh, olga, limited, hq_gate, plant_gate, _others: [reader, bridge], otto, things: Vec::new() };
        company.fill_the_plant().await;
        company
    }

    async fn fill_the_plant(&mut self) {
        let api = &self.olga;
        let until_time = spalla_broker::clock::wall_now().plus(3_600_000).to_rfc3339();
        let guest = async |holder: &str, to: &str| {
            let visitor = json!({ "name": "Vera Xyzzy", "company": "Xyzzy Ltd", "phone": SECRET });
            let input = json!({ "building": "plant", "holder": holder, "until": until_time, "visitor": visitor, "to": to });
            let instance = api.start_flow("it/guest", &input).await;
            (first(api, &format!("/work-items?instance={instance}")).await, instance)
        };
        let ((item, instance), (desk_item, second)) = (guest("guest-1", "role:guard").await, guest("guest-2", "role:desk").await);
        let pass = api.get(&format!("/visits/{instance}")).await.data()["credential"].as_str().expect("a pass").to_owned();
        let code = api.credential_token(&pass).await;
        let ended = api.start_flow("it/note", &json!({ "site": "plant", "about": SECRET })).await;
        first(api, "/instances?status=finished&flow=it/note").await;
        self.plant_gate.publish_event("forced", &json!({})).await.expect("acknowledged");
        let alarm = first(api, "/sites/plant/alarms").await;
        api.start_flow("spalla/lockdown", &json!({ "site": "plant", "reason": SECRET })).await;
        until("the plant is locked down", async || api.try_get("/whoami").await.filter(|me| me.text.contains(SECRET))).await;
        until("the card is refused", async || api.try_get("/access/passages").await.filter(|list| list.body["total"] != 0)).await;
        first(api, "/devices/proposals").await;
        let block = api.post_with_retry("/blocks", &json!({ "person": "anna", "reason": "test" })).await;
        let entry = api.post_with_retry("/registers/keys/entries", &json!({ "site": "plant", "values": { "name": SECRET } })).await;
        self.things = vec![
            ("INSTANCE", instance),
            ("ENTRY", entry.data()["id"].as_str().expect("an entry").to_owned()),
            ("SECOND", second),
            ("ENDED", ended),
            ("DESK", desk_item),
            ("ITEM", item),
            ("ALARM", alarm),
            ("PASS", pass),
            ("CODE", code),
            ("BLOCK", block.data()["id"].as_str().expect("a block").to_owned()),
        ];
    }

    /// From then on, new roles need a second operator.
    pub async fn propose_a_change(&mut self) {
        self.olga.declare(FOUR_EYES).await;
        self.olga.declare("{ kind: access-rule, name: night, title: Xyzzy at night, everybody: true, doors: [ plant/gate ] }").await;
        let change = first(&self.olga, "/pending-changes").await;
        self.things.push(("CHANGE", change));
    }

    pub async fn end_four_eyes_control(&self) {
        let proposed = self.olga.apply(&FOUR_EYES.replace("enforce", "monitor")).await;
        let item = proposed.data()["pending"][0].as_str().unwrap_or_else(|| panic!("{}", proposed.text));
        let approved = self.otto.post_with_retry(&format!("/work-items/{item}/complete"), &json!({ "choice": "approve" })).await;
        assert_eq!(approved.status, 200, "{}", approved.text);
        let is_monitored = async || (self.olga.try_get("/policies").await?.data()[0]["mode"] == "monitor").then_some(());
        until("the policy is no longer enforced", is_monitored).await;
    }

    pub fn session(&self, role: &str) -> &Api {
        &self.limited.iter().find(|(own, _)| own == role).expect("a default role").1
    }

    pub async fn log_in(&self, person: &str) -> Api {
        self.olga.log_in(person).await
    }

    /// Puts in the ids of the things of the plant.
    pub fn fill(&self, text: &str) -> String {
        self.things.iter().fold(text.to_owned(), |text, (word, id)| text.replace(word, id))
    }

    /// What `response` shows of the plant, without what `request` has named itself. A block holds in all buildings.
    pub fn leaks(&self, request: &str, response: &str) -> Vec<String> {
        let plain = |text: &str| text.to_lowercase().replace("&#x2f;", "/").replace("%2f", "/");
        let (request, response) = (plain(request), plain(response));
        // The code of a pass contains its id.
        let is_named = |word: &str| word == "PASS" && request.contains(&plain(&self.fill("CODE")));
        let ids = self.things.iter().filter(|(word, _)| *word != "BLOCK" && !is_named(word)).map(|(_, id)| id.as_str());
        let known = ids.chain([SECRET, "plant/gate", "plant/reader", "plant/bridge", "plant/lock", "vault"]).map(plain);
        known.filter(|text| response.contains(text) && !request.contains(text)).collect()
    }
}

/// The id of the first row of a list, as soon as it has one.
pub async fn first(api: &Api, list: &str) -> String {
    let id = |rows: &Value| rows[0]["id"].as_str().map(str::to_owned);
    until(&format!("{list} has a row"), async || id(api.try_get(list).await?.data())).await
}
