//! Turns a line of text into glyphs from left to right: joins Arabic letters, places marks, and reverses what is written from the right.

use super::fonts::{FontFile, has_letter, is_invisible};
use ab_glyph::{FontRef, GlyphId};
use harfrust::{Buffer, Direction, Font, ShapeOptions, ShaperFont};
use unicode_bidi::{Level, ParagraphBidiInfo};

pub struct Typeface<'f> {
    pub outlines: FontRef<'f>,
    face: Font,
}

/// Lengths are in ems, and `y` points up.
pub struct Glyph {
    /// The position of its typeface in the list.
    pub font: usize,
    pub id: GlyphId,
    pub x: f32,
    pub y: f32,
}

#[derive(Default)]
pub struct Line {
    pub glyphs: Vec<Glyph>,
    pub width: f32,
}

impl<'f> Typeface<'f> {
    pub fn new(file: &'f FontFile) -> Option<Self> {
        let outlines = FontRef::try_from_slice_and_index((*file.bytes).as_ref(), file.index).ok()?;
        Some(Self { outlines, face: Font::new(file.bytes.clone(), file.index)? })
    }
}

/// `is_right_to_left`: the direction of the whole text, of which this is a line.
pub fn shape(fonts: &[Typeface], text: &str, is_right_to_left: bool) -> Line {
    let mut line = Line::default();
    if text.is_empty() {
        return line;
    }
    let bidi = ParagraphBidiInfo::new(text, Some(if is_right_to_left { Level::rtl() } else { Level::ltr() }));
    let (levels, runs) = bidi.visual_runs(0..text.len());
    for run in runs {
        let is_reversed = levels[run.start].is_rtl();
        let mut pieces = pieces(fonts, &text[run]);
        if is_reversed {
            pieces.reverse();
        }
        for (font, piece) in pieces {
            let mut buffer = Buffer::new();
            buffer.push_str(&piece);
            buffer.set_direction(if is_reversed { Direction::RightToLeft } else { Direction::LeftToRight });
            let face = &fonts[font].face;
            buffer.guess_segment_properties();
            harfrust::shape(&ShaperFont::new(face), &mut buffer, ShapeOptions::new()).expect("a new buffer with a direction");
            let ems = |units: i32| units as f32 / f32::from(face.units_per_em());
            for (glyph, place) in buffer.glyph_infos().iter().zip(buffer.glyph_positions()) {
                let id = GlyphId(u16::try_from(glyph.glyph_id).unwrap_or_default());
                line.glyphs.push(Glyph { font, id, x: line.width + ems(place.x_offset), y: ems(place.y_offset) });
                line.width += ems(place.x_advance);
            }
        }
    }
    line
}

/// The words, each in the first font that has all its letters. A word that no font has whole is split where the font changes.
fn pieces(fonts: &[Typeface], text: &str) -> Vec<(usize, String)> {
    let has = |font: &Typeface, letter: char| is_invisible(letter) || has_letter(&font.outlines, letter);
    let mut pieces: Vec<(usize, String)> = Vec::new();
    for word in text.split_inclusive(' ') {
        if let Some(font) = fonts.iter().position(|font| word.chars().all(|letter| has(font, letter))) {
            pieces.push((font, word.to_owned()));
            continue;
        }
        let start = pieces.len();
        for letter in word.chars() {
            match pieces[start..].last_mut() {
                Some((font, piece)) if has(&fonts[*font], letter) => piece.push(letter),
                _ => pieces.push((fonts.iter().position(|font| has(font, letter)).unwrap_or_default(), letter.to_string())),
            }
        }
    }
    pieces
}
