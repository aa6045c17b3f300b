//! What a file is, by its first bytes. Whoever uploads it chooses its name and its stated type, so these count for nothing.

/// Bytes that [`media_type`] looks at.
pub const HEAD_LEN: usize = 12;

/// Anything that a browser could run, such as HTML or SVG, is `application/octet-stream`.
pub fn media_type(content: &[u8]) -> &'static str {
    match content {
        [0xff, 0xd8, 0xff, ..] => "image/jpeg",
        [0x89, b'P', b'N', b'G', b'\r', b'\n', 0x1a, b'\n', ..] => "image/png",
        [b'R', b'I', b'F', b'F', _, _, _, _, b'W', b'E', b'B', b'P', ..] => "image/webp",
        [b'%', b'P', b'D', b'F', b'-', ..] => "application/pdf",
        _ => "application/octet-stream",
    }
}
