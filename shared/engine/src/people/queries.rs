//! What gateways ask about people, their logins, badges and credentials.

use crate::core::permission::{self, Place};
use crate::state::State;
use crate::state::badge::IssuedNumber;
use crate::state::credential::Credential;
use crate::state::identity::{Account, ApiToken, LoginCode, MachineLogin, ProviderLink, SigningKey, TokenKind};
use crate::state::person_change::Field;
use crate::state::provenance::{ProvidedGroup, Source};
use spalla_shared::id::{Actor, CredentialId, PersonId, RoleName, SiteId};
use spalla_shared::resource::{Badge, Person, Role};
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// People.
impl State {
    /// The person with exactly this id, also one who is deactivated.
    pub fn person(&self, id: &str) -> Option<&Person> {
        self.people.get(id)
    }

    pub fn has_person(&self, id: &str) -> bool {
        self.people.contains_key(id)
    }

    pub fn is_active_person(&self, id: &str) -> bool {
        self.person(id).is_some_and(Person::is_active)
    }

    /// Whether the person is declared and not active. An unknown id is not deactivated.
    pub fn is_deactivated(&self, id: &str) -> bool {
        self.person(id).is_some_and(|person| !person.is_active())
    }

    /// Active and deactivated people, in the order of their ids.
    pub fn all_people(&self) -> impl Iterator<Item = &Person> + Clone {
        self.people.values()
    }

    pub fn active_people(&self) -> impl Iterator<Item = &Person> {
        self.all_people().filter(|person| person.is_active())
    }

    /// Whether this declaration of a new or active person states a last day that is over at `now`.
    pub fn ends_by_last_day(&self, declared: &Person, now: Timestamp) -> bool {
        declared.last_day().is_some()
            && !self.is_deactivated(&declared.id)
            && super::last_day::was_over_at(self, &declared.with_kept_keys(self.person(&declared.id)), now)
    }

    /// The name of a person, unless it is empty.
    pub fn known_name(&self, id: &str) -> Option<&str> {
        self.person(id).map(|person| &*person.name).filter(|name| !name.is_empty())
    }

    /// Whether several declared people have this name.
    pub fn is_shared_name(&self, name: &str) -> bool {
        self.people.count_named(name) > 1
    }

    /// Whether a declared person has this name.
    pub fn has_person_named(&self, name: &str) -> bool {
        self.people.count_named(name) > 0
    }

    /// The name of a person, followed by their id if somebody else has that name too. For every row, list and export; not for `apply`.
    pub fn distinct_name(&self, id: &str) -> Option<String> {
        let name = self.known_name(id)?;
        Some(if self.is_shared_name(name) { spalla_shared::names::with_id(name, id) } else { name.to_owned() })
    }

    /// [`Self::distinct_name`], the title of a team, or else the id.
    pub fn person_name(&self, id: &str) -> String {
        self.distinct_name(id).unwrap_or_else(|| self.name_for_guests(id))
    }

    /// As [`Self::person_name`], but a name stands alone: an id is often an address, which visitors must not learn.
    pub fn name_for_guests(&self, id: &str) -> String {
        match id.strip_prefix(spalla_shared::recipient::DUTY) {
            Some(team) => permission::role(self, permission::known_assignment(self, team).0).title.to_string(),
            None => self.known_name(id).unwrap_or(id).to_owned(),
        }
    }

    /// One entry of a person's contact data, such as `email` or `phone`.
    pub fn contact_of(&self, person: &str, key: &str) -> Option<&Arc<str>> {
        self.person(person)?.contact.get(key)
    }

    /// See [`DeclaredPeople::find`](crate::state::declared_people::DeclaredPeople::find).
    pub fn find_person(&self, name: &str) -> Option<&Person> {
        self.people.find(name)
    }

    /// See [`DeclaredPeople::find_id`](crate::state::declared_people::DeclaredPeople::find_id).
    pub fn find_person_by_id(&self, id: &str) -> Option<&Person> {
        self.people.find_id(id)
    }

    /// See [`DeclaredPeople::find_current`](crate::state::declared_people::DeclaredPeople::find_current).
    pub fn find_person_by_current_name(&self, name: &str) -> Option<&Person> {
        self.people.find_current(name)
    }

    /// See [`find_same`](super::guesses::people::find_same).
    pub fn find_same_person(&self, id: &str, email: Option<&str>, full_name: &str) -> Option<&Person> {
        super::guesses::people::find_same(&self.people, id, email, full_name)
    }

    /// See [`DeclaredPeople::named`](crate::state::declared_people::DeclaredPeople::named).
    pub fn people_named(&self, name: &str) -> impl Iterator<Item = &Person> + use<'_> {
        self.people.named(name)
    }
}

/// Roles and permissions.
impl State {
    pub fn declared_role(&self, name: &str) -> Option<&Role> {
        self.roles.get(name)
    }

    pub fn declared_roles(&self) -> impl Iterator<Item = &Role> {
        self.roles.values()
    }

    /// The roles that people have, declared or not.
    pub fn roles_in_use(&self) -> BTreeSet<&RoleName> {
        self.all_people().flat_map(|person| &person.roles).collect()
    }

    /// The roles of an active person. A deactivated one has none.
    pub fn roles_in_force(&self, person: &str) -> &[RoleName] {
        self.person(person).filter(|person| person.is_active()).map_or(&[], |person| &person.roles)
    }

    /// Whether the declared roles of a person allow `verb`. The caller checks that the person is active.
    pub fn roles_allow(&self, person: &str, verb: Verb, place: &Place) -> bool {
        self.person(person).is_some_and(|person| permission::decide(self, &person.roles, verb, place).is_ok())
    }

    /// The people whom `to`, such as `role:security`, addresses at `site`.
    pub fn recipients_of<'a>(&'a self, to: &'a str, site: Option<&'a SiteId>) -> impl Iterator<Item = &'a Person> {
        self.all_people().filter(move |person| permission::is_recipient(self, person, to, site))
    }

    pub fn is_recipient(&self, person: &str, to: &str, site: Option<&SiteId>) -> bool {
        self.person(person).is_some_and(|person| permission::is_recipient(self, person, to, site))
    }

    /// The active people with `role` at `site`. Without a site, those who have it anywhere.
    pub fn holders_of_role<'a>(&'a self, role: &'a str, site: Option<&'a SiteId>) -> impl Iterator<Item = &'a Person> {
        self.active_people().filter(|person| !person.roles.is_empty()).filter(move |person| match site {
            Some(_) => permission::holds(self, person, role, site),
            None => permission::holds_anywhere(self, person, role),
        })
    }
}

/// Where the data of people comes from.
impl State {
    /// Counts the changes of a person.
    pub fn version_of_person(&self, id: &str) -> u64 {
        self.provenance.version(id)
    }

    pub fn sources_of_field<'a>(&'a self, person: &str, field: &'a Field) -> impl Iterator<Item = &'a Source> + use<'a> {
        self.provenance.people.get(person).into_iter().flat_map(move |sources| sources.of(field))
    }

    pub fn has_fields_from(&self, person: &str, source: &Source) -> bool {
        self.provenance.people.get(person).is_some_and(|sources| sources.fields.iter().any(|(own, _)| own == source))
    }

    /// The ids of the people who have a field from a feed or from SCIM.
    pub fn people_kept_by_systems(&self) -> impl Iterator<Item = &PersonId> {
        let is_system = |source: &Source| matches!(source, Source::Feed(_) | Source::Scim);
        let kept = self.provenance.people.iter().filter(move |(_, sources)| sources.fields.iter().any(|(source, _)| is_system(source)));
        kept.map(|(id, _)| id)
    }

    /// Until when an outdated plan of some gateway has priority over new ones.
    pub fn plan_priority_until(&self) -> Timestamp {
        self.provenance.planning.priority_until
    }

    /// The ids of the leavers whose records are due for deletion.
    pub fn expired_leavers(&self, now: Timestamp) -> Vec<PersonId> {
        self.provenance.people.keys().filter(|id| super::leaver_expiry::is_expired(self, id, now)).cloned().collect()
    }

    /// The group of the identity provider that gives `role`.
    pub fn provided_group(&self, role: &str) -> Option<&ProvidedGroup> {
        self.provenance.groups.get(role)
    }

    /// The groups of the identity provider, each after the role that it gives.
    pub fn provided_groups(&self) -> impl Iterator<Item = (&RoleName, &ProvidedGroup)> {
        self.provenance.groups.iter()
    }
}

/// Logins, API tokens and signing keys. Only the mesh group has them.
impl State {
    pub fn account_of(&self, person: &str) -> Option<&Account> {
        self.identity.accounts.get(person)
    }

    pub fn has_push_devices(&self) -> bool {
        self.identity.accounts.values().any(|account| !account.push_devices().is_empty())
    }

    pub fn has_password(&self, person: &str) -> bool {
        self.account_of(person).is_some_and(|account| account.password_hash.is_some())
    }

    /// The person whose account is linked to `subject` at the identity provider.
    pub fn find_provider_link(&self, subject: &str) -> Option<(&PersonId, &ProviderLink)> {
        let mut links = self.identity.accounts.iter().filter_map(|(id, account)| Some((id, account.provider.as_deref()?)));
        links.find(|(_, link)| *link.subject == *subject)
    }

    pub fn has_session_ended(&self, session: &str) -> bool {
        self.identity.ended_sessions.contains_key(session)
    }

    pub fn has_any_account(&self) -> bool {
        !self.identity.accounts.is_empty()
    }

    pub fn login_code(&self, hash: &str) -> Option<&LoginCode> {
        self.identity.login_codes.get(hash)
    }

    /// The end of the newest valid login link of each person who has one.
    pub fn valid_login_links(&self, now: Timestamp) -> BTreeMap<&str, Timestamp> {
        let mut links = BTreeMap::new();
        for code in self.identity.login_codes.values().filter(|code| code.expires_at > now) {
            let until = links.entry(&*code.person).or_insert(code.expires_at);
            *until = code.expires_at.max(*until);
        }
        links
    }

    pub fn machine_login(&self, code: &str) -> Option<&MachineLogin> {
        self.identity.machine_logins.get(code)
    }

    pub fn count_valid_machine_logins(&self, now: Timestamp) -> usize {
        self.identity.machine_logins.values().filter(|login| login.expires_at > now).count()
    }

    /// Expired tokens are included.
    pub fn api_tokens(&self) -> impl Iterator<Item = &ApiToken> {
        self.identity.api_tokens.values()
    }

    pub fn token_with_hash(&self, hash: &str) -> Option<&ApiToken> {
        self.identity.api_tokens.get(hash)
    }

    /// An API token, after the hash of its secret.
    pub fn token_named(&self, name: &str) -> Option<(&Arc<str>, &ApiToken)> {
        self.identity.token_named(name)
    }

    pub fn kind_of_token(&self, token: &ApiToken) -> TokenKind {
        self.identity.kind_of(token)
    }

    /// Who has created the API token that `actor` stands for.
    pub fn creator_of_token(&self, actor: &Actor) -> Option<&Actor> {
        self.identity.creator_of_token(actor)
    }

    /// The number of API tokens whose end has been announced.
    pub fn count_ending_tokens(&self) -> usize {
        self.identity.token_notices.len()
    }

    /// The public keys of gateways that start with `prefix`, in hex.
    pub fn signing_keys_with(&self, prefix: &str) -> impl Iterator<Item = (&Arc<str>, &SigningKey)> {
        self.identity.signing_keys_with(prefix)
    }

    pub fn has_signing_key(&self, key: &str) -> bool {
        self.identity.signing_keys.contains_key(key)
    }

    /// When the gateway of `key` began to use its next one.
    pub fn key_replaced_at(&self, key: &SigningKey) -> Option<Timestamp> {
        let of_gateway = self.identity.signing_keys.values().filter(|other| other.node == key.node);
        of_gateway.map(|other| other.since).filter(|since| *since > key.since).min()
    }
}

/// Badges and credentials.
impl State {
    pub fn declared_badge(&self, id: &str) -> Option<&Badge> {
        self.badges.declared.get(id)
    }

    /// By id, whether they are lent or not.
    pub fn spare_cards(&self) -> impl Iterator<Item = (&Arc<str>, &Badge)> {
        self.badges.declared.iter().filter(|(_, badge)| badge.spare && !badge.is_lost())
    }

    pub fn is_badge_lost(&self, id: &str) -> bool {
        self.declared_badge(id).is_some_and(Badge::is_lost)
    }

    pub fn credential(&self, id: &CredentialId) -> Option<&Credential> {
        self.credentials.get(id)
    }

    /// Revoked credentials are included.
    pub fn all_credentials(&self) -> impl Iterator<Item = &Credential> {
        self.credentials.values()
    }

    /// The holder of a credential, also of the pass of a visit that this group has only as a copy.
    pub fn holder_of_credential(&self, id: &CredentialId) -> Option<PersonId> {
        let of_visit = || Some(self.kept_visit_of_pass(id)?.journey.as_ref()?.visitor_id.clone());
        self.credential(id).map(|credential| credential.holder.clone()).or_else(of_visit)
    }

    /// Whether a gateway has yet to draw the short code of a credential.
    pub fn awaits_short_code(&self, id: &CredentialId) -> bool {
        self.badges.numbers.get(id) == Some(&IssuedNumber::Requested)
    }

    /// What gateways derive the short code of a credential from. `None`: it has no short code.
    pub fn seed_of_short_code(&self, id: &CredentialId) -> Option<&Arc<str>> {
        let IssuedNumber::Code { seed, .. } = self.badges.numbers.get(id)? else { return None };
        Some(seed)
    }
}
