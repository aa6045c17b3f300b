//! Replays a frozen log in groups that stay at an older semantics version than its commands need.

use super::frozen_log::FrozenLog;
use sha2::{Digest, Sha256};
use spalla_engine::Command;
use std::path::Path;

/// One line for each of the versions 1 and 2: how many commands were refused for their version, and a digest of all results and states.
pub fn digests(file: &Path) -> String {
    let name = file.file_stem().unwrap().to_string_lossy();
    let line = |version: u32| {
        let mut log = FrozenLog::read(file);
        log.snapshots.iter_mut().for_each(|state| state.semantics = version);
        for (_, entry) in log.setup.iter_mut().chain(log.cases.iter_mut().flat_map(|case| &mut case.entries)) {
            if matches!(entry.command, Command::EnableSemantics { .. }) {
                entry.command = Command::EnableSemantics { version };
            }
        }
        let results = log.replay();
        let refused = results.matches("this needs semantics version").count();
        format!("{name} under {version}: {refused} refused, {}\n", hex::encode(&Sha256::digest(results)[..8]))
    };
    line(1) + &line(2)
}
