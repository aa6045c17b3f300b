//! What happened under semantics version 3.

mod guesses;
pub(crate) mod passages;

pub(crate) use guesses::guess;
