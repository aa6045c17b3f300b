//! Reads whole visits: from the state, or from the history for those that have left it.

use crate::api::App;
use spalla_engine::state::ended_visits::Stub;
use spalla_engine::state::visit::Visit;
use spalla_shared::id::InstanceId;
use std::collections::{BTreeMap, BTreeSet};

/// Visits that are in memory with their steps at one time.
pub const VISITS_AT_ONCE: usize = 250;

pub struct Found {
    pub id: InstanceId,
    pub visit: Visit,
    /// `visit` is only the stub, because the history of this gateway lacks the rest or cannot be read.
    pub lacks_details: bool,
}

/// In the order of `ids`, without those that are no longer kept.
pub async fn read(app: &App, ids: &[InstanceId]) -> Vec<Found> {
    let register = app.visits();
    let mut found = BTreeMap::new();
    let mut absent = BTreeSet::new();
    for id in ids {
        match register.find_recent(id) {
            Some(visit) => _ = found.insert(id.clone(), Found { id: id.clone(), visit, lacks_details: false }),
            None => _ = absent.insert(id.as_str()),
        }
    }
    let mut stubs = register.ended().find(&Vec::from_iter(absent.iter().copied()));
    stubs.retain(|stub| absent.contains(stub.id.as_str()));
    if !stubs.is_empty() {
        // Reception must see its register also while the history is broken.
        let stored = app.history.ended_visits(stubs.iter().map(|stub| (stub.batch, stub.id.clone())).collect()).await;
        let mut stored = stored.inspect_err(|error| tracing::warn!(%error, "cannot read ended visits")).unwrap_or_default();
        for Stub { id, visit, .. } in stubs {
            let whole = stored.remove(&id);
            let lacks_details = whole.is_none() && visit.journey.is_some();
            // An erasure reaches the state before the history.
            let visit = match whole {
                Some(mut whole) => {
                    whole.journey.iter_mut().zip(visit.journey).for_each(|(journey, stub)| journey.values = stub.values);
                    Visit { visitor: visit.visitor, host: visit.host, ..whole }
                }
                None => visit,
            };
            found.insert(id.clone(), Found { id, visit, lacks_details });
        }
    }
    ids.iter().filter_map(|id| found.remove(id)).collect()
}
