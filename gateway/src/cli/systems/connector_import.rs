//! `spalla connector import`: the beginning of a connector from the OpenAPI description of a product. Its author completes what no description
//! states: what happens when a response is lost.

use crate::cli::error::usage_error;
use crate::cli::input;
use crate::cli::output::{self, outln};
use anyhow::Result;
use serde_json::{Map, Value, json};
use spalla_shared::flow::document::read_all;
use spalla_shared::{suggest, yaml};
use std::path::Path;
use std::process::ExitCode;

/// References that are followed, so that a recursive schema ends.
const DEPTH_MAX: usize = 6;
const METHODS: [&str; 5] = ["get", "post", "put", "patch", "delete"];
/// Keywords that arguments are checked with. All others are left out.
const KEYWORDS: [&str; 11] =
    ["type", "enum", "const", "title", "minimum", "maximum", "minLength", "maxLength", "minItems", "maxItems", "uniqueItems"];

/// An operation of the description.
struct Described<'a> {
    id: String,
    method: &'static str,
    path: &'a str,
    /// Its own fields.
    fields: &'a Value,
    /// Parameters for all operations of this path.
    shared: &'a Value,
}

/// Without `operations`, lists what the description offers.
pub fn run(file: &Path, operations: &[String], name: Option<&str>, json: bool) -> Result<ExitCode> {
    let text = input::read_text(file)?;
    let document = parse(&text).map_err(|error| usage_error(format!("{}: {error}", file.display())))?;
    if !document["openapi"].as_str().is_some_and(|version| version.starts_with("3.")) {
        let message =
            format!("{} is not an OpenAPI 3 description; convert Swagger 2 first, for example at editor.swagger.io", file.display());
        return Err(usage_error(message).into());
    }
    let all = describe(&document);
    if operations.is_empty() {
        let rows: Vec<Vec<String>> = all
            .iter()
            .map(|one| vec![one.id.clone(), one.method.to_uppercase(), one.path.to_owned(), output::cell(&one.fields["summary"])])
            .collect();
        if json {
            output::json(
                &rows
                    .iter()
                    .map(|row| json!({ "operation": row[0], "method": row[1], "path": row[2], "summary": row[3] }))
                    .collect::<Value>(),
            );
        } else {
            output::table(&["OPERATION", "METHOD", "PATH", "SUMMARY"], &rows, "the description has no operations");
        }
        return Ok(ExitCode::SUCCESS);
    }
    let mut chosen = Map::new();
    for id in operations {
        let found = all.iter().find(|one| one.id == *id).ok_or_else(|| {
            let hint = suggest::nearest(id, all.iter().map(|one| one.id.as_str())).map_or_else(
                || format!("`spalla connector import {}` lists all", file.display()),
                |near| format!("did you mean `{near}`?"),
            );
            usage_error(format!("there is no operation `{id}`; {hint}"))
        })?;
        chosen.insert(camel_case(id), operation(&document, found));
    }
    let connector = connector(&document, name, chosen);
    if json {
        output::json(&connector);
    } else {
        outln!(
            "# From the OpenAPI description of {}. Check `idempotency`, `response` and `base`, and add an example to each operation.",
            output::cell(&document["info"]["title"])
        );
        outln!("{}", yaml::text(&connector).trim_end());
    }
    Ok(ExitCode::SUCCESS)
}

/// JSON or YAML.
fn parse(text: &str) -> Result<Value, String> {
    if let Ok(document) = serde_json::from_str(text) {
        return Ok(document);
    }
    let documents = read_all(text).map_err(|errors| errors.first().map(ToString::to_string).unwrap_or_default())?;
    documents.first().map(|document| Value::from(&document.value)).ok_or_else(|| "the file is empty".into())
}

fn describe(document: &Value) -> Vec<Described<'_>> {
    let mut all = Vec::new();
    for (path, item) in document["paths"].as_object().into_iter().flatten() {
        for method in METHODS {
            let fields = &item[method];
            if fields.is_object() {
                let id = fields["operationId"].as_str().map_or_else(|| camel_case(&format!("{method} {path}")), str::to_owned);
                all.push(Described { id, method, path, fields, shared: &item["parameters"] });
            }
        }
    }
    all
}

fn connector(document: &Value, name: Option<&str>, operations: Map<String, Value>) -> Value {
    let title = document["info"]["title"].as_str().unwrap_or("system");
    let server = document["servers"][0]["url"].as_str().unwrap_or_default();
    // The address of the system is different for each customer, its path is not.
    let path = match server.split_once("://") {
        Some((_, rest)) => rest.find('/').map_or("", |at| &rest[at..]),
        None => server,
    };
    let mut connector = json!({
        "kind": "connector", "name": name.map_or_else(|| dashed(title), str::to_owned), "version": 1, "title": title,
        "parameters": { "url": { "title": "Address of the system" } },
        "base": format!("{{url}}{}", path.trim_end_matches('/')), "operations": operations,
    });
    if let Some(authentication) = authentication(document) {
        connector["authentication"] = authentication;
    }
    connector
}

/// The first scheme that works without a browser.
fn authentication(document: &Value) -> Option<Value> {
    let schemes = document["components"]["securitySchemes"].as_object()?;
    schemes.values().map(|scheme| resolve(document, scheme)).find_map(|scheme| {
        let text = |key: &str| scheme[key].as_str().map(str::to_lowercase).unwrap_or_default();
        match (text("type").as_str(), text("scheme").as_str(), text("in").as_str()) {
            ("http", "basic", _) => Some(json!({ "basic": { "use": "login" } })),
            ("http", "bearer", _) => Some(json!({ "bearer": { "use": "token" } })),
            ("apikey", _, "header") => Some(json!({ "header": { "use": "key", "name": scheme["name"] } })),
            ("oauth2", ..) if scheme["flows"]["clientCredentials"].is_object() => Some(json!({ "oauth2": { "use": "client" } })),
            _ => None,
        }
    })
}

fn operation(document: &Value, described: &Described) -> Value {
    let (mut properties, mut required, mut query) = (Map::new(), Vec::new(), Vec::new());
    let parameters = [described.shared, &described.fields["parameters"]].into_iter().flat_map(|list| list.as_array().into_iter().flatten());
    for parameter in parameters.map(|parameter| resolve(document, parameter)) {
        let Some(name) = parameter["name"].as_str().filter(|_| parameter["in"] == "path" || parameter["in"] == "query") else { continue };
        properties.insert(name.to_owned(), schema(document, &parameter["schema"], 0));
        if parameter["required"] == json!(true) {
            required.push(json!(name));
        }
        if parameter["in"] == "query" {
            query.push(format!("{name:?}: .[{name:?}]"));
        }
    }
    let mut request = json!({ "path": described.path });
    if described.method != "get" {
        request["method"] = json!(described.method.to_uppercase());
    }
    if !query.is_empty() {
        request["query"] = json!(format!("{{ {} }}", query.join(", ")));
    }
    let body = resolve(document, &described.fields["requestBody"]);
    let content = body["content"].as_object().and_then(|types| types.iter().find(|(kind, _)| kind.contains("json")));
    if let Some((_, content)) = content.filter(|_| described.method != "get") {
        let body = schema(document, &content["schema"], 0);
        match body["properties"].as_object() {
            Some(fields) => {
                let names: Vec<String> = fields.keys().map(|name| format!("{name:?}: .[{name:?}]")).collect();
                request["body"] = json!(format!("{{ {} }} | with_entries(select(.value != null))", names.join(", ")));
                properties.extend(fields.clone());
                required.extend(body["required"].as_array().cloned().unwrap_or_default());
            }
            None => {
                request["body"] = json!(".body");
                properties.insert("body".into(), body);
            }
        }
    }
    required.dedup();
    let mut with = json!({ "type": "object", "additionalProperties": false, "properties": properties });
    if !required.is_empty() {
        with["required"] = json!(required);
    }
    let mut operation = json!({ "title": described.fields["summary"].as_str().unwrap_or(&described.id), "with": with, "request": request });
    if matches!(described.method, "post" | "patch") {
        operation["idempotency"] = json!("none");
    }
    operation
}

/// The part of a schema that Spalla checks. References are replaced with what they refer to.
fn schema(document: &Value, schema: &Value, depth: usize) -> Value {
    let found = resolve(document, schema);
    // Recursive schemas would grow with each level.
    let depth = if schema["$ref"].is_string() { depth + 2 } else { depth };
    if depth >= DEPTH_MAX {
        return json!({});
    }
    let mut parts = Map::new();
    // `allOf` is how descriptions extend a schema.
    for part in found["allOf"].as_array().into_iter().flatten().map(|part| self::schema(document, part, depth + 1)) {
        for (key, value) in part.as_object().cloned().unwrap_or_default() {
            match (parts.get_mut(&key), value) {
                (Some(Value::Object(known)), Value::Object(more)) => known.extend(more),
                (Some(Value::Array(known)), Value::Array(more)) => known.extend(more),
                (_, value) => _ = parts.insert(key, value),
            }
        }
    }
    parts.extend(KEYWORDS.iter().filter_map(|key| Some(((*key).to_owned(), found.get(*key)?.clone()))));
    if found["nullable"] == json!(true)
        && let Some(kind) = parts.get("type").cloned()
    {
        parts.insert("type".into(), json!([kind, "null"]));
    }
    if let Some(properties) = found["properties"].as_object() {
        let writable = properties.iter().filter(|(_, property)| resolve(document, property)["readOnly"] != json!(true));
        let writable: Map<String, Value> =
            writable.map(|(name, property)| (name.clone(), self::schema(document, property, depth + 1))).collect();
        let required: Vec<Value> = found["required"].as_array().into_iter().flatten().cloned().collect();
        let required: Vec<Value> =
            required.into_iter().filter(|name| name.as_str().is_some_and(|name| writable.contains_key(name))).collect();
        if !required.is_empty() {
            parts.insert("required".into(), json!(required));
        }
        parts.insert("properties".into(), json!(writable));
    }
    if found["items"].is_object() {
        parts.insert("items".into(), self::schema(document, &found["items"], depth + 1));
    }
    Value::Object(parts)
}

/// Follows references within the document.
fn resolve<'d>(document: &'d Value, mut value: &'d Value) -> &'d Value {
    for _ in 0..DEPTH_MAX {
        match value["$ref"].as_str().and_then(|reference| document.pointer(reference.strip_prefix('#')?)) {
            Some(found) => value = found,
            None => break,
        }
    }
    value
}

/// `get /pets/{id}` -> `getPetsId`.
fn camel_case(text: &str) -> String {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    let capital = |word: &str| word.chars().take(1).flat_map(char::to_uppercase).chain(word.chars().skip(1)).collect::<String>();
    let joined: String = words.map(capital).collect();
    joined.chars().take(1).flat_map(char::to_lowercase).chain(joined.chars().skip(1)).collect()
}

fn dashed(text: &str) -> String {
    let words: Vec<String> =
        text.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).map(str::to_lowercase).collect();
    words.join("-").chars().take(60).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::resource::read;

    const API: &str = r##"{
        "openapi": "3.0.1", "info": { "title": "Pet Store", "version": "1" }, "servers": [{ "url": "https://pets.example.com/v2/" }],
        "components": {
            "securitySchemes": { "oidc": { "type": "openIdConnect" }, "key": { "type": "apiKey", "in": "header", "name": "X-Key" } },
            "schemas": { "Pet": { "type": "object", "required": ["name", "id"], "properties": {
                "id": { "type": "integer", "readOnly": true }, "name": { "type": "string", "description": "x" }, "parent": { "$ref": "#/components/schemas/Pet" } } } }
        },
        "paths": { "/pets/{owner}": {
            "parameters": [{ "name": "owner", "in": "path", "required": true, "schema": { "type": "string" } }],
            "get": { "parameters": [{ "name": "max-count", "in": "query", "schema": { "type": "integer" } }] },
            "post": { "operationId": "addPet", "summary": "Adds a pet", "requestBody": { "content": { "application/json": { "schema": { "$ref": "#/components/schemas/Pet" } } } } }
        } }
    }"##;

    #[test]
    fn description_becomes_a_connector_that_can_be_applied() {
        let document: Value = serde_json::from_str(API).unwrap();
        let all = describe(&document);
        assert_eq!(all.iter().map(|one| one.id.as_str()).collect::<Vec<_>>(), ["getPetsOwner", "addPet"]);
        let operations = all.iter().map(|one| (camel_case(&one.id), operation(&document, one))).collect();
        let connector = connector(&document, None, operations);
        assert_eq!((&connector["name"], &connector["base"]), (&json!("pet-store"), &json!("{url}/v2")));
        assert_eq!(connector["authentication"], json!({ "header": { "use": "key", "name": "X-Key" } }));
        let add = &connector["operations"]["addPet"];
        assert_eq!((&add["idempotency"], &add["with"]["required"]), (&json!("none"), &json!(["owner", "name"])));
        let text = yaml::text(&connector);
        read(&text).unwrap_or_else(|errors| panic!("{errors:#?}\n{text}"));
    }
}
