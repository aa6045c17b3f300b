//! Secrets, certificates and the authority of the mesh are replaced while the doors keep opening.

use crate::isolated_site::{add_entrance, apply, apply_profiles, gate_decisions, issue_credential, wait_device_online};
use crate::{ADMIT_FLOW, PROGRAM, SITES};
use bytes::Bytes;
use serde_json::json;
use spalla_broker::client::{ClientEvent, Version};
use spalla_broker::rpc::{Peer, RpcError, Tls};
use spalla_tests::mesh::json_output;
use spalla_tests::{Api, Device, Login, Mesh, Node, until};
use std::path::Path;
use std::time::Duration;

/// Opens the gate for every credential, and confirms it.
async fn run_gate(login: Login) {
    let mut device = Device::start_connecting(&login, Version::V5);
    while let Some(event) = device.events.recv().await {
        match event {
            ClientEvent::Connected { .. } => drop(device.subscribe_to_commands().await),
            ClientEvent::Message(command) => device.acknowledge(&command).await,
            _ => {}
        }
    }
}

/// An entrance at hq, and the QR code of a visitor.
async fn open_entrance(mesh: &Mesh) -> (Device, String) {
    let node = &mesh.nodes[0];
    apply_profiles(node).await;
    apply(node, ADMIT_FLOW).await;
    let (reader, gate) = add_entrance(node).await;
    tokio::spawn(run_gate(gate.clone()));
    wait_device_online(node, "site:hq", &gate).await;
    node.wait_device_connected("hq/gate").await;
    (Device::connect(&reader, Version::V5).await, issue_credential(node).await)
}

/// Presents the code until the gate has decided; returns the newest decision.
async fn present(node: &Node, reader: &Device, token: &str, id: u32) -> String {
    let before = gate_decisions(node, "mesh").await.len();
    reader.publish_event("presented", &json!({ "id": id.to_string(), "token": token })).await.expect("acknowledged");
    until("the gate has decided", async || gate_decisions(node, "mesh").await.get(before).cloned()).await
}

fn read_tls(folder: &Path) -> Tls {
    let read = |name: &str| std::fs::read(folder.join("tls").join(name)).expect("a file");
    Tls { ca: read("ca.pem"), certificate: read("node.pem"), key: read("node.key") }
}

fn folder(node: &Node) -> &Path {
    node.config.parent().expect("a folder")
}

#[tokio::test]
async fn secrets_of_a_gateway_are_replaced_while_it_runs() {
    let mut mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let hq = &mesh.nodes[0];
    let (reader, token) = open_entrance(&mesh).await;
    assert_eq!(present(hq, &reader, &token, 1).await, "granted");
    let old = read_tls(folder(hq));

    let ca = mesh.ca_folder().display().to_string();
    let rotated = json_output(&hq.cli_async(&["credentials", "rotate", "--ca", &ca, "--json"]).await);
    assert_eq!(rotated["secrets"]["revoked"], false, "{rotated}");
    assert_eq!(hq.api.get("/status").await.status, 401, "the old token is not valid any more");
    let new_token = std::fs::read_to_string(folder(hq).join("api.token")).expect("a token");
    mesh.nodes[0].api = Api::new(hq.api.base.clone(), new_token.trim());
    let hq = &mesh.nodes[0];
    let new = read_tls(folder(hq));
    assert!(new.key != old.key && new.certificate != old.certificate && new.ca == old.ca);
    assert_eq!(present(hq, &reader, &token, 2).await, "granted", "QR codes from before remain valid");

    // After a theft, they end.
    until("the mesh supports revocations", async || {
        (hq.api.get("/mesh/status").await.data()["semantics"].as_u64() >= Some(2)).then_some(())
    })
    .await;
    json_output(&hq.cli_async(&["credentials", "rotate", "--revoke", "--json"]).await);
    let new_token = std::fs::read_to_string(folder(hq).join("api.token")).expect("a token");
    mesh.nodes[0].api = Api::new(hq.api.base.clone(), new_token.trim());
    let hq = &mesh.nodes[0];
    assert_eq!(present(hq, &reader, &token, 3).await, "unverified");
    let reissued = issue_credential(hq).await;
    assert_eq!(present(hq, &reader, &reissued, 4).await, "granted");

    // The next start reads the new files.
    mesh.nodes[0].stop().await;
    mesh.nodes[0].start();
    mesh.nodes[0].wait_ready().await;
    assert_eq!(mesh.nodes[0].api.get("/status").await.status, 200);
}

#[tokio::test]
async fn mesh_authority_is_replaced_while_doors_open() {
    let mut mesh = Mesh::start(PROGRAM, &SITES).await;
    let (reader, token) = open_entrance(&mesh).await;
    mesh.wait_converged().await;
    let stolen = read_tls(folder(&mesh.nodes[2]));
    let ca = mesh.ca_folder().display().to_string();

    // A gateway that is down would be locked out, so nothing changes without it.
    mesh.nodes[2].kill();
    let refused = mesh.nodes[1].cli_async(&["mesh", "rotate", "--ca", &ca]).await;
    assert!(!refused.status.success() && String::from_utf8_lossy(&refused.stderr).contains("gateway 3"), "{refused:?}");
    mesh.nodes[2].start();
    mesh.nodes[2].wait_ready().await;

    let rotation = {
        let hq = &mesh.nodes[0];
        let arguments = ["mesh", "rotate", "--ca", &ca];
        let mut rotation = std::pin::pin!(mesh.nodes[1].cli_async(&arguments));
        let mut id = 0;
        loop {
            tokio::select! {
                output = &mut rotation => break output,
                decision = present(hq, &reader, &token, id) => assert_eq!(decision, "granted", "opening {id} during the rotation"),
            }
            id += 1;
        }
    };
    let text = String::from_utf8_lossy(&rotation.stdout);
    assert!(rotation.status.success() && text.contains("gateway 3: no longer trusts the old authority"), "{rotation:?}");

    // Certificates of the old authority are refused, also that of a member.
    let new = read_tls(folder(&mesh.nodes[2]));
    let call = async |tls: &Tls| {
        let address = spalla_node::config::Config::load(&mesh.nodes[0].config).expect("a config").peers.listen.to_string();
        let peer = Peer::new(&address, tls, "test").expect("valid certificates");
        peer.call("replica-statuses", Bytes::new(), Duration::from_secs(3)).await
    };
    let old_certificate = Tls { ca: new.ca.clone(), ..stolen };
    assert_eq!(call(&old_certificate).await, Err(RpcError::Unreachable));
    assert!(call(&new).await.is_ok());

    // The new files work after a restart of all gateways, and for a new one.
    mesh.kill_all();
    mesh.start_all();
    mesh.wait_ready().await;
    let joined = mesh.add_gateway(0, "annex", &[]).await;
    mesh.nodes[joined].start();
    mesh.nodes[joined].wait_ready().await;
    mesh.wait_converged().await;
}
