//! Test support: records what the unit tests pass to `apply`, if `GOLDEN_RECORDING` names a folder. `tests/golden.rs` turns it into logs.
//!
//! Each test writes `TEST.steps`, with a line `DIGEST-BEFORE DIGEST-AFTER ENTRY` for each entry. A state that `apply` has not produced in
//! that test is written to `DIGEST.snapshot`.

use crate::{ApplyOutput, Entry, State};
use sha2::{Digest, Sha256};
use spalla_shared::envelope;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fs::File;
use std::io::Write;
use std::path::PathBuf;

/// The recording of a test ends when its encoded states add up to this. Tests of limits would take hours otherwise.
const ENCODED_BYTES_MAX: usize = 8_000_000;

#[derive(Default)]
struct Recording {
    digests: BTreeSet<String>,
    encoded_bytes: usize,
}

thread_local! {
    /// Each test has a thread of its own, with the name of the test.
    static RECORDING: RefCell<Recording> = RefCell::default();
}

/// Returns `None`, and applies nothing, if this entry is not recorded.
pub(crate) fn apply_and_record(state: &mut State, entry: &Entry) -> Option<ApplyOutput> {
    let folder = PathBuf::from(std::env::var_os("GOLDEN_RECORDING")?);
    let test = std::thread::current().name()?.replace("::", ".");
    RECORDING.with_borrow_mut(|recording| {
        if recording.encoded_bytes > ENCODED_BYTES_MAX {
            return None;
        }
        let steps = folder.join(format!("{test}.steps"));
        if recording.digests.is_empty() {
            std::fs::create_dir_all(&folder).unwrap();
            File::create(&steps).unwrap();
        }
        let snapshot = state.to_bytes();
        let before = hex::encode(Sha256::digest(&snapshot));
        recording.encoded_bytes += snapshot.len();
        if recording.digests.insert(before.clone()) {
            std::fs::write(folder.join(format!("{before}.snapshot")), snapshot).unwrap();
        }
        let applied = crate::apply::apply(state, entry);
        let after = state.digest();
        let line = format!("{before} {after} {}\n", hex::encode(envelope::encode(entry)));
        File::options().append(true).open(steps).unwrap().write_all(line.as_bytes()).unwrap();
        recording.digests.insert(after);
        Some(applied)
    })
}
