//! Reads a list that people keep, of people or of visits. The content decides about the format, not the name of the file.
//!
//! ```text
//! workbook -------------> tables -> the sheet and the row with known headings -> tidy texts, and what was guessed or left out
//! bytes -> CSV or JSON -^
//! ```

use super::cell::{normalised, text};
use super::delimited;
use super::file::File;
use super::package::Package;
use super::table::{HEADER_ROW_MAX, Table};
use bytes::Bytes;
use calamine::Data;
use icu_normalizer::ComposingNormalizerBorrowed;
use spalla_shared::field::is_invisible;
use spalla_shared::problem::Problem;
use spalla_shared::text_file::{self, EncodingGuess};
use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap};

/// Bytes that the cells of an uploaded sheet may need in memory. The largest list that the API accepts needs about 24 MiB.
const UPLOAD_SIZE_MAX: usize = 32 * 1024 * 1024;

/// A field, and the headings that people give its column, separated by `|`. Of two columns for one field, the one whose heading comes first
/// is taken.
pub type ListColumn<'a> = (&'static str, &'a str);

#[derive(Clone, Copy, Debug, Default)]
pub struct ListOptions<'a> {
    /// Headings with the field that the person has chosen for them. `None`: the column is ignored.
    pub chosen: &'a [(String, Option<&'static str>)],
    /// The fields from left to right, if the list has no header. Empty: it needs one.
    pub without_header: &'a [&'static str],
    pub sheet: Option<&'a str>,
    pub encoding: Option<&'a str>,
    /// For an upload: the limits that the caller checks, in words. A sheet far beyond them is refused before all of it is read.
    pub upload_limits: Option<&'a str>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Grid {
    /// The heading of each column, and its field.
    pub headings: Vec<(String, Option<&'static str>)>,
    pub rows: Vec<GridRow>,
    pub encoding: Option<EncodingGuess>,
    /// Other visible sheets that have known headings.
    pub ignored_sheets: Vec<String>,
    /// The numbers of the rows that are hidden or struck through.
    pub marked_rows: BTreeSet<usize>,
    /// Those of other rows, which a conditional format may strike through that cannot be evaluated.
    pub unclear_rows: BTreeSet<usize>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GridRow {
    /// As the spreadsheet program numbers it.
    pub number: usize,
    pub cells: Vec<String>,
    /// The positions at which a workbook has a number, and not a text.
    pub numeric: Vec<usize>,
}

/// The error continues "cannot read the list: ".
pub fn read_grid(bytes: Bytes, columns: &[ListColumn], options: ListOptions) -> Result<Grid, String> {
    let headings = Headings::new(columns, options.chosen);
    // A ZIP archive, or the container of .xls files and of encrypted workbooks.
    let grid = if bytes.starts_with(b"PK\x03\x04") || bytes.starts_with(b"\xD0\xCF\x11\xE0") {
        let detail = |problem: Problem| problem.detail.as_deref().unwrap_or(&problem.title).to_owned();
        let stop_size = if options.upload_limits.is_some() { UPLOAD_SIZE_MAX } else { usize::MAX };
        let (sheet, table, ignored_sheets) = best_sheet(bytes.clone(), &headings, options.sheet, stop_size).map_err(detail)?;
        if let Some(limits) = options.upload_limits.filter(|_| table.size > stop_size) {
            return Err(format!("it is too large: {limits}"));
        }
        // A list whose cells can be read is not refused for its formats.
        let marks = Package::open(bytes).and_then(|mut package| package.marked_rows(&sheet, &table.rows)).unwrap_or_default();
        Grid { ignored_sheets, marked_rows: marks.rows, unclear_rows: marks.unclear_rows, ..grid(table, &headings, options, None)? }
    } else {
        let (text, encoding) = text_file::decode(&bytes, options.encoding).map_err(|error| error.to_string())?;
        let start = text.trim_start();
        if start.starts_with('<') || start.starts_with("%PDF") || start.chars().take(16).any(|c| c.is_control() && !c.is_whitespace()) {
            return Err(
                "it is neither a workbook nor a CSV file; open it in a spreadsheet program, and save it as .xlsx or as CSV UTF-8".into()
            );
        }
        let separator = (!delimited::is_json(&text)).then(|| delimited::separator(&text, |cell| headings.find(cell).is_some()));
        let table = separator.map_or_else(|| delimited::json(&text), |separator| delimited::csv(&text, separator))?;
        Grid { encoding, ..grid(table, &headings, options, separator)? }
    };
    let names = || grid.headings.iter().map(|(heading, _)| heading.as_str());
    match options.chosen.iter().find(|(chosen, _)| names().all(|heading| key(heading) != key(chosen))) {
        Some((chosen, _)) => Err(format!("it has no column `{chosen}`; its columns are {}", names().collect::<Vec<_>>().join(", "))),
        None => Ok(grid),
    }
}

/// The first sheet with several known headings, and the others that have any. A later one, such as that of leavers, may have more.
fn best_sheet(bytes: Bytes, headings: &Headings, name: Option<&str>, stop_size: usize) -> Result<(String, Table, Vec<String>), Problem> {
    let mut file = File::from_bytes("list", bytes)?;
    let sheets = match name {
        Some(name) => Vec::from_iter(file.sheet(name)),
        None => file.visible_sheets(),
    };
    let (mut best, mut lists) = (None, Vec::new());
    for sheet in sheets {
        let table = file.table_up_to(&sheet, stop_size)?;
        let known = headings.header(&table).map(|(_, known)| known.min(2));
        lists.extend((known > Some(0)).then(|| sheet.clone()));
        if best.as_ref().is_none_or(|(most, _, _)| known > *most) {
            best = Some((known, sheet, table));
        }
    }
    let (_, sheet, table) = best.ok_or_else(|| file.missing_sheet(name))?;
    lists.retain(|other| *other != sheet);
    Ok((sheet, table, lists))
}

fn grid(table: Table, known: &Headings, options: ListOptions, separator: Option<u8>) -> Result<Grid, String> {
    let (header, count) = known.header(&table).ok_or("it is empty")?;
    let has_header = count > 1 || options.without_header.is_empty();
    let names: Vec<String> = table.rows.get(header).filter(|_| has_header).into_iter().flatten().map(tidy).collect();
    let row = |(row, cells): (usize, Vec<Data>)| GridRow {
        number: row + 1,
        cells: cells.iter().map(tidy).collect(),
        numeric: (0..cells.len()).filter(|at| matches!(cells.get(*at), Some(Data::Float(_) | Data::Int(_)))).collect(),
    };
    let rows = table.rows.into_iter().enumerate().skip(if has_header { header + 1 } else { 0 }).map(row);
    // Reports repeat the header on each page.
    let rows: Vec<GridRow> = rows.filter(|row| row.cells.iter().any(|cell| !cell.is_empty()) && row.cells != names).collect();
    if rows.is_empty() {
        return Err("it has no rows below its header; the first row names the columns".into());
    }
    if has_header && separator.is_some_and(|separator| separator != b'\t') {
        check_width(&rows, names.len())?;
    }
    let mut headings = match has_header {
        true => known.assign(names),
        false => options.without_header.iter().map(|field| ((*field).to_owned(), Some(*field))).collect(),
    };
    headings.resize(rows.iter().map(|row| row.cells.len()).fold(headings.len(), usize::max), (String::new(), None));
    Ok(Grid { headings, rows, ..Grid::default() })
}

/// A separator in a cell without quotes moves the rest of the row to the right. Some programs end every row with a separator.
fn check_width(rows: &[GridRow], header_width: usize) -> Result<(), String> {
    let width = rows.iter().map(|row| row.cells.len()).min().unwrap_or(0).max(header_width);
    let is_too_wide = |row: &&GridRow| row.cells.len() > width || row.cells.iter().skip(header_width).any(|cell| !cell.is_empty());
    let Some(GridRow { number, cells, .. }) = rows.iter().find(is_too_wide) else { return Ok(()) };
    let who = cells.first().map_or("", String::as_str);
    let remedy = "put quotes around cells that contain the separator, or give each column a name";
    Err(format!("row {number} ({who}) has more cells than the header; {remedy}"))
}

/// The text as a person sees it: composed accents, ordinary letters, digits and blanks, nothing invisible. Line breaks stay.
fn tidy(cell: &Data) -> String {
    let whole = text(cell);
    // A workbook stores a day as its midnight.
    let shown = whole.strip_suffix("T00:00:00.000").unwrap_or(&whole);
    let visible = |c: char| match c {
        '\r' | '\n' => Some('\n'),
        // They shape Persian and Indian names.
        '\u{200c}' | '\u{200d}' => (!shown.contains('@')).then_some(c),
        '０'..='９' | '＠'..='Ｚ' | 'ａ'..='ｚ' | '．' => char::from_u32(u32::from(c) - (u32::from('０') - u32::from('0'))),
        _ if c.is_whitespace() => Some(' '),
        _ => (!c.is_control() && !is_invisible(c)).then_some(c),
    };
    let shown: String = shown.chars().filter_map(visible).collect();
    ComposingNormalizerBorrowed::new_nfc().normalize(shown.trim()).into_owned()
}

/// The rank and the field of each heading, by its [`key`].
struct Headings(HashMap<String, (usize, Option<&'static str>)>);

impl Headings {
    fn new(columns: &[ListColumn], chosen: &[(String, Option<&'static str>)]) -> Self {
        let usual =
            columns.iter().flat_map(|(field, names)| (1..).zip(names.split('|')).map(|(rank, name)| (key(name), (rank, Some(*field)))));
        Self(usual.chain(chosen.iter().map(|(heading, field)| (key(heading), (0, *field)))).collect())
    }

    /// Templates add remarks such as `[Required]`. Other remarks can change the meaning: `Card (old)`.
    fn find(&self, heading: &str) -> Option<(usize, Option<&'static str>)> {
        let key = key(heading);
        ["", "required", "optional", "readonly", "pflichtfeld"].iter().find_map(|remark| self.0.get(key.strip_suffix(remark)?)).copied()
    }

    /// The first row with the most known headings, and their number. Without any: the first one with several cells, which a title rarely
    /// has. `None` for an empty table.
    fn header(&self, table: &Table) -> Option<(usize, usize)> {
        let rank = |cells: &Vec<Data>| {
            let filled = || cells.iter().filter(|cell| **cell != Data::Empty);
            (filled().filter(|cell| self.find(&text(cell)).is_some()).count(), filled().count().min(2))
        };
        let (row, (known, _)) = table.rows.iter().take(HEADER_ROW_MAX).map(rank).enumerate().min_by_key(|(_, rank)| Reverse(*rank))?;
        Some((table.last_merged_row(row), known))
    }

    /// Each field gets at most one column.
    fn assign(&self, names: Vec<String>) -> Vec<(String, Option<&'static str>)> {
        let found: Vec<_> =
            names.iter().enumerate().filter_map(|(at, name)| self.find(name).map(|(rank, field)| (field, rank, at))).collect();
        let is_best = |one: &&(Option<&'static str>, usize, usize)| found.iter().all(|other| other.0 != one.0 || *one <= other);
        let field = |at: usize| found.iter().find(|one| one.2 == at).filter(is_best).and_then(|one| one.0);
        names.into_iter().enumerate().map(|(at, name)| (name.replace('\n', " "), field(at))).collect()
    }
}

fn key(heading: &str) -> String {
    normalised(heading).chars().filter(|c| c.is_alphanumeric()).collect()
}
