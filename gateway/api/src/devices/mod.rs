//! Devices and their buildings.

pub(crate) const ENDPOINTS: &[&[&crate::Declaration]] = &[];
