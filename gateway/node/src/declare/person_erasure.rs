//! Erases people from the files of this gateway after the mesh has decided it: from the history and the workbooks.

use spalla_consensus::GroupRef;
use spalla_history::History;
use spalla_shared::erasure::Erasure;
use spalla_systems::workbook::Workbooks;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Records of other sites can arrive after the decision to erase. The search is repeated soon, then less and less often: a site can have been
/// disconnected for weeks.
const REPEAT_INTERVAL_MIN: Duration = Duration::from_secs(1);
const REPEAT_INTERVAL_MAX: Duration = Duration::from_secs(60 * 60);
/// Shortest time between two looks at the state.
const CHECK_INTERVAL_MIN: Duration = Duration::from_secs(1);
/// In the history's list of what was searched.
const WORKBOOKS: &str = "workbooks";

pub struct Eraser {
    /// The mesh group.
    pub group: GroupRef,
    pub history: History,
    pub workbooks: Option<Workbooks>,
}

impl Eraser {
    /// Runs until dropped; spawn it once.
    pub async fn run(self) {
        let mut applied = self.group.applied();
        let mut interval = REPEAT_INTERVAL_MIN;
        loop {
            let erasures: Vec<Erasure> = self.group.state().read().erasures.values().cloned().collect();
            for erasure in &erasures {
                self.erase(erasure).await;
            }
            let repeat_at = Instant::now() + interval;
            let known: BTreeSet<Arc<str>> = erasures.into_iter().map(|erasure| erasure.pseudonym).collect();
            let has_new = || self.group.state().read().erasures.keys().any(|pseudonym| !known.contains(pseudonym));
            while Instant::now() < repeat_at && !has_new() {
                tokio::time::sleep(CHECK_INTERVAL_MIN).await;
                if let Ok(Err(_)) = tokio::time::timeout_at(repeat_at, applied.changed()).await {
                    return;
                }
            }
            interval = if has_new() { REPEAT_INTERVAL_MIN } else { (interval * 2).min(REPEAT_INTERVAL_MAX) };
        }
    }

    async fn erase(&self, erasure: &Erasure) {
        let (history, searched, now) = (self.history.clone(), erasure.clone(), self.group.now());
        let erased = tokio::task::spawn_blocking(move || {
            let rows = history.erase(&searched, now)?;
            Ok::<_, spalla_history::HistoryError>((rows, history.is_erased_from(&searched, WORKBOOKS)?))
        });
        let are_workbooks_done = match erased.await {
            Ok(Ok((rows, are_workbooks_done))) => {
                if rows > 0 {
                    tracing::info!(pseudonym = %erasure.pseudonym, rows, "a person was erased from the history");
                }
                are_workbooks_done
            }
            Ok(Err(error)) => return tracing::error!(pseudonym = %erasure.pseudonym, %error, "cannot erase a person from the history"),
            Err(error) => return tracing::error!(%error, "cannot erase a person from the history"),
        };
        let Some(workbooks) = self.workbooks.as_ref().filter(|_| !are_workbooks_done) else { return };
        let (changed, problems) = workbooks.erase(erasure).await;
        if !changed.is_empty() {
            tracing::info!(pseudonym = %erasure.pseudonym, workbooks = ?changed, "a person was erased from workbooks");
        }
        for problem in &problems {
            tracing::error!(pseudonym = %erasure.pseudonym, problem = ?problem.detail, "cannot erase a person from a workbook; it will be retried");
        }
        if problems.is_empty() {
            let (history, erasure) = (self.history.clone(), erasure.clone());
            let noted = tokio::task::spawn_blocking(move || history.set_erased_from(&erasure, WORKBOOKS)).await;
            if let Ok(Err(error)) = noted {
                tracing::error!(%error, "cannot write the history");
            }
        }
    }
}
