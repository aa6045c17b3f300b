//! Pictures in resources, such as floor plans and the logo: the text of an SVG drawing, or `data:TYPE;base64,…`.

use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use quick_xml::events::Event;

const SVG: &str = "image/svg+xml";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Picture {
    pub media_type: String,
    pub bytes: Vec<u8>,
}

impl Picture {
    /// The picture in a file, by its content. `None`: not PNG, JPEG, WebP or SVG.
    pub fn from_file(bytes: Vec<u8>) -> Option<Self> {
        let media_type = match &*bytes {
            [0x89, b'P', b'N', b'G', b'\r', b'\n', 0x1a, b'\n', ..] => "image/png",
            [0xff, 0xd8, 0xff, ..] => "image/jpeg",
            [b'R', b'I', b'F', b'F', _, _, _, _, b'W', b'E', b'B', b'P', ..] => "image/webp",
            other if is_svg(other) => SVG,
            _ => return None,
        };
        Some(Self { media_type: media_type.into(), bytes })
    }

    /// Reads the text in a resource. `None`: its base64 is invalid.
    pub fn decode(text: &str) -> Option<Self> {
        Some(match text.strip_prefix("data:").and_then(|data| data.split_once(";base64,")) {
            Some((media_type, data)) => Self { media_type: media_type.into(), bytes: BASE64.decode(data.trim_end()).ok()? },
            None => Self { media_type: SVG.into(), bytes: text.as_bytes().to_vec() },
        })
    }

    /// The text for a resource.
    pub fn encode(&self) -> String {
        format!("data:{};base64,{}", self.media_type, BASE64.encode(&self.bytes))
    }
}

/// Whether the first element is `svg`. Editors write a declaration, comments and a document type before it.
fn is_svg(bytes: &[u8]) -> bool {
    let Ok(text) = std::str::from_utf8(bytes) else { return false };
    let mut reader = quick_xml::Reader::from_str(text);
    loop {
        match reader.read_event() {
            Ok(Event::Start(element) | Event::Empty(element)) => return element.local_name().as_ref() == "svg",
            Ok(Event::Eof) | Err(_) => return false,
            Ok(_) => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_content_of_a_file_decides_its_type() {
        let editor = "\u{feff}<?xml version=\"1.0\"?>\n<!-- Inkscape -->\n<!DOCTYPE svg>\n<svg xmlns=\"http://www.w3.org/2000/svg\"></svg>";
        for (bytes, expected) in [
            (&b"\x89PNG\r\n\x1a\n...."[..], Some("image/png")),
            (b"\xff\xd8\xff\xe0", Some("image/jpeg")),
            (b"RIFF\0\0\0\0WEBPVP8 ", Some("image/webp")),
            (editor.as_bytes(), Some(SVG)),
            (b"<html><svg/></html>", None),
            (b"GIF89a", None),
            (b"", None),
        ] {
            let picture = Picture::from_file(bytes.to_vec());
            assert_eq!(picture.as_ref().map(|picture| &*picture.media_type), expected, "{bytes:?}");
            assert_eq!(picture.as_ref().and_then(|picture| Picture::decode(&picture.encode())), picture);
        }
    }
}
