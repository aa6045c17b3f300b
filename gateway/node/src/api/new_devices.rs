//! Holds the response to a request that has declared devices until their buildings have them, so that they can be used at once.

use super::App;
use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::Response;
use spalla_consensus::GroupRef;
use spalla_shared::id::DeviceId;
use spalla_shared::time::Timestamp;
use std::time::Duration;

/// A building that takes longer is not connected. The declaration is committed, and reaches it later.
const WAIT_MAX: Duration = Duration::from_secs(3);

pub async fn await_buildings(State(app): State<App>, request: Request, next: Next) -> Response {
    if request.method().is_safe() {
        return next.run(request).await;
    }
    let (index, began) = {
        let mesh = app.group.state().read();
        (mesh.declarations_index(), mesh.log_time())
    };
    let response = next.run(request).await;
    let has_declared = response.status().is_success() && app.group.state().read().declarations_index() > index;
    if has_declared {
        let sites = app.local_groups();
        let connected = sites.iter().filter(|site| is_connected(&app, site));
        let waits: Vec<_> = connected.map(|site| await_devices(&app.group, site, began)).collect();
        drop(tokio::time::timeout(WAIT_MAX, futures::future::join_all(waits)).await);
    }
    response
}

fn is_connected(app: &App, site: &GroupRef) -> bool {
    let freshness = site.freshness();
    !freshness.stale && freshness.leader.is_some_and(|leader| leader == site.node() || !app.members.silent_gateways().contains(&leader))
}

/// Resolves when the group of a site has the devices that were declared for it since `since`, and all declarations before them.
async fn await_devices(mesh: &GroupRef, site: &GroupRef, since: Timestamp) {
    let Some(name) = site.id().site() else { return };
    let (index, recent) = {
        let mesh = mesh.state().read();
        let recent: Vec<DeviceId> = mesh.devices_at(&name).filter(|one| one.changed_at >= since).map(|one| one.device.id.clone()).collect();
        (mesh.declarations_index(), recent)
    };
    let has_them = || {
        let site = site.state().read();
        site.mirrored_index() >= Some(index) || recent.iter().all(|device| site.has_device(device))
    };
    let mut applied = site.applied();
    while !has_them() && applied.changed().await.is_ok() {}
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::effects::test_support::LocalGroup;
    use futures::FutureExt;
    use spalla_shared::id::GroupId;

    #[tokio::test]
    async fn a_declaration_waits_only_for_a_building_that_lacks_one_of_its_devices() {
        let mesh = LocalGroup::new(1, &["hq/door"]);
        let hq = LocalGroup::with_id(GroupId::of_site(&"hq".into()), 1, &[]);
        let devices = mesh.change(|state| state.devices.clone());
        let mesh: GroupRef = mesh;
        let site: GroupRef = hq.clone();
        let plant: GroupRef = LocalGroup::with_id(GroupId::of_site(&"plant".into()), 1, &[]);
        assert!(await_devices(&mesh, &plant, Timestamp(0)).now_or_never().is_some());
        assert!(await_devices(&mesh, &site, Timestamp(1)).now_or_never().is_some(), "an earlier request has declared the door");

        let mut waiting = Box::pin(await_devices(&mesh, &site, Timestamp(0)));
        assert!(waiting.as_mut().now_or_never().is_none());
        hq.change(|state| state.devices = devices);
        assert!(waiting.now_or_never().is_some());
    }
}
