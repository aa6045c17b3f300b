//! Restores what a reverse proxy hides: the address of the client, and the address that its browser has opened.

use axum::http::{HeaderMap, HeaderValue, header};
use std::net::{IpAddr, SocketAddr};

#[derive(Clone, Debug, Default)]
pub struct Proxies {
    trusted: Vec<IpAddr>,
    /// Of the public address, as browsers write it.
    origin: Option<String>,
}

impl Proxies {
    /// `trusted`: the proxies that set `X-Forwarded-For`. `public_url`: the address under which people reach the pages.
    pub fn new(trusted: &[IpAddr], public_url: Option<&str>) -> Self {
        let origin = public_url.and_then(|url| reqwest::Url::parse(url).ok()).map(|url| url.origin().ascii_serialization());
        Self { trusted: trusted.iter().map(IpAddr::to_canonical).collect(), origin }
    }

    pub(crate) fn is_trusted(&self, address: IpAddr) -> bool {
        self.trusted.contains(&address.to_canonical())
    }

    /// The last address of the chain that is no trusted proxy. Earlier ones are claims of that client.
    pub(crate) fn client(&self, peer: SocketAddr, headers: &HeaderMap) -> SocketAddr {
        let lines = headers.get_all("x-forwarded-for").into_iter().rev();
        let mut chain = lines.flat_map(|line| line.as_bytes().rsplit(|byte| *byte == b','));
        let mut client = peer;
        while self.is_trusted(client.ip())
            && let Some(earlier) = chain.next().and_then(parse_address)
        {
            client = earlier;
        }
        client
    }

    /// By default, nginx replaces `Host` and does not report the scheme. Forms, passkeys and the flags of cookies depend on both.
    pub(crate) fn restore_host(&self, headers: &mut HeaderMap) {
        let own = self.origin.as_deref().filter(|own| headers.get(header::ORIGIN).is_some_and(|origin| origin == *own));
        if let Some((scheme, host)) = own.and_then(|own| own.split_once("://"))
            && let (Ok(scheme), Ok(host)) = (scheme.parse(), host.parse())
        {
            headers.insert("x-forwarded-proto", scheme);
            headers.insert(header::HOST, host);
        }
    }
}

/// Without this header, nginx holds events back until its buffer is full.
pub(crate) fn forbid_buffering_of_streams(response: &mut HeaderMap) {
    if response.get(header::CONTENT_TYPE).is_some_and(|kind| kind.as_bytes().starts_with(b"text/event-stream")) {
        response.insert("x-accel-buffering", HeaderValue::from_static("no"));
    }
}

/// Some proxies add the port.
fn parse_address(bytes: &[u8]) -> Option<SocketAddr> {
    let text = std::str::from_utf8(bytes).ok()?.trim();
    text.parse().or_else(|_| text.parse().map(|address| SocketAddr::new(address, 0))).ok()
}

/// For fuzzing: reads the bytes as the headers that a proxy passes on.
pub fn read_anything(bytes: &[u8]) {
    let Ok(value) = HeaderValue::from_bytes(bytes) else { return };
    let (mut headers, peer) = (HeaderMap::new(), SocketAddr::from(([127, 0, 0, 1], 1)));
    headers.insert("x-forwarded-for", value.clone());
    headers.insert(header::COOKIE, value);
    Proxies::new(&[peer.ip()], None).client(peer, &headers);
    crate::cookies::cookie(&headers, "session");
}

#[cfg(test)]
mod tests {
    use super::*;

    fn headers(lines: &[(&'static str, &'static str)]) -> HeaderMap {
        lines.iter().map(|(name, value)| (header::HeaderName::from_static(name), HeaderValue::from_static(value))).collect()
    }

    #[test]
    fn only_trusted_proxies_name_the_client() {
        let proxies = Proxies::new(&["127.0.0.1".parse().unwrap(), "192.0.2.1".parse().unwrap()], None);
        for (peer, chain, expected) in [
            ("192.0.2.9:1", "192.0.2.7", "192.0.2.9"),
            ("127.0.0.1:1", "192.0.2.66, 192.0.2.7", "192.0.2.7"),
            ("[::ffff:127.0.0.1]:1", "192.0.2.7:4711, 192.0.2.1", "192.0.2.7"),
            ("127.0.0.1:1", "2001:db8::7", "2001:db8::7"),
            ("127.0.0.1:1", "192.0.2.66, unknown", "127.0.0.1"),
        ] {
            let headers = headers(&[("x-forwarded-for", "192.0.2.67"), ("x-forwarded-for", chain)]);
            assert_eq!(proxies.client(peer.parse().unwrap(), &headers).ip().to_string(), expected, "{peer} {chain}");
        }
    }

    #[test]
    fn only_forms_of_the_public_address_get_its_host() {
        let proxies = Proxies::new(&[], Some("https://Spalla.example.com:443/"));
        for (origin, host) in [("https://spalla.example.com", "spalla.example.com"), ("http://spalla.example.com", "127.0.0.1:8080")] {
            let mut headers = headers(&[("origin", origin), ("host", "127.0.0.1:8080")]);
            proxies.restore_host(&mut headers);
            assert_eq!(headers["host"], host);
            assert_eq!(headers.contains_key("x-forwarded-proto"), origin.starts_with("https"));
        }
    }

    #[test]
    fn streams_are_not_buffered() {
        for (kind, is_stream) in [("text/event-stream", true), ("text/html", false)] {
            let mut response = headers(&[("content-type", kind)]);
            forbid_buffering_of_streams(&mut response);
            assert_eq!(response.contains_key("x-accel-buffering"), is_stream);
        }
    }
}
