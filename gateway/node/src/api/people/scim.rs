//! SCIM 2.0 (RFC 7643 and 7644): an identity provider such as Entra ID or Okta declares people here, and takes their access away.
//!
//! ```text
//! User  <-> person: the first `userName` becomes the id, which stays. A deactivated user has left; a deleted one is deleted.
//! Group <-> role: the first `displayName` names the role, which is the id and stays.
//! ```
//! A request changes only the fields that it states, and what ends access in it applies even if the rest is refused. The API token of the provider
//! needs `people`, and every permission that it gives to others with a role.

mod groups;
mod patch;
mod schemas;
mod syntax;
mod user;

use super::changes::{change_people, make_current};
use crate::api::App;
use crate::auth::Principal;
use crate::declare::change_control::{self, Reason};
use crate::declare::deploy::Deployed;
use axum::Router;
use axum::body::Bytes;
use axum::extract::{Path, Query, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::{any, get, post};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::ApiError;
use spalla_engine::people::guesses::names::has_other_name;
use spalla_engine::people::guesses::people::holds_access;
use spalla_engine::state::person_change::{Field, PeopleChange, PersonEdit};
use spalla_engine::state::person_names::is_same;
use spalla_engine::state::provenance::Source;
use spalla_shared::id::PersonId;
use spalla_shared::resource::{Person, ResourceKey, ResourceKind};
use syntax::{CONDITIONS_MAX, Condition, ENTERPRISE, GROUP, USER};

const CONTENT_TYPE: &str = "application/scim+json";
const LIST: &str = "urn:ietf:params:scim:api:messages:2.0:ListResponse";
const ERROR: &str = "urn:ietf:params:scim:api:messages:2.0:Error";
/// Resources on one page.
const COUNT_MAX: usize = 500;
/// For whoever approves a change.
const REASON: &str = "identity provider (SCIM)";

/// Below `/scim/v2`.
pub fn routes() -> Router<App> {
    Router::new()
        .route("/ServiceProviderConfig", get(configuration))
        .route("/ResourceTypes", get(async || Search::default().page(resource_types(), |one| one)))
        .route("/ResourceTypes/{id}", get(async |Path(id): Path<String>| described(resource_types(), "resource type", &id)))
        .route("/Schemas", get(async || Search::default().page(schemas::all(), |one| one)))
        .route("/Schemas/{id}", get(async |Path(id): Path<String>| described(schemas::all(), "schema", &id)))
        .route("/Users", get(users).post(create_user))
        .route("/Users/{id}", get(show_user).put(replace_user).patch(patch_user).delete(delete_user))
        .route("/Groups", get(groups::list).post(groups::create))
        .route("/Groups/{id}", get(groups::show).put(groups::replace).patch(groups::modify).delete(groups::remove))
        .route("/.search", post(async || Refusal(StatusCode::NOT_IMPLEMENTED, "", "search in /Users or /Groups with GET".into())))
        .route("/{*path}", any(async || Refusal(StatusCode::NOT_FOUND, "", "there is no such path; see /scim/v2/ResourceTypes".into())))
}

/// An error in the form of RFC 7644, section 3.12.
struct Refusal(StatusCode, &'static str, String);

impl From<ApiError> for Refusal {
    fn from(error: ApiError) -> Self {
        Self(error.status, "", error.message)
    }
}

impl IntoResponse for Refusal {
    fn into_response(self) -> Response {
        let Self(status, kind, detail) = self;
        let mut body = json!({ "schemas": [ERROR], "status": status.as_u16().to_string(), "detail": detail });
        if !kind.is_empty() {
            body["scimType"] = json!(kind);
        }
        answer(status, &body)
    }
}

type Outcome = Result<Response, Refusal>;

fn answer(status: StatusCode, body: &Value) -> Response {
    (status, [(header::CONTENT_TYPE, CONTENT_TYPE)], body.to_string()).into_response()
}

fn invalid(detail: impl Into<String>) -> Refusal {
    Refusal(StatusCode::BAD_REQUEST, "invalidValue", detail.into())
}

fn taken(detail: String) -> Refusal {
    Refusal(StatusCode::CONFLICT, "uniqueness", detail)
}

fn missing(what: &str, id: &str) -> Refusal {
    Refusal(StatusCode::NOT_FOUND, "", format!("there is no {what} `{id}`"))
}

fn parse(body: &Bytes) -> Result<Value, Refusal> {
    let parsed: Result<Value, _> = serde_json::from_slice(body);
    let value = parsed.map_err(|error| Refusal(StatusCode::BAD_REQUEST, "invalidSyntax", error.to_string()))?;
    if value.is_object() {
        Ok(syntax::respelled(value))
    } else {
        Err(Refusal(StatusCode::BAD_REQUEST, "invalidSyntax", "the body must be an object".into()))
    }
}

async fn configuration() -> Response {
    let unsupported = json!({ "supported": false });
    let body = json!({
        "schemas": ["urn:ietf:params:scim:schemas:core:2.0:ServiceProviderConfig"],
        "patch": { "supported": true }, "bulk": { "supported": false, "maxOperations": 0, "maxPayloadSize": 0 },
        "filter": { "supported": true, "maxResults": COUNT_MAX }, "changePassword": unsupported, "sort": unsupported, "etag": unsupported,
        "authenticationSchemes": [{ "type": "oauthbearertoken", "name": "API token", "description": "A token of `spalla token create`" }],
    });
    answer(StatusCode::OK, &body)
}

fn resource_types() -> Vec<Value> {
    let kind = |name: &str, endpoint: &str, schema: &str| {
        let meta = json!({ "resourceType": "ResourceType", "location": format!("/scim/v2/ResourceTypes/{name}") });
        json!({
            "schemas": ["urn:ietf:params:scim:schemas:core:2.0:ResourceType"], "id": name, "name": name, "endpoint": endpoint, "schema": schema,
            "meta": meta,
        })
    };
    let mut users = kind("User", "/Users", USER);
    users["schemaExtensions"] = json!([{ "schema": ENTERPRISE, "required": false }]);
    vec![users, kind("Group", "/Groups", GROUP)]
}

/// One of the resources that describe this service.
fn described(all: Vec<Value>, what: &str, id: &str) -> Outcome {
    let found = all.into_iter().find(|one| one["id"].as_str().is_some_and(|known| known.eq_ignore_ascii_case(id)));
    found.map(|one| answer(StatusCode::OK, &one)).ok_or_else(|| missing(what, id))
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Search {
    filter: Option<String>,
    start_index: Option<usize>,
    count: Option<usize>,
    #[serde(default)]
    attributes: String,
    #[serde(default)]
    excluded_attributes: String,
}

impl Search {
    fn conditions(&self) -> Result<Vec<Condition>, Refusal> {
        let Some(filter) = self.filter.as_deref().filter(|filter| !filter.trim().is_empty()) else { return Ok(Vec::new()) };
        syntax::conditions(filter).ok_or_else(|| invalid_filter(filter))
    }

    /// Whether the request asks for an attribute (RFC 7644, section 3.9).
    fn wants(&self, attribute: &str) -> bool {
        // `urn:ietf:params:scim:schemas:core:2.0:User:name.givenName` selects `name`.
        let name = |path: &str| path.rsplit(':').next().and_then(|path| path.split('.').next()).unwrap_or_default().trim().to_owned();
        let is_extension = |path: &str| name(path).eq_ignore_ascii_case("department") || path.trim().eq_ignore_ascii_case(ENTERPRISE);
        let is_named = |path: &str| if attribute == ENTERPRISE { is_extension(path) } else { name(path).eq_ignore_ascii_case(attribute) };
        let names = |list: &str| list.split(',').any(is_named);
        matches!(attribute, "id" | "schemas")
            || (self.attributes.is_empty() || names(&self.attributes)) && !names(&self.excluded_attributes)
    }

    fn select(&self, mut resource: Value) -> Value {
        if let Some(fields) = resource.as_object_mut() {
            fields.retain(|name, _| self.wants(name));
        }
        resource
    }

    /// Calls `to_json` only for the requested page.
    fn page<T>(&self, all: Vec<T>, to_json: impl Fn(T) -> Value) -> Response {
        let (total, start) = (all.len(), self.start_index.unwrap_or(1).max(1));
        let page: Vec<Value> = all.into_iter().skip(start - 1).take(self.count.unwrap_or(COUNT_MAX).min(COUNT_MAX)).map(to_json).collect();
        let body = json!({ "schemas": [LIST], "totalResults": total, "startIndex": start, "itemsPerPage": page.len(), "Resources": page });
        answer(StatusCode::OK, &body)
    }
}

fn invalid_filter(filter: &str) -> Refusal {
    Refusal(
        StatusCode::BAD_REQUEST,
        "invalidFilter",
        format!(
            "cannot use the filter `{filter}`; use at most {CONDITIONS_MAX} comparisons of the form ATTRIBUTE eq \"VALUE\", joined by `and`"
        ),
    )
}

fn find(app: &App, id: &str) -> Result<Person, Refusal> {
    app.group.state().read().find_person_by_id(id).cloned().ok_or_else(|| missing("user", id))
}

async fn users(State(app): State<App>, Query(search): Query<Search>) -> Outcome {
    let conditions = search.conditions()?;
    let matches = |person: &&Person| conditions.iter().all(|(attribute, value)| user::matches(person, attribute, value));
    let state = app.group.state().read();
    // Providers look for each person before they create them.
    let found: Vec<&Person> = match conditions.iter().find(|(attribute, _)| matches!(attribute.as_str(), "id" | "username" | "emails")) {
        Some((_, name)) => state.people_named(name).filter(matches).collect(),
        None => state.all_people().filter(matches).collect(),
    };
    Ok(search.page(found, |person| search.select(user::to_json(person))))
}

async fn show_user(State(app): State<App>, Path(id): Path<String>, Query(search): Query<Search>) -> Outcome {
    Ok(answer(StatusCode::OK, &search.select(user::to_json(&find(&app, &id)?))))
}

/// Someone who was deactivated before and is assigned again may exist: providers look for them first, and then use `PATCH`.
async fn create_user(State(app): State<App>, principal: Principal, body: Bytes) -> Outcome {
    let document = parse(&body)?;
    let sent = user::to_person(&document, Person::default()).map_err(invalid)?;
    make_current(&app).await;
    let (known, is_new) = person_for(&app.group.state().read(), &sent)?;
    let mut edit = edit_of(&document, &known)?;
    edit.values.retain(|(_, value)| value.is_some());
    check_pending(&change(&app, &principal, vec![PersonEdit { is_new, active: edit.active.or(Some(true)), ..edit }]).await?)?;
    Ok(answer(StatusCode::CREATED, &user::to_json(&find(&app, &known.id)?)))
}

/// Whom a new user stands for, and whether they are new: another source may have declared them by their address.
fn person_for(state: &spalla_engine::State, sent: &Person) -> Result<(Person, bool), Refusal> {
    let name = sent.user_name();
    check_free(state, name)?;
    let is_provided = |person: &Person| {
        [Person::USER_NAME, Person::EXTERNAL_ID].iter().any(|key| person.contact.contains_key(*key))
            || state.has_fields_from(&person.id, &Source::Scim)
    };
    if let Some(known) = state.find_same_person(name, sent.email(), &sent.name).filter(|known| !is_provided(known)) {
        return Ok((known.clone(), false));
    }
    // Whoever gets the former name of somebody else does not get their cards.
    let id = PersonId::from(free_id(&name.to_lowercase(), |id| state.find_person_by_id(id).is_none()));
    Ok((Person { id, ..Person::default() }, true))
}

fn check_free(state: &spalla_engine::State, user_name: &str) -> Result<(), Refusal> {
    match state.people_named(user_name).find(|other| is_same(other.user_name(), user_name)) {
        Some(other) => Err(taken(format!("the user `{user_name}` exists already, with the id `{}`", other.id))),
        None => Ok(()),
    }
}

/// `name` as the id of a person or a role, with `~2`, `~3` and so on if it is taken.
fn free_id(name: &str, is_free: impl Fn(&str) -> bool) -> String {
    let plain = name.replace(|letter: char| letter.is_whitespace() || letter == ':', "-");
    // Before the domain, so that a search for the first id, or its erasure, does not find this one.
    let (local, domain) = plain.split_at(plain.find('@').unwrap_or(plain.len()));
    let numbered = (2..=usize::MAX).map(|number| format!("{local}~{number}{domain}"));
    std::iter::once(plain.clone()).chain(numbered).find(|id| is_free(id)).unwrap_or_default()
}

async fn replace_user(State(app): State<App>, principal: Principal, Path(id): Path<String>, body: Bytes) -> Outcome {
    make_current(&app).await;
    let (known, document) = (find(&app, &id)?, parse(&body)?);
    change_user(&app, &principal, &known, &document).await
}

async fn patch_user(State(app): State<App>, principal: Principal, Path(id): Path<String>, body: Bytes) -> Outcome {
    make_current(&app).await;
    let known = find(&app, &id)?;
    let mut document = user::to_json(&known);
    // Only an operation can state it.
    document["active"] = Value::Null;
    if let Err(problem) = patch::apply(&mut document, &parse(&body)?) {
        deactivate_if_stated(&app, &principal, &known, &document).await?;
        return Err(invalid(problem));
    }
    user::finish_patch(&user::to_json(&known), &mut document);
    change_user(&app, &principal, &known, &document).await
}

/// How the document differs from `known`.
fn edit_of(document: &Value, known: &Person) -> Result<PersonEdit, Refusal> {
    let person = user::to_person(document, known.clone()).map_err(invalid)?.with_kept_keys(Some(known));
    let values = Field::differences(known, &person);
    Ok(PersonEdit { active: user::active(document).map_err(invalid)?, values, ..PersonEdit::of(&person.id) })
}

async fn deactivate_if_stated(app: &App, principal: &Principal, known: &Person, document: &Value) -> Result<(), Refusal> {
    if user::active(document) == Ok(Some(false)) {
        change(app, principal, vec![PersonEdit::deactivation(&known.id)]).await?;
    }
    Ok(())
}

async fn change_user(app: &App, principal: &Principal, known: &Person, document: &Value) -> Outcome {
    deactivate_if_stated(app, principal, known, document).await?;
    let mut edit = edit_of(document, known)?;
    if let Some(name) = user::text(&document["userName"]).filter(|name| !is_same(name, known.user_name())) {
        check_free(&app.group.state().read(), &name)?;
    }
    // A request that repeats `active: true` must not undo a deactivation that runs at the same time.
    edit.active = edit.active.filter(|active| *active && !known.is_active());
    // Providers take a new employee for the leaver who has had their user name.
    let name = edit.values.iter().find(|(field, _)| *field == Field::Name).and_then(|(_, name)| name.as_deref()).unwrap_or_default();
    if edit.active.is_some() && has_other_name(known, name) && holds_access(&app.group.state().read(), known) {
        return Err(taken(format!("`{}` has left, and has another name; delete that person in Spalla, or correct their name", known.id)));
    }
    if !edit.is_empty() {
        check_pending(&change(app, principal, vec![edit]).await?)?;
    }
    Ok(answer(StatusCode::OK, &user::to_json(&find(app, &known.id)?)))
}

/// The person loses their access in any case, also if something still names them and they cannot be deleted yet.
async fn delete_user(State(app): State<App>, principal: Principal, Path(id): Path<String>) -> Outcome {
    let id = find(&app, &id).map_or(id, |person| person.id.to_string());
    change(&app, &principal, vec![PersonEdit::deactivation(&id)]).await?;
    delete(&app, &principal, &ResourceKey::new(ResourceKind::Person, id.as_str())).await?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

async fn change(app: &App, principal: &Principal, edits: Vec<PersonEdit>) -> Result<Deployed, Refusal> {
    Ok(change_people(app, principal, PeopleChange { source: Source::Scim, edits }, REASON).await?)
}

async fn delete(app: &App, principal: &Principal, resource: &ResourceKey) -> Result<(), Refusal> {
    let reason = Reason { text: REASON.into(), ..Reason::default() };
    check_pending(&change_control::delete(&app.group, resource, &principal.actor, &reason, |_| Ok::<_, ApiError>(())).await?)
}

/// The provider tries again later, after somebody has approved the change.
fn check_pending(deployed: &Deployed) -> Result<(), Refusal> {
    if deployed.pending.is_empty() {
        return Ok(());
    }
    Err(Refusal(StatusCode::CONFLICT, "", "other people must approve this change first; `spalla change list` shows it".into()))
}

/// For fuzzing: reads the text as a filter, as the path of a patch, and as a whole patch.
pub fn read_anything(text: &str) {
    drop(syntax::conditions(text));
    let with_path = ["add", "replace", "remove"].map(|op| json!({ "Operations": [{ "op": op, "path": text, "value": "x" }] }));
    for request in with_path.into_iter().chain(serde_json::from_str::<Value>(text).ok()) {
        let mut user = json!({ "userName": "anna", "name": { "givenName": "Anna" }, "emails": [{ "type": "work", "value": "a@b.de" }] });
        drop(patch::apply(&mut user, &syntax::respelled(request)));
    }
}
