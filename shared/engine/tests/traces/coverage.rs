//! Measures what logs cover of the newest semantics, and selects the cases that a release freezes.

use super::frozen_log::{Case, FrozenLog, Groups};
use super::map_in_parallel;
use serde::de::DeserializeOwned;
use spalla_engine::record::RecordBody;
use spalla_engine::{Command, Entry, State, apply, command};
use spalla_shared::envelope;
use spalla_shared::id::GroupId;
use spalla_shared::semantics::VERSION;
use spalla_shared::unicode::Letter;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::fmt::Debug;
use std::io::Write;

/// The size of the logs of one release with their results. It also bounds the time of their replay.
const FROZEN_BYTES_MAX: usize = 8_000_000;
/// Larger cases are tests of limits, which would take the space of hundreds of others.
const CASE_BYTES_MAX: usize = 1_000_000;
/// Keys of audit data whose values tell which branch was taken.
const TELLING_KEYS: &[&str] = &["reason", "state", "status", "mode", "kind", "outcome", "result", "step", "via", "alarm", "cause"];

/// What some entries cover, as texts, and about how much space they take.
#[derive(Default)]
struct Coverage {
    /// Commands, timers, audit actions and the source of the entries. They are frozen whatever they cost.
    required: BTreeSet<String>,
    /// Their combinations, rejections, effects and events.
    details: BTreeSet<String>,
    bytes: usize,
}

struct Candidate {
    log: usize,
    case: usize,
    /// With the texts of the setup, but without its bytes.
    coverage: Coverage,
}

/// Keeps the cases that add most for their size, until nothing is left to add or the space is used up.
pub fn select(mut logs: Vec<(String, FrozenLog)>) -> Vec<(String, FrozenLog)> {
    let mut candidates = Vec::new();
    let mut setup_bytes = Vec::new();
    for (log, (bytes, cases)) in map_in_parallel(&logs, |(name, log)| measure_log(name, log)).into_iter().enumerate() {
        setup_bytes.push(bytes);
        candidates.extend(cases.into_iter().enumerate().map(|(case, coverage)| Candidate { log, case, coverage }));
    }
    candidates.retain(|candidate| candidate.coverage.bytes + setup_bytes[candidate.log] <= CASE_BYTES_MAX);
    let mut selected = BTreeSet::new();
    let mut bytes = 0;
    loop {
        let cost = |candidate: &Candidate| candidate.coverage.bytes + setup_bytes[candidate.log];
        candidates.retain(|candidate| {
            let fits = bytes + cost(candidate) <= FROZEN_BYTES_MAX;
            !candidate.coverage.required.is_empty() || (fits && !candidate.coverage.details.is_empty())
        });
        let worth = |candidate: &Candidate| {
            let Coverage { required, details, .. } = &candidate.coverage;
            (!required.is_empty(), (required.len() * 10 + details.len()) * FROZEN_BYTES_MAX / cost(candidate).max(1))
        };
        let Some(best) = (0..candidates.len()).max_by_key(|at| worth(&candidates[*at])) else { break };
        let best = candidates.remove(best);
        bytes += best.coverage.bytes + std::mem::take(&mut setup_bytes[best.log]);
        selected.insert((best.log, best.case));
        for Candidate { coverage, .. } in &mut candidates {
            coverage.required.retain(|text| !best.coverage.required.contains(text));
            coverage.details.retain(|text| !best.coverage.details.contains(text));
        }
    }
    for (number, (_, log)) in logs.iter_mut().enumerate() {
        let cases = std::mem::take(&mut log.cases).into_iter().enumerate();
        log.cases = cases.filter(|(case, _)| selected.contains(&(number, *case))).map(|(_, case)| case).collect();
    }
    logs.retain(|(_, log)| !log.cases.is_empty());
    logs
}

/// Returns the size of what the cases share, and the coverage of each.
fn measure_log(name: &str, log: &FrozenLog) -> (usize, Vec<Coverage>) {
    let mut groups = log.groups();
    let setup = measure(&mut groups, &log.setup);
    let measure_case = |case: &Case| {
        let mut coverage = measure(&mut groups.clone(), &case.entries);
        coverage.required.extend(setup.required.iter().cloned());
        coverage.details.extend(setup.details.iter().cloned());
        // Records do not show all that differs, so each script, file of scenarios and module of tests gets a case, and as many tests as fit.
        if !coverage.required.is_empty() {
            coverage.required.insert(name.trim_end_matches(|letter: char| letter.is_ascii_digit()).to_owned());
            coverage.details.insert(case.title.clone());
        }
        coverage
    };
    let snapshot_bytes: usize = log.snapshots.iter().map(|state| state.to_bytes().len()).sum();
    (snapshot_bytes + setup.bytes, log.cases.iter().map(measure_case).collect())
}

fn measure(groups: &mut Groups, entries: &[(GroupId, Entry)]) -> Coverage {
    let mut coverage = Coverage::default();
    for (group, entry) in entries {
        measure_entry(groups.get_mut(group).expect("a group with a snapshot"), entry, &mut coverage);
    }
    coverage
}

fn measure_entry(state: &mut State, entry: &Entry, coverage: &mut Coverage) {
    let due = state.timers.iter().take_while(|timer| entry.command == Command::TimersDue && timer.due <= entry.at);
    let timers: Vec<String> = due.map(|timer| format!("timer {}", variant(&timer.kind))).collect();
    let sent_seq = state.outbox.newest_seq;
    let applied = apply(state, entry);
    let effects_len = serde_json::to_string(&applied.effects).unwrap().len();
    coverage.bytes += envelope::encode(entry).len() + effects_len + 90;
    let command = variant(&entry.command);
    let mut required = timers;
    let mut details = Vec::new();
    match &applied.reply {
        Ok(accepted) => details.push(format!("{command} {}", variant(accepted))),
        Err(rejection) => details.push(format!("{command} {} {}", rejection.code, without_names(&rejection.message))),
    }
    required.extend(names_in(&entry.command).into_iter().map(|name| format!("{name} {}", applied.reply.is_ok())));
    details.extend(applied.effects.iter().map(|effect| format!("{command} effect {}", variant(&effect.request))));
    let sent = state.outbox.items.iter().rev().take_while(|item| item.seq > sent_seq);
    details.extend(sent.map(|item| format!("{command} event {}", item.event.kind)));
    for record in &applied.records {
        match &record.body {
            RecordBody::Audit(audit) => {
                coverage.bytes += audit.data.to_json().len() + 50;
                required.push(format!("audit {}", audit.action));
                details.push(format!("{command} audit {} {}", audit.action, outline(&audit.data)));
            }
            RecordBody::Task(task) => {
                let text = |key| task.data.get(key).and_then(Value::as_str).unwrap_or_default();
                let problem = if &*task.event == "faulted" { without_names(text("title")) } else { String::new() };
                let called = if &*task.event == "called" { text("function") } else { "" };
                details.push(format!("task {} {called} {problem}", task.event));
            }
            RecordBody::InstanceStarted { .. }
            | RecordBody::InstanceEnded { .. }
            | RecordBody::VisitsEnded { .. }
            | RecordBody::EntryClosed { .. } => {}
        }
    }
    if state.semantics == VERSION {
        let group = if state.group.site().is_some() { "site" } else { "mesh" };
        coverage.required.extend(required.iter().map(|text| format!("{group} {text}")));
        coverage.details.extend(details.iter().map(|text| format!("{group} {text}")));
    }
}

/// The keys of audit data, and the values of the telling ones.
fn outline(data: &Value) -> String {
    let Value::Object(fields) = data else { return String::new() };
    let describe = |key: &str, value: &Value| match value.as_str() {
        Some(text) if TELLING_KEYS.contains(&key) => format!("{key}={} ", without_names(text)),
        _ => format!("{key} "),
    };
    fields.iter().map(|(key, value)| describe(key, value)).collect()
}

/// The plain words of a message.
fn without_names(message: &str) -> String {
    let is_plain = |word: &&str| word.chars().all(|letter| letter.is_ascii_lowercase() || "-,;:".contains(letter));
    message.split(' ').filter(is_plain).collect::<Vec<_>>().join(" ")
}

/// The variants of `Command` and of the enums in it, as [`names_in`] returns them.
pub fn command_variants() -> BTreeSet<String> {
    let nested = [
        ("AntiPassback", list_variants::<command::AntiPassbackCommand>()),
        ("AuditClients", list_variants::<command::ClientAuditAction>()),
        ("Block", list_variants::<command::BlockCommand>()),
        ("Calls", list_variants::<command::CallsCommand>()),
        ("Change", list_variants::<command::ChangeCommand>()),
        ("Feed", list_variants::<command::FeedCommand>()),
        ("Feed", list_variants::<command::FeedChange>()),
        ("Hold", list_variants::<command::HoldCommand>()),
        ("Identity", list_variants::<command::IdentityCommand>()),
        ("Ledger", list_variants::<command::LedgerCommand>()),
        ("Member", list_variants::<command::MemberCommand>()),
        ("Muster", list_variants::<command::MusterCommand>()),
        ("Operator", list_variants::<command::OperatorAction>()),
        ("Relay", list_variants::<command::RelayCommand>()),
        ("Secret", list_variants::<command::SecretCommand>()),
        ("Site", list_variants::<command::SiteCommand>()),
        ("Staged", list_variants::<command::StagedCommand>()),
        ("Uplink", list_variants::<command::UplinkCommand>()),
        ("Visit", list_variants::<command::VisitCommand>()),
        ("WatchList", list_variants::<command::WatchListCommand>()),
        ("WorkItem", list_variants::<command::WorkItemAction>()),
        ("WorkItem", list_variants::<command::AlarmAction>()),
    ];
    let inner = nested.iter().flat_map(|(outer, variants)| variants.iter().map(move |variant| format!("{outer} {variant}")));
    inner.chain(list_variants::<Command>()).collect()
}

/// Serde lists the variants of an enum in its error for an unknown one.
fn list_variants<T: DeserializeOwned + Debug>() -> Vec<String> {
    let error = serde_json::from_str::<T>("\"?\"").unwrap_err().to_string();
    let name_in_code = |name: &str| serde_json::from_value::<T>(name.into()).ok().map(|value| variant(&value));
    let names = error.split('`').skip(3).step_by(2);
    // Only variants without fields are renamed.
    let variants: Vec<String> = names.map(|name| name_in_code(name).unwrap_or_else(|| name.to_owned())).collect();
    assert!(!variants.is_empty(), "{error}");
    variants
}

/// The variant of a command, such as `Visit`, and that with each type and variant at its beginning, such as `Visit Invite`.
pub fn names_in(command: &Command) -> BTreeSet<String> {
    let text = debug_beginning(command);
    let outside_of_strings = text.replace("\\\"", "").split('"').step_by(2).collect::<String>();
    let outer = variant(command);
    let words = outside_of_strings.split(|letter: char| !letter.is_letter_or_digit()).filter(|word| word.starts_with(char::is_capital));
    words.map(|word| format!("{outer} {word}")).chain([outer.clone()]).collect()
}

fn variant(value: &impl Debug) -> String {
    debug_beginning(value).chars().take_while(|letter| letter.is_letter_or_digit()).collect()
}

/// Formatting all of a large deploy would be slow.
fn debug_beginning(value: &impl Debug) -> String {
    let mut buffer = std::io::Cursor::new([0; 1500]);
    let _ = write!(buffer, "{value:?}");
    String::from_utf8_lossy(&buffer.get_ref()[..buffer.position() as usize]).into_owned()
}
