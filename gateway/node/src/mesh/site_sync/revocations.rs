//! Merges the blocks of the mesh group and a site group, and reports to the mesh group when the site has all its revocations.

use spalla_consensus::{GroupRef, ProposeError};
use spalla_engine::Command;
use spalla_engine::access::blocks;
use spalla_engine::command::BlockCommand;
use spalla_engine::state::block::Blocks;
use spalla_shared::semantics::DOORS;

/// Merges in a row: enough for twice the blocks that a group accepts.
const MERGES_MAX: usize = 2 * blocks::BLOCKS_MAX / blocks::MERGE_LEN_MAX;

/// The changes of blocks in the mesh group and in the site group, by their log indexes.
type Changes = (u64, u64);

/// Remembers when one group was found to have all blocks of the other, so that they are compared only after a change.
#[derive(Default)]
pub(super) struct RevocationSync {
    site_has_all_at: Option<Changes>,
    mesh_has_all_at: Option<Changes>,
    /// Index of the last confirmation in the log of the mesh group. This gateway's replica may not have it yet.
    confirmed_at: u64,
}

impl RevocationSync {
    /// Needs no other site.
    pub async fn copy_to_site(&mut self, mesh: &GroupRef, site: &GroupRef) -> Result<(), ProposeError> {
        for _ in 0..MERGES_MAX {
            let Some(changes) = changes(mesh, site).filter(|changes| self.site_has_all_at != Some(*changes)) else { break };
            if !merge(mesh, site).await? {
                self.site_has_all_at = Some(changes);
            }
        }
        Ok(())
    }

    /// Gives the mesh group the blocks of the site, and confirms those revocations that the site has.
    pub async fn report_to_mesh(&mut self, mesh: &GroupRef, site: &GroupRef) -> Result<(), ProposeError> {
        let (Some(changes), Some(id)) = (changes(mesh, site), site.id().site()) else { return Ok(()) };
        if self.mesh_has_all_at != Some(changes) && !merge(site, mesh).await? {
            self.mesh_has_all_at = Some(changes);
        }
        // All of this describes the mesh group at one index.
        let (upto, declared_index, blocks_index, is_due) = {
            let state = mesh.state().read();
            let is_registered = state.nodes.values().any(|node| node.site == id);
            let is_due = state.revocations.awaits_report(&id) && self.confirmed_at <= state.applied && is_registered;
            (state.applied, state.declared_index, state.blocks.changed_index, is_due)
        };
        let has_blocks = self.site_has_all_at.is_some_and(|(compared, _)| compared == blocks_index);
        let has_resources = site.state().read().mesh_mirror.as_ref().is_some_and(|mirror| declared_index <= mirror.mirrored_index);
        if is_due && has_blocks && has_resources {
            self.confirmed_at = mesh.propose(Command::Block(BlockCommand::Confirm { site: id, upto })).await?.index;
        }
        Ok(())
    }
}

/// `None` until both groups know blocks.
fn changes(mesh: &GroupRef, site: &GroupRef) -> Option<Changes> {
    let of = |group: &GroupRef| {
        let state = group.state().read();
        (state.semantics >= DOORS).then_some(state.blocks.changed_index)
    };
    of(mesh).zip(of(site))
}

/// Returns whether `to` lacked anything. It may lack more.
async fn merge(from: &GroupRef, to: &GroupRef) -> Result<bool, ProposeError> {
    // A copy, so that both locks are never held at once.
    let known: Blocks = from.state().read().blocks.clone();
    let Some(command) = blocks::missing(&known, &to.state().read().blocks) else { return Ok(false) };
    to.propose(Command::Block(command)).await?;
    Ok(true)
}
