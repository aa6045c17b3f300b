//! The old fields of the reports to the cloud, beside the current ones, and the topic `gap`.

use serde::{Deserialize, Serialize};
use spalla_engine::state::outbox::Outbox;
use spalla_shared::cloud_messages::{Birth, OutboxItem, SiteSummary};
use std::collections::BTreeMap;

/// The role of the gateway that holds the lease.
pub const LEASE_HOLDER: &str = "speaker";
/// As for any batch. The receiver asks again for the rest.
const ANSWER_LEN_MAX: usize = 500;

#[derive(Serialize)]
struct Extended<'a, T> {
    #[serde(flatten)]
    current: &'a T,
    #[serde(flatten)]
    old: BTreeMap<&'static str, u64>,
}

pub fn birth(current: &Birth, acknowledged_seq: u64) -> impl Serialize {
    Extended { current, old: [("first_seq", acknowledged_seq + 1)].into() }
}

pub fn summary(current: &SiteSummary) -> impl Serialize {
    let old = [("flows_running", u64::from(current.instances_running)), ("flows_stuck", u64::from(current.instances_with_incident))];
    Extended { current, old: old.into() }
}

/// The topic `gap` beside this topic `ack`.
pub fn gap_topic(ack: &str) -> String {
    format!("{}/gap", ack.strip_suffix("/ack").unwrap_or(ack))
}

pub fn is_gap_topic(topic: &str) -> bool {
    topic.ends_with("/gap")
}

/// Body of `gap`: the receiver lacks the events `from..=to`.
#[derive(Deserialize)]
pub struct Gap {
    incarnation: String,
    from: u64,
    to: u64,
}

impl Gap {
    /// The events to send out of turn. If the first one was dropped, that is the notice of it: such a receiver acknowledges nothing more
    /// without it, so the send window may never get that far.
    pub fn answer(&self, incarnation: &str, outbox: &Outbox) -> Vec<OutboxItem> {
        let from = self.from.max(outbox.acknowledged_seq + 1);
        if self.incarnation != incarnation || from > self.to {
            return Vec::new();
        }
        let rest = outbox.items.range(outbox.items.partition_point(|item| item.seq < from)..);
        if rest.clone().next().is_some_and(|item| item.seq == from) {
            return rest.take_while(|item| item.seq <= self.to).take(ANSWER_LEN_MAX).cloned().collect();
        }
        rest.filter(|item| reports_drop(item, from)).take(1).cloned().collect()
    }
}

fn reports_drop(item: &OutboxItem, seq: u64) -> bool {
    let ranges = item.event.data.get("ranges").filter(|_| &*item.event.kind == "spalla.uplink.dropped");
    let ranges = ranges.and_then(|ranges| serde_json::from_value::<Vec<(u64, u64)>>(ranges.into()).ok());
    ranges.into_iter().flatten().any(|(from, to)| (from..=to).contains(&seq))
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::cloud_messages::OutboxClass;
    use spalla_shared::event::Event;
    use spalla_shared::time::Timestamp;

    #[test]
    fn a_gap_is_answered_with_its_events_or_the_notice_of_their_loss() {
        let mut outbox = spalla_engine::State::new(spalla_shared::id::GroupId::mesh()).outbox;
        outbox.acknowledged_seq = 1;
        for (seq, kind) in [(2, "a"), (3, "a"), (6, "a"), (7, "spalla.uplink.dropped")] {
            let data = (&serde_json::json!({ "ranges": [[4, 5]] })).into();
            let event = Event {
                id: "e".into(),
                source: "/".into(),
                kind: kind.into(),
                subject: None,
                time: Timestamp(0),
                data,
                extensions: Default::default(),
            };
            outbox.items.push_back(OutboxItem { seq, class: OutboxClass::Audit, event });
        }
        for (incarnation, from, to, expected) in [
            ("own", 0, 3, vec![2, 3]),
            ("own", 4, 5, vec![7]),
            ("own", 8, u64::MAX, vec![]),
            ("own", 4, 2, vec![]),
            ("other", 2, 3, vec![]),
        ] {
            let answer = Gap { incarnation: incarnation.into(), from, to }.answer("own", &outbox);
            assert_eq!(answer.iter().map(|item| item.seq).collect::<Vec<_>>(), expected, "{from} to {to}");
        }
    }
}
