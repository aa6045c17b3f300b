//! Which failures each building survives. [`Layout::survival_of`] is the only place that says so, and it reads nothing but its layout.

use super::reconcile::{gateways_at, planned_site_voters};
use spalla_api::mesh::spares::{GatewayLoss, LossOutcome, SerialPort, Survival, SurvivalChange};
use spalla_engine::state::roster::{Member, Roster, VotingPolicy};
use spalla_shared::id::{NodeId, SiteId};
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default)]
pub struct Layout {
    pub roster: Roster,
    /// The voters of each site group. Those of a missing one are taken to be as planned.
    pub voters: BTreeMap<SiteId, BTreeSet<NodeId>>,
    /// Gateways that have failed already.
    pub down: BTreeSet<NodeId>,
    pub addresses: BTreeMap<SiteId, String>,
    /// Running gateways to which the address of their site would not move.
    pub without_address: BTreeSet<NodeId>,
    pub serial_ports: BTreeSet<SerialPort>,
    /// It has no doors.
    pub witness: Option<SiteId>,
}

impl Layout {
    /// Of all buildings with a gateway.
    pub fn survival(&self) -> Vec<Survival> {
        self.buildings().iter().filter_map(|site| self.survival_of(site)).collect()
    }

    /// `None` for a building without a gateway.
    pub fn survival_of(&self, site: &SiteId) -> Option<Survival> {
        let own = gateways_at(site, &self.roster);
        if own.is_empty() {
            return None;
        }
        let voters = self.voters.get(site).cloned();
        let voters = voters.unwrap_or_else(|| planned_site_voters(site, &self.roster, &BTreeSet::new(), &self.down));
        let outcome_without = |lost: &[NodeId]| {
            let runs = |node: &NodeId| self.roster.members.contains_key(node) && !self.down.contains(node) && !lost.contains(node);
            if !own.iter().any(runs) {
                LossOutcome::No
            } else if voters.iter().filter(|voter| runs(voter)).count() * 2 > voters.len() {
                LossOutcome::Yes
            } else {
                LossOutcome::ByHand
            }
        };
        let loss_of = |lost: &NodeId| {
            let takes_devices = |node: &NodeId| node != lost && !self.down.contains(node) && !self.without_address.contains(node);
            let outcome = if own.iter().any(takes_devices) { outcome_without(&[*lost]) } else { LossOutcome::No };
            GatewayLoss { node: *lost, outcome }
        };
        let has_address = self.addresses.contains_key(site) && !own.iter().any(|node| self.without_address.contains(node));
        let elsewhere: Vec<NodeId> = self.roster.members.keys().copied().filter(|node| !own.contains(node)).collect();
        Some(Survival {
            site: site.clone(),
            gateways: own.iter().map(loss_of).collect(),
            // No one may take over from a voter that is only cut off.
            line: (!elsewhere.is_empty()).then(|| outcome_without(&elsewhere) == LossOutcome::Yes),
            lacks_address: own.len() > 1 && !has_address,
            serial_ports: self.serial_ports.iter().filter(|port| own.contains(&port.gateway)).cloned().collect(),
        })
    }

    /// The buildings that still run, but have used up a spare: the loss of a further gateway would now do more harm than planned.
    pub fn sites_without_spare(&self) -> Vec<SiteId> {
        let repaired = Self { down: BTreeSet::new(), ..self.clone() };
        let has_lost_spare = |now: &Survival| {
            let planned = repaired.survival_of(&now.site).map(|survival| survival.gateways).unwrap_or_default();
            now.gateways.iter().zip(planned).any(|(loss, planned)| !self.down.contains(&loss.node) && loss.outcome > planned.outcome)
        };
        self.survival().into_iter().filter(has_lost_spare).map(|survival| survival.site).collect()
    }

    pub fn changes_with(&self, node: NodeId, site: &SiteId) -> Vec<SurvivalChange> {
        let mut roster = self.roster.clone();
        roster.members.insert(node, Member { site: site.clone(), address: "".into(), voting: VotingPolicy::Auto, joined_at: Timestamp(0) });
        self.changes_to(roster)
    }

    pub fn changes_without(&self, node: NodeId) -> Vec<SurvivalChange> {
        let mut roster = self.roster.clone();
        roster.members.remove(&node);
        self.changes_to(roster)
    }

    /// Compares the layouts as they are when all their gateways run.
    fn changes_to(&self, roster: Roster) -> Vec<SurvivalChange> {
        let before = Self { down: BTreeSet::new(), ..self.clone() };
        let plan =
            |(site, current): (&SiteId, &BTreeSet<NodeId>)| (site.clone(), planned_site_voters(site, &roster, current, &before.down));
        let voters = before.voters.iter().map(plan).collect();
        let after = Self { roster, voters, ..before.clone() };
        let sites: BTreeSet<SiteId> = before.buildings().into_iter().chain(after.buildings()).collect();
        let compare = |site: SiteId| SurvivalChange { before: before.survival_of(&site), after: after.survival_of(&site), site };
        sites.into_iter().map(compare).filter(|change| change.before != change.after).collect()
    }

    fn buildings(&self) -> BTreeSet<SiteId> {
        self.roster.members.values().map(|member| member.site.clone()).filter(|site| self.witness.as_ref() != Some(site)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Gateways 1, 2 and so on at these sites. `hq` has a working address.
    fn layout(sites: &[&str], down: &[u64]) -> Layout {
        let member =
            |site: &&str| Member { site: SiteId::new(site), address: "".into(), voting: VotingPolicy::Auto, joined_at: Timestamp(0) };
        Layout {
            roster: Roster { members: (1..).map(NodeId).zip(sites.iter().map(member)).collect(), ..Roster::default() },
            down: down.iter().copied().map(NodeId).collect(),
            addresses: [(hq(), "10.0.0.10".into())].into(),
            witness: Some(SiteId::new("witness")),
            ..Layout::default()
        }
    }

    fn hq() -> SiteId {
        SiteId::new("hq")
    }

    fn line(layout: &Layout) -> String {
        layout.survival_of(&hq()).expect("a gateway").to_string().replace("survives the loss of: ", "")
    }

    #[test]
    fn each_layout_survives_what_its_voters_allow() {
        let table: [(&[&str], &[u64], &str, bool); 10] = [
            (&["hq"], &[], "gateway 1 no", false),
            (&["hq", "clinic"], &[2], "gateway 1 no, the line yes", false),
            (&["hq", "hq"], &[], "gateway 1 by hand, gateway 2 yes", false),
            (&["hq", "hq"], &[2], "gateway 1 no, gateway 2 yes", true),
            (&["hq", "hq", "witness"], &[], "gateway 1 yes, gateway 2 yes, the line yes", false),
            (&["hq", "hq", "witness"], &[3], "gateway 1 by hand, gateway 2 by hand, the line yes", true),
            (&["hq", "hq", "witness"], &[1], "gateway 1 yes, gateway 2 no, the line no", true),
            (&["hq", "hq", "plant", "depot"], &[3], "gateway 1 yes, gateway 2 yes, the line yes", false),
            (&["hq", "hq", "hq"], &[], "gateway 1 yes, gateway 2 yes, gateway 3 yes", false),
            (&["hq", "hq", "hq"], &[3], "gateway 1 by hand, gateway 2 by hand, gateway 3 yes", true),
        ];
        for (sites, down, expected, lacks_spare) in table {
            let layout = layout(sites, down);
            assert_eq!(line(&layout), expected, "{sites:?} without {down:?}");
            assert_eq!(layout.sites_without_spare().contains(&hq()), lacks_spare, "{sites:?} without {down:?}");
        }
    }

    #[test]
    fn two_voters_a_missing_address_and_a_serial_port_are_shown() {
        let mut old = layout(&["hq", "hq"], &[]);
        old.voters.insert(hq(), [NodeId(1), NodeId(2)].into());
        old.addresses.clear();
        old.serial_ports.insert(SerialPort { gateway: NodeId(1), port: "/dev/ttyUSB0".into() });
        assert_eq!(
            line(&old),
            "gateway 1 by hand, gateway 2 by hand; no address moves between its gateways, so devices with one address stay with theirs; \
             single point of failure: /dev/ttyUSB0 at gateway 1"
        );
    }

    #[test]
    fn a_gateway_to_which_the_address_would_not_move_is_no_spare() {
        let table: [(&[&str], &[u64], &str); 4] = [
            (&["hq", "hq", "witness"], &[1], "gateway 1 yes, gateway 2 no, the line yes"),
            (&["hq", "hq", "witness"], &[1, 2], "gateway 1 no, gateway 2 no, the line yes"),
            (&["hq", "hq"], &[2], "gateway 1 no, gateway 2 yes"),
            (&["hq", "hq", "hq"], &[3], "gateway 1 yes, gateway 2 yes, gateway 3 yes"),
        ];
        for (sites, without_address, expected) in table {
            let layout = Layout { without_address: without_address.iter().copied().map(NodeId).collect(), ..layout(sites, &[]) };
            assert!(line(&layout).starts_with(&format!("{expected}; no address moves")), "{sites:?}: {}", line(&layout));
        }
    }

    #[test]
    fn adding_a_gateway_never_lowers_what_a_building_survives() {
        const SITES: [&str; 3] = ["hq", "plant", "witness"];
        // All orders in which five gateways can join at three sites.
        for order in 0..SITES.len().pow(5) {
            let mut sites = vec!["hq"];
            for step in 0..5 {
                let mut before = layout(&sites, &[]);
                let plan = |site: SiteId| (site.clone(), planned_site_voters(&site, &before.roster, &BTreeSet::new(), &BTreeSet::new()));
                before.voters = before.buildings().into_iter().map(plan).collect();
                sites.push(SITES[order / SITES.len().pow(step) % SITES.len()]);
                for change in before.changes_with(NodeId(u64::from(step) + 2), &SiteId::new(sites[sites.len() - 1])) {
                    let after = change.after.expect("a gateway");
                    let earlier = change.before.map(|survival| survival.gateways).unwrap_or_default();
                    assert!(earlier.iter().zip(&after.gateways).all(|(earlier, now)| now.outcome <= earlier.outcome), "{sites:?}: {after}");
                    assert!(after.gateways.len() == 1 || after.gateways[after.gateways.len() - 1].outcome == LossOutcome::Yes, "{sites:?}");
                    assert_ne!(after.line, Some(false), "{sites:?}");
                }
            }
        }
    }

    #[test]
    fn the_removal_of_a_witness_changes_the_pair_that_needs_it() {
        let changes = layout(&["hq", "hq", "witness"], &[]).changes_without(NodeId(3));
        let after: Vec<String> = changes.iter().filter_map(|change| Some(change.after.as_ref()?.to_string())).collect();
        assert_eq!(after, ["survives the loss of: gateway 1 by hand, gateway 2 yes"]);
    }
}
