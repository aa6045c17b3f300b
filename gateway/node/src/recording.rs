//! Turns samples into a recording without secrets and personal data, and reads a recording again. Both read the redacted samples with the
//! same code, so a recording is a test of a later build, profile or connector. No I/O.

use crate::devices::mqtt::home_assistant_templates::Jinja;
use spalla_api::systems::recordings::{RecordedSample, Recording};
use spalla_drivers::redaction::{Keep, Redactor};
use spalla_drivers::{Sample, samples};
use spalla_shared::connector::{Answer, CompiledConnector, Connector, PageContext, SequenceRun};
use spalla_shared::device::convention::{Codec, CompiledConvention, DeviceMessage, Parameters, RawMessage};
use spalla_shared::device::driver_spec::Protocol;
use spalla_shared::device::{PRESENTED, Profile};
use spalla_shared::id::DeviceId;
use spalla_shared::resource::Device;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// The day of all redacted times.
const NOW: Timestamp = Timestamp(1_767_225_600_000);
const USUAL: Keep = Keep::KnownWordsAndNumbers;

pub fn of_device(device: &Device, profile: &Profile, samples: &[Sample]) -> Result<Recording, String> {
    let mut redactor = Redactor::new(&Value::from(&serde_json::json!(profile)));
    let id = redactor.text(device.id.as_str(), USUAL);
    let parameter = |(name, value): (&Arc<str>, &Arc<str>)| match profile.protocol() {
        None => Some((name.to_string(), redactor.text(value, USUAL))),
        Some(Protocol::Modbus) => Some((name.to_string(), if &**name == "port" { "device.example:502" } else { &**value }.to_owned())),
        Some(_) => None,
    };
    let parameters = device.parameters.iter().filter_map(parameter).collect();
    let codec = if profile.protocol().is_none() { Some(codec(profile, &device.id, &device.parameters)?) } else { None };
    let redact = |sample: &Sample| match profile.protocol() {
        Some(protocol) => unread(&sample.about, &samples::redact(protocol, sample, &mut redactor)),
        None => {
            let presents = codec.as_ref().is_some_and(|codec| codec.reads_event(&sample.about, PRESENTED));
            let content = redactor.value(&sample.content, if presents { Keep::KnownWords } else { USUAL });
            unread(&redactor.text(&sample.about, USUAL), &content)
        }
    };
    let samples = samples.iter().map(redact).collect();
    let recording = Recording { definition: profile.name.to_string(), device: Some(id), parameters, samples };
    Ok(complete(read_device(&recording, profile)?, recording))
}

pub fn of_connection(parameters: &Value, connector: &Connector, samples: &[Sample]) -> Result<Recording, String> {
    let mut redactor = Redactor::new(&Value::from(&serde_json::json!(connector)));
    let parameters = redactor.value(parameters, USUAL);
    let parameters = parameters.as_object().into_iter().flatten().map(|(name, value)| (name.to_string(), value.to_text().to_string()));
    let redact = |Sample { about, content }: &Sample| {
        let keep = |name: &str| if name == "status" { Keep::Everything } else { USUAL };
        let parts = content.as_object().into_iter().flatten().map(|(name, value)| (name.to_string(), redactor.value(value, keep(name))));
        unread(about, &Value::object(parts))
    };
    let samples = samples.iter().map(redact).collect();
    let recording = Recording { definition: connector.name.to_string(), device: None, parameters: parameters.collect(), samples };
    Ok(complete(read_connection(&recording, connector)?, recording))
}

/// What this build and this profile find in each sample.
pub fn read_device(recording: &Recording, profile: &Profile) -> Result<Vec<serde_json::Value>, String> {
    let parameters: Parameters = recording.parameters.iter().map(|(name, value)| (name.as_str().into(), value.as_str().into())).collect();
    if profile.protocol().is_some() {
        return Ok(read_each(recording, |sample| samples::read(profile, &parameters, sample)));
    }
    let codec = codec(profile, &DeviceId::new(recording.device.as_deref().unwrap_or_default()), &parameters)?;
    Ok(read_each(recording, |Sample { about, content }| {
        let payload = content.as_str().map_or_else(|| content.to_json(), str::to_owned);
        let decoded = codec.decode_with(&RawMessage { topic: about, payload: payload.as_bytes(), retained: false }, &Jinja);
        match decoded.errors.first() {
            Some(problem) => Err(problem.to_string()),
            None => Ok(Value::array(decoded.messages.into_iter().map(meaning).collect())),
        }
    }))
}

pub fn read_connection(recording: &Recording, connector: &Connector) -> Result<Vec<serde_json::Value>, String> {
    let connector = CompiledConnector::new(connector).map_err(|errors| errors.first().map(ToString::to_string).unwrap_or_default())?;
    let parameters = Value::object(recording.parameters.iter().map(|(name, value)| (name.as_str(), Value::from(value.as_str()))));
    Ok(read_each(recording, |Sample { about, content }| {
        let part = |name: &str| content.get(name).cloned().unwrap_or_default();
        let status = part("status").as_i64().and_then(|status| status.try_into().ok()).unwrap_or_default();
        let answer = Answer { status, headers: part("headers"), body: part("body") };
        if about == "check" {
            return connector.has_passed(&answer, &parameters).map(Value::Bool);
        }
        let Some(feed) = about.strip_prefix("feeds/").and_then(|name| connector.feeds.get(name)) else {
            return SequenceRun::replay_step(&connector, about, parameters.clone(), &part("with"), &answer);
        };
        let context = PageContext { parameters: parameters.clone(), now: NOW, zone: "UTC".into(), ..PageContext::default() };
        let page = feed.read(&answer, &context).map_err(|error| format!("{:?}", error.failure))?;
        let records = Value::array(page.records.into_iter().map(|record| record.data.unwrap_or_default()).collect());
        let skipped = Value::array(page.skipped.into_iter().map(|record| Value::String(record.problem)).collect());
        Ok(Value::object([("records", records), ("skipped", skipped), ("next", page.next)]))
    }))
}

fn read_each(recording: &Recording, read: impl Fn(&Sample) -> Result<Value, String>) -> Vec<serde_json::Value> {
    let results = recording.samples.iter().map(|sample| read(&Sample::new(&sample.about, &sample.content)));
    results.map(|result| result.map_or_else(|problem| serde_json::json!({ "problem": problem }), |value| (&value).into())).collect()
}

fn unread(about: &str, content: &Value) -> RecordedSample {
    RecordedSample { about: about.into(), content: content.into(), read: serde_json::Value::Null }
}

fn complete(results: Vec<serde_json::Value>, mut recording: Recording) -> Recording {
    for (sample, read) in recording.samples.iter_mut().zip(results) {
        sample.read = read;
    }
    recording
}

fn codec(profile: &Profile, id: &DeviceId, parameters: &Parameters) -> Result<Codec, String> {
    let compiled = CompiledConvention::of(profile).ok().flatten();
    let compiled = compiled.ok_or("the device uses Spalla's own topics, so there is no translation to test; use `spalla device watch`")?;
    Codec::bind(Arc::new(compiled), id, parameters)
}

fn meaning(message: DeviceMessage) -> Value {
    match message {
        DeviceMessage::Online { online, .. } => Value::object([("online", Value::Bool(online))]),
        DeviceMessage::State { property, value, .. } => Value::object([("property", Value::from(&*property)), ("value", value)]),
        DeviceMessage::Event { name, data, .. } => Value::object([("event", Value::from(&*name)), ("data", data)]),
        DeviceMessage::Ack { status, .. } => Value::object([("ack", Value::from(&serde_json::json!(status)))]),
        DeviceMessage::Proposal(proposal) => Value::object([("proposes", Value::from(&*proposal.profile))]),
    }
}
