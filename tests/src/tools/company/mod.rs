//! The generated company of all tools: its people, doors and access rules, and what these rules allow. It decides without the engine, so
//! that it can check the gateways.

pub mod cards;
pub mod devices;
pub mod setup;

use crate::device::Login;
use crate::mesh::Mesh;
use crate::node::Node;
use serde_json::{Value, json};
use spalla_shared::time::Timestamp;
use std::collections::HashSet;
use std::sync::LazyLock;

/// The first one is the large building.
pub const SITES: [&str; 3] = ["hq", "plant", "depot"];
const PASSWORD: &str = "2b8c9ad1f06e4c57";
const FIRST_CARD: usize = 1_000_000;
const DOORS_PER_AREA: usize = 20;
/// One in so many cards is to be refused.
const REFUSED_ONE_IN: usize = 10;
/// People who are tried for a door, to find one with the wanted verdict.
const DRAWS_MAX: usize = 100;
const WEEKDAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    Allowed,
    DeniedByRule,
    OutsideSchedule,
    NoRule,
}

/// A person presents their card at the reader of a door.
pub struct Presentation {
    pub person: usize,
    pub door: usize,
    pub verdict: Verdict,
}

enum Who {
    Everybody,
    Department(usize),
    Group(usize),
}

struct Rule {
    who: Who,
    areas: Vec<usize>,
    /// Whether its schedule is on during the benchmark.
    is_on: bool,
    denies: bool,
}

pub struct Company {
    people: usize,
    groups: usize,
    departments: usize,
    /// For each door, its index in [`SITES`].
    pub sites: Vec<usize>,
    rules: Vec<Rule>,
}

impl Company {
    /// Each person is in a department and in up to three groups. Each rule has a tenth of the areas.
    pub fn new(people: usize, doors: usize, doors_at_first_site: usize, rules: usize) -> Self {
        let (groups, departments, areas) = ((rules * 2).div_ceil(5), rules.div_ceil(10), doors.div_ceil(DOORS_PER_AREA));
        let rule = |n: usize| Rule {
            who: match n {
                _ if n % 100 == 1 => Who::Everybody,
                _ if n % 5 == 2 => Who::Department(n / 5 % departments),
                _ => Who::Group(n % groups),
            },
            areas: (0..areas.div_ceil(10)).map(|area| (n * 7 + area) % areas).collect(),
            is_on: n % 6 != 4,
            denies: n % 24 == 3,
        };
        let second_site_end = doors_at_first_site + (doors - doors_at_first_site) / 2;
        let site = |door: usize| usize::from(door >= doors_at_first_site) + usize::from(door >= second_site_end);
        Self { people, groups, departments, sites: (0..doors).map(site).collect(), rules: (0..rules).map(rule).collect() }
    }

    pub fn person_id(person: usize) -> String {
        format!("person-{person}@example.com")
    }

    pub fn card(person: usize) -> String {
        (FIRST_CARD + person).to_string()
    }

    /// The declaration of a person with a card and nothing else.
    pub fn card_holder(person: usize) -> Value {
        json!({ "kind": "person", "id": Self::person_id(person), "name": format!("Employee {person}"), "cards": [Self::card(person)] })
    }

    /// What a reader reports for the card of a person.
    pub fn reading(person: usize) -> Value {
        json!({ "card": Self::card(person) })
    }

    /// The doors of the building with this index in [`SITES`].
    pub fn doors_at(&self, site: usize) -> Vec<usize> {
        (0..self.sites.len()).filter(|door| self.sites[*door] == site).collect()
    }

    /// The logins of a door and of its reader, at a mesh with the gateways of [`SITES`].
    pub fn logins(&self, door: usize, mesh: &Mesh) -> [Login; 2] {
        [self.door_id(door), self.reader_id(door)].map(|id| login_at(id, &mesh.nodes[self.sites[door]]))
    }

    /// All resources except profiles, each after those that it names. The schedules do not change within a day of `now`.
    pub fn resources(&self, now: Timestamp) -> Vec<Value> {
        // 1 January 1970 was a Thursday.
        let day = |ahead: i64| WEEKDAYS[(now.millis() / 86_400_000 + 3 + ahead).rem_euclid(7) as usize];
        let on = json!([{ "days": [day(-1), day(0), day(1)], "from": "00:00", "until": "24:00" }]);
        let off = json!([{ "days": [day(3)], "from": "07:00", "until": "20:00" }]);
        let mut resources =
            vec![json!({ "kind": "schedule", "name": "now", "hours": on }), json!({ "kind": "schedule", "name": "later", "hours": off })];
        resources.extend((0..self.groups).map(|group| json!({ "kind": "access-group", "name": format!("group-{group}") })));
        for door in 0..self.sites.len() {
            let mut reader = describe_device(&self.reader_id(door), "card-reader");
            reader["opens"] = json!(self.door_id(door));
            resources.extend([describe_device(&self.door_id(door), "turnstile"), reader]);
        }
        let doors: Vec<String> = (0..self.sites.len()).map(|door| self.door_id(door)).collect();
        let area = |(n, doors): (usize, &[String])| json!({ "kind": "area", "name": format!("area-{n}"), "doors": doors });
        resources.extend(doors.chunks(DOORS_PER_AREA).enumerate().map(area));
        resources.extend((0..self.people).map(|person| self.person_resource(person)));
        resources.extend(self.rules.iter().enumerate().map(|(n, rule)| rule.resource(n)));
        resources
    }

    /// Up to `count` presentations that take the doors in turn, in a mixed order. No one comes to the same door twice.
    pub fn presentations(&self, count: usize) -> Vec<Presentation> {
        let mut random = fastrand::Rng::with_seed(1);
        let mut doors: Vec<usize> = (0..self.sites.len()).collect();
        random.shuffle(&mut doors);
        let mut used: HashSet<(usize, usize)> = HashSet::new();
        let draw = |(n, door): (usize, usize)| {
            let mut drawn = None;
            for person in (0..DRAWS_MAX).map(|_| random.usize(..self.people)).filter(|person| !used.contains(&(*person, door))) {
                let verdict = self.verdict(person, door);
                drawn = Some(Presentation { person, door, verdict });
                if (verdict == Verdict::Allowed) != n.is_multiple_of(REFUSED_ONE_IN) {
                    break;
                }
            }
            used.insert((drawn.as_ref()?.person, door));
            drawn
        };
        doors.into_iter().cycle().take(count).enumerate().filter_map(draw).collect()
    }

    pub fn verdict(&self, person: usize, door: usize) -> Verdict {
        let groups = self.groups_of(person);
        let names_person = |rule: &&Rule| match rule.who {
            Who::Everybody => true,
            Who::Department(department) => person % self.departments == department,
            Who::Group(group) => groups.contains(&group),
        };
        let rules: Vec<&Rule> =
            self.rules.iter().filter(names_person).filter(|rule| rule.areas.contains(&(door / DOORS_PER_AREA))).collect();
        let has = |denies: bool, is_on: bool| rules.iter().any(|rule| rule.denies == denies && rule.is_on == is_on);
        if has(true, true) {
            Verdict::DeniedByRule
        } else if has(false, true) {
            Verdict::Allowed
        } else if has(false, false) {
            Verdict::OutsideSchedule
        } else {
            Verdict::NoRule
        }
    }

    fn groups_of(&self, person: usize) -> Vec<usize> {
        let mut groups = [person, person / 7, person / 61].map(|n| n % self.groups).to_vec();
        groups.sort_unstable();
        groups.dedup();
        groups
    }

    fn person_resource(&self, person: usize) -> Value {
        let groups: Vec<String> = self.groups_of(person).iter().map(|group| format!("group-{group}")).collect();
        let mut resource = Self::card_holder(person);
        resource["department"] = json!(format!("Department {}", person % self.departments));
        resource["access_groups"] = json!(groups);
        resource
    }

    pub fn door_id(&self, door: usize) -> String {
        format!("{}/door-{door}", SITES[self.sites[door]])
    }

    fn reader_id(&self, door: usize) -> String {
        format!("{}/reader-{door}", SITES[self.sites[door]])
    }
}

/// The declaration of a device with the password that all devices of the company have.
pub fn describe_device(id: &str, profile: &str) -> Value {
    static HASH: LazyLock<String> = LazyLock::new(|| spalla_service::passwords::hash_generated(PASSWORD).expect("a hash").to_string());
    json!({ "kind": "device", "id": id, "profile": profile, "password_hash": *HASH })
}

/// The login of such a device at a gateway.
pub fn login_at(id: String, node: &Node) -> Login {
    Login { id, password: PASSWORD.into(), port: node.devices_port }
}

impl Rule {
    fn resource(&self, number: usize) -> Value {
        let areas: Vec<String> = self.areas.iter().map(|area| format!("area-{area}")).collect();
        let (name, schedule) = (format!("rule-{number}"), if self.is_on { "now" } else { "later" });
        let mut resource = json!({ "kind": "access-rule", "name": name, "areas": areas, "schedule": schedule, "deny": self.denies });
        match self.who {
            Who::Everybody => resource["everybody"] = json!(true),
            Who::Department(department) => resource["departments"] = json!([format!("Department {department}")]),
            Who::Group(group) => resource["groups"] = json!([format!("group-{group}")]),
        }
        resource
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn most_cards_are_allowed_and_every_kind_of_refusal_occurs() {
        let company = Company::new(20_000, 2_000, 1_200, 500);
        assert_eq!([0, 1, 2].map(|site| company.doors_at(site).len()), [1_200, 400, 400]);
        let presentations = company.presentations(3_000);
        let count = |verdict: Verdict| presentations.iter().filter(|presentation| presentation.verdict == verdict).count();
        assert_eq!(presentations.len(), 3_000);
        assert!(count(Verdict::Allowed) >= 2_600);
        assert!([Verdict::DeniedByRule, Verdict::OutsideSchedule, Verdict::NoRule].into_iter().all(|verdict| count(verdict) > 0));
    }
}
