//! The register of visits. A visit belongs to the group of its building, which receives the visitor with or without the mesh. The mesh group
//! has a copy of every visit, and takes invitations and changes also while the building is cut off.
//!
//! ```text
//! expected -> waiting -> inside <-> away -> gone
//!    |           '-> refused
//!    '-> cancelled, missed
//! ```
//! The register keeps what must hold whatever a flow does: who is in the building, when a pass opens, and that every visit ends. The flow of
//! the building decides what lies between the arrival and the pass. Flows that call `visit.update` keep their visits by themselves.
//!
//! | module | job |
//! |---|---|
//! | `hours`, `recognition` | when a visit takes place; which visits belong to one visitor |
//! | `conditions` | what the kind of a visit, and the restrictions of a declared person, mean for it |
//! | `register` | stores and removes visits, records steps, wakes flows |
//! | `ended` | takes ended visits out of the mesh state |
//! | `actions` | what people do with a visit |
//! | `undo` | takes a wrong check-in back |
//! | `doors`, `clock` | what devices and the time do with it |
//! | `entry` | new visits |
//! | `namesakes` | what a block means for other visits with that name |
//! | `pass_code` | the short code of a pass |
//! | `paused_flow` | the watch list while the flow stands still |
//! | `copies` | between the mesh group and the group of the building |
//! | `lost_visits` | what the building takes from those copies after a loss of data |

pub(crate) mod actions;
pub(crate) mod clock;
pub mod conditions;
pub(crate) mod copies;
pub mod doors;
pub(crate) mod ended;
pub mod entry;
pub(crate) mod flow_start;
pub mod hours;
pub mod lost_visits;
pub mod namesakes;
pub(crate) mod pass_code;
mod paused_flow;
mod queries;
pub mod recognition;
pub mod register;
pub mod undo;
pub(crate) mod view;
pub mod watch_list;

#[cfg(test)]
mod tests;
