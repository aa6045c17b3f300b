//! Makes the record of one holder what it should be. Each step can be the last: the ledger knows of a write before it is sent, and only a
//! read confirms it.
//!
//! A write without an answer may arrive at any time, and connectors make it harmless only at a record that is gone. So access is not reduced
//! in such a record: it is removed, and its holder gets another id.

use super::session::{Interrupted, Session, deadline, difference, shortened};
use crate::access_systems::records::{RecordError, RecordStore};
use spalla_engine::command::LedgerCommand;
use spalla_engine::state::ledger::{Holder, OwnRecord, Status};
use spalla_shared::connector::AccessRecord;
use spalla_shared::time::Timestamp;
use tokio::time::Instant;

/// Ids that one attempt tries for a new record. The next attempt continues after them.
const TRIED_IDS_MAX: usize = 32;

pub(super) async fn write(session: &Session, holder: &Holder) -> Result<(), Interrupted> {
    if attempt(session, holder).await? {
        attempt(session, holder).await?;
    }
    Ok(())
}

/// Returns whether it has removed the record in order to replace it.
async fn attempt(session: &Session, holder: &Holder) -> Result<bool, Interrupted> {
    let (store, term, read_at) = (session.store()?, session.term, session.groups().site.now());
    let (mut id, mut revision, found) = match session.ledger(|ledger| ledger.of(holder).map(|(id, known)| (id, known.revision))) {
        Some((id, revision)) => (id, revision, store.read(id, deadline()).await?),
        None => (free_id(session, &*store).await?, 0, None),
    };
    if found.is_none() {
        refuse_if_lost(session, &*store, id, revision, read_at).await?;
    }
    let known = session.ledger(|ledger| ledger.records.get(&id).cloned());
    let exposed = known.filter(|known| known.status == Status::Writing || known.expects_late_write(read_at));
    let exposed =
        exposed.filter(|_| session.survey().is_ok_and(|survey| survey.system().capabilities.as_ref().is_some_and(|can| !can.by_card)));
    let is_vacated = found.is_none() && exposed.as_ref().is_some_and(|known| known.is_vacated());
    let moves = is_vacated && session.survey()?.of(holder.clone()).wanted.record.is_some();
    if moves {
        match free_id(session, &*store).await {
            // A full range must not lock the holder out. The record stays watched.
            Err(Interrupted::Record(_)) => {}
            free => (id, revision) = (free?, 0),
        }
    }
    // Derived after the read, which can take long.
    let (mesh_index, standing) = (session.groups().mesh.applied_index(), session.survey()?.of(holder.clone()));
    let wanted = session.target(&standing, id)?;
    let is_reduced = |known: &OwnRecord| {
        known.sent.as_ref().is_none_or(|sent| sent.until <= read_at) || known.exceeds(standing.wanted.content(), standing.at)
    };
    let replaces = wanted.is_some() && !moves && standing.status().is_none() && exposed.as_deref().is_some_and(is_reduced);
    let (target, content) = wanted.filter(|_| !replaces).unzip();
    match &standing.known {
        _ if revision == 0 && target.is_none() => return Ok(false),
        Some((_, known)) if standing.status().is_some() && is_complete(target.as_ref(), found.as_ref(), &known.status) => {
            if known.in_doubt_until <= read_at {
                session
                    .commit(LedgerCommand::Report { term, id, revision, status: Status::Confirmed, read_at, is_answered: false })
                    .await?;
            }
            return Ok(false);
        }
        _ => {}
    }
    let until = deadline();
    let revision = session.commit(LedgerCommand::Begin { term, id, revision, holder: holder.clone(), content, mesh_index }).await?;
    let read_at = session.groups().site.now();
    let result = send(&*store, id, target.as_ref(), until).await;
    if !matches!(result, Err(RecordError::Uncertain(_))) {
        let status = result.as_ref().map_or(Status::Unverified, Status::clone);
        session.commit(LedgerCommand::Report { term, id, revision, status, read_at, is_answered: true }).await?;
    }
    Ok(result.map(|_| replaces)?)
}

/// A record that was renamed still opens doors, and any write would hide that. So none is sent until the record is back, its validity has
/// ended, or a person confirms that this record is deleted.
async fn refuse_if_lost(session: &Session, store: &dyn RecordStore, id: u64, revision: u64, read_at: Timestamp) -> Result<(), Interrupted> {
    let known = session.ledger(|ledger| ledger.records.get(&id).cloned());
    let Some(known) = known.filter(|known| is_expected(known, read_at)) else { return Ok(()) };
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
    matches!(known.status, Status::Confirmed | Status::Changed | Status::Missing | Status::Repairing)
        && known.sent.as_ref().is_some_and(|sent| at < sent.until)
}

/// Most systems return no PIN, so only the answer to a write shows that they have it.
fn is_complete(target: Option<&AccessRecord>, found: Option<&AccessRecord>, status: &Status) -> bool {
    let is_pin_unknown = target.zip(found).is_some_and(|(target, found)| target.pin != found.pin);
    difference(target, found).is_none() && (!is_pin_unknown || *status == Status::Confirmed)
}

/// An id that the system does not have either: a write would replace whoever has it.
async fn free_id(session: &Session, store: &dyn RecordStore) -> Result<u64, Interrupted> {
    let until = deadline();
    for _ in 0..TRIED_IDS_MAX {
        let Some(id) = session.next_id() else { break };
        if store.read(id, until).await?.is_none() {
            return Ok(id);
        }
    }
    Err(Interrupted::Record("no free id was found for a new record; choose a larger range of ids that the system does not use".into()))
}

/// A record that cannot be made right is removed: it may still have a lost card, or no end.
async fn send(store: &dyn RecordStore, id: u64, target: Option<&AccessRecord>, until: Instant) -> Result<Status, RecordError> {
    let Some(refusal) = set(store, id, target, until).await? else { return Ok(Status::Confirmed) };
    if target.is_some() && set(store, id, None, until).await?.is_some() {
        return Err(RecordError::Refused(refusal));
    }
    Ok(Status::Failed(shortened(&refusal)))
}

/// Returns why the system does not have the target afterwards.
async fn set(store: &dyn RecordStore, id: u64, target: Option<&AccessRecord>, until: Instant) -> Result<Option<String>, RecordError> {
    let written = match target {
        Some(record) => store.put(record, until).await,
        None => store.remove(id, until).await,
    };
    match written {
        Ok(()) => Ok(difference(target, store.read(id, deadline()).await?.as_ref()).map(str::to_owned)),
        Err(RecordError::Refused(reason)) => Ok(Some(reason)),
        Err(error) => Err(error),
    }
}
