//! Records in a system that stores only cards, each under its number. Nothing there shows whose a card is, so the ledger does: a card enters
//! it before its first write, and only if the system does not have it. It leaves when it is gone, and no late write can bring it back.

use crate::access_systems::records::{Listed, RecordError, RecordPage, RecordStore};
use async_trait::async_trait;
use spalla_consensus::GroupRef;
use spalla_engine::Command;
use spalla_engine::command::LedgerCommand;
use spalla_engine::state::ledger::{OwnRecord, Status};
use spalla_shared::connector::AccessRecord;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tokio::time::Instant;

pub(super) struct ByCard {
    /// Its ids are the numbers of cards.
    pub cards: Arc<dyn RecordStore>,
    pub card_max: u64,
    pub group: GroupRef,
    pub connection: Arc<str>,
    pub term: u64,
}

#[async_trait]
impl RecordStore for ByCard {
    async fn put(&self, record: &AccessRecord, until: Instant) -> Result<(), RecordError> {
        let number = |card: &String| card.parse::<u64>().ok().filter(|number| (1..=self.card_max).contains(number));
        let wanted: Option<BTreeSet<u64>> = record.cards.iter().map(number).collect();
        let wanted = wanted.ok_or_else(|| RecordError::Refused("the system cannot store such a card; check the card format".into()))?;
        let known = self.known(record.id).ok_or_else(outdated)?;
        self.remove_except(record.id, &known, &wanted, until).await?;
        for card in wanted {
            if !known.cards.contains(&card) {
                if self.cards.read(card, until).await?.is_some() {
                    return Err(taken());
                }
                self.note(record.id, &known, card, true).await?;
            }
            self.cards.put(&AccessRecord { id: card, cards: [card.to_string()].into(), ..record.clone() }, until).await?;
        }
        Ok(())
    }

    async fn remove(&self, id: u64, until: Instant) -> Result<(), RecordError> {
        let Some(known) = self.known(id) else { return Ok(()) };
        self.remove_except(id, &known, &BTreeSet::new(), until).await
    }

    async fn read(&self, id: u64, until: Instant) -> Result<Option<AccessRecord>, RecordError> {
        let Some(known) = self.known(id) else { return Ok(None) };
        let was_watched = known.status == Status::Confirmed && known.unanswered_until != Timestamp::default();
        let has_waited = (was_watched || known.status == Status::Unverified) && !known.expects_late_write(self.group.now());
        let mut found = Vec::new();
        for &card in &known.cards {
            match self.cards.read(card, until).await? {
                Some(record) => found.push(AccessRecord { id, ..record }),
                None if has_waited => self.note(id, &known, card, false).await?,
                None => {}
            }
        }
        Ok(found.into_iter().reduce(merge))
    }

    async fn confirm_deletion(&self, _: u64, _: Instant) -> Result<(), RecordError> {
        Ok(())
    }

    async fn list(&self, page: Option<Value>, until: Instant) -> Result<RecordPage, RecordError> {
        let RecordPage { records, next } = self.cards.list(page, until).await?;
        let state = self.group.state().read();
        let own = state.ledger_of(&self.connection).into_iter().flat_map(|ledger| &ledger.records);
        let ids: BTreeMap<u64, u64> = own.flat_map(|(id, record)| record.cards.iter().map(move |card| (*card, *id))).collect();
        let records = records.iter().map(|card| Listed { id: card.id.and_then(|card| ids.get(&card).copied()), record: None }).collect();
        Ok(RecordPage { records, next })
    }
}

impl ByCard {
    fn known(&self, id: u64) -> Option<Arc<OwnRecord>> {
        self.group.state().read().ledger_of(&self.connection)?.records.get(&id).cloned()
    }

    async fn remove_except(&self, id: u64, known: &OwnRecord, kept: &BTreeSet<u64>, until: Instant) -> Result<(), RecordError> {
        let is_final = !known.expects_late_write(self.group.now());
        for card in &known.cards - kept {
            self.cards.remove(card, until).await?;
            if is_final && self.cards.read(card, until).await?.is_none() {
                self.note(id, known, card, false).await?;
            }
        }
        Ok(())
    }

    /// Returns once this gateway has applied it.
    async fn note(&self, id: u64, known: &OwnRecord, card: u64, is_own: bool) -> Result<(), RecordError> {
        let command = LedgerCommand::Card { term: self.term, id, revision: known.revision, card, is_own };
        let receipt = self.group.propose(Command::Ledger { connection: self.connection.clone(), command }).await.map_err(|_| outdated())?;
        let is_applied = self.group.applied().wait_for(|applied| receipt.index <= *applied).await.is_ok();
        match receipt.reply {
            Ok(_) if is_applied => Ok(()),
            Err(rejection) if &*rejection.code == "invalid" => Err(taken()),
            _ => Err(outdated()),
        }
    }
}

/// Cards that differ yield a record without levels, which equals no wanted one.
fn merge(mut all: AccessRecord, card: AccessRecord) -> AccessRecord {
    if (&all.levels, all.from, all.until) != (&card.levels, card.from, card.until) {
        all.levels.clear();
    }
    all.cards.extend(card.cards);
    all
}

fn taken() -> RecordError {
    RecordError::Refused("the system already has one of the cards; delete it there, so that Spalla can manage it".into())
}

fn outdated() -> RecordError {
    RecordError::Unreachable("the building has no quorum, or the record has changed meanwhile".into())
}
