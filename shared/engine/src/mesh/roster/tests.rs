use super::*;
use crate::fixture::{audit_actions, test_state};
use crate::state::State;
use crate::{Command, Entry, apply};
use spalla_shared::id::GroupId;
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::HOUR_MS;

fn send(state: &mut State, at: i64, command: MemberCommand) -> Result<Accepted, String> {
    let entry = Entry { index: state.applied + 1, at: Timestamp(at), command: Command::Member(command) };
    apply(state, &entry).reply.map_err(|rejection| rejection.code.to_string())
}

fn token(letter: char) -> Arc<str> {
    letter.to_string().repeat(64).into()
}

fn found(nodes: &[u64]) -> MemberCommand {
    let founder = |node: &u64| InitialMember {
        node: NodeId(*node),
        site: SiteId::new(format!("s{node}")),
        address: format!("10.0.0.{node}:1").into(),
    };
    MemberCommand::AddInitialMembers { gateways: nodes.iter().map(founder).collect() }
}

fn invite(letter: char, site: Option<&str>, until: i64) -> MemberCommand {
    MemberCommand::Invite {
        token: token(letter),
        site: site.map(SiteId::new),
        voting: VotingPolicy::Auto,
        until: Timestamp(until),
        by: "user:anna".into(),
    }
}

fn join(letter: char, site: &str, address: &str) -> MemberCommand {
    MemberCommand::Join { token: token(letter), site: site.into(), address: address.into() }
}

fn remove(node: u64) -> MemberCommand {
    MemberCommand::Remove { node: NodeId(node), keep_credentials: false, by: "user:anna".into() }
}

fn mesh() -> State {
    let mut state = State::new(GroupId::mesh());
    send(&mut state, 0, found(&[1, 2, 3])).unwrap();
    state
}

#[test]
fn settings_add_new_gateways_but_not_removed_ones() {
    let mut state = mesh();
    assert_eq!(send(&mut state, 1, found(&[1, 2, 3])), Ok(Accepted::Duplicate));
    send(&mut state, 2, remove(2)).unwrap();
    // An old settings file does not add a removed gateway again.
    assert_eq!(send(&mut state, 3, found(&[1, 2, 3])), Ok(Accepted::Duplicate));
    assert_eq!(send(&mut state, 4, found(&[1, 2, 3, 4])), Ok(Accepted::Applied));
    assert_eq!(state.roster.members.keys().map(|node| node.0).collect::<Vec<_>>(), [1, 3, 4]);
}

#[test]
fn a_mesh_can_have_more_gateways_since_version_2() {
    let mut state = mesh();
    let gateways = |count: usize| found(&(1..=count as u64).collect::<Vec<_>>());
    assert_eq!(send(&mut state, 1, gateways(MEMBERS_MAX_BASELINE + 1)), Err("limit".into()));
    assert_eq!(state.roster.members.len(), MEMBERS_MAX_BASELINE);
    send(&mut state, 2, invite('a', None, HOUR_MS)).unwrap();
    assert_eq!(send(&mut state, 3, join('a', "north", "10.0.1.1:1")), Err("limit".into()));
    state.semantics = spalla_shared::semantics::LARGE_MESHES;
    assert_eq!(send(&mut state, 4, join('a', "north", "10.0.1.1:1")), Ok(Accepted::Member { node: NodeId(65) }));
    assert_eq!(send(&mut state, 5, gateways(MEMBERS_MAX + 1)), Err("limit".into()));
    assert_eq!(state.roster.members.len(), MEMBERS_MAX);
}

#[test]
fn invitation_admits_one_gateway_at_its_site_before_it_expires() {
    let mut state = mesh();
    send(&mut state, 0, invite('a', Some("north"), HOUR_MS)).unwrap();
    send(&mut state, 0, invite('b', None, HOUR_MS)).unwrap();
    assert_eq!(send(&mut state, 1, join('a', "south", "10.0.0.9:1")), Err("forbidden".into()));
    assert_eq!(send(&mut state, 1, join('a', "north", "10.0.0.9")), Err("invalid".into()));
    assert_eq!(send(&mut state, 1, join('a', "north", "10.0.0.2:1")), Err("conflict".into()));
    assert_eq!(send(&mut state, 1, join('a', "north", "10.0.0.9:1")), Ok(Accepted::Member { node: NodeId(4) }));
    assert_eq!(send(&mut state, 2, join('a', "north", "10.0.0.8:1")), Err("forbidden".into()));
    assert_eq!(send(&mut state, HOUR_MS, join('b', "north", "10.0.0.8:1")), Err("forbidden".into()));
    assert!(state.roster.invitations.is_empty());
}

#[test]
fn invitations_are_bounded_in_number_and_duration_and_need_a_hashed_token() {
    let mut state = mesh();
    let too_long = i64::try_from(INVITATION_MAX_MS).unwrap() + 1;
    assert_eq!(send(&mut state, 0, invite('a', None, too_long)), Err("invalid".into()));
    assert_eq!(send(&mut state, 0, invite('a', None, 0)), Err("invalid".into()));
    assert_eq!(send(&mut state, 0, invite('x', None, HOUR_MS)), Err("invalid".into()));
    assert_eq!(send(&mut state, 0, invite('a', Some("a/b"), HOUR_MS)), Err("invalid".into()));
    for number in 0..INVITATIONS_MAX {
        let token = format!("{number:064x}").into();
        let invite =
            MemberCommand::Invite { token, site: None, voting: VotingPolicy::Auto, until: Timestamp(HOUR_MS), by: Actor::system() };
        send(&mut state, 0, invite).unwrap();
    }
    assert_eq!(send(&mut state, 1, invite('a', None, HOUR_MS)), Err("limit".into()));
    // Expired invitations do not count.
    assert_eq!(send(&mut state, HOUR_MS, invite('a', None, 2 * HOUR_MS)), Ok(Accepted::Applied));
}

#[test]
fn node_ids_are_never_reused() {
    let mut state = mesh();
    send(&mut state, 0, remove(3)).unwrap();
    send(&mut state, 0, invite('a', None, HOUR_MS)).unwrap();
    assert_eq!(send(&mut state, 1, join('a', "s3", "10.0.0.3:1")), Ok(Accepted::Member { node: NodeId(4) }));
    assert!(state.roster.is_removed(NodeId(3)) && !state.roster.is_removed(NodeId(4)) && !state.roster.is_removed(NodeId(5)));
    assert_eq!(send(&mut state, 2, remove(3)), Ok(Accepted::Duplicate));
    assert_eq!(send(&mut state, 2, remove(9)), Err("not-found".into()));
    for node in [1, 2] {
        send(&mut state, 3, remove(node)).unwrap();
    }
    assert_eq!(send(&mut state, 4, remove(4)), Err("conflict".into()), "the last gateway cannot be removed");
}

#[test]
fn removing_a_gateway_detaches_its_devices_and_rejects_its_late_commands() {
    let mut state = test_state();
    send(&mut state, 0, found(&[1, 2])).unwrap();
    state.supported_semantics.insert(NodeId(1), 1);
    assert!(state.devices.values().any(|device| device.attached.is_some()));
    send(&mut state, 1, remove(1)).unwrap();
    assert!(state.devices.values().all(|device| device.attached.is_none()));
    assert!(state.nodes.is_empty() && state.supported_semantics.is_empty());
    // Commands that it proposed before the removal arrive late.
    let mut apply_late = |command| {
        let entry = Entry { index: state.applied + 1, at: Timestamp(2), command };
        apply(&mut state, &entry).reply.map_err(|rejection| rejection.code.to_string())
    };
    let presence = Command::DeviceConnection { device: "hq/door-1".into(), node: NodeId(1), session: 9, online: true };
    assert_eq!(apply_late(presence), Err("forbidden".into()));
    let up = Command::NodeUp { node: NodeId(1), site: "hq".into(), boot: 9, version: "1".into(), api: None };
    assert_eq!(apply_late(up), Err("forbidden".into()));
}

#[test]
fn recovered_mesh_has_one_gateway_and_renumbers_its_outbox() {
    let mut state = test_state();
    send(&mut state, 0, found(&[1, 2, 3])).unwrap();
    send(&mut state, 0, invite('a', None, HOUR_MS)).unwrap();
    send(&mut state, 0, invite('b', None, HOUR_MS)).unwrap();
    let pending = state.outbox.items.len();
    for item in &mut state.outbox.items {
        item.seq += 500;
    }
    state.outbox.newest_seq += 500;
    state.outbox.first_lease_at = Some(Timestamp(0));
    let recover = MemberCommand::Recover {
        node: NodeId(2),
        site: "s2".into(),
        address: "10.0.0.2:1".into(),
        reason: "both others burnt".into(),
        by: "user:anna".into(),
    };
    let pending_for_hq = state.relay.outboxes.entry("site:hq".into()).or_default();
    (pending_for_hq.newest_seq, pending_for_hq.acknowledged_seq) = (7, 7);
    assert_eq!(send(&mut state, 1, recover), Ok(Accepted::Member { node: NodeId(2) }));
    let roster = &state.roster;
    assert_eq!((roster.recoveries, roster.newest_id, roster.members.len(), roster.invitations.len()), (1, NodeId(3), 1, 0));
    assert!(roster.is_removed(NodeId(1)) && roster.is_removed(NodeId(3)) && !roster.is_removed(NodeId(2)));
    assert!(state.nodes.is_empty() && state.devices.values().all(|device| device.attached.is_none()));
    // The site group may have received an eighth item that the remaining gateway does not know of.
    assert!(state.relay.outboxes[&"site:hq".into()].newest_seq > 1 << 31);
    let seqs: Vec<u64> = state.outbox.items.iter().map(|item| item.seq).collect();
    assert_eq!(seqs, (1..=seqs.len() as u64).collect::<Vec<_>>());
    assert!(seqs.len() > pending && state.outbox.first_lease_at.is_none());
}

#[test]
fn membership_changes_are_audited_without_the_token() {
    let mut state = mesh();
    let mut context = ApplyContext::new(&mut state, 9, Timestamp(0));
    for command in [invite('a', None, HOUR_MS), join('a', "north", "10.0.0.9:1"), remove(2)] {
        handle(&mut context, &command).unwrap();
    }
    let trail = format!("{:?}", audit_actions(&context));
    for action in ["mesh.invited", "mesh.joined", "mesh.removed"] {
        assert!(trail.contains(action), "{trail}");
    }
    assert!(!trail.contains(&*token('a')), "{trail}");
}

#[test]
fn a_second_removal_ends_the_credentials_that_were_kept() {
    let mut state = mesh();
    state.semantics = spalla_shared::semantics::GOVERNANCE;
    let command = crate::Command::Identity(crate::command::IdentityCommand::AddSigningKey { node: NodeId(2), key: "a".repeat(64).into() });
    let entry = crate::Entry { index: state.applied + 1, at: Timestamp(0), command };
    crate::apply(&mut state, &entry).reply.unwrap();
    for (keep_credentials, keys) in [(true, 1), (true, 1), (false, 0)] {
        send(&mut state, 1, MemberCommand::Remove { node: NodeId(2), keep_credentials, by: "user:anna".into() }).unwrap();
        assert_eq!(state.identity.signing_keys.len(), keys);
    }
}
