//! Who may open a door, which doors a person may open, and who has passed or was refused.

use super::editor::find_person;
use crate::client::{Client, ROWS_PER_REQUEST};
use crate::error::ApiRefusal;
use crate::forms::given;
use crate::people::person_suggestions::Suggestions;
use crate::words::times;
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::{Path, Query};
use axum::response::Response;
use axum::routing::get;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_api::Endpoint;
use spalla_api::access::answers::{EntitlementQuery, ListDoorsOfPerson, ListPassages, ListPeopleOfDoor, PassageQuery};
use spalla_api::access::door_control::ShowDoorControl;
use spalla_api::access::rules::{AccessGroupQuery, ListAccessGroups};
use spalla_api::devices::list::{DeviceQuery, DeviceRow, ListDevices};
use spalla_api::people::list::PersonQuery;
use spalla_shared::resource::BadgeKind;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;

/// Doors in the choice on the page of passages. With more, people search for the door.
const LISTED_DOORS_MAX: usize = 200;
/// Rows of each list on the page of a door or a person. A link leads to the others.
const EXCERPT_LEN: usize = 10;

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/audit/passages", get(passages))
        .route("/access/doors/{site}/{name}", get(people_of_door))
        .route("/access/people/{person}", get(doors_of_person))
}

/// For the macros of `parts/access.html` on the page of a door.
pub async fn of_door(client: &Client, site: &str, name: &str) -> Result<Value, ApiRefusal> {
    let door = Some(format!("{site}/{name}"));
    let query = PassageQuery { door, count: Some(false), limit: Some(EXCERPT_LEN), ..PassageQuery::default() };
    let control = if_available(client, ShowDoorControl { site: site.into(), name: name.into() }).await?;
    let may_see = may_see_passages(client).await?;
    Ok(json!({
        "control": control.map(|control| control.data),
        "passages": if may_see { if_available(client, ListPassages { query }).await? } else { None },
    }))
}

/// Pages ask this first, because each refused request would be an audit record.
pub async fn may_see_passages(client: &Client) -> Result<bool, ApiRefusal> {
    Ok(client.me().await?.permissions.iter().any(|verb| matches!(verb, Verb::Open | Verb::Audit)))
}

/// The newest passages, for the page of a person. Null if the gateway cannot provide them.
pub async fn passages_of_person(client: &Client, person: &str) -> Result<Value, ApiRefusal> {
    let query = PassageQuery { person: Some(person.into()), count: Some(false), limit: Some(EXCERPT_LEN), ..PassageQuery::default() };
    Ok(json!(if_available(client, ListPassages { query }).await?))
}

/// For the page of a person.
pub async fn of_person(client: &Client, person: &str) -> Result<Value, ApiRefusal> {
    let query = AccessGroupQuery { person: Some(person.into()), limit: Some(ROWS_PER_REQUEST), ..AccessGroupQuery::default() };
    Ok(json!({
        "groups": if_available(client, ListAccessGroups { query }).await?,
        "doors": if_available(client, ListDoorsOfPerson { person: person.into(), query: excerpt() }).await?,
    }))
}

fn excerpt() -> EntitlementQuery {
    EntitlementQuery { all: true, limit: Some(EXCERPT_LEN), ..EntitlementQuery::default() }
}

/// `None`: the person may not see this part of a page, or the gateway cannot provide it. That must not hide the rest, such as the button that
/// opens a door.
async fn if_available<E: Endpoint>(client: &Client, request: E) -> Result<Option<E::Response>, ApiRefusal> {
    match client.call(request).await {
        Err(refusal) if refusal.status == 401 => Err(refusal),
        answer => Ok(answer.ok()),
    }
}

#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct Question {
    /// A local time of the door.
    at: String,
    search: String,
    after: Option<String>,
}

impl Question {
    fn query(&self) -> EntitlementQuery {
        EntitlementQuery { at: given(&self.at), all: true, search: given(&self.search), limit: None, after: self.after.clone() }
    }
}

async fn people_of_door(
    client: Client,
    Path((site, name)): Path<(String, String)>,
    Query(asked): Query<Question>,
) -> Result<Response, PageError> {
    let door = client.call(ShowDoorControl { site: site.clone(), name: name.clone() }).await?.data.door;
    let rows = client.call(ListPeopleOfDoor { site: site.clone(), name, query: asked.query() }).await?;
    client.page("pages/access_answer.html", json!({ "site": site, "of": door, "is_door": true, "rows": rows, "asked": asked })).await
}

async fn doors_of_person(client: Client, Path(person): Path<String>, Query(asked): Query<Question>) -> Result<Response, PageError> {
    let rows = client.call(ListDoorsOfPerson { person: person.clone(), query: asked.query() }).await?;
    let title = find_person(&client, &person, false).await?.map_or_else(|_| person.clone(), |found| found.title);
    let has_photo = client.call(spalla_api::people::photos::ShowPersonPhoto { person: person.clone() }).await.is_ok();
    let values = json!({ "of": { "id": person, "title": title, "has_photo": has_photo }, "is_door": false, "rows": rows, "asked": asked });
    client.page("pages/access_answer.html", values).await
}

#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct PassageFilter {
    /// A door, `site/name`, or a building.
    place: String,
    /// Part of the title of a door, where there are too many for a list.
    door: String,
    person: String,
    /// The number of a card, or a number plate.
    card: String,
    /// `granted` or `refused`.
    outcome: String,
    from: String,
    until: String,
    after: Option<String>,
}

async fn passages(client: Client, Query(mut filter): Query<PassageFilter>) -> Result<Response, PageError> {
    let (doors, has_more_doors, door_problem) = doors_to_choose(&client, &mut filter).await?;
    let site = given(filter.place.split('/').next().unwrap_or_default());
    let zone = client.zone(site.as_deref()).await?;
    let mut why = BTreeMap::from_iter(door_problem.map(|message| ("door", message)));
    let mut time = |field: &'static str, text: &str| {
        let at = times::from_form(&given(text)?, &zone);
        why.extend(at.is_none().then_some((field, "refused-time")));
        at
    };
    let mut query = PassageQuery { from: time("from", &filter.from), until: time("until", &filter.until), ..PassageQuery::default() };
    if query.until.is_some() && query.until <= query.from {
        why.insert("until", "refused-until-before-from");
    }
    (query.door, query.site) = if filter.place.contains('/') { (given(&filter.place), None) } else { (None, site.clone()) };
    (query.granted, query.after) = (given(&filter.outcome).map(|outcome| outcome == "granted"), filter.after.clone());
    // The page shows no total, and counting reads all history.
    (query.card, query.count) = (given(&filter.card), Some(false));
    if query.card.as_ref().is_some_and(|number| BadgeKind::Card.id_of(number).or_else(|| BadgeKind::Plate.id_of(number)).is_none()) {
        why.insert("card", "passage-bad-card");
    }
    if let Some(text) = given(&filter.person) {
        match find_person(&client, &text, false).await? {
            Ok(person) => query.person = Some(person.id),
            Err(message) => why.extend([("person", message)]),
        }
    }
    let rows = if why.is_empty() { Some(client.call(ListPassages { query }).await?) } else { None };
    let suggestions = Suggestions::read(&client, PersonQuery::default()).await?.with_namesakes(&client, &filter.person).await?;
    let values = json!({
        "site": site, "filter": filter, "why": why, "rows": rows, "doors": doors, "has_more_doors": has_more_doors,
        "suggestions": suggestions,
    });
    client.page("pages/access_passages.html", values).await
}

/// The doors for the field `place`, whether there are others, and why the typed door is refused. One that is certain becomes the place.
async fn doors_to_choose(client: &Client, filter: &mut PassageFilter) -> Result<(Vec<DeviceRow>, bool, Option<&'static str>), ApiRefusal> {
    let all = DeviceQuery { kind: Some("door".into()), limit: Some(LISTED_DOORS_MAX), ..DeviceQuery::default() };
    let Some(text) = given(&filter.door) else {
        let found = client.call(ListDevices { query: all.clone() }).await?;
        if found.next.is_none() {
            return Ok((found.data, false, None));
        }
        let chosen = DeviceQuery { search: Some(filter.place.clone()), ..all };
        let doors = if filter.place.contains('/') { client.call(ListDevices { query: chosen }).await?.data } else { Vec::new() };
        return Ok((doors, true, None));
    };
    let site = given(&filter.place).filter(|place| !place.contains('/'));
    let doors = client.call(ListDevices { query: DeviceQuery { search: Some(text.clone()), site, ..all } }).await?.data;
    let exact: Vec<&DeviceRow> = doors.iter().filter(|door| doors.len() == 1 || door.title.eq_ignore_ascii_case(&text)).collect();
    let meant = if let [only] = exact[..] { Some(only) } else { doors.iter().find(|door| door.id.as_str() == filter.place) };
    let problem = match meant {
        Some(door) => {
            (filter.place, filter.door) = (door.id.to_string(), String::new());
            None
        }
        None if doors.is_empty() => Some("passage-no-door"),
        None => Some("passage-several-doors"),
    };
    Ok((doors, true, problem))
}
