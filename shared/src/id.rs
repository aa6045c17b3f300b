//! Identifiers. Each is a newtype, so that the compiler rejects a site id where a device id is expected.

use crate::value::Value;
use serde::{Deserialize, Serialize};
use smol_str::SmolStr;
use std::borrow::Borrow;
use std::fmt;
use std::ops::Deref;
use std::sync::Arc;

macro_rules! text_id {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Deserialize)]
        // The CBOR decoder reads more than 4 KiB of text only into a `String`.
        #[serde(from = "String")]
        pub struct $name(SmolStr);

        impl Serialize for $name {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.serialize_str(&self.0)
            }
        }
        impl $name {
            pub fn new(text: impl AsRef<str>) -> Self {
                Self(SmolStr::new(text))
            }
            pub fn as_str(&self) -> &str {
                &self.0
            }
        }
        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&self.0)
            }
        }
        impl From<&str> for $name {
            fn from(text: &str) -> Self {
                Self::new(text)
            }
        }
        impl From<String> for $name {
            fn from(text: String) -> Self {
                Self::new(text)
            }
        }
        impl utoipa::PartialSchema for $name {
            fn schema() -> utoipa::openapi::RefOr<utoipa::openapi::Schema> {
                String::schema()
            }
        }
        impl utoipa::ToSchema for $name {}
        impl AsRef<str> for $name {
            fn as_ref(&self) -> &str {
                &self.0
            }
        }
    };
}

text_id!(
    /// A site (a building), e.g. `hq`. One topic level: no `/ + # $`.
    SiteId
);
text_id!(
    /// A device: `site/name`, e.g. `hq/turnstile-1`. Unique in the mesh.
    DeviceId
);
text_id!(
    /// One execution of a flow: 16 hex digits hashed from (group, log index, ordinal).
    InstanceId
);
text_id!(
    /// Something that a person must do (an approval or a task): 16 hex digits.
    WorkItemId
);
text_id!(
    /// A signed QR, card or PIN: 16 hex digits.
    CredentialId
);
text_id!(
    /// A grant: which doors a credential opens, and when. 16 hex digits.
    GrantId
);
text_id!(
    /// A Raft group: `mesh` or `site:<id>`.
    GroupId
);
text_id!(
    /// Who caused a change: `user:anna@example.com`, `device:hq/reader-1`, `token:<name>`, `node:2`, `flow:<instance>`, `system`.
    Actor
);

/// Declares the id of something that users name. Flows pass such an id on as text, so it shares its bytes with a
/// [`Value`]. It reads as a `str`, and a map with such keys can be searched with one.
macro_rules! declared_id {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        #[serde(transparent)]
        pub struct $name(Arc<str>);

        impl $name {
            pub fn as_str(&self) -> &str {
                &self.0
            }
            pub fn as_text(&self) -> &Arc<str> {
                &self.0
            }
            /// Returns the id as text, without copying its bytes.
            pub fn to_text(&self) -> Arc<str> {
                self.0.clone()
            }
        }
        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Debug::fmt(&self.0, f)
            }
        }
        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Display::fmt(&self.0, f)
            }
        }
        impl Deref for $name {
            type Target = str;

            fn deref(&self) -> &str {
                &self.0
            }
        }
        impl Borrow<str> for $name {
            fn borrow(&self) -> &str {
                &self.0
            }
        }
        impl AsRef<str> for $name {
            fn as_ref(&self) -> &str {
                &self.0
            }
        }
        impl From<&str> for $name {
            fn from(text: &str) -> Self {
                Self(text.into())
            }
        }
        impl From<String> for $name {
            fn from(text: String) -> Self {
                Self(text.into())
            }
        }
        impl From<Arc<str>> for $name {
            fn from(text: Arc<str>) -> Self {
                Self(text)
            }
        }
        impl From<$name> for Value {
            fn from(id: $name) -> Self {
                Self::String(id.0)
            }
        }
        impl From<$name> for Arc<str> {
            fn from(id: $name) -> Self {
                id.0
            }
        }
    };
}

declared_id!(
    /// Somebody who can hold a badge or a pass: a declared person, usually by their e-mail address, or a visitor.
    PersonId
);
declared_id!(
    /// A role, e.g. `guard`. The role of a person can be limited to a site: `guard@hq`.
    RoleName
);
declared_id!(
    /// An area: a set of doors with a name, e.g. `server-room`.
    AreaName
);

/// A gateway. Allocated once and never reused, not even after the gateway's disk was wiped.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(transparent)]
pub struct NodeId(pub u64);

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

/// An effect: the index of the log entry that requested it and its position among that entry's effects.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct EffectId {
    pub index: u64,
    pub ordinal: u32,
}

impl fmt::Display for EffectId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.index, self.ordinal)
    }
}

impl DeviceId {
    pub fn of(site: &SiteId, name: &str) -> Self {
        Self::new(format!("{site}/{name}"))
    }
    /// The part before the first `/`.
    pub fn site(&self) -> SiteId {
        SiteId::new(self.as_str().split('/').next().unwrap_or_default())
    }
    /// The part after the first `/`.
    pub fn name(&self) -> &str {
        self.as_str().split_once('/').map_or("", |(_, name)| name)
    }
}

impl GroupId {
    const SITE: &str = "site:";

    pub fn mesh() -> Self {
        Self::new("mesh")
    }

    /// The group of a flow test. It is not part of a mesh, and it runs flows of both scopes (`mesh` and `site`).
    pub fn flow_test() -> Self {
        Self::new("flow-test")
    }

    /// The group of a scenario that plays in one building.
    pub fn flow_test_at(site: &SiteId) -> Self {
        Self::new(format!("flow-test@{site}"))
    }

    pub fn is_flow_test(&self) -> bool {
        self.as_str().starts_with("flow-test")
    }

    /// The site of a site group, or the building in which a scenario plays.
    pub fn default_site(&self) -> Option<SiteId> {
        self.site().or_else(|| self.as_str().strip_prefix("flow-test@").map(SiteId::new))
    }

    /// The group of one site.
    pub fn of_site(site: &SiteId) -> Self {
        Self::new(format!("{}{site}", Self::SITE))
    }

    /// The site of a site group; `None` for the mesh group.
    pub fn site(&self) -> Option<SiteId> {
        self.as_str().strip_prefix(Self::SITE).map(SiteId::new)
    }
}

impl Actor {
    pub fn system() -> Self {
        Self::new("system")
    }
    pub fn node(node: NodeId) -> Self {
        Self::new(format!("node:{node}"))
    }
    pub fn device(device: &DeviceId) -> Self {
        Self::new(format!("device:{device}"))
    }
    pub fn user(person: &str) -> Self {
        Self::new(format!("user:{person}"))
    }
    pub fn flow(instance: &InstanceId) -> Self {
        Self::new(format!("flow:{instance}"))
    }
    pub fn is_flow(&self) -> bool {
        self.as_str().starts_with("flow:")
    }
    /// A connection to another system.
    pub fn connection(name: &str) -> Self {
        Self::new(format!("connection:{name}"))
    }
}

/// A pseudo-random number that is the same on every replica: the first 8 bytes of SHA-256 over (group, index, ordinal, purpose).
pub fn derived_u64(group: &GroupId, index: u64, ordinal: u32, purpose: &str) -> u64 {
    use sha2::{Digest, Sha256};
    let mut hash = Sha256::new();
    hash.update((group.as_str().len() as u64).to_be_bytes());
    hash.update(group.as_str());
    hash.update(index.to_be_bytes());
    hash.update(ordinal.to_be_bytes());
    hash.update(purpose);
    let digest = hash.finalize();
    let mut first = [0; 8];
    first.copy_from_slice(&digest[..8]);
    u64::from_be_bytes(first)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A log entry that cannot be decoded would stop every gateway.
    #[test]
    fn ids_and_keys_of_any_length_are_decoded() {
        use crate::envelope::{decode, encode};
        for text in [0, 23, 24, 5_000].map(|len| "x".repeat(len)) {
            assert_eq!(encode(&Actor::new(&text)), encode(&text));
            assert_eq!(decode(&encode(&text)), Ok(Actor::new(&text)));
            let object = Value::object([(&text, Value::Null)]);
            assert_eq!(decode(&encode(&object)), Ok(object));
        }
    }
}
