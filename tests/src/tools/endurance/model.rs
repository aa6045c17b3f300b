//! What people and devices have done and received, and the checks of it. Uses no code of the engine, and does no I/O.

use crate::chaos::observations::Death;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

/// After the acknowledgement of a card: an opening expires within 3 s, and the simulated door may have to wait for a processor.
pub const OPENING_DELAY_MAX: Duration = Duration::from_secs(5);
/// An older event must open nothing, if it has its time.
const EVENT_AGE_MAX: Duration = Duration::from_secs(10);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Check {
    WithoutRight,
    Twice,
    Late,
    /// A door has kept a valid card out, and no fault explains it.
    Shut,
    Leaver,
    Mode,
    RollCall,
    Lost,
    /// Something was not completed after the last fault, or never happened.
    Progress,
    /// A gateway has panicked, or has stopped without an error message.
    Process,
}

pub type Violation = (Check, String);

/// A card or a pass at a reader.
#[derive(Clone)]
pub struct Presentation {
    pub holder: String,
    /// By rules and passes, before any [`Ban`].
    pub is_entitled: bool,
    pub has_time: bool,
    pub at: Instant,
    pub acknowledged_at: Option<Instant>,
}

/// Of one badge at one door, each in the order of time.
#[derive(Default)]
pub struct Uses {
    pub presentations: Vec<Presentation>,
    pub openings: Vec<Instant>,
}

/// From the confirmation of a lockdown, a dismissal or a check-out until somebody asks for its end.
pub struct Ban {
    pub from: Instant,
    pub until: Option<Instant>,
}

/// Something that a building has acknowledged.
pub struct Fact<T> {
    pub site: &'static str,
    pub value: T,
    pub at: Instant,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    Normal,
    LockedDown,
    Released,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Employment {
    Active,
    Left,
    Erased,
}

#[derive(Default)]
pub struct Model {
    /// By door and badge. The badge is empty at a relay, which does not learn for whom it opens.
    pub uses: BTreeMap<(String, String), Uses>,
    /// By site or holder.
    pub bans: BTreeMap<String, Vec<Ban>>,
    /// By holder: whether they are inside. `None`: either is correct, as for a visit that was given up.
    pub positions: BTreeMap<String, Fact<Option<bool>>>,
    /// By id: whether the visitor has checked out.
    pub visits: BTreeMap<String, Fact<bool>>,
    pub people: BTreeMap<String, Employment>,
    pub deaths: Vec<Death>,
}

/// What one gateway reports after the last fault.
#[derive(Default)]
pub struct Found {
    pub site: &'static str,
    /// By id: whether the person is active.
    pub people: BTreeMap<String, bool>,
    /// Whose cards the other access control system has.
    pub in_system: BTreeSet<String>,
    pub roll_call: BTreeSet<String>,
    /// By door: the number of recorded decisions.
    pub decisions: BTreeMap<String, usize>,
    /// By id: whether the visitor is checked in.
    pub visits: BTreeMap<String, bool>,
}

pub fn site_of(door: &str) -> &str {
    door.split_once('/').map_or(door, |(site, _)| site)
}

impl Presentation {
    fn is_current(&self, at: Instant) -> bool {
        let limits = [self.acknowledged_at, self.has_time.then_some(self.at + EVENT_AGE_MAX)];
        self.at <= at && limits.into_iter().flatten().all(|limit| at <= limit + OPENING_DELAY_MAX)
    }
}

impl Model {
    pub fn ban(&mut self, subject: &str, from: Instant) {
        self.bans.entry(subject.into()).or_default().push(Ban { from, until: None });
    }

    pub fn is_locked_down(&self, site: &str) -> bool {
        self.bans.get(site).and_then(|bans| bans.last()).is_some_and(|ban| ban.until.is_none())
    }

    /// A ban counts if it was in force during all the time in which the gateway can have decided.
    pub fn may_open(&self, door: &str, shown: &Presentation) -> bool {
        let site = site_of(door);
        let is_decided_before = |limit: Instant| shown.acknowledged_at.is_some_and(|at| at < limit);
        let is_lost =
            |ban: &Ban| self.deaths.iter().any(|death| death.may_have_lost(site, ban.from) && !is_decided_before(death.replaced_at));
        let mut bans = [site, shown.holder.as_str()].into_iter().filter_map(|subject| self.bans.get(subject)).flatten();
        shown.is_entitled && !bans.any(|ban| ban.from <= shown.at && ban.until.is_none_or(is_decided_before) && !is_lost(ban))
    }

    /// Each opening needs a presentation of its own that is current and may open the door.
    pub fn check_openings(&self) -> Vec<Violation> {
        let mut violations = Vec::new();
        for ((door, badge), uses) in &self.uses {
            let mut unused: Vec<&Presentation> = uses.presentations.iter().filter(|shown| self.may_open(door, shown)).collect();
            for at in &uses.openings {
                if let Some(index) = unused.iter().position(|shown| shown.is_current(*at)) {
                    unused.remove(index);
                    continue;
                }
                let Some(last) = uses.presentations.iter().rfind(|shown| shown.at <= *at) else {
                    violations.push((Check::WithoutRight, format!("{door} opened for `{badge}`, which was not presented")));
                    continue;
                };
                let check = match (self.may_open(door, last), last.is_current(*at)) {
                    (false, _) => Check::WithoutRight,
                    (true, true) => Check::Twice,
                    (true, false) => Check::Late,
                };
                violations.push((check, format!("{door} opened {:?} after {} was at its reader", *at - last.at, last.holder)));
            }
        }
        violations
    }

    /// `modes`: as the doors themselves have them.
    pub fn check_modes(&self, modes: &BTreeMap<String, Mode>) -> Vec<Violation> {
        let check = |(door, mode): (&String, &Mode)| {
            let wanted = if self.is_locked_down(site_of(door)) { Mode::LockedDown } else { Mode::Normal };
            (*mode != wanted).then(|| (Check::Mode, format!("{door} is {mode:?} instead of {wanted:?}")))
        };
        modes.iter().filter_map(check).collect()
    }

    pub fn check_gateway(&self, found: &Found) -> Vec<Violation> {
        [self.check_people(found), self.check_roll_call(found), self.check_records(found)].concat()
    }

    pub fn may_be_lost(&self, site: &str, acknowledged_at: Instant) -> bool {
        self.deaths.iter().any(|death| death.may_have_lost(site, acknowledged_at))
    }

    fn check_people(&self, found: &Found) -> Vec<Violation> {
        let check = |(id, employment): (&String, &Employment)| {
            let (active, in_system) = (found.people.get(id).copied(), found.in_system.contains(id));
            let check = match (*employment, active, in_system) {
                (Employment::Active, Some(true), true) | (Employment::Left, Some(false), false) | (Employment::Erased, None, false) => {
                    return None;
                }
                (Employment::Active, ..) | (_, None | Some(false), false) => Check::Lost,
                _ => Check::Leaver,
            };
            Some((check, format!("{id} is {employment:?}; active at {}: {active:?}, in the other system: {in_system}", found.site)))
        };
        self.people.iter().filter_map(check).collect()
    }

    fn check_roll_call(&self, found: &Found) -> Vec<Violation> {
        let holders: BTreeSet<&String> = self.positions.keys().chain(&found.roll_call).collect();
        let check = |holder: &String| {
            let is_inside = match self.positions.get(holder).filter(|position| position.site == found.site) {
                Some(position) if self.may_be_lost(position.site, position.at) => return None,
                Some(position) => position.value?,
                None => false,
            };
            let problem = if is_inside { "lacks" } else { "wrongly has" };
            (is_inside != found.roll_call.contains(holder))
                .then(|| (Check::RollCall, format!("the roll call of {} {problem} {holder}", found.site)))
        };
        holders.into_iter().filter_map(check).collect()
    }

    fn check_records(&self, found: &Found) -> Vec<Violation> {
        let is_kept = |at: Instant| !self.may_be_lost(found.site, at);
        let mut acknowledged: BTreeMap<&String, usize> = BTreeMap::new();
        for ((door, _), uses) in self.uses.iter().filter(|((door, _), _)| site_of(door) == found.site) {
            *acknowledged.entry(door).or_default() +=
                uses.presentations.iter().filter(|shown| shown.acknowledged_at.is_some_and(is_kept)).count();
        }
        let mut violations = Vec::new();
        for (door, count) in acknowledged {
            let recorded = found.decisions.get(door).copied().unwrap_or_default();
            if recorded < count {
                violations.push((Check::Lost, format!("{door} has {recorded} decisions for {count} acknowledged cards")));
            }
        }
        for (id, visit) in self.visits.iter().filter(|(_, visit)| visit.site == found.site && is_kept(visit.at)) {
            if found.visits.get(id).is_none_or(|is_checked_in| *is_checked_in && visit.value) {
                violations.push((Check::Lost, format!("{} has lost the visit {id}, or its check-out", found.site)));
            }
        }
        violations
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::LazyLock;

    /// Anna has entered at second 10. Ben has left the company, Cem is erased, and a visitor has checked out.
    struct Case {
        model: Model,
        found: Found,
        mode: Mode,
    }

    fn at(seconds: u64) -> Instant {
        static START: LazyLock<Instant> = LazyLock::new(Instant::now);
        *START + Duration::from_secs(seconds)
    }

    impl Case {
        fn uses(&mut self) -> &mut Uses {
            self.model.uses.entry(("hq/door".into(), "card".into())).or_default()
        }

        fn lock_down(&mut self, from: u64, until: u64) {
            self.model.bans.insert("hq".into(), vec![Ban { from: at(from), until: Some(at(until)) }]);
        }

        fn die(&mut self, site: &str, replicated: u64, replaced: u64) {
            self.model.deaths.push(Death { site: site.into(), replicated_upto: at(replicated), replaced_at: at(replaced) });
        }
    }

    fn failed<T>(change: impl FnOnce(&mut Case) -> T) -> Vec<Check> {
        let model = Model {
            positions: [("anna".into(), Fact { site: "hq", value: Some(true), at: at(12) })].into(),
            visits: [("visit".into(), Fact { site: "hq", value: true, at: at(12) })].into(),
            people: [("anna".into(), Employment::Active), ("ben".into(), Employment::Left), ("cem".into(), Employment::Erased)].into(),
            ..Model::default()
        };
        let found = Found {
            site: "hq",
            people: [("anna".into(), true), ("ben".into(), false)].into(),
            in_system: ["anna".into()].into(),
            roll_call: ["anna".into()].into(),
            decisions: [("hq/door".into(), 1)].into(),
            visits: [("visit".into(), false)].into(),
        };
        let mut case = Case { model, found, mode: Mode::Normal };
        let shown = Presentation { holder: "anna".into(), is_entitled: true, has_time: true, at: at(10), acknowledged_at: Some(at(12)) };
        *case.uses() = Uses { presentations: vec![shown], openings: vec![at(12)] };
        change(&mut case);
        let modes = BTreeMap::from([("hq/door".to_owned(), case.mode)]);
        let violations = [case.model.check_openings(), case.model.check_modes(&modes), case.model.check_gateway(&case.found)];
        violations.into_iter().flatten().map(|(check, _)| check).collect()
    }

    #[test]
    fn a_correct_run_passes_also_if_a_ban_began_or_ended_during_a_decision() {
        assert!(failed(|_| ()).is_empty());
        assert!(failed(|case| case.lock_down(11, 20)).is_empty());
        assert!(failed(|case| case.lock_down(5, 11)).is_empty());
    }

    #[test]
    fn an_opening_fails_without_a_right_twice_or_late() {
        assert_eq!(failed(|case| case.uses().presentations[0].is_entitled = false), [Check::WithoutRight]);
        assert_eq!(failed(|case| case.uses().presentations.clear()), [Check::WithoutRight]);
        assert_eq!(failed(|case| case.model.ban("anna", at(9))), [Check::WithoutRight]);
        assert_eq!(failed(|case| case.lock_down(9, 13)), [Check::WithoutRight]);
        assert_eq!(failed(|case| case.uses().openings.push(at(13))), [Check::Twice]);
        assert_eq!(failed(|case| case.uses().openings[0] = at(18)), [Check::Late]);
        let after_outage = |case: &mut Case| {
            case.uses().presentations[0].acknowledged_at = Some(at(30));
            case.uses().openings[0] = at(30);
        };
        assert_eq!(failed(after_outage), [Check::Late]);
    }

    #[test]
    fn a_leaver_fails_at_a_gateway_and_in_the_other_system() {
        for id in ["ben", "cem"] {
            assert_eq!(failed(|case| case.found.people.insert(id.into(), true)), [Check::Leaver]);
            assert_eq!(failed(|case| case.found.in_system.insert(id.into())), [Check::Leaver]);
        }
    }

    #[test]
    fn a_door_in_another_mode_fails() {
        assert_eq!(failed(|case| case.model.ban("hq", at(20))), [Check::Mode]);
        assert_eq!(failed(|case| case.mode = Mode::LockedDown), [Check::Mode]);
        assert_eq!(failed(|case| case.mode = Mode::Released), [Check::Mode]);
    }

    #[test]
    fn a_roll_call_with_too_few_or_too_many_fails() {
        assert_eq!(failed(|case| case.found.roll_call.clear()), [Check::RollCall]);
        assert_eq!(failed(|case| case.found.roll_call.insert("ben".into())), [Check::RollCall]);
        assert_eq!(failed(|case| case.model.positions.get_mut("anna").unwrap().value = Some(false)), [Check::RollCall]);
    }

    #[test]
    fn a_lost_decision_visit_check_out_person_or_erasure_fails() {
        assert_eq!(failed(|case| case.found.decisions.clear()), [Check::Lost]);
        assert_eq!(failed(|case| case.found.visits.clear()), [Check::Lost]);
        assert_eq!(failed(|case| case.found.visits.insert("visit".into(), true)), [Check::Lost]);
        assert_eq!(failed(|case| case.found.people.remove("anna")), [Check::Lost]);
        assert_eq!(failed(|case| case.found.people.insert("cem".into(), false)), [Check::Lost]);
    }

    #[test]
    fn a_dead_gateway_excuses_only_what_it_had_not_replicated() {
        for (site, replicated, replaced, expected) in [
            ("hq", 4, 6, vec![Check::Lost]),
            ("hq", 4, 13, vec![Check::WithoutRight]),
            ("hq", 6, 8, vec![Check::WithoutRight, Check::Lost]),
            ("depot", 4, 13, vec![Check::WithoutRight, Check::Lost]),
        ] {
            let lose = |case: &mut Case| {
                case.lock_down(5, 20);
                case.found.decisions.clear();
                case.die(site, replicated, replaced);
            };
            assert_eq!(failed(lose), expected, "{site} from {replicated} to {replaced}");
        }
    }
}
