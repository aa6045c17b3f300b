//! The next version of one person. From semantics version 3 on, every source changes people through a [`Draft`], which decides whose value counts.
//!
//! | source | sets | removes | ends the deactivation by |
//! |---|---|---|---|
//! | manual | everything | everything | every source |
//! | declaration, control plane | everything | what it leaves out, except a name or contact data of a system | itself, and a last day that it moves |
//! | SCIM | what no feed has set | roles, and what no feed has set | itself |
//! | feed | what no other feed has set | its own values | itself, and a feed that only misses the person |
//! | single sign-on | roles | its own roles | none |

use super::badges::{changes as badges, lookup};
use super::{certificate_expiry, doubts, known_leavers, last_day, passed_cards};
use super::{guesses, inquiry};
use crate::core::context::ApplyContext;
use crate::core::difference;
use crate::core::findings::{Findings, Occasion, Question};
use crate::state::changes::Topic;
use crate::state::person_change::Field;
use crate::state::provenance::planning::Fact;
use crate::state::provenance::{self, Departure, PersonSources, Source};
use crate::state::{State, Timer};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, PersonId};
use spalla_shared::resource::{BadgeKind, Person, Resource};
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

pub struct Draft {
    source: Source,
    /// `None`: the person does not exist yet.
    before: Option<Person>,
    person: Person,
    sources: PersonSources,
    departures_before: Vec<Departure>,
    /// What the source has changed, or has removed whether the person had it or not.
    decided: BTreeSet<Field>,
    is_deactivation: bool,
    /// The person was taken for a leaver, and may be somebody else.
    is_in_doubt: bool,
}

impl Draft {
    pub fn new(state: &State, id: &PersonId, source: Source) -> Self {
        let (before, departures) = (state.people.get(id).cloned(), provenance::departures(state, id));
        let new = || Person { id: id.clone(), active: (!departures.is_empty()).then_some(false), ..Person::default() };
        let person = before.clone().unwrap_or_else(new);
        let known = state.provenance.people.get(id).map(|sources| PersonSources::clone(sources)).unwrap_or_default();
        let sources = PersonSources { departures: departures.clone(), ..known };
        Self {
            source,
            before,
            person,
            sources,
            departures_before: departures,
            decided: BTreeSet::new(),
            is_deactivation: false,
            is_in_doubt: false,
        }
    }

    /// What a whole document would make of the person, by the guesses of this build. Not for `apply`.
    pub fn of_declaration(state: &State, declared: &Person, source: Source) -> Self {
        Self::of_document(state, &mut Findings::guessed(guesses::guess), declared, source)
    }

    pub(crate) fn of_document(state: &State, findings: &mut Findings, declared: &Person, source: Source) -> Self {
        let mut draft = Self::new(state, &declared.id, source);
        let mut wanted = declared.with_kept_keys(draft.before.as_ref());
        for (field, value) in Field::differences(&draft.person, &wanted) {
            if value.is_none() && field.is_descriptive() && draft.sources.of(&field).any(Source::is_system) {
                field.write(&mut wanted, field.value_in(&draft.person));
            } else {
                draft.set(state, &field, value.as_ref());
            }
        }
        draft.recognise_leaver(state, findings);
        // A deleted person or a second entry has the deactivation without its day, so only a document with that key can move it.
        let knows_day = draft.before.as_ref().is_some_and(|before| before.last_day().is_some()) || declared.valid_until.is_some();
        if declared.active == Some(true) && knows_day && !draft.is_last_day_over(state) {
            draft.sources.departures.retain(|departure| departure.source != Source::LastDay);
        }
        match declared.active {
            Some(false) => draft.deactivate(false),
            Some(true) => draft.activate(),
            None => {}
        }
        let active = if draft.person.is_active() { wanted.active.map(|_| true) } else { Some(false) };
        // The document also has the order of the roles.
        draft.person = Person { active, ..wanted };
        draft
    }

    /// A day that has ended the access stays over, also if the time of day has gone back since.
    fn is_last_day_over(&self, state: &State) -> bool {
        let is_same_day = self.before.as_ref().is_some_and(|before| before.last_day() == self.person.last_day());
        let ended_at =
            self.sources.departures.iter().find(|departure| departure.source == Source::LastDay).and_then(|departure| departure.at);
        let has_ended_access = is_same_day && ended_at.is_some_and(|at| last_day::was_over_at(state, &self.person, at));
        has_ended_access || last_day::is_over(state, &self.person)
    }

    pub fn person(&self) -> &Person {
        &self.person
    }

    /// Whether the person had left, also under another id or before a deletion, and is active now.
    pub fn is_return(&self) -> bool {
        !self.departures_before.is_empty() && self.person.is_active()
    }

    /// The person takes over the deactivations of the leaver whom they are taken for. Call it when their fields are set, and before
    /// [`Self::activate`].
    pub(crate) fn recognise_leaver(&mut self, state: &State, findings: &mut Findings) {
        let before = self.before.as_ref();
        if !before.is_none_or(Person::is_active) || !inquiry::has_new_identity(before, &self.person) {
            return;
        }
        let Some(Fact::Leaver(departures)) = inquiry::find(state, findings, Question::Arrival { person: &self.person }).fact else {
            return;
        };
        self.is_in_doubt = true;
        for departure in departures {
            if self.departures_before.iter().all(|known| known.source != departure.source) {
                self.departures_before.push(departure.clone());
                self.sources.departures.push(departure);
                self.person.active = Some(false);
            }
        }
    }

    pub(crate) fn rename_question(&self) -> Option<Question<'_>> {
        let is_asked = self.before.is_some() && inquiry::has_new_identity(self.before.as_ref(), &self.person);
        is_asked.then_some(Question::Rename { person: &self.person, source: &self.source })
    }

    pub(crate) fn cards_question(&self) -> Option<Question<'_>> {
        let is_asked = self.person.is_active() && inquiry::has_new_card(self.before.as_ref(), &self.person);
        is_asked.then_some(Question::NewCards { person: &self.person })
    }

    /// Whether [`Self::set`] would have an effect.
    pub fn accepts(&self, state: &State, field: &Field, value: Option<&Arc<str>>) -> bool {
        if field.is_membership() || !self.source.is_system() {
            return true;
        }
        let is_blank_of_feed = value.is_none() && matches!(self.source, Source::Feed(_));
        let mut others = self.sources.of(field).filter(|other| **other != self.source);
        others.all(|other| if let Source::Feed(key) = other { !state.feed_lists(key, &self.person.id) } else { !is_blank_of_feed })
    }

    pub fn set(&mut self, state: &State, field: &Field, value: Option<&Arc<str>>) {
        if !self.accepts(state, field, value) {
            return;
        }
        let current = field.value_in(&self.person);
        let is_changed = if field.is_membership() { current.is_some() != value.is_some() } else { current != value };
        if is_changed || value.is_none() && field.is_membership() {
            self.decided.insert(field.clone());
        }
        field.write(&mut self.person, value);
        // Repeating a value by hand does not take it from its system.
        if is_changed || self.source.is_system() {
            let (own, is_shared) = (&self.source, field.is_membership());
            self.sources.release(field, |source| value.is_none() || source != own && !(is_shared && source.is_system()));
            if value.is_some() {
                self.sources.claim(own, field);
            }
        }
    }

    /// Whether a feed or SCIM, other than this source, still gives the role or the card. Single sign-on gives its roles again at the next login.
    pub fn is_given_by_another(&self, state: &State, field: &Field) -> bool {
        self.sources.of(field).filter(|other| **other != self.source).any(|other| match other {
            Source::Feed(key) => state.feed_lists(key, &self.person.id),
            other => *other == Source::Scim,
        })
    }

    /// This source no longer gives the role or the card.
    pub fn withdraw(&mut self, state: &State, field: &Field) {
        if self.is_given_by_another(state, field) {
            self.sources.release(field, |source| *source == self.source);
        } else {
            self.set(state, field, None);
        }
    }

    /// `is_missing`: see [`Departure::is_missing`].
    pub fn deactivate(&mut self, is_missing: bool) {
        (self.person.active, self.is_deactivation) = (Some(false), true);
        match self.sources.departures.iter_mut().find(|departure| departure.source == self.source) {
            Some(known) => known.is_missing &= is_missing,
            None => self.sources.departures.push(Departure { source: self.source.clone(), at: None, by: None, is_missing }),
        }
    }

    /// The person stays inactive while a deactivation remains that this source cannot end.
    pub fn activate(&mut self) {
        self.sources.departures.retain(|departure| !departure.is_ended_by(&self.source));
        if self.sources.departures.is_empty() && !self.person.is_active() {
            self.person.active = Some(true);
        }
    }

    /// Returns whether the person has changed.
    pub(crate) fn commit(self, context: &mut ApplyContext, by: &Actor) -> bool {
        if self.is_deactivation && self.before.as_ref().is_some_and(Person::is_active) {
            self.take_duplicates_along(context, by);
        }
        if let Some(question) = self.rename_question() {
            inquiry::ask(context, question);
        }
        if let Some(before) = self.before.as_ref().filter(|before| !before.is_active() && self.person.is_active()) {
            doubts::note_return(context, before);
        }
        if self.is_in_doubt && !self.is_deactivation && !self.person.is_active() {
            doubts::note_taken_for_leaver(context, &self.person);
        }
        let is_return = self.is_return();
        let cards = self.person.cards.iter().filter(|_| self.before.as_ref() != Some(&self.person));
        let cards: Vec<Arc<str>> = cards.filter_map(|card| BadgeKind::Card.id_of(card)).collect();
        let (id, timer) = (self.person.id.clone(), last_day::timer(context.state, &self.person));
        for reminder in certificate_expiry::timers(context.state, &self.person) {
            context.state.timers.insert(reminder);
        }
        let is_changed = self.commit_alone(context, by);
        if is_return {
            known_leavers::forget(context, &id);
        }
        cards.iter().for_each(|card| take_from_leavers(context, card, by));
        if let Some(timer) = timer {
            await_last_day(context, &id, timer);
        }
        is_changed
    }

    fn take_duplicates_along(&self, context: &mut ApplyContext, by: &Actor) {
        let id = &self.person.id;
        let is_missing = self.sources.departures.iter().all(|departure| departure.is_missing);
        // A day can end between a plan and its entry, so no plan can tell whose last day is over.
        if self.source == Source::LastDay && !matches!(context.findings, Findings::Released) {
            let question = Question::Duplicates { id, source: &self.source, is_missing };
            if let Some(Fact::People(others)) = inquiry::ask_without_plan(context, question) {
                deactivate_others(context, id, others, &self.source, is_missing, by);
            }
        } else {
            deactivate_duplicates(context, id, &self.source, is_missing, by);
        }
    }

    fn drop_passed_cards(&mut self, context: &mut ApplyContext, by: &Actor) {
        if let Some(Fact::Cards(withdrawn)) = self.cards_question().and_then(|question| inquiry::ask(context, question)) {
            withdrawn.into_iter().for_each(|card| self.set(context.state, &Field::Card(card), None));
        }
        for card in passed_cards::listed_by(context.state, self.before.as_ref(), &self.person) {
            self.set(context.state, &Field::Card(card), None);
        }
        if self.before.as_ref().is_some_and(|before| !before.is_active() || !self.person.is_active()) {
            for id in passed_cards::declared_for(context.state, &self.person.id) {
                let removed = badges::remove(context.state, &id).map(Resource::from);
                if difference::is_recorded(context.state) {
                    let data = difference::added_to(&Value::Null, removed.as_ref(), None);
                    context.audit_resource(by.clone(), AuditAction::ResourceDeleted, ("badge", &id), data);
                }
                context.badges_changed();
            }
        }
    }

    fn commit_alone(mut self, context: &mut ApplyContext, by: &Actor) -> bool {
        self.drop_passed_cards(context, by);
        let (id, is_changed) = (self.person.id.clone(), self.before.as_ref() != Some(&self.person));
        let (is_new_departure, is_out) = (self.stamp_departure(context, by), !self.person.is_active());
        if let Some(before) = &self.before {
            known_leavers::note_former_cards(context.state, before, &self.person, &mut self.sources.former_cards);
        }
        if self.before.is_none() && !self.departures_before.is_empty() && is_out {
            self.sources.redeclared_at = Some(context.now);
        }
        if self.is_deactivation || !self.decided.is_empty() || self.before.is_none() {
            context.people.note(context.state, &id, std::mem::take(&mut self.decided), self.is_deactivation);
        }
        if is_changed || self.is_deactivation || self.sources.departures != self.departures_before {
            self.sources.version = context.index;
            self.audit(context, by, is_new_departure);
            context.changed(Topic::Resources);
        }
        if context.state.provenance.people.get(&id).is_none_or(|known| **known != self.sources) {
            // Most people have one source, and a `Vec` starts with room for four.
            self.sources.fields.shrink_to_fit();
            context.state.provenance.people.insert(id.clone(), Arc::new(self.sources));
        }
        if is_changed {
            store(context, self.person, by);
            // Copies the change to the groups of the sites.
            context.state.declared_index = context.index;
        }
        if is_out {
            known_leavers::remember(context, &id, Occasion::Change);
        }
        is_changed
    }

    /// As [`Self::commit`], but creates no person. Whoever is declared with this id later has the deactivations.
    pub(crate) fn commit_if_declared(mut self, context: &mut ApplyContext, by: &Actor) {
        if self.before.is_some() {
            self.commit(context, by);
        } else if self.sources.departures != self.departures_before {
            self.stamp_departure(context, by);
            context.state.provenance.set_absent(&self.person.id, self.sources.departures, false, context.index);
        }
    }

    /// Returns whether the draft adds a deactivation.
    fn stamp_departure(&mut self, context: &ApplyContext, by: &Actor) -> bool {
        let is_new = self.is_deactivation && self.departures_before.iter().all(|departure| departure.source != self.source);
        if let Some(departure) = self.sources.departures.last_mut().filter(|_| is_new) {
            (departure.at, departure.by) = (Some(context.now), Some(by.clone()));
        }
        is_new
    }

    /// A declaration has a record of its own.
    fn audit(&self, context: &mut ApplyContext, by: &Actor, is_new_departure: bool) {
        let (subject, source) = (Actor::user(&self.person.id), ("source", Value::from(self.source.kind())));
        let blank = Person::default();
        let before = self.before.as_ref().unwrap_or(&blank);
        let (groups, others): (Vec<_>, Vec<_>) =
            Field::differences(before, &self.person).into_iter().partition(|(field, _)| matches!(field, Field::AccessGroup(_)));
        for (action, has_joined) in [(AuditAction::AccessGroupJoined, true), (AuditAction::AccessGroupLeft, false)] {
            for group in groups.iter().filter(|(_, value)| value.is_some() == has_joined).filter_map(|(field, _)| field.key()) {
                context.audit(by.clone(), action, group, Value::object([("person", Value::String(self.person.id.to_text()))]));
            }
        }
        let has_differences = difference::is_recorded(context.state);
        let with_difference = |data: Value| {
            if !has_differences {
                return data;
            }
            difference::added_to(&data, self.before.clone().map(Resource::from).as_ref(), Some(&self.person.clone().into()))
        };
        let is_login = has_differences && self.source == Source::SingleSignOn;
        if (is_login || matches!(self.source, Source::Manual | Source::Feed(_) | Source::Scim))
            && (self.before.is_none() || !others.is_empty())
        {
            let roles = |is_given: bool| {
                let roles = others.iter().filter(|(field, value)| matches!(field, Field::Role(_)) && value.is_some() == is_given);
                Value::array(roles.filter_map(|(field, _)| field.key().cloned()).map(Value::String).collect())
            };
            let kinds: BTreeSet<&str> = others.iter().map(|(field, _)| field.kind()).collect();
            let fields = Value::array(kinds.into_iter().map(Value::from).collect());
            let data = Value::object([source.clone(), ("fields", fields), ("rolesAdded", roles(true)), ("rolesRemoved", roles(false))]);
            context.audit(
                by.clone(),
                if self.before.is_some() { AuditAction::PersonUpdated } else { AuditAction::PersonAdded },
                subject.as_str(),
                with_difference(data),
            );
        }
        // Somebody who is taken for a leaver loses their access without a new deactivation.
        if is_new_departure || self.before.as_ref().is_some_and(Person::is_active) && !self.person.is_active() {
            context.audit(by.clone(), AuditAction::PersonDeactivated, subject.as_str(), with_difference(Value::object([source])));
        } else if !before.is_active() && self.person.is_active() {
            context.audit(by.clone(), AuditAction::PersonReactivated, subject.as_str(), with_difference(Value::object([source])));
        }
    }
}

/// Deactivates the other entries of the human `id`, except that of whoever does it. `is_missing`: see [`Departure::is_missing`].
pub(super) fn deactivate_duplicates(context: &mut ApplyContext, id: &PersonId, source: &Source, is_missing: bool, by: &Actor) {
    let others = inquiry::ask_for_people(context, Question::Duplicates { id, source, is_missing });
    deactivate_others(context, id, others, source, is_missing, by);
}

fn deactivate_others(context: &mut ApplyContext, id: &PersonId, others: Vec<PersonId>, source: &Source, is_missing: bool, by: &Actor) {
    for other in others {
        if other != *id && Actor::user(&other) != *by && context.state.people.contains_key(&other) {
            let mut duplicate = Draft::new(context.state, &other, source.clone());
            duplicate.deactivate(is_missing);
            duplicate.commit_alone(context, by);
        }
    }
}

/// Leavers lose the card with this id if somebody else holds it now.
pub(crate) fn take_from_leavers(context: &mut ApplyContext, card: &str, by: &Actor) {
    if lookup::holders(context.state, card, context.time_of_day()).is_empty() {
        return;
    }
    for leaver in passed_cards::former_holders(context.state, card) {
        Draft::new(context.state, &leaver, Source::Manual).commit_alone(context, by);
    }
}

/// Sets the timer, or deactivates the person if it is due.
pub(super) fn await_last_day(context: &mut ApplyContext, id: &PersonId, timer: Timer) {
    if timer.due > context.time_of_day() {
        context.state.timers.insert(timer);
    } else {
        let mut draft = Draft::new(context.state, id, Source::LastDay);
        draft.deactivate(false);
        draft.commit(context, &Actor::system());
    }
}

/// Stores the person as they are, in any group. The access of whoever leaves by it ends with `lifecycle::end_access_of_leavers`.
pub(super) fn store(context: &mut ApplyContext, person: Person, by: &Actor) {
    let state = &mut *context.state;
    let known = state.people.get(&person.id);
    if !person.is_active() && known.is_none_or(Person::is_active) {
        context.people.leavers.insert(person.id.clone(), (person.roles.first().cloned(), by.clone()));
    }
    let keeps_identity = |known: &Person| known.cards == person.cards && !inquiry::has_new_identity(Some(known), &person);
    context.outdates_plans |= !known.is_some_and(keeps_identity);
    if known.is_none() {
        state.provenance.set_present(&person.id);
    }
    if known.is_none_or(|known| known.cards != person.cards) {
        known.inspect(|known| state.index.badges.set_person(known, false));
        state.index.badges.set_person(&person, true);
    }
    state.people.insert(person.id.clone(), person);
}
