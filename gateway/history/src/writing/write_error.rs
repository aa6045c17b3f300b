//! Why the history cannot be written.

use rusqlite::ErrorCode;

#[derive(Debug, thiserror::Error)]
pub enum WriteError {
    #[error("the disk is full")]
    DiskFull,
    #[error("{0}")]
    Failed(String),
}

impl From<rusqlite::Error> for WriteError {
    fn from(error: rusqlite::Error) -> Self {
        // The index of the write-ahead log is a file too, whose growth fails with an error of its own.
        let is_full = error
            .sqlite_error()
            .is_some_and(|code| code.code == ErrorCode::DiskFull || code.extended_code.get() == rusqlite::ffi::SQLITE_IOERR_SHMSIZE);
        if is_full { Self::DiskFull } else { Self::Failed(error.to_string()) }
    }
}
