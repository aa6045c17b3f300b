//! The state and the commands of the first release in today's form. Each path uses the names that the lines above it have produced.

use super::tree::{get, map, remove, rename, set, visit};
use ciborium::Value;
use spalla_shared::semantics::BASELINE;

pub fn is_old_state(state: &Value) -> bool {
    get(state, "desk").is_some() && get(state, "gatherings").is_some()
}

pub fn state(state: &mut Value) {
    rename(state, "", &[("life", "incarnation"), ("fork", "switch_point"), ("desk", "device_commands"), ("passback", "anti_passback")]);
    rename(state, "", &[("gatherings", "partial_matches"), ("seen", "dedupe_entries"), ("crossings", "relay"), ("beside", "mesh_mirror")]);
    // Versions were numbered anew: its last one is today's first. Gateways report again what they support.
    set(state, "", "semantics", BASELINE);
    remove(state, "", "understood");
    set(state, "", "declared_index", 0);

    rename(state, "roster", &[("newest", "newest_id"), ("lives", "incarnations")]);
    rename(state, "roster/members/*", &[("duty", "voting")]);
    rename(state, "roster/invitations/*", &[("duty", "voting"), ("lapses_at", "expires_at")]);
    visit(state, "roster/incarnations/*", &mut incarnation);
    rename(state, "mesh_mirror", &[("mirrored", "mirrored_index"), ("heard_at", "last_contact_at")]);
    rename(state, "relay", &[("owed", "outboxes"), ("taken", "received")]);
    rename(state, "relay/outboxes/*", &[("taken_seq", "acknowledged_seq")]);
    visit(state, "relay/outboxes/*/items/*", &mut relay_item);
    rename(state, "outbox", &[("speaker", "lease_holder"), ("born_at", "first_lease_at"), ("held_back", "dropped_audit")]);
    rename(state, "outbox/dropped_audit", &[("links", "seqs")]);
    remove(state, "outbox", "droppable");

    for path in ["profiles/*", "areas/*", "clients/*"] {
        visit(state, path, &mut resource);
    }
    visit(state, "instances/*", &mut instance);
    visit(state, "effects/*/request", &mut request);
    rename(state, "timers/*", &[("what", "kind")]);
    rename(state, "timers/*/kind", &[("GrantEnds", "GrantExpiry")]);
    rename(state, "timers/*/kind/Timeout", &[("guard", "timeout")]);
    rename(state, "device_commands/recent/*/*", &[("followers", "waiters")]);
    rename(state, "device_commands/recent/*/*/waiters/*", OWNERS);
    rename(state, "device_commands/recent/*/*/output/status", STAGES);
    rename(state, "device_commands/group_calls/*/members/*/result/Ok/status", STAGES);
    for owned in ["effects", "work_items", "credentials", "grants", "pools/*/leases", "pools/*/queue"] {
        rename(state, &format!("{owned}/*/owner"), OWNERS);
    }
    rename(state, "anti_passback", &[("split", "unreachable_sites")]);
    rename(state, "early_events/*", &[("taken_by", "consumed_by"), ("lapses_at", "expires_at")]);
    rename(state, "dedupe_entries/*", &[("lapses_at", "expires_at")]);
    visit(state, "dedupe_entries", &mut |entries| {
        let Value::Map(entries) = entries else { return };
        for (key, _) in entries.iter_mut() {
            if let Some(rest) = key.as_text().and_then(|key| key.strip_prefix("denials:")) {
                *key = format!("client-audit:{rest}").into();
            }
        }
        entries.sort_by(|one, other| one.0.as_text().cmp(&other.0.as_text()));
    });
    rename(state, "counters", &[("late_completions", "late_results"), ("lapsed_events", "dropped_events")]);
}

/// `declared_index`: that of the state to which the command is applied.
pub fn command(command: &mut Value, declared_index: u64) {
    rename(command, "", &[("Start", "StartInstance"), ("Presence", "DeviceConnection"), ("Continue", "ResumeYielded")]);
    rename(command, "", &[("Crossing", "Relay"), ("Understands", "ReportSemantics"), ("Denials", "AuditClients")]);
    rename(command, "", &[("Passback", "AntiPassback")]);
    visit(command, "Deploy/resources/*", &mut resource);
    set(command, "Deploy", "checked", map([("semantics", BASELINE.into()), ("declared_index", declared_index.into())]));
    set(command, "ReportSemantics", "semantics", BASELINE);
    set(command, "EnableSemantics", "version", BASELINE);
    rename(command, "Uplink", &[("Acknowledged", "Acknowledge"), ("Speak", "AcquireLease"), ("Yield", "ReleaseLease")]);
    rename(command, "Relay", &[("Taken", "Acknowledge")]);
    visit(command, "Relay/Deliver/items/*", &mut relay_item);
    rename(command, "AntiPassback", &[("Lost", "SiteUnreachable"), ("Level", "SiteCaughtUp")]);

    rename(command, "Site", &[("Heard", "RenewOfflineLease"), ("Alone", "OfflineEvent"), ("Forget", "RemoveNodes")]);
    visit(command, "Site/Mirror/resources/*", &mut resource);
    set(command, "Site/Mirror", "semantics", BASELINE);
    set(command, "Site/Mirror", "upto", 0);
    rename(command, "Site/OfflineEvent", &[("known", "access")]);
    rename(command, "Site/OfflineEvent/access/credential/owner", OWNERS);
    rename(command, "Site/OfflineEvent/access/grants/*/owner", OWNERS);
    rename(command, "Site/OfflineEvent/access/areas/*", &[("elsewhere", "spans_sites")]);
    rename(command, "Site/OfflineEvent/access/areas/*/rule", &[("when_split", "when_unreachable")]);

    rename(command, "AuditClients", &[("denials", "entries")]);
    rename(command, "AuditClients/entries/*", &[("who", "client"), ("what", "action"), ("first", "first_target")]);
    rename(command, "AuditClients/entries/*/action", &[("login", "login-denied"), ("publish", "publish-denied")]);
    rename(command, "AuditClients/entries/*/action", &[("subscribe", "subscribe-denied"), ("command", "device-command-sent")]);

    rename(command, "Member", &[("Found", "AddInitialMembers"), ("Begin", "StartIncarnation")]);
    rename(command, "Member/*", &[("duty", "voting"), ("life", "incarnation")]);
    visit(command, "Member/StartIncarnation/incarnation", &mut incarnation);
}

const OWNERS: &[(&str, &str)] = &[("Member", "GroupMember"), ("Elsewhere", "RemoteToken"), ("Nobody", "Detached")];
const STAGES: &[(&str, &str)] = &[("transported", "delivered")];
/// The path of a mapping in a resource, the old key and the current one.
const RESOURCE_KEYS: &[(&str, &str, &str)] = &[
    ("anti_passback", "when_split", "when_unreachable"),
    ("", "speaks_for", "publish_as"),
    ("convention", "also", "extra_topics"),
    ("convention/commands/*", "answers", "acks"),
];

fn resource(resource: &mut Value) {
    for &(path, old, new) in RESOURCE_KEYS {
        rename(resource, path, &[(old, new)]);
    }
}

fn incarnation(incarnation: &mut Value) {
    // It named no gateway for a group that was never restarted.
    if get(incarnation, "founder") == Some(&0.into()) {
        set(incarnation, "", "number", 0);
    }
    rename(incarnation, "", &[("founder", "node")]);
    remove(incarnation, "", "from");
}

fn relay_item(item: &mut Value) {
    rename(item, "", &[("what", "payload")]);
    rename(item, "payload", &[("Emitted", "FlowEvent"), ("Heard", "DeviceEvent"), ("Start", "StartFlow"), ("Answer", "FlowResult")]);
    rename(item, "payload/StartFlow/parent", OWNERS);
    rename(item, "payload/FlowResult/owner", OWNERS);
}

fn instance(instance: &mut Value) {
    rename(instance, "", &[("waits", "wait_count"), ("held_guards", "expired_timeouts")]);
    rename(instance, "parent", OWNERS);
    rename(instance, "tokens/*", &[("pace", "step_budget")]);
    rename(instance, "tokens/*/step_budget", &[("tasks", "task_count"), ("waits", "wait_count")]);
    rename(instance, "tokens/*/frames/*/Task", &[("guards", "timeouts"), ("work", "progress")]);
    rename(instance, "tokens/*/frames/*/Task/progress", &[("Nothing", "None")]);
    rename(instance, "tokens/*/frames/*/Task/progress/After", &[("at", "index")]);
}

fn request(request: &mut Value) {
    rename(request, "", &[("Device", "DeviceCommand")]);
    rename(request, "DeviceCommand", &[("until", "ack_stage")]);
    rename(request, "DeviceCommand/ack_stage", STAGES);
    visit(request, "Http/authentication", &mut |authentication| {
        let Some((variant, content)) = authentication.as_map().and_then(|fields| fields.first().cloned()) else { return };
        let (scheme, credentials) = match variant.as_text() {
            Some("BearerSecret") => ("bearer", ("secret", content)),
            Some("BasicSecret") => ("basic", ("secret", content)),
            Some("Bearer") => ("bearer", ("inline", map([("token", content)]))),
            Some("Basic") => ("basic", ("inline", content)),
            _ => return,
        };
        *authentication = map([("scheme", scheme.into()), ("credentials", map([credentials]))]);
    });
}
