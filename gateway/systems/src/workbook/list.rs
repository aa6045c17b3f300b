//! Reads a list that people keep in a spreadsheet or a CSV file: the header may be below a title, and columns may have several names.

use super::cell::text;
use super::file::File;
use super::table::Table;
use calamine::Data;
use std::collections::BTreeMap;
use std::path::Path;

/// Largest CSV file, bytes.
const CSV_LEN_MAX: u64 = 64 * 1024 * 1024;

/// A column, and the names that people give it.
pub type ListColumn = (&'static str, &'static [&'static str]);

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListRow {
    /// As the spreadsheet program numbers it.
    pub number: usize,
    /// The cells with a value, by column.
    pub cells: BTreeMap<&'static str, String>,
}

/// The rows below the header of the first visible sheet that has the first column. The error names the columns that were found.
pub fn read_list(path: &Path, columns: &[ListColumn]) -> Result<Vec<ListRow>, String> {
    let is_csv = path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("csv"));
    let tables = if is_csv { vec![read_csv(path)?] } else { read_sheets(path)? };
    let names: Vec<&str> = columns.iter().flat_map(|(_, names)| names.iter().copied()).collect();
    let key = columns.first().map(|(_, names)| *names).unwrap_or_default();
    let found = tables.iter().find(|table| table.has_any(key));
    let Some(table) = found else {
        let header = tables.first().map(|table| table.column_names(&names).join(", ")).unwrap_or_default();
        return Err(format!("{} has no column `{}`; its columns are {header}", path.display(), key.join("`, `")));
    };
    let (header, positions) = table.positions(columns);
    let rows = table.rows.iter().enumerate().skip(header + 1).map(|(row, cells)| {
        let cell = |(name, at): &(&'static str, usize)| {
            let value = text(cells.get(*at).unwrap_or(&Data::Empty)).trim().to_owned();
            (!value.is_empty()).then_some((*name, value))
        };
        ListRow { number: row + 1, cells: positions.iter().filter_map(cell).collect() }
    });
    Ok(rows.filter(|row| !row.cells.is_empty()).collect())
}

fn read_sheets(path: &Path) -> Result<Vec<Table>, String> {
    let detail = |problem: spalla_shared::problem::Problem| problem.detail.as_deref().unwrap_or(&problem.title).to_owned();
    let mut file = File::read(path).map_err(detail)?;
    file.visible_sheets().iter().map(|sheet| file.table(sheet).map_err(detail)).collect()
}

fn read_csv(path: &Path) -> Result<Table, String> {
    let unreadable = |error: &dyn std::fmt::Display| format!("cannot read {}: {error}", path.display());
    let length = std::fs::metadata(path).map_err(|error| unreadable(&error))?.len();
    if length > CSV_LEN_MAX {
        return Err(unreadable(&format!("it is larger than {CSV_LEN_MAX} bytes")));
    }
    let bytes = std::fs::read(path).map_err(|error| unreadable(&error))?;
    // Spreadsheet programs on Windows still write Windows-1252, whose letters are those of Latin-1.
    let text = String::from_utf8(bytes).unwrap_or_else(|error| error.as_bytes().iter().map(|byte| char::from(*byte)).collect());
    let text = text.trim_start_matches('\u{feff}');
    let first = text.lines().take(20).collect::<String>();
    let separator = [b';', b'\t', b','].into_iter().max_by_key(|separator| first.bytes().filter(|byte| byte == separator).count());
    let mut reader = csv::ReaderBuilder::new();
    reader.has_headers(false).flexible(true).delimiter(separator.unwrap_or(b','));
    let mut table = Table::new(path.display().to_string());
    for record in reader.from_reader(text.as_bytes()).records() {
        let record = record.map_err(|error| unreadable(&error))?;
        table.rows.push(record.iter().map(|cell| if cell.trim().is_empty() { Data::Empty } else { Data::String(cell.into()) }).collect());
    }
    Ok(table)
}

#[cfg(test)]
mod tests {
    use super::*;

    const COLUMNS: [ListColumn; 3] = [("email", &["E-Mail", "Email"]), ("name", &["Name", "Full name"]), ("cards", &["Card"])];

    #[test]
    fn lists_are_read_as_people_keep_them() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("people.csv");
        let read = |text: &[u8]| {
            std::fs::write(&path, text).unwrap();
            read_list(&path, &COLUMNS)
        };
        let rows = read(
            "\u{feff}Staff 2026;;\n;;\nfull name; e-mail ;Card\nVera Vogel;vera@example.com;0042\n;;\n\"Ben; jr.\";ben@example.com;\n"
                .as_bytes(),
        )
        .unwrap();
        let row = |row: &ListRow| {
            format!("{} {}", row.number, row.cells.iter().map(|(name, cell)| format!("{name}={cell}")).collect::<Vec<_>>().join(" "))
        };
        assert_eq!(
            rows.iter().map(row).collect::<Vec<_>>(),
            ["4 cards=0042 email=vera@example.com name=Vera Vogel", "6 email=ben@example.com name=Ben; jr."]
        );
        let latin = read(b"Email,Name\nzoe@example.com,Zo\xeb\n").unwrap();
        assert_eq!(latin[0].cells["name"], "Zo\u{eb}");
        assert!(read(b"Phone,Name\n1,2\n").unwrap_err().contains("its columns are Phone, Name"));
    }
}
