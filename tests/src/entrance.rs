//! A reader and the turnstile that it opens, at the site of one gateway.

use crate::device::{Device, Login};
use crate::mesh::{Mesh, profile};
use crate::wait::until;
use serde_json::{Value, json};
use spalla_api::devices::declared::{AddDevice, NewDevice};
use spalla_broker::client::Version;
use spalla_shared::device::{CommandPayload, Format};
use std::time::Instant;

/// The name of the turnstile at each site.
pub const DOOR: &str = "entrance";

/// Issues a pass for the area `entrances`, and keeps it for a day.
const PASS_FLOW: &str = r#"
document: { dsl: '1.0.3', namespace: entrance, name: pass, version: '1.0.0' }
do:
  - issue:
      call: credential.issue:1.0.0@default
      with: { holder: '${ $workflow.input.holder }', validUntil: '${ $workflow.input.until }' }
      export: { as: '{ credential: .credentialId }' }
  - grant:
      call: access.grant:1.0.0@default
      with: { credential: '${ $context.credential }', area: entrances }
      export: { as: '$context + { granted: true }' }
  - keep: { wait: { hours: 24 } }
"#;

pub struct EntranceLogins {
    pub reader: Login,
    pub door: Login,
}

/// Declares an entrance at the site of each of these gateways, the area `entrances` with all of them, and a rule that lets everybody in.
pub async fn declare_entrances(mesh: &Mesh, gateways: &[usize]) -> Vec<EntranceLogins> {
    let api = &mesh.nodes[gateways[0]].api;
    for name in ["qr-reader", "turnstile"] {
        api.declare(&profile(name)).await;
    }
    let mut entrances = Vec::new();
    for node in gateways.iter().map(|index| &mesh.nodes[*index]) {
        let door = format!("{}/{DOOR}", node.site);
        let add = async |id: String, profile: &str, opens: Option<String>| {
            let body = NewDevice { id: id.clone(), profile: Some(profile.into()), opens, ..NewDevice::default() };
            let password = api.expect(|| AddDevice { body: body.clone() }).await.data.password.expect("a password");
            Login { id, password, port: node.devices_port }
        };
        let door_login = add(door.clone(), "turnstile", None).await;
        entrances.push(EntranceLogins { reader: add(format!("{door}-reader"), "qr-reader", Some(door)).await, door: door_login });
    }
    let doors: Vec<&str> = entrances.iter().map(|entrance| entrance.door.id.as_str()).collect();
    let area = json!({ "kind": "area", "name": "entrances", "doors": doors });
    let rule = json!({ "kind": "access-rule", "name": "staff", "everybody": true, "areas": ["entrances"] });
    let resources = format!("{area}\n---\n{rule}\n---\n{PASS_FLOW}");
    until("the mesh accepts access rules", async || (api.apply(&resources).await.status == 200).then_some(())).await;
    entrances
}

/// The declaration of a person with a card.
pub fn card_holder(id: &str, card: usize) -> String {
    json!({ "kind": "person", "id": id, "name": format!("Holder {id}"), "cards": [card.to_string()] }).to_string()
}

/// Lets the mesh group issue a pass for all entrances; returns its token.
pub async fn issue_pass(api: &crate::Api, holder: &str) -> String {
    let until_ms = spalla_broker::clock::wall_now().plus(86_400_000);
    let instance = api.start_flow("entrance/pass", &json!({ "holder": holder, "until": until_ms.to_rfc3339() })).await;
    let credential = until("the pass is granted", async || {
        let shown = api.try_get(&format!("/instances/{instance}")).await?;
        let context = &shown.data()["context"];
        context["credential"].as_str().filter(|_| context["granted"] == true).map(str::to_owned)
    })
    .await;
    api.credential_token(&credential).await
}

/// Both devices, connected.
pub struct Entrance {
    pub reader: Device,
    pub door: Device,
}

impl Entrance {
    /// Returns when the group of the site knows that the door is connected.
    pub async fn connect(api: &crate::Api, logins: &EntranceLogins) -> Self {
        let group = format!("site:{}", logins.door.device().site());
        let has = async |id: &str, online: bool| {
            let listed = api.try_get(&format!("/devices?group={group}")).await?;
            listed.data().as_array()?.iter().any(|row| row["id"] == id && (!online || row["online"] == true)).then_some(())
        };
        until("the site has the reader", async || has(&logins.reader.id, false).await).await;
        let (reader, door) = (Device::connect(&logins.reader, Version::V5).await, Device::connect(&logins.door, Version::V5).await);
        door.subscribe_to_commands().await.expect("the subscription is granted");
        until("the door is online", async || has(&logins.door.id, true).await).await;
        Self { reader, door }
    }

    /// Presents `data` and confirms the opening that must follow. Returns when the door received it.
    pub async fn enter(&mut self, data: &Value) -> Instant {
        let received = async { (self.door.next_command().await, Instant::now()) };
        let (published, (command, at)) = tokio::join!(self.reader.publish_event("presented", data), received);
        published.expect("the presentation is acknowledged");
        assert_eq!(Format::read::<CommandPayload>(&command.payload).expect("a command").1.name, "open");
        self.door.acknowledge(&command).await;
        at
    }
}
