//! The file of `spalla person import` and `spalla visit import`.

use crate::cli::error::{CliError, usage_error};
use std::io::Read;
use std::path::PathBuf;

const LEN_MAX: u64 = 64 * 1024 * 1024;

#[derive(clap::Args)]
pub struct ListFile {
    /// The file to read.
    pub file: PathBuf,
    /// Show what would happen, without changing anything.
    #[arg(long)]
    pub dry_run: bool,
    /// The sheet of a workbook. Default: the first one with known headings.
    #[arg(long)]
    pub sheet: Option<String>,
    /// For a file that is not Unicode: windows-1250, macintosh, shift_jis and others. Default: it is guessed.
    #[arg(long)]
    pub encoding: Option<String>,
}

impl ListFile {
    pub fn read(&self) -> Result<Vec<u8>, CliError> {
        let mut bytes = Vec::new();
        let read = std::fs::File::open(&self.file).and_then(|file| file.take(LEN_MAX + 1).read_to_end(&mut bytes));
        if read.map_err(|error| self.unreadable(error))? as u64 > LEN_MAX {
            return Err(self.unreadable(format!("it is larger than {} MiB; split it", LEN_MAX >> 20)));
        }
        Ok(bytes)
    }

    pub fn unreadable(&self, cause: impl std::fmt::Display) -> CliError {
        usage_error(format!("cannot read {}: {cause}", self.file.display()))
    }
}
