//! Errors of the command line: `{error: {code, message}}` with the error codes of the API, and the exit code.

use serde_json::{Value, json};
use spalla_api::ErrorCode;

/// Exit code for wrong usage and invalid definitions.
pub const EXIT_USAGE: u8 = 2;
const EXIT_FAILURE: u8 = 1;

/// An error with a code that scripts can match. All other errors are reported with the code `failed`.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct CliError {
    code: ErrorCode,
    message: String,
}

impl CliError {
    pub fn new(code: ErrorCode, message: impl Into<String>) -> Self {
        Self { code, message: message.into() }
    }
    pub fn code(&self) -> ErrorCode {
        self.code
    }
    /// Whether the gateway could not be reached or closed the connection.
    pub fn is_unreachable(&self) -> bool {
        self.code == ErrorCode::NoGateway
    }
    /// Whether the same request can succeed in a moment.
    pub fn is_temporary(&self) -> bool {
        self.is_unreachable()
            || matches!(self.code, ErrorCode::Busy | ErrorCode::NoQuorum | ErrorCode::Stopping | ErrorCode::UnknownOutcome)
    }
    pub fn to_json(&self) -> Value {
        json!({ "error": { "code": self.code, "message": self.message } })
    }
}

pub fn usage_error(message: impl Into<String>) -> CliError {
    CliError::new(ErrorCode::Usage, message)
}

/// The error as JSON, and the exit code.
pub fn report(error: &anyhow::Error) -> (Value, u8) {
    let code = error.downcast_ref::<CliError>().map_or(ErrorCode::Failed, CliError::code);
    let exit = if matches!(code, ErrorCode::Usage | ErrorCode::Invalid) { EXIT_USAGE } else { EXIT_FAILURE };
    (CliError::new(code, format!("{error:#}")).to_json(), exit)
}

#[cfg(test)]
mod tests {
    use super::*;
    use anyhow::Context;

    #[test]
    fn error_code_survives_added_context() {
        let no_quorum = anyhow::Error::from(CliError::new(ErrorCode::NoQuorum, "no quorum"));
        assert_eq!(report(&no_quorum), (json!({ "error": { "code": "no-quorum", "message": "no quorum" } }), EXIT_FAILURE));
        let invalid = Err::<(), _>(CliError::new(ErrorCode::Invalid, "line 3")).context("apply").expect_err("fails");
        assert_eq!(report(&invalid), (json!({ "error": { "code": "invalid", "message": "apply: line 3" } }), EXIT_USAGE));
        assert_eq!(report(&anyhow::anyhow!("x")).1, EXIT_FAILURE);
    }
}
