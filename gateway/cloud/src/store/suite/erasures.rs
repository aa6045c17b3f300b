//! Erasures of meshes, and the documents of old rollouts.

use super::lockdowns::connect;
use super::*;
use serde_json::json;
use spalla_shared::erasure::Erasure;
use spalla_shared::event::OwnEvent;

fn received(seq: u64, at: i64, kind: &str, data: serde_json::Value) -> ReceivedEvent {
    let body = json!({ "id": seq.to_string(), "source": "/groups/mesh", "type": kind, "time": at, "data": data }).to_string();
    ReceivedEvent { seq, class: EventClass::Audit, at: Timestamp(at), site: None, kind: kind.into(), subject: String::new(), body }
}

async fn start(store: &Store, documents: &str, at: i64) -> i64 {
    let (organisation, label, reason, signature) = ("acme".into(), String::new(), "for Vera Vogel".into(), String::new());
    let new = NewRollout { organisation, label, documents: documents.into(), reason, signature, soak_ms: 0 };
    store.start_rollout(new, OLGA, Timestamp(at)).await.expect("writes").expect("has meshes")
}

#[tokio::test]
async fn an_erasure_reaches_the_earlier_events_and_the_rollouts_of_its_mesh_only() {
    for store in stores().await {
        connect(&store, &["campus", "other"]).await;
        let (plain, naming) = (start(&store, "kind: area", 1).await, start(&store, "kind: person\nname: Vera Vogel", 2).await);
        let note = |seq, at| received(seq, at, "spalla.audit.note", json!({ "seq": seq, "data": { "text": "for Vera Vogel" } }));
        let of_other = Report { group: GroupName { mesh: "other".into(), ..group(None) }, ..batch(1, 0, vec![note(1, 5)]) };
        let erasure = json!(Erasure::new("erased-1", "salt", Timestamp(50), "vera@example.com", ["Vera Vogel"]));
        let in_building = ReceivedEvent { site: Some("hq".into()), ..note(2, 6) };
        write(
            &store,
            [of_other, batch(1, 0, vec![note(1, 5), in_building, received(3, 50, OwnEvent::Erasure.as_str(), erasure), note(4, 60)])],
        )
        .await;
        assert_eq!((store.erase_people().await.expect("writes"), store.erase_people().await.expect("writes")), (1, 0));

        let count = async |text: &str| {
            let filter = EventFilter { text: text.into(), limit: 10, ..EventFilter::default() };
            store.events(OLGA, filter).await.expect("reads").events.len()
        };
        assert_eq!((count("Vogel").await, count("for erased-1").await, count("salt").await), (2, 2, 0));
        let rollout = store.rollout(naming).await.expect("reads").expect("exists");
        assert_eq!((rollout.state, &*rollout.reason), (RolloutState::Cancelled, "for erased-1"));
        assert_eq!(store.rollout_documents(naming).await.expect("reads"), None);

        assert!(store.rollout_documents(plain).await.expect("reads").is_some());
        let running = start(&store, "kind: site", 3).await;
        store.delete_old_documents(Timestamp(9)).await.expect("writes");
        assert_eq!(store.rollout_documents(plain).await.expect("reads"), None);
        assert!(store.rollout_documents(running).await.expect("reads").is_some());
    }
}

#[tokio::test]
async fn erasures_that_share_a_search_keep_their_own_times_and_do_not_undo_each_other() {
    for store in stores().await {
        connect(&store, &["campus"]).await;
        let note = |seq, at, text: &str| received(seq, at, "spalla.audit.note", json!({ "seq": seq, "data": { "text": text } }));
        let erasure = |seq, at, name: &str| {
            received(seq, at, OwnEvent::Erasure.as_str(), json!(Erasure::new(format!("erased-{at}"), name, Timestamp(at), name, [])))
        };
        let both = "Vera Vogel meets Otto Adler";
        let mut events: Vec<ReceivedEvent> = (1..=600).map(|seq| note(seq, 5, if seq % 100 == 0 { both } else { "nobody" })).collect();
        events.extend([erasure(601, 50, "Vera Vogel"), note(602, 60, both), erasure(603, 70, "Otto Adler")]);
        write(&store, [batch(1, 0, events)]).await;
        assert_eq!(store.erase_people().await.expect("writes"), 2);
        for (text, count) in [("erased-50 meets erased-70", 6), ("Vera Vogel meets erased-70", 1), ("Adler", 0)] {
            let filter = EventFilter { text: text.into(), limit: 10, ..EventFilter::default() };
            assert_eq!(store.events(OLGA, filter).await.expect("reads").events.len(), count, "{text}");
        }
    }
}
