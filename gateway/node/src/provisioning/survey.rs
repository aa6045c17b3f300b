//! Reads how holders stand in a system, from the group of its building and from the mesh group.

use spalla_consensus::GroupRef;
use spalla_engine::doors::blocks;
use spalla_engine::provisioning::passes::{self, Pass};
use spalla_engine::provisioning::standing::Standing;
use spalla_engine::provisioning::system::System;
use spalla_engine::provisioning::wanted::Planner;
use spalla_engine::state::ledger::Holder;
use spalla_shared::time::Timestamp;
use std::collections::BTreeSet;

/// Holders that are read before other tasks get their turn.
pub(super) const CHUNK_LEN: usize = 64;

#[derive(Clone)]
pub struct Groups {
    pub site: GroupRef,
    pub mesh: GroupRef,
}

/// For one instant: make a new one for each look.
pub struct Survey<'a> {
    groups: &'a Groups,
    planner: Planner,
    now: Timestamp,
    /// This gateway's replica of the mesh group is older than one that a write was based on, so it may have passes that were revoked.
    is_mesh_behind: bool,
    is_past_offline_lease: bool,
}

impl<'a> Survey<'a> {
    /// `None`: the building does not know the connection.
    pub fn new(groups: &'a Groups, connection: &str) -> Option<Self> {
        let (now, mesh) = (groups.site.now(), groups.mesh.state_freshness());
        let state = groups.site.state().read();
        let has_lease = state.has_offline_lease(now);
        Some(Self {
            groups,
            planner: Planner::new(&state, connection, now)?,
            now,
            is_mesh_behind: mesh.stale && state.ledger_of(connection).is_some_and(|ledger| mesh.applied < ledger.mesh_index),
            is_past_offline_lease: mesh.stale && !has_lease,
        })
    }

    pub fn system(&self) -> &System {
        &self.planner.system
    }

    /// Whoever has a grant for a door of the system.
    pub fn grantees(&self) -> BTreeSet<Holder> {
        let of = |group: &GroupRef| passes::holders(&group.state().read(), &self.system().doors);
        [&self.groups.site, &self.groups.mesh].into_iter().flat_map(of).collect()
    }

    /// Whoever has a record or could need one.
    pub fn everybody(&self) -> BTreeSet<Holder> {
        let mut all = Vec::from_iter(self.grantees());
        let state = self.groups.site.state().read();
        all.extend(state.all_people().map(|person| Holder::Person(person.id.clone())));
        all.extend(state.ledger_of(&self.system().connection.name).into_iter().flat_map(|ledger| ledger.ids.keys().cloned()));
        drop(state);
        all.into_iter().collect()
    }

    /// The people with a record who have left or are blocked. Finding them needs no rules.
    pub fn leavers(&self) -> Vec<Holder> {
        let state = self.groups.site.state().read();
        let Some(ledger) = state.ledger_of(&self.system().connection.name) else { return Vec::new() };
        let stays = |id: &str| state.is_active_person(id) && blocks::find(&state, Some(id), None).is_none();
        let holders = ledger.records.values().filter(|record| !record.is_removed()).map(|record| &record.holder);
        holders.filter(|holder| matches!(holder, Holder::Person(id) if !stays(id))).cloned().collect()
    }

    pub fn of(&mut self, holder: Holder) -> Standing {
        let doors = &self.planner.system.doors;
        let mut all: Vec<Pass> = passes::of(&self.groups.mesh.state().read(), &holder, doors);
        all.retain(|pass| !self.is_mesh_behind && (!self.is_past_offline_lease || pass.credential.is_emergency()));
        let state = self.groups.site.state().read();
        all.extend(passes::of(&state, &holder, doors));
        let known = state.ledger_of(&self.planner.system.connection.name).and_then(|ledger| ledger.of(&holder));
        let known = known.map(|(id, record)| (id, record.clone()));
        Standing {
            has_grant: !all.is_empty(),
            wanted: self.planner.wanted(&state, &holder, all),
            holder,
            known,
            at: self.now,
            time_of_day: self.planner.now,
        }
    }

    pub async fn for_each(&mut self, holders: BTreeSet<Holder>, mut visit: impl FnMut(Standing)) {
        for (count, holder) in (1usize..).zip(holders) {
            visit(self.of(holder));
            if count.is_multiple_of(CHUNK_LEN) {
                tokio::task::yield_now().await;
            }
        }
    }
}
