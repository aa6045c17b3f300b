//! The mesh group and a site group command the same door, and the times of their logs differ.

use super::*;
use crate::auth::credential_token::{self, Content};
use crate::devices::hub::{DeviceHub, DeviceOptions};
use crate::ingress::Ingress;
use serde_json::json;
use spalla_engine::State;
use spalla_engine::state::credential::{Credential, Grant};
use spalla_engine::state::door_mode::{DoorMode, DoorStatus, Observation};
use spalla_engine::state::interlock::ContactReport;
use spalla_engine::state::{MeshMirror, identity};
use spalla_shared::device::CommandSpec;
use spalla_shared::id::GroupId;
use spalla_shared::time::HOUR_MS;

struct Building {
    /// The mesh group, then the site group. Their times stand still, ahead of the clock.
    groups: [Arc<LocalGroup>; 2],
    hub: Arc<DeviceHub>,
}

impl Building {
    fn new(hours_ahead: [u64; 2]) -> Self {
        let groups = [GroupId::mesh(), GroupId::new("site:hq")].map(|id| LocalGroup::with_id(id, 1, &[DOOR, "hq/inner"]));
        for (group, hours) in groups.iter().zip(hours_ahead) {
            group.change(|state| {
                state.clock = wall_now().plus(hours * HOUR_MS);
                state.devices.get_mut(&door()).unwrap().device.opens = Some(door());
            });
        }
        groups[1].change(|site| {
            site.mesh_mirror = Some(MeshMirror { last_contact_at: Some(site.clock), lease_ms: HOUR_MS, ..MeshMirror::default() });
        });
        let options = DeviceOptions { events_per_day: EVENTS_PER_DAY_DEFAULT, isolation_timeout: Duration::from_secs(60) };
        let hub = DeviceHub::new(options, Ingress::new(NODE, 1, groups[0].clone(), Some(groups[1].clone())), Vec::new());
        Self { groups, hub }
    }

    async fn present(&self, id: &str, token: &str) {
        let payload = json!({ "id": id, "data": { "token": token } }).to_string().into_bytes().into();
        let topic = DeviceTopic::Event(door(), "presented".into()).to_string();
        let message = Message { topic, payload, qos: Qos::AtLeastOnce, ..Message::default() };
        assert!(matches!(mqtt_driver(&self.hub).publish(&door_principal(), &message).await, Verdict::Accept { .. }));
    }

    /// Whether the only open command of the group reaches the door.
    async fn sends(&self, index: usize) -> bool {
        // As if the commands were seconds apart.
        self.groups.iter().for_each(|group| group.change(|state| state.device_commands.recent.clear()));
        let (group, (broker, mut messages), secrets) = (&self.groups[index], FakeBroker::new(), SecretFolder::default());
        let effect = *group.state().read().effects.keys().next().expect("the group has granted an opening");
        let mut tasks = Tasks::default();
        tasks.spawn("dispatcher", dispatcher(group, &self.hub, broker, secrets.clone(), connections(secrets), None).run());
        tokio::select! {
            biased;
            message = messages.recv() => {
                group.change(|state| state.effects.remove(&effect));
                message.is_some()
            }
            outcome = outcome_of(group, effect) => {
                assert_eq!(status(&outcome), "refused", "{outcome:?}");
                false
            }
        }
    }
}

/// Returns its token.
fn issue_pass(mesh: &mut State) -> String {
    let (key, from, until) = (signed_claims::signing_key(&"07".repeat(32)).unwrap(), Timestamp(0), mesh.clock.plus(9 * HOUR_MS));
    mesh.identity.signing_keys.insert(signed_claims::public_key(&key).into(), identity::SigningKey { node: NODE, since: from });
    let (id, owner, holder, kind) = ("pass".into(), Owner::Detached, "vera".into(), "qr".into());
    let pass = Credential { id, owner, holder, kind, valid_from: from, valid_until: until, claims: no_args(), revoked_at: None };
    let grant =
        Grant { id: "grant".into(), owner: Owner::Detached, credential: pass.id.clone(), area: None, doors: vec![door()], from, until };
    let token = credential_token::sign(&Content::of(&pass, "acme/three"), &key).unwrap();
    mesh.credentials.insert(pass.id.clone(), pass);
    mesh.grants.insert(grant.id.clone(), grant);
    mesh.rebuild_plans(mesh.semantics).unwrap();
    token
}

#[tokio::test]
async fn a_presentation_that_both_groups_grant_opens_once_and_the_next_one_opens_again() {
    for (semantics, hours_ahead) in [(1, [1, 2]), (2, [1, 1]), (2, [2, 1])] {
        let building = Building::new(hours_ahead);
        building.groups.iter().for_each(|group| group.change(|state| state.semantics = semantics));
        let token = building.groups[0].change(issue_pass);
        for (event, first, second) in [("e1", 0, 1), ("e2", 1, 0), ("e3", 0, 1)] {
            *building.groups[0].replies_to_lose.lock() = 1;
            building.present(event, &token).await;
            assert_eq!([building.sends(first).await, building.sends(second).await], [true, false], "{event}, {hours_ahead:?}");
            building.groups.iter().for_each(|group| group.change(|state| state.clock = state.clock.plus(2_000)));
        }
    }
}

#[tokio::test]
async fn a_door_opens_while_pages_read_both_states() {
    let building = Building::new([1, 1]);
    building.groups.iter().for_each(|group| group.change(|state| state.semantics = 2));
    let token = building.groups[0].change(issue_pass);
    *building.groups[0].replies_to_lose.lock() = 1;
    let pages = building.groups.each_ref().map(|group| group.state().read());
    building.present("e1", &token).await;
    assert!(building.sends(0).await);
    assert!(pages.iter().all(|page| page.effects.is_empty()));
}

#[tokio::test]
async fn a_door_of_an_interlock_is_unlocked_for_as_long_as_the_log_of_its_group_says() {
    for (own, hours_ahead) in [(0, [1, 2]), (0, [2, 1]), (1, [1, 2]), (1, [2, 1])] {
        for unlocked_ms in [0, 3_000] {
            let building = Building::new(hours_ahead);
            building.groups[1 - own].change(|other| {
                declare_airlock(other);
                other.interlock.unlocked.insert("hq/inner".into(), other.clock.plus(unlocked_ms));
            });
            building.groups[own].open_effect(EffectClass::Opening, 20_000, unlock());
            assert_eq!(building.sends(own).await, unlocked_ms == 0, "group {own}, {hours_ahead:?}");
        }
    }
}

#[tokio::test]
async fn a_site_grants_no_pass_while_either_log_shows_the_other_door_of_an_interlock_open_or_unlocked() {
    for hours_ahead in [[1, 1], [1, 2], [2, 1]] {
        // The group whose report, the newer one, says that the door is open; and for how long the mesh group has unlocked it.
        for (open_in, unlocked_ms) in [(Some(0), 0), (Some(1), 0), (None, 3_000), (None, 0)] {
            let building = Building::new(hours_ahead);
            for (index, group) in building.groups.iter().enumerate() {
                group.change(|state| {
                    state.semantics = 2;
                    declare_airlock(state);
                    let is_open = open_in == Some(index);
                    let at = Timestamp(state.clock.millis() - if is_open { 1_000 } else { 2_000 });
                    state.interlock.contacts.insert("hq/inner".into(), ContactReport { is_open, at });
                });
            }
            let [mesh, site] = &building.groups;
            mesh.change(|state| state.interlock.unlocked.insert("hq/inner".into(), state.clock.plus(unlocked_ms)));
            *mesh.replies_to_lose.lock() = 1;
            building.present("e1", &mesh.change(issue_pass)).await;
            let is_granted = !site.state().read().effects.is_empty();
            assert_eq!(is_granted, open_in.is_none() && unlocked_ms == 0, "{hours_ahead:?}, {open_in:?}, {unlocked_ms}");
        }
    }
}

fn declare_airlock(state: &mut State) {
    let area = json!({ "name": "airlock", "doors": [DOOR, "hq/inner"], "interlock": true });
    state.areas.insert("airlock".into(), serde_json::from_value(area).unwrap());
}

#[tokio::test]
async fn after_the_offline_lease_a_pass_opens_only_once_the_replica_has_caught_up() {
    for (hours_offline, is_behind, opens) in [(0, true, true), (2, true, false), (2, false, true)] {
        let building = Building::new([1, 1]);
        for group in &building.groups {
            group.change(|state| {
                (state.semantics, state.clock) = (spalla_shared::semantics::DOORS, state.clock.plus(hours_offline * HOUR_MS));
            });
        }
        let [mesh, site] = &building.groups;
        site.change(|state| state.mesh_mirror.as_mut().unwrap().mirrored_index = 1);
        *mesh.is_behind.lock() = is_behind;
        building.present("e1", &mesh.change(issue_pass)).await;
        assert_eq!(site.state().read().effects.len(), usize::from(opens), "{hours_offline} h, behind: {is_behind}");
    }
}

#[tokio::test]
async fn a_site_without_a_leader_learns_later_that_the_mesh_has_ended_the_lockdown_of_a_door() {
    // The door never confirms, so a command that waits for `done` is still running when it is withdrawn.
    for ack_stage in [AckStage::Delivered, AckStage::Done] {
        let building = Building::new([1, 1]);
        for group in &building.groups {
            group.change(|state| {
                state.semantics = spalla_shared::semantics::DOORS;
                let commands = &mut Arc::make_mut(state.profiles.get_mut("test").unwrap()).capabilities[0].commands;
                let securing = CommandSpec { class: EffectClass::Securing, ..commands["blink"].clone() };
                commands.extend(["lockdown", "resume"].map(|name| (name.into(), securing.clone())));
            });
        }
        let [mesh, site] = &building.groups;
        site.change(|state| state.door_modes.doors.insert(door(), DoorStatus::new(DoorMode::LockedDown)));
        *site.failing.lock() = Some(ProposeError::NoQuorum("site:hq".into()));
        let resume = Request::DeviceCommand { device: door(), command: "resume".into(), args: no_args(), ack_stage };
        let effect = mesh.open_effect(EffectClass::Securing, 600_000, resume);
        let ((broker, mut messages), secrets, mut tasks) = (FakeBroker::new(), SecretFolder::default(), Tasks::default());
        tasks.spawn("dispatcher", dispatcher(mesh, &building.hub, broker, secrets.clone(), connections(secrets), None).run());
        messages.recv().await.expect("the door gets the command");
        if ack_stage == AckStage::Delivered {
            outcome_of(mesh, effect).await;
        } else {
            mesh.change(|state| state.effects.remove(&effect));
        }

        *site.failing.lock() = None;
        let observed = |command: &Command| match command {
            Command::DoorReports { reports, .. } => reports[0].observed,
            _ => None,
        };
        assert_eq!(site.logged(observed).await.1, Observation::HeldByMesh, "{ack_stage:?}");
    }
}
