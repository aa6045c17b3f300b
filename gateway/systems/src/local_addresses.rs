//! Keeps the calls of flows away from this machine. A service that a flow calls could otherwise redirect the gateway to its own API, to
//! another service on loopback, or to the metadata service of a cloud, and read the response in the flow's output.
//!
//! Addresses are checked after name resolution, by the resolver of the HTTP client itself, so that a name cannot resolve differently
//! between the check and the connection.

use reqwest::Url;
use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use std::error::Error;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};

#[derive(Debug, thiserror::Error)]
#[error(
    "{host} is an address of this gateway's machine or link-local; calls to local services must be allowed with `allow_local = true` in [http_calls], and calls to the gateway's own ports are never allowed"
)]
pub struct LocalAddressRefused {
    pub host: String,
}

/// Refuses a URL whose host is such an address. Host names are checked by [`RemoteResolver`].
pub fn check_url(url: &Url) -> Result<(), LocalAddressRefused> {
    let host = url.host_str().unwrap_or_default();
    match host.trim_start_matches('[').trim_end_matches(']').parse::<IpAddr>() {
        Ok(address) if is_local(address, &own_addresses()) => Err(LocalAddressRefused { host: host.into() }),
        _ => Ok(()),
    }
}

/// Resolves names to remote addresses only.
pub struct RemoteResolver;

impl Resolve for RemoteResolver {
    fn resolve(&self, name: Name) -> Resolving {
        Box::pin(async move {
            let found = resolve(name.as_str(), 0, true).await?;
            Ok(Box::new(found.into_iter()) as Addrs)
        })
    }
}

/// Resolves names to addresses on the internet only, for an address that any user can enter.
pub struct PublicResolver;

impl Resolve for PublicResolver {
    fn resolve(&self, name: Name) -> Resolving {
        Box::pin(async move {
            let found = resolve(name.as_str(), 0, false).await?;
            if !found.iter().all(|address| is_public(address.ip())) {
                return Err(format!("{} is not on the internet", name.as_str()).into());
            }
            Ok(Box::new(found.into_iter()) as Addrs)
        })
    }
}

/// Whether the address is neither of this machine nor in a range for internal networks.
pub fn is_public(address: IpAddr) -> bool {
    !is_local(address, &own_addresses()) && !is_internal(address)
}

fn is_internal(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(v4) => {
            // Shared by carriers, protocol assignments, benchmarks, and reserved.
            v4.is_private() || matches!(v4.octets(), [100, 64..128, ..] | [192, 0, 0, _] | [198, 18..20, ..] | [240..=255, ..])
        }
        IpAddr::V6(v6) => match embedded_v4(v6) {
            Some(v4) => is_internal(v4),
            // All but global unicast, and the protocol assignments in that, such as Teredo.
            None => !matches!(v6.segments(), [0x2000..0x4000, ..]) || matches!(v6.segments(), [0x2001, 0..0x200, ..]),
        },
    }
}

/// The addresses of a host. `remote_only`: it must not be this machine.
pub async fn resolve(host: &str, port: u16, remote_only: bool) -> Result<Vec<SocketAddr>, Box<dyn Error + Send + Sync>> {
    let found: Vec<SocketAddr> = tokio::net::lookup_host((host, port)).await?.collect();
    let own = if remote_only { own_addresses() } else { Vec::new() };
    // One local address is enough: the others may only be there to pass this check.
    if remote_only && found.iter().any(|address| is_local(address.ip(), &own)) {
        return Err(LocalAddressRefused { host: host.into() }.into());
    }
    Ok(found)
}

/// The addresses of all network interfaces. Read each time, because they change.
fn own_addresses() -> Vec<IpAddr> {
    let interfaces = nix::ifaddrs::getifaddrs().into_iter().flatten();
    interfaces
        .filter_map(|interface| {
            let address = interface.address?;
            let v4 = address.as_sockaddr_in().map(|address| IpAddr::V4(address.ip()));
            v4.or_else(|| address.as_sockaddr_in6().map(|address| IpAddr::V6(address.ip())))
        })
        .collect()
}

fn is_local(address: IpAddr, own: &[IpAddr]) -> bool {
    let address = match address {
        IpAddr::V6(address) => embedded_v4(address).unwrap_or(IpAddr::V6(address)),
        address @ IpAddr::V4(_) => address,
    };
    let is_special = match address {
        IpAddr::V4(v4) => v4.is_loopback() || v4.is_link_local() || v4.octets()[0] == 0 || v4.is_broadcast(),
        IpAddr::V6(v6) => v6.is_loopback() || v6.is_unspecified() || v6.is_unicast_link_local(),
    };
    is_special || address.is_multicast() || own.contains(&address)
}

/// The IPv4 address that an IPv6 address stands for: mapped (`::ffff:a.b.c.d`), compatible (`::a.b.c.d`), or behind NAT64 (RFC 6052) or
/// 6to4 (RFC 3056).
fn embedded_v4(address: Ipv6Addr) -> Option<IpAddr> {
    let [a, b, c, d, e, f, g, h] = address.segments();
    let v4 = |high: u16, low: u16| Some(IpAddr::V4((u32::from(high) << 16 | u32::from(low)).into()));
    match [a, b, c, d, e, f] {
        [0, 0, 0, 0, 0, 0xffff] | [0x64, 0xff9b, 0, 0, 0, 0] => v4(g, h),
        [0, 0, 0, 0, 0, 0] if g != 0 => v4(g, h),
        [0x2002, ..] => v4(b, c),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn local_addresses_are_recognised_in_every_notation() {
        let own = ["10.1.2.3".parse().unwrap(), "2001:db8::5".parse().unwrap()];
        for (address, expected) in [
            ("127.0.0.1", true),
            ("127.8.9.1", true),
            ("0.0.0.0", true),
            ("169.254.169.254", true),
            ("10.1.2.3", true),
            ("::1", true),
            ("::", true),
            ("fe80::1", true),
            ("2001:db8::5", true),
            ("::ffff:127.0.0.1", true),
            ("::127.0.0.1", true),
            ("64:ff9b::a9fe:a9fe", true),
            ("2002:7f00:1::", true),
            ("10.1.2.4", false),
            ("192.0.2.1", false),
            ("2001:db8::6", false),
        ] {
            assert_eq!(is_local(address.parse().unwrap(), &own), expected, "{address}");
        }
        for url in ["http://127.1/", "http://2130706433/", "http://0x7f.0.0.1:8080/x", "http://[::1]/"] {
            assert!(check_url(&Url::parse(url).unwrap()).is_err(), "{url}");
        }
        assert!(check_url(&Url::parse("https://192.0.2.1/").unwrap()).is_ok());
    }

    #[test]
    fn internal_networks_are_recognised_in_every_notation() {
        let internal = "10.0.0.1 172.31.0.1 192.168.1.1 100.100.0.1 198.19.0.1 250.0.0.1 fd00::1 fec0::1 2001::1 ::ffff:10.0.0.1 \
                        64:ff9b::a00:1 64:ff9b:1::1 2002:c0a8:101::";
        let public = "172.32.0.1 100.128.0.1 192.0.2.1 2001:db8::1 64:ff9b::c000:201";
        for (addresses, expected) in [(internal, true), (public, false)] {
            for address in addresses.split_whitespace() {
                assert_eq!(is_internal(address.parse().unwrap()), expected, "{address}");
            }
        }
    }

    #[tokio::test]
    async fn a_name_that_resolves_to_loopback_is_refused() {
        let refused = RemoteResolver.resolve("localhost".parse().unwrap()).await.err().expect("refused");
        assert!(refused.downcast_ref::<LocalAddressRefused>().is_some(), "{refused}");
    }
}
