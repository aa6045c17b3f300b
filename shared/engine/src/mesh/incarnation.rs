//! Incarnations of site groups. When most of the gateways that voted in a site group are permanently lost, the gateway with the newest
//! replica starts the group's next incarnation. The log of the mesh group records each incarnation, so it is started only once.
//!
//! ```text
//! mesh leader: the site group has lost its quorum for good -> StartIncarnation { site, incarnation } -> roster.incarnations
//! incarnation.node: its replica, after state.start_incarnation -> at first the only voter -> other replicas
//! ```
//! Entries that the replica lacked are lost, but no device command is executed twice: ids of the previous incarnation are never reused,
//! and its door openings have expired.

use crate::Rejection;
use crate::command::{Accepted, Reply};
use crate::core::context::ApplyContext;
use crate::doors::door_control::unlocking;
use crate::emergencies::lost_modes;
use crate::flows::restore;
use crate::state::State;
use crate::state::incarnation::{Incarnation, SwitchPoint};
use crate::state::presence::LastSeen;
use crate::visits::lost_visits;
use spalla_shared::audit::AuditAction;
use spalla_shared::device::OPENING_EXPIRY_MAX_MS;
use spalla_shared::id::{Actor, GroupId, NodeId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

/// Log indexes skipped between two incarnations of a group. Ids of instances, credentials and device commands are derived from the entry's
/// index. If one were reused, a device would ignore a new command as a duplicate of one that it has executed.
pub const INDEX_GAP: u64 = 1 << 32;

/// Further indexes to skip, because one backup can be restored several times: 256 for each millisecond, starting over every 12 days.
pub fn restore_gap(restored_at: Timestamp) -> u64 {
    (restored_at.millis().unsigned_abs() % (1 << 30)) << 8
}

impl State {
    /// Turns this replica of a site group into the initial state of incarnation `number`, and returns the index at which its log starts.
    /// `mesh` is the state of the mesh group, which recorded the incarnation.
    pub fn start_incarnation(&mut self, number: u64, mesh: &State) -> u64 {
        // The replica may lack the end of the earlier logs, or be empty: each of them gets a generous number of indexes.
        let index = self.applied.saturating_add(INDEX_GAP).max(number.saturating_mul(INDEX_GAP << 8));
        let index = index.saturating_add(mesh.calls.restored_at.map_or(0, restore_gap));
        lost_modes::keep_lockdowns(self, mesh);
        if let Some(restored_at) = mesh.calls.restored_at.filter(|at| self.clock < *at) {
            unlocking::expire_holds(self);
            // A single gateway would take the step from an old backup for a fault of its clock.
            self.clock = self.clock.max(Timestamp(restored_at.millis().saturating_sub_unsigned(OPENING_EXPIRY_MAX_MS)));
        }
        self.incarnation = number;
        self.switch_point = Some(SwitchPoint { index, audit_seq: self.audit.seq, copied: self.applied });
        // The mesh group may have received more items than this replica knows of, may still receive some of them, and ignores a sequence
        // number that it has seen.
        let taken = mesh.relay.received.get(&self.group).copied().unwrap_or(0);
        self.relay.outboxes.entry(mesh.group.clone()).or_default().start_incarnation(taken);
        self.outbox.restart_numbering();
        // Door openings that were in progress expire, whatever this gateway's clock shows.
        self.clock = self.clock.plus(OPENING_EXPIRY_MAX_MS);
        // Only the mesh group tracks which sites are unreachable.
        self.anti_passback.unreachable_sites.clear();
        // Then every gateway of the mesh runs a build that knows these parts of the state.
        if self.rules().max(mesh.rules()).recovers_lost_site_data() || mesh.calls.restored_at.is_some() {
            lost_modes::end(self, mesh);
            self.lost_visits = lost_visits::find(self, mesh);
            self.take_later_passages(mesh);
            let (applied, now) = (self.applied, self.clock.max(mesh.clock));
            restore::doubt_instances(&mut ApplyContext::new(self, applied, now));
        }
        index
    }

    /// For the flows of the site that ask who is inside.
    fn take_later_passages(&mut self, mesh: &State) {
        let site = self.group.site();
        for (person, seen) in mesh.presence.iter().filter(|(_, seen)| Some(&seen.site) == site.as_ref()) {
            if self.presence.get(person).map_or(seen.inside, |known| known.at < seen.at) {
                self.presence.insert(person.clone(), LastSeen { offset_ms: 0, ..seen.clone() });
            }
        }
    }
}

/// Prepares the relay for a new incarnation of the mesh group. It continues from the state of one gateway, which may be older than what
/// site groups have received, so item numbers skip ahead to stay unique.
pub(crate) fn restart_relay(state: &mut State) {
    state.anti_passback.unreachable_sites.clear();
    if state.rules().skips_numbers_of_unused_queues() {
        // A queue may have been used first after this state. Its site would take new items with the same numbers for repetitions.
        for site in state.roster.incarnations.keys() {
            state.relay.outboxes.entry(GroupId::of_site(site)).or_default();
        }
    }
    for outbox in state.relay.outboxes.values_mut() {
        outbox.start_incarnation(0);
    }
}

/// Records a new incarnation in the mesh group. Rejected with `conflict` if the group already has this or a later incarnation, or with
/// `not-found`.
pub(crate) fn start(context: &mut ApplyContext, site: &SiteId, incarnation: &Incarnation) -> Reply {
    let roster = &mut context.state.roster;
    if !roster.members.contains_key(&incarnation.node) {
        return Err(Rejection::new("not-found", format!("gateway {} is not a member of this mesh", incarnation.node)));
    }
    let Some(current) = roster.incarnations.get_mut(site) else {
        return Err(Rejection::new("not-found", format!("site `{site}` never had a gateway")));
    };
    if current == incarnation {
        return Ok(Accepted::Duplicate);
    }
    if incarnation.number <= current.number {
        return Err(Rejection::new("conflict", format!("the group of site `{site}` already has incarnation {}", current.number)));
    }
    *current = incarnation.clone();
    let number = |number: u64| Value::Int(i64::try_from(number).unwrap_or(i64::MAX));
    let data = Value::object([("incarnation", number(incarnation.number)), ("node", number(incarnation.node.0))]);
    context.audit(Actor::system(), AuditAction::SiteIncarnationStarted, GroupId::of_site(site).as_str(), data);
    Ok(Accepted::Applied)
}

/// Rejected with `not-found`, so that no group passes its quorum to a gateway that was removed meanwhile.
pub(crate) fn record_stand_in(context: &mut ApplyContext, site: &SiteId, node: NodeId, membership_index: u64) -> Reply {
    let roster = &mut context.state.roster;
    if !roster.members.contains_key(&node) || !roster.incarnations.contains_key(site) {
        return Err(Rejection::new("not-found", format!("gateway {node} or site `{site}` does not belong to this mesh")));
    }
    let recorded = roster.stand_ins.entry(node).or_default().entry(site.clone()).or_default();
    *recorded = membership_index.max(*recorded);
    Ok(Accepted::Applied)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::{InitialMember, MemberCommand};
    use crate::state::effect::Owner;
    use crate::state::relay::{ITEM_SEQ_GAP, RelayItem, RelayPayload};
    use crate::{Command, Entry, apply};
    use spalla_shared::semantics::GOVERNANCE;

    fn apply_member(state: &mut State, command: MemberCommand) -> Reply {
        let entry = Entry { index: state.applied + 1, at: Timestamp(7), command: Command::Member(command) };
        apply(state, &entry).reply
    }

    fn mesh() -> State {
        let mut state = State::new(GroupId::mesh());
        let gateways = (1..=3).zip(["hq", "plant", "depot"]);
        let founder =
            |(node, site): (u64, &str)| InitialMember { node: NodeId(node), site: site.into(), address: format!("h{node}:1").into() };
        apply_member(&mut state, MemberCommand::AddInitialMembers { gateways: gateways.map(founder).collect() }).unwrap();
        state
    }

    fn incarnation(number: u64, node: u64) -> Incarnation {
        Incarnation { number, node: NodeId(node) }
    }

    #[test]
    fn each_incarnation_is_recorded_once_and_for_one_gateway() {
        let mut state = mesh();
        let of = |state: &State, site: &str| state.roster.incarnations[&SiteId::new(site)].clone();
        assert_eq!(of(&state, "depot"), incarnation(0, 3), "the first gateway of a site starts its group");
        let start = |site: &str, incarnation| MemberCommand::StartIncarnation { site: SiteId::new(site), incarnation };
        let code = |reply: Reply| reply.err().map(|rejection| rejection.code.to_string());
        assert_eq!(code(apply_member(&mut state, start("depot", incarnation(1, 9)))).as_deref(), Some("not-found"));
        assert_eq!(code(apply_member(&mut state, start("lab", incarnation(1, 1)))).as_deref(), Some("not-found"));
        assert_eq!(apply_member(&mut state, start("depot", incarnation(1, 1))), Ok(Accepted::Applied));
        assert_eq!(apply_member(&mut state, start("depot", incarnation(1, 1))), Ok(Accepted::Duplicate));
        let second = apply_member(&mut state, start("depot", incarnation(1, 2)));
        assert_eq!(code(second).as_deref(), Some("conflict"), "two replicas must not start the same incarnation");
        assert_eq!(of(&state, "depot"), incarnation(1, 1));

        let by = Actor::system();
        apply_member(&mut state, MemberCommand::Remove { node: NodeId(2), keep_credentials: false, by: by.clone() }).unwrap();
        assert_eq!(of(&state, "plant"), incarnation(0, 2), "a later gateway of the site must not start the group as a new one");
        let recover = MemberCommand::Recover { node: NodeId(1), site: "hq".into(), address: "h1:1".into(), reason: "fire".into(), by };
        apply_member(&mut state, recover).unwrap();
        // Gateway 1 of a restored mesh is a new one: it must not start what the lost gateway 1 was to start.
        assert_eq!((of(&state, "depot"), of(&state, "hq")), (incarnation(1, 0), incarnation(0, 0)));
    }

    #[test]
    fn stand_in_is_recorded_with_its_newest_index_until_it_is_removed() {
        let mut state = mesh();
        state.semantics = spalla_shared::semantics::STAND_INS;
        let record = |membership_index| MemberCommand::RecordStandIn { site: "depot".into(), node: NodeId(2), membership_index };
        for index in [7, 40, 7] {
            apply_member(&mut state, record(index)).unwrap();
        }
        assert_eq!(state.roster.stand_ins, [(NodeId(2), [("depot".into(), 40)].into())].into());
        apply_member(&mut state, MemberCommand::Remove { node: NodeId(2), keep_credentials: false, by: Actor::system() }).unwrap();
        assert!(apply_member(&mut state, record(50)).is_err());
        assert!(state.roster.stand_ins.is_empty());
    }

    #[test]
    fn two_restores_of_one_backup_use_different_indexes() {
        let [first, second] = [0, 60_000].map(|later| {
            let mut mesh = mesh();
            mesh.calls.restored_at = Some(Timestamp(1_798_000_000_000).plus(later));
            State::new(GroupId::new("site:depot")).start_incarnation(1, &mesh)
        });
        assert!(first.abs_diff(second) > 1_000_000, "{first}, {second}");
    }

    #[test]
    fn a_restored_site_continues_at_the_time_of_the_restore() {
        let (mut mesh, mut site) = (mesh(), State::new(GroupId::new("site:depot")));
        mesh.calls.restored_at = Some(Timestamp(1_798_000_000_000));
        site.start_incarnation(1, &mesh);
        assert_eq!(Some(site.clock), mesh.calls.restored_at);
    }

    #[test]
    fn an_empty_site_learns_who_is_inside() {
        let (mut mesh, mut site) = (mesh(), State::new(GroupId::new("site:depot")));
        mesh.semantics = GOVERNANCE;
        for (person, site, inside) in [("anna", "depot", true), ("ben", "depot", false), ("cleo", "hq", true)] {
            let device = format!("{site}/door").as_str().into();
            mesh.presence.insert(person.into(), LastSeen { inside, site: site.into(), zone: None, device, at: Timestamp(5), offset_ms: 0 });
        }
        site.start_incarnation(1, &mesh);
        assert_eq!(Vec::from_iter(site.presence.keys().map(|person| &**person)), ["anna"]);
    }

    #[test]
    fn log_indexes_of_earlier_incarnations_are_not_reused() {
        let first_index = |number, applied| {
            let mut replica = State::new(GroupId::new("site:depot"));
            replica.applied = applied;
            replica.start_incarnation(number, &mesh())
        };
        let (first, second) = (first_index(1, 500), first_index(2, 0));
        assert!(first > 500 + u64::from(u32::MAX));
        // The first incarnation may have had many entries, and all its replicas are lost.
        assert!(second > first + 100 * u64::from(u32::MAX), "{second}");
        assert!(first_index(2, first + 500) > first + 500 + u64::from(u32::MAX));
    }

    #[test]
    fn new_incarnation_keeps_undelivered_items_and_skips_sequence_numbers() {
        let (mut mesh, mut replica) = (mesh(), State::new(GroupId::new("site:depot")));
        let what =
            RelayPayload::FlowResult { owner: Owner::Detached, result: Ok(Value::Null), reach: Default::default(), policy_history: None };
        let item = |seq| RelayItem { seq, at: Timestamp(1), offset_ms: 0, payload: what.clone() };
        let outbox = replica.relay.outboxes.entry(GroupId::mesh()).or_default();
        (outbox.newest_seq, outbox.items) = (3, (1..=3).map(item).collect());
        replica.clock = Timestamp(1_000);

        let mut outdated = replica.clone();
        mesh.relay.received.insert(replica.group.clone(), 2);
        replica.applied = 700;
        let index = replica.start_incarnation(2, &mesh);
        let outbox = &replica.relay.outboxes[&GroupId::mesh()];
        // The mesh may still receive items of the old incarnation, so their sequence numbers are skipped.
        assert_eq!((outbox.newest_seq, outbox.acknowledged_seq, outbox.items.len()), (3 + ITEM_SEQ_GAP, 2, 1));
        assert_eq!(replica.switch_point, Some(SwitchPoint { index, audit_seq: replica.audit.seq, copied: 700 }));
        assert_eq!((replica.incarnation, replica.clock), (2, Timestamp(11_000)), "openings in progress expire");

        // The mesh has received more than the replica ever sent.
        mesh.relay.received.insert(outdated.group.clone(), 8);
        outdated.start_incarnation(2, &mesh);
        let outbox = &outdated.relay.outboxes[&GroupId::mesh()];
        assert_eq!((outbox.newest_seq, outbox.acknowledged_seq, outbox.items.len()), (8 + ITEM_SEQ_GAP, 8, 0));
    }
}
