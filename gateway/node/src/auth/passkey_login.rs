//! Registers passkeys of people, and logs them in with one. A login needs no quorum.

use super::passkeys::{PasskeyError, Passkeys};
use super::session_token::Session;
use super::signed_claims::SESSION_MS;
use super::{Authenticator, Login, LoginError};
use serde_json::Value;
use spalla_broker::connection_quota::network_of;
use spalla_broker::login_throttle::{LoginAttempt, LoginOrigin};
use spalla_engine::command::IdentityCommand;
use spalla_engine::core::semantics;
use spalla_engine::people::identity;
use spalla_engine::state::identity::Passkey;
use spalla_shared::id::PersonId;
use spalla_shared::semantics::PASSKEYS;
use std::net::IpAddr;

/// How old a session may be to register a passkey, which outlives it: a stolen session must not become a lasting access.
const RECENT_LOGIN_MS: u64 = 15 * 60_000;

impl Authenticator {
    fn passkeys(&self) -> Result<&Passkeys, LoginError> {
        Ok(self.passkeys.as_ref().ok_or(PasskeyError::Unavailable)?)
    }

    pub fn has_passkeys(&self) -> bool {
        self.passkeys.is_some()
    }

    pub fn passkeys_of(&self, person: &str) -> Vec<Passkey> {
        self.group.state().read().account_of(person).map(|account| account.passkeys.clone()).unwrap_or_default()
    }

    pub fn start_passkey_registration(&self, session: &Session) -> Result<Value, LoginError> {
        semantics::require(&self.group.state().read(), PASSKEYS)?;
        if session.expires_at.since(self.group.now()) + RECENT_LOGIN_MS < SESSION_MS {
            return Err(LoginError::OldSession);
        }
        let name = self.group.state().read().person(&session.person).map(|person| person.name.clone()).unwrap_or_default();
        Ok(self.passkeys()?.start_registration(&session.person, &name, &self.passkeys_of(&session.person))?)
    }

    /// `answer`: of the browser. `origins`: addresses of this gateway.
    pub async fn add_passkey(&self, person: &PersonId, name: &str, answer: &Value, origins: &[String]) -> Result<(), LoginError> {
        let passkey = self.passkeys()?.finish_registration(person, name, answer, origins, self.group.now())?;
        self.commit(IdentityCommand::AddPasskey { person: person.clone(), passkey }).await.map(drop)
    }

    pub async fn remove_passkey(&self, person: &PersonId, id: &str) -> Result<(), LoginError> {
        self.commit(IdentityCommand::RemovePasskey { person: person.clone(), id: id.into() }).await.map(drop)
    }

    pub fn start_passkey_login(&self) -> Result<Value, LoginError> {
        Ok(self.passkeys()?.start_login()?)
    }

    pub fn log_in_with_passkey(&self, answer: &Value, origins: &[String], address: IpAddr) -> Result<Login, LoginError> {
        let find = |id: &str| {
            let state = self.group.state().read();
            identity::find_passkey(&state, id).map(|(person, epoch, passkey)| ((person.clone(), epoch), passkey.clone()))
        };
        let origin = LoginOrigin::new(None, "passkey", network_of(address));
        let Some(attempt) = LoginAttempt::start(&self.throttle, &origin) else { return Err(LoginError::TooManyRequests) };
        match self.passkeys()?.finish_login(answer, origins, find) {
            Ok((person, epoch)) => {
                attempt.succeed();
                self.start_session(&person, epoch)
            }
            Err(error) => {
                attempt.fail();
                Err(error.into())
            }
        }
    }
}
