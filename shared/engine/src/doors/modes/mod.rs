//! Door modes: each door has one wanted mode, which the group of its building enforces, sends to the door, and compares with what the door
//! reports.
//!
//! ```text
//! orders (lockdown, fire release), unlock schedules -> wanted -> enforcement: what is refused
//!                                                             -> sync: commands, again after a reconnection or a contradicting reading
//! answers, observations of gateways -> confirmation -> summary for API and cloud
//!                                                   -> alerts: a work item that names the unconfirmed doors
//! ```

pub(crate) mod alerts;
mod confirmation;
pub mod controller_holds;
pub(crate) mod enforcement;
pub mod mesh_copy;
pub mod observation;
pub(crate) mod plans;
mod readings;
pub mod summary;
pub(crate) mod sync;
pub(crate) mod wanted;

pub use crate::state::door_mode::DoorMode;
pub use confirmation::Doubt;
pub use sync::reconcile;
pub use wanted::wanted;
