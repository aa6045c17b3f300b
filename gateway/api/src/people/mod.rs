//! People, their logins, tokens and permissions.

pub(crate) const ENDPOINTS: &[&[&crate::Declaration]] = &[];
