//! The passes to which flows had granted a door, from the trails of the mesh and of this gateway's building.

use crate::api::App;
use spalla_engine::evaluator::past::Answer;
use spalla_engine::evaluator::periods::{Operation, Periods};
use spalla_history::{AuditFilter, AuditRow, HistoryError};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{DeviceId, GroupId, PersonId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::ops::Range;

const RECORDS_PER_QUERY: u32 = 1_000;

/// By holder: from the grant until its end or its revocation, without the times of blocks. The conditions of a visit can have kept the door
/// shut for a part of that.
pub(super) async fn at_door(
    app: &App,
    door: &DeviceId,
    period: &Range<Timestamp>,
    answer: &Answer,
) -> Result<BTreeMap<PersonId, Periods>, HistoryError> {
    let mut passes: BTreeMap<PersonId, Periods> = BTreeMap::new();
    for group in [GroupId::mesh(), GroupId::of_site(&door.site())] {
        let with = |action: AuditAction| AuditFilter {
            group: Some(group.clone()),
            action: Some(action.as_str().into()),
            ..AuditFilter::default()
        };
        let mut before_seq = None;
        loop {
            let filter = AuditFilter {
                device: Some(door.to_string()),
                until: Some(period.end),
                before_seq,
                limit: RECORDS_PER_QUERY,
                ..with(AuditAction::AccessGrant)
            };
            let page = app.history.audit(filter).await?;
            let grants: Vec<&AuditRow> =
                page.rows.iter().filter(|grant| time(grant, "until").is_some_and(|end| end > period.start)).collect();
            let about = |action, subject: &str| AuditFilter { subject: Some(subject.into()), limit: 1, ..with(action) };
            let issues =
                grants.iter().map(|grant| about(AuditAction::CredentialIssued, text(grant, "credential").unwrap_or_default())).collect();
            let revocations = grants.iter().map(|grant| about(AuditAction::AccessRevoked, &grant.subject)).collect();
            let (issues, revocations) = (app.history.audit_each(issues).await?, app.history.audit_each(revocations).await?);
            for ((grant, issue), revocation) in grants.iter().zip(&issues).zip(&revocations) {
                let issue = issue.first();
                let starts = [time(grant, "from"), issue.and_then(|issue| time(issue, "validFrom")), Some(grant.at)];
                let ends = [time(grant, "until"), issue.and_then(|issue| time(issue, "validUntil")), revocation.first().map(|row| row.at)];
                let valid =
                    starts.into_iter().flatten().fold(period.start, Ord::max)..ends.into_iter().flatten().fold(period.end, Ord::min);
                let credential = text(grant, "credential").unwrap_or_default();
                let holder = issue.and_then(|issue| text(issue, "holder")).unwrap_or(credential);
                if !valid.is_empty() {
                    let times = passes.entry(holder.strip_prefix("user:").unwrap_or(holder).into()).or_default();
                    *times = times.combine(Operation::Either, &answer.without_blocks(Periods::of(valid), holder, credential));
                }
            }
            before_seq = page.next;
            if before_seq.is_none() {
                break;
            }
        }
    }
    Ok(passes)
}

fn text<'a>(record: &'a AuditRow, key: &str) -> Option<&'a str> {
    record.fields().get(key).and_then(Value::as_str)
}

fn time(record: &AuditRow, key: &str) -> Option<Timestamp> {
    Timestamp::parse_rfc3339(text(record, key)?)
}
