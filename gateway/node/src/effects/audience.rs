//! Who gets a notification. For a building, it errs towards more people: a needless evacuation message costs less than a missing one.

use super::channels::is_phone_number;
use lettre::Address;
use spalla_engine::State;
use spalla_engine::core::permission::{holds, holds_anywhere, is_only_kiosk};
use spalla_engine::emergencies::people_inside::{Known, is_due};
use spalla_engine::state::muster::NotReached;
use spalla_engine::state::visit::Visit;
use spalla_shared::id::{InstanceId, PersonId, SiteId};
use spalla_shared::outside_text::unmark;
use spalla_shared::problem::Problem;
use spalla_shared::time::Timestamp;
use spalla_systems::mail::address_of;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Every active person, and the guests of all buildings.
pub const ALL: &str = "all";
/// Followed by the names of buildings, with commas between them.
const SITES: &str = "site:";

#[derive(Default)]
pub struct Audience {
    /// By person, as on a roll call.
    pub recipients: BTreeMap<PersonId, Recipient>,
    /// Empty unless buildings are addressed.
    pub buildings: BTreeMap<SiteId, Building>,
}

pub struct Recipient {
    pub address: Result<Address, NotReached>,
    /// Of a guest, or the number that is addressed.
    pub phone: Option<String>,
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
    /// As [`Self::named`], and also for `duty:NAME`. `now`: the time of day.
    pub fn at(state: &State, to: &str, sender: Option<&InstanceId>, now: Timestamp) -> Self {
        if !to.starts_with(spalla_shared::recipient::DUTY) {
            return Self::named(state, to, sender);
        }
        let site = sender.map_or_else(|| state.group_id().site(), |sender| state.building_of_instance(sender));
        let people = spalla_engine::core::duty::reached(state, to, site.as_ref(), now).into_iter();
        let recipient = |id: &str| Recipient { address: address_of(state, id).ok_or(NotReached::NoAddress), phone: None };
        Self { recipients: people.map(|person| (person.id.clone(), recipient(&person.id))).collect(), buildings: BTreeMap::new() }
    }

    /// `user:ID`, everybody with `role:NAME` at the building of `sender`, or an address or phone number itself. A life-safety flow reaches a
    /// role in all buildings.
    pub fn named(state: &State, to: &str, sender: Option<&InstanceId>) -> Self {
        let recipient = |address: Option<Address>| Recipient { address: address.ok_or(NotReached::NoAddress), phone: None };
        let recipients = match to.split_once(':') {
            Some(("user", person)) => [(PersonId::from(person), recipient(address_of(state, person)))].into(),
            Some(("role", role)) => {
                let site = sender.map_or_else(|| state.group_id().site(), |sender| state.building_of_instance(sender));
                let plan = sender.and_then(|sender| state.plan_of_instance(sender));
                let is_life_safety = plan.is_some_and(|plan| plan.life_safety);
                let has_role = state
                    .active_people()
                    .filter(|person| holds(state, person, role, site.as_ref()) || is_life_safety && holds_anywhere(state, person, role));
                has_role.map(|person| (person.id.clone(), recipient(address_of(state, &person.id)))).collect()
            }
            _ => [(PersonId::from(to), Recipient { phone: is_phone_number(to).then(|| to.into()), ..recipient(to.parse().ok()) })].into(),
        };
        Self { recipients, buildings: BTreeMap::new() }
    }

    /// Adds everybody who may be at `site`. `to`: what was addressed.
    pub fn add_building(&mut self, mesh: &State, to: &str, site: &SiteId, known: &Known, now: Timestamp) {
        let mut people: BTreeSet<PersonId> = known.people_at(site).cloned().collect();
        let has_staff = people.iter().any(|person| mesh.has_person(person));
        let is_everybody = to == ALL || !has_staff || !mesh.records_presence(site);
        if is_everybody {
            let staff = mesh.active_people().filter(|person| !is_only_kiosk(mesh, &person.id));
            people.extend(staff.map(|person| person.id.clone()));
            people
                .extend(known.visits.iter().filter(|(_, visit)| is_due(visit, mesh.time_of_day_at(now))).map(|(person, _)| person.clone()));
        }
        for person in &people {
            let recipient = recipient(mesh, person, known.visits.get(person).map(AsRef::as_ref));
            if recipient.address.is_ok() || !self.recipients.contains_key(person) {
                self.recipients.insert(person.clone(), recipient);
            }
        }
        self.buildings.insert(site.clone(), Building { people, is_everybody });
    }
}

fn recipient(mesh: &State, person: &str, visit: Option<&Visit>) -> Recipient {
    if mesh.is_deactivated(person) {
        return Recipient { address: Err(NotReached::Inactive), phone: None };
    }
    let as_entered = |text: &Arc<str>| unmark(text).unwrap_or_else(|| text.to_string());
    let of_guest = visit.and_then(|visit| as_entered(visit.visitor.email.as_ref()?).parse().ok());
    Recipient {
        address: of_guest.or_else(|| address_of(mesh, person)).ok_or(NotReached::NoAddress),
        phone: visit.and_then(|visit| visit.visitor.phone.as_ref()).map(as_entered),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_engine::state::visit::{VisitState, Visitor};
    use spalla_shared::id::GroupId;
    use spalla_shared::resource::Person;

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
        let text = |(person, recipient): (&PersonId, &Recipient)| match &recipient.address {
            Ok(address) => address.to_string(),
            Err(reason) => format!("{person}:{}", reason.as_str()),
        };
        audience.recipients.iter().map(text).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn people_and_roles_are_reached_at_their_addresses() {
        for (to, expected) in [
            ("user:anna", "anna@example.com"),
            ("role:guard", "anna@example.com ben@example.com cem:no-address"),
            ("vera@example.org", "vera@example.org"),
            ("+49 30 1234", "+49 30 1234:no-address"),
        ] {
            assert_eq!(list(&Audience::named(&staff(), to, None)), expected, "{to}");
        }
    }

    #[test]
    fn a_role_of_any_size_is_addressed_completely() {
        let state = mesh((0..20_000).map(|number| (format!("{number}@example.com"), "", true)));
        assert_eq!(Audience::named(&state, "role:guard", None).recipients.values().filter(|one| one.address.is_ok()).count(), 20_000);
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
        let mut audience = Audience::default();
        audience.add_building(
            &staff(),
            "site:hq",
            &"hq".into(),
            &Known { visits: visits.map(|(person, visit)| (PersonId::from(person), visit.into())).into(), ..Known::default() },
            Timestamp(10),
        );
        assert_eq!(list(&audience), "anna@example.com ben@example.com cem:no-address due@example.org early@example.org");
    }

    #[test]
    fn an_audience_without_a_building_is_an_error() {
        assert!(sites(&staff(), "site:nowhere").is_err_and(|problem| problem.status == 404));
        assert_eq!(sites(&staff(), "role:guard"), Ok(None));
    }
}
