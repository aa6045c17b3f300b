//! Home Assistant's MQTT discovery: converts the announcement of a device into a profile, which an operator can admit. Supports both
//! forms of announcements (one component per topic, and one device with several components). About twenty tools use this format.
//!
//! Announcements are not trusted in matters of safety: commands are never retained, an opening is confirmed by the announced state, a command
//! that sends what opens is an opening or is left out, and the operator who admits a lock must state how it behaves without power and, for
//! a momentary opening, when it ends.

mod abbreviations;
mod component;
mod openings;
mod words;

use super::convention::{AvailabilityMapping, Codec, CompiledConvention, Convention, DISCOVERY_PARAMETER, Parameter, Parameters};
use super::{Bound, Capability, CapabilityKind, CommandClass, CommandSpec, FailMode, Profile};
use crate::id::DeviceId;
use crate::value::{Object, Value};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Maximum number of components of one device.
const COMPONENTS_MAX: usize = 64;
/// Bytes of an identifier of hardware. Each proposal keeps one.
const IDENTIFIER_LEN_MAX: usize = 256;

/// A parsed announcement.
#[derive(Clone, Debug, PartialEq)]
pub struct Announcement {
    pub name: Arc<str>,
    pub title: Arc<str>,
    /// The kind of component, such as `lock`, or `device`.
    pub platform: String,
    /// The same in all announcements of one piece of hardware.
    pub hardware: Option<Arc<str>>,
    pub profile: Profile,
    /// Parts of the announcement that cannot be used, and why.
    pub ignored: Vec<String>,
}

/// Whether `topic` is an announcement under `prefix` (`homeassistant`), in either form.
pub fn is_announcement(prefix: &str, topic: &str) -> bool {
    let Some(rest) = topic.strip_prefix(prefix).and_then(|rest| rest.strip_prefix('/')) else { return false };
    let levels: Vec<&str> = rest.split('/').collect();
    matches!(levels.as_slice(), [_, _, "config"] | [_, _, _, "config"])
}

impl Announcement {
    /// Names for the device, the best one first. The components of one device often have the same name.
    pub fn possible_names(&self) -> impl Iterator<Item = String> {
        let numbered = (2..=COMPONENTS_MAX).map(|number| format!("{:.56}-{number}", self.name));
        [self.name.to_string(), format!("{:.40}-{}", self.name, self.platform)].into_iter().chain(numbered)
    }

    /// Gives the device and its profile one of the possible names.
    pub fn rename(&mut self, name: &Arc<str>) {
        if *name != self.name {
            self.title = format!("{} ({})", self.title, self.platform).into();
            (self.name, self.profile.name) = (name.clone(), profile_name(name));
        }
    }

    /// Whether the operator must set `fail_mode` before the device can be admitted.
    pub fn needs_fail_mode(profile: &Profile) -> bool {
        profile.capabilities.iter().any(needs_fail_mode)
    }

    /// Whether the operator must say how long an opening lasts before the device can be admitted.
    pub fn needs_pulse(profile: &Profile) -> bool {
        profile.capabilities.iter().flat_map(|capability| capability.commands.values()).any(needs_pulse)
    }

    /// Adds what only the operator knows: how locks and barriers behave without power, and after how many milliseconds the device ends a
    /// momentary opening by itself.
    pub fn complete(profile: &mut Profile, fail_mode: Option<FailMode>, pulse_ms: Option<u64>) {
        for capability in &mut profile.capabilities {
            if needs_fail_mode(capability) {
                capability.fail_mode = fail_mode;
            }
            for command in capability.commands.values_mut().filter(|command| needs_pulse(command)) {
                command.bound = pulse_ms.map(|pulse_ms| Bound::Device { pulse_ms });
            }
        }
    }
}

fn needs_fail_mode(capability: &Capability) -> bool {
    matches!(capability.kind, CapabilityKind::Lock | CapabilityKind::Barrier)
}

fn needs_pulse(command: &CommandSpec) -> bool {
    command.class == CommandClass::Opening && command.bound.is_none()
}

/// Parses an announcement. Returns `Ok(None)` if the payload is empty, which withdraws the announcement.
pub fn read(prefix: &str, topic: &str, payload: &[u8]) -> Result<Option<Announcement>, String> {
    if payload.is_empty() {
        return Ok(None);
    }
    let rest = topic.strip_prefix(prefix).and_then(|rest| rest.strip_prefix('/')).ok_or("the topic is not an announcement")?;
    let levels: Vec<&str> = rest.split('/').collect();
    let (platform, object) = match levels.as_slice() {
        [platform, object, "config"] => (*platform, (*object).to_owned()),
        [platform, node, object, "config"] => (*platform, format!("{node}-{object}")),
        _ => return Err("the topic is not an announcement".into()),
    };
    let announcement: Value = serde_json::from_slice(payload).map_err(|error| format!("the announcement is not JSON: {error}"))?;
    let Value::Object(fields) = announcement else { return Err("the announcement is not an object".into()) };
    let config = abbreviations::expand(&fields);
    let components =
        if platform == "device" { device_components(&config)? } else { vec![(object.clone(), with_platform(config.clone(), platform))] };
    let mut builder = component::ProfileBuilder::default();
    let mut availability = BTreeMap::new();
    for (key, component) in &components {
        builder.add(&sanitize(key), component);
        for from in component::availability(component, &mut builder.ignored) {
            availability.insert(from.topic.clone(), from);
        }
    }
    if builder.capabilities.is_empty() {
        return Err(format!("no component can be used: {}", builder.ignored.join("; ")));
    }
    let name = sanitize(&object);
    let title = title(&config, &name);
    let profile = profile(
        &name,
        &title,
        topic,
        builder.capabilities,
        Convention { availability: availability.into_values().collect::<Vec<AvailabilityMapping>>(), ..builder.convention },
    );
    // Checks everything except for what the operator adds.
    let mut completed = profile.clone();
    Announcement::complete(&mut completed, Some(FailMode::Secure), Some(1_000));
    if let Err(errors) = completed.check() {
        return Err(errors.iter().map(ToString::to_string).collect::<Vec<_>>().join("; "));
    }
    // Rejects topics that no device may use.
    if let Ok(Some(compiled)) = CompiledConvention::of(&profile) {
        Codec::bind(Arc::new(compiled), &DeviceId::new("site/device"), &Parameters::new())?;
    }
    Ok(Some(Announcement {
        name: name.into(),
        title,
        platform: sanitize(platform),
        hardware: hardware(&config),
        profile,
        ignored: builder.ignored,
    }))
}

/// Splits the device form into components. Each inherits the shared keys and can override them. A component that has only a platform is
/// withdrawn.
fn device_components(config: &Object) -> Result<Vec<(String, Object)>, String> {
    let Some(Value::Object(components)) = config.get("components") else { return Err("the device has no components".into()) };
    if components.len() > COMPONENTS_MAX {
        return Err(format!("the device has {} components, more than the limit of {COMPONENTS_MAX}", components.len()));
    }
    let mut out = Vec::new();
    for (key, component) in components.iter() {
        let Value::Object(own) = component else { continue };
        let own = abbreviations::expand(own);
        if own.len() <= 1 {
            continue;
        }
        let mut all = config.clone();
        all.retain(|key, _| !matches!(&**key, "components" | "name" | "unique_id"));
        all.extend(own);
        out.push((key.to_string(), all));
    }
    Ok(out)
}

fn with_platform(mut config: Object, platform: &str) -> Object {
    config.insert("platform".into(), Value::from(platform));
    config
}

fn hardware(config: &Object) -> Option<Arc<str>> {
    let device = config.get("device")?;
    let ids = ["identifiers", "ids", "connections", "cns"].into_iter().filter_map(|key| device.get(key));
    let mut first_ids =
        ids.filter_map(|ids| ids.as_array().map_or(Some(ids), <[Value]>::first)).filter(|id| !id.is_null()).map(Value::to_text);
    first_ids.find(|id| (1..=IDENTIFIER_LEN_MAX).contains(&id.len()))
}

fn title(config: &Object, name: &str) -> Arc<str> {
    let device_name = config.get("device").and_then(|device| device.get("name")).and_then(Value::as_str);
    let own = config.get("name").and_then(Value::as_str);
    device_name.or(own).filter(|title| !title.is_empty()).unwrap_or(name).into()
}

fn profile(name: &str, title: &str, topic: &str, capabilities: Vec<Capability>, convention: Convention) -> Profile {
    let parameter = Parameter { title: "Topic of the announcement".into(), default: Some(topic.into()), choices: Vec::new() };
    let convention = Convention { parameters: BTreeMap::from([(DISCOVERY_PARAMETER.into(), parameter)]), ..convention };
    Profile {
        name: profile_name(name),
        version: 1,
        title: title.into(),
        convention: Some(Arc::new(convention)),
        capabilities,
        driver: None,
        lost_after_ms: None,
        stores_events: None,
        modes: None,
    }
}

fn profile_name(device: &str) -> Arc<str> {
    format!("ha-{:.60}", device.to_ascii_lowercase().replace('_', "-")).into()
}

/// Replaces all characters except letters, digits, `-` and `_`, so that the result is valid in every name.
fn sanitize(text: &str) -> String {
    text.chars().map(|c| if c.is_ascii_alphanumeric() || c == '_' { c } else { '-' }).take(60).collect()
}

#[cfg(test)]
mod tests;
