//! The current build continues with the data of every baseline, and keeps the interfaces of the latest one. `tests/baseline/README.md`
//! describes the files.

mod converted;
mod first;
mod interfaces;
mod released_data;
mod responses;

use std::path::PathBuf;

/// The only baseline with recorded interfaces.
fn latest_release() -> PathBuf {
    spalla_tests::baseline::folders().pop().expect("tests/baseline has a release")
}
