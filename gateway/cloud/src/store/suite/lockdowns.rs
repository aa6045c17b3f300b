//! Lockdowns, and comparisons with what was rolled out.

use super::*;
use crate::fleet::Building;
use crate::lockdown::{Action, BuildingState};

/// Meshes of Acme with a login, each with the building `hq`.
pub(super) async fn connect(store: &Store, meshes: &[&str]) {
    for (code, mesh) in (1..).zip(meshes) {
        store.add_code([code; 32], "", Timestamp(9)).await.expect("writes");
        let member = Member { organisation: "acme".into(), mesh: (*mesh).into(), claimed_at: Timestamp(5) };
        store.claim([code; 32], member, [code; 32]).await.expect("writes");
        let state = NodeState { online: true, at: Timestamp(0), role: String::new(), version: String::new(), certificate_expires_at: None };
        let group = GroupName { mesh: (*mesh).into(), ..group(Some("hq")) };
        write(store, [Report { group, ..report(None, 10, Content::Gateway(NodeId(1), state)) }]).await;
    }
}

#[tokio::test]
async fn a_lockdown_is_ordered_until_each_building_has_confirmed_it() {
    for store in stores().await {
        let new = |building, until| NewLockdown {
            organisation: "acme".into(),
            label: String::new(),
            building,
            reason: "test".into(),
            until: Timestamp(until),
        };
        let orders = async |at| {
            let orders = store.take_lockdown_orders(10, Timestamp(at)).await.expect("writes");
            orders.iter().filter_map(|order| Some((order.lockdown, order.next_action()?))).collect::<Vec<_>>()
        };
        assert_eq!(store.add_lockdown(new(None, 100_000), OLGA, Timestamp(1)).await.expect("writes"), None, "no buildings");
        connect(&store, &["campus", "north"]).await;
        let first = store.add_lockdown(new(None, 100_000), OLGA, Timestamp(1)).await.expect("writes").expect("buildings");
        assert_eq!(orders(10_000).await, [(first, Action::Lock), (first, Action::Lock)]);
        assert_eq!(orders(20_000).await, [], "the buildings have time to answer");
        let buildings = store.fleet(OLGA).await.expect("reads").buildings;
        let update = async |building: &Building, state, detail: &str, at| {
            store
                .update_lockdown(first, building.id, state, detail.is_empty().then_some(Timestamp(100_000)), detail, Timestamp(at))
                .await
                .expect("writes");
        };
        update(&buildings[0], BuildingState::Locked, "", 10_100).await;
        update(&buildings[1], BuildingState::Waiting, "no connection", 10_100).await;
        let building = buildings[0].id;
        assert_eq!((orders(15_000).await, orders(15_200).await), (vec![], vec![(first, Action::Lock)]));
        update(&buildings[1], BuildingState::Waiting, "no connection", 16_000).await;

        let second = store.add_lockdown(new(Some(building), 200_000), "paul", Timestamp(30_000)).await.expect("writes").expect("buildings");
        assert_eq!(orders(30_000).await, [(first, Action::Lock), (second, Action::Lock)], "its guards may have ended the first one");
        let shown = store.lockdowns(OLGA, None).await.expect("reads");
        let states = |lockdown: &Lockdown| lockdown.buildings.iter().map(|building| building.state).collect::<Vec<_>>();
        assert_eq!((states(&shown[0]), states(&shown[1]).len()), (vec![BuildingState::Unknown], 2));
        assert!(states(&shown[1]).contains(&BuildingState::Replaced));
        assert!(store.lockdowns("stranger", None).await.expect("reads").is_empty());

        store
            .update_lockdown(second, building, BuildingState::Locked, Some(Timestamp(200_000)), "", Timestamp(39_000))
            .await
            .expect("writes");
        assert!(store.end_lockdown(second, None, OLGA, Timestamp(40_000)).await.expect("writes"));
        assert!(!store.end_lockdown(second, None, OLGA, Timestamp(40_000)).await.expect("writes"), "it has ended");
        assert_eq!(orders(40_000).await, [(second, Action::End)]);
        assert_eq!(orders(190_000).await, [(second, Action::End)], "the first one is over");
        store.delete_old_lockdowns(Timestamp(i64::MAX)).await.expect("writes");
        assert!(store.lockdowns(OLGA, None).await.expect("reads").is_empty());
    }
}

#[tokio::test]
async fn an_attempt_whose_outcome_was_lost_counts_as_a_possible_lockdown() {
    for store in stores().await {
        connect(&store, &["campus"]).await;
        let new = |until| NewLockdown {
            organisation: "acme".into(),
            label: String::new(),
            building: None,
            reason: "test".into(),
            until: Timestamp(until),
        };
        let take = async |at| store.take_lockdown_orders(10, Timestamp(at)).await.expect("writes").pop();
        let first = store.add_lockdown(new(900_000), OLGA, Timestamp(1)).await.expect("writes").expect("buildings");
        assert_eq!(take(10_000).await.map(|order| order.state), Some(BuildingState::Waiting));
        // While the building is being asked, somebody changes the end.
        assert!(store.end_lockdown(first, Some(Timestamp(950_000)), OLGA, Timestamp(11_000)).await.expect("writes"));
        assert_eq!(take(12_000).await, None, "one attempt at a time");
        // The control plane has failed before the answer arrived.
        assert_eq!(take(90_000).await.map(|order| order.state), Some(BuildingState::Unknown));

        // A shorter lockdown must not open the doors earlier.
        let second = store.add_lockdown(new(200_000), OLGA, Timestamp(100_000)).await.expect("writes").expect("buildings");
        let active = store.lockdowns(OLGA, Some(Timestamp(100_000))).await.expect("reads");
        assert_eq!((active[0].id, active[0].until, active[0].buildings[0].state), (second, Timestamp(950_000), BuildingState::Unknown));
        assert!(store.end_lockdown(second, None, OLGA, Timestamp(200_000)).await.expect("writes"));
        assert_eq!(take(200_000).await.and_then(|order| order.next_action()), Some(Action::End), "it may be locked");
        assert_eq!(store.lockdowns(OLGA, Some(Timestamp(200_001))).await.expect("reads").len(), 1, "only the first one");
    }
}

#[tokio::test]
async fn the_end_of_a_lockdown_does_not_overtake_the_next_one() {
    for store in stores().await {
        connect(&store, &["campus"]).await;
        let add = async |until, at| {
            let new = NewLockdown { organisation: "acme".into(), label: String::new(), building: None, reason: "test".into(), until };
            store.add_lockdown(new, OLGA, Timestamp(at)).await.expect("writes").expect("buildings")
        };
        let take = async |at| store.take_lockdown_orders(10, Timestamp(at)).await.expect("writes");
        let first = add(Timestamp(900_000), 1).await;
        let building = take(10_000).await[0].building;
        let answer = async |until, detail: &str, at| {
            store.update_lockdown(first, building, BuildingState::Locked, until, detail, Timestamp(at)).await.expect("writes");
        };
        answer(Some(Timestamp(900_000)), "", 10_100).await;
        assert!(store.end_lockdown(first, None, OLGA, Timestamp(20_000)).await.expect("writes"));
        assert_eq!(take(20_000).await[0].next_action(), Some(Action::End));

        let second = add(Timestamp(500_000), 21_000).await;
        assert_eq!(take(22_000).await, [], "the end is on its way");
        answer(None, "no connection", 23_000).await;
        let orders: Vec<_> =
            take(30_000).await.iter().map(|order| (order.lockdown, order.next_action(), order.until.0, order.asked_until.0)).collect();
        assert_eq!(orders, [(second, Some(Action::Lock), 500_000, 900_000)], "the end is not sent again");
    }
}

#[tokio::test]
async fn requests_go_to_a_gateway_that_is_connected() {
    for store in stores().await {
        connect(&store, &["campus"]).await;
        let route = async |site| store.connected_group(&group(site)).await.expect("reads");
        assert_eq!(route(Some("hq")).await, Some(group(Some("hq"))));
        assert_eq!(route(Some("plant")).await, Some(group(None)), "others of the mesh can know the building");
        let state =
            NodeState { online: false, at: Timestamp(0), role: String::new(), version: String::new(), certificate_expires_at: None };
        write(&store, [report(Some("hq"), 20, Content::Gateway(NodeId(1), state))]).await;
        assert_eq!(route(Some("hq")).await, None);
    }
}

#[tokio::test]
async fn meshes_are_compared_with_the_newest_change_that_they_have() {
    for store in stores().await {
        connect(&store, &["campus"]).await;
        let roll_out = async |at| {
            let (organisation, label) = ("acme".into(), String::new());
            let texts = ["documents", "reason", ""].map(str::to_owned);
            let [documents, reason, signature] = texts;
            let new = NewRollout { organisation, label, documents, reason, signature, soak_ms: 0 };
            let id = store.start_rollout(new, OLGA, Timestamp(at)).await.expect("writes").expect("meshes");
            let target = store.rollout_targets(id).await.expect("reads").remove(0);
            store.update_target(id, "acme", &Target { state: TargetState::Applied, ..target }).await.expect("writes");
            store.update_rollout(id, RolloutState::Done, "", 1, Timestamp(at)).await.expect("writes");
            id
        };
        const HOUR: i64 = 3_600_000;
        let due = async |at| store.take_comparisons(Timestamp(at)).await.expect("writes").iter().map(|due| due.rollout).collect::<Vec<_>>();
        let (first, second) = (roll_out(1).await, roll_out(2).await);
        assert_eq!((due(HOUR + 1).await, due(HOUR + 2).await), (vec![second], vec![]));
        store.set_differences(second, "acme", "campus", "role guard").await.expect("writes");
        let meshes = store.rollout_targets(second).await.expect("reads");
        assert_eq!((&*meshes[0].differs, &*store.rollout_targets(first).await.expect("reads")[0].differs), ("role guard", ""));

        let changed = event(1, EventClass::Audit, "spalla.audit.resource.deployed");
        write(&store, [batch(1, 0, vec![changed])]).await;
        assert_eq!(due(HOUR + 3).await, [second], "somebody has changed something");
        assert!(!store.restore_rollout(first, OLGA, Timestamp(9)).await.expect("writes"), "nothing differs from it");
        assert!(store.restore_rollout(second, OLGA, Timestamp(9)).await.expect("writes"));
        assert_eq!(store.rollout_targets(second).await.expect("reads")[0].state, TargetState::Checked, "it is sent again");
        for (state, differs) in [(TargetState::Waiting, "role guard"), (TargetState::Failed, "role guard"), (TargetState::Applied, "")] {
            store.update_target(second, "acme", &Target { state, ..meshes[0].clone() }).await.expect("writes");
            assert_eq!(store.rollout_targets(second).await.expect("reads")[0].differs, differs, "{state:?}");
            assert!(due(HOUR + 4).await.contains(&second), "{state:?}");
        }
    }
}

#[tokio::test]
async fn a_period_is_read_in_pages() {
    for store in stores().await {
        let at = |seq: u64, at| ReceivedEvent { at: Timestamp(at), ..event(seq, EventClass::State, "x") };
        // The third one arrived late.
        write(&store, [batch(1, 0, vec![at(1, 10), at(2, 20), at(3, 10), at(4, 30)])]).await;
        let read = async |after, limit| {
            let (from, until) = (Timestamp(10), Timestamp(30));
            let period = EventPeriod { from, until, building: None, audit_only: false, after, limit };
            store.events_between(OLGA, period).await.expect("reads")
        };
        let page = read((Timestamp(0), 0), 2).await;
        assert_eq!(page.iter().map(|event| event.at.0).collect::<Vec<_>>(), [10, 10]);
        let rest = read((page[1].at, page[1].id), 2).await;
        assert_eq!(rest.iter().map(|event| event.at.0).collect::<Vec<_>>(), [20]);
    }
}

#[tokio::test]
async fn a_witness_is_locked_down_only_if_it_has_devices() {
    for (site, devices_stale, buildings) in [("witness", 0, 1), ("witness", 1, 2), ("depot", 0, 2)] {
        for store in stores().await {
            connect(&store, &["campus"]).await;
            let summary = SiteSummary { site: site.into(), devices_stale, ..SiteSummary::default() };
            write(&store, [report(Some(site), 11, Content::Summary(Box::new(summary)))]).await;
            let until = Timestamp(100_000);
            let new = NewLockdown { organisation: "acme".into(), label: String::new(), building: None, reason: "test".into(), until };
            store.add_lockdown(new, OLGA, Timestamp(20)).await.expect("writes");
            assert_eq!(store.take_lockdown_orders(10, Timestamp(10_000)).await.expect("writes").len(), buildings, "{site}");
        }
    }
}
