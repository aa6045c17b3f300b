//! Opens forms as pages, fills them in as a browser does, and looks at what reaches the API.

use crate::test_support::{answer, send, with_api};
use axum::routing::post;
use axum::{Json, Router};
use parking_lot::Mutex;
use scraper::{ElementRef, Html, Selector};
use serde_json::{Value, json};
use spalla_shared::resource::{self, Resource};
use std::path::Path;
use std::sync::Arc;

/// The pages on which a person meets a form.
const PAGES: [&str; 3] = ["/my-work/1", "/a/token", "/flows/start?flow=it/form"];

/// Opens `page` with `form`, lets `fill` choose the text of each control, and returns what the API receives.
async fn submit(page: &str, form: &Value, fill: impl Fn(&str, ElementRef) -> Option<String>) -> Value {
    let item = json!({ "id": "1", "kind": "task", "title": "Check", "to_name": "Guards", "created_at": 0, "form": form, "data": {}, "checklist": [], "time_zone": "Europe/Berlin" });
    let flow = json!({ "flow": "it/form:1.0.0", "title": "Form", "current": true, "scope": "mesh", "sites": [], "input": form });
    let link = json!({ "person": { "id": "gus", "name": null }, "work_item": item, "visit": null, "answer": null, "locked_since": null, "watch_list": [], "time_zone": "Europe/Berlin" });
    let received = Arc::new(Mutex::new(Value::Null));
    let sink = received.clone();
    let receive = async move |Json(body): Json<Value>| {
        *sink.lock() = body.get("answers").unwrap_or(&body["input"]).clone();
        Json(json!({ "data": { "instance": "1" } }))
    };
    let api = Router::new()
        .route("/api/v1/work-items/1", answer(item))
        .route("/api/v1/flows", answer(json!([flow])))
        .route("/api/v1/links/token", answer(link).post(receive.clone()))
        .route("/api/v1/work-items/1/complete", post(receive.clone()))
        .route("/api/v1/instances", post(receive));
    let pages = with_api(api, &["approve", "start"]);
    let (status, _, html) = send(&pages, "gus", None, page).await;
    assert_eq!(status, 200, "{page} with {form}");
    let body = {
        let (html, mut body) = (Html::parse_document(&html), form_urlencoded::Serializer::new(String::new()));
        for control in html.select(&Selector::parse("main form [name]").unwrap()) {
            let name = control.attr("name").unwrap();
            if let Some(text) = fill(name, control) {
                body.append_pair(name, &text);
            }
        }
        body.finish()
    };
    send(&pages, "gus", Some((page, &body)), page).await;
    received.lock().take()
}

/// What a browser sends for a control that was not touched.
fn untouched(_: &str, control: ElementRef) -> Option<String> {
    let value = |element: ElementRef| element.attr("value").map(str::to_owned);
    match (control.value().name(), control.attr("type")) {
        ("select", _) => control.select(&Selector::parse("option[selected]").unwrap()).next().and_then(value),
        ("textarea", _) => Some(control.text().collect()),
        (_, Some("radio" | "checkbox")) => control.attr("checked").and(value(control)),
        _ => value(control),
    }
}

/// Answers “no”, takes the last choice, and types `text` everywhere else.
fn last_choice_or(text: Option<&str>, control: ElementRef) -> Option<String> {
    match (control.value().name(), control.attr("type")) {
        ("select", _) => control.child_elements().last()?.attr("value"),
        (_, Some("radio")) => control.attr("value").filter(|value| *value == "false"),
        (_, Some("checkbox")) => control.attr("value"),
        _ => text,
    }
    .map(str::to_owned)
}

#[tokio::test]
async fn every_type_of_field_is_shown_and_arrives_with_its_type() {
    for (field, default, typed, expected) in [
        (json!({ "type": "boolean" }), json!(true), "", json!(false)),
        (json!({ "type": "boolean" }), json!(false), "", json!(false)),
        (json!({ "type": "string", "enum": ["a \"b\"", "12"] }), json!("a \"b\""), "", json!("12")),
        (json!({ "type": "integer", "enum": [0, 12] }), json!(0), "", json!(12)),
        (json!({ "enum": ["x", true, null] }), json!("x"), "", json!(true)),
        (json!({ "oneOf": [{ "const": 1, "title": "One" }, { "const": 2, "title": "Two" }] }), json!(1), "", json!(2)),
        (json!({ "type": "string", "maxLength": 9 }), json!("<b>"), " 007 ", json!("007")),
        (json!({ "type": ["null", "integer"], "minimum": 0 }), json!(0), "1e3", json!(1000)),
        (json!({ "type": "number" }), json!(0.5), ".25", json!(0.25)),
        (json!({ "type": "string", "format": "email" }), json!("a@example.com"), "b@example.com", json!("b@example.com")),
        (
            json!({ "type": "string", "format": "date-time" }),
            json!("2027-01-05T08:00:00Z"),
            "2027-07-01T10:00",
            json!("2027-07-01T08:00:00Z"),
        ),
        (
            json!({ "type": "string", "format": "local-date-time" }),
            json!("2027-01-05T08:00"),
            "2027-07-01T10:00",
            json!("2027-07-01T10:00"),
        ),
        (json!({ "type": "array", "items": { "enum": ["a", 2] } }), json!([2]), "", json!(["a", 2])),
        (json!({ "type": "array", "items": { "type": "integer" } }), json!([1, 2]), "3\r\n\r\n4", json!([3, 4])),
        (json!({ "type": "object" }), json!({ "a": [1] }), "b: no\r\nc: 1", json!({ "b": "no", "c": 1 })),
    ] {
        let form = |field: &Value, required: &[&str]| json!({ "type": "object", "required": required, "properties": { "it": field } });
        let mut with_default = field.clone();
        with_default["default"] = default.clone();
        // The start page takes nested input as one document.
        for page in PAGES.into_iter().filter(|page| field["type"] != "object" || !page.contains("start")) {
            assert_eq!(submit(page, &form(&field, &[]), untouched).await, json!({}), "{page} {field}");
            assert_eq!(submit(page, &form(&with_default, &[]), untouched).await, json!({ "it": default }), "{page} {with_default}");
            for field in [&field, &with_default] {
                let answers = submit(page, &form(field, &["it"]), |_, control| last_choice_or(Some(typed), control)).await;
                assert_eq!(answers, json!({ "it": expected }), "{page} {field}");
            }
        }
    }
}

#[tokio::test]
async fn the_short_form_has_fields_and_a_schema_without_properties_has_none() {
    let fill = |_: &str, control: ElementRef| last_choice_or(Some("4"), control);
    let short = json!({ "verified": "boolean", "type": "string", "count": "integer" });
    assert_eq!(submit(PAGES[0], &short, fill).await, json!({ "verified": false, "type": "4", "count": 4 }));
    for empty in [json!({ "type": "object" }), json!({ "type": "object", "title": "Nothing" }), Value::Null] {
        assert_eq!(submit(PAGES[0], &empty, fill).await, json!({}), "{empty}");
    }
}

#[tokio::test]
async fn every_form_of_every_ready_flow_can_be_filled_in() {
    let mut forms = Vec::new();
    collect_forms(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../../config"), &mut forms);
    assert!(forms.len() > 25, "{} forms", forms.len());
    for (page, form) in forms {
        let schema = spalla_shared::value::Value::from(&form);
        // With alternatives, the example would have only the fields of the first one.
        let fields =
            spalla_shared::value::Value::from(&json!({ "type": "object", "required": form["required"], "properties": form["properties"] }));
        let example = spalla_shared::schema::example_input(Some(&fields), spalla_shared::time::Timestamp(0));
        let example: Value = serde_json::from_str(&example.to_json()).unwrap();
        let fill = |name: &str, control: ElementRef| {
            let text = match name.strip_prefix("field.").map(|key| &example[key]) {
                Some(Value::Array(items)) => Some(items.iter().map(super::text_of).collect::<Vec<_>>().join("\n")),
                Some(Value::String(_)) if control.attr("type") == Some("datetime-local") => Some("2027-07-01T10:00".into()),
                Some(value) => (!value.is_null()).then(|| super::text_of(value)),
                None => (name == "input").then(|| example.to_string()),
            };
            last_choice_or(text.as_deref(), control)
        };
        let answers = submit(page, &form, fill).await;
        assert_eq!(spalla_shared::schema::validate(&schema, &(&answers).into()), Ok(()), "{answers} for {form}");
    }
}

/// The input of each flow and the form of each of its tasks, with the page that shows it.
fn collect_forms(folder: &Path, forms: &mut Vec<(&'static str, Value)>) {
    for path in folder.read_dir().unwrap().map(|entry| entry.unwrap().path()) {
        if path.is_dir() && !path.ends_with("scenarios") && !path.ends_with("monitoring") {
            collect_forms(&path, forms);
        } else if path.extension().is_some_and(|extension| extension == "yaml") {
            for declared in resource::read(&std::fs::read_to_string(&path).unwrap()).unwrap() {
                let Resource::Flow(flow) = declared else { continue };
                let document = json!(flow.document);
                forms.extend(document.pointer("/input/schema/document").map(|input| (PAGES[2], input.clone())));
                collect_tasks(&document, forms);
            }
        }
    }
}

fn collect_tasks(value: &Value, forms: &mut Vec<(&'static str, Value)>) {
    if value["call"].as_str().is_some_and(|call| call.starts_with("human.task")) && value["with"]["form"].is_object() {
        forms.extend([PAGES[0], PAGES[1]].map(|page| (page, value["with"]["form"].clone())));
    }
    let fields = value.as_object().into_iter().flat_map(|fields| fields.values());
    fields.chain(value.as_array().into_iter().flatten()).for_each(|inner| collect_tasks(inner, forms));
}
