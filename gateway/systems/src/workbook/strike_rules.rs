//! Finds the rows that conditional formatting strikes through. A workbook stores the rules, but not their results.

use super::formula::{Place, position};
use super::marked_rows::{is, number, strikes, struck_entries, tags};
use super::sheet_xml::attribute;
use super::table::cell_name;
use calamine::Data;
use jiff::civil::DateTime;
use std::collections::BTreeSet;

/// Bytes of formulas that are evaluated for one sheet: a usual rule for each of a million cells, twice.
const WORK_MAX: usize = 50_000_000;
const OPERATORS: [(&str, &str); 6] =
    [("equal", "="), ("notEqual", "<>"), ("lessThan", "<"), ("lessThanOrEqual", "<="), ("greaterThan", ">"), ("greaterThanOrEqual", ">=")];

/// Rows are numbered from 1.
#[derive(Default)]
pub(super) struct Marks {
    pub rows: BTreeSet<usize>,
    /// A rule that cannot be evaluated applies to them.
    pub unclear_rows: BTreeSet<usize>,
}

/// The rules for some ranges of cells.
#[derive(Default)]
struct Block {
    ranges: String,
    rules: Vec<Rule>,
}

struct Rule {
    strikes: bool,
    /// If it compares each cell with the formula.
    operator: Option<String>,
    formula: String,
}

pub(super) fn find(sheet: &str, styles: &str, rows: &[Vec<Data>], today: DateTime) -> Marks {
    let (mut marks, mut work) = (Marks::default(), WORK_MAX);
    for Block { ranges, rules } in blocks(sheet, &struck_entries(styles, "dxf")) {
        if rules.iter().filter(|rule| rule.strikes).try_for_each(|rule| marks.add(rule, &ranges, rows, today, &mut work)).is_none() {
            marks.unclear_rows.extend(1..=rows.len());
            break;
        }
    }
    marks
}

impl Marks {
    /// `None`: the rule may apply to any row.
    fn add(&mut self, rule: &Rule, ranges: &str, rows: &[Vec<Data>], today: DateTime, work: &mut usize) -> Option<()> {
        *work = work.checked_sub(ranges.len())?;
        let corners = |range: &str| Some((position(range.split(':').next()?)?, position(range.rsplit(':').next()?)?));
        let ranges: Vec<_> = ranges.split_whitespace().map(corners).collect::<Option<_>>()?;
        let ((top, left), _) = *ranges.first()?;
        let formula = match &rule.operator {
            Some(name) => format!("{}{}({})", cell_name(top, left), OPERATORS.iter().find(|one| one.0 == name.as_str())?.1, rule.formula),
            None => rule.formula.clone(),
        };
        // Otherwise the cell for which the formula was written is in doubt.
        ranges.iter().all(|(first, _)| first.0 >= top && first.1 >= left).then_some(())?;
        for (first, last) in ranges {
            for (row, cells) in rows.iter().enumerate().take(last.0 + 1).skip(first.0) {
                *work = work.checked_sub(1 + cells.len().saturating_mul(formula.len() + 1))?;
                for (column, _) in cells.iter().enumerate().take(last.1 + 1).skip(first.1).filter(|(_, cell)| **cell != Data::Empty) {
                    let holds = Place { rows, offset: (row - top, column - left), today }.holds(&formula);
                    self.rows.extend((holds == Some(true)).then_some(row + 1));
                    self.unclear_rows.extend(holds.is_none().then_some(row + 1));
                }
            }
        }
        Some(())
    }
}

/// In the extension of Excel 2010, a rule contains its format, and the ranges follow the rules.
fn blocks(sheet: &str, struck_formats: &[bool]) -> Vec<Block> {
    let mut blocks: Vec<Block> = Vec::new();
    if !sheet.contains("conditionalFormatting") {
        return blocks;
    }
    for (tag, text) in tags(sheet) {
        if is(&tag, "conditionalFormatting") {
            blocks.push(Block { ranges: attribute(&tag, "sqref").unwrap_or_default(), rules: Vec::new() });
        } else if is(&tag, "ext") {
            // Other extensions have formulas and ranges too.
            blocks.push(Block::default());
        }
        let Some(block) = blocks.last_mut() else { continue };
        if is(&tag, "sqref") {
            block.ranges = text.into();
        } else if is(&tag, "cfRule") {
            let compares = attribute(&tag, "type").as_deref() == Some("cellIs");
            block.rules.push(Rule {
                strikes: number(&tag, "dxfId").is_some_and(|format| struck_formats.get(format) == Some(&true)),
                operator: compares.then(|| attribute(&tag, "operator").unwrap_or_default()),
                formula: String::new(),
            });
        } else if let Some(rule) = block.rules.last_mut() {
            rule.strikes |= strikes(&tag);
            if rule.formula.is_empty() && (is(&tag, "formula") || is(&tag, "f")) {
                rule.formula = quick_xml::escape::unescape(text).unwrap_or_default().into_owned();
            }
        }
    }
    blocks
}
