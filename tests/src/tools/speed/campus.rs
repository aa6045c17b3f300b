//! The mesh that the rows of the large company share.

use crate::entrance::{Entrance, declare_entrances};
use crate::mesh::Mesh;
use crate::node::Node;
use crate::tools::company::devices::Devices;
use crate::tools::company::setup::declare_company;
use crate::tools::company::{Company, SITES};
use crate::tools::doors::PAUSE;
use crate::tools::report::measure_mib;
use spalla_node::config::Timing;
use std::time::Duration;

pub const PEOPLE: usize = 20_000;
const DOORS: usize = 2_000;
const DOORS_AT_FIRST_SITE: usize = 1_200;
const RULES: usize = 500;
/// Doors and entrances, each with its reader.
pub const DEVICES: usize = 2 * (DOORS + SITES.len());
/// Resources in one request.
const BATCH: usize = 5_000;
const IDLE_TIME: Duration = Duration::from_secs(15);

pub struct Campus {
    pub mesh: Mesh,
    pub company: Company,
    /// One more door for each gateway. It admits everybody, and reconnects at once.
    pub entrances: Vec<Entrance>,
}

impl Campus {
    pub async fn declare(mesh: Mesh) -> Self {
        let mut entrances = Vec::new();
        let logins = declare_entrances(&mesh, &[0, 1, 2]).await;
        for (node, logins) in mesh.nodes.iter().zip(&logins) {
            entrances.push(Entrance::connect(&node.api, logins).await);
        }
        eprintln!("declaring {PEOPLE} people, {DOORS} doors and {RULES} rules");
        let company = Company::new(PEOPLE, DOORS, DOORS_AT_FIRST_SITE, RULES);
        declare_company(&mesh, &company, BATCH).await;
        Self { mesh, company, entrances }
    }

    pub async fn connect_devices(&self) -> Devices {
        eprintln!("connecting the doors and readers");
        let devices = Devices::connect(&self.mesh, &self.company, Duration::ZERO).await;
        tokio::time::sleep(PAUSE).await;
        devices
    }
}

/// With the unchanged settings of `spalla init --timing lan`.
pub async fn start_mesh(program: &str) -> Mesh {
    let mut mesh = Mesh::init_with_timing(program, &SITES, Timing::Lan);
    mesh.start_all();
    mesh.wait_ready().await;
    mesh
}

/// Resident memory of the largest gateway, after a time without work.
pub async fn idle_mib(mesh: &Mesh) -> f64 {
    tokio::time::sleep(IDLE_TIME).await;
    let resident = measure_mib(&mesh.nodes, Node::resident_kib);
    eprintln!("resident MiB of {SITES:?}: {resident:?}");
    assert!(!resident.contains(&0.0), "a gateway has ended");
    resident.into_iter().fold(0.0, f64::max)
}
