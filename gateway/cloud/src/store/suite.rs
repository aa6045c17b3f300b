//! What the store must do with each database. `TEST_POSTGRES` names a PostgreSQL server on which the tests may create databases, for example
//! `host=/tmp user=postgres`. Without it, they use only SQLite.

mod accounts;
mod alarms;
mod erasures;
mod figures;
mod labels;
mod lockdowns;
mod silences;

use super::*;
use crate::ingest::report::{Batch, Content, EventClass, ReceivedEvent};
use crate::rollout::{RolloutState, Target, TargetState};
use spalla_service::uplink::event_sequence::BatchHeader;
use spalla_shared::cloud_messages::{NodeState, SiteSummary};
use spalla_shared::event::OwnEvent;
use spalla_shared::id::NodeId;
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::HOUR_MS;
use std::sync::atomic::{AtomicU64, Ordering};

/// Sees all organisations.
const OLGA: &str = "olga";

/// An empty store of each kind, with Olga.
async fn stores() -> Vec<Store> {
    let mut stores = vec![Store::in_memory().expect("opens")];
    if let Ok(server) = std::env::var("TEST_POSTGRES") {
        stores.push(postgres(&server).await);
    }
    for store in &stores {
        store.set_operator(OLGA, "hash").await.expect("writes");
        store.set_role(OLGA, "", Some(Role::Administrator)).await.expect("writes");
    }
    stores
}

async fn postgres(server: &str) -> Store {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    let database = format!("spalla_test_{}_{}", std::process::id(), NEXT.fetch_add(1, Ordering::Relaxed));
    let (client, connection) = tokio_postgres::connect(server, tokio_postgres::NoTls).await.expect("connects");
    tokio::spawn(connection);
    for statement in ["DROP DATABASE IF EXISTS", "CREATE DATABASE"] {
        client.batch_execute(&format!("{statement} {database}")).await.expect("is allowed");
    }
    Store::connect(&format!("{server} dbname={database}"), None, OldMeshes::Refuse).await.expect("opens")
}

fn group(site: Option<&str>) -> GroupName {
    GroupName { organisation: "acme".into(), mesh: "campus".into(), site: site.map(str::to_owned) }
}

fn report(site: Option<&str>, at: i64, content: Content) -> Report {
    Report { group: group(site), encoding: Encoding::Json, received_at: Timestamp(at), content }
}

fn event(seq: u64, class: EventClass, kind: &str) -> ReceivedEvent {
    let body = format!("{{\"type\":\"{kind}\",\"data\":{{\"who\":\"Vera {seq}\"}}}}");
    ReceivedEvent { seq, class, at: Timestamp(5), site: Some("hq".into()), kind: kind.into(), subject: "hq/door-1".into(), body }
}

fn batch(epoch: u64, after_seq: u64, events: Vec<ReceivedEvent>) -> Report {
    let header = BatchHeader { epoch, acknowledged_seq: 0, after_seq };
    report(None, 100, Content::Events(Batch { incarnation: "i".into(), header, events }))
}

fn states(seqs: impl IntoIterator<Item = u64>) -> Vec<ReceivedEvent> {
    seqs.into_iter().map(|seq| event(seq, EventClass::State, "spalla.door.opened")).collect()
}

async fn write(store: &Store, reports: impl IntoIterator<Item = Report>) -> Vec<u64> {
    let reports: Vec<_> = reports.into_iter().collect();
    store.write(reports.into()).await.expect("writes").into_iter().map(|position| position.upto_seq).collect()
}

#[tokio::test]
async fn each_event_is_stored_once_and_acknowledged_without_gaps() {
    for store in stores().await {
        assert_eq!(write(&store, [batch(1, 0, states(1..=3)), batch(1, 5, states(6..=7))]).await, [3], "one position per stream");
        assert_eq!(write(&store, [batch(1, 0, states(1..=7))]).await, [7]);
        assert_eq!(write(&store, [batch(2, 7, states([8])), batch(1, 8, states([9]))]).await, [8], "the lease holder was replaced");
        assert_eq!(write(&store, [batch(1, 8, states([9]))]).await, [] as [u64; 0]);
        let totals = store.totals(group(None)).await.expect("reads");
        assert_eq!((totals.counts.received, totals.counts.duplicates, totals.stored_twice), (8, 5, 0));
        assert_eq!((totals.counts.lost, totals.counts.dropped, totals.counts.stale_epoch), (0, 0, 2));
    }
}

#[tokio::test]
async fn events_are_found_by_text_and_page() {
    for store in stores().await {
        write(&store, [batch(1, 0, states(1..=5))]).await;
        let find = async |text: &str, before: Option<i64>| {
            let filter = EventFilter { text: text.into(), before, limit: 2, ..EventFilter::default() };
            let page = store.events(OLGA, filter).await.expect("reads");
            let found: Vec<String> =
                page.events.iter().map(|event| event.event["data"]["who"].as_str().unwrap_or_default().into()).collect();
            (found, page.next)
        };
        assert_eq!(find("vera 4", None).await, (vec!["Vera 4".into()], None));
        assert_eq!(find("nobody", None).await, (vec![], None));
        let (found, next) = find("", None).await;
        assert_eq!(found, ["Vera 5", "Vera 4"]);
        assert_eq!(find("", next).await.0, ["Vera 3", "Vera 2"]);
    }
}

#[tokio::test]
async fn an_old_event_is_found_by_every_spelling_of_a_name() {
    for store in stores().await {
        let named = ReceivedEvent { body: r#"{"who":"María García"}"#.into(), ..event(1, EventClass::State, "x") };
        write(&store, [batch(1, 0, vec![named]), batch(1, 1, states(2..=501))]).await;
        for (text, found) in [("garcia maria", 1), ("GARCÍA", 1), ("Garcia, Maria", 1), ("Garcia, Vera", 0), ("vera", 10)] {
            let filter = EventFilter { text: text.into(), limit: 10, ..EventFilter::default() };
            assert_eq!(store.events(OLGA, filter).await.expect("reads").events.len(), found, "{text}");
        }
    }
}

#[tokio::test]
async fn alarms_stay_open_until_they_are_acknowledged_or_end() {
    for store in stores().await {
        let alarm = |seq, kind| event(seq, EventClass::Alarm, kind);
        write(
            &store,
            [batch(
                1,
                0,
                vec![alarm(1, "spalla.device.forced"), alarm(2, OwnEvent::ConnectionLost.as_str()), event(3, EventClass::State, "x")],
            )],
        )
        .await;
        let open = async || {
            let filter = EventFilter { alarms_only: true, limit: 10, ..EventFilter::default() };
            store.events(OLGA, filter).await.expect("reads").events
        };
        let alarms = open().await;
        assert_eq!(
            alarms.iter().map(|alarm| alarm.kind.as_str()).collect::<Vec<_>>(),
            [OwnEvent::ConnectionLost.as_str(), "spalla.device.forced"]
        );
        assert_eq!(store.fleet(OLGA).await.expect("reads").buildings[0].alarms, 2);
        write(&store, [batch(1, 3, vec![alarm(4, OwnEvent::ConnectionRestored.as_str())])]).await;
        assert_eq!(open().await.len(), 1);
        assert!(store.acknowledge_alarm(alarms[1].id, OLGA, Timestamp(9)).await.expect("writes"));
        assert!(!store.acknowledge_alarm(alarms[1].id, OLGA, Timestamp(9)).await.expect("writes"), "only once");
        assert!(open().await.is_empty());
        let all = store.events(OLGA, EventFilter { limit: 10, ..EventFilter::default() }).await.expect("reads").events;
        assert_eq!(all.last().and_then(|event| event.acknowledged_by.as_deref()), Some("olga"));
    }
}

#[tokio::test]
async fn an_acknowledgement_is_offered_to_its_building_until_it_is_removed_or_a_day_old() {
    for store in stores().await {
        let alarm = |seq, kind| event(seq, EventClass::Alarm, kind);
        write(&store, [batch(1, 0, vec![alarm(1, "spalla.device.forced"), alarm(2, "spalla.device.held")])]).await;
        let alarms = store.events(OLGA, EventFilter { limit: 10, ..EventFilter::default() }).await.expect("reads").events;
        for alarm in &alarms {
            assert!(store.acknowledge_alarm(alarm.id, OLGA, Timestamp(9)).await.expect("writes"));
        }
        let take = async |at| store.take_alarm_answers(10, Timestamp(at)).await.expect("reads");
        let first = take(10).await;
        assert_eq!((first.len(), first[0].building.site.as_deref(), &*first[0].by), (2, Some("hq"), OLGA));
        assert!(take(11).await.is_empty(), "they are on their way");
        store.remove_alarm_answer(first[0].event).await.expect("writes");
        assert_eq!((take(60_000).await.len(), take(25 * HOUR_MS).await.len()), (1, 0));
    }
}

#[tokio::test]
async fn an_alarm_that_a_guard_acknowledges_in_the_building_ends_here_too() {
    for store in stores().await {
        let alarm = |seq, kind| event(seq, EventClass::Alarm, kind);
        let body = r#"{"type":"spalla.alarm.acknowledged","data":{"alarm":"forced","by":"user:gus"}}"#;
        let acknowledged = ReceivedEvent { body: body.into(), ..event(3, EventClass::State, "spalla.alarm.acknowledged") };
        write(&store, [batch(1, 0, vec![alarm(1, "spalla.device.forced"), alarm(2, "spalla.device.held"), acknowledged])]).await;
        let events = store.events(OLGA, EventFilter { limit: 10, ..EventFilter::default() }).await.expect("reads").events;
        let ended: Vec<_> = events.iter().filter_map(|event| Some((event.kind.as_str(), event.acknowledged_by.as_deref()?))).collect();
        assert_eq!(ended, [("spalla.device.forced", "gus")]);
        assert_eq!(store.fleet(OLGA).await.expect("reads").buildings[0].alarms, 1);
    }
}

#[tokio::test]
async fn buildings_show_their_newest_summary_and_connection() {
    for store in stores().await {
        let state = |online| {
            Content::Gateway(
                NodeId(1),
                NodeState { online, at: Timestamp(0), role: String::new(), version: "1.2".into(), certificate_expires_at: None },
            )
        };
        let summary = |occupancy, stuck| {
            let summary = SiteSummary { site: "hq".into(), occupancy, instances_with_incident: stuck, ..SiteSummary::default() };
            Content::Summary(Box::new(summary))
        };
        let reports = [
            report(Some("hq"), 10, state(true)),
            report(Some("hq"), 11, summary(3, 1)),
            report(None, 12, summary(4, 2)),
            report(Some("hq"), 13, state(true)),
        ];
        write(&store, reports).await;
        let fleet = store.fleet(OLGA).await.expect("reads");
        let building = &fleet.buildings[0];
        assert_eq!((building.site.as_str(), building.people_inside, building.flows.stuck), ("hq", 4, 1));
        assert_eq!((fleet.meshes[0].flows.stuck, &*building.versions, building.disconnected_at), (2, &["1.2".to_owned()][..], None));

        write(&store, [report(Some("hq"), 20, state(false)), report(Some("hq"), 30, state(false))]).await;
        assert_eq!(store.fleet(OLGA).await.expect("reads").buildings[0].disconnected_at, Some(Timestamp(20)));
        write(&store, [report(Some("hq"), 40, state(true))]).await;

        // The gateway connects to another control plane with the same database. The first one notices the end of the old connection later.
        let other = Store { process: 2, ..store.clone() };
        write(&other, [report(Some("hq"), 41, state(true))]).await;
        write(&store, [report(Some("hq"), 42, state(false))]).await;
        let disconnected_at = async || store.fleet(OLGA).await.expect("reads").buildings[0].disconnected_at;
        assert_eq!(disconnected_at().await, None);
        other.report_process(Timestamp(50), Timestamp(0)).await.expect("writes");
        store.report_process(Timestamp(60), Timestamp(50)).await.expect("writes");
        assert_eq!(disconnected_at().await, None);
        store.report_process(Timestamp(70), Timestamp(51)).await.expect("writes");
        assert_eq!(disconnected_at().await, Some(Timestamp(70)), "the other process has ended");
    }
}

#[tokio::test]
async fn a_replaced_gateway_is_deleted_after_30_days() {
    for store in stores().await {
        let state = |node, online, version: &str| {
            let state = NodeState { online, at: Timestamp(0), role: String::new(), version: version.into(), certificate_expires_at: None };
            report(Some("hq"), 10, Content::Gateway(NodeId(node), state))
        };
        let versions_after = async |days: i64| {
            store.delete_old_gateways(Timestamp(days * 24 * HOUR_MS)).await.expect("writes");
            store.fleet(OLGA).await.expect("reads").buildings.remove(0).versions
        };
        write(&store, [state(1, true, "1"), state(1, false, "1")]).await;
        assert_eq!(versions_after(31).await, ["1"], "the building is unreachable");
        write(&store, [state(2, true, "2")]).await;
        assert_eq!(versions_after(29).await, ["1", "2"]);
        assert_eq!(versions_after(31).await, ["2"]);
    }
}

#[tokio::test]
async fn a_code_gives_one_login_to_one_mesh_within_its_time() {
    for store in stores().await {
        let member = |mesh: &str| Member { organisation: "acme".into(), mesh: mesh.into(), claimed_at: Timestamp(5) };
        let claim = async |code: u8, mesh: &str| store.claim([code; 32], member(mesh), [code; 32]).await.expect("writes");
        let far = Timestamp(i64::MAX);
        for (code, expires_at) in [(1, far), (2, far), (3, Timestamp(5))] {
            store.add_code([code; 32], "", expires_at).await.expect("writes");
        }
        assert_eq!(claim(1, "campus").await, ClaimResult::Claimed);
        assert_eq!(claim(1, "other").await, ClaimResult::InvalidCode, "a code works once");
        assert_eq!(claim(3, "other").await, ClaimResult::InvalidCode, "expired");
        assert_eq!(claim(2, "campus").await, ClaimResult::NameTaken);
        assert_eq!(store.members(OLGA).await.expect("reads"), [member("campus")]);
        assert_eq!(store.member_password("acme", "campus").await.expect("reads"), Some([1; 32]));
        assert!(store.revoke("acme", "campus").await.expect("writes"));
        assert!(!store.revoke("acme", "campus").await.expect("writes"));
        assert_eq!(claim(2, "campus").await, ClaimResult::Claimed, "the code was kept, and a revoked mesh can return");
    }
}

#[tokio::test]
async fn a_new_password_ends_the_sessions_of_the_operator() {
    for store in stores().await {
        let far = Timestamp(i64::MAX);
        store.add_session([1; 32], OLGA, far).await.expect("writes");
        store.add_session([2; 32], OLGA, far).await.expect("writes");
        let session = async |token| store.session([token; 32], Timestamp(1)).await.expect("reads").map(|operator| operator.name);
        assert_eq!(session(1).await.as_deref(), Some("olga"));
        assert_eq!(session(3).await, None);
        assert_eq!(store.session([1; 32], far).await.expect("reads"), None, "expired");
        store.end_session([1; 32]).await.expect("writes");
        assert_eq!((session(1).await, session(2).await.as_deref()), (None, Some("olga")));
        store.set_operator(OLGA, "other").await.expect("writes");
        assert_eq!(session(2).await, None);
        assert_eq!(store.operator_password(OLGA).await.expect("reads").as_deref(), Some("other"));
    }
}

#[tokio::test]
async fn old_events_are_deleted() {
    for store in stores().await {
        write(&store, [batch(1, 0, states(1..=5))]).await;
        assert_eq!(store.delete_events(Timestamp(100), 10).await.expect("writes"), 0);
        assert_eq!(store.delete_events(Timestamp(101), 3).await.expect("writes"), 3);
        assert_eq!(store.events(OLGA, EventFilter { limit: 10, ..EventFilter::default() }).await.expect("reads").events.len(), 2);
        assert_eq!(write(&store, [batch(1, 0, states(1..=5))]).await, [5], "they are not stored again");
        assert_eq!(store.totals(group(None)).await.expect("reads").counts.received, 5);
    }
}

#[tokio::test]
async fn operators_see_and_change_only_their_organisations() {
    for store in stores().await {
        store.add_code([1; 32], "acme", Timestamp(9)).await.expect("writes");
        let member = |organisation: &str| Member { organisation: organisation.into(), mesh: "campus".into(), claimed_at: Timestamp(5) };
        assert_eq!(store.claim([1; 32], member("other"), [1; 32]).await.expect("writes"), ClaimResult::InvalidCode);
        assert_eq!(store.claim([1; 32], member("acme"), [1; 32]).await.expect("writes"), ClaimResult::Claimed);
        write(&store, [batch(1, 0, vec![event(1, EventClass::Alarm, "spalla.device.forced")])]).await;
        for (name, organisation, role) in
            [("vera", "acme", Role::Viewer), ("rosa", "acme", Role::Responder), ("otto", "other", Role::Administrator)]
        {
            store.set_operator(name, "hash").await.expect("writes");
            store.set_role(name, organisation, Some(role)).await.expect("writes");
        }
        let seen = async |name: &str| {
            let filter = EventFilter { limit: 10, ..EventFilter::default() };
            let events = store.events(name, filter).await.expect("reads").events.len();
            (store.fleet(name).await.expect("reads").buildings.len(), events, store.members(name).await.expect("reads").len())
        };
        assert_eq!((seen(OLGA).await, seen("vera").await, seen("otto").await), ((1, 1, 1), (1, 1, 1), (0, 0, 0)));
        let alarm = store.events(OLGA, EventFilter { limit: 1, ..EventFilter::default() }).await.expect("reads").events[0].id;
        for (name, may) in [("vera", false), ("otto", false), ("rosa", true)] {
            assert_eq!(store.acknowledge_alarm(alarm, name, Timestamp(9)).await.expect("writes"), may, "{name}");
        }
        let names = async |name: &str| -> Vec<String> {
            store.operators(name).await.expect("reads").into_iter().map(|operator| operator.name).collect()
        };
        assert_eq!((names(OLGA).await.len(), names("rosa").await, names("otto").await), (4, vec![], vec!["otto".to_owned()]));

        store.add_session([7; 32], "otto", Timestamp(9)).await.expect("writes");
        store.set_role("otto", "other", None).await.expect("writes");
        assert_eq!(store.session([7; 32], Timestamp(1)).await.expect("reads"), None);
        assert_eq!(store.operator_password("otto").await.expect("reads"), None, "an operator without a role is deleted");
    }
}

#[tokio::test]
async fn texts_with_any_character_are_stored_and_found() {
    for store in stores().await {
        let strange =
            ReceivedEvent { subject: "hq/\0 100 %_\\".into(), body: r#"{"who":"100 %_\\"}"#.into(), ..event(1, EventClass::State, "x") };
        assert_eq!(write(&store, [batch(1, 0, vec![strange])]).await, [1]);
        for (text, found) in [("100 %_", 1), ("1%0", 0), ("100_%", 0), ("_\\", 1)] {
            let filter = EventFilter { text: text.into(), limit: 10, ..EventFilter::default() };
            assert_eq!(store.events(OLGA, filter).await.expect("reads").events.len(), found, "{text}");
        }
    }
}

#[tokio::test]
async fn usage_is_counted_per_hour_and_outlives_the_events() {
    for store in stores().await {
        let at = |event: ReceivedEvent, at| ReceivedEvent { at: Timestamp(at), ..event };
        let events = vec![
            at(event(1, EventClass::Audit, "spalla.audit.visit.arrived"), HOUR_MS),
            at(event(2, EventClass::Audit, "spalla.audit.access.granted"), HOUR_MS + 1),
            at(event(3, EventClass::Audit, "spalla.audit.access.denied"), 2 * HOUR_MS),
            at(event(4, EventClass::Alarm, "spalla.device.forced"), 2 * HOUR_MS),
            at(event(5, EventClass::Audit, "spalla.audit.door.forced"), 2 * HOUR_MS),
        ];
        let header = BatchHeader { epoch: 1, acknowledged_seq: 0, after_seq: 0 };
        let batch = Content::Events(Batch { incarnation: "i".into(), header, events });
        let summary = |occupancy| Content::Summary(Box::new(SiteSummary { site: "hq".into(), occupancy, ..SiteSummary::default() }));
        let end = 3 * HOUR_MS;
        write(&store, [report(None, end, batch), report(None, end, summary(7)), report(None, end, summary(5))]).await;
        let alarm =
            store.events(OLGA, EventFilter { alarms_only: true, limit: 1, ..EventFilter::default() }).await.expect("reads").events[0].id;
        store.acknowledge_alarm(alarm, OLGA, Timestamp(end)).await.expect("writes");
        store.delete_events(Timestamp(i64::MAX), 10).await.expect("writes");
        let all = store.usage_by_building(OLGA, 0, 10).await.expect("reads");
        let expected = Usage { visits: 1, entries: 1, refusals: 1, alarms: 1, answers: 1, answer_ms: HOUR_MS, people: 7 };
        assert_eq!((all.len(), all[0].site.as_deref(), all[0].usage), (1, Some("hq"), expected));
        let hours = store.usage_by_hour(OLGA, Some(all[0].building), 1, 3).await.expect("reads");
        assert_eq!(hours.iter().map(|(hour, usage)| (*hour, usage.entries, usage.alarms)).collect::<Vec<_>>(), [(1, 1, 0), (2, 0, 1)]);
        assert!(store.usage_by_building("stranger", 0, 10).await.expect("reads").is_empty());
    }
}

#[tokio::test]
async fn requests_and_responses_reach_the_other_process() {
    for store in stores().await {
        let other = Store { process: 26, ..store.clone() };
        let now = Timestamp(100_000);
        store.add_request(&group(None), "open", now).await.expect("writes");
        assert!(store.requests_of_others(0, now).await.expect("reads").is_empty(), "its own");
        let received = other.requests_of_others(0, now).await.expect("reads");
        assert_eq!((received.len(), &received[0].mesh, &*received[0].body), (1, &group(None), "open"));
        assert!(other.requests_of_others(received[0].number, now).await.expect("reads").is_empty());
        assert!(other.requests_of_others(0, Timestamp(160_000)).await.expect("reads").is_empty(), "too old");

        store.add_response("1a-77", &group(None), "done", now).await.expect("writes");
        assert!(store.take_responses().await.expect("reads").is_empty());
        assert_eq!(other.take_responses().await.expect("reads"), [("1a-77".into(), group(None), "done".into())]);
        assert!(other.take_responses().await.expect("reads").is_empty(), "each response once");
    }
}

#[tokio::test]
async fn a_new_rollout_replaces_the_previous_one() {
    for store in stores().await {
        let new = |documents: &str| NewRollout {
            organisation: "acme".into(),
            label: String::new(),
            documents: documents.into(),
            reason: "test".into(),
            signature: "s".into(),
            soak_ms: 5,
        };
        assert_eq!(store.start_rollout(new("a"), OLGA, Timestamp(1)).await.expect("writes"), None, "no meshes");
        for (code, mesh) in [(1, "campus"), (2, "north")] {
            store.add_code([code; 32], "", Timestamp(9)).await.expect("writes");
            let member = Member { organisation: "acme".into(), mesh: mesh.into(), claimed_at: Timestamp(5) };
            store.claim([code; 32], member, [code; 32]).await.expect("writes");
        }
        let first = store.start_rollout(new("a"), OLGA, Timestamp(1)).await.expect("writes").expect("meshes");
        let second = store.start_rollout(new("b"), OLGA, Timestamp(2)).await.expect("writes").expect("meshes");
        let states =
            async || store.rollouts(OLGA).await.expect("reads").iter().map(|rollout| (rollout.id, rollout.state)).collect::<Vec<_>>();
        assert_eq!(states().await, [(second, RolloutState::Running), (first, RolloutState::Cancelled)]);
        assert!(store.rollouts("stranger").await.expect("reads").is_empty());

        assert_eq!(store.take_rollouts(Timestamp(100_000)).await.expect("writes"), [second]);
        let other = Store { process: 26, ..store.clone() };
        assert!(other.take_rollouts(Timestamp(100_001)).await.expect("writes").is_empty(), "another process continues it");
        assert_eq!(other.take_rollouts(Timestamp(200_000)).await.expect("writes"), [second], "that process has ended");

        let mut target = store.rollout_targets(second).await.expect("reads").remove(0);
        (target.state, target.away_at, target.problems, target.wave) = (TargetState::Applied, Some(Timestamp(7)), 3, 2);
        store.update_target(second, "acme", &target).await.expect("writes");
        assert_eq!(store.rollout_targets(second).await.expect("reads")[0], target);
        let found = store.rollout(second).await.expect("reads").expect("exists");
        assert_eq!((found.meshes, found.applied, found.progress.soak_ms), (2, 1, 5));

        assert!(!store.set_rollout_state(second, RolloutState::Running, Timestamp(9)).await.expect("writes"), "it runs already");
        assert!(store.set_rollout_state(second, RolloutState::Cancelled, Timestamp(9)).await.expect("writes"));
        store.update_rollout(second, RolloutState::Done, "", 1, Timestamp(9)).await.expect("writes");
        assert_eq!(states().await[0], (second, RolloutState::Cancelled), "the operator has the last word");
    }
}

#[tokio::test]
async fn alarms_without_an_answer_escalate() {
    const MINUTE: i64 = 60_000;
    for store in stores().await {
        let route = |after_minutes, label: &str, url: &str| AlarmRoute {
            id: 0,
            organisation: "acme".into(),
            label: label.into(),
            after_minutes,
            url: url.into(),
        };
        for (after_minutes, label, url) in [(0, "", "guard"), (5, "", "manager"), (0, "night", "night-guard")] {
            store.add_alarm_route(route(after_minutes, label, url), Timestamp(2)).await.expect("writes");
        }
        let old = ReceivedEvent { at: Timestamp(1), ..event(1, EventClass::Alarm, "spalla.device.held") };
        write(&store, [batch(1, 0, vec![old, event(2, EventClass::Alarm, "spalla.device.forced")])]).await;
        let sent =
            async |at| store.take_notices(Timestamp(at)).await.expect("writes").into_iter().map(|notice| notice.url).collect::<Vec<_>>();
        assert_eq!(sent(10).await, ["guard"]);
        assert!(sent(10).await.is_empty(), "each once");
        let building = store.fleet(OLGA).await.expect("reads").buildings.remove(0);
        assert!(!store.set_labels(building.id, "stranger", &["night".into()]).await.expect("writes"));
        assert!(store.set_labels(building.id, OLGA, &["north".into(), "night".into()]).await.expect("writes"));
        assert_eq!(store.fleet(OLGA).await.expect("reads").buildings[0].labels, ["north", "night"]);
        let notices = store.take_notices(Timestamp(10)).await.expect("writes");
        assert_eq!(notices.iter().map(|notice| &*notice.url).collect::<Vec<_>>(), ["night-guard"]);
        store.return_notice(&notices[0]).await.expect("writes");
        assert_eq!(sent(6 * MINUTE).await, ["manager", "night-guard"], "the second one could not be sent before");
        let routes = store.alarm_routes(OLGA).await.expect("reads");
        assert_eq!((routes.len(), store.alarm_routes("stranger").await.expect("reads").len()), (3, 0));
        store.remove_alarm_route(routes[0].id).await.expect("writes");
        assert_eq!(store.alarm_routes(OLGA).await.expect("reads").len(), 2);
    }
}

#[tokio::test]
async fn a_late_alarm_escalates_once_and_its_notice_is_deleted_with_it() {
    for store in stores().await {
        for (url, created_at) in [("guard", 2), ("newer than the alarm", 6)] {
            let route = AlarmRoute { id: 0, organisation: "acme".into(), label: String::new(), after_minutes: 0, url: url.into() };
            store.add_alarm_route(route, Timestamp(created_at)).await.expect("writes");
        }
        let late = 5 * HOUR_MS;
        let alarm = |incarnation: &str| {
            let header = BatchHeader { epoch: 1, acknowledged_seq: 0, after_seq: 0 };
            let events = vec![event(1, EventClass::Alarm, "spalla.device.forced")];
            report(None, late, Content::Events(Batch { incarnation: incarnation.into(), header, events }))
        };
        let sent = async |after_ms: i64| store.take_notices(Timestamp(late + after_ms)).await.expect("writes").len();
        write(&store, [alarm("first")]).await;
        assert_eq!((sent(0).await, sent(HOUR_MS).await, sent(60_000).await), (0, 0, 1));
        write(&store, [alarm("restored")]).await;
        assert_eq!(sent(60_000).await, 0);
        store.delete_events(Timestamp(i64::MAX), 10).await.expect("writes");
        write(&store, [alarm("third")]).await;
        assert_eq!(sent(60_000).await, 1, "in SQLite, it has the id of the first one");
    }
}
