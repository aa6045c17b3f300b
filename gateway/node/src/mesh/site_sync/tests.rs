//! What the gateway adds to the plans: rounds, and the care for a replica of the mesh group that is still catching up.

use super::*;
use crate::effects::test_support::LocalGroup;
use spalla_broker::clock::wall_now;
use spalla_consensus::Group;
use spalla_engine::core::relay::delivery_len_max;
use spalla_engine::state::relay::{GroupOutbox, RelayItem, RelayPayload};
use spalla_engine::{Command, Owner, RelayCommand, SiteCommand};
use spalla_shared::event::Event;
use spalla_shared::id::GroupId;
use spalla_shared::semantics::DOORS;
use spalla_shared::time::HOUR_MS;
use spalla_shared::value::Value;
use std::sync::Arc;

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

async fn run_lanes(mesh: &Arc<LocalGroup>, site: &Arc<LocalGroup>) {
    let sync = SiteSync::new("hq".into(), mesh.clone(), site.clone(), Duration::from_millis(HOUR_MS));
    for lane in LANES {
        sync.run_pass(lane, &mut Progress::default()).await.unwrap();
    }
}

async fn delivered(from: &Arc<LocalGroup>, to: &Arc<LocalGroup>, payload: RelayPayload) -> Option<RelayItem> {
    let groups: [GroupRef; 2] = [from.clone(), to.clone()];
    let items = [RelayItem { seq: 1, at: wall_now(), offset_ms: 0, payload }].into_iter().collect();
    from.change(|state| state.relay.outboxes.insert(groups[1].id().clone(), GroupOutbox { newest_seq: 1, items, ..Default::default() }));
    let is_from_mesh = groups[0].id().site().is_none();
    if is_from_mesh {
        run_lanes(from, to).await
    } else {
        run_lanes(to, from).await
    }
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
        run_lanes(&mesh, &site).await;
        assert_eq!(site.count(|command| matches!(command, Command::Site(SiteCommand::RenewOfflineLease { .. }))), usize::from(!is_behind));
    }
}

#[tokio::test]
async fn a_backlog_is_delivered_in_parts_in_both_directions() {
    let payload =
        RelayPayload::FlowResult { owner: Owner::Detached, result: Ok(Value::Null), reach: Default::default(), policy_history: None };
    for (from, to) in [(0, 1), (1, 0)] {
        let groups = mesh_and_site(false);
        let from = &groups[from];
        let to = &groups[to];
        let part = 4 * to.change(|state| delivery_len_max(state)) as u64;
        let newest_seq = 2 * part + 1;
        let items = (1..=newest_seq).map(|seq| RelayItem { seq, at: wall_now(), offset_ms: 0, payload: payload.clone() }).collect();
        from.change(|state| state.relay.outboxes.insert(to.id().clone(), GroupOutbox { newest_seq, items, ..Default::default() }));
        for upto in [part, 2 * part, newest_seq, newest_seq] {
            run_lanes(&groups[0], &groups[1]).await;
            assert_eq!(to.change(|state| state.relay.received[from.id()]), upto);
            assert_eq!(from.change(|state| state.relay.outboxes[to.id()].acknowledged_seq), upto);
        }
    }
}
