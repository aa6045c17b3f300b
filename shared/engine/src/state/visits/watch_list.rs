//! People whose arrival security wants to know about.

use serde::{Deserialize, Serialize};
use spalla_shared::id::Actor;
use spalla_shared::time::Timestamp;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct WatchEntry {
    /// The name, and other spellings of it.
    pub names: Vec<Arc<str>>,
    pub email: Option<Arc<str>>,
    pub plate: Option<Arc<str>>,
    /// For security only.
    pub reason: Arc<str>,
    pub by: Actor,
    pub added_at: Timestamp,
}
