//! The entries of a register as a spreadsheet, in both directions.

use super::entries::{EntryQuery, EntryRow};
use crate::Access::Handler;
use crate::content::{File, Raw};
use crate::lists::ListRemark;
use crate::{Data, endpoints};
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// All entries that the list would show, with the minutes in each stage. Recorded in the audit trail.
    ExportEntries {
        route: GET "/api/v1/registers/{name}/export",
        path: { name: String },
        query: EntryQuery,
        response: Raw,
        media_types: ["text/csv", "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"],
        as_json: Vec<EntryRow>,
        access: Handler,
    }

    /// Reads entries from a workbook (.xlsx), a CSV file or copied cells, whose headings are the titles or names of fields. Nothing is
    /// stored if a row has a problem. In master data, a row changes the entry with its key. The same file adds no entry twice.
    ImportEntries {
        route: POST "/api/v1/registers/{name}/import",
        path: { name: String },
        query: EntryImportQuery,
        body: File,
        response: Data<EntryImport>,
        errors: { 400: "The file cannot be read, has no rows, or has too many" },
        access: Handler,
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub struct EntryImportQuery {
    /// The building of all rows. Default: that of this gateway.
    pub site: Option<String>,
    /// Only checks the rows.
    pub dry_run: Option<bool>,
    /// In which numbers and days are written, such as `de`.
    pub language: Option<String>,
    /// Default: the first sheet with known headings.
    pub sheet: Option<String>,
    /// Of a file that is not Unicode, such as `windows-1250`. Default: it is guessed.
    pub encoding: Option<String>,
    /// Whether rows that are hidden or struck through count. Without it, a workbook that has any gives the remark `marked-rows`, and no rows.
    pub read_marked: Option<bool>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct EntryImport {
    /// The titles of fields that need a column. With any, no row is read.
    pub missing: Vec<String>,
    /// Headings that name no field which is asked for.
    pub ignored: Vec<String>,
    pub remarks: Vec<ListRemark>,
    pub problems: Vec<EntryRowProblem>,
    /// Rows that add an entry, that change one, and that change nothing.
    pub added: usize,
    pub changed: usize,
    pub unchanged: usize,
    pub is_stored: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct EntryRowProblem {
    /// As the spreadsheet program numbers it.
    pub row: usize,
    pub column: String,
    pub value: String,
    /// A stable word: the reason of the field, or `duplicate`.
    pub reason: String,
    pub message: String,
}
