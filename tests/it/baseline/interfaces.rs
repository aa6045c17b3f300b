//! What the latest release offered still exists: routes, commands, settings, topics, and the format of resources. Additions are allowed.
//!
//! `shared/tests/features` does the same for functions, their arguments, builtins and the keys of resources.

use super::latest_release;
use crate::PROGRAM;
use serde_json::{Value, json};
use spalla_node::config::Config;
use spalla_shared::id::{DeviceId, NodeId, SiteId};
use spalla_shared::topic::{CloudTopic, DeviceTopic};
use spalla_tests::Mesh;
use spalla_tests::baseline::interfaces::{Facts, breaks, channels, commands, operations};
use spalla_tests::baseline::recording::find_missing;
use spalla_tests::control_plane::ControlPlane;
use spalla_tests::mesh::json_output;

/// Fields that were removed on purpose since the latest release. The changelog has the upgrade step for each.
const REMOVED: [&str; 8] = [
    // The replaced flows have left the library.
    "GET /api/v1/library: response 200 application/json .data [] .successor",
    "GET /api/v1/library/{name}: response 200 application/json .data .successor",
    "POST /api/v1/library/{name}/keep: response 200 application/json .data .successor",
    // The signature of rollouts for gateways of 0.1.0.
    "POST /api/v1/rollouts: request application/json .signature",
    "spalla/v1/{organisation}/{mesh}/cmd: payload .signature",
    // The names of the first release.
    "spalla/v1/{organisation}/{mesh}/birth: payload .first_seq",
    "spalla/v1/{organisation}/{mesh}/sum/{site}: payload .flows_running",
    "spalla/v1/{organisation}/{mesh}/sum/{site}: payload .flows_stuck",
];

/// The content of this file in the latest release.
fn released(name: &str) -> String {
    std::fs::read_to_string(latest_release().join("interfaces").join(name)).expect(name)
}

fn parse(text: &str) -> Value {
    serde_json::from_str(text).expect("JSON")
}

/// `new` may lack only the facts about [`REMOVED`] fields, and must lack those.
fn assert_compatible(old: &Facts, new: &Facts) {
    assert!(!old.is_empty(), "the release has no facts");
    let mut old = old.clone();
    for field in REMOVED {
        assert!(!new.contains(field), "`{field}` still exists; remove it from REMOVED");
        old.retain(|fact| fact != field && !fact.starts_with(&format!("{field} ")));
    }
    let breaks = breaks(&old, new);
    assert!(breaks.is_empty(), "this breaks users of a release:\n{}", breaks.join("\n"));
}

#[tokio::test]
async fn the_api_keeps_its_routes_parameters_and_fields_and_accepts_the_released_resources() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let current = operations(&mesh.nodes[0].api.get("/openapi.json").await.body);
    assert_compatible(&operations(&parse(&released("openapi.json"))), &current);

    let mut files = Vec::new();
    crate::tidy::collect(&latest_release().join("config"), &["yaml"], &mut files);
    files.retain(|file| file.parent().is_some_and(|folder| !folder.ends_with("scenarios")));
    files.sort();
    let files: Vec<String> = files.iter().map(|file| format!("--file={}", file.display())).collect();
    let arguments: Vec<&str> = ["apply", "--dry-run", "--json"].into_iter().chain(files.iter().map(String::as_str)).collect();
    mesh.nodes[0].api.wait_for_default_flows().await;
    json_output(&mesh.nodes[0].cli(&arguments));
}

#[tokio::test]
async fn the_control_plane_keeps_its_routes() {
    let folder = tempfile::tempdir().expect("a folder");
    let control_plane = ControlPlane::start(PROGRAM, folder.path()).await;
    let api = &control_plane.api;
    let old: Facts = released("control-plane.txt").lines().map(str::to_owned).collect();
    let mut new = Facts::new();
    for route in &old {
        let (method, path) = route.split_once(' ').expect("a method and a path");
        // Without a login, a route that exists refuses the request or its empty body.
        let response = api.send(api.anonymous(method, &path.replace(['{', '}'], ""))).await.expect("a response");
        new.extend((![404, 405].contains(&response.status)).then(|| route.clone()));
    }
    assert_compatible(&old, &new);
}

#[test]
fn the_control_plane_keeps_its_parameters_and_fields() {
    let current = operations(&spalla_cloud::openapi().expect("a document"));
    assert_compatible(&operations(&parse(&released("control-plane.openapi.json"))), &current);
}

#[test]
fn the_command_line_keeps_its_commands_and_flags() {
    assert_compatible(&released("commands.txt").lines().map(str::to_owned).collect(), &commands());
}

#[test]
fn all_settings_are_still_read() {
    let text = released("settings.toml");
    let config: Config = toml::from_str(&text).unwrap_or_else(|error| panic!("{error}"));
    let written: toml::Table = text.parse().expect("TOML");
    assert_eq!(find_missing(&json!(written), &json!(config)), None);
}

#[test]
fn messages_to_and_from_the_cloud_keep_their_topics_and_fields() {
    let current = channels(&parse(include_str!("../../../gateway/docs/cloud.asyncapi.json")));
    assert_compatible(&channels(&parse(&released("cloud.asyncapi.json"))), &current);
}

#[test]
fn the_topics_of_the_first_release_keep_their_meaning() {
    let (device, site) = (|| DeviceId::new("hq/door-1"), || SiteId::new("hq"));
    for (text, topic) in [
        ("spalla/v1/hq/door-1/state/locked", DeviceTopic::State(device(), "locked".into())),
        ("spalla/v1/hq/door-1/event/passed", DeviceTopic::Event(device(), "passed".into())),
        ("spalla/v1/hq/door-1/ack", DeviceTopic::Ack(device())),
        ("spalla/v1/hq/door-1/online", DeviceTopic::Online(device())),
        ("spalla/v1/hq/door-1/command", DeviceTopic::Command(device())),
    ] {
        assert_eq!((topic.to_string().as_str(), DeviceTopic::parse(text)), (text, Some(topic)));
    }
    for (text, topic) in [
        ("spalla/v1/acme/campus/birth", CloudTopic::Birth),
        ("spalla/v1/acme/campus/node/3/state", CloudTopic::NodeState(NodeId(3))),
        ("spalla/v1/acme/campus/ev", CloudTopic::Events),
        ("spalla/v1/acme/campus/sum/hq", CloudTopic::Summary(site())),
        ("spalla/v1/acme/campus/agg/hq", CloudTopic::Sensors(site())),
        ("spalla/v1/acme/campus/ack", CloudTopic::Ack),
        ("spalla/v1/acme/campus/cmd", CloudTopic::Command),
        ("spalla/v1/acme/campus/cmd/7/res", CloudTopic::CommandResult("7".into())),
    ] {
        assert_eq!((topic.text("acme", "campus").as_str(), CloudTopic::parse(text, "acme", "campus")), (text, Some(topic)));
    }
}

#[test]
fn only_removals_and_new_requirements_are_breaks() {
    let api = |parameters: Value, body: Value| {
        let request = json!({ "content": { "application/json": { "schema": { "$ref": "#/components/schemas/Body" } } } });
        let paths = json!({ "/a": { "post": { "parameters": parameters, "requestBody": request } } });
        operations(&json!({ "paths": paths, "components": { "schemas": { "Body": body } } }))
    };
    let parameter = |name: &str, required: bool| json!({ "name": name, "in": "query", "required": required, "schema": {} });
    let old = api(json!([parameter("site", true)]), json!({ "properties": { "name": { "type": "string" } } }));

    let car = json!({ "required": ["plate"], "properties": { "plate": {} } });
    let body = json!({ "properties": { "name": { "type": ["string", "null"] }, "car": car } });
    assert_eq!(breaks(&old, &api(json!([parameter("site", false), parameter("limit", false)]), body)), [""; 0]);

    let broken = api(json!([parameter("place", true)]), json!({ "required": ["name"], "properties": { "name": { "type": "integer" } } }));
    let expected = [
        "removed: POST /a: query parameter site",
        "removed: POST /a: request application/json .name can be string",
        "new: POST /a: query parameter place is required",
        "new: POST /a: request application/json .name is required",
    ];
    assert_eq!(breaks(&old, &broken), expected);
}
