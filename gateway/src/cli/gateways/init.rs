//! `spalla init`: creates the files of a new mesh.

use crate::cli::error::usage_error;
use crate::cli::output::{self, outln};
use anyhow::{Result, bail};
use spalla_node::config::Timing;
use spalla_node::init::{BasePorts, InitOptions, SiteReport, SiteSpec, init};
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

pub const DEFAULT_PORTS: &str = "1883,7883,8080,8883";
pub const PORT_NAMES: &str = "MQTT,MESH,API[,MQTTS]";
/// The site of a witness.
const WITNESS: &str = spalla_engine::State::WITNESS;

#[derive(clap::Args)]
pub struct InitArgs {
    /// Output folder; gets one subfolder per site.
    #[arg(value_name = "FOLDER")]
    folder: PathBuf,
    /// Site name, optionally with the host of its gateway, and with further hosts at which devices reach it. May be repeated.
    #[arg(long = "site", required = true, value_name = "NAME[=HOST[,HOST]]")]
    sites: Vec<String>,
    /// Add a witness: a gateway without devices at another place, with the site name `witness`. With it, a mesh of two sites keeps working when
    /// one of them fails.
    #[arg(long, value_name = "HOST")]
    witness: Option<String>,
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
    /// Network latency between the gateways. With `lan`, a failed leader is replaced soonest.
    #[arg(long, value_enum, default_value_t)]
    timing: Timing,
}

pub fn run(args: InitArgs, json: bool) -> Result<ExitCode> {
    let mut sites: Vec<SiteSpec> = args.sites.iter().map(|site| parse_site(site)).collect();
    if let Some(host) = args.witness {
        check_witness(&sites, &host)?;
        sites.push(SiteSpec { name: WITNESS.into(), host, device_hosts: Vec::new() });
    }
    let report = init(&InitOptions {
        folder: args.folder,
        sites,
        organisation: args.organisation,
        mesh: args.mesh,
        ports: parse_ports(&args.ports)?,
        plain_mqtt: args.plain_mqtt,
        cloud_url: args.cloud,
        timing: args.timing,
    })?;
    let warning = (report.sites.len() == 2).then(|| two_sites_warning(&report.authority));
    if json {
        let mut value = serde_json::to_value(&report)?;
        if let Some(warning) = warning {
            value["warning"] = warning.into();
        }
        output::json(&value);
        return Ok(ExitCode::SUCCESS);
    }
    report.sites.iter().for_each(print_site);
    if report.sites.iter().any(|site| site.devices_tls_port.is_some()) {
        outln!("Copy {} to the devices. They verify their gateway with it.", report.devices_ca.display());
    }
    if let Some(site) = report.sites.first() {
        // As in the links of messages: a browser has separate sessions for the two names.
        let pages = site.api_url.replace("//127.0.0.1:", "//localhost:");
        outln!("After the start, create your account in a browser: {pages}/login?code={}", report.setup_code);
        outln!("or in a terminal: spalla login --code {} --person YOU@EXAMPLE.COM", report.setup_code);
    }
    outln!("Copy the folder of each site to its machine. Store {} in a safe place, not on a gateway.", report.authority.display());
    if let Some(warning) = warning {
        outln!("\nwarning: {warning}");
    }
    Ok(ExitCode::SUCCESS)
}

fn check_witness(sites: &[SiteSpec], host: &str) -> Result<()> {
    if !matches!(sites.len(), 2 | 4) {
        bail!(usage_error(format!(
            "a witness helps only a mesh of two or four sites, and this one has {}; leave --witness out",
            sites.len()
        )));
    }
    // On loopback addresses, all gateways share a machine anyway.
    let is_loopback = host == "localhost" || host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback());
    if let Some(site) = sites.iter().find(|site| site.host == host && !is_loopback) {
        bail!(usage_error(format!(
            "the witness would fail together with the gateway of `{}`; give --witness a host at another place",
            site.name
        )));
    }
    Ok(())
}

fn two_sites_warning(authority: &Path) -> String {
    format!(
        "in a mesh of two sites, only the first gateway votes. While it is down or cut off, the doors of the other building keep working, but \
         no one there can change people, rules or flows. If it is lost for good, `spalla mesh promote` lets the other one take over.\n\
         A witness is a third gateway without devices, at any other place. Start again with `--witness HOST`, or add one to the running mesh:\n  \
         spalla mesh invite --site {WITNESS}\n  \
         spalla mesh join {WITNESS} --token TOKEN --site {WITNESS}=HOST --ca {}",
        authority.display()
    )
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
