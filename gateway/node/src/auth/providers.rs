//! The identity provider of this gateway: that of its configuration file, or else that of the mesh.

use crate::mesh::secrets::EnteredSecrets;
use parking_lot::Mutex;
use spalla_service::single_sign_on::{Settings, SingleSignOn};
use spalla_shared::resource::IdentityProvider;
use std::sync::Arc;

/// The settings, and the version of their secret.
type Declared = (IdentityProvider, Option<u64>);

pub struct Providers {
    file: Option<Arc<SingleSignOn>>,
    entered: EnteredSecrets,
    public_url: String,
    /// Keeps the addresses and keys that the provider has sent, until its settings change.
    of_mesh: Mutex<Option<(Declared, Arc<SingleSignOn>)>>,
}

impl Providers {
    pub fn new(file: Option<SingleSignOn>, entered: EnteredSecrets, public_url: String) -> Self {
        Self { file: file.map(Arc::new), entered, public_url, of_mesh: Mutex::default() }
    }

    pub fn current(&self) -> Option<Arc<SingleSignOn>> {
        if self.file.is_some() {
            return self.file.clone();
        }
        let declared: Declared = {
            let state = self.entered.mesh.state().read();
            let provider = state.identity_provider().filter(|provider| provider.enabled)?.clone();
            (provider, state.stored_secret(IdentityProvider::SECRET).map(|stored| stored.version))
        };
        if let Some((_, known)) = self.of_mesh.lock().as_ref().filter(|(known, _)| *known == declared) {
            return Some(known.clone());
        }
        let content = self.entered.open(IdentityProvider::SECRET, &declared.0.destination()).ok();
        let secret = content.and_then(|content| Some(content.get("token")?.as_str()?.to_owned()));
        let provider = SingleSignOn::new(Settings::from(&declared.0), &self.public_url);
        let provider = provider.inspect_err(|error| tracing::warn!(%error, "cannot use the identity provider of the mesh")).ok()?;
        let provider = Arc::new(provider.with_secret(secret));
        *self.of_mesh.lock() = Some((declared, provider.clone()));
        Some(provider)
    }
}
