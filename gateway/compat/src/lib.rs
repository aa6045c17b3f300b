//! Keeps the first release working: the one before 0.1.0, after which many things were renamed. No other crate knows its names.
//!
//! ```text
//! data folder, backup -> data          arguments -> command_line          YAML -> documents          requests -> http
//! ```
//! Input is translated before other code reads it. Output gets the old `fields` beside the current ones. Where only one name
//! fits, [`uses_old_names`] decides.

pub mod audit;
pub mod command_line;
mod command_output;
pub mod data;
pub mod documents;
mod fields;
mod flows;
pub mod http;
mod streams;
pub mod uplink;

/// Keys of `[devices.limits]` in `spalla.toml`: the old one, and the current one.
pub const DEVICE_LIMITS: [(&str, &str); 3] =
    [("retained", "retained_messages"), ("failed_logins", "login_throttle_entries"), ("sys_every_s", "sys_interval_s")];

/// A file that the conversion leaves in the data folder, until the operator deletes it.
const OLD_NAMES_FILE: &str = "first-release-names";

/// Whether the gateway with this data folder still serves programs that were written for the first release.
pub fn uses_old_names(data: &std::path::Path) -> bool {
    data.join(OLD_NAMES_FILE).exists()
}

/// The context in which a pass with this key id was signed, if the first release issued it. It had one key and signed nothing but passes,
/// so they name neither a key nor a purpose. No later build signs without a context.
pub fn pass_context(key_id: &[u8]) -> Option<&'static [u8]> {
    key_id.is_empty().then_some(&[])
}

/// The name that `table` has in place of `name`.
fn lookup(table: &[(&str, &'static str)], name: &str) -> Option<&'static str> {
    table.iter().find(|(from, _)| *from == name).map(|(_, to)| *to)
}
