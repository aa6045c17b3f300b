//! Semantics versions: which behaviour of the replicated engine is in force in a group, and which features a deploy may use.
//!
//! Every replica must reach the same state from the same log, whatever build it runs. A change to what `apply` does with a command
//! that may already be in a log therefore gets a new version here. Both behaviours stay in the code, chosen by
//! `State::semantics` and never by the build that applies the entry.
//!
//! | version | what changed |
//! |---|---|
//! | 1 | the baseline: every log starts with it |
//! | 2 | the function `visit.update`, which records visits; roll calls; exports in the audit trail; [`EMERGENCIES`] outrank a lockdown; revoked signing keys; policies, and certificates of people; logins of machines without a browser, and with an identity provider; passkeys; connectors, connections and feeds; floor plans, and cameras of doors; skipped log entries; limits of deduplication keys for each kind; deletion of all kinds of resources; the permission `passes`; meshes with more than 64 gateways |
//! | 3 | settings of flows, `$settings` and `$site`; [`JOURNEYS`] and the watch list; the organisation, addresses of sites, and encrypted secrets; removed flows of the library are remembered longest; flows select devices by what they can do; a `listen` with `foreach` keeps only the events that it needs; a deployed flow keeps its YAML; [`STAGED_DEPLOYS`]; [`STORED_FILES`] |
//! | 4 | [`PLANS`]; [`TIME_OF_DAY`]; [`PASSAGES`]; [`FIELDS`]; [`BUTTONS`]; [`BUILDING_WORK`]; [`REGISTERS`]; the key `spalla/effects` of flows; a recovery skips the item numbers of all sites; stubs of ended visits; the identity of names; the cases of an erasure |
//! | 5 | [`OPEN_WORKFLOW`]; a limit for the nesting of data |
//!
//! Version 1 is that of the last build without policies, `tests/baseline/1/COMMIT`. Version 2 is that of release 0.1.0,
//! `tests/baseline/2/COMMIT`. Version 3 is that of release 0.2.0, `tests/baseline/3/COMMIT`. Version 4 is that of release 0.3.0,
//! `tests/baseline/4/COMMIT`. None of them ever changes again. A newer version can change until a release contains it.
//!
//! The same number guards features. A catalog function, an expression builtin, or a key of a resource or one of its values that is newer than
//! the baseline is listed in [`INTRODUCED`] with its version. The gateway that proposes a deploy puts the highest one into the command, and `apply`
//! rejects it until that version is in force. The test `shared/tests/features.rs` fails for a new feature without an entry.

use crate::value::Value;
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// The version at the start of every log. Never changes: an old log must replay to the same state.
pub const BASELINE: u32 = 1;
/// The newest version that this build supports.
pub const VERSION: u32 = 5;
/// The newest version that a release contains. `shared/engine/tests/golden` has frozen logs of each version up to this one.
pub const RELEASED: u32 = 4;
/// Emergency openings outrank a lockdown, and no lockdown refuses an exit.
pub const EMERGENCIES: u32 = 2;
/// The command `RevokeSigningKeys`.
pub const REVOCATION_OF_SIGNING_KEYS: u32 = 2;
/// The command `Feed`, and calls of connections.
pub const CONNECTIONS: u32 = 2;
/// Error rules of connectors and feeds; keys of records, closed and skipped records; alarms of connections.
pub const CONNECTOR_RULES: u32 = 3;
/// Several preparing requests of an operation, and `functions` for all operations of a connector.
pub const CONNECTOR_STEPS: u32 = 4;
/// Policies, and what instances remember for them.
pub const POLICIES: u32 = 2;
/// Logins of machines without a browser.
pub const MACHINE_LOGINS: u32 = 2;
/// Logins with an identity provider.
pub const PROVIDER_LOGINS: u32 = 2;
/// Passkeys.
pub const PASSKEYS: u32 = 2;
/// The commands `Delete` and `Erase`.
pub const DELETIONS: u32 = 2;
/// The command `Muster`.
pub const ROLL_CALLS: u32 = 2;
/// Deduplication keys of one kind do not displace those of another.
pub const SEPARATE_KEY_LIMITS: u32 = 2;
/// Meshes with more than 64 gateways.
pub const LARGE_MESHES: u32 = 2;
/// The command `SkipEntry`.
pub const SKIPPED_ENTRIES: u32 = 2;
/// The register manages visits; the watch list; a site group decides about its own credentials.
pub const JOURNEYS: u32 = 3;
/// Settings of flows, and the building of an instance.
pub const SETTINGS: u32 = 3;
/// The group of a building decides about its doors: door modes, badges, access rules and blocks.
pub const DOORS: u32 = 3;
/// Whoever is not active holds nothing; approvals belong to a question; four-eyes control asks about the effect; exact erasure; reach of flows.
pub const GOVERNANCE: u32 = 3;
/// The command `Secret`.
pub const MESH_SECRETS: u32 = 3;
/// The command `Staged`, and deploys of more than 1,000 resources.
pub const STAGED_DEPLOYS: u32 = 3;
/// The state names files that gateways keep outside it; sites with more than six floors.
pub const STORED_FILES: u32 = 3;
/// The command `RecordStandIn`.
pub const STAND_INS: u32 = 3;
/// Serious problems of the installation become work items.
pub const PROBLEMS: u32 = 4;
/// Commands carry the result of the guesses about who is the same person.
pub const PLANS: u32 = 4;
/// A grant and the contact of its door make a passage; the command `AntiPassback Confirm`.
pub const PASSAGES: u32 = 4;
/// The command `ReportTimeOfDay`; late alarms reach the guards.
pub const TIME_OF_DAY: u32 = 4;
/// The command `ForwardEvent`, with which a site group can take an event before the mesh group.
pub const SITE_FIRST: u32 = 4;
/// Schemas of flows have the formats of fields; the state keeps the files that fields name.
pub const FIELDS: u32 = 4;
/// Monitors, with the commands `ReportReadings` and `SealReadings`.
pub const MONITORS: u32 = 4;
/// The command `ChangeReach`: people choose their channels, and have devices for push messages.
pub const CHANNELS: u32 = 4;
/// The command `DeclineVersion`.
pub const DECLINED_VERSIONS: u32 = 4;
/// Due times, escalation, rounds, answered checks and fields of work items; teams on duty; links for people without an account.
pub const WORK_FORMS: u32 = 4;
/// The command `Press`: the buttons for doors act whatever flows are deployed.
pub const BUTTONS: u32 = 4;
/// Flows of a site use pools, and end badges and the credentials of the mesh group.
pub const BUILDING_WORK: u32 = 4;
/// Registers, their commands, and the work item for an incident.
pub const REGISTERS: u32 = 4;
/// Emergency plans, and their commands.
pub const EMERGENCY_PLANS: u32 = 4;
/// Lists in the keys `card_format` and `facility`.
pub const SEVERAL_CARD_FORMATS: u32 = 4;
/// The action `UndoCheckIn` of a visit.
pub const UNDONE_CHECK_INS: u32 = 4;
/// The versions 1.0.4 and 1.1.0 of the flow language, `then` in a `catch`, and `read` in a `schedule`.
pub const OPEN_WORKFLOW: u32 = 5;

/// Features that are newer than the baseline: (where, name, version).
///
/// Where: `function` for a catalog function or its argument (`device.command.ack.mode`), `builtin` for an expression builtin (`name/arity`),
/// `flow` for a key of a flow, and the kind for a key of any other resource (`device`). `key=value` is a new value of a key that has a list of
/// values. `*` at the end stands for all names with this beginning. A new key needs a name that is not a key elsewhere in the same kind.
/// Commands have their versions in `Command::since`.
const INTRODUCED: &[(&str, &str, u32)] = &[
    ("access-group", "*", 3),
    ("access-rule", "*", 3),
    ("access-rule", "attributes", 4),
    ("badge", "*", 3),
    ("badge", "duress_hash", 4),
    ("badge", "sites", 4),
    ("badge", "spare", 4),
    ("area", "owner_role", 3),
    ("area", "title", 3),
    ("connection", "access", 3),
    ("connection", "drift*", 3),
    ("connection", "from", 3),
    ("connection", "ids", 3),
    ("connection", "levels", 3),
    ("connection", "to", 3),
    ("connection", "*", 2),
    ("connection", "certificate_sha256", 3),
    ("connection", "filters", 3),
    ("connection", "headers", 3),
    ("connection", "secret_expires", 3),
    ("connector", "access", 3),
    ("connector", "by_card", 3),
    ("connector", "card_length_max", 3),
    ("connector", "cards_max", 3),
    ("connector", "commands", 3),
    ("connector", "door_id", 3),
    ("connector", "door_levels", 3),
    ("connector", "door_profile", 3),
    ("connector", "doors", 3),
    ("connector", "each", 3),
    ("connector", "enrolled_only", 3),
    ("connector", "exchanges", 3),
    ("connector", "functions", 3),
    ("connector", "id_max", 3),
    ("connector", "list", 3),
    ("connector", "name_bytes_max", 3),
    ("connector", "pins", 3),
    ("connector", "precision_seconds", 3),
    ("connector", "put", 3),
    ("connector", "qr_code", 3),
    ("connector", "read", 3),
    ("connector", "refusal", 3),
    ("connector", "remove", 3),
    ("connector", "returns", 3),
    ("connector", "searches", 3),
    ("connector", "steps", 3),
    ("connector", "streams", 3),
    ("connector", "tolerate", 3),
    ("connector", "transport", 3),
    ("connector", "transport=long-poll", 3),
    ("connector", "transport=multipart", 3),
    ("connector", "transport=poll", 3),
    ("connector", "reaches", 3),
    ("connector", "*", 2),
    ("connector", "closed", 3),
    ("connector", "decode=odata", 3),
    ("connector", "defaults", 3),
    ("connector", "done", 3),
    ("connector", "example", 3),
    ("connector", "field", 3),
    ("connector", "given", 3),
    ("connector", "keep_alive", 3),
    ("connector", "key_lifetime", 3),
    ("connector", "lifetime", 3),
    ("connector", "login", 3),
    ("connector", "logins", 3),
    ("connector", "means", 3),
    ("connector", "means=login-refused", 3),
    ("connector", "means=start-over", 3),
    ("connector", "means=try-again", 3),
    ("connector", "means=unknown-outcome", 3),
    ("connector", "message", 3),
    ("connector", "missing", 3),
    ("connector", "missing=delete", 3),
    ("connector", "missing=forget", 3),
    ("connector", "now", 3),
    ("connector", "optional", 3),
    ("connector", "page", 3),
    ("connector", "per_second", 3),
    ("connector", "requests_per_minute", 3),
    ("connector", "result", 3),
    ("connector", "skipped", 3),
    ("connector", "token", 3),
    ("connector", "explanation", 4),
    ("connector", "refuses", 4),
    ("connector", "ignored_codes", 4),
    ("connector", "reported_as", 4),
    ("device", "certificate_sha256", 4),
    ("device", "response_ms", 4),
    ("device", "treat_as", 4),
    ("device", "inner", 3),
    ("device", "connection", 3),
    ("device", "locked_down*", 3),
    ("device", "modes", 3),
    ("device", "released*", 3),
    ("device", "card_format", 3),
    ("device", "encoding*", 3),
    ("device", "facility", 3),
    ("device", "listed*", 3),
    ("device", "reported*", 3),
    ("device", "reversed_bytes", 3),
    ("device", "encoding=custom", 4),
    ("device", "encoding=opaque", 4),
    ("device", "encoding=wiegand-36-c15001", 4),
    ("device", "encoding=wiegand-36-siemens", 4),
    ("device", "encoding=wiegand-36-simplex", 4),
    ("device", "encoding=wiegand-48", 4),
    ("device", "encoding=wiegand-58", 4),
    ("device", "frame_bits", 4),
    ("device", "layout", 4),
    ("device", "listed=with-length", 4),
    ("device", "reported=with-length", 4),
    ("device", "requires_pin", 3),
    ("device", "demands", 4),
    ("device", "card_and_pin", 4),
    ("device", "two_people", 4),
    ("device", "longer_opening_for", 4),
    ("device", "alarms", 3),
    ("device", "first_person_in", 3),
    ("device", "forced", 3),
    ("device", "held_after_seconds", 3),
    ("device", "schedule", 3),
    ("device", "unlock", 3),
    ("device", "still_secret", 2),
    ("device", "still_url", 2),
    ("device", "unlocked*", 3),
    ("device", "watched_by", 2),
    ("flow", "details", 3),
    ("flow", "dsl=1.0.4", 5),
    ("flow", "dsl=1.1.0", 5),
    ("flow", "grant=urn:ietf:params:oauth:grant-type:jwt-bearer", 2),
    ("flow", "spalla/effects*", 4),
    ("flow", "spalla/input", 3),
    ("flow", "spalla/register", 4),
    ("flow", "spalla/settings", 3),
    ("flow", "spalla/start-within", 4),
    ("function", "credential.endBadges*", 3),
    ("function", "credential.issue.number", 3),
    ("function", "credential.issue.shortCode", 3),
    ("function", "access.addMember*", 3),
    ("function", "access.removeMember*", 3),
    ("function", "access.endLockdown*", 3),
    ("function", "access.endRelease*", 3),
    ("function", "access.lockdown*", 3),
    ("function", "access.modes*", 3),
    ("function", "access.release*", 3),
    ("function", "device.command.ack.partial", 3),
    ("function", "device.command.responders", 3),
    ("function", "access.findPerson*", 3),
    ("function", "access.holders*", 3),
    ("function", "access.lastUse*", 3),
    ("function", "device.command.targets", 3),
    ("function", "entry.*", 4),
    ("function", "device.list*", 3),
    ("function", "human.approval.ask*", 4),
    ("function", "human.approval.callAfter*", 4),
    ("function", "human.approval.due*", 4),
    ("function", "human.approval.escalate*", 4),
    ("function", "human.approval.notBy*", 4),
    ("function", "human.approval.show*", 4),
    ("function", "human.approval.to=duty:*", 4),
    ("function", "human.task.ask*", 4),
    ("function", "human.task.callAfter*", 4),
    ("function", "human.task.checks*", 4),
    ("function", "human.task.continueIfNotOk*", 4),
    ("function", "human.task.due*", 4),
    ("function", "human.task.escalate*", 4),
    ("function", "human.task.every*", 4),
    ("function", "human.task.notBy*", 4),
    ("function", "human.task.show*", 4),
    ("function", "human.task.until*", 4),
    ("function", "human.task.to=duty:*", 4),
    ("function", "human.task.to=link:*", 4),
    ("function", "notify.send.to=duty:*", 4),
    ("function", "notify.send.via", 3),
    ("function", "resource.allocate.period*", 4),
    ("function", "resource.allocate.unit", 4),
    ("function", "visit.update*", 2),
    ("function", "visit.*", 3),
    ("holiday-calendar", "observed*", 4),
    ("holiday-calendar", "*", 3),
    ("holiday-calendar", "from", 4),
    ("holiday-calendar", "rule", 4),
    ("holiday-calendar", "to", 4),
    ("monitor", "*", 4),
    ("organisation", "*", 3),
    ("organisation", "colour", 4),
    ("organisation", "columns", 4),
    ("organisation", "people_list", 4),
    ("organisation", "picture", 4),
    ("organisation", "statuses", 4),
    ("person", "access_groups", 3),
    ("person", "active", 2),
    ("person", "attributes", 4),
    ("person", "certificates", 2),
    ("person", "photo_file", 4),
    ("person", "department", 3),
    ("person", "valid_until", 3),
    ("policy", "*", 2),
    ("policy", "explicit", 3),
    ("policy", "login", 3),
    ("policy", "within", 3),
    ("pool", "capacity", 4),
    ("pool", "schedule", 4),
    ("pool", "site", 4),
    ("pool", "title", 3),
    ("printer", "*", 3),
    ("profile", "bit_mask", 3),
    ("profile", "data_type*", 3),
    ("profile", "driver", 3),
    ("profile", "offset_by", 3),
    ("profile", "poll_ms", 3),
    ("profile", "protocol", 3),
    ("profile", "protocol=*", 3),
    ("profile", "reads", 3),
    ("profile", "register", 3),
    ("profile", "reported_as", 3),
    ("profile", "scale", 3),
    ("profile", "stores_events", 4),
    ("profile", "choices", 4),
    ("profile", "for_parameters", 4),
    ("profile", "holds_while", 4),
    ("profile", "read_by", 4),
    ("profile", "highest", 4),
    ("profile", "ignored_codes", 4),
    ("profile", "lowest", 4),
    ("profile", "setpoint", 4),
    ("profile", "table", 3),
    ("profile", "table=*", 3),
    ("profile", "timer_unit_ms", 3),
    ("profile", "when_off", 3),
    ("profile", "when_on", 3),
    ("profile", "word_order*", 3),
    ("profile", "write_multiple", 3),
    ("profile", "writes", 3),
    ("profile", "continuous_current", 3),
    ("profile", "covered_by*", 3),
    ("profile", "modes", 3),
    ("profile", "set_by", 3),
    ("profile", "set_with", 3),
    ("profile", "shown_by", 3),
    ("profile", "stops_exit_button", 3),
    ("register", "*", 4),
    ("role", "allows=invite", 3),
    ("role", "allows=kiosk", 3),
    ("role", "allows=muster", 4),
    ("role", "allows=passes", 2),
    ("role", "allows=watchlist", 3),
    ("rota", "*", 4),
    ("schedule", "*", 3),
    ("schedule", "ignores_holidays", 4),
    ("settings", "*", 3),
    ("site", "address", 3),
    ("site", "card_format", 3),
    ("site", "encoding*", 3),
    ("site", "facility", 3),
    ("site", "listed*", 3),
    ("site", "reported*", 3),
    ("site", "reversed_bytes", 3),
    ("site", "encoding=custom", 4),
    ("site", "encoding=opaque", 4),
    ("site", "encoding=wiegand-36-c15001", 4),
    ("site", "encoding=wiegand-36-siemens", 4),
    ("site", "encoding=wiegand-36-simplex", 4),
    ("site", "encoding=wiegand-48", 4),
    ("site", "encoding=wiegand-58", 4),
    ("site", "frame_bits", 4),
    ("site", "layout", 4),
    ("site", "listed=with-length", 4),
    ("site", "reported=with-length", 4),
    ("site", "floors", 2),
    ("site", "holiday_calendar", 3),
    ("site", "picture", 2),
    ("site", "places", 2),
    ("emergency-plan", "*", 4),
    ("visit-kind", "*", 4),
    ("webhook", "algorithm=sha1", 3),
    ("webhook", "feed", 2),
    ("webhook", "query", 3),
];

/// Keys of a connector below which the other system chooses the names.
const FOREIGN_DATA: [&str; 8] = ["body", "headers", "next_page", "output", "prepared", "records", "response", "with"];

/// The version that introduced a feature.
pub fn since(place: &str, name: &str) -> u32 {
    let Some(Features { names, beginnings }) = BY_PLACE.get(place) else { return BASELINE };
    let by_beginning = || beginnings.iter().find(|(beginning, _)| name.starts_with(beginning)).map(|(_, version)| version);
    names.get(name).or_else(by_beginning).copied().unwrap_or(BASELINE)
}

#[derive(Default)]
struct Features {
    names: BTreeMap<&'static str, u32>,
    /// Those that end with `*`, without it.
    beginnings: Vec<(&'static str, u32)>,
}

/// An index of [`INTRODUCED`]: a deploy looks up every key and every text of its resources.
static BY_PLACE: LazyLock<BTreeMap<&str, Features>> = LazyLock::new(|| {
    let mut places = BTreeMap::<&str, Features>::new();
    for &(place, feature, version) in INTRODUCED {
        let features = places.entry(place).or_default();
        features.names.entry(feature).or_insert(version);
        features.beginnings.extend(feature.strip_suffix('*').map(|beginning| (beginning, version)));
    }
    places
});

/// The highest version that a key, or a value of a key, anywhere in `value` needs. `key` has this value.
pub fn newest_feature(place: &str, key: &str, value: &Value) -> u32 {
    let newest = match value {
        _ if place == "connector" && FOREIGN_DATA.contains(&key) => None,
        Value::Object(fields) => {
            // Released flows use `details` for their own data. The compiler asks for it where it is the key of an error filter.
            let of_key = |key: &str| if (place, key) == ("flow", "details") { BASELINE } else { since(place, key) };
            fields.iter().map(|(key, value)| of_key(key).max(newest_feature(place, key, value))).max()
        }
        Value::Array(items) => {
            let is_new_list = matches!((place, key), ("device" | "site", "card_format" | "facility"));
            items.iter().map(|item| newest_feature(place, key, item)).chain(is_new_list.then_some(SEVERAL_CARD_FORMATS)).max()
        }
        Value::String(text) => Some(since(place, &format!("{key}={text}"))),
        _ => None,
    };
    newest.unwrap_or(BASELINE)
}
