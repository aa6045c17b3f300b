//! The identity provider: the section `[single_sign_on]` of a gateway, or the file of a control plane.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::PathBuf;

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
