//! What the lists of people and of visits have in common: their cells, what was not read, and how people write names and addresses.

use serde::{Deserialize, Serialize};
use spalla_shared::names::{full_name, includes};
use std::collections::BTreeMap;
use std::fmt;
use utoipa::ToSchema;

/// What people and programs write into a cell without a value.
const NOTHING: [&str; 14] = ["n/a", "n.a.", "na", "none", "no", "null", "nan", "tbd", "no car", "kein", "keine", "keins", "nein", "k.a."];
/// In other fields, those words can be meant: a status, a department or a name.
const FIELDS_WITH_NOTHING: [&str; 8] = ["valid_until", "certificate", "cards", "pin", "plate", "phone", "email", "room"];

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct Sheet {
    /// From left to right.
    pub columns: Vec<SheetColumn>,
    /// Those below the header that have a value.
    pub rows: Vec<SheetRow>,
    /// About the file as a whole.
    #[serde(default)]
    pub remarks: Vec<ListRemark>,
    /// The other sheets of the workbook that have known headings.
    #[serde(default)]
    pub other_sheets: Vec<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SheetColumn {
    pub heading: String,
    /// What the heading usually means, such as `id`, `name` or `cards`.
    pub field: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SheetRow {
    /// As the spreadsheet program numbers it.
    pub number: usize,
    pub cells: Vec<String>,
    /// The positions at which a workbook has a number, and not a text.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub numeric: Vec<usize>,
    /// It is hidden or struck through.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_marked: bool,
    /// A conditional format that cannot be evaluated may strike it through.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unclear: bool,
}

/// Something in a list that was guessed, or has no effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ListRemark {
    pub kind: ListRemarkKind,
    pub about: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ListRemarkKind {
    IgnoredColumns,
    IgnoredSheets,
    Encoding,
    UnknownRoles,
    OwnRow,
    StillDeactivated,
    MissingOperators,
    MarkedRows,
    OtherNames,
    UnclearRows,
    NoStatus,
    LaterStart,
    OverruledSystem,
    SimilarDepartments,
    MissingColumns,
    KeptLastDays,
}

impl ListRemarkKind {
    /// Whether the person who imports must choose what these rows mean.
    pub fn needs_choice(self) -> bool {
        matches!(self, Self::MarkedRows | Self::UnclearRows)
    }
}

impl ListRemark {
    /// Names in one remark. The others are counted.
    const NAMES_MAX: usize = 50;

    /// `None` without names.
    pub fn of(kind: ListRemarkKind, names: impl IntoIterator<Item = String>) -> Option<Self> {
        let mut names = names.into_iter();
        let mut shown: Vec<String> = names.by_ref().take(Self::NAMES_MAX).collect();
        shown.extend(Some(names.count()).filter(|more| *more > 0).map(|more| format!("… (+{more})")));
        (!shown.is_empty()).then(|| Self { kind, about: shown.join(", ") })
    }
}

impl fmt::Display for ListRemark {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let what = match self.kind {
            ListRemarkKind::IgnoredColumns => "ignored columns",
            ListRemarkKind::IgnoredSheets => "ignored sheets",
            ListRemarkKind::Encoding => "the encoding was guessed; if a word is wrong, use --encoding, or save the list as CSV UTF-8",
            ListRemarkKind::UnknownRoles => "roles that are not declared, and only receive work items and messages",
            ListRemarkKind::MarkedRows => "rows that are hidden or struck through",
            ListRemarkKind::OtherNames => "people who get another name; if one is a successor, delete the earlier person first",
            ListRemarkKind::UnclearRows => "rows that conditional formatting may strike through, by a rule that cannot be evaluated",
            ListRemarkKind::NoStatus => "people with an empty status, who get or keep access; write `no` if they have left",
            ListRemarkKind::LaterStart => "people who start later, but get access now; give them the status `no` until then",
            ListRemarkKind::OverruledSystem => "people of another system who get another department, until that system sets it again",
            ListRemarkKind::SimilarDepartments => "departments that access rules treat as different; use one spelling",
            ListRemarkKind::MissingColumns => "columns of the saved mapping that the list lacks, so their fields stay as they are",
            ListRemarkKind::KeptLastDays => "people who keep their last day, although their row has none; write `unlimited` to remove it",
            ListRemarkKind::OwnRow => "your own roles and status stay as they are",
            ListRemarkKind::StillDeactivated => {
                "in the list without a status or ended by a last day or another source, and still deactivated"
            }
            ListRemarkKind::MissingOperators => "operators who are not in the list, and stay active",
        };
        write!(out, "{what}: {}", self.about)
    }
}

/// A row whose columns have their meaning.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row<'s> {
    pub number: usize,
    /// The cells with a value, by field.
    pub cells: BTreeMap<&'s str, &'s str>,
    /// The fields for which a workbook has a number, and not a text.
    pub numeric: Vec<&'s str>,
}

impl Sheet {
    /// The heading of the column for this field.
    pub fn heading(&self, field: &str) -> Option<&str> {
        self.columns.iter().find(|column| column.field.as_deref() == Some(field)).map(|column| column.heading.as_str())
    }

    /// `None` if the row has no value in a column with a meaning.
    pub fn row<'s>(&'s self, row: &'s SheetRow) -> Option<Row<'s>> {
        let field = |at: usize| self.columns.get(at)?.field.as_deref();
        let cells = row.cells.iter().enumerate().filter_map(|(at, cell)| Some((field(at)?, cell.as_str())));
        let numeric = row.numeric.iter().filter_map(|at| field(*at)).collect();
        Some(Row { number: row.number, cells: cells.filter(|(field, cell)| has_value(field, cell)).collect(), numeric })
            .filter(|row| !row.cells.is_empty())
    }

    /// Those about the file, and the columns that have values but no meaning. One without a heading is named by its number.
    pub fn all_remarks(&self) -> Vec<ListRemark> {
        let has_values = |at: usize| self.rows.iter().any(|row| row.cells.get(at).is_some_and(|cell| !cell.is_empty()));
        let ignored = self.columns.iter().enumerate().filter(|(at, column)| column.field.is_none() && has_values(*at));
        let names = ignored.map(|(at, column)| if column.heading.is_empty() { format!("#{}", at + 1) } else { column.heading.clone() });
        self.remarks.iter().cloned().chain(ListRemark::of(ListRemarkKind::IgnoredColumns, names)).collect()
    }
}

impl<'s> Row<'s> {
    pub fn cell(&self, field: &str) -> Option<&'s str> {
        self.cells.get(field).copied()
    }

    /// The cell as one line.
    pub fn line(&self, field: &str) -> Option<String> {
        self.cell(field).map(|cell| cell.split_whitespace().collect::<Vec<_>>().join(" "))
    }

    /// Next to "Vorname", "Name" is the last name; next to "Surname", it is the first one.
    pub fn name(&self) -> Option<String> {
        // `Martin-Lopez` next to `Martin` is a last name.
        let has = |name: &str, part: &str| name.contains([' ', ',']) && includes(name, part) && !includes(part, name);
        match ["name", "first_name", "last_name"].map(|field| self.line(field)) {
            [Some(name), Some(first), None] if !has(&name, &first) => Some(full_name(&first, &name)),
            [Some(name), None, Some(last)] if !has(&name, &last) => Some(full_name(&name, &last)),
            [None, Some(first), Some(last)] => Some(full_name(&first, &last)),
            [name, first, last] => name.or(first).or(last),
        }
    }
}

pub(crate) fn has_value(field: &str, cell: &str) -> bool {
    let is_nothing = FIELDS_WITH_NOTHING.contains(&field) && NOTHING.iter().any(|word| cell.eq_ignore_ascii_case(word));
    let is_dash = cell.chars().all(|c| "-–—./? ".contains(c));
    // A dash as a status may mean "no".
    !cell.is_empty() && (field == "active" || !(is_nothing || is_dash))
}

/// The name and the address in `Vera Vogel <vera@example.com>` or `mailto:vera@example.com`. Any other text is the address.
pub fn mailbox(text: &str) -> (Option<&str>, &str) {
    let named = text.trim_end_matches([';', ',']).strip_suffix('>').and_then(|text| text.split_once('<'));
    let (name, address) = named.filter(|(_, address)| !address.contains('<')).unwrap_or(("", text));
    let address = address.trim().trim_end_matches([';', ',']);
    (Some(name.trim().trim_matches('"')).filter(|name| !name.is_empty()), address.strip_prefix("mailto:").unwrap_or(address))
}
