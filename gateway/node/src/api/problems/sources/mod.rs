//! Every source of problems has a file here, and a line in [`SOURCES`].

mod clock;
mod disk;
mod gateways;
mod library;
mod passback;
mod spares;

use super::source::Source;
use spalla_shared::health::ProblemKind;

pub const SOURCES: &[Source] = &[
    // The machine of a gateway.
    clock::SOURCE,
    disk::SOURCE,
    // The mesh.
    gateways::SOURCE,
    spares::SOURCE,
    // What is declared.
    library::SOURCE,
    passback::SOURCE,
];

pub fn kinds() -> impl Iterator<Item = &'static ProblemKind> {
    SOURCES.iter().flat_map(|source| source.kinds)
}
