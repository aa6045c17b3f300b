//! The reports of finished roll calls, from the records `muster.finished` and `muster.marked` in the audit trail of the site.

use super::muster::mark_author;
use crate::api::{App, Routes, pagination};
use spalla_api::access::muster::{MusterMark, MusterTotals};
use spalla_api::access::muster_reports::{ListRollCallReports, ReportedPerson, RollCallReport, RollCallSummary, ShowRollCallReport};
use spalla_api::search_text::folded;
use spalla_api::{ApiError, Data, Page};
use spalla_history::{AuditFilter, AuditRow, PAGE_LEN_MAX};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, GroupId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeMap;

/// Pages of marks in one report: two marks for each person of the largest roll call.
const PAGES_MAX: usize = 200;
/// People whom a warden has added have such an id, and their name as the subject of the record.
const ADDED: &str = "added:";

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(show)
}

async fn list(app: App, ListRollCallReports { site, query }: ListRollCallReports) -> Result<Page<RollCallSummary>, ApiError> {
    let invalid = |_| ApiError::invalid("invalid `after`; use `next` of the previous page");
    let before_seq = query.after.as_deref().map(str::parse::<u64>).transpose().map_err(invalid)?;
    let limit = u32::try_from(pagination::limit(query.limit)).unwrap_or(PAGE_LEN_MAX);
    let (found, total) =
        app.history.audit_and_total(AuditFilter { before_seq, limit, ..ends(&app, &site)? }).await.map_err(ApiError::internal)?;
    let rows = found.rows.iter().map(|end| summary(&app, end)).collect();
    Ok(pagination::page(&app, rows, total, found.next.map(|seq| seq.to_string())))
}

async fn show(app: App, ShowRollCallReport { site, number }: ShowRollCallReport) -> Result<Data<RollCallReport>, ApiError> {
    let ends = ends(&app, &site)?;
    let group = GroupId::of_site(&SiteId::new(&*site));
    let newest = app
        .history
        .audit(AuditFilter { before_seq: Some(number.saturating_add(1)), limit: 2, ..ends })
        .await
        .map_err(ApiError::internal)?
        .rows;
    let end = newest.first().filter(|end| end.seq == number);
    let end = end.ok_or_else(|| ApiError::not_found(format!("there is no finished roll call with the number {number}")))?;
    let summary = summary(&app, end);
    let first = app.history.first_seq_since(group.clone(), summary.started_at.0).await.map_err(ApiError::internal)?.unwrap_or(number);
    let mut after_seq = Some(first.saturating_sub(1).max(newest.get(1).map_or(0, |previous| previous.seq)));
    let mut marks: BTreeMap<String, Option<AuditRow>> = BTreeMap::new();
    for _ in 0..PAGES_MAX {
        let (group, action) = (Some(group.clone()), Some(AuditAction::MusterMarked.as_str().into()));
        let filter = AuditFilter { group, action, after_seq, before_seq: Some(number), limit: PAGE_LEN_MAX, ..AuditFilter::default() };
        let page = app.history.audit(filter).await.map_err(ApiError::internal)?;
        for row in page.rows.into_iter().filter(|row| row.fields().get("counts") == Some(&Value::Bool(true))) {
            let person = text(&row, "person").to_owned();
            match text(&row, "state") {
                "undone" => marks.remove(&person),
                _ => marks.insert(person, Some(row)),
            };
        }
        after_seq = page.next;
        if after_seq.is_none() {
            break;
        }
    }
    // Also somebody who came in again after their mark.
    let not_seen =
        end.fields().get("not_seen").and_then(Value::as_array).into_iter().flat_map(|people| people.iter()).filter_map(Value::as_str);
    marks.extend(not_seen.map(|person| (person.to_owned(), None)));
    let people = people(&app, &site, marks);
    let count = |state: &str| people.iter().filter(|person| person.mark.as_ref().is_some_and(|mark| mark.state == state)).count();
    let totals = totals(summary.totals.open, [count("safe"), count("needs-help"), count("missing")]);
    Ok(Data { data: RollCallReport { summary: RollCallSummary { totals, ..summary }, people } })
}

fn ends(app: &App, site: &str) -> Result<AuditFilter, ApiError> {
    let group = app.local_group(&GroupId::of_site(&SiteId::new(site)))?.id().clone();
    Ok(AuditFilter {
        group: Some(group),
        action: Some(AuditAction::MusterFinished.as_str().into()),
        subject: Some(site.into()),
        ..AuditFilter::default()
    })
}

fn summary(app: &App, end: &AuditRow) -> RollCallSummary {
    let count = |name: &str| match end.fields().get(name) {
        Some(Value::Int(count)) => usize::try_from(*count).unwrap_or_default(),
        _ => 0,
    };
    RollCallSummary {
        number: end.seq,
        started_at: Timestamp::parse_rfc3339(text(end, "started_at")).unwrap_or(end.at).into(),
        finished_at: end.at.into(),
        finished_by: (end.actor != Actor::system()).then(|| mark_author(&app.group.state().read(), &end.actor)),
        totals: totals(count("open"), ["safe", "needs-help", "missing"].map(count)),
        has_unmarked: end.fields().get("open").is_some(),
        is_drill: end.fields().get("drill").is_some(),
    }
}

fn totals(open: usize, [safe, needs_help, missing]: [usize; 3]) -> MusterTotals {
    MusterTotals { people: open + safe + needs_help + missing, open, safe, needs_help, missing }
}

/// `marks`: by person, the record of the mark that counts.
fn people(app: &App, site: &str, marks: BTreeMap<String, Option<AuditRow>>) -> Vec<ReportedPerson> {
    let keys: Vec<&str> = marks.keys().map(|person| person.strip_prefix("visit:").unwrap_or(person)).collect();
    let visitors = app.visits().select_with(&keys, |id, visit| {
        let person = visit.journey.as_ref().map_or_else(|| format!("visit:{id}"), |journey| journey.visitor_id.to_string());
        let is_wanted = visit.site.as_ref().is_some_and(|own| own.as_str() == site) && marks.contains_key(&person);
        is_wanted.then(|| (person, visit.visitor.clone()))
    });
    let visitors: BTreeMap<String, _> = visitors.into_iter().collect();
    let mesh = app.group.state().read();
    let person = |(id, row): (String, Option<AuditRow>)| {
        let visitor = visitors.get(&id);
        let name = visitor.map(|visitor| visitor.name.to_string()).or_else(|| mesh.distinct_name(&id));
        let added = row.as_ref().filter(|_| id.starts_with(ADDED)).map(|row| row.subject.as_str());
        let name = name.or_else(|| added.map(str::to_owned)).unwrap_or_default();
        let mark = row.map(|row| MusterMark {
            state: text(&row, "state").into(),
            by: row.actor.to_string(),
            by_name: if row.actor == Actor::user(&id) { name.clone() } else { mark_author(&mesh, &row.actor) },
            at: Timestamp::parse_rfc3339(text(&row, "at")).unwrap_or(row.at).into(),
        });
        let company = visitor.and_then(|visitor| visitor.company.as_deref()).map(Into::into);
        ReportedPerson { id, name, company, is_visitor: visitor.is_some(), mark }
    };
    let mut people: Vec<ReportedPerson> = marks.into_iter().map(person).collect();
    people.sort_by_cached_key(|person| (person.mark.as_ref().is_some_and(|mark| mark.state == "safe"), folded(&person.name)));
    people
}

fn text<'a>(row: &'a AuditRow, name: &str) -> &'a str {
    row.fields().get(name).and_then(Value::as_str).unwrap_or_default()
}
