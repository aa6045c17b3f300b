//! A stand-in is a gateway of another site that has the quorum of a site group, usually after the site's only gateway was removed. Other
//! replicas may not know that, and would take the group for lost. So the mesh records the stand-in before it gets the quorum, and
//! `super::incarnation` waits for it.

use super::{Members, MembershipError};
use spalla_consensus::ReplicaStatus;
use spalla_engine::Command;
use spalla_engine::command::MemberCommand;
use spalla_engine::state::roster::Roster;
use spalla_shared::id::{GroupId, NodeId, SiteId};
use std::collections::BTreeSet;

impl Members {
    /// Must succeed before the group of `site` gets these `voters`. Needs the mesh group only if most of them are at other sites.
    pub(super) async fn record_stand_ins(&self, site: &SiteId, roster: &Roster, voters: &BTreeSet<NodeId>) -> Result<(), MembershipError> {
        let is_elsewhere = |node: &NodeId| roster.members.get(node).is_some_and(|member| member.site != *site);
        let elsewhere: Vec<NodeId> = voters.iter().copied().filter(is_elsewhere).collect();
        if elsewhere.len() * 2 <= voters.len() || !crate::legacy::records_stand_ins(&self.group.state().read()) {
            return Ok(());
        }
        let membership_index = self.mesh()?.membership_index(&GroupId::of_site(site)).ok_or_else(MembershipError::not_leader)?;
        for node in elsewhere {
            self.group.propose(Command::Member(MemberCommand::RecordStandIn { site: site.clone(), node, membership_index })).await?.reply?;
        }
        Ok(())
    }

    /// Names the stand-in, if `drained` is the only gateway of its site.
    pub(super) fn stand_in_warning(&self, drained: NodeId) -> Option<String> {
        let roster = self.group.state().read().membership().clone();
        let site = &roster.members.get(&drained)?.site;
        let is_last = roster.members.values().filter(|member| member.site == *site).count() == 1;
        let (_, node) = roster.stand_ins.iter().filter_map(|(node, sites)| Some((sites.get(site)?, *node))).max()?;
        is_last.then(|| format!("{} stands in for {site}: keep it running until a new gateway there has caught up", self.name_of(node)))
    }
}

/// The stand-ins of `site`, except those of which `replica` knows that they have returned their vote, or never got it.
pub(super) fn possible_stand_ins(site: &SiteId, roster: &Roster, replica: &ReplicaStatus) -> Vec<NodeId> {
    let may_vote =
        |node: &NodeId, index: u64| replica.membership_index <= index || replica.voters.iter().any(|voters| voters.contains(node));
    roster.stand_ins.iter().filter_map(|(node, sites)| may_vote(node, *sites.get(site)?).then_some(*node)).collect()
}
