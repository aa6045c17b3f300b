//! Compares a site group with the mesh group: which resources it lacks, and which it must delete. Each kind decides which sites get it.

use super::kinds::{Kind, Mirror, Placement, Stage, deployable, with_kind};
use crate::State;
use spalla_shared::flow::plan::{FlowKey, Scope};
use spalla_shared::id::SiteId;
use spalla_shared::resource::{FlowDocument, Resource, ResourceKey, ResourceKind};
use std::cmp::Reverse;

/// What the site does not have as the mesh declares it, each after the resources that it needs.
pub fn missing_resources(mesh: &State, site: &State) -> Vec<Resource> {
    missing_among(&ResourceKind::ALL, mesh, site)
}

/// As [`missing_resources`], for these kinds and the flows.
pub(crate) fn missing_among(kinds: &[ResourceKind], mesh: &State, site: &State) -> Vec<Resource> {
    let Some(id) = site.group.site() else { return Vec::new() };
    let mirror = Mirror { mesh, site, id };
    let mut missing: Vec<Resource> = kinds.iter().copied().flat_map(|kind| with_kind!(kind, K => missing_of::<K>(&mirror))).collect();
    missing.sort_by_key(|resource| deployable(resource).stage());
    // Last, so that no flow starts without its policies, or with other settings than it has in the mesh.
    let flows = site_flows(mesh, &mirror.id).into_iter().filter(|(key, _)| !site.flows.contains_key(key));
    let documents = flows.filter_map(|(key, _)| mesh.flows.get(&key)).map(|flow| FlowDocument::new(flow.document.clone()));
    missing.extend(documents.map(Resource::Flow));
    missing
}

/// What the site has and the mesh has deleted, except for what is still in use there: a later mirror deletes it.
pub fn deleted_resources(mesh: &State, site: &State) -> Vec<ResourceKey> {
    deleted_among(&ResourceKind::ALL, mesh, site)
}

/// As [`deleted_resources`], for these kinds.
pub(crate) fn deleted_among(kinds: &[ResourceKind], mesh: &State, site: &State) -> Vec<ResourceKey> {
    let mut deleted: Vec<_> = kinds.iter().copied().flat_map(|kind| with_kind!(kind, K => deleted_of::<K>(mesh, site))).collect();
    deleted.sort_by_key(|(stage, _)| Reverse(*stage));
    deleted.into_iter().map(|(_, resource)| resource).collect()
}

/// The flows that run in the group of the site, and whether each is enabled.
pub fn site_flows(mesh: &State, id: &SiteId) -> Vec<(FlowKey, bool)> {
    let runs_at_site = |key: &FlowKey| mesh.plans.get(key).is_some_and(|plan| plan.scope == Scope::Site && plan.runs_at(id));
    mesh.flows.iter().filter(|(key, _)| runs_at_site(key)).map(|(key, flow)| (key.clone(), flow.enabled)).collect()
}

fn missing_of<K: Kind>(mirror: &Mirror) -> Vec<Resource> {
    let placed = match K::PLACEMENT {
        Placement::NoSite => Vec::new(),
        Placement::AllSites => K::unlike(mirror.mesh, mirror.site).collect(),
        Placement::OwnSites(select) => select(mirror),
    };
    let copies = placed.into_iter().map(|declared| declared.copy_for_site(mirror));
    copies.filter(|copy| K::find(mirror.site, &copy.resource_name()) != Some(&**copy)).map(|copy| copy.into_owned().into()).collect()
}

fn deleted_of<K: Kind>(mesh: &State, site: &State) -> Vec<(Stage, ResourceKey)> {
    let deleted = K::unlike(site, mesh).filter(|copy| K::find(mesh, &copy.resource_name()).is_none());
    let deleted = deleted.map(|copy| (copy.stage(), ResourceKey::new(K::KIND, copy.resource_name())));
    deleted.filter(|(_, resource)| K::running_users(site, &resource.name).is_empty()).collect()
}
