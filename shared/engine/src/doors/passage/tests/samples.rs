//! The messages of the real bridge or firmware of a ready profile, from `tests/profiles/NAME.yaml`, and whether the profile fits them.

use serde::Deserialize;
use spalla_shared::device::Profile;
use spalla_shared::device::convention::{Codec, CompiledConvention, DeviceMessage, OutgoingCommand, Parameters, RawMessage};
use spalla_shared::flow::document;
use spalla_shared::resource::{self, Resource};
use spalla_shared::time::Timestamp;
use spalla_shared::topic::filter_matches;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Samples {
    /// Where the messages were read.
    source: String,
    /// The profile of the service that logs in for the device.
    bridge: Option<String>,
    /// Of the device `hq/door`.
    #[serde(default)]
    parameters: Parameters,
    /// The filters of the real client. Its login must allow each.
    #[serde(default)]
    subscribes: Vec<String>,
    /// Why no message is marked with `no_clock`, although the profile reads times.
    needs_clock: Option<String>,
    messages: Vec<Sample>,
    /// By name: topic and payload of the command `k1`.
    #[serde(default)]
    commands: BTreeMap<String, String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Sample {
    topic: String,
    /// Text is sent as it is, everything else as JSON.
    payload: Value,
    #[serde(default)]
    retained: bool,
    /// The device does not know the time, which must not make the message look old.
    #[serde(default)]
    no_clock: bool,
    /// As [`describe`] writes it.
    means: Vec<String>,
}

fn repository(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path)
}

pub fn ready_profile_names() -> Vec<String> {
    let files = std::fs::read_dir(repository("config/profiles")).unwrap().map(|entry| entry.unwrap().path());
    files.map(|path| path.file_stem().unwrap().to_string_lossy().into_owned()).collect()
}

pub fn ready_profile(name: &str) -> Profile {
    let text = std::fs::read_to_string(repository(&format!("config/profiles/{name}.yaml"))).unwrap();
    match resource::read(&text).unwrap().remove(0) {
        Resource::Profile(profile) => profile,
        other => panic!("{other:?}"),
    }
}

/// Fails unless the samples cover the convention and it fits them. Returns what each of them means.
pub fn check(profile: &Profile) -> Vec<Vec<DeviceMessage>> {
    let path = repository(&format!("shared/engine/tests/profiles/{}.yaml", profile.name));
    let text = std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("write samples into {}: {error}", path.display()));
    let samples: Samples = serde_json::from_str(&document::read(&text).unwrap().value.to_json()).unwrap();
    assert!(!samples.source.is_empty() && !samples.messages.is_empty());
    let codec = bind(profile, &samples.parameters);
    let bridge = samples.bridge.as_deref().map(|name| bind(&ready_profile(name), &Parameters::new()));
    let login = || std::iter::once(&codec).chain(&bridge);
    for filter in &samples.subscribes {
        assert!(login().any(|codec| codec.may_subscribe(filter)), "its login may not subscribe to {filter}");
    }
    for sample in &samples.messages {
        assert!(login().any(|codec| codec.may_publish(&sample.topic)), "its login may not publish to {}", sample.topic);
    }
    check_commands(profile, &codec, &samples);
    let meanings: Vec<_> = samples.messages.iter().map(|sample| decode(profile, &codec, sample)).collect();
    check_coverage(profile, &samples, &meanings.concat());
    meanings
}

fn bind(profile: &Profile, parameters: &Parameters) -> Codec {
    Codec::bind(Arc::new(CompiledConvention::of(profile).unwrap().unwrap()), &"hq/door".into(), parameters).unwrap()
}

fn check_commands(profile: &Profile, codec: &Codec, samples: &Samples) {
    let args = Value::empty_object();
    let mut sent = BTreeMap::new();
    for name in profile.capabilities.iter().flat_map(|capability| capability.commands.keys()) {
        let command = OutgoingCommand { id: "k1", name, args: &args, issued_at: Timestamp(1_000), expires_at: Timestamp(4_000) };
        let encoded = codec.encode(&command).unwrap();
        assert!(samples.subscribes.iter().any(|filter| filter_matches(filter, &encoded.topic)), "`{name}` would not arrive");
        sent.insert(name.to_string(), format!("{} {}", encoded.topic, String::from_utf8_lossy(&encoded.payload)).trim_end().to_owned());
    }
    assert_eq!(sent, samples.commands);
}

fn decode(profile: &Profile, codec: &Codec, sample: &Sample) -> Vec<DeviceMessage> {
    let payload = sample.payload.as_str().map_or_else(|| sample.payload.to_json(), str::to_owned);
    let decoded = codec.decode(&RawMessage { topic: &sample.topic, payload: payload.as_bytes(), retained: sample.retained });
    let meaning: Vec<String> = decoded.messages.iter().map(describe).chain(decoded.errors).collect();
    assert_eq!(meaning, sample.means, "{} {payload}", sample.topic);
    if sample.no_clock {
        let counts_as_old = profile.stores_events != Some(false) && decoded.messages.iter().any(has_time);
        assert!(!meaning.is_empty() && !counts_as_old, "{payload} would be lost, or count as old");
    }
    decoded.messages
}

fn check_coverage(profile: &Profile, samples: &Samples, all: &[DeviceMessage]) {
    let convention = profile.convention.as_ref().unwrap();
    for name in convention.state.keys() {
        assert!(all.iter().any(|one| matches!(one, DeviceMessage::State { property, .. } if property == name)), "no sample of `{name}`");
    }
    for event in convention.events.keys() {
        assert!(all.iter().any(|one| matches!(one, DeviceMessage::Event { name, .. } if name == event)), "no sample of `{event}`");
    }
    for (name, _) in convention.commands.iter().filter(|(_, command)| !command.acks.is_empty()) {
        assert!(all.iter().any(|one| matches!(one, DeviceMessage::Ack { command, .. } if command == name)), "no answer to `{name}`");
    }
    let has_availability = all.iter().any(|one| matches!(one, DeviceMessage::Online { .. }));
    assert_eq!(has_availability, !convention.availability.is_empty(), "no sample of its availability");
    assert_eq!(all.iter().any(|one| matches!(one, DeviceMessage::Proposal(_))), !convention.discover.is_empty(), "no sample of a proposal");
    let covers_clock = samples.needs_clock.is_some() || samples.messages.iter().any(|sample| sample.no_clock);
    assert!(covers_clock || !all.iter().any(has_time), "no sample of a device without a clock");
}

fn has_time(message: &DeviceMessage) -> bool {
    matches!(message, DeviceMessage::State { time: Some(_), .. } | DeviceMessage::Event { time: Some(_), .. })
}

fn describe(message: &DeviceMessage) -> String {
    let at = |time: Option<Timestamp>| time.map_or_else(String::new, |at| format!(" @{}", at.millis()));
    match message {
        DeviceMessage::Online { online: true, .. } => "online".into(),
        DeviceMessage::Online { online: false, .. } => "offline".into(),
        DeviceMessage::State { property, value, time } => format!("{property}={}{}", value.to_text(), at(*time)),
        DeviceMessage::Event { name, time, data, .. } => format!("{name} {data}{}", at(*time)),
        DeviceMessage::Ack { command, status, .. } => format!("{command} {status:?}"),
        DeviceMessage::Proposal(proposal) => format!("{} is {}: {}", proposal.name, proposal.profile, proposal.title),
    }
}
