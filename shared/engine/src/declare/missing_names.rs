//! Device events and roles that a flow names and the mesh does not have. The flow is valid, but it would wait forever.
//!
//! These are warnings, because the profile or the person can be declared later.

use crate::State;
use crate::core::permission;
use spalla_shared::device::Profile;
use spalla_shared::event::DEVICE_EVENTS;
use spalla_shared::flow::Diagnostic;
use spalla_shared::flow::plan::{Call, EventSelection, Plan, Schedule, Task, TaskKind};
use spalla_shared::id::RoleName;
use spalla_shared::resource::{Person, Resource};
use spalla_shared::suggest::nearest;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The names that flows can refer to.
pub struct DeclaredNames {
    /// Gateways reject the events of a device that its profile does not declare.
    events: BTreeSet<Arc<str>>,
    /// Those of active people.
    roles: BTreeSet<Arc<str>>,
}

impl DeclaredNames {
    /// The names in `state` once `resources` are declared.
    pub fn new(state: &State, resources: &[Resource]) -> Self {
        let mut profiles: BTreeMap<&str, &Profile> = state.profiles.iter().map(|(name, profile)| (&**name, &**profile)).collect();
        let mut new_people: BTreeMap<&str, &Person> = BTreeMap::new();
        for resource in resources {
            match resource {
                Resource::Profile(profile) => _ = profiles.insert(&profile.name, profile),
                Resource::Person(person) => _ = new_people.insert(&person.id, person),
                _ => {}
            }
        }
        let kept_people = state.people.values().filter(|person| !new_people.contains_key(&*person.id));
        let people = kept_people.chain(new_people.values().copied()).filter(|person| person.is_active());
        let held: BTreeSet<&RoleName> = people.flat_map(|person| &person.roles).collect();
        let capabilities = profiles.values().flat_map(|profile| &profile.capabilities);
        Self {
            events: capabilities.flat_map(|capability| capability.events.keys()).cloned().collect(),
            roles: held.into_iter().flat_map(|own| [own.to_text(), permission::meaning(state, own).0.into()]).collect(),
        }
    }

    /// Returns one warning for each missing name, at its first use. Names that expressions compute are not checked.
    pub fn check(&self, plan: &Plan) -> Vec<Diagnostic> {
        let mut found = Vec::new();
        if let Some(Schedule::On(selection)) = &plan.schedule {
            found.extend(self.check_events(selection, "/schedule/on"));
        }
        for task in &plan.tasks {
            if let TaskKind::Listen(listen) = &task.kind {
                found.extend(self.check_events(&listen.to, &format!("{}/listen/to", task.reference)));
            }
            found.extend(self.check_role(task));
        }
        let mut messages = BTreeSet::new();
        found.retain(|warning| messages.insert(warning.message.clone()));
        found
    }

    fn check_events(&self, selection: &EventSelection, pointer: &str) -> Vec<Diagnostic> {
        let filters = selection.filters().iter().chain(selection.until_filters());
        let names = filters.filter_map(|filter| filter.literal_type()?.strip_prefix(DEVICE_EVENTS));
        let warning = |name: &str| {
            let message = format!("no profile has the event `{name}`, so `{DEVICE_EVENTS}{name}` never arrives");
            Diagnostic::warning("undeclared-event", pointer, message)
                .suggest(hint(name, &self.events, "apply the profile of the device"))
                .on_key()
        };
        names.filter(|name| !self.events.contains(*name)).map(warning).collect()
    }

    /// Only for work items: a message to a role can also go to a chat channel or to the webhook for notifications.
    fn check_role(&self, task: &Task) -> Option<Diagnostic> {
        let TaskKind::Call(Call::Function { function, with }) = &task.kind else { return None };
        let to = with.literal_field("to").filter(|_| matches!(&**function, "human.approval" | "human.task"))?;
        let role = spalla_shared::recipient::role_of(to.as_str()?)?;
        if self.roles.contains(role) || self.roles.contains(permission::assignment(role).0) {
            return None;
        }
        let message = format!("no person has the role `{role}`, so no one receives its work items");
        let warning = Diagnostic::warning("unassigned-role", format!("{}/with/to", task.reference), message);
        Some(warning.suggest(hint(role, &self.roles, "give the role to a person")))
    }
}

fn hint(name: &str, known: &BTreeSet<Arc<str>>, remedy: &str) -> String {
    nearest(name, known.iter().map(AsRef::as_ref))
        .map_or_else(|| remedy.to_owned(), |near| format!("did you mean `{near}`? If not, {remedy}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::id::GroupId;
    use spalla_shared::{flow, resource};

    const DECLARED: &str = "
{ kind: profile, name: panel, version: 1, capabilities: [ { id: fire, type: alarm, events: { fire-confirmed: {} } } ] }
---
{ kind: person, id: gus, roles: [ guard ] }
---
{ kind: person, id: lea, roles: [ stores ], active: false }
";

    fn warnings(rest: &str) -> Vec<String> {
        let names = DeclaredNames::new(&State::new(GroupId::mesh()), &resource::read(DECLARED).unwrap());
        let text = format!("document: {{ dsl: '1.0.3', namespace: a, name: b, version: '1.0.0' }}\n{rest}");
        names.check(&flow::check(&text).unwrap().plan).iter().map(ToString::to_string).collect()
    }

    #[test]
    fn an_event_that_no_profile_has_is_reported_once() {
        let filter = |kind: &str| format!("{{ with: {{ type: '{kind}' }} }}");
        let listen = |name: &str, to: String| format!("{{ {name}: {{ listen: {{ to: {to} }} }} }}");
        let misspelled = format!("{{ one: {} }}", filter("spalla.device.fire-confimed"));
        let until =
            format!("{{ any: [ {} ], until: {{ one: {} }} }}", filter("spalla.device.fire-confirmed"), filter("spalla.device.reset"));
        let others = format!("{{ any: [ {}, {} ] }}", filter("erp.order"), filter("${ startswith(\"spalla.device.x\") }"));
        let tasks = [listen("a", misspelled.clone()), listen("b", until), listen("c", others)].join(", ");
        assert_eq!(
            warnings(&format!("schedule: {{ on: {misspelled} }}\ndo: [ {tasks} ]")),
            [
                "/schedule/on: warning[undeclared-event]: no profile has the event `fire-confimed`, so `spalla.device.fire-confimed` never \
                 arrives; did you mean `fire-confirmed`? If not, apply the profile of the device",
                "/do/1/b/listen/to: warning[undeclared-event]: no profile has the event `reset`, so `spalla.device.reset` never arrives; \
                 apply the profile of the device",
            ]
        );
    }

    #[test]
    fn a_role_that_no_active_person_has_is_reported() {
        let ask = |to: &str| {
            warnings(&format!("do: [ {{ ask: {{ call: human.task, with: {{ to: '{to}', title: '${{ .title }}' }} }} }} ]")).join("")
        };
        assert!(ask("role:gaurd").contains("the role `gaurd`, so no one receives its work items; did you mean `guard`?"));
        assert!(ask("role:stores").ends_with("give the role to a person"), "lea has left");
        for known in ["role:guard", "user:someone", "${ \"role:\" + .role }"] {
            assert_eq!(ask(known), "", "{known}");
        }
        assert!(warnings("do: [ { tell: { call: notify.send, with: { to: 'role:on-call', template: hello } } } ]").is_empty());
    }
}
