//! What the writes and comparisons for one system share during one term of a leader.

use super::by_card::ByCard;
use super::survey::{Groups, Survey};
use crate::access_systems::records::{self, RecordError, RecordStore};
use crate::effects::Connections;
use crate::mesh::secrets::badge_key::{BadgeKey, Secret};
use parking_lot::Mutex;
use spalla_engine::command::LedgerCommand;
use spalla_engine::provisioning::ledger::WRITE_MS;
use spalla_engine::provisioning::standing::Standing;
use spalla_engine::provisioning::wanted::Numbers;
use spalla_engine::state::ledger::{Content, Difference, Holder, Ledger};
use spalla_engine::{Command, State};
use spalla_shared::card_format::normalise_number;
use spalla_shared::connector::{AccessRecord, IdRange};
use spalla_shared::id::SiteId;
use spalla_shared::time::Timestamp;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Characters of a problem in the log.
const PROBLEM_LEN_MAX: usize = 300;
/// Moves of one holder to another id within [`MOVES_PERIOD`]. A write that never gets an answer must not use up the range.
const MOVES_MAX: usize = 5;
const MOVES_PERIOD: Duration = Duration::from_secs(600);

/// What is needed besides the two groups.
pub trait Outside: Send + Sync {
    fn open(&self, state: &State, connection: &str, site: &SiteId) -> Result<Arc<dyn RecordStore>, String>;
    /// The short code or the PIN of a seed. `None`: this gateway cannot read their key.
    fn derive(&self, kind: Secret, seed: &str) -> Option<String>;
    /// As [`Connections::recovered_at`].
    fn recovered_at(&self, _connection: &str) -> Option<Timestamp> {
        None
    }
}

pub struct Vendors {
    pub connections: Connections,
    pub badge_key: Option<BadgeKey>,
}

pub(super) struct Session {
    groups: Groups,
    outside: Arc<dyn Outside>,
    connection: Arc<str>,
    pub term: u64,
    /// The id that was last offered for a new record.
    last_id: Mutex<Option<u64>>,
    moves: Mutex<Vec<(Holder, Instant)>>,
}

/// Why a write or a comparison has no result.
#[derive(Debug, thiserror::Error)]
pub(super) enum Interrupted {
    /// Other requests would probably fail too.
    #[error("{0}")]
    System(Arc<str>),
    /// Other records can be written, and removed.
    #[error("{0}")]
    Record(Arc<str>),
    #[error("the building has no quorum, or the record has changed meanwhile")]
    Outdated,
}

impl Outside for Vendors {
    fn recovered_at(&self, connection: &str) -> Option<Timestamp> {
        self.connections.recovered_at(connection)
    }

    fn open(&self, state: &State, connection: &str, site: &SiteId) -> Result<Arc<dyn RecordStore>, String> {
        records::open(&self.connections, state, connection, site)
    }

    fn derive(&self, kind: Secret, seed: &str) -> Option<String> {
        Some(self.badge_key.as_ref()?.get().ok()?.derive(kind, seed))
    }
}

impl From<RecordError> for Interrupted {
    fn from(error: RecordError) -> Self {
        // That holds for the calls of flows. A record is tried again.
        Self::System(shortened(error.to_string().trim_end_matches("; the call is not repeated")))
    }
}

impl Session {
    pub fn new(groups: Groups, outside: Arc<dyn Outside>, connection: Arc<str>, term: u64) -> Self {
        Self { groups, outside, connection, term, last_id: Mutex::default(), moves: Mutex::default() }
    }

    pub fn groups(&self) -> &Groups {
        &self.groups
    }

    pub fn survey(&self) -> Result<Survey<'_>, Interrupted> {
        Survey::new(&self.groups, &self.connection).ok_or(Interrupted::Outdated)
    }

    pub fn store(&self) -> Result<Arc<dyn RecordStore>, Interrupted> {
        let state = self.groups.site.state().read();
        let site = state.group_id().site().ok_or(Interrupted::Outdated)?;
        let store = self.outside.open(&state, &self.connection, &site).map_err(|problem| Interrupted::System(shortened(&problem)))?;
        let limits = state.connector_of(&self.connection).and_then(|connector| connector.access_capabilities());
        let Some(limits) = limits.filter(|limits| limits.by_card) else { return Ok(store) };
        let (group, connection) = (self.groups.site.clone(), self.connection.clone());
        Ok(Arc::new(ByCard { cards: store, card_max: limits.id_max, group, connection, term: self.term }))
    }

    pub fn ledger<T>(&self, read: impl FnOnce(&Ledger) -> T) -> T {
        read(self.groups.site.state().read().ledger_of(&self.connection).unwrap_or(&Ledger::default()))
    }

    pub fn recovered_at(&self) -> Option<Timestamp> {
        self.outside.recovered_at(&self.connection)
    }

    pub fn ids(&self) -> Option<IdRange> {
        Some(self.groups.site.state().read().connection(&self.connection)?.access.as_ref()?.ids)
    }

    /// The next id that the ledger does not have.
    pub fn next_id(&self) -> Option<u64> {
        let (range, mut last) = (self.ids()?, self.last_id.lock());
        let id = self.ledger(|ledger| range.after(last.unwrap_or(ledger.last_id)).find(|id| !ledger.records.contains_key(id)))?;
        *last = Some(id);
        Some(id)
    }

    /// Fails if the holder has moved too often lately.
    pub fn count_move(&self, holder: &Holder) -> Result<(), Interrupted> {
        let mut moves = self.moves.lock();
        moves.retain(|(_, at)| at.elapsed() < MOVES_PERIOD);
        if moves.iter().filter(|(moved, _)| moved == holder).count() >= MOVES_MAX {
            return Err(Interrupted::Record(
                "the system has not answered several writes of a record; check its network and its log".into(),
            ));
        }
        moves.push((holder.clone(), Instant::now()));
        Ok(())
    }

    /// Returns the index of the entry, once this gateway has applied it and if it still leads.
    pub async fn commit(&self, command: LedgerCommand) -> Result<u64, Interrupted> {
        let group = &self.groups.site;
        let receipt =
            group.propose(Command::Ledger { connection: self.connection.clone(), command }).await.map_err(|_| Interrupted::Outdated)?;
        let is_applied = group.applied().wait_for(|applied| receipt.index <= *applied).await.is_ok();
        let leadership = group.current_leadership();
        match receipt.reply {
            Ok(_) if is_applied && leadership.is_self && leadership.term == self.term => Ok(receipt.index),
            Err(rejection) if &*rejection.code == "limit" => Err(Interrupted::Record(shortened(&rejection.message))),
            _ => Err(Interrupted::Outdated),
        }
    }

    /// What the system should have under `id`. It keeps the times of the last write as long as these serve.
    pub fn target(&self, standing: &Standing, id: u64) -> Result<Option<(AccessRecord, Content)>, Interrupted> {
        let Some(wanted) = &standing.wanted.record else { return Ok(None) };
        let sent = standing.status().and(standing.known.as_ref()).and_then(|(_, known)| known.sent.as_ref());
        let content = sent.unwrap_or(&wanted.content).clone();
        let no_key = || Interrupted::Record("this gateway cannot read the key for short codes; start a gateway that has it".into());
        let (cards, pin) = match &wanted.numbers {
            Numbers::Cards(cards) => (cards.clone(), None),
            Numbers::Code(seed) => ([self.outside.derive(Secret::Code, seed).ok_or_else(no_key)?].into(), None),
            Numbers::Pin(seed) => (BTreeSet::new(), Some(self.outside.derive(Secret::Pin, seed).ok_or_else(no_key)?)),
        };
        let (levels, is_visitor) = (wanted.levels.iter().map(ToString::to_string).collect(), matches!(standing.holder, Holder::Pass(_)));
        let record =
            AccessRecord { id, name: wanted.name.clone(), is_visitor, cards, pin, levels, from: content.from, until: content.until };
        Ok(Some((record, content)))
    }
}

/// In what the system differs from the target. Names are not compared, because systems shorten and split them.
pub(super) fn difference(target: Option<&AccessRecord>, found: Option<&AccessRecord>) -> Option<Difference> {
    let cards = |record: &AccessRecord| record.cards.iter().map(|card| normalise_number(card)).collect::<BTreeSet<_>>();
    match (target, found) {
        (Some(_), None) => Some(Difference::Absent),
        (None, Some(_)) => Some(Difference::Present),
        (Some(target), Some(found)) if target.levels != found.levels => Some(Difference::Levels),
        (Some(target), Some(found)) if (target.from, target.until) != (found.from, found.until) => Some(Difference::Validity),
        (Some(target), Some(found)) if cards(target) != cards(found) || found.pin.is_some() && found.pin != target.pin => {
            Some(Difference::Cards)
        }
        _ => None,
    }
}

pub(super) fn deadline() -> Instant {
    Instant::now() + Duration::from_millis(WRITE_MS)
}

pub(super) fn shortened(problem: &str) -> Arc<str> {
    problem.chars().take(PROBLEM_LEN_MAX).collect::<String>().into()
}
