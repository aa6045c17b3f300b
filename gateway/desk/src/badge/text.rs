//! Writes text as large as its area allows. A text is written in its own letters, or left for a pen.

use super::bitmap::{Area, Bitmap};
use super::fonts::{self, FontFile};
use super::shaping::{Typeface, shape};
use ab_glyph::{Font, ScaleFont, point};
use icu_normalizer::ComposingNormalizerBorrowed;
use spalla_shared::names;

/// Characters that are laid out. No label has room for more.
const TEXT_LEN_MAX: usize = 200;
/// Stands for words that no font has.
const BLANK: &str = "____________";

#[derive(Clone, Copy)]
pub struct Style {
    pub is_bold: bool,
    pub is_right: bool,
    /// Lines that fill the area at the largest size.
    pub lines: u8,
}

impl Style {
    pub const PLAIN: Self = Self { is_bold: false, is_right: false, lines: 1 };
}

/// A text that does not fit at the smallest size ends with an ellipsis.
pub fn write(page: &mut Bitmap, area: Area, text: &str, style: Style) {
    let Some((text, files)) = printable(text, style.is_bold).or_else(|| printable(&with_blanks(text, style.is_bold), style.is_bold)) else {
        return;
    };
    let Some(fonts) = files.iter().map(Typeface::new).collect::<Option<Vec<_>>>() else { return };
    let is_right_to_left = unicode_bidi::get_base_direction(text.as_str()) == unicode_bidi::Direction::Rtl;
    // The first font decides the height of a line.
    let em_share = |font: &Typeface| font.outlines.units_per_em().unwrap_or(1.0) / font.outlines.height_unscaled();
    let width = |size: f32, line: &str| shape(&fonts, line.trim_end(), is_right_to_left).width * size * em_share(&fonts[0]);
    let (size, lines) = fit(width, &text, area, style);
    let em = size * em_share(&fonts[0]);
    let mut baseline = area.y as f32 + (area.height as f32 - size * lines.len() as f32) / 2.0 + fonts[0].outlines.as_scaled(size).ascent();
    for line in lines {
        let line = shape(&fonts, line.trim_end(), is_right_to_left);
        let left = area.x as f32 + if style.is_right { area.width as f32 - line.width * em } else { 0.0 };
        for glyph in line.glyphs {
            let font = &fonts[glyph.font];
            let place = point((left + glyph.x * em).round(), (baseline - glyph.y * em).round());
            if let Some(outline) = font.outlines.outline_glyph(glyph.id.with_scale_and_position(em / em_share(font), place)) {
                let corner = outline.px_bounds().min;
                outline.draw(|x, y, coverage| {
                    if coverage > 0.45 {
                        page.set((corner.x + x as f32) as usize, (corner.y + y as f32) as usize);
                    }
                });
            }
        }
        baseline += size;
    }
}

/// The first form of the text that the fonts can write, as one line, and these fonts.
pub fn printable(text: &str, is_bold: bool) -> Option<(String, Vec<FontFile>)> {
    names::forms(text).find_map(|form| {
        let letters: String = ComposingNormalizerBorrowed::new_nfc().normalize(form).chars().take(TEXT_LEN_MAX).collect();
        let words = letters.split(|letter: char| letter.is_control() || letter.is_whitespace());
        let line = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");
        fonts::for_text(&line, is_bold).map(|files| (line, files))
    })
}

fn with_blanks(text: &str, is_bold: bool) -> String {
    let mut words: Vec<&str> = text.split_whitespace().map(|word| if fonts::is_built_in(word, is_bold) { word } else { BLANK }).collect();
    words.dedup_by(|one, other| *one == BLANK && *other == BLANK);
    words.join(" ")
}

/// The size in dots, and the lines. `width`: that of a line at a size.
fn fit(width: impl Fn(f32, &str) -> f32, text: &str, area: Area, style: Style) -> (f32, Vec<String>) {
    let mut size = area.height as f32 / f32::from(style.lines);
    let smallest = size * 0.6 / f32::from(style.lines);
    loop {
        let fits = |line: &str| width(size, line) <= area.width as f32;
        let mut lines = wrap(text, (area.height as f32 / size) as usize, fits);
        if size <= smallest || lines.iter().all(|line| fits(line)) {
            for line in lines.iter_mut().filter(|line| !fits(line)) {
                let ends: Vec<usize> = line.char_indices().map(|(at, _)| at).collect();
                let fitting = ends.partition_point(|end| fits(&format!("{}…", &line[..*end])));
                line.truncate(ends[fitting.saturating_sub(1)]);
                line.push('…');
            }
            return (size, lines);
        }
        size *= 0.94;
    }
}

/// Breaks after blanks and hyphens. The last line takes all that remains.
fn wrap(text: &str, lines_max: usize, fits: impl Fn(&str) -> bool) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split_inclusive([' ', '-']) {
        let is_last = lines.len() >= lines_max;
        match lines.last_mut() {
            Some(line) if is_last || fits(&format!("{line}{word}")) => line.push_str(word),
            _ => lines.push(word.into()),
        }
    }
    lines
}
