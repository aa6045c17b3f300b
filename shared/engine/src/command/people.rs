//! Commands about people, and the feeds that report them.

use crate::state::provenance::planning::Answer;
use serde::{Deserialize, Serialize};
use spalla_shared::id::Actor;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// What the proposing gateway has found out about who is the same person, for one command.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Plan {
    /// [`Planning::index`](crate::state::provenance::planning::Planning::index) of the state that it has read.
    pub index: u64,
    pub at: Timestamp,
    /// An earlier plan for the command was outdated. This one ends the priority that that has got.
    pub is_repeated: bool,
    /// How many questions it has considered, also those for which it has found nothing.
    pub questions: u32,
    /// The id and the number of the answers that have entered the log as [`PlanPart`]s.
    pub staged_id: Option<u64>,
    pub staged_len: u32,
    pub answers: Vec<Answer>,
}

/// Answers that do not fit into the entry of their command. `index` and `at` are those of the [`Plan`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PlanPart {
    pub index: u64,
    pub at: Timestamp,
    pub id: u64,
    /// How many answers the earlier parts have.
    pub first: u32,
    pub answers: Vec<Answer>,
}

/// `connection` and `feed` are names.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum FeedCommand {
    /// What a page, or a part of it, has changed. Ignored unless `run` and `part` continue the current run, or start the next one.
    Page {
        connection: Arc<str>,
        feed: Arc<str>,
        run: u64,
        part: u32,
        is_full: bool,
        /// The `$now` of the run.
        #[serde(default)]
        started_at: Timestamp,
        changes: Vec<FeedChange>,
        /// The page that follows. Unchanged until all parts of a page are committed.
        page: Value,
        /// The greatest cursor so far.
        cursor: Value,
        is_last: bool,
    },
    Failed {
        connection: Arc<str>,
        feed: Arc<str>,
        problem: Arc<str>,
    },
    /// Someone asks for a run now. `is_full`: it reads everything.
    Run {
        connection: Arc<str>,
        feed: Arc<str>,
        is_full: bool,
        by: Actor,
    },
    /// A person confirms that the missing records were really deleted.
    ConfirmDeletions {
        connection: Arc<str>,
        feed: Arc<str>,
        by: Actor,
    },
}

impl FeedCommand {
    pub fn feed(&self) -> (&Arc<str>, &Arc<str>) {
        match self {
            Self::Page { connection, feed, .. }
            | Self::Failed { connection, feed, .. }
            | Self::Run { connection, feed, .. }
            | Self::ConfirmDeletions { connection, feed, .. } => (connection, feed),
        }
    }
}

/// A record of another system. `digest`: see [`spalla_shared::connector::FeedRecord::digest`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum FeedChange {
    Unchanged {
        id: Arc<str>,
    },
    Changed {
        id: Arc<str>,
        digest: u64,
        data: Value,
    },
    Deleted {
        id: Arc<str>,
    },
    /// A record of a person with the key that the other system has for it. `id` can be empty; without `data`, it was deleted.
    Keyed {
        key: Arc<str>,
        id: Arc<str>,
        digest: u64,
        data: Option<Value>,
    },
    /// It is reported a last time, and then forgotten.
    Closed {
        id: Arc<str>,
        digest: u64,
        data: Value,
    },
    /// It cannot be read: what is known under this id or key stays.
    Skipped {
        id: Arc<str>,
        problem: Arc<str>,
    },
    /// The full name in the record of somebody who has left, which may be all that identifies them. `id` can be empty.
    Leaver {
        id: Arc<str>,
        name: Arc<str>,
    },
}

impl FeedChange {
    /// Its key, or else its id.
    pub fn name(&self) -> &Arc<str> {
        match self {
            Self::Keyed { key, .. } => key,
            Self::Leaver { name, .. } => name,
            Self::Unchanged { id }
            | Self::Changed { id, .. }
            | Self::Deleted { id }
            | Self::Closed { id, .. }
            | Self::Skipped { id, .. } => id,
        }
    }

    /// The semantics version that introduced it.
    pub fn since(&self) -> u32 {
        match self {
            Self::Unchanged { .. } | Self::Changed { .. } | Self::Deleted { .. } => spalla_shared::semantics::CONNECTIONS,
            Self::Keyed { .. } | Self::Closed { .. } | Self::Skipped { .. } | Self::Leaver { .. } => {
                spalla_shared::semantics::CONNECTOR_RULES
            }
        }
    }
}
