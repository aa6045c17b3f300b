//! The list of people, its filters, and what can be done with several people at once.

use crate::access::editor::{Typed, whole};
use crate::client::{Client, ROWS_PER_REQUEST};
use crate::forms::given;
use crate::people::person_roles;
use crate::words::translations;
use crate::{ApiRefusal, PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_api::ErrorCode;
use spalla_api::access::answers::PreviewGroupMembers;
use spalla_api::access::rules::{AccessGroupQuery, ChangeGroupMembers, GroupMembersChange, ListAccessGroups, ListDepartments};
use spalla_api::people::list::{ListPeople, PersonQuery};
use spalla_shared::verb::Verb;

/// People on one page.
const PAGE_LEN: usize = 200;

pub fn routes() -> Router<Ui> {
    Router::new().route("/people", get(list)).route("/people/selection/groups", post(change_group))
}

#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct Filter {
    search: String,
    role: String,
    department: String,
    /// The name of an access group.
    group: String,
    /// `active`, `left` or `awaits-login`.
    state: String,
    after: Option<String>,
    /// Leads to the doors of the person, if only one is found.
    open: bool,
}

impl Filter {
    fn query(&self) -> PersonQuery {
        let active = match self.state.as_str() {
            "active" => Some(true),
            "left" => Some(false),
            _ => None,
        };
        PersonQuery {
            search: given(&self.search),
            role: given(&self.role),
            department: given(&self.department),
            group: given(&self.group),
            active,
            awaits_login: (self.state == "awaits-login").then_some(true),
            limit: Some(PAGE_LEN),
            after: self.after.clone(),
            ..PersonQuery::default()
        }
    }
}

async fn list(client: Client, Query(filter): Query<Filter>) -> Result<Response, PageError> {
    let people = client.call(ListPeople { query: filter.query() }).await?;
    if let ([only], true) = (&people.data[..], filter.open) {
        return Ok(Redirect::to(&format!("/people/{}?tab=access", segment(&only.id))).into_response());
    }
    let roles = person_roles::known(&client).await?;
    let choices = departments_and_groups(&client).await?;
    client.page("pages/people.html", json!({ "people": people, "roles": roles, "filter": filter, "choices": choices })).await
}

/// Null for whoever may not filter by them, and at a gateway that has none.
async fn departments_and_groups(client: &Client) -> Result<Value, ApiRefusal> {
    let permissions = client.me().await?.permissions;
    if !permissions.contains(&Verb::People) || !permissions.contains(&Verb::View) {
        return Ok(Value::Null);
    }
    let page_of_groups =
        |after| ListAccessGroups { query: AccessGroupQuery { limit: Some(ROWS_PER_REQUEST), after, ..AccessGroupQuery::default() } };
    let groups = client.all(page_of_groups).await?.data;
    let departments = client.all(|after| ListDepartments { query: whole(after) }).await?.data;
    Ok(json!({ "departments": departments, "groups": groups }))
}

/// Fields: `person` for each, `group`, and `change`: `add` or `remove`.
async fn change_group(client: Client, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    let name = typed.text("group");
    let people = typed.all("person");
    if name.is_empty() || people.is_empty() {
        return Err(ApiRefusal::new(ErrorCode::Invalid, translations::text(&client.language, "people-choose-first", &[])).into());
    }
    let body = if typed.text("change") == "add" {
        GroupMembersChange { add: people, ..GroupMembersChange::default() }
    } else {
        GroupMembersChange { remove: people, ..GroupMembersChange::default() }
    };
    // The change itself reports what is wrong with it.
    if let Ok(preview) = client.call_optional(PreviewGroupMembers { name: name.clone(), body: body.clone() }).await {
        client.confirm(preview.data.effects)?;
    }
    let changed = client.call(ChangeGroupMembers { name: name.clone(), body }).await?.data;
    let done = if changed.pending.is_empty() { "settings-applied" } else { "settings-pending" };
    Ok(Redirect::to(&format!("/people?group={}&done={done}", segment(&name))).into_response())
}
