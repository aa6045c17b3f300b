//! Changes of single fields of a person, and the sources of the fields.

use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::declare::deploy::{Deployed, catch_up};
use crate::declare::people;
use serde_json::json;
use spalla_api::people::changes::{
    ChangePerson, ChangedPerson, Deactivation, FieldSource, PersonChange, PersonSources, PlannedDeletion, ShowPersonSources, SourcedField,
};
use spalla_api::{ApiError, Data, ErrorCode, Read, Time};
use spalla_engine::State;
use spalla_engine::core::permission::{self, Place};
use spalla_engine::declare::{references, validation};
use spalla_engine::people::draft::Draft;
use spalla_engine::people::edits;
use spalla_engine::people::leaver_expiry::{self, Obstacle};
use spalla_engine::state::person_change::{Field, PeopleChange, PersonEdit};
use spalla_engine::state::provenance::{self, Departure, Source};
use spalla_shared::id::{Actor, PersonId};
use spalla_shared::resource::{self, Person, Resource, ResourceKey, ResourceKind, Variant};
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;
use std::sync::Arc;

pub fn routes() -> Routes {
    Routes::default().serve(sources).serve(change)
}

/// Checks and proposes a change. Nothing but the permission `people` is needed to take something away.
pub(super) async fn change_people(app: &App, principal: &Principal, change: PeopleChange, reason: &str) -> Result<Deployed, ApiError> {
    principal.require(app, Verb::People, &Place::Everywhere)?;
    if !change.edits.iter().all(PersonEdit::only_removes) {
        let state = app.group.state().read();
        edits::check(&state, &change)?;
        let given = change.edits.iter().flat_map(|edit| &edit.values).filter(|(field, _)| matches!(field, Field::Role(_)));
        for role in given.filter_map(|(_, role)| role.as_ref()).collect::<BTreeSet<_>>() {
            principal.require_role(app, &state, &permission::role(&state, role))?;
        }
        validation::deploy(&state, edits::after(&state, &change).into_iter().map(Resource::Person).collect(), principal.actor.clone())?;
    }
    let leaver = change.edits.iter().find(|edit| edit.active == Some(false)).map(|edit| edit.id.clone());
    people::change(&app.group, change, &principal.actor, reason).await.map_err(|error| {
        let mut error = ApiError::from(error);
        if let Some(id) = leaver.filter(|_| matches!(error.code, ErrorCode::NoQuorum | ErrorCode::UnknownOutcome | ErrorCode::Halted)) {
            error.message += &format!(". Until you can repeat it, `spalla block add --person {id} --reason TEXT` keeps the person out");
        }
        error
    })
}

/// Afterwards this gateway knows every change that was confirmed before the request.
pub(super) async fn make_current(app: &App) {
    if !app.group.current_leadership().is_self {
        catch_up(&app.group).await;
    }
}

/// What happens to the people who have left, and whom resources declare as active.
#[derive(Default)]
pub(in crate::api) struct DeclaredReturns {
    /// For each of them, whether they return or stay deactivated.
    pub findings: Vec<String>,
    /// The ids of the new or returning people whom an earlier deactivation keeps out.
    pub kept_deactivated: Vec<String>,
}

pub(in crate::api) fn declared_returns(state: &State, resources: &[Resource], by: &Actor) -> DeclaredReturns {
    let is_meant_active = |person: &&Person| person.active.unwrap_or_else(|| !state.has_person(&person.id));
    let mut returns = DeclaredReturns::default();
    if !state.rules().reactivates_by_command() {
        return returns;
    }
    for person in resources.iter().filter_map(Person::of).filter(is_meant_active) {
        let (id, draft) = (&person.id, Draft::of_declaration(state, person, Source::of_declaration(by)));
        if !draft.person().is_active() {
            let cause = if person.active.is_some() { "another source has done that" } else { "they had left before" };
            returns.findings.push(format!(
                "person {id} stays deactivated, because {cause}; to overrule it, give them access again under People; \
                 `spalla person reactivate {id}` does that too"
            ));
            if !state.is_active_person(id) {
                returns.kept_deactivated.push(id.to_string());
            }
        } else if draft.is_return() {
            returns
                .findings
                .push(format!("person {id} had left, and is declared as active again; `spalla person deactivate {id}` undoes it"));
        }
    }
    returns
}

async fn change(app: App, principal: Principal, ChangePerson { person, body }: ChangePerson) -> Result<Data<ChangedPerson>, ApiError> {
    let person = declared_id(&app, person);
    let edit = edit_of(&person, &body)?;
    if !edit.only_removes() {
        make_current(&app).await;
    }
    let deployed = change_people(&app, &principal, PeopleChange { source: Source::Manual, edits: vec![edit] }, &body.reason).await?;
    let state = app.group.state().read();
    let active = state.is_active_person(person.as_str());
    Ok(Data { data: ChangedPerson { version: state.version_of_person(&person), active, pending: deployed.pending } })
}

fn declared_id(app: &App, typed: String) -> String {
    app.group.state().read().find_person_by_id(&typed).map_or(typed, |person| person.id.to_string())
}

fn edit_of(person: &str, change: &PersonChange) -> Result<PersonEdit, ApiError> {
    if let Some(role) = change.add_roles.iter().find(|role| change.remove_roles.contains(role)) {
        return Err(ApiError::invalid(format!("the role `{role}` would be both added and removed; choose one")));
    }
    // New values have the limits of a declaration.
    let department = change.department.as_deref().unwrap_or_default();
    let document = json!({ "kind": "person", "id": "new", "roles": change.add_roles, "department": department });
    if let Some(problem) = resource::read(&document.to_string()).err().into_iter().flatten().next() {
        return Err(ApiError::invalid(format!("cannot change `{person}`: {}", problem.message)));
    }
    let text = |text: &String| Some(text.trim()).filter(|text| !text.is_empty()).map(Arc::<str>::from);
    let mut edit = PersonEdit { version: change.version, active: change.active, ..PersonEdit::of(person) };
    edit.values.extend(change.name.as_ref().map(|name| (Field::Name, text(name))));
    edit.values.extend(change.department.as_ref().map(|name| (Field::Department, text(name))));
    edit.values.extend(change.contact.iter().map(|(channel, address)| (Field::Contact(channel.as_str().into()), text(address))));
    edit.values.extend(change.remove_roles.iter().map(|role| (Field::Role(role.as_str().into()), None)));
    edit.values.extend(change.add_roles.iter().map(|role| (Field::Role(role.as_str().into()), text(role))));
    if edit.is_empty() {
        return Err(ApiError::invalid("the change is empty; state at least one field"));
    }
    Ok(edit)
}

async fn sources(app: App, ShowPersonSources { person }: ShowPersonSources) -> Result<Read<PersonSources>, ApiError> {
    let person = declared_id(&app, person);
    let data = {
        let state = app.group.state().read();
        let known = state.person(person.as_str()).ok_or_else(|| ApiError::not_found(format!("there is no person `{person}`")))?;
        let deactivation = |departure: Departure| Deactivation {
            source: source(&state, &departure.source),
            at: departure.at.map(Time),
            by: departure.by.as_ref().and_then(|by| name_of(&state, by)),
            is_missing: departure.is_missing,
        };
        PersonSources {
            version: state.version_of_person(&person),
            deactivations: provenance::departures(&state, &person).into_iter().map(deactivation).collect(),
            fields: Field::all_of(known)
                .filter(|field| *field != Field::Contact(Person::NAME_PARTS.into()))
                .flat_map(|field| rows(&state, known, &field))
                .collect(),
            deletion: (!known.is_active() && state.leavers_kept_days().is_some()).then(|| planned_deletion(&state, &known.id)),
        }
    };
    Ok(app.read(data))
}

fn planned_deletion(state: &State, id: &PersonId) -> PlannedDeletion {
    let obstacle = match leaver_expiry::obstacle(state, id) {
        Some(Obstacle::Provider) => Some("provider"),
        Some(Obstacle::Denial) => Some("denial"),
        Some(Obstacle::Unconfirmed) => Some("unconfirmed"),
        Some(Obstacle::WaitingChange) => Some("waiting-change"),
        None => references::check_unused(state, &ResourceKey::new(ResourceKind::Person, id.clone())).is_err().then_some("in-use"),
    };
    PlannedDeletion { at: leaver_expiry::due_at(state, id).map(Time), obstacle: obstacle.map(str::to_owned) }
}

fn rows(state: &State, person: &Person, field: &Field) -> Vec<SourcedField> {
    let mut sources: Vec<&Source> = state.sources_of_field(&person.id, field).collect();
    if sources.is_empty() {
        sources.push(&Source::Unknown);
    }
    let title = match field {
        Field::AccessGroup(name) => state.access_group(name).map(|group| group.title.to_string()),
        _ => None,
    };
    let value = title.filter(|title| !title.is_empty()).or_else(|| field.value_in(person).map(ToString::to_string)).unwrap_or_default();
    let row = |of: &Source| SourcedField {
        field: field.kind().into(),
        key: field.key().map(ToString::to_string),
        value: value.clone(),
        source: source(state, of),
    };
    sources.into_iter().map(row).collect()
}

fn source(state: &State, source: &Source) -> FieldSource {
    let title = |name: &str| {
        let title = state.connection(name).map(|connection| connection.title.to_string());
        title.filter(|title| !title.is_empty()).unwrap_or_else(|| name.to_owned())
    };
    FieldSource { kind: source.kind().into(), connection: source.connection().map(title) }
}

fn name_of(state: &State, by: &Actor) -> Option<String> {
    let (kind, id) = by.as_str().split_once(':').filter(|(kind, _)| matches!(*kind, "user" | "cloud" | "token"))?;
    Some(state.distinct_name(id).filter(|_| kind == "user").unwrap_or_else(|| id.to_owned()))
}
