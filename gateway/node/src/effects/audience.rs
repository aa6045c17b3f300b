//! Who gets a notification. For a building, it errs towards more people: a needless evacuation message costs less than a missing one.

use super::channels::is_phone_number;
use super::messenger::Recipient;
use spalla_engine::State;
use spalla_engine::core::duty;
use spalla_engine::core::permission::{self, Place, holds, holds_anywhere, is_only_kiosk};
use spalla_engine::emergencies::people_inside::{Known, is_due};
use spalla_engine::state::presence::LastSeen;
use spalla_shared::id::{InstanceId, PersonId, SiteId};
use spalla_shared::problem::Problem;
use spalla_shared::recipient::DUTY;
use spalla_shared::resource::Direction;
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use std::collections::{BTreeMap, BTreeSet};

/// Every active person, and the guests of all buildings.
pub const ALL: &str = "all";
/// Followed by the names of buildings, with commas between them.
const SITES: &str = "site:";

#[derive(Default)]
pub struct Audience {
    /// In the order in which they are served.
    pub recipients: Vec<Recipient>,
    /// Empty unless buildings are addressed.
    pub buildings: BTreeMap<SiteId, Building>,
}

/// Whom of a building a message is for.
#[derive(Clone, Copy)]
pub enum Scope<'a> {
    /// All staff, and the guests who are there or due.
    Everybody,
    /// Whoever is inside. If the doors do not show that, as `Everybody`.
    MayBeInside,
    /// The same without guests who have not arrived, and with whoever has left since the alarm. With `areas`, also without people who are
    /// known to be in another area.
    Arrived { areas: &'a [&'a str], alarm_at: Timestamp },
}

pub struct Building {
    pub people: BTreeSet<PersonId>,
    /// The doors do not show who is inside.
    pub is_everybody: bool,
}

/// The buildings that `to` addresses. `None`: it addresses a person, a role or an address.
pub fn sites(mesh: &State, to: &str) -> Result<Option<BTreeSet<SiteId>>, Problem> {
    if to != ALL && !to.starts_with(SITES) {
        return Ok(None);
    }
    let declared = mesh.declared_sites().map(|site| SiteId::new(&site.name));
    let used = mesh.sites_with_started_gateway().into_iter().cloned().chain(mesh.all_devices().map(|device| device.id.site()));
    let known: BTreeSet<SiteId> = declared.chain(used).collect();
    let Some(names) = to.strip_prefix(SITES) else { return Ok(Some(known)) };
    // One wrong name must not keep the message from the other buildings.
    let named: BTreeSet<SiteId> = names.split(',').map(|name| SiteId::new(name.trim())).filter(|site| known.contains(site)).collect();
    if named.is_empty() {
        return Err(Problem::spalla(
            "not-found",
            404,
            format!("the audience `{to}` names no building; write `site:hq` or `site:hq,plant`"),
        ));
    }
    Ok(Some(named))
}

impl Audience {
    /// Whom `to` means: `user:ID`, `role:NAME` or `duty:NAME` in the building `site`, or an address or phone number itself. A life-safety
    /// flow as `sender` reaches a role in all buildings. `state`: of the group that sends. `now`: the time of day.
    pub fn find(state: &State, to: &str, sender: Option<&InstanceId>, site: Option<&SiteId>, now: Timestamp) -> BTreeSet<PersonId> {
        if to.starts_with(DUTY) {
            return duty::reached(state, to, site, now).into_iter().map(|person| person.id.clone()).collect();
        }
        let Some(role) = to.strip_prefix("role:") else { return [PersonId::from(to.strip_prefix("user:").unwrap_or(to))].into() };
        let is_life_safety = sender.and_then(|sender| state.plan_of_instance(sender)).is_some_and(|plan| plan.life_safety);
        let holders = state
            .active_people()
            .filter(|person| holds(state, person, role, site) || (is_life_safety && holds_anywhere(state, person, role)));
        holders.map(|person| person.id.clone()).collect()
    }

    /// Those whom [`Self::find`] has found for `to`, with their addresses and their choice of channels.
    pub fn of(mesh: &State, to: &str, people: &BTreeSet<PersonId>) -> Self {
        let is_staff = ["user:", "role:", DUTY].iter().any(|prefix| to.starts_with(prefix));
        let recipient = |person: &PersonId| match is_staff {
            true => Recipient::of(mesh, person, None),
            false => Recipient::outsider(to, Some(to), is_phone_number(to).then_some(to)),
        };
        Self { recipients: people.iter().map(recipient).collect(), buildings: BTreeMap::new() }
    }

    /// The people of buildings, with wardens and guards first. `now`: in the log.
    pub fn in_buildings(mesh: &State, buildings: &[(SiteId, Known)], scope: Scope, now: Timestamp) -> Self {
        let mut audience = Self::default();
        let mut recipients = BTreeMap::<PersonId, Recipient>::new();
        for (site, known) in buildings {
            let building = Building::of(mesh, site, known, scope, now);
            for person in &building.people {
                let recipient = Recipient::of(mesh, person, known.visits.get(person).map(AsRef::as_ref));
                if recipient.address.is_ok() || !recipients.contains_key(person) {
                    recipients.insert(person.clone(), recipient);
                }
            }
            audience.buildings.insert(site.clone(), building);
        }
        let places: Vec<Place> = buildings.iter().map(|(site, _)| Place::Site(site.clone())).collect();
        let is_responder = |recipient: &Recipient| {
            let roles = mesh.person(&recipient.person).map_or(&[][..], |person| &person.roles);
            !roles.is_empty() && places.iter().any(|place| permission::decide(mesh, roles, Verb::Muster, place).is_ok())
        };
        audience.recipients = recipients.into_values().collect();
        audience.recipients.sort_by_cached_key(|recipient| !is_responder(recipient));
        audience
    }
}

impl Building {
    fn of(mesh: &State, site: &SiteId, known: &Known, scope: Scope, now: Timestamp) -> Self {
        let mut people: BTreeSet<PersonId> = known.people_at(site).cloned().collect();
        if let Scope::Arrived { alarm_at, .. } = scope {
            people.extend(known.exits_since(site, alarm_at).cloned());
        }
        let has_staff = people.iter().any(|person| mesh.has_person(person));
        let is_everybody = matches!(scope, Scope::Everybody) || !has_staff || !mesh.records_presence(site);
        if is_everybody {
            let staff = mesh.active_people().filter(|person| !is_only_kiosk(mesh, &person.id));
            people.extend(staff.map(|person| person.id.clone()));
        }
        match scope {
            Scope::Everybody | Scope::MayBeInside if is_everybody => {
                let due = known.visits.iter().filter(|(_, visit)| is_due(visit, mesh.time_of_day_at(now)));
                people.extend(due.map(|(person, _)| person.clone()));
            }
            Scope::Arrived { areas, .. } if !is_everybody && !areas.is_empty() => {
                people.retain(|person| !known.inside(person, site).is_some_and(|seen| is_in_other_area(mesh, seen, areas)));
            }
            _ => {}
        }
        Self { people, is_everybody }
    }
}

/// Whether the last passage led into an area, and into none of `areas`. After an exit, or a door of no area, the place is unknown.
fn is_in_other_area(mesh: &State, seen: &LastSeen, areas: &[&str]) -> bool {
    let is_exit = mesh.device(&seen.device).is_some_and(|device| device.direction == Some(Direction::Out));
    let door = mesh.door_opened_by(&seen.device).unwrap_or(&seen.device);
    let entered: Vec<&str> = mesh.all_areas().filter(|area| area.doors.contains(door)).map(|area| &*area.name).collect();
    !is_exit && !entered.is_empty() && !entered.iter().any(|area| areas.contains(area))
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_engine::state::visit::{Visit, VisitState, Visitor};
    use spalla_shared::id::GroupId;
    use spalla_shared::resource::Person;
    use std::sync::Arc;

    fn mesh(people: impl IntoIterator<Item = (String, &'static str, bool)>) -> State {
        let mut state = State::new(GroupId::mesh());
        for (id, email, active) in people {
            let contact = if email.is_empty() { Default::default() } else { [("email".into(), email.into())].into() };
            let person = Person { id: id.as_str().into(), roles: vec!["guard".into()], contact, active: Some(active), ..Person::default() };
            state.people.insert(id.into(), person);
        }
        state
    }

    fn staff() -> State {
        let people =
            [("anna", "anna@example.com", true), ("ben@example.com", "", true), ("cem", "", true), ("tom", "tom@example.com", false)];
        mesh(people.map(|(id, email, active)| (id.to_owned(), email, active)))
    }

    fn list(audience: &Audience) -> String {
        let text = |recipient: &Recipient| match &recipient.address {
            Ok(address) => address.to_string(),
            Err(reason) => format!("{}:{}", recipient.person, reason.as_str()),
        };
        audience.recipients.iter().map(text).collect::<Vec<_>>().join(" ")
    }

    fn named(state: &State, to: &str) -> Audience {
        Audience::of(state, to, &Audience::find(state, to, None, None, Timestamp(0)))
    }

    #[test]
    fn people_and_roles_are_reached_at_their_addresses() {
        for (to, expected) in [
            ("user:anna", "anna@example.com"),
            ("role:guard", "anna@example.com ben@example.com cem:no-address"),
            ("vera@example.org", "vera@example.org"),
            ("+49 30 1234", "+49 30 1234:no-address"),
        ] {
            assert_eq!(list(&named(&staff(), to)), expected, "{to}");
        }
    }

    #[test]
    fn a_role_of_any_size_is_addressed_completely() {
        let state = mesh((0..20_000).map(|number| (format!("{number}@example.com"), "", true)));
        assert_eq!(named(&state, "role:guard").recipients.iter().filter(|one| one.address.is_ok()).count(), 20_000);
    }

    #[test]
    fn without_exit_readers_the_message_goes_to_all_staff_and_to_the_guests_of_the_hour() {
        let visit = |name: &str, state, from| {
            let visitor = Visitor { email: Some(format!("{name}@example.org").into()), ..Visitor::default() };
            (Arc::from(name), Visit { state, visitor, from: Some(Timestamp(from)), ..Visit::new(Timestamp(0)) })
        };
        let visits = [
            visit("due", VisitState::Expected, 5),
            visit("early", VisitState::Inside, 99),
            visit("gone", VisitState::Gone, 5),
            visit("tomorrow", VisitState::Expected, 99),
        ];
        let visits = visits.map(|(person, visit)| (PersonId::from(person), visit.into())).into();
        let buildings = [(SiteId::new("hq"), Known { visits, ..Known::default() })];
        let list_of = |scope: Scope| list(&Audience::in_buildings(&staff(), &buildings, scope, Timestamp(10)));
        assert_eq!(list_of(Scope::MayBeInside), "anna@example.com ben@example.com cem:no-address due@example.org early@example.org");
        assert_eq!(
            list_of(Scope::Arrived { areas: &[], alarm_at: Timestamp(10) }),
            "anna@example.com ben@example.com cem:no-address early@example.org"
        );
    }

    #[test]
    fn a_plan_for_an_area_spares_only_people_in_other_areas_and_tells_wardens_first() {
        use spalla_engine::declare::validation;
        let doors = ["main", "west", "east"].map(|door| format!("{{ kind: device, id: hq/{door}, profile: turnstile }}"));
        let areas = ["west", "east"].map(|area| format!("{{ kind: area, name: {area}, doors: [ hq/{area} ] }}"));
        let people = [("anna", "west", ""), ("ben", "east", ""), ("cem", "main", ""), ("wanda", "west", "fire-warden")];
        let persons = people.map(|(id, _, role)| format!("{{ kind: person, id: {id}, roles: [ {role} ] }}"));
        let mut world = spalla_engine::flow_test::World::new(Timestamp(0));
        let mut resources = spalla_shared::resource::read(&[&doors[..], &areas, &persons].concat().join("\n---\n")).unwrap();
        spalla_library::add_missing(&world.state, &mut resources).unwrap();
        world.apply(validation::deploy(&world.state, resources, spalla_shared::id::Actor::system()).unwrap()).reply.unwrap();
        let seen = people.into_iter().map(|(id, door, _)| {
            let device = spalla_shared::id::DeviceId::new(format!("hq/{door}"));
            (PersonId::from(id), LastSeen { inside: true, site: "hq".into(), zone: None, device, at: Timestamp(0), offset_ms: 0 })
        });
        let mut buildings = [(SiteId::new("hq"), Known { seen: seen.collect(), ..Known::default() })];
        let reached = |buildings: &[(SiteId, Known)], alarm_at| {
            let scope = Scope::Arrived { areas: &["west"], alarm_at: Timestamp(alarm_at) };
            list(&Audience::in_buildings(&world.state, buildings, scope, Timestamp(0))).replace(":no-address", "")
        };
        assert_eq!(reached(&buildings, 0), "wanda anna cem");
        buildings[0].1.seen.get_mut("anna").unwrap().inside = false;
        assert_eq!(reached(&buildings, 0), "wanda anna cem", "she waits outside for the end");
        assert_eq!(reached(&buildings, 1), "wanda cem");
    }

    #[test]
    fn an_audience_without_a_building_is_an_error() {
        assert!(sites(&staff(), "site:nowhere").is_err_and(|problem| problem.status == 404));
        assert_eq!(sites(&staff(), "role:guard"), Ok(None));
    }
}
