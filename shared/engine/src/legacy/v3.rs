//! What happened under semantics version 3.

mod guesses;

pub(crate) use guesses::guess;
