//! The configuration with which keepalived moves the address of a site to a gateway that can open doors.
//!
//! All gateways have the same base priority, and each check that passes adds to it. Keepalived takes the address only from a lower priority,
//! so a gateway that returns leaves it where it is. No failed check withdraws it: if no gateway can open doors, one that runs keeps the
//! devices, the pages and whatever releases doors without the site group. A gateway that stops does not wait for its checks to fail: it
//! creates a file for a moment, and keepalived gives the address up at once.

use crate::config::Config;
use anyhow::{Context, Result, ensure};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;

/// The IPv4 routes of this network namespace.
const ROUTES: &str = "/proc/net/route";

/// Keepalived does not hold the address while this file exists. Unlike the data folder, that of the configuration exists before the first
/// start, and is never replaced.
pub fn handover_file(config: &Config) -> PathBuf {
    config.file.with_file_name("address-handover")
}

/// The default `interface` is that of the network which contains the address.
pub fn write_config(config: &Config, interface: Option<String>) -> Result<String> {
    let address = config.site_address.as_ref().context("this site has no address; give it one with `spalla mesh address`")?;
    let ip = address.ip;
    let interface = match interface {
        Some(interface) => interface,
        None => find_interface(&std::fs::read_to_string(ROUTES).context(ROUTES)?, ip)
            .with_context(|| format!("no network of this machine contains {ip}; connect it, or name one with --interface"))?,
    };
    // Root runs the result, so nothing may add a line to it.
    let is_name = interface.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_.".contains(letter));
    ensure!(is_name && !interface.is_empty(), "`{interface}` is not the name of a network interface");
    let handover = std::path::absolute(handover_file(config))?.display().to_string();
    let needs_escape = |letter: char| letter.is_control() || "\"\\$".contains(letter);
    ensure!(!handover.contains(needs_escape), "keepalived cannot read the path {handover:?}; move the configuration to another folder");
    let listen = config.api.listen;
    let local = if listen.ip().is_unspecified() { SocketAddr::from((Ipv4Addr::LOCALHOST, listen.port())) } else { listen };
    let scheme = if config.api.tls.is_some() { "https" } else { "http" };
    let check = format!("/usr/bin/curl --silent --fail --insecure --globoff --max-time 2 --output /dev/null {scheme}://{local}");
    // Equal at all gateways of the site, and different for the sites in one network of 256 addresses.
    let router_id = ip.octets()[3].max(1);
    Ok(format!(
        r#"# Written by `spalla mesh keepalived`.
global_defs {{
    vrrp_version 3
    enable_script_security
    script_user nobody
    # Switches and devices that have missed the first announcement get another one.
    vrrp_garp_master_delay 1
    vrrp_garp_master_refresh 30
}}
vrrp_script spalla_runs {{
    script "{check}/healthz"
    interval 1
    timeout 3
    weight 50
    init_fail
}}
vrrp_script spalla_opens_doors {{
    script "{check}/readyz/doors"
    interval 1
    timeout 3
    # An election takes about a second, and must not move the address.
    fall 3
    weight 50
    init_fail
}}
track_file spalla_stops {{
    file "{handover}"
    weight 0
}}
vrrp_instance spalla {{
    state BACKUP
    interface {interface}
    virtual_router_id {router_id}
    priority 100
    advert_int 0.25
    virtual_ipaddress {{
        {ip}/32
    }}
    track_script {{
        spalla_runs
        spalla_opens_doors
    }}
    track_file {{
        spalla_stops
    }}
}}
"#
    ))
}

/// The interface of the smallest directly connected network that contains `ip`.
fn find_interface(routes: &str, ip: Ipv4Addr) -> Option<String> {
    let wanted = u32::from_ne_bytes(ip.octets());
    let read_route = |line: &str| {
        let columns: Vec<&str> = line.split_whitespace().collect();
        let number = |column: usize| u32::from_str_radix(columns.get(column)?, 16).ok();
        let network = number(1)?;
        let router = number(2)?;
        let mask = number(7)?;
        let is_direct = router == 0 && mask != 0;
        (is_direct && (wanted & mask) == network).then(|| (mask.count_ones(), columns[0].to_owned()))
    };
    routes.lines().filter_map(read_route).max().map(|(_, interface)| interface)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_address_belongs_to_the_interface_of_its_own_network() {
        let routes = "Iface\tDestination\tGateway\tFlags\tRefCnt\tUse\tMetric\tMask\n\
                      eth0\t00000000\t0100000A\t0003\t0\t0\t0\t00000000\n\
                      eth0\t0000000A\t00000000\t0001\t0\t0\t0\t0000FFFF\n\
                      doors\t0004000A\t00000000\t0001\t0\t0\t0\t00FFFFFF\n";
        let find = |ip: [u8; 4]| find_interface(routes, ip.into());
        assert_eq!(find([10, 0, 4, 10]).as_deref(), Some("doors"));
        assert_eq!(find([10, 0, 0, 10]).as_deref(), Some("eth0"));
        assert_eq!(find([192, 0, 2, 10]), None, "a network behind a router");
    }
}
