//! The authenticated sender of a request, and what they may do. Rights are read from the state at each question, never copied from a person.

use super::session_token::Session;
use spalla_api::RESPONDER_VERBS;
use spalla_engine::State;
use spalla_engine::core::permission::{self, Place, Sites};
use spalla_engine::declare::gains::is_approver;
use spalla_engine::people::identity::{has_standing, is_backed};
use spalla_engine::state::identity::{ApiToken, CLOUD_TOKEN};
use spalla_shared::id::{Actor, PersonId, SiteId};
use spalla_shared::resource::Role;
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq)]
pub struct Principal {
    /// What the audit trail records.
    pub actor: Actor,
    pub kind: PrincipalKind,
    /// Not in a request for an [`OptionalPart`](spalla_api::OptionalPart).
    pub records_refusals: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub enum PrincipalKind {
    /// Somebody who can read the files of this gateway, and could therefore change anything on it.
    Local,
    Person(Session),
    Token {
        name: Arc<str>,
        allows: Vec<Verb>,
        sites: Vec<Arc<str>>,
        /// Of a personal token. It allows only what this person may do as well.
        owner: Option<PersonId>,
        proof: TokenProof,
    },
}

/// Why the sender may use a token.
#[derive(Clone, Debug, PartialEq)]
pub enum TokenProof {
    /// They have sent its secret, which has this hash.
    Secret(Arc<str>),
    /// The request came through the uplink, which has a login of its own.
    ControlPlane { is_responder: bool },
}

impl Principal {
    pub fn new(actor: Actor, kind: PrincipalKind) -> Self {
        Self { actor, kind, records_refusals: true }
    }

    /// The program that has the secret with this hash. `None`: no such token works at `now`.
    pub fn of_token(state: &State, hash: &str, now: Timestamp) -> Option<Self> {
        let token = state.token_with_hash(hash).filter(|token| token.expires_at > now && is_backed(state, token))?;
        let kind = token_kind(state, token, permission::with_muster(token.allows.clone(), false), TokenProof::Secret(hash.into()));
        Some(Self::new(Actor::new(format!("token:{}", token.name)), kind))
    }

    /// An operator of the control plane may do what the API token [`CLOUD_TOKEN`] allows. The error says why they may do nothing.
    pub fn of_cloud_operator(state: &State, name: &str, is_responder: bool, now: Timestamp) -> Result<Self, String> {
        let token = match state.token_named(CLOUD_TOKEN) {
            Some((_, token)) if token.expires_at > now => token,
            Some((_, token)) if token.needs_renewal(now) => {
                return Err(format!(
                    "the API token `{CLOUD_TOKEN}` of this mesh has expired; renew it with `spalla token renew {CLOUD_TOKEN}`"
                ));
            }
            _ => {
                let command = format!("spalla token create {CLOUD_TOKEN} --allow PERMISSION");
                return Err(format!("this mesh accepts no requests of the control plane; allow them with `{command}`"));
            }
        };
        let actor = Actor::new(format!("cloud:{name}"));
        if !has_standing(state, &actor) {
            return Err(format!("{name} has left the organisation of this mesh; another operator must send the request"));
        }
        let mut allows = permission::with_muster(token.allows.clone(), false);
        allows.retain(|verb| !is_responder || RESPONDER_VERBS.contains(verb));
        Ok(Self::new(actor, token_kind(state, token, allows, TokenProof::ControlPlane { is_responder })))
    }

    /// The same sender with the rights that they have in `state`. `None`: their session or token has ended.
    pub fn refreshed(&self, state: &State, now: Timestamp) -> Option<Self> {
        match &self.kind {
            PrincipalKind::Local => Some(self.clone()),
            PrincipalKind::Person(session) => session.check(state, now).ok().map(|()| self.clone()),
            PrincipalKind::Token { proof: TokenProof::Secret(hash), .. } => Self::of_token(state, hash, now),
            PrincipalKind::Token { proof: TokenProof::ControlPlane { is_responder }, .. } => {
                Self::of_cloud_operator(state, self.actor.as_str().strip_prefix("cloud:")?, *is_responder, now).ok()
            }
        }
    }

    /// Why the request is allowed, or what is missing.
    pub fn decide(&self, state: &State, verb: Verb, place: &Place) -> Result<String, String> {
        let (name, allows, sites, owner) = match &self.kind {
            PrincipalKind::Local => return Ok("the token of this gateway allows everything".into()),
            PrincipalKind::Person(session) => {
                let role = permission::decide(state, state.roles_in_force(&session.person), verb, place)?;
                return Ok(format!("the role `{role}` allows `{verb}` {place}"));
            }
            PrincipalKind::Token { name, allows, sites, owner, .. } => (name, allows, sites, owner),
        };
        if covers(&self.sites(state, verb), place) {
            return Ok(format!("the API token `{name}` allows `{verb}` {place}"));
        }
        let lacking = match owner {
            Some(owner) if covers(&sites_of_token(allows, sites, verb), place) => format!("{owner}, the owner of the API token `{name}`,"),
            _ if self.is_responder() && !RESPONDER_VERBS.contains(&verb) => "a responder of the control plane".into(),
            _ => format!("the API token `{name}`"),
        };
        Err(format!("this needs the permission `{verb}` {place}, which {lacking} does not have"))
    }

    /// The sites at which the caller may do something.
    pub fn sites(&self, state: &State, verb: Verb) -> Sites {
        match &self.kind {
            PrincipalKind::Local => Sites::All,
            PrincipalKind::Person(session) => sites_of_person(state, &session.person, verb),
            PrincipalKind::Token { allows, sites, owner, .. } => {
                let of_owner = owner.as_ref().map_or(Sites::All, |owner| sites_of_person(state, owner, verb));
                match (sites_of_token(allows, sites, verb), of_owner) {
                    (Sites::All, sites) | (sites, Sites::All) => sites,
                    (Sites::Some(own), Sites::Some(of_owner)) => Sites::Some(&own & &of_owner),
                }
            }
        }
    }

    /// The person, if the request comes from one.
    pub fn person(&self) -> Option<&PersonId> {
        if let PrincipalKind::Person(session) = &self.kind { Some(&session.person) } else { None }
    }

    /// The person, also if the request comes from one of their personal tokens.
    pub fn person_or_owner(&self) -> Option<&PersonId> {
        if let PrincipalKind::Token { owner, .. } = &self.kind { owner.as_ref() } else { self.person() }
    }

    /// Whether the request comes from an operator of the control plane.
    pub fn is_remote(&self) -> bool {
        matches!(self.kind, PrincipalKind::Token { proof: TokenProof::ControlPlane { .. }, .. })
    }

    /// Whether the request comes from an operator of the control plane who is no administrator there.
    pub fn is_responder(&self) -> bool {
        matches!(self.kind, PrincipalKind::Token { proof: TokenProof::ControlPlane { is_responder: true }, .. })
    }

    /// The first permission of `role` that the caller lacks. Whoever gives a role, or the login of somebody who has it, needs all of them.
    pub fn lacks_of_role(&self, state: &State, role: &Role) -> Option<(Verb, Place)> {
        let sites = role.sites.iter().map(|site| Place::Site(SiteId::new(site)));
        let places: Vec<Place> = if role.sites.is_empty() { vec![Place::Everywhere] } else { sites.collect() };
        // Everybody who is declared can complete work items, and be a host.
        let verbs = role.allows.iter().filter(|verb| !matches!(verb, Verb::Approve | Verb::Invite));
        // Tokens and roles that could give the default roles before these had the newer permissions still can.
        let has = |verb: Verb, place: &Place| self.decide(state, verb, place).is_ok();
        let is_covered = |verb: Verb, place: &Place| match verb {
            Verb::Kiosk => has(Verb::Start, place),
            Verb::Watchlist => has(Verb::Lockdown, place),
            Verb::Muster => has(Verb::View, place),
            _ => false,
        };
        let mut needed = verbs.flat_map(|verb| places.iter().map(move |place| (*verb, place.clone())));
        needed.find(|(verb, place)| !has(*verb, place) && !is_covered(*verb, place))
    }

    /// The first permission that the caller lacks to create a login code for `person`. Whoever has the code acts, and votes, as that person.
    pub fn lacks_of_login(&self, state: &State, person: &str) -> Option<(Verb, Place)> {
        let person = state.person(person)?;
        let of_roles = person.roles.iter().find_map(|name| self.lacks_of_role(state, &permission::role(state, name)));
        let lacks_vote = || is_approver(state, person) && self.decide(state, Verb::Approve, &Place::Everywhere).is_err();
        of_roles.or_else(|| lacks_vote().then_some((Verb::Approve, Place::Everywhere)))
    }
}

/// Whether `by`, who has created a login code for `person`, could create it now: either of them can have got other roles since.
pub(super) fn may_still_invite(state: &State, by: &Actor, person: &str, now: Timestamp) -> bool {
    let creator = match by.as_str().split_once(':') {
        Some(("user", id)) => Some(Principal::new(by.clone(), PrincipalKind::Person(Session::start(id, 0, now)))),
        Some(("token", name)) => state.token_named(name).and_then(|(hash, _)| Principal::of_token(state, hash, now)),
        Some(("cloud", name)) => Principal::of_cloud_operator(state, name, false, now).ok(),
        _ => return true,
    };
    let may_invite = |creator: Principal| {
        creator.decide(state, Verb::People, &Place::Everywhere).is_ok() && creator.lacks_of_login(state, person).is_none()
    };
    has_standing(state, by) && creator.is_some_and(may_invite)
}

fn token_kind(state: &State, token: &ApiToken, allows: Vec<Verb>, proof: TokenProof) -> PrincipalKind {
    let owner = state.kind_of_token(token).owner().cloned();
    PrincipalKind::Token { name: token.name.clone(), allows, sites: token.sites.clone(), owner, proof }
}

fn sites_of_person(state: &State, person: &str, verb: Verb) -> Sites {
    Sites::of(state.roles_in_force(person).iter().map(|name| permission::role(state, name)), verb)
}

fn sites_of_token(allows: &[Verb], sites: &[Arc<str>], verb: Verb) -> Sites {
    Sites::of([Role { name: "".into(), title: "".into(), allows: allows.to_vec(), sites: sites.to_vec() }], verb)
}

fn covers(sites: &Sites, place: &Place) -> bool {
    match (sites, place) {
        (Sites::All, _) => true,
        (Sites::Some(sites), Place::Site(site)) => sites.contains(site),
        (Sites::Some(sites), Place::Anywhere) => !sites.is_empty(),
        (Sites::Some(_), Place::Everywhere) => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_engine::state::identity::Account;
    use spalla_shared::id::GroupId;
    use spalla_shared::resource::Person;

    const NOW: Timestamp = Timestamp(5);

    fn give(state: &mut State, id: &str, role: &str) {
        state.people.insert(id.into(), Person { id: id.into(), roles: vec![role.into()], ..Person::default() });
    }

    /// Tokens as release 0.1.0 has stored them. The hash of each is its name.
    fn mesh() -> State {
        let mut state = State::new(GroupId::mesh());
        give(&mut state, "olga", "operator");
        let role = Role { name: "porter".into(), title: "".into(), allows: vec![Verb::View, Verb::Open], sites: vec!["hq".into()] };
        state.roles.insert(role.name.clone(), role);
        for (name, by) in [("own", "user:olga"), ("child", "token:own"), ("cloud", "user:olga"), ("erp", "local:1")] {
            let (allows, expires_at) = (vec![Verb::View, Verb::Open, Verb::People], Timestamp(9));
            let token = ApiToken { name: name.into(), allows, sites: Vec::new(), created_at: NOW, expires_at, by: by.into(), kind: None };
            state.identity.api_tokens.insert(name.into(), token);
        }
        state
    }

    #[test]
    fn a_personal_token_has_the_rights_that_its_owner_has_now() {
        let mut state = mesh();
        let [own, child, erp] = ["own", "child", "erp"].map(|hash| Principal::of_token(&state, hash, NOW).unwrap());
        assert!(child.decide(&state, Verb::People, &Place::Everywhere).is_ok());
        assert!(child.decide(&state, Verb::Mesh, &Place::Anywhere).is_err(), "not more than the token");
        give(&mut state, "olga", "porter");
        for token in [&own, &child] {
            assert!(token.decide(&state, Verb::People, &Place::Anywhere).unwrap_err().contains("olga, the owner"));
            assert!(token.decide(&state, Verb::Open, &Place::Site("plant".into())).is_err());
            assert_eq!(token.sites(&state, Verb::Open), Sites::Some(["hq".into()].into()));
        }
        state.identity.accounts.insert("olga".into(), Account { is_blocked: true, ..Account::default() });
        assert_eq!((own.refreshed(&state, NOW), child.refreshed(&state, NOW)), (None, None));
        assert!(erp.refreshed(&state, NOW).unwrap().decide(&state, Verb::People, &Place::Everywhere).is_ok());
        let remote = Principal::of_cloud_operator(&state, "carl", false, NOW).unwrap();
        assert!(remote.decide(&state, Verb::People, &Place::Everywhere).is_ok(), "the token of the control plane has no owner");
    }

    #[test]
    fn a_stream_does_not_continue_with_another_token_of_the_same_name() {
        let mut state = mesh();
        let erp = Principal::of_token(&state, "erp", NOW).unwrap();
        assert_eq!(erp.refreshed(&state, Timestamp(9)), None, "expired");
        let token = state.identity.api_tokens.remove("erp").unwrap();
        state.identity.api_tokens.insert("other secret".into(), token);
        assert_eq!(erp.refreshed(&state, NOW), None);
    }

    #[test]
    fn the_control_plane_speaks_for_no_leaver_and_a_responder_manages_nothing() {
        let mut state = mesh();
        let responder = Principal::of_cloud_operator(&state, "Olga", true, NOW).unwrap();
        assert!(responder.decide(&state, Verb::Open, &Place::Everywhere).is_ok());
        assert!(responder.decide(&state, Verb::People, &Place::Anywhere).unwrap_err().contains("responder"));
        state.people.change_all(|person| &*person.id == "olga", |person| person.active = Some(false));
        assert_eq!(responder.refreshed(&state, NOW), None);
    }

    #[test]
    fn a_login_code_gives_no_more_than_its_creator_could_give_now() {
        let mut state = mesh();
        give(&mut state, "hana", "display");
        let works = |state: &State, by: &str| may_still_invite(state, &by.into(), "hana", NOW);
        assert!(["user:olga", "token:child", "token:erp", "local:1"].iter().all(|by| works(&state, by)));
        give(&mut state, "hana", "operator");
        assert!(works(&state, "user:olga") && !works(&state, "token:erp"), "she has got a role that the token cannot give");
        give(&mut state, "olga", "host");
        assert!(!works(&state, "user:olga") && !works(&state, "token:gone"));
    }

    #[test]
    fn the_login_of_somebody_whom_a_policy_asks_needs_the_permission_to_approve() {
        let mut state = mesh();
        give(&mut state, "selma", "security");
        give(&mut state, "hana", "host");
        let works = |state: &State, by: &str, person: &str| may_still_invite(state, &by.into(), person, NOW);
        assert!(works(&state, "token:erp", "selma"));
        let policy = serde_json::json!({
            "name": "server-room", "mode": "enforce", "applies_to": { "actions": ["grant"] }, "require": { "approval": { "by": ["role:security"] } }
        });
        state.policies.insert("server-room".into(), Arc::new(serde_json::from_value(policy).unwrap()));
        assert!(!works(&state, "token:erp", "selma") && works(&state, "token:erp", "hana") && works(&state, "user:olga", "selma"));
    }
}
