//! Merges the blocks of the mesh group and a site group, and reports to the mesh group which revocations the site has.

use spalla_consensus::{GroupRef, ProposeError};
use spalla_engine::Command;
use spalla_engine::command::BlockCommand;
use spalla_engine::doors::blocks;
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
        let (applied, declared_index, blocks_index, reported, is_due) = {
            let state = mesh.state().read();
            let is_registered = state.nodes.values().any(|node| node.site == id);
            let is_due = state.revocations.awaits_report(&id) && self.confirmed_at <= state.applied && is_registered;
            (state.applied, state.declared_index, state.blocks.changed_index, state.revocations.reported.get(&id).copied(), is_due)
        };
        let has_blocks = self.site_has_all_at.is_some_and(|(compared, _)| compared == blocks_index);
        let Some(mirrored) = site.state().read().mesh_mirror.as_ref().map(|mirror| mirror.mirrored_index) else { return Ok(()) };
        // While changes keep coming, the site never has the newest one.
        let upto = if declared_index <= mirrored { applied } else { mirrored };
        if is_due && has_blocks && upto > reported.unwrap_or(0) {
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::effects::test_support::LocalGroup;
    use spalla_engine::state::block::Revoked;
    use spalla_shared::id::{GroupId, SiteId};

    #[tokio::test]
    async fn a_site_confirms_what_it_has_while_later_changes_are_on_their_way() {
        let (hq, leavers) = (SiteId::new("hq"), ["kai", "lea"].map(|id| Revoked::Person(id.into())));
        let (mesh, site) = (LocalGroup::new(1, &[]), LocalGroup::with_id(GroupId::of_site(&hq), 1, &[]));
        site.change(|state| state.semantics = DOORS);
        mesh.change(|state| {
            (state.semantics, state.applied, state.declared_index, state.revocations.newest) = (DOORS, 40, 30, 20);
            state.revocations.unconfirmed.extend(leavers.clone().into_iter().zip([10, 20]));
        });
        let (mut sync, groups): (_, [GroupRef; 2]) = (RevocationSync::default(), [mesh.clone(), site.clone()]);
        let steps = [(0, [false; 2], 0), (9, [false; 2], 1), (10, [true, false], 2), (10, [true, false], 2), (20, [true; 2], 3)];
        for (mirrored, confirmed, reports) in steps {
            site.change(|state| state.mesh_mirror.get_or_insert_default().mirrored_index = mirrored);
            sync.copy_to_site(&groups[0], &groups[1]).await.unwrap();
            sync.report_to_mesh(&groups[0], &groups[1]).await.unwrap();
            assert_eq!(leavers.each_ref().map(|leaver| groups[0].state().read().revocations.is_confirmed(leaver, &hq)), confirmed);
            assert_eq!(mesh.count(|_| true), reports);
        }
    }
}
