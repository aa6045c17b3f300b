//! Events of a period as a file, for auditors. CSV and JSON are written while they are read, so that millions of events need little memory.

use super::period::Period;
use super::{App, Routes, Session};
use crate::endpoints::events::{EventRow, ExportEvents};
use crate::store::{EventPeriod, Store, StoredEvent};
use axum::body::{Body, Bytes};
use axum::http::header;
use serde_json::{Value, json};
use spalla_api::ApiError;
use spalla_api::content::Raw;
use spalla_broker::blocking;
use spalla_systems::table_export::{Format, push_csv, workbook};
use std::io;

const PAGE_LEN: usize = 1_000;
/// Events in a spreadsheet. More are slow to open, and need much memory here.
const XLSX_ROWS_MAX: usize = 50_000;
const COLUMNS: [&str; 9] = ["at", "organisation", "mesh", "building", "class", "type", "subject", "actor", "data"];

pub fn routes() -> Routes {
    Routes::default().serve(export)
}

async fn export(app: App, Session { operator, .. }: Session, ExportEvents { query }: ExportEvents) -> Result<Raw, ApiError> {
    let format = &query.format;
    let format = Format::parse(format).ok_or_else(|| ApiError::invalid(format!("invalid `format` `{format}`; use csv, json or xlsx")))?;
    let days = Period::parse(&query.from, &query.until, &query.zone)?;
    let (from, until) = (days.start()?, days.end()?);
    let period = EventPeriod { from, until, building: query.building, audit_only: query.audit, after: (from, 0), limit: PAGE_LEN };
    tracing::info!(by = operator.name, from = query.from, until = query.until, "events exported");
    let mut export = Export { store: app.control_plane.store.clone(), operator: operator.name, period, is_first: true, is_complete: false };
    let body = match format {
        Format::Xlsx => Body::from(export.spreadsheet().await?),
        Format::Csv | Format::Json => Body::from_stream(futures::stream::try_unfold(export, move |mut export| async move {
            let part = export.next_part(format).await?;
            Ok::<_, io::Error>(part.map(|part| (part, export)))
        })),
    };
    let disposition = format!("attachment; filename=\"events-{}-{}.{}\"", days.from, days.until, format.extension());
    Ok(Raw::new(([(header::CONTENT_TYPE, format.content_type().to_owned()), (header::CONTENT_DISPOSITION, disposition)], body)))
}

struct Export {
    store: Store,
    operator: String,
    period: EventPeriod,
    is_first: bool,
    is_complete: bool,
}

impl Export {
    async fn next_part(&mut self, format: Format) -> io::Result<Option<Bytes>> {
        if self.is_complete {
            return Ok(None);
        }
        let is_first = std::mem::take(&mut self.is_first);
        let events = self.next_events().await.map_err(io::Error::other)?;
        let mut out = String::new();
        if format == Format::Csv {
            if is_first {
                push_csv(&mut out, &COLUMNS);
            }
            events.iter().for_each(|event| push_csv(&mut out, &cells(event)));
        } else {
            out.push_str(if is_first { "{\"data\":[" } else { "" });
            for (number, event) in events.into_iter().enumerate() {
                out.push_str(if is_first && number == 0 { "\n" } else { ",\n" });
                out.push_str(&json!(EventRow::from(event)).to_string());
            }
            out.push_str(if self.is_complete { "\n]}\n" } else { "" });
        }
        Ok(Some(out.into()))
    }

    async fn spreadsheet(&mut self) -> Result<Vec<u8>, ApiError> {
        let mut rows = Vec::new();
        while !self.is_complete {
            rows.extend(self.next_events().await?.iter().map(cells));
            if rows.len() > XLSX_ROWS_MAX {
                let message =
                    format!("the period has more than {XLSX_ROWS_MAX} events, too many for a spreadsheet; choose CSV or fewer days");
                return Err(ApiError::invalid(message));
            }
        }
        let written = blocking::spawn(move || workbook("Events", &COLUMNS, COLUMNS.len(), &rows)).await;
        written.map_err(ApiError::internal)?.map_err(ApiError::internal)
    }

    async fn next_events(&mut self) -> Result<Vec<StoredEvent>, crate::store::StoreError> {
        let events = self.store.events_between(&self.operator, self.period.clone()).await?;
        self.is_complete = events.len() < PAGE_LEN;
        if let Some(last) = events.last() {
            self.period.after = (last.at, last.id);
        }
        Ok(events)
    }
}

fn cells(event: &StoredEvent) -> [String; 9] {
    let data = &event.event["data"];
    // A record of an audit trail has data of its own.
    let (actor, data) = if data["actor"].is_string() { (&data["actor"], &data["data"]) } else { (&Value::Null, data) };
    let class = json!(event.class);
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    [
        event.at.to_rfc3339(),
        event.organisation.clone(),
        event.mesh.clone(),
        event.site.clone().unwrap_or_default(),
        text(&class),
        event.kind.clone(),
        event.subject.clone(),
        text(actor),
        if data.is_null() { String::new() } else { data.to_string() },
    ]
}
