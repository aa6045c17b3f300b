//! This gateway and its mesh.

pub(crate) const ENDPOINTS: &[&[&crate::Declaration]] = &[];
