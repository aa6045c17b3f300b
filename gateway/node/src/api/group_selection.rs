//! Selects the Raft group that a request addresses: `group=mesh`, `group=site:hq` or, for short, `site=hq`. Without these, requests
//! that name an object go to the group that has it.

use super::App;
use crate::reported_lockdowns::knows_lockdowns;
pub(super) use spalla_api::flows::GroupQuery;
use spalla_api::people::sessions::SiteElsewhere;
use spalla_api::{ApiError, ErrorCode};
use spalla_consensus::GroupRef;
use spalla_engine::State;
use spalla_engine::command::FlowSelector;
use spalla_shared::flow::plan::Scope;
use spalla_shared::freshness::Freshness;
use spalla_shared::id::{GroupId, NodeId, SiteId};
use std::collections::BTreeSet;

/// The group that the query names.
pub(super) fn group_id(query: &GroupQuery) -> Result<Option<GroupId>, ApiError> {
    match (&query.group, &query.site) {
        (Some(_), Some(_)) => Err(ApiError::invalid("give `group` or `site`, not both")),
        (Some(group), None) => Ok(Some(GroupId::new(group))),
        (None, Some(site)) => Ok(Some(GroupId::of_site(&SiteId::new(site)))),
        (None, None) => Ok(None),
    }
}

/// An error that names the buildings to ask, also in its details.
pub(super) fn ask_elsewhere(code: ErrorCode, problem: &str, sites: &[SiteElsewhere]) -> ApiError {
    let titles: Vec<&str> = sites.iter().map(|site| &*site.title).collect();
    let place = if titles.is_empty() { "its building".into() } else { titles.join(" or ") };
    ApiError::new(code, format!("{problem}; use a gateway of {place}")).with_details(serde_json::json!({ "sites_elsewhere": sites }))
}

impl App {
    /// The group that the query names; by default the mesh group.
    pub(super) fn requested_group(&self, query: &GroupQuery) -> Result<GroupRef, ApiError> {
        Ok(self.explicit_group(query)?.unwrap_or_else(|| self.group.clone()))
    }

    /// The group that the query names; by default all groups with a replica on this gateway.
    pub(super) fn requested_groups(&self, query: &GroupQuery) -> Result<Vec<GroupRef>, ApiError> {
        Ok(self.explicit_group(query)?.map_or_else(|| self.local_groups(), |group| vec![group]))
    }

    fn explicit_group(&self, query: &GroupQuery) -> Result<Option<GroupRef>, ApiError> {
        let Some(id) = group_id(query)? else { return Ok(None) };
        self.local_group(&id).map(Some)
    }

    /// The group, if it has a replica on this gateway. The error names gateways that have one.
    pub(super) fn local_group(&self, id: &GroupId) -> Result<GroupRef, ApiError> {
        if let Some(group) = self.local_groups().into_iter().find(|group| group.id() == id) {
            return Ok(group);
        }
        if let Some(site) = self.group.state().read().sites_awaiting_gateway().find(|site| GroupId::of_site(site) == *id) {
            return Err(ApiError::not_found(format!(
                "the building `{site}` has no gateway; add one with `spalla mesh invite --site {site}`"
            )));
        }
        let elsewhere = self.sites_elsewhere(|site| GroupId::of_site(site) == *id);
        let mesh = self.group.state().read();
        let at_site = mesh.mesh_members().filter(|(_, member)| GroupId::of_site(&member.site) == *id);
        let nodes: Vec<String> = at_site.map(|(node, _)| node.to_string()).collect();
        let error = ApiError::not_found(if nodes.is_empty() {
            let sites: BTreeSet<&SiteId> = mesh.mesh_members().map(|(_, member)| &member.site).collect();
            let groups: Vec<String> = sites.into_iter().map(|site| GroupId::of_site(site).to_string()).collect();
            format!("group `{id}` does not exist; existing groups: mesh, {}", groups.join(", "))
        } else {
            format!("this gateway has no replica of group `{id}`; send the request to gateway {}", nodes.join(" or "))
        });
        Err(if elsewhere.is_empty() { error } else { error.with_details(serde_json::json!({ "sites_elsewhere": elsewhere })) })
    }

    /// As [`Self::local_group`], where an empty state would give a wrong answer.
    pub(super) fn loaded_group(&self, id: &GroupId) -> Result<GroupRef, ApiError> {
        let remedy = "use another gateway, or retry later. If this one replaces a dead gateway, remove that with `spalla mesh remove`";
        let loading = || ApiError::new(ErrorCode::NoQuorum, format!("this gateway is still loading group `{id}`; {remedy}"));
        Some(self.local_group(id)?).filter(|group| group.is_loaded()).ok_or_else(loading)
    }

    /// For those who show the state of a building. Its only gateway sends few heartbeats, so the mesh group notices its loss much sooner.
    pub(super) fn site_freshness(&self, group: &GroupRef) -> Freshness {
        let freshness = group.state_freshness();
        let is_elsewhere = group.id().site().is_some_and(|site| site != self.config.site);
        let is_lost = |leader: NodeId| self.group.freshness().stale || self.members.silent_gateways().contains(&leader);
        Freshness { stale: freshness.stale || is_elsewhere && freshness.leader.is_some_and(is_lost), ..freshness }
    }

    /// All groups with a replica on this gateway.
    pub(super) fn local_groups(&self) -> Vec<GroupRef> {
        self.members.mesh.upgrade().map(|mesh| mesh.groups()).unwrap_or_default()
    }

    /// The buildings that have a gateway, and no loaded replica at this one.
    pub(super) fn sites_elsewhere(&self, is_wanted: impl Fn(&SiteId) -> bool) -> Vec<SiteElsewhere> {
        let local = self.loaded_sites();
        let mesh = self.group.state().read();
        let sites = mesh.sites_with_started_gateway();
        let describe = |site: &SiteId| {
            let mut others = mesh.started_gateways_at(site).filter(|(id, _)| **id != self.config.node);
            let gateway = others.find_map(|(_, node)| node.api.as_deref()).map(str::to_owned);
            SiteElsewhere { name: site.clone(), title: mesh.site_title(site.as_str()).into(), gateway }
        };
        sites
            .into_iter()
            .filter(|site| !local.contains(*site) && !mesh.is_witness(site.as_str()) && is_wanted(site))
            .map(describe)
            .collect()
    }

    /// For `without_sites` of a list that reads all groups unless `query` names one.
    pub(super) fn sites_missing_in_list(&self, query: &GroupQuery, is_seen: impl Fn(&SiteId) -> bool) -> Vec<SiteId> {
        self.sites_missing(|site| query.is_empty() && is_seen(site))
    }

    /// For `without_sites` of a list that reads all groups of this gateway.
    pub(super) fn sites_missing(&self, is_seen: impl Fn(&SiteId) -> bool) -> Vec<SiteId> {
        self.sites_elsewhere(is_seen).into_iter().map(|site| site.name).collect()
    }

    /// The buildings without a current replica here that have reported a lockdown of the whole building.
    pub(super) fn lockdowns_elsewhere(&self) -> Vec<SiteId> {
        let local: BTreeSet<SiteId> =
            self.local_groups().iter().filter(|group| knows_lockdowns(group, &self.group)).filter_map(|group| group.id().site()).collect();
        let mesh = self.group.state().read();
        mesh.sites_reporting_lockdown().filter(|site| !local.contains(*site)).cloned().collect()
    }

    pub(super) fn loaded_sites(&self) -> BTreeSet<SiteId> {
        self.local_groups().iter().filter(|group| group.is_loaded()).filter_map(|group| group.id().site()).collect()
    }

    /// The group in which a flow starts: the mesh group, or the group of this gateway's site for a flow with site scope.
    pub(super) fn group_for_flow(&self, flow: &FlowSelector) -> Result<GroupRef, ApiError> {
        let has_site_scope = scope_of(&self.group, flow) == Some(Scope::Site);
        if has_site_scope { self.local_group(&GroupId::of_site(&self.config.site)) } else { Ok(self.group.clone()) }
    }

    /// The group that the query names, else the first local group whose state matches `has`, else the mesh group.
    pub(super) fn find_group(&self, query: &GroupQuery, has: impl Fn(&State) -> bool) -> Result<GroupRef, ApiError> {
        if let Some(group) = self.explicit_group(query)? {
            return Ok(group);
        }
        let found = self.local_groups().into_iter().find(|group| has(&group.state().read()));
        Ok(found.unwrap_or_else(|| self.group.clone()))
    }
}

/// The scope of the selected version of a flow, or else of its current one. `None` if the group does not have that version.
pub(super) fn scope_of(group: &GroupRef, flow: &FlowSelector) -> Option<Scope> {
    let state = group.state().read();
    let mut versions = state.plans_named(&flow.namespace, &flow.name);
    let selected = versions.find(|(key, _)| flow.version.as_ref().map_or_else(|| state.is_current_version(key), |v| key.version == *v));
    selected.map(|(_, plan)| plan.scope)
}
