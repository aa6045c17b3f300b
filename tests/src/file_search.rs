//! Searches files for texts that must be gone, as somebody with a copy of the disk could. The history compresses what it stores, so a search
//! of the raw bytes alone would pass without any erasure. The unit tests of the history include this file, too.

use flate2::{Decompress, FlushDecompress};
use rusqlite::Connection;
use rusqlite::types::ValueRef;
use std::collections::BTreeSet;
use std::ops::Range;
use std::path::{Path, PathBuf};

const SQLITE_MAGIC: &[u8] = b"SQLite format 3\0";
static EMPTY_BLOCK: [u8; 512] = [0; 512];

/// How a file has a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Found {
    /// In its bytes.
    Plain,
    /// In a compressed value of a database that the file is or contains, with or without its write-ahead log.
    InBlock,
    /// In what can be inflated from any offset: also of free pages, unused parts of pages, and the write-ahead log.
    InFragment,
}

/// The files at or below `path` that have one of `texts`, in any case.
pub fn files_with(path: &Path, texts: &[&str]) -> Vec<PathBuf> {
    match std::fs::read_dir(path) {
        Ok(entries) => entries.flatten().flat_map(|entry| files_with(&entry.path(), texts)).collect(),
        Err(_) if search(path, texts).is_empty() => Vec::new(),
        Err(_) => vec![path.to_owned()],
    }
}

/// A file that has just been deleted has no text.
pub fn search(file: &Path, texts: &[&str]) -> BTreeSet<Found> {
    let texts: Vec<String> = texts.iter().map(|text| text.to_ascii_lowercase()).collect();
    let has_text = |bytes: &[u8]| {
        let content = String::from_utf8_lossy(bytes).to_ascii_lowercase();
        texts.iter().any(|text| content.contains(text))
    };
    let bytes = std::fs::read(file).unwrap_or_default();
    let log = std::fs::read(format!("{}-wal", file.display())).unwrap_or_default();
    let mut found = BTreeSet::new();
    let written = find_written_parts(&bytes);
    if written.iter().any(|part| has_text(&bytes[part.clone()])) {
        found.insert(Found::Plain);
    }
    for start in written.into_iter().flatten() {
        // The first byte is compared on its own, because an unoptimised build is slow at anything else.
        match bytes[start] {
            b'S' if bytes[start..].starts_with(SQLITE_MAGIC) => {
                let mut blobs = read_blobs(&bytes[start..], &[]);
                if !log.is_empty() {
                    blobs.extend(read_blobs(&bytes[start..], &log));
                }
                if blobs.iter().any(|blob| has_text(&inflate(blob))) {
                    found.insert(Found::InBlock);
                }
            }
            0x78 if has_text(&inflate(&bytes[start..])) => {
                found.insert(Found::InFragment);
            }
            _ => {}
        }
    }
    found
}

/// All of `bytes` but its blocks of zeros, which no text contains. They are most of a data folder: the space that the log reserves.
fn find_written_parts(bytes: &[u8]) -> Vec<Range<usize>> {
    let mut parts: Vec<Range<usize>> = Vec::new();
    for (number, block) in bytes.chunks(EMPTY_BLOCK.len()).enumerate() {
        if block == EMPTY_BLOCK {
            continue;
        }
        let start = number * EMPTY_BLOCK.len();
        match parts.last_mut() {
            Some(part) if part.end == start => part.end += block.len(),
            _ => parts.push(start..start + block.len()),
        }
    }
    parts
}

/// As much as can be inflated, if `bytes` begin like a zlib stream.
fn inflate(bytes: &[u8]) -> Vec<u8> {
    let mut inflated = Vec::new();
    if !matches!(bytes, [0x78, 0x01 | 0x5e | 0x9c | 0xda, ..]) {
        return inflated;
    }
    let mut stream = Decompress::new(true);
    loop {
        let len_before = inflated.len();
        inflated.reserve(1024);
        let rest = &bytes[stream.total_in() as usize..];
        if stream.decompress_vec(rest, &mut inflated, FlushDecompress::None).is_err() || inflated.len() == len_before {
            return inflated;
        }
    }
}

/// The binary values of all tables. A copy that was made during a write can be damaged; then it has fewer.
fn read_blobs(database: &[u8], log: &[u8]) -> BTreeSet<Vec<u8>> {
    let folder = tempfile::tempdir().expect("a folder");
    std::fs::write(folder.path().join("copy"), database).expect("copied");
    std::fs::write(folder.path().join("copy-wal"), log).expect("copied");
    let connection = Connection::open(folder.path().join("copy")).expect("opens");
    connection.execute_batch("PRAGMA synchronous = OFF").ok();
    let mut blobs = BTreeSet::new();
    for table in list_tables(&connection).unwrap_or_default() {
        add_blobs(&connection, &table, &mut blobs).ok();
    }
    blobs
}

fn list_tables(connection: &Connection) -> rusqlite::Result<Vec<String>> {
    connection.prepare("SELECT name FROM sqlite_schema WHERE type = 'table'")?.query_map([], |row| row.get(0))?.collect()
}

fn add_blobs(connection: &Connection, table: &str, blobs: &mut BTreeSet<Vec<u8>>) -> rusqlite::Result<()> {
    let mut statement = connection.prepare(&format!("SELECT * FROM \"{table}\""))?;
    let columns = statement.column_count();
    let mut rows = statement.query([])?;
    while let Some(row) = rows.next()? {
        for column in 0..columns {
            if let ValueRef::Blob(blob) = row.get_ref(column)? {
                blobs.insert(blob.to_vec());
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_between_zeros_is_found_at_the_edges_of_blocks_and_of_the_file() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let block_len = EMPTY_BLOCK.len();
        for before in [0, block_len - 4, block_len - 2, 3 * block_len - 1, 3 * block_len] {
            for after in [0, 3 * block_len] {
                std::fs::write(file.path(), [vec![0; before], b"Zora".to_vec(), vec![0; after]].concat()).unwrap();
                assert_eq!(search(file.path(), &["zora"]), [Found::Plain].into(), "{before}, {after}");
                assert!(search(file.path(), &["ravi"]).is_empty());
            }
        }
    }
}
