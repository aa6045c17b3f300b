//! What devices and API clients observed during a run, independently of what the gateways report about themselves.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::time::Instant;

/// The only gateway of a site was killed and then replaced, so its group has lost what it had not replicated yet.
#[derive(Clone, Debug)]
pub struct Death {
    pub site: String,
    /// Other sites have all that the group had committed at this time.
    pub replicated_upto: Instant,
    /// Start of the new gateway. Whatever the site acknowledged before came from the dead one.
    pub replaced_at: Instant,
}

impl Death {
    /// Whether something that `site` acknowledged at this time may be lost.
    pub fn may_have_lost(&self, site: &str, acknowledged_at: Instant) -> bool {
        self.site == site && (self.replicated_upto..self.replaced_at).contains(&acknowledged_at)
    }
}

/// A command that a door received.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReceivedCommand {
    pub id: String,
    pub command: String,
    /// The unit that the visit holds.
    pub unit: String,
    pub visit: u64,
}

#[derive(Default)]
pub struct Observations {
    inner: Mutex<Inner>,
}

#[derive(Default)]
struct Inner {
    /// The site and the time of each event that a gateway acknowledged, by its number.
    events: BTreeMap<u64, (String, Instant)>,
    /// Numbers of visits whose start a gateway acknowledged.
    visits: BTreeSet<u64>,
    commands: Vec<ReceivedCommand>,
}

impl Observations {
    pub fn record_event(&self, event: u64, site: &str) {
        self.lock().events.insert(event, (site.into(), Instant::now()));
    }
    pub fn record_visit(&self, visit: u64) {
        self.lock().visits.insert(visit);
    }
    pub fn record_command(&self, command: ReceivedCommand) {
        self.lock().commands.push(command);
    }
    pub fn events(&self) -> BTreeSet<u64> {
        self.lock().events.keys().copied().collect()
    }
    /// The events that a gateway acknowledged just before its death, after the last one that `is_kept`: a log loses only its end.
    pub fn events_lost_with_gateways(&self, deaths: &[Death], is_kept: impl Fn(u64) -> bool) -> BTreeSet<u64> {
        let (inner, mut lost) = (self.lock(), BTreeSet::new());
        for death in deaths {
            let at_risk = inner.events.iter().filter(|(_, (site, at))| death.may_have_lost(site, *at)).map(|(number, _)| *number);
            lost.extend(at_risk.rev().take_while(|number| !is_kept(*number)));
        }
        lost
    }
    pub fn visits(&self) -> BTreeSet<u64> {
        self.lock().visits.clone()
    }
    pub fn command_count(&self) -> usize {
        self.lock().commands.len()
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
    }

    /// Violations of two rules: a door opens at most once per visit, and a unit belongs to one visit at a time.
    pub fn violations(&self) -> Vec<String> {
        violations(&self.lock().commands)
    }
}

/// `open` starts the use of a unit and `close` ends it. `close` may be repeated, `open` may not.
fn violations(commands: &[ReceivedCommand]) -> Vec<String> {
    let mut violations = Vec::new();
    let mut openings: BTreeMap<u64, usize> = BTreeMap::new();
    let mut holders: BTreeMap<&str, u64> = BTreeMap::new();
    for ReceivedCommand { command, unit, visit, .. } in commands {
        match &**command {
            "open" => {
                *openings.entry(*visit).or_default() += 1;
                if let Some(previous) = holders.insert(unit, *visit).filter(|previous| previous != visit) {
                    violations.push(format!("unit {unit} was given to visit {visit} before visit {previous} had left"));
                }
            }
            "close" => {
                if holders.get(&**unit) == Some(visit) {
                    holders.remove(&**unit);
                }
            }
            // After the replacement of a dead gateway.
            "resume" => {}
            other => violations.push(format!("a door received the unexpected command `{other}`")),
        }
    }
    let repeated = openings.into_iter().filter(|(_, count)| *count > 1);
    violations.extend(repeated.map(|(visit, count)| format!("the door was opened {count} times for visit {visit}")));
    violations
}

#[cfg(test)]
mod tests {
    use super::*;

    fn received(command: &str, unit: &str, visit: u64) -> ReceivedCommand {
        ReceivedCommand { id: String::new(), command: command.into(), unit: unit.into(), visit }
    }

    #[test]
    fn only_the_last_events_of_a_dead_gateway_count_as_lost_with_it() {
        let start = Instant::now();
        let at = |seconds: u64| start + std::time::Duration::from_secs(seconds);
        let observations = Observations::default();
        let sites = ["hq", "hq", "hq", "hq", "depot", "hq", "hq"];
        observations.lock().events.extend((1..).zip(sites).map(|(number, site)| (number, (site.to_owned(), at(number)))));
        let deaths = [Death { site: "hq".into(), replicated_upto: at(2), replaced_at: at(7) }];
        let lost = |deaths: &[Death], kept: &[u64]| Vec::from_iter(observations.events_lost_with_gateways(deaths, |n| kept.contains(&n)));
        assert_eq!(lost(&deaths, &[]), [2, 3, 4, 6], "not what was replicated, nor events of other sites or of the new gateway");
        assert_eq!(lost(&deaths, &[3]), [4, 6], "not a gap");
        assert!(lost(&deaths, &[6]).is_empty() && lost(&[], &[]).is_empty());
    }

    #[test]
    fn shared_units_and_repeated_openings_are_detected() {
        let valid = [
            received("open", "a", 1),
            received("open", "b", 2),
            received("close", "a", 1),
            received("close", "a", 1),
            received("open", "a", 3),
        ];
        assert_eq!(violations(&valid), Vec::<String>::new());
        assert_eq!(violations(&[received("open", "a", 1), received("open", "a", 2)]).len(), 1);
        let repeated = [received("open", "a", 1), received("close", "a", 1), received("open", "a", 1)];
        assert_eq!(violations(&repeated), ["the door was opened 2 times for visit 1"]);
        // A repeated `close` of the previous visit does not free the unit of the current one.
        let late = [
            received("open", "a", 1),
            received("close", "a", 1),
            received("open", "a", 2),
            received("close", "a", 1),
            received("open", "a", 3),
        ];
        assert_eq!(violations(&late).len(), 1);
    }
}
