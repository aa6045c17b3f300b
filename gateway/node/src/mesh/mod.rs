//! This gateway as a member of its mesh.

pub mod certificate_renewal;
pub mod disk_alarm;
pub mod members;
pub mod secrets;
pub mod site_sync;
