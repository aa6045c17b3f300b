//! The releases 0.2.0 and 0.3.0 repeated some fields and metrics under the names of the first release. Their recordings have both names,
//! and only the current one is compared.

use serde_json::Value;

/// The second name, and the current one.
const FIELDS: [(&str, &str); 27] = [
    ("broken", "violations"),
    ("declared_at", "declared_index"),
    ("duty", "voting"),
    ("ends", "results"),
    ("heard_ms", "last_contact_ms"),
    ("here", "telemetry"),
    ("history_lost", "missing_history"),
    ("links", "audit_records"),
    ("links", "last_audit_seq"),
    ("mesh_heard_at", "mesh_seen_at"),
    ("mirrored", "mirrored_index"),
    ("neverReached", "unreachedTasks"),
    ("notReached", "blockedAt"),
    ("out_of_reach", "unreachable_sites"),
    ("owes", "pending_items"),
    ("played", "total"),
    ("reached", "last_index"),
    ("says_online", "reported_online"),
    ("speaker", "lease_holder"),
    ("speaks_for", "publish_as"),
    ("told_by", "reported_by"),
    ("took_ms", "duration_ms"),
    ("vitals", "node_status"),
    ("what", "event"),
    ("when_split", "when_unreachable"),
    ("why", "reason"),
    ("words", "summary"),
];
/// Fields of the status, and with the prefix `spalla_` also metrics.
const COUNTERS: [(&str, &str); 10] = [
    ("acks_taken_total", "acks_matched_total"),
    ("events_alone_total", "events_taken_by_site_total"),
    ("events_not_now_total", "events_deferred_total"),
    ("late_completions_total", "late_results_total"),
    ("login_busy_total", "logins_deferred_total"),
    ("logins_cut_total", "sessions_revoked_total"),
    ("over_rate_total", "events_rate_limited_total"),
    ("proposals_refused_total", "proposals_rejected_total"),
    ("tokens_refused_total", "tokens_rejected_total"),
    ("unread_total", "messages_unmatched_total"),
];

/// Removes a second name only from an object that also has the current one.
pub fn remove_from_json(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            for (second, current) in FIELDS.into_iter().chain(COUNTERS) {
                if fields.contains_key(current) {
                    fields.remove(second);
                }
            }
            fields.values_mut().for_each(remove_from_json);
        }
        Value::Array(items) => items.iter_mut().for_each(remove_from_json),
        _ => {}
    }
}

pub fn remove_from_metrics(text: &mut String) {
    let is_second = |line: &&str| COUNTERS.iter().any(|(second, _)| line.starts_with(&format!("spalla_{second} ")));
    *text = text.lines().filter(|line| !is_second(line)).collect::<Vec<_>>().join("\n");
}
