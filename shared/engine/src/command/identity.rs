//! Commands about logins, tokens and signing keys.

use crate::state::identity::{ApiToken, MachineLogin, Passkey, TokenChange};
use crate::state::provenance::ProvidedGroup;
use crate::state::reach::{Channel, PushDevice};
use serde::{Deserialize, Serialize};
use spalla_shared::id::{Actor, NodeId, PersonId, RoleName};
use spalla_shared::time::Timestamp;
use std::collections::BTreeSet;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum IdentityCommand {
    /// The public key (Ed25519, lower-case hex) with which `node` signs credentials and sessions.
    AddSigningKey {
        node: NodeId,
        key: Arc<str>,
    },
    /// Ends everything that `node` signed with other keys than `keep`.
    RevokeSigningKeys {
        node: NodeId,
        keep: Arc<str>,
        by: Actor,
    },
    /// A one-time code for the first login of a person, or after a lost password. `code`: SHA-256 of the code, lower-case hex.
    AddLoginCode {
        code: Arc<str>,
        person: PersonId,
        until: Timestamp,
        by: Actor,
        /// It goes to the person by e-mail, and not to `by`.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        is_mailed: bool,
    },
    /// Uses up a login code, and sets the password if there is one (argon2 PHC string).
    UseLoginCode {
        code: Arc<str>,
        password_hash: Option<Arc<str>>,
    },
    /// Creates the first account of a mesh, and makes the person an operator.
    AddFirstOperator {
        person: PersonId,
        password_hash: Arc<str>,
    },
    /// Ends all sessions of the person. `None` removes the login: the password and open login codes.
    SetPassword {
        person: PersonId,
        password_hash: Option<Arc<str>>,
        by: Actor,
    },
    EndSessions {
        person: PersonId,
        by: Actor,
    },
    /// Ends one session, which would expire at `until`.
    EndSession {
        session: Arc<str>,
        person: PersonId,
        until: Timestamp,
    },
    /// `hash`: SHA-256 of the token, lower-case hex.
    AddApiToken {
        hash: Arc<str>,
        token: ApiToken,
    },
    RemoveApiToken {
        name: Arc<str>,
        by: Actor,
    },
    /// A machine without a browser asks for a session. `code`: what a person types into the web interface. Needs semantics version 2, as do
    /// the two commands below.
    AddMachineLogin {
        code: Arc<str>,
        login: MachineLogin,
    },
    /// The person gives the machine a session of their own, or refuses.
    AnswerMachineLogin {
        code: Arc<str>,
        person: PersonId,
        allow: bool,
    },
    /// The machine takes its session.
    UseMachineLogin {
        code: Arc<str>,
    },
    /// The gateway has verified the passkey.
    AddPasskey {
        person: PersonId,
        passkey: Passkey,
    },
    RemovePasskey {
        person: PersonId,
        id: Arc<str>,
    },
    /// The group of SCIM that stands for `role`. `None`: it was deleted.
    NameGroup {
        role: RoleName,
        group: Option<ProvidedGroup>,
        by: Actor,
    },
    /// Somebody whom the identity provider has authenticated. `roles`: from their groups.
    LogInWithProvider {
        /// The issuer, and the id of the person there.
        subject: Arc<str>,
        person: PersonId,
        name: Arc<str>,
        roles: Vec<RoleName>,
    },
    ChangeApiToken {
        change: TokenChange,
        by: Actor,
    },
    ChangeReach {
        person: PersonId,
        change: ReachChange,
    },
}

/// Changes how a person gets messages. Without a `language`, theirs stays.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ReachChange {
    Choose { channels: BTreeSet<Channel>, language: Option<Arc<str>> },
    AddDevice { device: PushDevice, language: Option<Arc<str>> },
    RemoveDevices { ids: Vec<Arc<str>>, by: Actor },
}
