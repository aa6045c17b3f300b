//! Safety rules for access decisions that a site group makes without the mesh group. Test names begin with the number of the rule, if any.

use super::*;
use crate::command::{Command, Entry};
use crate::doors::control::PRESENTED_EVENT;
use crate::fixture::{event, test_state};
use crate::record::RecordBody;
use crate::state::credential::{Credential, Grant};
use crate::state::effect::Owner;
use crate::state::precedence::{Hold, Mode, Priority};
use crate::state::relay::RelayPayload;
use crate::{ApplyOutput, apply};
use spalla_shared::id::{DeviceId, GrantId};
use spalla_shared::time::Timestamp;

const HOUR: i64 = 3_600_000;
const NOW: Timestamp = Timestamp(100 * HOUR);

/// A site group that last reached the mesh group at 99 h, with an offline lease of ten hours.
struct IsolatedSite {
    state: State,
    at: Timestamp,
    serial: u64,
}

impl IsolatedSite {
    fn new() -> Self {
        let mut state = State { group: GroupId::of_site(&"hq".into()), ..test_state() };
        state.plans.clear();
        let mut site = Self { state, at: Timestamp(99 * HOUR), serial: 0 };
        site.apply(Command::Site(SiteCommand::RenewOfflineLease { lease_ms: 10 * HOUR as u64 }));
        site.at = NOW;
        site
    }

    fn apply(&mut self, command: Command) -> ApplyOutput {
        let entry = Entry { index: self.state.applied + 1, at: self.at, command };
        apply(&mut self.state, &entry)
    }

    /// Presents a credential at the reader of door 1. Returns `granted` or the reason of the denial.
    fn present(&mut self, known: &AccessSnapshot) -> String {
        self.serial += 1;
        let mut presented = event(PRESENTED_EVENT, "/sites/hq/devices/reader", self.at, r#"{"credentialId":"c1","verified":true}"#);
        presented.id = self.serial.to_string().into();
        let applied = self.apply(Command::Site(SiteCommand::OfflineEvent {
            event: presented,
            historical: false,
            access: Some(Box::new(known.clone())),
        }));
        let decision = applied.records.iter().find_map(|record| match &record.body {
            RecordBody::Audit(link) if &*link.action == "access.granted" => Some("granted".to_owned()),
            RecordBody::Audit(link) if &*link.action == "access.denied" => {
                Some(link.data.get("reason").and_then(Value::as_str).unwrap_or_default().to_owned())
            }
            _ => None,
        });
        let decision = decision.expect("a decision");
        let opened = applied.effects.len();
        assert_eq!(opened, usize::from(decision == "granted"), "{decision}");
        // As if the door's pulse had ended, so that the next command is not a repetition.
        self.state.device_commands.recent.clear();
        decision
    }
}

/// The last known state of the mesh: a credential valid from 99 h to 130 h, with a grant for door 1 from 99 h to 120 h.
fn known() -> AccessSnapshot {
    let owner = Owner::Detached;
    let credential = Credential {
        id: "c1".into(),
        owner: owner.clone(),
        holder: "vera".into(),
        kind: "qr".into(),
        valid_from: Timestamp(99 * HOUR),
        valid_until: Timestamp(130 * HOUR),
        claims: Value::Null,
        revoked_at: None,
    };
    let grant = Grant {
        id: GrantId::new("g1"),
        owner,
        credential: "c1".into(),
        area: None,
        doors: vec!["hq/door-1".into()],
        from: Timestamp(99 * HOUR),
        until: Timestamp(120 * HOUR),
    };
    AccessSnapshot { credential: Some(credential), grants: vec![grant], ..AccessSnapshot::default() }
}

#[test]
fn isolated_site_decides_by_the_last_mesh_state_and_queues_the_events() {
    let mut site = IsolatedSite::new();
    assert_eq!(site.present(&known()), "granted");
    assert_eq!(site.present(&AccessSnapshot::default()), "unknown-credential");
    let revoked = Credential { revoked_at: Some(NOW), ..known().credential.unwrap() };
    assert_eq!(site.present(&AccessSnapshot { credential: Some(revoked), ..known() }), "revoked");
    assert_eq!(site.present(&AccessSnapshot { grants: Vec::new(), ..known() }), "no-grant");
    let queued: Vec<&str> = site.state.relay.outboxes[&GroupId::mesh()]
        .items
        .iter()
        .map(|item| match &item.payload {
            RelayPayload::DeviceEvent { event, .. } | RelayPayload::FlowEvent { event } => &*event.kind,
            other => panic!("{other:?}"),
        })
        .collect();
    assert_eq!(&queued[..4], ["spalla.device.presented", "spalla.access.granted", "spalla.device.presented", "spalla.access.denied"]);
}

#[test]
fn site_group_makes_no_access_decision_while_the_mesh_is_reachable() {
    let mut site = IsolatedSite::new();
    let presented = event(PRESENTED_EVENT, "/sites/hq/devices/reader", NOW, r#"{"credentialId":"c1","verified":true}"#);
    let applied = site.apply(Command::Event { event: presented, historical: false });
    assert!(applied.effects.is_empty() && site.state.relay.is_empty(), "{applied:?}");
}

#[test]
fn grant_ends_at_its_time_without_contact_to_the_mesh() {
    let mut site = IsolatedSite::new();
    site.apply(Command::Site(SiteCommand::RenewOfflineLease { lease_ms: OFFLINE_LEASE_MAX_MS }));
    site.at = Timestamp(120 * HOUR - 1);
    assert_eq!(site.present(&known()), "granted");
    site.at = Timestamp(120 * HOUR);
    assert_eq!(site.present(&known()), "outside-grant-time");
    site.at = Timestamp(130 * HOUR);
    assert_eq!(site.present(&known()), "expired");
}

#[test]
fn after_the_offline_lease_only_emergency_credentials_open() {
    let mut site = IsolatedSite::new();
    site.at = Timestamp(109 * HOUR);
    assert_eq!(site.present(&known()), "granted");
    site.at = Timestamp(109 * HOUR + 1);
    assert_eq!(site.present(&known()), "offline-lease-expired");
    let claims = Value::object([("emergency", Value::Bool(true))]);
    let fire_brigade = Credential { claims, ..known().credential.unwrap() };
    assert_eq!(site.present(&AccessSnapshot { credential: Some(fire_brigade), ..known() }), "granted");
    // The mesh is reachable again; the new lease is limited to the maximum.
    site.apply(Command::Site(SiteCommand::RenewOfflineLease { lease_ms: u64::MAX }));
    assert_eq!(site.present(&known()), "granted");
    assert_eq!(site.state.mesh_mirror.as_ref().unwrap().lease_ms, OFFLINE_LEASE_MAX_MS);
}

#[test]
fn site_that_never_reached_the_mesh_opens_nothing() {
    let mut site = IsolatedSite::new();
    site.state.mesh_mirror = None;
    assert_eq!(site.present(&known()), "offline-lease-expired");
}

#[test]
fn setting_the_clock_back_makes_nothing_valid_again() {
    let mut site = IsolatedSite::new();
    site.apply(Command::Site(SiteCommand::RenewOfflineLease { lease_ms: OFFLINE_LEASE_MAX_MS }));
    site.at = Timestamp(120 * HOUR);
    assert_eq!(site.present(&known()), "outside-grant-time");
    // Time in the log never goes back, so the grant stays expired. The event is a day older than the log, and is denied as too old.
    site.at = Timestamp(96 * HOUR);
    assert_eq!(site.present(&known()), "too-old");
    assert_eq!(site.state.clock, Timestamp(120 * HOUR));
}

#[test]
fn lockdown_outranks_a_grant_at_an_isolated_site() {
    let mut site = IsolatedSite::new();
    let hold = Hold { mode: Mode::Shut, by: Actor::system(), flow: None, since: NOW, ended_by: None };
    let locked_down = AccessSnapshot { holds: [(Priority::Lockdown, hold.clone())].into(), ..known() };
    assert_eq!(site.present(&locked_down), "refused");
    // A lockdown in the site group itself.
    site.state.device_commands.holds.insert(DeviceId::new("hq/door-1"), [(Priority::Lockdown, hold)].into());
    assert_eq!(site.present(&known()), "refused");
}

#[test]
fn duplicate_event_is_queued_and_decided_once() {
    let mut site = IsolatedSite::new();
    let presented = event(PRESENTED_EVENT, "/sites/hq/devices/reader", NOW, r#"{"credentialId":"c1","verified":true}"#);
    let command = Command::Site(SiteCommand::OfflineEvent { event: presented, historical: false, access: Some(Box::new(known())) });
    site.apply(command.clone());
    let before = site.state.relay.clone();
    assert_eq!(site.apply(command).reply, Ok(Accepted::Duplicate));
    assert_eq!(site.state.relay, before);
}

#[test]
fn removed_gateways_are_removed_from_the_site_group() {
    let mut site = State::new(GroupId::new("site:depot"));
    let apply_command = |state: &mut State, command| apply(state, &Entry { index: state.applied + 1, at: Timestamp(1), command }).reply;
    let up = Command::NodeUp { node: NodeId(3), site: "depot".into(), boot: 1, version: "1".into(), api: None };
    apply_command(&mut site, up).unwrap();
    let forget = Command::Site(SiteCommand::RemoveNodes { nodes: vec![NodeId(3)] });
    assert_eq!(apply_command(&mut site, forget.clone()), Ok(Accepted::Applied));
    assert!(site.nodes.is_empty());
    assert_eq!(apply_command(&mut site, forget), Ok(Accepted::Duplicate));
}
