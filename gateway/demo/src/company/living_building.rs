//! What happens in the buildings while people try the demo: visitors at a pace that they can follow.

use super::opened::Opened;
use super::sensors::{self, Weather};
use super::staff;
use super::visitors::Visitors;
use crate::mesh::environment::Environment;
use serde_json::json;
use spalla_shared::id::DeviceId;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;

/// Time between two visitors.
const ARRIVAL_INTERVAL: Duration = Duration::from_secs(25);
const STAY: Duration = Duration::from_secs(90);
/// How long simulated people leave a request to the person who tries the demo.
const ANSWER_DELAY: Duration = Duration::from_secs(20);
const REPORT_INTERVAL: Duration = Duration::from_secs(120);

/// Doors repeat their states, as real ones do: otherwise they count as unknown after some minutes.
async fn report_doors(environment: Arc<Environment>) {
    loop {
        for device in environment.devices.values() {
            let name = device.id.name();
            match name.split('-').next() {
                Some("contact") => device.state("open", json!(false)).await,
                _ => device.report_door().await,
            }
        }
        tokio::time::sleep(REPORT_INTERVAL).await;
    }
}

/// People who have come to work: (person, door). They are in the building when a roll call starts.
const STAFF: [(&str, &str); 6] = [
    ("anna@example.com", "hq/turnstile-1"),
    ("rita@example.com", "hq/turnstile-1"),
    ("gus@example.com", "hq/turnstile-1"),
    ("fay@example.com", "hq/turnstile-1"),
    ("sam@example.com", "plant/turnstile-1"),
    ("cleo@example.com", "depot/turnstile-1"),
];

async fn begin_work(environment: Arc<Environment>) {
    for (person, door) in STAFF {
        if let Some(door) = environment.devices.get(&DeviceId::new(door)) {
            door.event("passed", json!({ "id": format!("begin-{person}"), "direction": "in", "holder": person })).await;
        }
    }
}

/// Runs until the returned tasks are dropped.
pub fn start(environment: &Arc<Environment>, visitors: &Arc<Visitors>, opened: &Arc<Opened>) -> JoinSet<()> {
    let mut tasks = JoinSet::new();
    tasks.spawn(staff::complete_work_items(environment.clone(), ANSWER_DELAY, opened.clone()));
    tasks.spawn(sensors::run(environment.clone(), Weather::Steady));
    tasks.spawn(report_doors(environment.clone()));
    tasks.spawn(begin_work(environment.clone()));
    let visitors = visitors.clone();
    tasks.spawn(async move {
        for number in 0..=u64::MAX {
            // Every third one was invited in the calendar.
            if number.is_multiple_of(3) {
                tokio::spawn(visitors.clone().booked_visit(STAY));
            } else {
                tokio::spawn(visitors.clone().patient_visit(STAY));
            }
            tokio::time::sleep(ARRIVAL_INTERVAL).await;
        }
    });
    tasks
}
