//! Exported audit records as CSV, JSON or XLSX. CSV and JSON are written while they are read, so that years of records need little memory.

use bytes::Bytes;
use futures::Stream;
use serde_json::json;
use spalla_api::records::audit::AuditHead;
use spalla_broker::blocking;
use spalla_history::{AuditFilter, AuditRow, PAGE_LEN_MAX, Reader};
use spalla_shared::time::Timestamp;
use spalla_systems::table_export::{Format, push_csv, workbook};
use std::io;

/// Records in a spreadsheet. More are slow to open, and need much memory here.
pub const XLSX_ROWS_MAX: usize = 50_000;
const COLUMNS: [&str; 9] = ["seq", "at", "actor", "action", "subject", "data", "index", "previous", "hash"];

pub fn head(newest: &AuditRow, exported_at: Timestamp) -> AuditHead {
    AuditHead { group: newest.group.to_string(), seq: newest.seq, hash: newest.hash.clone(), exported_at: exported_at.to_rfc3339() }
}

/// The last row of a table: a record of the export.
fn head_cells(head: &AuditHead) -> [String; 9] {
    let data = json!({ "group": head.group, "head": head.seq });
    let (seq, hash) = (head.seq.to_string(), head.hash.clone());
    [seq, head.exported_at.clone(), "".into(), "export.head".into(), head.group.clone(), data.to_string(), "".into(), "".into(), hash]
}

struct Export {
    history: Reader,
    filter: AuditFilter,
    format: Format,
    head: AuditHead,
    /// `seq` of the last record that was written.
    after: Option<u64>,
    is_complete: bool,
}

/// The parts of the file. `filter` must not select records after the head.
pub fn stream(history: Reader, filter: AuditFilter, format: Format, head: AuditHead) -> impl Stream<Item = io::Result<Bytes>> + Send {
    let export = Export { history, filter, format, head, after: None, is_complete: false };
    futures::stream::try_unfold(export, |mut export| async move {
        let part = if export.format == Format::Xlsx { export.spreadsheet().await? } else { export.next_part().await? };
        Ok(part.map(|part| (part, export)))
    })
}

impl Export {
    async fn next_part(&mut self) -> io::Result<Option<Bytes>> {
        if self.is_complete {
            return Ok(None);
        }
        let is_first = self.after.is_none();
        let rows = self.next_rows().await?;
        let mut out = String::new();
        match self.format {
            Format::Csv => {
                if is_first {
                    push_csv(&mut out, &COLUMNS);
                }
                rows.iter().for_each(|row| push_csv(&mut out, &cells(row)));
                if self.is_complete {
                    push_csv(&mut out, &head_cells(&self.head));
                }
            }
            Format::Json | Format::Xlsx => {
                if is_first {
                    out.push_str(&format!("{{\"head\":{},\"records\":[", json!(self.head)));
                }
                for (number, row) in rows.iter().enumerate() {
                    out.push_str(if is_first && number == 0 { "\n" } else { ",\n" });
                    out.push_str(&json!(row).to_string());
                }
                if self.is_complete {
                    out.push_str("\n]}\n");
                }
            }
        }
        Ok(Some(out.into()))
    }

    /// The whole file at once: its size is limited.
    async fn spreadsheet(&mut self) -> io::Result<Option<Bytes>> {
        if self.is_complete {
            return Ok(None);
        }
        let mut rows = Vec::new();
        while !self.is_complete {
            rows.extend(self.next_rows().await?.iter().map(cells));
        }
        rows.push(head_cells(&self.head));
        let written = blocking::spawn(move || workbook("Audit", &COLUMNS, COLUMNS.len(), &rows)).await.map_err(io::Error::other)?;
        Ok(Some(written.map_err(io::Error::other)?.into()))
    }

    async fn next_rows(&mut self) -> io::Result<Vec<AuditRow>> {
        let filter =
            AuditFilter { after_seq: self.after.or(self.filter.after_seq).or(Some(0)), limit: PAGE_LEN_MAX, ..self.filter.clone() };
        let page = self.history.audit(filter).await.map_err(io::Error::other)?;
        self.is_complete = page.next.is_none();
        self.after = page.rows.last().map(|row| row.seq).or(self.filter.after_seq).or(Some(0));
        Ok(page.rows)
    }
}

fn cells(row: &AuditRow) -> [String; 9] {
    let (seq, index) = (row.seq.to_string(), row.index.to_string());
    let texts = [&row.action, &row.subject].map(Clone::clone);
    let [action, subject] = texts;
    [seq, row.at.to_rfc3339(), row.actor.to_string(), action, subject, row.data.to_json(), index, row.previous.clone(), row.hash.clone()]
}
