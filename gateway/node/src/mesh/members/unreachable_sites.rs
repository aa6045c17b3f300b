//! Detects sites that the leader of the mesh cannot reach. It records them in the log if they share an area with anti-passback, because
//! until they reconnect it is unknown who is inside. Each site reports by itself when all its events have reached the mesh.

use spalla_consensus::{GroupRef, Member};
use spalla_engine::doors::presence;
use spalla_engine::{AntiPassbackCommand, Command, State};
use spalla_shared::id::{NodeId, SiteId};
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

/// Since when each site has been unreachable for this leader. A new leader has had no contact with any site yet.
#[derive(Default)]
pub struct UnreachableSites(BTreeMap<SiteId, Instant>);

impl UnreachableSites {
    /// Records sites without contact for `timeout` in the log of the mesh group. Leader only.
    pub async fn report(&mut self, group: &GroupRef, timeout: Duration) {
        let members = group.members();
        let sites = self.detect(group.node(), &group.state().read(), &members, timeout, Instant::now());
        for site in sites {
            tracing::warn!(%site, "site unreachable; anti-passback areas that it shares follow their when_unreachable rule");
            if let Err(error) = group.propose(Command::AntiPassback(AntiPassbackCommand::SiteUnreachable { site })).await {
                tracing::debug!(%error, "cannot record yet that the site is unreachable");
            }
        }
    }

    /// Sites to record as unreachable: without contact for `timeout`, and not recorded yet.
    fn detect(&mut self, own: NodeId, state: &State, members: &[Member], timeout: Duration, now: Instant) -> Vec<SiteId> {
        let mut shared = presence::sites_sharing_areas(state);
        shared.retain(|site| state.has_member_at(site));
        let responded =
            |member: &&Member| member.node == own || member.last_contact_ms.is_some_and(|age| u128::from(age) <= timeout.as_millis());
        let site_of = |member: &Member| state.mesh_member(&member.node).map(|member| member.site.clone());
        let reachable: BTreeSet<SiteId> = members.iter().filter(responded).filter_map(site_of).collect();
        // A site whose last contact is known has been unreachable since then.
        let has_known_contact = |site: &SiteId| {
            members.iter().filter(|member| site_of(member).as_ref() == Some(site)).all(|member| member.last_contact_ms.is_some())
        };
        self.0.retain(|site, _| shared.contains(site) && !reachable.contains(site));
        let without_contact = shared.into_iter().filter(|site| !reachable.contains(site));
        let timed_out = without_contact
            .filter(|site| has_known_contact(site) || now.duration_since(*self.0.entry(site.clone()).or_insert(now)) >= timeout);
        timed_out.filter(|site| !state.lacks_passages_of(site)).collect()
    }

    /// Called when another gateway is the leader: the times noted here are no longer valid.
    pub fn clear(&mut self) {
        self.0.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_engine::state::roster::{Member as Listed, VotingPolicy};
    use spalla_shared::id::GroupId;
    use spalla_shared::resource::{AntiPassback, Area, PassbackRule, WhenUnreachable};
    use spalla_shared::time::Timestamp;

    const TIMEOUT: Duration = Duration::from_secs(1);

    /// Gateway 1 at `hq`, 2 and 3 at `plant`, 4 at `depot`; `hq` and `plant` share an area.
    fn campus() -> State {
        let mut state = State::new(GroupId::mesh());
        for (node, site) in [(1, "hq"), (2, "plant"), (3, "plant"), (4, "depot")] {
            let listed =
                Listed { site: site.into(), address: format!("h{node}:1").into(), voting: VotingPolicy::Auto, joined_at: Timestamp(0) };
            state.roster.members.insert(NodeId(node), listed);
        }
        let anti_passback = Some(AntiPassback { rule: PassbackRule::Hard, when_unreachable: WhenUnreachable::Deny });
        let area = Area { name: "floor".into(), doors: vec!["hq/door".into(), "plant/door".into()], anti_passback, ..Area::default() };
        state.areas.insert(area.name.clone(), area);
        state
    }

    fn members(contact_ages_ms: [Option<u64>; 4]) -> Vec<Member> {
        let member = |(at, last_contact_ms)| Member { node: NodeId(at), voter: true, address: String::new(), lag: None, last_contact_ms };
        (1..).zip(contact_ages_ms).map(member).collect()
    }

    #[test]
    fn site_is_unreachable_after_the_timeout_without_contact_to_any_of_its_gateways() {
        let (mut state, mut unreachable, began) = (campus(), UnreachableSites::default(), Instant::now());
        let mut detect = |state: &State, contact_ages_ms, after: u64| {
            unreachable.detect(NodeId(1), state, &members(contact_ages_ms), TIMEOUT, began + Duration::from_millis(after))
        };
        // The leader was just elected, and has had no contact with any gateway.
        assert!(detect(&state, [None; 4], 0).is_empty());
        assert!(detect(&state, [None; 4], 999).is_empty());
        assert_eq!(detect(&state, [None; 4], 1_000), ["plant".into()], "the depot shares no area");
        assert!(detect(&state, [None, Some(1_000), None, None], 1_900).is_empty());
        assert!(detect(&state, [None, Some(1_001), None, None], 2_000).is_empty(), "the other gateway may be reachable");
        assert_eq!(detect(&state, [None, Some(1_001), Some(2_000), None], 2_000), ["plant".into()]);
        assert!(detect(&state, [None, Some(2_002), Some(3), None], 2_001).is_empty(), "one reachable gateway of two is enough");
        assert!(detect(&state, [None, None, None, None], 3_000).is_empty());
        state.anti_passback.unreachable_sites.insert("plant".into());
        assert!(detect(&state, [None, None, None, None], 9_000).is_empty(), "already recorded");
    }
}
