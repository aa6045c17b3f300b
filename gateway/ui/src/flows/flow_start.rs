//! Starts a flow by hand. If its schema does not name every field, the page offers an example as YAML in place of a form.

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::forms::{self, Typed};
use crate::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::ErrorCode;
use spalla_api::flows::GroupQuery;
use spalla_api::flows::instance_start::{NewInstance, StartInstance};
use spalla_api::flows::versions::{FlowQuery, FlowRow, ListFlows};
use spalla_shared::schema::example_input;
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use spalla_shared::yaml;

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
    form_page(&client, &flow, &Typed::new(), None).await
}

/// The current version of a flow, as the API lists it.
async fn find(client: &Client, name: &str) -> Result<FlowRow, PageError> {
    let flows = client.all(|after| ListFlows { query: FlowQuery { flow: Some(name.into()), after, ..FlowQuery::default() } }).await?;
    let found = flows.data.into_iter().find(|flow| flow.current);
    found.ok_or_else(|| ApiRefusal::new(ErrorCode::NotFound, format!("there is no flow `{name}` that can be started")).into())
}

fn schema(flow: &FlowRow) -> &Value {
    flow.input.as_ref().unwrap_or(&Value::Null)
}

/// The schema of the input, with a choice of buildings in place of a text for `site`.
async fn with_buildings(client: &Client, flow: &FlowRow) -> Result<Value, ApiRefusal> {
    let (mut form, known) = (schema(flow).clone(), client.me().await?.sites);
    let is_text = |site: &&mut Value| site["type"] == "string" && site.get("enum").is_none() && !flow.start_sites.is_empty();
    if let Some(site) = form.pointer_mut("/properties/site").filter(is_text) {
        let title = |name: &str| known.iter().find(|site| site.name == name)?.title.clone().filter(|title| !title.is_empty());
        site["oneOf"] = flow.start_sites.iter().map(|name| json!({ "const": name, "title": title(name.as_str()) })).collect();
        if let [only] = flow.start_sites.as_slice() {
            site["default"] = json!(only);
        }
    }
    Ok(form)
}

async fn form_page(client: &Client, flow: &FlowRow, typed: &Typed, problem: Option<Value>) -> Result<Response, PageError> {
    let fields = forms::fields(&with_buildings(client, flow).await?, typed, &zone(client, flow, typed).await?);
    let example = typed.get("example").cloned().unwrap_or_else(|| example(schema(flow)));
    let text = typed.get("input").unwrap_or(&example);
    let key = typed.get("key").cloned().unwrap_or_else(|| format!("{:032x}", rand::random::<u128>()));
    let values = json!({
        "flow": flow, "has_fields": forms::is_simple(schema(flow)), "fields": fields, "text": text, "example": example, "key": key,
        "chosen_site": typed.get("site"), "problem": problem,
    });
    client.page("pages/flow_start.html", values).await
}

async fn start(client: Client, Query(wanted): Query<Wanted>, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    let flow = find(&client, &wanted.flow).await?;
    let input = if forms::is_simple(schema(&flow)) {
        forms::answers(schema(&flow), &typed, &zone(&client, &flow, &typed).await?)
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
    let query = GroupQuery { group: None, site: typed.get("site").and_then(|site| forms::given(site)) };
    let body = NewInstance { flow: Some(wanted.flow), form: None, input, key: typed.get("key").cloned() };
    match client.call(StartInstance { query, body }).await {
        Ok(_) if !client.me().await?.permissions.contains(&Verb::View) => Ok(Redirect::to("/requests?done=instance-start").into_response()),
        Ok(started) => {
            // The same key again, after the instance has ended.
            let page =
                started.data.instance.map_or_else(|| "/flows/instances".into(), |id| format!("/flows/instances/{}", segment(id.as_str())));
            Ok(Redirect::to(&format!("{page}?done=instance-start")).into_response())
        }
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => form_page(&client, &flow, &typed, Some(refusal.problem())).await,
    }
}

/// The time zone of the building in which the flow is started.
async fn zone(client: &Client, flow: &FlowRow, typed: &Typed) -> Result<String, ApiRefusal> {
    let chosen = typed.get("site").or(typed.get("field.site")).map(String::as_str).filter(|site| !site.is_empty());
    let first = flow.sites.as_ref().and_then(|sites| sites.first()).map(|site| site.as_str());
    client.zone(chosen.or(first)).await
}

/// Input that fits the schema, as YAML.
fn example(schema: &Value) -> String {
    let schema = spalla_shared::value::Value::from_json(&schema.to_string()).ok().filter(|schema| schema.as_object().is_some());
    let now = Timestamp(jiff::Timestamp::now().as_millisecond());
    let example = schema.and_then(|schema| serde_json::from_str(&example_input(Some(&schema), now).to_json()).ok());
    example.map_or_else(String::new, |example: Value| yaml::text(&example))
}

/// An empty text is an empty object.
fn parse(text: &str) -> Result<Value, String> {
    if text.trim().is_empty() {
        return Ok(json!({}));
    }
    forms::parse_document(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn simple_input_is_a_form_and_the_rest_has_an_example() {
        let simple = json!({ "type": "object", "properties": { "person": { "type": "string" }, "count": { "type": "integer" } } });
        assert!(forms::is_simple(&simple));
        let nested = json!({ "type": "object", "required": ["visit"], "properties": { "visit": {
            "type": "object", "required": ["name"], "properties": { "name": { "type": "string", "examples": ["Vera"] }, "more": { "type": "object" } },
        }}});
        assert!(!forms::is_simple(&nested) && !forms::is_simple(&Value::Null));
        assert_eq!(parse(&example(&nested)).unwrap()["visit"]["name"], "Vera");
        assert_eq!(parse(&example(&Value::Null)).unwrap(), json!({}));
        assert!(parse("a: [").is_err());
    }
}
