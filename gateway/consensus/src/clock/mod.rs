//! The time of day on which the gateways agree.

pub(crate) mod agreed_clock;
pub(crate) mod clock_reader;
