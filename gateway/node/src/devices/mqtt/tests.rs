//! Tests the driver and everything above it through the hooks of the broker, with an in-memory group.

use super::*;
use crate::auth::{credential_token, signed_claims};
use crate::devices::hub::DeviceOptions;
use crate::devices::telemetry::Quality;
use crate::effects::test_support::{LocalGroup, NODE};
use argon2::password_hash::PasswordHasher;
use spalla_broker::clock::wall_now;
use spalla_broker::hooks::{AuthError, Credentials, Hooks, Principal};
use spalla_broker::message::Qos;
use spalla_consensus::{Group, ProposeError};
use spalla_engine::doors::control::PRESENTATION_AGE_MAX_MS;
use spalla_engine::state::Attachment;
use spalla_engine::{Command, State};
use spalla_shared::device::AckStatus;
use spalla_shared::id::{Actor, CredentialId, DeviceId, GroupId, NodeId};
use spalla_shared::resource::{Client, Device, FlowDocument, Person, Resource};
use spalla_shared::semantics::DOORS;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::time::Duration;

const READER: &str = "hq/reader-1";

struct Fixture {
    mqtt: Arc<MqttDriver>,
    hub: Arc<DeviceHub>,
    group: Arc<LocalGroup>,
    key: ed25519_dalek::SigningKey,
}

fn fixture() -> Fixture {
    fixture_of_gateway(false)
}

fn fixture_of_gateway(joined: bool) -> Fixture {
    let group = LocalGroup::new(1, &[READER, "hq/door-1"]);
    group.change(|state| {
        state.nodes.get_mut(&NODE).unwrap().boot = 3;
        let hash = argon2::Argon2::default().hash_password(b"sesame").unwrap().to_string();
        let reader = state.devices.get_mut(&DeviceId::new(READER)).unwrap();
        reader.device.password_hash = Some(hash.into());
        reader.device.opens = Some(DeviceId::new("hq/door-1"));
    });
    let key = signed_claims::signing_key(&"07".repeat(32)).unwrap();
    let public = spalla_engine::state::identity::SigningKey { node: NODE, since: Timestamp(0) };
    group.change(|state| _ = state.identity.signing_keys.insert(signed_claims::public_key(&key).into(), public));
    let options = DeviceOptions { events_per_day: 200_000, isolation_timeout: Duration::from_secs(60) };
    let hub = DeviceHub::new(options, Ingress::new(NODE, 3, group.clone(), None), Vec::new());
    Fixture { mqtt: MqttDriver::new(LoginOptions { joined, allow_anonymous: false }, &hub), hub, group, key }
}

fn reader() -> Principal {
    Principal { client_id: "c".into(), name: format!("device:{READER}").into() }
}

fn message(topic: &str, payload: &str) -> Message {
    let topic = format!("spalla/v1/{READER}/{topic}");
    Message { topic, payload: payload.to_owned().into(), qos: Qos::AtLeastOnce, ..Message::default() }
}

fn login(username: Option<&str>, password: Option<&str>) -> Credentials {
    Credentials {
        client_id: "anything".into(),
        username: username.map(str::to_owned),
        password: password.map(|text| text.as_bytes().to_vec()),
        certificate_name: None,
        address: "127.0.0.1:1".parse().unwrap(),
    }
}

/// In the part of the log that it has applied so far, a password may not exist yet, or not be revoked yet.
#[tokio::test]
async fn a_new_gateway_defers_logins_until_it_has_applied_its_own_join() {
    let fixture = fixture_of_gateway(true);
    for password in ["sesame", "a newer one"] {
        assert_eq!(fixture.mqtt.authenticate(&login(Some(READER), Some(password))).await, Err(AuthError::Unavailable));
    }
    let counters = &fixture.mqtt.counters;
    assert_eq!((counters.logins_deferred.get(), counters.bad_credentials.get()), (2, 0));
    fixture.group.change(|state| state.roster.newest_id = NODE);
    assert!(fixture.mqtt.authenticate(&login(Some(READER), Some("sesame"))).await.is_ok());
}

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
async fn only_a_declared_device_with_its_password_can_log_in() {
    let fixture = fixture();
    let good = fixture.mqtt.authenticate(&login(Some(READER), Some("sesame"))).await.unwrap();
    assert_eq!(&*good.name, "device:hq/reader-1");
    for (username, password, refusal) in [
        (Some(READER), Some("wrong"), AuthError::BadCredentials),
        (Some("hq/door-1"), Some("sesame"), AuthError::BadCredentials),
        (Some("hq/unknown"), Some("sesame"), AuthError::BadCredentials),
        (None, Some("sesame"), AuthError::BadCredentials),
        (Some(READER), None, AuthError::NotAuthorised),
        (None, None, AuthError::NotAuthorised),
    ] {
        assert_eq!(fixture.mqtt.authenticate(&login(username, password)).await, Err(refusal), "{username:?} {password:?}");
    }
    assert_eq!(fixture.mqtt.counters.bad_credentials.get(), 6);
}

#[tokio::test]
async fn a_device_may_use_only_its_own_topics() {
    let fixture = fixture();
    let principal = reader();
    for (topic, may) in [
        ("spalla/v1/hq/reader-1/event/presented", true),
        ("spalla/v1/hq/reader-1/state/battery", true),
        ("spalla/v1/hq/reader-1/ack", true),
        ("spalla/v1/hq/reader-1/online", true),
        ("spalla/v1/hq/reader-1/command", false),
        ("spalla/v1/hq/door-1/event/presented", false),
        ("anything", false),
    ] {
        assert_eq!(fixture.mqtt.may_publish(&principal, topic), may, "{topic}");
    }
    for (filter, may) in [
        ("spalla/v1/hq/reader-1/command", true),
        ("spalla/v1/hq/door-1/command", false),
        ("spalla/v1/hq/+/command", false),
        ("#", false),
        ("$share/g/spalla/v1/hq/reader-1/command", false),
    ] {
        assert_eq!(fixture.mqtt.may_subscribe(&principal, filter), may, "{filter}");
    }
    let anonymous = Principal { client_id: "c".into(), name: "anonymous".into() };
    assert!(!fixture.mqtt.may_publish(&anonymous, "spalla/v1/hq/reader-1/ack"));
}

#[tokio::test]
async fn an_event_with_a_card_names_the_person_who_carries_it() {
    let fixture = fixture();
    let cards = rules(&["0042"]);
    let anna = Person { id: "anna@example.com".into(), cards, ..Person::default() };
    fixture.group.change(|state| {
        state.people.insert(anna.id.clone(), anna);
        state.rebuild_plans(spalla_shared::semantics::VERSION).unwrap();
        let profile = Arc::make_mut(state.profiles.get_mut("test").unwrap());
        let events = &mut profile.capabilities[0].events;
        events.insert("admitted".into(), events["presented"].clone());
    });
    for (data, holder) in [
        (r#"{"card":42,"holder":"user 7"}"#, Some("anna@example.com")),
        (r#"{"card":"43","holder":"user 7"}"#, Some("user 7")),
        (r#"{"card":null}"#, None),
    ] {
        let verdict = fixture.mqtt.publish(&reader(), &message("event/admitted", data)).await;
        assert!(matches!(verdict, Verdict::Accept { .. }), "{verdict:?}");
        let (event, _) = fixture.group.events().pop().unwrap();
        assert_eq!(event.data.get("holder").and_then(Value::as_str), holder, "{data}");
    }
}

fn board(change: impl FnOnce(&mut Client)) -> Client {
    let mut client = Client { name: "board".into(), ..Client::default() };
    change(&mut client);
    client
}

fn rules(rules: &[&str]) -> Vec<Arc<str>> {
    rules.iter().map(|rule| Arc::from(*rule)).collect()
}

#[tokio::test]
async fn the_rules_of_a_service_client_apply_to_every_message() {
    let fixture = fixture();
    let principal = Principal { client_id: "c".into(), name: "client:board".into() };
    let declare = |client: Client| fixture.group.change(|state| _ = state.clients.insert(client.name.clone(), client));
    // An undeclared client has no permissions.
    assert!(!fixture.mqtt.may_publish(&principal, "house/x") && !fixture.mqtt.may_subscribe(&principal, "house/x"));
    declare(board(|client| {
        client.publish = rules(&["house/#"]);
        client.subscribe = rules(&["group:lobby", "house/+"]);
        // The profile of the fixture can open something. A deploy would reject this rule, and the driver ignores it.
        client.commands = rules(&[READER, "group:lobby"]);
    }));
    fixture.group.change(|state| {
        let reader = state.devices.get_mut(&DeviceId::new(READER)).unwrap();
        reader.device.groups = rules(&["lobby"]);
    });
    for (topic, may) in [
        ("house/x", true),
        ("garden", false),
        ("spalla/v1/hq/reader-1/command", false),
        ("spalla/v1/hq/reader-1/state/x", false),
        ("spalla/v1/hq/none/command", false),
        ("spalla/anything", false),
    ] {
        assert_eq!(fixture.mqtt.may_publish(&principal, topic), may, "{topic}");
    }
    for (filter, may) in [
        ("house/x", true),
        ("house/#", false),
        ("spalla/v1/hq/reader-1/event/#", true),
        ("spalla/v1/hq/door-1/event/#", false),
        ("spalla/v1/hq/+/event/#", false),
        ("$SYS/broker/uptime", false),
        ("#", false),
    ] {
        assert_eq!(fixture.mqtt.may_subscribe(&principal, filter), may, "{filter}");
    }
    // A declared client receives device messages, but no credentials.
    let publish = async |topic: &str, payload: &str| fixture.mqtt.publish(&reader(), &message(topic, payload)).await;
    assert_eq!(publish("state/battery", "7").await, Verdict::Accept { route: true });
    assert_eq!(publish("event/presented", r#"{"token":"x"}"#).await, Verdict::Accept { route: false });
    assert!(matches!(publish("state/battery", "{").await, Verdict::Reject(_)));
}

#[tokio::test]
async fn a_client_certificate_is_accepted_for_its_own_device_until_revoked() {
    let fixture = fixture();
    let login = |certificate: &str, username: Option<&str>, password: Option<&str>| Credentials {
        client_id: "anything".into(),
        username: username.map(str::to_owned),
        password: password.map(|text| text.as_bytes().to_vec()),
        certificate_name: Some(certificate.into()),
        address: "127.0.0.1:1".parse().unwrap(),
    };
    let good = fixture.mqtt.authenticate(&login(READER, None, None)).await.unwrap();
    assert_eq!(&*good.name, "device:hq/reader-1");
    // A certificate that is shared by the whole site identifies no device, so the password decides.
    fixture.mqtt.authenticate(&login("all devices of hq", Some(READER), Some("sesame"))).await.unwrap();
    for wrong in [
        login("hq/none", None, None),
        login(READER, Some("hq/door-1"), None),
        login("hq/door-1", Some(READER), Some("sesame")),
        login("client:none", None, None),
    ] {
        assert_eq!(fixture.mqtt.authenticate(&wrong).await, Err(AuthError::NotAuthorised), "{wrong:?}");
    }
    fixture.group.change(|state| {
        state.devices.get_mut(&DeviceId::new(READER)).unwrap().device.password_hash = Some(Device::REVOKED.into());
        state.devices.get_mut(&DeviceId::new("hq/door-1")).unwrap().device.bridge = Some(DeviceId::new(READER));
    });
    for id in [READER, "hq/door-1"] {
        assert_eq!(fixture.mqtt.authenticate(&login(id, None, None)).await, Err(AuthError::NotAuthorised), "{id}");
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
async fn invalid_events_are_rejected_and_old_ones_marked_as_historical() {
    let fixture = fixture();
    let retained = Message { retain: true, ..message("event/presented", "{}") };
    assert!(matches!(fixture.mqtt.publish(&reader(), &retained).await, Verdict::Reject(_)));
    for (topic, payload) in [("event/presented", "{"), ("event/presented", "7"), ("state/x", "{"), ("ack", "{}"), ("nonsense", "{}")] {
        assert!(matches!(fixture.mqtt.publish(&reader(), &message(topic, payload)).await, Verdict::Reject(_)), "{topic} {payload}");
    }
    let undeclared = Message { topic: "spalla/v1/hq/unknown/event/x".into(), ..message("", "{}") };
    assert!(matches!(fixture.mqtt.publish(&reader(), &undeclared).await, Verdict::Reject(_)));
    assert!(fixture.group.events().is_empty());
    let (counts, unknown_device) = (&fixture.mqtt.counters, &fixture.hub.metrics.counters.unknown_device);
    assert_eq!([&counts.events_retained, &counts.undecodable, &counts.unknown_topic, unknown_device].map(Counter::get), [1, 4, 1, 1]);
    assert!(fixture.hub.telemetry.device(&DeviceId::new("hq/unknown"), wall_now()).is_none());
    let now = wall_now();
    let old = format!(r#"{{"time":{}}}"#, now.millis() - 11_000);
    let ahead = format!(r#"{{"time":{}}}"#, now.millis() + 3_600_000);
    for payload in [old.as_str(), r#"{"historical":true}"#, ahead.as_str()] {
        fixture.mqtt.publish(&reader(), &message("event/presented", payload)).await;
    }
    let committed = fixture.group.events();
    assert_eq!(committed.iter().map(|(_, historical)| *historical).collect::<Vec<_>>(), [true, true, true]);
    assert!(committed[2].0.time <= wall_now(), "a time in the future is replaced");
}

#[tokio::test]
async fn a_new_event_is_recent_even_if_log_time_is_ahead_of_the_clocks() {
    let fixture = fixture();
    let ahead = wall_now().plus(7_200_000);
    fixture.group.change(|state| state.clock = ahead);
    let old = format!(r#"{{"time":{}}}"#, wall_now().millis() - 11_000);
    let new = format!(r#"{{"time":{}}}"#, wall_now().millis());
    let reported = spalla_engine::state::civil_clock::CivilClock { lead_ms: 7_200_000, since: ahead, is_in_doubt: false };
    fixture.group.change(|state| state.civil_clock = reported);
    for payload in ["{}", old.as_str(), new.as_str()] {
        fixture.mqtt.publish(&reader(), &message("event/presented", payload)).await;
    }
    let committed = fixture.group.events();
    let ages: Vec<u64> = committed.iter().map(|(event, _)| ahead.since(event.time)).collect();
    assert_eq!(committed.iter().map(|(_, historical)| *historical).collect::<Vec<_>>(), [false, true, false]);
    assert!(ages[0] < 1_000 && ages[1] >= 10_000 && ages[2] < PRESENTATION_AGE_MAX_MS, "{ages:?}");
}

#[tokio::test]
async fn the_clock_of_a_device_that_stores_no_events_makes_no_live_event_late() {
    let fixture = fixture();
    fixture.group.change(|state| Arc::make_mut(state.profiles.get_mut("test").unwrap()).stores_events = Some(false));
    for offset_ms in [-wall_now().millis() + 1_539_420, -15_000, 3_600_000] {
        let time = wall_now().millis() + offset_ms;
        let live = message("event/presented", &format!(r#"{{"time":{time}}}"#));
        let stored = message("event/presented", &format!(r#"{{"time":{time},"historical":true}}"#));
        for (sent, is_late) in [(live.clone(), false), (Message { is_resend: true, ..live }, true), (stored, true)] {
            fixture.mqtt.publish(&reader(), &sent).await;
            assert_eq!(fixture.group.events().last().unwrap().1, is_late, "{offset_ms} ms: {sent:?}");
        }
        let shown = fixture.hub.telemetry.device(&DeviceId::new(READER), wall_now()).unwrap().clock_offset_ms.unwrap();
        assert!(shown.abs_diff(offset_ms) < PRESENTATION_AGE_MAX_MS, "{shown}");
    }
}

#[tokio::test]
async fn an_old_or_replayed_alarm_is_not_new_unless_the_panel_is_in_alarm() {
    let fixture = fixture();
    let publish = async |sent: Message| {
        let before = fixture.group.events().len();
        fixture.mqtt.publish(&reader(), &sent).await;
        fixture.group.events().into_iter().skip(before).find(|(event, _)| &*event.kind == "spalla.device.forced")
    };
    let alarm = |age_ms: i64| message("event/forced", &format!(r#"{{"time":{}}}"#, wall_now().millis() - age_ms));
    let recent = alarm(1_000);
    let first = publish(recent.clone()).await.unwrap();
    let replayed = publish(recent).await.unwrap();
    assert!(!first.1 && first.0.id == replayed.0.id, "the log drops the second one");
    assert!(publish(alarm(360_000)).await.unwrap().1);

    assert!(publish(message("state/status", r#""alarm""#)).await.is_none(), "it does not say which alarm");
    assert!(!publish(alarm(360_000)).await.unwrap().1);

    assert!(!publish(Message { retain: true, ..message("state/status", r#""forced""#) }).await.unwrap().1);
    assert!(publish(message("state/status", r#""forced""#)).await.is_none(), "it is still the same alarm");
}

/// The time of its first reception is a time of this gateway's clock.
#[tokio::test]
async fn a_repeated_event_is_recent_even_if_log_time_is_ahead_of_the_clocks() {
    let fixture = fixture();
    let ahead = wall_now().plus(7_200_000);
    fixture.group.change(|state| state.clock = ahead);
    *fixture.group.failing.lock() = Some(ProposeError::NoQuorum("mesh".into()));
    let presented = message("event/presented", "{}");
    assert!(matches!(fixture.mqtt.publish(&reader(), &presented).await, Verdict::RetryLater(_)));
    *fixture.group.failing.lock() = None;
    fixture.mqtt.publish(&reader(), &Message { is_resend: true, ..presented }).await;
    let committed = fixture.group.events();
    assert!(ahead.since(committed[0].0.time) < 1_000 && !committed[0].1, "{committed:?}");
}

/// Otherwise the exit would be older than the entry, and the person could not enter again.
#[tokio::test]
async fn a_passage_gets_the_time_of_reception_if_the_device_has_been_connected_for_a_while() {
    let fixture = fixture();
    fixture.group.change(|state| {
        let mut profile = (*state.profiles["test"]).clone();
        let passed = spalla_shared::device::EventSpec { title: None, alarm: false };
        profile.capabilities[0].events.insert("passed".into(), passed);
        state.profiles.insert("test".into(), Arc::new(profile));
    });
    fixture.mqtt.client_connected(&reader(), 9).await;
    let slow = wall_now().millis() - 300_000;
    let passed = message("event/passed", &format!(r#"{{"time":{slow},"direction":"out"}}"#));
    let stored = message("event/passed", &format!(r#"{{"time":{slow},"direction":"out","historical":true}}"#));
    fixture.mqtt.publish(&reader(), &passed).await;
    fixture.hub.connections.backdate_connection(&DeviceId::new(READER), Duration::from_secs(61));
    for sent in [&passed, &stored] {
        fixture.mqtt.publish(&reader(), sent).await;
    }
    let committed = fixture.group.events();
    let found: Vec<(bool, bool)> = committed.iter().map(|(event, historical)| (event.time.millis() == slow, *historical)).collect();
    assert_eq!(found, [(true, true), (false, false), (true, true)], "stored before the connection, live, stored");
}

#[tokio::test]
async fn a_stored_badge_event_opens_nothing_even_if_the_gateways_clock_is_behind() {
    // After a power cut the gateway's clock is two hours behind. The reader's clock is correct, and it sends the events that it
    // stored.
    let fixture = fixture();
    let true_time = wall_now().plus(7_200_000);
    fixture.group.change(|state| state.clock = true_time);
    for age_ms in [3_600_000, 7_200_000] {
        let stored = format!(r#"{{"time":{}}}"#, true_time.millis() - age_ms);
        fixture.mqtt.publish(&reader(), &message("event/presented", &stored)).await;
    }
    let committed = fixture.group.events();
    assert_eq!(committed.len(), 2);
    for (event, historical) in committed {
        let late = true_time.since(event.time) > PRESENTATION_AGE_MAX_MS;
        assert!(historical || late, "this event would open the door: {event:?}");
    }
}

/// A reader sends a badge event again when it could not be committed. The door must not open when the person has long gone.
#[tokio::test]
async fn a_presentation_that_is_sent_again_keeps_the_time_of_the_first_one() {
    let fixture = fixture();
    let presented = message("event/presented", r#"{"card":"1"}"#);
    *fixture.group.failing.lock() = Some(ProposeError::NoQuorum("mesh".into()));
    assert!(matches!(fixture.mqtt.publish(&reader(), &presented).await, Verdict::RetryLater(_)));
    let failed_at = wall_now();
    *fixture.group.failing.lock() = None;
    while wall_now() <= failed_at {
        tokio::task::yield_now().await;
    }
    let again = Message { is_resend: true, ..presented.clone() };
    fixture.mqtt.publish(&reader(), &again).await;
    let elsewhere = Message { payload: r#"{"card":"2"}"#.into(), ..again };
    fixture.mqtt.publish(&reader(), &elsewhere).await;
    let committed = fixture.group.events();
    assert!(committed[0].0.time <= failed_at && !committed[0].1, "{committed:?}");
    assert!(committed[1].1, "this gateway does not know when it was sent first");
}

#[tokio::test]
async fn a_token_is_replaced_by_the_result_of_its_verification() {
    let fixture = fixture();
    let id = CredentialId::new("00112233aabbccdd");
    let now = wall_now();
    let content = |valid_until| credential_token::Content {
        issuer: "m",
        credential: &id,
        holder: "Ada",
        kind: "qr",
        valid_from: Timestamp(0),
        valid_until,
        claims: &Value::Null,
    };
    let good = credential_token::sign(&content(now.plus(60_000)), &fixture.key).unwrap();
    let expired = credential_token::sign(&content(Timestamp(now.millis() - 60_000)), &fixture.key).unwrap();
    for token in [good.as_str(), &expired, "forged"] {
        let payload =
            Value::object([("token", Value::from(token)), ("verified", Value::Bool(true)), ("credentialId", Value::from("mine"))]);
        fixture.mqtt.publish(&reader(), &message("event/presented", &payload.to_json())).await;
    }
    fixture.mqtt.publish(&reader(), &message("event/presented", r#"{"credentialId":"mine","verified":true}"#)).await;
    let data: Vec<Value> = fixture.group.events().into_iter().map(|(event, _)| event.data).collect();
    let id = Value::from(id.as_str());
    assert_eq!(data[0], Value::object([("verified", Value::Bool(true)), ("credentialId", id.clone())]));
    let reason = |text: &str| ("reason", Value::from(text));
    assert_eq!(data[1], Value::object([("verified", Value::Bool(false)), ("credentialId", id), reason("expired")]));
    assert_eq!(data[2], Value::object([("verified", Value::Bool(false)), reason("not a token")]));
    assert_eq!(data[3], Value::empty_object(), "values from the reader itself are removed");
}

#[tokio::test]
async fn readings_reach_telemetry_and_acks_reach_their_executor() {
    let fixture = fixture();
    assert_eq!(fixture.mqtt.publish(&reader(), &message("state/battery", "71")).await, Verdict::Accept { route: false });
    let reading = fixture.hub.telemetry.latest(&DeviceId::new(READER), "battery", wall_now());
    assert_eq!((reading.value, reading.quality), (Value::Int(71), Quality::Live));
    let mut waiter = fixture.hub.acks.subscribe(&DeviceId::new(READER), "show", &"k".into());
    fixture.mqtt.publish(&reader(), &message("ack", r#"{"id":"k","status":"done"}"#)).await;
    assert_eq!(waiter.next().await.status, AckStatus::Done);
    fixture.mqtt.publish(&reader(), &message("ack", r#"{"id":"other","status":"done"}"#)).await;
    let counts = &fixture.hub.metrics.counters;
    assert_eq!([&counts.readings, &counts.acks_matched, &counts.acks_unmatched].map(Counter::get), [1, 1, 1]);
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

/// Regression: a device that subscribed in one connection and published in others was reported as disconnected after each publish.
#[tokio::test]
async fn a_device_is_connected_until_its_last_session_ends() {
    let fixture = fixture();
    fixture.mqtt.client_connected(&reader(), 9).await;
    fixture.mqtt.client_connected(&reader(), 10).await;
    let reporter = tokio::spawn(fixture.hub.clone().report_connections());
    let logged = |session: u64, expected: bool| {
        let session = (3 << 32) | session;
        fixture.group.logged(move |command| {
            matches!(command, Command::DeviceConnection { session: s, online, device, .. } if *s == session && *online == expected && device.as_str() == READER)
                .then_some(())
        })
    };
    logged(10, true).await;
    fixture.mqtt.publish(&reader(), &message("state/battery", "71")).await;
    fixture.mqtt.client_disconnected(&reader(), 10).await;
    fixture.hub.connections_synced().await;
    assert!(fixture.group.state().read().devices[&DeviceId::new(READER)].attached.is_some(), "its first session is still open");
    assert_eq!(fixture.hub.telemetry.latest(&DeviceId::new(READER), "battery", wall_now()).quality, Quality::Live);
    fixture.mqtt.client_disconnected(&reader(), 9).await;
    logged(10, false).await;
    assert_eq!(fixture.hub.telemetry.latest(&DeviceId::new(READER), "battery", wall_now()).quality, Quality::Stale);
    reporter.abort();
}

#[tokio::test]
async fn connections_are_reported_after_a_lost_quorum_and_after_a_restart() {
    let fixture = fixture();
    // The door was left attached by an earlier boot of this gateway; the reader is attached nowhere.
    fixture.group.change(|state| {
        state.devices.get_mut(&DeviceId::new(READER)).unwrap().attached = None;
    });
    *fixture.group.failing.lock() = Some(ProposeError::NoQuorum("mesh".into()));
    fixture.mqtt.client_connected(&reader(), 9).await;
    let reporter = tokio::spawn(fixture.hub.clone().report_connections());
    tokio::task::yield_now().await;
    *fixture.group.failing.lock() = None;
    let session = (3 << 32) | 9;
    fixture
        .group
        .logged(|command| matches!(command, Command::DeviceConnection { session: s, online: true, .. } if *s == session).then_some(()))
        .await;
    fixture
        .group
        .logged(|command| {
            matches!(command, Command::DeviceConnection { device, online: false, .. } if device.name() == "door-1").then_some(())
        })
        .await;
    // A newer session replaces the old one, whose late end is ignored.
    fixture.mqtt.client_connected(&reader(), 10).await;
    fixture.mqtt.client_disconnected(&reader(), 9).await;
    fixture
        .group
        .logged(|command| matches!(command, Command::DeviceConnection { session: s, online: true, .. } if *s == session + 1).then_some(()))
        .await;
    // The device connects to another gateway, which has priority although this gateway has not noticed the disconnection yet.
    fixture.group.change(|state| {
        let attachment = Attachment { node: NodeId(2), session: 1, since: Timestamp(0) };
        state.devices.get_mut(&DeviceId::new(READER)).unwrap().attached = Some(attachment);
    });
    fixture.mqtt.client_connected(&Principal { client_id: "d".into(), name: "device:hq/door-1".into() }, 11).await;
    fixture
        .group
        .logged(|command| {
            matches!(command, Command::DeviceConnection { device, online: true, .. } if device.name() == "door-1").then_some(())
        })
        .await;
    let reader_node = fixture.group.change(|state| state.devices[&DeviceId::new(READER)].attached.as_ref().map(|at| at.node));
    assert_eq!(reader_node, Some(NodeId(2)));
    reporter.abort();
}

#[tokio::test(start_paused = true)]
async fn a_connection_is_reported_only_after_the_boot_of_its_gateway() {
    let fixture = fixture();
    fixture.group.change(|state| state.nodes.get_mut(&NODE).unwrap().boot = 2);
    let session = || fixture.group.change(|state| state.devices[&DeviceId::new(READER)].attached.as_ref().map(|at| at.session));
    fixture.mqtt.client_connected(&reader(), 9).await;
    let reporter = tokio::spawn(fixture.hub.clone().report_connections());
    tokio::time::sleep(Duration::from_millis(100)).await;
    assert_ne!(session(), Some((3 << 32) | 9));
    let up = Command::NodeUp { node: NODE, site: "hq".into(), boot: 3, version: "test".into(), api: None };
    fixture.hub.ingress.mesh.propose(up).await.unwrap();
    tokio::time::sleep(Duration::from_millis(100)).await;
    assert_eq!(session(), Some((3 << 32) | 9));
    reporter.abort();
}
