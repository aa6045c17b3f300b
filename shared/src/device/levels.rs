//! Levels: alarms that hold while a property has a value, such as the fire of a panel's contact. The gateway raises them from the readings
//! of any driver.

use super::convention::Parameters;
use super::event_admission::{ADMITTED, EXIT_REQUESTED, PASSED, PRESENTED};
use super::profile::{CommandClass, Level, Profile, ProfileError};
use std::sync::Arc;

/// The value of a property whose input is faulty. A level also takes it for a connected device that has no current reading.
pub const UNKNOWN_LEVEL: &str = "unknown";
/// The gateway asks three times in this time, and a slow bus must be able to answer.
const STALE_AFTER_MIN_MS: u64 = 3_000;

impl Profile {
    /// All levels, each with the name of its alarm.
    pub fn levels(&self) -> impl Iterator<Item = (&Arc<str>, &Level)> {
        let events = self.capabilities.iter().flat_map(|capability| &capability.events);
        events.flat_map(|(name, event)| event.holds_while.iter().map(move |level| (name, level)))
    }

    /// Whether the gateway raises this event from readings, so that the device need not send it.
    pub fn is_level(&self, event: &str) -> bool {
        self.levels().any(|(name, _)| **name == *event)
    }

    /// The levels that apply to a device with these parameters.
    pub fn levels_for<'a>(&'a self, given: &'a Parameters) -> impl Iterator<Item = (&'a Arc<str>, &'a Level)> {
        let value_of = |name: &Arc<str>| given.get(name).or_else(|| self.own_parameters()?.get(name)?.default.as_ref());
        self.levels().filter(move |(_, level)| level.for_parameters.iter().all(|(name, value)| value_of(name) == Some(value)))
    }
}

/// Returns all errors, not only the first.
pub(super) fn check(profile: &Profile) -> Vec<ProfileError> {
    let error = |location: String, (problem, fix): (String, &str)| ProfileError {
        profile: profile.name.to_string(),
        location,
        pointer: String::new(),
        problem,
        fix: fix.into(),
    };
    let mut errors = Vec::new();
    for (name, level) in profile.levels() {
        errors.extend(check_level(profile, name, level).map(|found| error(format!("event `{name}`, `holds_while`"), found)));
    }
    for (name, property) in profile.capabilities.iter().flat_map(|capability| &capability.state) {
        let found = property.read_by.as_ref().and_then(|command| check_read_by(profile, name, command));
        errors.extend(found.map(|found| error(format!("property `{name}`, `read_by`"), found)));
    }
    errors
}

fn check_level(profile: &Profile, event: &str, level: &Level) -> Option<(String, &'static str)> {
    if !profile.is_alarm(event) || [PRESENTED, PASSED, ADMITTED, EXIT_REQUESTED].contains(&event) {
        let problem = "a level is raised again with every connection, so it must be an alarm and no event of a passage";
        return Some((problem.into(), "add `alarm: true`, or remove `holds_while`"));
    }
    let Some(property) = profile.property(&level.property) else {
        return Some((format!("no capability declares the property `{}`", level.property), "declare it under `state`"));
    };
    if property.stale_after_ms.is_some_and(|stale_after_ms| stale_after_ms < STALE_AFTER_MIN_MS) {
        return Some((format!("`{}` is stale before the device can be asked again", level.property), "use a `stale_after_ms` from 3000"));
    }
    for (name, value) in &level.for_parameters {
        let parameter = profile.own_parameters().and_then(|parameters| parameters.get(name));
        if !parameter.is_some_and(|parameter| parameter.choices.contains(value)) {
            return Some((format!("`{value}` is no choice of the parameter `{name}`"), "declare the parameter with it under `choices`"));
        }
    }
    None
}

/// The gateway sends the command again and again, and records none of that.
fn check_read_by(profile: &Profile, property: &str, command: &str) -> Option<(String, &'static str)> {
    if profile.command(command).is_none_or(|spec| spec.class != CommandClass::Neutral) {
        return Some((format!("`{command}` is no neutral command"), "name a command with `class: neutral` that only asks for the value"));
    }
    if !profile.levels().any(|(_, level)| *level.property == *property) {
        return Some(("no level depends on this property".into(), "name it under `holds_while` of an alarm, or remove `read_by`"));
    }
    None
}

#[cfg(test)]
mod tests {
    use crate::resource;

    #[test]
    fn a_level_that_could_open_a_door_or_never_hold_is_refused() {
        let valid = include_str!("../../../config/profiles/shelly-fire-input.yaml");
        assert!(resource::read(valid).is_ok());
        for (old, new, expected) in [
            ("fire-confirmed:", "exit-requested:", "no event of a passage"),
            ("alarm: true", "alarm: false", "must be an alarm"),
            ("property: input, is: active", "property: inputs, is: active", "declares the property `inputs`"),
            ("{ contact: normally-open }", "{ contact: open }", "`open` is no choice"),
            ("class: neutral", "class: securing", "no neutral command"),
            ("stale_after_ms: 30000", "stale_after_ms: 10", "stale before"),
        ] {
            let errors = format!("{:?}", resource::read(&valid.replace(old, new)).unwrap_err());
            assert!(errors.contains(expected), "{new}: {errors}");
        }
    }
}
