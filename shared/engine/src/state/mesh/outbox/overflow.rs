//! What the outbox drops when the cloud is unreachable for too long: states first, then audit records, of which the gateways' histories
//! have a copy, and alarms last. A numbered item names what was dropped, so that the cloud can tell a drop from a loss.

use super::{DroppedAudit, Outbox};
use spalla_shared::cloud_messages::{OutboxClass, OutboxItem};
use spalla_shared::event::{Event, OwnEvent};
use spalla_shared::id::GroupId;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

/// Items kept while the cloud is unreachable: about a day of a busy campus. Every gateway holds them in memory and in each snapshot.
pub const OUTBOX_LEN_MAX: usize = 100_000;
/// The same limit in bytes, as counted by [`OutboxItem::size`]: one item can have 64 KiB.
pub const OUTBOX_SIZE_MAX: usize = 64 * 1024 * 1024;
/// Items kept while no gateway has ever reached a cloud: a mesh without a cloud needs none, and one that gets a cloud later starts there.
pub const OUTBOX_LEN_MAX_WITHOUT_CLOUD: usize = 1_000;
/// The share of the outbox that is dropped at once, as a divisor: a drop can scan the whole outbox.
const DROP_DIVISOR: usize = 100;

impl Outbox {
    /// The epoch survives a recovery, after which the first lease is still to come.
    fn has_cloud(&self) -> bool {
        self.first_lease_at.is_some() || self.epoch > 0
    }

    /// In a mesh without a cloud, drops the items from before `before`. Returns whether there were any.
    pub(crate) fn drop_unwanted(&mut self, before: Timestamp, now: Timestamp, group: &GroupId) -> bool {
        let Some(last) = self.items.iter().rposition(|item| item.event.time < before).filter(|_| !self.has_cloud()) else { return false };
        let dropped: Vec<OutboxItem> = self.items.drain(..=last).collect();
        dropped.iter().for_each(|item| self.subtract(item));
        self.report_dropped(&dropped, now, group) > 0
    }

    pub(super) fn make_room(&mut self, now: Timestamp, group: &GroupId) {
        let len_max = if self.has_cloud() { OUTBOX_LEN_MAX } else { OUTBOX_LEN_MAX_WITHOUT_CLOUD };
        // Each round removes more items than the one that it adds. The last item always stays.
        while self.items.len() > 1 && (self.items.len() > len_max || self.size > OUTBOX_SIZE_MAX) {
            let batch = (len_max / DROP_DIVISOR).max(2);
            let states = if self.states > 0 { self.remove_oldest(OutboxClass::State, batch) } else { Vec::new() };
            // The newest item stays, even if it is the only state.
            if states.is_empty() {
                // Never expected with more than one item, but `apply` must end.
                if self.drop_audit_records(batch, now, group) == 0 {
                    break;
                }
            } else {
                let dropped: Vec<u64> = states.iter().map(|item| item.seq).collect();
                self.append_drop_notice(now, group, &ranges(&dropped), dropped.len(), None);
            }
        }
    }

    /// Drops the oldest audit records, and the oldest alarms only if there are fewer than `batch` audit records. Returns their number. One range covers the dropped
    /// items and those that earlier, now dropped notices named.
    fn drop_audit_records(&mut self, batch: usize, now: Timestamp, group: &GroupId) -> usize {
        let mut dropped = self.remove_oldest(OutboxClass::Audit, batch);
        dropped.extend(self.remove_oldest(OutboxClass::Alarm, batch - dropped.len()));
        self.report_dropped(&dropped, now, group)
    }

    fn report_dropped(&mut self, dropped: &[OutboxItem], now: Timestamp, group: &GroupId) -> usize {
        let Some(to_seq) = dropped.iter().map(|item| item.seq).max() else { return 0 };
        let audit_seqs = dropped.iter().filter_map(audit_seq).fold(self.dropped_audit.map(|earlier| earlier.seqs), |range, seq| {
            Some(range.map_or((seq, seq), |(from, to)| (from.min(seq), to.max(seq))))
        });
        self.dropped_audit = audit_seqs.map(|seqs| DroppedAudit { to_seq, seqs });
        self.append_drop_notice(now, group, &[(self.acknowledged_seq + 1, to_seq)], dropped.len(), audit_seqs);
        dropped.len()
    }

    /// Removes up to `count` items of `class`, but never the newest item of the outbox.
    fn remove_oldest(&mut self, class: OutboxClass, count: usize) -> Vec<OutboxItem> {
        // Moves only the items up to the last removed one: a large deploy makes room thousands of times in one entry.
        let (mut removed, mut kept) = (Vec::new(), Vec::new());
        while removed.len() < count
            && let Some(item) = self.items.pop_front()
        {
            // Without its erasure, the cloud would keep a name.
            let is_needed = item.seq == self.newest_seq || item.is_erasure() && self.has_cloud();
            if item.class == class && !is_needed { removed.push(item) } else { kept.push(item) }
        }
        kept.into_iter().rev().for_each(|item| self.items.push_front(item));
        removed.iter().for_each(|item| self.subtract(item));
        removed
    }

    fn append_drop_notice(&mut self, now: Timestamp, group: &GroupId, ranges: &[(u64, u64)], count: usize, audit_seqs: Option<(u64, u64)>) {
        let (Some((from, _)), Some((_, to))) = (ranges.first().copied(), ranges.last().copied()) else { return };
        let mut data = vec![
            ("from", number(from)),
            ("to", number(to)),
            ("count", number(count as u64)),
            ("ranges", Value::array(ranges.iter().map(|(from, to)| Value::array(vec![number(*from), number(*to)])).collect())),
        ];
        if let Some((from, to)) = audit_seqs {
            data.push(("audit", Value::object([("from", number(from)), ("to", number(to))])));
        }
        let event = Event {
            id: format!("dropped-{from}-{to}").into(),
            source: format!("/groups/{group}/outbox").into(),
            kind: OwnEvent::UplinkDropped.as_str().into(),
            subject: None,
            time: now,
            data: Value::object(data),
            extensions: Default::default(),
        };
        self.append(OutboxClass::Audit, event);
    }
}

/// The sequence number of the audit record that an item carries.
fn audit_seq(item: &OutboxItem) -> Option<u64> {
    let is_audit = item.event.kind.starts_with("spalla.audit.");
    is_audit.then(|| item.event.data.get("seq")?.as_i64()).flatten().and_then(|seq| u64::try_from(seq).ok())
}

fn number(seq: u64) -> Value {
    Value::Int(i64::try_from(seq).unwrap_or(i64::MAX))
}

/// Groups consecutive numbers into `(from, to)`. `numbers` must be sorted.
fn ranges(numbers: &[u64]) -> Vec<(u64, u64)> {
    let mut ranges: Vec<(u64, u64)> = Vec::new();
    for number in numbers {
        match ranges.last_mut() {
            Some((_, to)) if *to + 1 == *number => *to = *number,
            _ => ranges.push((*number, *number)),
        }
    }
    ranges
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::UplinkCommand;
    use crate::mesh::uplink::handle;
    use crate::{ApplyContext, State};
    use spalla_shared::id::{Actor, GroupId, NodeId};

    fn event(data: Value) -> Event {
        let (id, source, kind) = ("e".into(), "/test".into(), "test".into());
        Event { id, source, kind, subject: None, time: Timestamp(0), data, extensions: Default::default() }
    }

    /// A group whose uplink lease was granted once.
    fn state_with_lease() -> State {
        let mut state = State::new(GroupId::mesh());
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(5));
        handle(&mut context, &UplinkCommand::AcquireLease { node: NodeId(1), until: Timestamp(50) }).unwrap();
        state
    }

    #[test]
    fn overflow_drops_states_before_audit_records_and_names_them() {
        let mut state = state_with_lease();
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(5));
        context.send_to_cloud(OutboxClass::Audit, event(Value::Null));
        context.send_to_cloud(OutboxClass::State, event(Value::Null));
        context.send_to_cloud(OutboxClass::Alarm, event(Value::Null));
        for _ in 3..=OUTBOX_LEN_MAX {
            context.send_to_cloud(OutboxClass::State, event(Value::Null));
        }
        let outbox = &context.state.outbox;
        let last = outbox.items.back().unwrap();
        assert_eq!(
            (last.seq, last.class, &*last.event.kind),
            (OUTBOX_LEN_MAX as u64 + 2, OutboxClass::Audit, OwnEvent::UplinkDropped.as_str())
        );
        assert_eq!(last.event.data.to_json(), r#"{"count":1000,"from":2,"ranges":[[2,2],[4,1002]],"to":1002}"#);
        assert_eq!(outbox.items.iter().take(3).map(|item| item.seq).collect::<Vec<_>>(), [1, 3, 1003]);
        assert!(outbox.items.len() <= OUTBOX_LEN_MAX);
    }

    /// Regression: making room never ended.
    #[test]
    fn a_state_finds_room_in_an_outbox_full_of_audit_records() {
        let mut state = State::new(GroupId::mesh());
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(5));
        for _ in 0..OUTBOX_LEN_MAX_WITHOUT_CLOUD {
            context.send_to_cloud(OutboxClass::Audit, event(Value::Null));
        }
        context.send_to_cloud(OutboxClass::State, event(Value::Null));
        let outbox = &context.state.outbox;
        assert!(outbox.items.len() <= OUTBOX_LEN_MAX_WITHOUT_CLOUD && outbox.items.iter().any(|item| item.class == OutboxClass::State));
    }

    /// A device that sends many audited events must not delete the alarm of another.
    #[test]
    fn alarms_are_dropped_last() {
        let mut state = State::new(GroupId::mesh());
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(5));
        let alarms = |context: &ApplyContext| context.state.outbox.items.iter().filter(|item| item.class == OutboxClass::Alarm).count();
        context.send_to_cloud(OutboxClass::Alarm, event(Value::Null));
        for _ in 0..1_100 {
            context.send_to_cloud(OutboxClass::Audit, event(Value::Null));
        }
        assert_eq!(context.state.outbox.items.front().map(|item| (item.seq, item.class)), Some((1, OutboxClass::Alarm)));
        // Alarms replace audit records, and further audit records then replace almost no alarm.
        for _ in 0..OUTBOX_LEN_MAX_WITHOUT_CLOUD {
            context.send_to_cloud(OutboxClass::Alarm, event(Value::Null));
        }
        for _ in 0..5 * OUTBOX_LEN_MAX_WITHOUT_CLOUD {
            context.send_to_cloud(OutboxClass::Audit, event(Value::Null));
            assert!(context.state.outbox.items.len() <= OUTBOX_LEN_MAX_WITHOUT_CLOUD);
        }
        assert!(alarms(&context) >= OUTBOX_LEN_MAX_WITHOUT_CLOUD * 98 / 100, "{}", alarms(&context));
    }

    /// Without this limit, the outbox of a mesh without a cloud would grow forever.
    #[test]
    fn audit_records_are_bounded_and_the_last_notice_names_all_dropped_items() {
        let mut state = State::new(GroupId::mesh());
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(5));
        context.send_to_cloud(OutboxClass::State, event(Value::Null));
        for _ in 0..20 * OUTBOX_LEN_MAX_WITHOUT_CLOUD {
            context.audit(Actor::system(), spalla_shared::audit::AuditAction::Note, "x", Value::Null);
            assert!(context.state.outbox.items.len() <= OUTBOX_LEN_MAX_WITHOUT_CLOUD);
            context.records.clear();
        }
        let outbox = &mut context.state.outbox;
        let notice = outbox.items.iter().rfind(|item| item.event.is(OwnEvent::UplinkDropped)).unwrap().clone();
        let oldest = outbox.items.front().unwrap().clone();
        let range = notice.event.data.get("ranges").unwrap().to_json();
        assert_eq!(range, format!("[[1,{}]]", oldest.seq - 1), "the notice covers everything before the oldest item");
        let audit_seqs = notice.event.data.get("audit").unwrap().clone();
        let first_kept = outbox.items.iter().find_map(audit_seq).unwrap();
        assert_eq!(audit_seqs.to_json(), format!(r#"{{"from":1,"to":{}}}"#, first_kept - 1));
        assert_eq!(outbox.size, outbox.items.iter().map(OutboxItem::size).sum::<usize>());
        let newest = outbox.newest_seq;
        handle(&mut context, &UplinkCommand::Acknowledge { upto_seq: newest }).unwrap();
        let outbox = &context.state.outbox;
        assert_eq!((outbox.items.len(), outbox.size, outbox.states, outbox.dropped_audit), (0, 0, 0, None));
    }

    /// A recovered mesh has no lease until it reaches the cloud again.
    #[test]
    fn recovery_keeps_the_items_that_wait_for_the_cloud() {
        const ALARMS: usize = 5 * OUTBOX_LEN_MAX_WITHOUT_CLOUD;
        let mut state = state_with_lease();
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(5));
        for _ in 0..ALARMS {
            context.send_to_cloud(OutboxClass::Alarm, event(Value::Null));
        }
        context.state.outbox.restart_numbering();
        context.send_to_cloud(OutboxClass::Alarm, event(Value::Null));
        assert_eq!(context.state.outbox.items.len(), ALARMS + 1);
    }

    #[test]
    fn total_size_of_items_is_bounded() {
        let mut state = state_with_lease();
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(5));
        let data = Value::from("x".repeat(60_000));
        for _ in 0..3_000 {
            context.send_to_cloud(OutboxClass::Alarm, event(data.clone()));
            assert!(context.state.outbox.size <= OUTBOX_SIZE_MAX);
        }
        assert!(context.state.outbox.items.len() < 1_200);
    }
}
