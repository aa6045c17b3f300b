//! Writes zeros ahead of the end of the log, so that an append only overwrites blocks that are on the disk already.
//!
//! raft-engine reserves its space with `fallocate`. The first write to each reserved block changes the file's metadata, and its fsync then
//! waits for a second write, or for the journal that all files share.

use super::log_reserve::LogReserve;
use raft_engine::env::WriteExt;
use std::io::{self, Seek, SeekFrom, Write};

/// One fsync also waits for this many zeros, which must be short on an SD card too.
const STEP_LEN: usize = 128 * 1024;

pub(super) struct ZeroAhead<W> {
    inner: W,
    reserve: LogReserve,
    /// Zeros stay within the reserved space, because raft-engine cuts off only that when it closes the file.
    reserved_to: u64,
    /// Everything before this offset was written, as data or as zeros.
    written_to: u64,
}

impl<W: Write + Seek> ZeroAhead<W> {
    pub fn new(inner: W, reserve: LogReserve) -> Self {
        Self { inner, reserve, reserved_to: 0, written_to: 0 }
    }

    fn write_zeros_if_due(&mut self) -> io::Result<()> {
        let end = self.inner.stream_position()?;
        if end < self.written_to {
            return Ok(());
        }
        let len = self.reserved_to.saturating_sub(end).min(STEP_LEN as u64);
        self.written_to = end + len;
        // Only speed depends on the zeros. On a full or failing disk, the next append reports the error.
        drop(self.inner.write_all(&vec![0; len as usize]));
        self.inner.seek(SeekFrom::Start(end)).map(drop)
    }
}

impl<W: Write + Seek> Write for ZeroAhead<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let len = self.reserve.retry_while_full(|| self.inner.write(bytes))?;
        self.write_zeros_if_due()?;
        Ok(len)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.inner.flush()
    }
}

impl<W: Seek> Seek for ZeroAhead<W> {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        self.inner.seek(position)
    }
}

impl<W: WriteExt> WriteExt for ZeroAhead<W> {
    fn truncate(&mut self, offset: usize) -> io::Result<()> {
        self.inner.truncate(offset)?;
        (self.reserved_to, self.written_to) = (offset as u64, offset as u64);
        Ok(())
    }

    fn allocate(&mut self, offset: usize, size: usize) -> io::Result<()> {
        self.inner.allocate(offset, size)?;
        self.reserved_to = (offset + size) as u64;
        self.reserve.refill();
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Cursor;

    #[test]
    fn zeros_stay_ahead_of_the_appends_and_replace_none_of_them() {
        let reserved = 3 * STEP_LEN + 100;
        for append_len in [700, STEP_LEN - 1, STEP_LEN, STEP_LEN + 1, reserved + 1] {
            let mut file = ZeroAhead { reserved_to: reserved as u64, ..ZeroAhead::new(Cursor::new(Vec::new()), LogReserve::default()) };
            let mut appended = 0;
            while appended < reserved {
                file.write_all(&vec![7; append_len]).unwrap();
                appended += append_len;
                let (data, zeros) = file.inner.get_ref().split_at(appended);
                assert!(!data.contains(&0) && !zeros.contains(&7), "{append_len} at {appended}");
                assert_eq!(zeros.is_empty(), appended >= reserved, "{append_len} at {appended}");
                assert!(zeros.len() <= STEP_LEN.min(reserved.saturating_sub(appended)), "{append_len} at {appended}");
            }
        }
    }
}
