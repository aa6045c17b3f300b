//! QR codes as pictures.

use qrcode::render::svg;
use qrcode::{EcLevel, QrCode};

/// `None` if the text is empty or too long for a QR code.
pub fn picture(text: &str) -> Option<String> {
    let code = QrCode::with_error_correction_level(text, EcLevel::M).ok().filter(|_| !text.is_empty())?;
    let svg = code.render::<svg::Color>().min_dimensions(240, 240).quiet_zone(true).build();
    svg.find("<svg").map(|start| svg[start..].to_owned())
}

/// The same for mail programs, which show no SVG.
pub fn png(text: &str) -> Option<Vec<u8>> {
    /// Modules of white around the code, as the standard demands.
    const MARGIN: usize = 4;
    /// Eight pixels of one bit for each module: one byte.
    const SCALE: usize = 8;
    let code = QrCode::with_error_correction_level(text, EcLevel::M).ok().filter(|_| !text.is_empty())?;
    let (width, colours) = (code.width(), code.to_colors());
    let side = width + 2 * MARGIN;
    let is_dark = |x: usize, y: usize| {
        let inside = x.checked_sub(MARGIN).zip(y.checked_sub(MARGIN)).filter(|(x, y)| *x < width && *y < width);
        inside.is_some_and(|(x, y)| colours[y * width + x] == qrcode::Color::Dark)
    };
    let pixels: Vec<u8> = (0..side * SCALE * side).map(|at| if is_dark(at % side, at / side / SCALE) { 0 } else { 0xff }).collect();
    let mut file = Vec::new();
    let size = u32::try_from(side * SCALE).ok()?;
    let mut encoder = png::Encoder::new(&mut file, size, size);
    encoder.set_depth(png::BitDepth::One);
    encoder.write_header().ok()?.write_image_data(&pixels).ok()?;
    Some(file)
}
