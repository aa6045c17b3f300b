//! `spalla commands`, `spalla completion` and `spalla manual`: all commands, for people, shells and `man`.

use crate::cli::Cli;
use crate::cli::output::outln;
use anyhow::{Context, Result};
use clap::CommandFactory;
use std::path::Path;
use std::process::ExitCode;

pub fn list_commands() -> ExitCode {
    outln!("{}", Cli::command().render_help().to_string().trim_end());
    ExitCode::SUCCESS
}

pub fn completion(shell: clap_complete::Shell) -> ExitCode {
    clap_complete::generate(shell, &mut Cli::command(), "spalla", &mut std::io::stdout());
    ExitCode::SUCCESS
}

/// Writes `spalla.1`, and a page for each command.
pub fn manual(folder: &Path) -> Result<ExitCode> {
    std::fs::create_dir_all(folder)
        .and_then(|()| clap_mangen::generate_to(Cli::command(), folder))
        .with_context(|| folder.display().to_string())?;
    outln!("wrote the manual pages to {}", folder.display());
    Ok(ExitCode::SUCCESS)
}
