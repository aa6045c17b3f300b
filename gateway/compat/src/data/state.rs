//! Reads a state of the first release, and gives a converted state the form that is the same on every gateway.

use super::{names, tree};
use anyhow::{Error, Result};
use ciborium::Value;
use spalla_engine::State;
use spalla_engine::state::incarnation::Incarnation;
use spalla_shared::cloud_messages::{OutboxClass, OutboxItem};
use spalla_shared::semantics::VERSION;

/// The parts of the state that the first release had, by their current names.
const PARTS: &str = "group semantics applied clock nodes roster incarnation switch_point flows profiles devices areas people clients pools \
    instances effects timers work_items credentials grants device_commands presence anti_passback ready listeners partial_matches \
    early_events dedupe_entries outbox audit counters relay mesh_mirror";

pub fn read(mut old: Value) -> Result<State> {
    names::state(&mut old);
    normalize(&tree::decode_whole(&old)?)
}

/// Removes what only today's engine keeps. Gateways took their snapshots at different entries, so each has replayed another part of it.
pub fn normalize(state: &State) -> Result<State> {
    let mut value = tree::of(state)?;
    if let Value::Map(parts) = &mut value {
        parts.retain(|(key, _)| PARTS.split(' ').any(|part| key.as_text() == Some(part)));
    }
    tree::remove(&mut value, "devices/*", "outage");
    tree::remove(&mut value, "anti_passback", "openings");
    tree::remove(&mut value, "device_commands/recent/*/*", "unknown_to");
    tree::set(&mut value, "counters", "rejected", 0);
    // The engines count differently towards the loop limit, so it starts again.
    tree::remove(&mut value, "instances/*", "listen_count");
    tree::remove(&mut value, "instances/*", "wait_count");
    tree::remove(&mut value, "instances/*/tokens/*", "step_budget");
    // Every site compares its resources with those of the mesh again.
    tree::set(&mut value, "", "declared_index", 1);
    tree::set(&mut value, "mesh_mirror", "mirrored_index", 0);

    let mut state: State = tree::decode_whole(&value)?;
    state.device_commands.recent.retain(|_, commands| !commands.is_empty());
    let roster = &mut state.roster;
    for first in roster.incarnations.values_mut().filter(|incarnation| incarnation.number == 0) {
        first.node = Default::default();
    }
    for member in roster.members.values() {
        roster.incarnations.entry(member.site.clone()).or_insert(Incarnation { number: 0, node: Default::default() });
    }
    state.outbox.states = state.outbox.items.iter().filter(|item| item.class == OutboxClass::State).count();
    state.outbox.size = state.outbox.items.iter().map(OutboxItem::size).sum();
    state.rebuild_plans(VERSION).map_err(Error::msg)?;
    Ok(state)
}

/// Must follow the replay, which compares with the steps of the flows as they were. Tasks keep their places, so instances continue.
pub fn translate_flows(mut state: State) -> Result<State> {
    for (key, flow) in &mut state.flows {
        let text = flow.document.to_json();
        for old in crate::flows::REASONS.iter().map(|(old, _)| *old).chain(["transported"]).filter(|old| text.contains(old)) {
            tracing::warn!(flow = %key, old, "this flow names a renamed value; direct comparisons keep working, but check other uses");
        }
        if let Some(document) = crate::flows::translate(&flow.document) {
            flow.hash = spalla_shared::flow::hash(&document);
            flow.document = document;
        }
    }
    state.rebuild_plans(VERSION).map_err(Error::msg)?;
    Ok(state)
}
