//! Employees who enter with their cards during a rolling upgrade, and how long they wait.

use super::activity::enter;
use super::campus::Campus;
use crate::tools::company::{Company, SITES};
use futures::future::join_all;
use std::cell::Cell;
use std::time::{Duration, Instant};

/// Between two cards in one building.
const INTERVAL: Duration = Duration::from_millis(200);

/// The employees of each building from `first_person` on come in turn, until the mesh is upgraded. Returns the longest time that passed in
/// a building between two openings.
pub async fn walk(campus: &Campus, first_person: usize, is_upgraded: &Cell<bool>) -> Duration {
    let buildings = (0..SITES.len()).map(|site| async move {
        let people = (first_person..campus.people).filter(|person| person % SITES.len() == site).cycle();
        let (mut opened_at, mut longest) = (Instant::now(), Duration::ZERO);
        for (person, door) in people.zip(campus.doors[site].iter().copied().cycle()) {
            if is_upgraded.get() {
                break;
            }
            if enter(campus, person, door).await {
                longest = longest.max(opened_at.elapsed());
                opened_at = Instant::now();
                campus.count("cards_admitted");
                campus.pass(door, &Company::person_id(person), false).await;
            }
            tokio::time::sleep(INTERVAL).await;
        }
        longest.max(opened_at.elapsed())
    });
    join_all(buildings).await.into_iter().max().unwrap_or_default()
}
