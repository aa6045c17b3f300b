//! `[single_sign_on]`: login with an identity provider (OpenID Connect).

use super::check::Problems;
use spalla_service::pem;
use spalla_service::single_sign_on::Settings;
use spalla_shared::text_file::decode_unicode;
use std::net::IpAddr;
use std::path::PathBuf;

pub(super) fn paths(settings: &mut Settings) -> impl Iterator<Item = &mut PathBuf> {
    settings.client_secret_file.iter_mut().chain(settings.ca.iter_mut())
}

impl Problems {
    pub(super) fn check_single_sign_on(&mut self, settings: &Settings) {
        let issuer = reqwest::Url::parse(&settings.issuer).ok();
        // Passwords and codes must not cross a network in clear text.
        let is_safe = issuer.is_some_and(|issuer| {
            let host = issuer.host_str().unwrap_or_default();
            let is_local = host == "localhost" || host.parse().is_ok_and(|address: IpAddr| address.is_loopback());
            issuer.scheme() == "https" || (issuer.scheme() == "http" && is_local)
        });
        if !is_safe {
            let message = format!("`{}` is not an https address", settings.issuer);
            self.report("single_sign_on.issuer", message, "use the `issuer` that the provider shows in its discovery document");
        }
        if let Some(file) = &settings.client_secret_file {
            match std::fs::read(file).and_then(decode_unicode) {
                Ok(text) if !text.trim().is_empty() => self.check_permissions("single_sign_on.client_secret_file", file),
                Ok(_) => self.report("single_sign_on.client_secret_file", "the file is empty", "write the client secret into it"),
                Err(error) => {
                    let message = format!("cannot read {}: {error}", file.display());
                    self.report("single_sign_on.client_secret_file", message, "write the client secret into this file");
                }
            }
        }
        if let Some(Err(message)) = settings.ca.as_deref().map(pem::roots) {
            self.report("single_sign_on.ca", message, "use the PEM file of the CA that issued the provider's certificate");
        }
    }
}
