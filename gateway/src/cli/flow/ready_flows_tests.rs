//! The ready flows work in any building: none depends on a name of the example buildings in `config/`.

use super::files;
use super::test::tests::failures;
use spalla_engine::State;
use spalla_engine::core::permission;
use spalla_engine::flow_test::{recorder, scenario};
use spalla_library::Kind;
use spalla_shared::id::GroupId;
use spalla_shared::resource::Resource;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

fn config() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../config")
}

/// Each site, device, area, pool and role of the example buildings, with another name. Longer names come first.
fn other_names() -> Vec<(String, String)> {
    let examples = ["sites", "three-buildings/devices", "areas", "pools", "roles", "people", "library/resources"];
    let resources = files::resources(&examples.map(|name| config().join(format!("{name}.yaml")))).unwrap().unwrap();
    let mut names = BTreeMap::new();
    for (number, resource) in resources.iter().enumerate() {
        match resource {
            Resource::Device(device) => {
                let (site, name) = (device.id.site(), device.id.name());
                names.insert(format!("{site}/{name}"), format!("{site}-2/device-{number:03}"));
                names.insert(format!("{site}/devices/{name}"), format!("{site}-2/devices/device-{number:03}"));
            }
            Resource::Person(person) => names.extend(person.roles.iter().map(|role| (role.to_string(), format!("{role}-2")))),
            other => _ = names.insert(other.kind_and_name().1, format!("{}-2", other.kind_and_name().1)),
        }
    }
    // Every mesh has the default roles, and `contractor` is also a flow.
    for role in permission::roles(&State::new(GroupId::mesh())) {
        names.remove(&*role.name);
    }
    names.retain(|name, _| Kind::Flow.get(&format!("spalla/{name}")).is_none());
    let mut names: Vec<_> = names.into_iter().collect();
    names.sort_by_key(|(name, _)| std::cmp::Reverse(name.len()));
    names
}

/// Replaces `name` where it is not part of a longer name.
fn rename(text: &str, name: &str, other: &str) -> String {
    let is_part = |character: char| character.is_alphanumeric() || matches!(character, '-' | '_');
    let (mut renamed, mut end) = (String::new(), 0);
    for (start, _) in text.match_indices(name) {
        let (before, after) = (&text[..start], &text[start + name.len()..]);
        if !before.ends_with(is_part) && !after.starts_with(is_part) && !before.ends_with("webhook:") {
            renamed += &text[end..start];
            renamed += other;
            end = start + name.len();
        }
    }
    renamed + &text[end..]
}

fn texts(value: &Value) -> Vec<&str> {
    match value {
        Value::String(text) => vec![text],
        Value::Array(items) => items.iter().flat_map(texts).collect(),
        Value::Object(fields) => fields.values().flat_map(texts).collect(),
        _ => Vec::new(),
    }
}

#[test]
fn no_ready_flow_names_anything_of_the_example_buildings() {
    let (mut names, mut found) = (other_names(), Vec::new());
    // The manual recommends these names: a building that has such areas needs no settings for its visitors.
    names.retain(|(name, _)| !["main-entrance", "car-park"].contains(&name.as_str()));
    assert!(
        ["hq", "plant/goods-camera", "room/orion", "goods-docks", "fire-chief"]
            .iter()
            .all(|name| names.iter().any(|(known, _)| known == name))
    );
    for item in Kind::Flow.items() {
        let Some(Resource::Flow(flow)) = item.resource() else { panic!("{}", item.name) };
        for text in texts(&flow.document) {
            // A sentence may speak of the stores or the plant.
            let is_named = |name: &str| {
                text == name || [format!("\"{name}\""), format!("role:{name}"), format!("{name}/")].iter().any(|form| text.contains(form))
            };
            let named = names.iter().filter(|(name, _)| is_named(name) || name.contains('/') && text.contains(name));
            found.extend(named.map(|(name, _)| format!("{}: `{name}` in `{text}`", item.name)));
        }
    }
    assert!(found.is_empty(), "{found:#?}");
}

fn copy_renamed(from: &Path, to: &Path, names: &[(String, String)]) {
    std::fs::create_dir_all(to).unwrap();
    for entry in std::fs::read_dir(from).unwrap().map(Result::unwrap) {
        let target = to.join(entry.file_name());
        if entry.path().is_dir() {
            let is_built_in = ["flows", "site-flows", "profiles", "connectors"].iter().any(|name| entry.file_name() == *name);
            copy_renamed(&entry.path(), &target, if is_built_in { &[] } else { names });
        } else {
            let text = std::fs::read_to_string(entry.path()).unwrap();
            std::fs::write(target, names.iter().fold(text, |text, (name, other)| rename(&text, name, other))).unwrap();
        }
    }
}

#[test]
fn the_scenarios_of_all_ready_flows_pass_in_buildings_with_other_names() {
    let folder = tempfile::tempdir().unwrap();
    copy_renamed(&config(), folder.path(), &other_names());
    let devices = std::fs::read_to_string(folder.path().join("three-buildings/devices.yaml")).unwrap();
    assert!(devices.contains("id: hq-2/device-") && !devices.contains("hq/"));
    let scenarios = files::expand(&["scenarios", "library/scenarios"].map(|name| folder.path().join(name))).unwrap();
    assert_eq!(failures(scenarios, 20), "");
}

#[test]
fn a_scenario_can_be_recorded_for_each_ready_flow() {
    let record_all = || {
        let mut worlds = files::WorldCache::default();
        let mut unfinished = Vec::new();
        for file in files::expand(&[config().join("library/scenarios")])? {
            let first = scenario::read(&files::read_text(&file)?).unwrap().remove(0);
            let world = worlds.get(&file, &first)?.unwrap();
            let name = file.file_stem().unwrap().to_str().unwrap();
            let flow = world.state.current_flow(&format!("spalla/{name}")).unwrap().clone();
            let site = world.state.site_names().into_iter().find(|site| world.state.is_switched_on(&flow, Some(site))).unwrap();
            match recorder::record(world, &flow, &site, &recorder::Deviations::new()) {
                Ok(recording) if recording.status == "completed" => {}
                Ok(recording) => unfinished.push(format!("{name}: {}", recording.text)),
                Err(reason) => unfinished.push(format!("{name}: {reason}")),
            }
        }
        Ok(unfinished)
    };
    let unfinished = crate::cli::on_deep_stack(record_all).unwrap();
    assert!(unfinished.is_empty(), "{}", unfinished.join("\n"));
}
