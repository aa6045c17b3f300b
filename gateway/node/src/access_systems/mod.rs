//! Access control systems of other vendors, through the sequences of their connectors. Nothing here knows a vendor, or decides who may enter.
//!
//! ```text
//! desired records -> records ----------------> system -> Connections -> the vendor's API
//! device commands -> driver -> session ------> system
//! events, readings <- session <- streams <---- system, multipart
//! ```

pub mod driver;
pub mod records;
mod session;
mod streams;
pub(crate) mod system;
