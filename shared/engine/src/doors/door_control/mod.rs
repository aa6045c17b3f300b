//! What a door does apart from decisions about credentials. The group of its site runs this, so it needs no other building.
//!
//! ```text
//! unlock schedule, first person in, a guard's hold -> is_unlocked -> modes::reconcile      (unlocking)
//! contact, openings, exit requests                 -> the alarms `forced` and `held`       (alarms, openings)
//! contact                                          -> the passages of its grants           (`doors::passage`)
//! exit button                                      -> audit record, opening                (exits)
//! ```
//! The gateway commits a device event to the site group if [`needs_event`] is true for the state of that group.

pub mod alarms;
pub mod exits;
pub mod openings;
pub mod unlocking;

pub(crate) use unlocking::record_admission;

use crate::core::context::ApplyContext;
use crate::state::State;
use spalla_shared::device::EXIT_REQUESTED;
use spalla_shared::event::{DEVICE_EVENTS, Event};

/// Whether the site group needs an event of a device. It must then be in its log even if no flow listens to it.
pub fn needs_event(site: &State, event: &Event) -> bool {
    is_active(site) && (exits::door_of(site, event).is_some() || alarms::needs_event(site, event))
}

/// Whether [`needs_event`] can hold for some state of the site.
pub fn may_need_event(event: &Event) -> bool {
    event.kind.strip_prefix(DEVICE_EVENTS) == Some(EXIT_REQUESTED) || alarms::is_report(event)
}

/// For events that a device has sent. Never call it for one that another group has relayed: flows can emit any event.
pub(crate) fn handle_device_event(context: &mut ApplyContext, event: &Event, historical: bool) {
    if is_active(context.state) {
        exits::handle(context, event, historical);
        alarms::handle_event(context, event, historical);
    }
}

/// To be called after the resources of a site group have changed.
pub(crate) fn refresh(context: &mut ApplyContext) {
    if is_active(context.state) {
        alarms::refresh(context);
        unlocking::refresh(context);
    }
}

fn is_active(state: &State) -> bool {
    state.rules().site_controls_its_doors() && state.group.site().is_some()
}

#[cfg(test)]
mod tests;
