//! The last card at each reader of this gateway, for the enrolment of cards, and the numbers of unknown cards, which records lack. Kept in
//! memory only, and not for long.

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use spalla_shared::card_format::CardError;
use spalla_shared::id::DeviceId;
use spalla_shared::resource::BadgeKind;
use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Time to walk from the reader back to the screen.
const KEPT: Duration = Duration::from_secs(120);
/// Time to ask why a card was refused.
const UNKNOWN_KEPT: Duration = Duration::from_secs(24 * 3_600);
const UNKNOWN_LEN_MAX: usize = 1_000;

type Reading = (Instant, Result<String, CardError>, Option<Frame>);
/// The raw bits in hexadecimal digits, and how many they are.
type Frame = (String, u32);

#[derive(Default)]
pub struct RecentCards {
    /// Has at most one entry for each declared reader.
    last: Mutex<HashMap<DeviceId, Reading>>,
    /// Id and number, oldest first.
    unknown: Mutex<VecDeque<(Instant, Arc<str>, String)>>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RecentCard {
    /// Not a time, because the clocks of gateways differ.
    pub age_ms: u64,
    pub number: Result<String, CardError>,
    #[serde(default)]
    pub frame: Option<Frame>,
}

impl RecentCards {
    pub fn record(&self, reader: &DeviceId, number: Result<String, CardError>, frame: Option<Frame>) {
        self.last.lock().insert(reader.clone(), (Instant::now(), number, frame));
    }

    pub fn record_unknown(&self, number: &str) {
        let mut unknown = self.unknown.lock();
        unknown.retain(|(at, _, known)| at.elapsed() < UNKNOWN_KEPT && known != number);
        if unknown.len() >= UNKNOWN_LEN_MAX {
            unknown.pop_front();
        }
        unknown.push_back((Instant::now(), BadgeKind::Card.id(number), number.into()));
    }

    /// The number of an unknown card with this id.
    pub fn number_of(&self, id: &str) -> Option<String> {
        self.unknown.lock().iter().find(|(at, own, _)| **own == *id && at.elapsed() < UNKNOWN_KEPT).map(|(.., number)| number.clone())
    }

    pub fn last(&self, reader: &DeviceId) -> Option<RecentCard> {
        let mut cards = self.last.lock();
        cards.retain(|_, (at, ..)| at.elapsed() < KEPT);
        cards.get(reader).map(|(at, number, frame)| RecentCard {
            age_ms: at.elapsed().as_millis() as u64,
            number: number.clone(),
            frame: frame.clone(),
        })
    }
}
