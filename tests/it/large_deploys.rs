//! A configuration that is larger than a log entry and than a message of the uplink: applied and rolled out as a whole, or not at all.

use crate::PROGRAM;
use serde_json::Value;
use spalla_api::PageQuery;
use spalla_api::resources::apply::ListResources;
use spalla_api::resources::pending_changes::ListPendingChanges;
use spalla_cloud::endpoints::rollouts::ShowRollout;
use spalla_tests::control_plane::ControlPlane;
use spalla_tests::mesh::json_output;
use spalla_tests::{Api, Mesh, until};
use std::ops::Range;
use std::path::Path;

/// Writes people with the role `guard`, and returns the path.
fn write_people(folder: &Path, name: &str, numbers: Range<usize>) -> String {
    let person = |number| format!("---\nkind: person\nid: p{number}\nroles: [guard]\ncards: ['{}']\n", number + 1);
    std::fs::create_dir_all(folder).expect("creates");
    std::fs::write(folder.join(name), numbers.map(person).collect::<String>()).expect("writes");
    folder.join(name).display().to_string()
}

async fn people(api: &Api) -> usize {
    api.expect(|| ListResources {}).await.data.people.len()
}

fn changed(applied: &Value) -> usize {
    applied["changed"].as_array().expect("a list").len()
}

/// Log indexes of the first and the last audit record about the people.
async fn entries_that_declared(api: &Api, group: &str, last: usize) -> Option<[Value; 2]> {
    let index = async |id: String| {
        let found = api.try_get(&format!("/audit?group={group}&subject=person%20{id}")).await.filter(|found| found.status == 200)?;
        found.data().get(0).map(|record| record["index"].clone())
    };
    Some([index("p0".into()).await?, index(format!("p{last}")).await?])
}

#[tokio::test]
async fn a_follower_declares_thousands_of_resources_in_one_entry_or_none() {
    let mesh = Mesh::start(PROGRAM, &["hq", "plant", "lab"]).await;
    let follower = &mesh.nodes[(mesh.leader().await + 1) % 3];
    let folder = mesh.folder.path().join("config");
    write_people(&folder, "a.yaml", 0..1_200);
    write_people(&folder, "b.yaml", 1_200..2_400);
    let (path, device) = (folder.display().to_string(), folder.join("c.yaml"));

    // Only the gateway can find these mistakes.
    for (last, cause) in
        [("kind: device\nid: hq/a\nprofile: unheard-of", "no profile"), ("kind: person\nid: q\ncards: ['7']", "the card `7`")]
    {
        std::fs::write(&device, format!("# The last file\n\n{last}\n")).expect("writes");
        let refused = follower.cli_async(&["apply", "-f", &path]).await;
        let error = String::from_utf8_lossy(&refused.stderr);
        assert!(!refused.status.success() && error.contains("c.yaml:3:1") && error.contains(cause), "{error}");
        assert_eq!(people(&follower.api).await, 0);
    }

    // A site gets a change of people alone in several entries.
    std::fs::write(&device, format!("kind: device\nid: {}/a\nprofile: temperature-sensor\n", follower.site)).expect("writes");
    let planned = json_output(&follower.cli_async(&["apply", "-f", &path, "--dry-run", "--json"]).await);
    assert_eq!((changed(&planned), people(&follower.api).await), (2_402, 0), "with the profile from the library");
    let applied = json_output(&follower.cli_async(&["apply", "-f", &path, "--json"]).await);
    assert_eq!((&applied["changed"], people(&follower.api).await), (&planned["changed"], 2_400));
    for group in ["mesh".to_owned(), format!("site:{}", follower.site)] {
        let [first, last] = until("the group has the people", async || entries_that_declared(&follower.api, &group, 2_399).await).await;
        assert!(first.is_u64() && first == last, "{group}: declared at {first} and {last}");
    }
    mesh.wait_converged().await;
    assert_eq!(changed(&json_output(&follower.cli_async(&["apply", "-f", &path, "--json"]).await)), 0);
}

#[tokio::test]
async fn a_large_change_is_shown_and_approved_as_a_whole() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let node = &mesh.nodes[0];
    // Their deploy would make the gateway check the large change again, within the time of one request.
    node.api.wait_for_default_flows().await;
    node.api.declare("{ kind: person, id: anna, roles: [operator] }\n---\n{ kind: person, id: ben, roles: [operator] }").await;
    let rule = "applies_to: { actions: [change] }, require: { approval: { by: ['role:operator'] } }";
    node.api.declare(&format!("{{ kind: policy, name: four-eyes, mode: enforce, {rule} }}")).await;
    let (anna, ben) = (node.api.log_in("anna").await, node.api.log_in("ben").await);
    let file = write_people(mesh.folder.path(), "people.yaml", 0..1_100);
    let proposed = anna.declare(&std::fs::read_to_string(file).expect("reads")).await;
    assert_eq!((proposed.changed.len(), people(&node.api).await), (0, 2));

    let change = ben.expect(|| ListPendingChanges { query: PageQuery::default() }).await.data.remove(0);
    assert_eq!((change.resources.len(), change.resources_omitted), (1_000, Some(100)));
    let shown = json_output(&node.cli_async(&["change", "show", &change.id, "--json"]).await);
    assert_eq!(shown["resources"][1_099]["name"], "p1099");
    assert_eq!(ben.get("/work-items").await.data()[0]["data"]["more"], 1_095, "its title names five");
    let vote = ben.post(&format!("/work-items/{}/complete", change.work_items[0]), &serde_json::json!({ "choice": "approve" })).await;
    assert_eq!((vote.status, people(&node.api).await), (200, 1_102), "{}", vote.text);
}

#[tokio::test]
async fn a_signed_rollout_that_is_larger_than_a_message_reaches_the_mesh_and_is_compared() {
    let mut mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let folder = mesh.folder.path().to_owned();
    let control_plane = ControlPlane::start(PROGRAM, &folder.join("cloud")).await;
    let cloud = &control_plane.api;
    let code = cloud.post("/codes", &serde_json::json!({})).await.data()["code"].as_str().expect("a code").to_owned();
    let (key, token) = (folder.join("publisher.key").display().to_string(), folder.join("cloud-token").display().to_string());
    std::fs::write(&token, &cloud.token).expect("writes");
    let node = &mut mesh.nodes[0];
    json_output(&node.cli(&["cloud", "claim", &code, "--json"]));
    json_output(&node.cli(&["token", "create", "cloud", "--allow", "view", "--allow", "people", "--json"]));
    let created = json_output(&node.cli(&["cloud", "key", &key, "--json"]));
    // The section `[cloud]` is the last one.
    let config = std::fs::read_to_string(&node.config).expect("a configuration");
    std::fs::write(&node.config, format!("{config}publisher_keys = [{}]\n", created["public_key"])).expect("writes");
    node.stop().await;
    node.start();
    let through_cloud = Api::new(format!("{}/meshes/example/campus", cloud.base), cloud.token.clone());
    until("the mesh answers", async || (through_cloud.try_get("/devices").await?.status == 200).then_some(())).await;

    // Random comments, so that the documents take several parts also when they are compressed.
    let person =
        |number| format!("---\nkind: person\nid: p{number}\n# {}\n", (0..600).map(|_| fastrand::alphanumeric()).collect::<String>());
    let documents: String = (0..1_200).map(person).collect();
    assert!(documents.len() > 700 * 1024);
    let file = folder.join("people.yaml").display().to_string();
    std::fs::write(&file, &documents).expect("writes");
    let node = &mesh.nodes[0];
    let roll_out = async |options: &[&str]| {
        let arguments = ["cloud", "rollout", "-f", &file, "--organisation", "example", "--reason", "a test", "--soak", "0", "--json"];
        let output = node.cli_async(&[&arguments[..], &["--api", &cloud.base, "--token-file", &token], options].concat()).await;
        serde_json::from_slice::<Value>(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"))
    };
    let unsigned = roll_out(&[]).await;
    assert!(unsigned["detail"].as_str().is_some_and(|detail| detail.contains("only signed changes")), "{unsigned}");
    let signed = roll_out(&["--key", &key]).await;
    assert_eq!((signed["state"].as_str(), people(&node.api).await), (Some("done"), 1_200), "{signed}");

    let show = async || cloud.expect(|| ShowRollout { id: signed["id"].as_i64().expect("an id") }).await.data;
    let details = show().await;
    assert!(details.documents == Some(documents));
    assert!(details.targets[0].detail.starts_with("changed 1200 resources: person p0, "), "{}", details.targets[0].detail);
    node.api.declare("{ kind: person, id: p1199, name: Renamed }").await;
    until("the difference is found", async || (show().await.targets[0].differs == "person p1199").then_some(())).await;
}
