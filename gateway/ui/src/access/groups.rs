//! Access groups and their members.

use super::editor::{Editor, Search, Typed, find_person};
use crate::client::Client;
use crate::forms::given;
use crate::people::person_suggestions::Suggestions;
use crate::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde_json::{Value, json};
use spalla_api::access::answers::PreviewGroupMembers;
use spalla_api::access::rules::{
    AccessGroupQuery, AccessRuleQuery, ChangeGroupMembers, GroupMembersChange, ListAccessGroups, ListAccessRules, ListGroupMembers,
};
use spalla_api::people::list::PersonQuery;
use spalla_shared::resource::AccessGroup;

const KIND: &str = "access-group";
const LIST: &str = "/access/groups";
/// Names in the field for new members. Each one is looked up.
const NAMES_MAX: usize = 200;

pub fn routes() -> Router<Ui> {
    Router::new()
        .route(LIST, get(list).post(create))
        .route("/access/groups/{name}", get(show).post(rename))
        .route("/access/groups/{name}/members", post(change_members))
}

async fn list(client: Client, Query(search): Query<Search>) -> Result<Response, PageError> {
    list_page(&client, search, &Editor::default(), "").await
}

async fn list_page(client: &Client, search: Search, editor: &Editor, title: &str) -> Result<Response, PageError> {
    let query = AccessGroupQuery { search: given(&search.search), after: search.after, ..AccessGroupQuery::default() };
    let groups = client.call(ListAccessGroups { query }).await?;
    client.page("pages/access_groups.html", json!({ "groups": groups, "search": search.search, "editor": editor, "title": title })).await
}

async fn create(client: Client, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    let mut editor = Editor::default();
    match editor.submit(&client, &typed, (KIND, json!({})), LIST).await? {
        Some(saved) => Ok(saved),
        None => list_page(&client, Search::default(), &editor, &typed.text("title")).await,
    }
}

async fn show(client: Client, Path(name): Path<String>, Query(search): Query<Search>) -> Result<Response, PageError> {
    page(&client, &name, &search, json!({})).await
}

/// `refused`: the variables of the template that differ after a refused form.
async fn page(client: &Client, name: &str, search: &Search, refused: Value) -> Result<Response, PageError> {
    let (editor, group): (_, AccessGroup) = Editor::open(client, KIND, name).await?;
    let title = given(&group.title).unwrap_or_else(|| name.to_owned());
    let members = client.call(ListGroupMembers { name: name.into(), query: search.query() }).await?;
    let request = |after| ListAccessRules { query: AccessRuleQuery { group: Some(name.into()), after, ..AccessRuleQuery::default() } };
    let suggestions = Suggestions::read(client, PersonQuery { active: Some(true), ..PersonQuery::default() }).await?;
    let suggestions = suggestions.with_namesakes(client, refused["unknown"]["name"].as_str().unwrap_or_default()).await?;
    let mut values = json!({
        "editor": editor, "title": title, "typed_title": title, "members": members, "search": search.search, "names": "", "unknown": null,
        "rules": client.all(request).await?.data,
        "suggestions": suggestions,
    });
    for (key, value) in refused.as_object().into_iter().flatten() {
        values[key] = value.clone();
    }
    client.page("pages/access_group.html", values).await
}

async fn rename(client: Client, Path(name): Path<String>, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    let mut editor = Editor::resume(Some(name.clone()), &typed);
    match editor.submit(&client, &typed, (KIND, json!({})), &format!("{LIST}/{}", segment(&name))).await? {
        Some(saved) => Ok(saved),
        None => page(&client, &name, &Search::default(), json!({ "editor": editor, "typed_title": typed.text("title") })).await,
    }
}

/// `names`: people to add, separated by semicolons. `remove`: the id of a member.
async fn change_members(client: Client, Path(name): Path<String>, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    let names = typed.text("names");
    let refuse = async |key: &str, why: Value| page(&client, &name, &Search::default(), json!({ "names": names, key: why })).await;
    let mut body = GroupMembersChange { remove: typed.all("remove"), ..GroupMembersChange::default() };
    for (number, text) in names.split(';').filter_map(given).enumerate() {
        match if number < NAMES_MAX { find_person(&client, &text, true).await? } else { Err("access-why-too-many") } {
            Ok(person) => body.add.push(person.id),
            Err(why) => return refuse("unknown", json!({ "name": text, "why": why })).await,
        }
    }
    // The change itself reports what is wrong with it.
    if let Ok(preview) = client.call_optional(PreviewGroupMembers { name: name.clone(), body: body.clone() }).await {
        client.confirm(preview.data.effects)?;
    }
    match client.call(ChangeGroupMembers { name: name.clone(), body }).await {
        Ok(result) => {
            let done = if result.data.pending.is_empty() { "settings-applied" } else { "settings-pending" };
            Ok(Redirect::to(&format!("{LIST}/{}?done={done}", segment(&name))).into_response())
        }
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => refuse("problem", refusal.problem()).await,
    }
}
