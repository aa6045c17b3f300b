//! The identity provider of the whole mesh: the key `single_sign_on` of the organisation.

use crate::id::RoleName;
use core::net::IpAddr;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// A provider of OpenID Connect. Its client secret is the secret [`IdentityProvider::SECRET`] of the mesh. `None`: the default.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct IdentityProvider {
    #[serde(default)]
    pub enabled: bool,
    /// Name on the button of the login page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<Arc<str>>,
    pub issuer: Arc<str>,
    pub client_id: Arc<str>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub scopes: Vec<Arc<str>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub person_claim: Option<Arc<str>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub groups_claim: Option<Arc<str>>,
    /// Roles of the members of each group.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub roles: BTreeMap<Arc<str>, Vec<RoleName>>,
}

impl IdentityProvider {
    /// Name of the secret with the client secret.
    pub const SECRET: &str = "single-sign-on";

    /// Where the client secret is sent. Never changes: stored secrets contain this text.
    pub fn destination(&self) -> String {
        format!("{} as {}", self.issuer, self.client_id)
    }

    /// Whether codes and secrets reach the issuer with TLS, or without leaving the machine.
    pub fn has_safe_issuer(&self) -> bool {
        let authority = |scheme: &str| self.issuer.strip_prefix(scheme)?.split('/').next().filter(|text| !text.is_empty());
        let is_local = |authority: &str| {
            let host = authority.rsplit_once(':').filter(|(_, port)| port.parse::<u16>().is_ok()).map_or(authority, |(host, _)| host);
            host == "localhost" || host.parse().is_ok_and(|address: IpAddr| address.is_loopback())
        };
        !self.issuer.contains(char::is_whitespace) && (authority("https://").is_some() || authority("http://").is_some_and(is_local))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_issuer_needs_tls_unless_it_is_on_this_machine() {
        for (issuer, is_safe) in [
            ("https://login.example.com/tenant/v2.0", true),
            ("http://127.0.0.1:8080/realm", true),
            ("http://localhost", true),
            ("http://login.example.com", false),
            ("http://localhost:80@login.example.com", false),
            ("https://", false),
            ("login.example.com", false),
        ] {
            let provider: IdentityProvider = serde_json::from_value(serde_json::json!({ "issuer": issuer, "client_id": "a" })).unwrap();
            assert_eq!(provider.has_safe_issuer(), is_safe, "{issuer}");
        }
    }
}
