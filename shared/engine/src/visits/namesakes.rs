//! When a visitor is blocked, others with that name are screened again. They can be the same person: a visit keeps the visitor id that it
//! was entered with, also if a misspelt name is corrected.
//!
//! Each group does this for the visits that it has. The step has the time and the author of the block, so a visit gets it once.

use super::actions;
use crate::command::{BlockCommand, Reply};
use crate::core::context::ApplyContext;
use crate::doors::blocks;
use crate::state::block::{Block, BlockTarget};
use crate::state::journey::{Journey, VisitAction, VisitRequest};
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// How `visit.screen` and `Journey::cleared` name the block of a namesake.
pub fn entry(block: &Block) -> Arc<str> {
    format!("block:{}", block.id).into()
}

/// [`blocks::handle`], and what a new block means for visits.
pub(crate) fn handle_blocks(context: &mut ApplyContext, command: &BlockCommand) -> Reply {
    let sent = match command {
        BlockCommand::Add { block } => std::slice::from_ref(block),
        BlockCommand::Merge { blocks, .. } => blocks.as_slice(),
        BlockCommand::Lift { .. } | BlockCommand::Confirm { .. } => &[],
    };
    let new: Vec<&Block> = sent.iter().filter(|block| !context.state.blocks.knows(&block.id)).collect();
    let accepted = blocks::handle(context, command)?;
    for sent in new {
        // An erasure may have changed it.
        let Some(block) = context.state.blocks.get(&sent.id).cloned() else { continue };
        let BlockTarget::Person(visitor) = &block.target else { continue };
        let visits = context.state.kept_journeys(visitor, |_, journey| journey.visitor_id == *visitor);
        let names: BTreeSet<Arc<str>> = visits.iter().filter_map(|visit| Some(visit.journey.as_ref()?.name_key.clone())).collect();
        for name in names {
            screen_again(context, &name, &block);
        }
    }
    Ok(accepted)
}

/// For a visit that reaches the mesh group after a block, which its building may not have known. `since`: its oldest new step.
pub(super) fn catch_up(context: &mut ApplyContext, name: &str, since: Timestamp) {
    let state = &*context.state;
    let is_late = context.time_of_day().since(since) > blocks::LATE_AFTER_MS;
    if state.blocks.iter().next().is_none() {
        return;
    }
    let namesakes = state.kept_journeys(name, |_, journey| *journey.name_key == *name);
    let found = namesakes.iter().filter_map(|visit| blocks::find(state, Some(&visit.journey.as_ref()?.visitor_id), None));
    let missed: BTreeMap<Arc<str>, Block> =
        found.filter(|block| is_late || state.time_of_day_at(block.at) >= since).map(|block| (block.id.clone(), block.clone())).collect();
    for block in missed.values() {
        screen_again(context, name, block);
    }
}

fn screen_again(context: &mut ApplyContext, name: &str, block: &Block) {
    let entry = entry(block);
    // A flow that has not started will find the block by itself.
    let is_concerned = |journey: &Journey| {
        journey.instance.is_some() && journey.visitor_id.as_text() != block.target.id() && !journey.cleared.contains(&entry)
    };
    let open = context.state.journeys_named(name).filter(|(_, visit, journey)| !visit.state.has_ended() && is_concerned(journey));
    let open: Vec<_> = open.map(|(id, visit, _)| (id.clone(), visit.clone())).collect();
    let request = VisitRequest { action: VisitAction::ScreenAgain, by: block.by.clone(), at: block.at, is_quiet: false };
    for (id, mut visit) in open {
        let steps = actions::perform(context.state, context.time_of_day(), &mut visit, &request).unwrap_or_default();
        if !steps.is_empty() && actions::check_room(context.state, &visit, 1).is_ok() {
            actions::submit(context, &id, visit, Some(request.clone()), steps);
        }
    }
}
