//! Who makes a request: a person with a session, a program with an API token, or somebody with access to the files of this gateway.
//!
//! ```text
//! password, login code or machine login -> Authenticator -> session --.
//! API token (`spalla token create`) ----------------------------------+-> Authenticator::authenticate -> Principal -> permissions
//! the file `api.token`, at its own gateway only ----------------------'
//! ```

mod audit_checkpoint;
pub mod credential_token;
mod key_registration;
mod login;
mod machine_login;
mod passkey_login;
mod passkeys;
mod principal;
mod provided_person;
mod providers;
mod rotation;
pub mod safe_link;
pub mod session_token;
pub mod signed_claims;
pub mod visit_link;
pub mod work_item_link;

pub use audit_checkpoint::{checkpoint_signer, is_checkpoint_signed};
pub use key_registration::register_signing_key;
pub use login::{Login, LoginError};
pub use passkeys::{PasskeyError, Passkeys};
pub use principal::{Principal, PrincipalKind};
pub use providers::Providers;
pub use rotation::{GatewayKey, Rotation, RotationError};

use parking_lot::{Mutex, RwLock};
use session_token::{Session, SessionError};
use sha2::{Digest, Sha256};
use spalla_broker::login_throttle::LoginThrottle;
use spalla_consensus::GroupRef;
use spalla_engine::State;
use spalla_engine::state::credential::Credential;
use spalla_service::passwords::PasswordChecker;
use spalla_service::random_secret::SECRET_LEN;
use spalla_service::single_sign_on::SingleSignOn;
use spalla_shared::id::{Actor, NodeId};
use tokio::sync::Semaphore;

/// Records of failed logins.
const THROTTLE_LEN_MAX: usize = 10_000;
/// Requests that wait until their token is known.
const UNKNOWN_TOKENS_MAX: usize = 64;
/// Start of an API token, so that people and secret scanners recognise it.
pub const API_TOKEN_PREFIX: &str = "spt_";

/// Authenticates requests with the replicated accounts and keys, also while this gateway is disconnected.
pub struct Authenticator {
    node: NodeId,
    /// The mesh group.
    group: GroupRef,
    /// SHA-256 of the content of `api.token_file`.
    local_token: RwLock<[u8; 32]>,
    /// SHA-256 of the code with which the first operator of a new mesh logs in, lower-case hex.
    setup_code: Option<String>,
    signing_key: GatewayKey,
    passwords: PasswordChecker,
    throttle: Mutex<LoginThrottle>,
    unknown_tokens: Semaphore,
    /// Requests for the login of machines, and wrong codes that people type for them.
    machine_throttle: Mutex<LoginThrottle>,
    providers: Option<Providers>,
    /// `None`: browsers reach this gateway by its IP address only.
    passkeys: Option<Passkeys>,
    /// Allows one rotation at a time.
    rotation: tokio::sync::Mutex<()>,
}

impl Authenticator {
    pub fn new(node: NodeId, group: GroupRef, local_token: &str, setup_code: Option<String>, signing_key: GatewayKey) -> Self {
        let local_token = RwLock::new(Sha256::digest(local_token.as_bytes()).into());
        let throttle = || Mutex::new(LoginThrottle::new(THROTTLE_LEN_MAX));
        Self {
            node,
            group,
            local_token,
            setup_code,
            signing_key,
            passwords: PasswordChecker::default(),
            throttle: throttle(),
            unknown_tokens: Semaphore::new(UNKNOWN_TOKENS_MAX),
            machine_throttle: throttle(),
            providers: None,
            passkeys: None,
            rotation: Default::default(),
        }
    }

    /// Also accepts people whom an identity provider has authenticated.
    pub fn with_single_sign_on(self, providers: Providers) -> Self {
        Self { providers: Some(providers), ..self }
    }

    pub fn with_passkeys(self, passkeys: Option<Passkeys>) -> Self {
        Self { passkeys, ..self }
    }

    pub fn single_sign_on(&self) -> Option<std::sync::Arc<SingleSignOn>> {
        self.providers.as_ref()?.current()
    }

    /// The text of the QR code of `credential`, signed by this gateway.
    pub fn credential_token(&self, credential: &Credential, issuer: &str) -> Result<String, credential_token::TokenError> {
        credential_token::sign(&credential_token::Content::of(credential, issuer), &self.signing_key.current())
    }

    /// The credential that the text of a QR code proves. Neither its validity period nor a revocation are checked.
    pub fn read_credential(&self, token: &str) -> Result<credential_token::Verified, credential_token::TokenError> {
        let state = self.group.state().read();
        credential_token::decode(token, |key| signed_claims::public_keys(&state, signed_claims::Purpose::Credential, key))
    }

    /// The path of a link, `/a/TOKEN`, signed by this gateway. `None` if it cannot be encoded.
    pub fn work_item_link(&self, link: &work_item_link::WorkItemLink) -> Option<String> {
        link.path(&self.signing_key.current())
    }

    /// As [`Self::visit_token`].
    pub fn safe_token(&self, link: &safe_link::SafeLink) -> Option<String> {
        link.token(&self.signing_key.current())
    }

    /// The token of a link, signed by this gateway. `None` if it cannot be encoded.
    pub fn visit_token(&self, link: &visit_link::VisitLink) -> Option<String> {
        link.token(&self.signing_key.current())
    }

    /// A caller that was authenticated earlier, with the rights of this moment: for streams. `None`: their session or token has ended.
    pub fn refresh(&self, principal: &Principal) -> Option<Principal> {
        let now = self.group.now();
        principal.refreshed(&self.group.state().read(), now)
    }

    /// See [`Principal::of_cloud_operator`].
    pub fn cloud_operator(&self, name: &str, is_responder: bool) -> Result<Principal, String> {
        let now = self.group.now();
        Principal::of_cloud_operator(&self.group.state().read(), name, is_responder, now)
    }

    /// The error names what is wrong with the token. Another gateway may have issued it a moment ago, so this waits a little for a token
    /// that is not known here.
    pub async fn authenticate(&self, token: &str) -> Result<Principal, String> {
        // Compares digests, so that the duration reveals nothing about the expected token.
        let digest: [u8; 32] = Sha256::digest(token.as_bytes()).into();
        let mut checked = self.check(&self.group.state().read(), token, &digest);
        if checked.as_ref().is_err_and(|error| error.may_be_new)
            && let Ok(_permit) = self.unknown_tokens.try_acquire()
        {
            let known = |state: &State| self.check(state, token, &digest).ok();
            checked = self.wait_for(known).await.map_or(checked, Ok);
        }
        checked.map_err(|error| error.reason)
    }

    fn check(&self, state: &State, token: &str, digest: &[u8; 32]) -> Result<Principal, TokenError> {
        let now = self.group.now();
        if token.starts_with(session_token::PREFIX) {
            let session = Session::verify(token, state, now).map_err(|error| TokenError {
                reason: format!("{error}; log in again with `spalla login`"),
                may_be_new: error == SessionError::Unknown,
            })?;
            return Ok(Principal::new(Actor::user(&session.person), PrincipalKind::Person(session)));
        }
        if *digest == *self.local_token.read() {
            return Ok(Principal::new(Actor::new(format!("local:{}", self.node)), PrincipalKind::Local));
        }
        let hash = hex::encode(digest);
        if let Some(principal) = Principal::of_token(state, &hash, now) {
            return Ok(principal);
        }
        let ended = |reason: String| Err(TokenError { reason, may_be_new: false });
        match state.token_with_hash(hash.as_str()) {
            Some(token) if token.expires_at > now => ended("the owner of this API token has left, or their login was removed".into()),
            Some(token) if token.needs_renewal(now) => {
                ended(format!("the API token has expired; renew it with `spalla token renew {}`", token.name))
            }
            Some(_) => ended("the API token has expired; create a new one with `spalla token create`".into()),
            None => Err(TokenError {
                reason: format!(
                    "the token is not valid at gateway {}: it was removed, or it is the token file of another gateway; log in with `spalla login`",
                    self.node
                ),
                may_be_new: token.starts_with(API_TOKEN_PREFIX) && token.len() == API_TOKEN_PREFIX.len() + 2 * SECRET_LEN,
            }),
        }
    }
}

/// Why a token is not accepted.
struct TokenError {
    reason: String,
    /// Another gateway may have issued the token a moment ago.
    may_be_new: bool,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::effects::test_support::LocalGroup;
    use spalla_engine::state::identity::{Account, ApiToken, SigningKey};
    use spalla_service::random_secret::{hash_secret, new_secret};
    use spalla_shared::time::Timestamp;

    #[tokio::test]
    async fn a_token_that_another_gateway_has_just_issued_is_accepted() {
        let group = LocalGroup::new(1, &[]);
        let key = signed_claims::signing_key(&"07".repeat(32)).unwrap();
        let public = SigningKey { node: NodeId(2), since: Timestamp(0) };
        group.change(|state| state.identity.signing_keys.insert(signed_claims::public_key(&key).into(), public));
        let expires_at = spalla_broker::clock::wall_now().plus(60_000);
        let session = Session::start("anna", 0, expires_at).sign(&key).unwrap();
        let secret = new_secret(API_TOKEN_PREFIX);
        let authenticator = Authenticator::new(NodeId(1), group.clone(), "local", None, key.into());

        let applied_later = async {
            tokio::task::yield_now().await;
            group.change(|state| state.identity.accounts.insert("anna".into(), Account::default()));
            let token = ApiToken {
                name: "erp".into(),
                allows: Vec::new(),
                sites: Vec::new(),
                created_at: Timestamp(0),
                expires_at,
                by: Actor::system(),
                kind: None,
            };
            group.change(|state| state.identity.api_tokens.insert(hash_secret(&secret).into(), token));
        };
        let (person, program, ()) = tokio::join!(authenticator.authenticate(&session), authenticator.authenticate(&secret), applied_later);
        assert_eq!(person.unwrap().actor.as_str(), "user:anna");
        assert_eq!(program.unwrap().actor.as_str(), "token:erp");
        assert!(authenticator.authenticate(&new_secret(API_TOKEN_PREFIX)).await.unwrap_err().contains("not valid at gateway"));
    }
}
