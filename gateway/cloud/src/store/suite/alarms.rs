//! An alarm is one thing, in its building and here.

use super::*;
use serde_json::json;
use spalla_shared::cloud_messages::{AlarmHolder, AlarmReport, ReportedAlarm};

/// From the group of the building.
fn sent(after_seq: u64, at: i64, event: ReceivedEvent) -> Report {
    let header = BatchHeader { epoch: 1, acknowledged_seq: 0, after_seq };
    let events = vec![ReceivedEvent { seq: after_seq + 1, at: Timestamp(at), ..event }];
    report(Some("hq"), at, Content::Events(Batch { incarnation: "i".into(), header, events }))
}

fn raised(kind: &str, zone: Option<i64>) -> ReceivedEvent {
    let body = json!({ "source": "/sites/hq/devices/contact-1", "data": { "zone": zone } }).to_string();
    ReceivedEvent { body, ..event(0, EventClass::Alarm, &format!("spalla.device.{kind}")) }
}

fn listed(id: &str, kind: &str, at: i64) -> ReportedAlarm {
    let device = Some("hq/contact-1".into());
    ReportedAlarm { id: id.into(), alarm: Some(kind.into()), device, at: Timestamp(at), ..ReportedAlarm::default() }
}

fn summary(at: i64, open: &[ReportedAlarm]) -> Report {
    let alarms = Some(AlarmReport { open: open.to_vec(), has_more: false });
    report(Some("hq"), at, Content::Summary(Box::new(SiteSummary { site: "hq".into(), alarms, ..SiteSummary::default() })))
}

async fn open(store: &Store) -> Vec<ShownAlarm> {
    store.open_alarms(OLGA, 10, Timestamp(0)).await.expect("reads").shown
}

async fn alarms(store: &Store) -> Vec<ReportedAlarm> {
    open(store).await.into_iter().map(|shown| shown.alarm).collect()
}

#[tokio::test]
async fn events_and_summaries_make_one_alarm_in_whichever_order_they_arrive() {
    let holder = AlarmHolder { id: "user:gus".into(), title: "Gus".into() };
    let alarm = ReportedAlarm { repeats: 2, taken_by: Some(holder), ..listed("a", "forced", 10) };
    for position in 0..=3 {
        for store in stores().await {
            let route = AlarmRoute { id: 0, organisation: "acme".into(), label: String::new(), after_minutes: 0, url: "pager".into() };
            store.add_alarm_route(route, Timestamp(1)).await.expect("writes");
            let mut reports: Vec<Report> = (0..3).map(|seq| sent(seq, 10, raised("forced", None))).collect();
            reports.insert(position, summary(10, std::slice::from_ref(&alarm)));
            let mut notices = 0;
            for report in reports {
                write(&store, [report]).await;
                assert_eq!(open(&store).await.len(), 1, "the summary is report {position}");
                notices += store.take_notices(Timestamp(20)).await.expect("writes").len();
            }
            assert_eq!((alarms(&store).await, notices), (vec![alarm.clone()], 1));
            assert_eq!(store.fleet(OLGA).await.expect("reads").buildings[0].alarms, 1);
            write(&store, [summary(30, &[])]).await;
            assert!(open(&store).await.is_empty(), "it has ended in the building");
        }
    }
}

#[tokio::test]
async fn a_gateway_that_lists_no_alarms_has_its_repetitions_counted_and_its_zones_kept_apart() {
    for store in stores().await {
        let events = [raised("fire-confirmed", Some(1)), raised("forced", None), raised("forced", None), raised("fire-confirmed", Some(2))];
        write(&store, (0..).zip(events).map(|(seq, event)| sent(seq, 10, event))).await;
        let shown: Vec<_> = alarms(&store).await.iter().map(|alarm| (alarm.zone, alarm.repeats)).collect();
        assert_eq!(shown, [(Some(2), 0), (Some(1), 0), (None, 1)]);
    }
}

#[tokio::test]
async fn a_summary_ends_no_alarm_that_it_cannot_know() {
    for store in stores().await {
        write(&store, [sent(0, 10, raised("fire-confirmed", None)), summary(20, &[listed("a", "lost", 15)])]).await;
        assert_eq!(open(&store).await.len(), 2, "no flow of the building takes the fire");
        let cut = Some(AlarmReport { open: Vec::new(), has_more: true });
        for alarms in [None, cut] {
            let summary = SiteSummary { site: "hq".into(), alarms, ..SiteSummary::default() };
            write(&store, [report(Some("hq"), 30, Content::Summary(Box::new(summary)))]).await;
            assert_eq!(open(&store).await.len(), 2);
        }
    }
}

#[tokio::test]
async fn the_most_severe_alarm_that_waits_is_the_urgent_one() {
    for store in stores().await {
        let fire = listed("a", "fire-confirmed", 10);
        let urgent = async || store.open_alarms(OLGA, 0, Timestamp(0)).await.expect("reads").urgent.map(|shown| shown.alarm.id);
        write(&store, [summary(20, &[fire.clone(), listed("b", "lost", 15)])]).await;
        assert_eq!(urgent().await.as_deref(), Some("a"));
        let taken = ReportedAlarm { taken_by: Some(AlarmHolder::default()), ..fire };
        write(&store, [summary(30, &[taken, listed("b", "lost", 15)])]).await;
        assert_eq!((urgent().await.as_deref(), alarms(&store).await[0].id.as_str()), (Some("b"), "a"));
        assert_eq!(store.open_alarms("stranger", 10, Timestamp(0)).await.expect("reads").total, 0);
    }
}

#[tokio::test]
async fn an_acknowledged_alarm_stays_while_its_building_has_it_and_waits_again_if_it_repeats() {
    for store in stores().await {
        let acknowledged_by = async || open(&store).await.into_iter().map(|shown| shown.event.acknowledged_by).collect::<Vec<_>>();
        write(&store, [sent(0, 10, raised("forced", None))]).await;
        assert!(store.acknowledge_alarm(open(&store).await[0].event.id, OLGA, Timestamp(11)).await.expect("writes"));
        let alarm = listed("a", "forced", 10);
        write(&store, [summary(12, std::slice::from_ref(&alarm))]).await;
        assert_eq!(acknowledged_by().await, [Some(OLGA.to_owned())]);
        assert_eq!(store.take_alarm_answers(10, Timestamp(13)).await.expect("writes")[0].work_item, "a");
        write(&store, [summary(9_000, &[ReportedAlarm { repeats: 1, repeated_at: Some(Timestamp(9_000)), ..alarm }])]).await;
        write(&store, [sent(1, 9_000, raised("forced", None))]).await;
        assert_eq!(acknowledged_by().await, [None]);
    }
}

#[tokio::test]
async fn the_answer_of_a_guard_counts_once_also_after_the_summary_has_ended_the_alarm() {
    for store in stores().await {
        let body = json!({ "data": { "actor": "user:gus" } }).to_string();
        let answer = ReceivedEvent { subject: "a".into(), body, ..event(0, EventClass::Audit, "spalla.audit.work-item.completed") };
        let body = json!({ "data": { "alarm": "forced", "by": "user:gus" } }).to_string();
        let emitted = ReceivedEvent { body, ..event(0, EventClass::State, "spalla.alarm.acknowledged") };
        write(&store, [sent(0, 10, raised("forced", None)), summary(11, &[listed("a", "forced", 10)]), summary(60, &[])]).await;
        write(&store, [sent(1, 50, answer), sent(2, 50, emitted)]).await;
        let usage = store.usage_by_building(OLGA, 0, 1).await.expect("reads")[0].usage;
        assert_eq!((usage.answers, usage.answer_ms), (1, 40));
    }
}
