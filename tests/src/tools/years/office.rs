//! One building with an entrance and an HRMS, and what happens there on a working day.

use super::sizes::{groups, stored_state};
use crate::chaos::machine::Machine;
use crate::entrance::{Entrance, declare_entrances};
use crate::tools::company::Company;
use crate::tools::company::devices::Simulated;
use crate::tools::company::setup::wait_for_ready_flows;
use crate::wait::STEP_TIMEOUT;
use crate::{Api, Device, Mesh, Node, stub_system, until, until_within};
use serde_json::{Value, json};
use spalla_engine::State;
use spalla_shared::device::CommandPayload;
use spalla_shared::id::GroupId;
use spalla_shared::time::{DAY_MS, Timestamp};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::mpsc;

/// Each working day, the longest-serving employee leaves and a new one joins.
const EMPLOYEES: usize = 12;
/// At the end of each year.
pub const CLOSED_DAYS: u64 = 33;
/// Longer than a new gateway waits before its first sweep.
const SWEEP_TIMEOUT: Duration = Duration::from_secs(120);
const SWEEP_POLL_INTERVAL: Duration = Duration::from_secs(1);

const RESOURCES: &str = r#"
{ kind: person, id: olga@example.com, name: Olga Operator, roles: [ operator, guard, reception, fire-warden ] }
---
{ kind: area, name: main-entrance, doors: [ hq/entrance ] }
---
{ kind: settings, flow: spalla/visitor, values: { approval: never } }
---
kind: connector
name: hr
version: 1
parameters: { url: { title: Address } }
base: '{url}'
feeds:
  people:
    every: PT1H
    request: { path: /employees }
    records: .[]
    key: .number
    map: '{ id: .email, name, cards: [ .card ], contact: { email } }'
    deleted: .active == false
    full_sync_every: P1D
    max_deletions_percent: 20
    into: person
---
{ kind: connection, name: hrms, connector: hr, parameters: { url: 'http://HRMS' }, feeds: [ people ] }
"#;

pub struct Office {
    /// Days since the start.
    pub date: u64,
    mesh: Mesh,
    machine: Machine,
    reader: Device,
    door: Simulated,
    openings: mpsc::UnboundedReceiver<()>,
    /// The employees before this number have left. The HRMS lists them for ever.
    leavers: Arc<AtomicUsize>,
}

impl Office {
    pub async fn open(program: &str, leavers_kept_days: u32) -> Self {
        let mut mesh = Mesh::init(program, &["hq"]);
        // As if somebody exported the audit trail.
        mesh.configure(0, |config| config.history.delete_unexported_audit = true);
        let machine = Machine::new(mesh.folder.path(), "machine", &Machine::build_library(mesh.folder.path()));
        mesh.nodes[0].start_trusting_clock(&machine.env());
        mesh.wait_ready().await;
        let (api, leavers) = (&mesh.nodes[0].api, Arc::new(AtomicUsize::new(0)));
        let Entrance { reader, door } = Entrance::connect(api, &declare_entrances(&mesh, &[0]).await[0]).await;
        wait_for_ready_flows(api).await;
        api.declare(&RESOURCES.replace("HRMS", &start_hrms(leavers.clone()).await)).await;
        post(api, "/organisation", json!({ "leavers_kept_days": leavers_kept_days })).await;
        let (openings_tx, openings) = mpsc::unbounded_channel();
        let mut last_id = None;
        let door = Simulated::run(door, Duration::ZERO, move |command: CommandPayload| {
            if command.name == "open" && last_id.replace(command.id.clone()) != Some(command.id) {
                openings_tx.send(()).ok();
            }
        });
        Self { date: 0, mesh, machine, reader, door, openings, leavers }
    }

    pub fn node(&self) -> &Node {
        &self.mesh.nodes[0]
    }

    fn now(&self) -> Timestamp {
        spalla_broker::clock::wall_now().plus(self.date * DAY_MS)
    }

    /// Returns the new time.
    fn jump(&mut self, days: u64) -> Timestamp {
        self.date += days;
        let now = self.now();
        self.machine.set_clock_offset_ms((self.date * DAY_MS).cast_signed());
        now
    }

    /// Returns when the gateway has read the leaver and the joiner of the new day.
    pub async fn advance(&mut self, days: u64) {
        let leaver = self.leavers.fetch_add(1, Ordering::Relaxed);
        self.jump(days);
        let api = &self.node().api;
        post(api, "/connections/hrms/feeds/people/run", json!({})).await;
        let path = format!("/people?ids={}", Company::person_id(leaver + EMPLOYEES));
        until("the joiner is declared", async || (api.try_get(&path).await?.body["total"] == 1).then_some(())).await;
    }

    pub async fn work(&mut self) {
        let (olga, first) = (self.node().api.log_in("olga@example.com").await, self.leavers.load(Ordering::Relaxed));
        for number in first + 1..first + EMPLOYEES - 1 {
            self.enter(Company::reading(number), &Company::person_id(number)).await;
        }
        self.reader.publish_event("presented", &Company::reading(first - 1)).await.expect("acknowledged");
        self.receive_visitors(&olga, &Company::person_id(first + 2)).await;
        self.report_at_door("forced", json!({})).await;
        let block = post(&olga, "/blocks", json!({ "person": Company::person_id(first), "reason": "lost keys" })).await;
        let lift = olga.request("DELETE", &format!("/api/v1/blocks/{}", text(&block["id"])));
        assert_eq!(olga.send(lift).await.map(|lifted| lifted.status), Some(200), "{block}");
        let marks =
            json!([{ "person": Company::person_id(first + 1), "state": "safe" }, { "name": format!("Plumber {first}"), "state": "safe" }]);
        let roll_call = post(&olga, "/muster/hq/marks", json!({ "marks": marks })).await;
        let started_at = olga.get("/muster/hq").await.body["data"]["started_at"].take();
        assert!(!started_at.is_null(), "{roll_call}");
        post(&olga, "/muster/hq/finish", json!({ "started_at": started_at })).await;
        for (flow, lockdowns) in [("spalla/lockdown", 1), ("spalla/end-lockdown", 0)] {
            post(&olga, "/instances", json!({ "flow": flow, "input": { "site": "hq", "reason": "drill" } })).await;
            let count = async || Some(olga.try_get("/door-modes/hq").await?.data()["modes"]["lockdowns"].as_array()?.len());
            until(flow, async || (count().await? == lockdowns).then_some(())).await;
        }
        complete_work_items(&olga).await;
        if first.is_multiple_of(2) && first > 2 {
            post(&olga, &format!("/people/{}/erase", Company::person_id(first - 2)), json!({ "also": "" })).await;
        }
    }

    /// One guest checks out, one forgets to, and one does not come.
    async fn receive_visitors(&mut self, olga: &Api, host: &str) {
        for (kind, comes, leaves) in [("Punctual", true, true), ("Forgetful", true, false), ("Absent", false, false)] {
            let visitor = json!({ "name": format!("{kind} Guest{}", self.date), "email": format!("{kind}{}@example.org", self.date) });
            let until_time = self.now().plus(2 * 60 * 60 * 1000).to_rfc3339();
            let visit = post(olga, "/visits", json!({ "site": "hq", "visitor": visitor, "host": host, "until": until_time })).await;
            let path = format!("/visits/{}", text(&visit["id"]));
            if comes {
                let check_in = async || (olga.post(&format!("{path}/check-in"), &json!({})).await.status == 200).then_some(());
                until("the guest is checked in", check_in).await;
                let token =
                    async || olga.post(&format!("{path}/pass"), &json!({})).await.data()["pass"]["token"].as_str().map(str::to_owned);
                until("the guest is admitted", async || (olga.try_get(&path).await?.data()["state"] == "inside").then_some(())).await;
                let token = until("the guest has a pass", token).await;
                self.enter(json!({ "token": token }), "").await;
            }
            if leaves {
                post(olga, &format!("{path}/check-out"), json!({})).await;
            }
        }
    }

    async fn enter(&mut self, presented: Value, holder: &str) {
        self.reader.publish_event("presented", &presented).await.expect("acknowledged");
        let opened = tokio::time::timeout(STEP_TIMEOUT, self.openings.recv()).await;
        assert!(opened.is_ok(), "on day {}, the door has stayed shut for {presented}", self.date);
        if !holder.is_empty() {
            self.report_at_door("passed", json!({ "direction": "in", "holder": holder })).await;
        }
    }

    async fn report_at_door(&self, event: &str, body: Value) {
        assert_eq!(tokio::time::timeout(STEP_TIMEOUT, self.door.publish(event, &body)).await, Ok(Ok(())), "{event}");
    }

    /// Closes for [`CLOSED_DAYS`], and waits until the gateway has swept and pruned. What is kept only for a month is then gone.
    pub async fn close(&mut self) {
        for days in [2, CLOSED_DAYS - 2] {
            let today = self.jump(days);
            let is_swept = |group: &GroupId| {
                let state = stored_state(&self.node().data, group).map(|bytes| State::from_bytes(&bytes).expect("a state"));
                state.is_some_and(|state| state.retention.swept_at >= today)
            };
            until_within(SWEEP_TIMEOUT, "each group has a snapshot after its sweep", async || {
                tokio::time::sleep(SWEEP_POLL_INTERVAL).await;
                groups().iter().all(is_swept).then_some(())
            })
            .await;
        }
        post(&self.node().api, "/history/prune", json!({})).await;
    }
}

async fn start_hrms(leavers: Arc<AtomicUsize>) -> String {
    stub_system::start(move |_| {
        let leavers = leavers.load(Ordering::Relaxed);
        let record = |number: usize| {
            let (name, is_active) = (format!("Employee Number{number:05}"), number >= leavers);
            json!({ "number": number.to_string(), "email": Company::person_id(number), "name": name, "card": Company::card(number), "active": is_active })
        };
        Some((0..leavers + EMPLOYEES).map(record).collect())
    })
    .await
}

/// With the first choice of each. One that ends meanwhile is refused, which does not matter.
async fn complete_work_items(olga: &Api) {
    for query in ["site=hq", "group=mesh"] {
        for item in olga.get(&format!("/work-items?{query}")).await.data().as_array().into_iter().flatten() {
            let answer = json!({ "choice": item["choices"][0], "comment": "seen" });
            olga.post(&format!("/work-items/{}/complete", text(&item["id"])), &answer).await;
        }
    }
}

async fn post(api: &Api, path: &str, body: Value) -> Value {
    let mut response = api.post_with_retry(path, &body).await;
    assert!(response.status < 300, "{path}: {}", response.text);
    response.body["data"].take()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
