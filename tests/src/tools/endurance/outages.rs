//! Which fault may keep a valid card out, where, and for how long. A door that stays shut for no such cause fails the run.

use super::model::{Check, Violation, site_of};
use crate::chaos::fault::{Fault, FaultTimes};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// The promise for a building with a spare and a third vote.
const TAKEOVER_MAX: Duration = Duration::from_secs(10);
/// For the only gateway of a building to start again, and for all its devices to return.
const RESTART_MAX: Duration = Duration::from_secs(30);
/// From the signal until a gateway of the previous release has stopped.
const OLDER_STOP_MAX: Duration = Duration::from_secs(3);
/// A card that was presented this long before a fault may still be on its way.
const IN_FLIGHT_MAX: Duration = Duration::from_secs(1);

/// The doors of a building may stay shut for the cards of a period.
pub struct Outage {
    pub site: String,
    pub cause: &'static str,
    pub from: Instant,
    /// `None` while it lasts.
    pub until: Option<Instant>,
}

#[derive(Default)]
pub struct Outages {
    /// The building of each gateway.
    pub sites: Vec<String>,
    pub periods: Vec<Outage>,
    /// The door and the time of each valid card or pass that did not get its opening in time.
    pub kept_out: Vec<(String, Instant)>,
}

impl Outages {
    pub fn add_fault(&mut self, fault: &Fault, times: FaultTimes) {
        let (cause, gateways) = match fault {
            Fault::Kill(gateways) => ("killed", gateways.clone()),
            Fault::PowerCut { indices, .. } => ("power_cut", indices.clone()),
            Fault::Restart(index) => ("restart", vec![*index]),
            Fault::Pause(index) => ("paused", vec![*index]),
            Fault::Disk { index, .. } => ("disk", vec![*index]),
            Fault::Replace { index, .. } => ("replacement", vec![*index]),
            Fault::Clock { indices, .. } if 2 * indices.len() > self.sites.len() => ("most_clocks_wrong", (0..self.sites.len()).collect()),
            Fault::LinksOf(cut_off, _) => ("cut_off_from_its_spare", self.split_buildings(cut_off)),
            Fault::Clock { .. } | Fault::OneLink { .. } | Fault::AllLinks(_) => return,
        };
        for gateway in gateways {
            let site = self.sites[gateway].clone();
            let has_spare = self.sites.iter().filter(|other| **other == site).count() > 1;
            let until = if has_spare { times.in_effect + TAKEOVER_MAX } else { times.ended + RESTART_MAX };
            self.periods.push(Outage { site, cause, from: times.began, until: Some(until) });
        }
    }

    /// Release 0.2.0 stops without handing over the groups that it leads, also those of other buildings, so an opening on its way is lost.
    pub fn add_stop_of_older_leader(&mut self, site: String, at: Instant) {
        self.periods.push(Outage { site, cause: "older_leader", from: at, until: Some(at + OLDER_STOP_MAX) });
    }

    /// The number of cards that each cause has kept out.
    pub fn count_by_cause(&self) -> BTreeMap<&'static str, usize> {
        let mut counts = BTreeMap::new();
        for (door, at) in &self.kept_out {
            *counts.entry(self.cause(door, *at).unwrap_or("none")).or_default() += 1;
        }
        counts
    }

    /// `began` is the start of the run, as in its log.
    pub fn check(&self, began: Instant) -> Vec<Violation> {
        let unexplained = self.kept_out.iter().filter(|(door, at)| self.cause(door, *at).is_none());
        unexplained
            .map(|(door, at)| (Check::Shut, format!("{door} kept a valid card out at {:.1} s", (*at - began).as_secs_f32())))
            .collect()
    }

    fn cause(&self, door: &str, at: Instant) -> Option<&'static str> {
        let is_active = |outage: &&Outage| outage.from <= at + IN_FLIGHT_MAX && outage.until.is_none_or(|until| at <= until);
        self.periods.iter().filter(|outage| outage.site == site_of(door)).find(is_active).map(|outage| outage.cause)
    }

    /// Those of the gateways whose building has another one on the far side of the cut.
    fn split_buildings(&self, cut_off: &[usize]) -> Vec<usize> {
        let others: Vec<&String> = (0..self.sites.len()).filter(|index| !cut_off.contains(index)).map(|index| &self.sites[index]).collect();
        cut_off.iter().copied().filter(|index| others.contains(&&self.sites[*index])).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chaos::faulty_link::LinkCondition::Cut;

    #[test]
    fn only_a_fault_of_the_own_building_explains_a_shut_door_and_with_a_spare_only_for_the_takeover() {
        let start = Instant::now();
        let at = |seconds: u64| start + Duration::from_secs(seconds);
        let wrong_clocks = |indices: Vec<usize>| Fault::Clock { indices, ahead_s: 120 };
        for (fault, door, second, is_explained) in [
            (Fault::Kill(vec![0]), "hq/door", 10, true),
            (Fault::Kill(vec![0]), "hq/door", 5, false),
            (Fault::Kill(vec![0]), "hq/door", 25, false),
            (Fault::Kill(vec![0]), "plant/door", 12, false),
            (Fault::Kill(vec![1]), "plant/door", 60, true),
            (Fault::Kill(vec![1]), "plant/door", 75, false),
            (Fault::LinksOf(vec![0], Cut), "hq/door", 12, true),
            (Fault::LinksOf(vec![0, 2], Cut), "hq/door", 12, false),
            (Fault::LinksOf(vec![1], Cut), "plant/door", 12, false),
            (wrong_clocks(vec![1]), "plant/door", 12, false),
            (wrong_clocks(vec![0, 2]), "plant/door", 12, true),
        ] {
            let sites = ["hq", "plant", "hq"].map(String::from).to_vec();
            let mut outages = Outages { sites, kept_out: vec![(door.into(), at(second))], ..Outages::default() };
            outages.add_fault(&fault, FaultTimes { began: at(10), in_effect: at(10), ended: at(40) });
            assert_eq!(outages.check(start).is_empty(), is_explained, "{fault}, {door} at {second} s");
        }
    }
}
