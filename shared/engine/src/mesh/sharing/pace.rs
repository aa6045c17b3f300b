//! Leaves gaps between the entries of an import that ends no access. Without them, each step of a card would wait for one entry.

use crate::mesh::mirror_lag::has_same_access;
use crate::{SiteCommand, State};
use spalla_shared::id::GroupId;
use spalla_shared::resource::{Person, Resource, Variant};
use std::time::Duration;

/// The site group is then free for three quarters of the time.
const PAUSE_FACTOR: u32 = 3;
/// Adds at most 8 s to an import of 20,000 people.
const PAUSE_MAX: Duration = Duration::from_millis(20);

/// The mesh group at the start of a mirror that can take its time.
pub struct Pace {
    site: GroupId,
    declared_index: u64,
    blocks_index: u64,
}

impl Pace {
    /// `None` unless `commands` only add people, and change names and contact data.
    pub(super) fn of(mesh: &State, site: &State, commands: &[SiteCommand]) -> Option<Self> {
        let can_wait = |command: &SiteCommand| match command {
            SiteCommand::Mirror { resources, flows: None, deleted, .. } => {
                deleted.is_empty() && !resources.iter().any(|resource| changes_access(site, resource))
            }
            _ => false,
        };
        let pace = Self { site: site.group.clone(), declared_index: mesh.declared_index, blocks_index: mesh.blocks.changed_index };
        commands.iter().all(can_wait).then_some(pace)
    }

    /// The pause after an entry that took `commit_time`. `None` once something else waits for the end of the mirror.
    pub fn pause(&self, mesh: &State, commit_time: Duration) -> Option<Duration> {
        let is_awaited = (mesh.declared_index, mesh.blocks.changed_index) != (self.declared_index, self.blocks_index)
            || self.site.site().is_some_and(|site| mesh.revocations.awaits_report(&site))
            || mesh.relay.outboxes.get(&self.site).is_some_and(|outbox| outbox.acknowledged_seq < outbox.newest_seq);
        (!is_awaited).then(|| PAUSE_MAX.min(commit_time * PAUSE_FACTOR))
    }
}

/// False only for a new person, and for a new name or new contact data.
pub(super) fn changes_access(site: &State, resource: &Resource) -> bool {
    Person::of(resource).is_none_or(|person| site.people.get(&person.id).is_some_and(|known| !has_same_access(known, person)))
}
