//! What an erasure would do, and what stands in its way. The gateway that proposes it, and its preview, use the same plan; `apply` never does.

use super::clues::Clues;
use super::subject::{self, Groups, Subject, SubjectKind};
use crate::declare::change_control;
use crate::declare::references::check_unused;
use crate::people::identity::humans_behind;
use crate::people::lifecycle::has_left;
use crate::state::State;
use crate::state::instance::Instance;
use spalla_shared::erasure::{Erasure, forms_of_id, is_specific};
use spalla_shared::id::{Actor, InstanceId, PersonId};
use spalla_shared::resource::policy::ChangeKind;
use spalla_shared::resource::{ResourceKey, ResourceKind};
use spalla_shared::unicode::Case;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Things that one line names.
const NAMED_MAX: usize = 5;

pub struct Plan {
    /// `None`: the text is not an id.
    pub subject: Option<Subject>,
    /// Whom the text may mean, if it is not an id.
    pub matches: Vec<Subject>,
    /// Texts that are replaced in all records.
    pub replaced: Vec<Arc<str>>,
    /// Texts that stay in the records of others, each with some of those who have it too.
    pub shared: BTreeMap<Arc<str>, Vec<String>>,
    /// What mentions the person and is not changed, such as `device hq/office-7`.
    pub remaining: Vec<String>,
    /// Nothing is erased while there is one.
    pub obstacles: Vec<Obstacle>,
    pub erasure: Erasure,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Obstacle {
    /// `not-an-id`, `needs-name`, `of-others`, `yourself`, `in-use`, `needs-approval`, `running`, `inside` or `waiting-change`.
    pub kind: &'static str,
    /// What it is about.
    pub names: Vec<String>,
    pub message: String,
}

/// What a text of somebody or something else is there.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Use {
    Id,
    Name,
    Detail,
}

/// The others who have a text of the person.
#[derive(Default)]
struct Sharing {
    owners: BTreeSet<String>,
    is_more_than_name: bool,
    /// Also in its capital letters.
    is_equal: bool,
    /// As a first name is of a full name.
    is_part_of_other: bool,
}

/// `also`: further names, addresses and numbers. `erasure`: an empty one, with its pseudonym.
pub fn plan(groups: Groups, id: &str, also: &[&str], by: &Actor, erasure: Erasure) -> Plan {
    // As it is copied from the audit trail.
    let id = id.strip_prefix("user:").filter(|rest| !rest.is_empty() && !groups.mesh.people.contains_key(id)).unwrap_or(id);
    let (matches, replaced, shared, remaining, obstacles) = Default::default();
    let mut plan = Plan { subject: None, matches, replaced, shared, remaining, obstacles, erasure };
    let (mut found, mut also) = (subject::find(groups, id), also.to_vec());
    // With the name first and the id second. Only the id selects the declaration in a backup, or at a site that is cut off.
    if found.as_ref().is_ok_and(|subject| subject.kind == SubjectKind::Unknown) {
        let mut others = also.iter().filter_map(|text| subject::find(groups, text).ok());
        if let Some(former) = others.find(|other| other.kind == SubjectKind::Former) {
            found = Ok(former);
            also.push(id);
        }
    }
    let also = also.as_slice();
    match found {
        Ok(subject) => {
            plan.choose_texts(groups, &subject, also);
            plan.check_subject(groups.mesh, &subject, also, by);
            plan.check_activity(groups, &subject);
            plan.remaining = remaining_mentions(groups.mesh, &subject, also, &plan.erasure);
            plan.subject = Some(subject);
        }
        Err(matches) => {
            let name = |found: &Subject| format!("{} ({})", found.id, found.names.first().unwrap_or(found.id.as_text()));
            let names: Vec<String> = matches.iter().map(name).collect();
            plan.refuse(
                "not-an-id",
                format!("`{id}` is not an id, so nothing was erased; name one of these exactly: {}", names.join(", ")),
                names,
            );
            plan.matches = matches;
        }
    }
    plan
}

impl Plan {
    /// The erasure as the mesh group can apply it, or the first obstacle.
    pub fn into_erasure(self, mesh: &State) -> Result<Erasure, Obstacle> {
        let erasure = if mesh.rules().erases_exactly() { self.erasure } else { self.erasure.only_marks() };
        self.obstacles.into_iter().next().map_or(Ok(erasure), Err)
    }

    fn refuse(&mut self, kind: &'static str, message: impl Into<String>, names: Vec<String>) {
        self.obstacles.push(Obstacle { kind, names, message: message.into() });
    }

    fn choose_texts(&mut self, groups: Groups, subject: &Subject, also: &[&str]) {
        let details = subject.details.iter().filter(|detail| is_specific(detail));
        let own: BTreeSet<&str> =
            subject.ids.iter().map(PersonId::as_text).chain(&subject.names).chain(details).map(|text| &**text).collect();
        let texts: BTreeSet<&str> = own.iter().chain(also).copied().collect();
        // A backup, or a site that is cut off, still has the declaration, with the id as it was written then.
        let is_written_alike = |id: &PersonId| id.eq_ignore_ascii_case(&subject.id);
        if subject.kind == SubjectKind::Former && !groups.mesh.people.keys().any(is_written_alike) {
            self.erasure.is_id_in_any_case = true;
            self.erasure.add_id(&subject.id.to_ascii_lowercase());
        } else {
            subject.ids.iter().for_each(|id| self.erasure.add_id(id));
        }
        for (text, sharing) in sharing(groups, subject, &texts) {
            let is_id = subject.ids.contains(text);
            let owners: Vec<String> = sharing.owners.into_iter().collect();
            if owners.is_empty() && (is_id || is_specific(text)) {
                self.erasure.add_text(text);
                self.replaced.push(text.into());
                continue;
            }
            if is_id {
                self.erasure.is_id_shared |= sharing.is_equal;
            } else if !sharing.is_more_than_name {
                self.erasure.add_searches_for(text);
                if sharing.is_part_of_other {
                    self.erasure.add_shared_name(text);
                } else {
                    self.erasure.add_shared_in_sentences(text);
                }
            }
            if sharing.is_more_than_name && (!own.contains(text) || is_id && !subject.is_known()) {
                let message = format!("`{text}` also stands for {}, so nothing was erased; leave it out", owners.join(", "));
                self.refuse("of-others", message, owners.clone());
            }
            self.shared.insert(text.into(), owners);
        }
        if groups.mesh.rules().erases_names_in_own_cases() {
            for id in &subject.visits {
                for visit in groups.all().filter_map(|state| state.kept_visit(id)) {
                    visit.case_ids(id).for_each(|case| self.erasure.add_case(case));
                }
            }
        }
    }

    fn check_subject(&mut self, mesh: &State, subject: &Subject, also: &[&str], by: &Actor) {
        let id = &subject.id;
        if humans_behind(mesh, by).contains(&**id) {
            self.refuse("yourself", "you cannot erase yourself; ask another person with the permission `people`", Vec::new());
        }
        let is_name = subject.kind == SubjectKind::Unknown && id.contains(' ');
        if !subject.is_known() && !is_name && also.is_empty() {
            let message = format!(
                "the mesh has no name for `{id}`, and records would keep it; add names, addresses and card numbers with `also`, or repeat the \
                 id there if there are none"
            );
            self.refuse("needs-name", message, Vec::new());
        }
        let Some(person) = mesh.people.get(&**id) else { return };
        if let Err(rejection) = check_unused(mesh, &ResourceKey::new(ResourceKind::Person, id.clone())) {
            self.refuse("in-use", &*rejection.message, Vec::new());
        }
        // A deletion needs no approval, but this also takes the name out of the audit trail. A change that waits would keep the name.
        if !person.roles.is_empty() && change_control::is_enforced(mesh, ChangeKind::Permissions) {
            let message = "under four-eyes control, a person with roles cannot be erased; remove the roles first, then erase the person";
            self.refuse("needs-approval", message, Vec::new());
        }
    }

    fn check_activity(&mut self, groups: Groups, subject: &Subject) {
        // First, because checking out also ends the flow of the visit.
        let mut present = groups.visits().filter(|(_, visit)| visit.state.is_present());
        if present.any(|(id, visit)| subject.visits.contains(id) || visit.host.as_ref() == Some(&subject.id)) {
            let message =
                "this person is inside as a visitor, or is the host of a visitor who is inside; first record that the visitor has left";
            self.refuse("inside", message, Vec::new());
        }
        // What the person has started or approved for somebody else can run for years, and continues with the pseudonym.
        let is_about = |instance: &Instance| {
            self.erasure.is_named_in(&Instance { started_by: Actor::system(), policy_history: None, ..instance.clone() })
        };
        let running = instances_with(groups, &subject.visits, is_about);
        if !running.is_empty() {
            let names: Vec<String> = running.iter().take(NAMED_MAX).map(|(id, flow)| format!("{id} ({flow})")).collect();
            let message = format!(
                "{} flow instances still run for this person, so nothing was erased: {}; wait for their end, or cancel them",
                running.len(),
                names.join(", ")
            );
            self.refuse("running", message, names);
        }
        let changes = groups.mesh.pending_changes.values().filter(|change| self.erasure.is_named_in(*change)).count();
        if changes > 0 {
            self.refuse(
                "waiting-change",
                format!("{changes} changes of this person wait for approval; `spalla change list` shows them"),
                Vec::new(),
            );
        }
    }
}

/// Running instances that handle one of `visits`, or whose data names the person: id and flow.
pub fn running_instances(groups: Groups, visits: &BTreeSet<InstanceId>, erasure: &Erasure) -> Vec<(String, String)> {
    instances_with(groups, visits, |instance| erasure.is_named_in(instance))
}

fn instances_with(groups: Groups, visits: &BTreeSet<InstanceId>, names: impl Fn(&Instance) -> bool) -> Vec<(String, String)> {
    let mut found = Vec::new();
    for state in groups.all() {
        let has_visit = |id| state.visit_of_instance(id).is_some_and(|(visit, _)| visits.contains(visit));
        let running = state.instances.iter().filter(|(id, instance)| has_visit(*id) || names(instance));
        found.extend(running.map(|(id, instance)| (id.to_string(), instance.flow.to_string())));
    }
    found
}

fn sharing<'t>(groups: Groups, subject: &Subject, texts: &BTreeSet<&'t str>) -> Vec<(&'t str, Sharing)> {
    let probe = |texts: &[&str]| {
        let mut probe = Erasure::default();
        texts.iter().for_each(|text| probe.add_text(text));
        probe
    };
    let all = Vec::from_iter(texts.iter().copied());
    let (any, clues) = (probe(&all), Clues::of(&all));
    let mut found: Vec<(&str, Erasure, Sharing)> = texts.iter().map(|text| (*text, probe(&[*text]), Sharing::default())).collect();
    let is_staff = matches!(subject.kind, SubjectKind::Person | SubjectKind::Former);
    let mut note = |other: &str, used: Use, owner: &dyn Fn() -> String| {
        if !clues.are_in(other) {
            return;
        }
        let longer = other.lower_case();
        for (text, _, sharing) in &mut found {
            let part = text.lower_case();
            sharing.is_part_of_other |= longer != part && longer.contains(&part);
        }
        if any.erase_text(other).is_none() {
            return;
        }
        for (text, _, sharing) in found.iter_mut().filter(|(_, probe, _)| probe.erase_text(other).is_some()) {
            // The id stays that of the person, also if it was entered for somebody else.
            if is_staff && used == Use::Detail && text.eq_ignore_ascii_case(&subject.id) {
                continue;
            }
            sharing.is_more_than_name |= used != Use::Name;
            sharing.is_equal |= *text == other;
            if sharing.owners.len() < NAMED_MAX {
                sharing.owners.insert(owner());
            }
        }
    };
    let (prefixes, mut together) = (Vec::from_iter(forms_of_id("")), String::new());
    for person in groups.mesh.people.values().filter(|person| person.id != subject.id) {
        together.clear();
        for prefix in &prefixes {
            together.extend([prefix.as_str(), &*person.id, " "]);
        }
        for text in std::iter::once(&person.name).chain(person.contact.values()).chain(&person.cards) {
            together.push_str(text);
            together.push(' ');
        }
        if !clues.are_in(&together) {
            continue;
        }
        let owner = || if person.name.is_empty() { person.id.to_string() } else { format!("{} ({})", person.name, person.id) };
        note(&person.id, Use::Id, &owner);
        forms_of_id(&person.id).for_each(|text| note(&text, Use::Id, &owner));
        note(&person.name, Use::Name, &owner);
        person.contact.values().chain(&person.cards).for_each(|text| note(text, Use::Detail, &owner));
    }
    for (id, badge) in groups.mesh.badges.declared.iter().filter(|(_, badge)| !badge.holder.is_empty() && badge.holder != subject.id) {
        badge.number().into_iter().chain([id]).for_each(|text| note(text, Use::Detail, &|| badge.holder.to_string()));
    }
    for (id, visit) in groups.kept_visits().filter(|(id, _)| !subject.visits.contains(id)) {
        let owner = || format!("{} ({})", visit.visitor.name, visit.visitor_id(&id));
        note(&visit.visitor.name, Use::Name, &owner);
        for text in visit.visitor.details() {
            // Staff enter their own address for a visitor who has none.
            if !(is_staff && text.contains('@')) {
                note(text, Use::Detail, &owner);
            }
        }
    }
    // A host who was deleted since can have entered their own address.
    let is_deleted = |text: &str| has_left(groups.mesh, text) && !groups.mesh.people.contains_key(text);
    for text in subject.details.iter().filter(|text| subject.kind == SubjectKind::Visitor && is_deleted(text)) {
        note(text, Use::Id, &|| text.to_string());
    }
    for (kind, name) in groups.mesh.names_of_things() {
        [name.to_string(), format!("{kind}:{name}")].iter().for_each(|text| note(text, Use::Id, &|| format!("{kind} {name}")));
    }
    found.into_iter().map(|(text, _, sharing)| (text, sharing)).collect()
}

fn remaining_mentions(mesh: &State, subject: &Subject, also: &[&str], erasure: &Erasure) -> Vec<String> {
    let mut texts: Vec<&str> =
        subject.ids.iter().map(PersonId::as_text).chain(&subject.names).chain(&subject.details).map(|text| &**text).collect();
    texts.extend_from_slice(also);
    let clues = Clues::of(&texts);
    let people = mesh.people.values().filter(|person| person.id != subject.id && clues.are_in_record(*person));
    let people = people.filter(|person| erasure.is_named_in(*person));
    let mut found: Vec<String> = people.map(|person| format!("person {}", person.id)).collect();
    // A deletion takes the person out of badges and rules.
    let kinds =
        ResourceKind::ALL.into_iter().filter(|kind| !matches!(kind, ResourceKind::Person | ResourceKind::Badge | ResourceKind::AccessRule));
    let resources = kinds.flat_map(|kind| mesh.declared_of_kind(kind)).filter(|resource| clues.are_in_record(resource));
    for resource in resources.filter(|resource| erasure.is_named_in(resource)) {
        let (kind, name) = resource.kind_and_name();
        found.push(format!("{kind} {name}"));
    }
    let flows = mesh.flows.iter().filter(|(_, flow)| clues.are_in_json(flow.document.to_json()));
    found.extend(flows.filter(|(_, flow)| erasure.erase_value(&flow.document).is_some()).map(|(key, _)| format!("flow {key}")));
    // Its next run would bring the person back.
    let feeds = mesh.feeds_of_people().filter(|(_, feed)| feed.records.get(subject.id.as_str()).is_some_and(|record| !record.is_deleted));
    found.extend(feeds.map(|(key, _)| format!("feed {key}")));
    let mut listed =
        mesh.watch_list.values().flat_map(|entry| entry.names.iter().chain(&entry.email).chain(&entry.plate).chain([&entry.reason]));
    found.extend(listed.any(|text| erasure.erase_text(text).is_some()).then(|| "watch-list".to_owned()));
    found
}
