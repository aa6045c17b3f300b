//! The audit trail as stored on this gateway: search, verification and export.

use super::audit_file;
use crate::api::group_selection::GroupQuery;
use spalla_api::{Page, ApiError, TERMS_MAX, TEXTS_MAX};
use crate::api::{App, propose, with_freshness_of};
use crate::auth::{Principal, is_checkpoint_signed};
use axum::Json;
use axum::body::Body;
use axum::extract::{Query, State};
use axum::http::header;
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_engine::people::permission::Place;
use spalla_engine::{ClientAuditAction, ClientAuditEntry, Command};
use spalla_history::{AuditFilter, AuditRow, HistoryError, Verification, is_archived};
use spalla_shared::id::GroupId;
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use spalla_systems::table_export::Format;

/// Selects records. All given conditions must hold.
#[derive(Clone, Deserialize, utoipa::IntoParams)]
pub struct AuditQuery {
    /// Action or its first part: `access.granted`, or `access` for all access decisions.
    action: Option<String>,
    /// Exact object of the action.
    subject: Option<String>,
    /// Who did it: `user:anna`, `device:hq/reader-1`, `node:2`.
    actor: Option<String>,
    /// Id of a person who did it or whom it concerns.
    person: Option<String>,
    /// A device that reported it or that it concerns, `site/name`.
    device: Option<String>,
    /// Where it happened: records about the devices of this site.
    site: Option<String>,
    /// RFC 3339.
    from: Option<String>,
    /// RFC 3339; exclusive.
    until: Option<String>,
    /// Text in any part of the record.
    search: Option<String>,
    /// For searches in other words than those of the records: JSON with a list for each word, such as `[["anna","anna@example.com"],["opened",
    /// "access.granted"]]`. Of each list, one text must occur in the record.
    terms: Option<String>,
    /// `mesh` (default) or `site:<name>`, each of which has its own trail.
    group: Option<String>,
    /// `newest`: newest first, and each page goes further back. Default: the newest records in the order in which they were written; with
    /// `after`, the records after it.
    order: Option<String>,
    /// Default 50, at most 1,000.
    limit: Option<u32>,
    /// `next` of the previous page, or a sequence number. An export contains only the records after it.
    after: Option<u64>,
}

impl AuditQuery {
    fn filter(&self, app: &App) -> Result<AuditFilter, ApiError> {
        let group = match &self.group {
            Some(group) if is_archived(group) => GroupId::new(&**group),
            group => app.requested_group(&GroupQuery { group: group.clone(), site: None })?.id().clone(),
        };
        let time = |name: &str, text: &Option<String>| {
            let invalid = |text: &String| {
                ApiError::invalid(format!("invalid `{name}` `{text}`; use an RFC 3339 timestamp, e.g. 2026-11-23T09:00:00Z"))
            };
            text.as_ref().map(|text| Timestamp::parse_rfc3339(text).ok_or_else(|| invalid(text))).transpose()
        };
        let terms: Vec<Vec<String>> = match &self.terms {
            Some(terms) => serde_json::from_str(terms).map_err(|error| ApiError::invalid(format!("invalid `terms`: {error}")))?,
            None => Vec::new(),
        };
        if terms.len() > TERMS_MAX || terms.iter().any(|texts| texts.len() > TEXTS_MAX) {
            return Err(ApiError::invalid(format!("`terms` may have at most {TERMS_MAX} lists of {TEXTS_MAX} texts")));
        }
        Ok(AuditFilter {
            terms: terms.iter().map(|texts| texts.iter().map(|text| text.to_ascii_lowercase()).collect()).collect(),
            group: Some(group),
            action: self.action.clone(),
            subject: self.subject.clone(),
            actor: self.actor.clone(),
            person: self.person.clone(),
            device: self.device.clone(),
            site: self.site.clone(),
            search: self.search.clone(),
            from: time("from", &self.from)?,
            until: time("until", &self.until)?,
            ..AuditFilter::default()
        })
    }
}

/// Records of the audit trail. `total` counts at most 100,000.
#[utoipa::path(get, path = "/api/v1/audit", params(AuditQuery), responses((status = 200, description = "Audit records", body = Page<AuditRow>)))]
pub async fn search(State(app): State<App>, Query(query): Query<AuditQuery>) -> Result<Json<Page<AuditRow>>, ApiError> {
    let is_newest_first = match query.order.as_deref() {
        None => false,
        Some("newest") => true,
        Some(other) => return Err(ApiError::invalid(format!("invalid `order` `{other}`; use newest, or leave it out"))),
    };
    let (before_seq, after_seq) = if is_newest_first { (query.after, None) } else { (None, query.after) };
    let filter = AuditFilter { limit: query.limit.unwrap_or(50), before_seq, after_seq, ..query.filter(&app)? };
    let (mut found, total) = app.history.audit_and_total(filter).await.map_err(internal)?;
    if !is_newest_first && after_seq.is_none() {
        found.rows.reverse();
        // The next records are those that will be written.
        found.next = None;
    }
    Ok(Json(Page::new(&app, found.rows, total, found.next.map(|seq| seq.to_string()))))
}

#[derive(Deserialize, utoipa::IntoParams)]
pub struct ExportQuery {
    /// `csv` (default), `json` or `xlsx`.
    format: Option<String>,
}

/// All matching records as a file, oldest first. It contains the head of the hash chain at the time of the export: its sequence number and hash
/// are the same at every gateway, and prove that nothing was changed. Recorded in the audit trail itself.
#[utoipa::path(get, path = "/api/v1/audit/export", params(ExportQuery, AuditQuery),
    responses((status = 200, description = "The file", content_type = "application/octet-stream", body = String),
        (status = 400, description = "Too many records for a spreadsheet")))]
pub async fn export(
    State(app): State<App>,
    principal: Principal,
    Query(ExportQuery { format }): Query<ExportQuery>,
    Query(query): Query<AuditQuery>,
) -> Result<Response, ApiError> {
    principal.require(&app, Verb::Audit, &Place::Everywhere)?;
    let format = format.as_deref().unwrap_or("csv");
    let format = Format::parse(format).ok_or_else(|| ApiError::invalid(format!("invalid `format` `{format}`; use csv, json or xlsx")))?;
    let filter = query.filter(&app)?;
    let newest = AuditFilter { group: filter.group.clone(), limit: 1, ..AuditFilter::default() };
    let head = app.history.audit(newest).await.map_err(internal)?.rows.into_iter().next();
    let head = head.ok_or_else(|| ApiError::not_found("the audit trail is empty"))?;
    let filter = AuditFilter { before_seq: Some(head.seq + 1), after_seq: query.after, ..filter };
    if format == Format::Xlsx {
        let total = app.history.audit_count(filter.clone()).await.map_err(internal)?;
        if total > audit_file::XLSX_ROWS_MAX {
            let message = format!(
                "more than {} records match, too many for a spreadsheet; use csv, or choose a shorter period",
                audit_file::XLSX_ROWS_MAX
            );
            return Err(ApiError::invalid(message));
        }
    }
    record_export(&app, &principal, &filter).await?;
    let exported_at = app.group.now();
    let name = format!("audit-{}.{}", exported_at.to_rfc3339().get(..10).unwrap_or_default(), format.extension());
    let body = Body::from_stream(audit_file::stream(app.history.clone(), filter, format, audit_file::Head::of(&head, exported_at)));
    let headers = [
        (header::CONTENT_TYPE, format.content_type().to_owned()),
        (header::CONTENT_DISPOSITION, format!("attachment; filename=\"{name}\"")),
    ];
    Ok((headers, body).into_response())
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
    let terms = filter.terms.iter().filter_map(|texts| Some(format!("search={}", texts.first()?)));
    let selected = selected.into_iter().filter_map(|(name, value)| Some(format!("{name}={}", value.as_ref()?)));
    let selected: Vec<String> = selected.chain(terms).collect();
    let target: String = if selected.is_empty() { "everything".into() } else { selected.join(" ").chars().take(200).collect() };
    record_access(app, principal, ClientAuditAction::AuditExported, target).await
}

/// Records in the audit trail what somebody did with the history itself.
pub(crate) async fn record_access(app: &App, principal: &Principal, action: ClientAuditAction, target: String) -> Result<(), ApiError> {
    let entry = ClientAuditEntry { client: principal.actor.clone(), action, first_target: target.into(), count: 1 };
    let key = format!("{:032x}", rand::random::<u128>()).into();
    propose(app, Command::AuditClients { node: app.config.node, entries: vec![entry], key }).await?;
    Ok(())
}

/// Verifies the hash chain of the audit trail on this gateway's disk.
#[utoipa::path(get, path = "/api/v1/audit/verify",
    params(("group" = Option<String>, Query, description = "mesh (default) or site:<name>"), ("site" = Option<String>, Query, description = "Site name; short for group=site:<name>")),
    responses((status = 200, description = "{result: verified, count, last, head, checkpoint, signed} or {result: broken, seq, reason}. With `checkpoint`, older records were deleted; `signed`: by a gateway of this mesh", body = serde_json::Value)))]
pub async fn verify(State(app): State<App>, Query(query): Query<GroupQuery>) -> Result<Json<Value>, ApiError> {
    let group = app.requested_group(&query)?;
    let verified = app.history.verify(group.id().clone()).await.map_err(internal)?;
    let mut data = json!(verified);
    if let Verification::Verified { checkpoint: Some(checkpoint), .. } = &verified {
        data["signed"] = is_checkpoint_signed(&app.group.state().read(), group.id(), checkpoint).into();
    }
    Ok(with_freshness_of(&group, data))
}

fn internal(error: HistoryError) -> ApiError {
    ApiError::internal(error.to_string())
}
