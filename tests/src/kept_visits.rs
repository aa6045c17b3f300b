//! A gateway with months of ended visits. They are copies of a real one, with other people, ids and times, and are put into its snapshot
//! whole, as an earlier release has kept them. The gateway moves them to its history, beginning a minute after its start.

use crate::wait::STEP_TIMEOUT;
use crate::{Api, Mesh, Node, until, until_within};
use rusqlite::{Connection, OpenFlags};
use serde_json::json;
use spalla_consensus::offline_recovery::{edit_snapshot, restore_snapshot};
use spalla_consensus::parts::SnapshotStore;
use spalla_engine::State;
use spalla_engine::state::journey::{Step, StepKind, Visitor};
use spalla_engine::state::visit::{Visit, VisitState};
use spalla_engine::visits::entry::code_from;
use spalla_shared::id::{Actor, GroupId, InstanceId};
use spalla_shared::names::name_key;
use spalla_shared::time::signed::HOUR_MS;
use spalla_shared::time::{DAY_MS, Timestamp};

const HOSTS: u64 = 5_000;
const FIRST_NAMES: [&str; 8] = ["Amara", "Jürgen", "Mei", "Oleksandr", "Priya", "Siobhán", "Tom", "Yusuf"];
const BUILDING: &str = "
{ kind: person, id: person-0@example.com, name: Hedda Hostmann }
---
{ kind: device, id: hq/gate, profile: turnstile, egress: mechanical }
---
{ kind: area, name: main-entrance, doors: [ hq/gate ] }
---
{ kind: settings, flow: spalla/visitor, values: { approval: never } }
";

pub fn visit_id(number: u64) -> String {
    format!("{:016x}", fastrand::Rng::with_seed(number).u64(..))
}

/// Every third visit is by somebody who has been here before.
pub fn visitor_number(number: u64) -> u64 {
    if number % 3 == 2 { number / 6 * 3 } else { number }
}

pub fn visitor_name(number: u64) -> String {
    let mut random = fastrand::Rng::with_seed(visitor_number(number));
    let last_name: String = (0..7).map(|_| random.lowercase()).collect();
    format!("{} Q{last_name}", FIRST_NAMES[random.usize(..FIRST_NAMES.len())])
}

/// One gateway at `hq` with one real visit, and a snapshot that has it.
pub async fn start(program: &str) -> Mesh {
    let mesh = Mesh::start(program, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    api.wait_for_default_flows().await;
    api.declare(BUILDING).await;
    receive_visitor(api).await;
    // An erasure makes the gateway write a snapshot.
    let erased = api.post_with_retry("/people/Some%20Stranger/erase", &json!({ "also": "" })).await;
    assert_eq!(erased.status, 200, "{}", erased.text);
    until_within(2 * STEP_TIMEOUT, "a snapshot has the visit", async || {
        let snapshot = SnapshotStore::open(&mesh.nodes[0].data, &GroupId::mesh()).ok()?.newest().ok()??;
        (!State::from_bytes(&snapshot.state()).ok()?.erasures.is_empty()).then_some(())
    })
    .await;
    mesh
}

/// Adds the visits `0..days * per_day`, of which the last one has just ended, and starts the gateway again.
pub async fn add(mesh: &mut Mesh, days: u64, per_day: u64) {
    let node = &mut mesh.nodes[0];
    node.stop().await;
    let group = GroupId::mesh();
    let snapshot = SnapshotStore::open(&node.data, &group).and_then(|store| store.newest()).expect("snapshots").expect("a snapshot");
    let fill = move |state: &mut State| {
        let real = state.visits.values().next().expect("the real visit").clone();
        let count = days * per_day;
        for number in 0..count {
            let age_ms = (count - number) * DAY_MS / per_day;
            let at = Timestamp(real.changed_at.millis() - age_ms.cast_signed());
            state.visits.insert(InstanceId::new(visit_id(number)), copy(&real, number, at));
        }
    };
    let filled = edit_snapshot(&group, snapshot.bytes().clone(), fill).await.expect("a state");
    restore_snapshot(&node.data, &group, filled).expect("the snapshot is written");
    node.start();
    node.wait_ready_within(10 * STEP_TIMEOUT).await;
}

/// The batches in the history, and their bytes.
pub fn stored(node: &Node) -> (u64, u64) {
    let history = Connection::open_with_flags(node.data.join(spalla_history::FILE_NAME), OpenFlags::SQLITE_OPEN_READ_ONLY);
    let sizes = "SELECT count(*), ifnull(sum(length(lines)), 0) FROM visits";
    let (count, size): (i64, i64) = history.and_then(|file| file.query_row(sizes, [], |row| row.try_into())).expect("a history");
    (count.unsigned_abs(), size.unsigned_abs())
}

async fn receive_visitor(api: &Api) {
    let invitation = json!({ "visitor": { "name": "Vera Lind", "email": "vera@example.org" }, "host": "person-0@example.com" });
    let invited = api.post_with_retry("/visits", &invitation).await;
    let path = format!("/visits/{}", invited.data()["id"].as_str().unwrap_or_else(|| panic!("{}", invited.text)));
    let post = async |action: &str| (api.post(&format!("{path}/{action}"), &json!({})).await.status == 200).then_some(());
    until("the visitor is checked in", async || post("check-in").await).await;
    until("the visitor has a pass", async || api.try_get(&path).await?.data()["credential"].is_string().then_some(())).await;
    until("the visitor is checked out", async || post("check-out").await).await;
    let has_copy = async || api.try_get("/audit?group=mesh&action=visit.checked-out").await?.text.contains("Vera Lind").then_some(());
    until("the mesh group has the end of the visit", has_copy).await;
}

/// `at`: its end. Every tenth visitor does not come.
fn copy(real: &Visit, number: u64, at: Timestamp) -> Visit {
    let mut random = fastrand::Rng::with_seed(!number);
    let mut hex = || format!("{:016x}", random.u64(..));
    let [instance, pass] = [hex(), hex()];
    let host = format!("person-{}@example.com", random.u64(..HOSTS) * (number % 100).min(1));
    let real_instance = real.journey.as_ref().and_then(|journey| journey.instance.as_ref()).expect("an instance");
    let json = json!(real).to_string().replace(real_instance.as_str(), &instance);
    let mut visit: Visit = serde_json::from_str(&json).expect("a visit");
    let name = visitor_name(number);
    let company = visitor_number(number) % 2_000;
    let email = format!("{}@company-{company}.example", name_key(&name).replace(' ', "."));
    let booked = Timestamp((at.millis() - 2 * HOUR_MS) / HOUR_MS * HOUR_MS);
    let arrived_at = booked.plus(random.u64(..600_000));
    visit.created_at = Timestamp(booked.millis() - random.i64(0..72 * HOUR_MS));
    visit.from = Some(booked);
    visit.until = Some(booked.plus(2 * HOUR_MS.unsigned_abs()));
    visit.arrived_at = Some(arrived_at);
    visit.left_at = Some(at);
    visit.changed_at = at;
    visit.host = Some(host.into());
    visit.credential = Some(pass.into());
    let journey = visit.journey.as_deref_mut().expect("a journey");
    journey.instance = Some(InstanceId::new(instance));
    journey.visitor_id = format!("visitor-{}", visit_id(visitor_number(number))).into();
    journey.name_key = name_key(&name).into();
    journey.code = Some(code_from(&number.to_le_bytes()).into());
    let door = Step::new(StepKind::DoorGranted, at, Actor::device(&"hq/gate".into())).about("hq/gate");
    journey.steps.insert(journey.steps.len() - 1, door);
    for (position, step) in (0..).zip(&mut journey.steps) {
        step.at = arrived_at.plus(position * 1_000 + random.u64(..1_000));
    }
    let company = Some(format!("Company {company}").into());
    visit.visitor = Visitor { name: name.into(), company, email: Some(email.into()), ..Visitor::default() };
    if number % 10 == 9 {
        visit.state = VisitState::Missed;
        visit.arrived_at = None;
        visit.left_at = None;
    }
    visit
}
