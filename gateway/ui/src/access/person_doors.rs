//! Sets what one person may open: their access groups, and doors for them alone. Those are an ordinary access rule that names only them.

use super::editor::{Typed, digest, find_person, whole};
use crate::client::{Client, ROWS_PER_REQUEST};
use crate::forms::given;
use crate::words::translations;
use crate::{ApiRefusal, PageError, Ui, segment, settings};
use axum::Router;
use axum::extract::{Form, Path};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use spalla_api::ErrorCode;
use spalla_api::access::rules::{AccessGroupQuery, ChangeGroupMembers, GroupMembersChange, ListAccessGroups, ListSchedules};
use spalla_api::content::Yaml;
use spalla_api::devices::list::{DeviceQuery, ListDevices};
use spalla_api::resources::declarations::ShowResource;
use spalla_api::resources::deletions::{DeleteResource, DeleteResourceQuery};
use std::collections::{BTreeMap, BTreeSet};

const KIND: &str = "access-rule";
/// With more doors, the page of a person has a link to the form, and not the form itself.
const INLINE_DOORS_MAX: usize = 60;

pub fn routes() -> Router<Ui> {
    Router::new().route("/people/{person}/doors", get(show).post(save))
}

/// All doors as check boxes, by building and title.
pub async fn all_doors(client: &Client, chosen: &[String]) -> Result<Vec<Value>, ApiRefusal> {
    let request = |after| ListDevices {
        query: DeviceQuery { kind: Some("door".into()), limit: Some(ROWS_PER_REQUEST), after, ..DeviceQuery::default() },
    };
    let mut doors = client.all(request).await?.data;
    doors.sort_by_cached_key(|door| door.title.to_lowercase());
    let mut buildings: BTreeMap<String, Vec<Value>> = BTreeMap::new();
    for door in doors {
        let (title, is_chosen) =
            (given(&door.title).unwrap_or_else(|| door.id.name().into()), chosen.iter().any(|id| id == door.id.as_str()));
        buildings.entry(door.site.to_string()).or_default().push(json!({ "id": door.id, "title": title, "is_chosen": is_chosen }));
    }
    Ok(buildings.into_iter().map(|(site, doors)| json!({ "site": site, "doors": doors })).collect())
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct PersonalRule {
    people: Vec<String>,
    doors: Vec<String>,
    schedule: Option<String>,
    #[serde(skip)]
    version: Option<String>,
    #[serde(flatten)]
    other: Map<String, Value>,
}

impl PersonalRule {
    /// Neither its name nor its title names the person, so an erasure leaves nothing of them in it.
    fn name(person: &str) -> String {
        format!("personal-{}", &digest(person)[..16])
    }

    /// `None`: somebody has turned it into a rule for others too, or into a denial. It is then changed on its own page.
    async fn read(client: &Client, person: &str) -> Result<Option<Self>, PageError> {
        let found = match client.call(ShowResource { kind: KIND.into(), name: Self::name(person) }).await {
            Err(refusal) if refusal.status == 404 => return Ok(Some(Self::default())),
            found => found?,
        };
        let rule = Self::deserialize(found.document.data).map_err(|error| PageError::Internal(format!("cannot read a rule: {error}")))?;
        let is_shared =
            ["deny", "everybody", "groups", "departments", "attributes", "areas"].iter().any(|key| rule.other.contains_key(*key));
        Ok(match &rule.people[..] {
            _ if is_shared => None,
            // It was that of a deleted person with the same id.
            [] => Some(Self { version: found.version, ..Self::default() }),
            [only] if only == person => Some(Self { version: found.version, ..rule }),
            _ => None,
        })
    }
}

/// The form, for the page of a person. Null if it does not fit there, or this gateway or this caller cannot provide it.
pub async fn inline(client: &Client, person: &str) -> Value {
    let query = DeviceQuery { kind: Some("door".into()), limit: Some(1), ..DeviceQuery::default() };
    let fits = client.call_optional(ListDevices { query }).await.is_ok_and(|doors| doors.total <= INLINE_DOORS_MAX);
    if fits { form(client, person).await.unwrap_or_default() } else { Value::Null }
}

async fn form(client: &Client, person: &str) -> Result<Value, PageError> {
    let groups = async |person: Option<String>| {
        let query =
            |after| AccessGroupQuery { person: person.clone(), limit: Some(ROWS_PER_REQUEST), after, ..AccessGroupQuery::default() };
        client.all(|after| ListAccessGroups { query: query(after) }).await.map(|groups| groups.data)
    };
    let own: Vec<String> = groups(Some(person.into())).await?.into_iter().map(|group| group.name).collect();
    let rule = PersonalRule::read(client, person).await?;
    let buildings = match &rule {
        Some(rule) => all_doors(client, &rule.doors).await?,
        None => Vec::new(),
    };
    Ok(json!({
        "person": person, "groups": groups(None).await?, "own_groups": own, "buildings": buildings,
        "shared_rule": rule.is_none().then(|| PersonalRule::name(person)), "schedule": rule.and_then(|rule| rule.schedule),
        "schedules": client.all(|after| ListSchedules { query: whole(after) }).await?.data,
    }))
}

async fn show(client: Client, Path(person): Path<String>) -> Result<Response, PageError> {
    let found = find_person(&client, &person, false).await?.ok().filter(|found| found.id == person);
    let found = found.ok_or_else(|| ApiRefusal::new(ErrorCode::NotFound, "there is no such person; they may have been deleted"))?;
    client.page("pages/person_doors.html", json!({ "of": found, "door_form": form(&client, &person).await? })).await
}

/// What was ticked and what was unticked since the form was opened, so that it undoes nothing that others have changed.
fn changes(typed: &Typed, field: &str) -> (Vec<String>, Vec<String>) {
    let [now, before] = [field.to_owned(), format!("had_{field}")].map(|name| BTreeSet::from_iter(typed.all(&name)));
    (now.difference(&before).cloned().collect(), before.difference(&now).cloned().collect())
}

/// Fields: `groups`, `doors` and `schedule`, each with `had_…`.
async fn save(client: Client, Path(person): Path<String>, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    let mut is_pending = false;
    let (joined, left) = changes(&typed, "groups");
    // What takes access away comes first, because a refusal ends the rest.
    for name in left {
        let body = GroupMembersChange { remove: vec![person.clone()], ..GroupMembersChange::default() };
        is_pending |= !client.call(ChangeGroupMembers { name, body }).await?.data.pending.is_empty();
    }
    is_pending |= save_doors(&client, &person, &typed).await?;
    for name in joined {
        let body = GroupMembersChange { add: vec![person.clone()], ..GroupMembersChange::default() };
        is_pending |= !client.call(ChangeGroupMembers { name, body }).await?.data.pending.is_empty();
    }
    let done = if is_pending { "settings-pending" } else { "person-doors" };
    Ok(Redirect::to(&format!("/people/{}?done={done}", segment(&person))).into_response())
}

/// Returns whether the change waits for an approval.
async fn save_doors(client: &Client, person: &str, typed: &Typed) -> Result<bool, PageError> {
    let (added, removed) = changes(typed, "doors");
    let has_new_hours = typed.text("schedule") != typed.text("had_schedule");
    if added.is_empty() && removed.is_empty() && !has_new_hours {
        return Ok(false);
    }
    let shared = || ApiRefusal::new(ErrorCode::Conflict, translations::text(&client.language, "person-doors-shared", &[]));
    let (rule, name) = (PersonalRule::read(client, person).await?.ok_or_else(shared)?, PersonalRule::name(person));
    let doors: BTreeSet<String> = rule.doors.into_iter().filter(|door| !removed.contains(door)).chain(added).collect();
    if doors.is_empty() {
        let request = DeleteResource { kind: KIND.into(), name, query: DeleteResourceQuery::default() };
        return Ok(rule.version.is_some() && !client.call(request).await?.data.pending.is_empty());
    }
    let mut document = rule.other;
    document.entry("title").or_insert_with(|| json!(translations::text(&client.language, "person-doors-rule", &[])));
    document.extend(
        [("kind", json!(KIND)), ("name", json!(name)), ("people", json!([person])), ("doors", json!(doors))]
            .map(|(key, value)| (key.into(), value)),
    );
    let schedule = if has_new_hours { given(&typed.text("schedule")) } else { rule.schedule };
    document.extend(schedule.map(|schedule| ("schedule".into(), json!(schedule))));
    Ok(settings::is_pending(&client.apply_version(Yaml::of(&Value::Object(document)).0, rule.version.as_deref()).await?))
}
