//! Groups of SCIM as roles. A request changes only the role of the group, and only for the members that it adds or removes.
//!
//! A list of members that leaves somebody out, and the deletion of the group, take the role only from those who have it from the group.

use super::syntax::{Condition, GROUP};
use super::{
    Outcome, REASON, Refusal, Search, answer, change, check_pending, delete, free_id, invalid, missing, parse, patch, taken, user,
};
use crate::api::App;
use crate::api::people::changes::make_current;
use crate::auth::Principal;
use crate::declare::change_control::{self, Reason};
use axum::body::Bytes;
use axum::extract::{Path, Query, State};
use axum::http::StatusCode;
use axum::response::IntoResponse;
use serde_json::{Value, json};
use spalla_api::ApiError;
use spalla_engine::Command;
use spalla_engine::command::IdentityCommand;
use spalla_engine::core::permission::{self, Place};
use spalla_engine::people::edits::EDITS_MAX;
use spalla_engine::state::pending_change::Change;
use spalla_engine::state::person_change::{Field, PersonEdit};
use spalla_engine::state::person_names::is_same;
use spalla_engine::state::provenance::{self, ProvidedGroup, Source};
use spalla_shared::id::{PersonId, RoleName};
use spalla_shared::resource::{Resource, ResourceKey, ResourceKind, Role};
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;

/// Characters of `displayName` and `externalId`.
const NAME_LEN_MAX: usize = 256;

type Ids = BTreeSet<PersonId>;

pub(super) async fn list(State(app): State<App>, Query(search): Query<Search>) -> Outcome {
    let conditions = search.conditions()?;
    let state = app.group.state().read();
    let mut roles = role_names(&state);
    roles.retain(|role| conditions.iter().all(|condition| matches(&state, role, condition)));
    Ok(search.page(roles.iter().collect(), |role| to_json(&state, role, &search)))
}

fn matches(state: &spalla_engine::State, role: &RoleName, (attribute, value): &Condition) -> bool {
    match attribute.as_str() {
        "id" => is_same(role, value),
        "displayname" => is_same(&group_of(state, role).name, value),
        "externalid" => group_of(state, role).external_id.as_deref() == Some(value.as_str()),
        "members" => state.find_person_by_id(value).is_some_and(|person| person.roles.contains(role)),
        _ => false,
    }
}

pub(super) async fn show(State(app): State<App>, Path(id): Path<String>, Query(search): Query<Search>) -> Outcome {
    require(&app, &id)?;
    Ok(answer(StatusCode::OK, &to_json(&app.group.state().read(), &id, &search)))
}

/// The group is the role with its name. A new role allows nothing but to complete work items, until an operator declares more. Whoever has
/// the role already keeps it.
pub(super) async fn create(State(app): State<App>, principal: Principal, body: Bytes) -> Outcome {
    let document = parse(&body)?;
    let group = stated_group(&document)?;
    make_current(&app).await;
    principal.require(&app, Verb::People, &Place::Everywhere)?;
    let role = role_for(&app.group.state().read(), &group.name)?;
    let name = &*role;
    if require(&app, name).is_err() {
        if let (plain, Some(site)) = permission::assignment(name)
            && require(&app, plain).is_ok()
        {
            return Err(invalid(format!("`{name}` is the role `{plain}` in the building `{site}`, which does not exist; add it first")));
        }
        let role = Resource::Role(Role { name: name.into(), title: group.name.clone(), allows: vec![Verb::Approve], sites: Vec::new() });
        principal.require_declaration(&app, &app.group.state().read(), &role)?;
        let reason = Reason { text: REASON.into(), ..Reason::default() };
        check_pending(&change_control::declare(&app.group, vec![role], &principal.actor, &reason, |_| Ok::<_, ApiError>(())).await?)?;
    }
    let added = {
        let state = app.group.state().read();
        new_members(&state, name, listed(&state, &document))
    };
    change_members(&app, &principal, name, added, Ids::new()).await?;
    // Last, so that a request that has failed can be repeated.
    name_group(&app, &principal, name, Some(group)).await?;
    Ok(answer(StatusCode::CREATED, &to_json(&app.group.state().read(), name, &Search::default())))
}

pub(super) async fn replace(
    State(app): State<App>,
    principal: Principal,
    Path(id): Path<String>,
    Query(search): Query<Search>,
    body: Bytes,
) -> Outcome {
    let document = parse(&body)?;
    rewrite(&app, &principal, &id, &search, |_| (document.clone(), Ok(()))).await
}

pub(super) async fn modify(
    State(app): State<App>,
    principal: Principal,
    Path(id): Path<String>,
    Query(search): Query<Search>,
    body: Bytes,
) -> Outcome {
    let operations = parse(&body)?;
    let patched = |members: &Ids| {
        let group = group_of(&app.group.state().read(), &id);
        let mut document = json!({ "displayName": group.name, "externalId": group.external_id, "members": members.iter().map(|id| json!({ "value": id })).collect::<Vec<_>>() });
        let outcome = patch::apply(&mut document, &operations).map_err(invalid);
        if document["members"].is_null() {
            document["members"] = json!([]);
        }
        (document, outcome)
    };
    rewrite(&app, &principal, &id, &search, patched).await
}

/// Takes the role from its members. The role is deleted unless somebody still has it, or it allows more than that of a new group.
pub(super) async fn remove(State(app): State<App>, principal: Principal, Path(id): Path<String>) -> Outcome {
    let group = group_of(&app.group.state().read(), &id);
    let empty = json!({ "displayName": group.name, "externalId": group.external_id, "members": [] });
    rewrite(&app, &principal, &id, &Search::default(), |_| (empty.clone(), Ok(()))).await?;
    let is_unused = {
        let state = app.group.state().read();
        state.declared_role(id.as_str()).is_some_and(|role| role.allows == [Verb::Approve] && role.sites.is_empty())
            && members(&state, &id).0.is_empty()
    };
    if is_unused {
        delete(&app, &principal, &ResourceKey::new(ResourceKind::Role, id.as_str())).await?;
    }
    name_group(&app, &principal, &id, None).await?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

/// `after`: the document that the request makes of a group with these members, and whether all of the request is valid.
async fn rewrite(
    app: &App,
    principal: &Principal,
    role: &str,
    search: &Search,
    after: impl Fn(&Ids) -> (Value, Result<(), Refusal>),
) -> Outcome {
    principal.require(app, Verb::People, &Place::Everywhere)?;
    make_current(app).await;
    require(app, role)?;
    let (current, waiting) = members(&app.group.state().read(), role);
    let ids = |document: &Value| listed(&app.group.state().read(), document);
    let (document, outcome) = after(&current);
    let group = outcome.and_then(|()| stated_group(&document));
    // The request also removes whom an approval would add.
    let all = &current | &waiting;
    let mut removed = if document["members"].is_array() { &all - &ids(&after(&all).0) } else { Ids::new() };
    // A request that also drops a member whom no one can name replaces the whole list.
    let nobody: PersonId = "\0".into();
    if !ids(&after(&[nobody.clone()].into()).0).contains(&nobody) {
        let state = app.group.state().read();
        removed.retain(|id| waiting.contains(id) || is_given_by_group(&state, id, role));
    }
    let named = if group.is_ok() { ids(&after(&Ids::new()).0) } else { Ids::new() };
    let added = new_members(&app.group.state().read(), role, named);
    change_members(app, principal, role, added, removed).await?;
    let (group, known) = (group?, group_of(&app.group.state().read(), role));
    if !is_same(&group.name, &known.name) {
        check_free(&app.group.state().read(), &group.name)?;
    }
    if group != known {
        name_group(app, principal, role, Some(group)).await?;
    }
    Ok(answer(StatusCode::OK, &to_json(&app.group.state().read(), role, search)))
}

fn sources(state: &spalla_engine::State, person: &str, role: &str) -> Vec<Source> {
    let field = Field::Role(role.into());
    state.sources_of_field(person, &field).cloned().collect()
}

/// A role from before semantics version 3 has no source. It counts as that of the group if the provider has sent the person.
fn is_given_by_group(state: &spalla_engine::State, id: &str, role: &str) -> bool {
    let sources = sources(state, id, role);
    sources.contains(&Source::Scim) || sources.is_empty() && provenance::is_from_scim(state, id)
}

/// Those who do not have the role, or have it only from another system or without a source. A role that was given by hand stays so.
fn new_members(state: &spalla_engine::State, role: &str, mut named: Ids) -> Ids {
    let has_role = |id: &str| state.person(id).is_some_and(|person| person.roles.iter().any(|own| **own == *role));
    let is_claimed = |id: &str| {
        let sources = sources(state, id, role);
        (sources.iter().any(Source::is_system) || sources.is_empty()) && !is_given_by_group(state, id, role)
    };
    named.retain(|id| !has_role(id) || is_claimed(id));
    named
}

fn group_of(state: &spalla_engine::State, role: &str) -> ProvidedGroup {
    state.provided_group(role).cloned().unwrap_or_else(|| ProvidedGroup { name: role.into(), external_id: None })
}

fn stated_group(document: &Value) -> Result<ProvidedGroup, Refusal> {
    let name = user::text(&document["displayName"]).ok_or_else(|| invalid("`displayName` is missing"))?;
    let external_id = user::text(&document["externalId"]);
    if external_id.iter().chain([&name]).any(|text| text.chars().count() > NAME_LEN_MAX || text.contains(char::is_control)) {
        return Err(invalid(format!("`displayName` and `externalId` must be one line of at most {NAME_LEN_MAX} characters")));
    }
    Ok(ProvidedGroup { name, external_id })
}

fn check_free(state: &spalla_engine::State, name: &str) -> Result<(), Refusal> {
    match state.provided_groups().find(|(_, group)| is_same(&group.name, name)) {
        Some((role, _)) => Err(taken(format!("the group `{name}` exists already, with the id `{role}`"))),
        None => Ok(()),
    }
}

/// The role of a new group: the one with its name, unless that belongs to a group that was renamed.
fn role_for(state: &spalla_engine::State, name: &str) -> Result<RoleName, Refusal> {
    check_free(state, name)?;
    let roles = role_names(state);
    let has_no_group = |role: &str| state.provided_group(role).is_none();
    let known = roles.get(name).or_else(|| roles.iter().find(|role| is_same(role, name))).filter(|role| has_no_group(role));
    // An earlier attempt may have declared it.
    let is_own = |role: &str| has_no_group(role) && state.declared_role(role).is_some_and(|declared| *declared.title == *name);
    let new = || free_id(&name.replace(['/', '?', '#', '%'], "-"), |role| !roles.contains(role) || is_own(role));
    Ok(known.cloned().unwrap_or_else(|| new().into()))
}

async fn name_group(app: &App, principal: &Principal, role: &str, group: Option<ProvidedGroup>) -> Result<(), ApiError> {
    let command = IdentityCommand::NameGroup { role: role.into(), group, by: principal.actor.clone() };
    let receipt = app.group.propose(Command::Identity(command)).await?;
    receipt.reply?;
    let _ = app.group.applied().wait_for(|applied| *applied >= receipt.index).await;
    Ok(())
}

/// Removes first, so that a member who cannot be added keeps the role for no one else.
async fn change_members(app: &App, principal: &Principal, role: &str, added: Ids, removed: Ids) -> Result<(), Refusal> {
    let role: RoleName = role.into();
    let edits = |ids: &Ids, is_given: bool| ids.iter().map(|id| PersonEdit::role(id, &role, is_given)).collect::<Vec<_>>();
    let (removals, additions) = (edits(&removed, false), edits(&added, true));
    for part in removals.chunks(EDITS_MAX) {
        check_pending(&change(app, principal, part.to_vec()).await?)?;
    }
    let unknown = {
        let state = app.group.state().read();
        added.iter().find(|id| !state.has_person(id))
    };
    if let Some(unknown) = unknown {
        return Err(invalid(format!("the member `{unknown}` does not exist; create the user first")));
    }
    let mut outcome = Ok(());
    for part in additions.chunks(EDITS_MAX) {
        let deployed = change(app, principal, part.to_vec()).await?;
        outcome = outcome.and(check_pending(&deployed));
    }
    outcome
}

/// Declared roles, default roles, and other roles of people and groups.
fn role_names(state: &spalla_engine::State) -> BTreeSet<RoleName> {
    let used = state.roles_in_use();
    permission::roles(state)
        .into_iter()
        .map(|role| role.name)
        .chain(used.into_iter().chain(state.provided_groups().map(|(role, _)| role)).cloned())
        .collect()
}

/// A role for a building, such as `guard@hq`, exists also while no one has it.
fn require(app: &App, role: &str) -> Result<(), Refusal> {
    let state = app.group.state().read();
    if permission::known_assignment(&state, role).1.is_some() || role_names(&state).contains(role) {
        Ok(())
    } else {
        Err(missing("group", role))
    }
}

/// Who has the role, and who gets it with a change that waits.
fn members(state: &spalla_engine::State, role: &str) -> (Ids, Ids) {
    let field = Field::Role(role.into());
    let current = state.all_people().filter(|person| field.value_in(person).is_some()).map(|person| person.id.clone());
    let changes = state.pending_changes_by_id().map(|(_, pending)| &pending.change);
    let edits = changes.filter_map(|change| if let Change::Person(change) = change { Some(&change.edits) } else { None }).flatten();
    let waiting = edits.filter(|edit| !edit.is_new && edit.values.iter().any(|(own, value)| *own == field && value.is_some()));
    (current.collect(), waiting.map(|edit| edit.id.clone()).collect())
}

fn listed(state: &spalla_engine::State, document: &Value) -> Ids {
    let id = |text: &str| state.find_person_by_id(text).map_or_else(|| text.into(), |person| person.id.clone());
    document["members"].as_array().into_iter().flatten().filter_map(|member| member["value"].as_str()).map(id).collect()
}

fn to_json(state: &spalla_engine::State, name: &str, search: &Search) -> Value {
    // Looking for the members of each role takes time, and providers often do not need them.
    let members = if search.wants("members") { members(state, name).0 } else { Ids::new() };
    let members: Vec<Value> = members.iter().map(|id| json!({ "value": id, "$ref": user::location(id) })).collect();
    let group = group_of(state, name);
    let mut document =
        json!({ "schemas": [GROUP], "id": name, "displayName": group.name, "members": members, "meta": { "resourceType": "Group" } });
    if let Some(id) = group.external_id {
        document["externalId"] = json!(id);
    }
    search.select(document)
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_engine::state::provenance::PersonSources;
    use spalla_shared::id::GroupId;
    use spalla_shared::resource::Person;
    use std::sync::Arc;

    #[test]
    fn a_role_without_a_source_belongs_to_the_group_once_the_provider_has_sent_or_listed_the_person() {
        let mut state = spalla_engine::State::new(GroupId::mesh());
        let by_hand = (Source::Manual, vec![Field::Role("guard".into())]);
        for (id, fields) in [("old", vec![]), ("sent", vec![(Source::Scim, vec![Field::Name])]), ("by-hand", vec![by_hand])] {
            state.people.insert(id.into(), Person { id: id.into(), roles: vec!["guard".into()], ..Person::default() });
            state.provenance.people.insert(id.into(), Arc::new(PersonSources { fields, ..PersonSources::default() }));
        }
        assert_eq!(["old", "sent", "by-hand"].map(|id| is_given_by_group(&state, id, "guard")), [false, true, false]);
        assert_eq!(new_members(&state, "guard", members(&state, "guard").0), Ids::from(["old".into()]));
    }
}
