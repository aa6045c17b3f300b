//! Secrets of the mesh, such as the password of the mail server. The state has only encrypted values and public keys.

use serde::{Deserialize, Serialize};
use spalla_shared::id::NodeId;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Secrets {
    pub keys: BTreeMap<NodeId, GatewayKeys>,
    /// By name.
    pub stored: BTreeMap<Arc<str>, StoredSecret>,
}

/// Public keys: P-256, uncompressed, lower-case hex.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GatewayKeys {
    pub own: Arc<str>,
    /// Of the authorities of the mesh that the gateway trusts. A restore decrypts secrets with the private key of one.
    pub authorities: BTreeSet<Arc<str>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredSecret {
    pub sealed: Arc<SealedSecret>,
    /// Index of the entry that last changed it.
    pub version: u64,
}

/// A value that only the holders of some private keys can decrypt, and only for one destination.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SealedSecret {
    /// Where the value may be sent, such as [`MailServer::destination`](spalla_shared::resource::MailServer::destination).
    pub destination: Arc<str>,
    /// The value, encrypted with a key of its own; base64.
    pub ciphertext: Arc<str>,
    /// That key, encrypted for each public key; base64.
    pub recipients: BTreeMap<Arc<str>, Arc<str>>,
}

/// Followed by the name of a connection: the secret with its login.
pub const CONNECTION_PREFIX: &str = "connection/";
/// Followed by the id of a device with a driver: its key or its login.
pub const DEVICE_PREFIX: &str = "device/";
/// Followed by the name of a webhook: the secret of its callers.
pub const WEBHOOK_PREFIX: &str = "webhook/";

impl Secrets {
    pub fn is_empty(&self) -> bool {
        self.keys.is_empty() && self.stored.is_empty()
    }
}

impl GatewayKeys {
    pub fn all(&self) -> impl Iterator<Item = &Arc<str>> {
        std::iter::once(&self.own).chain(&self.authorities)
    }
}
