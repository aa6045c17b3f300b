//! One question for each difference between semantics versions. Each is true for today's behaviour, and its comment says what happened
//! before. Two places share a question only if they are parts of the same difference.

mod changes;
mod core;
mod doors;
mod flows;
mod identity;
mod people;
mod visits;

use spalla_shared::semantics::VERSION;

/// The behaviour that is in force in a group. `State::rules` returns it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Rules(u32);

impl Rules {
    /// The rules of a mesh whose gateways all run this build.
    pub const NEWEST: Self = Self(VERSION);

    pub const fn of_version(semantics: u32) -> Self {
        Self(semantics)
    }
}
