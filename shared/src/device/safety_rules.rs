//! Checks the safety rules for profiles and their conventions, and that the convention matches the capabilities.

use super::convention::{BoundedBy, CommandMapping, CompiledConvention, Convention, EventMapping, NO_ID};
use super::driver_rules;
use super::levels;
use super::mode_rules;
use super::opening_rules::{self, ClassError};
use super::profile::{AckSpec, Bound, CapabilityKind, CommandClass, CommandSpec, OPENING_EXPIRY_MAX_MS, Profile, ProfileError};
use std::sync::Arc;

impl Profile {
    /// Checks the safety rules for profiles. Returns all errors, not only the first.
    pub fn check(&self) -> Result<(), Vec<ProfileError>> {
        let mut errors = Vec::new();
        let mut report = |location: String, problem: &str, fix: &str| {
            let pointer = String::new();
            errors.push(ProfileError { profile: self.name.to_string(), location, pointer, problem: problem.into(), fix: fix.into() });
        };
        for capability in &self.capabilities {
            let location = format!("capability `{}`", capability.id);
            if matches!(capability.kind, CapabilityKind::Lock | CapabilityKind::Barrier) && capability.fail_mode.is_none() {
                report(
                    location.clone(),
                    "a lock or barrier needs a `fail_mode`",
                    "add `fail_mode: safe` (unlocked without power) or `fail_mode: secure`",
                );
            }
            for (name, command) in &capability.commands {
                let location = format!("{location}, command `{name}`");
                if name.to_ascii_lowercase().contains("toggle") {
                    report(
                        location.clone(),
                        "a toggle command has the opposite effect if it is delivered twice",
                        "declare one command per state",
                    );
                }
                if command.class != CommandClass::Opening {
                    // A barrier must not close on a vehicle. A lock must always be able to lock.
                    if command.only_if.is_some() && capability.kind != CapabilityKind::Barrier {
                        report(
                            location.clone(),
                            "only an opening, or a command of a barrier, can have `only_if`",
                            "use `class: opening`, or remove `only_if`",
                        );
                    }
                    continue;
                }
                if command.expiry_ms() > OPENING_EXPIRY_MAX_MS {
                    report(location.clone(), "an opening command must expire within 10,000 ms", "reduce `expiry_ms`; the default is 3000");
                }
                if command.bound.is_none() {
                    report(
                        location.clone(),
                        "an opening command needs a `bound`",
                        "add `bound: {device: {pulse_ms: 3000}}` if the device closes by itself, or `bound: {mode: {ended_by: lock}}` if \
                         another command ends the opening; the gateway never closes by itself, because it may be down at that time",
                    );
                }
            }
        }
        if self.capabilities.is_empty() && !self.convention.as_ref().is_some_and(|convention| convention.bridge) {
            report("capabilities".into(), "the profile has no capability", "declare one; only a bridge can have none");
        }
        errors.extend(opening_rules::check_names(self).into_iter().map(|error| self.class_error(error)));
        errors.extend(mode_rules::check(self));
        errors.extend(levels::check(self));
        errors.extend(driver_rules::check(self));
        if let Some(convention) = &self.convention {
            errors.extend(convention.check(self));
        }
        match CompiledConvention::of(self) {
            Ok(Some(compiled)) => {
                errors.extend(opening_rules::check_profile(self, &compiled).into_iter().map(|error| self.class_error(error)))
            }
            Ok(None) => {}
            Err(found) => errors.extend(found),
        }
        if errors.is_empty() { Ok(()) } else { Err(errors) }
    }
}

impl Profile {
    fn class_error(&self, error: ClassError) -> ProfileError {
        let ClassError { command, problem, fix } = error;
        let pointer = if self.convention.is_some() { format!("/convention/commands/{command}") } else { String::new() };
        ProfileError { profile: self.name.to_string(), location: format!("command `{command}`"), pointer, problem, fix: fix.into() }
    }
}

impl Convention {
    /// Returns all errors, not only the first.
    fn check(&self, profile: &Profile) -> Vec<ProfileError> {
        let mut errors = Vec::new();
        let mut report = |pointer: String, problem: String, fix: &str| {
            errors.push(ProfileError {
                profile: profile.name.to_string(),
                location: pointer.trim_start_matches('/').replace('/', ", "),
                pointer,
                problem,
                fix: fix.into(),
            });
        };
        let capabilities = &profile.capabilities;
        for property in capabilities.iter().flat_map(|capability| capability.state.keys()) {
            if self.state.get(property).is_none_or(Vec::is_empty) {
                report("/convention/state".into(), format!("the property `{property}` has no entry"), "add an entry `{topic, value}`");
            }
        }
        for (property, _) in self.state.iter().filter(|(name, _)| !capabilities.iter().any(|one| one.state.contains_key(*name))) {
            report(
                format!("/convention/state/{property}"),
                "no capability declares this property".into(),
                "declare it under `state` of a capability",
            );
        }
        for name in capabilities.iter().flat_map(|capability| capability.events.keys()) {
            if self.events.get(name).is_none_or(Vec::is_empty) && !profile.is_level(name) {
                report("/convention/events".into(), format!("the event `{name}` has no entry"), "add an entry `{topic, when, data, id}`");
            }
        }
        for (name, all) in &self.events {
            let Some(capability) = capabilities.iter().find(|capability| capability.events.contains_key(name)) else {
                report(
                    format!("/convention/events/{name}"),
                    "no capability declares this event".into(),
                    "declare it under `events` of a capability",
                );
                continue;
            };
            if all.iter().any(|from| from.retained && (from.id.is_none() || from.time.is_none())) {
                let problem = "a retained event is delivered again with every connection, so it needs an `id` and a `time`".into();
                report(format!("/convention/events/{name}"), problem, "add `id` and `time`, or remove `retained`");
            }
            let has_no_id = |from: &EventMapping| from.id.is_none() || from.id.as_deref() == Some(NO_ID) && **name == *"presented";
            if capability.kind == CapabilityKind::Reader && all.iter().any(has_no_id) {
                let problem = "an event of a reader needs an `id`, because a repeated message would open the door twice".into();
                report(
                    format!("/convention/events/{name}"),
                    problem,
                    "add `id:` with a value that is unique per reading (a sequence number, or card and time)",
                );
            }
        }
        for (name, spec) in capabilities.iter().flat_map(|capability| &capability.commands) {
            match self.commands.get(name) {
                None => report(
                    "/convention/commands".into(),
                    format!("the command `{name}` has no entry"),
                    "add an entry with `publish: {topic, payload}`",
                ),
                Some(to) => check_command(name, spec, to, &mut report),
            }
        }
        for (name, _) in self.commands.iter().filter(|(name, _)| profile.command(name).is_none()) {
            report(
                format!("/convention/commands/{name}"),
                "no capability declares this command".into(),
                "declare it under `commands` of a capability",
            );
        }
        if !self.bridge && self.home_assistant.is_some() {
            report(
                "/convention/home_assistant".into(),
                "only a bridge can discover other devices".into(),
                "add `bridge: true`, or remove `home_assistant`",
            );
        }
        if !self.bridge && !self.discover.is_empty() {
            report(
                "/convention/discover".into(),
                "only a bridge can discover other devices".into(),
                "add `bridge: true`, or remove `discover`",
            );
        }
        errors
    }
}

fn check_command(name: &Arc<str>, spec: &CommandSpec, to: &CommandMapping, report: &mut impl FnMut(String, String, &str)) {
    let at = format!("/convention/commands/{name}");
    let payload = to.publish.payload.as_deref().unwrap_or_default();
    if to.publish.retain {
        let problem = "the broker delivers a retained command again with every subscription, long after it was sent";
        report(format!("{at}/publish/retain"), problem.into(), "remove `retain`");
    }
    if to.publish.qos > 1 {
        report(
            format!("{at}/publish/qos"),
            "commands are sent with QoS 0 or 1".into(),
            "use 1: the device detects duplicates by the id of the command",
        );
    }
    if has_word(payload, "toggle") || has_word(&to.publish.topic, "toggle") {
        report(
            format!("{at}/publish"),
            "a toggle command has the opposite effect if it is delivered twice".into(),
            "send the desired state",
        );
    }
    match (spec.ack, to.acks.is_empty()) {
        (AckSpec::None, false) => report(
            format!("{at}/acks"),
            "the command has `ack: none`, but the convention reads acks".into(),
            "use `ack: accepted` or `ack: done`",
        ),
        (AckSpec::None, true) | (_, false) => {}
        (_, true) => report(at.clone(), "the command has no `acks`".into(), "add `acks: [{topic, id, status}]`, or use `ack: none`"),
    }
    if spec.class != CommandClass::Opening || !matches!(spec.bound, Some(Bound::Device { .. })) {
        return;
    }
    match &to.bounded_by {
        None => {
            let problem = "the convention does not define what makes the device end this opening";
            report(
                at,
                problem.into(),
                "add `bounded_by: {payload: WORD}` (part of each command) or `{setting: NAME}` (configured on the device)",
            );
        }
        Some(BoundedBy::Payload(word)) if !has_word(payload, word) => {
            report(
                format!("{at}/bounded_by"),
                format!("`{word}` is not in the payload"),
                "use the word of the payload that makes the device end the opening",
            );
        }
        Some(_) => {}
    }
}

/// Whether `text` contains `word`. Words consist of letters, digits and `_`, so that `toggle_after` does not match `toggle`.
fn has_word(text: &str, word: &str) -> bool {
    text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_').any(|found| found.eq_ignore_ascii_case(word))
}
