//! Reminds the operators before certificates expire, with one task for each certificate and last day.

use super::doubts::label;
use crate::core::context::ApplyContext;
use crate::core::work_items;
use crate::state::{State, Timer, TimerKind};
use spalla_shared::resource::Person;
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::DAY_MS;
use spalla_shared::time_zone::WallTime;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::sync::Arc;

const DAYS_BEFORE: [i64; 2] = [30, 7];
/// People whom a task names. A whole ward can have had its briefing on one day.
const NAMED_MAX: usize = 20;

/// Certificates with the same day share a timer, which names no one. So it stays if the day changes.
pub(super) fn timers(state: &State, person: &Person) -> Vec<Timer> {
    if !person.is_active() || !state.rules().reminds_of_certificates() {
        return Vec::new();
    }
    let times = person.certificates.values().flat_map(|day| reminder_times(day)).filter(|due| *due > state.time_of_day());
    times.map(|due| Timer { due, kind: TimerKind::CertificateReview }).collect()
}

pub(crate) fn handle_due(context: &mut ApplyContext, due: Timestamp) {
    let mut holders: BTreeMap<(Arc<str>, Arc<str>), Vec<String>> = BTreeMap::new();
    for person in context.state.people.values().filter(|person| person.is_active()) {
        for (name, day) in &person.certificates {
            let leaves_first = person.last_day().is_some_and(|last| last <= day);
            if !leaves_first && reminder_times(day).contains(&due) {
                holders.entry((name.clone(), day.clone())).or_default().push(label(person));
            }
        }
    }
    for ((name, day), mut people) in holders {
        let more = people.len().saturating_sub(NAMED_MAX);
        people.truncate(NAMED_MAX);
        let rest = if more > 0 { format!(" and {more} more") } else { String::new() };
        let title =
            format!("The certificate “{name}” of {}{rest} is valid until {day}. Enter the new date under People", people.join(", "));
        work_items::ask_operators(context, &title, Value::empty_object());
    }
}

/// At noon in UTC, which is the same day almost everywhere.
fn reminder_times(day: &str) -> Vec<Timestamp> {
    let Some(noon) = WallTime::parse(&format!("{day}T12:00")) else { return Vec::new() };
    DAYS_BEFORE.map(|days| Timestamp(noon.0 - days * DAY_MS)).into()
}
