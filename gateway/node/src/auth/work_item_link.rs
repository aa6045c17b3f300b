//! Links with which one person answers one work item without logging in, for example the host of a visitor. Every gateway accepts them. A link
//! ends with its work item, and works only while its person could also answer with a login.

use super::signed_claims::{self, Purpose};
use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use coset::cwt::ClaimsSetBuilder;
use ed25519_dalek::SigningKey;
use spalla_engine::State;
use spalla_engine::core::{permission, work_items};
use spalla_engine::people::lifecycle;
use spalla_engine::state::work_item::WorkItem;
use spalla_shared::id::{PersonId, SiteId, WorkItemId};
use spalla_shared::verb::Verb;

/// Longest token, characters.
const TOKEN_LEN_MAX: usize = 1_024;

/// An open work item, with what its group knows about it.
#[derive(Clone, Debug)]
pub struct Question {
    pub item: WorkItem,
    pub site: Option<SiteId>,
    /// Of the visit that it is about.
    host: Option<PersonId>,
}

impl Question {
    /// `state`: of the group that has the work item.
    pub fn of(state: &State, item: &WorkItem) -> Self {
        let visit = item.owner.instance().and_then(|instance| state.visit_of_instance(instance));
        Self { item: item.clone(), site: state.building_of_work_item(item), host: visit.and_then(|(_, visit)| visit.host.clone()) }
    }

    /// Where the permission `approve` is needed.
    pub fn place(&self, mesh: &State) -> permission::Place {
        permission::place_of_answer(mesh, &self.item.to, self.site.as_ref())
    }

    /// Whether the person can get a link now, and use one. A host needs no role for questions about their own visitor. A change of rules
    /// always needs a login.
    pub fn is_open_to(&self, mesh: &State, person: &str) -> bool {
        let is_host = self.host.as_deref() == Some(person) && self.item.to.strip_prefix("user:") == Some(person);
        // A flow can name any address as the host, also that of the visitor.
        let is_host = is_host && mesh.find_person(person).is_some_and(|host| host.is_active());
        let site = self.site.as_ref();
        let to = mesh.person(person).and_then(|person| work_items::recipient_for(mesh, &self.item, person, site));
        let may_approve = to.is_some_and(|to| mesh.roles_allow(person, Verb::Approve, &permission::place_of_answer(mesh, to, site)));
        (is_host || may_approve) && !lifecycle::has_left(mesh, person) && mesh.change_of(&self.item.id).is_none()
    }
}

/// The content of a link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorkItemLink {
    pub work_item: WorkItemId,
    /// Empty: somebody without an account. Their address is in the work item, and stays out of the link.
    pub person: PersonId,
}

impl WorkItemLink {
    pub fn for_outsider(work_item: WorkItemId) -> Self {
        Self { work_item, person: "".into() }
    }

    pub fn is_for_outsider(&self) -> bool {
        self.person.is_empty()
    }

    /// The path of the page that shows the work item. `None` if the claims cannot be encoded.
    pub fn path(&self, key: &SigningKey) -> Option<String> {
        Some(format!("/a/{}", self.token(key)?))
    }

    /// The same content and key always yield the same token.
    fn token(&self, key: &SigningKey) -> Option<String> {
        let id = self.work_item.as_str().as_bytes().to_vec();
        let claims = ClaimsSetBuilder::new().subject(self.person.to_string()).cwt_id(id).build();
        Some(BASE64_URL_SAFE_NO_PAD.encode(signed_claims::sign(claims, Purpose::WorkItem, key)?))
    }

    /// The content of a token that a gateway of this mesh signed. Does not check whether the work item is still open. `state`: of the mesh
    /// group.
    pub fn verify(token: &str, state: &State) -> Option<Self> {
        let bytes = BASE64_URL_SAFE_NO_PAD.decode(Some(token).filter(|token| token.len() <= TOKEN_LEN_MAX)?).ok()?;
        let keys = |key_id: &[u8]| signed_claims::public_keys(state, Purpose::WorkItem, key_id);
        let claims = signed_claims::verify(&bytes, Purpose::WorkItem, keys).ok()?;
        let work_item = WorkItemId::new(std::str::from_utf8(claims.cwt_id.as_deref()?).ok()?);
        Some(Self { work_item, person: claims.subject?.into() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::auth::session_token::Session;
    use spalla_engine::state::effect::Owner;
    use spalla_engine::state::identity::SigningKey as PublicKey;
    use spalla_engine::state::work_item::WorkItemKind;
    use spalla_shared::id::{GroupId, NodeId};
    use spalla_shared::resource::Person;
    use spalla_shared::time::Timestamp;

    #[test]
    fn only_a_host_who_is_one_of_our_active_people_gets_a_link() {
        let mut mesh = State::new(GroupId::mesh());
        for (id, active) in [("anna", true), ("tom", false)] {
            let contact = [("email".into(), format!("{id}@example.com").into())].into();
            mesh.people.insert(id.into(), Person { id: id.into(), contact, active: Some(active), ..Person::default() });
        }
        for (host, expected) in [("anna", true), ("Anna@example.com", true), ("tom@example.com", false), ("sender@outside.example", false)]
        {
            let kind = WorkItemKind::Approval { question: "Admit Vera?".into(), choices: vec!["approve".into()], quorum: 1 };
            let item = WorkItem::new("1".into(), Owner::Detached, format!("user:{host}").into(), kind, Default::default(), Timestamp(0));
            assert_eq!(Question { item, site: None, host: Some(host.into()) }.is_open_to(&mesh, host), expected, "{host}");
        }
    }

    #[test]
    fn a_link_is_for_one_person_and_one_work_item_and_no_session() {
        let key = signed_claims::signing_key(&"07".repeat(32)).unwrap();
        let mut state = State::new(GroupId::mesh());
        let public = PublicKey { node: NodeId(1), since: Timestamp(0) };
        state.identity.signing_keys.insert(signed_claims::public_key(&key).into(), public);
        let link = WorkItemLink { work_item: "00112233aabbccdd".into(), person: "anna@example.com".into() };
        let path = link.path(&key).unwrap();
        assert_eq!(Some(&path), link.path(&key).as_ref(), "a message that is sent again has the same link");
        let token = path.strip_prefix("/a/").unwrap();
        assert_eq!(WorkItemLink::verify(token, &state), Some(link.clone()));
        assert!(Session::verify(&format!("{}{token}", crate::auth::session_token::PREFIX), &state, Timestamp(0)).is_err());
        let other = signed_claims::signing_key(&"08".repeat(32)).unwrap();
        assert_eq!(WorkItemLink::verify(&link.token(&other).unwrap(), &state), None);
        for position in 0..token.len() - 1 {
            let mut changed = token.as_bytes().to_vec();
            changed[position] = if changed[position] == b'A' { b'B' } else { b'A' };
            assert_eq!(WorkItemLink::verify(std::str::from_utf8(&changed).unwrap(), &state), None, "character {position}");
        }
        for garbage in ["", "????", &"A".repeat(TOKEN_LEN_MAX + 1)] {
            assert_eq!(WorkItemLink::verify(garbage, &state), None);
        }
    }
}
