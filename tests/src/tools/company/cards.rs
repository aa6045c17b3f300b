//! Presents the cards of the company, and measures the time until their doors open.

use super::devices::{Devices, Received};
use super::{Company, Presentation, Verdict};
use crate::entrance::Entrance;
use crate::mesh::Mesh;
use crate::stats::LatencySummary;
use crate::tools::report::measure_cores;
use serde::Serialize;
use serde_json::Value;
use spalla_shared::resource::BadgeKind;
use std::cell::Cell;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::time::timeout_at;

/// This is the time between two cards at one entrance.
pub const CARD_INTERVAL: Duration = Duration::from_millis(50);
const ACKNOWLEDGEMENT_TIMEOUT: Duration = Duration::from_secs(30);
/// After the last card: as long as an opening is valid, so that a wrong one is still noticed.
const OPENING_TIMEOUT: Duration = Duration::from_secs(3);

#[derive(Serialize)]
pub struct CardReport {
    /// By what the rules allow.
    presented: BTreeMap<Verdict, usize>,
    /// From the reader's message to the door's receipt of the opening.
    pub card_to_door: LatencySummary,
    /// How much later than planned this program has sent the cards.
    sent_late: LatencySummary,
    unacknowledged: usize,
    not_opened: usize,
    /// Openings for a refused card, second openings, and other commands.
    wrong_commands: usize,
    /// Processor time of each gateway.
    cores: Vec<f64>,
}

impl CardReport {
    pub fn faults(&self) -> usize {
        self.unacknowledged + self.not_opened + self.wrong_commands
    }
}

pub async fn present_all(mesh: &Mesh, devices: &mut Devices, presentations: &[Presentation], interval: Duration) -> CardReport {
    let mut due = Instant::now();
    let (mut presented, mut late, mut acknowledgements) = (BTreeMap::new(), Vec::new(), Vec::new());
    // When each allowed card was sent, by its door and badge.
    let mut expected: HashMap<(usize, Arc<str>), Instant> = HashMap::new();
    let present = async {
        for Presentation { person, door, verdict } in presentations {
            let badge = BadgeKind::Card.id(&Company::card(*person));
            let send = devices.readers[*door].publish("presented", &Company::reading(*person));
            due += interval;
            tokio::time::sleep_until(due.into()).await;
            late.push(due.elapsed());
            *presented.entry(*verdict).or_default() += 1;
            if *verdict == Verdict::Allowed {
                expected.insert((*door, badge), Instant::now());
            }
            acknowledgements.push(tokio::spawn(send));
        }
    };
    let cores = measure_cores(&mesh.nodes, present).await;

    let (deadline, mut unacknowledged) = (Instant::now() + ACKNOWLEDGEMENT_TIMEOUT, 0);
    for acknowledgement in acknowledgements {
        unacknowledged += usize::from(!matches!(timeout_at(deadline.into(), acknowledgement).await, Ok(Ok(Ok(())))));
    }
    tokio::time::sleep(OPENING_TIMEOUT).await;
    let (mut times, mut wrong_commands) = (Vec::new(), 0);
    while let Ok(Received { door, command, at }) = devices.received.try_recv() {
        let badge = command.args.get("credentialId").and_then(|badge| badge.as_str()).filter(|_| command.name == "open");
        match badge.and_then(|badge| expected.remove(&(door, badge.into()))) {
            Some(sent_at) => times.push(at - sent_at),
            None => wrong_commands += 1,
        }
    }
    let (card_to_door, sent_late) = (LatencySummary::of(times), LatencySummary::of(late));
    CardReport { presented, card_to_door, sent_late, unacknowledged, not_opened: expected.len(), wrong_commands, cores }
}

/// Presents one card after the other until `work` is done.
pub async fn with_cards(
    entrance: &mut Entrance,
    cards: &mut impl Iterator<Item = Value>,
    times: &mut Vec<Duration>,
    work: impl Future<Output = ()>,
) {
    let is_done = Cell::new(false);
    let present = async {
        for card in cards.take_while(|_| !is_done.get()) {
            let began = Instant::now();
            times.push(entrance.enter(&card).await - began);
            tokio::time::sleep(CARD_INTERVAL).await;
        }
    };
    tokio::join!(present, async {
        work.await;
        is_done.set(true);
    });
}
