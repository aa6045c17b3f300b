//! Opens the forms that flows define, fills them in as a browser does, and looks at what reaches the flow.

use super::Browser;
use crate::PROGRAM;
use scraper::{ElementRef, Html, Selector};
use serde_json::{Value, json};
use spalla_shared::resource::{self, Resource};
use spalla_tests::{Api, Mesh, until};
use std::path::Path;
use std::sync::atomic::{AtomicU32, Ordering};

const RESOURCES: &str = "
{ kind: site, name: hq, time_zone: Europe/Berlin }
---
{ kind: person, id: gus, roles: [ guard ] }
---
{ kind: person, id: anna@example.com }
---
{ kind: person, id: max@example.com }
---
document: { dsl: '1.0.3', namespace: it, name: task, version: '1.0.0' }
do:
  - ask:
      call: human.task
      with: { to: 'user:gus', title: Check, form: '${ .form }' }
      export: { as: '{ answers }' }
  - stay: { wait: { hours: 1 } }
---
document: { dsl: '1.0.3', namespace: it, name: task-without-form, version: '1.0.0' }
do:
  - ask:
      call: human.task
      with: { to: 'user:gus', title: Check }
      export: { as: '{ answers }' }
  - stay: { wait: { hours: 1 } }
";

/// Where a person meets a form.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Page {
    WorkItem,
    Link,
    Start,
}

struct Forms {
    api: Api,
    gus: Browser,
    flow_count: AtomicU32,
}

#[tokio::test]
async fn what_is_typed_into_a_form_reaches_its_flow() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = mesh.nodes[0].api.clone();
    api.declare(RESOURCES).await;
    let forms = Forms { gus: Browser::log_in(&api, "gus").await, api, flow_count: AtomicU32::new(0) };
    every_type_of_field_is_shown_and_arrives_with_its_type(&forms).await;
    the_short_form_has_fields_and_a_schema_without_properties_has_none(&forms).await;
    every_form_of_every_ready_flow_can_be_filled_in(&forms).await;
}

impl Forms {
    /// Opens `page` with `form`, lets `fill` choose the text of each control, and returns what the flow receives.
    async fn submit(&self, page: Page, form: &Value, fill: impl Fn(&str, ElementRef) -> Option<String>) -> Value {
        if page == Page::Start {
            let name = format!("form-{}", self.flow_count.fetch_add(1, Ordering::Relaxed));
            let flow = json!({
                "document": { "dsl": "1.0.3", "namespace": "it", "name": name, "version": "1.0.0" }, "input": { "schema": { "document": form } },
                "do": [{ "keep": { "set": { "answers": "${ . }" }, "export": { "as": "${ . }" } } }, { "stay": { "wait": { "hours": 1 } } }],
            });
            self.api.declare(&flow.to_string()).await;
            let next = send(&self.gus, &format!("/flows/start?flow=it/{name}"), fill).await;
            return self.answers(next.trim_start_matches("/flows/instances/").trim_end_matches("?done=instance-start")).await;
        }
        let instance = self.api.start_flow(if form.is_null() { "it/task-without-form" } else { "it/task" }, &json!({ "form": form })).await;
        let item = until("the flow has opened its task", async || {
            self.api.get(&format!("/work-items?instance={instance}")).await.data()[0]["id"].as_str().map(str::to_owned)
        });
        let item = item.await;
        if page == Page::Link {
            let link = self.gus.api.post(&format!("/work-items/{item}/link"), &json!({})).await;
            send(&Browser::of(Api::new(&*self.api.base, "")), link.data()["path"].as_str().expect("a link"), fill).await;
        } else {
            send(&self.gus, &format!("/my-work/{item}"), fill).await;
        }
        self.answers(&instance).await
    }

    async fn answers(&self, instance: &str) -> Value {
        let answers = async || self.api.get(&format!("/instances/{instance}")).await.data()["context"].get("answers").cloned();
        until("the flow has the answers", answers).await
    }
}

/// Returns the address to which the accepted form leads.
async fn send(browser: &Browser, address: &str, fill: impl Fn(&str, ElementRef) -> Option<String>) -> String {
    let (html, controls) = (Html::parse_document(&browser.page(address).await), Selector::parse("main form [name]").expect("a selector"));
    let named = html.select(&controls).filter_map(|control| Some((control.attr("name")?, control)));
    let text =
        |name, control: ElementRef| if control.attr("type") == Some("hidden") { untouched(name, control) } else { fill(name, control) };
    let typed: Vec<(&str, String)> = named.filter_map(|(name, control)| Some((name, text(name, control)?))).collect();
    let fields: Vec<(&str, &str)> = typed.iter().map(|(name, text)| (*name, &**text)).collect();
    let next = browser.post(address, address, &fields).await.location;
    assert!(next.contains("done=") || next == address, "{fields:?} are refused: {}", browser.page(&next).await);
    next
}

/// What a browser sends for a control that was not touched.
fn untouched(_: &str, control: ElementRef) -> Option<String> {
    let value = |element: ElementRef| element.attr("value").map(str::to_owned);
    match (control.value().name(), control.attr("type")) {
        ("select", _) => control.select(&Selector::parse("option[selected]").expect("valid")).next().and_then(value),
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

async fn every_type_of_field_is_shown_and_arrives_with_its_type(forms: &Forms) {
    let object = json!({ "type": "object", "required": ["n"], "properties": { "n": { "type": "integer" }, "ok": { "type": "boolean" } } });
    for (field, default, typed, expected) in [
        (json!({ "type": "boolean" }), json!(true), "", json!(false)),
        (json!({ "type": "boolean" }), json!(false), "", json!(false)),
        (json!({ "type": "string", "enum": ["a \"b\"", "12"] }), json!("a \"b\""), "", json!("12")),
        (json!({ "type": "integer", "enum": [0, 12] }), json!(0), "", json!(12)),
        (json!({ "enum": ["x", true, null] }), json!("x"), "", json!(true)),
        (json!({ "oneOf": [{ "const": 1, "title": "One" }, { "const": 2, "title": "Two" }] }), json!(1), "", json!(2)),
        (json!({ "type": "string", "maxLength": 9 }), json!("<b>"), " 007 ", json!("007")),
        (json!({ "type": ["null", "integer"], "minimum": 0 }), json!(0), " 1000 ", json!(1000)),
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
        (
            json!({ "type": "object", "properties": { "a": object } }),
            json!({ "a": { "n": 1 } }),
            "2",
            json!({ "a": { "n": 2, "ok": false } }),
        ),
        (json!({ "type": "array", "items": object }), json!([]), "2", json!([{ "n": 2, "ok": false }])),
    ] {
        let form = |field: &Value, required: &[&str]| json!({ "type": "object", "required": required, "properties": { "it": field } });
        let mut with_default = field.clone();
        with_default["default"] = default.clone();
        // The start page takes input with an object without properties as one document.
        for page in [Page::WorkItem, Page::Link, Page::Start]
            .into_iter()
            .filter(|page| field != json!({ "type": "object" }) || *page != Page::Start)
        {
            assert_eq!(forms.submit(page, &form(&field, &[]), untouched).await, json!({}), "{page:?} {field}");
            assert_eq!(forms.submit(page, &form(&with_default, &[]), untouched).await, json!({ "it": default }), "{page:?} {with_default}");
            for field in [&field, &with_default] {
                let answers = forms.submit(page, &form(field, &["it"]), |_, control| last_choice_or(Some(typed), control)).await;
                assert_eq!(answers, json!({ "it": expected }), "{page:?} {field}");
            }
        }
    }
}

async fn the_short_form_has_fields_and_a_schema_without_properties_has_none(forms: &Forms) {
    let fill = |_: &str, control: ElementRef| last_choice_or(Some("4"), control);
    let short = json!({ "verified": "boolean", "type": "string", "count": "integer" });
    assert_eq!(forms.submit(Page::WorkItem, &short, fill).await, json!({ "verified": false, "type": "4", "count": 4 }));
    for empty in [json!({ "type": "object" }), json!({ "type": "object", "title": "Nothing" }), Value::Null] {
        assert_eq!(forms.submit(Page::WorkItem, &empty, fill).await, json!({}), "{empty}");
    }
}

async fn every_form_of_every_ready_flow_can_be_filled_in(forms: &Forms) {
    let mut ready = Vec::new();
    collect_forms(&spalla_tests::mesh::config_folder(), &mut ready);
    // Meshes also run flows of 0.3.0 that the library lacks.
    let mut released = Vec::new();
    collect_forms(&spalla_tests::baseline::folder(4).join("config"), &mut released);
    released.retain(|form| !ready.contains(form));
    ready.extend(released);
    assert!(ready.len() > 15, "{} forms", ready.len());
    for (page, form) in ready {
        let schema = spalla_shared::value::Value::from(&form);
        // With alternatives, the example would have only the fields of the first one.
        let fields =
            spalla_shared::value::Value::from(&json!({ "type": "object", "required": form["required"], "properties": form["properties"] }));
        let example = spalla_shared::schema::example_input(Some(&fields), spalla_shared::time::Timestamp(0));
        let example: Value = serde_json::from_str(&example.to_json()).expect("valid");
        let fill = |name: &str, control: ElementRef| {
            assert_ne!(control.attr("class"), Some("code"), "{name} of {form} asks for YAML");
            let text = match name.strip_prefix("field.").map(|name| value_of(&example, name)) {
                Some(Value::Array(items)) => Some(items.iter().map(text_of).collect::<Vec<_>>().join("\n")),
                Some(Value::String(_)) if control.attr("type") == Some("datetime-local") => Some("2027-07-01T10:00".into()),
                Some(value) => (!value.is_null()).then(|| text_of(value)),
                None => None,
            };
            last_choice_or(text.as_deref(), control)
        };
        let answers = forms.submit(page, &form, fill).await;
        assert_eq!(spalla_shared::schema::validate(&schema, &(&answers).into()), Ok(()), "{answers} for {form}");
    }
}

/// The input of each flow and the form of each of its tasks, with the page that shows it.
fn collect_forms(folder: &Path, forms: &mut Vec<(Page, Value)>) {
    for path in folder.read_dir().expect("valid").map(|entry| entry.expect("valid").path()) {
        if path.is_dir() && !path.ends_with("scenarios") && !path.ends_with("monitoring") {
            collect_forms(&path, forms);
        } else if path.extension().is_some_and(|extension| extension == "yaml") {
            for declared in resource::read(&std::fs::read_to_string(&path).expect("valid")).expect("valid") {
                let Resource::Flow(flow) = declared else { continue };
                let document = json!(flow.document);
                forms.extend(document.pointer("/input/schema/document").map(|input| (Page::Start, input.clone())));
                collect_tasks(&document, forms);
            }
        }
    }
}

fn collect_tasks(value: &Value, forms: &mut Vec<(Page, Value)>) {
    if value["call"].as_str().is_some_and(|call| call.starts_with("human.task")) && value["with"]["form"].is_object() {
        forms.extend([Page::WorkItem, Page::Link].map(|page| (page, value["with"]["form"].clone())));
    }
    let fields = value.as_object().into_iter().flat_map(|fields| fields.values());
    fields.chain(value.as_array().into_iter().flatten()).for_each(|inner| collect_tasks(inner, forms));
}

/// The part of `input` for a field such as `visit.room` or `visitors.name.0`.
fn value_of<'a>(input: &'a Value, name: &str) -> &'a Value {
    name.trim_end_matches(".0").split('.').fold(input, |outer, key| &outer.get(0).unwrap_or(outer)[key])
}

fn text_of(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}
