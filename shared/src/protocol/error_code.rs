//! The codes of errors that the API, the command line and the pages report. `gateway/docs/reference/errors.md` explains each.

use serde::{Deserialize, Serialize};
use std::fmt;

macro_rules! error_codes {
    ($($variant:ident = $name:literal, $status:literal;)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
        #[serde(from = "String", rename_all = "kebab-case")]
        pub enum ErrorCode {
            $($variant,)*
        }

        impl ErrorCode {
            pub const ALL: &[Self] = &[$(Self::$variant,)*];

            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }

            /// The HTTP status of a response with this code.
            pub fn status(self) -> u16 {
                match self {
                    $(Self::$variant => $status,)*
                }
            }
        }
    };
}

error_codes! {
    Busy = "busy", 429;
    Conflict = "conflict", 409;
    Failed = "failed", 500;
    Forbidden = "forbidden", 403;
    Halted = "halted", 503;
    Internal = "internal", 500;
    Invalid = "invalid", 400;
    Late = "late", 400;
    Limit = "limit", 429;
    MethodNotAllowed = "method-not-allowed", 405;
    NoGateway = "no-gateway", 503;
    NoMailServer = "no-mail-server", 409;
    NoPicture = "no-picture", 502;
    NoQuorum = "no-quorum", 503;
    NoSpace = "no-space", 507;
    NotFound = "not-found", 404;
    NotLeader = "not-leader", 503;
    PasswordRequired = "password-required", 400;
    PreconditionFailed = "precondition-failed", 412;
    ProviderUnreachable = "provider-unreachable", 503;
    Stale = "stale", 409;
    Stopping = "stopping", 503;
    Timeout = "timeout", 408;
    TooLarge = "too-large", 413;
    Unauthorized = "unauthorized", 401;
    UnknownHost = "unknown-host", 421;
    UnknownOutcome = "unknown-outcome", 504;
    Unreachable = "unreachable", 502;
    Unsupported = "unsupported", 409;
    Unusable = "unusable", 409;
    Usage = "usage", 400;
}

impl ErrorCode {
    /// A code that only a newer version knows is [`Self::Failed`].
    pub fn parse(name: &str) -> Self {
        Self::ALL.iter().copied().find(|code| code.name() == name).unwrap_or(Self::Failed)
    }
}

impl From<String> for ErrorCode {
    fn from(name: String) -> Self {
        Self::parse(&name)
    }
}

impl fmt::Display for ErrorCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// An error that users may see: `?` turns it into an error of the API, with its text as the message.
pub trait Coded: fmt::Display {
    fn error_code(&self) -> ErrorCode;

    /// Kind and name of the resource that is refused.
    fn resource(&self) -> Option<&str> {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_code_is_sent_as_its_name_and_an_unknown_one_is_read_as_a_failure() {
        for code in ErrorCode::ALL {
            assert_eq!(serde_json::to_value(code).unwrap(), code.name());
            assert_eq!(serde_json::from_value::<ErrorCode>(code.name().into()).unwrap(), *code);
        }
        assert_eq!(ErrorCode::parse("of-the-future"), ErrorCode::Failed);
    }
}
