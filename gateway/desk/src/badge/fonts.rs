//! Finds fonts for a text: DejaVu Sans Condensed, which the program contains, and for other letters those that the system has.

use ab_glyph::{Font, FontRef};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Where Linux distributions and administrators install fonts.
const FOLDERS: [&str; 2] = ["/usr/local/share/fonts", "/usr/share/fonts"];
/// Ends a loop of links.
const DEPTH_MAX: usize = 4;
/// Fonts in one file.
const FACES_MAX: u32 = 16;

pub struct FontFile {
    pub bytes: Arc<dyn AsRef<[u8]> + Send + Sync>,
    /// Of the font in a collection.
    pub index: u32,
}

/// In the order of preference. `None`: no font has one of the letters.
pub fn for_text(text: &str, is_bold: bool) -> Option<Vec<FontFile>> {
    search(text, is_bold, &FOLDERS.map(Path::new))
}

/// Whether the program's own font has all letters. Reads no file.
pub fn is_built_in(text: &str, is_bold: bool) -> bool {
    search(text, is_bold, &[]).is_some()
}

fn search(text: &str, is_bold: bool, folders: &[&Path]) -> Option<Vec<FontFile>> {
    let own = if is_bold { dejavu::sans_condensed::bold() } else { dejavu::sans_condensed::regular() };
    let mut missing: BTreeSet<char> = text.chars().filter(|letter| !is_invisible(*letter)).collect();
    take_letters(own, &mut missing);
    let mut fonts = vec![FontFile { bytes: Arc::new(own), index: 0 }];
    let mut paths = Vec::new();
    if !missing.is_empty() {
        folders.iter().for_each(|folder| list(folder, DEPTH_MAX, &mut paths));
        paths.sort_by_cached_key(|path| (rank(path, is_bold), path.clone()));
    }
    for path in paths {
        let Ok(bytes) = std::fs::read(path) else { continue };
        if let Some(index) = take_letters(&bytes, &mut missing) {
            fonts.push(FontFile { bytes: Arc::new(bytes), index });
        }
        if missing.is_empty() {
            break;
        }
    }
    missing.is_empty().then_some(fonts)
}

/// A font of coloured pictures has no outlines.
pub fn has_letter(font: &FontRef, letter: char) -> bool {
    let glyph = font.glyph_id(letter);
    glyph.0 != 0 && font.outline(glyph).is_some()
}

/// Blanks, and what only controls direction, joining or the variant of a letter.
pub fn is_invisible(letter: char) -> bool {
    let is_format =
        matches!(letter, '\u{ad}' | '\u{61c}' | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{2069}' | '\u{feff}');
    letter == ' ' || is_format || matches!(letter, '\u{fe00}'..='\u{fe0f}' | '\u{e0100}'..='\u{e01ef}')
}

/// Removes the letters of the first font in this file that has some of them, and returns its index.
fn take_letters(file: &[u8], missing: &mut BTreeSet<char>) -> Option<u32> {
    let mut faces = (0..FACES_MAX).map_while(|index| Some((index, FontRef::try_from_slice_and_index(file, index).ok()?)));
    let (index, font) = faces.find(|(_, font)| missing.iter().any(|letter| has_letter(font, *letter)))?;
    missing.retain(|letter| !has_letter(&font, *letter));
    Some(index)
}

fn list(folder: &Path, depth: usize, paths: &mut Vec<PathBuf>) {
    for path in std::fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path()) {
        let is_font = path.extension().is_some_and(|own| ["ttf", "otf", "ttc", "otc"].iter().any(|known| own.eq_ignore_ascii_case(known)));
        if is_font {
            paths.push(path);
        } else if depth > 0 {
            list(&path, depth - 1, paths);
        }
    }
}

/// Lowest for an upright font without serifs in the wanted weight. The name of the file saves reading all of them.
fn rank(path: &Path, is_bold: bool) -> [bool; 3] {
    let name = path.file_stem().unwrap_or_default().to_string_lossy().to_ascii_lowercase();
    [
        name.contains("italic") || name.contains("oblique"),
        !name.contains("sans"),
        !name.ends_with(if is_bold { "-bold" } else { "-regular" }),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_installed_font_gives_the_letters_that_the_program_lacks() {
        let (regular, bold) = (dejavu::sans_condensed::regular(), dejavu::sans_condensed::bold());
        let [with, without] = [regular, bold].map(|file| FontRef::try_from_slice(file).unwrap());
        let letter = ('a'..=char::MAX).find(|letter| has_letter(&with, *letter) && !has_letter(&without, *letter)).unwrap();
        let folder = tempfile::tempdir().unwrap();
        let count = |text: &str| search(text, true, &[folder.path()]).map(|fonts| fonts.len());
        std::fs::write(folder.path().join("broken.ttf"), "no font").unwrap();
        assert_eq!([count("Vera"), count(&format!("Vera {letter}"))], [Some(1), None]);
        std::fs::create_dir(folder.path().join("inner")).unwrap();
        std::fs::write(folder.path().join("inner/Other.TTF"), regular).unwrap();
        assert_eq!([count(&format!("Vera {letter}")), count("山田")], [Some(2), None]);
    }
}
