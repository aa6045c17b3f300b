//! Finds the JSON documents in a multipart response that never ends.
//!
//! Libraries return a part when the next boundary arrives, which would hold an alarm back until the next event. Devices also nest parts and
//! leave out lengths. So a document ends where its JSON does, and a length serves only to skip pictures.

use bytes::{Buf, BytesMut};
use spalla_shared::value::Value;

/// Of a document, and of a line outside of one; bytes.
const DOCUMENT_LEN_MAX: usize = 256 * 1024;

#[derive(Default)]
pub struct Documents {
    buffer: BytesMut,
    /// From the headers of the current part.
    content_len: usize,
    is_opaque: bool,
    skip_len: usize,
}

impl Documents {
    /// The documents that are complete with this chunk.
    pub fn read(&mut self, chunk: &[u8]) -> Result<Vec<Value>, String> {
        self.buffer.extend_from_slice(chunk);
        let documents = std::iter::from_fn(|| self.take()).collect();
        if self.buffer.len() > DOCUMENT_LEN_MAX {
            return Err(format!("an event of the system is larger than {} KiB", DOCUMENT_LEN_MAX / 1024));
        }
        Ok(documents)
    }

    fn take(&mut self) -> Option<Value> {
        loop {
            let skipped = self.skip_len.min(self.buffer.len());
            self.buffer.advance(skipped);
            self.skip_len -= skipped;
            if self.buffer.starts_with(b"{") {
                let mut values = serde_json::Deserializer::from_slice(&self.buffer).into_iter::<Value>();
                match (values.next()?, values.byte_offset()) {
                    (Ok(document), len) => {
                        self.buffer.advance(len);
                        return Some(document);
                    }
                    (Err(error), _) if error.is_eof() => return None,
                    // Skipped line by line.
                    (Err(_), _) => {}
                }
            }
            let len = self.buffer.iter().position(|byte| *byte == b'\n')? + 1;
            let line = String::from_utf8_lossy(&self.buffer.split_to(len)).trim().to_ascii_lowercase();
            match line.split_once(':') {
                Some(("content-length", len)) => self.content_len = len.trim().parse().unwrap_or(0),
                Some(("content-type", kind)) => self.is_opaque = !kind.contains("json") && !kind.contains("multipart"),
                None if line.is_empty() => {
                    self.skip_len = if self.is_opaque { self.content_len } else { 0 };
                    (self.content_len, self.is_opaque) = (0, false);
                }
                _ => {}
            }
        }
    }
}

/// For fuzzing.
pub fn read_anything(bytes: &[u8]) {
    for len in [7, 4096] {
        let mut documents = Documents::default();
        _ = bytes.chunks(len).try_for_each(|chunk| documents.read(chunk).map(drop));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn documents_arrive_without_the_next_boundary_however_the_stream_is_cut() {
        let stream = "--b\r\nContent-Type: image/jpeg\r\nContent-Length: 8\r\n\r\n\n{\"n\":0}\r\n\
            --b\r\nContent-Type: application/json\r\nContent-Length: 3\r\n\r\n{\n\t\"n\": 1\n}\r\n\
            --b\r\nContent-Type: application/json\r\n\r\n{\"n\": broken}\r\n\
            --b\r\nContent-Type: multipart/form-data\r\nContent-Length: 99\r\n\r\n--c\r\nContent-Disposition: form-data\r\n\r\n{\"n\":\"ü\"}";
        for len in 1..=stream.len() {
            let mut documents = Documents::default();
            let found = stream.as_bytes().chunks(len).flat_map(|chunk| documents.read(chunk).unwrap());
            assert_eq!(Value::array(found.collect()).to_json(), r#"[{"n":1},{"n":"ü"}]"#, "chunks of {len}");
        }
    }

    #[test]
    fn a_picture_may_be_large_and_a_document_may_not() {
        let (mut documents, large) = (Documents::default(), "x".repeat(2 * DOCUMENT_LEN_MAX));
        documents.read(format!("Content-Type: image/jpeg\nContent-Length: {}\n\n{large}", large.len()).as_bytes()).unwrap();
        assert!(documents.read(format!("{{\"n\": \"{large}").as_bytes()).is_err());
    }
}
