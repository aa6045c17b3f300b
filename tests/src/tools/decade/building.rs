//! A real gateway with one entrance, at which employees present cards and guests visit.

use super::people;
use crate::entrance::{Entrance, declare_entrances};
use crate::tools::company::Company;
use crate::tools::company::setup::{declare_all, wait_for_ready_flows, wait_mirrored};
use crate::{Api, Mesh, Node, until};
use serde_json::{Value, json};
use spalla_broker::clock::wall_now;
use spalla_shared::time::Timestamp;
use std::time::Duration;

/// The time without a new audit record after which a step counts as complete.
const QUIET_TIME: Duration = Duration::from_millis(700);

const RESOURCES: &str = "
{ kind: area, name: main-entrance, doors: [ hq/entrance ] }
---
{ kind: settings, flow: spalla/visitor, values: { approval: never } }
";

pub struct Building {
    pub mesh: Mesh,
    entrance: Entrance,
}

/// What follows each step of a card or a visit.
pub enum Pause<'a> {
    Fixed(Duration),
    /// Waits until the step has had all its consequences, and notes that time.
    UntilQuiet(&'a mut Vec<Timestamp>),
}

impl Building {
    pub async fn open(program: &str, employees: usize) -> Self {
        let mesh = Mesh::start(program, &["hq"]).await;
        let api = &mesh.nodes[0].api;
        wait_for_ready_flows(api).await;
        let entrance = Entrance::connect(api, &declare_entrances(&mesh, &[0]).await[0]).await;
        let employee = |number: usize| json!({ "kind": "person", "id": people::employee_id(number), "name": people::name(number), "cards": [Company::card(number)] });
        declare_all(api, (0..employees).map(employee), 500).await;
        api.declare(RESOURCES).await;
        wait_mirrored(&mesh.nodes, 1).await;
        Self { mesh, entrance }
    }

    pub fn node(&self) -> &Node {
        &self.mesh.nodes[0]
    }

    pub async fn present_card(&mut self, employee: usize, pause: &mut Pause<'_>) {
        self.entrance.enter(&Company::reading(employee)).await;
        self.pause(pause).await;
    }

    /// Four steps: the guest is invited, checks in, passes the entrance, and checks out.
    pub async fn receive_guest(&mut self, guest: usize, host: usize, pause: &mut Pause<'_>) {
        let api = self.node().api.clone();
        let visitor = json!({ "name": people::guest_name(guest), "email": people::guest_email(guest), "company": people::company(guest) });
        let until_time = wall_now().plus(3 * 60 * 60 * 1_000).to_rfc3339();
        let invitation = json!({ "site": "hq", "visitor": visitor, "host": people::employee_id(host), "until": until_time });
        let visit = post(&api, "/visits", &invitation).await;
        let path = format!("/visits/{}", visit["id"].as_str().expect("an id"));
        self.pause(pause).await;

        let empty = json!({});
        until("the guest checks in", async || (api.post(&format!("{path}/check-in"), &empty).await.status == 200).then_some(())).await;
        let has_pass = |visit: &Value| visit["state"] == "inside" && visit["credential"].is_string();
        until("the guest has a pass", async || has_pass(api.try_get(&path).await?.data()).then_some(())).await;
        let token = async || api.post(&format!("{path}/pass"), &empty).await.data()["pass"]["token"].as_str().map(str::to_owned);
        let token = until("the pass has a code", token).await;
        self.pause(pause).await;

        self.entrance.enter(&json!({ "token": token })).await;
        self.pause(pause).await;

        post(&api, &format!("{path}/check-out"), &empty).await;
        let is_running = async || Some(api.try_get("/instances?site=hq&flow=spalla/visitor").await?.body["total"] != 0);
        until("the flow of the visit has ended", async || (!is_running().await?).then_some(())).await;
        self.pause(pause).await;
    }

    pub async fn pause(&self, pause: &mut Pause<'_>) {
        let ends = match pause {
            Pause::Fixed(time) => return tokio::time::sleep(*time).await,
            Pause::UntilQuiet(ends) => ends,
        };
        let api = &self.node().api;
        let newest = async |group: &str| api.get(&format!("/audit?group={group}&limit=1")).await.body["total"].take();
        let mut before = None;
        until("the gateway is quiet", async || {
            tokio::time::sleep(QUIET_TIME).await;
            let now = Some([newest("mesh").await, newest("site:hq").await]);
            (std::mem::replace(&mut before, now.clone()) == now).then_some(())
        })
        .await;
        ends.push(wall_now());
    }
}

async fn post(api: &Api, path: &str, body: &Value) -> Value {
    let mut response = api.post_with_retry(path, body).await;
    assert!(response.status < 300, "{path}: {}", response.text);
    response.body["data"].take()
}
