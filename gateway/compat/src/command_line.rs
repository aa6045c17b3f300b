//! Translates the commands and flags of the first release before they are parsed, so neither the help nor the completions show them.

use crate::fields::{self, Fields};
use crate::lookup;
use std::ffi::OsString;

/// Flags with a value that may precede a command.
const GLOBAL_FLAGS: [&str; 5] = ["--api", "--api-ca", "--token-file", "--config", "-c"];
const FAULTS: &[(&str, &str)] = &[("nothing", "none"), ("twice", "duplicate"), ("fails", "fail"), ("silent", "no-response")];
const FINDINGS: &[(&str, &str)] = &[
    ("endless-listen", "unbounded-listen"),
    ("filter-too-wide", "filter-too-broad"),
    ("missing-target", "unknown-target"),
    ("no-kind", "missing-task-type"),
    ("several-documents", "multiple-documents"),
    ("several-kinds", "multiple-task-types"),
    ("several-names", "multiple-names"),
];
const ACTOR_REFUSED: &str = "--as and SPALLA_ACTOR are refused, because no one may act in another's name; log in with \
    `spalla login --person ID`, or give a program its own token with `spalla token create`";

/// The arguments of this process in today's words. The error is for the user.
pub fn arguments() -> Result<Vec<OsString>, &'static str> {
    if std::env::var_os("SPALLA_ACTOR").is_some_and(|actor| !actor.is_empty()) {
        return Err(ACTOR_REFUSED);
    }
    translate(std::env::args_os().collect())
}

/// Adds the old fields to what the command of this process prints with `--json`.
pub fn extend_output(mut output: serde_json::Value) -> serde_json::Value {
    let arguments: Vec<OsString> = std::env::args_os().collect();
    let added: Fields = match command(&arguments).map(|position| word(&arguments, position)) {
        ["status", _] => fields::STATUS,
        ["mesh", "status" | "transfer"] => fields::MESH,
        ["area", _] => {
            fields::add(&mut output, fields::ANTI_PASSBACK);
            fields::AREAS
        }
        ["client", _] => fields::CLIENTS,
        ["device", "show"] => fields::DEVICE,
        ["instance", "show"] => fields::TRACE,
        ["audit", "verify"] => fields::VERIFICATION,
        ["backup" | "restore" | "recover", _] => fields::BACKUP,
        ["profile", "test"] => fields::PROFILE_TEST,
        ["flow", "test" | "torture"] => fields::FLOW_TEST,
        _ => &[],
    };
    fields::add(&mut output, added);
    output
}

/// Adds the old fields to an event of a stream, as `--json` prints it.
pub fn extend_event(mut event: serde_json::Value) -> serde_json::Value {
    fields::add(&mut event, fields::STREAM_EVENT);
    event
}

fn translate(mut arguments: Vec<OsString>) -> Result<Vec<OsString>, &'static str> {
    if flags(&arguments, "--as").next().is_some() {
        return Err(ACTOR_REFUSED);
    }
    let given = arguments.clone();
    let [first, second] = command(&given);
    let mut rename = |old: &str, new: &str| {
        flags(&given, old).for_each(|position| arguments[position] = word(&given, position).replacen(old, new, 1).into());
    };
    match [word(&given, first), word(&given, second)] {
        ["area", "forgive"] => rename("--everybody", "--all"),
        ["audit", "tail"] => rename("--by", "--actor"),
        ["client", "add"] => rename("--speaks-for", "--publish-as"),
        ["task", _] => arguments[first] = "work-item".into(),
        ["instance", "set"] => arguments[second] = "set-context".into(),
        ["flow", "check"] => rename_value(&mut arguments, "--explain", FINDINGS),
        ["flow", "torture"] => {
            rename_value(&mut arguments, "--only", FAULTS);
            let rest = arguments.split_off(second + 1);
            arguments[second] = "test".into();
            arguments.extend(fault_injection(rest));
        }
        _ => {}
    }
    Ok(arguments)
}

/// Flows were the plain arguments and scenarios had a flag; now it is the other way round.
fn fault_injection(old: Vec<OsString>) -> Vec<OsString> {
    let (mut new, mut old) = (vec![OsString::from("--inject-faults")], old.into_iter());
    while let Some(argument) = old.next() {
        let text = argument.to_string_lossy().into_owned();
        if let Some(scenario) = text.strip_prefix("--scenario=") {
            new.push(scenario.into());
        } else if text == "--scenario" {
            new.extend(old.next());
        } else if text == "--with" || text == "--only" || GLOBAL_FLAGS.contains(&text.as_str()) {
            new.push(argument);
            new.extend(old.next());
        } else if !text.starts_with('-') {
            new.extend(["--flow".into(), argument]);
        } else if text != "--" {
            new.push(argument);
        }
    }
    new
}

/// Renames the value of `flag`, up to a colon.
fn rename_value(arguments: &mut [OsString], flag: &str, names: &[(&str, &'static str)]) {
    let Some(position) = flags(arguments, flag).next() else { return };
    let position = position + usize::from(arguments[position] == flag);
    let text = word(arguments, position);
    let old = text.rsplit('=').next().and_then(|value| value.split(':').next()).unwrap_or_default();
    if let Some(new) = lookup(names, old) {
        arguments[position] = text.replacen(old, new, 1).into();
    }
}

/// The positions of the command and its subcommand; beyond the end if there is none.
fn command(arguments: &[OsString]) -> [usize; 2] {
    let is_plain =
        |position: &usize| !word(arguments, *position).starts_with('-') && !GLOBAL_FLAGS.contains(&word(arguments, position - 1));
    let mut plain = (1..arguments.len()).filter(is_plain);
    [plain.next(), plain.next()].map(|position| position.unwrap_or(arguments.len()))
}

fn flags(arguments: &[OsString], flag: &str) -> impl Iterator<Item = usize> {
    let options = (1..arguments.len()).take_while(move |position| arguments[*position] != "--");
    options.filter(move |position| word(arguments, *position).split('=').next() == Some(flag))
}

fn word(arguments: &[OsString], position: usize) -> &str {
    arguments.get(position).and_then(|argument| argument.to_str()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn split(line: &str) -> Vec<OsString> {
        ["spalla"].into_iter().chain(line.split(' ')).map(OsString::from).collect()
    }

    #[test]
    fn old_commands_become_current_ones_and_values_stay() {
        for (old, new) in [
            ("-c task --json task complete task", "-c task --json work-item complete task"),
            ("instance set set --context {}", "instance set-context set --context {}"),
            ("audit tail --by=user:anna", "audit tail --actor=user:anna"),
            ("area forgive --everybody -- --everybody", "area forgive --all -- --everybody"),
            ("client add a --speaks-for b --speaks-for c", "client add a --publish-as b --publish-as c"),
            ("flow check --explain=no-kind", "flow check --explain=missing-task-type"),
            ("flow torture a --with b --scenario c --only fails:3", "flow test --inject-faults --flow a --with b c --only fail:3"),
            ("site set task", "site set task"),
        ] {
            assert_eq!(translate(split(old)), Ok(split(new)));
        }
        assert!(translate(split("task list --as=anna")).unwrap_err().contains("spalla login"));
    }
}
