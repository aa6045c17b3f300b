//! Tests the logins, topics and connections of the driver.

mod bridges;
pub mod support;
mod troubles;

use crate::auth::credential_token;
use crate::devices::telemetry::Quality;
use crate::effects::test_support::NODE;
use spalla_broker::clock::wall_now;
use spalla_broker::hooks::{AuthError, Credentials, Hooks, Principal, Verdict};
use spalla_broker::message::Message;
use spalla_consensus::{Group, ProposeError};
use spalla_engine::Command;
use spalla_engine::state::Attachment;
use spalla_service::metric::Counter;
use spalla_shared::device::AckStatus;
use spalla_shared::id::{CredentialId, DeviceId, NodeId};
use spalla_shared::resource::{Client, Device, Person};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;
use std::time::Duration;
use support::{READER, fixture, fixture_of_gateway, message, reader};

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
