//! A gateway, as it has reported its last start.

use serde::{Deserialize, Serialize};
use spalla_shared::id::SiteId;
use spalla_shared::time::Timestamp;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Node {
    pub site: SiteId,
    pub boot: u64,
    pub version: Arc<str>,
    /// Base URL of its API, if it accepts remote connections.
    pub api: Option<Arc<str>>,
    pub up_at: Timestamp,
}
