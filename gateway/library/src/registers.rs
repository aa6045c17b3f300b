//! The registers of the ready flows. A mesh gets one with its flow. From then on it is the company's own, and no release changes it.

use rust_embed::RustEmbed;
use spalla_engine::State;
use spalla_shared::resource::{self, Resource};
use spalla_shared::value::Value;
use std::collections::BTreeSet;

#[derive(RustEmbed)]
#[folder = "../../config/library/registers/"]
struct Registers;

/// Those that the flows name, and that neither the mesh nor `resources` have.
pub fn missing<'a>(state: &State, resources: impl Iterator<Item = &'a Resource>) -> Vec<Resource> {
    let mut named = BTreeSet::new();
    let mut declared = BTreeSet::new();
    for resource in resources {
        match resource {
            Resource::Flow(flow) => collect_names(&flow.document, &mut named),
            Resource::Register(register) => _ = declared.insert(&*register.name),
            _ => {}
        }
    }
    let absent = named.into_iter().filter(|name| !declared.contains(name) && !state.declared_registers().contains_key(*name));
    absent.filter_map(read).collect()
}

fn read(name: &str) -> Option<Resource> {
    let file = Registers::iter().find(|file| file.strip_suffix(".yaml") == Some(name))?;
    resource::read(&String::from_utf8_lossy(&Registers::get(&file)?.data)).ok()?.into_iter().next()
}

fn collect_names<'a>(value: &'a Value, names: &mut BTreeSet<&'a str>) {
    names.extend(["spalla/register", "register"].into_iter().filter_map(|key| value.get(key)?.as_str()));
    let inner = value.as_array().into_iter().flatten().chain(value.as_object().into_iter().flat_map(|fields| fields.values()));
    for inner in inner {
        collect_names(inner, names);
    }
}
