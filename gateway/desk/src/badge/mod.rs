//! Draws a visitor's badge in black and white. Printers get only this picture, so a name can never be a command to them, and their fonts do
//! not matter.
//!
//! ```text
//! VISITOR                 logo
//! ----------------------------
//! photo  Name          QR code
//!        Company
//! Host
//! Time
//! Doors
//! ```

mod bitmap;
mod fonts;
mod picture;
mod shaping;
mod text;

pub use bitmap::Bitmap;

use bitmap::Area;
use qrcode::{Color, EcLevel, QrCode};
use text::Style;

/// Printers do not reach the edge of a label.
const MARGIN_MM: f64 = 3.0;
/// White modules on each side of a QR code.
const QUIET_ZONE: usize = 4;
/// With fewer dots for a module, the ink runs together.
const MODULE_DOTS_MIN: usize = 2;

#[derive(Clone, Default)]
pub struct Badge {
    pub heading: String,
    /// Shown if there is no logo.
    pub organisation: String,
    pub name: String,
    pub company: String,
    pub host: String,
    pub period: String,
    /// The text of the QR code.
    pub code: String,
    /// A QR code as a picture, which is drawn instead of `code`.
    pub code_picture: Option<Vec<u8>>,
    /// Where the code opens, or does not. Usually empty.
    pub doors: String,
    /// Files: PNG, JPEG, WebP or SVG. One that cannot be drawn is left out.
    pub logo: Option<Vec<u8>>,
    pub photo: Option<Vec<u8>>,
}

/// A label as it leaves the printer.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Label {
    /// Across the roll.
    pub width_mm: f64,
    pub length_mm: f64,
    pub dpi: u32,
}

impl Label {
    fn dots(self, mm: f64) -> usize {
        (mm * f64::from(self.dpi) / 25.4) as usize
    }

    /// Width and length in 1/72 inch.
    pub(crate) fn points(self) -> [f32; 2] {
        [self.width_mm, self.length_mm].map(|mm| (mm * 72.0 / 25.4) as f32)
    }
}

impl Badge {
    /// Whether a font has the letters of the name, or the name has a Latin form in brackets. Blocks while it reads the system's fonts.
    pub fn has_printable_name(&self) -> bool {
        text::printable(&self.name, true).is_some()
    }

    /// Whether it has a line to fill in by hand, because no font has the letters of the company, the host or the doors. Blocks too.
    pub fn has_blanks(&self) -> bool {
        [(&self.company, false), (&self.host, false), (&self.doors, true)]
            .iter()
            .any(|(line, is_bold)| text::printable(line, *is_bold).is_none())
    }

    /// The text runs along the longer side. `None`: the QR code does not fit.
    pub fn draw(&self, label: Label) -> Option<Bitmap> {
        let (across, along, margin) = (label.dots(label.width_mm), label.dots(label.length_mm), label.dots(MARGIN_MM));
        let mut page = Bitmap::new(across.max(along), across.min(along));
        let (width, height) = (page.width().checked_sub(2 * margin)?, page.height().checked_sub(2 * margin)?);
        let mut rest = Area { x: margin, y: margin, width, height };
        let gap = height / 30;
        self.draw_head(&mut page, rest.take_top(height / 6));
        rest.take_top(gap);
        page.fill(rest.take_top(gap / 3));
        match &self.code_picture {
            Some(file) => paste_code(&mut page, &mut rest, file)?,
            None => draw_code(&mut page, &mut rest, &self.code)?,
        }
        let line = height / 11;
        if !self.doors.is_empty() {
            text::write(&mut page, rest.take_bottom(line), &self.doors, Style { is_bold: true, ..Style::PLAIN });
        }
        text::write(&mut page, rest.take_bottom(line), &self.period, Style::PLAIN);
        text::write(&mut page, rest.take_bottom(line), &self.host, Style::PLAIN);
        rest.take_top(2 * gap);
        rest.take_bottom(2 * gap);
        self.draw_holder(&mut page, rest, line);
        Some(if along > across { page.turned() } else { page })
    }

    fn draw_head(&self, page: &mut Bitmap, mut area: Area) {
        let mut right = area.take_right(area.width / 2);
        text::write(page, area, &self.heading, Style { is_bold: true, ..Style::PLAIN });
        match self.logo.as_ref().and_then(|file| picture::logo(file, right.width, right.height)) {
            Some(logo) => page.paste(&logo, right.take_right(logo.width())),
            None => {
                text::write(page, right.take_bottom(right.height * 2 / 3), &self.organisation, Style { is_right: true, ..Style::PLAIN })
            }
        }
    }

    fn draw_holder(&self, page: &mut Bitmap, mut area: Area, line: usize) {
        let width = (area.width / 3).min(area.height * 3 / 4);
        if let Some(photo) = self.photo.as_ref().and_then(|file| picture::photo(file, width, width * 4 / 3)) {
            page.paste(&photo, area.take_left(width + line / 2));
        }
        if !self.company.is_empty() {
            text::write(page, area.take_bottom(line), &self.company, Style::PLAIN);
        }
        text::write(page, area, &self.name, Style { is_bold: true, lines: 2, ..Style::PLAIN });
    }
}

/// Takes the right side of `area`. A module is a whole number of dots.
fn draw_code(page: &mut Bitmap, area: &mut Area, text: &str) -> Option<()> {
    let code = QrCode::with_error_correction_level(text, EcLevel::M).ok()?;
    let modules = code.width() + 2 * QUIET_ZONE;
    let dots = Some(area.height.min(area.width * 2 / 5) / modules).filter(|dots| *dots >= MODULE_DOTS_MIN)?;
    let place = area.take_right(modules * dots);
    let (left, top) = (place.x + QUIET_ZONE * dots, place.y + (place.height - code.width() * dots) / 2);
    for (at, _) in code.to_colors().iter().enumerate().filter(|(_, colour)| **colour == Color::Dark) {
        page.fill(Area { x: left + at % code.width() * dots, y: top + at / code.width() * dots, width: dots, height: dots });
    }
    Some(())
}

/// Takes the right side of `area`, with a white border, which the picture may lack.
fn paste_code(page: &mut Bitmap, area: &mut Area, file: &[u8]) -> Option<()> {
    let side = area.height.min(area.width * 2 / 5);
    let (place, inner) = (area.take_right(side), side * 4 / 5);
    let code = picture::code(file, inner)?;
    page.paste(&code, Area { x: place.x + side / 10, y: place.y + (place.height - inner) / 2, width: inner, height: inner });
    Some(())
}

#[cfg(test)]
mod tests;
