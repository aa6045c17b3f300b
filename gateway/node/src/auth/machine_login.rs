//! Logs in machines without a browser, as RFC 8628 describes. The machine shows a short code; a person types it into the web interface of any
//! gateway and allows the login. The request is in the log, so the machine can ask every gateway for its session. Needs a quorum.
//!
//! The short code alone gives no access: only the machine has the secret that belongs to it.

use super::{Authenticator, Login, LoginError};
use spalla_broker::connection_quota::network_of;
use spalla_broker::login_throttle::{LoginAttempt, LoginOrigin};
use spalla_engine::command::IdentityCommand;
use spalla_engine::core::semantics;
use spalla_engine::people::identity::{MACHINE_LOGIN_MAX_MS, MACHINE_LOGINS_MAX};
use spalla_engine::state::identity::{MachineLogin, MachineLoginAnswer};
use spalla_service::random_secret::{hash_secret, new_secret};
use spalla_shared::id::PersonId;
use spalla_shared::semantics::MACHINE_LOGINS;
use spalla_shared::time::Timestamp;
use std::net::IpAddr;
use std::sync::Arc;

/// Without vowels, so that no words appear, and without letters that look alike (RFC 8628, section 6.1).
const CODE_LETTERS: &[u8; 20] = b"BCDFGHJKLMNPQRSTVWXZ";
const CODE_LEN: usize = 8;
/// Longest name of a machine, characters.
const NAME_LEN_MAX: usize = 64;

/// What the machine needs to continue.
#[derive(Debug)]
pub struct NewMachineLogin {
    /// For the person, as in `WDJB-MJHT`.
    pub code: String,
    /// For the machine.
    pub secret: String,
    pub expires_at: Timestamp,
}

impl Authenticator {
    /// `name`: what the machine calls itself. Anyone can send this request, so repeated ones from one address must wait.
    pub async fn request_machine_login(&self, name: &str, address: IpAddr) -> Result<NewMachineLogin, LoginError> {
        let origin = LoginOrigin::new(None, "machine", network_of(address));
        let Some(attempt) = LoginAttempt::start(&self.machine_throttle, &origin) else { return Err(LoginError::TooManyRequests) };
        {
            let state = self.group.state().read();
            semantics::require(&state, MACHINE_LOGINS)?;
            // Not left to `apply`, because a rejected command is in the log as well.
            let now = self.group.now();
            if state.count_valid_machine_logins(now) >= MACHINE_LOGINS_MAX {
                return Err(LoginError::TooManyRequests);
            }
        }
        attempt.fail();
        let letters = (0..CODE_LEN).map(|_| char::from(CODE_LETTERS[rand::random_range(0..CODE_LETTERS.len())]));
        let code: Arc<str> = letters.collect::<String>().into();
        let secret = new_secret("");
        let requested_at = self.group.now();
        // The time of the log entry can be a little earlier than this clock.
        let expires_at = requested_at.plus(MACHINE_LOGIN_MAX_MS - 5_000);
        let login = MachineLogin {
            secret: hash_secret(&secret).into(),
            name: name
                .chars()
                .filter(|letter| letter.is_alphanumeric() || "-_.@ ".contains(*letter))
                .take(NAME_LEN_MAX)
                .collect::<String>()
                .into(),
            address: address.to_canonical().to_string().into(),
            requested_at,
            expires_at,
            answer: MachineLoginAnswer::Pending,
        };
        self.commit(IdentityCommand::AddMachineLogin { code: code.clone(), login }).await?;
        let (first, second) = code.split_at(CODE_LEN / 2);
        Ok(NewMachineLogin { code: format!("{first}-{second}"), secret, expires_at })
    }

    /// The session of the machine, or `None` while no person has answered. Each login yields one session.
    pub async fn take_machine_session(&self, code: &str, secret: &str) -> Result<Option<Login>, LoginError> {
        let code = normalized(code);
        let login = self.wait_for(|state| state.machine_login(&code).cloned()).await;
        let login = login.filter(|login| *login.secret == hash_secret(secret) && login.expires_at > self.group.now());
        match login.ok_or(LoginError::InvalidMachineCode)?.answer {
            MachineLoginAnswer::Pending => Ok(None),
            MachineLoginAnswer::Refused => Err(LoginError::Refused),
            MachineLoginAnswer::Allowed { .. } => self.propose(IdentityCommand::UseMachineLogin { code }).await.map(Some),
        }
    }

    /// The request with the code that `person` has typed. Wrong codes delay further attempts.
    pub async fn find_machine_login(&self, code: &str, person: &str, address: IpAddr) -> Result<(Arc<str>, MachineLogin), LoginError> {
        let origin = LoginOrigin::new(Some(person), "", network_of(address));
        let Some(attempt) = LoginAttempt::start(&self.machine_throttle, &origin) else { return Err(LoginError::TooManyRequests) };
        let code = normalized(code);
        let login = self.wait_for(|state| state.machine_login(&code).cloned()).await;
        let is_open = |login: &MachineLogin| login.answer == MachineLoginAnswer::Pending && login.expires_at > self.group.now();
        match login.filter(is_open) {
            Some(login) => Ok((code, login)),
            None => {
                attempt.fail();
                Err(LoginError::InvalidMachineCode)
            }
        }
    }

    pub async fn answer_machine_login(&self, code: &str, person: &PersonId, allow: bool, address: IpAddr) -> Result<(), LoginError> {
        let (code, _) = self.find_machine_login(code, person, address).await?;
        self.commit(IdentityCommand::AnswerMachineLogin { code, person: person.clone(), allow }).await.map(drop)
    }
}

/// People type codes in small letters, and with or without the dash.
fn normalized(code: &str) -> Arc<str> {
    code.chars().filter(char::is_ascii_alphabetic).take(CODE_LEN + 1).map(|letter| letter.to_ascii_uppercase()).collect::<String>().into()
}

#[cfg(test)]
mod tests {
    #[test]
    fn codes_can_be_typed_in_any_form() {
        for typed in ["WDJB-MJHT", "wdjbmjht", " wdjb mjht "] {
            assert_eq!(&*super::normalized(typed), "WDJBMJHT");
        }
    }
}
