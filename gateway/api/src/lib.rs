//! The contract of the HTTP API.

mod error;
pub mod letters;

pub use error::{ApiError, ErrorBody};
pub use spalla_shared::error_code::ErrorCode;

/// Lists in the search parameter `terms` of the API, and texts in each. Every text is compared with every record.
pub const TERMS_MAX: usize = 8;
pub const TEXTS_MAX: usize = 50;
/// Largest request body, bytes: enough for an `apply` request with a few hundred resources.
pub const BODY_SIZE_MAX: usize = 4 * 1024 * 1024;
