//! What a building reports about its lockdowns and fire releases: to the other gateways and to the cloud.

use spalla_consensus::GroupRef;
use spalla_engine::doors::modes::summary::{DoorSummary, summary};
use spalla_engine::state::door_mode::ModeOrder;
use spalla_shared::cloud_messages::{ModeReport, ReportedMode, ReportedPlan, UnconfirmedDoor};
use spalla_shared::outside_text::as_entered;

/// Lockdowns, and fire releases, in one report. The doors of further ones are still counted.
const MODES_MAX: usize = 20;

/// `None` unless `group` is a site group that keeps the modes of its doors.
pub fn of(group: &GroupRef) -> Option<ModeReport> {
    if group.id().site().is_some() && !group.is_loaded() {
        return Some(ModeReport { is_stale: true, ..ModeReport::default() });
    }
    let is_stale = group.state_freshness().stale;
    let state = group.state().read();
    if !state.rules().has_door_modes() {
        return None;
    }
    let summary = summary(&state, &group.id().site()?);
    let count = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
    Some(ModeReport {
        lockdowns: modes(summary.lockdowns),
        releases: modes(summary.releases),
        doors: count(summary.doors),
        confirmed: count(summary.confirmed),
        unconfirmed: summary.unconfirmed.iter().filter_map(door).collect(),
        is_stale,
        emergency: None,
    })
}

fn modes(mut orders: Vec<ModeOrder>) -> Vec<ReportedMode> {
    orders.sort_by_key(|order| order.area.is_some());
    let mode = |order: &ModeOrder| ReportedMode {
        area: order.area.as_deref().map(str::to_owned),
        since: order.since,
        until: order.until,
        reason: order.reason.as_deref().map(as_entered),
        plan: order.plan.as_ref().map(|plan| ReportedPlan {
            title: as_entered(&plan.title),
            is_fire: plan.is_fire,
            is_drill: plan.is_drill,
        }),
    };
    orders.iter().take(MODES_MAX).map(mode).collect()
}

fn door(door: &DoorSummary) -> Option<UnconfirmedDoor> {
    Some(UnconfirmedDoor { id: door.id.to_string(), title: as_entered(&door.title), reason: door.doubt?.as_str().into() })
}
