//! What the owner of a process does with an entry: correct it, try again, go on, go back, or close it.
//!
//! A form is not live, and is sent with the revision that it has shown. So "go on" never skips a step that the person has not seen.

use super::entry::Opened;
use super::entry_form::{controls, typed_values};
use crate::client::Client;
use crate::forms::{self, Typed, given};
use crate::words::translations::text;
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::{Form, Path};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde_json::{Map, Value, json};
use spalla_api::ErrorCode;
use spalla_api::registers::entries::{ChangeEntry, EntryChange};
use spalla_shared::field::{Field, FieldType};

/// The actions that have a form.
const ACTIONS: [&str; 4] = ["correct", "go-on", "back", "close"];

pub fn routes() -> Router<Ui> {
    let mut routes = Router::new().route("/entries/{id}/retry", post(retry));
    for action in ACTIONS {
        let form = get(move |client, id| show(action, client, id)).post(move |client, id, typed| submit(action, client, id, typed));
        routes = routes.route(&format!("/entries/{{id}}/{action}"), form);
    }
    routes
}

#[derive(Default)]
struct Refused {
    /// Why the reason is refused.
    reason: Option<String>,
    problem: Option<Value>,
}

async fn retry(client: Client, Path(id): Path<String>, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    let body = EntryChange { action: "retry".into(), revision: revision(&typed), ..EntryChange::default() };
    client.call(ChangeEntry { id: id.clone(), body }).await?;
    Ok(Redirect::to(&format!("/entries/{}?done=entry-retry", crate::segment(&id))).into_response())
}

async fn show(action: &str, client: Client, Path(id): Path<String>) -> Result<Response, PageError> {
    let opened = Opened::read(&client, &id).await?;
    let fields = correctable(action, &opened);
    let entry = &opened.details.entry;
    let mut typed = forms::stored(&fields, &json!(entry.values), &entry.time_zone);
    typed.insert("before".into(), json!(typed_values(&fields, &typed)).to_string());
    page(&client, action, &opened, &typed, Refused::default()).await
}

async fn submit(action: &str, client: Client, Path(id): Path<String>, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    let opened = Opened::read(&client, &id).await?;
    let word = |key: &str| text(&client.language, key, &[]);
    let sent = |name: &str| typed.get(name).and_then(|text| given(text));
    let body = EntryChange {
        action: action.into(),
        reason: sent("reason"),
        values: changed_values(&correctable(action, &opened), &typed),
        stage: sent("stage"),
        revision: revision(&typed),
        language: Some(client.language.clone()),
    };
    let mut refused = Refused::default();
    if body.reason.is_none() && opened.register.flow.is_some() {
        refused.reason = Some(word("field-required"));
    } else if action == "correct" && body.values.is_empty() {
        refused.problem = Some(json!(word("entry-nothing-changed")));
    } else {
        let is_outdated = body.revision.is_some_and(|revision| revision != opened.details.entry.revision);
        match client.call(ChangeEntry { id, body }).await {
            Ok(_) => return Ok(Redirect::to(&format!("{}?done=entry-{action}", opened.address())).into_response()),
            Err(refusal) if refusal.status == 401 => return Err(refusal.into()),
            Err(refusal) if refusal.code == ErrorCode::Conflict && is_outdated => {
                refused.problem = Some(json!(word("entry-changed-meanwhile")));
            }
            Err(refusal) => refused.problem = Some(refusal.problem()),
        }
    }
    page(&client, action, &opened, &typed, refused).await
}

fn revision(typed: &Typed) -> Option<u32> {
    typed.get("revision")?.parse().ok()
}

/// A signature is given by whoever signs. A field that a later stage fills can stay empty.
fn correctable(action: &str, opened: &Opened) -> Vec<Field> {
    if action != "correct" {
        return Vec::new();
    }
    let is_filled = |field: &Field| opened.details.entry.values.get(&*field.name).is_some_and(|value| !value.is_null());
    let fields = opened.register.fields.iter().filter(|field| field.formula.is_none() && field.kind != FieldType::Signature);
    fields.map(|field| Field { required: field.required && is_filled(field), ..field.clone() }).collect()
}

/// Only what the person has changed: the flow may have written the other fields since the form was opened.
fn changed_values(fields: &[Field], typed: &Typed) -> Map<String, Value> {
    let before: Value = typed.get("before").and_then(|text| serde_json::from_str(text).ok()).unwrap_or_default();
    // Browsers send a line break as two characters.
    let typed: Typed = typed.iter().map(|(name, text)| (name.clone(), text.replace("\r\n", "\n"))).collect();
    let mut values = typed_values(fields, &typed);
    values.retain(|name, value| before[name] != *value);
    values
}

async fn page(client: &Client, action: &str, opened: &Opened, typed: &Typed, refused: Refused) -> Result<Response, PageError> {
    let mut values = opened.values();
    values["action"] = json!(action);
    values["controls"] = json!(controls(client, &correctable(action, opened), typed, opened.details.entry.site.as_ref()).await);
    values["typed"] = json!({ "reason": typed.get("reason"), "stage": typed.get("stage"), "before": typed.get("before") });
    values["why_reason"] = json!(refused.reason);
    values["problem"] = json!(refused.problem);
    client.page("pages/entry_repair.html", values).await
}
