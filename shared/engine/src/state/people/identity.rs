//! Logins of people, API tokens, and the public keys of the gateways. Contains no secrets: passwords and tokens are stored as hashes.

use super::reach::{PushDevice, Reach};
use serde::{Deserialize, Serialize};
use spalla_shared::id::{Actor, NodeId, PersonId, RoleName, WorkItemId};
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Tokens that were created with one another. A bound, because the name of a removed token can be used again.
const TOKEN_CHAIN_MAX: usize = 16;
/// Name of the API token whose permissions operators of the control plane have.
pub const CLOUD_TOKEN: &str = "cloud";
/// How long before its end a token is reported, and how long afterwards.
pub const TOKEN_NOTICE_MS: u64 = 30 * 86_400_000;
/// How long before its end it is reported again, or for the first time if it was made for a month or less.
pub const TOKEN_REMINDER_MS: u64 = 7 * 86_400_000;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// By public key: Ed25519, lower-case hex. A gateway signs credentials and sessions with the private key, which never leaves it.
    #[serde(default)]
    pub signing_keys: BTreeMap<Arc<str>, SigningKey>,
    /// By person.
    #[serde(default)]
    pub accounts: BTreeMap<PersonId, Account>,
    /// One-time codes with which a person logs in and sets a password, by the SHA-256 of the code, lower-case hex.
    #[serde(default)]
    pub login_codes: BTreeMap<Arc<str>, LoginCode>,
    /// By the SHA-256 of the token, lower-case hex.
    #[serde(default)]
    pub api_tokens: BTreeMap<Arc<str>, ApiToken>,
    /// Sessions that ended before they expired, with the time of their expiry.
    #[serde(default)]
    pub ended_sessions: BTreeMap<Arc<str>, Timestamp>,
    /// Logins of machines without a browser, by the code that a person types into the web interface.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub machine_logins: BTreeMap<Arc<str>, MachineLogin>,
    /// The epoch of new accounts. Greater than those of all deleted accounts: a session of a deleted person must not be valid again when
    /// someone is declared with the same id.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub first_epoch: u64,
    /// The tokens whose end was reported, by name. Since semantics version 3.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub token_notices: BTreeMap<Arc<str>, TokenNotice>,
    /// When the next notice is due.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub token_review_at: Option<Timestamp>,
}

fn is_zero(number: &u64) -> bool {
    *number == 0
}

impl Identity {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// The account of a person; a new one if there is none.
    pub(crate) fn account_mut(&mut self, person: &PersonId) -> &mut Account {
        let first = Account { epoch: self.first_epoch, ..Account::default() };
        self.accounts.entry(person.clone()).or_insert(first)
    }

    pub(crate) fn remove_account(&mut self, person: &str) {
        if let Some(account) = self.accounts.remove(person) {
            self.first_epoch = self.first_epoch.max(account.epoch + 1);
        }
    }

    /// The person who created the API token `actor`. If another token created it, the person behind that one.
    pub fn creator_of_token(&self, actor: &Actor) -> Option<&Actor> {
        let creator = |actor: &Actor| {
            let name = actor.as_str().strip_prefix("token:")?;
            self.api_tokens.values().find(|token| *token.name == *name).map(|token| &token.by)
        };
        std::iter::successors(creator(actor), |by| creator(by)).take(TOKEN_CHAIN_MAX).last()
    }

    /// The token with this name, also an expired one, and the hash of its secret.
    pub fn token_named(&self, name: &str) -> Option<(&Arc<str>, &ApiToken)> {
        self.api_tokens.iter().find(|(_, token)| *token.name == *name)
    }

    /// Whom the token belongs to. One from before semantics version 3 belongs to the person who created it, also through other tokens. If
    /// there is no such person, or it is the token of the control plane, it is a service token.
    pub fn kind_of(&self, token: &ApiToken) -> TokenKind {
        let parent = |child: &&ApiToken| {
            let (_, parent) = self.token_named(child.by.as_str().strip_prefix("token:").filter(|_| child.kind.is_none())?)?;
            // A younger one only has the name of a removed token.
            (parent.created_at <= child.created_at).then_some(parent)
        };
        let first = std::iter::successors(Some(token), parent).take(TOKEN_CHAIN_MAX).last().unwrap_or(token);
        let kind = first.kind.clone().unwrap_or_else(|| match first.by.as_str().strip_prefix("user:") {
            Some(owner) => TokenKind::Personal { owner: owner.into() },
            None => TokenKind::Service { known_to: first.by.as_str().strip_prefix("cloud:").map(PersonId::from).into_iter().collect() },
        });
        if *token.name == *CLOUD_TOKEN { TokenKind::Service { known_to: kind.people() } } else { kind }
    }

    /// Replaces the id of an erased person in what others still use.
    pub fn rename_person(&mut self, person: &str, pseudonym: &PersonId) {
        let is_person = |actor: &Actor| matches!(actor.as_str().split_once(':'), Some(("user" | "cloud", id)) if id == person);
        for token in self.api_tokens.values_mut() {
            if is_person(&token.by) {
                token.by = Actor::user(pseudonym);
            }
            if let Some(TokenKind::Service { known_to }) = &mut token.kind
                && known_to.remove(person)
            {
                known_to.insert(pseudonym.clone());
            }
        }
        self.login_codes.retain(|_, code| !is_person(&code.by));
        self.accounts.values_mut().for_each(|account| _ = account.known_to.remove(person));
    }

    /// Keys whose hex form starts with `prefix`.
    pub fn signing_keys_with(&self, prefix: &str) -> impl Iterator<Item = (&Arc<str>, &SigningKey)> {
        self.signing_keys.range(Arc::from(prefix)..).take_while(move |(key, _)| key.starts_with(prefix))
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SigningKey {
    pub node: NodeId,
    pub since: Timestamp,
}

/// The login of a person.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Account {
    /// argon2 PHC string. `None`: the person cannot log in with a password.
    #[serde(default)]
    pub password_hash: Option<Arc<str>>,
    /// Raised to end all sessions of the person: a session contains the epoch in which it started.
    #[serde(default)]
    pub epoch: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub provider: Option<Box<ProviderLink>>,
    /// An operator has removed the login. The person needs a login code, also if the identity provider still knows them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_blocked: bool,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub passkeys: Vec<Passkey>,
    /// Who has held its login code under four-eyes control, and so could have chosen its password.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub known_to: BTreeSet<PersonId>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reach: Option<Arc<Reach>>,
}

impl Account {
    pub fn push_devices(&self) -> &[PushDevice] {
        self.reach.as_ref().map_or(&[], |reach| &reach.devices)
    }

    /// Messages contain links that answer as the person, so their devices end whenever somebody else may hold one.
    pub(crate) fn remove_push_devices(&mut self) {
        if let Some(reach) = &mut self.reach {
            Arc::make_mut(reach).devices.clear();
        }
    }
}

/// A key pair on a device of a person. The private key never leaves the device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Passkey {
    /// Chosen by the device; lower-case hex, as all binary fields.
    pub id: Arc<str>,
    /// Random, the same for all passkeys of a person: devices keep it in place of a name.
    pub user: Arc<str>,
    /// The public key and the counter of the device, as the gateway encodes them.
    pub key: Arc<str>,
    /// The domain for which browsers use the passkey.
    pub domain: Arc<str>,
    /// Chosen by the person.
    pub name: Arc<str>,
    pub created_at: Timestamp,
}

/// The account of a person at the identity provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProviderLink {
    /// The issuer, and the id of the person there.
    pub subject: Arc<str>,
    /// From the groups of the person.
    pub roles: Vec<RoleName>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LoginCode {
    pub person: PersonId,
    pub expires_at: Timestamp,
    pub by: Actor,
    /// It was sent to the person, and `by` has not seen it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_mailed: bool,
}

/// A token with which a program uses the API.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiToken {
    /// Unique. Its actor is `token:<name>`.
    pub name: Arc<str>,
    pub allows: Vec<Verb>,
    /// Where the token may be used; empty: everywhere.
    #[serde(default)]
    pub sites: Vec<Arc<str>>,
    /// Or when it was last renewed.
    pub created_at: Timestamp,
    pub expires_at: Timestamp,
    pub by: Actor,
    /// `None` before semantics version 3: see [`Identity::kind_of`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kind: Option<TokenKind>,
}

impl ApiToken {
    /// From when the end of the token is reported. `None`: it was made for a week or less, and ends on purpose.
    pub fn notice_at(&self) -> Option<Timestamp> {
        [TOKEN_NOTICE_MS, TOKEN_REMINDER_MS].into_iter().map(|ms| self.before_end(ms)).find(|start| *start > self.created_at)
    }

    pub fn before_end(&self, ms: u64) -> Timestamp {
        Timestamp(self.expires_at.millis().saturating_sub_unsigned(ms))
    }

    /// Whether the end of the token is reported: before it, or in the month after it.
    pub fn needs_renewal(&self, now: Timestamp) -> bool {
        self.notice_at().is_some_and(|start| start <= now && now < self.expires_at.plus(TOKEN_NOTICE_MS))
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TokenKind {
    /// Allows no more than its owner may do at that moment, and ends with their login.
    Personal { owner: PersonId },
    /// Belongs to the organisation, and outlasts those who made it. `known_to`: the people who have received its secret.
    Service { known_to: BTreeSet<PersonId> },
}

impl TokenKind {
    pub fn owner(&self) -> Option<&PersonId> {
        if let Self::Personal { owner } = self { Some(owner) } else { None }
    }

    /// Who can act with the token.
    pub fn people(&self) -> BTreeSet<PersonId> {
        match self {
            Self::Personal { owner } => BTreeSet::from([owner.clone()]),
            Self::Service { known_to } => known_to.clone(),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TokenNotice {
    pub task: WorkItemId,
    /// Of the token. A renewal ends the notice.
    pub expires_at: Timestamp,
    pub announced_at: Timestamp,
}

/// Gives a program access, or access for longer. Hashes are the SHA-256 of the secret, lower-case hex.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TokenChange {
    Add {
        hash: Arc<str>,
        token: ApiToken,
    },
    Renew {
        name: Arc<str>,
        /// Of the token that is meant: another one can get its name while the change waits for an approval.
        hash: Arc<str>,
        until: Timestamp,
        /// Replaces the secret.
        new_hash: Option<Arc<str>>,
        /// Makes a personal token a service token.
        to_service: bool,
    },
}

impl TokenChange {
    pub fn name(&self) -> &Arc<str> {
        match self {
            Self::Add { token, .. } => &token.name,
            Self::Renew { name, .. } => name,
        }
    }
}

/// A machine without a browser asks a person to log it in (as in RFC 8628).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MachineLogin {
    /// SHA-256 of the secret with which the machine asks for its session, lower-case hex.
    pub secret: Arc<str>,
    /// What the machine calls itself.
    pub name: Arc<str>,
    /// Network address from which it sent the request.
    pub address: Arc<str>,
    pub requested_at: Timestamp,
    pub expires_at: Timestamp,
    pub answer: MachineLoginAnswer,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum MachineLoginAnswer {
    #[default]
    Pending,
    Refused,
    /// `epoch`: of the person's account at that time. Ending their sessions also ends this.
    Allowed {
        person: PersonId,
        epoch: u64,
    },
}
