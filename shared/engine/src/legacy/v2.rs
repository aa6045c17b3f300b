//! What happened under semantics versions 1 and 2, and what a group does when it leaves them.

pub(crate) mod credentials;
pub(crate) mod decision;
pub(crate) mod erasure;
pub(crate) mod feeds;
pub(crate) mod identity;
pub(crate) mod lockdowns;
pub(crate) mod people;
pub(crate) mod upgrade;
