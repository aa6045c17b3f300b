//! Removes by time what names a visitor or another holder of a pass. The leader of each group proposes a sweep every hour.
//!
//! ```text
//! visit is removed -> open expiry -> closed by the next daily sweep -> each gateway: history, log and snapshots
//! ```

use crate::command::{Accepted, Reply};
use crate::core::attachments;
use crate::core::context::ApplyContext;
use crate::doors::passage;
use crate::doors::presence::EXIT_RETENTION_MS;
use crate::erasure;
use crate::people::credentials;
use crate::state::State;
use crate::state::changes::Topic;
use crate::visits;
use spalla_shared::audit::AuditAction;
use spalla_shared::erasure::{Erasure, forms_of_id};
use spalla_shared::id::Actor;
use spalla_shared::time::{DAY_MS, Timestamp};
use spalla_shared::value::Value;

const SWEEP_INTERVAL_MS: u64 = 60 * 60 * 1000;
/// How long a closed expiry waits for gateways that are away.
const EXPIRY_KEPT_MS: u64 = 30 * DAY_MS;
/// Whoever was last seen inside stays on the list for an evacuation for at least this long.
const INSIDE_KEPT_MIN_MS: u64 = 7 * DAY_MS;

pub fn is_sweep_due(state: &State, now: Timestamp) -> bool {
    let retention = &state.retention;
    let has_backlog = || !retention.earlier_erasures.is_empty() || visits::ended::has_backlog(state, state.time_of_day_at(now));
    state.rules().expires_personal_data() && (now.since(retention.swept_at) >= SWEEP_INTERVAL_MS || has_backlog())
}

/// Handles `Command::Sweep`.
pub(crate) fn sweep(context: &mut ApplyContext) -> Reply {
    let now = context.now;
    // One in each entry, because it reads the whole outbox.
    if let Some(earlier) = context.state.retention.earlier_erasures.pop_first().and_then(|name| context.state.erasures.get(&name).cloned())
    {
        erasure::erase_outside(context, &earlier, earlier.at);
    }
    visits::ended::sweep(context);
    attachments::sweep(context);
    if remove_expired(context.state, now) {
        context.state.retention.has_removed = true;
        context.changed(Topic::Areas);
    }
    let retention = &mut context.state.retention;
    retention.swept_at = now;
    retention.expiries.retain(|expiry| expiry.closed_at.is_none_or(|at| now.since(at) < EXPIRY_KEPT_MS));
    if retention.has_removed && now.since(retention.purged_at) >= DAY_MS {
        (retention.has_removed, retention.purged_at, retention.purge_upto) = (false, now, context.index);
        close_expiries(context);
    }
    Ok(Accepted::Applied)
}

/// Returns whether anything was removed. The last position of an active person stays.
fn remove_expired(state: &mut State, now: Timestamp) -> bool {
    let count = |state: &State| {
        let passages: usize = state.anti_passback.passages.values().map(|people| people.len()).sum();
        state.presence.len() + passages + state.roll_call.messages.len() + state.credentials.len() + state.dedupe_entries.len()
    };
    let before = count(state);
    let kept_ms = u64::from(state.visits_kept_days()) * DAY_MS;
    let inside_kept_ms = kept_ms.max(INSIDE_KEPT_MIN_MS);
    let people = &state.people;
    let stays = |holder: &str, is_inside: bool, at: Timestamp| match people.get(holder.strip_prefix("user:").unwrap_or(holder)) {
        Some(person) if person.is_active() => true,
        _ if !is_inside => now.since(at) < EXIT_RETENTION_MS,
        // Without readers at the exits, everybody who has left the company was last seen inside.
        Some(_) => now.since(at) < INSIDE_KEPT_MIN_MS,
        None => now.since(at) < inside_kept_ms,
    };
    state.presence.retain(|holder, seen| stays(holder, seen.inside, seen.at));
    for passages in state.anti_passback.passages.values_mut() {
        passages.retain(|holder, passage| stays(holder, passage.inside == Some(true), passage.at));
    }
    state.anti_passback.passages.retain(|_, passages| !passages.is_empty());
    state.anti_passback.openings.retain(|opening| now < opening.until);
    passage::forget_old_grants(state, now);
    state.roll_call.messages.retain(|_, message| now.since(message.at) < inside_kept_ms);
    state.dedupe_entries.retain(|_, seen| now < seen.expires_at);
    state.remove_expired_early_events(now);
    // An ended pass opens exits, and its flow may still revoke it.
    let time_of_day = state.time_of_day_at(now);
    credentials::remove_ended_credentials(state, time_of_day, |state, pass| {
        let is_inside = state.presence.get(&pass.holder).is_some_and(|seen| seen.inside);
        let has_open_visit = state.visit_of_pass(&pass.id).is_some_and(|(_, visit)| !visit.state.has_ended());
        is_inside || has_open_visit || pass.owner.instance().is_some_and(|instance| state.instances.contains_key(instance))
    });
    let has_dropped = state.outbox.drop_unwanted(Timestamp(now.millis().saturating_sub_unsigned(kept_ms)), now, &state.group);
    has_dropped || count(state) < before
}

fn close_expiries(context: &mut ApplyContext) {
    let mut expiries = std::mem::take(&mut context.state.retention.expiries);
    for expiry in expiries.iter_mut().filter(|expiry| expiry.closed_at.is_none()) {
        spare_others(context.state, &mut expiry.erasure);
        attachments::erase(context.state, &expiry.erasure);
        expiry.closed_at = Some(context.now);
        let until = Value::object([("until", Value::from(expiry.erasure.at.to_rfc3339()))]);
        context.audit(Actor::system(), AuditAction::VisitorsExpired, &expiry.erasure.pseudonym, until);
    }
    context.state.retention.expiries = expiries;
}

/// A visitor can have the name of an employee, the address of the host, or anything that they have typed at the kiosk.
fn spare_others(state: &State, erasure: &mut Erasure) {
    for person in state.people.values() {
        if erasure.spare(&person.name) {
            erasure.add_shared(&person.name);
        }
    }
    for person in state.people.values() {
        for text in person.contact.values().chain(&person.cards).chain([person.id.as_text()]) {
            erasure.spare(text);
        }
        for text in forms_of_id(&person.id) {
            erasure.spare(&text);
        }
    }
    for (id, badge) in &state.badges.declared {
        for text in badge.number().into_iter().chain([id]) {
            erasure.spare(text);
        }
    }
    for (kind, name) in state.names_of_things() {
        erasure.spare(&name);
        erasure.spare(&format!("{kind}:{name}"));
    }
}
