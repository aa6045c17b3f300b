//! Declared resources, the library, and the policies and approvals that govern them.

pub(crate) const ENDPOINTS: &[&[&crate::Declaration]] = &[];
