//! Unsafe profiles are rejected, and the conventions in `config/profiles` decode and encode the messages of real devices.

mod doors;
mod local_time;
mod messages;
mod readers;
mod safety;
