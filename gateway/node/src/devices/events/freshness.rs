//! Gives a change that was made a moment ago the time to reach this gateway's replicas, before the site group decides about a door.
//!
//! There is one wait: until a replica has reached a [`Target`]. It is short, and happens only if this gateway can see that something is on its
//! way. Afterwards the group decides with what it has.

use spalla_consensus::GroupRef;
use spalla_engine::Command;
use spalla_engine::doors::control::PRESENTED_EVENT;
use spalla_engine::mesh::mirror_lag::{self, DeviceView, HolderView, Target};
use spalla_engine::mesh::site_group;
use spalla_shared::event::Event;
use spalla_shared::id::DeviceId;
use spalla_shared::value::Value;
use std::time::Duration;
use tokio::time::Instant;

/// Wait of a presentation for a declaration that this gateway has and its site group has not.
const DECLARATION_WAIT_MAX: Duration = Duration::from_millis(100);
/// Wait for a new reader or door, without which the site group can decide nothing.
const DEVICE_WAIT_MAX: Duration = Duration::from_secs(2);
/// Wait for the mesh group's leader: some round trips between continents.
const NEW_PASS_WAIT_MAX: Duration = Duration::from_secs(1);
/// Wait for the site group to load, to record the start of this gateway, and then the connection of a door.
const START_WAIT_MAX: Duration = Duration::from_millis(mirror_lag::RECONNECT_TIME_MS);

/// Whether the replica is loaded, and a new group has received its declarations.
pub(super) fn is_loaded(site: &GroupRef) -> bool {
    site.is_loaded() && site.state().read().has_mirrored()
}

/// Whether the offline lease has expired and the replica of the mesh group is still catching up. It may lack the revocations of days.
pub(super) fn is_behind_past_lease(mesh: &GroupRef, site: &GroupRef) -> bool {
    let now = site.now();
    mesh.is_behind() && !mirror_lag::has_lease(&site.state().read(), now)
}

pub(super) async fn await_loaded(site: &GroupRef) {
    await_replica(site, START_WAIT_MAX, || is_loaded(site)).await;
}

/// Waits until the site group knows that this gateway has started, and has the declarations of its replica of the mesh group, or at least
/// those that can change the decision. Needs no other site.
pub(super) async fn await_site(mesh: &GroupRef, site: &GroupRef, boot: u64, device: &DeviceId, event: &Event) {
    if mirror_lag::asks_for_opening(event) {
        await_target(site, START_WAIT_MAX, Target::Start { node: site.node(), boot, device }).await;
    }
    let (index, declared) = {
        let mesh = mesh.state().read();
        (mirror_lag::newest_declaration(&mesh), DeviceView::new(&mesh, device))
    };
    let is_new_device = DeviceView::new(&site.state().read(), device) != declared;
    let can_matter = is_new_device || &*event.kind == PRESENTED_EVENT;
    if !can_matter || mirror_lag::has_declarations(&site.state().read(), index) {
        return;
    }
    let at = site.now();
    let holder = HolderView::of(&mesh.state().read(), event, at).map(Box::new);
    let wait_max = if is_new_device { DEVICE_WAIT_MAX } else { DECLARATION_WAIT_MAX };
    await_target(site, wait_max, Target::Declarations { index, holder, event, at }).await;
}

/// If a genuine pass would be denied because this gateway does not know it or its grant, waits until the gateway has applied all that the mesh
/// group has committed so far.
pub(super) async fn await_new_pass(mesh: &GroupRef, site: &GroupRef, event: &Event) {
    let is_genuine = &*event.kind == PRESENTED_EVENT && event.data.get("verified").and_then(Value::as_bool) == Some(true);
    if !is_genuine || site_group::own_holder(&site.state().read(), event).is_some() {
        return;
    }
    if mirror_lag::knows_pass(&mesh.state().read(), event) {
        return;
    }
    let began = Instant::now();
    // Any command shows where the log ends. This one does only what the leader would do anyway.
    if let Ok(Ok(receipt)) = tokio::time::timeout(NEW_PASS_WAIT_MAX, mesh.propose(Command::TimersDue)).await {
        await_target(mesh, NEW_PASS_WAIT_MAX.saturating_sub(began.elapsed()), Target::Entry { index: receipt.index }).await;
    }
}

async fn await_target(group: &GroupRef, wait_max: Duration, target: Target<'_>) {
    let is_reached = || {
        let now = group.now();
        target.is_reached(&group.state().read(), now)
    };
    await_replica(group, wait_max, is_reached).await;
}

async fn await_replica(group: &GroupRef, wait_max: Duration, is_reached: impl Fn() -> bool) {
    let mut applied = group.applied();
    let reached = async { while !is_reached() && applied.changed().await.is_ok() {} };
    drop(tokio::time::timeout(wait_max, reached).await);
}
