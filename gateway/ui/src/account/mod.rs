//! What people set for themselves, and their other ways to log in.

pub mod machine_login;
pub mod own_channels;
pub mod own_pin;
pub mod passkeys;
