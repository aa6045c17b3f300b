//! Gives a change that was made a moment ago the time to reach the site group, before that group decides about a door. Each wait is short, and
//! happens only if this gateway can see that something is on its way.

use spalla_consensus::GroupRef;
use spalla_engine::doors::control::PRESENTED_EVENT;
use spalla_engine::mesh::mirror_lag::HolderView;
use spalla_engine::mesh::site_group;
use spalla_engine::{Command, State};
use spalla_shared::device::EXIT_REQUESTED;
use spalla_shared::event::{DEVICE_EVENTS, Event};
use spalla_shared::id::DeviceId;
use spalla_shared::value::Value;
use std::time::Duration;

/// Wait of a presentation for a declaration that this gateway has and its site group has not.
const DECLARATION_WAIT_MAX: Duration = Duration::from_millis(100);
/// Wait for a new reader or door, without which the site group can decide nothing.
const DEVICE_WAIT_MAX: Duration = Duration::from_secs(2);
/// Wait for the mesh group's leader: some round trips between continents.
const NEW_PASS_WAIT_MAX: Duration = Duration::from_secs(1);
/// Wait for the site group to record the start of this gateway, and then the connection of a door.
const START_WAIT_MAX_MS: u64 = 2_000;

/// Whether the replica is loaded, and a new group has received its declarations.
pub(super) fn is_loaded(site: &GroupRef) -> bool {
    site.is_loaded() && site.state().read().has_mirrored()
}

/// Whether the offline lease has expired and the replica of the mesh group is still catching up. It may lack the revocations of days.
pub(super) fn is_behind_past_lease(mesh: &GroupRef, site: &GroupRef) -> bool {
    let now = site.now();
    mesh.is_behind() && !site.state().read().mesh_mirror.as_ref().is_some_and(|mirror| mirror.has_lease(now))
}

pub(super) async fn await_loaded(site: &GroupRef) {
    let mut applied = site.applied();
    let loaded = async { while !is_loaded(site) && applied.changed().await.is_ok() {} };
    drop(tokio::time::timeout(Duration::from_millis(START_WAIT_MAX_MS), loaded).await);
}

/// After a restart, waits until the site group knows that the door has connected again. It would otherwise grant an opening for the connection
/// of the previous boot, which is never sent.
pub(super) async fn await_start(site: &GroupRef, boot: u64, device: &DeviceId, event: &Event) {
    if &*event.kind != PRESENTED_EVENT && event.kind.strip_prefix(DEVICE_EVENTS) != Some(EXIT_REQUESTED) {
        return;
    }
    let is_starting = || {
        let (now, state) = (site.now(), site.state().read());
        let door = state.devices.get(device).and_then(|known| state.devices.get(known.device.opens.as_ref().unwrap_or(device)));
        let is_offline = door.is_some_and(|door| door.attached.is_none());
        state.nodes.get(&site.node()).is_some_and(|own| own.boot < boot || is_offline && now.since(own.up_at) < START_WAIT_MAX_MS)
    };
    let mut applied = site.applied();
    let started = async { while is_starting() && applied.changed().await.is_ok() {} };
    drop(tokio::time::timeout(Duration::from_millis(START_WAIT_MAX_MS), started).await);
}

/// Waits until the site group has the declarations of this gateway's replica of the mesh group, or at least those that can change its
/// decision. Needs no other site.
pub(super) async fn await_mirror(mesh: &GroupRef, site: &GroupRef, device: &DeviceId, event: &Event) {
    let door_of = |state: &State| state.devices.get(device).map(|known| known.device.opens.clone());
    let (declared_index, door) = {
        let state = mesh.state().read();
        (state.declared_index, door_of(&state))
    };
    let is_new_device = door_of(&site.state().read()) != door;
    if !is_new_device && &*event.kind != PRESENTED_EVENT {
        return;
    }
    let is_mirrored = || site.state().read().mesh_mirror.as_ref().is_some_and(|mirror| declared_index <= mirror.mirrored_index);
    let mut applied = site.applied();
    if is_mirrored() {
        return;
    }
    let now = site.now();
    let holder = HolderView::of(&mesh.state().read(), event, now);
    let knows_holder = || holder.as_ref().is_some_and(|holder| holder.is_shared_by(&site.state().read(), event, now));
    let mirrored = async { while !is_mirrored() && !knows_holder() && applied.changed().await.is_ok() {} };
    // Afterwards the site group decides with what it has.
    drop(tokio::time::timeout(if is_new_device { DEVICE_WAIT_MAX } else { DECLARATION_WAIT_MAX }, mirrored).await);
}

/// If a genuine pass would be denied because this gateway does not know it or its grant, waits until the gateway has applied all that the mesh
/// group has committed so far.
pub(super) async fn await_new_pass(mesh: &GroupRef, site: &GroupRef, event: &Event) {
    let is_genuine = &*event.kind == PRESENTED_EVENT && event.data.get("verified").and_then(Value::as_bool) == Some(true);
    if !is_genuine || site_group::own_holder(&site.state().read(), event).is_some() {
        return;
    }
    let known = site_group::access_snapshot(&mesh.state().read(), event, None, true);
    if known.credential.is_some_and(|credential| credential.revoked_at.is_some() || !known.grants.is_empty()) {
        return;
    }
    let caught_up = async {
        // Any command shows where the log ends. This one does only what the leader would do anyway.
        if let Ok(receipt) = mesh.propose(Command::TimersDue).await {
            drop(mesh.applied().wait_for(|applied| *applied >= receipt.index).await);
        }
    };
    drop(tokio::time::timeout(NEW_PASS_WAIT_MAX, caught_up).await);
}
