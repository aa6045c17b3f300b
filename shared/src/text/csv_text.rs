//! Writes CSV so that no spreadsheet program runs a text as a formula: names come from visitors and from other systems.

/// A program that expects another separator than the comma starts a new cell after these, whatever the quotes say.
const CELL_BREAKS: [char; 4] = [';', '\t', '\r', '\n'];
const FORMULA_SIGNS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

/// Appends one row (RFC 4180). What could start a formula gets an apostrophe, which [`unguarded`] removes.
pub fn push_csv(out: &mut String, cells: &[impl AsRef<str>]) {
    for (number, cell) in cells.iter().map(AsRef::as_ref).enumerate() {
        out.push_str(if number == 0 { "\"" } else { ",\"" });
        let is_negative_number =
            cell.strip_prefix('-').is_some_and(|rest| rest.starts_with(|c: char| c.is_ascii_digit()) && rest.parse::<f64>().is_ok());
        for part in cell.split_inclusive(CELL_BREAKS) {
            if !is_negative_number && needs_guard(part) {
                out.push('\'');
            }
            out.push_str(&part.replace('"', "\"\""));
        }
        out.push('"');
    }
    out.push_str("\r\n");
}

/// The text that [`push_csv`] was given for this cell.
pub fn unguarded(cell: &str) -> String {
    cell.split_inclusive(CELL_BREAKS).map(|part| part.strip_prefix('\'').filter(|rest| needs_guard(rest)).unwrap_or(part)).collect()
}

/// A text that has an apostrophe of its own gets a second one, so that it is read back unchanged.
fn needs_guard(part: &str) -> bool {
    part.trim_start_matches(|c: char| c.is_whitespace() || c.is_control() || matches!(c, '\'' | '"')).starts_with(FORMULA_SIGNS)
}
