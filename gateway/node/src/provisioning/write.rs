//! Makes the record of one holder what it should be. Each step can be the last: the ledger knows of a write before it is sent, and only a
//! read confirms it.
//!
//! A request without an answer may arrive at any time. Connectors make a single one harmless at a record that is gone, but a second one could
//! complete it. So such an id gets no further `put`: the record is removed, and its holder moves to another id.

use super::session::{Interrupted, Session, deadline, difference, shortened};
use crate::access_systems::records::{RecordError, RecordStore};
use spalla_api::stored_sentences::{CARD_REFUSED, read_card_refusal};
use spalla_engine::command::LedgerCommand;
use spalla_engine::provisioning::standing::Standing;
use spalla_engine::state::ledger::{Content, Difference, Holder, OwnRecord, Status};
use spalla_shared::card_format::normalise_number;
use spalla_shared::connector::AccessRecord;
use spalla_shared::time::Timestamp;
use tokio::time::Instant;

/// Ids that one attempt tries for a new record. The next attempt continues after them.
const TRIED_IDS_MAX: usize = 32;

struct Attempt<'a> {
    session: &'a Session,
    store: &'a dyn RecordStore,
    holder: &'a Holder,
}

/// An id, and what the system had under it.
struct Slot {
    id: u64,
    /// 0: the ledger does not have the id yet.
    revision: u64,
    found: Option<AccessRecord>,
    read_at: Timestamp,
}

/// What should be under an id. It is derived after the requests that precede a write, because they can take long.
struct Plan {
    standing: Standing,
    mesh_index: u64,
    target: Option<AccessRecord>,
    content: Option<Content>,
}

pub(super) async fn write(session: &Session, holder: &Holder) -> Result<(), Interrupted> {
    let store = session.store()?;
    let attempt = Attempt { session, store: &*store, holder };
    let slot = attempt.locate().await?;
    let plan = attempt.plan(&slot)?;
    if !attempt.must_move(&slot, &plan) {
        return attempt.settle(&slot, plan).await;
    }
    match attempt.spare_slot().await {
        Ok(spare) => {
            attempt.vacate(&slot).await?;
            let plan = attempt.plan(&spare)?;
            attempt.settle(&spare, plan).await
        }
        Err(error @ Interrupted::Record(_)) => attempt.postpone_move(&slot).await.and(Err(error)),
        Err(error) => Err(error),
    }
}

impl Attempt<'_> {
    async fn locate(&self) -> Result<Slot, Interrupted> {
        let known = self.session.ledger(|ledger| ledger.of(self.holder).map(|(id, known)| (id, known.revision)));
        let Some((id, revision)) = known else { return self.free_slot().await };
        let read_at = self.now();
        let found = self.store.read(id, deadline()).await?;
        if found.is_none() {
            refuse_if_lost(self.session, self.store, id, revision, read_at).await?;
        }
        Ok(Slot { id, revision, found, read_at })
    }

    /// An id that the system does not have either: a write would replace whoever has it.
    async fn free_slot(&self) -> Result<Slot, Interrupted> {
        let (read_at, until) = (self.now(), deadline());
        for _ in 0..TRIED_IDS_MAX {
            let Some(id) = self.session.next_id() else { break };
            if self.store.read(id, until).await?.is_none() {
                return Ok(Slot { id, revision: 0, found: None, read_at });
            }
        }
        Err(Interrupted::Record("no free id was found for a new record; choose a larger range of ids that the system does not use".into()))
    }

    async fn spare_slot(&self) -> Result<Slot, Interrupted> {
        let slot = self.free_slot().await?;
        self.session.count_move(self.holder)?;
        Ok(slot)
    }

    fn plan(&self, slot: &Slot) -> Result<Plan, Interrupted> {
        let mesh_index = self.session.groups().mesh.applied_index();
        let standing = self.session.survey()?.of(self.holder.clone());
        let (target, content) = self.session.target(&standing, slot.id)?.unzip();
        Ok(Plan { standing, mesh_index, target, content })
    }

    /// A system that stores only cards has no other id for them.
    fn must_move(&self, slot: &Slot, plan: &Plan) -> bool {
        plan.target.is_some()
            && !plan.is_met_by(slot)
            && plan.known().is_some_and(|known| known.status == Status::Writing || known.expects_late_write(slot.read_at))
            && self.session.survey().is_ok_and(|survey| survey.system().capabilities.as_ref().is_some_and(|can| !can.by_card))
    }

    /// Confirms the slot if it has what is planned, and writes it otherwise.
    async fn settle(&self, slot: &Slot, plan: Plan) -> Result<(), Interrupted> {
        if slot.revision == 0 && plan.target.is_none() {
            return Ok(());
        }
        if plan.is_met_by(slot) {
            let is_in_doubt = plan.known().is_some_and(|known| slot.read_at < known.in_doubt_until);
            return if is_in_doubt { Ok(()) } else { self.report(slot, Status::Confirmed, false).await };
        }
        let until = deadline();
        let begun = self.begin(slot, &plan).await?;
        let result = send(self.store, slot, plan.target.as_ref(), until).await;
        self.finish(&begun, result).await
    }

    /// Removes the record before a move. The ledger gets what is wanted instead of a removal, so that only lost rights count as withdrawn.
    async fn vacate(&self, slot: &Slot) -> Result<(), Interrupted> {
        let (plan, until) = (self.plan(slot)?, deadline());
        let begun = self.begin(slot, &plan).await?;
        match set(self.store, slot.id, None, until).await {
            Ok(None) => Ok(()),
            Ok(Some(refusal)) => self.finish(&begun, Ok(Status::Unverified)).await.and(Err(Interrupted::Record(shortened(&refusal)))),
            Err(error) => self.finish(&begun, Err(error)).await,
        }
    }

    /// Without another id, a record that allows too much is removed. Any other stays as it is until no late write is expected.
    async fn postpone_move(&self, slot: &Slot) -> Result<(), Interrupted> {
        let plan = self.plan(slot)?;
        if plan.known().is_some_and(|known| known.exceeds(plan.content.as_ref(), plan.standing.time_of_day)) {
            return self.settle(slot, Plan { target: None, content: None, ..plan }).await;
        }
        if plan.known().is_some_and(|known| known.status == Status::Writing) {
            self.report(slot, Status::Unverified, false).await?;
        }
        Ok(())
    }

    /// Returns the slot with the revision of this write.
    async fn begin(&self, slot: &Slot, plan: &Plan) -> Result<Slot, Interrupted> {
        let (term, holder, content) = (self.session.term, self.holder.clone(), plan.content.clone());
        let command = LedgerCommand::Begin { term, id: slot.id, revision: slot.revision, holder, content, mesh_index: plan.mesh_index };
        let revision = self.session.commit(command).await?;
        Ok(Slot { id: slot.id, revision, found: None, read_at: self.now() })
    }

    /// A write without an answer stays open in the ledger.
    async fn finish(&self, begun: &Slot, result: Result<Status, RecordError>) -> Result<(), Interrupted> {
        if !matches!(result, Err(RecordError::Uncertain(_))) {
            let status = result.as_ref().map_or(Status::Unverified, Status::clone);
            self.report(begun, status, true).await?;
        }
        result.map(drop).map_err(Interrupted::from)
    }

    async fn report(&self, slot: &Slot, status: Status, is_answered: bool) -> Result<(), Interrupted> {
        let Slot { id, revision, read_at, .. } = *slot;
        self.session.commit(LedgerCommand::Report { term: self.session.term, id, revision, status, read_at, is_answered }).await.map(drop)
    }

    fn now(&self) -> Timestamp {
        self.session.groups().site.now()
    }
}

impl Plan {
    fn known(&self) -> Option<&OwnRecord> {
        self.standing.known.as_ref().map(|(_, known)| &**known)
    }

    /// Whether the last write was this plan, and the system has it.
    fn is_met_by(&self, slot: &Slot) -> bool {
        self.known()
            .is_some_and(|known| known.sent == self.content && is_complete(self.target.as_ref(), slot.found.as_ref(), &known.status))
    }
}

/// A record that was renamed still opens doors, and any write would hide that. So none is sent until the record is back, its validity has
/// ended, or a person confirms that this record is deleted.
async fn refuse_if_lost(session: &Session, store: &dyn RecordStore, id: u64, revision: u64, read_at: Timestamp) -> Result<(), Interrupted> {
    let time_of_day = session.groups().site.state().read().time_of_day_at(read_at);
    let known = session.ledger(|ledger| ledger.records.get(&id).cloned());
    let Some(known) = known.filter(|known| is_expected(known, time_of_day)) else { return Ok(()) };
    let reason = match store.confirm_deletion(id, deadline()).await {
        Err(RecordError::Refused(reason)) => reason,
        other => return other.map_err(Interrupted::from),
    };
    if known.status != Status::Missing {
        let report = LedgerCommand::Report { term: session.term, id, revision, status: Status::Missing, read_at, is_answered: false };
        session.commit(report).await?;
    }
    Err(Interrupted::Record(shortened(&format!("record {id}: {reason}"))))
}

/// Whether the system has confirmed the record, and its validity has not ended.
fn is_expected(known: &OwnRecord, at: Timestamp) -> bool {
    let is_partial = matches!(&known.status, Status::Failed(problem) if read_card_refusal(problem).is_some());
    (is_partial || matches!(known.status, Status::Confirmed | Status::Changed(_) | Status::Missing | Status::Repairing))
        && known.sent.as_ref().is_some_and(|sent| at < sent.until)
}

/// Most systems return no PIN, so only the answer to a write shows that they have it.
fn is_complete(target: Option<&AccessRecord>, found: Option<&AccessRecord>, status: &Status) -> bool {
    let is_pin_unknown = target.zip(found).is_some_and(|(target, found)| target.pin != found.pin);
    difference(target, found).is_none() && (!is_pin_unknown || *status == Status::Confirmed)
}

/// A record that cannot be made right, not even without its new cards, is removed: it may still have a lost card, or no end.
async fn send(store: &dyn RecordStore, slot: &Slot, target: Option<&AccessRecord>, until: Instant) -> Result<Status, RecordError> {
    let id = slot.id;
    let Some(refusal) = set(store, id, target, until).await? else { return Ok(Status::Confirmed) };
    if let Some(reduced) = target.zip(slot.found.as_ref()).and_then(|(target, found)| without_new_cards(target, found))
        && set(store, id, Some(&reduced), until).await?.is_none()
    {
        return Ok(Status::Failed(shortened(&format!("{CARD_REFUSED}{refusal}"))));
    }
    if target.is_some() && set(store, id, None, until).await?.is_some() {
        return Err(RecordError::Refused(refusal));
    }
    Ok(Status::Failed(shortened(&refusal)))
}

/// `None`: all cards are new, or none is.
fn without_new_cards(target: &AccessRecord, found: &AccessRecord) -> Option<AccessRecord> {
    let mut reduced = target.clone();
    reduced.cards.retain(|card| found.cards.iter().any(|stored| normalise_number(stored) == normalise_number(card)));
    (1..target.cards.len()).contains(&reduced.cards.len()).then_some(reduced)
}

/// Returns why the system does not have the target afterwards.
async fn set(store: &dyn RecordStore, id: u64, target: Option<&AccessRecord>, until: Instant) -> Result<Option<String>, RecordError> {
    let written = match target {
        Some(record) => store.put(record, until).await,
        None => store.remove(id, until).await,
    };
    match written {
        Ok(()) => Ok(difference(target, store.read(id, deadline()).await?.as_ref()).map(|difference| advice(difference).to_owned())),
        Err(RecordError::Refused(reason)) => Ok(Some(reason)),
        Err(error) => Err(error),
    }
}

fn advice(difference: Difference) -> &'static str {
    match difference {
        Difference::Absent => "the system does not have the record",
        Difference::Present => "the system still has the record",
        Difference::Levels => "the system has stored other levels; check their names",
        Difference::Validity => "the system has stored another validity; check its clock and its time zone",
        Difference::Cards => "the system has stored other cards or another PIN",
    }
}
