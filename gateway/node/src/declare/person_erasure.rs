//! Erases people, and visitors whose retention period is over, from the files of this gateway after the mesh has decided it.
//!
//! | file | how |
//! |---|---|
//! | history | rows get the pseudonym; the unused parts of the file are wiped, and its write-ahead log is emptied |
//! | workbooks | texts get the pseudonym |
//! | store of the broker | messages are deleted; the file is written anew |
//! | log and snapshots | deleted up to the erasure, see [`purge_logs`] |

use spalla_broker::blocking;
use spalla_broker::clock::wall_now;
use spalla_broker::message::Message;
use spalla_broker::server::Broker;
use spalla_consensus::{GroupRef, Mesh};
use spalla_engine::Command;
use spalla_engine::erasure::retention;
use spalla_history::{EntryRules, History, HistoryError, ScopedErasure, Stubs};
use spalla_shared::erasure::Erasure;
use spalla_shared::id::GroupId;
use spalla_shared::time::{DAY_MS, Timestamp};
use spalla_shared::value::Value;
use spalla_systems::workbook::Workbooks;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::time::Instant;

/// Time between two looks at the states.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// Records of other sites can arrive after the decision to erase. The search is repeated soon, then less and less often: a site can have been
/// disconnected for weeks.
const REPEAT_INTERVAL_MAX: Duration = Duration::from_secs(60 * 60);
/// Pause after a failure.
const RETRY_DELAY: Duration = Duration::from_secs(60);
/// A gateway that has just started has more urgent work.
const FIRST_SWEEP_DELAY: Duration = Duration::from_secs(60);
/// In the history's list of what was searched.
const WORKBOOKS: &str = "workbooks";
const BROKER: &str = "broker";

pub struct Eraser {
    pub mesh: Weak<Mesh>,
    pub history: History,
    pub broker: Arc<Broker>,
    pub workbooks: Option<Workbooks>,
}

/// All that the groups of this gateway have erased.
#[derive(Default)]
pub struct Erasures {
    people: Vec<Erasure>,
    /// For the time in which a site did not know of an erasure yet.
    at_sites: Vec<(GroupId, Erasure)>,
    expiries: Vec<Erasure>,
    stubs: Stubs,
    entries: Arc<EntryRules>,
    now: Timestamp,
}

impl Erasures {
    pub fn of(groups: &[GroupRef]) -> Self {
        let Some(mesh) = groups.iter().find(|group| *group.id() == GroupId::mesh()) else { return Self::default() };
        let people: std::collections::BTreeMap<_, _> =
            mesh.state().read().all_erasures().map(|erasure| (erasure.pseudonym.clone(), erasure.clone())).collect();
        let entries = Arc::new(EntryRules::of(&mesh.state().read()));
        let mut all = Self { entries, stubs: Stubs::of(&mesh.state().read()), now: mesh.now(), ..Self::default() };
        for group in groups {
            let state = group.state().read();
            all.expiries.extend(state.closed_expiries().cloned());
            for own in state.all_erasures() {
                if let Some(first) = people.get(&own.pseudonym).filter(|first| first.at < own.at) {
                    all.at_sites.push((group.id().clone(), Erasure { since: Some(first.at), ..own.clone() }));
                }
            }
        }
        Self { people: people.into_values().collect(), ..all }
    }

    /// Returns the number of changed rows. Blocks.
    pub fn erase_from(&self, history: &History) -> Result<usize, HistoryError> {
        let everywhere = self.people.iter().chain(&self.expiries).map(|erasure| ScopedErasure { erasure, site: None });
        let at_sites = self.at_sites.iter().map(|(site, erasure)| ScopedErasure { erasure, site: Some(site) });
        let changed = history.follow_stubs(&self.stubs)? + history.erase_from_entries(&self.entries)?;
        Ok(changed + history.erase_all(&everywhere.chain(at_sites).collect::<Vec<_>>(), self.now)?)
    }
}

impl Eraser {
    /// Runs until dropped; spawn it once.
    pub async fn run(self) {
        let eraser = Arc::new(self);
        // Apart, because the search of a large history takes minutes.
        let elsewhere = eraser.repeat(|eraser, erasures, _| eraser.erase_elsewhere(erasures).map(|()| false));
        tokio::join!(eraser.repeat(Self::erase_from_history), elsewhere, eraser.forget_daily());
    }

    /// Deletes the progress of the erasures that no group remembers. Not in the first hour, when groups may still be loading.
    async fn forget_daily(&self) {
        let mut forget_at = wall_now().plus(DAY_MS / 24);
        while let Some(groups) = self.mesh.upgrade().map(|mesh| mesh.groups()) {
            if wall_now() >= forget_at {
                forget_at = wall_now().plus(DAY_MS);
                let (history, erasures) = (self.history.clone(), Erasures::of(&groups));
                let forget = move || history.keep_progress_of(erasures.people.iter().chain(&erasures.expiries));
                if let Ok(Err(error)) = blocking::spawn(forget).await {
                    tracing::warn!(%error, "cannot delete the progress of old erasures; it will be retried in a day");
                }
            }
            drop(groups);
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }

    /// `erase` returns whether something is left to do soon; its next call gets that result.
    async fn repeat(self: &Arc<Self>, erase: fn(&Self, &Erasures, bool) -> Result<bool, HistoryError>) {
        let (mut known, mut interval, mut repeat_at) = (Vec::new(), CHECK_INTERVAL, Instant::now());
        // Also after a start: the gateway can have stopped between two steps.
        let mut is_unfinished = true;
        while let Some(groups) = self.mesh.upgrade().map(|mesh| mesh.groups()) {
            let mark = |group: &GroupRef| {
                let state = group.state().read();
                (state.all_erasures().len(), state.log_purge_index())
            };
            let marks: Vec<(usize, u64)> = groups.iter().map(mark).collect();
            if marks != known {
                (known, interval, repeat_at) = (marks, CHECK_INTERVAL, Instant::now());
            }
            if Instant::now() >= repeat_at && known.iter().any(|mark| *mark != (0, 0)) {
                let (eraser, erasures) = (self.clone(), Erasures::of(&groups));
                let erased = blocking::spawn(move || erase(&eraser, &erasures, is_unfinished).map_err(|error| error.to_string()));
                is_unfinished = erased.await.unwrap_or_else(|error| Err(error.to_string())).unwrap_or_else(|error| {
                    tracing::error!(error, "cannot erase people from the files of this gateway; it will be retried");
                    true
                });
                repeat_at = Instant::now() + if is_unfinished { interval.min(RETRY_DELAY) } else { interval };
                interval = (interval * 2).min(REPEAT_INTERVAL_MAX);
            }
            drop(groups);
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }

    /// Returns whether the write-ahead log of the history can still have a name. Blocks.
    fn erase_from_history(&self, erasures: &Erasures, was_log_stale: bool) -> Result<bool, HistoryError> {
        let history = &self.history;
        let rows = erasures.erase_from(history)?;
        let has_wiped = history.wipe_unused_space(&[erasures.people.as_slice(), &erasures.expiries].concat())?;
        let is_log_stale = was_log_stale || rows > 0 || has_wiped;
        Ok(is_log_stale && !history.empty_write_ahead_log()?)
    }

    /// Broker and workbooks. Blocks.
    fn erase_elsewhere(&self, erasures: &Erasures) -> Result<(), HistoryError> {
        let (history, runtime) = (&self.history, tokio::runtime::Handle::current());
        self.erase_from_broker(history.not_erased_from(&erasures.people, BROKER)?)?;
        if let Some(workbooks) = &self.workbooks {
            let pending = history.not_erased_from(&erasures.people, WORKBOOKS)?;
            if !pending.is_empty() && runtime.block_on(erase_from_workbooks(workbooks, &pending)) {
                pending.iter().try_for_each(|erasure| history.set_erased_from(erasure, WORKBOOKS))?;
            }
        }
        Ok(())
    }

    fn erase_from_broker(&self, erasures: Vec<Erasure>) -> Result<(), HistoryError> {
        if !erasures.is_empty() {
            let messages = self.broker.delete_messages(|message| {
                let content = content_of(message);
                erasures.iter().any(|erasure| erasure.erase_value(&content).is_some())
            });
            tracing::info!(messages, "retained and queued messages that name an erased person were deleted");
        }
        erasures.iter().try_for_each(|erasure| self.history.set_erased_from(erasure, BROKER))
    }
}

fn content_of(message: &Message) -> Value {
    let text = String::from_utf8_lossy(&message.payload);
    let payload = Value::from_json(&text).unwrap_or_else(|_| Value::from(&*text));
    let properties = message.user_properties.iter().map(|(_, value)| Value::from(value.as_str()));
    Value::array([Value::from(message.topic.as_str()), payload].into_iter().chain(properties).collect())
}

/// Returns whether all of them are done.
async fn erase_from_workbooks(workbooks: &Workbooks, erasures: &[Erasure]) -> bool {
    let (changed, problems) = workbooks.erase(erasures).await;
    if !changed.is_empty() {
        tracing::info!(workbooks = ?changed, "people were erased from workbooks");
    }
    for problem in &problems {
        tracing::error!(people = erasures.len(), problem = ?problem.detail, "cannot erase people from a workbook; it will be retried");
    }
    problems.is_empty()
}

/// Runs until dropped; spawn it once.
pub async fn purge_logs(mesh: Weak<Mesh>) {
    while let Some(mesh) = mesh.upgrade() {
        let purged = mesh.purge_personal_data().await;
        drop(mesh);
        match &purged {
            Ok(true) => tracing::info!("log entries and snapshots with erased or expired personal data were deleted"),
            Ok(false) => {}
            Err(error) => tracing::error!(%error, "cannot delete log entries with erased personal data; it will be retried"),
        }
        tokio::time::sleep(if purged.is_ok() { CHECK_INTERVAL } else { RETRY_DELAY }).await;
    }
}

/// Proposes the sweeps of the groups that this gateway leads. Runs until dropped; spawn it once.
pub async fn propose_sweeps(mesh: Weak<Mesh>) {
    tokio::time::sleep(FIRST_SWEEP_DELAY).await;
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let Some(groups) = mesh.upgrade().map(|mesh| mesh.groups()) else { return };
        for group in groups {
            let is_due = || {
                let now = group.now();
                group.current_leadership().is_self && retention::is_sweep_due(&group.state().read(), now)
            };
            while is_due() && group.propose(Command::Sweep).await.is_ok_and(|receipt| receipt.reply.is_ok()) {
                tokio::time::sleep(CHECK_INTERVAL).await;
            }
        }
    }
}
