//! The control plane: a mesh is connected with one code, shows up with its events, and can be excluded again.

pub mod governance;

use crate::PROGRAM;
use crate::isolated_site::declare_device;
use serde_json::{Value, json};
use spalla_broker::client::Version;
use spalla_broker::clock::wall_now;
use spalla_shared::time::Timestamp;
use spalla_tests::control_plane::ControlPlane;
use spalla_tests::mesh::json_output;
use spalla_tests::{Api, Device, Mesh, until};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

#[tokio::test]
async fn a_mesh_is_connected_with_one_code_and_excluded_with_one_click() {
    let mut mesh = Mesh::start(PROGRAM, &["hq", "plant"]).await;
    let control_plane = ControlPlane::start(PROGRAM, &mesh.folder.path().join("cloud")).await;
    let cloud = &control_plane.api;
    for path in ["/buildings", "/alarms", "/events", "/meshes", "/changes", "/whoami"] {
        assert_eq!(Api::new(cloud.base.clone(), "").get(path).await.status, 401, "{path} without a login");
    }
    let code = cloud.post("/codes", &json!({})).await.data()["code"].as_str().expect("a code").to_owned();
    let claimed = json_output(&mesh.nodes[0].cli(&["cloud", "claim", &code, "--json"]));
    assert_eq!((&claimed["others"][0]["site"], &claimed["others"][0]["is_new"]), (&json!("plant"), &json!(true)), "{claimed}");
    let shared = json_output(&mesh.nodes[1].cli(&["cloud", "share", "--json"]));
    assert_eq!((&shared[0]["site"], &shared[0]["is_new"], &shared[0]["error"]), (&json!("hq"), &json!(false), &Value::Null), "{shared}");
    let secret = code.rsplit('/').next().expect("a secret");
    let again = cloud.post("/claim", &json!({ "code": secret, "organisation": "other", "mesh": "other" })).await;
    assert_eq!((again.status, again.code()), (403, "forbidden"), "a code works once");

    let key = mesh.folder.path().join("publisher.key").display().to_string();
    let created = json_output(&mesh.nodes[0].cli(&["cloud", "key", &key, "--json"]));
    for node in &mut mesh.nodes {
        // The section `[cloud]` is the last one.
        let config = std::fs::read_to_string(&node.config).expect("a configuration");
        std::fs::write(&node.config, format!("{config}publisher_keys = [{}]\n", created["public_key"])).expect("writes");
        node.stop().await;
        node.start();
    }
    mesh.wait_ready().await;
    let building = async |connection: &str| {
        let fleet = cloud.try_get("/buildings").await?;
        fleet.data().as_array()?.iter().find(|building| building["site"] == "hq" && building["connection"] == connection).cloned()
    };
    until("the gateway is connected", async || {
        (building("connected").await?["versions"] == json!([env!("CARGO_PKG_VERSION")])).then_some(())
    })
    .await;
    until("all events have arrived", async || {
        let status = mesh.nodes[0].api.try_get("/status").await?;
        let totals = cloud.try_get("/meshes/example/campus").await?;
        let (outbox, totals) = (&status.data()["outbox"], totals.data());
        let is_complete = totals["counts"]["received"] == outbox["newest_seq"] && outbox["newest_seq"] != 0;
        (is_complete && totals["stored_twice"] == 0 && totals["counts"]["lost"] == 0).then_some(())
    })
    .await;
    let found: Value = cloud.get("/events?search=signing-key.added").await.data().clone();
    assert_eq!(found[0]["mesh"], "campus", "{found}");

    let cookie = format!("spalla_session={}", cloud.token);
    for (path, text) in [("/fleet", "hq"), ("/events", "Signing key added"), ("/meshes", "example/campus"), ("/account", "olga")] {
        let page = cloud.send(cloud.anonymous("GET", path).header("cookie", &cookie)).await.expect("a page");
        assert!(page.status == 200 && page.text.contains(text), "{path}: {} {}", page.status, page.text);
    }

    let folder = mesh.folder.path().to_owned();
    requests_and_changes_reach_the_mesh(&mesh, cloud, &folder).await;
    local_changes_are_found_and_undone(&mesh, cloud).await;
    a_lockdown_reaches_its_buildings_and_ends(&mesh, cloud).await;
    devices_and_events_are_found(cloud).await;
    strangers_see_nothing(cloud).await;
    governance::organisations_share_no_account(cloud).await;
    governance::a_responder_answers_and_manages_nothing(&mesh, cloud).await;
    governance::a_rollout_waits_for_the_approval(&mesh, cloud, &folder).await;

    let revoked = cloud.send(cloud.request("DELETE", "/api/v1/meshes/example/campus")).await.expect("an answer");
    assert_eq!(revoked.status, 200, "{}", revoked.text);
    until("the building is disconnected", async || building("unreachable").await).await;
    let away = Api::new(format!("{}/meshes/example/campus", cloud.base), cloud.token.clone()).get("/devices").await;
    assert_eq!((away.status, away.code()), (502, "unreachable"), "{}", away.text);
}

/// What the token `cloud` of the mesh allows, and nothing else.
async fn requests_and_changes_reach_the_mesh(mesh: &Mesh, cloud: &Api, folder: &Path) {
    let through_cloud = Api::new(format!("{}/meshes/example/campus", cloud.base), cloud.token.clone());
    let refused = through_cloud.get("/devices").await;
    assert!(refused.status == 403 && refused.text.contains("spalla token create cloud"), "{}", refused.text);
    let created = mesh.nodes[0].cli(&["token", "create", "cloud", "--allow", "view", "--allow", "people"]);
    assert!(created.status.success(), "{created:?}");
    until("the mesh answers", async || (through_cloud.try_get("/devices").await?.status == 200).then_some(())).await;
    let forbidden = through_cloud.post("/apply", &json!({})).await;
    assert!(forbidden.status == 403 && forbidden.text.contains("signed"), "{}", forbidden.text);

    let write = |name: &str, text: &str| {
        std::fs::write(folder.join(name), text).expect("writes");
        folder.join(name).display().to_string()
    };
    let (token, role) = (write("cloud-token", &cloud.token), write("role.yaml", "kind: role\nname: porter\nallows: [view]\n"));
    let roll_out = async |file: &str, options: &[&str]| {
        let mut arguments = vec!["cloud", "rollout", "-f", file, "--organisation", "example", "--reason", "a test", "--soak", "0"];
        arguments.extend(["--api", &cloud.base, "--token-file", &token]);
        arguments.extend(options);
        let output = mesh.nodes[0].cli_async(&arguments).await;
        (output.status.success(), String::from_utf8_lossy(&output.stdout).into_owned())
    };
    let key = folder.join("publisher.key").display().to_string();
    let (succeeded, shown) = roll_out(&role, &[]).await;
    assert!(!succeeded && shown.contains("only signed changes"), "{shown}");
    let (succeeded, shown) = roll_out(&role, &["--key", &key]).await;
    assert!(succeeded && shown.contains("done, 1 of 1 meshes"), "{shown}");
    let latest = cloud.get("/rollouts").await.data()[0]["id"].clone();
    let rollout = cloud.get(&format!("/rollouts/{latest}")).await;
    assert_eq!(rollout.data()["targets"][0]["detail"], "changed: role porter", "{}", rollout.text);
    let audit = mesh.nodes[0].api.get("/audit?order=newest").await;
    assert!(audit.text.contains("cloud:olga"), "the mesh records the operator: {}", audit.text);
    let flow = concat!(env!("CARGO_MANIFEST_DIR"), "/../config/flows/visitor.yaml");
    let (succeeded, shown) = roll_out(flow, &["--key", &key]).await;
    assert!(!succeeded && shown.contains("`flows`"), "the token does not allow it: {shown}");

    // The command line works through the control plane.
    let password = cloud.post("/operators", &json!({ "name": "hana", "organisation": "example", "role": "administrator" })).await;
    let mut login = Command::new(PROGRAM);
    login.args(["login", "--person", "hana", "--api", &through_cloud.base]).env("XDG_CONFIG_HOME", folder).env("HOME", folder);
    let mut login = login.stdin(Stdio::piped()).spawn().expect("starts");
    let typed = password.data()["password"].as_str().expect("a password").to_owned() + "\n";
    std::io::Write::write_all(&mut login.stdin.take().expect("a pipe"), typed.as_bytes()).expect("reads");
    assert!(login.wait().expect("ends").success());
    let list = Command::new(PROGRAM)
        .args(["site", "list", "--api", &through_cloud.base])
        .env("XDG_CONFIG_HOME", folder)
        .env("HOME", folder)
        .output();
    let list = list.expect("runs");
    assert!(String::from_utf8_lossy(&list.stdout).contains("plant"), "{list:?}");
}

/// The last rollout of the previous test has failed, so the role `porter` is the newest change that the mesh has.
async fn local_changes_are_found_and_undone(mesh: &Mesh, cloud: &Api) {
    let differs = async || {
        let meshes = cloud.try_get("/buildings").await?.body["meshes"].clone();
        Some((meshes[0]["differs"].as_str()?.to_owned(), meshes[0]["rollout"].clone()))
    };
    mesh.nodes[0].api.apply("kind: role\nname: porter\nallows: [view, open]\n").await;
    let (_, rollout) = until("the change is found", async || differs().await.filter(|(differs, _)| differs == "role porter")).await;
    let cancelled = cloud.get("/rollouts").await.data()[0]["id"].clone();
    cloud.post(&format!("/rollouts/{cancelled}/cancel"), &json!({})).await;
    let other = governance::add_operator(cloud, "resi", "example", "administrator").await;
    let restored = other.post(&format!("/rollouts/{rollout}/restore"), &json!({})).await;
    assert_eq!(restored.status, 200, "{}", restored.text);
    until("the role is as it was rolled out", async || {
        let role = mesh.nodes[0].api.try_get("/resources/role/porter").await?;
        (role.data()["allows"] == json!(["view"]) && differs().await?.0.is_empty()).then_some(())
    })
    .await;
    until("the mesh records who has restored it", async || {
        mesh.nodes[0].api.try_get("/audit?order=newest").await?.text.contains("\"cloud:resi\"").then_some(())
    })
    .await;
}

async fn a_lockdown_reaches_its_buildings_and_ends(mesh: &Mesh, cloud: &Api) {
    for file in ["site-flows/lockdown.yaml", "site-flows/end-lockdown.yaml"] {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../config").join(file);
        mesh.nodes[0].api.apply(&std::fs::read_to_string(path).expect("a flow")).await;
    }
    for (node, site) in mesh.nodes.iter().zip(["hq", "plant"]) {
        let login = declare_device(node, json!({ "id": format!("{site}/entrance"), "profile": "room-lock" })).await;
        let mut door = Device::connect(&login, Version::V5).await;
        door.subscribe_to_commands().await.expect("the subscription is granted");
        tokio::spawn(async move {
            loop {
                if let Ok(command) = tokio::time::timeout(Duration::from_secs(1), door.next_command()).await {
                    door.acknowledge(&command).await;
                }
            }
        });
    }
    let states = async |state: &str| {
        let lockdowns = cloud.try_get("/lockdowns").await?;
        let buildings = lockdowns.data()[0]["buildings"].as_array()?.clone();
        buildings.iter().all(|building| building["state"] == state).then_some(buildings.len())
    };
    let new = json!({ "organisation": "example", "reason": "A test", "minutes": 60 });
    assert_eq!(cloud.post("/lockdowns", &new).await.status, 200);
    until("the token does not allow it", async || {
        let lockdowns = cloud.try_get("/lockdowns").await?;
        lockdowns.data()[0]["buildings"][0]["detail"].as_str()?.contains("`lockdown`").then_some(())
    })
    .await;
    assert!(mesh.nodes[0].cli(&["token", "remove", "cloud"]).status.success());
    let created = mesh.nodes[0].cli(&["token", "create", "cloud", "--allow", "view", "--allow", "lockdown"]);
    assert!(created.status.success(), "{created:?}");
    assert_eq!(until("all buildings are locked", async || states("locked").await).await, 2);
    let lockdowns = mesh.nodes[1].api.get("/whoami").await.data()["lockdowns"].clone();
    assert!(lockdowns[0]["until"].is_string() && lockdowns[0]["by"] == "cloud:olga", "{lockdowns}");

    // A new one takes the buildings over, with another end.
    assert_eq!(cloud.post("/lockdowns", &json!({ "organisation": "example", "reason": "Longer", "minutes": 120 })).await.status, 200);
    until("the buildings know the new end", async || {
        let changed = mesh.nodes[1].api.try_get("/whoami").await?.data()["lockdowns"][0]["until"].clone();
        (changed != lockdowns[0]["until"]).then_some(())
    })
    .await;

    // A guard ends it at the plant. The next one locks there again.
    let plant = &mesh.nodes[1].api;
    let wait_at_plant = async |reason: Value| {
        until(&format!("the lockdown of the plant has the reason {reason}"), async || {
            let running = plant.try_get("/whoami").await?.data()["lockdowns"].as_array()?.clone();
            (*running.iter().find(|lockdown| lockdown["site"] == "plant").map_or(&Value::Null, |lockdown| &lockdown["reason"]) == reason)
                .then_some(())
        })
        .await;
    };
    let as_guard = async |flow: &str, reason: &str| plant.start_flow(flow, &json!({ "site": "plant", "reason": reason })).await;
    let shown = async |site: &str| {
        let lockdowns = cloud.try_get("/lockdowns").await?;
        lockdowns.data()[0]["buildings"].as_array()?.iter().find(|building| building["site"] == site).cloned()
    };
    as_guard("spalla/end-lockdown", "All clear here").await;
    until("the plant is not shown as locked", async || shown("plant").await.filter(|plant| plant["state"] != "locked")).await;
    assert_eq!(cloud.post("/lockdowns", &json!({ "organisation": "example", "reason": "Again", "minutes": 180 })).await.status, 200);
    wait_at_plant(json!("Again")).await;

    // The guards replace it with their own, which the control plane does not end.
    as_guard("spalla/end-lockdown", "All clear here").await;
    wait_at_plant(Value::Null).await;
    as_guard("spalla/lockdown", "Our own").await;
    wait_at_plant(json!("Our own")).await;
    let id = cloud.get("/lockdowns").await.data()[0]["id"].clone();
    assert_eq!(cloud.post(&format!("/lockdowns/{id}/end"), &json!({})).await.status, 200);
    until("the lockdown of hq has ended", async || shown("hq").await.filter(|hq| hq["state"] == "ended")).await;
    until("the plant reports its own", async || {
        shown("plant").await.filter(|plant| plant["report"]["modes"]["lockdowns"][0]["reason"] == "Our own")
    })
    .await;
    wait_at_plant(json!("Our own")).await;
    as_guard("spalla/end-lockdown", "All clear here").await;
    until("the lockdown has ended", async || states("ended").await).await;
}

async fn devices_and_events_are_found(cloud: &Api) {
    let found = cloud.get("/search?text=anna").await;
    assert_eq!((&found.data()["people"], &found.data()["refused"]), (&json!([]), &json!([])), "{}", found.text);
    let day = |offset: i64| Timestamp(wall_now().0 + offset * 86_400_000).to_rfc3339()[..10].to_owned();
    let path = format!("/events/export?from={}&until={}&audit=true", day(-1), day(1));
    // The mesh is still running, so events may arrive between two exports.
    let file = until("both exports have the same number of events", async || {
        let file = cloud.get(&format!("{path}&format=csv")).await;
        let events = cloud.get(&format!("{path}&format=json")).await;
        (events.data().as_array().expect("a list").len() + 1 == file.text.matches("\r\n").count()).then_some(file)
    })
    .await;
    assert!(file.text.starts_with("\"at\",") && file.text.contains("resource.deployed"), "{}", file.text);
}

/// Calls every route as an administrator of another organisation.
async fn strangers_see_nothing(cloud: &Api) {
    let created = cloud.post("/operators", &json!({ "name": "otto", "organisation": "other", "role": "administrator" })).await;
    let login = cloud.post("/login", &json!({ "person": "otto", "password": created.data()["password"] })).await;
    let stranger = Api::new(cloud.base.clone(), login.data()["token"].as_str().expect("a session"));
    let alarm = cloud.get("/events?limit=1").await.data()[0]["id"].clone();
    let today = "from=2020-01-01&until=2020-01-02";
    let role = json!({ "name": "otto2", "organisation": "example", "role": "viewer" });
    let calls = [
        ("GET", "/buildings".into(), "/buildings", json!(null), 200),
        ("GET", "/alarms".into(), "/alarms", json!(null), 200),
        ("GET", "/alarms/open".into(), "/alarms/open", json!(null), 200),
        ("GET", "/events".into(), "/events", json!(null), 200),
        ("GET", "/meshes".into(), "/meshes", json!(null), 200),
        ("GET", format!("/report?{today}"), "/report", json!(null), 200),
        ("GET", "/alarm-routes".into(), "/alarm-routes", json!(null), 200),
        ("POST", "/alarm-routes".into(), "/alarm-routes", json!({ "organisation": "example", "url": "https://x" }), 403),
        ("DELETE", "/alarm-routes/1".into(), "/alarm-routes/{id}", json!(null), 404),
        ("PUT", "/buildings/1/labels".into(), "/buildings/{id}/labels", json!({ "labels": [] }), 404),
        ("GET", format!("/events/export?{today}&format=json"), "/events/export", json!(null), 200),
        ("GET", "/lockdowns".into(), "/lockdowns", json!(null), 200),
        ("POST", "/lockdowns".into(), "/lockdowns", json!({ "organisation": "example", "reason": "x", "minutes": 5 }), 403),
        ("POST", "/lockdowns/1/end".into(), "/lockdowns/{id}/end", json!({}), 404),
        ("GET", "/rollouts".into(), "/rollouts", json!(null), 200),
        ("GET", "/rollouts/1".into(), "/rollouts/{id}", json!(null), 404),
        ("POST", "/rollouts".into(), "/rollouts", json!({ "organisation": "example", "documents": "" }), 403),
        ("POST", "/rollouts/1/cancel".into(), "/rollouts/{id}/{action}", json!({}), 404),
        ("POST", format!("/alarms/{alarm}/acknowledge"), "/alarms/{id}/acknowledge", json!({}), 404),
        ("GET", "/meshes/example/campus".into(), "/meshes/{organisation}/{mesh}", json!(null), 403),
        ("DELETE", "/meshes/example/campus".into(), "/meshes/{organisation}/{mesh}", json!(null), 403),
        ("POST", "/codes".into(), "/codes", json!({ "organisation": "example" }), 403),
        ("POST", "/operators".into(), "/operators", role, 403),
        ("DELETE", "/operators/olga?organisation=".into(), "/operators/{name}", json!(null), 403),
    ];
    for (method, path, _, body, status) in &calls {
        let mut request = stranger.request(method, &format!("/api/v1{path}"));
        if !body.is_null() {
            request = request.json(body);
        }
        let answer = stranger.send(request).await.expect("an answer");
        assert_eq!(answer.status, *status, "{method} {path}: {}", answer.text);
        assert!(!answer.text.contains("campus") && (*status != 200 || answer.data() == &json!([])), "{method} {path}: {}", answer.text);
    }
    let operators = stranger.get("/operators").await;
    assert!(operators.text.contains("otto") && !operators.text.contains("hana") && !operators.text.contains("olga"), "{}", operators.text);
    let found = stranger.get("/search?text=lock").await;
    assert_eq!((found.status, &found.data()["devices"]), (200, &json!([])), "{}", found.text);
    let foreign_mesh = Api::new(format!("{}/meshes/example/campus", cloud.base), stranger.token.clone());
    assert_eq!(foreign_mesh.get("/devices").await.status, 403);

    // Without data of an organisation, or called above in another way.
    let others = [
        "/login",
        "/login/single-sign-on",
        "/login/single-sign-on/finish",
        "/logout",
        "/whoami",
        "/changes",
        "/claim",
        "/password",
        "/operators",
        "/search",
    ];
    for endpoint in spalla_cloud::endpoints() {
        let route = endpoint.path.strip_prefix("/api/v1").expect("a path of the API");
        let is_known = calls.iter().any(|(_, _, known, ..)| *known == route) || others.contains(&route);
        assert!(is_known, "{route}: call this route here as well");
    }
}
