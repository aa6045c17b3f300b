//! Employees who enter with their cards during a rolling upgrade.

use super::activity::enter;
use super::campus::Campus;
use crate::tools::company::{Company, SITES};
use futures::future::join_all;
use std::cell::Cell;
use std::time::Duration;

/// Between two cards in one building.
const INTERVAL: Duration = Duration::from_millis(200);

/// The employees of each building come in turn, until the mesh is upgraded.
pub async fn walk(campus: &Campus, is_upgraded: &Cell<bool>) {
    let buildings = (0..SITES.len()).map(|site| async move {
        let people = (0..campus.people).filter(|person| person % SITES.len() == site).cycle();
        for (person, door) in people.zip(campus.doors[site].iter().copied().cycle()) {
            if is_upgraded.get() {
                break;
            }
            if enter(campus, person, door).await {
                campus.count("cards_admitted");
                campus.pass(door, &Company::person_id(person), false).await;
            }
            tokio::time::sleep(INTERVAL).await;
        }
    });
    join_all(buildings).await;
}
