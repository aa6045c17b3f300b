//! Simulates the machine of one gateway: clock jumps, a full or failing disk, and power failures.
//!
//! `machine.c` is preloaded into the gateway's process and overrides functions of libc. It reads its instructions from, and reports to, a
//! file that this module writes and reads.

use std::fs::File;
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::process::Command;

const SOURCE: &str = include_str!("machine.c");
/// Offsets in the file; they match `struct machine` in `machine.c`.
const CLOCK_OFFSET: u64 = 0;
const DISK_FULL: u64 = 8;
const FSYNC_FAILING: u64 = 12;
const LOG_INODE: u64 = 16;
const LOG_DURABLE: u64 = 24;
const SKIPPED: u64 = 32;
const FREE_PERCENT: u64 = 40;
const LEN: u64 = 48;

pub struct Machine {
    library: PathBuf,
    path: PathBuf,
    file: File,
}

impl Machine {
    /// Compiles the library that all machines in `folder` share.
    pub fn build_library(folder: &Path) -> PathBuf {
        let (source, library) = (folder.join("machine.c"), folder.join("machine.so"));
        std::fs::write(&source, SOURCE).expect("a file");
        let compiled = Command::new("cc").args(["-O1", "-shared", "-fPIC", "-o"]).arg(&library).arg(&source).arg("-ldl").status();
        assert!(compiled.expect("a C compiler, which the build needs as well").success());
        library
    }

    /// A machine without faults. `name` is the name of its control file in `folder`.
    pub fn new(folder: &Path, name: &str, library: &Path) -> Self {
        let path = folder.join(name);
        let file = File::options().read(true).write(true).create_new(true).open(&path).expect("a file");
        file.set_len(LEN).expect("space for the file");
        Self { library: library.to_owned(), path, file }
    }

    /// Environment variables for a gateway that runs on this machine.
    pub fn env(&self) -> [(&str, &Path); 2] {
        [("LD_PRELOAD", &self.library), ("CHAOS_MACHINE", &self.path)]
    }

    /// Offset of the wall clock; negative values set it back.
    pub fn set_clock_offset_ms(&self, offset: i64) {
        self.write(CLOCK_OFFSET, &offset.to_ne_bytes());
    }

    /// Advances the wall clock and the monotonic clock to this much after the real ones, as if the time had passed. A thread that waits with
    /// a timeout outside Tokio then waits that much longer.
    pub fn set_skipped_s(&self, seconds: i64) {
        self.write(SKIPPED, &seconds.to_ne_bytes());
    }

    /// The share of the disk that appears to be free, whatever the disk of the real machine has.
    pub fn set_free_percent(&self, percent: u64) {
        self.write(FREE_PERCENT, &percent.to_ne_bytes());
    }

    /// While set, every write fails with ENOSPC.
    pub fn set_disk_full(&self, full: bool) {
        self.write(DISK_FULL, &u32::from(full).to_ne_bytes());
    }

    /// While set, every fsync fails with EIO.
    pub fn set_fsync_failing(&self, failing: bool) {
        self.write(FSYNC_FAILING, &u32::from(failing).to_ne_bytes());
    }

    /// Simulates a power failure after the gateway was killed: of the Raft log below `data`, removes what no successful fsync covers,
    /// except for `kept_bytes`. The file then ends there if `truncated`, and has zeros there otherwise, as file systems do either.
    /// Returns the number of bytes that were not durable.
    pub fn discard_unsynced_log(&self, data: &Path, kept_bytes: u64, truncated: bool) -> io::Result<u64> {
        let (inode, durable) = (self.read_u64(LOG_INODE)?, self.read_u64(LOG_DURABLE)?);
        for entry in std::fs::read_dir(data.join("raft"))? {
            let entry = entry?;
            if entry.metadata()?.ino() != inode {
                continue;
            }
            let file = File::options().read(true).write(true).open(entry.path())?;
            let bytes = std::fs::read(entry.path())?;
            let written = bytes.iter().rposition(|byte| *byte != 0).map_or(0, |last| last as u64 + 1);
            let unsynced = written.saturating_sub(durable);
            let end = durable + kept_bytes.min(unsynced);
            let len = bytes.len() as u64;
            file.set_len(end.min(len))?;
            if !truncated {
                file.set_len(len)?;
            }
            return Ok(unsynced);
        }
        Ok(0)
    }

    fn write(&self, at: u64, bytes: &[u8]) {
        self.file.write_all_at(bytes, at).expect("the control file is writable");
    }

    fn read_u64(&self, at: u64) -> io::Result<u64> {
        let mut bytes = [0; 8];
        self.file.read_exact_at(&mut bytes, at)?;
        Ok(u64::from_ne_bytes(bytes))
    }
}
