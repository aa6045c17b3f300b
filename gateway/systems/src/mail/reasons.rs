//! The reasons with which providers ask for a later attempt, whatever status comes with them. Gmail reports a rate limit with 403, and
//! mail servers report a daily limit with a code that otherwise means "never".

use spalla_shared::value::Value;

/// From the standard errors of Google's APIs, and Gmail's guide to its errors.
const GOOGLE: [&str; 14] = [
    "ABORTED",
    "RATE_LIMIT_EXCEEDED",
    "RESOURCE_EXHAUSTED",
    "UNAVAILABLE",
    "concurrentLimitExceeded",
    "dailyLimitExceeded",
    "limitExceeded",
    "quotaExceeded",
    "rateLimitExceeded",
    "rateLimitExceededUnreg",
    "servingLimitExceeded",
    "userRateLimitExceeded",
    "userRateLimitExceededUnreg",
    "variableTermLimitExceeded",
];
/// From the errors of Microsoft Graph, and the response codes of Exchange, which Graph passes on.
const MICROSOFT: [&str; 24] = [
    "ApplicationThrottled",
    "ErrorADOperation",
    "ErrorADUnavailable",
    "ErrorConnectionFailed",
    "ErrorExceededConnectionCount",
    "ErrorExceededMessageLimit",
    "ErrorInsufficientResources",
    "ErrorInternalServerTransientError",
    "ErrorIrresolvableConflict",
    "ErrorMailboxFailover",
    "ErrorMailboxMoveInProgress",
    "ErrorMailboxStoreUnavailable",
    "ErrorNoRespondingCASInDestinationSite",
    "ErrorNotEnoughMemory",
    "ErrorServerBusy",
    "ErrorStaleObject",
    "ErrorSubmissionQuotaExceeded",
    "ErrorTimeoutExpired",
    "ErrorTooManyObjectsOpened",
    "activityLimitReached",
    "resourceBeingProvisioned",
    "serviceNotAvailable",
    "serviceReadOnly",
    "throttledRequest",
];
/// Parts of a reply with a code from 500: enhanced codes that RFC 3463 defines as transient, and the texts of Gmail and Exchange Online.
const SMTP: [(&str, Limited); 8] = [
    ("SubmissionQuotaExceeded", Limited::Sender),
    ("Daily SMTP relay", Limited::Sender),
    ("receiving mail at a rate", Limited::Recipient),
    // A full mailbox, a full server, a bad connection, no directory, congestion.
    (" 5.2.2 ", Limited::Recipient),
    (" 5.3.1 ", Limited::Sender),
    (" 5.4.2 ", Limited::Recipient),
    (" 5.4.3 ", Limited::Recipient),
    (" 5.4.5 ", Limited::Sender),
];
/// Graph nests ever more specific errors.
const NESTING_MAX: usize = 8;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Limited {
    Sender,
    Recipient,
}

/// Who has to wait, if a refusal is temporary after all. `reply`: its text, after a space.
pub(super) fn of_smtp(reply: &str) -> Option<Limited> {
    SMTP.iter().find(|(part, _)| reply.contains(part)).map(|(_, limited)| *limited)
}

/// The reasons in an error response of Google or Microsoft. Each is a short word, and so quotes nothing of the request.
pub(super) fn in_response(body: &Value) -> Vec<&str> {
    let mut reasons = Vec::new();
    let errors = std::iter::successors(body.get("error"), |error| error.get("innererror").or(error.get("innerError")));
    for error in errors.take(NESTING_MAX) {
        let causes = ["errors", "details"].into_iter().filter_map(|key| error.get(key)?.as_array()).flatten();
        let words = causes.filter_map(|cause| cause.get("reason")).chain(["code", "status"].into_iter().filter_map(|key| error.get(key)));
        reasons.extend(words.filter_map(Value::as_str));
    }
    reasons.retain(|reason| reason.len() <= 64 && reason.chars().all(|c| c.is_ascii_alphabetic() || c == '_'));
    reasons.truncate(NESTING_MAX);
    reasons
}

pub(super) fn asks_to_wait(reason: &str) -> bool {
    GOOGLE.iter().chain(&MICROSOFT).any(|known| known.eq_ignore_ascii_case(reason))
}
