//! What the time in a report says about its age. A device's clock can be wrong, and an old report can still describe the present.

use sha2::{Digest, Sha256};
use spalla_drivers::Reception;
use spalla_engine::core::log_offset::SKEW_MAX_MS;
use spalla_shared::device::{Profile, check_event};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// An alarm that is older only reaches the guards. Until then it also starts other flows: a fire release that is late is better than none.
pub(super) const ALARM_HISTORICAL_AFTER_MS: u64 = 5 * 60 * 1000;
/// The property in which a panel reports whether it is in alarm. Its value is then [`IN_ALARM`], or the name of the alarm.
pub(super) const STATUS: &str = "status";
pub(super) const IN_ALARM: &str = "alarm";
/// The state of a blocked lock or barrier, and the name of its alarm.
const JAMMED: &str = "jammed";

/// Whether the message has waited nowhere, as far as the transport shows. The gateway knows the age of one that it has deferred itself.
pub(super) fn is_direct(reception: &Reception<'_>) -> bool {
    !reception.transmission.is_stored_state && (!reception.transmission.is_resend || reception.first_at.is_some())
}

/// Whether the report is as old as its reception, whatever time it has.
pub(super) fn is_sent_at_once(profile: Option<&Profile>, reception: &Reception<'_>) -> bool {
    profile.is_some_and(|profile| profile.stores_events == Some(false)) && is_direct(reception)
}

/// The alarm that a state stands for. Most locks report a jam only as a state.
pub(super) fn find_alarm<'a>(profile: &Profile, property: &str, value: &'a Value) -> Option<&'a str> {
    let name = value.as_str()?;
    let is_jam = name == JAMMED && profile.is_door() && !profile.is_alarm(JAMMED);
    let is_status = property == STATUS && profile.is_alarm(name) && check_event(profile, false, name).is_ok();
    (is_jam || is_status).then_some(name)
}

/// An id for a recent alarm that has a time but no id, so that the log recognises its replay. Other times can be those of a clock that stands
/// still, and would hide the next alarm.
pub(super) fn derive_alarm_id(name: &str, time: Timestamp, data: &Value, now: Timestamp) -> Option<Arc<str>> {
    let is_recent = now.since(time) <= ALARM_HISTORICAL_AFTER_MS && time.since(now) <= SKEW_MAX_MS;
    is_recent.then(|| hex::encode(&Sha256::digest(format!("{name} {} {data}", time.millis()).as_bytes())[..16]).into())
}
