//! The library: the profiles, connectors and ready flows of `config/`, embedded in the program.
//!
//! Nothing here is part of a mesh until a gateway deploys it like any file, so builds with different libraries can share a mesh.
//!
//! ```text
//! config/… -> Item -> missing (what a deploy refers to), default_flows (what the pages need) -> Command::Deploy
//! ```

mod additions;
mod bridges;
mod change_over;
mod item;
mod plans;
mod registers;

pub use additions::{DEFAULT_FLOWS, add_missing, default_flows, defaults, missing};
pub use bridges::bridge_profile;
pub use change_over::{BuildingChange, ChangeOver};
pub use item::{Item, Kind, connector, connectors, find, items, profile, sub_flows};
pub use plans::{ready_plan, ready_plan_text};

#[cfg(test)]
mod access_system_tests;
#[cfg(test)]
mod catalogue_tests;
#[cfg(test)]
mod tests;
