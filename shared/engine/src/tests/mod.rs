//! Tests of the interpreter: apply commands to a state and check the results. Each command is also applied to a replica that was restored
//! from a snapshot just before; state and results must be equal.

mod bookings;
mod catalog_functions;
mod config_flows;
mod data_depth;
mod document_functions;
mod error_handling;
pub mod events;
mod extensions;
mod feeds;
mod flow_versions;
mod governance;
pub(crate) mod harness;
mod language_versions;
mod lifecycle_events;
mod local_time;
mod lockdown;
mod muster;
mod openings;
mod operator_actions;
mod outages;
mod problems;
mod random_commands;
mod reading_changes;
pub(crate) mod recording;
mod registers;
mod runtime_arguments;
mod settings;
mod site_pools;
mod skipped_entries;
mod steps;
mod sub_flows;
mod traces;
mod visits;
mod work_items;
mod years;
