//! Whom a visitor at the tablet asks for. The tablet learns names only for what was typed, and never an address.

use super::input::{self, refusal};
use crate::visits::Reception;
use sha2::{Digest, Sha256};
use spalla_api::ApiError;
use spalla_api::access::visits::kiosk::{KioskHost, KioskRegistration};
use spalla_engine::State;
use spalla_engine::core::permission;
use spalla_shared::id::{PersonId, RoleName, SiteId};
use spalla_shared::names::{Search, name_key, without_titles};
use spalla_shared::resource::Person;
use spalla_shared::verb::Verb;

/// Letters before anything is suggested, so that the tablet is no list of the staff.
const LETTERS_MIN: usize = 3;
const SUGGESTIONS_MAX: usize = 5;

/// The people in whose name each typed word begins a word. Empty if there are too many.
pub(super) fn suggest(mesh: &State, typed: &str) -> Vec<KioskHost> {
    let typed = without_titles(typed);
    if name_key(&typed).split(' ').all(|word| word.len() < LETTERS_MIN) {
        return Vec::new();
    }
    let search = Search::new(&typed);
    let matches = |person: &&Person| search.begins(&person.name) && is_host(mesh, person);
    let found: Vec<&Person> = mesh.all_people().filter(matches).take(SUGGESTIONS_MAX + 1).collect();
    let row = |person: &&Person| KioskHost {
        name: person.name.to_string(),
        department: person.department.as_deref().map(str::to_owned),
        key: key_of(person),
    };
    if found.len() > SUGGESTIONS_MAX { Vec::new() } else { found.iter().map(row).collect() }
}

pub(super) fn chosen(mesh: &State, reception: &Reception, site: &SiteId, request: &KioskRegistration) -> Result<PersonId, ApiError> {
    if request.ask_reception {
        return default(mesh, reception, site).ok_or_else(|| refusal("host", "host", "this building has no reception; name the host"));
    }
    let is_suggested = |person: &&Person| *person.name == *request.host && request.host_key.as_deref() == Some(&*key_of(person));
    match mesh.all_people().filter(is_suggested).find(|person| is_host(mesh, person)) {
        Some(person) => Ok(person.id.clone()),
        None => input::host(mesh, &without_titles(&request.host), |person| is_host(mesh, person)),
    }
}

/// The host of visitors who ask for reception. Everybody at reception can answer in their place.
pub(super) fn default(mesh: &State, reception: &Reception, site: &SiteId) -> Option<PersonId> {
    let named = reception.default_host().and_then(|id| mesh.person(id)).filter(|person| is_host(mesh, person));
    let at_desk = || {
        let mut people = mesh.all_people();
        people.find(|person| permission::holds(mesh, person, reception.desk_role(), Some(site)) && is_host(mesh, person))
    };
    named.or_else(at_desk).map(|person| person.id.clone())
}

/// A tablet must not be asked to admit its own visitors.
fn is_host(mesh: &State, person: &Person) -> bool {
    let is_tablet = |role: &RoleName| matches!(permission::role(mesh, role).allows[..], [Verb::Kiosk] | [Verb::Start]);
    person.is_active() && !person.roles.iter().any(is_tablet)
}

fn key_of(person: &Person) -> String {
    hex::encode(&Sha256::digest(person.id.as_bytes())[..2])
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::id::GroupId;

    #[test]
    fn only_a_few_names_are_suggested_and_only_after_three_letters() {
        let mut mesh = State::new(GroupId::mesh());
        let many = (0..6).map(|number| (format!("Sam Smith{number}"), "host"));
        for (name, role) in many.chain([("Ravi Rao".to_owned(), "host"), ("Ravine tablet".to_owned(), "kiosk")]) {
            let person = Person { id: name.as_str().into(), name: name.into(), roles: vec![role.into()], ..Person::default() };
            mesh.people.insert(person.id.clone(), person);
        }
        let names = |typed: &str| suggest(&mesh, typed).into_iter().map(|host| host.name).collect::<Vec<_>>().join(", ");
        assert_eq!(["Mr. Rav", "ra", "", "sam", "sam smith3"].map(names), ["Ravi Rao", "", "", "", "Sam Smith3"]);
    }
}
