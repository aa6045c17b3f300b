//! Baselines: what a release wrote and offered, frozen in `tests/baseline/N`. `tests/baseline/README.md` describes the files.
//!
//! ```text
//! tool `freeze` -> populate (released program) -> tests/baseline/N -> tests/it/baseline (current build)
//! ```

mod access;
pub mod building;
pub mod installation;
pub mod interfaces;
pub mod killed;
pub mod populate;
pub mod recording;
pub mod second_names;
pub mod work;
pub mod writes;

use std::path::{Path, PathBuf};

/// The folders of all baselines, the oldest first.
pub fn folders() -> Vec<PathBuf> {
    (1..).map(folder).take_while(|folder| folder.exists()).collect()
}

pub fn folder(number: u32) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("baseline").join(number.to_string())
}

/// The settings that `init` of this build has written, without those that a baseline may not know.
pub fn older_settings(file: &Path) -> toml::Table {
    let mut settings: toml::Table = std::fs::read_to_string(file).expect("a file").parse().expect("settings");
    settings.remove("history");
    for (section, key) in [("api", "setup_code"), ("devices", "limits"), ("devices", "sia"), ("devices", "zkteco")] {
        settings[section].as_table_mut().expect("a section").remove(key);
    }
    settings
}

/// Copies a folder with everything in it.
pub fn copy(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).expect("a folder");
    for entry in std::fs::read_dir(from).unwrap_or_else(|error| panic!("{}: {error}", from.display())) {
        let entry = entry.expect("an entry");
        let target = to.join(entry.file_name());
        if entry.file_type().expect("a type").is_dir() {
            copy(&entry.path(), &target);
        } else {
            std::fs::copy(entry.path(), &target).expect("copied");
            // A clone is readable for all users, and a gateway refuses such keys.
            std::fs::set_permissions(target, std::os::unix::fs::PermissionsExt::from_mode(0o600)).expect("permissions");
        }
    }
}
