//! `spalla flow functions` and `spalla flow schema`: the function catalog and the JSON Schema of flow files.

use crate::cli::error::usage_error;
use crate::cli::output::{self, outln};
use anyhow::{Context, Result};
use serde_json::{Value, json};
use spalla_shared::flow::{catalog, profile};
use std::process::ExitCode;

/// Prints the JSON Schema of flow files.
pub fn schema() -> Result<ExitCode> {
    output::json(&profile::schema().context("cannot parse the built-in schema")?);
    Ok(ExitCode::SUCCESS)
}

/// Prints the function catalog, or the arguments and the output of one function.
pub fn functions(name: Option<&str>, json: bool) -> Result<ExitCode> {
    let Some(name) = name else {
        if json {
            output::json(&catalog::functions().iter().map(as_json).collect::<Value>());
            return Ok(ExitCode::SUCCESS);
        }
        let rows: Vec<Vec<String>> = catalog::functions()
            .iter()
            .map(|function| {
                let schema = Value::from(&function.with_schema);
                let names: Vec<String> = properties(&schema).into_iter().map(|row| row.0).filter(|name| !name.starts_with(' ')).collect();
                vec![function.name.clone(), function.version.clone(), names.join(", "), function.title.clone()]
            })
            .collect();
        output::table(&["FUNCTION", "VERSION", "ARGUMENTS (* required)", "DESCRIPTION"], &rows, "no functions");
        return Ok(ExitCode::SUCCESS);
    };
    let function = catalog::resolve(name).map_err(|unknown| {
        let hint = unknown.hint().map(|hint| format!("; {hint}")).unwrap_or_default();
        usage_error(format!("{unknown}{hint}"))
    })?;
    if json {
        output::json(&as_json(function));
        return Ok(ExitCode::SUCCESS);
    }
    outln!("{}\n{}", function.full_name(), function.title);
    if function.blocking {
        outln!("May block while it waits for a person, a device or a free resource: set a `timeout`, and avoid it inside `for`.");
    }
    for (title, schema) in [("arguments", &function.with_schema), ("output", &function.output_schema)] {
        let schema = Value::from(schema);
        outln!("");
        let rows: Vec<Vec<String>> = properties(&schema).into_iter().map(|(name, kind, note)| vec![name, kind, note]).collect();
        let without_fields = schema.get("title").and_then(Value::as_str).unwrap_or("none");
        output::table(&[&title.to_uppercase(), "TYPE", ""], &rows, &format!("{title}: {without_fields}"));
        for alternative in alternatives(&schema) {
            outln!("{alternative}");
        }
    }
    outln!("\n* required. Every value can be an expression in ${{ }}.");
    Ok(ExitCode::SUCCESS)
}

fn as_json(function: &catalog::Function) -> Value {
    json!({
        "name": function.name, "version": function.version, "title": function.title, "blocking": function.blocking,
        "with": function.with_schema, "output": function.output_schema,
    })
}

/// (name, type, note) of each property, required ones first. Nested properties are indented and start with a dot.
fn properties(schema: &Value) -> Vec<(String, String, String)> {
    let mut rows = Vec::new();
    let required: Vec<&str> = schema["required"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
    let Some(fields) = schema["properties"].as_object() else { return rows };
    let mut all: Vec<(&String, &Value)> = fields.iter().collect();
    all.sort_by_key(|(name, _)| required.iter().position(|one| one == name).unwrap_or(usize::MAX));
    for (name, property) in all {
        let star = if required.contains(&name.as_str()) { "*" } else { "" };
        rows.push((format!("{name}{star}"), kind(property), note(property)));
        rows.extend(properties(property).into_iter().map(|(nested, kind, note)| (format!("  .{nested}"), kind, note)));
    }
    rows
}

fn kind(schema: &Value) -> String {
    if let Some(values) = schema["enum"].as_array() {
        return values.iter().map(output::cell).collect::<Vec<_>>().join(" | ");
    }
    if let Some(any) = schema["anyOf"].as_array() {
        return any.iter().map(kind).collect::<Vec<_>>().join(" | ");
    }
    let name = match &schema["type"] {
        Value::Array(kinds) => kinds.iter().map(output::cell).collect::<Vec<_>>().join(" | "),
        Value::String(kind) if kind == "array" && schema["items"].is_object() => format!("list of {}", self::kind(&schema["items"])),
        Value::String(kind) => kind.clone(),
        _ => "any".into(),
    };
    match schema["format"].as_str() {
        Some(format) => format!("{name} ({format})"),
        None => name,
    }
}

fn note(schema: &Value) -> String {
    let mut notes: Vec<String> = schema["title"].as_str().map(str::to_owned).into_iter().collect();
    let range = |low: &str, high: &str, unit: &str| match (schema[low].as_i64(), schema[high].as_i64()) {
        (Some(low), Some(high)) if low > 1 || unit.is_empty() => Some(format!("{low} to {high}{unit}")),
        (_, Some(high)) => Some(format!("at most {high}{unit}")),
        (Some(low), None) if low > 1 || unit.is_empty() => Some(format!("at least {low}{unit}")),
        _ => None,
    };
    notes.extend(range("minimum", "maximum", ""));
    notes.extend(range("minLength", "maxLength", " characters"));
    notes.extend(range("minItems", "maxItems", " items"));
    notes.extend(schema["pattern"].as_str().map(|pattern| format!("matches {pattern}")));
    notes.join("; ")
}

/// "exactly one of: area, doors".
fn alternatives(schema: &Value) -> Vec<String> {
    [("oneOf", "exactly one of"), ("anyOf", "at least one of")]
        .into_iter()
        .filter_map(|(key, words)| {
            let names = schema[key].as_array()?.iter().flat_map(|one| one["required"].as_array().into_iter().flatten());
            let names: Vec<String> = names.map(output::cell).collect();
            (!names.is_empty()).then(|| format!("{words}: {}", names.join(", ")))
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn schema_is_converted_to_table_rows() {
        let function = catalog::function("device.command").expect("in the catalog");
        let rows = properties(&Value::from(&function.with_schema));
        let names: Vec<&str> = rows.iter().map(|row| &*row.0).collect();
        let expected =
            ["command*", "ack", "  .mode", "  .partial", "  .within", "args", "dedupe", "expires", "responders", "target", "targets"];
        assert_eq!(names, expected);
        let row = |name: &str| rows.iter().find(|row| row.0 == name).expect("a row");
        assert_eq!(row("  .mode").1, "one | all");
        assert_eq!(row("expires").1, "string (duration) | string (date-time)");
        assert!(row("target").2.starts_with("`site/name` of a device"));
        let grant = catalog::function("access.grant").expect("in the catalog");
        assert_eq!(alternatives(&Value::from(&grant.with_schema)), ["exactly one of: area, doors"]);
    }
}
