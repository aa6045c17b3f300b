//! Reads all records of a system, and reports those that differ from the ledger. It never writes to the system.

use super::session::{Interrupted, Session, deadline, difference};
use crate::access_systems::records::{Listed, RecordStore};
use spalla_engine::command::LedgerCommand;
use spalla_engine::doors::blocks;
use spalla_engine::people::badges::lookup::{self, Standing};
use spalla_engine::state::ledger::{Comparison, Difference, Holder, Status};
use spalla_shared::connector::AccessRecord;
use spalla_shared::value::Value;
use std::collections::BTreeSet;

const PAGES_MAX: usize = 50_000;
/// Ids of surplus records in the ledger. All are counted.
const SURPLUS_IDS_MAX: usize = 100;

pub(super) async fn compare(session: &Session) {
    let request = session.ledger(|ledger| ledger.request);
    let mut comparison = match read_all(session).await {
        Ok(comparison) => comparison,
        Err(error) => {
            Comparison { problem: Some(error.to_string().into()), ..session.ledger(|ledger| ledger.comparison.clone()).unwrap_or_default() }
        }
    };
    comparison.at = session.groups().site.now();
    if let Err(error) = session.commit(LedgerCommand::Compared { comparison, request }).await {
        tracing::debug!(%error, "cannot record a comparison; it is repeated");
    }
}

async fn read_all(session: &Session) -> Result<Comparison, Interrupted> {
    let (store, range) = (session.store()?, session.ids());
    let mut unseen: BTreeSet<u64> =
        session.ledger(|ledger| ledger.records.iter().filter(|(_, own)| !own.is_removed()).map(|(id, _)| *id).collect());
    let (mut comparison, mut next) = (Comparison::default(), None);
    for _ in 0..PAGES_MAX {
        let page = store.list(next, deadline()).await?;
        for Listed { id, record } in page.records {
            match id {
                Some(id) if session.ledger(|ledger| ledger.records.contains_key(&id)) => {
                    unseen.remove(&id);
                    inspect(session, &*store, id, record).await?;
                }
                Some(id) if range.is_some_and(|range| range.contains(id)) => {
                    comparison.surplus += 1;
                    comparison.surplus_ids.extend((comparison.surplus_ids.len() < SURPLUS_IDS_MAX).then_some(id));
                }
                _ => comparison.foreign += 1,
            }
        }
        next = page.next;
        if next.is_none() {
            for id in unseen {
                inspect(session, &*store, id, None).await?;
            }
            return Ok(comparison);
        }
    }
    Err(Interrupted::System(format!("the list of the system has more than {PAGES_MAX} pages").into()))
}

/// Pages shift while records are written, so only a read of the record itself shows a difference.
pub(super) async fn inspect(session: &Session, store: &dyn RecordStore, id: u64, listed: Option<AccessRecord>) -> Result<(), Interrupted> {
    tokio::task::yield_now().await;
    let Some(holder) = session.ledger(|ledger| ledger.records.get(&id).map(|known| known.holder.clone())) else { return Ok(()) };
    let standing = session.survey()?.of(holder);
    let (Some(Status::Confirmed | Status::Changed(_) | Status::Missing), Some((_, known))) = (standing.status(), &standing.known) else {
        return Ok(());
    };
    let target = session.target(&standing, id)?.map(|(record, _)| record);
    if known.status == Status::Confirmed && listed.is_some() && difference(target.as_ref(), listed.as_ref()).is_none() {
        return Ok(());
    }
    let found = store.read(id, deadline()).await?;
    let status = match difference(target.as_ref(), found.as_ref()) {
        None => Status::Confirmed,
        Some(Difference::Absent) => Status::Missing,
        Some(difference) => Status::Changed(difference),
    };
    let is_overruled = target.as_ref().zip(found.as_ref()).is_some_and(|(target, found)| has_ended_card(session, target, found));
    if is_overruled || status != known.status {
        let report =
            LedgerCommand::Report { term: session.term, id, revision: known.revision, status, read_at: standing.at, is_answered: false };
        let reported = session.commit(report).await;
        if let Some(revision) = reported.as_ref().ok().copied().filter(|_| is_overruled) {
            return withdraw(session, id, revision, standing.holder.clone()).await;
        }
        // Otherwise a write has come in between, and has read the record itself.
        if session.ledger(|ledger| ledger.records.get(&id).is_some_and(|now| now.revision == known.revision)) {
            reported?;
        }
    }
    Ok(())
}

/// Whether somebody has added a card that is lost, suspended, expired or blocked, or whose holder has left.
fn has_ended_card(session: &Session, target: &AccessRecord, found: &AccessRecord) -> bool {
    let mut added = found.cards.difference(&target.cards).peekable();
    let Some(survey) = added.peek().and_then(|_| session.survey().ok()) else { return false };
    let (doors, now) = (survey.system().doors.clone(), session.groups().site.now());
    let state = session.groups().site.state().read();
    added.any(|card| {
        let data = Value::object([("card", Value::from(card.as_str()))]);
        doors.iter().filter_map(|door| lookup::number_id(&state, door, &data)).any(|id| {
            lookup::find(&state, &id, state.time_of_day_at(now)).is_some_and(|claim| claim.standing != Standing::Active)
                || blocks::find(&state, None, Some(&*id)).is_some()
        })
    })
}

/// Takes back in the ledger all that was sent. The record is then written again like any reduction, and is `removing` until that is confirmed.
async fn withdraw(session: &Session, id: u64, revision: u64, holder: Holder) -> Result<(), Interrupted> {
    let (term, mesh_index, read_at) = (session.term, session.groups().mesh.applied_index(), session.groups().site.now());
    let revision = session.commit(LedgerCommand::Begin { term, id, revision, holder, content: None, mesh_index }).await?;
    session.commit(LedgerCommand::Report { term, id, revision, status: Status::Unverified, read_at, is_answered: true }).await.map(drop)
}
