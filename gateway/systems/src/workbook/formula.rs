//! Evaluates the simple formulas of conditional formats: comparisons, and a few functions. It never guesses the result of another one.

use super::cell::text;
use super::sheet_xml::column_of;
use calamine::Data;
use jiff::civil::{DateTime, date};
use std::cmp::Ordering::{self, Equal, Greater, Less};

/// Brackets and comparisons in one formula. This bounds the recursion.
const OPERATORS_MAX: usize = 24;
/// Those of two characters are first.
const COMPARISONS: [(&str, &[Ordering]); 6] =
    [("<>", &[Less, Greater]), ("<=", &[Less, Equal]), (">=", &[Greater, Equal]), ("=", &[Equal]), ("<", &[Less]), (">", &[Greater])];

/// The cell for which a formula is evaluated.
pub(super) struct Place<'a> {
    pub rows: &'a [Vec<Data>],
    /// Rows and columns from the cell for which the formula was written.
    pub offset: (usize, usize),
    pub today: DateTime,
}

/// Spreadsheet programs sort numbers before texts, and those before truth values.
#[derive(Clone, PartialEq, PartialOrd)]
enum Operand {
    Number(f64),
    /// In lower case, because comparisons ignore it.
    Text(String),
    Truth(bool),
    Blank,
    /// The error of `SEARCH`.
    NotFound,
}

impl Place<'_> {
    /// `None`: it cannot be evaluated.
    pub fn holds(&self, formula: &str) -> Option<bool> {
        if formula.matches(['(', '<', '>', '=']).count() > OPERATORS_MAX {
            return None;
        }
        match self.evaluate(formula.trim_start_matches('='))? {
            Operand::NotFound => Some(false),
            other => other.truth(),
        }
    }

    fn evaluate(&self, formula: &str) -> Option<Operand> {
        let formula = formula.trim();
        match outer_positions(formula, &['<', '>', '='])?[..] {
            [] => {}
            [at] => return self.compare(formula.split_at(at)),
            [at, next] if next == at + 1 => return self.compare(formula.split_at(at)),
            _ => return None,
        }
        if let Some(quoted) = formula.strip_prefix('"') {
            return quoted.strip_suffix('"').filter(|text| !text.contains('"')).map(|text| Operand::Text(text.to_lowercase()));
        }
        let Some((name, rest)) = formula.split_once('(') else {
            return formula.parse::<f64>().ok().map(Operand::Number).or_else(|| self.cell(formula)).or_else(|| self.call(formula, &[]));
        };
        let (list, mut start, mut arguments) = (rest.strip_suffix(')')?, 0, Vec::new());
        for end in outer_positions(list, &[','])?.into_iter().chain((!list.is_empty()).then_some(list.len())) {
            arguments.push(self.evaluate(&list[start..end])?);
            start = end + 1;
        }
        self.call(name, &arguments)
    }

    fn compare(&self, (left, rest): (&str, &str)) -> Option<Operand> {
        let (right, accepted) = COMPARISONS.iter().find_map(|(sign, accepted)| Some((rest.strip_prefix(*sign)?, *accepted)))?;
        let (left, right) = (self.evaluate(left)?, self.evaluate(right)?);
        if left == Operand::NotFound || right == Operand::NotFound {
            return Some(Operand::NotFound);
        }
        Some(Operand::Truth(accepted.contains(&left.next_to(&right).partial_cmp(&right.next_to(&left))?)))
    }

    fn call(&self, name: &str, arguments: &[Operand]) -> Option<Operand> {
        use Operand::{Blank, NotFound, Number, Text, Truth};
        // These functions skip an empty cell.
        let truths = || arguments.iter().map(|one| one.truth().filter(|_| *one != Blank)).collect::<Option<Vec<bool>>>();
        Some(match (name.to_ascii_uppercase().as_str(), arguments) {
            ("", [one]) => one.clone(),
            ("TRUE", []) => Truth(true),
            ("FALSE", []) => Truth(false),
            ("TODAY", []) => Number(serial(self.today)),
            ("AND", [_, ..]) => Truth(!truths()?.contains(&false)),
            ("OR", [_, ..]) => Truth(truths()?.contains(&true)),
            ("NOT", [one]) => Truth(!one.truth()?),
            ("ISBLANK", [one]) => Truth(*one == Blank),
            ("ISNUMBER", [one]) => Truth(matches!(one, Number(_))),
            ("ISERROR", [one]) => Truth(*one == NotFound),
            ("LOWER" | "UPPER", [one]) => Text(one.text()?),
            ("TRIM", [one]) => Text(one.text()?.split_whitespace().collect::<Vec<_>>().join(" ")),
            ("LEN", [one]) => Number(one.text()?.chars().count() as f64),
            ("SEARCH", [Text(part), whole]) if !part.contains(['*', '?', '~']) => {
                whole.text()?.split_once(part.as_str()).map_or(NotFound, |(before, _)| Number(before.chars().count() as f64 + 1.0))
            }
            _ => return None,
        })
    }

    fn cell(&self, reference: &str) -> Option<Operand> {
        let (row, column) = position(reference)?;
        let row = row + if reference.trim_start_matches('$').contains('$') { 0 } else { self.offset.0 };
        let column = column + if reference.starts_with('$') { 0 } else { self.offset.1 };
        Some(match self.rows.get(row).and_then(|cells| cells.get(column)) {
            None | Some(Data::Empty) => Operand::Blank,
            Some(Data::String(text)) => Operand::Text(text.to_lowercase()),
            Some(Data::Bool(truth)) => Operand::Truth(*truth),
            Some(Data::Float(number)) => Operand::Number(*number),
            Some(Data::Int(number)) => Operand::Number(*number as f64),
            Some(other) => Operand::Number(serial(text(other).parse().ok()?)),
        })
    }
}

impl Operand {
    fn truth(&self) -> Option<bool> {
        match self {
            Self::Truth(truth) => Some(*truth),
            Self::Number(number) => Some(*number != 0.0),
            Self::Blank => Some(false),
            Self::Text(_) | Self::NotFound => None,
        }
    }

    fn text(&self) -> Option<String> {
        match self {
            Self::Text(text) => Some(text.clone()),
            Self::Number(number) => Some(number.to_string()),
            Self::Blank => Some(String::new()),
            Self::Truth(_) | Self::NotFound => None,
        }
    }

    /// In a comparison, an empty cell has the type of the other side.
    fn next_to(&self, other: &Self) -> Self {
        match (self, other) {
            (Self::Blank, Self::Number(_)) => Self::Number(0.0),
            (Self::Blank, Self::Text(_)) => Self::Text(String::new()),
            (Self::Blank, Self::Truth(_)) => Self::Truth(false),
            _ => self.clone(),
        }
    }
}

/// Row 4 and column 2 for `C5` or `$C$5`.
pub(super) fn position(reference: &str) -> Option<(usize, usize)> {
    let name = reference.replace('$', "");
    let (letters, digits) = name.split_at(name.find(|c: char| c.is_ascii_digit())?);
    let column = column_of(letters).filter(|_| letters.len() <= 3 && letters.chars().all(|c| c.is_ascii_alphabetic()))?;
    Some((usize::try_from(digits.parse::<i32>().ok()? - 1).ok()?, column))
}

/// Where the signs are outside of quotes and brackets. `None` if those do not match.
fn outer_positions(formula: &str, signs: &[char]) -> Option<Vec<usize>> {
    let (mut depth, mut is_quoted, mut found) = (0_usize, false, Vec::new());
    for (at, letter) in formula.char_indices() {
        match letter {
            '"' => is_quoted = !is_quoted,
            _ if is_quoted => {}
            '(' => depth += 1,
            ')' => depth = depth.checked_sub(1)?,
            _ => found.extend((depth == 0 && signs.contains(&letter)).then_some(at)),
        }
    }
    (depth == 0 && !is_quoted).then_some(found)
}

/// The number that a workbook stores for a time.
fn serial(at: DateTime) -> f64 {
    at.duration_since(date(1899, 12, 30).at(0, 0, 0, 0)).as_secs_f64() / 86_400.0
}
