//! What people and tokens may do: roles allow verbs, everywhere or at some sites. The gateway that receives a request decides; `apply` never
//! does, because builds may differ in their default roles.
//!
//! Who has a role at a building depends on declarations only, so `apply` can use [`holds`], [`holds_anywhere`] and [`is_recipient`].

use crate::State;
use spalla_shared::id::{RoleName, SiteId};
use spalla_shared::recipient::role_of;
use spalla_shared::resource::{Person, Role};
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;
use std::fmt;

/// The roles that every mesh has. Declaring a role with the same name replaces it. [`with_muster`] adds the roll call.
const DEFAULT_ROLES: [(&str, &str, &[Verb]); 10] = [
    ("operator", "Operator", OPERATOR_VERBS),
    ("guard", "Guard", &[Verb::View, Verb::Start, Verb::Approve, Verb::Passes, Verb::Open, Verb::Lockdown, Verb::Watchlist]),
    ("fire-warden", "Fire warden", &[Verb::View, Verb::Approve]),
    ("reception", "Reception", &[Verb::View, Verb::Start, Verb::Approve, Verb::Passes]),
    ("host", "Host", &[Verb::Approve, Verb::Invite]),
    ("kiosk", "Tablet at the entrance", &[Verb::Kiosk]),
    ("engineer", "Site engineer", &[Verb::View, Verb::Approve, Verb::Devices]),
    ("author", "Flow author", &[Verb::View, Verb::Start, Verb::Approve, Verb::Flows]),
    ("auditor", "Auditor", &[Verb::View, Verb::Audit, Verb::Export]),
    ("display", "Display", &[Verb::View]),
];

/// All but the last one, [`Verb::Muster`], which earlier builds do not know.
const OPERATOR_VERBS: &[Verb] = Verb::ALL.split_at(16).0;
/// The roles whose job includes the roll call.
const WARDENS: [&str; 2] = ["fire-warden", "guard"];

/// Splits `guard@hq` into the role and the building for which it is given. Whether the building exists is not checked.
pub fn assignment(text: &str) -> (&str, Option<&str>) {
    match text.rsplit_once('@') {
        Some((role, site)) if !role.is_empty() && !site.is_empty() => (role, Some(site)),
        _ => (text, None),
    }
}

/// As [`assignment`], but a declared role and a name such as `guards@example.com`, which ends in no building, stay whole.
pub fn known_assignment<'a>(state: &State, text: &'a str) -> (&'a str, Option<&'a str>) {
    match assignment(text) {
        (role, Some(site)) if !state.roles.contains_key(text) && state.has_site(&SiteId::new(site)) => (role, Some(site)),
        _ => (text, None),
    }
}

/// The role and the building that an entry in the roles of a person stands for: `guard` and `hq` for `guard@hq`, and for a declared role
/// `guard-hq` with `sites: [hq]`.
pub fn meaning<'a>(state: &State, text: &'a str) -> (&'a str, Option<&'a str>) {
    let Some([site]) = state.roles.get(text).map(|declared| declared.sites.as_slice()) else { return known_assignment(state, text) };
    match text.strip_suffix(&**site).and_then(|rest| rest.strip_suffix('-')) {
        Some(role) if !role.is_empty() => (role, Some(&text[role.len() + 1..])),
        _ => (text, None),
    }
}

/// Whether the person has `role` for something of the building `site`. Whether the person is active is not checked.
///
/// What belongs to no building needs the role under its own name. A `role` that names its building, such as `guard@hq`, ignores `site`.
pub fn holds(state: &State, person: &Person, role: &str, site: Option<&SiteId>) -> bool {
    is_among(state, person.roles.iter(), role, site)
}

fn is_among<'a>(state: &State, mut roles: impl Iterator<Item = &'a RoleName>, role: &str, site: Option<&SiteId>) -> bool {
    let mut has = |name: &str| roles.any(|own| **own == *name);
    if !state.rules().has_roles_for_sites() {
        return has(role);
    }
    let (role, site) = match (known_assignment(state, role), site) {
        ((role, Some(named)), _) => (role, named),
        (_, Some(site)) if meaning(state, role).1.is_none() => (role, site.as_str()),
        _ => return has(role),
    };
    let applies = state.roles.get(role).is_none_or(|declared| declared.sites.is_empty() || declared.sites.iter().any(|own| **own == *site));
    roles.filter(|own| own.starts_with(role)).any(|own| {
        let is_for_site = || meaning(state, own) == (role, Some(site)) && (applies || state.roles.contains_key(own));
        if **own == *role { applies } else { is_for_site() }
    })
}

/// Whether the person has `role` at one building at least.
pub fn holds_anywhere(state: &State, person: &Person, role: &str) -> bool {
    let is_for_a_site = |own: &RoleName| own.starts_with(role) && meaning(state, own).0 == role;
    holds(state, person, role, None) || state.rules().has_roles_for_sites() && person.roles.iter().any(is_for_a_site)
}

/// Whether `to` means this person, for something of the building `site`. It means no one who has left. `duty:NAME` means the whole role
/// here: a rota decides who is disturbed, and never who may answer.
pub fn is_recipient(state: &State, person: &Person, to: &str, site: Option<&SiteId>) -> bool {
    person.is_active()
        && match role_of(to) {
            Some(role) => holds(state, person, role, site),
            None => to.strip_prefix("user:") == Some(&*person.id),
        }
}

/// Whether `to` means anybody, as in [`is_recipient`].
pub fn has_recipient(state: &State, to: &str, site: Option<&SiteId>) -> bool {
    match role_of(to) {
        Some(role) => is_among(state, state.people.held_roles(), role, site),
        None => to.strip_prefix("user:").and_then(|id| state.people.get(id)).is_some_and(Person::is_active),
    }
}

/// Where [`Verb::Approve`] is needed to answer a work item for `to` that belongs to `site`.
pub fn place_of_answer(state: &State, to: &str, site: Option<&SiteId>) -> Place {
    let named = role_of(to).and_then(|role| meaning(state, role).1).map(SiteId::new);
    named.or_else(|| site.cloned()).map_or(Place::Anywhere, Place::Site)
}

/// What an entry in the roles of a person allows: a declared role or a default one, limited to a building if the entry names one. Any other
/// name only assigns work items, so it allows [`Verb::Approve`].
pub fn role(state: &State, name: &str) -> Role {
    let is_role = |plain: &str| state.roles.contains_key(plain) || DEFAULT_ROLES.iter().any(|(known, ..)| *known == plain);
    let (plain, site) = match (known_assignment(state, name), assignment(name)) {
        ((plain, Some(site)), _) => (plain, site),
        // The building may be added later, so giving `operator@annex` needs the same permissions now.
        (_, (plain, Some(site))) if is_role(plain) && !state.roles.contains_key(name) => (plain, site),
        _ => return plain_role(state, name),
    };
    let role = plain_role(state, plain);
    let applies = role.sites.is_empty() || role.sites.iter().any(|own| **own == *site);
    Role { name: name.into(), title: role.title, allows: if applies { role.allows } else { Vec::new() }, sites: vec![site.into()] }
}

fn plain_role(state: &State, name: &str) -> Role {
    let role = state.roles.get(name).cloned().unwrap_or_else(|| default_role(name));
    Role { allows: with_muster(role.allows, WARDENS.contains(&meaning(state, name).0)), ..role }
}

/// Adds [`Verb::Muster`] to `view` and `approve` for a fire warden or a guard, and for whoever may lock a building down. Their roles and
/// tokens may have been written before that permission existed, and applying such a file again must not leave a fire without a roll call.
pub fn with_muster(mut allows: Vec<Verb>, is_warden: bool) -> Vec<Verb> {
    let is_chosen = is_warden || allows.contains(&Verb::Lockdown);
    if is_chosen && allows.contains(&Verb::View) && allows.contains(&Verb::Approve) && !allows.contains(&Verb::Muster) {
        allows.push(Verb::Muster);
    }
    allows
}

/// What `name` allows while no such role is declared. Four-eyes control compares with it in `apply`, so another default needs a semantics
/// version.
pub(crate) fn default_role(name: &str) -> Role {
    let default = DEFAULT_ROLES.iter().find(|(known, ..)| *known == name);
    let (title, allows) = default.map_or((name, &[Verb::Approve][..]), |(_, title, allows)| (title, allows));
    Role { name: name.into(), title: title.into(), allows: allows.to_vec(), sites: Vec::new() }
}

pub(crate) fn is_default_role(name: &str) -> bool {
    DEFAULT_ROLES.iter().any(|(known, ..)| *known == name)
}

/// All declared and default roles, by name.
pub fn roles(state: &State) -> Vec<Role> {
    let names: BTreeSet<&str> = DEFAULT_ROLES.iter().map(|(name, ..)| *name).chain(state.roles.keys().map(AsRef::as_ref)).collect();
    names.into_iter().map(|name| role(state, name)).collect()
}

/// Whether the person is the login of a tablet: it has roles, and they allow nothing but [`Verb::Kiosk`].
pub fn is_only_kiosk(state: &State, person: &str) -> bool {
    let roles = state.people.get(person).map_or(&[][..], |person| &person.roles);
    !roles.is_empty() && roles.iter().all(|name| role(state, name).allows == [Verb::Kiosk])
}

/// The object of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Place {
    /// One building.
    Site(SiteId),
    /// The whole mesh: only a role without a limit to sites is sufficient.
    Everywhere,
    /// Any building: one site is sufficient, for example to see a list.
    Anywhere,
}

impl Place {
    /// The place of a thing. What belongs to no building needs a role without a limit to sites.
    pub fn of(site: Option<&SiteId>) -> Self {
        site.cloned().map_or(Self::Everywhere, Self::Site)
    }
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Site(site) => write!(f, "at site `{site}`"),
            Self::Everywhere => f.write_str("at all sites"),
            Self::Anywhere => f.write_str("at any site"),
        }
    }
}

/// The sites at which somebody may do something, to filter lists.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Sites {
    All,
    Some(BTreeSet<SiteId>),
}

impl Sites {
    /// The sites at which any of `roles` allows `verb`.
    pub fn of(roles: impl IntoIterator<Item = Role>, verb: Verb) -> Self {
        let mut sites = BTreeSet::new();
        for role in roles.into_iter().filter(|role| role.allows.contains(&verb)) {
            if role.sites.is_empty() {
                return Self::All;
            }
            sites.extend(role.sites.iter().map(SiteId::new));
        }
        Self::Some(sites)
    }

    /// `None` is for what belongs to no site: only a role without a limit to sites covers it.
    pub fn contains(&self, site: Option<&SiteId>) -> bool {
        match self {
            Self::All => true,
            Self::Some(sites) => site.is_some_and(|site| sites.contains(site)),
        }
    }

    pub fn none() -> Self {
        Self::Some(BTreeSet::new())
    }

    #[must_use]
    pub fn or(self, other: Self) -> Self {
        match (self, other) {
            (Self::Some(own), Self::Some(other)) => Self::Some(&own | &other),
            _ => Self::All,
        }
    }

    #[must_use]
    pub fn and(self, other: Self) -> Self {
        match (self, other) {
            (Self::Some(own), Self::Some(other)) => Self::Some(&own & &other),
            (Self::All, sites) | (sites, Self::All) => sites,
        }
    }

    pub fn covers(&self, place: &Place) -> bool {
        match (self, place) {
            (_, Place::Site(site)) => self.contains(Some(site)),
            (Self::Some(sites), Place::Anywhere) => !sites.is_empty(),
            _ => self.contains(None),
        }
    }
}

/// Whether `role` allows `verb` at `place`.
pub fn allows(role: &Role, verb: Verb, place: &Place) -> bool {
    let covers = match place {
        Place::Site(site) => role.sites.is_empty() || role.sites.iter().any(|own| **own == *site.as_str()),
        Place::Everywhere => role.sites.is_empty(),
        Place::Anywhere => true,
    };
    covers && role.allows.contains(&verb)
}

/// The first of `roles` that allows `verb` at `place`. The error names what is missing, and the roles that would be sufficient.
pub fn decide(state: &State, roles: &[RoleName], verb: Verb, place: &Place) -> Result<RoleName, String> {
    if let Some(allowing) = roles.iter().find(|name| allows(&role(state, name), verb, place)) {
        return Ok(allowing.clone());
    }
    let sufficient: Vec<String> =
        self::roles(state).iter().filter(|role| allows(role, verb, place)).map(|role| format!("`{}`", role.name)).collect();
    let own = match roles {
        [] => "none".to_owned(),
        roles => roles.iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", "),
    };
    Err(format!("this needs the permission `{verb}` {place}; own roles: {own}; sufficient roles: {}", sufficient.join(", ")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};
    use spalla_shared::id::{GroupId, PersonId};
    use spalla_shared::resource::Site;
    use spalla_shared::semantics::GOVERNANCE;
    use std::sync::Arc;

    fn decide_for(state: &State, roles: &[&str], verb: Verb, place: &Place) -> Result<RoleName, String> {
        decide(state, &roles.iter().map(|name| RoleName::from(*name)).collect::<Vec<_>>(), verb, place)
    }

    #[test]
    fn a_role_is_limited_to_its_verbs_and_sites() {
        let mut state = State::new(GroupId::mesh());
        let guard = Role { name: "guard-hq".into(), title: "".into(), allows: vec![Verb::View, Verb::Open], sites: vec!["hq".into()] };
        state.roles.insert(guard.name.clone(), guard);
        let at = |site: &str| Place::Site(SiteId::new(site));
        assert!(decide_for(&state, &["guard-hq"], Verb::Open, &at("hq")).is_ok());
        assert!(decide_for(&state, &["guard-hq"], Verb::Open, &Place::Anywhere).is_ok());
        let denied = decide_for(&state, &["guard-hq"], Verb::Open, &at("plant")).unwrap_err();
        assert!(denied.contains("`open` at site `plant`") && denied.contains("`guard`"), "{denied}");
        assert!(decide_for(&state, &["guard-hq"], Verb::Open, &Place::Everywhere).is_err());
        assert!(decide_for(&state, &["guard-hq"], Verb::Flows, &at("hq")).is_err());
        assert_eq!(&*decide_for(&state, &["guard-hq", "guard"], Verb::Open, &at("plant")).unwrap(), "guard");
    }

    /// The buildings `hq` and `plant`, and declared roles with their sites.
    fn company(roles: &[(&str, &[&str])]) -> State {
        let mut state = State::new(GroupId::mesh());
        state.semantics = GOVERNANCE;
        state.sites.extend(["hq", "plant"].map(|name| (name.into(), Arc::new(Site::new(name, "UTC")))));
        for (name, sites) in roles {
            let sites = sites.iter().map(|site| Arc::from(*site)).collect();
            state.roles.insert((*name).into(), Role { name: (*name).into(), title: "".into(), allows: vec![Verb::Approve], sites });
        }
        state
    }

    /// Where somebody with the role `own` holds `wanted`; `-` stands for what belongs to no building.
    fn held_at(state: &State, own: &str, wanted: &str) -> String {
        let person = Person { id: "pat".into(), roles: vec![own.into()], ..Person::default() };
        let is_held = |site: &&str| holds(state, &person, wanted, (*site != "-").then(|| SiteId::new(site)).as_ref());
        ["hq", "plant", "-"].into_iter().filter(is_held).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn a_role_is_held_at_its_building_only() {
        let mut state = company(&[("guard-hq", &["hq"]), ("guard-north", &["hq"]), ("desk", &["hq"]), ("guard@plant", &[])]);
        let cases = [
            ("guard", "guard", "hq plant -"),
            ("guard@hq", "guard", "hq"),
            ("guard-hq", "guard", "hq"),
            ("guard-north", "guard", ""),
            ("guard-plant", "guard", ""),
            ("guard@plant", "guard", ""),
            ("guardian@hq", "guard", ""),
            ("guard@annex", "guard", ""),
            ("desk", "desk", "hq -"),
            ("desk@plant", "desk", ""),
            ("guard", "guard@hq", "hq plant -"),
            ("guard@hq", "guard@hq", "hq plant -"),
            ("stores@plant", "stores@hq", ""),
            ("guard-hq", "guard-hq", "hq plant -"),
            ("guard", "guard-hq", ""),
            ("guards@example.com", "guards@example.com", "hq plant -"),
            ("guards", "guards@example.com", ""),
        ];
        for (own, wanted, expected) in cases {
            assert_eq!(held_at(&state, own, wanted), expected, "{own} as {wanted}");
        }
        state.semantics = GOVERNANCE - 1;
        for (own, wanted, _) in cases {
            assert_eq!(held_at(&state, own, wanted), if own == wanted { "hq plant -" } else { "" }, "{own} as {wanted}");
        }
    }

    #[test]
    fn a_role_for_a_building_allows_nothing_elsewhere() {
        let state = company(&[("desk", &["hq"])]);
        let sites = |name: &str, verb| Sites::of([role(&state, name)], verb);
        let only = |sites: &[&str]| Sites::Some(sites.iter().map(SiteId::new).collect());
        assert_eq!(sites("guard@hq", Verb::Open), only(&["hq"]));
        assert_eq!(sites("guard@hq", Verb::People), only(&[]));
        assert_eq!(sites("stores@plant", Verb::Approve), only(&["plant"]));
        assert_eq!(sites("desk@plant", Verb::Approve), only(&[]));
        assert_eq!(sites("operator@annex", Verb::People), only(&["annex"]));
        assert_eq!(sites("guards@example.com", Verb::Approve), Sites::All);
    }

    #[test]
    fn a_role_for_work_items_allows_nothing_else() {
        let state = State::new(GroupId::mesh());
        for verb in Verb::ALL {
            assert_eq!(decide_for(&state, &["fire-warden-hq"], verb, &Place::Anywhere).is_ok(), verb == Verb::Approve, "{verb}");
            assert!(decide_for(&state, &[], verb, &Place::Anywhere).is_err());
            assert!(decide_for(&state, &["operator"], verb, &Place::Everywhere).is_ok());
            assert_eq!(Verb::parse(verb.as_str()), Some(verb));
        }
    }

    #[test]
    fn only_wardens_guards_and_whom_an_operator_has_chosen_take_the_roll_call() {
        use Verb::{Approve, Lockdown, Muster, Start, View};
        let mut state = company(&[]);
        let declared: [(&str, &[Verb]); 4] = [
            ("fire-warden-hq", &[View, Approve]),
            ("manager", &[View, Start, Approve]),
            ("marshal", &[View, Muster]),
            ("security", &[View, Approve, Lockdown]),
        ];
        for (name, allows) in declared {
            state
                .roles
                .insert(name.into(), Role { name: name.into(), title: "".into(), allows: allows.to_vec(), sites: vec!["hq".into()] });
        }
        let at = |site: &str| -> Vec<String> {
            let names = roles(&state).into_iter().map(|role| role.name.to_string()).chain(["guard@plant".into(), "stores".into()]);
            names.filter(|name| decide_for(&state, &[name], Muster, &Place::Site(SiteId::new(site))).is_ok()).collect()
        };
        assert_eq!(at("hq"), ["fire-warden", "fire-warden-hq", "guard", "marshal", "operator", "security"]);
        assert_eq!(at("plant"), ["fire-warden", "guard", "operator", "guard@plant"]);
    }

    #[test]
    fn a_declared_role_replaces_the_default_one() {
        let mut state = State::new(GroupId::mesh());
        let strict = Role { name: "guard".into(), title: "".into(), allows: vec![Verb::View], sites: Vec::new() };
        state.roles.insert("guard".into(), strict);
        assert!(decide_for(&state, &["guard"], Verb::Open, &Place::Anywhere).is_err());
    }

    #[test]
    fn there_is_a_recipient_exactly_if_some_person_is_one() {
        const ROLES: [&str; 5] = ["guard", "guard@hq", "guard-hq", "desk", "desk@plant"];
        let (mut state, mut random) = (company(&[("guard-hq", &["hq"]), ("desk", &["hq"])]), StdRng::seed_from_u64(1));
        for step in 0..500 {
            let id: PersonId = format!("p{}", random.random_range(0..3)).into();
            let roles = (0..random.random_range(0..3)).map(|_| ROLES[random.random_range(0..ROLES.len())].into()).collect();
            match random.random_range(0..4) {
                0 => _ = state.people.remove(&id),
                choice => state.people.insert(id.clone(), Person { id, roles, active: Some(choice > 1), ..Person::default() }),
            }
            for to in ROLES.map(|role| format!("role:{role}")).into_iter().chain(["user:p0".into()]) {
                for site in [None, Some(&SiteId::new("hq")), Some(&SiteId::new("plant"))] {
                    let expected = state.people.values().any(|person| is_recipient(&state, person, &to, site));
                    assert_eq!(has_recipient(&state, &to, site), expected, "{to} at {site:?} after step {step}");
                }
            }
        }
    }
}
