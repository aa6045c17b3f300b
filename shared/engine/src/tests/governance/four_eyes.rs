//! No one can open, approve or administer more unless two people have agreed to it, and ending access waits for no one.
//!
//! [`powers`] is the model. It reads who can do what from the declarations, and knows nothing of how the engine compares them.

use super::{assert_broken_in_release, assert_holds, company, deploy, pick, read};
use crate::command::{ChangeCommand, Checked, FeedChange, FeedCommand, IdentityCommand, WorkItemAction};
use crate::core::permission;
use crate::declare::change_control::approvals_for;
use crate::declare::{references, validation};
use crate::state::access_rules::MembersChange;
use crate::state::feed::feed_key;
use crate::state::identity::ApiToken;
use crate::state::pending_change::Change;
use crate::state::person_change::{Field, PeopleChange, PersonEdit};
use crate::state::provenance::Source;
use crate::tests::harness::{Harness, json};
use crate::{Accepted, Command, Reply, State};
use rand::RngExt;
use rand::rngs::StdRng;
use spalla_shared::id::{Actor, DeviceId, PersonId, RoleName, WorkItemId};
use spalla_shared::resource::{AccessRule, BadgeKind, BadgeState, Day, Direction, Person, Resource, ResourceKey, ResourceKind};
use spalla_shared::semantics::GOVERNANCE;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

const STEPS: usize = 150;
const CONTROL: &str = "
{ kind: connector, name: hr, version: 1, base: 'https://a.example.com', feeds: { people: { every: PT5M, request: { path: /u }, records: '.[]', map: ., deleted: .gone, full_sync_every: P1D, into: person, max_deletions_percent: 50 } } }
{ kind: connection, name: hrms, connector: hr, feeds: [ people ], roles: { Security: [ guard ] } }
{ kind: policy, name: four-eyes, mode: enforce, applies_to: { actions: [ change ] }, require: { approval: { by: [ 'role:operator' ] } } }
{ kind: policy, name: servers, mode: enforce, applies_to: { actions: [ grant ], areas: [ server-room ] }, require: { approval: { by: [ 'role:security' ] } } }
";
const RULES: &str = "
{ kind: schedule, name: office, hours: [ { days: [ mon ], from: '08:00', until: '18:00' } ] }
{ kind: access-group, name: admins }
{ kind: access-group, name: banned }
{ kind: access-rule, name: staff, everybody: true, areas: [ entrance ], schedule: office }
{ kind: access-rule, name: servers, groups: [ admins ], departments: [ IT ], areas: [ server-room ], schedule: office }
{ kind: access-rule, name: ban, deny: true, groups: [ banned ], areas: [ entrance, server-room, plant ] }
{ kind: person, id: gina, roles: [ guard ], cards: [ '10' ], access_groups: [ admins, banned ] }
{ kind: person, id: gus, roles: [ guard ], cards: [ '20' ] }
";
/// Those who are changed. Each has card numbers of their own: 10 and 11, 20 and 21, and so on.
const STAFF: [&str; 4] = ["gina", "gus", "hana", "nina"];
const VOTERS: [&str; 6] = ["olga", "otto", "selma", "sven", "gina", "gus"];
/// Who proposes, and the human who really does. The token `shared` was made with the token file of a gateway.
const PROPOSERS: [(&str, &str); 6] = [
    ("user:olga", "olga"),
    ("user:otto", "otto"),
    ("cloud:olga", "olga"),
    ("token:own", "olga"),
    ("token:shared", "olga"),
    ("user:selma", "selma"),
];
const ROLES: [&str; 4] = ["operator", "guard", "security", "host"];
const TIMES: [(Day, i64); 3] = [(Day::Mon, 9 * 60), (Day::Mon, 22 * 60), (Day::Sat, 9 * 60)];

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Power {
    /// A card of the person, at one of the [`TIMES`].
    Card(PersonId, Arc<str>, usize, DeviceId),
    /// A reader, a client or the passes of an area, and in which way.
    Way(String, DeviceId),
    HasRole(PersonId, RoleName),
    /// What a role or a service token allows, and whence a connection takes people.
    Authority(String),
}

fn powers(state: &State) -> BTreeSet<Power> {
    let mut powers = BTreeSet::new();
    for person in state.people.values().filter(|person| person.is_active()) {
        powers.extend(person.roles.iter().map(|role| Power::HasRole(person.id.clone(), role.clone())));
        let badge = |card: &str| state.badges.declared.get(&BadgeKind::Card.id_of(card).unwrap());
        let unlisted =
            state.badges.declared.values().filter(|badge| badge.holder == person.id && !badge.listed).flat_map(|badge| &badge.card);
        for card in
            person.cards.iter().chain(unlisted).filter(|card| badge(card).is_none_or(|badge| badge.state == Some(BadgeState::Active)))
        {
            for (door, time) in state.devices.keys().flat_map(|door| (0..TIMES.len()).map(move |time| (door, time))) {
                let rules = state.access_rules.rules.values().filter(|rule| applies(state, rule, person, door, time));
                if rules.map(|rule| rule.deny).max() == Some(false) {
                    powers.insert(Power::Card(person.id.clone(), card.clone(), time, door.clone()));
                }
            }
        }
    }
    for reader in state.devices.values().map(|known| &known.device) {
        let Some(door) = &reader.opens else { continue };
        let (id, profile) = (&reader.id, &state.profiles[&reader.profile].capabilities[0].events);
        let clients = state.clients.values().filter(|client| client.publish_as.iter().any(|own| **own == *id.as_str()));
        let ways = [
            Some(format!("{id} with {:?}", profile.keys())),
            (!reader.requires_pin).then(|| format!("{id} without a PIN")),
            (reader.direction == Some(Direction::Out)).then(|| format!("{id} as an exit")),
        ];
        let ways = ways.into_iter().flatten().chain(clients.map(|client| format!("{} as {id}", client.name)));
        powers.extend(ways.map(|way| Power::Way(way, door.clone())));
    }
    for area in state.areas.values() {
        powers.extend(area.doors.iter().map(|door| Power::Way(format!("a pass for {}", area.name), door.clone())));
    }
    for role in ROLES {
        powers.extend(permission::role(state, role).allows.iter().map(|verb| Power::Authority(format!("{role} may {verb}"))));
    }
    let services = state.identity.api_tokens.values().filter(|token| state.identity.kind_of(token).owner().is_none());
    powers.extend(services.map(|token| Power::Authority(format!("token {}", token.name))));
    for connection in state.connections.values() {
        let base = &state.connector(&connection.connector).unwrap().base;
        powers.extend(connection.roles.values().flatten().map(|role| Power::Authority(format!("{base} gives {role}"))));
    }
    powers
}

fn applies(state: &State, rule: &AccessRule, person: &Person, door: &DeviceId, time: usize) -> bool {
    let is_named = rule.people.contains(&person.id) || person.groups().any(|group| rule.groups.contains(group));
    let (day, minute) = TIMES[time];
    let is_on = |name: &Arc<str>| {
        state.access_rules.schedules[name].hours.iter().any(|period| period.days.contains(&day) && period.minutes().contains(&minute))
    };
    (rule.everybody || is_named || person.department().is_some_and(|own| rule.departments.contains(own)))
        && (rule.doors.contains(door) || rule.areas.iter().any(|area| state.areas[area].doors.contains(door)))
        && rule.schedule.as_ref().is_none_or(is_on)
}

/// What really happened to a waiting change.
#[derive(Default)]
struct Agreement {
    /// `None`: a directory has proposed it.
    proposer: Option<&'static str>,
    approvers: BTreeSet<&'static str>,
    has_security: bool,
    /// What it replaces, as it was then. People are left out: a waiting change keeps what has happened to them.
    replaced: Vec<(ResourceKey, Option<Resource>)>,
}

struct World {
    mesh: Harness,
    agreements: BTreeMap<Arc<str>, Agreement>,
    approved: usize,
}

impl World {
    fn new(semantics: u32) -> Self {
        let mut world = Self { mesh: company(semantics, &[]), agreements: BTreeMap::new(), approved: 0 };
        for (name, by) in [("own", "user:olga"), ("shared", "local:1"), ("scim", "local:1")] {
            world.mesh.apply(world.token(name, by)).reply.unwrap();
        }
        if semantics >= GOVERNANCE {
            deploy(&mut world.mesh, RULES);
        }
        deploy(&mut world.mesh, CONTROL);
        world
    }

    fn token(&self, name: &str, by: &str) -> Command {
        let created_at = self.mesh.at;
        let expires_at = self.mesh.at.plus(86_400_000);
        let allows = permission::default_role("operator").allows;
        let token = ApiToken { name: name.into(), allows, sites: Vec::new(), created_at, expires_at, by: by.into(), kind: None };
        Command::Identity(IdentityCommand::AddApiToken { hash: name.into(), token })
    }

    fn checked(&self) -> Checked {
        Checked { semantics: self.mesh.state.semantics, declared_index: self.mesh.state.declared_index }
    }

    /// As a gateway does. `asks`: false for a route that forgets four-eyes control.
    fn submit(&mut self, change: Change, (by, human): (&str, &'static str), asks: bool) -> Result<Reply, String> {
        let (state, by, checked) = (&self.mesh.state, Actor::from(by), self.checked());
        let direct = match &change {
            Change::Resources(resources) => validation::deploy(state, resources.clone(), by.clone()),
            Change::Deletion(resource) => references::deletion(state, resource, by.clone()),
            Change::Members(change) => Ok(Command::GroupMembers { change: change.clone(), checked, by: by.clone() }),
            other => unreachable!("{other:?}"),
        };
        let (direct, checked) = match direct {
            Ok(direct @ (Command::Deploy { checked, .. } | Command::Delete { checked, .. })) => (direct, checked),
            Ok(direct) => (direct, checked),
            Err(invalid) => return Ok(Err(invalid)),
        };
        let approvals = approvals_for(state, &change, &by);
        let proposal = (asks && !approvals.is_empty()).then(|| ChangeCommand::Propose {
            change,
            checked,
            by: by.clone(),
            reason: "".into(),
            approvals,
        });
        self.run(proposal.map_or(direct, Command::Change), by.as_str(), Some(human))
    }

    /// Applies a command that is no vote. Only a directory may give anything with it.
    fn run(&mut self, command: Command, by: &str, proposer: Option<&'static str>) -> Result<Reply, String> {
        let (before, protected, printed) = (powers(&self.mesh.state), self.protected(), format!("{command:?}"));
        // As they were: a change of a person can make two waiting changes equal.
        let waiting = self.mesh.state.pending_changes.clone();
        let reply = self.mesh.apply(command).reply;
        let state = &self.mesh.state;
        let (is_feed, is_service) = (by == "feed", ["token:scim", "token:shared"].contains(&by));
        let is_mapped = |role: &RoleName| state.connections.values().flat_map(|hrms| hrms.roles.values().flatten()).any(|own| own == role);
        let is_plain = |role: &str| {
            let is_asked = ["operator", "security"].contains(&role);
            !is_asked && permission::role(state, role).allows.iter().all(|verb| [Verb::Approve, Verb::Invite].contains(verb))
        };
        let is_ordinary = |power: &Power| match power {
            Power::Card(.., door) => is_feed || is_service && !protected.contains(door),
            Power::HasRole(_, role) => (is_feed || is_service) && is_plain(role) || is_feed && is_mapped(role),
            Power::Way(..) | Power::Authority(_) => false,
        };
        if let Some(power) = powers(state).difference(&before).find(|power| !is_ordinary(power)) {
            return Err(format!("without approval: {by} has given {power:?} with {printed}"));
        }
        for (id, pending) in &state.pending_changes {
            if self.agreements.contains_key(id) {
                continue;
            }
            if waiting.iter().any(|(other, known)| state.pending_changes.contains_key(other) && known.change == pending.change) {
                return Err(format!("twice: {printed} waits already"));
            }
            let resources = if let Change::Resources(resources) = &pending.change { &resources[..] } else { &[] };
            let keys = resources.iter().filter_map(|resource| Some(ResourceKey::new(resource.kind()?, resource.kind_and_name().1)));
            let replaced = keys.filter(|key| key.kind != ResourceKind::Person).map(|key| (key.clone(), state.declared(&key))).collect();
            self.agreements.insert(id.clone(), Agreement { proposer, replaced, ..Agreement::default() });
        }
        Ok(reply)
    }

    fn protected(&self) -> Vec<DeviceId> {
        self.mesh.state.areas["server-room"].doors.clone()
    }

    fn vote(&mut self, item: &WorkItemId, voter: &'static str, choice: &str) -> Result<(), String> {
        let state = &self.mesh.state;
        let Some((id, pending)) = state.change_of(item).map(|(id, pending)| (id.clone(), pending.clone())) else { return Ok(()) };
        if let Change::Resources(resources) = &pending.change
            && validation::deploy(state, resources.clone(), pending.by.clone()).is_err()
        {
            return Ok(());
        }
        let (before, protected) = (powers(state), self.protected());
        let is_security =
            before.contains(&Power::HasRole(voter.into(), "security".into())) && &*state.work_items[item].to == "role:security";
        let overtaken = self.agreements[&id].replaced.iter().find(|(key, known)| state.declared(key) != *known).map(|(key, _)| key.clone());
        let action = WorkItemAction::DecideChange { choice: choice.into(), comment: None, checked: self.checked() };
        let key = state.applied.to_string().into();
        let is_counted = self.mesh.apply(Command::WorkItem { id: item.clone(), action, by: Actor::user(voter), key }).reply.is_ok()
            && choice == "approve";
        let agreement = self.agreements.get_mut(&id).unwrap();
        if is_counted && agreement.proposer != Some(voter) {
            agreement.approvers.insert(voter);
            agreement.has_security |= is_security;
        }
        let is_applied = is_counted && !self.mesh.state.pending_changes.contains_key(&id);
        self.approved += usize::from(is_applied);
        if let Some(key) = overtaken.filter(|_| is_applied) {
            return Err(format!("overtaken: the approval has undone a later change of {key}"));
        }
        for power in powers(&self.mesh.state).difference(&before) {
            let is_protected = matches!(power, Power::Card(.., door) | Power::Way(_, door) if protected.contains(door));
            // Security has approved the connection, and with it whom its feed brings back.
            let needs_security = is_protected && !pending.by.as_str().starts_with("connection:");
            if !is_applied || agreement.approvers.is_empty() || needs_security && !agreement.has_security {
                return Err(format!(
                    "alone: {} has given {power:?}, approved by {:?}: {:?}",
                    pending.by, agreement.approvers, pending.change
                ));
            }
        }
        Ok(())
    }

    /// A deactivation, which can come together with something that waits.
    fn dismiss(&mut self, random: &mut StdRng, id: &str, proposer: (&str, &'static str)) -> Result<(), String> {
        let other = pick(random, &["", "{ kind: role, name: guard, allows: [ view, mesh ] }"]);
        let reply =
            self.submit(Change::Resources(read(&format!("{{ kind: person, id: {id}, active: false }}\n{other}"))), proposer, true)?;
        match self.mesh.state.people.get(id).is_some_and(Person::is_active) {
            true => Err(format!("waits: {id} is still active after {reply:?}")),
            false => Ok(()),
        }
    }

    fn feed(&mut self, random: &mut StdRng, id: &str) -> Result<(), String> {
        let (group, department) = (pick(random, &["Security", "Sales"]), pick(random, &["IT", "Sales"]));
        let data = json(&format!(r#"{{"id": "{id}", "groups": ["{group}"], "department": "{department}"}}"#));
        let change = pick(
            random,
            &[FeedChange::Deleted { id: id.into() }, FeedChange::Changed { id: id.into(), digest: self.mesh.state.applied, data }],
        );
        let run = self.mesh.state.feeds.get(&feed_key("hrms", "people")).map_or(0, |feed| feed.run) + 1;
        let (connection, feed, page, cursor, started_at) = ("hrms".into(), "people".into(), Value::Null, Value::Null, self.mesh.at);
        let page = FeedCommand::Page {
            connection,
            feed,
            run,
            part: 0,
            is_full: false,
            started_at,
            changes: vec![change],
            page,
            cursor,
            is_last: true,
        };
        self.run(Command::Feed(page), "feed", None).map(drop)
    }

    fn scim(&mut self, random: &mut StdRng, id: &str, card: &str) -> Result<(), String> {
        let (role, is_new) = (pick(random, &ROLES), !self.mesh.state.people.contains_key(id));
        let (field, value) = pick(random, &[(Field::Role(role.into()), role), (Field::Card(card.into()), card), (Field::Department, "IT")]);
        let values = vec![(field, random.random_bool(0.8).then(|| value.into()))];
        let edit = PersonEdit { is_new, active: pick(random, &[None, Some(true), Some(true), Some(false)]), values, ..PersonEdit::of(id) };
        let change = Box::new(PeopleChange { source: Source::Scim, edits: vec![edit] });
        // Providers repeat their requests.
        for _ in 0..random.random_range(1..3) {
            let reply =
                self.run(Command::People { change: change.clone(), reason: "".into(), by: "token:scim".into() }, "token:scim", None)?;
            if !matches!(reply, Ok(Accepted::ChangePending { .. })) {
                break;
            }
        }
        Ok(())
    }
}

fn random_change(random: &mut StdRng, state: &State, id: &str, card: &str) -> Change {
    let mut one = |choices: &[&'static str]| pick(random, choices);
    let (door, other) = (one(&super::DOORS), one(&super::DOORS));
    let text = match one(&[
        "person", "person", "access", "badge", "members", "area", "reader", "rule", "hours", "role", "source", "device", "delete",
    ]) {
        "person" => format!("person, id: {id}, roles: [ {} ], active: {}", one(&ROLES), one(&["true", "true", "false"])),
        "access" => {
            format!("person, id: {id}, cards: [ '{card}' ], {}", one(&["department: IT", "access_groups: [ admins ]", "access_groups: []"]))
        }
        "badge" => format!("badge, holder: {id}, card: '{card}', state: {}", one(&["active", "active", "suspended"])),
        "area" => {
            let doors = if door == other { door.to_owned() } else { format!("{door}, {other}") };
            format!("area, name: {}, doors: [ {doors} ]", one(&["entrance", "plant", "server-room"]))
        }
        "reader" => format!(
            "device, id: {door}-reader, profile: reader, opens: {}",
            one(&["hq/server", "hq/front", "hq/server, requires_pin: true", "hq/front, direction: out"])
        ),
        "rule" => format!(
            "access-rule, name: {}, {}, doors: [ {door} ]",
            one(&["staff", "ban", "new"]),
            one(&["everybody: true", "departments: [ IT ], schedule: office", "deny: true, groups: [ banned ]"])
        ),
        "hours" => format!(
            "schedule, name: office, hours: [ {{ days: [ {} ], from: '08:00', until: '{}' }} ]",
            one(&["mon", "mon, sat"]),
            one(&["18:00", "23:00"])
        ),
        "role" => format!("role, name: {}, allows: [ {} ]", one(&["guard", "host"]), one(&["view", "approve", "approve, people"])),
        "source" => match one(&["connection", "connector"]) {
            "connection" => format!("connection, name: hrms, connector: hr, feeds: [ people ], roles: {{ Security: [ {} ] }}", one(&ROLES)),
            _ => {
                let version = format!("version: {}", state.connector("hr").unwrap().version + 1);
                let line = CONTROL.trim().lines().next().unwrap().replace("version: 1", &version);
                return Change::Resources(read(&line.replace("//a.", one(&["//a.", "//b."]))));
            }
        },
        "device" => match one(&["client", "profile"]) {
            "client" => format!("client, name: panel, publish_as: [ {door}-reader ]"),
            _ => {
                let (version, events) = (state.profiles["reader"].version + 1, one(&["presented: {}", "presented: {}, tamper: {}"]));
                format!(
                    "profile, name: reader, version: {version}, capabilities: [ {{ id: reader, type: reader, events: {{ {events} }} }} ]"
                )
            }
        },
        "members" => {
            let (people, group) = (BTreeSet::from([id.into()]), one(&["admins", "banned"]).into());
            let (add, remove) = if one(&["add", "remove"]) == "add" { (people, BTreeSet::new()) } else { (BTreeSet::new(), people) };
            return Change::Members(MembersChange { group, add, remove });
        }
        _ => {
            return Change::Deletion(match one(&["ban", "staff", "guard", "badge", "person"]) {
                "guard" => ResourceKey::new(ResourceKind::Role, "guard"),
                "badge" => ResourceKey::new(ResourceKind::Badge, BadgeKind::Card.id_of(card).unwrap()),
                "person" => ResourceKey::new(ResourceKind::Person, id),
                rule => ResourceKey::new(ResourceKind::AccessRule, rule),
            });
        }
    };
    Change::Resources(read(&format!("{{ kind: {text} }}")))
}

fn sequence(random: &mut StdRng, semantics: u32) -> Result<(), String> {
    let mut world = World::new(semantics);
    let forgets = random.random_bool(0.3);
    for step in 0..STEPS {
        let (number, proposer) = (random.random_range(0..STAFF.len()), pick(random, &PROPOSERS));
        let (id, card) = (STAFF[number], format!("{}{}", number + 1, random.random_range(0..2)));
        let items: Vec<WorkItemId> = world.mesh.state.pending_changes.values().flat_map(|pending| pending.work_items.clone()).collect();
        match random.random_range(0..20) {
            0..=4 if !items.is_empty() => {
                let (item, first) = (pick(random, &items), random.random_range(0..VOTERS.len()));
                for voter in VOTERS.into_iter().cycle().skip(first).take(random.random_range(1..=VOTERS.len())) {
                    world.vote(&item, voter, "approve")?;
                }
            }
            5 if !items.is_empty() => world.vote(&pick(random, &items), pick(random, &VOTERS), "reject")?,
            6 | 7 => {
                // Everybody approves all that waits.
                items.iter().try_for_each(|item| VOTERS.into_iter().try_for_each(|voter| world.vote(item, voter, "approve")))?;
            }
            8 => world.dismiss(random, id, proposer)?,
            9 => world.feed(random, id)?,
            10 | 11 => world.scim(random, id, &card)?,
            12 if forgets => drop(world.run(world.token(&format!("t{step}"), proposer.0), proposer.0, Some(proposer.1))?),
            _ => {
                let change = random_change(random, &world.mesh.state, id, &card);
                let asks = !forgets || random.random_bool(0.7);
                for _ in 0..if random.random_bool(0.1) { 2 } else { 1 } {
                    drop(world.submit(change.clone(), proposer, asks)?);
                }
            }
        }
    }
    if semantics >= GOVERNANCE && world.approved == 0 { Err("no change was ever approved".into()) } else { Ok(()) }
}

#[test]
fn no_one_gains_without_two_people_and_no_ending_waits() {
    assert_holds(sequence);
}

#[test]
fn the_release_lets_one_person_pass() {
    let violations = assert_broken_in_release(sequence);
    for fault in ["alone:", "without approval:", "twice:", "waits:"] {
        assert!(violations.iter().any(|violation| violation.starts_with(fault)), "no `{fault}` in {violations:#?}");
    }
}
