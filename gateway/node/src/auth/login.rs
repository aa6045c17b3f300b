//! Logs people in. A correct password is sufficient, so this also works while the mesh has no quorum; login codes need one.

use super::principal::may_still_invite;
use super::session_token::Session;
use super::signed_claims::{KIOSK_SESSION_MS, SESSION_MS};
use super::{Authenticator, PasskeyError, provided_person};
use spalla_broker::connection_quota::network_of;
use spalla_broker::login_throttle::{LoginAttempt, LoginOrigin};
use spalla_consensus::ProposeError;
use spalla_engine::command::IdentityCommand;
use spalla_engine::core::permission;
use spalla_engine::core::semantics;
use spalla_engine::people::identity;
use spalla_engine::{Accepted, Command, Rejection, State};
use spalla_service::passwords::{self, PasswordCheck};
use spalla_service::random_secret::hash_secret;
use spalla_service::single_sign_on::{ProvidedIdentity, SingleSignOnError, StartedSignOn};
use spalla_shared::id::{Actor, PersonId};
use spalla_shared::outside_text::has_placeholder;
use spalla_shared::semantics::PROVIDER_LOGINS;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

/// Time for a new login code to be replicated to all gateways.
const REPLICATION_TIMEOUT: Duration = Duration::from_millis(500);

/// A new session with its token.
#[derive(Debug)]
pub struct Login {
    pub session: Session,
    pub token: String,
}

#[derive(Debug, thiserror::Error)]
pub enum LoginError {
    /// Does not reveal whether the person exists.
    #[error("wrong name or password")]
    Wrong,
    #[error("too many wrong passwords; try again in a few seconds")]
    Delayed,
    #[error("this login code is not valid: it is mistyped, was used or has expired; ask an operator for a new one")]
    InvalidCode,
    #[error("this code is not valid: it was used or has expired; start the login on the machine again")]
    InvalidMachineCode,
    #[error("the login was refused in the web interface")]
    Refused,
    #[error("too many requests or wrong codes; try again in a few seconds")]
    TooManyRequests,
    #[error("too many logins at the same time; try again in a few seconds")]
    Busy,
    #[error("{0}")]
    InvalidPassword(String),
    #[error("you are the first operator: enter your e-mail address or a user name, and choose a password")]
    IncompleteSetup,
    #[error("log out and in again first: a new passkey needs a login in the last 15 minutes")]
    OldSession,
    #[error(transparent)]
    Passkey(#[from] PasskeyError),
    #[error(transparent)]
    SingleSignOn(#[from] SingleSignOnError),
    #[error(transparent)]
    Rejected(#[from] Rejection),
    #[error(transparent)]
    Propose(#[from] ProposeError),
    #[error("{0}")]
    Internal(String),
}

impl Authenticator {
    /// `address`: where the request comes from. Wrong passwords delay further attempts for this person and address.
    pub async fn log_in(&self, person: &str, password: &str, address: IpAddr) -> Result<Login, LoginError> {
        let person = &*account_id(&self.group.state().read(), person);
        let origin = LoginOrigin::new(Some(person), "", network_of(address));
        let Some(attempt) = LoginAttempt::start(&self.throttle, &origin) else { return Err(LoginError::Delayed) };
        let account = self.group.state().read().account_of(person).cloned().unwrap_or_default();
        let check = match account.password_hash {
            Some(hash) => self.passwords.check(person, &hash, password.as_bytes()).await,
            None => self.passwords.check_unknown_login(password.as_bytes()).await,
        };
        match check {
            PasswordCheck::Correct => {
                attempt.succeed();
                self.start_session(person, account.epoch)
            }
            PasswordCheck::Wrong => {
                attempt.fail();
                Err(LoginError::Wrong)
            }
            PasswordCheck::Busy => Err(LoginError::Busy),
        }
    }

    /// Uses up a one-time code, and sets a new password if there is one. The setup code of a new mesh creates `person`, its first operator.
    pub async fn log_in_with_code(&self, code: &str, person: Option<&str>, new_password: Option<&str>) -> Result<Login, LoginError> {
        let code: Arc<str> = hash_secret(code).into();
        let is_setup = self.setup_code.as_deref() == Some(&*code) && !self.group.state().read().has_any_account();
        if !is_setup {
            self.wait_for_code(&code).await?;
        }
        let password_hash = match new_password {
            Some(password) => Some(hash_new(password).await?),
            None => None,
        };
        if !is_setup {
            return self.propose(IdentityCommand::UseLoginCode { code, password_hash }).await;
        }
        let (Some(person), Some(password_hash)) = (person, password_hash) else { return Err(LoginError::IncompleteSetup) };
        self.propose(IdentityCommand::AddFirstOperator { person: person.into(), password_hash }).await
    }

    /// Requests without a valid code must neither reach the log nor cost a password hash.
    async fn wait_for_code(&self, code: &Arc<str>) -> Result<(), LoginError> {
        let now = self.group.now();
        let is_valid = |state: &State| state.login_code(code).map(|code| may_still_invite(state, &code.by, &code.person, now));
        if self.wait_for(is_valid).await == Some(true) { Ok(()) } else { Err(LoginError::InvalidCode) }
    }

    /// What `find` returns. A follower receives a new code a moment after the leader, so this waits a little for it.
    pub(super) async fn wait_for<T>(&self, find: impl Fn(&State) -> Option<T>) -> Option<T> {
        let mut found = None;
        let mut applied = self.group.applied();
        let replicated = applied.wait_for(|_| {
            found = find(&self.group.state().read());
            found.is_some()
        });
        drop(tokio::time::timeout(REPLICATION_TIMEOUT, replicated).await);
        found
    }

    /// Sets a new password and ends all other sessions of the person.
    pub async fn change_password(&self, person: &PersonId, old: &str, new: &str, address: IpAddr) -> Result<Login, LoginError> {
        self.log_in(person, old, address).await?;
        let password_hash = Some(hash_new(new).await?);
        self.propose(IdentityCommand::SetPassword { person: person.clone(), password_hash, by: Actor::user(person) }).await
    }

    pub async fn start_single_sign_on(&self) -> Result<StartedSignOn, LoginError> {
        Ok(self.single_sign_on().ok_or(SingleSignOnError::NotConfigured)?.start().await?)
    }

    /// Each request leads to one at the provider, so wrong codes delay further attempts from this address.
    pub async fn finish_single_sign_on(&self, code: &str, secret: &str, address: IpAddr) -> Result<Login, LoginError> {
        let provider = self.single_sign_on().ok_or(SingleSignOnError::NotConfigured)?;
        let origin = LoginOrigin::new(None, "single sign-on", network_of(address));
        let Some(attempt) = LoginAttempt::start(&self.throttle, &origin) else { return Err(LoginError::TooManyRequests) };
        match provider.finish(code, secret).await {
            Ok(identity) => {
                attempt.succeed();
                self.log_in_with_provider(identity).await
            }
            Err(error) => {
                attempt.fail();
                Err(error.into())
            }
        }
    }

    /// Needs a quorum only if something about the person has changed.
    async fn log_in_with_provider(&self, provided: ProvidedIdentity) -> Result<Login, LoginError> {
        if has_placeholder(&provided.person) {
            return Err(Rejection::new(
                "invalid",
                "this user id contains a placeholder of flows, such as `spalla-link[`; choose another one",
            )
            .into());
        }
        let (person, known) = {
            let state = self.group.state().read();
            semantics::require(&state, PROVIDER_LOGINS)?;
            let linked = identity::linked_account(&state, &provided.subject, &provided.roles);
            (provided_person::resolve(&state, &provided)?, linked.map(|(person, epoch)| (person.clone(), epoch)))
        };
        let ProvidedIdentity { subject, name, roles, .. } = provided;
        match known {
            Some((person, epoch)) => self.start_session(&person, epoch),
            None => self.propose(IdentityCommand::LogInWithProvider { subject, person, name, roles }).await,
        }
    }

    pub(super) fn start_session(&self, person: &str, epoch: u64) -> Result<Login, LoginError> {
        let duration_ms = if permission::is_only_kiosk(&self.group.state().read(), person) { KIOSK_SESSION_MS } else { SESSION_MS };
        let session = Session::start(person, epoch, self.group.now().plus(duration_ms));
        let token = session.sign(&self.signing_key.current()).ok_or_else(|| LoginError::Internal("cannot encode the session".into()))?;
        Ok(Login { session, token })
    }

    /// Proposes a command that returns an account, and starts a session for it.
    pub(super) async fn propose(&self, command: IdentityCommand) -> Result<Login, LoginError> {
        let Accepted::Account { person, epoch } = self.commit(command).await? else {
            return Err(LoginError::Internal("the command did not return an account".into()));
        };
        self.start_session(&person, epoch)
    }

    /// Returns when this gateway has applied the command.
    pub(super) async fn commit(&self, command: IdentityCommand) -> Result<Accepted, LoginError> {
        let receipt = self.group.propose(Command::Identity(command)).await?;
        let accepted = receipt.reply?;
        let _ = self.group.applied().wait_for(|applied| *applied >= receipt.index).await;
        Ok(accepted)
    }
}

async fn hash_new(password: &str) -> Result<Arc<str>, LoginError> {
    passwords::check_length(password).map_err(LoginError::InvalidPassword)?;
    passwords::hash_in_background(password).await.map_err(LoginError::Internal)
}

/// Phones begin a name with a capital letter, and people know their address better than their id.
fn account_id(state: &State, typed: &str) -> PersonId {
    let found = [state.find_person_by_id(typed), state.find_person_by_current_name(typed)];
    found.into_iter().flatten().map(|person| &person.id).find(|id| state.has_password(id)).map_or_else(|| typed.into(), PersonId::clone)
}
