//! Turns the bytes of a file or a message into text. A byte order mark decides the encoding, and is no part of the text.

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, UTF_8};
use std::io;

/// Bytes that the detector reads, from the first one outside ASCII. It tries each of them in more than twenty encodings.
const SAMPLE_LEN_MAX: usize = 256 * 1024;
const EXAMPLE_LEN_MAX: usize = 40;

#[derive(Debug, thiserror::Error)]
pub enum DecodeError {
    #[error("`{0}` is not a known encoding; write, for example, windows-1250, macintosh or shift_jis, or save the file as UTF-8")]
    UnknownEncoding(String),
    #[error("line {line} is not {encoding}; correct its letters, and save the file with the encoding UTF-8")]
    Malformed { line: usize, encoding: &'static str },
    #[error(
        "the file does not state its encoding, and line {line} is garbled as {encoding}, as in “CSV (MS-DOS)”; save it as “CSV UTF-8”, or \
         name its encoding"
    )]
    WrongGuess { line: usize, encoding: &'static str },
}

/// A file that is not Unicode does not state its encoding, so a person must be shown what the guess has made of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EncodingGuess {
    pub name: &'static str,
    /// The first and the last word that depend on the guess. Another program may have added lines in its own encoding.
    pub example: String,
}

/// `label` names the encoding of bytes without a byte order mark. Without it, the encoding is detected.
pub fn decode(bytes: &[u8], label: Option<&str>) -> Result<(String, Option<EncodingGuess>), DecodeError> {
    let expected = match label {
        Some(label) => Encoding::for_label_no_replacement(label.as_bytes()).ok_or_else(|| DecodeError::UnknownEncoding(label.into()))?,
        None => detect(bytes),
    };
    let (text, encoding, has_errors) = expected.decode(bytes);
    if has_errors {
        let line = text.lines().take_while(|line| !line.contains(char::REPLACEMENT_CHARACTER)).count() + 1;
        return Err(DecodeError::Malformed { line, encoding: encoding.name() });
    }
    let is_unicode = encoding.output_encoding() == UTF_8;
    let is_guessed = label.is_none() && !is_unicode;
    if is_guessed && let Some(before) = text.lines().position(is_garbled) {
        return Err(DecodeError::WrongGuess { line: before + 1, encoding: encoding.name() });
    }
    let guess = is_guessed.then(|| EncodingGuess { name: encoding.name(), example: example(&text) });
    Ok((text.into_owned(), guess))
}

/// For formats that prescribe Unicode, such as YAML, JSON and TOML, and for secrets. No preview would show a wrong guess there.
pub fn decode_unicode(bytes: impl AsRef<[u8]>) -> io::Result<String> {
    let (text, _) = decode(bytes.as_ref(), Some(UTF_8.name())).map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))?;
    Ok(text)
}

fn detect(bytes: &[u8]) -> &'static Encoding {
    let end = bytes.len().min(Encoding::ascii_valid_up_to(bytes) + SAMPLE_LEN_MAX);
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(&bytes[..end], end == bytes.len());
    detector.guess(None, Utf8Detection::Allow)
}

/// The detector does not know the code pages of MS-DOS. Their letters become signs inside a word, and an import without a preview would
/// store `M”ller` over `Möller`.
fn is_garbled(line: &str) -> bool {
    let is_sign = |middle: char| "‚„”‡¡¢¤§".contains(middle) || matches!(middle, '\u{80}'..='\u{9f}' | '\u{3001}'..='\u{3011}');
    let characters: Vec<char> = line.chars().collect();
    characters.windows(3).any(|three| three[0].is_ascii_alphabetic() && is_sign(three[1]) && three[2].is_ascii_lowercase())
}

fn example(text: &str) -> String {
    let mut words = text.split(|letter: char| letter.is_ascii() && !letter.is_ascii_alphabetic()).filter(|word| !word.is_ascii());
    let ends = [words.next(), words.next_back()].into_iter().flatten();
    let mut ends: Vec<String> = ends.map(|word| word.chars().take(EXAMPLE_LEN_MAX).collect()).collect();
    ends.dedup();
    ends.join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_the_same_in_each_encoding_with_a_mark() {
        let text = "kind: person\r\nname: Zoë Żyła 🙂\r\n";
        let marked = format!("\u{feff}{text}");
        let utf16 = |bytes: fn(u16) -> [u8; 2]| marked.encode_utf16().flat_map(bytes).collect::<Vec<u8>>();
        for saved in [text.into(), marked.clone().into_bytes(), utf16(u16::to_le_bytes), utf16(u16::to_be_bytes)] {
            assert_eq!(decode_unicode(&saved).unwrap(), text);
            assert_eq!(decode(&saved, None).unwrap(), (text.to_owned(), None));
        }
    }

    #[test]
    fn another_encoding_is_refused_with_its_line_where_unicode_is_prescribed() {
        assert!(decode_unicode(b"kind: person\nname: Zo\xEB\n").unwrap_err().to_string().starts_with("line 2 is not UTF-8"));
        assert!(decode_unicode(b"\xFF\xFEk\0i").is_err());
    }

    #[test]
    fn a_guess_that_garbles_names_is_refused_and_punctuation_is_kept() {
        let of_ms_dos: [&[u8]; 5] =
            [b"J\x81rgen Gr\x94\xE1e;B\x81ro", b"J\x81rgen M\x81ller", b"Anna M\x94ller", b"J\x94rg Sch\x84fer", b"Jos\x82 Garc\xA1a"];
        for name in of_ms_dos {
            let error = decode(&[b"id;name\r\n101;", name, b"\r\n"].concat(), None).unwrap_err();
            assert!(matches!(error, DecodeError::WrongGuess { line: 2, .. }), "{error}");
        }
        let (text, _) = decode(b"Name\nJ\xF6rg O\x92Neill, \x84B\xFCro\x93, \xA7 12\n", None).unwrap();
        assert_eq!(text, "Name\nJörg O’Neill, „Büro“, § 12\n");
        assert!(decode(b"Name\nJos\xE9 M\xFCller\nCarla O\x92Clean \x81\x7F ---\n", None).is_ok());
    }

    #[test]
    fn the_first_letter_outside_ascii_may_come_late() {
        let bytes = ["Miller\n".repeat(SAMPLE_LEN_MAX).as_bytes(), b"J\xF6rg M\xFCller\n".as_slice()].concat();
        let (text, guess) = decode(&bytes, None).unwrap();
        assert!(text.ends_with("Jörg Müller\n"));
        assert_eq!(guess, Some(EncodingGuess { name: "windows-1252", example: "Jörg, Müller".into() }));
    }

    #[test]
    fn a_guess_shows_that_lines_were_added_in_another_encoding() {
        let (_, guess) = decode(b"Email,Name\na,Zo\xC3\xAB\nb,Zo\xEB\n", None).unwrap();
        assert_eq!(guess.unwrap().example, "ZoÃ«, Zoë");
    }
}
