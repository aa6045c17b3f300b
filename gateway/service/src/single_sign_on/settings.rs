//! The identity provider: the section `[single_sign_on]` of a gateway, or the file of a control plane.

use serde::{Deserialize, Serialize};
use spalla_shared::resource::IdentityProvider;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Settings {
    /// Address of the provider, exactly as it calls itself in ISSUER/.well-known/openid-configuration.
    pub issuer: String,
    pub client_id: String,
    /// File with the client secret. Without it, this gateway is a public client.
    #[serde(default)]
    pub client_secret_file: Option<PathBuf>,
    /// CA certificate of the provider, PEM, if it is not publicly trusted.
    #[serde(default)]
    pub ca: Option<PathBuf>,
    /// Name on the button of the login page.
    #[serde(default = "default_title")]
    pub title: String,
    #[serde(default = "default_scopes")]
    pub scopes: Vec<String>,
    /// The claim that becomes the id of the person.
    #[serde(default = "default_person_claim")]
    pub person_claim: String,
    /// The claim with the groups of the person.
    #[serde(default = "default_groups_claim")]
    pub groups_claim: String,
    /// Roles of the members of each group.
    #[serde(default)]
    pub roles: BTreeMap<String, Vec<String>>,
}

impl From<&IdentityProvider> for Settings {
    fn from(provider: &IdentityProvider) -> Self {
        let texts = |list: &[Arc<str>]| list.iter().map(ToString::to_string).collect::<Vec<_>>();
        Self {
            issuer: provider.issuer.to_string(),
            client_id: provider.client_id.to_string(),
            client_secret_file: None,
            ca: None,
            title: provider.title.as_deref().map_or_else(default_title, str::to_owned),
            scopes: if provider.scopes.is_empty() { default_scopes() } else { texts(&provider.scopes) },
            person_claim: provider.person_claim.as_deref().map_or_else(default_person_claim, str::to_owned),
            groups_claim: provider.groups_claim.as_deref().map_or_else(default_groups_claim, str::to_owned),
            roles: provider
                .roles
                .iter()
                .map(|(group, roles)| (group.to_string(), roles.iter().map(ToString::to_string).collect()))
                .collect(),
        }
    }
}

fn default_title() -> String {
    "Single sign-on".into()
}

fn default_scopes() -> Vec<String> {
    ["openid", "email", "profile"].map(str::to_owned).into()
}

fn default_person_claim() -> String {
    "email".into()
}

fn default_groups_claim() -> String {
    "groups".into()
}
