//! People. `people::lifecycle` ends what somebody could do when they leave.

use super::{AfterDeploy, Deployable, Export, Kind, Mirror, Permission, Placement, Stage, check_declared, text_list};
use crate::core::context::ApplyContext;
use crate::core::permission::{self, Place};
use crate::declare::flow_text::names_actor;
use crate::people::badges::checks;
use crate::people::{last_day, lifecycle};
use crate::state::State;
use crate::state::feed::FeedState;
use crate::state::person_names::fold;
use spalla_shared::flow::plan::Plan;
use spalla_shared::id::{Actor, PersonId, RoleName};
use spalla_shared::outside_text;
use spalla_shared::resource::{AccessGroup, Person, Resource, ResourceKey, ResourceKind};
use spalla_shared::semantics::BASELINE;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Characters.
const ATTRIBUTE_NAME_LEN_MAX: usize = 64;

impl Deployable for Person {
    fn stage(&self) -> Stage {
        Stage::Independent
    }

    fn permissions_to_declare(&self, state: &State) -> Vec<Permission> {
        let before = roles_before(state, self);
        let granted = self.roles.iter().filter(|role| !before.contains(role)).map(|role| Permission::Role(permission::role(state, role)));
        [Permission::everywhere(Verb::People)].into_iter().chain(granted).collect()
    }

    fn check_alone(&self) -> Result<u32, String> {
        if self.id.is_empty() || self.id.chars().any(char::is_control) {
            return Err("a person needs an id without control characters".into());
        }
        if outside_text::has_placeholder(&self.id) {
            return Err("the id contains a placeholder of flows, such as `spalla-link[`; choose another one".into());
        }
        if let Some(day) = self.last_day().filter(|day| last_day::last_second(day).is_none()) {
            return Err(format!("`{day}` cannot be the last day; write a date such as 2027-03-31, or leave it empty"));
        }
        if self.all_attributes().count() > Self::ATTRIBUTES_MAX {
            return Err(format!("a person can have at most {} attributes; keep those that rules need", Self::ATTRIBUTES_MAX));
        }
        let is_plain = |text: &str| text.trim() == text && !text.contains(char::is_control);
        let is_name = |name: &str| is_plain(name) && (1..=ATTRIBUTE_NAME_LEN_MAX).contains(&name.chars().count());
        if let Some((name, _)) = self.all_attributes().find(|(name, value)| !is_name(name) || !is_plain(value)) {
            return Err(format!(
                "the attribute `{name}` needs a name of 1 to {ATTRIBUTE_NAME_LEN_MAX} characters; write name and value as one line each, \
                 without blanks around them"
            ));
        }
        if self.photo_file.as_ref().is_some_and(|file| !file.is_empty()) && self.photo().is_none() {
            return Err("`photo_file` names no file; upload the photo on the page of the person".into());
        }
        Ok(BASELINE)
    }

    fn check(&self, after: &AfterDeploy) -> Result<(), String> {
        self.groups().try_for_each(|name| check_declared::<AccessGroup>(after, "access_groups", name))
    }

    fn declare(&self, context: &mut ApplyContext, by: &Actor) -> bool {
        lifecycle::declare(context, self, by)
    }

    fn audit_detail(&self) -> Value {
        let department = self.department.clone().map(|name| ("department", Value::String(name)));
        let day = self.valid_until.clone().map(|day| ("validUntil", Value::String(day)));
        Value::object([("roles", text_list(&self.roles))].into_iter().chain(department).chain(day))
    }
}

impl Kind for Person {
    const PLACEMENT: Placement<Self> = Placement::AllSites;
    const IS_IN_FLOW_TESTS: bool = true;
    const EXPORT: Export =
        Export { kept_keys: &["active", "department", "access_groups", "valid_until", "attributes", "photo_file"], ..Export::PLAIN };

    fn all(state: &State) -> impl Iterator<Item = &Self> {
        state.people.values()
    }

    fn unlike<'a>(state: &'a State, other: &'a State) -> impl Iterator<Item = &'a Self> {
        state.people.unshared_with(&other.people)
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self> {
        state.people.get(name)
    }

    fn permission_to_read(_: &str) -> Option<(Verb, Place)> {
        Some((Verb::People, Place::Everywhere))
    }

    fn is_shown_to_reviewers(key: &str) -> bool {
        !matches!(key, "contact" | "cards" | "photo_file")
    }

    fn check_together(state: &State, deploy: &[Resource]) -> Result<(), (Arc<str>, String)> {
        check_spellings(state, deploy)?;
        checks::check_people(state, deploy)
    }

    /// Somebody who was deleted and declared again must not keep what the copy at the site had.
    fn copy_for_site(&self, mirror: &Mirror) -> Cow<'_, Self> {
        let Some(known) = mirror.site.people.get(&self.id).filter(|known| *known != self) else { return Cow::Borrowed(self) };
        let blank = Self {
            active: known.active.map(|_| true),
            department: known.department.as_ref().map(|_| "".into()),
            access_groups: known.access_groups.as_ref().map(|_| BTreeSet::new()),
            valid_until: known.valid_until.as_ref().map(|_| "".into()),
            attributes: known.attributes.as_ref().map(|_| BTreeMap::new()),
            photo_file: known.photo_file.as_ref().map(|_| "".into()),
            ..Self::default()
        };
        Cow::Owned(self.with_kept_keys(Some(&blank)))
    }

    fn references_to(&self, target: &ResourceKey) -> Vec<String> {
        let names_it = |own: &&RoleName| match (target.kind, permission::assignment(own)) {
            (ResourceKind::Role, (role, _)) => ***own == *target.name || *role == *target.name,
            (ResourceKind::Site, (_, site)) => site == Some(&*target.name),
            _ => false,
        };
        let what = |own: &RoleName| if **own == *target.name { "this role".to_owned() } else { format!("the role {own}") };
        Vec::from_iter(self.roles.iter().find(names_it).map(|own| format!("{} has {}; take it away first", self.id, what(own))))
    }

    fn is_named_by_flow(&self, document: &Value, _: Option<&Plan>) -> bool {
        names_actor(document, &format!("user:{}", self.id))
    }

    fn running_users(state: &State, name: &Arc<str>) -> Vec<String> {
        let accounts = &state.identity.accounts;
        // Without any account, whoever has the setup code of the mesh could become its first operator again.
        let is_last = accounts.len() == 1 && accounts.contains_key(&**name);
        let last = is_last.then(|| "it is the only account of this mesh; let another person log in first".to_owned());
        // A skipped record declares no one, and can be that of a successor.
        let has_record =
            |feed: &FeedState| !feed.skipped.contains_key(name) && feed.records.get(&**name).is_some_and(|record| !record.is_deleted);
        let feeds = state.feeds.iter().filter(|(key, feed)| has_record(feed) && !state.is_feed_retired(key));
        let feeds = feeds.map(|(key, _)| format!("the feed {key} would declare the person again; delete the person in that system first"));
        last.into_iter().chain(feeds).collect()
    }

    fn remove(context: &mut ApplyContext, name: &Arc<str>, by: &Actor) -> bool {
        let id = PersonId::from(name.clone());
        crate::people::doubts::check_hosts(context, |host| host.id == id && host.is_active());
        lifecycle::delete(context, &id, by);
        context.state.people.remove(name).is_some()
    }
}

/// Ids that differ only in case would be one human twice. Pairs from earlier versions stay, and sites copy them.
fn check_spellings(state: &State, deploy: &[Resource]) -> Result<(), (Arc<str>, String)> {
    let mut new = BTreeMap::new();
    for resource in deploy.iter().filter(|_| state.group.site().is_none()) {
        if let Resource::Person(Person { id, .. }) = resource
            && !state.people.contains_key(id)
            && let Some(other) = state.people.find_id(id).map(|known| &known.id).or(new.insert(fold(id), id)).filter(|other| *other != id)
        {
            return Err((id.to_text(), format!("`{id}` and `{other}` differ only in case, so they are one person; write `{other}`")));
        }
    }
    Ok(())
}

fn roles_before<'a>(state: &'a State, person: &Person) -> &'a [RoleName] {
    state.people.get(&person.id).map_or(&[], |known| &known.roles)
}
