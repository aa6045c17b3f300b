//! Everything that selects buildings by a label.

use super::lockdowns::connect;
use super::*;

#[tokio::test]
async fn a_label_matches_as_a_whole_and_in_any_case() {
    for store in stores().await {
        connect(&store, &["campus"]).await;
        let building = store.fleet(OLGA).await.expect("reads").buildings[0].id;
        assert!(store.set_labels(building, OLGA, &["North".into(), "zone-1".into()]).await.expect("writes"));
        write(&store, [batch(1, 0, vec![event(1, EventClass::Alarm, "spalla.device.forced")])]).await;
        for (label, matches) in [("North", true), ("north", true), ("ZONE-1", true), ("zone", false), ("zone_1", false), ("%", false)] {
            let (acme, now) = (|| String::from("acme"), Timestamp(20));
            let lockdown =
                NewLockdown { organisation: acme(), label: label.into(), building: None, reason: "test".into(), until: Timestamp(99) };
            let (documents, reason, signature) = Default::default();
            let rollout = NewRollout { organisation: acme(), label: label.into(), documents, reason, signature, soak_ms: 0 };
            let route = AlarmRoute { id: 0, organisation: acme(), label: label.into(), after_minutes: 0, url: "guard".into() };
            store.add_alarm_route(route, Timestamp(0)).await.expect("writes");
            let found = [
                store.add_lockdown(lockdown, OLGA, now).await.expect("writes").is_some(),
                store.start_rollout(rollout, OLGA, now).await.expect("writes").is_some(),
                !store.take_notices(now).await.expect("writes").is_empty(),
            ];
            assert_eq!(found, [matches; 3], "{label}");
        }
    }
}
