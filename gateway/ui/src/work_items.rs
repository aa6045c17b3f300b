//! Approvals and tasks: those of the person, or all.

use super::client::Client;
use super::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

/// Work items on one page.
const PAGE_LEN: usize = 100;
/// Prefix of the names of fields that the form of a task defines.
pub const FIELD: &str = "field.";

pub fn routes() -> Router<Ui> {
    Router::new().route("/my-work", get(list)).route("/my-work/{id}", get(show).post(complete))
}

#[derive(Deserialize)]
struct ListQuery {
    /// Also the work of others.
    all: Option<String>,
    after: Option<String>,
}

async fn list(client: Client, Query(query): Query<ListQuery>) -> Result<Response, PageError> {
    let all = query.all.is_some();
    let after = query.after.map(|after| format!("&after={}", segment(&after))).unwrap_or_default();
    let items = client.get(&format!("/work-items?mine={}&limit={PAGE_LEN}{after}", !all)).await?;
    client.page("pages/work.html", json!({ "items": items, "all": all })).await
}

async fn show(client: Client, Path(id): Path<String>) -> Result<Response, PageError> {
    item_page(&client, &id, &BTreeMap::new(), None).await
}

async fn item_page(client: &Client, id: &str, typed: &BTreeMap<String, String>, problem: Option<Value>) -> Result<Response, PageError> {
    let (item, visit) = match client.get(&format!("/work-items/{}", segment(id))).await {
        Ok(mut found) => (found["data"].take(), found["visit"].take()),
        // With the back button, after the answer.
        Err(refusal) if refusal.status == 404 => return Ok(Redirect::to("/my-work?done=work-gone").into_response()),
        Err(refusal) => return Err(refusal.into()),
    };
    let values: Map<String, Value> =
        typed.iter().filter_map(|(name, value)| Some((name.strip_prefix(FIELD)?.to_owned(), json!(value)))).collect();
    let key = typed.get("key").cloned().unwrap_or_else(|| format!("{:032x}", rand::random::<u128>()));
    // A change of rules: people see what they decide about.
    let changes = super::settings::pending(client).await;
    let is_of_item = |change: &&Value| change["work_items"].as_array().is_some_and(|items| items.iter().any(|item| item == id));
    let change = changes.as_array().into_iter().flatten().find(is_of_item);
    // An alarm, or a door that someone has to look after.
    let device = match item["data"]["device"].as_str() {
        Some(device) => client.get(&format!("/devices?ids={}", segment(device))).await.map(|mut found| found["data"][0].take()),
        None => Ok(Value::Null),
    };
    let values = json!({ "item": item, "device": device.unwrap_or_default(), "values": values, "comment": typed.get("comment"), "key": key, "problem": problem, "change": change, "visit": visit });
    client.page("pages/work_item.html", values).await
}

async fn complete(client: Client, Path(id): Path<String>, Form(typed): Form<BTreeMap<String, String>>) -> Result<Response, PageError> {
    let item = client.get(&format!("/work-items/{}", segment(&id))).await?["data"].take();
    let comment = typed.get("comment").map(|comment| comment.trim()).filter(|comment| !comment.is_empty());
    let mut body = json!({ "comment": comment, "key": typed.get("key") });
    match typed.get("choice") {
        Some(choice) => body["choice"] = json!(choice),
        None => body["answers"] = answers(&item["form"], &typed),
    }
    match client.post(&format!("/work-items/{}/complete", segment(&id)), &body).await {
        Ok(_) => Ok(Redirect::to("/my-work?done=work-completed").into_response()),
        // Also while a leader is elected: nothing that was typed is lost.
        Err(refusal) if !matches!(refusal.status, 401 | 404) => item_page(&client, &id, &typed, Some(refusal.problem())).await,
        Err(refusal) => Err(refusal.into()),
    }
}

/// The typed texts as values of the types that the JSON Schema of the form defines. Empty fields are omitted.
pub fn answers(form: &Value, typed: &BTreeMap<String, String>) -> Value {
    let fields = form["properties"].as_object().or_else(|| form.as_object());
    let value = |kind: &Value, text: &str| match kind["type"].as_str().or_else(|| kind.as_str()) {
        Some("boolean") => json!(text == "true"),
        // Text that is not a number stays text, and the API explains what it needs.
        Some("integer" | "number") => serde_json::from_str::<serde_json::Number>(text).map_or_else(|_| json!(text), Value::Number),
        _ => json!(text),
    };
    let given = |(name, kind): (&String, &Value)| {
        let text = typed.get(&format!("{FIELD}{name}"))?.trim();
        (!text.is_empty()).then(|| (name.clone(), value(kind, text)))
    };
    Value::Object(fields.into_iter().flatten().filter_map(given).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn typed_texts_become_values_of_the_form() {
        let form = json!({ "type": "object", "properties": {
            "verified": { "type": "boolean" }, "count": { "type": "integer" }, "note": { "type": "string" }, "weight": { "type": "number" },
        }});
        let typed = [("field.verified", "true"), ("field.count", "3"), ("field.note", "  "), ("field.weight", "heavy"), ("other", "x")];
        let typed = typed.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        assert_eq!(answers(&form, &typed), json!({ "verified": true, "count": 3, "weight": "heavy" }));
    }
}
