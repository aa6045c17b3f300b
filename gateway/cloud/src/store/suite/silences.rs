//! A building or a mesh that stops reporting reaches a person, once.

use super::*;

const SECOND_MS: i64 = 1_000;

async fn connect(store: &Store, sites: &[&str], online: bool, at_s: i64) {
    let state = NodeState { online, at: Timestamp(0), role: String::new(), version: String::new(), certificate_expires_at: None };
    write(store, sites.iter().map(|site| report(Some(site), at_s * SECOND_MS, Content::Gateway(NodeId(1), state.clone())))).await;
}

/// The open alarms at that time, each as its building.
async fn watch(store: &Store, at_s: i64) -> Vec<String> {
    let now = Timestamp(at_s * SECOND_MS);
    store.watch_silences(Timestamp(0), now).await.expect("writes");
    let open = store.open_alarms(OLGA, 10, now).await.expect("reads").shown;
    open.into_iter().map(|shown| shown.event.site.unwrap_or_else(|| "whole mesh".into())).collect()
}

#[tokio::test]
async fn a_silence_is_one_alarm_that_escalates_and_ends_by_itself() {
    for store in stores().await {
        connect(&store, &["hq", "plant"], true, 1).await;
        let route = AlarmRoute { id: 0, organisation: "acme".into(), label: "north".into(), after_minutes: 0, url: "pager".into() };
        store.add_alarm_route(route, Timestamp(1)).await.expect("writes");
        let plant = store.fleet(OLGA).await.expect("reads").buildings[1].id;
        store.set_labels(plant, OLGA, &["north".into()]).await.expect("writes");
        let sent = async |at_s: i64| store.take_notices(Timestamp(at_s * SECOND_MS)).await.expect("writes").len();

        connect(&store, &["plant"], false, 100).await;
        assert!(watch(&store, 110).await.is_empty(), "it may be a restart");
        assert!(!store.watch_silences(Timestamp(101 * SECOND_MS), Timestamp(125 * SECOND_MS)).await.expect("writes"), "we were away");
        assert_eq!((watch(&store, 125).await, sent(125).await), (vec!["plant".to_owned()], 1));
        assert_eq!((watch(&Store { process: 2, ..store.clone() }, 130).await.len(), sent(130).await), (1, 0));
        connect(&store, &["plant"], true, 140).await;
        assert!(watch(&store, 141).await.is_empty());

        connect(&store, &["hq"], false, 200).await;
        connect(&store, &["plant"], false, 210).await;
        assert_eq!((watch(&store, 225).await, sent(225).await), (vec!["whole mesh".to_owned()], 1));
        connect(&store, &["hq"], true, 300).await;
        assert_eq!(watch(&store, 305).await, ["whole mesh"]);
        assert_eq!(watch(&store, 325).await, ["plant"], "it has not returned with the others");
    }
}

#[tokio::test]
async fn a_silence_that_the_other_buildings_report_too_is_one_alarm() {
    for is_first_here in [true, false] {
        for store in stores().await {
            connect(&store, &["hq", "plant"], true, 1).await;
            connect(&store, &["hq"], false, 100).await;
            watch(&store, if is_first_here { 125 } else { 101 }).await;
            let problem = ReceivedEvent { subject: "building-silent/hq//".into(), ..event(1, EventClass::Alarm, "spalla.problem.raised") };
            write(&store, [batch(1, 0, vec![problem])]).await;
            assert_eq!(watch(&store, 130).await, ["hq"]);
        }
    }
}

#[tokio::test]
async fn a_mesh_that_does_not_return_after_a_start_is_raised_within_a_minute() {
    for store in stores().await {
        connect(&store, &["hq"], true, 1).await;
        connect(&store, &["hq"], false, 100).await;
        let mut raised = Vec::new();
        for since_start_s in [30, 45, 365] {
            let now = Timestamp((1_000 + since_start_s) * SECOND_MS);
            raised.push(store.watch_silences(Timestamp(1_000 * SECOND_MS), now).await.expect("writes"));
        }
        assert_eq!(raised, [false, true, false]);
    }
}

#[tokio::test]
async fn an_acknowledged_silence_is_not_raised_again() {
    for store in stores().await {
        connect(&store, &["hq"], true, 1).await;
        connect(&store, &["hq"], false, 100).await;
        assert_eq!(watch(&store, 125).await, ["hq"]);
        let alarm = store.open_alarms(OLGA, 1, Timestamp(0)).await.expect("reads").shown[0].event.id;
        assert!(store.acknowledge_alarm(alarm, OLGA, Timestamp(126 * SECOND_MS)).await.expect("writes"));
        assert!(watch(&store, 500).await.is_empty());
    }
}
