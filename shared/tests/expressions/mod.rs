//! The expressions of the flows in `config/flows`, with values for their input and variables.

use spalla_shared::flow::plan::Plan;
use spalla_shared::resource::{Resource, read_with_warnings};
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::path::Path;

/// All distinct expressions, sorted, as (flow, source).
pub fn of_flows() -> Vec<(String, String)> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../config/flows");
    let current = std::fs::read_dir(&folder).expect("config/flows").map(|entry| entry.expect("an entry").path());
    // Meshes still run these flows of an earlier library.
    let earlier = ["connection-lost", "door-open", "goods-gate", "sensor-limit"]
        .map(|name| folder.join(format!("../../tests/baseline/3/config/flows/{name}.yaml")));
    let mut found = BTreeSet::new();
    for path in current.chain(earlier) {
        if path.extension().is_none_or(|extension| extension != "yaml") {
            continue;
        }
        let text = std::fs::read_to_string(&path).expect("UTF-8");
        let file = read_with_warnings(&text).unwrap_or_else(|errors| panic!("{}: {errors:?}", path.display()));
        for resource in file.resources {
            let Resource::Flow(flow) = resource else { continue };
            let plan = Plan::compile(&flow.document).unwrap_or_else(|errors| panic!("{}: {errors:?}", path.display()));
            let name = path.file_stem().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
            found.extend(expressions_in(&format!("{plan:?}")).into_iter().map(|source| (name.clone(), source)));
        }
    }
    assert!(found.len() > 50, "{} expressions", found.len());
    found.into_iter().collect()
}

/// Extracts the expressions from the debug output of a plan, which has the form `Expression("source")`.
fn expressions_in(plan: &str) -> Vec<String> {
    let literal = |rest: &str| {
        let mut escaped = false;
        let end = rest.char_indices().skip(1).find(|(_, c)| {
            let closes = *c == '"' && !escaped;
            escaped = *c == '\\' && !escaped;
            closes
        });
        end.map(|(at, _)| rest[..=at].to_owned())
    };
    // Parsing as JSON works because the sources use only escapes that Rust and JSON have in common.
    plan.split("Expression(")
        .skip(1)
        .filter_map(literal)
        .map(|text| serde_json::from_str(&text).unwrap_or_else(|error| panic!("{text}: {error}")))
        .collect()
}

/// A value for each variable: the runtime argument of that name, or `$input` for any other name.
pub fn variables(names: &[String]) -> Vec<(&str, Value)> {
    let known = Value::from_json(include_str!("flow_variables.json")).expect("JSON");
    let input = known.get("input").cloned().unwrap_or_default();
    names.iter().map(|name| (name.as_str(), known.get(name).unwrap_or(&input).clone())).collect()
}

/// The input of an expression: an array if the source indexes one, else an object.
pub fn input(source: &str) -> Value {
    let known = Value::from_json(include_str!("flow_variables.json")).expect("JSON");
    let name = if source.contains(".[") { "input" } else { "context" };
    known.get(name).cloned().unwrap_or_default()
}
