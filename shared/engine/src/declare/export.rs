//! Declared resources as documents that a deploy accepts again.

use super::kinds::{Export, Kind, with_kind};
use crate::State;
use crate::people::draft::Draft;
use crate::state::provenance::Source;
use serde_json::{Value, json};
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::outside_text::{Texts, mark};
use spalla_shared::resource::{Resource, ResourceKey, ResourceKind};

/// The document of a declared resource. `kind` can be `flow`, with the name `namespace/name:version`.
pub fn document(state: &State, kind: &str, name: &str) -> Option<Value> {
    if kind == "flow" {
        let ((namespace, name), version) = name.split_once(':').and_then(|(path, version)| Some((path.split_once('/')?, version)))?;
        let key = FlowKey { namespace: namespace.into(), name: name.into(), version: version.into() };
        return Some(json!(state.flows.get(&key)?.document));
    }
    Some(to_document(&state.declared(&ResourceKey::new(ResourceKind::parse(kind)?, name))?))
}

/// The documents of all resources of one kind.
pub fn documents(state: &State, kind: ResourceKind) -> Vec<Value> {
    with_kind!(kind, K => K::all(state).map(|resource| to_document(&resource.clone().into())).collect())
}

pub fn to_document(resource: &Resource) -> Value {
    if let Resource::Flow(flow) = resource {
        return json!(flow.document);
    }
    let (mut document, rules) = (json!(resource), rules_of(resource));
    if let Some(fields) = document.as_object_mut() {
        for key in rules.internal_keys {
            fields.remove(*key);
        }
        fields.retain(|_, value| !value.is_null());
    }
    if rules.has_nested_options {
        remove_absent(&mut document);
    }
    document
}

/// The document without what the people who review a change of it may not see.
pub fn for_reviewers(kind: &str, mut document: Value) -> Value {
    if let Some((kind, fields)) = ResourceKind::parse(kind).zip(document.as_object_mut()) {
        fields.retain(|key, _| with_kind!(kind, K => K::is_shown_to_reviewers(key)));
    }
    document
}

/// Titles of the resources that a deploy would change.
pub fn differing(state: &State, resources: &[Resource]) -> Vec<String> {
    let mut differing = Vec::new();
    for resource in resources {
        let mut stored = resource.clone();
        stored.edit_texts(&mark);
        if let Resource::Person(person) = &mut stored
            && state.rules().merges_people_by_field()
        {
            *person = Draft::of_declaration(state, person, Source::Declaration).person().clone();
        }
        let ((kind, name), mut wanted) = (resource.kind_and_name(), to_document(&stored));
        let declared = document(state, kind, &name);
        for key in rules_of(resource).kept_keys {
            if let Some(value) = declared.as_ref().and_then(|declared| declared.get(key)).filter(|_| wanted.get(key).is_none()) {
                wanted[key] = value.clone();
            }
        }
        if declared != Some(wanted) {
            differing.push(format!("{kind} {name}"));
        }
    }
    differing
}

fn rules_of(resource: &Resource) -> Export {
    resource.kind().map_or(Export::PLAIN, |kind| with_kind!(kind, K => K::EXPORT))
}

/// Removes the fields that were left out in the file, at all levels.
fn remove_absent(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.retain(|_, value| !value.is_null());
            fields.values_mut().for_each(remove_absent);
        }
        Value::Array(items) => items.iter_mut().for_each(remove_absent),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::resource;

    #[test]
    fn a_document_declares_the_resource_that_it_was_made_from() {
        let config = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../config");
        let (mut folders, mut count) = (vec![config], 0);
        while let Some(folder) = folders.pop() {
            for path in folder.read_dir().unwrap().map(|entry| entry.unwrap().path()) {
                // Files for other programs, or for tests.
                let declares_nothing = ["scenarios", "monitoring"].into_iter().any(|name| path.ends_with(name));
                if path.is_dir() && !declares_nothing {
                    folders.push(path);
                } else if path.extension().is_some_and(|extension| extension == "yaml") {
                    for declared in resource::read(&std::fs::read_to_string(&path).unwrap()).unwrap() {
                        let document = to_document(&declared).to_string();
                        let read = resource::read(&document).unwrap_or_else(|errors| panic!("{}: {errors:?}\n{document}", path.display()));
                        assert_eq!(read, [declared], "{}", path.display());
                        count += 1;
                    }
                }
            }
        }
        assert!(count > 50, "{count} resources");
    }
}
