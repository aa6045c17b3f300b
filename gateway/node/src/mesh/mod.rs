//! This gateway as a member of its mesh.

pub mod certificate_renewal;
pub mod disk_alarm;
pub mod keepalived;
pub mod members;
pub mod removal_mark;
pub mod secrets;
pub mod site_sync;
