//! What gateways send to each other for their groups.

pub(crate) mod learner_pace;
pub(crate) mod network;
pub(crate) mod peers;
pub(crate) mod pipeline;
pub(crate) mod snapshot_transfer;
pub(crate) mod wire;
