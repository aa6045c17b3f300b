//! Lists and forms for the resources that are documents without a page of their own. Each form has its YAML as a second tab.
//!
//! ```text
//! subject -> layout: fields, bound to keys of the document -> draft: shows them, and saves what was typed
//! ```

mod draft;
mod emergency_plan;
mod field;
mod layout;
mod login;
mod lookups;
mod monitor;
mod plan_choices;
mod plan_preview;
mod register;
mod subject;
mod visit_kind;

pub use draft::Draft;
pub use subject::Subject;

use crate::access::editor::Typed;
use crate::client::Client;
use crate::people::person_roles;
use crate::words::translations;
use crate::{PageError, Ui, settings};
use axum::Router;
use axum::extract::{Form, Query};
use axum::http::header;
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::Deserialize;
use serde_json::{Map, Value, json};
use spalla_api::PageQuery;
use spalla_api::access::areas::{ConfirmAreaRule, ListAreas};
use spalla_api::access::change_over::ShowChangeOver;
use spalla_api::people::single_sign_on::StartSignOn;
use spalla_api::resources::policies::ListPolicies;
use spalla_api::systems::service_clients::{ChangeServiceClientLogin, ListServiceClients};
use spalla_api::systems::webhooks::ListWebhooks;

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Chosen {
    pub name: String,
    tab: String,
    example: String,
    /// Of a connection.
    pub login: String,
}

impl Chosen {
    pub fn is_yaml(&self) -> bool {
        self.tab == "yaml"
    }
}

pub fn routes() -> Router<Ui> {
    let edit = |subject: Subject| {
        get(move |client, chosen| show(subject, client, chosen)).post(move |client, chosen, typed| save(subject, client, chosen, typed))
    };
    let mut routes = Router::new()
        .route(&Subject::SingleSignOn.address(), edit(Subject::SingleSignOn))
        .route(&Subject::Backups.address(), edit(Subject::Backups))
        .route("/monitors/edit", edit(Subject::Monitors))
        .route(
            "/monitors/new",
            get(|client, chosen| new(Subject::Monitors, client, chosen)).post(|client, typed| create(Subject::Monitors, client, typed)),
        )
        .route("/settings/single-sign-on/test", post(test_provider))
        .route("/settings/areas/confirm", post(confirm_rule))
        .route("/settings/clients/password", post(new_password))
        .route("/settings/connections/export", get(|client| export(Subject::Connections, client)));
    for subject in Subject::LISTED {
        let address = subject.address();
        let new = get(move |client, chosen| new(subject, client, chosen)).post(move |client, typed| create(subject, client, typed));
        routes = routes
            .route(&address, get(move |client| list(subject, client)))
            .route(&format!("{address}/new"), new)
            .route(&format!("{address}/edit"), edit(subject))
            .route(&format!("{address}/export"), get(move |client| export(subject, client)));
    }
    routes
}

async fn list(subject: Subject, client: Client) -> Result<Response, PageError> {
    let query = |after| PageQuery { limit: None, after };
    let rows = match subject {
        Subject::Roles => json!(person_roles::declared(&client).await?),
        Subject::Policies => json!(client.all(|after| ListPolicies { query: query(after) }).await?.data),
        Subject::Webhooks => json!(client.all(|after| ListWebhooks { query: query(after) }).await?.data),
        Subject::Clients => json!(client.all(|after| ListServiceClients { query: query(after) }).await?.data),
        _ => json!(own_documents(subject, &client).await?),
    };
    let row =
        |row: &Value| json!({ "title": lookups::shown_title(row), "address": subject.form_address(row["name"].as_str()), "resource": row });
    let mut rows: Vec<Value> = rows.as_array().into_iter().flatten().map(row).collect();
    rows.sort_by_cached_key(|row| row["title"].as_str().map(str::to_lowercase));
    let doors = if subject.kind() == "area" { lookups::doors(&client).await? } else { Vec::new() };
    let doors: Map<_, _> = doors.iter().map(|door| (door.id.to_string(), json!(lookups::door_title(door)))).collect();
    let areas =
        if matches!(subject, Subject::Areas) { client.all(|after| ListAreas { query: query(after) }).await?.data } else { Vec::new() };
    let unconfirmed: Vec<String> = areas.into_iter().filter(|area| area.awaits_confirmation).map(|area| area.name).collect();
    let may_change = settings::may_change(&client, subject.kind(), None, subject.permissions()).await?;
    let mut values = json!({
        "subject": subject, "list": subject.address(), "rows": rows, "doors": doors, "may_change": may_change,
        "unconfirmed": unconfirmed,
    });
    if subject == Subject::EmergencyPlans {
        values["change_over"] = json!(client.call_optional(ShowChangeOver {}).await.ok().map(|found| found.data));
    }
    client.page("pages/resources.html", values).await
}

async fn export(subject: Subject, client: Client) -> Result<Response, PageError> {
    let texts: Vec<String> = own_documents(subject, &client).await?.iter().map(spalla_shared::yaml::text).collect();
    let file = format!("attachment; filename=\"{}.yaml\"", json!(subject).as_str().unwrap_or_default());
    Ok(([(header::CONTENT_TYPE, "application/yaml".to_owned()), (header::CONTENT_DISPOSITION, file)], texts.join("---\n")).into_response())
}

async fn own_documents(subject: Subject, client: &Client) -> Result<Vec<Value>, PageError> {
    let all = lookups::documents(client, subject.kind()).await?.into_iter();
    Ok(all.filter(|document| subject.includes(document["name"].as_str().unwrap_or_default())).collect())
}

async fn new(subject: Subject, client: Client, Query(chosen): Query<Chosen>) -> Result<Response, PageError> {
    let mut form = layout::defaults(subject, &chosen.example);
    if form != layout::defaults(subject, "") {
        form["title"] = json!(translations::text(&client.language, &format!("policy-example-{}", chosen.example), &[]));
    }
    Draft::new(subject, form).show(&client, chosen.is_yaml()).await
}

async fn create(subject: Subject, client: Client, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    Draft::new(subject, layout::defaults(subject, "")).submit(&client, &typed).await
}

async fn show(subject: Subject, client: Client, Query(chosen): Query<Chosen>) -> Result<Response, PageError> {
    Draft::open(&client, subject, &chosen.name).await?.show(&client, chosen.is_yaml()).await
}

async fn save(subject: Subject, client: Client, Query(chosen): Query<Chosen>, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    Draft::open(&client, subject, &chosen.name).await?.submit(&client, &typed).await
}

/// Asks the provider for its addresses and keys, as a login does first.
async fn test_provider(client: Client) -> Result<Response, PageError> {
    client.call(StartSignOn {}).await?;
    Ok(Redirect::to("/settings/single-sign-on?done=provider-reached").into_response())
}

async fn confirm_rule(client: Client, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    client.call(ConfirmAreaRule { name: typed.text("name") }).await?;
    Ok(Redirect::to("/settings/areas?done=passback-enforced").into_response())
}

async fn new_password(client: Client, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    let changed = client.call(ChangeServiceClientLogin { name: typed.text("name"), action: "rotate".into() }).await?.data;
    client.page("pages/client_password.html", json!({ "changed": changed })).await
}
