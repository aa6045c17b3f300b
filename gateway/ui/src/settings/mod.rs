//! Settings: an overview that leads to each form, and a text field for everything that `spalla apply` can declare.

pub mod connections;
pub mod deletion;
pub mod mail;
pub mod organisation;
pub mod site_editor;
pub mod tokens;

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::words::translations;
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::{Form, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_api::mesh::backup::ListBackups;
use spalla_api::mesh::problems::ListProblems;
use spalla_api::people::sessions::ListRoles;
use spalla_api::people::single_sign_on::ShowLoginWays;
use spalla_api::people::tokens::ListTokens;
use spalla_api::records::history::ShowHistory;
use spalla_api::resources::apply::AppliedResources;
use spalla_api::resources::declarations::{ListDocuments, ShowResource, ShowResourceRights};
use spalla_api::resources::pending_changes::{ChangeEffect, ListPendingChanges, PendingChangeRow, PendingResource};
use spalla_api::resources::policies::ListPolicies;
use spalla_api::{PageQuery, Time};
use spalla_shared::diff;
use spalla_shared::id::{Actor, WorkItemId};
use spalla_shared::verb::Verb;

/// The kinds of resources that the overview counts, for those who may change them.
const COUNTED: [(&str, Verb); 9] = [
    ("area", Verb::Devices),
    ("pool", Verb::Devices),
    ("printer", Verb::Devices),
    ("register", Verb::Flows),
    ("visit-kind", Verb::Flows),
    ("emergency-plan", Verb::Flows),
    ("connection", Verb::Connections),
    ("webhook", Verb::Connections),
    ("client", Verb::Connections),
];

pub fn routes() -> Router<Ui> {
    Router::new().route("/settings", get(show).post(apply))
}

#[derive(Deserialize)]
struct Chosen {
    /// Opens the text field, with the resource `kind/name` or empty.
    edit: Option<String>,
}

async fn show(client: Client, Query(chosen): Query<Chosen>) -> Result<Response, PageError> {
    let Some((kind, name)) = chosen.edit.as_deref().and_then(|edit| edit.split_once('/')) else {
        return if chosen.edit.is_some() { page(&client, None, "", None, None).await } else { overview(&client).await };
    };
    let found = client.call(ShowResource { kind: kind.into(), name: name.into() }).await?;
    let edited = Some((kind, name, found.version.as_deref().unwrap_or_default()));
    page(&client, edited, &spalla_shared::yaml::text(&found.document.data), None, None).await
}

/// `edited`: kind, name and version of the resource in the text. `checked`: what the text would declare.
async fn page(
    client: &Client,
    edited: Option<(&str, &str, &str)>,
    text: &str,
    problem: Option<Value>,
    checked: Option<AppliedResources>,
) -> Result<Response, PageError> {
    let may_save = match edited {
        Some((kind, name, _)) => may_change(client, kind, Some(name), &[]).await?,
        None => true,
    };
    let edited = edited.map(|(kind, name, version)| json!({ "kind": kind, "name": name, "version": version }));
    let values = json!({ "text": text, "problem": problem, "checked": checked, "edited": edited, "may_save": may_save });
    client.page("pages/settings_text.html", values).await
}

/// What the API refuses is left out: people who see one site only get little.
async fn overview(client: &Client) -> Result<Response, PageError> {
    let policies = client.call(ListPolicies { query: PageQuery::default() }).await?.data;
    let permissions = client.me().await?.permissions;
    let mut values = json!({ "policies": policies, "pending": pending(client).await });
    values["problems"] = json!(client.call(ListProblems {}).await?.data);
    for (kind, verb) in COUNTED {
        let found = if permissions.contains(&verb) {
            client.call_optional(ListDocuments { kind: kind.into(), query: PageQuery::default() }).await.ok().map(|found| found.data)
        } else {
            None
        };
        values["declared"][kind] = json!(
            found.map(|all| all.into_iter().map(|mut one| one[if kind == "pool" { "units" } else { "name" }].take()).collect::<Vec<_>>())
        );
    }
    if permissions.contains(&Verb::People) {
        values["roles"] = json!(client.call(ListRoles { query: PageQuery::default() }).await?.data.len());
        values["tokens"] = json!(client.call_optional(ListTokens { query: PageQuery::default() }).await.ok().map(|found| found.data));
    }
    values["history"] = json!(client.call_optional(ShowHistory {}).await.ok().map(|found| found.data));
    if permissions.contains(&Verb::Mesh) {
        values["backups"] = json!(client.call_optional(ListBackups {}).await.ok().map(|found| found.data));
        values["ways"] = json!(client.call_optional(ShowLoginWays {}).await.ok().map(|found| found.data));
    }
    client.page("pages/settings.html", values).await
}

/// A declared resource, as `apply` accepts it.
pub async fn document(client: &Client, kind: &str, name: &str) -> Result<Value, ApiRefusal> {
    Ok(client.call(ShowResource { kind: kind.into(), name: name.into() }).await?.document.data)
}

/// Whether a page may offer to save or delete the resource. For one that is not declared, the person must have all permissions in
/// `to_add`.
pub async fn may_change(client: &Client, kind: &str, name: Option<&str>, to_add: &[Verb]) -> Result<bool, ApiRefusal> {
    if let Some(name) = name
        && let Ok(rights) = client.call_optional(ShowResourceRights { kind: kind.into(), name: name.into() }).await
    {
        return Ok(rights.data.may_change);
    }
    let permissions = client.me().await?.permissions;
    Ok(to_add.iter().all(|verb| permissions.contains(verb)))
}

/// Empty if the resource cannot be read.
pub async fn version(client: &Client, kind: &str, name: &str) -> String {
    client
        .call_optional(ShowResource { kind: kind.into(), name: name.into() })
        .await
        .ok()
        .and_then(|found| found.version)
        .unwrap_or_default()
}

/// A change that waits for approval, for the macros of `parts/changes.html`.
#[derive(Serialize)]
pub struct PendingChange {
    title: String,
    by: Actor,
    at: Time,
    reason: String,
    pub work_items: Vec<WorkItemId>,
    resources: Vec<ChangedResource>,
    resources_omitted: Option<usize>,
    effect: ChangeEffect,
}

#[derive(Serialize)]
struct ChangedResource {
    name: String,
    lines: Vec<diff::Line>,
}

/// All changes that wait for approval. People without the permission to see them get none.
pub async fn pending(client: &Client) -> Vec<PendingChange> {
    let changes =
        client.call_optional(ListPendingChanges { query: PageQuery::default() }).await.map(|found| found.data).unwrap_or_default();
    changes.into_iter().map(PendingChange::from).collect()
}

impl From<PendingChangeRow> for PendingChange {
    fn from(PendingChangeRow { title, by, at, reason, work_items, resources, resources_omitted, effect, .. }: PendingChangeRow) -> Self {
        let compare = |PendingResource { name, before, after, .. }| ChangedResource {
            name,
            lines: diff::lines(&before.unwrap_or_default(), &after.unwrap_or_default()),
        };
        Self { resources_omitted, effect, title, by, at, reason, work_items, resources: resources.into_iter().map(compare).collect() }
    }
}

#[derive(Deserialize)]
struct Declaration {
    text: String,
    /// Not empty: apply, not only check.
    #[serde(default)]
    apply: String,
    /// `kind/name` of the resource with which the form was opened, and its version then.
    #[serde(default)]
    edit: String,
    #[serde(default)]
    version: String,
}

async fn apply(client: Client, Form(form): Form<Declaration>) -> Result<Response, PageError> {
    let edited = form.edit.split_once('/').map(|(kind, name)| (kind, name, form.version.as_str()));
    if let Some((kind, name, opened)) = edited {
        let current = version(&client, kind, name).await;
        if current != opened {
            let conflict = json!(translations::text(&client.language, "access-changed-meanwhile", &[]));
            return page(&client, Some((kind, name, current.as_str())), &form.text, Some(conflict), None).await;
        }
    }
    match client.apply(form.text.clone(), form.apply.is_empty()).await {
        Ok(result) if form.apply.is_empty() => page(&client, edited, &form.text, None, Some(result)).await,
        // Four-eyes control: somebody else decides.
        Ok(result) if is_pending(&result) => Ok(Redirect::to("/settings?done=settings-pending").into_response()),
        Ok(_) => Ok(Redirect::to("/settings?done=settings-applied").into_response()),
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => page(&client, edited, &form.text, Some(refusal.problem()), None).await,
    }
}

/// Whether an accepted declaration waits for the approval of somebody else.
pub fn is_pending(result: &AppliedResources) -> bool {
    result.pending.as_ref().is_some_and(|work_items| !work_items.is_empty())
}
