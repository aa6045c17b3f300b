//! A rule that recognises an error, also in a response with status 200.

use serde::{Deserialize, Serialize};
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ErrorRule {
    /// Expression over the body of the response; `$status` is its status.
    pub when: Arc<str>,
    /// The type of the error that the flow receives, e.g. `not-found`.
    #[serde(rename = "type", default, skip_serializing_if = "Option::is_none")]
    pub kind: Option<Arc<str>>,
    /// Instead of `type`: an error that the gateway handles.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub means: Option<Meaning>,
    /// For people: what is wrong, and what to do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<Arc<str>>,
    /// Expression that returns such a text, e.g. in the words of the system. If it returns none, `message` applies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub explanation: Option<Arc<str>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Meaning {
    /// Nothing was carried out, as with status 429.
    TryAgain,
    /// The request may have been carried out, as with a lost response.
    UnknownOutcome,
    /// As status 401.
    LoginRefused,
    /// The system has forgotten the page or the cursor of a feed, as with status 410.
    StartOver,
}

impl Meaning {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::TryAgain => "try-again",
            Self::UnknownOutcome => "unknown-outcome",
            Self::LoginRefused => "login-refused",
            Self::StartOver => "start-over",
        }
    }
}
