//! Turns the logo, the photo and the QR code of another system into dots.

use super::bitmap::Bitmap;
use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use resvg::tiny_skia::{Color, Pixmap, Transform};
use resvg::usvg::{ImageHrefResolver, Options, Resolvers, Tree};
use std::sync::atomic::{AtomicUsize, Ordering};

/// Of all pictures in a file together. A small file can claim a size that fills the memory.
const PIXELS_MAX: usize = 16_000_000;
/// Nested elements of a drawing. Each takes room on the stack.
const DEPTH_MAX: u32 = 32;

/// The whole picture, at most this large. `None`: it cannot be read, or would be white.
pub fn logo(file: &[u8], width: usize, height: usize) -> Option<Bitmap> {
    let tree = read(file)?;
    let size = tree.size();
    let scale = (width as f32 / size.width()).min(height as f32 / size.height());
    // More contrast: a coloured shape is clearer in black than as a pattern.
    draw(&tree, scale, (size.width() * scale) as usize, (size.height() * scale) as usize, |grey| (grey - 0.5) * 2.2)
}

/// The middle of the picture, exactly this large.
pub fn photo(file: &[u8], width: usize, height: usize) -> Option<Bitmap> {
    let tree = read(file)?;
    let scale = (width as f32 / tree.size().width()).max(height as f32 / tree.size().height());
    // Lighter, because printed dots spread.
    draw(&tree, scale, width, height, |grey| grey.powf(0.7))
}

/// The whole picture in a square, without patterns for grey.
pub fn code(file: &[u8], side: usize) -> Option<Bitmap> {
    let tree = read(file)?;
    draw(&tree, side as f32 / tree.size().width().max(tree.size().height()), side, side, f32::round)
}

fn read(file: &[u8]) -> Option<Tree> {
    let wrapped = imagesize::blob_size(file).ok().map(|size| {
        let (size, data) = (format!(r#"width="{}" height="{}""#, size.width, size.height), BASE64.encode(file));
        format!(r#"<svg xmlns="http://www.w3.org/2000/svg" {size}><image {size} href="data:;base64,{data}"/></svg>"#)
    });
    let (pixels, embedded) = (AtomicUsize::new(0), ImageHrefResolver::default_data_resolver());
    let image_href = ImageHrefResolver {
        resolve_data: Box::new(move |media_type, data, options, resolvers| {
            let size = imagesize::blob_size(&data).ok()?;
            let more = size.width.checked_mul(size.height).filter(|more| *more <= PIXELS_MAX)?;
            (pixels.fetch_add(more, Ordering::Relaxed) + more <= PIXELS_MAX).then(|| embedded(media_type, data, options, resolvers))?
        }),
        // A drawing must not read the files of this machine.
        resolve_string: Box::new(|_, _, _| None),
    };
    let options = Options { max_depth: DEPTH_MAX, ..Options::default() };
    Tree::from_data(wrapped.as_ref().map_or(file, String::as_bytes), &options, &Resolvers { image_href }).ok()
}

/// `tone` changes a grey from 0, which is black, to 1.
fn draw(tree: &Tree, scale: f32, width: usize, height: usize, tone: fn(f32) -> f32) -> Option<Bitmap> {
    let mut pixmap = Pixmap::new(width.try_into().ok()?, height.try_into().ok()?)?;
    pixmap.fill(Color::WHITE);
    let (left, top) = ((width as f32 - tree.size().width() * scale) / 2.0, (height as f32 - tree.size().height() * scale) / 2.0);
    resvg::render(tree, Transform::from_scale(scale, scale).post_translate(left, top), &mut pixmap.as_mut());
    let greys = pixmap.pixels().iter().map(|dot| 0.3 * f32::from(dot.red()) + 0.59 * f32::from(dot.green()) + 0.11 * f32::from(dot.blue()));
    let bitmap = dither(greys.map(|grey| tone(grey / 255.0).clamp(0.0, 1.0)).collect(), width, height);
    let is_visible = bitmap.black_dots().next().is_some();
    is_visible.then_some(bitmap)
}

/// Floyd–Steinberg error diffusion.
fn dither(mut greys: Vec<f32>, width: usize, height: usize) -> Bitmap {
    let mut bitmap = Bitmap::new(width, height);
    for (x, y) in (0..height).flat_map(|y| (0..width).map(move |x| (x, y))) {
        let grey = greys[y * width + x];
        if grey < 0.5 {
            bitmap.set(x, y);
        }
        let error = if grey < 0.5 { grey } else { grey - 1.0 };
        for (x, y, share) in [(x + 1, y, 7.0), (x.wrapping_sub(1), y + 1, 3.0), (x, y + 1, 5.0), (x + 1, y + 1, 1.0)] {
            if x < width && y < height {
                greys[y * width + x] += error * share / 16.0;
            }
        }
    }
    bitmap
}
