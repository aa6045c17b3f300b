//! The devices and people of the site `hq` of a baseline, and the steps of a visit.

use crate::api::Api;
use crate::device::{Device, Login};
use crate::node::Node;
use crate::wait::until;
use serde_json::{Value, json};
use spalla_api::access::visits::list::ShowVisit;
use spalla_api::access::visits::rows::VisitRow;
use spalla_api::devices::list::{DeviceQuery, ListDevices};
use spalla_api::flows::instances::{InstanceItem, ShowInstance};
use spalla_api::flows::work_items::{CompleteWorkItem, ListWorkItems, WorkItemCompletion, WorkItemQuery};
use spalla_api::people::sessions::LoginRequest;
use spalla_api::records::audit::{AuditQuery, AuditRecord, SearchAudit};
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

/// Where the flow `visitor` of each release waits while the visitor has a pass.
const TASKS_WITH_PASS: [&str; 2] = ["leaves", "awaitChange"];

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
                let query = DeviceQuery { group: Some("site:hq".into()), ids: Some(id.into()), ..DeviceQuery::default() };
                node.api.try_call(ListDevices { query }).await?.data.first()?.online.then_some(())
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
        let login = LoginRequest { person: Some(format!("{person}@example.com")), password: Some(PASSWORD.into()), code: None };
        self.api.start_session(login).await
    }

    /// Publishes an event of a device, and returns when the gateway has acknowledged it.
    pub async fn publish(&self, device: &str, event: &str, mut data: Value) {
        let (login, client) = &self.devices[device];
        data["id"] = format!("{:x}", fastrand::u64(..)).into();
        let message =
            Message { topic: login.event_topic(event), payload: data.to_string().into(), qos: Qos::AtLeastOnce, ..Message::default() };
        client.publish(message).await.expect("acknowledged");
    }

    /// The visitor shows a document at the reception.
    pub async fn scan_document(&self, instance: &str) {
        let reference = until(&format!("{instance} has a business key"), async || self.instance(instance).await?.business_key).await;
        self.publish("hq/id-scanner", "document-read", json!({ "visitId": reference, "valid": true })).await;
        self.wait_visit(instance, "waiting").await;
    }

    /// Waits for an approval of the instance that is assigned to `to`, and returns its id.
    pub async fn wait_work_item(&self, instance: &str, to: &str) -> String {
        until(&format!("{instance} asks {to}"), async || {
            let items = self.api.try_call(ListWorkItems { query: WorkItemQuery::default() }).await?.data;
            Some(items.iter().find(|item| item.instance == Some(instance.into()) && item.to == to)?.id.to_string())
        })
        .await
    }

    /// `person` votes on the approval of the instance that is assigned to `to`.
    pub async fn choose(&self, instance: &str, to: &str, person: &str, choice: &str) {
        let item = self.wait_work_item(instance, to).await;
        let body = WorkItemCompletion { choice: Some(choice.into()), key: Some(item.clone()), ..WorkItemCompletion::default() };
        self.log_in(person).await.expect(|| CompleteWorkItem { id: item.as_str().into(), body: body.clone() }).await;
    }

    /// Waits until the flow has granted access and waits for the visitor's passages. Returns the text of the QR code.
    pub async fn wait_pass(&self, instance: &str) -> String {
        self.wait_any_position(instance, &TASKS_WITH_PASS).await;
        self.api.credential_token(&self.credential(instance).await).await
    }

    pub async fn wait_position(&self, instance: &str, task: &str) {
        self.wait_any_position(instance, &[task]).await;
    }

    async fn wait_any_position(&self, instance: &str, tasks: &[&str]) {
        until(&format!("{instance} waits in one of the tasks {tasks:?}"), async || {
            let positions = self.instance(instance).await?.positions;
            positions.iter().any(|position| tasks.iter().any(|task| position.reference.contains(task))).then_some(())
        })
        .await;
    }

    /// Presents a QR code at a turnstile. Returns `granted`, or the reason of the denial.
    pub async fn present(&self, turnstile: u32, qr_code: &str) -> String {
        self.request_access(turnstile, json!({ "token": qr_code })).await
    }

    /// As [`Self::present`], with a card at the entrance. Whoever gets in leaves again.
    pub async fn try_card(&self, card: &str) -> String {
        let decision = self.request_access(1, json!({ "card": card })).await;
        if decision == "granted" {
            assert_eq!(self.request_access(2, json!({ "card": card })).await, "granted", "the card {card} goes out");
        }
        decision
    }

    async fn request_access(&self, turnstile: u32, presented: Value) -> String {
        let decisions = async || -> Vec<AuditRecord> {
            let query = AuditQuery { action: Some("access".into()), limit: Some(1_000), ..AuditQuery::default() };
            let mut records = self.api.expect(|| SearchAudit { query: query.clone() }).await.data;
            records.retain(|record| record.action == "access.granted" || record.action == "access.denied");
            records
        };
        let before = decisions().await.len();
        self.publish(&format!("hq/qr-turnstile-{turnstile}"), "presented", presented).await;
        let decision = until("access is decided", async || decisions().await.get(before).cloned()).await;
        decision.data["reason"].as_str().unwrap_or("granted").to_owned()
    }

    pub async fn enter(&self, instance: &str, qr_code: &str) {
        self.pass_turnstile(1, "in", instance, qr_code).await;
        self.wait_visit(instance, "inside").await;
    }

    /// Also waits until the flow has completed. Reception checks out a visitor who could come back.
    pub async fn leave(&self, instance: &str, qr_code: &str) {
        self.pass_turnstile(2, "out", instance, qr_code).await;
        let visit = until(&format!("the visitor of {instance} is outside"), async || {
            self.visit(instance).await.filter(|visit| visit.state != "inside")
        })
        .await;
        if visit.state == "away" {
            post(&self.api, &format!("/visits/{}/check-out", visit.id), json!({})).await;
        }
        self.wait_visit(instance, "gone").await;
        self.wait_status(instance, "completed").await;
    }

    async fn pass_turnstile(&self, turnstile: u32, direction: &str, instance: &str, qr_code: &str) {
        assert_eq!(self.present(turnstile, qr_code).await, "granted", "{instance} goes {direction}");
        let passage = json!({ "direction": direction, "credentialId": self.credential(instance).await });
        self.publish(&format!("hq/turnstile-{turnstile}"), "passed", passage).await;
    }

    async fn credential(&self, instance: &str) -> String {
        until(&format!("the visit of {instance} has a credential"), async || self.visit(instance).await?.credential).await
    }

    /// A visit has the id of its instance, or else the business key of the instance is its id.
    async fn visit(&self, instance: &str) -> Option<VisitRow> {
        if let Some(visit) = self.api.try_call(ShowVisit { id: instance.into() }).await {
            return Some(visit.data);
        }
        let id = self.instance(instance).await?.business_key?;
        Some(self.api.try_call(ShowVisit { id: id.as_str().into() }).await?.data)
    }

    async fn instance(&self, id: &str) -> Option<InstanceItem> {
        Some(self.api.try_call(ShowInstance { id: id.into() }).await?.data.instance)
    }

    pub async fn wait_visit(&self, instance: &str, state: &str) {
        until(&format!("the visit {instance} is {state}"), async || (self.visit(instance).await?.state == state).then_some(())).await;
    }

    /// Waits until this emergency plan is in force, or no longer.
    pub async fn wait_plan(&self, plan: &str, is_in_force: bool) {
        until(&format!("the plan {plan} is in force: {is_in_force}"), async || {
            let emergencies = self.api.try_get("/emergencies").await?;
            (emergencies.data().as_array()?.iter().any(|emergency| emergency["plan"] == plan) == is_in_force).then_some(())
        })
        .await;
    }

    pub async fn wait_status(&self, instance: &str, status: &str) {
        until(&format!("the instance {instance} is {status}"), async || (self.instance(instance).await?.status == status).then_some(()))
            .await;
    }
}

/// Sends a request that may be repeated and must succeed; returns the data of its response.
pub async fn post(api: &Api, path: &str, body: Value) -> Value {
    let response = api.post_with_retry(path, &body).await;
    assert_eq!(response.status, 200, "POST {path}: {}", response.text);
    response.data().clone()
}

/// Calls the webhook `desk` with this secret, and returns the status of the response.
pub async fn call_webhook(api: &Api, secret: &str) -> u16 {
    let request = api.anonymous("POST", "/hooks/desk").bearer_auth(secret).json(&json!({}));
    api.send(request).await.expect("a response").status
}
