//! The only place that reads a fact from one of Spalla's own English sentences.
//!
//! Released versions have stored these sentences in audit records and in the state, or send them to other gateways, without a code beside
//! them. Their wording can therefore never change. Give every new fact a code or a field instead of adding a reader here.

/// Begins the problem of a record in another access control system that is still there, with the cards that it had.
pub const CARD_REFUSED: &str = "a new card is refused: ";
/// Begins the problem that a gateway reports for the test of a connection if the system has refused the login.
pub const LOGIN_REFUSED: &str = "the system refuses the login";
/// Is part of the problem of a call that the certificate of the server has ended.
const NOT_TRUSTED: &str = "is not trusted, so nothing was sent";
/// Begins the detail of a command that a device has refused.
pub const COMMAND_REJECTED: &str = "the device rejected the command: ";

/// Why the test of a connection has failed at a gateway.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CheckFailure {
    LoginRefused,
    UntrustedCertificate,
    Other,
}

/// The note that the ready flows `open-door` and `open-for-responders` write.
#[derive(Debug, PartialEq, Eq)]
pub struct OpeningNote<'a> {
    pub is_confirmed: bool,
    /// What the person has typed.
    pub reason: &'a str,
}

/// The note that the ready flow `alarm` writes.
#[derive(Debug, PartialEq, Eq)]
pub struct AcknowledgementNote<'a> {
    /// The code of the alarm.
    pub alarm: &'a str,
    /// Empty, or a colon and what the guard has typed.
    pub comment: &'a str,
}

/// The reason of the other system, if the problem of a record is that it has refused only a new card.
pub fn read_card_refusal(problem: &str) -> Option<&str> {
    problem.strip_prefix(CARD_REFUSED)
}

pub fn read_check_failure(problem: &str) -> CheckFailure {
    if problem.starts_with(LOGIN_REFUSED) {
        CheckFailure::LoginRefused
    } else if problem.contains(NOT_TRUSTED) {
        CheckFailure::UntrustedCertificate
    } else {
        CheckFailure::Other
    }
}

/// What a device has answered to a command that it refused.
pub fn read_device_answer(detail: &str) -> Option<&str> {
    detail.strip_prefix(COMMAND_REJECTED)
}

pub fn read_opening_note(text: &str) -> OpeningNote<'_> {
    let (outcome, reason) = text.split_once(": ").unwrap_or_default();
    OpeningNote { is_confirmed: outcome.starts_with("opened "), reason }
}

pub fn read_acknowledgement_note(text: &str) -> Option<AcknowledgementNote<'_>> {
    let (alarm, comment) = text.strip_prefix("alarm “")?.split_once("” acknowledged")?;
    Some(AcknowledgementNote { alarm, comment })
}

/// The code for the problem of a record that a feed has skipped, if it has one.
pub fn read_skip_reason(problem: &str) -> Option<&'static str> {
    match problem {
        "it has no id" => Some("no-id"),
        "its id belongs to a person with another name" => Some("other-name"),
        _ => None,
    }
}
