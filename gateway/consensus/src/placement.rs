//! The initial members of each group. Derived from the configuration alone, so that all gateways compute the same result.

use crate::transport::peers::Gateway;
use spalla_shared::id::{GroupId, NodeId, SiteId, derived_u64};
use std::collections::BTreeSet;

/// With an odd number of voters, just under half of them can fail. More than five only make each commit slower.
pub const VOTERS_MAX: usize = 5;
/// The fewest voters that can lose one. Two voters need each other, so they fail twice as often as one.
pub const VOTERS_FOR_FAILOVER: usize = 3;
/// Gateways of other sites with a replica of a site group: it survives a fire at the site, and the loss of one replica.
const REMOTE_REPLICA_COUNT: usize = 2;

/// A group and its initial members. Equal on all gateways: each voter bootstraps an empty group with it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupPlacement {
    pub id: GroupId,
    pub voters: Vec<NodeId>,
    pub learners: Vec<NodeId>,
}

impl GroupPlacement {
    /// The mesh group and one group for each site.
    pub fn all(gateways: &[Gateway]) -> Vec<Self> {
        let sites: BTreeSet<&SiteId> = gateways.iter().map(|gateway| &gateway.site).collect();
        std::iter::once(Self::mesh(gateways)).chain(sites.into_iter().map(|site| Self::site(site, gateways))).collect()
    }

    /// The mesh group: the first gateway of each of the first five sites votes. With fewer than three sites, further gateways make up three
    /// voters. Of two gateways, only the first one votes.
    pub fn mesh(gateways: &[Gateway]) -> Self {
        let mut sites: BTreeSet<&SiteId> = BTreeSet::new();
        let (mut voters, mut learners) = (Vec::new(), Vec::new());
        for gateway in gateways {
            if voters.len() < VOTERS_MAX && sites.insert(&gateway.site) {
                voters.push(gateway.node);
            } else {
                learners.push(gateway.node);
            }
        }
        let lacking = VOTERS_FOR_FAILOVER.saturating_sub(voters.len());
        voters.extend(learners.drain(..lacking.min(learners.len())));
        Self { id: GroupId::mesh(), voters, learners }.without_second_voter()
    }

    /// A site group: the site's own gateways vote, two gateways of other sites are learners. If the site has an even number of voters, the
    /// first of those two votes as well; otherwise the site could not lose any gateway.
    pub fn site(site: &SiteId, gateways: &[Gateway]) -> Self {
        let id = GroupId::of_site(site);
        let own: Vec<NodeId> = gateways.iter().filter(|gateway| gateway.site == *site).map(|gateway| gateway.node).collect();
        let (mut voters, mut learners) = (own.clone(), Vec::new());
        learners.extend(voters.drain(own.len().min(VOTERS_MAX)..));
        let mut remote = remote_replicas(site, gateways.iter().map(|gateway| (gateway.node, &gateway.site))).into_iter();
        if voters.len() % 2 == 0 {
            voters.extend(remote.next());
        }
        learners.extend(remote);
        Self { id, voters, learners }.without_second_voter()
    }

    fn without_second_voter(mut self) -> Self {
        if self.voters.len() == 2 {
            self.learners.extend(self.voters.pop());
        }
        self
    }

    pub fn contains(&self, node: NodeId) -> bool {
        self.voters.contains(&node) || self.learners.contains(&node)
    }
}

/// The gateways of other sites that hold a replica of the group of `site`. Chosen by a hash, so that replicas are spread over the mesh and
/// all gateways agree; at different sites if there are enough.
pub fn remote_replicas<'a>(site: &SiteId, gateways: impl Iterator<Item = (NodeId, &'a SiteId)>) -> Vec<NodeId> {
    let id = GroupId::of_site(site);
    let mut others: Vec<(NodeId, &SiteId)> = gateways.filter(|(_, other)| *other != site).collect();
    others.sort_by_key(|(node, _)| (derived_u64(&id, node.0, 0, "copies"), *node));
    let mut sites = BTreeSet::new();
    let (one_per_site, rest): (Vec<_>, Vec<_>) = others.into_iter().partition(|(_, site)| sites.insert(*site));
    one_per_site.into_iter().chain(rest).map(|(node, _)| node).take(REMOTE_REPLICA_COUNT).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn gateways(sites: &[&str]) -> Vec<Gateway> {
        let gateway = |(node, site): (u64, &&str)| Gateway { node: NodeId(node), site: SiteId::new(site), address: String::new() };
        (1..).zip(sites).map(gateway).collect()
    }

    #[test]
    fn each_site_has_its_own_group_with_replicas_at_two_other_sites() {
        let all = gateways(&["hq", "plant", "depot", "lab"]);
        let plans = GroupPlacement::all(&all);
        assert_eq!(plans.len(), 5);
        for (plan, gateway) in plans.iter().skip(1).zip([3, 1, 4, 2]) {
            assert_eq!((plan.voters.clone(), plan.learners.len()), (vec![NodeId(gateway)], 2), "{plan:?}");
            assert!(!plan.learners.contains(&NodeId(gateway)));
        }
        let mut turned = all.clone();
        turned.reverse();
        assert_eq!(
            GroupPlacement::site(&"hq".into(), &all),
            GroupPlacement::site(&"hq".into(), &turned),
            "the order of the list has no influence"
        );
    }

    #[test]
    fn two_gateways_of_a_site_get_a_third_voter_elsewhere() {
        let plan = GroupPlacement::site(&"hq".into(), &gateways(&["hq", "hq", "plant", "depot"]));
        assert_eq!((plan.voters.len(), plan.learners.len()), (3, 1), "{plan:?}");
        let three = GroupPlacement::site(&"hq".into(), &gateways(&["hq", "hq", "hq", "plant"]));
        assert_eq!((three.voters.len(), three.learners), (3, vec![NodeId(4)]));
        let only = GroupPlacement::site(&"hq".into(), &gateways(&["hq", "hq"]));
        assert_eq!((only.voters.len(), only.learners.len()), (1, 1), "there is no other site");
    }

    #[test]
    fn no_group_starts_with_two_voters() {
        let layouts: [(&[&str], usize); 5] =
            [(&["hq"], 1), (&["hq", "plant"], 1), (&["hq", "hq"], 1), (&["hq", "hq", "plant"], 3), (&["hq", "hq", "hq"], 3)];
        for (sites, mesh_voters) in layouts {
            let plans = GroupPlacement::all(&gateways(sites));
            assert_eq!((plans[0].voters.len(), plans[0].learners.len()), (mesh_voters, sites.len() - mesh_voters), "{sites:?}");
            assert!(plans.iter().all(|plan| plan.voters.len() != 2), "{plans:?}");
        }
    }
}
