//! Finds the unused parts of a page, and writes zeros there. <https://sqlite.org/fileformat2.html> describes the pages.

use rusqlite::{Connection, params};
use std::collections::BTreeSet;
use std::ops::Range;

/// The first page has the header of the file and the schema, and never a row of the history.
pub const FIRST_PAGE: u32 = 2;
/// SQLite keeps its locks in the page with this byte, and nothing else.
const LOCK_BYTE: u32 = 1 << 30;

const INDEX_INTERIOR: u8 = 2;
const TABLE_INTERIOR: u8 = 5;
const INDEX_LEAF: u8 = 10;
const TABLE_LEAF: u8 = 13;

/// The file within one transaction.
pub struct File<'a> {
    connection: &'a Connection,
    page_size: u32,
    pub page_count: u32,
    has_pointer_maps: bool,
    free: BTreeSet<u32>,
    /// The free pages that list the others.
    trunks: BTreeSet<u32>,
}

impl<'a> File<'a> {
    pub fn read(connection: &'a Connection) -> rusqlite::Result<Self> {
        let pragma = |name: &str| connection.pragma_query_value(None, name, |row| row.get::<_, u32>(0));
        let mut file = Self {
            connection,
            page_size: pragma("page_size")?,
            page_count: pragma("page_count")?,
            has_pointer_maps: pragma("auto_vacuum")? != 0,
            free: BTreeSet::new(),
            trunks: BTreeSet::new(),
        };
        let header = file.page(1)?;
        // No build reserves bytes at the end of its pages, where they would look unused.
        if number_at(&header, 20..21)? != 0 {
            return Err(damaged());
        }
        let mut next = page_number_at(&header, 32)?;
        while next != 0 {
            if !file.trunks.insert(next) {
                return Err(damaged());
            }
            let trunk = file.page(next)?;
            file.free.insert(next);
            for leaf in 0..number_at(&trunk, 4..8)? {
                file.free.insert(page_number_at(&trunk, 8 + 4 * leaf)?);
            }
            next = page_number_at(&trunk, 0)?;
        }
        Ok(file)
    }

    pub fn wipe_page(&self, number: u32) -> rusqlite::Result<()> {
        if !(FIRST_PAGE..=self.page_count).contains(&number) || self.is_pointer_map(number) {
            return Ok(());
        }
        let page = self.page(number)?;
        let mut unused = Vec::new();
        if self.trunks.contains(&number) {
            unused.push(8 + 4 * number_at(&page, 4..8)?..page.len());
        } else if self.free.contains(&number) {
            unused.push(0..page.len());
        } else if let Some(tree) = TreePage::parse(&page, self.page_count) {
            unused = tree.unused_parts()?;
            tree.overflows()?.into_iter().try_for_each(|overflow| self.wipe_end_of(overflow))?;
        }
        self.write_zeros(number, page, unused)
    }

    /// The last page of a long row is not full.
    fn wipe_end_of(&self, mut overflow: Overflow) -> rusqlite::Result<()> {
        // The pages of a damaged row can form a circle.
        for _ in 0..self.page_count {
            let page = self.page(overflow.page)?;
            let next = page_number_at(&page, 0)?;
            let room = page.len() - 4;
            if overflow.len <= room {
                let unused = 4 + overflow.len..page.len();
                return if next == 0 { self.write_zeros(overflow.page, page, [unused]) } else { Err(damaged()) };
            }
            overflow = Overflow { page: next, len: overflow.len - room };
        }
        Err(damaged())
    }

    /// Their content can look like that of a tree.
    fn is_pointer_map(&self, number: u32) -> bool {
        let distance = self.page_size / 5 + 1;
        let regular = (number - FIRST_PAGE) / distance * distance + FIRST_PAGE;
        let lock_page = LOCK_BYTE / self.page_size + 1;
        self.has_pointer_maps && number == regular + u32::from(regular == lock_page)
    }

    fn page(&self, number: u32) -> rusqlite::Result<Vec<u8>> {
        self.connection.prepare_cached("SELECT data FROM sqlite_dbpage WHERE pgno = ?1")?.query_row([number], |row| row.get(0))
    }

    fn write_zeros(&self, number: u32, page: Vec<u8>, parts: impl IntoIterator<Item = Range<usize>>) -> rusqlite::Result<()> {
        let mut wiped = page.clone();
        for part in parts {
            wiped.get_mut(part).ok_or_else(damaged)?.fill(0);
        }
        if wiped != page {
            self.connection.prepare_cached("UPDATE sqlite_dbpage SET data = ?2 WHERE pgno = ?1")?.execute(params![number, wiped])?;
        }
        Ok(())
    }
}

/// A page of a table or an index.
struct TreePage<'a> {
    bytes: &'a [u8],
    kind: u8,
}

/// The part of a row that continues on further pages.
struct Overflow {
    page: u32,
    len: usize,
}

impl<'a> TreePage<'a> {
    /// `None` for the continuation of a row, which begins with the number of a page.
    fn parse(bytes: &'a [u8], page_count: u32) -> Option<Self> {
        let kind = *bytes.first()?;
        let is_tree = matches!(kind, INDEX_INTERIOR | TABLE_INTERIOR | INDEX_LEAF | TABLE_LEAF);
        (is_tree && page_number_at(bytes, 0).ok()? > page_count).then_some(Self { bytes, kind })
    }

    /// Where the offsets of its cells are.
    fn cell_offsets(&self) -> rusqlite::Result<Range<usize>> {
        let start = if matches!(self.kind, INDEX_LEAF | TABLE_LEAF) { 8 } else { 12 };
        Ok(start..start + 2 * number_at(self.bytes, 3..5)?)
    }

    /// The space before the first cell, and the free blocks between cells without their headers.
    fn unused_parts(&self) -> rusqlite::Result<Vec<Range<usize>>> {
        let mut parts = Vec::new();
        parts.push(self.cell_offsets()?.end..number_at(self.bytes, 5..7)?);
        let mut block = number_at(self.bytes, 1..3)?;
        while block != 0 {
            let next = number_at(self.bytes, block..block + 2)?;
            if next != 0 && next <= block {
                return Err(damaged());
            }
            parts.push(block + 4..block + number_at(self.bytes, block + 2..block + 4)?);
            block = next;
        }
        // A damaged header must not cost the rows that can still be read.
        for offset in self.cell_offsets()?.step_by(2) {
            let cell = number_at(self.bytes, offset..offset + 2)?;
            if parts.iter().any(|part| part.contains(&cell)) {
                return Err(damaged());
            }
        }
        Ok(parts)
    }

    fn overflows(&self) -> rusqlite::Result<Vec<Overflow>> {
        let mut overflows = Vec::new();
        if self.kind == TABLE_INTERIOR {
            return Ok(overflows);
        }
        let size = self.bytes.len();
        let local_max = if self.kind == TABLE_LEAF { size - 35 } else { (size - 12) * 64 / 255 - 23 };
        let local_min = (size - 12) * 32 / 255 - 23;
        for offset in self.cell_offsets()?.step_by(2) {
            let child_len = if self.kind == INDEX_INTERIOR { 4 } else { 0 };
            let (len, mut start) = varint_at(self.bytes, number_at(self.bytes, offset..offset + 2)? + child_len)?;
            if len <= local_max {
                continue;
            }
            if self.kind == TABLE_LEAF {
                (_, start) = varint_at(self.bytes, start)?;
            }
            let filling = local_min + (len - local_min) % (size - 4);
            let local = if filling <= local_max { filling } else { local_min };
            overflows.push(Overflow { page: page_number_at(self.bytes, start + local)?, len: len - local });
        }
        Ok(overflows)
    }
}

fn number_at(page: &[u8], place: Range<usize>) -> rusqlite::Result<usize> {
    Ok(page.get(place).ok_or_else(damaged)?.iter().fold(0, |number, byte| (number << 8) | usize::from(*byte)))
}

fn page_number_at(page: &[u8], start: usize) -> rusqlite::Result<u32> {
    u32::try_from(number_at(page, start..start + 4)?).map_err(|_| damaged())
}

/// The number, and the offset after it. Only a row id can have the ninth byte, and only its length is needed.
fn varint_at(page: &[u8], start: usize) -> rusqlite::Result<(usize, usize)> {
    let mut number = 0;
    for offset in start..start + 8 {
        let byte = number_at(page, offset..offset + 1)?;
        number = (number << 7) | (byte & 0x7f);
        if byte < 0x80 {
            return Ok((number, offset + 1));
        }
    }
    Ok((number, start + 9))
}

fn damaged() -> rusqlite::Error {
    rusqlite::Error::SqliteFailure(rusqlite::ffi::Error::new(rusqlite::ffi::SQLITE_CORRUPT), Some("a page is damaged".into()))
}
