//! Holds the response to a request that has declared something until the buildings have it, so that a new device, card or flow can
//! be used at once.

use super::App;
use crate::declare::deploy::HAS_DECLARED;
use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::Response;
use spalla_consensus::GroupRef;
use spalla_shared::time::Timestamp;
use std::cell::Cell;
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
    let served = async { (next.run(request).await, HAS_DECLARED.with(Cell::get)) };
    let (response, has_declared) = HAS_DECLARED.scope(Cell::new(false), served).await;
    if response.status().is_success() && app.group.state().read().declarations_index() > index {
        let sites = app.local_groups();
        // The last approval of a change declares its devices too. Other requests must not wait for an import of somebody else.
        let awaited = sites.iter().filter(|site| is_connected(&app, site) && (has_declared || has_new_device(&app.group, site, began)));
        let waits: Vec<_> = awaited.map(|site| await_declarations(&app.group, site)).collect();
        drop(tokio::time::timeout(WAIT_MAX, futures::future::join_all(waits)).await);
    }
    response
}

fn is_connected(app: &App, site: &GroupRef) -> bool {
    let freshness = site.freshness();
    let answers = |leader| leader == site.node() || !app.members.silent_gateways().contains(&leader);
    site.id().site().is_some() && !freshness.stale && freshness.leader.is_some_and(answers)
}

fn has_new_device(mesh: &GroupRef, site: &GroupRef, since: Timestamp) -> bool {
    site.id().site().is_some_and(|name| mesh.state().read().devices_at(&name).any(|one| one.changed_at >= since))
}

/// Resolves when the group of a site has all that the mesh group has declared so far.
async fn await_declarations(mesh: &GroupRef, site: &GroupRef) {
    let index = mesh.state().read().declarations_index();
    let has_them = || site.state().read().mirrored_index() >= Some(index);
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
    async fn a_new_device_is_awaited_until_its_building_has_all_declarations() {
        let mesh: GroupRef = LocalGroup::new(1, &["hq/door"]);
        let hq = LocalGroup::with_id(GroupId::of_site(&"hq".into()), 1, &[]);
        let site: GroupRef = hq.clone();
        let plant: GroupRef = LocalGroup::with_id(GroupId::of_site(&"plant".into()), 1, &[]);
        assert!(has_new_device(&mesh, &site, Timestamp(0)) && !has_new_device(&mesh, &plant, Timestamp(0)));
        assert!(!has_new_device(&mesh, &site, Timestamp(1)), "an earlier request has declared the door");

        let mut waiting = Box::pin(await_declarations(&mesh, &site));
        assert!(waiting.as_mut().now_or_never().is_none());
        let index = mesh.state().read().declarations_index();
        hq.change(|state| state.mesh_mirror.get_or_insert_default().mirrored_index = index);
        assert!(waiting.now_or_never().is_some());
    }
}
