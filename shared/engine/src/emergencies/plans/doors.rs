//! What a plan does with each door.

use crate::doors::modes::DoorMode;
use crate::emergencies::orders::Target;
use crate::state::State;
use crate::state::door_mode::{ModeOrder, PlanOrder};
use crate::state::emergency::{Purpose, RunningPlan};
use spalla_shared::id::{AreaName, DeviceId};
use spalla_shared::resource::EmergencyPlan;
use spalla_shared::resource::emergency_plan::{DoorAction, DoorRow};
use std::collections::BTreeSet;

pub(super) fn action_at(state: &State, plan: &EmergencyPlan, door: &DeviceId) -> DoorAction {
    let has_door = |row: &&DoorRow| doors_of_area(state, row.area.as_ref()).contains(door);
    let row = plan.doors.iter().find(has_door).or_else(|| plan.doors.iter().find(|row| row.area.is_none()));
    row.map_or(DoorAction::Leave, |row| row.mode)
}

/// One for each row that locks or releases. No door is in two of them with different modes.
pub(super) fn orders_of(state: &State, running: &RunningPlan) -> Vec<ModeOrder> {
    let plan = &running.plan;
    let named: BTreeSet<&DeviceId> = plan.doors.iter().flat_map(|row| doors_of_area(state, row.area.as_ref())).collect();
    let mut orders = Vec::new();
    for row in &plan.doors {
        let mode = match row.mode {
            DoorAction::Lock => DoorMode::LockedDown,
            DoorAction::Release => DoorMode::Released,
            DoorAction::Leave => continue,
        };
        let spared_doors = named.iter().copied().filter(|door| action_at(state, plan, door) != row.mode).cloned().collect();
        let of_plan = PlanOrder {
            emergency: running.id.clone(),
            name: plan.short_name().into(),
            title: plan.shown_title().into(),
            is_fire: plan.fire,
            is_drill: running.purpose == Purpose::Drill,
            spared_doors,
        };
        let area_doors = doors_of_area(state, row.area.as_ref()).iter().filter(|door| door.site() == running.site).cloned().collect();
        let order = Target { mode, site: running.site.clone(), area: row.area.clone() }.order(running.since, running.by.clone());
        orders.push(ModeOrder { area_doors, reason: running.reason.clone(), plan: Some(of_plan), ..order });
    }
    orders
}

fn doors_of_area<'a>(state: &'a State, area: Option<&AreaName>) -> &'a [DeviceId] {
    area.and_then(|area| state.areas.get(area)).map_or(&[], |area| &area.doors)
}
