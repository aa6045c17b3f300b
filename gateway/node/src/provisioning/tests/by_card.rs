//! A system that stores cards, and no people.

use super::building::{ANNA, ANNA_LEAVES, Building, stranger, wait};
use spalla_engine::state::ledger::Status;
use std::time::Duration;

async fn building() -> Building {
    Building::with(
        "{ kind: connection, name: lobby, connector: uhppote, parameters: { host: 127.0.0.1, serial: '1' }, \
           access: { ids: { from: 9000, to: 9999 }, levels: { hq/front: '1', hq/lab: '2' } } }
         { kind: device, id: hq/front, profile: uhppote-door, connection: lobby, parameters: { door: '1' } }
         { kind: device, id: hq/lab, profile: uhppote-door, connection: lobby, parameters: { door: '2' } }",
    )
    .await
}

fn cards(building: &Building) -> Vec<u64> {
    building.system().records.keys().copied().collect()
}

#[tokio::test(start_paused = true)]
async fn cards_follow_their_holder_and_those_of_others_stay() {
    let building = building().await;
    let status = || building.standing("anna").known.unwrap().1.status.clone();
    building.system().records.extend([stranger(14), stranger(9000)]);
    building.declare(ANNA).await;
    building.declare("{ kind: person, id: anna, cards: [ '12', '13' ] }").await;
    assert_eq!((cards(&building), status()), (vec![12, 13, 14, 9000], Status::Confirmed));
    building.system().records.get_mut(&13).unwrap().levels.insert("2".into());
    building.compare(false).await;
    assert!(matches!(status(), Status::Changed(_)));

    building.system().records.extend([stranger(11)]);
    building.declare("{ kind: person, id: anna, cards: [ '12', '14' ] }").await;
    assert!(matches!(status(), Status::Failed(reason) if reason.contains("already has")));
    building.declare(ANNA_LEAVES).await;
    wait(60).await;
    assert_eq!(building.system().records, [11, 14, 9000].map(stranger).into());
}

#[tokio::test(start_paused = true)]
async fn a_card_that_arrives_after_its_removal_is_removed_again_and_can_then_go_to_somebody_else() {
    for delay in [30, 100] {
        let building = building().await;
        building.system().delay = Some(Duration::from_secs(delay));
        building.declare(ANNA).await;
        building.declare("{ kind: person, id: anna, active: false }").await;
        wait(delay + 30).await;
        assert!(cards(&building).is_empty() && building.standing("anna").known.unwrap().1.is_removed());
        building.declare("{ kind: person, id: ben, cards: [ '11' ] }").await;
        assert_eq!(building.opens("11"), "1");
    }
}
