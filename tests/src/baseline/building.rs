//! The devices and people of the site `hq` of a baseline, and the steps of a visit.

use crate::api::Api;
use crate::device::{Device, Login};
use crate::node::Node;
use crate::wait::until;
use serde_json::{Value, json};
use spalla_broker::client::{Client, ClientEvent, Version};
use spalla_broker::message::{Message, Qos};
use std::collections::BTreeMap;
use tokio::task::JoinSet;

/// Of all people and devices.
pub const PASSWORD: &str = "password-of-the-baseline";
/// The devices with a login, and their profiles.
pub const DEVICES: [(&str, &str); 7] = [
    ("hq/id-scanner", "id-scanner"),
    ("hq/turnstile-1", "turnstile"),
    ("hq/turnstile-2", "turnstile"),
    ("hq/qr-turnstile-1", "qr-reader"),
    ("hq/qr-turnstile-2", "qr-reader"),
    ("hq/parking-barrier", "parking-barrier"),
    ("hq/muster", "muster-reader"),
];

/// Its devices are connected, and report each command as done, until it is dropped.
pub struct Building {
    pub api: Api,
    devices: BTreeMap<&'static str, (Login, Client)>,
    _tasks: JoinSet<()>,
}

impl Building {
    pub async fn connect(node: &Node) -> Self {
        let (mut devices, mut tasks) = (BTreeMap::new(), JoinSet::new());
        for (id, _) in DEVICES {
            let login = Login { id: id.into(), password: PASSWORD.into(), port: node.devices_port };
            let mut device = Device::connect(&login, Version::V5).await;
            device.subscribe_to_commands().await.expect("the subscription is granted");
            node.wait_device_connected(id).await;
            until(&format!("{id} is connected in the site group"), async || {
                (node.api.try_get(&format!("/devices/{id}?group=site:hq")).await?.data()["online"] == true).then_some(())
            })
            .await;
            devices.insert(id, (login, device.client.clone()));
            tasks.spawn(async move {
                while let Some(event) = device.events.recv().await {
                    if let ClientEvent::Message(command) = event {
                        device.acknowledge(&command).await;
                    }
                }
            });
        }
        Self { api: node.api.clone(), devices, _tasks: tasks }
    }

    /// Logs in with the password. `person` is the part of the id before `@example.com`.
    pub async fn log_in(&self, person: &str) -> Api {
        let login = post(&self.api, "/login", json!({ "person": format!("{person}@example.com"), "password": PASSWORD })).await;
        Api::new(self.api.base.clone(), login["token"].as_str().expect("a token"))
    }

    /// Publishes an event of a device, and returns when the gateway has acknowledged it.
    pub async fn publish(&self, device: &str, event: &str, mut data: Value) {
        let (login, client) = &self.devices[device];
        data["id"] = format!("{:x}", fastrand::u64(..)).into();
        let message =
            Message { topic: login.event_topic(event), payload: data.to_string().into(), qos: Qos::AtLeastOnce, ..Message::default() };
        client.publish(message).await.expect("acknowledged");
    }

    /// The visitor of the booking `name` shows a document at the reception.
    pub async fn scan_document(&self, name: &str, instance: &str) {
        self.publish("hq/id-scanner", "document-read", json!({ "visitId": name, "valid": true })).await;
        self.wait_visit(instance, "waiting").await;
    }

    /// Waits for an approval of the instance that is assigned to `to`, and returns its id.
    pub async fn wait_work_item(&self, instance: &str, to: &str) -> String {
        until(&format!("{instance} asks {to}"), async || {
            let items = self.api.try_get("/work-items").await?;
            let item = items.data().as_array()?.iter().find(|item| item["instance"] == instance && item["to"] == to)?;
            item["id"].as_str().map(str::to_owned)
        })
        .await
    }

    /// `person` votes on the approval of the instance that is assigned to `to`.
    pub async fn choose(&self, instance: &str, to: &str, person: &str, choice: &str) {
        let item = self.wait_work_item(instance, to).await;
        post(&self.log_in(person).await, &format!("/work-items/{item}/complete"), json!({ "choice": choice, "key": item })).await;
    }

    /// Waits until the flow has granted access and waits for the visitor's passages. Returns the text of the QR code.
    pub async fn wait_pass(&self, instance: &str) -> String {
        self.wait_position(instance, "leaves").await;
        self.api.credential_token(&self.credential(instance).await).await
    }

    pub async fn wait_position(&self, instance: &str, task: &str) {
        until(&format!("{instance} waits in the task {task}"), async || {
            self.api.try_get(&format!("/instances/{instance}")).await?.data()["positions"].to_string().contains(task).then_some(())
        })
        .await;
    }

    /// Presents a QR code at a turnstile. Returns `granted`, or the reason of the denial.
    pub async fn present(&self, turnstile: u32, qr_code: &str) -> String {
        let decisions = async || -> Vec<Value> {
            let records = self.api.get("/audit?action=access&limit=1000").await;
            let is_decision = |record: &&Value| record["action"] == "access.granted" || record["action"] == "access.denied";
            records.data().as_array().expect("records").iter().filter(is_decision).cloned().collect()
        };
        let before = decisions().await.len();
        self.publish(&format!("hq/qr-turnstile-{turnstile}"), "presented", json!({ "token": qr_code })).await;
        let decision = until("access is decided", async || decisions().await.get(before).cloned()).await;
        decision["data"]["reason"].as_str().unwrap_or("granted").to_owned()
    }

    pub async fn enter(&self, instance: &str, qr_code: &str) {
        self.pass_turnstile(1, "in", instance, qr_code).await;
        self.wait_visit(instance, "inside").await;
    }

    /// Also waits until the flow has completed.
    pub async fn leave(&self, instance: &str, qr_code: &str) {
        self.pass_turnstile(2, "out", instance, qr_code).await;
        self.wait_visit(instance, "gone").await;
        self.wait_status(instance, "completed").await;
    }

    async fn pass_turnstile(&self, turnstile: u32, direction: &str, instance: &str, qr_code: &str) {
        assert_eq!(self.present(turnstile, qr_code).await, "granted", "{instance} goes {direction}");
        let passage = json!({ "direction": direction, "credentialId": self.credential(instance).await });
        self.publish(&format!("hq/turnstile-{turnstile}"), "passed", passage).await;
    }

    async fn credential(&self, instance: &str) -> String {
        let visit = self.api.get(&format!("/visits/{instance}")).await;
        visit.data()["credential"].as_str().unwrap_or_else(|| panic!("no credential: {}", visit.text)).to_owned()
    }

    pub async fn wait_visit(&self, instance: &str, state: &str) {
        until(&format!("the visit {instance} is {state}"), async || {
            (self.api.try_get(&format!("/visits/{instance}")).await?.data()["state"] == state).then_some(())
        })
        .await;
    }

    pub async fn wait_status(&self, instance: &str, status: &str) {
        until(&format!("the instance {instance} is {status}"), async || {
            (self.api.try_get(&format!("/instances/{instance}")).await?.data()["status"] == status).then_some(())
        })
        .await;
    }
}

/// Sends a request that may be repeated and must succeed; returns the data of its response.
pub async fn post(api: &Api, path: &str, body: Value) -> Value {
    let response = api.post_with_retry(path, &body).await;
    assert_eq!(response.status, 200, "POST {path}: {}", response.text);
    response.data().clone()
}
