//! The example files in `config/` load without warnings, can be deployed together, and refer only to existing resources.

use spalla_shared::device::{CommandClass, Profile};
use spalla_shared::flow::plan::{Call, Plan, TaskKind, Template};
use spalla_shared::resource::{Resource, read_with_warnings};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

fn config() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../config")
}

/// Collects all YAML files with resources. The tests of the gateway cover its settings files (`*.config.yaml`, `gateway.yaml`).
fn files(folder: &Path, found: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            files(&path, found);
        } else if path.extension().is_some_and(|extension| extension == "yaml") {
            found.push(path);
        }
    }
}

fn all_resources() -> Vec<Resource> {
    let mut paths = Vec::new();
    for folder in ["flows", "site-flows", "library/flows", "profiles", "connectors", "three-buildings", "library/settings"] {
        files(&config().join(folder), &mut paths);
    }
    paths.extend(
        ["pools", "people", "roles", "areas", "sites", "policies", "webhooks", "connections", "library/resources"]
            .map(|name| config().join(format!("{name}.yaml"))),
    );
    paths.sort();
    let mut all = Vec::new();
    for path in paths {
        let text = std::fs::read_to_string(&path).unwrap();
        match read_with_warnings(&text) {
            Ok(file) => {
                assert!(file.warnings.is_empty(), "{}:\n{}", path.display(), list(&file.warnings));
                all.extend(file.resources);
            }
            Err(found) => panic!("{}:\n{}", path.display(), list(&found)),
        }
    }
    all
}

fn list(found: &[spalla_shared::flow::Diagnostic]) -> String {
    found.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
}

#[test]
fn every_file_loads_without_warnings_and_names_are_unique() {
    let all = all_resources();
    let mut seen = BTreeSet::new();
    for resource in &all {
        assert!(seen.insert(resource.kind_and_name()), "{:?} is declared twice", resource.kind_and_name());
    }
    for name in ["visitor", "lorry", "evacuation", "evacuate-building", "excursion"] {
        assert!(seen.iter().any(|(kind, key)| *kind == "flow" && key.starts_with(&format!("spalla/{name}:"))), "{name}");
    }
    let sites: BTreeSet<_> = all
        .iter()
        .filter_map(|resource| match resource {
            Resource::Device(device) => Some(device.id.site().to_string()),
            _ => None,
        })
        .collect();
    assert_eq!(sites.into_iter().collect::<Vec<_>>(), ["depot", "hq", "plant"]);
}

#[test]
fn resources_refer_only_to_declared_resources() {
    let all = all_resources();
    let mut profiles: BTreeMap<String, &Profile> = BTreeMap::new();
    let mut devices = BTreeMap::new();
    let mut groups: BTreeMap<String, Vec<String>> = BTreeMap::new();
    let mut pools = BTreeSet::new();
    let mut areas = BTreeSet::new();
    let mut roles = BTreeSet::new();
    for resource in &all {
        match resource {
            Resource::Profile(profile) => {
                profiles.insert(profile.name.to_string(), profile);
            }
            Resource::Device(device) => {
                devices.insert(device.id.to_string(), device);
                for group in &device.groups {
                    groups.entry(group.to_string()).or_default().push(device.id.to_string());
                }
            }
            Resource::Pool(pool) => {
                pools.insert(pool.name.to_string());
            }
            Resource::Area(area) => {
                areas.insert(area.name.to_string());
            }
            Resource::Person(person) => roles.extend(person.roles.iter().map(ToString::to_string)),
            _ => {}
        }
    }
    let opens = |device: &str| {
        let profile = profiles[&*devices[device].profile];
        profile.capabilities.iter().any(|capability| capability.commands.values().any(|command| command.class == CommandClass::Opening))
    };
    for device in devices.values() {
        assert!(profiles.contains_key(&*device.profile), "{}", device.id);
        if let Some(door) = &device.opens {
            assert!(opens(door.as_str()), "{} opens {door}", device.id);
        }
    }
    for resource in &all {
        match resource {
            Resource::Area(area) => area.doors.iter().for_each(|door| assert!(opens(door.as_str()), "{door}")),
            Resource::Flow(flow) => {
                let plan = Plan::compile(&flow.document).unwrap();
                for (function, argument, value) in literals(&plan) {
                    let known = match (&*function, &*argument) {
                        ("device.command", "target") => match value.strip_prefix("group:") {
                            Some(group) => groups.contains_key(group),
                            None => devices.contains_key(&value),
                        },
                        (_, "pool") => pools.contains(&value),
                        (_, "area") => areas.contains(&value),
                        ("human.task" | "human.approval", "to") => roles.contains(value.trim_start_matches("role:")),
                        _ => true,
                    };
                    assert!(known, "{}: {function} {argument}: {value}", plan.key);
                }
            }
            _ => {}
        }
    }
    // Names that flows build at run time.
    for site in ["hq", "plant", "depot"] {
        assert!(roles.contains(&format!("fire-warden-{site}")));
        for (group, command) in [("doors", "release"), ("doors", "resume"), ("lifts", "recallToGround")] {
            for device in &groups[&format!("{site}/{group}")] {
                assert!(profiles[&*devices[device].profile].command(command).is_some(), "{device} {command}");
            }
        }
    }
    for room in ["orion", "vega", "lyra"] {
        assert!(areas.contains(&format!("room/{room}")) && devices.contains_key(&format!("hq/lock-{room}")));
    }
}

/// (function, argument, text) of all literal arguments in calls.
fn literals(plan: &Plan) -> Vec<(String, String, String)> {
    let mut found = Vec::new();
    for task in &plan.tasks {
        let TaskKind::Call(Call::Function { function, with }) = &task.kind else { continue };
        let fields: Vec<(String, String)> = match with {
            Template::Object(fields) => fields
                .iter()
                .filter_map(|(name, value)| match value {
                    Template::Literal(value) => Some((name.to_string(), value.as_str()?.to_owned())),
                    _ => None,
                })
                .collect(),
            Template::Literal(value) => value
                .as_object()
                .into_iter()
                .flatten()
                .filter_map(|(name, value)| Some((name.to_string(), value.as_str()?.to_owned())))
                .collect(),
            _ => Vec::new(),
        };
        found.extend(fields.into_iter().map(|(name, value)| (function.to_string(), name, value)));
    }
    found
}
