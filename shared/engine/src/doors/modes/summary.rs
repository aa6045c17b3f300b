//! What a building reports about its modes: to the API, to flows and to the cloud.

use super::DoorMode;
use super::confirmation::{self, Doubt};
use super::wanted::Door;
use crate::legacy::v2;
use crate::state::State;
use crate::state::door_mode::{Alert, Answer, ModeOrder};
use spalla_shared::device::Cover;
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Unconfirmed doors that a summary names.
pub const NAMED_MAX: usize = 20;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct ModeSummary {
    /// The oldest first.
    pub lockdowns: Vec<ModeOrder>,
    pub releases: Vec<ModeOrder>,
    /// Number of doors that are to be locked down or released.
    pub doors: usize,
    pub confirmed: usize,
    /// The first [`NAMED_MAX`] of the others.
    pub unconfirmed: Vec<DoorSummary>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct DoorSummary {
    pub id: DeviceId,
    /// Its id if it has no title.
    pub title: Arc<str>,
    /// The wanted mode.
    pub mode: DoorMode,
    /// `None` if the mode is confirmed, or the door is in normal operation.
    pub doubt: Option<Doubt>,
    pub is_offline: bool,
    pub lockdown_cover: Cover,
    pub fire_cover: Cover,
}

/// The lockdowns and releases of a building, and which doors have confirmed them. `state` is that of the building's group. Costs nothing while
/// none is in force. Empty in a group without door modes: see [`locked_since`].
pub fn summary(state: &State, site: &SiteId) -> ModeSummary {
    let orders = |mode| state.door_modes.orders.iter().filter(move |order| order.mode == mode && order.site == *site);
    let current = |order: &ModeOrder| ModeOrder { until: planned_end(state, order), ..order.clone() };
    let (lockdowns, releases) = (orders(DoorMode::LockedDown).map(current).collect(), orders(DoorMode::Released).map(current).collect());
    let mut summary = ModeSummary { lockdowns, releases, ..ModeSummary::default() };
    if summary.lockdowns.is_empty() && summary.releases.is_empty() {
        return summary;
    }
    for door in doors(state, site).filter(|door| matches!(door.mode, DoorMode::Released | DoorMode::LockedDown)) {
        summary.doors += 1;
        if door.doubt.is_none() {
            summary.confirmed += 1;
        } else if summary.unconfirmed.len() < NAMED_MAX {
            summary.unconfirmed.push(door);
        }
    }
    summary
}

/// A flow that does not use door modes keeps the end in its context.
fn planned_end(state: &State, order: &ModeOrder) -> Option<Timestamp> {
    let implying = order.instance.as_ref().filter(|_| order.is_implied).and_then(|instance| state.instances.get(instance));
    let of_context = implying.and_then(|instance| instance.context.get("until")).and_then(Value::as_str).and_then(Timestamp::parse_rfc3339);
    order.until.or(of_context)
}

/// Every door of a building, in the order of their ids.
pub fn doors<'a>(state: &'a State, site: &SiteId) -> impl Iterator<Item = DoorSummary> + use<'a> {
    Door::all_at(state, site).map(move |door| {
        let status = state.door_modes.doors.get(door.id());
        DoorSummary {
            id: door.id().clone(),
            title: door.title().into(),
            mode: status.map_or(DoorMode::Normal, |status| status.mode),
            doubt: status.and_then(|status| confirmation::doubt(state, door, status)),
            is_offline: status.map_or(door.known.attached.is_none(), |status| confirmation::is_offline(door, status)),
            lockdown_cover: door.plan(DoorMode::LockedDown).cover,
            fire_cover: door.plan(DoorMode::Released).cover,
        }
    })
}

/// Doors of a site group that have not confirmed their return to normal operation in time. They can still be unlocked.
pub fn count_not_back(site: &State) -> usize {
    let returning = site.door_modes.doors.values().filter(|status| status.mode == DoorMode::Normal);
    returning.filter(|status| status.alert == Alert::Raised || status.answer == Some(Answer::Failed)).count()
}

/// The doors of a site group that have let somebody in during their lockdown, with their titles.
pub fn list_admitting(site: &State) -> impl Iterator<Item = (&DeviceId, &str)> {
    let admitting = site.door_modes.doors.iter().filter(|(_, status)| status.has_admitted);
    admitting.map(|(id, _)| (id, Door::find(site, id).map_or(id.as_str(), Door::title)))
}

/// Since when the whole building of a site group is locked down.
pub fn locked_since(site: &State) -> Option<Timestamp> {
    if !site.rules().has_door_modes() {
        return v2::lockdowns::locked_since(site);
    }
    let whole = site.door_modes.orders.iter().filter(|order| order.is_lockdown_of_flow() && order.area.is_none());
    whole.map(|order| order.since).min()
}
