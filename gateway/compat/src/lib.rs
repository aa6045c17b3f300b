//! Opens what the first release has stored: the one before 0.1.0, after which many things were renamed. No other crate knows its names.
//!
//! Data folders, backups and the flows in them are converted once. Audit records, issued passes and `spalla.toml` cannot be rewritten, so
//! they are read under their old names.

pub mod audit;
mod command_output;
pub mod data;
mod flows;

/// Keys of `[devices.limits]` in `spalla.toml`: the old one, and the current one.
pub const DEVICE_LIMITS: [(&str, &str); 3] =
    [("retained", "retained_messages"), ("failed_logins", "login_throttle_entries"), ("sys_every_s", "sys_interval_s")];

/// The context in which a pass with this key id was signed, if the first release issued it. It had one key and signed nothing but passes,
/// so they name neither a key nor a purpose. No later build signs without a context.
pub fn pass_context(key_id: &[u8]) -> Option<&'static [u8]> {
    key_id.is_empty().then_some(&[])
}

/// The name that `table` has in place of `name`.
fn lookup(table: &[(&str, &'static str)], name: &str) -> Option<&'static str> {
    table.iter().find(|(from, _)| *from == name).map(|(_, to)| *to)
}
