//! The three buildings with their equipment, and the single steps that people take there. Each step is entered in the model.

use super::equipment::{Equipment, STORE, State, contractor};
use super::model::{Check, Employment, Fact, Mode, OPENING_DELAY_MAX, Presentation, Violation};
use super::outages::Outage;
use crate::mesh::profile;
use crate::tools::company::devices::Simulated;
use crate::tools::company::setup::{declare_all, wait_for_ready_flows, wait_mirrored};
use crate::tools::company::{Company, SITES, describe_device, login_at};
use crate::{Api, ApiResponse, Mesh, lobby, until};
use serde_json::{Value, json};
use spalla_broker::clock::wall_now;
use spalla_demo::hikvision::Hikvision;
use spalla_shared::resource::BadgeKind;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::sync::MutexGuard;
use std::time::{Duration, Instant};

pub const RETRY_INTERVAL: Duration = Duration::from_millis(400);
const DOOR_POLL_INTERVAL: Duration = Duration::from_millis(20);
/// Half the pulse of a turnstile. A card that is presented again within it gets no second command.
const SHARED_OPENING_TIME: Duration = Duration::from_millis(2_500);
/// Of each check.
const LOGGED_VIOLATIONS_MAX: usize = 20;
pub const DEPLOY_LEN: usize = 250;

pub struct Campus {
    pub company: Company,
    pub people: usize,
    /// In the order of `SITES`.
    pub apis: Vec<Api>,
    /// The turnstiles of each site. The first one is its entrance.
    pub doors: Vec<Vec<usize>>,
    controller: Option<Hikvision>,
    /// When steps give up.
    pub deadline: Cell<Instant>,
    /// Whether some cards carry the time of their reader.
    pub sends_times: Cell<bool>,
    pub violations: RefCell<Vec<Violation>>,
    /// What was completed, by kind.
    pub done: RefCell<BTreeMap<&'static str, usize>>,
    equipment: Equipment,
    /// Both by door.
    readers: BTreeMap<String, Simulated>,
    turnstiles: BTreeMap<String, Simulated>,
    last_id: Cell<u64>,
}

pub struct Badge {
    pub holder: String,
    /// As an opening names it.
    pub id: String,
    /// What the reader reports.
    pub data: Value,
}

impl Badge {
    pub fn card(holder: String, card: &str) -> Self {
        Self { holder, id: BadgeKind::Card.id(card).to_string(), data: json!({ "card": card }) }
    }
}

impl Campus {
    /// Declares the company in a form that the previous release accepts, and connects its turnstiles and readers.
    pub async fn connect(mesh: &Mesh, people: usize, doors: usize) -> Self {
        let (api, equipment) = (&mesh.nodes[0].api, Equipment::default());
        equipment.state().outages.sites = mesh.nodes.iter().map(|node| node.site.clone()).collect();
        let company = Company::new(people, doors, doors * 3 / 5, (people / 40).max(24));
        let by_site: Vec<Vec<usize>> = (0..SITES.len()).map(|site| company.doors_at(site)).collect();
        declare_all(api, company.resources(wall_now()), DEPLOY_LEN).await;
        // In the previous release, each of six gateways has the groups of only some buildings.
        wait_mirrored(&mesh.nodes, 1).await;
        wait_for_device(mesh, &company.logins(doors - 1, mesh)[1].id).await;
        let (mut readers, mut turnstiles) = (BTreeMap::new(), BTreeMap::new());
        for [door, reader] in (0..doors).map(|door| company.logins(door, mesh)) {
            equipment.state().modes.insert(door.id.clone(), Mode::Normal);
            readers.insert(door.id.clone(), equipment.connect(reader).await);
            turnstiles.insert(door.id.clone(), equipment.connect(door).await);
        }
        Self {
            company,
            people,
            apis: mesh.nodes.iter().map(|node| node.api.clone()).collect(),
            doors: by_site,
            controller: None,
            deadline: Cell::new(Instant::now()),
            sends_times: Cell::new(true),
            violations: RefCell::default(),
            done: RefCell::default(),
            equipment,
            readers,
            turnstiles,
            last_id: Cell::new(0),
        }
    }

    /// Declares the rest, which needs the current build at all gateways.
    pub async fn complete(&mut self, mesh: &Mesh, contractors: usize) {
        let (api, equipment) = (&mesh.nodes[0].api, self.equipment.clone());
        wait_for_ready_flows(api).await;
        api.declare(&profile("turnstile")).await;
        equipment.state().hrms = vec![Employment::Active; contractors];
        let ids = (0..self.people).map(Company::person_id).chain((0..contractors).map(|number| contractor(number).0));
        equipment.state().model.people = ids.map(|id| (id, Employment::Active)).collect();
        self.controller = Some(lobby::connect(mesh).await);
        let (relay, hrms) = (equipment.start_relay().await, equipment.start_hrms().await);
        api.declare(&self.resources("resources.yaml").replace("RELAY", &relay).replace("HRMS", &hrms)).await;

        let id = format!("{STORE}-reader");
        let mut reader = describe_device(&id, "card-reader");
        reader["opens"] = json!(STORE);
        api.declare(&reader.to_string()).await;
        wait_for_device(mesh, &id).await;
        self.readers.insert(STORE.to_owned(), equipment.connect(login_at(id, &mesh.nodes[2])).await);
    }

    /// A file of this folder, with the entrances filled in.
    pub fn resources(&self, name: &str) -> String {
        let entrances: Vec<String> = (0..SITES.len()).map(|site| self.entrance(site)).collect();
        let text = std::fs::read_to_string(format!("{}/src/tools/endurance/{name}", env!("CARGO_MANIFEST_DIR"))).expect("a file");
        text.replace("ENTRANCES", &json!(entrances).to_string())
    }

    pub fn controller(&self) -> &Hikvision {
        self.controller.as_ref().expect("the campus is complete")
    }

    pub fn state(&self) -> MutexGuard<'_, State> {
        self.equipment.state()
    }

    pub fn entrance(&self, site: usize) -> String {
        self.company.door_id(self.doors[site][0])
    }

    pub fn count(&self, what: &'static str) {
        *self.done.borrow_mut().entry(what).or_default() += 1;
    }

    pub fn fail(&self, check: Check, text: String) {
        let mut violations = self.violations.borrow_mut();
        if violations.iter().filter(|(other, _)| *other == check).nth(LOGGED_VIOLATIONS_MAX - 1).is_none() {
            eprintln!("{} {check:?}: {text}", wall_now());
        }
        violations.push((check, text));
    }

    /// Repeats `attempt` until it succeeds. At the deadline, its last error becomes a violation.
    pub async fn retry<T>(&self, what: &str, mut attempt: impl AsyncFnMut() -> Result<T, String>) -> Option<T> {
        let mut last = String::from("no response");
        while let Some(left) = self.deadline.get().checked_duration_since(Instant::now()) {
            match tokio::time::timeout(left, attempt()).await {
                Ok(Ok(value)) => return Some(value),
                Ok(Err(error)) => last = error,
                Err(_) => {}
            }
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
        self.fail(Check::Progress, format!("{what}: {last}"));
        None
    }

    pub async fn get(&self, site: usize, path: &str) -> Result<Value, String> {
        body_of(path, self.apis[site].try_get(path).await)
    }

    pub async fn post(&self, site: usize, path: &str, body: &Value) -> Result<Value, String> {
        body_of(path, self.apis[site].try_post(path, body).await)
    }

    /// Returns whether the door has opened; `None` if the model forbids that, which is checked at the end.
    pub async fn present(&self, door: &str, badge: &Badge, is_entitled: bool) -> Option<bool> {
        let (id, key) = (self.new_id(), (door.to_owned(), if door == STORE { String::new() } else { badge.id.clone() }));
        // Only some: while most clocks are wrong, cards with a time open nothing.
        let has_time = self.sends_times.get() && fastrand::Rng::with_seed(id).u8(..8) == 0;
        let mut event = json!({ "id": format!("event-{id}"), "data": badge.data });
        if has_time {
            event["time"] = json!(wall_now().to_rfc3339());
        }
        let mut shown = Presentation { holder: badge.holder.clone(), is_entitled, has_time, at: Instant::now(), acknowledged_at: None };
        let (index, openings, is_still_open) = {
            let mut state = self.state();
            let uses = state.model.uses.entry(key.clone()).or_default();
            uses.presentations.push(shown.clone());
            let is_still_open = uses.openings.last().is_some_and(|opened| opened.elapsed() < SHARED_OPENING_TIME);
            (uses.presentations.len() - 1, uses.openings.len(), is_still_open)
        };
        let reader = &self.readers[door];
        shown.acknowledged_at = self.retry(door, async || reader.publish("presented", &event).await).await.map(|()| Instant::now());
        self.state().model.uses.entry(key.clone()).or_default().presentations[index] = shown.clone();
        if !self.state().model.may_open(door, &shown) {
            self.count(if is_entitled { "cards_in_a_ban" } else { "cards_without_a_rule" });
            return None;
        }
        let (began, has_opened) = (Instant::now(), || self.state().model.uses[&key].openings.len() > openings);
        while !has_opened() && began.elapsed() < OPENING_DELAY_MAX {
            tokio::time::sleep(DOOR_POLL_INTERVAL).await;
        }
        self.count(if has_opened() { "doors_opened" } else { "doors_stayed_shut" });
        if shown.at.elapsed() >= OPENING_DELAY_MAX && !is_still_open {
            self.state().outages.kept_out.push((door.to_owned(), shown.at));
        }
        Some(has_opened())
    }

    pub fn set_position(&self, site: usize, holder: &str, is_inside: Option<bool>) {
        self.state().model.positions.insert(holder.into(), Fact { site: SITES[site], value: is_inside, at: Instant::now() });
    }

    /// The turnstile reports a passage.
    pub async fn pass(&self, door: usize, holder: &str, is_entry: bool) {
        let (id, direction) = (self.company.door_id(door), if is_entry { "in" } else { "out" });
        let event = json!({ "id": format!("event-{}", self.new_id()), "direction": direction, "holder": holder });
        let acknowledged = self.retry(&id, async || self.turnstiles[&id].publish("passed", &event).await).await;
        self.set_position(self.company.sites[door], holder, acknowledged.map(|()| is_entry));
    }

    /// With the ready flows. The key keeps a delayed request from undoing a later one.
    pub async fn set_lockdown(&self, site: usize, is_locked: bool) -> Option<()> {
        let (name, flow) = (SITES[site], if is_locked { "spalla/lockdown" } else { "spalla/end-lockdown" });
        for ban in self.state().model.bans.entry(name.into()).or_default() {
            ban.until.get_or_insert_with(Instant::now);
        }
        if is_locked {
            self.state().outages.periods.push(Outage { site: name.into(), cause: "lockdown", from: Instant::now(), until: None });
        }
        let start = json!({ "flow": flow, "input": { "site": name, "reason": "drill" }, "key": format!("mode-{}", self.new_id()) });
        self.retry(&format!("{flow} at {name}"), async || {
            self.post(site, "/instances", &start).await?;
            let modes = self.get(site, &format!("/door-modes/{name}?limit=1")).await?;
            let lockdowns = modes.pointer("/data/modes/lockdowns").and_then(Value::as_array);
            require(lockdowns.is_some_and(|all| all.is_empty() != is_locked), &modes)
        })
        .await?;
        if is_locked {
            self.state().model.ban(name, Instant::now());
        } else {
            for outage in self.state().outages.periods.iter_mut().filter(|outage| outage.site == name) {
                outage.until.get_or_insert_with(Instant::now);
            }
        }
        Some(())
    }

    fn new_id(&self) -> u64 {
        self.last_id.set(self.last_id.get() + 1);
        self.last_id.get()
    }
}

async fn wait_for_device(mesh: &Mesh, id: &str) {
    let path = format!("/devices/{id}");
    for node in &mesh.nodes {
        until("each gateway has all devices", async || (node.api.try_get(&path).await?.status == 200).then_some(())).await;
    }
}

/// `found` becomes the error.
pub fn require(holds: bool, found: &Value) -> Result<(), String> {
    if holds { Ok(()) } else { Err(found.to_string()) }
}

pub fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

fn body_of(path: &str, response: Option<ApiResponse>) -> Result<Value, String> {
    let response = response.ok_or_else(|| format!("no response to {path}"))?;
    if response.status < 300 { Ok(response.body) } else { Err(format!("{path}: {}", response.text)) }
}
