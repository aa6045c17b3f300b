//! End-to-end tests with real gateway processes. Each file covers one guarantee that users or operators rely on.

mod access_rules;
mod anti_passback;
mod api;
mod approval_links;
mod attacks;
mod badges;
mod baseline;
mod blocks;
mod booked_visits;
mod calendars;
mod chaos;
mod clients;
mod clock;
mod cloud;
mod connection_rules;
mod connections;
mod conventions;
mod deep_nesting;
mod deletion;
mod devices;
mod disaster_recovery;
mod disk_faults;
mod documentation;
mod ended_visits;
mod endpoints;
mod erased_names;
mod erasure;
mod failover;
mod feeds;
mod fields;
mod fire;
mod flow_starts;
mod flow_versions;
mod fsync_failure;
mod held_doors;
mod history;
mod identity;
mod import_cycles;
mod isolated_site;
mod large_deploys;
mod leavers;
mod library;
mod listeners;
mod many_sites;
mod membership;
mod mesh;
mod mesh_settings;
mod monitoring;
mod muster;
mod new_gateway;
mod no_quorum;
mod operator_tools;
mod other_building;
mod outside_text;
mod pages;
mod parser_fuzz;
mod policies;
mod problems;
mod provisioning;
mod registers;
mod repeated_answers;
mod restored_doors;
mod rolling_upgrade;
mod rotation;
mod safety;
mod scim;
mod screening;
mod secrets;
mod semantics_versions;
mod shutdown;
mod site_groups;
mod snapshots;
mod spares;
mod state_queries;
mod tidy;
mod traces;
mod typed_client;
mod web_api;
mod webhooks;

use spalla_tests::stub_system;

/// The gateway binary, built together with these tests.
const PROGRAM: &str = env!("CARGO_BIN_EXE_gateway");
const SITES: [&str; 3] = ["hq", "plant", "depot"];

/// A flow that completes at once; starting it is a write to the log.
const NOTE_FLOW: &str = r#"
document: { dsl: '1.0.3', namespace: it, name: note, version: '1.0.0' }
do:
  - note:
      call: audit.note:1.0.0@default
      with: { subject: '${ .about }', text: noted }
"#;
/// Emits `it.leave`, for which other flows wait.
const LEAVE_FLOW: &str = r#"
document: { dsl: '1.0.3', namespace: it, name: leave, version: '1.0.0' }
do:
  - leave: { emit: { event: { with: { source: /it, type: it.leave } } } }
"#;
/// Issues a credential that opens the doors of the area `gates`, then waits.
const ADMIT_FLOW: &str = r#"
document: { dsl: '1.0.3', namespace: it, name: admit, version: '1.0.0' }
do:
  - issue:
      call: credential.issue:1.0.0@default
      with: { holder: vera, kind: qr, validFrom: '${ .from }', validUntil: '${ .until }' }
      export: { as: '$context + { credential: . }' }
  - grant:
      call: access.grant:1.0.0@default
      with: { credential: '${ $context.credential.credentialId }', area: gates, from: '${ $workflow.input.from }', until: '${ $workflow.input.until }' }
  - stay: { wait: { hours: 1 } }
"#;
