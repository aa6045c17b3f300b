//! Blocks: a person, a badge or a credential opens no door for an entry until somebody lifts the block. Any group accepts blocks and lifts,
//! also while it is isolated.
//!
//! ```text
//! Add, Lift -> one group -> a gateway compares two groups (`missing`) -> Merge into the other one
//! block, deactivation, lost badge -> mesh group: unconfirmed -> Confirm of each site that has it
//! ```
//! A lift ends the one block that it names, so a block that the lifting side did not know stays.

use crate::Rejection;
use crate::command::{Accepted, BlockCommand, Reply};
use crate::core::context::ApplyContext;
use crate::people::revocations::await_confirmation;
use crate::state::State;
use crate::state::block::{Block, BlockTarget, Blocks, Lift, Revoked};
use crate::state::changes::Topic;
use crate::state::retention::CUT_OFF_MAX_MS;
use spalla_shared::audit::AuditAction;
use spalla_shared::erasure::Erasure;
use spalla_shared::id::{Actor, SiteId};
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Reason of a denial.
pub const REASON_BLOCKED: &str = "blocked";
/// Active blocks at which a group accepts no new one. Those of other groups are always merged.
pub const BLOCKS_MAX: usize = 50_000;
/// Lifts that a group remembers. The block of a forgotten lift returns if a group that still has it reconnects.
pub const LIFTS_MAX: usize = 10_000;
/// Longest id and reason, bytes.
pub const TEXT_LEN_MAX: usize = 256;
/// Blocks, and lifts, in one `Merge`.
pub const MERGE_LEN_MAX: usize = 200;
/// A block or a visit that is older when the mesh group gets it comes from a site that was cut off.
pub(crate) const LATE_AFTER_MS: u64 = 10_000;

/// A block of the person, or of the credential or badge.
pub fn find<'a>(state: &'a State, person: Option<&str>, credential_or_badge: Option<&str>) -> Option<&'a Block> {
    let targets = person.map(BlockTarget::person).into_iter().chain(credential_or_badge.map(|id| BlockTarget::Medium(id.into())));
    targets.flat_map(|target| state.blocks.of(target)).next()
}

/// The next command that gives `to` the blocks and lifts of `from`; `None` if it has them all.
pub fn missing(from: &Blocks, to: &Blocks) -> Option<BlockCommand> {
    let blocks: Vec<Block> = from.iter().filter(|block| !to.knows(&block.id)).take(MERGE_LEN_MAX).cloned().collect();
    // A lift is of no use to a group without the block: whoever gives it the block later has not got the lift yet.
    let lifts = from.lifted.iter().filter(|(id, _)| to.get(id).is_some());
    let lifts: Vec<(Arc<str>, Lift)> = lifts.take(MERGE_LEN_MAX).map(|(id, lift)| (id.clone(), lift.clone())).collect();
    (!blocks.is_empty() || !lifts.is_empty()).then_some(BlockCommand::Merge { blocks, lifts })
}

/// Rejected with `invalid`, `limit` and `not-found`.
pub(crate) fn handle(context: &mut ApplyContext, command: &BlockCommand) -> Reply {
    match command {
        BlockCommand::Add { block } if context.state.blocks.knows(&block.id) => return Ok(Accepted::Duplicate),
        BlockCommand::Add { block } => {
            let fits = |text: &&Arc<str>| (1..=TEXT_LEN_MAX).contains(&text.len());
            if ![&block.id, block.target.id(), &block.reason].iter().all(fits) {
                return Err(Rejection::new("invalid", format!("the ids and the reason of a block have 1 to {TEXT_LEN_MAX} bytes")));
            }
            if context.state.blocks.iter().len() >= BLOCKS_MAX {
                return Err(Rejection::new("limit", format!("there are {BLOCKS_MAX} blocks already; lift those that are not needed")));
            }
            add(context, block.clone());
        }
        BlockCommand::Lift { id, .. } if context.state.blocks.lifted.contains_key(id) => return Ok(Accepted::Duplicate),
        BlockCommand::Lift { id, by } => {
            if !lift(context, id, Lift { by: by.clone(), at: context.now }) {
                return Err(Rejection::new("not-found", format!("there is no block `{id}`; list blocks with `spalla block list`")));
            }
        }
        BlockCommand::Merge { blocks, lifts } => {
            for block in blocks {
                if !context.state.blocks.knows(&block.id) {
                    let block = without_erased(context, block);
                    add(context, block);
                }
            }
            for (id, lifted) in lifts {
                let mut erasures = context.state.erasures.values().filter(|erasure| lifted.at <= erasure.at.plus(CUT_OFF_MAX_MS));
                let erased = erasures.find(|erasure| context.state.is_still_erased(erasure, lifted.by.as_str()));
                let by = erased.map_or_else(|| lifted.by.clone(), |erasure| Actor::user(&erasure.pseudonym));
                if by != lifted.by {
                    context.state.retention.purge_upto = context.index;
                }
                lift(context, id, Lift { by, at: lifted.at });
            }
        }
        BlockCommand::Confirm { site, upto } => return confirm(context, site, *upto),
    }
    Ok(Accepted::Applied)
}

/// The blocks of an erased person stay, under the pseudonym that their passes have now.
pub(crate) fn erase(state: &mut State, erasure: &Erasure) {
    let ids: Vec<Arc<str>> = state.blocks.iter().map(|block| block.id.clone()).collect();
    for id in ids {
        let Some(mut block) = state.blocks.remove(&id) else { continue };
        erase_in(&mut block, erasure);
        state.blocks.insert(block);
    }
    for lift in state.blocks.lifted.values_mut().filter(|lift| erasure.is_person(lift.by.as_str())) {
        lift.by = Actor::user(&erasure.pseudonym);
    }
    state.revocations.unconfirmed.retain(|revoked, _| match revoked {
        Revoked::Person(person) => !erasure.is_person(person),
        Revoked::Badge(badge) => !erasure.is_person(badge),
        _ => true,
    });
}

/// A block from a group that may not have known all erasures, also because it was cut off while they were decided.
fn without_erased(context: &mut ApplyContext, sent: &Block) -> Block {
    let state = &*context.state;
    // Only the mesh group knows that no one has the id now, so that the block has no one to stop.
    let is_late = state.group.site().is_none() && context.now.since(sent.at) > LATE_AFTER_MS;
    let has_pass = |id: &str| state.credentials.values().any(|pass| BlockTarget::person(&pass.holder) == BlockTarget::person(id));
    let has_id = |erasure: &Erasure| {
        [&**sent.target.id(), sent.by.as_str()].into_iter().any(|id| state.is_still_erased(erasure, id) && !has_pass(id))
    };
    let was_unknown =
        |erasure: &&Erasure| sent.at <= erasure.decided_at() || is_late && sent.at <= erasure.at.plus(CUT_OFF_MAX_MS) && has_id(erasure);
    let mut block = sent.clone();
    state.erasures.values().filter(was_unknown).for_each(|erasure| erase_in(&mut block, erasure));
    if block != *sent {
        context.state.retention.purge_upto = context.index;
    }
    block
}

fn erase_in(block: &mut Block, erasure: &Erasure) {
    if matches!(&block.target, BlockTarget::Person(id) if erasure.is_person(id)) {
        block.target = BlockTarget::Person(erasure.pseudonym.clone().into());
    }
    if let Some(reason) = erasure.erase_text(&block.reason) {
        block.reason = reason.into();
    }
    if erasure.is_person(block.by.as_str()) {
        block.by = Actor::user(&erasure.pseudonym);
    }
}

fn add(context: &mut ApplyContext, block: Block) {
    audit(context, AuditAction::BlockAdded, block.by.clone(), &block);
    await_confirmation(context.state, Revoked::Block(block.id.clone()));
    context.state.blocks.insert(block);
}

/// Returns false if there is no such block.
fn lift(context: &mut ApplyContext, id: &Arc<str>, lift: Lift) -> bool {
    let Some(block) = context.state.blocks.remove(id) else { return false };
    audit(context, AuditAction::BlockLifted, lift.by.clone(), &block);
    let lifted = &mut context.state.blocks.lifted;
    if lifted.len() >= LIFTS_MAX
        && let Some(oldest) = lifted.iter().min_by_key(|(_, lift)| lift.at).map(|(id, _)| id.clone())
    {
        lifted.remove(&oldest);
    }
    lifted.insert(id.clone(), lift);
    true
}

fn audit(context: &mut ApplyContext, action: AuditAction, by: Actor, block: &Block) {
    let subject = match &block.target {
        BlockTarget::Person(id) => Actor::user(id).as_str().to_owned(),
        BlockTarget::Medium(id) => id.to_string(),
    };
    let data = [
        ("block", Value::String(block.id.clone())),
        ("reason", Value::String(block.reason.clone())),
        ("site", Value::from(block.site.as_str())),
        ("blockedAt", Value::from(block.at.to_rfc3339())),
    ];
    context.audit(by, action, subject, Value::object(data));
    context.state.blocks.changed_index = context.index;
    context.changed(Topic::Resources);
}

fn confirm(context: &mut ApplyContext, site: &SiteId, upto: u64) -> Reply {
    if context.state.group.site().is_some() || upto >= context.index {
        return Err(Rejection::new("invalid", "a site confirms earlier entries of the mesh group, to the mesh group"));
    }
    let State { revocations, nodes, .. } = &mut *context.state;
    let reported = revocations.reported.entry(site.clone()).or_default();
    *reported = upto.max(*reported);
    let sites: BTreeSet<&SiteId> = nodes.values().map(|node| &node.site).collect();
    // The entry of a site without a gateway stays: its group keeps door modes and blocks for the next one.
    revocations.reported.iter_mut().filter(|(site, _)| !sites.contains(site)).for_each(|(_, upto)| *upto = 0);
    let everywhere = sites.iter().map(|site| revocations.reported.get(*site).copied().unwrap_or(0)).min().unwrap_or(0);
    revocations.unconfirmed.retain(|_, index| *index > everywhere);
    // A site that joins later must confirm these too.
    revocations.forgotten_upto = revocations.forgotten_upto.max(everywhere.min(revocations.newest));
    context.changed(Topic::Resources);
    Ok(Accepted::Applied)
}

#[cfg(test)]
mod tests;
