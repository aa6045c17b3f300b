//! What happened under semantics version 3.

mod guesses;
mod lost_authority;
pub(crate) mod passages;
pub(crate) mod upgrade;

pub(crate) use guesses::guess;
