//! Stories and the history of the company are data in `assets/stories`. They act only as users do: through the API and the devices.
//!
//! ```text
//! assets/stories/*.yaml -> format (steps, actions) -> stage (one story, step by step) -> player (one action) -> API, devices, faults
//! ```

mod format;
pub mod player;
pub mod stage;
