//! `spalla profile test`: decodes one device message with a profile, without a gateway.

use crate::cli::error::usage_error;
use crate::cli::output::{self, cell, outln};
use crate::cli::{input, on_deep_stack};
use anyhow::{Context, Result, bail};
use serde_json::{Value, json};
use spalla_shared::device::convention::{Codec, CompiledConvention, DeviceMessage, Parameters, RawMessage};
use spalla_shared::id::DeviceId;
use spalla_shared::resource::Resource;
use spalla_shared::time::Timestamp;
use spalla_shared::time_zone::{DeviceClock, TimeZoneRules};
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;

#[derive(clap::Subcommand)]
pub enum ProfileCommand {
    /// Decode one message with a profile, without a gateway.
    Test(TestArgs),
}

#[derive(clap::Args)]
pub struct TestArgs {
    /// Name of a profile of the library, or a file. If the file contains several, the first one with a convention is used.
    #[arg(value_name = "PROFILE")]
    file: PathBuf,
    /// Topic of the message.
    #[arg(long)]
    topic: String,
    /// Payload of the message: text or @FILE.
    #[arg(long, allow_hyphen_values = true)]
    payload: String,
    /// Id of the device that sends the message, SITE/NAME.
    #[arg(long, default_value = "site/device")]
    device: String,
    /// Parameter of the device. May be repeated.
    #[arg(long = "parameter", value_name = "NAME=VALUE")]
    parameters: Vec<String>,
    /// Treat the message as retained.
    #[arg(long)]
    retained: bool,
}

pub fn run(ProfileCommand::Test(args): ProfileCommand, json: bool) -> Result<ExitCode> {
    on_deep_stack(move || test(&args, json))
}

/// Exit code 1 if the message cannot be decoded or has no meaning for the profile.
fn test(args: &TestArgs, json: bool) -> Result<ExitCode> {
    let codec = load_codec(args)?;
    let payload = match args.payload.strip_prefix('@') {
        Some(path) => std::fs::read(path).with_context(|| format!("--payload @{path}"))?,
        None => args.payload.clone().into_bytes(),
    };
    let raw_message = RawMessage { topic: &args.topic, payload: &payload, retained: args.retained };
    let result = codec.decode_with(&raw_message, &spalla_node::devices::mqtt::home_assistant_templates::Jinja);
    let decoded: Vec<Value> = result.messages.iter().map(|message| message_json(message, args.retained)).collect();
    let success = result.errors.is_empty() && !decoded.is_empty();
    // Another time zone gives another result only if the message has a time without an offset.
    let elsewhere = DeviceClock { rules: Arc::new(TimeZoneRules { initial_offset: 3600, transitions: Vec::new() }), ..DeviceClock::utc() };
    let assumes_utc = codec.decode_at(&raw_message, &spalla_node::devices::mqtt::home_assistant_templates::Jinja, &elsewhere) != result;
    if json {
        let may = codec.may_publish(&args.topic);
        output::json(
            &json!({ "device": codec.id(), "topic": args.topic, "may_publish": may, "decoded": decoded, "problems": result.errors, "assumes_utc": assumes_utc }),
        );
    } else {
        for message in &decoded {
            let mut fields = message.as_object().cloned().unwrap_or_default();
            let kind = fields.remove("kind").unwrap_or_default();
            fields.retain(|_, value| !value.is_null());
            outln!("{} {}", cell(&kind), Value::Object(fields));
        }
        if assumes_utc {
            outln!("the time has no offset and is read as UTC here; a gateway reads it in the time zone of the site (`kind: site`)");
        }
        for problem in &result.errors {
            outln!("cannot decode: {problem}");
        }
        if decoded.is_empty() && result.errors.is_empty() {
            let why = if codec.reads(&args.topic) {
                "the profile reads this topic but finds nothing in this message"
            } else if codec.may_publish(&args.topic) {
                "the device may publish on this topic, but the profile does not read it"
            } else {
                "the device may not publish on this topic"
            };
            outln!("{why}; topics of the device:");
            codec.publish_filters().iter().for_each(|topic| outln!("  {topic}"));
        }
    }
    Ok(if success { ExitCode::SUCCESS } else { ExitCode::from(1) })
}

/// Loads the profile and binds its convention to the device.
fn load_codec(args: &TestArgs) -> Result<Codec> {
    let resources = input::read_resources(&args.file)?;
    let profile = resources.iter().find_map(|resource| match resource {
        Resource::Profile(profile) if profile.convention.is_some() => Some(profile),
        _ => None,
    });
    let Some(profile) = profile else {
        bail!(usage_error(format!(
            "{} contains no profile with a `convention`; without one, devices use the native topics",
            args.file.display()
        )));
    };
    let Ok(Some(compiled)) = CompiledConvention::of(profile) else { bail!("{}: cannot compile the profile", args.file.display()) };
    let mut parameters = Parameters::new();
    for pair in &args.parameters {
        let Some((name, value)) = pair.split_once('=') else { bail!(usage_error(format!("invalid --parameter `{pair}`; use NAME=VALUE"))) };
        parameters.insert(name.into(), value.into());
    }
    match Codec::bind(Arc::new(compiled), &DeviceId::new(&args.device), &parameters) {
        Ok(codec) => Ok(codec),
        Err(problem) => bail!(usage_error(format!("{problem}; set it with --parameter NAME=VALUE"))),
    }
}

fn message_json(message: &DeviceMessage, retained: bool) -> Value {
    let at = |time: &Option<Timestamp>| time.map(Timestamp::to_rfc3339);
    match message {
        DeviceMessage::Online { part, online } => json!({ "kind": "availability", "part": part, "online": online }),
        DeviceMessage::State { property, value, time } => {
            json!({ "kind": "state", "property": property, "value": value, "time": at(time) })
        }
        DeviceMessage::Event { name, id, time, data, accept_retained } => {
            let kind = if retained && !accept_retained { "event, ignored because it is retained:" } else { "event" };
            json!({ "kind": kind, "event": name, "id": id, "time": at(time), "data": data })
        }
        DeviceMessage::Ack { command, id, status, detail } => {
            json!({ "kind": "ack", "command": command, "id": id, "status": status, "detail": detail })
        }
        DeviceMessage::Proposal(proposal) => {
            json!({ "kind": "proposal", "name": proposal.name, "profile": proposal.profile, "title": proposal.title, "parameters": proposal.parameters })
        }
    }
}
