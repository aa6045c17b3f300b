//! `spalla init`: creates the files of a new mesh.

use super::error::usage_error;
use super::output::{self, outln};
use anyhow::{Result, bail};
use spalla_node::init::{BasePorts, InitOptions, SiteReport, SiteSpec, init};
use std::path::PathBuf;
use std::process::ExitCode;

pub const DEFAULT_PORTS: &str = "1883,7883,8080,8883";
pub const PORT_NAMES: &str = "MQTT,MESH,API[,MQTTS]";

#[derive(clap::Args)]
pub struct InitArgs {
    /// Output folder; gets one subfolder per site.
    #[arg(value_name = "FOLDER")]
    folder: PathBuf,
    /// Site name, optionally with the host of its gateway, and with further hosts at which devices reach it. May be repeated.
    #[arg(long = "site", required = true, value_name = "NAME[=HOST[,HOST]]")]
    sites: Vec<String>,
    /// Name of the organisation; part of the cloud topics.
    #[arg(long, default_value = "example")]
    organisation: String,
    /// Name of the mesh.
    #[arg(long, default_value = "campus")]
    mesh: String,
    /// Ports of MQTT without TLS, the mesh listener, the API and MQTT over TLS. Further gateways on the same host use the next higher
    /// ports.
    #[arg(long, default_value = DEFAULT_PORTS, value_name = PORT_NAMES, value_delimiter = ',')]
    ports: Vec<u16>,
    /// Also serve devices without TLS: anyone in the same network can then record passwords and QR codes. Gateways without a host, or with
    /// a loopback address, always do.
    #[arg(long)]
    plain_mqtt: bool,
    /// URL of the cloud's MQTT broker, e.g. mqtts://broker.example:8883.
    #[arg(long, value_name = "URL")]
    cloud: Option<String>,
}

pub fn run(args: InitArgs, json: bool) -> Result<ExitCode> {
    let report = init(&InitOptions {
        folder: args.folder,
        sites: args.sites.iter().map(|site| parse_site(site)).collect(),
        organisation: args.organisation,
        mesh: args.mesh,
        ports: parse_ports(&args.ports)?,
        plain_mqtt: args.plain_mqtt,
        cloud_url: args.cloud,
    })?;
    if json {
        output::json(&serde_json::to_value(&report)?);
        return Ok(ExitCode::SUCCESS);
    }
    report.sites.iter().for_each(print_site);
    if report.sites.iter().any(|site| site.devices_tls_port.is_some()) {
        outln!("Copy {} to the devices. They verify their gateway with it.", report.devices_ca.display());
    }
    if let Some(site) = report.sites.first() {
        outln!("After the start, create your account in a browser: {}/login?code={}", site.api_url, report.setup_code);
        outln!("or in a terminal: spalla login --code {} --person YOU@EXAMPLE.COM", report.setup_code);
    }
    outln!("Copy the folder of each site to its machine. Store {} in a safe place, not on a gateway.", report.authority.display());
    Ok(ExitCode::SUCCESS)
}

/// Parses `NAME[=HOST[,HOST]]`.
pub fn parse_site(text: &str) -> SiteSpec {
    let (name, hosts) = text.split_once('=').unwrap_or((text, "127.0.0.1"));
    let mut hosts = hosts.split(',').map(str::to_owned);
    SiteSpec { name: name.into(), host: hosts.next().unwrap_or_default(), device_hosts: hosts.collect() }
}

pub fn parse_ports(ports: &[u16]) -> Result<BasePorts> {
    match *ports {
        [devices, mesh, api] => Ok(BasePorts { devices, mesh, api, ..BasePorts::default() }),
        [devices, mesh, api, devices_tls] => Ok(BasePorts { devices, mesh, api, devices_tls }),
        _ => bail!(usage_error(format!("--ports requires three or four numbers: {PORT_NAMES}"))),
    }
}

pub fn print_site(site: &SiteReport) {
    let listener = |port: Option<u16>, protocol| port.map(|port| format!("port {port} for devices ({protocol})"));
    let listeners: Vec<String> =
        [listener(site.devices_tls_port, "MQTT over TLS"), listener(site.devices_port, "MQTT without TLS")].into_iter().flatten().collect();
    outln!("{}: gateway {}, {}, API {}", site.site, site.node, listeners.join(", "), site.api_url);
    outln!("  spalla run --config {}", site.config.display());
}
