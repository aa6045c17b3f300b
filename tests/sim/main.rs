//! Deterministic simulation of the consensus layer: three or five gateways run in one thread on virtual time, with random network and disk
//! faults, and every run is checked against the same invariants. [`simulator`] describes which parts are simulated.
//!
//! - `SIM_SEED=7 cargo test -p spalla-tests --test sim seeds::seeds -- --nocapture` repeats one run and prints its events.
//! - `SIM_RUNS=5000 cargo test -p spalla-tests --test sim seeds::seeds` runs that many seeds, starting at `SIM_SEED` if it is set.
//! - `SIM_BUG=vote-lost-in-crash` injects one of the bugs listed in [`injected_bugs`].
//!
//! ```text
//! RunConfig (seed) -> environment (network, disks, history) <- gateways <- workload (clients, doors, timers)
//! faults (seed)    -> mesh (crashes, partitions)               history -> invariants
//! ```

mod config;
mod environment;
mod faults;
mod history;
mod injected_bugs;
mod invariants;
mod membership;
mod mesh;
mod pre_vote;
mod resources;
mod run;
mod seeds;
mod simulator;
mod workload;
