//! `spalla device …`.

use crate::cli::client::Client;
use crate::cli::error::usage_error;
use crate::cli::input::variant;
use crate::cli::names;
use crate::cli::output::{self, Column, cell, outln};
use crate::cli::people::login::read_password;
use anyhow::{Result, bail};
use serde_json::{Value, json};
use spalla_api::devices::commissioning::{CheckDevice, DeviceChecks, DoorTestResult, RecordDoorTest};
use spalla_api::devices::declared::{AddDevice, ChangeDeviceLogin, ChangedDeviceLogin, DeviceDetails, NewDevice, ShowDevice};
use spalla_api::devices::drivers::{NewDeviceSecret, SetDeviceSecret};
use spalla_api::devices::list::{DeviceQuery, DeviceRow, ListDevices};
use spalla_api::devices::proposals::{AdmitDevice, AdmitRequest, DeviceProposal, ListDeviceProposals};
use spalla_api::devices::watch::{DeviceWatchEvent, DeviceWatchQuery, ReceivedMessage, WatchDevices};
use spalla_api::{Page, PageQuery, Read};
use spalla_shared::id::DeviceId;
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::process::ExitCode;

const EGRESS: [&str; 3] = ["mechanical", "wired", "none"];

#[derive(clap::Subcommand)]
pub enum DeviceCommand {
    /// List devices and their connections.
    List,
    /// Add a device, or update an existing one. Sets a new password and prints it once.
    Add {
        /// Device id, SITE/NAME.
        id: String,
        /// Device profile; required for a new device. An existing device keeps all settings that are not given.
        #[arg(long)]
        profile: Option<String>,
        /// The name that people see.
        #[arg(long)]
        title: Option<String>,
        /// Device group. May be repeated.
        #[arg(long = "group", value_name = "GROUP")]
        groups: Option<Vec<String>>,
        /// The part of the site where the device is, e.g. `lobby`.
        #[arg(long)]
        zone: Option<String>,
        /// For a reader: the door that it controls, SITE/NAME.
        #[arg(long, value_name = "DOOR")]
        opens: Option<String>,
        /// Parameter that the profile requires, e.g. prefix=shellies/door-1. May be repeated.
        #[arg(long = "parameter", value_name = "NAME=VALUE")]
        parameters: Option<Vec<String>>,
        /// Bridge through which the device is connected, SITE/NAME. The device then has no password of its own. Default for a new
        /// device that needs one, such as a Zigbee lock: that of its site, which is added if there is none.
        #[arg(long, value_name = "DEVICE")]
        bridge: Option<String>,
        /// For a door: how people leave while no gateway works, tested on site.
        #[arg(long, value_parser = EGRESS)]
        egress: Option<String>,
    },
    /// Check a device before people use it: connection, contact, the way out of a door, and its cover in a lockdown and a fire. Exit code 1
    /// if something is missing; a door without cover is only a warning.
    Check {
        /// Device id, SITE/NAME.
        id: String,
        /// First record how people leave through the door while no gateway works, after testing it on site: a handle always opens it from the
        /// inside (mechanical), an exit button and the fire alarm system cut the power of the lock (wired), or it is not on an escape route
        /// (none).
        #[arg(long, value_parser = EGRESS)]
        egress: Option<String>,
        /// Show the cover of a door also if there is no warning. `--egress` implies this.
        #[arg(long)]
        covers: bool,
    },
    /// Show a device: login, topics, telemetry.
    Show {
        /// Device id, SITE/NAME.
        id: String,
    },
    /// Set a new password and print it once. Existing sessions end within a second.
    Rotate {
        /// Device id, SITE/NAME.
        id: String,
    },
    /// Remove the password. Existing sessions end within a second.
    Revoke {
        /// Device id, SITE/NAME.
        id: String,
    },
    /// Give an OSDP reader a new key for Secure Channel. The reader must be connected, or in install mode.
    InstallKey {
        /// Device id, SITE/NAME.
        id: String,
        /// Read the key from the terminal or standard input. Default: a random one, which is never shown.
        #[arg(long)]
        own: bool,
    },
    /// Store the key that an OSDP reader or an alarm panel has, or the password of an ONVIF camera. Reads it from the terminal or standard
    /// input.
    Secret {
        /// Device id, SITE/NAME.
        id: String,
        /// For a camera: the name of its ONVIF user.
        #[arg(long)]
        username: Option<String>,
    },
    /// Show live messages of devices, raw and decoded, until Ctrl-C.
    Watch {
        /// Only messages of this device, SITE/NAME.
        id: Option<String>,
    },
    /// List devices that bridges have discovered and that are not declared.
    Proposals,
    /// Declare a discovered device.
    Admit {
        /// Proposed device id, SITE/NAME.
        id: String,
        /// Device id to use instead of the proposed one, SITE/NAME.
        #[arg(long = "id", value_name = "ID")]
        with_id: Option<String>,
        /// Profile to use instead of the proposed one.
        #[arg(long)]
        profile: Option<String>,
        /// The name that people see.
        #[arg(long)]
        title: Option<String>,
        /// Device group. May be repeated.
        #[arg(long = "group", value_name = "GROUP")]
        groups: Option<Vec<String>>,
        /// The part of the site where the device is, e.g. `lobby`.
        #[arg(long)]
        zone: Option<String>,
        /// For a reader: the door that it controls, SITE/NAME.
        #[arg(long, value_name = "DOOR")]
        opens: Option<String>,
        /// For a lock or a barrier that announced itself: safe (opens on power loss) or secure (stays locked).
        #[arg(long, value_parser = ["safe", "secure"])]
        fail_mode: Option<String>,
        /// For a button or a lock with one action that announced itself: after how many milliseconds the device closes by itself.
        #[arg(long)]
        pulse_ms: Option<u64>,
    },
}

pub async fn run(client: &Client, mut command: DeviceCommand, json: bool) -> Result<ExitCode> {
    if let DeviceCommand::Check { id, .. }
    | DeviceCommand::Show { id }
    | DeviceCommand::Rotate { id }
    | DeviceCommand::Revoke { id }
    | DeviceCommand::InstallKey { id, .. }
    | DeviceCommand::Secret { id, .. }
    | DeviceCommand::Watch { id: Some(id) } = &mut command
    {
        names::resolve_device(client, id).await?;
    }
    match command {
        DeviceCommand::List => list(client, json).await,
        DeviceCommand::Add { id, profile, title, groups, zone, opens, parameters, bridge, egress } => {
            let (parameters, egress) = (parse_parameters(parameters)?, egress.as_deref().map(variant).transpose()?);
            let body = NewDevice { id, profile, title, groups, zone, opens, parameters, bridge, egress, ..NewDevice::default() };
            let added = client.call(AddDevice { body }).await?.data;
            if json {
                output::json(&added);
            } else {
                print_login(&added.id, added.bridge.as_ref(), added.username.as_deref(), added.password.as_deref());
                print_findings(&added.findings);
            }
            Ok(ExitCode::SUCCESS)
        }
        DeviceCommand::Check { id, egress, covers } => {
            let shows_covers = covers || egress.is_some();
            let (site, name) = parse_device_id(&id)?;
            if let Some(egress) = egress {
                let body = DoorTestResult { egress: variant(&egress)? };
                client.call(RecordDoorTest { site: site.clone(), name: name.clone(), body }).await?;
            }
            print_checks(&client.call(CheckDevice { site, name }).await?, shows_covers, json)
        }
        DeviceCommand::Show { id } => {
            let (site, name) = parse_device_id(&id)?;
            show(&client.call(ShowDevice { site, name }).await?, json)
        }
        DeviceCommand::Rotate { id } => {
            let changed = change_login(client, &id, "rotate").await?;
            if json {
                output::json(&changed);
            } else {
                print_login(&changed.id, None, changed.username.as_deref(), changed.password.as_deref());
            }
            Ok(ExitCode::SUCCESS)
        }
        DeviceCommand::Revoke { id } => {
            let changed = change_login(client, &id, "revoke").await?;
            if json {
                output::json(&changed);
            } else {
                outln!("password of {id} removed; its sessions end within a second");
            }
            Ok(ExitCode::SUCCESS)
        }
        DeviceCommand::InstallKey { id, own } => {
            let key = own.then(|| read_password("Key: ")).transpose()?;
            set_secret(client, &id, NewDeviceSecret { key, install: true, ..NewDeviceSecret::default() }, json).await
        }
        DeviceCommand::Secret { id, username } => {
            let (key, password) =
                if username.is_some() { (None, Some(read_password("Password: ")?)) } else { (Some(read_password("Key: ")?), None) };
            set_secret(client, &id, NewDeviceSecret { key, install: false, username, password }, json).await
        }
        DeviceCommand::Watch { id } => watch(client, id.as_deref(), json).await,
        DeviceCommand::Proposals => print_proposals(&client.call(ListDeviceProposals { query: PageQuery::default() }).await?, json),
        DeviceCommand::Admit { id, with_id, profile, title, groups, zone, opens, fail_mode, pulse_ms } => {
            let (site, name) = parse_device_id(&id)?;
            let body = AdmitRequest { id: with_id, profile, title, groups, zone, opens, fail_mode, pulse_ms };
            let data = client.call(AdmitDevice { site, name, body }).await?.data;
            if json {
                output::json(&data);
            } else if data.password.is_some() {
                print_login(&data.id, data.bridge.as_ref(), data.username.as_deref(), data.password.as_deref());
                print_findings(&data.findings);
            } else {
                outln!("{} declared with profile {}, connected through {}", cell(&data.id), cell(&data.profile), cell(&data.bridge));
                print_findings(&data.findings);
            }
            Ok(ExitCode::SUCCESS)
        }
    }
}

fn parse_device_id(id: &str) -> Result<(String, String)> {
    match id.split_once('/') {
        Some((site, name)) if !site.is_empty() && !name.is_empty() => Ok((site.into(), name.into())),
        _ => bail!(usage_error(format!("invalid device id `{id}`; use SITE/NAME, e.g. hq/reader-1"))),
    }
}

async fn set_secret(client: &Client, id: &str, body: NewDeviceSecret, json: bool) -> Result<ExitCode> {
    let (site, name) = parse_device_id(id)?;
    let stored = client.call(SetDeviceSecret { site, name, body }).await?.data;
    if json {
        output::json(&stored);
    } else {
        outln!("stored for {}", stored.devices.iter().map(cell).collect::<Vec<_>>().join(", "));
        let next = if stored.installs_until.is_some() { "the gateway tries to install it for two minutes; " } else { "" };
        outln!("{next}`spalla device check {id}` shows whether it works");
    }
    Ok(ExitCode::SUCCESS)
}

async fn change_login(client: &Client, id: &str, action: &str) -> Result<ChangedDeviceLogin> {
    let (site, name) = parse_device_id(id)?;
    Ok(client.call(ChangeDeviceLogin { site, name, action: action.into() }).await?.data)
}

fn parse_parameters(parameters: Option<Vec<String>>) -> Result<Option<BTreeMap<String, String>>> {
    let Some(parameters) = parameters else { return Ok(None) };
    let mut out = BTreeMap::new();
    for pair in parameters {
        match pair.split_once('=') {
            Some((name, value)) if !name.is_empty() && !value.is_empty() => out.insert(name.to_owned(), value.to_owned()),
            _ => bail!(usage_error(format!("invalid --parameter `{pair}`; use NAME=VALUE, e.g. prefix=shellies/door-1"))),
        };
    }
    Ok(Some(out))
}

fn show(body: &Read<DeviceDetails>, json: bool) -> Result<ExitCode> {
    output::warn_if_stale(&body.freshness);
    if json {
        output::json(body);
        return Ok(ExitCode::SUCCESS);
    }
    let data = &body.data;
    outln!("device    {}", cell(&data.id));
    outln!("profile   {}", cell(&data.profile));
    outln!("title     {}", cell(&data.title));
    outln!("opens     {}", cell(&data.opens));
    outln!("bridge    {}", cell(&data.bridge));
    outln!("login     {}", cell(&data.login));
    if let Some(problem) = data.telemetry.as_ref().and_then(|view| view.problem.as_ref()) {
        outln!("problem   {}", cell(&problem.text));
    }
    if let Some(at) = &data.attached {
        outln!("connected at gateway {} since {}", cell(&at.node), cell(&at.since));
    } else {
        outln!("not connected");
    }
    for (name, value) in &data.parameters {
        outln!("parameter {name} = {}", cell(value));
    }
    for (title, topics) in [("publishes", &data.publishes), ("subscribes", &data.subscribes)] {
        for topic in topics {
            outln!("{title:<11}{}", cell(topic));
        }
    }
    if data.reported_by.is_none() {
        outln!("the gateway to which the device is connected does not answer; the telemetry may be outdated");
    }
    for (name, reading) in data.telemetry.iter().flat_map(|telemetry| &telemetry.properties) {
        outln!("{name} = {} ({})", json!(reading.value), cell(&reading.quality));
    }
    Ok(ExitCode::SUCCESS)
}

fn print_checks(body: &Read<DeviceChecks>, shows_covers: bool, json: bool) -> Result<ExitCode> {
    output::warn_if_stale(&body.freshness);
    let checks = body.data.checks.iter();
    let is_complete = checks.clone().all(|check| check.ok);
    if json {
        output::json(body);
    } else {
        for check in checks.chain(body.data.covers.iter().filter(|cover| shows_covers || cover.is_warning)) {
            let result = match (check.ok, check.is_warning) {
                (false, _) => "missing",
                (true, true) => "warning",
                (true, false) => "ok",
            };
            outln!("{result:<8}{:<12}{}", cell(&check.name), cell(&check.text));
        }
    }
    Ok(if is_complete { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn print_proposals(body: &Page<DeviceProposal>, json: bool) -> Result<ExitCode> {
    if !json {
        for node in body.unreachable.iter().flatten() {
            outln!("gateway {node} did not answer; its proposals are missing");
        }
    }
    let columns: [Column<DeviceProposal>; 6] = [
        ("DEVICE", |proposal| cell(&proposal.id)),
        ("PROFILE", |proposal| cell(&proposal.profile)),
        ("BRIDGE", |proposal| cell(&proposal.bridge)),
        ("TITLE", |proposal| cell(&proposal.title)),
        ("PARAMETERS", |proposal| {
            let parameters = proposal.parameters.iter();
            parameters.map(|(name, value)| format!("{name}={}", cell(value))).collect::<Vec<_>>().join(" ")
        }),
        ("PROBLEMS", |proposal| cell(&proposal.findings.join("; "))),
    ];
    output::list(body, json, &columns, "no proposals");
    Ok(ExitCode::SUCCESS)
}

/// Prints live messages until the command is interrupted or the gateway stops.
async fn watch(client: &Client, id: Option<&str>, json: bool) -> Result<ExitCode> {
    client
        .stream(WatchDevices { query: DeviceWatchQuery { device: id.map(str::to_owned) } }, |event: DeviceWatchEvent| {
            match &event {
                _ if json => outln!("{}", json!(event)),
                DeviceWatchEvent::Message(message) => print_message(message),
                DeviceWatchEvent::Dropped { count, node } => outln!("… {count} messages of gateway {node} dropped: the output is too slow"),
                DeviceWatchEvent::Unreachable { node } => outln!("… gateway {node} does not answer; messages of its devices are missing"),
                DeviceWatchEvent::Reachable { node } => outln!("… gateway {node} answers again"),
            }
            if output::is_closed() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        })
        .await?;
    Ok(ExitCode::SUCCESS)
}

fn print_message(message: &ReceivedMessage) {
    let retained = if message.retained { " retained" } else { "" };
    outln!("{}  {}  {}{retained}", cell(&message.at), cell(&message.login), cell(&message.topic));
    outln!("    {}", cell(&message.payload));
    for decoded in &message.decoded {
        let mut fields = decoded.as_object().cloned().unwrap_or_default();
        let (device, kind) = (fields.remove("device").unwrap_or_default(), fields.remove("kind").unwrap_or_default());
        fields.retain(|_, value| !value.is_null());
        outln!("    -> {} {} {}", cell(&device), cell(&kind), Value::Object(fields));
    }
    for problem in &message.problems {
        outln!("    !  {}", cell(problem));
    }
    if message.verdict != "accepted" {
        outln!("    !  {}", cell(&message.verdict));
    }
}

pub async fn list(client: &Client, json: bool) -> Result<ExitCode> {
    let columns: [Column<DeviceRow>; 5] = [
        ("DEVICE", |device| cell(&device.id)),
        ("PROFILE", |device| cell(&device.profile)),
        ("CONNECTED", |device| match (device.online, device.is_gateway_silent) {
            (true, _) => format!("at gateway {}", cell(&device.node)),
            (false, true) => format!("unknown: gateway {} does not answer", cell(&device.node)),
            (false, false) => "offline".into(),
        }),
        ("SINCE", |device| cell(&device.since)),
        ("OPENS", |device| cell(&device.opens)),
    ];
    let devices = client.all(|limit, after| ListDevices { query: DeviceQuery { limit, after, ..DeviceQuery::default() } }).await?;
    output::list(&devices, json, &columns, "no devices; add one with `spalla device add`");
    Ok(ExitCode::SUCCESS)
}

/// Prints user name and password of a device after `add`, `rotate` or `admit`.
fn print_login(id: &DeviceId, bridge: Option<&DeviceId>, username: Option<&str>, password: Option<&str>) {
    outln!("device    {}", cell(id));
    match (bridge, username) {
        (Some(bridge), None) => outln!("connected through {bridge}; the device has no login of its own"),
        (Some(bridge), Some(_)) => outln!("connected through the new bridge {bridge}; enter this login there, once for all its devices"),
        (None, None) => outln!("it needs no MQTT login; `spalla device check {id}` shows whether it is connected"),
        (None, Some(_)) => {}
    }
    if username.is_some() {
        outln!("user name {}", cell(&username));
        outln!("password  {}   (not shown again; earlier passwords are no longer valid)", cell(&password));
    }
}

/// Prints what is missing before people can use the declared doors.
pub fn print_findings(findings: &[String]) {
    for finding in findings {
        outln!("missing: {}", cell(finding));
    }
}
