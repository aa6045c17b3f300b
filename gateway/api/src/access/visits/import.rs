//! Visits from a list, for the command line and the pages.

use super::booking::NewVisit;
use crate::Access::NeedsEither;
use crate::content::File;
use crate::lists::ListRemark;
use crate::{Data, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// Reads a list of visits from a workbook (.xlsx), a CSV or a JSON file, or copied cells, and checks each row. Changes nothing: send the
    /// `visit` of a row to `POST /api/v1/visits`.
    PreviewVisitList {
        route: POST "/api/v1/visit-lists",
        query: VisitListQuery,
        body: File,
        response: Data<VisitListPreview>,
        errors: { 400: "The file cannot be read, has no rows, or has too many" },
        access: NeedsEither(Verb::Invite, Verb::Start, Scope::Any),
        from_cloud: Operation,
    }
}

/// Longer visits must be confirmed one by one: mostly, the month or the year is wrong.
pub const UNCONFIRMED_DAYS_MAX: i64 = 14;

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub struct VisitListQuery {
    /// The building of all rows, in whose time they are. Default: that of this gateway.
    pub site: Option<String>,
    /// Whether 3/4/2027 is in March. Without it, such a row is refused.
    pub month_first: Option<bool>,
    /// Default: the first sheet with known headings.
    pub sheet: Option<String>,
    /// Of a file that is not Unicode, such as `windows-1250`. Default: it is guessed.
    pub encoding: Option<String>,
    /// Whether rows that are hidden or struck through count. Without it, a workbook that has any gives the remark `marked-rows`, and no rows.
    /// One with the remark `unclear-rows` needs `true`.
    pub read_marked: Option<bool>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct VisitListPreview {
    pub headings: Vec<String>,
    /// Fields that need a column. With any, there are no rows.
    pub missing: Vec<String>,
    pub remarks: Vec<ListRemark>,
    pub rows: Vec<ListedVisit>,
    /// The other sheets of the workbook that have known headings.
    #[serde(default)]
    pub other_sheets: Vec<String>,
}

/// With neither `visit` nor `problem`, this visit is already registered.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ListedVisit {
    /// As the spreadsheet program numbers it.
    pub number: usize,
    pub cells: Vec<String>,
    /// Of the visitor.
    pub name: String,
    pub visit: Option<NewVisit>,
    pub host_name: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kind_title: Option<String>,
    pub problem: Option<ListedVisitProblem>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct ListedVisitProblem {
    /// The heading of the cell that is wrong, and its text.
    pub column: Option<String>,
    pub value: Option<String>,
    /// A stable word, such as `until-before-from`.
    pub reason: Option<String>,
    pub message: String,
}
