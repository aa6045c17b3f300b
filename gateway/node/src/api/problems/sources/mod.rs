//! Every source of problems has a file here, and a line in [`SOURCES`].

mod buildings;
mod clock;
pub(super) mod connections;
mod disk;
mod fire_release;
mod gateways;
mod library;
mod machine;
mod mail;
mod monitors;
mod own_building;
mod passback;
mod references;
mod spares;
mod whole_mesh;

use super::source::Source;
use spalla_shared::health::ProblemKind;

pub const SOURCES: &[Source] = &[
    // The machine of a gateway.
    clock::SOURCE,
    disk::SOURCE,
    machine::SOURCE,
    mail::SOURCE,
    // The buildings.
    own_building::SOURCE,
    fire_release::SOURCE,
    monitors::SOURCE,
    buildings::SOURCE,
    // The mesh.
    whole_mesh::SOURCE,
    connections::SOURCE,
    gateways::SOURCE,
    spares::SOURCE,
    spares::ADDRESS_SOURCE,
    // What is declared.
    library::SOURCE,
    passback::SOURCE,
    references::SOURCE,
];

pub fn kinds() -> impl Iterator<Item = &'static ProblemKind> {
    SOURCES.iter().flat_map(|source| source.kinds)
}
