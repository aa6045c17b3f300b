//! Tests the dispatcher and its executors with an in-memory group.

use super::test_support::{FakeBroker, LocalGroup, NODE, STEP_TIMEOUT, connections, no_args};
use super::*;
use crate::auth::signed_claims;
use crate::devices::mqtt::MqttLink;
use crate::ingress::EVENTS_PER_DAY_DEFAULT;
use gateway::{Driver, Gateway, dispatcher, door_principal, hub, mqtt_driver};
use spalla_broker::clock::wall_now;
use spalla_broker::hooks::{Hooks, Verdict};
use spalla_broker::message::{Message, Qos};
use spalla_broker::server::DeliverError;
use spalla_consensus::{Group, ProposeError};
use spalla_drivers::memory::{Fault, Frame};
use spalla_engine::state::effect::{AckStage, Attempt};
use spalla_engine::state::{Timer, TimerKind};
use spalla_engine::{ApplyContext, Command, EffectClass, Outcome, Owner, Request};
use spalla_service::tasks::Tasks;
use spalla_shared::device::{AckStatus, CommandPayload, Format};
use spalla_shared::id::{DeviceId, EffectId, NodeId};
use spalla_shared::resource::Resource;
use spalla_shared::time::Timestamp;
use spalla_shared::topic::DeviceTopic;
use spalla_shared::value::Value;
use spalla_systems::http::{HttpClient, LocalCalls};
use spalla_systems::notification_webhook::Webhook;
use spalla_systems::secrets::SecretFolder;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;

mod authentication;
mod connections;
mod connectors;
mod device_commands;
mod external_calls;
mod gateway;
mod memory_driver;
mod mqtt_commands;
mod real_broker;
mod two_groups;

const DOOR: &str = "hq/door-1";

fn door() -> DeviceId {
    DeviceId::new(DOOR)
}

fn device_command(command: &str) -> Request {
    Request::DeviceCommand { device: door(), command: command.into(), args: no_args(), ack_stage: AckStage::Done }
}

fn unlock() -> Request {
    device_command("unlock")
}

/// Registers a new boot of the gateway in the log.
async fn node_up(group: &LocalGroup, boot: u64) {
    group.propose(Command::NodeUp { node: NODE, site: "hq".into(), boot, version: "test".into(), api: None }).await.unwrap();
}

async fn attach(group: &LocalGroup, node: NodeId, session: u64) {
    group.propose(Command::DeviceConnection { device: door(), node, session, online: true }).await.unwrap();
}

async fn outcome_of(group: &LocalGroup, id: EffectId) -> Outcome {
    group
        .logged(|command| match command {
            Command::EffectDone { effect, outcome, .. } if *effect == id => Some(outcome.clone()),
            _ => None,
        })
        .await
}

fn status(outcome: &Outcome) -> &str {
    match outcome {
        Outcome::Done { output } => output.get("status").and_then(Value::as_str).unwrap_or("done without status"),
        Outcome::Failed { problem } => &problem.title,
        Outcome::Unknown { .. } => "unknown",
    }
}

#[tokio::test]
async fn a_follower_executes_leader_effects_only_after_it_becomes_leader() {
    let group = LocalGroup::new(1, &[DOOR]);
    group.set_leader(false);
    let _gateway = Gateway::start(&group, 1);
    let id = group.open_effect(
        EffectClass::Neutral,
        10_000,
        Request::Notify { to: "a".into(), via: None, template: "t".into(), data: Value::Null },
    );
    let other = group.open_effect(EffectClass::Neutral, 10_000, device_command("blink"));
    group.change(|state| {
        state.devices.get_mut(&door()).unwrap().attached.as_mut().unwrap().node = NodeId(2);
    });
    assert!(tokio::time::timeout(Duration::from_millis(200), outcome_of(&group, id)).await.is_err());
    group.set_leader(true);
    assert_eq!(status(&outcome_of(&group, id).await), "done without status");
    assert_eq!(group.count(|command| matches!(command, Command::EffectDone { effect, .. } if *effect == other)), 0);
}

#[tokio::test]
async fn reading_a_device_fails_if_its_value_is_too_old() {
    let group = LocalGroup::new(1, &[DOOR]);
    let gateway = Gateway::start(&group, 1);
    let read = |max_age_ms| Request::ReadDevice { device: door(), property: "lock".into(), max_age_ms };
    let unknown = group.open_effect(EffectClass::Neutral, 2_000, read(60_000));
    assert_eq!(status(&outcome_of(&group, unknown).await), "stale");
    let at = Timestamp(wall_now().millis() - 5_000);
    gateway.hub.telemetry.record(&door(), "lock", Value::from("locked"), at, at, 60_000).unwrap();
    let old = group.open_effect(EffectClass::Neutral, 2_000, read(1_000));
    assert_eq!(status(&outcome_of(&group, old).await), "stale");
    let recent = group.open_effect(EffectClass::Neutral, 2_000, read(60_000));
    let Outcome::Done { output } = outcome_of(&group, recent).await else { panic!() };
    assert_eq!((output.get("value"), output.get("quality")), (Some(&Value::from("locked")), Some(&Value::from("live"))));
}

#[tokio::test]
async fn due_timers_fire_only_on_the_leader() {
    let group = LocalGroup::new(1, &[]);
    group.set_leader(false);
    let timers = tokio::spawn(drive_timers(group.clone()));
    let timer = |ms| Timer { due: wall_now().plus(ms), kind: TimerKind::EffectDeadline { effect: EffectId { index: 1, ordinal: 1 } } };
    group.change(|state| state.timers.insert(timer(50)));
    let due = |command: &Command| matches!(command, Command::TimersDue).then_some(());
    assert!(tokio::time::timeout(Duration::from_millis(200), group.logged(due)).await.is_err());
    group.set_leader(true);
    group.logged(due).await;
    assert_eq!(group.change(|state| state.timers.len()), 0);
    group.change(|state| state.ready.push(("aa".into(), 0)));
    group.logged(|command| matches!(command, Command::ResumeYielded).then_some(())).await;
    assert_eq!(group.count(|command| matches!(command, Command::TimersDue)), 1, "one timer, one command");
    timers.abort();
}
