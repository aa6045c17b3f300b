//! What happened under semantics version 3.

mod guesses;
pub(crate) mod lost_authority;
pub(crate) mod passages;

pub(crate) use guesses::guess;
