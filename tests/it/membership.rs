//! Changes of the members while the mesh is running: joining, removing and replacing gateways, and transferring leadership. No
//! acknowledged write is lost, and a removed gateway can never return under its old node id.

use crate::{NOTE_FLOW, PROGRAM, SITES};
use serde_json::{Value, json};
use spalla_broker::client::Version;
use spalla_tests::mesh::json_output;
use spalla_tests::{Device, Mesh, Node, until};

#[tokio::test]
async fn a_new_gateway_votes_after_it_has_caught_up() {
    let mut mesh = Mesh::start(PROGRAM, &SITES[..2]).await;
    assert_eq!(mesh.nodes[0].api.apply(NOTE_FLOW).await.status, 200);
    for n in 0..20 {
        write_note(&mesh.nodes[0], &format!("before-{n}")).await;
    }
    // With a witness at a third site, a mesh of two buildings tolerates the loss of one.
    let witness = mesh.add_gateway(1, "elsewhere", &["--site", "elsewhere"]).await;
    assert_eq!(mesh.nodes[witness].id, 3, "the next id");
    mesh.nodes[witness].start();
    mesh.nodes[witness].wait_ready().await;
    wait_voters(&mesh.nodes[0], &[1, 2, 3]).await;
    mesh.wait_converged().await;

    // One building fails, and the other continues with the witness.
    let leader = mesh.leader().await;
    let lost = if leader == witness { 0 } else { leader };
    mesh.nodes[lost].kill();
    let remaining = 1 - lost;
    write_note(&mesh.nodes[remaining], "one building has failed").await;
    mesh.nodes[lost].start();
    mesh.wait_ready().await;

    // A second gateway of a site becomes a learner. After a restart of all gateways with their existing configuration, they find each
    // other.
    let second = mesh.add_gateway(0, "hq", &[]).await;
    mesh.nodes[second].start();
    mesh.nodes[second].wait_ready().await;
    mesh.wait_converged().await;
    mesh.kill_all();
    mesh.start_all();
    mesh.wait_ready().await;
    write_note(&mesh.nodes[second], "after all went down").await;
    mesh.wait_converged().await;
    wait_voters(&mesh.nodes[second], &[1, 2, 3]).await;
    until("all four gateways respond", async || {
        let status = mesh_status(&mesh.nodes[witness]).await;
        let members = status["members"].as_array()?;
        (members.len() == 4 && members.iter().all(|member| !member["node_status"].is_null())).then_some(())
    })
    .await;
    for word in ["plant", "elsewhere", "leader", "last contact", "semantics", "GB"] {
        until(&format!("the output of `mesh status` contains `{word}`"), async || {
            let output = mesh.nodes[second].cli(&["mesh", "status"]);
            String::from_utf8_lossy(&output.stdout).contains(word).then_some(())
        })
        .await;
    }
}

#[tokio::test]
async fn an_invitation_is_valid_once_and_only_with_the_ca_of_the_mesh() {
    let mut mesh = Mesh::start(PROGRAM, &SITES[..1]).await;
    let node = &mesh.nodes[0];
    let token = json_output(&node.cli(&["mesh", "invite", "--site", "plant", "--json"]))["token"].as_str().expect("a token").to_owned();
    let mesh_ca = std::fs::read_to_string(mesh.ca_folder().join("ca.pem")).expect("a CA certificate");
    let join = async |site: &str, token: &str, ca: &str, port: u16| {
        let body = json!({ "site": site, "address": format!("127.0.0.1:{port}"), "ca": ca });
        let response =
            node.api.send(node.api.anonymous("POST", "/api/v1/mesh/join").bearer_auth(token).json(&body)).await.expect("a response");
        (response.status, response.code().to_owned())
    };
    assert_eq!(join("plant", &"0".repeat(64), &mesh_ca, 1).await, (403, "forbidden".into()));
    assert_eq!(join("depot", &token, &mesh_ca, 1).await, (403, "forbidden".into()), "another site");
    assert_eq!(join("plant", &token, "-----BEGIN", 1).await, (409, "conflict".into()));
    assert_eq!(join("plant", &token, &mesh_ca, 1).await.0, 200);
    assert_eq!(join("plant", &token, &mesh_ca, 2).await, (403, "forbidden".into()), "twice");
    // The audit trail contains the invitation and the join, but not the token.
    let trail = node.api.get("/audit?limit=20").await.text;
    assert!(trail.contains("mesh.invited") && trail.contains("mesh.joined") && !trail.contains(&token), "{trail}");
    // A gateway that joined but never started does not block writes and can be removed.
    apply_note_flow(&mesh).await;
    assert_eq!(node.api.request("DELETE", "/api/v1/mesh/members/2").send().await.expect("a response").status(), 200);
    mesh.nodes[0].stop().await;
}

#[tokio::test]
async fn a_replaced_gateway_cannot_return() {
    let mut mesh = Mesh::start(PROGRAM, &SITES).await;
    apply_note_flow(&mesh).await;
    let profile = spalla_tests::mesh::profile("qr-reader");
    assert_eq!(mesh.nodes[0].api.apply(&profile).await.status, 200);
    let login = mesh.add_device(2, "reader-9", "qr-reader").await;
    let reader = Device::connect(&login, Version::V5).await;
    mesh.nodes[0].wait_device_connected("depot/reader-9").await;
    mesh.nodes[2].kill();
    drop(reader);
    write_note(&mesh.nodes[0], "while it is dead").await;

    let removed = json_output(&mesh.nodes[1].cli(&["mesh", "remove", "3", "--json"]));
    assert_eq!(removed["node"], 3, "{removed}");
    assert!(removed["warning"].as_str().is_some_and(|warning| warning.contains("witness")), "{removed}");
    wait_removed(&mesh.nodes[0], 3).await;
    wait_voters(&mesh.nodes[0], &[1]).await;
    // The removed gateway cannot report its devices as offline, so the mesh does it.
    mesh.nodes[0].wait_device_offline("depot/reader-9").await;
    let status = mesh.nodes[0].api.get("/status").await;
    let nodes: Vec<&Value> = status.data()["nodes"].as_array().expect("nodes").iter().map(|node| &node["node"]).collect();
    assert!(!nodes.contains(&&json!(3)), "the removed gateway is still listed: {nodes:?}");

    let replacement = mesh.add_gateway(1, "depot", &[]).await;
    assert_eq!(mesh.nodes[replacement].id, 4);
    mesh.nodes[replacement].start();
    mesh.nodes[replacement].wait_ready().await;
    wait_voters(&mesh.nodes[0], &[1, 2, 4]).await;

    // The removed gateway restarts with its old data, learns that it was removed, and stops.
    mesh.nodes[2].start();
    assert!(!mesh.nodes[2].wait_exit().await.success());
    assert!(mesh.nodes[2].log().contains("was removed from this mesh"), "{}", mesh.nodes[2].log());
    let dead = mesh.nodes.remove(2);
    drop(dead);
    write_note(&mesh.nodes[2], "after the restart of the removed gateway").await;
    mesh.wait_converged().await;
}

#[tokio::test]
async fn the_leader_can_be_removed_but_not_a_gateway_that_the_quorum_needs() {
    let mut mesh = Mesh::start(PROGRAM, &SITES).await;
    apply_note_flow(&mesh).await;
    let leader = mesh.leader().await;
    let id = mesh.nodes[leader].id;
    // The command runs at the leader itself.
    let removed = json_output(&mesh.nodes[leader].cli(&["mesh", "remove", &id.to_string(), "--json"]));
    assert_eq!(removed["node"], id, "{removed}");
    let status = mesh.nodes[leader].wait_exit().await;
    assert!(
        !status.success() && mesh.nodes[leader].log().contains("was removed"),
        "the removed gateway must stop by itself: {}",
        mesh.nodes[leader].log()
    );
    mesh.nodes.remove(leader);
    wait_removed(&mesh.nodes[0], id).await;
    write_note(&mesh.nodes[0], "without the old leader").await;
    mesh.wait_converged().await;

    // Two gateways remain and a third joins. While one of the two is unresponsive, the third cannot be removed.
    let third = mesh.add_gateway(0, "fourth", &[]).await;
    mesh.nodes[third].start();
    mesh.nodes[third].wait_ready().await;
    wait_three_voters(&mesh.nodes[0]).await;
    // Until the change to three voters is complete, it also needs the former only voter. Pausing that too early would block the change.
    for about in ["the change is under way", "the change is done"] {
        write_note(&mesh.nodes[0], about).await;
    }
    mesh.wait_converged().await;
    let leader = mesh.leader().await;
    let paused = usize::from(leader == 0);
    let (other, paused_id) = (1 - paused, mesh.nodes[paused].id);
    mesh.nodes[paused].pause();
    until("the leader reports the paused gateway as unresponsive", async || {
        let status = mesh_status(&mesh.nodes[leader]).await;
        let paused = status["members"].as_array()?.iter().find(|member| member["node"] == paused_id)?.clone();
        // A new leader may never have received anything from the paused gateway.
        let is_unresponsive = |words: &str| words.contains("unreachable for") || words.contains("no contact yet");
        paused["summary"].as_str().is_some_and(is_unresponsive).then_some(())
    })
    .await;
    let refused = mesh.nodes[leader].cli(&["mesh", "remove", &mesh.nodes[third].id.to_string()]);
    let error = String::from_utf8_lossy(&refused.stderr).into_owned();
    assert!(!refused.status.success() && error.contains("only 1 of 2 remaining voters") && error.contains("--force"), "{error}");
    mesh.nodes[paused].resume();
    // The gateway that was unresponsive can be removed.
    json_output(&mesh.nodes[other].cli(&["mesh", "remove", &paused_id.to_string(), "--json"]));
    mesh.nodes[paused].wait_exit().await;
    let again = mesh.nodes[other].cli(&["mesh", "remove", "77"]);
    assert!(String::from_utf8_lossy(&again.stderr).contains("is not a member of this mesh"), "{again:?}");
}

#[tokio::test]
async fn one_of_two_voters_has_no_vote_by_the_time_it_is_removed() {
    let mut mesh = Mesh::start(PROGRAM, &SITES[..1]).await;
    let second = mesh.add_gateway(0, "plant", &["--voter"]).await;
    mesh.nodes[second].start();
    mesh.wait_ready().await;
    wait_voters(&mesh.nodes[0], &[1, 2]).await;
    apply_note_flow(&mesh).await;
    let leader = mesh.leader().await;
    let (node, other) = (&mesh.nodes[leader], &mesh.nodes[1 - leader]);
    let remove = until("the removal is accepted", async || {
        node.cli_async(&["mesh", "remove", &other.id.to_string(), "--json"]).await.status.success().then_some(())
    });
    // A removed gateway may stop at any moment.
    let stop = async {
        until("the removal is committed", async || node.api.get("/audit?limit=50").await.text.contains("mesh.removed").then_some(())).await;
        other.pause();
    };
    tokio::join!(remove, stop);
    mesh.nodes[1 - leader].kill();
    wait_voters(&mesh.nodes[leader], &[mesh.nodes[leader].id]).await;
    write_note(&mesh.nodes[leader], "alone").await;
}

#[tokio::test]
async fn the_third_voter_of_a_site_cannot_be_removed_while_a_gateway_of_that_site_is_down() {
    let mut mesh = Mesh::start(PROGRAM, &SITES).await;
    let second = mesh.add_gateway(0, "hq", &[]).await;
    mesh.nodes[second].start();
    mesh.nodes[second].wait_ready().await;
    let third = until("hq has three voters", async || {
        let status = mesh_status(&mesh.nodes[0]).await;
        let group = status["groups"].as_array()?.iter().find(|group| group["group"] == "site:hq" && group["changing"] == false)?;
        let voters = group["voters"].as_array().filter(|voters| voters.len() == 3)?;
        voters.iter().filter_map(Value::as_u64).find(|voter| [2, 3].contains(voter))
    })
    .await;
    mesh.wait_converged().await;
    mesh.nodes[second].kill();
    until("the removal is refused for the sake of hq", async || {
        let output = mesh.nodes[0].cli_async(&["mesh", "remove", &third.to_string()]).await;
        assert!(!output.status.success(), "{output:?}");
        let error = String::from_utf8_lossy(&output.stderr);
        (error.contains("the site hq without a quorum") && error.contains("hq (4)")).then_some(())
    })
    .await;
}

/// Regression test: once the removal is committed, the other gateways refuse all requests of the removed one, while its own request to
/// remove itself still waits for its groups. It used to stop at that point, so the caller got no response.
#[tokio::test]
async fn a_gateway_that_removes_itself_responds_before_it_stops() {
    let mut mesh = Mesh::init(PROGRAM, &SITES);
    // Longer timeouts, so that the leader stays in office while one gateway is paused.
    mesh.set_timing("wan");
    mesh.start_all();
    mesh.wait_ready().await;
    apply_note_flow(&mesh).await;
    mesh.wait_converged().await;
    let leader = mesh.leader().await;
    let (removed_index, paused) = ((leader + 1) % 3, (leader + 2) % 3);
    let id = mesh.nodes[removed_index].id.to_string();
    // The new voters must be confirmed by both remaining gateways, so the removal waits until the paused one resumes.
    mesh.nodes[paused].pause();
    let resume = async {
        until("the removed gateway learns of its removal", async || {
            // This request makes it contact the leader, which refuses because of the removal.
            mesh.nodes[removed_index].api.try_get("/mesh/status").await;
            mesh.nodes[removed_index].log().contains("was removed").then_some(())
        })
        .await;
        mesh.nodes[paused].resume();
    };
    let arguments = ["mesh", "remove", &id, "--force", "--json"];
    let (output, ()) = tokio::join!(mesh.nodes[removed_index].cli_async(&arguments), resume);
    let removed = json_output(&output);
    assert_eq!(removed["node"], mesh.nodes[removed_index].id, "{removed}");
    assert!(!mesh.nodes[removed_index].wait_exit().await.success());
}

#[tokio::test]
async fn a_gateway_without_its_data_is_refused_and_joins_under_a_new_id() {
    let mut mesh = Mesh::start(PROGRAM, &SITES).await;
    apply_note_flow(&mesh).await;
    mesh.wait_converged().await;
    let wiped = (mesh.leader().await + 1) % 3;
    let (site, id) = (mesh.nodes[wiped].site.clone(), mesh.nodes[wiped].id.to_string());
    mesh.nodes[wiped].kill();
    std::fs::remove_dir_all(&mesh.nodes[wiped].data).expect("wiped");
    mesh.nodes[wiped].start();
    assert!(!mesh.nodes[wiped].wait_exit().await.success());
    let log = mesh.nodes[wiped].log();
    assert!(log.contains("its data folder is new") && log.contains("mesh remove") && log.contains("mesh join"), "{log}");

    mesh.nodes.remove(wiped);
    json_output(&mesh.nodes[0].cli(&["mesh", "remove", &id, "--json"]));
    let again = mesh.add_gateway(0, &site, &[]).await;
    assert_eq!(mesh.nodes[again].id, 4);
    mesh.nodes[again].start();
    mesh.nodes[again].wait_ready().await;
    mesh.wait_converged().await;
    wait_three_voters(&mesh.nodes[0]).await;
}

#[tokio::test]
async fn leadership_is_transferred_on_request_and_before_a_leader_stops() {
    let mut mesh = Mesh::start(PROGRAM, &SITES).await;
    apply_note_flow(&mesh).await;
    let leader = mesh.leader().await;
    let to = (leader + 1) % 3;
    let id = mesh.nodes[to].id.to_string();
    // The command runs at the third gateway. It is repeated if the new leader does not take over in time.
    until("leadership has been transferred", async || {
        let output = mesh.nodes[(leader + 2) % 3].cli(&["mesh", "transfer", &id, "--json"]);
        if output.status.success() {
            let done = json_output(&output);
            println!("leadership transferred in {} ms", done["duration_ms"]);
            return (done["to"] == mesh.nodes[to].id).then_some(());
        }
        let error = String::from_utf8_lossy(&output.stderr).into_owned();
        let busy = ["did not become the leader in time", "has not caught up", "the mesh has no leader"];
        let leads = error.contains("is the leader already");
        assert!(leads || busy.iter().any(|part| error.contains(part)), "{error}");
        leads.then_some(())
    })
    .await;
    write_note(&mesh.nodes[leader], "under the new leader").await;
    let leader = mesh.leader().await;
    let refused = mesh.nodes[leader].cli(&["mesh", "transfer", &mesh.nodes[leader].id.to_string()]);
    assert!(String::from_utf8_lossy(&refused.stderr).contains("is the leader already"), "{refused:?}");

    // A leader that receives SIGTERM transfers its leadership first.
    let leader = mesh.leader().await;
    assert!(mesh.nodes[leader].stop().await.success());
    assert!(mesh.nodes[leader].log().contains("leadership transferred"), "{}", mesh.nodes[leader].log());
    write_note(&mesh.nodes[(leader + 1) % 3], "while it is down").await;
    mesh.nodes[leader].start();
    mesh.wait_ready().await;
    mesh.wait_converged().await;
}

pub async fn apply_note_flow(mesh: &Mesh) {
    assert_eq!(mesh.nodes[0].api.apply(NOTE_FLOW).await.status, 200);
    write_note(&mesh.nodes[0], "first").await;
}

/// Starts `NOTE_FLOW`; repeats the request with the same key until it is acknowledged, for example during an election.
pub async fn write_note(node: &Node, about: &str) -> Value {
    let body = json!({ "flow": "it/note", "input": { "about": about }, "key": about });
    let response = until(&format!("the write `{about}` is acknowledged"), async || {
        let response = node.api.post("/instances", &body).await;
        (response.status == 200).then_some(response)
    })
    .await;
    response.data()["instance"].clone()
}

pub async fn mesh_status(node: &Node) -> Value {
    node.api.get("/mesh/status").await.data().clone()
}

/// Waits until the gateway is no longer a member.
pub async fn wait_removed(node: &Node, id: u64) {
    until(&format!("gateway {id} is no longer a member"), async || {
        let status = mesh_status(node).await;
        let members = status["members"].as_array()?;
        (!members.is_empty() && members.iter().all(|member| member["node"] != id)).then_some(())
    })
    .await;
}

/// Waits until exactly these gateways vote.
pub async fn wait_voters(node: &Node, ids: &[u64]) {
    wait_membership(node, &format!("{ids:?} vote"), |voters| *voters == json!(ids)).await;
}

async fn wait_three_voters(node: &Node) {
    wait_membership(node, "three vote", |voters| voters.as_array().is_some_and(|voters| voters.len() == 3)).await;
}

/// Waits until the voters match and no change of the members is in progress.
async fn wait_membership(node: &Node, what: &str, expected: impl Fn(&Value) -> bool) {
    until(what, async || {
        let group = mesh_status(node).await["groups"][0].clone();
        (group["changing"] == false && expected(&group["voters"])).then_some(())
    })
    .await;
}
