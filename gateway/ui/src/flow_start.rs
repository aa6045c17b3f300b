//! Starts a flow by hand. Simple input is a form; for anything else, the page offers an example as YAML.

use super::client::Client;
use super::error::ApiRefusal;
use super::work_items::{FIELD, answers};
use super::{PageError, Ui, segment, yaml};
use axum::Router;
use axum::extract::{Form, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_broker::clock::wall_now;
use spalla_shared::flow::document;
use spalla_shared::flow_test::example_input;
use std::collections::BTreeMap;

pub fn routes() -> Router<Ui> {
    Router::new().route("/flows/start", get(show).post(start))
}

#[derive(Deserialize)]
struct Wanted {
    /// `namespace/name`.
    flow: String,
}

async fn show(client: Client, Query(wanted): Query<Wanted>) -> Result<Response, PageError> {
    let flow = find(&client, &wanted.flow).await?;
    form_page(&client, &flow, &BTreeMap::new(), None).await
}

/// The current version of a flow, as the API lists it.
async fn find(client: &Client, name: &str) -> Result<Value, PageError> {
    let mut flows = client.get("/flows").await?["data"].take();
    let is_wanted = |flow: &&mut Value| {
        flow["current"] == true && flow["flow"].as_str().and_then(|flow| flow.rsplit_once(':')).is_some_and(|flow| flow.0 == name)
    };
    let found = flows.as_array_mut().and_then(|flows| flows.iter_mut().find(is_wanted)).map(Value::take);
    found.ok_or_else(|| ApiRefusal::new(404, "not-found", format!("there is no flow `{name}` that can be started")).into())
}

async fn form_page(client: &Client, flow: &Value, typed: &BTreeMap<String, String>, problem: Option<Value>) -> Result<Response, PageError> {
    let fields: BTreeMap<&str, &String> = typed.iter().filter_map(|(name, value)| Some((name.strip_prefix(FIELD)?, value))).collect();
    let example = typed.get("example").cloned().unwrap_or_else(|| example(&flow["input"]));
    let text = typed.get("input").unwrap_or(&example);
    let key = typed.get("key").cloned().unwrap_or_else(|| format!("{:032x}", rand::random::<u128>()));
    let values = json!({
        "flow": flow, "has_fields": has_fields(&flow["input"]), "fields": fields, "text": text, "example": example, "key": key,
        "chosen_site": typed.get("site"), "problem": problem,
    });
    client.page("pages/flow_start.html", values).await
}

async fn start(client: Client, Query(wanted): Query<Wanted>, Form(typed): Form<BTreeMap<String, String>>) -> Result<Response, PageError> {
    let flow = find(&client, &wanted.flow).await?;
    let input = if has_fields(&flow["input"]) {
        answers(&flow["input"], &typed)
    } else {
        let text = typed.get("input").map_or("", |text| text);
        if !text.trim().is_empty()
            && typed.get("example").is_some_and(|example| text.replace('\r', "").trim() == example.replace('\r', "").trim())
        {
            return form_page(&client, &flow, &typed, Some(json!("This is still the example. Replace its values."))).await;
        }
        match parse(text) {
            Ok(input) => input,
            Err(problem) => return form_page(&client, &flow, &typed, Some(json!(problem))).await,
        }
    };
    let site = typed.get("site").filter(|site| !site.is_empty()).map(|site| format!("?site={}", segment(site))).unwrap_or_default();
    match client.post(&format!("/instances{site}"), &json!({ "flow": wanted.flow, "input": input, "key": typed.get("key") })).await {
        Ok(mut started) => {
            let instance = started["data"]["instance"].take();
            // The same key again, after the instance has ended.
            let page = instance.as_str().map_or_else(|| "/flows/instances".into(), |id| format!("/flows/instances/{}", segment(id)));
            Ok(Redirect::to(&format!("{page}?done=instance-start")).into_response())
        }
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => form_page(&client, &flow, &typed, Some(refusal.problem())).await,
    }
}

/// Whether each part of the input is one text, number, choice or yes and no.
fn has_fields(schema: &Value) -> bool {
    let is_simple = |field: &Value| matches!(field["type"].as_str(), Some("string" | "integer" | "number" | "boolean"));
    schema["properties"].as_object().is_some_and(|fields| !fields.is_empty() && fields.values().all(is_simple))
}

/// Input that fits the schema, as YAML.
fn example(schema: &Value) -> String {
    let schema = spalla_shared::value::Value::from_json(&schema.to_string()).ok().filter(|schema| schema.as_object().is_some());
    let example = schema.and_then(|schema| serde_json::from_str(&example_input(Some(&schema), wall_now()).to_json()).ok());
    example.map_or_else(String::new, |example: Value| yaml::text(&example))
}

/// An empty text is an empty object.
fn parse(text: &str) -> Result<Value, String> {
    if text.trim().is_empty() {
        return Ok(json!({}));
    }
    let document = document::read(text).map_err(|errors| errors.iter().map(ToString::to_string).collect::<Vec<_>>().join("; "))?;
    serde_json::from_str(&document.value.to_json()).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn simple_input_is_a_form_and_the_rest_has_an_example() {
        let simple = json!({ "type": "object", "properties": { "person": { "type": "string" }, "count": { "type": "integer" } } });
        assert!(has_fields(&simple));
        let nested = json!({ "type": "object", "required": ["visit"], "properties": { "visit": {
            "type": "object", "required": ["name"], "properties": { "name": { "type": "string", "examples": ["Vera"] } },
        }}});
        assert!(!has_fields(&nested) && !has_fields(&Value::Null));
        assert_eq!(parse(&example(&nested)).unwrap(), json!({ "visit": { "name": "Vera" } }));
        assert_eq!(parse(&example(&Value::Null)).unwrap(), json!({}));
        assert!(parse("a: [").is_err());
    }
}
