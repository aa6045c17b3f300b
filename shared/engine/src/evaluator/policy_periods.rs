//! When an enforced policy keeps a rule from opening a door. The policy itself is asked, once for all who look the same to it.

use super::periods::{Table, Times};
use crate::core::local_time;
use crate::doors::rules::policies;
use crate::entry_budget::EntryBudget;
use crate::state::State;
use spalla_shared::id::{DeviceId, PersonId, RoleName};
use spalla_shared::resource::policy::PolicyMode;
use spalla_shared::resource::{AccessRule, Person, Policy};
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::{DAY_MS, MINUTE_MS};
use spalla_shared::time_zone::WallTime;
use std::collections::BTreeMap;
use std::sync::Arc;

/// What the policies of a state can tell about a person.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Traits {
    roles: Vec<RoleName>,
    certificates: BTreeMap<Arc<str>, Arc<str>>,
    id: Option<PersonId>,
}

/// What one policy can tell about a passage.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Case {
    policy: Arc<str>,
    traits: Traits,
    rule: Option<Arc<str>>,
    is_rule_too_long: bool,
    /// The door, or only its building.
    place: Arc<str>,
}

/// The answers for one state.
#[derive(Default)]
pub(super) struct Objections {
    whole: BTreeMap<Case, Times>,
    /// Without the required certificates, whose days differ from person to person.
    weekly: BTreeMap<Case, Times>,
}

impl Traits {
    pub fn of(state: &State, person: &Person) -> Self {
        policies::for_rules(state, PolicyMode::Enforce).fold(Self::default(), |traits, policy| traits.with(policy, person, true))
    }

    fn with(mut self, policy: &Policy, person: &Person, has_required: bool) -> Self {
        let holders = &policy.applies_to.holders;
        if !holders.is_empty() || mentions(policy, &["roles"]) {
            self.roles.clone_from(&person.roles);
        }
        let is_named = holders.iter().any(|holder| holder.strip_prefix("user:").unwrap_or(holder) == person.id.as_str());
        if is_named || mentions(policy, &[".id", "requester"]) {
            self.id = Some(person.id.clone());
        }
        let reads_all = mentions(policy, &["certificates"]);
        for (name, until) in &person.certificates {
            if reads_all || (has_required && policy.require.certificates.contains(name)) {
                self.certificates.insert(name.clone(), until.clone());
            }
        }
        self
    }
}

/// Whether the policy can decide differently at two doors of a building that it selects.
pub(super) fn tells_doors_apart(policy: &Policy) -> bool {
    mentions(policy, &["doors", "area"])
}

impl Objections {
    pub fn times(&mut self, table: &mut Table, state: &State, policy: &Policy, passage: (&AccessRule, &Person, &DeviceId)) -> Times {
        let (rule, person, door) = passage;
        let case = |has_required| Case {
            policy: policy.name.clone(),
            traits: Traits::default().with(policy, person, has_required),
            rule: mentions(policy, &["flow", "arguments", "area"]).then(|| rule.name.clone()),
            is_rule_too_long: policies::exceeded_validity(policy, rule).is_some(),
            place: if tells_doors_apart(policy) { door.as_str().into() } else { door.site().as_str().into() },
        };
        *self.whole.entry(case(true)).or_insert_with(|| {
            let weekly = *self.weekly.entry(case(false)).or_insert_with(|| by_week(table, state, policy, passage));
            let expired = by_certificates(table, state, policy, passage);
            table.either(weekly, expired)
        })
    }
}

/// A condition on the local time is asked for each hour of one week.
fn by_week(table: &mut Table, state: &State, policy: &Policy, passage: (&AccessRule, &Person, &DeviceId)) -> Times {
    let mut policy = policy.clone();
    policy.require.certificates.clear();
    let mut minutes: Vec<i64> = policy.require.quiet_hours.iter().flat_map(|quiet| quiet.ends()).collect();
    if mentions(&policy, &["local"]) {
        minutes.extend((0..24).map(|hour| hour * 60));
    }
    let until_next =
        |wall: WallTime| minutes.iter().map(|minute| (minute * MINUTE_MS - wall.0 - 1).rem_euclid(DAY_MS).unsigned_abs() + 1).min();
    let mut known = BTreeMap::new();
    let objects_at =
        |at, wall: WallTime| *known.entry(wall.0.rem_euclid(7 * DAY_MS)).or_insert_with(|| objects(state, &policy, passage, at));
    table.sample(&local_time::of_site(state, &passage.2.site()).rules, until_next, objects_at)
}

fn by_certificates(table: &mut Table, state: &State, policy: &Policy, passage: (&AccessRule, &Person, &DeviceId)) -> Times {
    let (_, person, door) = passage;
    let zone = local_time::of_site(state, &door.site()).rules;
    let end_of = |name: &Arc<str>| {
        let last_day = WallTime::parse(&format!("{}T00:00", person.certificates.get(name)?))?;
        Some(zone.first_instant(WallTime(last_day.0 + DAY_MS)))
    };
    let Some(end) = policy.require.certificates.iter().map(|name| end_of(name).unwrap_or_default()).min() else { return Times::NEVER };
    let mut policy = policy.clone();
    policy.require.quiet_hours = None;
    policy.require.condition = None;
    let from = end.max(table.window.start);
    if objects(state, &policy, passage, from) { table.during(from..Timestamp::MAX) } else { Times::NEVER }
}

fn objects(state: &State, policy: &Policy, passage: (&AccessRule, &Person, &DeviceId), at: Timestamp) -> bool {
    policies::objection(state, policy, passage, at, &mut EntryBudget::new()).is_some()
}

/// Whether an expression of the policy can read one of these parts of its input.
fn mentions(policy: &Policy, words: &[&str]) -> bool {
    policy.applies_to.when.iter().chain(&policy.require.condition).any(|source| words.iter().any(|word| source.contains(word)))
}
