//! Adds the old names to JSON output and to metrics, beside the current ones.

use serde_json::Value;

/// Paths of objects, each with the current and the old names of its fields.
pub(crate) type Fields = &'static [(&'static str, &'static [(&'static str, &'static str)])];

const COUNTERS: &[(&str, &str)] = &[
    ("acks_matched_total", "acks_taken_total"),
    ("events_deferred_total", "events_not_now_total"),
    ("events_rate_limited_total", "over_rate_total"),
    ("events_taken_by_site_total", "events_alone_total"),
    ("late_results_total", "late_completions_total"),
    ("logins_deferred_total", "login_busy_total"),
    ("messages_unmatched_total", "unread_total"),
    ("proposals_rejected_total", "proposals_refused_total"),
    ("sessions_revoked_total", "logins_cut_total"),
    ("tokens_rejected_total", "tokens_refused_total"),
];

pub(crate) const STATUS: Fields = &[
    ("outbox", &[("lease_holder", "speaker")]),
    ("groups/*", &[("declared_index", "declared_at"), ("mirrored_index", "mirrored")]),
    ("groups/*", &[("pending_items", "owes"), ("mesh_seen_at", "mesh_heard_at")]),
    ("gateway", COUNTERS),
    ("members/*", &[("last_contact_ms", "heard_ms")]),
];
pub(crate) const MESH: Fields = &[
    ("members/*/node_status/history/*/missing", &[("audit_records", "links")]),
    ("members/*/node_status/history/*", &[("last_index", "reached"), ("last_audit_seq", "links")]),
    ("members/*", &[("voting", "duty"), ("last_contact_ms", "heard_ms"), ("node_status", "vitals"), ("summary", "words")]),
    ("missing_history/*", &[("audit_records", "links")]),
    ("", &[("missing_history", "history_lost"), ("duration_ms", "took_ms")]),
];
const WHEN_SPLIT: &[(&str, &str)] = &[("when_unreachable", "when_split")];
/// Not for today's clients: they read that object as a declaration, which must have no unknown key.
pub(crate) const ANTI_PASSBACK: Fields =
    &[("anti_passback", WHEN_SPLIT), ("*/anti_passback", WHEN_SPLIT), ("areas/*/anti_passback", WHEN_SPLIT)];
pub(crate) const STREAM_EVENT: Fields = &[("", &[("event", "what"), ("decoded", "understood")])];
pub(crate) const AREAS: Fields = &[("", &[("unreachable_sites", "out_of_reach")]), ("*", &[("unreachable_sites", "out_of_reach")])];
pub(crate) const CLIENTS: Fields = &[("", &[("publish_as", "speaks_for")]), ("*", &[("publish_as", "speaks_for")])];
pub(crate) const DEVICE: Fields =
    &[("telemetry", &[("reported_online", "says_online")]), ("", &[("telemetry", "here"), ("reported_by", "told_by")])];
pub(crate) const TRACE: Fields = &[("trace/*", &[("event", "what")])];
pub(crate) const TRACE_PAGE: Fields = &[("*", &[("event", "what")])];
pub(crate) const VERIFICATION: Fields = &[("", &[("reason", "why")])];
pub(crate) const BACKUP: Fields = &[("", &[("audit_records", "audit_links"), ("manifest", "head")])];
pub(crate) const PROFILE_TEST: Fields = &[("", &[("decoded", "understood")])];
pub(crate) const FLOW_TEST: Fields = &[
    ("", &[("total", "played")]),
    ("scenarios/*/failures/*", &[("expectation", "what"), ("actual", "found")]),
    ("flows/*", &[("results", "ends"), ("blockedAt", "notReached"), ("unreachedTasks", "neverReached")]),
    ("flows/*/failures/*", &[("fault", "trouble"), ("violations", "broken")]),
    ("flows/*/shortest", &[("fault", "trouble")]),
];

/// Adds `fields` to a body, or to the `data` in it.
pub(crate) fn add(body: &mut Value, fields: Fields) {
    add_at_top(if body.get("data").is_some() { &mut body["data"] } else { body }, fields);
}

pub(crate) fn add_at_top(body: &mut Value, fields: Fields) {
    for (path, names) in fields {
        for pointer in pointers(body, path) {
            let Some(Value::Object(object)) = body.pointer_mut(&pointer) else { continue };
            for (current, old) in *names {
                if let Some(value) = object.get(*current).cloned() {
                    object.entry(*old).or_insert(value);
                }
            }
        }
    }
}

/// Like [`add`] for the `data` in a body, and removes the current names.
pub(crate) fn replace(body: &mut Value, fields: Fields) {
    add(body, fields);
    for (path, names) in fields {
        for pointer in pointers(body, &format!("data/{path}")) {
            let Some(Value::Object(object)) = body.pointer_mut(&pointer) else { continue };
            object.retain(|key, _| crate::lookup(names, key).is_none());
        }
    }
}

/// Repeats the samples of renamed metrics under their old names.
pub(crate) fn add_metrics(text: &str) -> String {
    let old = text.lines().filter_map(|line| {
        let (name, value) = line.strip_prefix("spalla_")?.split_once(' ')?;
        let old = crate::lookup(COUNTERS, name)?;
        Some(format!("# HELP spalla_{old} The earlier name of spalla_{name}.\nspalla_{old} {value}\n"))
    });
    old.chain([text.to_owned()]).collect()
}

/// The JSON pointers that `path` stands for. `*` is each item of a list, or each value of an object.
pub(crate) fn pointers(value: &Value, path: &str) -> Vec<String> {
    path.split_terminator('/').fold(vec![String::new()], |parents, step| {
        let children = |parent: &String| match (step, value.pointer(parent)) {
            ("*", Some(Value::Array(items))) => (0..items.len()).map(|index| format!("{parent}/{index}")).collect(),
            ("*", Some(Value::Object(fields))) => {
                fields.keys().map(|key| format!("{parent}/{}", key.replace('~', "~0").replace('/', "~1"))).collect()
            }
            _ => vec![format!("{parent}/{step}")],
        };
        parents.iter().flat_map(children).collect()
    })
}
