//! The visits that have left the state.

use super::{HistoryError, Reader};
use spalla_engine::state::visit::Visit;
use spalla_shared::id::InstanceId;
use std::collections::BTreeMap;

impl Reader {
    /// Those of the visits that this history has. Each is named with its batch.
    pub async fn ended_visits(&self, _: Vec<(u64, InstanceId)>) -> Result<BTreeMap<InstanceId, Visit>, HistoryError> {
        Ok(BTreeMap::new())
    }
}
