//! Relaying while the replica of the mesh group has contact with its leader, but is still catching up.

use super::*;
use crate::effects::test_support::LocalGroup;
use spalla_broker::clock::wall_now;
use spalla_engine::RelayCommand;
use spalla_engine::state::relay::{GroupOutbox, RelayItem, RelayPayload};
use spalla_shared::event::Event;
use spalla_shared::id::GroupId;
use spalla_shared::semantics::DOORS;
use spalla_shared::value::Value;
use std::sync::Arc;

const HOUR_MS: u64 = 3_600_000;

fn mesh_and_site(is_behind: bool) -> [Arc<LocalGroup>; 2] {
    let groups = [GroupId::mesh(), GroupId::of_site(&"hq".into())].map(|id| LocalGroup::with_id(id, 1, &[]));
    groups.iter().for_each(|group| group.change(|state| state.semantics = DOORS));
    *groups[0].is_behind.lock() = is_behind;
    groups
}

fn event() -> Event {
    let (data, extensions) = (Value::Null, Default::default());
    Event { id: "1".into(), source: "/test".into(), kind: "test.done".into(), subject: None, time: wall_now(), data, extensions }
}

async fn delivered(from: &Arc<LocalGroup>, to: &Arc<LocalGroup>, payload: RelayPayload) -> Option<RelayItem> {
    let groups: [GroupRef; 2] = [from.clone(), to.clone()];
    let items = [RelayItem { seq: 1, at: wall_now(), offset_ms: 0, payload }].into_iter().collect();
    from.change(|state| state.relay.outboxes.insert(groups[1].id().clone(), GroupOutbox { newest_seq: 1, items, ..Default::default() }));
    deliver_pending_items(&groups[0], &groups[1]).await.unwrap();
    to.log.lock().iter().find_map(|command| match command {
        Command::Relay(RelayCommand::Deliver { items, .. }) => items.first().cloned(),
        _ => None,
    })
}

#[tokio::test]
async fn events_are_converted_with_the_time_of_the_leader_in_both_directions() {
    for (from, to, sign) in [(1, 0, 1), (0, 1, -1)] {
        let groups = mesh_and_site(true);
        *groups[0].lead_ms.lock() = 2 * HOUR_MS;
        let item = delivered(&groups[from], &groups[to], RelayPayload::DeviceEvent { event: event(), historical: false }).await.unwrap();
        assert!(item.offset_ms.signum() == sign && item.offset_ms.unsigned_abs() > HOUR_MS, "{item:?}");
    }
}

#[tokio::test]
async fn only_a_current_replica_can_tell_that_no_flow_needs_an_event() {
    for is_behind in [false, true] {
        let [mesh, site] = mesh_and_site(is_behind);
        assert_eq!(delivered(&site, &mesh, RelayPayload::FlowEvent { event: event() }).await.is_some(), is_behind);
    }
}

#[tokio::test]
async fn only_a_current_replica_renews_the_offline_lease() {
    for is_behind in [false, true] {
        let [mesh, site] = mesh_and_site(is_behind);
        let sync = SiteSync { mesh, site: site.clone(), lease: Duration::from_millis(HOUR_MS) };
        sync.step(Half::FromMesh, &mut Progress::default()).await.unwrap();
        assert_eq!(site.count(|command| matches!(command, Command::Site(SiteCommand::RenewOfflineLease { .. }))), usize::from(!is_behind));
    }
}
