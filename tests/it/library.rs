//! The library is usable by name in a new mesh, and flows get their settings from commands and forms.

use crate::PROGRAM;
use serde_json::{Value, json};
use spalla_tests::mesh::{config_folder, json_output};
use spalla_tests::{Api, Mesh, Node, until};

const GATE: &str = "
document:
  dsl: '1.0.3'
  namespace: it
  name: gate
  version: '1.0.0'
  metadata:
    spalla/scope: site
    spalla/settings:
      required: [ door ]
      properties:
        door: { order: 1, format: door, title: Door }
        limit: { order: 2, type: integer, minimum: 1, default: 5 }
do: [ { report: { set: '${ [$site, $settings.door, $settings.limit] }' } } ]
";

fn run(node: &Node, command: &str) -> Value {
    json_output(&node.cli(&command.split(' ').chain(["--json"]).collect::<Vec<_>>()))
}

fn refusal(node: &Node, command: &str) -> String {
    let output = node.cli(&command.split(' ').collect::<Vec<_>>());
    assert!(!output.status.success(), "{command}");
    String::from_utf8_lossy(&output.stderr).into_owned()
}

async fn flow_names(api: &Api) -> Vec<String> {
    let flows = api.get("/flows").await;
    flows.data().as_array().into_iter().flatten().filter_map(|flow| Some(flow["name"].as_str()?.to_owned())).collect()
}

async fn wait_default_flows(api: &Api) {
    until("the default flows are deployed", async || flow_names(api).await.contains(&"open-for-responders".into()).then_some(())).await;
}

/// The page that a person gets for a request, after all redirects.
async fn page(person: &Api, path: &str, language: &str, form: Option<&str>) -> String {
    let (mut path, mut form) = (path.to_owned(), form);
    loop {
        let request = person.anonymous(if form.is_some() { "POST" } else { "GET" }, &path).header("accept-language", language);
        let request = request.header("cookie", format!("spalla_session={}", person.token)).header("sec-fetch-site", "same-origin");
        let request = request.header("content-type", "application/x-www-form-urlencoded").body(form.take().unwrap_or_default().to_owned());
        let response = request.send().await.expect("a response");
        match response.headers().get("location") {
            Some(next) => path = next.to_str().expect("a path").to_owned(),
            None => {
                assert!(response.status().is_success(), "{path}: {}", response.text().await.unwrap_or_default());
                return response.text().await.expect("a page");
            }
        }
    }
}

#[tokio::test]
async fn a_new_mesh_has_the_library_and_gets_its_default_flows_once() {
    let mut mesh = Mesh::start(PROGRAM, &["soho"]).await;
    let node = &mesh.nodes[0];
    // The same file, whether it arrives before or after the gateway deploys it.
    assert_eq!(node.api.apply(&std::fs::read_to_string(config_folder().join("site-flows/alarm.yaml")).expect("a file")).await.status, 200);
    wait_default_flows(&node.api).await;
    let names = flow_names(&node.api).await;
    assert!(["alarm", "open-door", "visitor"].iter().all(|name| names.contains(&(*name).into())), "{names:?}");
    assert!(!names.iter().any(|name| name.contains("lockdown")), "{names:?}");
    assert_eq!(run(node, "emergency plans soho")["data"][0]["name"], "lockdown");

    assert!(refusal(node, "device add soho/front --profile shelly-strik").contains("did you mean `shelly-strike`?"));
    assert_eq!(run(node, "device add soho/front --profile shelly-strike")["id"], "soho/front");
    let engineer =
        "{ kind: role, name: here, allows: [ view, devices ], sites: [ soho ] }\n---\n{ kind: person, id: eve, roles: [ here ] }";
    assert_eq!(node.api.apply(engineer).await.status, 200);
    let eve = node.api.log_in("eve").await;
    assert_eq!(eve.apply("{ kind: device, id: soho/back, profile: tasmota-strike }").await.status, 200, "no permission for profiles");
    assert_eq!(eve.post("/library/spalla%2Fexcursion/deploy", &json!({})).await.status, 403);
    assert!(page(&eve, "/devices/new", "en", None).await.contains("value=\"zigbee2mqtt-lock\""));

    let version = run(node, "library show spalla/open-door")["version"].take();
    run(node, &format!("flow remove spalla/open-door:{}", version.as_str().expect("a version")));
    let version = run(node, "library show spalla/alarm")["version"].take();
    run(node, &format!("flow disable spalla/alarm:{}", version.as_str().expect("a version")));
    mesh.nodes[0].stop().await;
    mesh.nodes[0].start();
    mesh.wait_ready().await;
    let node = &mesh.nodes[0];
    assert_eq!(node.api.apply(GATE).await.status, 200);
    assert!(!flow_names(&node.api).await.contains(&"open-door".into()));
    assert_eq!(run(node, "flow settings spalla/alarm --site soho")["is_disabled"], true);
}

#[tokio::test]
async fn a_lockdown_in_a_new_mesh_names_the_doors_that_it_has_not_locked() {
    let mesh = Mesh::start(PROGRAM, &["soho"]).await;
    let api = &mesh.nodes[0].api;
    let office = "{ kind: device, id: soho/front, profile: shelly-strike }\n---\n{ kind: person, id: gwen, roles: [ guard ] }";
    assert_eq!(api.apply(office).await.status, 200);
    wait_default_flows(api).await;
    let gwen = api.log_in("gwen").await;
    let started = gwen.post("/instances", &json!({ "form": "lockdown", "input": { "site": "soho", "reason": "A drill" } })).await;
    assert_eq!(started.status, 200, "{}", started.text);
    until("the console names the door", async || {
        page(&gwen, "/doors", "en", None).await.contains("Not confirmed: <strong>soho&#x2f;front").then_some(())
    })
    .await;
    assert!(page(&gwen, "/doors/soho/front", "en", None).await.contains("Cards and passes may still open it"));
    until("a guard has the door", async || gwen.get("/work-items").await.text.contains("Lock them by hand: soho/front").then_some(()))
        .await;
    assert!(page(&gwen, "/my-work", "de", None).await.contains("Verriegeln Sie sie von Hand: soho&#x2f;front"));

    let tagged =
        "document: { dsl: '1.0.3', namespace: it, name: ask, version: '1.0.0', tags: { form: lockdown }, metadata: { spalla/scope: site } }
do: [ { pause: { wait: PT1H } } ]";
    let findings = api.apply(tagged).await.data()["findings"].to_string();
    assert!(findings.contains("locks the whole building down"), "{findings}");

    let of_mesh = "document: { dsl: '1.0.3', namespace: it, name: lock, version: '1.0.0', tags: { form: lockdown } }
do: [ { pause: { wait: PT1H } } ]";
    assert_eq!(api.apply(of_mesh).await.status, 200);
    assert!(findings.contains("starts this flow with that button"), "{findings}");

    // Neither flow takes the buttons, and neither lends them to somebody who may only start flows.
    assert_eq!(api.apply("{ kind: person, id: rita, roles: [ reception ] }").await.status, 200);
    let rita = api.log_in("rita").await;
    let input = json!({ "site": "soho", "reason": "A threat" });
    for request in [json!({ "form": "lockdown", "input": input }), json!({ "flow": "it/ask", "input": input })] {
        assert_eq!(rita.post("/instances", &request).await.status, 403, "{request}");
    }
    for (form, lockdowns) in [("end-lockdown", 0), ("lockdown", 2), ("end-lockdown", 0)] {
        let answer = gwen.post("/instances", &json!({ "form": form, "input": input })).await;
        assert_eq!(answer.data()["lockdown"]["state"], "reached", "{}", answer.text);
        assert_eq!(gwen.get("/whoami").await.data()["lockdowns"].as_array().map_or(0, Vec::len), lockdowns, "after {form}");
    }
    assert!(api.get("/instances?group=mesh").await.text.contains("it/lock:1.0.0"), "the flow of the mesh runs in addition");
    let unknown_area = json!({ "form": "lockdown", "input": { "site": "soho", "reason": "A leak", "area": "attic" } });
    assert_eq!(gwen.post("/instances", &unknown_area).await.data()["lockdown"]["state"], "failed");
}

#[tokio::test]
async fn each_building_runs_a_flow_with_its_own_settings() {
    let mesh = Mesh::start(PROGRAM, &["leeds", "pune"]).await;
    let doors =
        ["leeds", "pune"].map(|site| format!("{{ kind: device, id: {site}/gate, title: Gate, profile: turnstile }}\n---\n")).concat();
    let author =
        "{ kind: role, name: here, allows: [ view, flows ], sites: [ pune ] }\n---\n{ kind: person, id: ada, roles: [ here ] }\n---";
    let node = &mesh.nodes[1];
    assert_eq!(node.api.apply(&format!("{doors}{author}{GATE}")).await.status, 200);
    assert!(refusal(node, "flow settings it/gate --site leeds --set door=pune/gate").contains("belongs to `pune`, not to `leeds`"));
    assert!(refusal(node, "flow settings it/gate --set limt=3").contains("did you mean `limit`?"));
    run(node, "flow settings it/gate --set limit=7");
    assert_eq!(run(node, "flow settings it/gate --site leeds --set door=leeds/gate")["is_on"], true);

    let everywhere = run(node, "flow settings it/gate").to_string().to_lowercase();
    assert!(everywhere.contains("gate (leeds)") && everywhere.contains("gate (pune)"), "{everywhere}");

    let ada = node.api.log_in("ada").await;
    let form = "/flows/settings/it/gate?site=pune";
    let empty = page(&ada, form, "en", None).await;
    assert!(empty.contains("pune&#x2f;gate") && !empty.contains("leeds&#x2f;gate"), "{empty}");
    let refused = page(&ada, form, "de", Some("enabled=on&shown.door=&value.door=&shown.limit=7&value.limit=0")).await;
    assert!(refused.matches("aria-invalid").count() == 2 && refused.contains("Geben Sie einen Wert an"), "{refused}");
    let saved = page(&ada, form, "en", Some("enabled=on&shown.door=&value.door=pune%2Fgate&shown.limit=7&value.limit=9")).await;
    assert!(saved.contains("The settings are saved."), "{saved}");
    for site in [json!("leeds"), Value::Null] {
        assert_eq!(ada.post("/flows/it/gate/settings", &json!({ "site": site, "enabled": false })).await.status, 403);
    }
    assert_eq!(ada.get("/resources/settings/it%2Fgate@leeds").await.status, 403);

    for (node, expected) in mesh.nodes.iter().zip([json!(["leeds", "leeds/gate", 7]), json!(["pune", "pune/gate", 9])]) {
        let address = format!("/instances/{}", node.api.start_flow("it/gate", &json!({})).await);
        let output = async || Some(node.api.get(&address).await.data()["output"].clone()).filter(|output| !output.is_null());
        assert_eq!(until("the flow has ended", output).await, expected);
    }
    assert!(refusal(node, "delete device pune/gate").contains("`door` of the settings it/gate@pune names it"));
    let exported = node.api.get("/resources/settings/it%2Fgate@pune").await.data().clone();
    assert_eq!(exported, json!({ "kind": "settings", "flow": "it/gate", "site": "pune", "values": { "door": "pune/gate", "limit": 9 } }));
    until("the audit trail has the values", async || node.api.get("/audit").await.text.contains(r#""limit":9"#).then_some(())).await;
}

#[tokio::test]
async fn a_ready_flow_is_switched_on_for_one_building_and_a_newer_version_keeps_its_settings() {
    let mesh = Mesh::start(PROGRAM, &["soho"]).await;
    let node = &mesh.nodes[0];
    let old = "document: { dsl: '1.0.3', namespace: spalla, name: excursion, version: '0.9.0' }\ndo: [ { old: { wait: PT1S } } ]";
    let others = "{ kind: site, name: annex }\n---\n{ kind: person, id: olga, roles: [ operator ] }";
    assert_eq!(node.api.apply(&format!("{others}\n---\n{old}")).await.status, 200);
    let olga = node.api.log_in("olga").await;
    page(&olga, "/flows/settings/spalla/lost-badge?site=annex", "en", Some("enabled=on")).await;
    assert_eq!(run(node, "library show spalla/lost-badge")["sites"], json!(["annex"]));
    let (second, offer) = ("/flows/settings/spalla/lost-badge?site=soho", "Save, and switch it on at");
    assert!(page(&olga, second, "en", None).await.contains(offer), "as for the first building");
    let saved = page(&olga, second, "en", Some("")).await;
    assert!(saved.contains("This flow is off at") && saved.contains(offer), "{saved}");

    assert!(run(node, "library deploy spalla/parking")["findings"].to_string().contains("does not start until `entry_camera`"));
    run(node, "flow settings spalla/excursion --site annex --off");
    assert!(String::from_utf8_lossy(&node.cli(&["library", "list"]).stdout).contains("spalla/excursion has a newer version"));
    assert!(String::from_utf8_lossy(&node.cli(&["library", "diff", "spalla/excursion"]).stdout).contains(r#"-   version: "0.9.0""#));
    assert!(page(&olga, "/flows", "en", None).await.contains("has a newer version"));
    assert!(page(&olga, "/flows/library/spalla%2Fexcursion", "en", None).await.contains("class=\"removed\""));
    assert!(node.api.get("/problems").await.text.contains("/flows/library/spalla%2Fexcursion"));
    assert_eq!(run(node, "library keep spalla/excursion")["deployed"], "0.9.0");
    assert!(!node.api.get("/problems").await.text.contains("newer-flow"));
    assert!(page(&olga, "/flows/library", "en", None).await.contains("Version 0.9.0 is kept"));
    page(&olga, "/flows/library/spalla%2Fexcursion", "en", Some("")).await;
    let updated = run(node, "library show spalla/excursion");
    assert_eq!((&updated["deployed"], &updated["sites"]), (&updated["version"], &json!(["soho"])));
    let outranked = node.api.apply(&old.replace("0.9.0", "0.9.1")).await;
    assert!(outranked.text.contains("spalla/excursion:0.9.1 is not used"), "{}", outranked.text);

    for flow in run(node, "library list --kind flow")["data"].as_array().expect("flows") {
        for (building, language) in [("", "en"), ("?site=soho", "de")] {
            page(&olga, &format!("/flows/settings/{}{building}", flow["name"].as_str().expect("a name")), language, None).await;
        }
    }
}
