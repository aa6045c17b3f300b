//! Numbers the writes of the log, to detect that confirmed ones are lost.
//!
//! If the newest log file is damaged, raft-engine takes this for an incomplete last write and truncates the file there. Therefore the number
//! of the newest write is stored in the log, and also in a file beside it after each fsync. That file is not fsynced: after a power failure
//! it may be older than the log, never newer.

use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::FileExt;
use std::path::Path;

pub struct WriteCounter {
    /// Number of the newest write.
    pub number: u64,
    file: File,
}

impl WriteCounter {
    /// `logged` is the number of the newest write in the log in `folder`. Fails if a later one was confirmed.
    pub fn open(folder: &Path, logged: u64) -> Result<Self, String> {
        let path = folder.join("written");
        let file = File::options().read(true).write(true).create(true).truncate(false).open(&path).map_err(|error| error.to_string())?;
        let mut confirmed = Vec::new();
        (&file).read_to_end(&mut confirmed).map_err(|error| error.to_string())?;
        let confirmed = match confirmed.split_first_chunk::<8>() {
            // The power failed just after the folder was created.
            None => 0,
            Some((number, checksum)) if crc32fast::hash(number).to_be_bytes() == *checksum => u64::from_be_bytes(*number),
            Some(_) => return Err(format!("{} is damaged", path.display())),
        };
        if confirmed > logged {
            return Err(format!(
                "damaged: writes up to number {confirmed} were confirmed, but the log ends with number {logged}. \
                 Votes or entries that other gateways rely on are lost: let this gateway rejoin with an empty folder under a new node id"
            ));
        }
        Ok(Self { number: logged, file })
    }

    /// Records that all writes so far are on disk.
    pub fn store(&self) -> io::Result<()> {
        let number = self.number.to_be_bytes();
        let mut bytes = number.to_vec();
        bytes.extend_from_slice(&crc32fast::hash(&number).to_be_bytes());
        self.file.write_all_at(&bytes, 0)
    }
}
