//! Why a server has not accepted a message, and what follows from it.

use spalla_shared::problem::Problem;
use std::time::Duration;

/// Status of a problem after which another attempt may succeed.
pub(super) const TEMPORARY: i64 = 503;
pub(super) const REFUSED: i64 = 502;

/// Why a message is not delivered.
#[derive(Clone, Debug)]
pub struct NotSent {
    pub problem: Problem,
    /// It is tried again without another call.
    pub is_queued: bool,
}

impl From<Problem> for NotSent {
    fn from(problem: Problem) -> Self {
        Self { problem, is_queued: false }
    }
}

#[derive(Clone, Debug)]
pub(super) struct Failure {
    pub problem: Problem,
    /// Other recipients may still be accepted.
    pub may_be_about_recipient: bool,
    /// The server works, and has asked for a later attempt: greylisting, a full mailbox, a rate limit.
    pub is_deferral: bool,
    /// The pause that it has asked for.
    pub pause: Duration,
}

impl Failure {
    pub fn temporary(cause: &str) -> Self {
        Problem::standard("communication", TEMPORARY, format!("the mail server did not accept the message: {cause}")).into()
    }

    pub fn permanent(cause: &str) -> Self {
        Problem::standard("configuration", REFUSED, format!("the mail server did not accept the message: {cause}")).into()
    }

    pub fn is_temporary(&self) -> bool {
        self.problem.status == TEMPORARY
    }

    pub fn detail(&self) -> &str {
        self.problem.detail.as_deref().unwrap_or_default()
    }

    /// For a message that the queue has taken.
    pub fn queued(&self) -> NotSent {
        let detail = format!("{}; it waits in the queue of this gateway, and is tried again", self.detail());
        NotSent { problem: Problem::standard("communication", TEMPORARY, detail), is_queued: true }
    }
}

impl From<Problem> for Failure {
    fn from(problem: Problem) -> Self {
        Self { problem, may_be_about_recipient: false, is_deferral: false, pause: Duration::ZERO }
    }
}

/// Whether the server has refused the recipient or the message for good.
pub fn is_refusal(problem: &Problem) -> bool {
    problem.status == REFUSED
}

pub(super) fn configuration(detail: String) -> Problem {
    Problem::standard("configuration", 500, detail)
}
