//! Tests which groups get an event, and when its device is acknowledged.

use crate::devices::hub::{DeviceHub, DeviceOptions};
use crate::devices::mqtt::tests::support::{READER, fixture, message, reader};
use crate::devices::mqtt::{LoginOptions, MqttDriver};
use crate::effects::test_support::{LocalGroup, NODE};
use crate::ingress::Ingress;
use spalla_broker::clock::wall_now;
use spalla_broker::hooks::{Hooks, Principal, Verdict};
use spalla_broker::message::{Message, Qos};
use spalla_consensus::{Group, ProposeError};
use spalla_engine::{Command, State};
use spalla_shared::id::{Actor, GroupId};
use spalla_shared::resource::{FlowDocument, Resource};
use spalla_shared::semantics::DOORS;
use spalla_shared::value::Value;
use std::sync::Arc;
use std::time::Duration;

#[tokio::test(start_paused = true)]
async fn a_new_gateway_keeps_no_event_from_a_building_that_it_has_not_loaded() {
    for name in ["presented", "passed", "admitted", "refused", "exit-requested", "checkin", "document-read", "opened", "forced", "humming"]
    {
        let mesh = LocalGroup::new(3, &[READER]);
        let site = LocalGroup::with_id(GroupId::of_site(&"hq".into()), 3, &[READER]);
        mesh.change(|state| {
            state.semantics = DOORS;
            let events = &mut Arc::make_mut(state.profiles.get_mut("test").unwrap()).capabilities[0].events;
            let plain = events["humming"].clone();
            events.entry(name.into()).or_insert(plain);
        });
        let mut loaded = site.change(|state| std::mem::replace(state, State::new(state.group.clone())));
        loaded.semantics = DOORS;
        loaded.mesh_mirror.get_or_insert_default().mirrored_index = 1;
        let options = DeviceOptions { events_per_day: 200_000, isolation_timeout: Duration::from_secs(60) };
        let hub = DeviceHub::new(options, Ingress::new(NODE, 3, mesh.clone(), Some(site.clone())), Vec::new());
        let mqtt = MqttDriver::new(LoginOptions { joined: false, allow_anonymous: false }, &hub);
        let event = message(&format!("event/{name}"), "{}");

        let verdict = mqtt.publish(&reader(), &event).await;
        assert_eq!(matches!(verdict, Verdict::RetryLater(_)), name != "humming", "{name}: {verdict:?}");
        assert_eq!(mesh.events().len(), usize::from(name == "forced"), "{name}");

        site.change(|state| *state = loaded);
        assert!(matches!(mqtt.publish(&reader(), &event).await, Verdict::Accept { .. }), "{name}");
        let is_access = ["presented", "passed", "admitted", "refused"].contains(&name);
        assert_eq!(site.count(|command| matches!(command, Command::Site(_))), usize::from(is_access), "{name}");

        site.change(|state| *state = State::new(state.group.clone()));
        tokio::time::advance(Duration::from_secs(30)).await;
        assert!(matches!(mqtt.publish(&reader(), &event).await, Verdict::Accept { .. }), "{name} holds up later alarms");
    }
}

#[tokio::test]
async fn an_alarm_reaches_each_group_whatever_the_other_one_does() {
    for (has_mesh, has_site) in [(true, true), (false, true), (true, false)] {
        let mesh = LocalGroup::new(3, &[READER]);
        let site = LocalGroup::with_id(GroupId::of_site(&"hq".into()), 3, &[READER]);
        let alarm = spalla_library::find("spalla/alarm").unwrap().resource().unwrap();
        for (group, has_quorum) in [(&mesh, has_mesh), (&site, has_site)] {
            group.change(|state| state.semantics = spalla_shared::semantics::VERSION);
            let deploy = spalla_engine::declare::validation::deploy(&group.state().read(), vec![alarm.clone()], Actor::system()).unwrap();
            group.propose(deploy).await.unwrap().reply.unwrap();
            *group.failing.lock() = (!has_quorum).then_some(ProposeError::Unknown);
        }
        site.change(|state| state.mesh_mirror.get_or_insert_default().mirrored_index = 1);
        let options = DeviceOptions { events_per_day: 200_000, isolation_timeout: Duration::from_secs(60) };
        let hub = DeviceHub::new(options, Ingress::new(NODE, 3, mesh.clone(), Some(site.clone())), Vec::new());
        let mqtt = MqttDriver::new(LoginOptions { joined: false, allow_anonymous: false }, &hub);

        let verdict = mqtt.publish(&reader(), &message("event/forced", "{}")).await;
        assert_eq!(matches!(verdict, Verdict::Accept { .. }), has_site, "{verdict:?}");
        assert_eq!((mesh.events().len(), site.events().len()), (usize::from(has_mesh), usize::from(has_site)));
        let is_queued = site.state().read().relay.outboxes.contains_key(&GroupId::mesh());
        assert_eq!(is_queued, !has_mesh, "the mesh group gets it later");
    }
}

#[tokio::test]
async fn the_profile_decides_which_events_reach_the_guards() {
    for (name, is_alarm) in [("abduction", true), ("humming", false)] {
        let site = LocalGroup::with_id(GroupId::of_site(&"hq".into()), 3, &[READER]);
        let mesh = LocalGroup::new(3, &[READER]);
        for group in [&mesh, &site] {
            group.change(|state| {
                state.semantics = spalla_shared::semantics::VERSION;
                let events = &mut Arc::make_mut(state.profiles.get_mut("test").unwrap()).capabilities[0].events;
                events.insert("abduction".into(), events["forced"].clone());
            });
            let alarm = spalla_library::find("spalla/alarm").unwrap().resource().unwrap();
            let deploy = spalla_engine::declare::validation::deploy(&group.state().read(), vec![alarm.clone()], Actor::system()).unwrap();
            group.propose(deploy).await.unwrap().reply.unwrap();
        }
        site.change(|state| state.mesh_mirror.get_or_insert_default().mirrored_index = 1);
        let options = DeviceOptions { events_per_day: 200_000, isolation_timeout: Duration::from_secs(60) };
        let hub = DeviceHub::new(options, Ingress::new(NODE, 3, mesh, Some(site.clone())), Vec::new());
        let mqtt = MqttDriver::new(LoginOptions { joined: false, allow_anonymous: false }, &hub);

        assert!(matches!(mqtt.publish(&reader(), &message(&format!("event/{name}"), "{}")).await, Verdict::Accept { .. }));
        assert_eq!(site.state().read().open_work_items().count(), usize::from(is_alarm), "{name}");
    }
}

#[tokio::test]
async fn an_event_is_acknowledged_only_after_it_is_committed() {
    let fixture = fixture();
    let badge = message("event/presented", r#"{"id":"e1","card":"7"}"#);
    *fixture.group.failing.lock() = Some(ProposeError::NoQuorum("mesh".into()));
    assert!(matches!(fixture.mqtt.publish(&reader(), &badge).await, Verdict::RetryLater(_)));
    assert!(fixture.group.events().is_empty());
    *fixture.group.failing.lock() = None;
    assert_eq!(fixture.mqtt.publish(&reader(), &badge).await, Verdict::Accept { route: false });
    let committed = fixture.group.events();
    let (event, historical) = &committed[0];
    assert_eq!((&*event.id, &*event.source, &*event.kind), ("e1", "/sites/hq/devices/reader-1", "spalla.device.presented"));
    assert_eq!((event.subject.as_deref(), *historical), (Some(READER), false));
    // The reply is lost: the same event is proposed again with the same id.
    *fixture.group.replies_to_lose.lock() = 1;
    let next = message("event/presented", r#"{"card":"7"}"#);
    assert_eq!(fixture.mqtt.publish(&reader(), &next).await, Verdict::Accept { route: false });
    let committed = fixture.group.events();
    assert_eq!(committed.len(), 3);
    assert_eq!(committed[1].0, committed[2].0, "both proposals contain the same event");
    // Presenting the same badge twice is two events.
    fixture.mqtt.publish(&reader(), &next).await;
    assert_ne!(fixture.group.events()[3].0.id, committed[1].0.id);
}

#[tokio::test]
async fn an_event_without_an_id_keeps_its_id_when_it_is_sent_again() {
    let fixture = fixture();
    let badge = message("event/presented", r#"{"card":"7"}"#);
    // It is committed, but no reply arrives.
    *fixture.group.replies_to_lose.lock() = u32::MAX;
    assert!(matches!(fixture.mqtt.publish(&reader(), &badge).await, Verdict::RetryLater(_)));
    *fixture.group.replies_to_lose.lock() = 0;
    for _ in 0..2 {
        assert_eq!(fixture.mqtt.publish(&reader(), &badge).await, Verdict::Accept { route: false });
    }
    let mut ids: Vec<_> = fixture.group.events().into_iter().map(|(event, _)| event.id).collect();
    ids.dedup();
    assert_eq!(ids.len(), 2, "one id for the first message, another one for the second");
}

/// Its sender does not repeat it, so an equal message is a new event with a time of its own.
#[tokio::test]
async fn an_event_with_qos_0_is_rejected_without_a_quorum_and_not_remembered() {
    let fixture = fixture();
    let badge = Message { qos: Qos::AtMostOnce, ..message("event/presented", r#"{"card":"7"}"#) };
    *fixture.group.replies_to_lose.lock() = u32::MAX;
    assert!(matches!(fixture.mqtt.publish(&reader(), &badge).await, Verdict::Reject(_)));
    *fixture.group.replies_to_lose.lock() = 0;
    assert_eq!(fixture.mqtt.publish(&reader(), &badge).await, Verdict::Accept { route: false });
    let committed = fixture.group.events();
    assert_ne!(committed[0].0.id, committed[committed.len() - 1].0.id);
}

#[tokio::test]
async fn only_events_that_something_depends_on_are_committed() {
    let fixture = fixture();
    let door = Principal { client_id: "d".into(), name: "device:hq/door-1".into() };
    let from_door = |topic: &str, payload: &str| Message { topic: format!("spalla/v1/hq/door-1/{topic}"), ..message("", payload) };
    for (topic, payload) in [("event/humming", "{}"), ("state/temperature", "40")] {
        assert_eq!(fixture.mqtt.publish(&door, &from_door(topic, payload)).await, Verdict::Accept { route: false });
    }
    assert!(fixture.group.events().is_empty());
    assert_eq!(fixture.hub.metrics.counters.events_local.get(), 2);
    // An alarm is always committed; a reading only if a flow listens to it.
    fixture.mqtt.publish(&door, &from_door("event/forced", "{}")).await;
    // An alarm of a device whose clock is ahead is recent too, so that it starts flows.
    let ahead = format!(r#"{{"time":{}}}"#, wall_now().millis() + 3_600_000);
    fixture.mqtt.publish(&door, &from_door("event/forced", &ahead)).await;
    // The same applies to a slightly older alarm, because our clock may be ahead. Only an alarm that was stored for long is
    // historical.
    for old_ms in [60_000, 400_000] {
        let old = format!(r#"{{"time":{}}}"#, wall_now().millis() - old_ms);
        fixture.mqtt.publish(&door, &from_door("event/forced", &old)).await;
    }
    assert_eq!(fixture.group.events().iter().map(|(_, historical)| *historical).collect::<Vec<_>>(), [false, false, false, true]);
    let flow = r#"
document: { dsl: '1.0.3', namespace: test, name: too-warm, version: '1.0.0' }
schedule: { on: { one: { with: { type: spalla.telemetry.temperature } } } }
do:
  - note: { set: { seen: true } }
"#;
    let document = spalla_shared::flow::check(flow).expect("a good flow").document;
    let resources = vec![Resource::Flow(FlowDocument::new(document))];
    let deploy = spalla_engine::declare::validation::deploy(&fixture.group.state().read(), resources, Actor::system()).unwrap();
    fixture.group.propose(deploy).await.unwrap().reply.expect("deployed");
    fixture.mqtt.publish(&door, &from_door("state/temperature", r#"{"value":41,"time":7}"#)).await;
    let committed = fixture.group.events().split_off(4);
    let kinds: Vec<&str> = committed.iter().map(|(event, _)| &*event.kind).collect();
    assert_eq!(kinds, ["spalla.telemetry.temperature"]);
    let (device, property) = (Value::from("hq/door-1"), Value::from("temperature"));
    let data = [("device", device), ("property", property), ("value", Value::Int(41)), ("previous", Value::Int(40))];
    assert_eq!((&committed[0].0.data, committed[0].1), (&Value::object(data), true), "an old reading");
    // If our clock is an hour behind after a power cut, a reading that was stored for half an hour appears to come from the future.
    let ahead = format!(r#"{{"value":43,"time":{}}}"#, wall_now().millis() + 1_800_000);
    fixture.mqtt.publish(&door, &from_door("state/temperature", &ahead)).await;
    assert!(fixture.group.events()[5].1, "its true age is unknown");
    fixture.mqtt.publish(&door, &from_door("state/temperature", "42")).await;
    assert!(!fixture.group.events()[6].1, "a current reading");
    assert_eq!(fixture.group.state().read().counters.started, 1, "the current reading starts the flow");
}
