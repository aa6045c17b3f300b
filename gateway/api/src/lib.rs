//! The contract of the HTTP API: each endpoint with its types and its permission, and the client. Knows neither server nor state.

pub mod access;
mod client;
pub mod content;
mod endpoint;
mod envelope;
mod error;
pub mod letters;
pub mod openapi;
mod time;

pub use access::{Access, FromCloud, Scope};
pub use client::Client;
pub use endpoint::{Declaration, Endpoint, Outgoing, segment};
pub use envelope::{Data, PAGE_LEN_MAX, Page, PageQuery, Read};
pub use error::{ApiError, ErrorBody};
pub use spalla_shared::error_code::ErrorCode;
pub use time::Time;

/// Lists in the search parameter `terms` of the API, and texts in each. Every text is compared with every record.
pub const TERMS_MAX: usize = 8;
pub const TEXTS_MAX: usize = 50;
/// Largest request body, bytes: enough for an `apply` request with a few hundred resources.
pub const BODY_SIZE_MAX: usize = 4 * 1024 * 1024;
