//! Selects the Raft group that a request addresses.

use serde::{Deserialize, Serialize};
use utoipa::IntoParams;

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
pub struct GroupQuery {
    /// `mesh` or `site:<name>`. Unless the endpoint says otherwise, the default is `mesh`.
    pub group: Option<String>,
    /// Site name; short for `group=site:<name>`.
    pub site: Option<String>,
}

impl GroupQuery {
    pub fn is_empty(&self) -> bool {
        self.group.is_none() && self.site.is_none()
    }
}
