//! Uses a released program with its configuration as a building would, and keeps the files that it has written.

use super::access;
use super::building::{Building, DEVICES, PASSWORD, post};
use super::copy;
use super::installation::{Installation, PARTS};
use super::recording::Recording;
use super::work;
use crate::api::Api;
use crate::mesh::json_output;
use crate::node::Node;
use crate::wait::until;
use serde_json::json;
use spalla_api::access::muster::{MarkInRollCall, MarkRequest, MarksRequest};
use spalla_api::devices::declared::{AddDevice, NewDevice};
use spalla_api::flows::instances::{InstanceQuery, ListInstances};
use spalla_api::mesh::status::ShowGatewayStatus;
use spalla_api::people::login_links::CreateLoginCode;
use spalla_api::people::sessions::LoginRequest;
use spalla_api::people::tokens::{CreateToken, NewToken};
use spalla_cloud::BuildingState;
use spalla_cloud::endpoints::alarm_routes::{AddAlarmRoute, NewAlarmRoute};
use spalla_cloud::endpoints::buildings::{BuildingConnection, BuildingQuery, Labels, ListBuildings, SetLabels};
use spalla_cloud::endpoints::enrolment::{CodeRequest, CreateCode, ShowMeshTotals};
use spalla_cloud::endpoints::lockdowns::{ListLockdowns, LockdownQuery, LockdownRequest, StartLockdown};
use spalla_cloud::endpoints::operators::{GiveRole, RoleRequest};
use spalla_cloud::endpoints::rollouts::{ListRollouts, RolloutRequest, StartRollout};
use spalla_cloud::rollout::RolloutState;
use spalla_cloud::store::Role;
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use std::path::Path;

/// 2026-01-05T08:00:00Z. Long ago, so that a test that depends on the date fails at once, and not some months after the release.
const START: Timestamp = Timestamp(1_767_600_000_000);
/// 2026-01-04T18:00:20Z: the installation is set up, and keeps its first reading.
const EVENING_BEFORE: Timestamp = Timestamp(1_767_549_620_000);
/// The lowest value allowed, so that the mesh group has a snapshot and entries after it.
const SNAPSHOT_EVERY: i64 = 100;
/// The parts of `config` that the gateway gets.
const APPLIED: [&str; 16] = [
    "profiles",
    "sites.yaml",
    "roles.yaml",
    "people.yaml",
    "three-buildings/devices.yaml",
    "areas.yaml",
    "pools.yaml",
    "policies.yaml",
    "flows",
    "site-flows/alarm.yaml",
    "site-flows/fire-release.yaml",
    "site-flows/open-door.yaml",
    "site-flows/open-for-responders.yaml",
    "plans",
    "three-buildings/visits.yaml",
    "three-buildings/flow-settings.yaml",
];
const ORGANISATION: &str = "example";
pub const HOST: &str = "user:anna@example.com";

/// Writes `gateway`, `mesh-ca`, `cloud`, `mesh.backup` and `recording.json` into `baseline`, which has the folder `config`.
pub async fn populate(program: &Path, baseline: &Path) {
    let mut recording = Recording::default();
    let mut installation = Installation::init(program, EVENING_BEFORE);
    let push_service = format!("http://{}", crate::stub_system::start(|_| Some(json!({}))).await);
    installation.configure(|settings| {
        let peers = settings["peers"].as_table_mut().expect("a section");
        peers.extend(["snapshot_every", "snapshot_keep"].map(|key| (key.to_owned(), SNAPSHOT_EVERY.into())));
        let notify = settings.entry("notify").or_insert(toml::Table::new().into()).as_table_mut().expect("a section");
        notify.insert("push_services".into(), vec![push_service.clone()].into());
    });
    let password = installation.create_control_plane();
    let control_plane = installation.start_control_plane(&password).await;
    recording.secrets.insert("control plane".into(), password);
    let code = control_plane.api.expect(|| CreateCode { body: CodeRequest { organisation: String::new() } }).await.data.code;
    json_output(&installation.node.cli(&["cloud", "claim", &code, "--json"]));
    installation.start_gateway(Some(&control_plane)).await;

    declare(&installation.node, &baseline.join("config"), &mut recording).await;
    work::keep_first_reading(&installation.node).await;
    assert!(installation.node.stop().await.success());
    control_plane.stop();

    installation.set_time(START.plus(20_000));
    let control_plane = installation.start_control_plane(&recording.secrets["control plane"]).await;
    let cloud = control_plane.api.clone();
    installation.start_gateway(Some(&control_plane)).await;
    let node = &installation.node;
    let building = Building::connect(node).await;
    work::raise_excursion(node).await;
    access::store_files_and_secrets(&node.api, &mut recording).await;
    access::admit_staff(node, &baseline.join("config"), &building, &mut recording).await;
    receive_visitors(&building, &mut recording).await;
    work::fill_registers(&building, &mut recording).await;
    work::subscribe_to_push(&building.log_in("rita").await, &push_service, &mut recording).await;
    use_control_plane(&building, &cloud).await;
    start_emergency(&building, &mut recording).await;
    propose_change(&building).await;
    record_gateway(&node.api, &mut recording).await;
    until("the control plane has all events", async || {
        let status = node.api.try_call(ShowGatewayStatus {}).await?.data;
        let totals = cloud.try_call(ShowMeshTotals { organisation: ORGANISATION.into(), mesh: "campus".into() }).await?.data;
        (totals.counts.received == status.outbox.newest_seq).then_some(())
    })
    .await;
    json_output(&node.cli_async(&["backup", "--out", &baseline.join("mesh.backup").display().to_string(), "--json"]).await);
    assert!(installation.node.stop().await.success());
    drop(building);
    record_control_plane(&cloud, &mut recording).await;
    control_plane.stop();
    recording.stopped_at = installation.now();
    // Another program may have that port later. A gateway sends nothing to a service on its own machine that is not listed.
    installation.configure(|settings| drop(settings["notify"].as_table_mut().expect("a section").remove("push_services")));

    for part in PARTS {
        copy(&installation.folder.path().join(part), &baseline.join(part));
    }
    // The reserves only take up space.
    for file in ["gateway/data/reserve", "gateway/data/log-reserve", "gateway/gateway.log"] {
        std::fs::remove_file(baseline.join(file)).expect("removed");
    }
    recording.write(baseline);
}

async fn declare(node: &Node, config: &Path, recording: &mut Recording) {
    let apply = |parts: &[&str]| {
        let files: Vec<String> = parts.iter().map(|part| format!("--file={}", config.join(part).display())).collect();
        json_output(&node.cli(&["apply", "--json"].into_iter().chain(files.iter().map(String::as_str)).collect::<Vec<_>>()));
    };
    node.api.wait_for_default_flows().await;
    apply(&APPLIED[..1]);
    for (id, profile) in DEVICES.into_iter().chain([(work::SENSOR, "temperature-sensor")]) {
        let body = NewDevice { id: id.into(), profile: Some(profile.into()), password: Some(PASSWORD.into()), ..NewDevice::default() };
        node.api.expect(|| AddDevice { body: body.clone() }).await;
    }
    apply(&APPLIED[1..]);
    node.api.declare("{ kind: person, id: oscar@example.com, name: Oscar Operator, roles: [ operator ] }").await;
    for person in ["anna", "rita", "gus", "fay", "olga", "oscar"] {
        let code = node.api.expect(|| CreateLoginCode { person: format!("{person}@example.com") }).await.data.code;
        node.api.start_session(LoginRequest { person: None, password: Some(PASSWORD.into()), code: Some(code) }).await;
    }
    let token = |name: &str, allows: &[Verb]| CreateToken {
        body: NewToken { name: name.into(), allows: allows.into(), sites: Vec::new(), valid_days: None, valid_hours: None, service: false },
    };
    recording.secrets.insert("token".into(), node.api.expect(|| token("dashboard", &[Verb::View])).await.data.token);
    node.api.expect(|| token("cloud", &[Verb::View, Verb::People, Verb::Lockdown])).await;
}

/// Leaves one visit in each stage. Bookings, visitors and their instances are named after it.
async fn receive_visitors(building: &Building, recording: &mut Recording) {
    let reception = building.log_in("rita").await;
    recording.secrets.insert("session".into(), reception.token.clone());
    for stage in ["gone", "refused", "cancelled", "inside", "admitted", "waiting", "expected"] {
        let car = ["gone", "admitted"].contains(&stage).then(|| json!({ "plate": "B-AB 123", "charging": true }));
        let booking = json!({
            "key": stage, "site": "hq", "visitor": { "name": format!("Visitor {stage}"), "company": "Acme" },
            "host": "anna@example.com", "car": car, "from": START.to_rfc3339(), "until": START.plus(10 * 3_600_000).to_rfc3339(),
        });
        let visit = post(&reception, "/visits", booking).await["id"].as_str().expect("an id").to_owned();
        let instance = &wait_site_instance(&building.api, "spalla/visitor", Some(&visit)).await;
        recording.instances.insert(stage.into(), instance.clone());
        recording.visits.insert(stage.into(), visit.clone());
        building.wait_position(instance, "awaitArrival").await;
        match stage {
            "expected" => {}
            "cancelled" => {
                post(&reception, &format!("/visits/{visit}/cancel"), json!({ "reason": "postponed" })).await;
                building.wait_status(instance, "completed").await;
            }
            _ => building.scan_document(instance).await,
        }
        match stage {
            "expected" | "cancelled" => {}
            "waiting" => drop(building.wait_work_item(instance, HOST).await),
            "refused" => {
                building.choose(instance, HOST, "anna", "reject").await;
                building.wait_status(instance, "completed").await;
            }
            _ => {
                building.choose(instance, HOST, "anna", "approve").await;
                let qr_code = building.wait_pass(instance).await;
                if stage != "admitted" {
                    building.enter(instance, &qr_code).await;
                }
                if stage == "gone" {
                    building.leave(instance, &qr_code).await;
                }
                recording.secrets.insert(format!("pass {stage}"), qr_code);
            }
        }
    }
}

/// Leaves an operator, a label, an alarm route, a finished rollout, and a lockdown that is in force.
async fn use_control_plane(building: &Building, cloud: &Api) {
    let role = RoleRequest { name: "vic".into(), organisation: ORGANISATION.into(), role: Role::Viewer, is_shared: false };
    cloud.expect(|| GiveRole { body: role.clone() }).await;
    let id = until("the control plane lists the building", async || {
        let buildings = cloud.try_call(ListBuildings { query: BuildingQuery::default() }).await?.data;
        Some(buildings.iter().find(|row| row.site == "hq" && row.connection == BuildingConnection::Connected)?.id)
    })
    .await;
    cloud.expect(|| SetLabels { id, body: Labels { labels: vec!["offices".into()] } }).await;
    // No building has this label, so nothing is sent.
    let route =
        NewAlarmRoute { organisation: ORGANISATION.into(), label: "unused".into(), after_minutes: 5, url: "http://127.0.0.1:1/".into() };
    cloud.expect(|| AddAlarmRoute { body: route.clone() }).await;
    let rollout = RolloutRequest {
        organisation: ORGANISATION.into(),
        label: String::new(),
        documents: "{ kind: role, name: porter, allows: [ view ] }".into(),
        reason: "A new role".into(),
        full_signature: String::new(),
        soak_minutes: 0,
    };
    cloud.expect(|| StartRollout { body: rollout.clone() }).await;
    until("the rollout is done", async || (cloud.try_call(ListRollouts {}).await?.data.first()?.state == RolloutState::Done).then_some(()))
        .await;
    let lockdown = LockdownRequest {
        organisation: ORGANISATION.into(),
        label: "offices".into(),
        building: None,
        reason: "A drill".into(),
        minutes: 600,
    };
    cloud.expect(|| StartLockdown { body: lockdown.clone() }).await;
    building.wait_plan("lockdown", true).await;
    until("the control plane shows the lockdown", async || {
        let lockdowns = cloud.try_call(ListLockdowns { query: LockdownQuery::default() }).await?.data;
        // Some doors are not connected.
        (lockdowns.first()?.buildings.first()?.state == BuildingState::Unconfirmed).then_some(())
    })
    .await;
}

/// Leaves an alarm that waits for a guard, and an open roll call.
async fn start_emergency(building: &Building, recording: &mut Recording) {
    building.publish("hq/turnstile-1", "forced", json!({})).await;
    let instance = wait_site_instance(&building.api, "spalla/alarm", Some("hq/turnstile-1")).await;
    building.wait_work_item(&instance, "role:guard").await;
    recording.instances.insert("alarm".into(), instance);
    building.publish("hq/muster", "checkin", json!({ "personId": "anna@example.com" })).await;
    let marks = vec![
        MarkRequest {
            id: Some("1".into()),
            person: Some(format!("visitor-{}", recording.visits["inside"])),
            name: None,
            state: "missing".into(),
            at: None,
        },
        MarkRequest { id: Some("2".into()), person: None, name: Some("Bob Plumber".into()), state: "needs-help".into(), at: None },
    ];
    building.log_in("gus").await.expect(|| MarkInRollCall { site: "hq".into(), body: MarksRequest { marks: marks.clone() } }).await;
}

async fn wait_site_instance(api: &Api, flow: &str, business_key: Option<&str>) -> String {
    until(&format!("{flow} runs"), async || {
        let query = InstanceQuery { group: Some("site:hq".into()), flow: Some(flow.into()), ..InstanceQuery::default() };
        let instances = api.try_call(ListInstances { query }).await?.data;
        Some(instances.iter().find(|instance| business_key.is_none() || instance.business_key.as_deref() == business_key)?.id.to_string())
    })
    .await
}

/// Enforces four-eyes control, and leaves a change that waits for the second operator.
async fn propose_change(building: &Building) {
    let olga = building.log_in("olga").await;
    let policy = "{ kind: policy, name: four-eyes, mode: enforce, applies_to: { actions: [ change ] }, require: { approval: { by: [ 'role:operator' ] } } }";
    olga.declare(policy).await;
    let proposed = olga.declare("{ kind: person, id: paul@example.com, roles: [ guard ] }").await;
    assert!(proposed.pending.as_ref().is_some_and(|pending| !pending.is_empty()), "{proposed:?}");
}

async fn record_gateway(api: &Api, recording: &mut Recording) {
    let lists = [
        "/resources",
        "/flows",
        "/people",
        "/tokens",
        "/policies",
        "/pending-changes",
        "/visits",
        "/work-items",
        "/muster/hq",
        "/areas/main-entrance",
        "/access-groups/staff/members",
        "/access-rules",
        "/schedules",
        "/holiday-calendars",
        "/people/dana@example.com/badges",
        "/people/dana@example.com/sources",
        "/people/leo@example.com/sources",
        "/people/anna@example.com/access-systems",
        "/people/leo@example.com/access-systems",
        "/blocks",
        "/watch-list",
        "/organisation",
        "/secrets/webhook%2Fdesk",
        "/sites/hq/floors",
        "/sites/hq/alarms",
        "/flows/spalla/visitor/settings?site=hq",
        "/registers",
        "/registers/tools/entries?state=all",
        "/registers/repair/entries?state=all",
        "/resources/rota/facility",
        "/duties",
        "/monitors/hq/cold-store",
        work::CURVES,
        work::BOOKED_DAY,
        "/sites/hq/emergency-plans",
        "/emergencies",
    ];
    let mut paths: Vec<String> = lists.map(str::to_owned).into();
    for group in ["mesh", "site:hq"] {
        paths.extend([format!("/instances?status=all&group={group}"), format!("/audit?limit=1000&group={group}")]);
    }
    paths.extend(recording.instances.values().map(|instance| format!("/instances/{instance}")));
    paths.extend(recording.visits.values().map(|visit| format!("/visits/{visit}")));
    paths.extend(recording.entries.values().map(|entry| format!("/entries/{entry}")));
    paths.push(format!("/instances/{}/trace", recording.instances["gone"]));
    for path in paths {
        recording.gateway.record(api, &path, &["local_time", "running", "totals", "is_restored", "entrances_offline", "now"]).await;
    }
    // The task of the lockdown lists the doors that are not connected at the moment.
    let work_items = recording.gateway.0.get_mut("/work-items").and_then(|list| list.as_array_mut()).expect("a list");
    work_items.retain(|item| item.get("checklist").is_none());
    // Only marks are stored. Who else is on the list is computed for each request.
    let roll_call = recording.gateway.0.get_mut("/muster/hq").and_then(|list| list["people"].as_array_mut()).expect("a list");
    roll_call.retain(|person| !person["mark"].is_null());
}

async fn record_control_plane(cloud: &Api, recording: &mut Recording) {
    let paths = [
        "/buildings",
        "/meshes",
        "/operators",
        "/alarms",
        "/alarm-routes",
        "/rollouts/1",
        "/lockdowns",
        "/events?limit=1000",
        "/report?from=2026-01-05&until=2026-01-05",
    ];
    for path in paths {
        recording.control_plane.record(cloud, path, &["detail"]).await;
    }
}
