//! Tests the dispatcher and its executors with an in-memory group and a recording device link.

use super::test_support::{FakeLink, LocalGroup, NODE, STEP_TIMEOUT, command_id, connections, no_args};
use super::*;
use crate::auth::signed_claims;
use crate::devices::acks::AckRouter;
use crate::devices::telemetry::Telemetry;
use spalla_broker::clock::wall_now;
use spalla_broker::message::{Message, Qos};
use spalla_broker::server::DeliverError;
use spalla_consensus::{Group, ProposeError};
use spalla_engine::state::effect::{AckStage, Attempt};
use spalla_engine::state::{Timer, TimerKind};
use spalla_engine::{ApplyContext, Command, EffectClass, Outcome, Owner, Request};
use spalla_shared::device::{Ack, AckStatus, Format};
use spalla_shared::id::{DeviceId, EffectId, NodeId};
use spalla_shared::resource::{self, Resource};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use spalla_systems::http::{HttpClient, LocalCalls};
use spalla_systems::notification_webhook::Webhook;
use spalla_systems::secrets::SecretFolder;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::task::AbortHandle;

mod authentication;
mod connections;
mod external_calls;

const DOOR: &str = "hq/door-1";

/// One boot of a gateway; dropping it stops its dispatcher.
struct Gateway {
    acks: Arc<AckRouter>,
    telemetry: Arc<Telemetry>,
    link: Arc<FakeLink>,
    delivered: mpsc::UnboundedReceiver<(DeviceId, Message)>,
    dispatcher: AbortHandle,
}

impl Gateway {
    fn start(group: &Arc<LocalGroup>, boot: u64) -> Self {
        Self::start_with(group, boot, SecretFolder::default(), None)
    }

    fn start_with(group: &Arc<LocalGroup>, boot: u64, secrets: SecretFolder, webhook: Option<Webhook>) -> Self {
        let (link, delivered) = FakeLink::new();
        let (acks, telemetry) = (Arc::new(AckRouter::default()), Arc::new(Telemetry::default()));
        let options = ExecutorOptions {
            node: NODE,
            boot,
            signing_key: signed_claims::signing_key(&"07".repeat(32)).unwrap().into(),
            issuer: "acme/three".into(),
            organisation: "acme".into(),
            public_url: "https://hq.example.com".into(),
            webhook,
            mail: None,
            write_visit_mail: |_| unreachable!("these tests have no visits"),
            takeover_wait: Duration::from_millis(200),
        };
        let deps = ExecutorDeps {
            link: link.clone(),
            telemetry: telemetry.clone(),
            acks: acks.clone(),
            http: HttpClient::new(LocalCalls::Allowed),
            connections: connections(secrets.clone()),
            secrets,
            workbooks: None,
        };
        let context = ExecutorContext::new(options, deps, group.clone(), None);
        let dispatcher = tokio::spawn(Dispatcher::new(context, ConcurrencyLimits::default()).run()).abort_handle();
        Self { acks, telemetry, link, delivered, dispatcher }
    }

    async fn next_delivery(&mut self) -> Message {
        tokio::time::timeout(STEP_TIMEOUT, self.delivered.recv()).await.expect("nothing was delivered in time").expect("the link is open").1
    }

    fn acknowledge(&self, id: &str, status: AckStatus) -> bool {
        self.acks.route(&DeviceId::new(DOOR), Ack { id: id.into(), status, detail: Value::Null })
    }
}

impl Drop for Gateway {
    fn drop(&mut self) {
        self.dispatcher.abort();
    }
}

fn device_command(command: &str) -> Request {
    Request::DeviceCommand { device: DeviceId::new(DOOR), command: command.into(), args: no_args(), ack_stage: AckStage::Done }
}

fn unlock() -> Request {
    device_command("unlock")
}

/// Registers a new boot of the gateway in the log.
async fn node_up(group: &LocalGroup, boot: u64) {
    group.propose(Command::NodeUp { node: NODE, site: "hq".into(), boot, version: "test".into(), api: None }).await.unwrap();
}

async fn attach(group: &LocalGroup, node: NodeId, session: u64) {
    group.propose(Command::DeviceConnection { device: DeviceId::new(DOOR), node, session, online: true }).await.unwrap();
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
async fn an_opening_is_recorded_then_sent_once_and_done_when_the_device_reports_it() {
    let group = LocalGroup::new(1, &[DOOR]);
    let mut gateway = Gateway::start(&group, 1);
    let id = group.open_effect(EffectClass::Opening, 5_000, unlock());
    let message = gateway.next_delivery().await;
    assert_eq!(group.count(|command| matches!(command, Command::EffectAttempt { effect, .. } if *effect == id)), 1);
    let deadline = group.change(|state| state.effects.get(&id).map(|effect| effect.deadline)).unwrap();
    assert_eq!((message.retain, message.qos), (false, Qos::AtLeastOnce));
    assert!(message.expires_at.is_some_and(|at| at <= deadline));
    assert_eq!(message.topic, "spalla/v1/hq/door-1/command");
    assert!(gateway.acknowledge(&command_id(&message), AckStatus::Accepted));
    assert!(gateway.acknowledge(&command_id(&message), AckStatus::Done));
    assert_eq!(status(&outcome_of(&group, id).await), "done");
    assert!(gateway.delivered.try_recv().is_err(), "sent once");
    assert!(!gateway.acknowledge(&command_id(&message), AckStatus::Done), "no executor waits for a late answer");
    assert_eq!(group.count(|command| matches!(command, Command::EffectDone { .. })), 1);
}

/// Regression: with log time an hour ahead, the device received an expiry that was an hour ahead too. A device that had been
/// offline for half a minute treated a late command as fresh.
#[tokio::test]
async fn the_expiry_that_a_device_receives_follows_the_wall_clock() {
    let group = LocalGroup::new(1, &[DOOR]);
    group.change(|state| state.clock = wall_now().plus(3_600_000));
    let mut gateway = Gateway::start(&group, 1);
    group.open_effect(EffectClass::Opening, 5_000, unlock());
    let message = gateway.next_delivery().await;
    let (_, command) = Format::read::<spalla_shared::device::CommandPayload>(&message.payload).expect("a command");
    assert!(command.expires_at <= wall_now().plus(5_000), "{command:?}");
}

#[tokio::test]
async fn an_opening_attempted_before_a_restart_is_unknown_and_never_resent() {
    let group = LocalGroup::new(1, &[DOOR]);
    let mut first = Gateway::start(&group, 1);
    let id = group.open_effect(EffectClass::Opening, 5_000, unlock());
    first.next_delivery().await;
    drop(first);
    let mut second = Gateway::start(&group, 2);
    node_up(&group, 2).await;
    attach(&group, NODE, 2 << 32).await;
    assert_eq!(group.change(|state| (state.effects.contains_key(&id), state.counters.opening_unknown)), (false, 1));
    // The next opening is sent, the old one is not.
    let next = group.open_effect(EffectClass::Opening, 5_000, unlock());
    assert_eq!(command_id(&second.next_delivery().await), format!("mesh.{next}"));
}

#[tokio::test]
async fn an_attempted_opening_is_not_resent_after_the_device_reconnects_here_but_its_answer_counts() {
    let group = LocalGroup::new(1, &[DOOR]);
    let up = Command::NodeUp { node: NodeId(2), site: "hq".into(), boot: 1, version: "test".into(), api: None };
    group.propose(up).await.unwrap();
    attach(&group, NodeId(2), 1).await;
    let answered = group.open_effect(EffectClass::Opening, 5_000, unlock());
    let silent = group.open_effect(EffectClass::Opening, 3_000, unlock());
    for effect in [answered, silent] {
        let receipt = group.propose(Command::EffectAttempt { effect, node: NodeId(2) }).await.unwrap();
        assert_eq!(receipt.reply, Ok(spalla_engine::Accepted::AttemptGranted));
    }
    let mut gateway = Gateway::start(&group, 1);
    attach(&group, NODE, 2).await;
    // Must work whether the dispatcher has scanned already or not.
    gateway.acknowledge(&format!("mesh.{answered}"), AckStatus::Done);
    assert_eq!(status(&outcome_of(&group, answered).await), "done");
    assert_eq!(status(&outcome_of(&group, silent).await), "unknown");
    assert!(gateway.delivered.try_recv().is_err());
}

#[tokio::test]
async fn an_opening_whose_grant_reply_was_lost_is_still_sent_once() {
    let group = LocalGroup::new(1, &[DOOR]);
    *group.replies_to_lose.lock() = 1;
    let mut gateway = Gateway::start(&group, 1);
    let id = group.open_effect(EffectClass::Opening, 5_000, unlock());
    let message = gateway.next_delivery().await;
    gateway.acknowledge(&command_id(&message), AckStatus::Done);
    assert_eq!(status(&outcome_of(&group, id).await), "done");
    assert!(gateway.delivered.try_recv().is_err());
}

#[tokio::test]
async fn nothing_is_sent_without_a_quorum_or_before_the_current_boot_is_registered() {
    let group = LocalGroup::new(1, &[DOOR]);
    *group.failing.lock() = Some(ProposeError::NoQuorum("mesh".into()));
    let mut isolated = Gateway::start(&group, 1);
    group.open_effect(EffectClass::Opening, 600, unlock());
    assert!(tokio::time::timeout(Duration::from_millis(900), isolated.next_delivery()).await.is_err(), "no quorum, no opening");
    drop(isolated);
    *group.failing.lock() = None;
    // Boot 2 is running, but the log only contains boot 1.
    let mut unregistered = Gateway::start(&group, 2);
    group.open_effect(EffectClass::Securing, 600, device_command("lock"));
    assert!(tokio::time::timeout(Duration::from_millis(300), unregistered.next_delivery()).await.is_err());
}

/// With random restarts, lost replies and lost quorums, each opening reaches the door at most once.
#[tokio::test]
async fn random_restarts_never_send_an_opening_twice() {
    use rand::{RngExt, SeedableRng};
    let mut sent_once = 0;
    for seed in 0..30 {
        let mut rng = rand::rngs::StdRng::seed_from_u64(seed);
        let group = LocalGroup::new(1, &[DOOR]);
        let mut boot = 1;
        let mut gateway = Gateway::start(&group, boot);
        let mut sent = BTreeMap::<String, u32>::new();
        for _ in 0..3 {
            group.open_effect(EffectClass::Opening, 5_000, unlock());
        }
        for _ in 0..6 {
            match rng.random_range(0..4) {
                0 => *group.replies_to_lose.lock() = 1,
                1 => *group.failing.lock() = Some(ProposeError::Unknown),
                2 => *group.failing.lock() = None,
                _ => {
                    while let Ok((_, message)) = gateway.delivered.try_recv() {
                        *sent.entry(command_id(&message)).or_default() += 1;
                    }
                    gateway.dispatcher.abort();
                    boot += 1;
                    let mut old = std::mem::replace(&mut gateway, Gateway::start(&group, boot));
                    let failing = group.failing.lock().take();
                    *group.replies_to_lose.lock() = 0;
                    node_up(&group, boot).await;
                    attach(&group, NODE, boot << 32).await;
                    *group.failing.lock() = failing;
                    group.open_effect(EffectClass::Opening, 5_000, unlock());
                    tokio::task::yield_now().await;
                    while let Ok((_, message)) = old.delivered.try_recv() {
                        *sent.entry(command_id(&message)).or_default() += 1;
                    }
                }
            }
            tokio::time::sleep(Duration::from_millis(rng.random_range(0..8))).await;
        }
        *group.failing.lock() = None;
        tokio::time::sleep(Duration::from_millis(60)).await;
        while let Ok((_, message)) = gateway.delivered.try_recv() {
            *sent.entry(command_id(&message)).or_default() += 1;
        }
        assert!(sent.values().all(|times| *times == 1), "seed {seed}: {sent:?}");
        sent_once += sent.len();
    }
    assert!(sent_once > 30, "most openings must be sent: {sent_once}");
}

#[tokio::test]
async fn an_unanswered_opening_is_unknown() {
    let group = LocalGroup::new(1, &[DOOR]);
    let mut gateway = Gateway::start(&group, 1);
    let id = group.open_effect(EffectClass::Opening, 3_000, unlock());
    gateway.next_delivery().await;
    assert_eq!(status(&outcome_of(&group, id).await), "unknown");
    assert!(gateway.delivered.try_recv().is_err());
    let offline = group.open_effect(EffectClass::Opening, 2_000, unlock());
    drop(gateway);
    let gateway = Gateway::start(&group, 1);
    *gateway.link.failing.lock() = Some(DeliverError::NotConnected);
    assert_eq!(status(&outcome_of(&group, offline).await), "device-offline", "it was certainly not sent");
    *gateway.link.failing.lock() = Some(DeliverError::Closed);
    let cut = group.open_effect(EffectClass::Opening, 3_000, unlock());
    assert_eq!(status(&outcome_of(&group, cut).await), "unknown", "it may have been sent");
}

#[tokio::test]
async fn a_securing_command_is_resent_with_the_same_id_until_answered() {
    let group = LocalGroup::new(1, &[DOOR]);
    let mut gateway = Gateway::start(&group, 1);
    let id = group.open_effect(EffectClass::Securing, 20_000, device_command("lock"));
    let first = command_id(&gateway.next_delivery().await);
    let second = command_id(&gateway.next_delivery().await);
    assert_eq!(first, second);
    gateway.acknowledge(&first, AckStatus::Failed);
    assert_eq!(status(&outcome_of(&group, id).await), "refused");
    assert_eq!(group.count(|command| matches!(command, Command::EffectAttempt { .. })), 0);
}

#[tokio::test]
async fn the_output_states_whether_the_sensor_confirmed_the_command() {
    let group = LocalGroup::new(1, &[DOOR]);
    let mut gateway = Gateway::start(&group, 1);
    let unconfirmed = group.open_effect(EffectClass::Securing, 5_000, device_command("lock"));
    let key = command_id(&gateway.next_delivery().await);
    gateway.acknowledge(&key, AckStatus::Done);
    let Outcome::Done { output } = outcome_of(&group, unconfirmed).await else { panic!() };
    assert_eq!(output.get("confirmed"), Some(&Value::Bool(false)));
    let confirmed = group.open_effect(EffectClass::Securing, 5_000, device_command("lock"));
    let key = command_id(&gateway.next_delivery().await);
    let now = wall_now();
    gateway.telemetry.record(&DeviceId::new(DOOR), "lock", Value::from("locked"), now, now, 10_000).unwrap();
    gateway.acknowledge(&key, AckStatus::Done);
    let Outcome::Done { output } = outcome_of(&group, confirmed).await else { panic!() };
    assert_eq!(output.get("confirmed"), Some(&Value::Bool(true)));
}

/// Rule S22: a barrier must not close onto a vehicle.
#[tokio::test]
async fn a_barrier_closes_only_while_a_live_reading_shows_that_its_loop_is_free() {
    for file in [
        include_str!("../../../../../config/profiles/parking-barrier.yaml"),
        include_str!("../../../../../config/profiles/goods-barrier.yaml"),
    ] {
        let group = LocalGroup::new(1, &[DOOR]);
        let Some(Resource::Profile(barrier)) = resource::read(file).expect("a profile").pop() else { panic!("{file}") };
        let name = barrier.name.clone();
        group.change(|state| {
            state.profiles.insert(name.clone(), Arc::new(barrier));
            state.devices.get_mut(&DeviceId::new(DOOR)).expect("declared").device.profile = name.clone();
        });
        let mut gateway = Gateway::start(&group, 1);
        let close = || group.open_effect(EffectClass::Securing, 20_000, device_command("close"));
        let report = |occupied: bool, age_ms: i64| {
            let (now, at) = (wall_now(), Timestamp(wall_now().millis() - age_ms));
            gateway.telemetry.record(&DeviceId::new(DOOR), "occupied", Value::Bool(occupied), at, now, 60_000).expect("has capacity");
        };
        // The loop has never reported.
        assert_eq!(status(&outcome_of(&group, close()).await), "refused", "{name}");
        report(true, 0);
        assert_eq!(status(&outcome_of(&group, close()).await), "refused", "{name}");
        report(false, 61_000);
        assert_eq!(status(&outcome_of(&group, close()).await), "refused", "{name}");
        report(false, 0);
        let id = close();
        let message = gateway.next_delivery().await;
        assert_eq!(command_id(&message), group.state().read().effects[&id].key.to_string(), "the first one that is sent");
        // A vehicle arrives before the device answers: the command is not resent.
        gateway
            .telemetry
            .record(&DeviceId::new(DOOR), "occupied", Value::Bool(true), wall_now(), wall_now(), 60_000)
            .expect("has capacity");
        assert_eq!(status(&outcome_of(&group, id).await), "refused", "{name}");
        assert!(gateway.delivered.try_recv().is_err(), "{name}");
    }
}

/// Regression: readings are timestamped by the gateway's clock. If log time was ahead of that clock, every reading was too old and no
/// opening was confirmed. If log time was behind, a reading from before the command confirmed it.
#[tokio::test]
async fn readings_are_compared_with_the_wall_clock_not_with_log_time() {
    let device = DeviceId::new(DOOR);
    for ahead_ms in [0, 3_600_000] {
        let group = LocalGroup::new(1, &[DOOR]);
        let mut gateway = Gateway::start(&group, 1);
        group.change(|state| state.clock = wall_now().plus(ahead_ms));
        for (before, confirmed) in [(true, false), (false, true)] {
            let record = |gateway: &Gateway| {
                let now = wall_now();
                gateway.telemetry.record(&device, "open", Value::Bool(true), now, now, 60_000).expect("telemetry has capacity");
            };
            if before {
                record(&gateway);
                // Timestamps have a resolution of one millisecond.
                while gateway.telemetry.latest(&device, "open", wall_now()).received_at == wall_now() {}
            }
            let id = group.open_effect(EffectClass::Opening, 5_000, device_command("raise"));
            let key = command_id(&gateway.next_delivery().await);
            if !before {
                record(&gateway);
            }
            gateway.acknowledge(&key, AckStatus::Done);
            let Outcome::Done { output } = outcome_of(&group, id).await else { panic!() };
            assert_eq!(
                output.get("confirmed"),
                Some(&Value::Bool(confirmed)),
                "log ahead by {ahead_ms} ms, reported before the command: {before}"
            );
        }
        let read = group.open_effect(
            EffectClass::Neutral,
            2_000,
            Request::ReadDevice { device: device.clone(), property: "open".into(), max_age_ms: 60_000 },
        );
        let Outcome::Done { output } = outcome_of(&group, read).await else { panic!("log ahead by {ahead_ms} ms") };
        assert_eq!(output.get("value"), Some(&Value::Bool(true)));
    }
}

/// Regression: two people opened a gate with one button at the same time. Each command was refused because of the other one.
#[tokio::test]
async fn of_two_simultaneous_openings_with_a_condition_the_first_is_sent() {
    let group = LocalGroup::new(1, &[DOOR]);
    let mut gateway = Gateway::start(&group, 1);
    let (door, now) = (DeviceId::new(DOOR), wall_now());
    gateway.telemetry.record(&door, "position", Value::from("closed"), now, now, 60_000).unwrap();
    // Both attempts are granted before either command is sent.
    let [first, second] = group.change(|state| {
        let (index, at) = (state.applied, wall_now());
        let mut context = ApplyContext::new(state, index, at);
        [1, 2].map(|order| {
            let id = context.open_effect(Owner::Detached, EffectClass::Opening, at.plus(5_000), device_command("impulse"));
            let attempt = Attempt { node: NODE, boot: 1, at: at.plus(order) };
            context.state.effects.get_mut(&id).unwrap().attempt = Some(attempt);
            id
        })
    });
    assert_eq!(status(&outcome_of(&group, second).await), "refused");
    let message = gateway.next_delivery().await;
    assert!(gateway.acknowledge(&command_id(&message), AckStatus::Done));
    assert_eq!(status(&outcome_of(&group, first).await), "done");
    assert!(gateway.delivered.try_recv().is_err(), "a second impulse would stop the gate");
}

#[tokio::test]
async fn a_follower_executes_leader_effects_only_after_it_becomes_leader() {
    let group = LocalGroup::new(1, &[DOOR]);
    group.set_leader(false);
    let _gateway = Gateway::start(&group, 1);
    let id = group.open_effect(EffectClass::Neutral, 10_000, Request::Notify { to: "a".into(), template: "t".into(), data: Value::Null });
    let other = group.open_effect(EffectClass::Neutral, 10_000, device_command("blink"));
    group.change(|state| {
        state.devices.get_mut(&DeviceId::new(DOOR)).unwrap().attached.as_mut().unwrap().node = NodeId(2);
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
    let read = |max_age_ms| Request::ReadDevice { device: DeviceId::new(DOOR), property: "lock".into(), max_age_ms };
    let unknown = group.open_effect(EffectClass::Neutral, 2_000, read(60_000));
    assert_eq!(status(&outcome_of(&group, unknown).await), "stale");
    let at = Timestamp(wall_now().millis() - 5_000);
    gateway.telemetry.record(&DeviceId::new(DOOR), "lock", Value::from("locked"), at, at, 60_000).unwrap();
    let old = group.open_effect(EffectClass::Neutral, 2_000, read(1_000));
    assert_eq!(status(&outcome_of(&group, old).await), "stale");
    let recent = group.open_effect(EffectClass::Neutral, 2_000, read(60_000));
    let Outcome::Done { output } = outcome_of(&group, recent).await else { panic!() };
    assert_eq!((output.get("value"), output.get("quality")), (Some(&Value::from("locked")), Some(&Value::from("live"))));
}

#[tokio::test]
async fn a_device_that_sends_cbor_receives_commands_in_cbor() {
    let group = LocalGroup::new(1, &[DOOR]);
    let mut gateway = Gateway::start(&group, 1);
    gateway.telemetry.set_format(&DeviceId::new(DOOR), Format::Cbor);
    group.open_effect(EffectClass::Neutral, 2_000, device_command("blink"));
    let message = gateway.next_delivery().await;
    assert_eq!(message.content_type.as_deref(), Some("application/cbor"));
    let (format, _): (_, spalla_shared::device::CommandPayload) = Format::read(&message.payload).unwrap();
    assert_eq!(format, Format::Cbor);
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
