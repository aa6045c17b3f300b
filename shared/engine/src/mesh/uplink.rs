//! `Command::Uplink`: the cloud acknowledges events of the outbox, and one gateway at a time gets the right to send them.

use crate::Rejection;
use crate::command::{Accepted, Reply, UplinkCommand};
use crate::core::context::ApplyContext;
use crate::state::outbox::{LeaseHolder, Outbox};
use spalla_shared::id::NodeId;
use spalla_shared::time::Timestamp;

/// The lease holder renews its lease before it expires. With a longer lease, a dead gateway would block the uplink for longer.
pub const LEASE_MAX_MS: u64 = 60_000;

/// Handles acknowledgements and the uplink lease. Rejected with `invalid` (acknowledges an item that was never sent), `conflict` (another
/// gateway holds the lease) or `late`.
pub fn handle(context: &mut ApplyContext, command: &UplinkCommand) -> Reply {
    let now = context.now;
    let outbox = &mut context.state.outbox;
    match command {
        UplinkCommand::Acknowledge { upto_seq } if *upto_seq > outbox.newest_seq => Err(Rejection::new(
            "invalid",
            format!(
                "the cloud acknowledged item {upto_seq}, but the newest item is {}: check that no other mesh uses the same name",
                outbox.newest_seq
            ),
        )),
        UplinkCommand::Acknowledge { upto_seq } if *upto_seq <= outbox.acknowledged_seq => Ok(Accepted::Duplicate),
        UplinkCommand::Acknowledge { upto_seq } => {
            outbox.acknowledge(*upto_seq);
            Ok(Accepted::Applied)
        }
        UplinkCommand::AcquireLease { node, until } => acquire_lease(outbox, now, *node, *until),
        UplinkCommand::ReleaseLease { node, epoch } => {
            if outbox.lease_holder.as_ref().is_none_or(|holder| holder.node != *node || holder.epoch != *epoch) {
                return Ok(Accepted::Duplicate);
            }
            outbox.lease_holder = None;
            Ok(Accepted::Applied)
        }
    }
}

fn acquire_lease(outbox: &mut Outbox, now: Timestamp, node: NodeId, until: Timestamp) -> Reply {
    if until <= now {
        return Err(Rejection::new("late", "the requested lease has already expired: check the clock of this gateway"));
    }
    let until = until.min(now.plus(LEASE_MAX_MS));
    let epoch = match &outbox.lease_holder {
        Some(holder) if holder.node == node => holder.epoch,
        Some(holder) if now < holder.until => {
            return Err(Rejection::new("conflict", format!("gateway {} holds the uplink lease until {}", holder.node, holder.until)));
        }
        _ => {
            outbox.epoch += 1;
            outbox.epoch
        }
    };
    outbox.first_lease_at.get_or_insert(now);
    outbox.lease_holder = Some(LeaseHolder { node, epoch, until });
    Ok(Accepted::UplinkLease { node, epoch, until })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::State;
    use spalla_shared::cloud_messages::OutboxClass;
    use spalla_shared::event::Event;
    use spalla_shared::id::GroupId;
    use spalla_shared::value::Value;

    fn event(id: &str) -> Event {
        Event {
            id: id.into(),
            source: "/test".into(),
            kind: "test".into(),
            subject: None,
            time: Timestamp(0),
            data: Value::Null,
            extensions: Default::default(),
        }
    }
    fn seqs(outbox: &Outbox) -> Vec<u64> {
        outbox.items.iter().map(|item| item.seq).collect()
    }

    #[test]
    fn items_are_numbered_from_one_and_removed_when_acknowledged() {
        let mut state = State::new(GroupId::mesh());
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(5));
        for id in ["a", "b", "c"] {
            context.send_to_cloud(OutboxClass::State, event(id));
        }
        assert_eq!(seqs(&context.state.outbox), [1, 2, 3]);
        let acknowledge = |context: &mut ApplyContext, upto_seq| handle(context, &UplinkCommand::Acknowledge { upto_seq });
        assert_eq!(acknowledge(&mut context, 2), Ok(Accepted::Applied));
        assert_eq!(acknowledge(&mut context, 2), Ok(Accepted::Duplicate));
        assert_eq!(acknowledge(&mut context, 1), Ok(Accepted::Duplicate));
        assert_eq!(acknowledge(&mut context, 4).map_err(|error| error.code), Err("invalid".into()));
        assert_eq!(seqs(&context.state.outbox), [3]);
        assert_eq!(context.send_to_cloud(OutboxClass::State, event("d")), 4);
        acknowledge(&mut context, 4).unwrap();
        assert_eq!(context.send_to_cloud(OutboxClass::State, event("e")), 5, "numbering continues after the outbox was empty");
    }

    #[test]
    fn one_gateway_holds_the_lease_and_a_new_holder_gets_a_new_epoch() {
        let mut state = State::new(GroupId::mesh());
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
        let speak = |context: &mut ApplyContext, node, until| {
            handle(context, &UplinkCommand::AcquireLease { node: NodeId(node), until: Timestamp(until) })
        };
        let granted = |node, epoch, until| Ok(Accepted::UplinkLease { node: NodeId(node), epoch, until: Timestamp(until) });
        assert_eq!(speak(&mut context, 1, 100), granted(1, 1, 100));
        assert_eq!(speak(&mut context, 2, 100).map_err(|error| error.code), Err("conflict".into()));
        assert_eq!(speak(&mut context, 1, 200), granted(1, 1, 200), "renewing the lease keeps the epoch");
        context.now = Timestamp(200);
        assert_eq!(speak(&mut context, 2, 300), granted(2, 2, 300), "the lease expired");
        assert_eq!(handle(&mut context, &UplinkCommand::ReleaseLease { node: NodeId(1), epoch: 1 }), Ok(Accepted::Duplicate));
        assert_eq!(handle(&mut context, &UplinkCommand::ReleaseLease { node: NodeId(2), epoch: 2 }), Ok(Accepted::Applied));
        assert_eq!(speak(&mut context, 2, 90_000_000), granted(2, 3, 60_200), "the duration of a lease is bounded");
        assert_eq!(speak(&mut context, 2, 200).map_err(|error| error.code), Err("late".into()));
        assert_eq!(context.state.outbox.first_lease_at, Some(Timestamp(0)), "set by the first lease only");
    }
}
