//! Converts between the coverage of a history and its form in the status of a gateway.

use spalla_api::mesh::member_status::{ExpiredHistory, ExpiredUpTo, HistoryGaps, ReportedHistory};
use spalla_history::{Deleted, HistoryCoverage, MissingHistory, Position};

pub fn report(coverage: HistoryCoverage) -> ReportedHistory {
    let HistoryCoverage { group, last_index, last_audit_seq, missing, deleted } = coverage;
    let [traces, instances, audit] = [deleted.traces, deleted.instances, deleted.audit].map(|Position { to, at }| ExpiredUpTo { to, at });
    ReportedHistory { group, last_index, last_audit_seq, missing: gaps(missing), deleted: ExpiredHistory { traces, instances, audit } }
}

pub fn gaps(MissingHistory { entries, audit_records }: MissingHistory) -> HistoryGaps {
    HistoryGaps { entries, audit_records }
}

pub fn coverage(reported: &ReportedHistory) -> HistoryCoverage {
    let ReportedHistory { group, last_index, last_audit_seq, missing, deleted } = reported.clone();
    let [traces, instances, audit] = [deleted.traces, deleted.instances, deleted.audit].map(|ExpiredUpTo { to, at }| Position { to, at });
    let missing = MissingHistory { entries: missing.entries, audit_records: missing.audit_records };
    HistoryCoverage { group, last_index, last_audit_seq, missing, deleted: Deleted { traces, instances, audit } }
}
