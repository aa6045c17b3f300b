//! The domain model of Spalla: ids, values, expressions, flows, profiles, connectors, resources and the messages to the cloud.
//!
//! It performs no I/O: nothing here opens a file or a socket, waits, reads a clock or uses a random source. The one exception is the time
//! zone database, which is read by `time_zone::resolve` and for calendar files, never while a log entry is applied.

pub mod audit;
pub mod card_format;
pub mod cloud_messages;
pub mod connector;
pub mod csv_text;
pub mod device;
pub mod diagram;
pub mod diff;
pub mod envelope;
pub mod erasure;
pub mod error_code;
pub mod event;
pub mod expression;
pub mod field;
pub mod flow;
pub mod form_field;
pub mod freshness;
pub mod health;
pub mod id;
pub mod json_pointer;
pub mod moment;
pub mod names;
mod one_or_list;
pub mod outside_text;
pub mod problem;
pub mod public_holidays;
pub mod recipient;
pub mod resource;
pub mod schema;
pub mod search_text;
pub mod semantics;
pub mod small_map;
pub mod suggest;
pub mod time;
pub mod time_zone;
pub mod topic;
pub mod unicode;
pub mod uri_template;
pub mod value;
pub mod verb;
pub mod visit_step;
pub mod webhook;
pub mod yaml;
