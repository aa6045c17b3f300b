//! Finds visits in the groups of this gateway. A visit is in the group of its building and, as a copy, in the mesh group; this chooses the one
//! that is more current. Of a visit that has left the mesh state, the stub is found.

use spalla_consensus::GroupRef;
use spalla_engine::State;
use spalla_engine::doors::blocks;
use spalla_engine::state::ended_visits::{EndedVisits, Stub};
use spalla_engine::state::journey::StepKind;
use spalla_engine::state::visit::Visit;
use spalla_engine::visits::conditions::{self, Obstacle};
use spalla_shared::id::{CredentialId, GroupId, InstanceId, SiteId};
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

pub struct Register {
    mesh: GroupRef,
    /// The site groups with a replica on this gateway.
    sites: Vec<GroupRef>,
    own_site: GroupId,
}

impl Register {
    pub fn new(mesh: GroupRef, mut groups: Vec<GroupRef>, own_site: &SiteId) -> Self {
        groups.retain(|group| group.id().site().is_some());
        Self { mesh, sites: groups, own_site: GroupId::of_site(own_site) }
    }

    pub fn find(&self, id: &InstanceId) -> Option<Visit> {
        self.find_recent(id).or_else(|| Some(self.ended().get(id)?.visit))
    }

    /// Unless it has left the state.
    pub fn find_recent(&self, id: &InstanceId) -> Option<Visit> {
        let copy = self.mesh.state().read().visit(id).cloned();
        let own = self.sites.iter().find_map(|group| Some((group, group.state().read().visit(id).cloned()?)));
        match (own, copy) {
            (Some((group, own)), Some(copy)) => Some(if self.prefers(group, confirmed(&own), &copy) { own } else { copy }),
            (own, copy) => own.map(|(_, own)| own).or(copy),
        }
    }

    /// The stubs of the visits that have left the mesh state.
    pub fn ended(&self) -> EndedVisits {
        self.mesh.state().read().ended_visits().clone()
    }

    /// The visit that this instance has handled.
    pub fn of_instance(&self, instance: &InstanceId) -> Option<(InstanceId, Visit)> {
        let is_own =
            |stub: &Stub| stub.id == *instance || stub.visit.journey.as_ref().is_some_and(|own| own.instance.as_ref() == Some(instance));
        self.find_by(|state| Some(state.visit_of_instance(instance)?.0)).or_else(|| self.ended_with(instance.as_str(), is_own))
    }

    /// The visit with this pass. One that has left the state is also found by a pass that was withdrawn.
    pub fn of_pass(&self, pass: &CredentialId) -> Option<(InstanceId, Visit)> {
        let is_own = |stub: &Stub| stub.visit.passes().any(|own| **own == *pass.as_str());
        self.find_by(|state| Some(state.visit_of_pass(pass)?.0)).or_else(|| self.ended_with(pass.as_str(), is_own))
    }

    fn ended_with(&self, key: &str, is_wanted: impl Fn(&Stub) -> bool) -> Option<(InstanceId, Visit)> {
        self.ended().find(&[key]).into_iter().find(is_wanted).map(|stub| (stub.id, stub.visit))
    }

    /// The first result of `find` in a site group, else in the mesh group, as [`Self::find`] returns that visit.
    pub fn find_by(&self, find: impl Fn(&State) -> Option<&InstanceId>) -> Option<(InstanceId, Visit)> {
        let id = self.sites.iter().chain([&self.mesh]).find_map(|group| find(&group.state().read()).cloned())?;
        self.find(&id).map(|visit| (id, visit))
    }

    /// The visits with this `visitor_id`.
    pub fn of_visitor(&self, visitor: &str) -> Vec<(InstanceId, Visit)> {
        let mut ids = BTreeSet::new();
        for group in self.sites.iter().chain([&self.mesh]) {
            ids.extend(group.state().read().journeys_of(visitor).map(|(id, ..)| id.clone()));
        }
        let is_own = |visit: &Visit| visit.journey.as_ref().is_some_and(|journey| *journey.visitor_id == *visitor);
        let mut visits: BTreeMap<_, _> = self.ended().find(&[visitor]).into_iter().map(|stub| (stub.id, stub.visit)).collect();
        visits.extend(ids.into_iter().filter_map(|id| self.find(&id).map(|visit| (id, visit))));
        visits.into_iter().filter(|(_, visit)| is_own(visit)).collect()
    }

    /// What `select` returns for each visit with a journey that has not ended.
    pub fn select_open<T>(&self, mut select: impl FnMut(&InstanceId, &Visit) -> Option<T>) -> Vec<T> {
        let mut selected = BTreeSet::new();
        for group in self.sites.iter().chain([&self.mesh]) {
            let state = group.state().read();
            selected.extend(state.open_journeys().filter(|(id, visit, _)| select(id, visit).is_some()).map(|(id, ..)| id.clone()));
        }
        // Another group can have a newer version.
        selected.iter().filter_map(|id| select(id, &self.find(id).filter(|visit| !visit.state.has_ended())?)).collect()
    }

    /// What `select` returns for each visit that has not left the state, and for each stub with one of these [keys](Stub::keys).
    pub fn select_with<T>(&self, keys: &[&str], mut select: impl FnMut(&InstanceId, &Visit) -> Option<T>) -> Vec<T> {
        let (recent, ended) = self.select_recent(&mut select);
        ended.find(keys).iter().filter_map(|stub| select(&stub.id, &stub.visit)).chain(recent).collect()
    }

    /// What `select` returns for each visit that has not left the state, and the stubs of all others. It runs while one group is locked, so
    /// it must not lock another one.
    pub fn select_recent<T>(&self, mut select: impl FnMut(&InstanceId, &Visit) -> Option<T>) -> (Vec<T>, EndedVisits) {
        let mut own = Vec::new();
        for group in &self.sites {
            let state = group.state().read();
            own.extend(state.visits_by_id().map(|(id, visit)| (id.clone(), (group, confirmed(visit), select(id, visit)))));
        }
        let is_current: BTreeMap<&GroupId, bool> = self.sites.iter().map(|group| (group.id(), self.is_current(group))).collect();
        let mut own = BTreeMap::from_iter(own).into_iter().peekable();
        let (mut selected, mut without_copy) = (Vec::new(), Vec::new());
        let mesh = self.mesh.state().read();
        for (id, copy) in mesh.visits_by_id() {
            // Both are sorted by id.
            without_copy.extend(std::iter::from_fn(|| own.next_if(|(other, _)| other < id)));
            match own.next_if(|(other, _)| other == id).map(|(_, own)| own) {
                Some((group, confirmed, own)) if self.prefers_with(group, is_current[group.id()], confirmed, copy) => selected.extend(own),
                _ => selected.extend(select(id, copy)),
            }
        }
        let ended = mesh.ended_visits().clone();
        // The replica of a building that is cut off keeps its visits.
        let only_at_site = without_copy.into_iter().chain(own).filter_map(|(id, (.., own))| Some((id, own?)));
        let only_at_site: Vec<(InstanceId, T)> = only_at_site.collect();
        let stubs = ended.find(&Vec::from_iter(only_at_site.iter().map(|(id, _)| id.as_str())));
        let has_stub: BTreeSet<InstanceId> = stubs.into_iter().map(|stub| stub.id).collect();
        selected.extend(only_at_site.into_iter().filter(|(id, _)| !has_stub.contains(id)).map(|(_, own)| own));
        (selected, ended)
    }

    /// Whether the visit goes on although its pass was revoked. The visit itself does not record that: it keeps the doors of the pass.
    pub fn is_pass_revoked(&self, visit: &Visit) -> bool {
        let Some(id) = visit.credential.as_ref().filter(|_| !visit.state.has_ended()).map(CredentialId::new) else { return false };
        let mut groups = self.sites.iter().chain([&self.mesh]);
        groups.any(|group| group.state().read().credential(&id).is_some_and(|credential| credential.revoked_at.is_some()))
    }

    /// Whether a block or a denying rule keeps the visitor of a journey out.
    pub fn is_blocked(&self, visit: &Visit) -> bool {
        let has_block =
            |state: &State| conditions::block(state, visit).or_else(|| blocks::find(state, None, visit.credential.as_deref())).is_some();
        let now = self.mesh.time_of_day().now;
        let is_denied = !visit.state.has_ended() && conditions::is_kept_out(&self.mesh.state().read(), visit, now);
        is_denied || visit.journey.is_some() && self.sites.iter().chain([&self.mesh]).any(|group| has_block(&group.state().read()))
    }

    /// What the kind of a visit has against its visitor, and the paper that is missing. Only the building knows.
    pub fn obstacle(&self, visit: &Visit, now: Timestamp) -> Option<(Obstacle, Option<String>)> {
        visit.journey.as_ref()?.visit_kind.as_ref().filter(|_| !visit.state.has_ended())?;
        let state = self.building(visit.site.as_ref())?.state().read();
        let obstacle = conditions::current_obstacle(&state, visit, now)?;
        Some((obstacle, conditions::missing_paper(&state, visit, now.max(visit.start()))))
    }

    /// Whether the flow of the visit waits for a step of this kind, and so will act on it.
    pub fn awaits(&self, visit: &Visit, wanted: StepKind) -> bool {
        let instance = visit.journey.as_ref().and_then(|journey| journey.instance.as_ref());
        let Some((instance, group)) = instance.zip(self.building(visit.site.as_ref())) else { return false };
        group.state().read().awaits_visit_step(instance, wanted)
    }

    /// The group of the building, if this gateway has a replica and contact with it.
    pub fn building(&self, site: Option<&SiteId>) -> Option<&GroupRef> {
        self.replica(site).filter(|group| self.is_current(group))
    }

    /// Whether this gateway has lost contact with the building, and may not know what happens there.
    pub fn is_cut_off(&self, site: Option<&SiteId>) -> bool {
        self.replica(site).is_some_and(|group| !self.is_current(group))
    }

    fn replica(&self, site: Option<&SiteId>) -> Option<&GroupRef> {
        self.sites.iter().find(|group| site.is_some() && group.id().site().as_ref() == site)
    }

    fn is_current(&self, group: &GroupRef) -> bool {
        group.is_loaded() && (*group.id() == self.own_site || !group.state_freshness().stale)
    }

    fn prefers(&self, group: &GroupRef, confirmed: u32, copy: &Visit) -> bool {
        self.prefers_with(group, self.is_current(group), confirmed, copy)
    }

    /// At its building, a visit is what the doors there act on. Elsewhere, the copy also shows the changes that wait for the building.
    fn prefers_with(&self, group: &GroupRef, is_current: bool, confirmed: u32, copy: &Visit) -> bool {
        *group.id() == self.own_site || is_current && copy.journey.as_ref().is_none_or(|journey| journey.requested <= confirmed)
    }
}

fn confirmed(visit: &Visit) -> u32 {
    visit.journey.as_ref().map_or(0, |journey| journey.confirmed)
}
