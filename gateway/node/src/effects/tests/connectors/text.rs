//! Hostile text in each argument: the schema refuses it, or it cannot leave its place in any request of the call.
//!
//! A sign is put between two markers. Where all three arrive unchanged, what precedes them shows the language that they are part of.

use super::{LIBRARY, example_call, example_run, recorded};
use spalla_shared::connector::{Body, CallContext, CompiledConnector, CompiledOperation, CompiledSequence, Next, OutgoingRequest};
use spalla_shared::resource::{self, Resource};
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

const SIGNS: [&str; 16] = ["'", "\"", "\\", "<", "&", "*", ")", "^", "?", "#", "/", "%", "\r\n", "\0", "{url}", "ü😀"];

/// The signs that end a value, or widen a search, after this text.
fn syntax_after(before: &str) -> &'static [&'static str] {
    match before.chars().last() {
        _ if before.starts_with("DATA ") => &["\t", "\r\n", "\0"],
        Some('\'') => &["'"],
        Some('"') => &["\"", "\\"],
        Some('>') => &["<", "&"],
        Some('=' | ':') if before.starts_with('(') => &["*", ")", "\\"],
        Some('=') => &["^"],
        _ => &[],
    }
}

fn texts(value: &Value) -> Vec<Arc<str>> {
    match value {
        Value::Object(fields) => fields.values().flat_map(texts).collect(),
        Value::Array(items) => items.iter().flat_map(texts).collect(),
        other => vec![other.to_text()],
    }
}

fn escapes(request: &OutgoingRequest, text: &str, sign: &str) -> bool {
    // A server decodes the path before it reads an OData key in it.
    let mut parts = vec![Arc::<str>::from(request.url.replace("%27", "'"))];
    parts.extend(request.query.iter().map(|(_, value)| value.clone()));
    match &request.body {
        Some(Body::Json(body)) => parts.extend(texts(body)),
        Some(Body::Form(fields)) => parts.extend(fields.iter().map(|(_, value)| value.clone())),
        Some(Body::Text(body)) => parts.push(body.clone()),
        None => {}
    }
    request.url.contains(text)
        || request.headers.values().any(|value| value.contains(char::is_control))
        || parts.iter().any(|part| part.match_indices(text).any(|(at, _)| syntax_after(&part[..at]).contains(&sign)))
}

/// What goes wrong with this sign in this argument.
fn problem(compiled: &CompiledConnector, operation: &CompiledOperation, argument: &str, sign: &str) -> Option<String> {
    let (usual, text) = (example_call(&compiled.connector, operation, "https://system.example.com"), format!("zz{sign}qq"));
    let others = || usual.with.as_object().into_iter().flatten().map(|(name, value)| (&**name, value.clone()));
    let value = Value::from(text.as_str());
    let with = [value.clone(), Value::array(vec![value])]
        .into_iter()
        .map(|value| Value::object(others().filter(|(name, _)| *name != argument).chain([(argument, value)])))
        .find(|with| operation.check_arguments(with).is_ok())?;
    let call = CallContext { with, ..usual.clone() };
    let (prepare, lookup) = (operation.prepare.iter().map(|one| &one.request), operation.lookup.iter().map(|lookup| &lookup.request));
    prepare.chain([&operation.request]).chain(lookup).find_map(|template| match compiled.call_request(template, &call) {
        Ok(request) => escapes(&request, &text, sign).then(|| format!("{sign:?} is not escaped")),
        Err(problem) => Some(format!("{sign:?} is accepted, but {problem}")),
    })
}

fn problems(compiled: &CompiledConnector) -> Vec<(String, String)> {
    let mut found = Vec::new();
    for (name, operation) in &compiled.operations {
        for (argument, _) in operation.operation.with.get("properties").and_then(Value::as_object).into_iter().flatten() {
            let place = format!("{}.{name}: {}", compiled.connector.name, &**argument);
            found.extend(SIGNS.iter().filter_map(|sign| Some((place.clone(), problem(compiled, operation, argument, sign)?))));
        }
    }
    found
}

#[test]
fn text_stays_text_in_each_argument() {
    let found: Vec<_> = LIBRARY.iter().flat_map(problems).map(|(place, problem)| format!("{place}: {problem}")).collect();
    assert!(found.is_empty(), "{found:#?}");
}

/// Plays the first example with this sign in an argument. A connector may refuse any of them but a name.
fn sequence_problem(compiled: &CompiledConnector, sequence: &CompiledSequence, argument: &str, sign: &str) -> Option<String> {
    let (mut with, text) = (sequence.sequence.examples[0].with.as_object()?.clone(), format!("zz{sign}qq"));
    let (value, hostile) = (with.get_mut(argument)?, Value::from(text.as_str()));
    *value = if value.as_array().is_some() { Value::array(vec![hostile]) } else { hostile };
    let mut run = example_run(compiled, sequence, "https://system.example.com", &Value::Object(Arc::new(with)));
    for answer in recorded(sequence) {
        match run.advance() {
            Ok(Next::Send { request, .. }) if escapes(&request, &text, sign) => return Some(format!("{sign:?} is not escaped")),
            Ok(_) => run.accept(&answer).ok()?,
            Err(problem) => return (argument == "name").then_some(problem),
        }
    }
    None
}

#[test]
fn text_stays_text_in_each_record_and_command() {
    let mut found = Vec::new();
    for (compiled, sequence) in LIBRARY.iter().flat_map(|compiled| compiled.sequences.all().map(move |sequence| (compiled, sequence))) {
        for argument in ["name", "cards", "pin", "levels", "door", "doors"] {
            let problems = SIGNS.into_iter().chain(["\t"]).filter_map(|sign| sequence_problem(compiled, sequence, argument, sign));
            found.extend(problems.map(|problem| format!("{}{}: {argument}: {problem}", compiled.connector.name, sequence.pointer)));
        }
    }
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn a_careless_connector_is_noticed_in_each_language() {
    let careless = r#"
kind: connector
name: careless
version: 1
base: https://system.example.com
operations:
  find:
    with: { type: object, properties: { path: {}, key: {}, header: {}, jql: {}, ldap: {}, glide: {}, xml: {}, safe: {} } }
    request:
      path: "/{+path}/{safe}/A('{key}')"
      headers: { x-name: '{header}' }
      query: '{ a: "a = \"\(.jql)\"", b: "(b=\(.ldap))", c: "c=\(.glide)", d: "<d>\(.xml)</d>", e: "e = \(.safe | tojson)" }'
    examples: [ { with: { path: a, key: a, header: a, safe: a } } ]
"#;
    let Resource::Connector(connector) = resource::read(careless).unwrap().remove(0) else { panic!("not a connector") };
    let found: BTreeSet<String> = problems(&CompiledConnector::new(&connector).unwrap()).into_iter().map(|(place, _)| place).collect();
    assert_eq!(
        found,
        BTreeSet::from(["glide", "header", "jql", "key", "ldap", "path", "xml"].map(|name| format!("careless.find: {name}")))
    );
}
