//! Finds the rows that are hidden or struck through (ECMA-376, part 1, 18.3.1.73 and 18.8). People mark leavers and cancellations so.

use super::sheet_xml::attribute;
use quick_xml::Reader;
use quick_xml::events::{BytesStart, Event};
use std::collections::BTreeSet;

/// Their numbers, from 1. `strings`: the table of shared strings. A struck part of one cell is enough.
pub(super) fn find(sheet: &str, styles: &str, strings: &str) -> BTreeSet<usize> {
    let (struck, mut marked) = (struck_formats(styles), BTreeSet::new());
    let strings = struck_entries(strings, "si");
    let (mut row, mut is_struck, mut is_shared) = (0_usize, false, false);
    for (tag, text) in tags(sheet) {
        if is(&tag, "row") {
            row = number(&tag, "r").unwrap_or(row.saturating_add(1));
            marked.extend(attribute(&tag, "hidden").is_some_and(is_true).then_some(row));
        } else if is(&tag, "c") {
            is_struck = number(&tag, "s").is_some_and(|format| struck.get(format) == Some(&true));
            is_shared = attribute(&tag, "t").as_deref() == Some("s");
        } else if is(&tag, "v") || is(&tag, "is") {
            let has_struck_part = is_shared && text.trim().parse::<usize>().is_ok_and(|index| strings.get(index) == Some(&true));
            marked.extend((is_struck || has_struck_part).then_some(row));
        } else if strikes(&tag) {
            marked.insert(row);
        } else if is(&tag, "conditionalFormatting") {
            // These follow the cells, and can have fonts of their own.
            break;
        }
    }
    marked
}

/// For each element of this name, such as a shared string, whether a part of it is struck through.
pub(super) fn struck_entries(xml: &str, name: &str) -> Vec<bool> {
    let mut struck: Vec<bool> = Vec::new();
    for (tag, _) in tags(xml) {
        if is(&tag, name) {
            struck.push(false);
        } else if let Some(last) = struck.last_mut() {
            *last |= strikes(&tag);
        }
    }
    struck
}

/// For each format of cells. The fonts come before these, and the fonts of conditional formats after them.
fn struck_formats(styles: &str) -> Vec<bool> {
    let (mut fonts, mut formats) = (Vec::new(), Vec::new());
    for (tag, _) in tags(styles) {
        if is(&tag, "font") {
            fonts.push(false);
        } else if let Some(font) = fonts.last_mut().filter(|_| strikes(&tag)) {
            *font = true;
        } else if is(&tag, "cellXfs") {
            formats.clear();
        } else if is(&tag, "xf") {
            formats.push(number(&tag, "fontId").is_some_and(|font| fonts.get(font) == Some(&true)));
        }
    }
    formats
}

/// Each with the text up to the next tag.
pub(super) fn tags(xml: &str) -> impl Iterator<Item = (BytesStart<'_>, &str)> {
    let mut reader = Reader::from_str(xml);
    std::iter::from_fn(move || {
        loop {
            match reader.read_event().ok()? {
                Event::Eof => return None,
                Event::Start(tag) | Event::Empty(tag) => {
                    let rest = usize::try_from(reader.buffer_position()).ok().and_then(|end| xml.get(end..)).unwrap_or_default();
                    return Some((tag, rest.split('<').next().unwrap_or_default()));
                }
                _ => {}
            }
        }
    })
}

pub(super) fn strikes(tag: &BytesStart) -> bool {
    is(tag, "strike") && attribute(tag, "val").is_none_or(is_true)
}

pub(super) fn is(tag: &BytesStart, name: &str) -> bool {
    tag.local_name().as_ref() == name
}

pub(super) fn number(tag: &BytesStart, name: &str) -> Option<usize> {
    attribute(tag, name)?.parse().ok()
}

fn is_true(value: String) -> bool {
    value == "1" || value == "true"
}
