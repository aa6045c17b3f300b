//! What a release offered still exists: routes, commands, settings, topics, and the format of resources. Additions are allowed.
//!
//! `shared/tests/features` does the same for functions, their arguments, builtins and the keys of resources.

use super::releases;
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
use std::process::Command;

/// The content of this file in each release.
fn released(name: &str) -> Vec<String> {
    releases().iter().map(|baseline| std::fs::read_to_string(baseline.join("interfaces").join(name)).expect(name)).collect()
}

fn parse(text: &str) -> Value {
    serde_json::from_str(text).expect("JSON")
}

fn assert_compatible(old: &Facts, new: &Facts) {
    assert!(!old.is_empty(), "the release has no facts");
    let breaks = breaks(old, new);
    assert!(breaks.is_empty(), "this breaks users of a release:\n{}", breaks.join("\n"));
}

#[tokio::test]
async fn the_api_keeps_its_routes_parameters_and_fields() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let current = operations(&mesh.nodes[0].api.get("/openapi.json").await.body);
    released("openapi.json").iter().for_each(|document| assert_compatible(&operations(&parse(document)), &current));
}

#[tokio::test]
async fn the_control_plane_keeps_its_routes() {
    let folder = tempfile::tempdir().expect("a folder");
    let control_plane = ControlPlane::start(PROGRAM, folder.path()).await;
    let api = &control_plane.api;
    for routes in released("control-plane.txt") {
        let (old, mut new) = (routes.lines().map(str::to_owned).collect::<Facts>(), Facts::new());
        for route in &old {
            let (method, path) = route.split_once(' ').expect("a method and a path");
            // Without a login, a route that exists refuses the request or its empty body.
            let response = api.send(api.anonymous(method, &path.replace(['{', '}'], ""))).await.expect("a response");
            new.extend((![404, 405].contains(&response.status)).then(|| route.clone()));
        }
        assert_compatible(&old, &new);
    }
}

#[test]
fn the_control_plane_keeps_its_parameters_and_fields() {
    let current = operations(&spalla_cloud::openapi().expect("a document"));
    // The control plane of release 0.1.0 had no OpenAPI document.
    for baseline in &releases()[1..] {
        let document = std::fs::read_to_string(baseline.join("interfaces/control-plane.openapi.json")).expect("a document");
        assert_compatible(&operations(&parse(&document)), &current);
    }
}

#[test]
fn the_command_line_keeps_its_commands_and_flags() {
    released("commands.txt").iter().for_each(|lines| assert_compatible(&lines.lines().map(str::to_owned).collect(), &commands()));
}

#[test]
fn all_settings_are_still_read() {
    for text in released("settings.toml") {
        let config: Config = toml::from_str(&text).unwrap_or_else(|error| panic!("{error}"));
        let written: toml::Table = text.parse().expect("TOML");
        assert_eq!(find_missing(&json!(written), &json!(config)), None);
    }
}

#[test]
fn messages_to_and_from_the_cloud_keep_their_topics_and_fields() {
    let current = channels(&parse(include_str!("../../../gateway/docs/cloud.asyncapi.json")));
    released("cloud.asyncapi.json").iter().for_each(|document| assert_compatible(&channels(&parse(document)), &current));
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

/// Users have copied these flows and scenarios. After an upgrade, they run under the newest semantics.
#[test]
fn released_flows_still_pass_their_scenarios() {
    for baseline in releases() {
        let folders = ["config/scenarios", "config/library/scenarios"].map(|folder| baseline.join(folder));
        let output = Command::new(PROGRAM).args(["flow", "test"]).args(folders).output().expect("the program");
        let failures: Vec<&str> = str::from_utf8(&output.stdout).expect("UTF-8").lines().filter(|line| !line.starts_with("ok ")).collect();
        assert!(output.status.success(), "{}\n{}", failures.join("\n"), String::from_utf8_lossy(&output.stderr));
    }
}

#[tokio::test]
async fn released_resources_can_still_be_applied() {
    for baseline in releases() {
        let mesh = Mesh::start(PROGRAM, &["hq"]).await;
        let mut files = Vec::new();
        crate::tidy::collect(&baseline.join("config"), &["yaml"], &mut files);
        files.retain(|file| file.parent().is_some_and(|folder| !folder.ends_with("scenarios")));
        files.sort();
        let files: Vec<String> = files.iter().map(|file| format!("--file={}", file.display())).collect();
        let arguments: Vec<&str> = ["apply", "--dry-run", "--json"].into_iter().chain(files.iter().map(String::as_str)).collect();
        json_output(&mesh.nodes[0].cli(&arguments));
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
