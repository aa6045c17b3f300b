//! A door that is held cannot be moved to another output, where the old one would stay open.

use crate::PROGRAM;
use crate::isolated_site::{declare_device, wait_device_online};
use serde_json::json;
use spalla_api::ErrorCode;
use spalla_api::access::door_control::{EndDoorHold, HoldDoor, NewHold};
use spalla_api::devices::declared::{AddDevice, NewDevice};
use spalla_broker::client::Version;
use spalla_tests::{Device, Mesh, until};

const DOOR: &str = "hq/front";

#[tokio::test]
async fn no_route_changes_the_output_of_a_door_until_its_hold_has_ended() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let node = &mesh.nodes[0];
    let login = declare_device(node, json!({ "id": DOOR, "profile": "turnstile" })).await;
    let mut door = Device::connect(&login, Version::V5).await;
    door.subscribe_to_commands().await.expect("the subscription is granted");
    wait_device_online(node, "site:hq", &login).await;
    let hold = || NewHold { minutes: 10, reason: "Delivery".into() };
    node.api.expect(|| HoldDoor { site: "hq".into(), name: "front".into(), body: hold() }).await;
    let command = door.next_command().await;
    door.acknowledge(&command).await;

    let other = json!({ "kind": "device", "id": DOOR, "profile": "room-lock" });
    let applied = node.api.post("/apply", &other).await;
    assert!(applied.status == 409 && applied.text.contains("its present output would stay"), "{}", applied.text);
    let add = || AddDevice { body: NewDevice { id: DOOR.into(), profile: Some("room-lock".into()), ..NewDevice::default() } };
    assert_eq!(node.api.call(add()).await.err().map(|error| error.code), Some(ErrorCode::Conflict));
    node.api.declare("{ kind: device, id: hq/front, profile: turnstile, title: Front door }").await;

    node.api.expect(|| EndDoorHold { site: "hq".into(), name: "front".into() }).await;
    tokio::spawn(async move {
        loop {
            let command = door.next_command().await;
            door.acknowledge(&command).await;
        }
    });
    until("the door can be changed", async || node.api.try_call(add()).await).await;
}
