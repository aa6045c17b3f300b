//! The audit trail as stored on this gateway: search, verification and export.

use super::{audit_file, cases, names};
use crate::api::group_selection::group_id;
use crate::api::sight::end_of_audit_trail;
use crate::api::{App, Routes, pagination, propose};
use crate::auth::{Principal, is_checkpoint_signed};
use axum::body::Body;
use axum::http::header;
use spalla_api::content::Raw;
use spalla_api::flows::GroupQuery;
use spalla_api::records::audit::{
    AuditCheck, AuditCheckpoint, AuditQuery, AuditRecord, AuditVerification, CheckAudit, ExportAudit, SearchAudit, VerifyAudit,
};
use spalla_api::{ApiError, Page, Read, TERMS_MAX, TEXTS_MAX};
use spalla_engine::core::permission::Place;
use spalla_engine::{ClientAuditAction, ClientAuditEntry, Command};
use spalla_history::{AuditFilter, AuditRow, CheckStatus, Checkpoint, Verification, is_archived};
use spalla_shared::id::{GroupId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use spalla_systems::table_export::Format;

pub fn routes() -> Routes {
    Routes::default().serve(search).serve(export).serve(verify).serve(check)
}

async fn search(app: App, principal: Principal, SearchAudit { query }: SearchAudit) -> Result<Page<AuditRecord>, ApiError> {
    let is_newest_first = match query.order.as_deref() {
        None => false,
        Some("newest") => true,
        Some(other) => return Err(ApiError::invalid(format!("invalid `order` `{other}`; use newest, or leave it out"))),
    };
    let (before_seq, after_seq) = if is_newest_first { (query.after, None) } else { (None, query.after) };
    let filter = AuditFilter { limit: query.limit.unwrap_or(50), before_seq, after_seq, ..filter_of(&app, &principal, &query)? };
    if query.exported {
        principal.require(&app, Verb::Export, &place_of(query.group.as_deref()))?;
        record_export(&app, &principal, &filter).await?;
    }
    let (mut found, total) = if query.brief {
        let found = app.history.audit(filter).await.map_err(ApiError::internal)?;
        let total = found.rows.len();
        (found, total)
    } else {
        app.history.audit_and_total(filter).await.map_err(ApiError::internal)?
    };
    if !is_newest_first && after_seq.is_none() {
        found.rows.reverse();
        // The next records are those that will be written.
        found.next = None;
    }
    let records = found.rows.into_iter().map(|AuditRow { group, seq, index, at, actor, action, subject, data, previous, hash }| {
        AuditRecord { group, seq, index, at, actor, action, subject, data: (&data).into(), previous, hash, names: None, context: None }
    });
    let mut records: Vec<AuditRecord> = records.collect();
    if query.names {
        names::add_to(&app, &principal, &mut records);
        cases::add_to(&app, &principal, &mut records).await.map_err(ApiError::internal)?;
    }
    Ok(pagination::page(&app, records, total, found.next.map(|seq| seq.to_string())))
}

/// The trail of a site belongs to its building. That of the mesh has records of all buildings.
fn place_of(group: Option<&str>) -> Place {
    Place::of(group.filter(|group| !is_archived(group)).and_then(|group| GroupId::new(group).site()).as_ref())
}

fn filter_of(app: &App, principal: &Principal, query: &AuditQuery) -> Result<AuditFilter, ApiError> {
    principal.require(app, Verb::Audit, &place_of(query.group.as_deref()))?;
    let group = match &query.group {
        Some(group) if is_archived(group) => GroupId::new(&**group),
        group => app.requested_group(&GroupQuery { group: group.clone(), site: None })?.id().clone(),
    };
    let time = |name: &str, text: &Option<String>| {
        let invalid =
            |text: &String| ApiError::invalid(format!("invalid `{name}` `{text}`; use an RFC 3339 timestamp, e.g. 2026-11-23T09:00:00Z"));
        text.as_ref().map(|text| Timestamp::parse_rfc3339(text).ok_or_else(|| invalid(text))).transpose()
    };
    let terms: Vec<Vec<String>> = match &query.terms {
        Some(terms) => serde_json::from_str(terms).map_err(|error| ApiError::invalid(format!("invalid `terms`: {error}")))?,
        None => Vec::new(),
    };
    if terms.len() > TERMS_MAX || terms.iter().any(|texts| texts.len() > TEXTS_MAX) {
        return Err(ApiError::invalid(format!("`terms` may have at most {TERMS_MAX} lists of {TEXTS_MAX} texts")));
    }
    // The trail of a site has nothing else.
    let building = query.building.as_deref().filter(|_| group.site().is_none()).map(SiteId::new);
    Ok(AuditFilter {
        is_brief: query.brief,
        building: building.map(|site| (site.clone(), cases::running_at(app, &site))),
        case: query.case.as_deref().map(|case| cases::ids(app, case)).unwrap_or_default(),
        terms: terms.iter().map(|texts| texts.iter().map(|text| text.to_ascii_lowercase()).collect()).collect(),
        group: Some(group),
        action: query.action.clone(),
        action_aliases: spalla_compat::audit::aliases(query.action.as_deref()),
        subject: query.subject.clone(),
        actor: query.actor.clone(),
        person: query.person.as_deref().map(|text| person_id(app, text)).transpose()?,
        device: query.device.as_deref().map(|text| device_id(app, text)).transpose()?,
        site: query.site.clone(),
        search: query.search.clone(),
        from: time("from", &query.from)?,
        until: time("until", &query.until)?.into_iter().chain(end_of_audit_trail(app, principal)).min(),
        ..AuditFilter::default()
    })
}

fn person_id(app: &App, text: &str) -> Result<String, ApiError> {
    let state = app.group.state().read();
    if let Some(person) = state.find_person_by_id(text) {
        return Ok(person.id.to_string());
    }
    let meant = crate::called::by_full_name(&state.all_people().collect::<Vec<_>>(), text);
    only_id("person", text, meant.into_iter().map(|person| person.id.to_string()).collect())
}

fn device_id(app: &App, text: &str) -> Result<String, ApiError> {
    let state = app.group.state().read();
    let meant = state.all_devices().filter(|device| device.id.name() == text);
    only_id("device", text, meant.map(|device| device.id.to_string()).collect())
}

/// Records have ids, so a name would find nothing. A text that names nothing can be the id of a visitor, or of something that was deleted.
fn only_id(field: &str, text: &str, mut ids: Vec<String>) -> Result<String, ApiError> {
    if ids.len() > 1 {
        return Err(ApiError::invalid(format!("`{field}` `{text}` has {} meanings; use the id: {:.500}", ids.len(), ids.join(", "))));
    }
    Ok(ids.pop().unwrap_or_else(|| text.to_owned()))
}

async fn export(app: App, principal: Principal, ExportAudit { query }: ExportAudit) -> Result<Raw, ApiError> {
    principal.require(&app, Verb::Export, &place_of(query.group.as_deref()))?;
    let format = query.format.as_deref().unwrap_or("csv");
    let format = Format::parse(format).ok_or_else(|| ApiError::invalid(format!("invalid `format` `{format}`; use csv, json or xlsx")))?;
    let filter = filter_of(&app, &principal, &query)?;
    let newest = AuditFilter { group: filter.group.clone(), limit: 1, ..AuditFilter::default() };
    let head = app.history.audit(newest).await.map_err(ApiError::internal)?.rows.into_iter().next();
    let head = head.ok_or_else(|| ApiError::not_found("the audit trail is empty"))?;
    let filter = AuditFilter { before_seq: Some(head.seq + 1), after_seq: query.after, ..filter };
    if format == Format::Xlsx {
        let total = app.history.audit_count(filter.clone()).await.map_err(ApiError::internal)?;
        if total > audit_file::XLSX_ROWS_MAX {
            let message = format!(
                "more than {} records match, too many for a spreadsheet; use csv, or choose a shorter period",
                audit_file::XLSX_ROWS_MAX
            );
            return Err(ApiError::invalid(message));
        }
    }
    record_export(&app, &principal, &filter).await?;
    let exported_at = app.group.time_of_day().now;
    let name = format!("audit-{}.{}", exported_at.to_rfc3339().get(..10).unwrap_or_default(), format.extension());
    let body = Body::from_stream(audit_file::stream(app.history.clone(), filter, format, audit_file::head(&head, exported_at)));
    let headers = [
        (header::CONTENT_TYPE, format.content_type().to_owned()),
        (header::CONTENT_DISPOSITION, format!("attachment; filename=\"{name}\"")),
    ];
    Ok(Raw::new((headers, body)))
}

/// Records who exported, and what was selected.
pub(crate) async fn record_export(app: &App, principal: &Principal, filter: &AuditFilter) -> Result<(), ApiError> {
    let selected = [
        ("person", &filter.person),
        ("device", &filter.device),
        ("site", &filter.site),
        ("action", &filter.action),
        ("search", &filter.search),
    ];
    let terms = filter.terms.iter().filter_map(|texts| Some(format!("search={}", without_erased(app, texts.first()?))));
    let selected = selected.into_iter().filter_map(|(name, value)| Some(format!("{name}={}", without_erased(app, value.as_ref()?))));
    let selected: Vec<String> = selected.chain(terms).collect();
    let target: String = if selected.is_empty() { "everything".into() } else { selected.join(" ").chars().take(200).collect() };
    record_access(app, principal, ClientAuditAction::AuditExported, target).await
}

/// A search for somebody who was erased must not write their name into the audit trail again.
fn without_erased(app: &App, text: &str) -> String {
    let state = app.group.state().read();
    let erasures = state.all_erasures().filter(|_| !state.has_person(text));
    erasures.fold(text.to_owned(), |text, erasure| erasure.erase_text(&text).unwrap_or(text))
}

/// Records in the audit trail what somebody did with the history itself.
pub(crate) async fn record_access(app: &App, principal: &Principal, action: ClientAuditAction, target: String) -> Result<(), ApiError> {
    let entry = ClientAuditEntry { client: principal.actor.clone(), action, first_target: target.into(), count: 1 };
    let key = format!("{:032x}", rand::random::<u128>()).into();
    propose(app, Command::AuditClients { node: app.config.node, entries: vec![entry], key }).await?;
    Ok(())
}

async fn verify(app: App, principal: Principal, VerifyAudit { query }: VerifyAudit) -> Result<Read<AuditVerification>, ApiError> {
    principal.require(&app, Verb::Audit, &place_of(group_id(&query)?.as_ref().map(GroupId::as_str)))?;
    let group = app.requested_group(&query)?;
    let found = app.history.verify(group.id().clone()).await.map_err(ApiError::internal)?;
    let mut data = verification(&app, group.id(), found);
    // Whoever may read the trail of the mesh may read all.
    if query.is_empty() {
        for site in app.loaded_sites() {
            let trail = GroupId::of_site(&site);
            let found = app.history.verify(trail.clone()).await.map_err(ApiError::internal)?;
            data = data.and(verification(&app, &trail, found));
        }
        if let AuditVerification::Verified { without_sites, .. } = &mut data {
            *without_sites = app.sites_elsewhere(|_| true).into_iter().map(|site| site.name).collect();
        }
    }
    Ok(Read { data, freshness: group.state_freshness() })
}

async fn check(app: App, principal: Principal, CheckAudit { query }: CheckAudit) -> Result<Read<AuditCheck>, ApiError> {
    let (since, query) = (query.since.map(Timestamp), GroupQuery { group: query.group, site: None });
    principal.require(&app, Verb::Audit, &place_of(group_id(&query)?.as_ref().map(GroupId::as_str)))?;
    let group = app.requested_group(&query)?;
    let CheckStatus { as_of, percent, outcome } = app.audit_checks.ask(&app.history, group.id(), since, app.group.time_of_day().now);
    let outcome = outcome.transpose().map_err(ApiError::internal)?.map(|found| verification(&app, group.id(), found));
    Ok(Read { data: AuditCheck { as_of: as_of.millis(), percent, outcome }, freshness: group.state_freshness() })
}

fn verification(app: &App, group: &GroupId, found: Verification) -> AuditVerification {
    match found {
        Verification::Verified { count, last, head, checkpoint } => {
            let signed = checkpoint.as_ref().map(|checkpoint| is_checkpoint_signed(&app.group.state().read(), group, checkpoint));
            AuditVerification::Verified {
                count,
                last,
                head,
                checkpoint: checkpoint.map(audit_checkpoint),
                signed,
                group: group.clone(),
                also_verified: Vec::new(),
                without_sites: Vec::new(),
            }
        }
        Verification::Broken { seq, reason } => AuditVerification::Broken { seq, reason, group: group.clone() },
    }
}

pub(super) fn audit_checkpoint(Checkpoint { seq, hash, at, unexported_to, signature }: Checkpoint) -> AuditCheckpoint {
    AuditCheckpoint { seq, hash, at, unexported_to, signature }
}
