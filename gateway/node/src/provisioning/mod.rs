//! Keeps the records in other access control systems equal to what people may open. Runs at the leader of each site group.
//!
//! ```text
//! site and mesh state -> survey -> backlog -> reconciler -> write: read, Begin, put or remove, read, Report -> ledger
//!                                                       \-> comparison: list, read, Report, Compared       -> ledger
//!                                                       \-> watch: read, Report                            -> ledger
//! ```
//! Nothing is queued that could become outdated: each write derives its record when it starts.

mod backlog;
mod by_card;
mod comparison;
pub mod passes;
mod reconciler;
mod session;
pub mod survey;
pub mod system_codes;
mod write;

pub use session::{Outside, Vendors};

use session::Session;
use spalla_engine::provisioning::system::System;
use std::collections::BTreeMap;
use std::sync::Arc;
use survey::Groups;
use tokio::task::{AbortHandle, JoinSet};

/// Runs a reconciler for each system of the building while this gateway leads its group. Runs until dropped, or until the group stops.
pub async fn run(groups: Groups, outside: Arc<dyn Outside>) {
    let mut leadership = groups.site.leadership();
    loop {
        let Ok(term) = leadership.wait_for(|now| now.is_self).await.map(|now| now.term) else { return };
        tokio::select! {
            () = lead(&groups, &outside, term) => return,
            _ = leadership.wait_for(|now| !now.is_self || now.term != term) => {}
        }
    }
}

async fn lead(groups: &Groups, outside: &Arc<dyn Outside>, term: u64) {
    let (mut applied, mut declared_index) = (groups.site.applied(), None);
    let (mut tasks, mut running) = (JoinSet::new(), BTreeMap::<Arc<str>, AbortHandle>::new());
    loop {
        applied.borrow_and_update();
        let names = {
            let state = groups.site.state().read();
            (declared_index.replace(state.equipment_changed_index()) != Some(state.equipment_changed_index()))
                .then(|| System::names(&state))
        };
        if let Some(names) = names {
            running.iter().filter(|(name, _)| !names.contains(*name)).for_each(|(_, task)| task.abort());
            running.retain(|name, _| names.contains(name));
            for name in names {
                let session = Session::new(groups.clone(), outside.clone(), name.clone(), term);
                running.entry(name).or_insert_with(|| tasks.spawn(reconciler::run(Arc::new(session))));
            }
        }
        tokio::time::sleep(reconciler::TICK).await;
        tokio::select! {
            changed = applied.changed() => if changed.is_err() { return },
            Some(ended) = tasks.join_next() => reconciler::joined(ended).unwrap_or_default(),
        }
    }
}

#[cfg(test)]
mod tests;
