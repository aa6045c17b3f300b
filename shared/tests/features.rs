//! Every feature that a deploy can use has the semantics version that introduced it. Otherwise a gateway with an older build would accept a
//! flow or device that it does not understand.
//!
//! `features/N.txt` lists what version N introduced, and never changes after a release. A new feature belongs into `INTRODUCED` in
//! `shared/src/semantics.rs`. `FEATURES=write cargo test -p spalla-shared --test features` writes the list of the newest version,
//! unless that is released.

use serde_json::Value;
use spalla_shared::semantics::{RELEASED, VERSION, since};
use spalla_shared::{expression, flow, resource};
use std::collections::{BTreeMap, BTreeSet};

/// (where, name), as [`since`] takes them.
type Feature = (String, String);

fn features() -> BTreeSet<Feature> {
    let mut all = BTreeSet::new();
    for function in flow::catalog::functions() {
        arguments(&(&function.with_schema).into(), &function.name, &mut all);
    }
    all.extend(expression::builtin_names().into_iter().map(|name| ("builtin".to_owned(), name)));
    let mut schema = flow::profile::schema().expect("the schema of flows");
    // The arguments of functions are listed above.
    if let Some(definitions) = schema["definitions"].as_object_mut() {
        definitions.retain(|name, _| !name.starts_with("with."));
    }
    collect(&schema, "flow", "", &mut all);
    for (kind, schema) in resource::schemas() {
        collect(&(&schema).into(), &kind, "", &mut all);
    }
    all
}

/// The arguments of a function as `function.key`, with nested ones, and their values where the schema lists them.
fn arguments(schema: &Value, path: &str, all: &mut BTreeSet<Feature>) {
    all.insert(("function".to_owned(), path.to_owned()));
    match schema {
        Value::Object(fields) => {
            for (name, value) in fields {
                match (name.as_str(), value) {
                    ("properties", Value::Object(properties)) => {
                        properties.iter().for_each(|(key, schema)| arguments(schema, &format!("{path}.{key}"), all));
                    }
                    ("enum", Value::Array(values)) => {
                        let values = values.iter().filter_map(Value::as_str);
                        all.extend(values.map(|value| ("function".to_owned(), format!("{path}={value}"))));
                    }
                    ("const" | "examples" | "default" | "required", _) => {}
                    _ => arguments(value, path, all),
                }
            }
        }
        Value::Array(items) => items.iter().for_each(|item| arguments(item, path, all)),
        _ => {}
    }
}

/// All property names in a JSON Schema, and the values of `key` if it has a list of them.
fn collect(schema: &Value, place: &str, key: &str, all: &mut BTreeSet<Feature>) {
    let mut add = |name: String| all.insert((place.to_owned(), name));
    match schema {
        Value::Object(fields) => {
            for value in fields.get("enum").and_then(Value::as_array).into_iter().flatten().chain(fields.get("const")) {
                if let Some(value) = value.as_str().filter(|_| !key.is_empty()) {
                    add(format!("{key}={value}"));
                }
            }
            for (name, value) in fields {
                match (name.as_str(), value) {
                    ("properties", Value::Object(properties)) => {
                        for (key, schema) in properties {
                            all.insert((place.to_owned(), key.clone()));
                            collect(schema, place, key, all);
                        }
                    }
                    ("definitions", Value::Object(definitions)) => definitions.values().for_each(|one| collect(one, place, "", all)),
                    ("enum" | "const" | "examples" | "default", _) => {}
                    _ => collect(value, place, key, all),
                }
            }
        }
        Value::Array(items) => items.iter().for_each(|item| collect(item, place, key, all)),
        _ => {}
    }
}

fn path(version: u32) -> String {
    format!("{}/tests/features/{version}.txt", env!("CARGO_MANIFEST_DIR"))
}

/// The version of each listed feature.
fn listed() -> BTreeMap<Feature, u32> {
    let mut listed = BTreeMap::new();
    for version in 1..=VERSION {
        for line in std::fs::read_to_string(path(version)).unwrap_or_default().lines() {
            let (place, name) = line.split_once(' ').expect("a place and a name");
            listed.insert((place.to_owned(), name.to_owned()), version);
        }
    }
    listed
}

#[test]
fn features_state_the_semantics_version_that_introduced_them() {
    let all = features();
    let is_released = |version: u32| version <= RELEASED;
    if std::env::var("FEATURES").as_deref() == Ok("write") && !is_released(VERSION) {
        let earlier = listed();
        let new = all.iter().filter(|feature| earlier.get(feature).is_none_or(|version| *version == VERSION));
        std::fs::write(path(VERSION), new.map(|(place, name)| format!("{place} {name}\n")).collect::<String>()).unwrap();
    }
    let listed = listed();
    assert!(listed.values().filter(|version| **version == 1).count() > 500, "the list of the baseline is missing");
    let removed: Vec<_> = listed.keys().filter(|feature| !all.contains(feature)).collect();
    assert!(removed.is_empty(), "these features are gone, but deployed resources may use them: {removed:?}");
    for feature in &all {
        let (place, name) = feature;
        match listed.get(feature) {
            Some(version) => assert_eq!(since(place, name), *version, "`{place} {name}` in INTRODUCED in shared/src/semantics.rs"),
            None => panic!(
                "`{place} {name}` is new: add it to INTRODUCED in shared/src/semantics.rs with version {}, raise VERSION to it, and run \
                 this test with FEATURES=write",
                RELEASED + 1
            ),
        }
    }
}
