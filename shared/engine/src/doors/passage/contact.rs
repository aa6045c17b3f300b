//! Turns the reports of a contact into the movements of its door, and completes the grants that wait for one.
//!
//! ```text
//! settled -> opened -> closed -> (SETTLE_MS) -> settled
//!              ^---------+  bounced: still the same opening
//! ```

use super::record_sequel;
use crate::core::context::ApplyContext;
use crate::doors::interlock::CONTACT_PROPERTY;
use crate::state::State;
use crate::state::admission::{DoorGrant, Witness};
use crate::state::door_control::Closing;
use crate::state::presence::Evidence;
use spalla_shared::id::DeviceId;
use spalla_shared::resource::Device;
use spalla_shared::time::Timestamp;

/// How long a door must stay closed until it has latched.
pub const SETTLE_MS: u64 = 2_000;
/// How much later than the end of a grant the report of its opening may arrive.
const REPORT_DELAY_MS: u64 = 2_000;

#[derive(Clone, Copy)]
pub(crate) struct ContactReading {
    pub is_open: bool,
    /// The device itself tells that the state was another one before.
    pub is_change: bool,
    pub at: Timestamp,
    /// The device has stored the report, and sends it late.
    pub historical: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Movement {
    /// The first report of all does not show when the door was opened.
    FoundOpen,
    Opened,
    /// The door is open again before it has settled, and without a new grant.
    Bounced(Closing),
    Closed,
}

/// The doors whose contact shows whether a grant is used. A door with several readers is repeated.
pub(crate) fn doors_with_readers(state: &State) -> impl Iterator<Item = &Device> {
    let has_contact = |door: &Device| state.profile(&door.profile).is_some_and(|profile| profile.has_property(CONTACT_PROPERTY));
    let is_followed = move |door: &&Device| state.rules().has_one_passage() && (door.contact.is_some() || has_contact(door));
    state.all_devices().filter_map(|reader| state.device(reader.opens.as_ref()?)).filter(is_followed)
}

/// `None`: the report repeats the known state.
pub(crate) fn record(context: &mut ApplyContext, door: &DeviceId, reading: ContactReading) -> Option<Movement> {
    let has_one_passage = context.state.rules().has_one_passage();
    // Some devices report each edge twice, with and without their own time, so only the times of arrival can be compared.
    let at = if reading.historical { reading.at } else { context.now };
    let watch = context.state.door_control.watches.get_mut(door).filter(|watch| watch.is_open != Some(reading.is_open))?;
    let has_moved = reading.is_change || watch.is_open.is_some();
    watch.is_open = Some(reading.is_open);
    watch.reported_at = reading.at;
    // An opening whose time is before the closing has a wrong clock, and must not pass for a bounce.
    let unsettled = watch.closing.take().filter(|closing| (1..=SETTLE_MS).contains(&closing.settles_at.since(at)));
    let mut has_grant = false;
    if has_one_passage {
        watch.has_moved |= has_moved;
        if has_moved && !reading.is_open {
            watch.closing = Some(Closing { settles_at: at.plus(SETTLE_MS), held_at: watch.held_at });
        }
        if has_moved || reading.is_open {
            has_grant = complete_grants(context, door, at);
        }
    }
    Some(match unsettled {
        _ if !reading.is_open => Movement::Closed,
        Some(closing) if !has_grant => Movement::Bounced(closing),
        _ if has_moved => Movement::Opened,
        _ => Movement::FoundOpen,
    })
}

/// Everybody for whom the door was unlocked `at` that time has passed. Returns whether there was somebody.
fn complete_grants(context: &mut ApplyContext, door: &DeviceId, at: Timestamp) -> bool {
    let is_used = |grant: &DoorGrant| {
        let is_in_time = grant.at <= at && at <= grant.until.plus(REPORT_DELAY_MS);
        grant.presentation.door == *door && grant.witness != Witness::Report && is_in_time
    };
    let (used, others): (Vec<_>, Vec<_>) = std::mem::take(&mut context.state.admissions.grants).into_iter().partition(is_used);
    context.state.admissions.grants = others;
    for grant in used.iter().filter(|grant| grant.witness == Witness::Contact) {
        record_sequel(context, grant, Evidence::Inferred, at);
    }
    !used.is_empty()
}
