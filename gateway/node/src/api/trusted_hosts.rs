//! Rejects requests for an unknown host name, so that no web page can read this API by DNS rebinding: see [`TrustedHosts`].

use crate::config::Config;
use axum::extract::{Request, State};
use axum::http::{Uri, header};
use axum::middleware::Next;
use axum::response::Response;
use spalla_api::{ApiError, ErrorCode};
use spalla_broker::trusted_hosts::TrustedHosts;
use spalla_service::pem;
use std::sync::Arc;

/// Longest host name that an error repeats, characters.
const QUOTED_LEN_MAX: usize = 100;

/// The names of this gateway: those in `api.hosts`, in `api.url` and in the certificate of the API, and the one that the other gateways use.
pub fn known_hosts(config: &Config) -> Arc<TrustedHosts> {
    let mut names = config.api.hosts.clone();
    let of_url = config.api.url.iter().filter_map(|url| url.parse::<Uri>().ok()?.host().map(str::to_owned));
    names.extend(of_url);
    names.extend(config.api.tls.iter().flat_map(|tls| pem::dns_names(&tls.certificate).unwrap_or_default()));
    let own = config.peers.gateways.iter().find(|gateway| gateway.node == config.node);
    names.extend(own.and_then(|gateway| gateway.address.rsplit_once(':')).map(|(host, _)| host.to_owned()));
    Arc::new(TrustedHosts::new(names))
}

/// Browsers always send a host, with HTTP/2 as part of the address; requests without it are accepted.
pub async fn check(State(hosts): State<Arc<TrustedHosts>>, request: Request, next: Next) -> Result<Response, ApiError> {
    let of_header = request.headers().get(header::HOST).map(|host| String::from_utf8_lossy(host.as_bytes()).into_owned());
    let of_address = request.uri().authority().map(ToString::to_string);
    for host in of_address.into_iter().chain(of_header) {
        if !hosts.allow_host(&host) {
            let host: String = host.chars().take(QUOTED_LEN_MAX).collect();
            return Err(ApiError::new(
                ErrorCode::UnknownHost,
                format!(
                    "`{host}` is not a known name of this gateway; use its IP address, or add the name to `hosts` in [api] of spalla.toml"
                ),
            ));
        }
    }
    Ok(next.run(request).await)
}
