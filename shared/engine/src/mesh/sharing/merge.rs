//! The merge: each group gets the blocks and lifts that only the other has.

use super::plan::{Groups, Plan, Replica};
use super::table::Side;
use crate::doors::blocks;
use crate::{Command, State};

/// The newest changes of blocks in both groups, as indexes of their logs.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Changes {
    mesh: u64,
    site: u64,
}

/// Remembers when one group was found to have all blocks of the other, so that they are compared only after a change.
#[derive(Default)]
pub(super) struct Comparison {
    site_has_all_at: Option<Changes>,
    mesh_has_all_at: Option<Changes>,
}

impl Comparison {
    pub fn plan(&mut self, groups: &Groups<impl Replica>, to: Side) -> Plan {
        let has_all_at = match to {
            Side::Mesh => &mut self.mesh_has_all_at,
            Side::Site => &mut self.site_has_all_at,
        };
        let (Some(mesh), Some(site)) = (groups.mesh.read(changed_index), groups.site.read(changed_index)) else {
            return Plan::default();
        };
        let changes = Some(Changes { mesh, site });
        if *has_all_at == changes {
            return Plan::default();
        }
        let offered = groups.get(to.other()).read(|from| from.blocks.clone());
        let Some(command) = groups.get(to).read(|to| blocks::missing(&offered, &to.blocks)) else {
            *has_all_at = changes;
            return Plan::default();
        };
        Plan { has_more: true, ..Plan::propose(to, [Command::Block(command)]) }
    }

    /// The change of the mesh group's blocks up to which the site is known to have them all.
    pub fn index_at_site(&self) -> Option<u64> {
        self.site_has_all_at.map(|changes| changes.mesh)
    }
}

/// `None` until the group knows blocks.
fn changed_index(group: &State) -> Option<u64> {
    group.rules().site_decides_its_doors().then_some(group.blocks.changed_index)
}
