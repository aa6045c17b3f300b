//! A list as a file to download: visits, and the entries of a register. Each export is recorded in the audit trail first.

use super::{App, propose_to};
use axum::http::header;
use serde::Serialize;
use spalla_api::ApiError;
use spalla_api::content::Raw;
use spalla_broker::blocking;
use spalla_engine::{ClientAuditAction, ClientAuditEntry, Command};
use spalla_shared::id::Actor;
use spalla_systems::table_export::{Format, mixed_workbook, push_csv};

type Cells<Row> = Box<dyn Fn(&Row) -> Vec<String> + Send>;

/// How rows become cells.
pub struct Table<Row> {
    pub sheet: &'static str,
    /// The heading of each, and whether it has numbers.
    pub columns: Vec<(String, bool)>,
    pub cells: Cells<Row>,
}

pub fn format(name: Option<&str>) -> Result<Format, ApiError> {
    let name = name.unwrap_or("csv");
    Format::parse(name).ok_or_else(|| ApiError::invalid(format!("invalid `format` `{name}`; use csv, json or xlsx")))
}

/// `what`: such as `12 visits`.
pub async fn record(app: &App, by: Actor, what: String) -> Result<(), ApiError> {
    let entry = ClientAuditEntry { client: by, action: ClientAuditAction::AuditExported, first_target: what.into(), count: 1 };
    let key = format!("{:032x}", rand::random::<u128>()).into();
    propose_to(&app.reachable_group(), Command::AuditClients { node: app.config.node, entries: vec![entry], key }).await.map(drop)
}

impl<Row: Send + 'static> Table<Row> {
    /// `as_json`: a row in the format `json`.
    pub async fn file<Json: Serialize>(
        self,
        name: &str,
        format: Format,
        rows: Vec<Row>,
        as_json: impl Fn(Row) -> Json + Send + 'static,
    ) -> Result<Raw, ApiError> {
        let write = move || {
            let headings: Vec<&str> = self.columns.iter().map(|(heading, _)| heading.as_str()).collect();
            match format {
                Format::Json => serde_json::to_vec(&Vec::from_iter(rows.into_iter().map(as_json))).map_err(|error| error.to_string()),
                Format::Xlsx => {
                    let cells: Vec<Vec<String>> = rows.iter().map(&self.cells).collect();
                    mixed_workbook(self.sheet, &headings, |column| self.columns[column].1, &cells).map_err(|error| error.to_string())
                }
                Format::Csv => {
                    // Without this mark, Excel misreads every name with an accent.
                    let mut text = String::from('\u{feff}');
                    push_csv(&mut text, &headings);
                    rows.iter().for_each(|row| push_csv(&mut text, &(self.cells)(row)));
                    Ok(text.into_bytes())
                }
            }
        };
        let file = blocking::spawn(write).await;
        let file = file.map_err(ApiError::internal)?.map_err(ApiError::internal)?;
        let disposition = format!("attachment; filename=\"{name}.{}\"", format.extension());
        Ok(Raw::new(([(header::CONTENT_TYPE, format.content_type().to_owned()), (header::CONTENT_DISPOSITION, disposition)], file)))
    }
}
