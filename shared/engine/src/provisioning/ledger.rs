//! Applies the reports about an access control system to its ledger.

use super::alerts;
use crate::Rejection;
use crate::command::{Accepted, LedgerCommand, Reply};
use crate::core::context::ApplyContext;
use crate::state::changes::Topic;
use crate::state::ledger::{Content, Holder, Ledger, OwnRecord, Status};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::Actor;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// A gateway sends nothing for a write later than this after it has proposed `Begin`.
pub const WRITE_MS: u64 = 20_000;
/// A write without an answer is expected to take effect within this time after its `Begin`, or never.
pub const LATE_WRITE_MS: u64 = 40_000;
/// A removed record keeps its id for this long: late events name it, and it is removed again if it returns.
const REMOVED_KEPT_MS: u64 = 7 * 24 * 60 * 60 * 1000;
const RECORDS_MAX: usize = 250_000;

/// Rejected with `not-found`, `conflict`, `invalid` and `limit`.
pub(crate) fn handle(context: &mut ApplyContext, connection: &Arc<str>, command: &LedgerCommand) -> Reply {
    if context.state.group.site().is_none() || !context.state.connections.contains_key(connection) {
        return Err(Rejection::new("not-found", format!("this building has no connection `{connection}`")));
    }
    let mut ledger = context.state.ledgers.remove(connection).unwrap_or_default();
    let result = change(context, connection, &mut ledger, command);
    context.state.ledgers.insert(connection.clone(), ledger);
    result.map(|()| Accepted::Applied)
}

/// For a connection that is being deleted. A person must remove what is left in its system.
pub(crate) fn remove(context: &mut ApplyContext, connection: &Arc<str>) {
    let Some(mut ledger) = context.state.ledgers.remove(connection) else { return };
    ledger.health.concerns.clear();
    alerts::update(context, connection, &mut ledger);
    let left: Vec<u64> = ledger.records.iter().filter(|(_, record)| !record.is_removed()).map(|(id, _)| *id).collect();
    if let Some((first, last)) = left.first().zip(left.last()) {
        alerts::report_abandoned(context, connection, *first..=*last);
    }
}

fn change(context: &mut ApplyContext, connection: &Arc<str>, ledger: &mut Ledger, command: &LedgerCommand) -> Result<(), Rejection> {
    if let LedgerCommand::Begin { term, id, revision, .. } | LedgerCommand::Report { term, id, revision, .. } = command {
        if ledger.records.get(id).map_or(0, |record| record.revision) != *revision {
            return Err(outdated());
        }
        // The current leader does not expect the report of a former one.
        if std::mem::replace(&mut ledger.term, *term) != *term {
            ledger.review_index = context.index;
        }
    }
    match command {
        LedgerCommand::Begin { id, holder, content, mesh_index, .. } => {
            begin(context, ledger, *id, holder, content.as_ref())?;
            ledger.mesh_index = ledger.mesh_index.max(*mesh_index);
        }
        LedgerCommand::Report { id, status, read_at, is_answered, .. } => {
            let record = Arc::make_mut(ledger.records.get_mut(id).ok_or_else(outdated)?);
            if !is_answered {
                note_unanswered(record);
            }
            let is_premature = *status == Status::Confirmed && *read_at < record.in_doubt_until;
            set_status(context, record, if is_premature { Status::Unverified } else { status.clone() });
            let action = match record.status {
                Status::Confirmed if std::mem::take(&mut record.is_withdrawing) => AuditAction::AccessSystemWithdrawn,
                Status::Changed(_) => AuditAction::AccessSystemChanged,
                Status::Missing => AuditAction::AccessSystemMissing,
                _ => return Ok(()),
            };
            let holder = match &record.holder {
                Holder::Person(person) => Some(("holder", Value::String(person.to_text()))),
                Holder::Pass(credential) => Some(("credentialId", Value::from(credential.as_str()))),
                Holder::Erased(_) => None,
            };
            let part = if let Status::Changed(part) = record.status { Some(("difference", Value::from(part.as_str()))) } else { None };
            let data = Value::object(holder.into_iter().chain(part).chain([("record", Value::from(id.to_string()))]));
            context.audit(Actor::system(), action, connection, data);
        }
        LedgerCommand::Compared { comparison, request } => {
            ledger.request.take_if(|open| Some(*open) == *request);
            (ledger.comparison, ledger.review_index) = (Some(comparison.clone()), context.index);
            ledger.records.retain(|_, record| !record.is_removed() || context.now.since(record.changed_at) < REMOVED_KEPT_MS);
            let is_settled =
                |record: &OwnRecord| comparison.problem.is_none() && record.is_removed() && !record.expects_late_write(context.now);
            for record in ledger.records.values_mut().filter(|record| !record.cards.is_empty() && is_settled(record)) {
                Arc::make_mut(record).cards.clear();
            }
            ledger.ids.retain(|_, id| ledger.records.contains_key(id));
            // A task that was completed while its concern lasts would hide all later ones of its kind.
            if request.is_none() {
                ledger.tasks.retain(|_, task| context.state.work_items.contains_key(task));
                alerts::update(context, connection, ledger);
            }
            context.changed(Topic::Devices);
        }
        LedgerCommand::Card { term, id, revision, card, is_own } => {
            let owner = ledger.records.iter().find(|(other, record)| *is_own && *other != id && record.cards.contains(card));
            // The system does not have the card, so a confirmed record keeps it only to watch for a late write.
            let watcher = owner.map(|(other, record)| (*other, record.unanswered_until));
            if owner.is_some_and(|(_, record)| record.status != Status::Confirmed || record.unanswered_until == Timestamp::default()) {
                return Err(Rejection::new("invalid", "another record has this card"));
            }
            let record = ledger.records.get_mut(id).filter(|record| record.revision == *revision && ledger.term <= *term);
            let record = Arc::make_mut(record.ok_or_else(outdated)?);
            if *is_own {
                record.cards.insert(*card);
            } else {
                record.cards.remove(card);
            }
            if let Some((watcher, until)) = watcher {
                (record.unanswered_until, record.in_doubt_until) = (record.unanswered_until.max(until), record.in_doubt_until.max(until));
                if let Some(record) = ledger.records.get_mut(&watcher) {
                    Arc::make_mut(record).cards.remove(card);
                }
            }
        }
        LedgerCommand::Health(health) => {
            ledger.health = health.clone();
            alerts::update(context, connection, ledger);
            context.changed(Topic::Devices);
        }
        LedgerCommand::Request { repair, deleted, by } => {
            if let Some(id) = deleted {
                let missing = ledger.records.get_mut(id).filter(|record| record.status == Status::Missing);
                let record =
                    missing.ok_or_else(|| Rejection::new("conflict", format!("record {id} is not missing; check its state again")))?;
                set_status(context, Arc::make_mut(record), Status::Unverified);
                context.audit(
                    by.clone(),
                    AuditAction::AccessSystemDeleted,
                    connection,
                    Value::object([("record", Value::from(id.to_string()))]),
                );
            }
            (ledger.request, ledger.review_index) = (Some(context.index), context.index);
            if *repair {
                ledger.records.values_mut().for_each(|record| mark_for_repair(context, record));
                context.audit(by.clone(), AuditAction::AccessSystemRepair, connection, Value::empty_object());
            }
            context.changed(Topic::Devices);
        }
    }
    Ok(())
}

fn begin(context: &mut ApplyContext, ledger: &mut Ledger, id: u64, holder: &Holder, content: Option<&Content>) -> Result<(), Rejection> {
    let is_new = !ledger.records.contains_key(&id);
    let has_left = matches!(holder, Holder::Person(person) if !context.state.people.get(person).is_some_and(|person| person.is_active()));
    let is_moving = |record: &OwnRecord| record.status == Status::Writing && record.unanswered_until != Timestamp::default();
    let former = ledger.of(holder).filter(|(_, record)| is_new && is_moving(record)).map(|(id, _)| id);
    if ledger.ids.get(holder).copied() != (!is_new).then_some(id).or(former) || has_left && content.is_some() {
        return Err(outdated());
    }
    if is_new {
        if ledger.records.len() >= RECORDS_MAX {
            return Err(Rejection::new("limit", format!("the limit of {RECORDS_MAX} records in one system is reached")));
        }
        ledger.ids.insert(holder.clone(), id);
        ledger.last_id = id;
    }
    // The former record stays without a holder, so that whatever a late write leaves there is removed.
    let (mut is_withdrawing, mut in_doubt_until) = (false, Timestamp::default());
    if let Some(id) = former
        && let Some(record) = ledger.records.get_mut(&id).map(Arc::make_mut)
    {
        (is_withdrawing, in_doubt_until) = (record.is_withdrawing, record.in_doubt_until);
        (record.holder, record.sent, record.in_doubt_until) = (Holder::Erased(id), None, in_doubt_until.max(record.unanswered_until));
        set_status(context, record, Status::Unverified);
        ledger.ids.insert(Holder::Erased(id), id);
        ledger.review_index = context.index;
    }
    let absent = || OwnRecord {
        holder: holder.clone(),
        revision: 0,
        changed_at: context.now,
        sent: None,
        status: Status::Confirmed,
        is_withdrawing,
        was_refused: false,
        unanswered_until: Timestamp::default(),
        in_doubt_until,
        cards: Default::default(),
        refused_rights: Default::default(),
    };
    let record = Arc::make_mut(ledger.records.get_or_insert_with(id, || Arc::new(absent())));
    note_unanswered(record);
    record.is_withdrawing = record.exceeds(content, context.time_of_day());
    if record.sent.as_ref() != content {
        (record.sent, record.in_doubt_until) = (content.cloned(), record.unanswered_until.max(record.in_doubt_until));
    }
    set_status(context, record, Status::Writing);
    Ok(())
}

fn mark_for_repair(context: &mut ApplyContext, record: &mut Arc<OwnRecord>) {
    let status = match record.status {
        Status::Failed(_) => Status::Unverified,
        Status::Changed(_) | Status::Missing => Status::Repairing,
        Status::Writing | Status::Unverified | Status::Confirmed | Status::Repairing => return,
    };
    let record = Arc::make_mut(record);
    record.is_withdrawing = record.exceeds(record.sent.as_ref(), context.time_of_day());
    set_status(context, record, status);
}

fn note_unanswered(record: &mut OwnRecord) {
    if record.status == Status::Writing {
        record.unanswered_until = record.changed_at.plus(LATE_WRITE_MS);
    }
}

fn set_status(context: &mut ApplyContext, record: &mut OwnRecord, status: Status) {
    // A record that could not be written has been removed, or has only a part of what was sent.
    record.is_withdrawing &= !(matches!(status, Status::Failed(_)) && record.sent.is_some() && record.in_doubt_until <= context.now);
    if let Some(sent) = record.sent.as_ref().filter(|_| matches!(status, Status::Confirmed | Status::Failed(_))) {
        record.was_refused = status != Status::Confirmed;
        record.refused_rights.retain(|right, until| context.now < *until && !sent.rights.contains(right));
        if record.was_refused {
            record.refused_rights.extend(sent.rights.iter().map(|right| (*right, context.now.plus(REMOVED_KEPT_MS))));
        }
    }
    (record.status, record.revision, record.changed_at) = (status, context.index, context.now);
    if matches!(record.holder, Holder::Pass(_)) {
        context.changed(Topic::Visits);
    }
}

fn outdated() -> Rejection {
    Rejection::new("conflict", "the record or its holder has changed meanwhile")
}
