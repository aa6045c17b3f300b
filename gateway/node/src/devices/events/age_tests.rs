//! Tests how old an event counts, whatever the clocks of the device and the gateway show.

use crate::devices::mqtt::tests::support::{READER, fixture, message, reader};
use spalla_broker::clock::wall_now;
use spalla_broker::hooks::{Hooks, Verdict};
use spalla_broker::message::Message;
use spalla_consensus::ProposeError;
use spalla_engine::doors::control::PRESENTATION_AGE_MAX_MS;
use spalla_shared::id::DeviceId;
use std::sync::Arc;
use std::time::Duration;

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
        let passed = spalla_shared::device::EventSpec::default();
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
