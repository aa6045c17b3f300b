//! The domain model of Spalla: ids, values, expressions, flows, profiles, connectors, resources and the messages to the cloud.
//!
//! It performs no I/O: nothing here opens a file or a socket, waits, reads a clock or uses a random source. The one exception is the time
//! zone database, which is read by `time_zone::resolve` and for calendar files, never while a log entry is applied.
//!
//! Small modules are in folders by subject. These folders are no part of a path: `text/suggest.rs` is `spalla_shared::suggest`.

pub mod audit;
mod calendar;
pub mod card_format;
pub mod connector;
pub mod device;
pub mod diagram;
mod encoding;
pub mod erasure;
pub mod event;
pub mod expression;
pub mod field;
pub mod flow;
pub mod form_field;
pub mod id;
pub mod names;
pub mod problem;
mod protocol;
pub mod recipient;
pub mod resource;
pub mod schema;
pub mod semantics;
mod text;
pub mod topic;
pub mod value;
pub mod verb;
pub mod visit_step;
pub mod webhook;

pub use calendar::{cron, public_holidays, time, time_zone};
pub use encoding::{envelope, small_map};
pub use protocol::{cloud_messages, error_code, freshness, health};
pub use spalla_send_sync::SendSync;
pub use text::{csv_text, diff, json_pointer, moment, outside_text, search_text, suggest, text_file, unicode, uri_template, yaml};
