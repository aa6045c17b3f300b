//! The domain model and the deterministic core of Spalla. It performs no I/O: nothing here opens a file or a socket, waits, reads a
//! clock or uses a random source. The one exception is `time_zone::resolve`, which reads the time zone database and is not part of `apply`.
//!
//! The state of a group is a pure function of its log: `engine::apply` takes the next entry, changes the state and returns the effects.

pub mod change_control;
pub mod cloud_messages;
pub mod connector;
pub mod device;
pub mod engine;
pub mod envelope;
pub mod erasure;
pub mod event;
pub mod expression;
pub mod flow;
pub mod flow_test;
pub mod id;
mod json_pointer;
pub mod outside_text;
pub mod permission;
pub mod policy_impact;
pub mod references;
pub mod resource;
pub mod schema;
pub mod semantics;
pub mod small_map;
pub mod suggest;
pub mod time;
pub mod time_zone;
pub mod topic;
pub mod uri_template;
pub mod validation;
pub mod value;
pub mod verb;
pub mod webhook;
